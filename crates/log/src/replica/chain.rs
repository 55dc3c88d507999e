//! The [segment](crate::ordering::segment) that this replica is in, and what a seal changes. For example, a
//! seal in slot 70 voids what later slots have decided, and segment 71 begins.

use super::offers::Offers;
use super::recovery::Participation;
use super::{Replica, WINDOW};
use crate::batch::{Batch, Record};
use crate::injected_bug::{Bug, injected};
use crate::machine::StateMachine;
use crate::ordering::segment::{Abandoned, Cause, Marker, OrderingId, Segment, Support};
use heardof_algorithms_log::SlotVoting;
use heardof_core::Pid;
use heardof_node::Node;
use std::ops::Range;

#[derive(Default)]
pub(super) struct Chain {
    /// The segment of the next slot.
    pub(super) segment: Segment,
    pub(super) abandoned: Abandoned,
    /// In this segment, an operator has asked for the preferred ordering although it is abandoned.
    is_retrying: bool,
    support: Support,
    /// The ordering to which this replica proposes to switch.
    pub(super) switch: Option<OrderingId>,
    /// The members that answer and vote, if they are a majority.
    voters: Vec<Pid>,
    pub(super) offers: Offers,
    /// Slots after a seal whose instances may still run.
    void: Range<u64>,
    /// How often this replica has entered another segment.
    seals: u64,
}

impl Chain {
    pub(super) fn next_epoch(self) -> Chain {
        let Chain { segment, abandoned, seals, .. } = self;
        Chain { segment, abandoned, seals, ..Chain::default() }
    }

    /// A restored or recovered log begins with the slots, and avoids the same algorithms.
    pub(super) fn restart(&mut self) {
        *self = Chain { abandoned: std::mem::take(&mut self.abandoned), ..Chain::default() };
    }

    /// The slots from this one on that precede a return to the slots. Replicas may have voted in a
    /// window after the seal that ended the slots. These votes are void, so the slots resume beyond
    /// them.
    pub(super) fn padding(&self, from: u64) -> Range<u64> {
        from..self.segment.first + WINDOW
    }

    /// An algorithm does not show its leader, if it has one. The first voter takes the requests of
    /// operators and starts the clock instead. Replicas need not agree on it.
    #[inline]
    pub(super) fn leader(&self) -> Option<Pid> {
        self.voters.first().copied().filter(|_| self.segment.ordering.is_algorithm())
    }
}

impl<S: StateMachine> Replica<S> {
    #[inline]
    pub(crate) fn segment(&self) -> &Segment {
        &self.membership.chain.segment
    }

    pub(crate) fn seals(&self) -> u64 {
        self.membership.chain.seals
    }

    /// Whether an algorithm orders the next slot, and not an instance of `SlotVoting`.
    #[inline]
    pub(crate) fn has_algorithm(&self) -> bool {
        self.segment().ordering.is_algorithm()
    }

    pub(crate) fn support(&self) -> &Support {
        &self.membership.chain.support
    }

    pub(crate) fn set_support(&mut self, support: Support) {
        let chain = &mut self.membership.chain;
        support.share(&mut chain.segment.ordering);
        chain.support = support;
    }

    #[inline]
    pub(crate) fn supports_segment(&self) -> bool {
        self.support().includes(&self.segment().ordering)
    }

    /// Whether it is a member that has forgotten no vote in its segment.
    pub(crate) fn remembers_segment(&self) -> bool {
        self.recovery.participation.includes(self.segment().first)
            && self.knows_epoch()
            && !self.is_learner()
            && !self.has_left_epoch()
            && !self.has_failed()
    }

    pub(crate) fn abandoned(&self) -> &Abandoned {
        &self.membership.chain.abandoned
    }

    pub(crate) fn is_retrying(&self) -> bool {
        self.membership.chain.is_retrying
    }

    /// Asks the members to switch to the preferred ordering although they have abandoned it.
    pub(crate) fn retry_ordering(&mut self) {
        self.membership.chain.is_retrying = true;
    }

    /// The batches that end the segment from this slot on. They are the same at every member.
    pub(crate) fn forced_seal(&self, slot: u64, cause: Cause) -> Vec<Batch> {
        let padding = self.membership.chain.padding(slot).map(|_| Batch::new(0, 0, None, 0, &[]));
        padding.chain([Batch::with_marker(0, 0, 0, &Marker::Abandon { cause })]).collect()
    }

    /// Proposes a seal that names this ordering, or withdraws one that has no slot yet.
    pub(crate) fn propose_switch(&mut self, ordering: Option<OrderingId>) {
        self.membership.chain.switch = ordering;
    }

    pub(crate) fn voters(&self) -> &[Pid] {
        &self.membership.chain.voters
    }

    pub(crate) fn set_voters(&mut self, voters: Vec<Pid>) {
        let chain = &mut self.membership.chain;
        let has_changed = std::mem::replace(&mut chain.voters, voters) != chain.voters;
        // A member that is gone may have answered a command that only it knew to be committed. Raft
        // commits that one again only with a later entry.
        chain.offers.needs_entry |= has_changed && chain.leader() == Some(self.me);
    }

