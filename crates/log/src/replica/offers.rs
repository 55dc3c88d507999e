//! What this replica asks the algorithm of a segment to commit. Every member offers its own
//! commands, because the log does not know which process reads requests.
//!
//! ```text
//!   open   │ committed, not applied yet │ the request ·· perhaps a seal │
//! ```
//!
//! A batch stays until it or its commands are applied, also through a seal. To apply one twice does
//! no harm: sessions drop its commands, and a barrier only comes later.

use super::relay::{Intake, Relay};
use super::retry::Route;
use super::seals::padding;
use super::sessions::Sessions;
use super::{Access, Replica};
use crate::batch::{Batch, Record};
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::ordering::segment::Marker;
use heardof_node::meter::BULK;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// A request with so many batches takes no more commands. They leave without a pause for the
/// receiver.
const MAX_REQUEST_BATCHES: usize = 32;
/// How many questions may wait for a barrier. The others are asked again.
const MAX_BARRIERS: usize = 256;

#[derive(Default)]
pub(super) struct Offers {
    /// Own batches that are not applied, by number.
    open: VecDeque<Batch>,
    /// The last of them ends the segment.
    is_sealing: bool,
    /// For each origin, the number of the last batch that this segment has committed.
    committed: BTreeMap<u64, u64>,
    relay: Relay,
    /// The questions of reads, own and foreign, that need a barrier.
    pub(super) barriers: BTreeSet<u64>,
    /// An incarnation that has lost its votes, and waits for a seal.
    pub(super) applicant: Option<u64>,
    /// Something is to be committed, even without commands.
    pub(super) needs_entry: bool,
    /// The number of the batch that was last to be that entry.
    entry: Option<u64>,
    /// This segment is to end, even if it is not full.
    needs_seal: bool,
}

impl Offers {
    #[inline]
    pub(super) fn are_open(&self) -> bool {
        !self.open.is_empty()
    }

    pub(super) fn batches(&self) -> impl Iterator<Item = &Batch> {
        self.open.iter()
    }

    /// Prepares the open batches for the next segment.
    pub(super) fn carry_over(&mut self) {
        self.open.retain(|batch| !batch.ends_segment());
        self.committed.clear();
        self.is_sealing = false;
        self.needs_seal = false;
        self.relay.next_segment();
    }

    /// The replicas with the clients send these commands again, as far as they are still wanted.
    pub(super) fn drop_commands(&mut self) {
        self.open.retain(|batch| !batch.has_commands());
    }

    /// Drops the batches with only own commands that another member has committed. They may stay open
    /// for long, and then every member would commit a copy. `own` is their place in `sessions`.
    #[cold]
    pub(super) fn drop_executed(&mut self, sessions: &Sessions, own: usize) {
        let is_executed = |record: Record<'_>| {
            matches!(record, Record::Command { .. }) && !sessions.is_new(own, &record)
        };
        let is_needed = |batch: &Batch| !batch.has_records() || Some(batch.number()) == self.entry;

        let before = self.open.len();
        self.open.retain(|batch| is_needed(batch) || !batch.records().all(is_executed));
        if self.open.len() < before {
            self.relay.note_other_route();
        }
    }

    fn push(&mut self, batch: Batch) {
        assert!(!self.is_sealing, "a seal is the last batch of its request");
        assert!(
            self.open.back().is_none_or(|last| last.number() < batch.number()),
            "own batches are offered in the order of their numbers"
        );
        self.open.push_back(batch);
    }

    fn is_committed(&self, batch: &Batch) -> bool {
        self.committed.get(&batch.origin()).is_some_and(|last| batch.number() <= *last)
    }
}

impl<S: InnerMachine> Replica<S> {
    /// The own batches that the algorithm has yet to commit.
    #[inline]
    pub(crate) fn request(&self) -> impl Iterator<Item = &Batch> {
        let offers = &self.offers;
        offers.open.iter().skip_while(|batch| offers.is_committed(batch))
    }

    /// The same, after those that it [carries](super::relay) for other members.
    pub(crate) fn uncommitted(&self) -> impl Iterator<Item = &Batch> {
        let offers = &self.offers;
        offers.relay.carried().filter(|batch| !offers.is_committed(batch)).chain(self.request())
    }

    /// All of these as one request. Its last batch shows which member has offered it.
    pub(crate) fn whole_request(&self) -> Vec<Batch> {
        let mut batches: Vec<Batch> = self.uncommitted().cloned().collect();
        if self.request().next().is_none() {
            batches.push(Batch::new(self.incarnation, 0, None, 0, &[]));
        }
        batches
    }

    /// The algorithm has run a whole phase here without reading the request.
    pub(crate) fn note_passed_over(&mut self) {
        if !injected(Bug::PassedOverWaits) {
            self.offers.relay.note_passed_over();
        }
    }

