//! Which way the commands of a replica take, and how many bytes of them it sends. For example, a
//! follower that forwards a command twice has twice its length in `forwarded_bytes`.

use crate::machine::InnerMachine;
use crate::message::{self, Envelope, Message, Side};
use crate::replica::{Access, Replica};
use heardof_core::Pid;

/// The way of a replica's commands after its last turn. The numbers are process ids.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Route {
    pub(super) access: Access,
    pub(super) forwards_to: usize,
    pub(super) delegate: Option<usize>,
    /// The length of the own batches that its algorithm has yet to commit.
    pub(super) offered_bytes: u64,
}

impl Route {
    pub(super) fn of<S: InnerMachine>(replica: &Replica<S>) -> Route {
        Route {
            access: replica.access(),
            forwards_to: replica.forwards_to().index(),
            delegate: replica.delegate().map(Pid::index),
            offered_bytes: replica.request().map(|batch| batch.bytes().len() as u64).sum(),
        }
    }
}

/// What a host has sent on its connections.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Traffic {
    /// Commands, for another replica to propose or to pass on.
    pub(super) forwarded_bytes: u64,
    /// Batches, for the other members to carry. Each receiver counts.
    pub(super) relayed_bytes: u64,
    /// Slots, for a replica that has asked for the log.
    pub(super) served_bytes: u64,
}

impl Traffic {
    /// Adds what a turn has written to one connection.
    pub(super) fn with(mut self, mut bytes: &[u8]) -> Traffic {
        while let Some((first, rest)) = message::split(bytes) {
            let envelope = Envelope::new(first).filter(|it| it.text().is_none());
            match envelope.and_then(|it| it.decode(Side::Callee)) {
                Some(Message::Forward { records, .. }) => {
                    self.forwarded_bytes += records.len() as u64
                }
                Some(Message::Carry { batches, .. }) => self.relayed_bytes += batches.len() as u64,
                Some(Message::Decided { batch, .. }) => self.served_bytes += batch.len() as u64,
                _ => {}
            }
            bytes = rest;
        }
        self
    }
}
