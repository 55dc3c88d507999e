//! The outputs of retired instances, stored to answer stragglers.
//!
//! A ring buffer holds the most recent ones. So an instance frees its place in the slab at once,
//! and the next instance finds that memory in the cache, however many are remembered.

use crate::InstanceId;
use crate::decision::Decision;
use heardof_core::process::Process;

/// What remains of a retired instance.
#[derive(Debug)]
struct Archived<P> {
    id: InstanceId,
    /// The round before which it retired.
    round: u64,
    /// The state that has its outputs.
    outputs: P,
}

#[derive(Debug)]
pub(crate) struct Archive<P> {
    ring: Vec<Archived<P>>,
    /// The oldest, once the ring is full.
    oldest: usize,
    /// A [keeper](crate::keeper) has the retired instances instead.
    is_closed: bool,
}

impl<P: Process> Archive<P> {
    pub(crate) fn new() -> Self {
        Archive { ring: vec![], oldest: 0, is_closed: false }
    }

    /// Empties the archive for good. Returns the instances that it had.
    pub(crate) fn close(&mut self) -> impl Iterator<Item = InstanceId> + use<P> {
        self.is_closed = true;
        std::mem::take(&mut self.ring).into_iter().map(|archived| archived.id)
    }

    #[inline]
    pub(crate) fn is_closed(&self) -> bool {
        self.is_closed
    }

    pub(crate) fn len(&self) -> usize {
        self.ring.len()
    }

    /// Adds an instance to the last `limit` (at least 1). Returns its position and the instance
    /// that it evicts, if any. `outputs` is swapped with the evicted state, or cloned while the
    /// ring grows.
    #[inline]
    pub(crate) fn put(
        &mut self,
        limit: usize,
        id: InstanceId,
        round: u64,
        outputs: &mut P,
    ) -> (u32, Option<InstanceId>) {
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
        Decision { id: *id, round: *round, outputs, wants_reply: false, helps: false }
    }
}
