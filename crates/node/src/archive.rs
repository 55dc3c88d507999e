//! What finished instances leave: enough to answer who comes late.
//!
//! A ring of the last ones, written in order. The place of an instance is free at once and still warm for the next, however many finished ones
//! are remembered.

use crate::InstanceId;
use crate::decision::Decision;
use heardof_core::process::Process;

/// What remains of a retired instance.
#[derive(Debug)]
struct Archived<P> {
    id: InstanceId,
    /// The round before which it ended.
    round: u64,
    /// The state that has its outputs.
    outputs: P,
}

#[derive(Debug)]
pub(crate) struct Archive<P> {
    ring: Vec<Archived<P>>,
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
            self.ring.push(Archived { id, round, outputs: outputs.clone() });
            return (self.ring.len() as u32 - 1, None);
        }
        let place = self.oldest;
        self.oldest = if place + 1 == self.ring.len() { 0 } else { place + 1 };
        let entry = &mut self.ring[place];
        let forgotten = std::mem::replace(&mut entry.id, id);
        entry.round = round;
        std::mem::swap(&mut entry.outputs, outputs);
        (place as u32, Some(forgotten))
    }

    pub(crate) fn get(&self, place: u32) -> Decision<'_, P> {
        let Archived { id, round, outputs } = &self.ring[place as usize];
        Decision { id: *id, round: *round, outputs, wants_reply: false }
    }
}
