//! What a replica does when its [chain](crate::ordering::chain) enters another segment. For example,
//! a seal in slot 70 voids what later slots have decided.

use super::recovery::Participation;
use super::{Replica, WINDOW};
use crate::batch::{Batch, Record};
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::ordering::chain::Boundary;
use crate::ordering::segment::{Cause, Marker, OrderingId, Segment, Support};
use heardof_algorithms_log::SlotVoting;
use heardof_core::Pid;
use heardof_node::Node;
use std::ops::Range;

/// The slots from this one on that precede a return to the slots. Replicas may have voted in a
/// window after the seal that ended the slots. These votes are void, so the slots resume beyond
/// them.
pub(super) fn padding(segment: &Segment, from: u64) -> Range<u64> {
    from..segment.first + WINDOW
}

impl<S: InnerMachine> Replica<S> {
    #[inline]
    pub(crate) fn segment(&self) -> &Segment {
        self.chain.segment()
    }

    /// Whether an algorithm orders the next slot, and not an instance of `SlotVoting`.
    #[inline]
    pub(crate) fn has_algorithm(&self) -> bool {
        self.segment().ordering.is_algorithm()
    }

    pub(crate) fn set_support(&mut self, support: Support) {
        self.chain.share_name(&support);
        self.choice.set_support(support);
    }

    #[inline]
    pub(crate) fn supports_segment(&self) -> bool {
        self.choice.support().includes(&self.segment().ordering)
    }

    /// Whether it is a member that has forgotten no vote in its segment.
    pub(crate) fn remembers_segment(&self) -> bool {
        self.recovery.participation.includes(self.segment().first)
            && self.recovery.probation.is_none()
            && self.membership.knows_epoch()
            && !self.is_learner()
            && !self.has_left_epoch()
            && !self.has_failed()
    }

    /// The batches that end the segment from this slot on. They are the same at every member.
    pub(crate) fn forced_seal(&self, slot: u64, cause: Cause) -> Vec<Batch> {
        let padding = padding(self.segment(), slot).map(|_| Batch::new(0, 0, None, 0, &[]));
        padding.chain([Batch::with_marker(0, 0, 0, &Marker::Abandon { cause })]).collect()
    }

    /// An algorithm does not show its leader, if it has one. The first voter takes the requests of
    /// operators and starts the clock instead. Replicas need not agree on it.
    #[inline]
    pub(super) fn acting_leader(&self) -> Option<Pid> {
        self.membership.voters().first().copied().filter(|_| self.has_algorithm())
    }

    pub(crate) fn set_voters(&mut self, voters: Vec<Pid>) {
        let has_changed = self.membership.set_voters(voters);
        // A member that is gone may have answered a command that only it knew to be committed. Raft
        // commits that one again only with a later entry.
        self.offers.needs_entry |= has_changed && self.acting_leader() == Some(self.me);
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

    /// The slot that was applied last has this entry.
    pub(super) fn apply_boundary(&mut self, boundary: Boundary) {
        let slot = self.applied - 1;
        if let Some(ended) = self.chain.apply(boundary, slot) {
            self.enter_segment(&ended, slot);
        }
        self.follow_holder();
    }

    /// The slot that was applied last has this marker, from the incarnation `origin`.
    pub(super) fn apply_marker(&mut self, marker: Marker, origin: u64) {
        let (boundary, admits) = match marker {
            Marker::Barrier { question } => {
                self.offers.barriers.remove(&question);
                return self.question.note_marker(question);
            }
            Marker::Clock { offset } => return self.apply_offset(offset),
            Marker::Seal { next, admits } => (Boundary::Seal(next), admits),
            Marker::Abandon { cause } => (Boundary::ForcedSeal(cause), None),
            Marker::Claim(claim) => {
                let is_immediate = self.has_algorithm() || injected(Bug::PlaceGuessed);
                let window = if is_immediate { 0 } else { WINDOW };
                self.membership.apply_claim(claim, self.applied, window);
                (Boundary::ChangeOfMembers, None)
            }
        };
        self.apply_boundary(boundary);

        // This incarnation is older than the seal, so no earlier one has seen the new segment.
        let is_admitted = admits == Some(self.incarnation) || injected(Bug::AnySealAdmits);
        if is_admitted && !self.knows_place() {
            self.recovery.participation = Participation::From(self.applied);
            self.follow_holder();
        }

        // The origin may have sealed in order to leave. It does not vote then.
        let stands_in = self.membership.voters().len() < self.membership.n()
            && self.acting_leader() == Some(self.me);

        let offers = &mut self.offers;
        offers.applicant.take_if(|applicant| admits == Some(*applicant));
        // An algorithm may wait for a request before it elects a leader.
        offers.needs_entry |= origin == self.incarnation || stands_in;
    }

    /// The chain has left a segment of the ordering `ended`, by a seal or a snapshot. Until then the
    /// slots before `applied` were applied.
    pub(super) fn enter_segment(&mut self, ended: &OrderingId, applied: u64) {
        assert!(applied < self.applied, "a segment changes only with new slots");
        assert!(self.segment().first <= self.applied, "all slots before a segment are applied");
        self.chain.share_name(self.choice.support());
        self.choice.note_segment(ended, &self.chain.segment().ordering);

        if *ended != self.segment().ordering {
            // It was checked against the resilience of the other ordering.
            self.membership.take_change();
        }
        if !ended.is_algorithm() {
            self.void_slots = applied..applied + WINDOW;
            if !injected(Bug::SlotsAfterSeal) {
                self.decisions.discard();
            }
            self.proposals.discard();
            self.leadership.successor = None;
            self.leadership.suspicion = None;
        }

        if ended.is_algorithm() && self.has_algorithm() {
            self.offers.carry_over();
        } else {
            self.offers = Default::default();
            self.commands.are_misrouted = true;
        }

        // Its first slot was derived from the window, which does not bound an algorithm's progress.
        if !self.recovery.participation.includes(applied) {
            self.forget_place();
        }
    }

    #[inline]
    pub(super) fn abandon_void(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) {
        while let Some(slot) = self.void_slots.next() {
            node.handle_abandon(now, slot, self);
        }
    }
}
