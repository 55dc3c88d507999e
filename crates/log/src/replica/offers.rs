//! What this replica asks the algorithm of a segment to commit. Every member offers its own
//! commands, because the log does not know which process reads requests.
//!
//! ```text
//!   open   │ committed, not applied yet │ the request ·· perhaps a seal │
//! ```
//!
//! A batch stays until it is applied, also through a seal. To apply one twice does no harm: sessions
//! drop its commands, and a barrier only comes later.

use super::retry::Route;
use super::{MOST, Replica, WINDOW};
use crate::batch::Batch;
use crate::machine::StateMachine;
use crate::segment::Marker;
use std::collections::{BTreeSet, VecDeque};

/// A request with so many bytes or batches takes no more commands.
const MAX_REQUEST_BYTES: usize = (1 << 20) - MOST;
const MAX_REQUEST_BATCHES: usize = 32;
/// How many questions may wait for a barrier. The others are asked again.
const MAX_BARRIERS: usize = 256;

#[derive(Default)]
pub(super) struct Offers {
    /// Own batches that are not applied, by number.
    open: VecDeque<Batch>,
    /// The number of the last one that this segment has committed.
    committed: u64,
    /// One of them ends the segment.
    is_sealing: bool,
    /// The questions of reads, own and foreign, that need a barrier.
    pub(super) barriers: BTreeSet<u64>,
    /// An incarnation that has lost its votes, and waits for a seal.
    pub(super) applicant: Option<u64>,
    /// Something is to be committed, even without commands.
    pub(super) needs_entry: bool,
}

impl Offers {
    /// Prepares the open batches for the next segment.
    pub(super) fn carry_over(&mut self) {
        self.open.retain(|batch| !batch.ends_segment());
        self.committed = 0;
        self.is_sealing = false;
    }
}

impl<S: StateMachine> Replica<S> {
    /// The batches that the algorithm has yet to commit.
    pub(crate) fn request(&self) -> impl DoubleEndedIterator<Item = &Batch> {
        let Offers { open, committed, .. } = &self.membership.chain.offers;
        open.range(open.partition_point(|batch| batch.number() <= *committed)..)
    }

    /// The algorithm has committed a batch, so the next request need not wait for the disk.
    pub(crate) fn note_committed(&mut self, batch: &Batch) {
        if batch.origin() == self.incarnation {
            let offers = &mut self.membership.chain.offers;
            offers.committed = offers.committed.max(batch.number());
        }
    }

    /// An own batch is being applied. A request has no gaps, so the earlier ones were applied, too.
    pub(super) fn close_offers(&mut self, number: u64) {
        let open = &mut self.membership.chain.offers.open;
        open.drain(..open.partition_point(|batch| batch.number() <= number));

        // The algorithm takes requests here again, whereas the relay may be gone.
        if std::mem::take(&mut self.commands.retry.route) != Route::Direct {
            self.commands.are_misrouted = true;
        }
    }

    /// Has a barrier committed for the reads of this question, if an algorithm orders the log.
    pub(crate) fn offer_barrier(&mut self, question: u64) {
        if self.has_algorithm()
            && self.is_member()
            && self.membership.chain.offers.barriers.len() < MAX_BARRIERS
        {
            self.membership.chain.offers.barriers.insert(question);
        }
    }

    /// Adds what waits to the [request](Replica::request). `is_full`: the segment is due for a seal.
    pub(crate) fn extend_request(&mut self, is_full: bool) {
        if self.membership.chain.offers.is_sealing {
            return;
        }

        // Wall clocks differ, so only one member may start the clock of the log from its own.
        let leads = self.membership.chain.leader() == Some(self.me);
        let starts_clock = leads && self.clock.is_guessing();
        let time = if starts_clock { self.clock.time } else { self.clock.known().unwrap_or(0) };

        if self.request().count() < MAX_REQUEST_BATCHES {
            for question in std::mem::take(&mut self.membership.chain.offers.barriers) {
                self.push_offer(|origin, number| {
                    Batch::with_marker(origin, number, time, &Marker::Barrier { question })
                });
            }
        }
        self.offer_commands(time);

        let offers = &mut self.membership.chain.offers;
        let is_demanded = std::mem::take(&mut offers.needs_entry)
            | self.leadership.demand.take().is_some()
            | (starts_clock && offers.open.is_empty());
        if is_demanded && self.request().next().is_none() {
            self.push_offer(|origin, number| Batch::new(origin, number, None, time, &[]));
        }
        self.offer_seal(is_full, time);
    }

    fn offer_commands(&mut self, time: u64) {
        let takes_own = !self.commands.on_hold && self.forwards_to() == self.me;
        while (takes_own && !self.commands.are_sent() || !self.forwarded.to_propose.is_empty())
            && self.request().count() < MAX_REQUEST_BATCHES
            && self.request().map(|batch| batch.bytes().len()).sum::<usize>() < MAX_REQUEST_BYTES
        {
            self.proposals.number += 1;
            let batch = self.next_commands(self.proposals.number, time);
            self.membership.chain.offers.open.push_back(batch);
        }
    }

    fn offer_seal(&mut self, is_full: bool, time: u64) {
        let chain = &self.membership.chain;
        let admits = chain.offers.applicant;
        if let Some(members) = self.membership.proposed.clone() {
            self.push_offer(|origin, number| Batch::change(origin, number, &members));
        } else if is_full || admits.is_some() || chain.switch.is_some() {
            let next = chain.switch.as_ref().unwrap_or(&chain.segment.ordering).clone();
            if !next.is_algorithm() {
                // Replicas may have voted in a window of slots after the seal that ended the slots.
                // These votes are void, so the slots resume beyond them.
                for _ in self.applied..chain.segment.first + WINDOW {
                    self.push_offer(|origin, number| Batch::new(origin, number, None, time, &[]));
                }
            }
            let seal = Marker::Seal { next, admits };
            self.push_offer(|origin, number| Batch::with_marker(origin, number, time, &seal));
        } else {
            return;
        }
        self.membership.chain.offers.is_sealing = true;
    }

    fn push_offer(&mut self, batch: impl FnOnce(u64, u64) -> Batch) {
        self.proposals.number += 1;
        self.membership.chain.offers.open.push_back(batch(self.incarnation, self.proposals.number));
    }
}