    /// The algorithm has committed this request.
    pub(crate) fn note_request(&mut self, request: &[Batch], intake: Intake) {
        self.offers.relay.note_request(request, self.incarnation, intake);
    }

    /// The algorithm has committed a batch, so the next request need not wait for the disk.
    pub(crate) fn note_committed(&mut self, batch: &Batch) {
        let last = self.offers.committed.entry(batch.origin()).or_default();
        *last = batch.number().max(*last);
    }

    /// The run restarts from its journal, which may revoke commits that were not durable.
    pub(crate) fn forget_commits(&mut self) {
        self.offers.committed.clear();
    }

    /// Whether it has open batches, or has had some since the last turn of the relay.
    #[inline]
    pub(crate) fn has_offers(&self) -> bool {
        let offers = &self.offers;
        !offers.open.is_empty() || !offers.relay.is_idle()
    }

    /// The first open batches, if the other members are to carry them now. They include committed
    /// ones: a crash may revoke that commit, and a request must have no gap.
    pub(crate) fn batches_to_relay(&mut self, timeout: u64) -> Vec<Batch> {
        self.withdraw_seal();
        let waits = self.request().next().is_some() && !self.membership.voters().is_empty();
        let Offers { open, relay, .. } = &mut self.offers;

        // A slow member is not heard. Its commands can wait, because its delegate has them.
        if self.commands.retry.delegate.is_some()
            && waits
            && open.iter().any(|batch| !batch.has_commands())
            && open.iter().all(|batch| batch.bytes().len() < BULK)
        {
            relay.note_unheard();
        }
        relay.turn(waits.then_some(open), self.leadership.timer.awake, timeout)
    }

    /// Another member has relayed these batches in the segment with this first slot.
    pub(crate) fn carry(&mut self, first: u64, batches: Vec<Batch>) {
        // A seal is valid only in the segment for which it was made.
        if self.has_algorithm() && self.is_member() && self.segment().first == first {
            self.offers.relay.carry(batches, self.leadership.timer.awake);
        }
    }

    /// Whether the algorithm leaves an own batch uncommitted for long, although a majority answers.
    pub(crate) fn has_stalled(&self) -> bool {
        self.offers.relay.has_stalled()
    }

    /// A batch is being applied. A request has no gaps, so the earlier ones were applied, too.
    pub(super) fn close_offers(&mut self, applied: &Batch) {
        self.note_committed(applied);
        if applied.origin() != self.incarnation {
            return;
        }

        let open = &mut self.offers.open;
        while open.pop_front_if(|batch| batch.number() <= applied.number()).is_some() {}

        // The algorithm takes requests here again, whereas the relay may be gone.
        if std::mem::take(&mut self.commands.retry.route) != Route::Direct {
            self.commands.are_misrouted = true;
        }
    }

    /// Has a barrier committed for the reads of this question, if an algorithm orders the log.
    pub(crate) fn offer_barrier(&mut self, question: u64) {
        if self.has_algorithm() && self.is_member() && self.offers.barriers.len() < MAX_BARRIERS {
            self.offers.barriers.insert(question);
        }
    }

    /// Has the current segment of an algorithm sealed.
    pub(crate) fn demand_seal(&mut self) {
        self.offers.needs_seal = true;
    }

    /// Adds what waits to the [request](Replica::request). `is_full`: the segment is due for a seal.
    pub(crate) fn extend_request(&mut self, is_full: bool) {
        self.withdraw_seal();
        if self.offers.is_sealing {
            return;
        }

        let leads = self.acting_leader() == Some(self.me);
        if !self.offers.barriers.is_empty() && self.request().count() < MAX_REQUEST_BATCHES {
            for question in std::mem::take(&mut self.offers.barriers) {
                self.push_offer(|origin, number, time| {
                    Batch::with_marker(origin, number, time, &Marker::Barrier { question })
                });
            }
        }
        // After a start, the offset has to precede the first commands of each member.
        if (leads || self.clock.has_just_started() && self.may_time_offers())
            && self.clock.has_correction()
            && self.request().count() < MAX_REQUEST_BATCHES
            && let Some(offset) = self.clock.take_correction()
        {
            self.push_offer(|origin, number, time| {
                Batch::with_marker(origin, number, time, &offset)
            });
        }
        self.offer_commands();

        let starts_clock = leads && self.clock.is_guessing();
        let offers = &mut self.offers;
        let is_demanded = std::mem::take(&mut offers.needs_entry)
            | self.leadership.demand.take().is_some()
            | (starts_clock && offers.open.is_empty());
        if is_demanded {
            if self.request().next().is_none() {
                self.push_offer(|origin, number, time| Batch::new(origin, number, None, time, &[]));
            }
            self.offers.entry = self.offers.open.back().map(Batch::number);
        }
        self.offer_seal(is_full);
    }

