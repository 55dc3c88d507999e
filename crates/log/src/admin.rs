//! Operates a cluster from outside: members, leadership, snapshots, backups and certificates. Any
//! replica accepts requests. If the replicas have a secret ([`Config::secret`]), the
//! caller must know it.

mod access;
mod operations;

pub use access::Access;
#[cfg(any(test, feature = "testing"))]
pub(crate) use operations::read_answers;

use crate::cluster::members::{CHANGE_TIMEOUT, Change, Members, REMOVED_NAME};
use crate::message::{self, Envelope, Message};
use crate::progress::{Heartbeat, Progress};
use crate::{Config, Location};
use heardof_net::{Address, Channel, Deadline, NetError, Protection};
use std::io;
use std::time::Duration;

/// How long an answer may take.
const PATIENCE: Duration = Duration::from_secs(2);
/// The pause before a request is repeated.
const PAUSE: Duration = Duration::from_millis(20);
/// How often a closed connection is tried again.
const RECONNECTS: usize = 25;

/// A replica closes its connections for a moment when the members change.
fn is_reconnecting(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::ConnectionRefused
            | io::ErrorKind::ConnectionReset
            | io::ErrorKind::UnexpectedEof
    )
}

/// A replica that expects TLS or another secret closes the connection without an answer.
fn closed() -> io::Error {
    let why = "the connection was closed; is this the client address of a running replica, does it \
               need a password or TLS, and is the certificate that of a replica or of a listed \
               operator?";
    io::Error::new(io::ErrorKind::UnexpectedEof, why)
}

/// Sends a message, and reads the first one of the answer with its length.
fn exchange(channel: &mut Channel, question: &[u8], patience: Duration) -> io::Result<Vec<u8>> {
    let is_whole = |answer: &[u8]| message::split(answer).is_some();
    // The time-out of the socket does not end an answer that trickles in.
    let deadline = Deadline::after(patience);
    let is_over =
        |answer: &[u8]| is_whole(answer) || !answer.is_empty() && deadline.remaining().is_none();

    let answer = channel.ask(question, is_over)?;
    if is_whole(&answer) { Ok(answer) } else { Err(io::ErrorKind::WouldBlock.into()) }
}

/// Words the errors that a socket reports without a cause.
fn explain(error: io::Error, patience: Duration) -> io::Error {
    match error.kind() {
        io::ErrorKind::WouldBlock => {
            io::Error::new(io::ErrorKind::TimedOut, format!("no answer within {patience:?}"))
        }
        io::ErrorKind::UnexpectedEof => closed(),
        _ => error,
    }
}

/// A replica has refused the certificate.
#[derive(Debug, thiserror::Error)]
#[error("{REMOVED_NAME}")]
struct RemovedName;

fn is_removed_name(error: &io::Error) -> bool {
    error.get_ref().is_some_and(|cause| cause.is::<RemovedName>())
}

/// Fails if the replica has refused the certificate.
fn accepted(answer: &str) -> io::Result<&str> {
    if answer == REMOVED_NAME {
        return Err(io::Error::new(io::ErrorKind::PermissionDenied, RemovedName));
    }
    Ok(answer)
}

/// One question, one answer.
fn ask(access: &Access, address: &Address, question: &str) -> io::Result<String> {
    access.with_channel(address, PATIENCE, |mut channel| {
        let answer = exchange(&mut channel, &Message::Text(question).to_bytes(), PATIENCE)
            .map_err(|error| explain(error, PATIENCE))?;
        let text = message::split(&answer).and_then(|(first, _)| Envelope::new(first)?.text());
        let text = text.ok_or_else(|| io::Error::other("the answer is not valid UTF-8"))?;
        accepted(text).map(String::from)
    })
}

