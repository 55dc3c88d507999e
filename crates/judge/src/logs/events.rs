//! The events of a process, as values of the model.
//!
//! Example: `7` from p0 to p1 fits the rounds `Prepare` and `Commit`. Unless its record names one, it
//! has two readings, which are two different messages.

use crate::input::Line;
use heardof_core::{Datum, Pid};
use std::hash::{DefaultHasher, Hash, Hasher};

pub(super) struct Event {
    pub(super) line: Line,
    pub(super) action: Action,
    /// The reported fields after it, by index.
    pub(super) state: Vec<(usize, Datum)>,
}

pub(super) enum Action {
    Init,
    Update(Update),
    /// Everything that the process sends between two other events.
    Send(Vec<Message>),
    Restart,
}

pub(super) struct Update {
    /// The rounds of the phase that it may be.
    pub(super) places: Vec<usize>,
    pub(super) mailbox: Vec<Message>,
    pub(super) request: Option<Datum>,
    pub(super) coin: Option<bool>,
}

#[derive(Clone)]
pub(super) struct Message {
    pub(super) line: Line,
    /// Its sender in a mailbox, and otherwise its receiver.
    pub(super) peer: Pid,
    /// One for each round of the phase in which it may have been sent. There is at least one.
    pub(super) readings: Vec<Reading>,
}

#[derive(Clone)]
pub(super) struct Reading {
    pub(super) place: usize,
    pub(super) value: Datum,
    pub(super) id: MessageId,
}

/// A digest of sender, receiver, round of the phase and value. Any message may arrive again at any
/// time, and this is all that remains of it until then.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct MessageId([u64; 2]);

impl Event {
    pub(super) fn update(&self) -> Option<&Update> {
        if let Action::Update(update) = &self.action { Some(update) } else { None }
    }

    /// The messages that it receives.
    pub(super) fn mailbox(&self) -> &[Message] {
        self.update().map_or(&[], |update| &update.mailbox)
    }

    /// The messages that it sends.
    pub(super) fn outbox(&self) -> &[Message] {
        if let Action::Send(messages) = &self.action { messages } else { &[] }
    }
}

impl Message {
    pub(super) fn in_round(&self, place: usize) -> Option<&Reading> {
        self.readings.iter().find(|reading| reading.place == place)
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = MessageId> {
        self.readings.iter().map(|reading| reading.id)
    }
}

impl MessageId {
    pub(super) fn of(from: Pid, to: Pid, place: usize, value: &Datum) -> MessageId {
        // Its keys are fixed, so a run can be repeated.
        let mut hashers = Both([DefaultHasher::new(), DefaultHasher::new()]);
        hashers.0[1].write_u8(1);
        (from, to, place, value).hash(&mut hashers);
        MessageId(hashers.0.map(|hasher| hasher.finish()))
    }
}

struct Both([DefaultHasher; 2]);

impl Hasher for Both {
    fn write(&mut self, bytes: &[u8]) {
        self.0.iter_mut().for_each(|hasher| hasher.write(bytes));
    }

    fn finish(&self) -> u64 {
        self.0[0].finish()
    }
}
