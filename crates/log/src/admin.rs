//! Queries and changes the membership. Any replica accepts requests: a follower redirects to the leader. If the replicas have a secret
//! ([`Setup::secret`](crate::Setup)), the caller must know it.

use crate::Location;
use crate::members::{Member, Members};
use crate::progress::{Heartbeat, Progress};
use crate::server::{frame, hello, kind};
use heardof_net::{Address, NetError};
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

/// How long an answer may take.
const PATIENCE: Duration = Duration::from_secs(2);
/// The pause before a request is repeated.
const PAUSE: Duration = Duration::from_millis(20);
/// How long a change may take, counting pauses and time-outs.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(20);
/// How often a closed connection is tried again.
const RECONNECTS: usize = 25;

/// The credentials for admin requests.
#[derive(Clone, Debug, Default)]
pub struct Access {
    secret: String,
    certificate: Option<heardof_net::Access>,
}

impl Access {
    /// Takes the replicas' secret (empty if they have none) and, for TLS, a folder with any certificate from their authority.
    ///
    /// # Errors
    /// If there is no certificate.
    pub fn of(secret: &str, certificates: Option<&Path>) -> Result<Access, NetError> {
        Ok(Access { secret: secret.into(), certificate: certificates.map(heardof_net::Access::open).transpose()? })
    }
}

/// One question, one answer.
fn ask(access: &Access, address: &Address, question: &str) -> io::Result<String> {
    let mut out = hello(&access.secret);
    frame(&mut out, kind::MEMBERS, &[&[0; 8], question.as_bytes()]);
    let length = |answer: &[u8]| answer.first_chunk().map(|length| 4 + u32::from_le_bytes(*length) as usize);
    let answer = heardof_net::ask_at(address, access.certificate.as_ref(), &out, PATIENCE, |answer| {
        length(answer).is_some_and(|length| answer.len() >= length)
    });
    let silent = || io::Error::new(io::ErrorKind::TimedOut, format!("no answer within {PATIENCE:?}"));
    let answer = answer.map_err(|error| if error.kind() == io::ErrorKind::WouldBlock { silent() } else { error })?;
    let text = answer.get(4 + 1 + 8..).unwrap_or_default();
    String::from_utf8(text.to_vec()).map_err(|_| io::Error::other("the answer is not valid UTF-8"))
}

/// A change of the members.
#[derive(Clone, Copy)]
enum Change {
    /// `has_log`: the replica has run before, so it may be a member since an earlier incarnation.
    Add {
        member: Member,
        has_log: bool,
    },
    Remove(SocketAddr),
}

impl Change {
    fn request(self) -> String {
        match self {
            Change::Add { member, .. } => format!("add {member}"),
            Change::Remove(identity) => format!("remove {identity}"),
        }
    }

    /// Whether it is done, given the members that the leader knows.
    fn is_done(self, members: &Members) -> bool {
        match self {
            Change::Add { member, .. } => members.place(member.peer).is_some(),
            Change::Remove(identity) => members.place(identity).is_none(),
        }
    }

    /// The same for a follower, which may have missed the opposite change before this one.
    fn is_done_at_follower(self, members: &Members) -> bool {
        matches!(self, Change::Add { member, has_log } if members.list.contains(&member) || has_log && self.is_done(members))
    }
}

/// Requests to the replica at a client address. All of them block, and fail if no replica answers or the request is refused.
#[derive(Clone, Debug)]
pub struct Admin {
    access: Access,
    address: Address,
}

impl Admin {
    /// Creates a client without connecting.
    pub fn new(access: &Access, address: Address) -> Admin {
        Admin { access: access.clone(), address }
    }

    /// The members, as that replica knows them.
    pub fn members(&self) -> io::Result<Members> {
        let text = self.read("")?;
        Members::parse(&text).ok_or_else(|| io::Error::other(text))
    }

    /// The addresses and lag of members and learners. Empty if that replica's release does not report them.
    pub fn progress(&self) -> io::Result<Vec<Progress>> {
        Ok(Heartbeat::parse(&self.read(&Heartbeat::default().to_string())?).unwrap_or_default().replicas)
    }

    /// Removes the replica of this [name](Location::name), if it is a member. Returns the members after that.
    pub fn remove(&self, name: &str) -> io::Result<Members> {
        self.change(Change::Remove(crate::identity(name)))
    }

    pub(crate) fn add(&self, member: Member, has_log: bool) -> io::Result<Members> {
        self.change(Change::Add { member, has_log })
    }