/// Requests to the replica at a client address. All of them block, and fail if no replica answers
/// or the request is refused.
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

    /// Like [`new`](Admin::new), with the secret and the certificates of a configuration. It also
    /// accepts the certificates of a [cluster file](Config::from_cluster_file), which name no hosts.
    ///
    /// # Errors
    /// If there is no certificate.
    pub fn of(config: &Config, address: Address) -> Result<Admin, NetError> {
        Admin::with_protection(config, Protection::default(), address)
    }

    pub(crate) fn with_protection(
        config: &Config,
        protection: Protection,
        address: Address,
    ) -> Result<Admin, NetError> {
        let access = Access::load(&config.secret, config.certificates.as_deref(), protection)?;
        Ok(Admin { access: access.expecting(config.certificate_holder_at(&address)), address })
    }

    /// The members, as that replica knows them.
    pub fn members(&self) -> io::Result<Members> {
        let text = self.read("")?;
        Members::parse(&text).ok_or_else(|| io::Error::other(text))
    }

    /// The addresses and lag of members and learners. Empty if that replica's release does not
    /// report them.
    pub fn progress(&self) -> io::Result<Vec<Progress>> {
        Ok(self.heartbeat()?.replicas)
    }

    /// Empty if that replica's release has no heartbeats.
    pub(crate) fn heartbeat(&self) -> io::Result<Heartbeat> {
        Ok(Heartbeat::parse(&self.read(&Heartbeat::default().to_string())?).unwrap_or_default())
    }

    /// Removes the replica of this [name](Location::name), if it is a member. Returns the members
    /// after that. If it fails after 20 seconds, the removal may be in a slot that is decided when
    /// a majority returns.
    pub fn remove(&self, name: &str) -> io::Result<Members> {
        self.change(Change::Remove(crate::identity(name)))
    }

    fn read(&self, question: &str) -> io::Result<String> {
        let deadline = Deadline::after(PATIENCE);
        for _ in (0..RECONNECTS).take_while(|_| deadline.remaining().is_some()) {
            match ask(&self.access, &self.address, question) {
                Err(error) if is_reconnecting(&error) => std::thread::park_timeout(PAUSE),
                answer => return answer,
            }
        }
        ask(&self.access, &self.address, question)
    }

    /// Asks until it is as wished.
    fn change(&self, change: Change) -> io::Result<Members> {
        let deadline = Deadline::after(CHANGE_TIMEOUT);
        let mut known: Vec<Location> =
            self.progress()?.into_iter().filter_map(|replica| replica.location).collect();
        if known.is_empty() {
            known = self.members()?.list.iter().filter_map(Location::of).collect();
        }
        let others = known.into_iter().map(|location| location.clients).collect();
        let has_time = || deadline.remaining().is_some();
        repeat(
            &self.address,
            others,
            |at, question| ask(&self.access, at, question),
            has_time,
            change,
        )
    }
}

/// Repeats a request until the members are as wished. It follows referrals to the leader, and tries
/// another replica after an error.
fn repeat(
    first: &Address,
    others: Vec<Address>,
    mut ask: impl FnMut(&Address, &str) -> io::Result<String>,
    has_time: impl Fn() -> bool,
    change: Change,
) -> io::Result<Members> {
    let mut others = others.into_iter().chain([first.clone()]).cycle();
    let mut at = first.clone();
    while has_time() {
        match ask(&at, &change.request()) {
            Ok(text) => match (Members::parse(&text), text.split_once(' ')) {
                (Some(members), _) if change.is_done(&members) => return Ok(members),
                (_, Some(("error", why))) => return Err(io::Error::other(why.to_string())),
                (_, Some(("ask", leader))) => at = leader.parse().unwrap_or(at),
                // The change has just begun.
                _ => {}
            },
            Err(error) if is_removed_name(&error) => return Err(error),
            Err(_) => at = others.next().unwrap_or(at),
        }
        std::thread::park_timeout(PAUSE);
    }
    Err(io::Error::new(
        io::ErrorKind::TimedOut,
        "the change was not decided in time; is a majority of the replicas up, also of those that \
         remain?",
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn at_a_frozen_leader_a_removal_fails_in_time() {
        let follower: Address = "127.0.0.1:1".parse().expect("an address");
        let timeouts = std::cell::Cell::new(0);
        let ask = |at: &Address, question: &str| {
            if *at != follower {
                timeouts.set(timeouts.get() + 1);
                return Err(io::ErrorKind::TimedOut.into());
            }

            // The follower may have missed the join, so its members confirm nothing.
            let known = Members { epoch: 1, list: vec![] };
            Ok(if question.is_empty() { known.to_string() } else { "ask 127.0.0.1:2".into() })
        };

        let has_time = || PATIENCE * timeouts.get() < CHANGE_TIMEOUT;
        let removal = Change::Remove(([127, 0, 0, 1], 5).into());
        let answer = repeat(&follower, vec![], ask, has_time, removal);

        assert_eq!(answer.map_err(|error| error.kind()), Err(io::ErrorKind::TimedOut));
        assert_eq!(PATIENCE * timeouts.get(), CHANGE_TIMEOUT);
    }
}