    /// The algorithm of this segment has committed a batch, and no crash can revoke that. Returns
    /// false if another batch was applied in its slot.
    #[must_use]
    pub(crate) fn commit(&mut self, slot: u64, batch: Batch) -> bool {
        let Some(k) = slot.checked_sub(self.applied) else {
            return !self.contradicts(slot, &batch);
        };
        self.put_decision(k as usize, batch);
        true
    }

    /// The same for consecutive slots. The error is the slot before which they differ from the log.
    pub(crate) fn commit_all(&mut self, first: u64, batches: Vec<Batch>) -> Result<(), u64> {
        let mut slots = (first..).zip(batches);
        slots.try_for_each(|(slot, batch)| self.commit(slot, batch).then_some(()).ok_or(slot + 1))
    }

    /// Whether the retained log has another batch in this slot.
    pub(crate) fn contradicts(&self, slot: u64, batch: &Batch) -> bool {
        let applied = self.log_from(slot).and_then(|mut later| later.next());
        applied.is_some_and(|applied| applied != batch.bytes())
    }

    /// Whether a batch has a command that was not executed.
    pub(crate) fn has_new_commands(&mut self, batch: &Batch) -> bool {
        let mut place = self.sessions.of(batch.origin());
        batch.records().any(|record| {
            if let Record::Origin(incarnation) = record {
                place = self.sessions.of(incarnation);
            }
            self.sessions.is_new(place, &record)
        })
    }

    /// The slot that was applied last names members, which ends the segment of an algorithm.
    pub(super) fn renew_segment(&mut self) {
        if self.has_algorithm() {
            assert!(self.segment().first < self.applied, "a change begins a later segment");
            let next = Segment { first: self.applied, ..self.segment().clone() };
            self.enter_segment(next, self.applied - 1);
        }
    }

    /// The slot that was applied last has this marker, from the incarnation `origin`.
    pub(super) fn apply_marker(&mut self, marker: Marker, origin: u64) {
        let (next, admits) = match marker {
            Marker::Barrier { question } => {
                self.membership.chain.offers.barriers.remove(&question);
                return self.reads.note_marker(question);
            }
            Marker::Seal { next, admits } => (next, admits),
            Marker::Abandon { cause } => {
                let chain = &mut self.membership.chain;
                chain.abandoned.insert(chain.segment.ordering.clone(), cause);
                (OrderingId::Slots, None)
            }
        };
        // Only an operator's request leads to a seal that names an abandoned algorithm.
        self.membership.chain.abandoned.remove(&next);
        assert!(self.segment().first < self.applied, "a seal begins a later segment");
        self.enter_segment(Segment { first: self.applied, ordering: next }, self.applied - 1);

        // This incarnation is older than the seal, so no earlier one has seen the new segment.
        let is_admitted = admits == Some(self.incarnation) || injected(Bug::AnySealAdmits);
        if is_admitted && !self.knows_place() {
            self.recovery.participation = Participation::From(self.applied);
        }

        // The origin may have sealed in order to leave. It does not vote then.
        let chain = &mut self.membership.chain;
        let stands_in = chain.voters.len() < self.membership.n && chain.leader() == Some(self.me);

        let offers = &mut chain.offers;
        offers.applicant.take_if(|applicant| admits == Some(*applicant));
        // An algorithm may wait for a request before it elects a leader.
        offers.needs_entry |= origin == self.incarnation || stands_in;
    }

    /// Takes the segment of a seal or a snapshot. Until then the slots before `applied` were applied.
    pub(super) fn enter_segment(&mut self, segment: Segment, applied: u64) {
        assert!(applied < self.applied, "a segment changes only with new slots");
        assert!(segment.first <= self.applied, "all slots before a segment are applied");
        let chain = &mut self.membership.chain;
        if chain.segment == segment {
            return;
        }
        let ended = std::mem::replace(&mut chain.segment, segment).ordering;
        chain.support.share(&mut chain.segment.ordering);
        chain.seals += 1;
        chain.is_retrying = false;

        if ended != chain.segment.ordering {
            chain.switch = None;
            // It was checked against the resilience of the other ordering.
            self.membership.proposed = None;
        }
        if !ended.is_algorithm() {
            chain.void = applied..applied + WINDOW;
            if !injected(Bug::SlotsAfterSeal) {
                self.decisions.discard();
            }
            self.proposals.discard();
            self.leadership.successor = None;
            self.leadership.suspicion = None;
        }

        if ended.is_algorithm() && chain.segment.ordering.is_algorithm() {
            chain.offers.carry_over();
        } else {
            chain.offers = Offers::default();
            self.commands.are_misrouted = true;
        }

        // Its first slot was derived from the window, which does not bound an algorithm's progress.
        if !self.recovery.participation.includes(applied) {
            self.forget_place();
        }
    }

    #[inline]
    pub(super) fn abandon_void(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) {
        while let Some(slot) = self.membership.chain.void.next() {
            node.handle_abandon(now, slot, self);
        }
    }
}