    /// A replica closes its connections for a moment when the members change.
    fn read(&self, question: &str) -> io::Result<String> {
        use io::ErrorKind::{ConnectionRefused, ConnectionReset, UnexpectedEof};
        for _ in 0..RECONNECTS {
            match ask(&self.access, &self.address, question) {
                Err(error) if matches!(error.kind(), ConnectionRefused | ConnectionReset | UnexpectedEof) => {
                    std::thread::park_timeout(PAUSE)
                }
                answer => return answer,
            }
        }
        ask(&self.access, &self.address, question)
    }

    /// Asks until it is as wished.
    fn change(&self, change: Change) -> io::Result<Members> {
        let mut known: Vec<Location> = self.progress()?.into_iter().filter_map(|replica| replica.location).collect();
        if known.is_empty() {
            known = self.members()?.list.iter().filter_map(Location::of).collect();
        }
        let others = known.into_iter().map(|location| location.clients).collect();
        repeat(&self.address, others, |at, question| ask(&self.access, at, question), change)
    }
}

/// Repeats a request until the members are as wished. It follows referrals to the leader, and tries another replica after an error.
fn repeat(
    first: &Address,
    others: Vec<Address>,
    mut ask: impl FnMut(&Address, &str) -> io::Result<String>,
    change: Change,
) -> io::Result<Members> {
    let mut others = others.into_iter().chain([first.clone()]).cycle();
    let (mut at, mut waited, mut has_failed) = (first.clone(), Duration::ZERO, false);
    while waited < CHANGE_TIMEOUT {
        match ask(&at, &change.request()) {
            Ok(text) => match (Members::parse(&text), text.split_once(' ')) {
                (Some(members), _) if change.is_done(&members) => return Ok(members),
                (_, Some(("error", why))) => return Err(io::Error::other(why.to_string())),
                (_, Some(("ask", leader))) => {
                    // If the leader is down, the next election may need the vote of the replica that waits here.
                    let known = has_failed.then(|| Members::parse(&ask(&at, "").ok()?)).flatten();
                    if let Some(members) = known.filter(|members| change.is_done_at_follower(members)) {
                        return Ok(members);
                    }
                    at = leader.parse().unwrap_or(at);
                }
                // The change has just begun.
                _ => {}
            },
            Err(error) => {
                if error.kind() == io::ErrorKind::TimedOut {
                    waited += PATIENCE;
                }
                (at, has_failed) = (others.next().unwrap_or(at), true);
            }
        }
        std::thread::park_timeout(PAUSE);
        waited += PAUSE;
    }
    Err(io::Error::new(
        io::ErrorKind::TimedOut,
        "the change was not decided in time; is a majority of the replicas up, also of those that remain?",
    ))
}

/// The members, as the replica at this address knows them.
///
/// # Errors
/// If no replica answers there.
pub fn members(access: &Access, client_address: SocketAddr) -> io::Result<Members> {
    Admin::new(access, client_address.into()).members()
}

/// Adds a replica and returns the new members. An existing member with the same address stays unchanged: see [`Member::life`].
///
/// # Errors
/// If no replica answers, or the request is refused.
pub fn join(access: &Access, client_address: SocketAddr, member: Member) -> io::Result<Members> {
    Admin::new(access, client_address.into()).add(member, false)
}

/// Removes the replica with this address.
///
/// # Errors
/// If no replica answers, or the request is refused.
pub fn remove(access: &Access, client_address: SocketAddr, peer: SocketAddr) -> io::Result<Members> {
    Admin::new(access, client_address.into()).remove(&peer.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn at_a_frozen_leader_a_change_is_confirmed_by_a_follower_or_fails_in_time() {
        let follower: Address = "127.0.0.1:1".parse().expect("an address");
        let at = |port| SocketAddr::from(([127, 0, 0, 1], port));
        let member = |life| Member { peer: at(3), door: at(4), life };
        let known = Members { epoch: 1, list: vec![member(7)] };
        for (case, change, is_confirmed) in [
            ("this incarnation was added", Change::Add { member: member(7), has_log: false }, true),
            ("a member restarts", Change::Add { member: member(8), has_log: true }, true),
            ("the follower may have missed a removal", Change::Add { member: member(8), has_log: false }, false),
            ("the follower may have missed a join", Change::Remove(at(5)), false),
        ] {
            let mut timeouts = 0;
            let ask = |at: &Address, question: &str| {
                if *at != follower {
                    timeouts += 1;
                    return Err(io::ErrorKind::TimedOut.into());
                }
                Ok(if question.is_empty() { known.to_string() } else { "ask 127.0.0.1:2".into() })
            };
            let answer = repeat(&follower, vec![], ask, change).map_err(|error| error.kind());
            let expected = if is_confirmed { (Ok(known.clone()), PATIENCE) } else { (Err(io::ErrorKind::TimedOut), CHANGE_TIMEOUT) };
            assert_eq!((answer, PATIENCE * timeouts), expected, "{case}");
        }
    }
}
