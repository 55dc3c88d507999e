//! What this replica proposes while it leads, in up to a window of slots at once.

use super::commands::ROOM;
use super::window::Facts;
use super::{MOST, Replica, WINDOW};
use crate::batch::{Batch, HEADER, ORIGIN_LENGTH, put_origin};
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::ordering::segment::Marker;
use heardof_algorithms_log::SlotVoting;
use heardof_node::Node;
use std::collections::VecDeque;

/// The proposals of this replica in slots that it has not applied.
#[derive(Default)]
pub(super) struct Proposals {
    /// The next slot to propose in.
    pub(super) next: u64,
    /// Proposals with commands, by slot.
    open: VecDeque<Proposal>,
    /// How many bytes they take together.
    bytes: usize,
    /// The number of the last batch: with the incarnation, it belongs to no other batch.
    pub(super) number: u64,
    /// So many slots are to be decided even if there are no commands.
    pub(super) empty_slots: u64,
    /// The slots before this one may have commands that another run has timed.
    foreign_end: u64,
}

/// A proposal with commands.
pub(super) struct Proposal {
    slot: u64,
    pub(super) number: u64,
    bytes: usize,
    /// Commands of other replicas have waited when it was made.
    pub(super) has_forwarded: bool,
}

impl Proposals {
    #[inline]
    pub(super) fn are_open(&self) -> bool {
        !self.open.is_empty()
    }

    /// This slot is applied: what this replica had proposed there.
    #[inline]
    pub(super) fn close(&mut self, slot: u64) -> Option<Proposal> {
        let proposal = self.open.pop_front_if(|proposal| proposal.slot == slot)?;
        self.bytes -= proposal.bytes;
        assert!(!self.open.is_empty() || self.bytes == 0, "only open proposals count as bytes");
        Some(proposal)
    }

    /// A seal has voided the open slots.
    pub(super) fn discard(&mut self) {
        *self = Proposals { number: self.number, ..Proposals::default() };
    }

    /// All slots before this one are applied, by taking the state of another replica.
    pub(super) fn skip_to(&mut self, applied: u64) {
        self.next = applied;
        self.open.retain(|proposal| proposal.slot >= applied);
        self.bytes = self.open.iter().map(|proposal| proposal.bytes).sum();
    }
}

impl<S: InnerMachine> Replica<S> {
    /// Proposes all that waits, if this replica leads, in as many slots as it takes.
    pub(super) fn propose(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) {
        self.proposals.next = self.proposals.next.max(self.applied);
        if self.leader() == self.me && self.leader_of(self.proposals.next) != self.me {
            // The slots of the leader before are open, or will be: there is no need to wait for
            // them.
            self.proposals.next = self.leadership.last().from;
            self.proposals.foreign_end = self.proposals.next;
        }
        while self.has_to_propose(now) && self.may_propose() && !node.is_gathering() {
            let slot = self.proposals.next;
            self.proposals.next += 1;
            // Other replicas may have opened it, and have forgotten about this leader.
            if !self.is_decided(slot) && node.status(slot).is_none() && !self.is_void(slot) {
                self.proposals.number += 1;
                let batch = self.next_batch(slot);
                self.window.note_slot(now);
                self.enter(slot, batch, node, now);
            }
            if self.is_reserved(slot) {
                self.proposals.foreign_end = slot + 1;
            }
        }
    }

    /// Tells the window the round trip within a majority, and how long the own turns take.
    pub(crate) fn update_window(&mut self, now: u64, round_trip: u64, turn: u64) {
        self.window.update(Facts {
            now,
            round_trip,
            turn,
            log_bytes: self.log_bytes(),
            open_bytes: self.commands.open_bytes.max(self.proposals.bytes),
            forwards: self.forwards_to() != self.me,
        });
    }

    /// In how many nanoseconds the commands that wait are due for a slot, if there are any.
    #[inline]
    pub(crate) fn pause(&self, now: u64) -> Option<u64> {
        match self.commands.unsent_bytes() + self.forwarded.to_propose.bytes() {
            0 => None,
            MOST.. => Some(0),
            _ => Some(self.window.pause(self.proposals.open.len(), now)),
        }
    }

    #[inline]
    fn has_to_propose(&self, now: u64) -> bool {
        self.pause(now) == Some(0)
            || self.fills_slots()
            || self.membership.has_proposal()
            || self.leadership.successor.is_some()
            || self.choice.switch().is_some()
            || self.clock.has_correction()
            || self.clock.has_downtime()
    }

