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

/// Who may confirm a change.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Witness {
    /// For a removal: a follower may not know yet that the replica was added.
    Leader,
    /// For a replica that joins, also a follower once a request has failed: the next election may need the vote of that replica.
    Any,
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
        let identity = crate::identity(name);
        self.change(&format!("remove {identity}"), |members| members.place(identity).is_none(), Witness::Leader)
    }

    pub(crate) fn add(&self, member: Member) -> io::Result<Members> {
        self.change(&format!("add {member}"), |members| members.place(member.peer).is_some(), Witness::Any)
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
    fn change(&self, question: &str, is_so: impl Fn(&Members) -> bool, witness: Witness) -> io::Result<Members> {
        let mut known: Vec<Location> = self.progress()?.into_iter().filter_map(|replica| replica.location).collect();
        if known.is_empty() {
            known = self.members()?.list.iter().filter_map(Location::of).collect();
        }
        let others = known.into_iter().map(|location| location.clients).collect();
        let mut has_failed = false;
        let request = |at: &Address| {
            let known = || ask(&self.access, at, "").map(|text| Members::parse(&text).filter(&is_so));
            if has_failed
                && witness == Witness::Any
                && let Some(members) = known()?
            {
                return Ok(members.to_string());
            }
            ask(&self.access, at, question).inspect_err(|_| has_failed = true)
        };
        repeat(&self.address, others, request, &is_so)
    }
}

/// Repeats a request until the members are as wished. It follows referrals to the leader, and tries another replica after an error.
fn repeat(
    first: &Address,
    others: Vec<Address>,
    mut ask: impl FnMut(&Address) -> io::Result<String>,
    is_so: impl Fn(&Members) -> bool,
) -> io::Result<Members> {
    let mut others = others.into_iter().chain([first.clone()]).cycle();
    let (mut at, mut waited) = (first.clone(), Duration::ZERO);
    while waited < CHANGE_TIMEOUT {
        match ask(&at) {
            Ok(text) => match (Members::parse(&text), text.split_once(' ')) {
                (Some(members), _) if is_so(&members) => return Ok(members),
                (_, Some(("error", why))) => return Err(io::Error::other(why.to_string())),
                (_, Some(("ask", leader))) => at = leader.parse().unwrap_or(at),
                // The change has just begun.
                _ => {}
            },
            Err(error) => {
                if error.kind() == io::ErrorKind::TimedOut {
                    waited += PATIENCE;
                }
                at = others.next().unwrap_or(at);
            }
        }
        std::thread::park_timeout(PAUSE);
        waited += PAUSE;
    }
    Err(io::Error::new(io::ErrorKind::TimedOut, "the change was not decided in time; is a majority of the replicas up?"))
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
    Admin::new(access, client_address.into()).add(member)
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
    fn a_change_at_a_frozen_leader_fails_in_time() {
        let follower: Address = "127.0.0.1:1".parse().expect("an address");
        let mut timeouts = 0;
        let ask = |at: &Address| {
            timeouts += u32::from(*at != follower);
            if *at == follower { Ok("ask 127.0.0.1:2".into()) } else { Err(io::ErrorKind::TimedOut.into()) }
        };
        assert_eq!(repeat(&follower, vec![], ask, |_| true).expect_err("no leader answers").kind(), io::ErrorKind::TimedOut);
        assert_eq!(PATIENCE * timeouts, CHANGE_TIMEOUT);
    }
}
