//! Whether all replicas know the same commands. During a rolling upgrade some run an earlier
//! version, and an unknown command would make their state diverge.
//!
//! A log that replicas of an earlier version began allows only their commands until every replica
//! has reported the current version.

use super::{Protocol, Server};
use crate::machine::InnerMachine;
use crate::message::Message;
use crate::platform::network::Network;
use crate::replica::Replica;
use heardof_lean::SortedSet;

/// How often the replicas are asked, in nanoseconds.
const ASK_AGAIN: u64 = 500_000_000;

#[derive(Default)]
pub(crate) struct Versions {
    /// The replicas that are of this version.
    newer: SortedSet<usize>,
    /// All others are.
    all: bool,
    /// When the rest is asked again.
    ask_at: u64,
    /// A client may wait until it is known by which commands the log goes.
    pub(super) awaited: bool,
}

impl Versions {
    pub(super) fn note_newer(&mut self, who: Option<usize>) {
        self.newer.extend(who);
        // It is looked at again at once.
        self.ask_at = 0;
    }

    /// See [`ReplicaHandle::version`](super::ReplicaHandle::version).
    pub(super) fn of<S: InnerMachine>(&self, replica: &Replica<S>) -> Option<u32> {
        match replica.machine().version() {
            // It has only just started, and there may be a log.
            0 if !replica.knows_log() => None,
            1 if self.all => Some(0),
            version => Some(version),
        }
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Asks the replicas that have not answered that they are of this version, while it matters.
    pub(super) fn ask_for_versions(&mut self, clients: &mut impl Network) {
        if self.versions.awaited && self.versions.of(&self.replica).is_some() {
            self.versions.awaited = false;
            self.waiting
                .nameless()
                .into_iter()
                .for_each(|client| self.wake(client, super::Wake::Ready));
        }
        if self.replica.machine().version() != 1
            || self.versions.all
            || self.now < self.versions.ask_at
        {
            return;
        }
        self.versions.ask_at = self.now + ASK_AGAIN;
        let others: Vec<usize> =
            self.peers.others().filter(|other| !self.versions.newer.contains(other)).collect();
        self.versions.all = others.is_empty();
        self.ask(others, clients, &Message::AskVersion);
    }
}
