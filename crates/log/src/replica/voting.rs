//! The slots in which this replica votes, and the callbacks of its node.
//!
//! A vote is durable before another replica hears of it. Votes of an earlier incarnation are in
//! [`super::recovery`].

use super::recovery::{PHASE, Vote};
use super::{Replica, WINDOW};
use crate::batch::Batch;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use heardof_algorithms_log::SlotVoting;
use heardof_algorithms_log::slot_voting::Leader;
use heardof_core::{Phase, Pid};
use heardof_node::{App, InstanceId, Join, Node};

/// How a replica has begun to take part in a slot: with the [records](heardof_node::Config::record)
/// of the node all that a replay needs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Begun {
    /// The slot.
    pub slot: u64,
    /// Its leader.
    pub leader: Leader,
    /// In which round: not the first, if the replica has recovered a vote.
    pub round: u64,
    /// The phase of its vote, if it had one.
    pub ts: Option<Phase>,
    /// Its estimate.
    pub x: Batch,
}

/// The votes of this incarnation.
#[derive(Default)]
pub(super) struct Voting {
    /// This replica may have voted in the slots before this one, and in none from it on.
    pub(super) end: u64,
    /// Votes that are to be made durable, by slot.
    to_store: Vec<(u64, Vote)>,
    reservation: Reservation,
    applying: Applying,
    /// How this replica has begun in slots, if that is recorded.
    begun: Option<Vec<Begun>>,
}

/// When the decisions of the node are applied.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Applying {
    #[default]
    AtOnce,
    /// In the turn after the next sync.
    AfterSync,
    NextTurn,
}

/// Which slots this replica may lead. What a leader proposes is not durable, so the disk has to
/// know beforehand that there may be a proposal.
#[derive(Clone, Copy, Default)]
enum Reservation {
    /// All: there is no disk.
    #[default]
    All,
    /// The slots before this one.
    Before(u64),
}

impl Voting {
    #[inline]
    pub(super) fn may_lead(&self, slot: u64) -> bool {
        match self.reservation {
            Reservation::All => true,
            Reservation::Before(end) => slot < end,
        }
    }

    pub(super) fn reserve(&mut self, before: u64) {
        self.reservation = Reservation::Before(before);
    }

    /// The same in the next epoch: no replica has voted there.
    pub(super) fn next_epoch(self) -> Voting {
        Voting { end: 0, to_store: vec![], ..self }
    }
}

impl<S: InnerMachine> App<SlotVoting<Batch>> for Replica<S> {
    fn join(&mut self, slot: InstanceId) -> Join<SlotVoting<Batch>> {
        if slot >= self.applied + WINDOW {
            self.apply_postponed();
        }
        if self.is_decided(slot) {
            return Join::Finished;
        }
        if slot >= self.applied + WINDOW && !injected(Bug::WindowIgnored)
            || !self.may_vote_in(slot)
            || self.is_void(slot)
        {
            // The leader of the slot is not known here, or this replica may have voted in it.
            self.catch_up.is_behind = true;
            return Join::No;
        }
        if self.has_voted_before(slot)
            || !self.voting.may_lead(slot) && self.leader_of(slot) == self.me
        {
            // Not from its beginning, or not before the reservation is durable.
            self.recovery.called.push(slot);
            return Join::No;
        }
        self.voting.end = self.voting.end.max(slot + 1);
        let input = self.filler(slot);
        self.record_begin(slot, 0, None, &input);
        Join::Yes { parameters: self.parameters(slot), input }
    }

    fn keep(&mut self, slot: InstanceId, round: u64, state: &SlotVoting<Batch>) {
        self.voting.to_store.push((
            slot,
            Vote { epoch: self.membership.epoch(), round, ts: state.ts, x: state.x.clone() },
        ));
    }

    fn decided(&mut self, slot: InstanceId, outputs: &SlotVoting<Batch>, _: Option<Pid>) {
        if let (Some(k), Some(batch)) = (slot.checked_sub(self.applied), &outputs.decision)
            && !self.has_algorithm()
        {
            self.decisions.put(k as usize, batch.clone());
            if self.voting.applying == Applying::AtOnce || !batch.has_commands() {
                self.advance();
            }
        }
    }
}