    /// Stops offering a change of the members or the ordering that is no longer wanted. An algorithm
    /// that has read it may still commit it.
    fn withdraw_seal(&mut self) {
        let is_withdrawn = |seal: &mut Batch| match seal.marker() {
            Some(Marker::Seal { next, .. }) => {
                next != self.chain.segment().ordering && self.choice.switch() != Some(&next)
            }
            Some(Marker::Abandon { .. }) => false,
            Some(Marker::Claim(claim)) => self.membership.claim() != Some(claim),
            _ => self.membership.change() != seal.changes().as_ref(),
        };
        self.offers.is_sealing =
            self.offers.is_sealing && self.offers.open.pop_back_if(is_withdrawn).is_none();
    }

    fn offer_commands(&mut self) {
        // The algorithm keeps a request that it has read, even if its client gives up.
        let takes_own = !self.commands.on_hold
            && self.forwards_to() == self.me
            && self.access() != Access::CutOff;

        // A request takes all of a full window. A small rest would cost a phase of its own.
        while (takes_own && !self.commands.are_sent() || !self.forwarded.to_propose.is_empty())
            && self.request().count() < MAX_REQUEST_BATCHES
            && self.request().map(|batch| batch.bytes().len()).sum::<usize>() < self.window.bytes()
            && self.may_time_offers()
        {
            // The reading may show that this replica was paused.
            let time = self.stamp();
            if self.clock.is_waiting() {
                return;
            }

            self.proposals.number += 1;
            let batch = self.next_commands(self.proposals.number, time);
            self.offers.push(batch);
        }
    }

    fn offer_seal(&mut self, is_full: bool) {
        let switch = self.choice.switch();
        let admits = self.offers.applicant;
        if let Some(members) = self.membership.change().cloned() {
            self.push_offer(|origin, number, _| Batch::change(origin, number, &members));
        } else if let Some(claim) = self.membership.claim().map(Marker::Claim) {
            self.push_offer(|origin, number, time| {
                Batch::with_marker(origin, number, time, &claim)
            });
        } else if is_full || self.offers.needs_seal || admits.is_some() || switch.is_some() {
            let next = switch.unwrap_or(&self.chain.segment().ordering).clone();
            // A switch leaves the algorithm anyway, and an applicant needs its admission.
            let failure =
                self.choice.failure(&self.chain).filter(|_| switch.is_none() && admits.is_none());
            if failure.is_some() || !next.is_algorithm() {
                for _ in padding(self.segment(), self.applied) {
                    self.push_offer(|origin, number, time| {
                        Batch::new(origin, number, None, time, &[])
                    });
                }
            }

            let seal = match failure {
                Some(cause) => Marker::Abandon { cause },
                None => Marker::Seal { next, admits },
            };
            self.push_offer(|origin, number, time| Batch::with_marker(origin, number, time, &seal));
        } else {
            return;
        }
        self.offers.is_sealing = true;
    }

    /// Wall clocks differ, so the others give the leader a second to start the clock from them.
    #[inline]
    fn may_time_offers(&self) -> bool {
        !self.clock.is_guessing()
            || !self.clock.has_just_started()
            || self.acting_leader() == Some(self.me)
    }

    /// `batch` gets its origin, its number and its time.
    fn push_offer(&mut self, batch: impl FnOnce(u64, u64, u64) -> Batch) {
        let time = if self.may_time_offers() { self.stamp() } else { 0 };
        self.proposals.number += 1;
        self.offers.push(batch(self.incarnation, self.proposals.number, time));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::{put_command, put_origin};

    #[test]
    fn only_a_batch_whose_commands_are_all_executed_is_dropped() {
        let mut sessions = Sessions::default();
        let own = sessions.of(7);
        *sessions.last_mut(own, 0) = 2;

        let mut offers = Offers { entry: Some(5), ..Offers::default() };
        let contents =
            [(None, &[1, 2][..]), (None, &[]), (Some(8), &[1]), (None, &[2, 3]), (None, &[2])];
        for (number, (origin, commands)) in (1..).zip(contents) {
            let mut records = vec![];
            origin.into_iter().for_each(|origin| put_origin(&mut records, origin));
            commands.iter().for_each(|command| put_command(&mut records, 0, *command, b""));
            offers.push(Batch::new(7, number, None, 0, &records));
        }

        offers.drop_executed(&sessions, own);
        assert_eq!(Vec::from_iter(offers.batches().map(Batch::number)), [2, 3, 4, 5]);
    }
}
