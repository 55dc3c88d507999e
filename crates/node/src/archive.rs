//! What finished instances leave: enough to answer who comes late.
//!
//! A ring of the last ones, written in order. The place of an instance is free at once and still warm for the next, however many finished ones
//! are remembered.

use crate::InstanceId;
use crate::instance::{straggles, tell_decision};
use crate::shared::{Doing, Shared};
use crate::wire::{Kind, Section};
use heardof_core::Pid;
use heardof_core::process::Process;
use heardof_core::value::decode_all;

/// An instance that is over.
#[derive(Debug)]
pub(crate) struct Left<P> {
    id: InstanceId,
    /// The round before which it ended.
    pub(crate) round: u64,
    /// The state that has its outputs.
    pub(crate) outputs: P,
}

#[derive(Debug)]
pub(crate) struct Archive<P> {
    ring: Vec<Left<P>>,
    /// The oldest, once the ring is full.
    oldest: usize,
}

impl<P: Process> Archive<P> {
    pub(crate) fn new() -> Self {
        Archive { ring: vec![], oldest: 0 }
    }

    pub(crate) fn len(&self) -> usize {
        self.ring.len()
    }

    /// Keeps an instance among the last `limit`, at least 1: its place, and which one is forgotten for it. Its outputs change places with
    /// older ones, or are copied.
    #[inline]
    pub(crate) fn put(&mut self, limit: usize, id: InstanceId, round: u64, outputs: &mut P) -> (u32, Option<InstanceId>) {
        if self.ring.len() < limit {
            self.ring.push(Left { id, round, outputs: outputs.clone() });
            return (self.ring.len() as u32 - 1, None);
        }
        let place = self.oldest;
        self.oldest = if place + 1 == self.ring.len() { 0 } else { place + 1 };
        let left = &mut self.ring[place];
        let forgotten = std::mem::replace(&mut left.id, id);
        left.round = round;
        std::mem::swap(&mut left.outputs, outputs);
        (place as u32, Some(forgotten))
    }

    pub(crate) fn get(&self, place: u32) -> &Left<P> {
        &self.ring[place as usize]
    }
}

impl<P: Process> Left<P> {
    /// Somebody speaks of it.
    pub(crate) fn section(&self, shared: &mut Shared, from: Pid, section: &Section<'_>) {
        let answers = match (section.kind, section.payload.split_first()) {
            (Kind::Decision, Some((heard_ours, theirs))) if shared.run(Doing::Decode, || decode_all::<P>(theirs)).is_ok() => {
                shared.counters.decisions_known += 1;
                *heard_ours == 0
            }
            (Kind::Decision, _) => {
                shared.counters.decisions_malformed += 1;
                false
            }
            (Kind::Here, _) => false,
            (kind, _) => {
                let straggles = straggles::<P>(kind, section.round, self.round);
                shared.counters.messages_late += u64::from(!straggles);
                straggles
            }
        };
        if answers {
            tell_decision(shared, self.id, self.round, &self.outputs, true, from);
        }
    }
}