impl<S: InnerMachine> Replica<S> {
    /// Votes that are to be made durable, by slot. The node waits for that: see
    /// [`Node::handle_durable`].
    pub fn votes_to_store(&mut self) -> std::vec::Drain<'_, (u64, Vote)> {
        self.voting.to_store.drain(..)
    }

    /// This slot is about to be decided. Its decision usually comes with the next proposal, and the
    /// leader waits for the vote on that. So a follower without clients applies it after the sync,
    /// as if the decision had arrived a turn later.
    #[inline]
    pub(crate) fn vote_before_applying(&mut self, slot: u64) {
        if slot == self.applied && self.leader() != self.me && !self.waits() {
            self.voting.applying = Applying::AfterSync;
        }
    }

    /// Whether this turn is left to the sync. Otherwise the postponed decisions are applied.
    #[inline]
    pub(super) fn postpones_turn(&mut self) -> bool {
        let is_postponed = self.voting.applying == Applying::AfterSync
            && !self.voting.to_store.is_empty()
            && self.open() == 0;
        if is_postponed {
            self.voting.applying = Applying::NextTurn;
        } else {
            self.apply_postponed();
        }
        is_postponed
    }

    #[inline]
    pub(crate) fn has_postponed_turn(&self) -> bool {
        self.voting.applying == Applying::NextTurn
    }

    #[inline]
    fn apply_postponed(&mut self) {
        if std::mem::take(&mut self.voting.applying) != Applying::AtOnce {
            self.advance();
        }
    }

    /// Allows this replica to lead the slots before this one. The reservation must be durable.
    pub fn reserve(&mut self, before: u64) {
        self.voting.reserve(before);
    }

    /// From now on [`begun`](Replica::begun) records how this replica takes part in slots.
    pub fn records(&mut self) {
        self.voting.begun = Some(vec![]);
    }

    /// In which slots this replica has begun to take part since the last call, and how.
    pub fn begun(&mut self) -> Vec<Begun> {
        self.voting.begun.as_mut().map(std::mem::take).unwrap_or_default()
    }

    #[inline]
    fn record_begin(&mut self, slot: u64, round: u64, ts: Option<Phase>, x: &Batch) {
        let leader = self.parameters(slot);
        if let Some(begun) = &mut self.voting.begun {
            begun.push(Begun { slot, leader, round, ts, x: x.clone() });
        }
    }

    fn parameters(&self, slot: u64) -> Leader {
        Leader { first: self.leader_of(slot), shortcut: true }
    }

    /// Takes part in a slot without commands, if that is allowed and the slot is not open.
    pub(super) fn open_slot(&mut self, slot: u64, node: &mut Node<SlotVoting<Batch>>, now: u64) {
        let may_lead = self.voting.may_lead(slot) || self.leader_of(slot) != self.me;
        // Other replicas may have spoken of slots beyond the window.
        let is_open_to_all = slot < self.applied + WINDOW && self.may_vote_in(slot);
        if !self.is_decided(slot)
            && node.status(slot).is_none()
            && is_open_to_all
            && may_lead
            && !self.is_void(slot)
        {
            let filler = self.filler(slot);
            self.enter(slot, filler, node, now);
        }
    }

    /// Takes part in a slot with this proposal, or with what an earlier incarnation has voted for.
    /// There is no waiting for a leader whose successor is elected.
    pub(super) fn enter(
        &mut self,
        slot: u64,
        batch: Batch,
        node: &mut Node<SlotVoting<Batch>>,
        now: u64,
    ) {
        let parameters = self.parameters(slot);
        assert!(slot >= self.applied, "a replica enters only slots that it has yet to apply");
        assert!(slot < self.applied + WINDOW, "a replica votes only inside its window");
        assert!(self.recovery.participation.includes(slot), "it remembers its votes in this slot");
        assert!(!self.has_algorithm(), "instances run only while the slots order the log");
        assert!(
            parameters.first != self.me || self.voting.may_lead(slot),
            "a leader has reserved its slot on disk"
        );

        self.voting.end = self.voting.end.max(slot + 1);
        // That the node does not know the slot was asked before, and there is room for a window.
        let _ = if self.has_voted_before(slot) {
            let (phase, ts, x) = self.recover_vote(slot, batch);
            self.record_begin(slot, phase * PHASE, ts, &x);
            let state = SlotVoting { x, ts, vote: None, ready: false, decision: None };
            node.handle_resume(now, slot, parameters, (phase * PHASE, state), self)
        } else {
            self.record_begin(slot, 0, None, &batch);
            if self.leadership.is_replaced(parameters.first) {
                node.handle_propose_behind(now, slot, parameters, (PHASE, batch), self)
            } else {
                node.handle_propose(now, slot, parameters, batch, self)
            }
        };
    }
}