    /// Whether slots are to be decided without commands. Once another leader is elected, the clients
    /// of all other replicas wait for the rest of this term.
    #[inline]
    fn fills_slots(&self) -> bool {
        self.proposals.empty_slots > 0
            || self.leadership.terms().len() > 1 && self.proposer() != self.me
    }

    #[inline]
    fn may_propose(&self) -> bool {
        let slot = self.proposals.next;
        slot < self.applied + WINDOW
            && !self.has_algorithm()
            && self.proposals.bytes < self.window.bytes()
            && self.leader_of(slot) == self.me
            && self.may_vote_in(slot)
            && self.voting.may_lead(slot)
            && !self.clock.is_waiting()
            && (self.may_set_time() || !self.proposals.are_open() || self.fills_slots())
    }

    /// Whether this replica has applied all commands before its next slot, or has timed them itself.
    /// Its clock may be ahead of the one that has timed the others, and would shorten their leases.
    #[inline]
    fn may_set_time(&self) -> bool {
        self.applied >= self.proposals.foreign_end || injected(Bug::TimedBeforeApplied)
    }

    /// The batch for this slot: the charter, a change of the replicas, a claim, an offset, a seal,
    /// the next leader, or commands.
    fn next_batch(&mut self, slot: u64) -> Batch {
        let (incarnation, number) = (self.incarnation, self.proposals.number);
        if let Some(charter) = self.membership.take_charter() {
            return Batch::with_text(incarnation, number, &charter);
        }
        if let Some(members) = self.membership.take_change() {
            // If the slot decides something else, the change has to be asked for again.
            return Batch::change(incarnation, number, &members);
        }
        if !self.may_set_time() {
            // Its decision leaves a gap, for which the slots of the earlier leader are opened.
            self.proposals.empty_slots = self.proposals.empty_slots.saturating_sub(1);
            let proposal = Proposal { slot, number, bytes: 0, has_forwarded: false };
            self.proposals.open.push_back(proposal);
            return Batch::new(incarnation, number, None, 0, &[]);
        }

        let time = self.stamp();
        if let Some(claim) = self.membership.take_claim() {
            // Its directory votes a window later.
            self.proposals.empty_slots = WINDOW;
            return Batch::with_marker(incarnation, number, time, &Marker::Claim(claim));
        }
        if let Some(offset) = self.clock.take_correction() {
            return Batch::with_marker(incarnation, number, time, &offset);
        }
        if let Some(next) = self.choice.take_switch() {
            let seal = Marker::Seal { next, admits: None };
            return Batch::with_marker(incarnation, number, time, &seal);
        }
        if let Some(successor) = self.leadership.successor.take() {
            // It leads a window later, so a window of slots has to be decided.
            self.proposals.empty_slots = WINDOW;
            return Batch::new(incarnation, number, Some(successor), time, &[]);
        }
        self.proposals.empty_slots = self.proposals.empty_slots.saturating_sub(1);
        let has_forwarded = !self.forwarded.to_propose.is_empty();
        let batch = self.next_commands(slot, time);
        let bytes = batch.bytes().len();
        self.proposals.bytes += bytes;
        self.proposals.open.push_back(Proposal { slot, number, bytes, has_forwarded });
        batch
    }

    /// `turn` differs by one between consecutive batches.
    pub(super) fn next_commands(&mut self, turn: u64, time: u64) -> Batch {
        let mut records = std::mem::take(&mut self.commands.scratch);
        records.clear();
        records.shrink_to(ROOM);
        records.resize(HEADER, 0);
        // Clients of a busy leader would leave no room for those of other replicas: in most slots
        // these come first.
        if turn % self.membership.n() as u64 != self.me.index() as u64 {
            self.forwarded.to_propose.fill(&mut records, &mut self.sessions);
        }
        let is_first = records.len() == HEADER;
        let own = self.commands.send(
            (MOST + HEADER)
                .saturating_sub(records.len() + if is_first { 0 } else { ORIGIN_LENGTH }),
        );
        if !own.is_empty() && !is_first {
            put_origin(&mut records, self.incarnation);
        }
        records.extend_from_slice(own);
        self.forwarded.to_propose.fill(&mut records, &mut self.sessions);
        let batch =
            Batch::filled(&mut records, self.incarnation, self.proposals.number, None, time);
        self.commands.scratch = records;
        batch
    }
}
