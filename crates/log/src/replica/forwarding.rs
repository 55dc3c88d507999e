//! Commands on their way between replicas.
//!
//! ```text
//!   clients ──► follower ──► leader                        Propose, Afresh
//!   clients ──► follower ──► another follower ──► leader   PassOn: the first one does not reach the leader
//! ```
//!
//! No answer goes the way back: each replica applies the log, and answers its clients from its own
//! state.

use super::retry::Route;
use super::sessions::Sessions;
use super::{Access, FORWARDED, MOST, Replica, WINDOW};
use crate::batch::{HEADER, ORIGIN_LENGTH, Record, Records, are_commands, put_origin};
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use heardof_core::Pid;
use std::collections::VecDeque;

/// What another replica is to do with commands.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ForwardReason {
    /// Propose them, or elect a leader that does.
    Propose,
    /// The same, and forget the commands of the sender that wait there: these are the first that
    /// are not executed, and all others follow.
    Afresh,
    /// Hand them to the leader, which the sender may not reach.
    PassOn,
    /// The same from a replica that has passed them on itself. They take no further relay, so none
    /// goes round in a circle. Only the receiver tells this from `PassOn`.
    Relayed,
    /// There are no commands: the sender has all the clients, and asks to lead. Its process id
    /// takes the place of the incarnation.
    Lead,
}

/// What clients of other replicas wait for here.
#[derive(Default)]
pub(super) struct Forwarded {
    /// Commands to propose.
    pub(super) to_propose: Queue,
    /// Early commands that were [set aside](Forwarded::set_aside), and the slot of the last ones.
    aside: Queue,
    aside_at: u64,
    /// Commands to hand to the leader.
    to_pass_on: Queue,
    /// The last commands that were handed to the leader.
    passed_on: Vec<u8>,
    /// Other replicas are to learn of decisions at once.
    pub(super) is_urgent: bool,
    /// See [`Replica::take_hurry`].
    pub(super) has_hurried: bool,
    /// A proposal with such commands has lost its slot.
    pub(super) has_lost: bool,
    /// Reads of other replicas wait for the slots before this one.
    pub(super) awaited: u64,
}

impl Forwarded {
    /// Another replica leads in this slot, so nothing is to be proposed. Most senders learn of that
    /// leader, and send their commands there. But a sender that is ahead may know already that this
    /// replica is elected, and sends nothing again. So early commands are kept for a window.
    #[inline]
    pub(super) fn set_aside(&mut self, slot: u64) {
        if !self.aside.is_empty() && slot > self.aside_at + WINDOW {
            self.aside.clear();
        }

        while let Some(part) = self.to_propose.pop() {
            if part.arrival == Arrival::Early {
                self.aside.push(part.incarnation, &part.records, Arrival::InTime);
                self.aside_at = slot;
            }
        }
    }

    /// This replica is elected, so it proposes what was set aside before what came later.
    pub(super) fn take_back(&mut self) {
        std::mem::swap(&mut self.aside, &mut self.to_propose);
        while let Some(part) = self.aside.pop() {
            self.to_propose.push(part.incarnation, &part.records, Arrival::InTime);
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Arrival {
    InTime,
    /// Before this replica knew that it leads.
    Early,
    /// See [`ForwardReason::Relayed`].
    Relayed,
}

/// Commands of several replicas, up to [`FORWARDED`] bytes. What does not fit is sent again.
#[derive(Default)]
pub(super) struct Queue {
    parts: VecDeque<Part>,
    bytes: usize,
}

/// Commands that came together, all of one replica's clients.
struct Part {
    incarnation: u64,
    records: Vec<u8>,
    arrival: Arrival,
}

impl Queue {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    pub(super) fn len(&self) -> usize {
        self.parts.len()
    }

    #[inline]
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    fn push(&mut self, incarnation: u64, records: &[u8], arrival: Arrival) {
        if self.bytes + records.len() <= FORWARDED
            && records.len() <= MOST - ORIGIN_LENGTH
            && are_commands(records)
        {
            self.bytes += records.len();
            self.parts.push_back(Part { incarnation, records: records.to_vec(), arrival });
        }
    }

    #[inline]
    fn pop(&mut self) -> Option<Part> {
        let part = self.parts.pop_front()?;
        self.bytes -= part.records.len();
        assert!(!self.parts.is_empty() || self.bytes == 0, "only waiting commands count as bytes");
        Some(part)
    }

    fn clear(&mut self) {
        self.parts.clear();
        self.bytes = 0;
    }

    /// Removes the commands of one incarnation.
    fn forget(&mut self, incarnation: u64) {
        self.parts.retain(|part| part.incarnation != incarnation);
        self.bytes = self.parts.iter().map(|part| part.records.len()).sum();
    }

    /// Moves commands to a batch, as far as there is room. Those that are executed already are left
    /// out.
    #[inline]
    pub(super) fn fill(&mut self, batch: &mut Vec<u8>, sessions: &mut Sessions) {
        while let Some(Part { incarnation, records, .. }) = self.parts.front()
            && batch.len() - HEADER + ORIGIN_LENGTH + records.len() <= MOST
        {
            put_origin(batch, *incarnation);
            let of = sessions.of(*incarnation);
            let is_new = |record: &Record<'_>| sessions.is_new(of, record);
            if Records(records).next().is_none_or(|first| is_new(&first)) {
                batch.extend_from_slice(records);
            } else {
                // They were sent again, and some have been executed meanwhile.
                Records(records).filter(is_new).for_each(|record| record.put(batch));
            }
            self.pop();
        }
    }
}

impl<S: InnerMachine> Replica<S> {
    /// Which replica gets the commands of this one: the leader, or a replica that [passes them
    /// on](ForwardReason::PassOn). A replica that may not vote yet cannot elect a leader, so it
    /// turns to another one after each time-out without progress.
    pub fn forwards_to(&self) -> Pid {
        match self.commands.retry.route {
            _ if !self.is_member() => {
                self.next_other(self.leader().index() + self.leadership.timer.expired)
            }
            Route::Direct if self.has_algorithm() => {
                self.commands.retry.delegate.unwrap_or(self.me)
            }
            Route::Direct => self.way_to_leader(),
            Route::Through { relay, .. } => relay,
        }
    }

    /// The leader, or the member through which this one reaches it.
    #[inline]
    fn way_to_leader(&self) -> Pid {
        let leader = self.proposer();
        if leader == self.me { leader } else { self.relay().unwrap_or(leader) }
    }

    #[inline]
    pub(crate) fn access(&self) -> Access {
        self.advice.as_ref().map_or(Access::Direct, |advice| advice.access)
    }

    #[inline]
    pub(super) fn relay(&self) -> Option<Pid> {
        self.access().relay()
    }

    /// A broken link would keep commands, and deliver them when their clients have given up.
    fn is_unanswering(&self, who: Pid) -> bool {
        self.advice.as_ref().is_some_and(|advice| advice.unanswering.contains(&who))
    }

    /// This process was paused for so long that the senders may have given up. They repeat the
    /// commands that are still wanted. Returns whether there were any.
    pub(crate) fn drop_forwarded(&mut self) -> bool {
        let Forwarded { to_propose, to_pass_on, .. } = &mut self.forwarded;
        let has_any = !to_propose.is_empty() || !to_pass_on.is_empty();
        to_propose.clear();
        to_pass_on.clear();
        has_any
    }

    /// Whether commands of other replicas were lost with a proposal since the last call.
    pub(crate) fn take_loss(&mut self) -> bool {
        std::mem::take(&mut self.forwarded.has_lost)
    }

    /// How many bytes of own commands wait for another replica.
    pub(crate) fn forwarded_bytes(&self) -> usize {
        if self.forwards_to() == self.me { 0 } else { self.commands.open_bytes }
    }

    /// How many own commands were applied.
    pub(crate) fn own_applied(&self) -> u64 {
        self.commands.applied
    }

    /// The first other replica from this process id on.
    pub(super) fn next_other(&self, from: usize) -> Pid {
        let n = self.membership.n();
        let other = (0..n).map(|k| (from + k) % n).find(|k| *k != self.me.index());
        Pid::new(other.unwrap_or(0))
    }

    /// Takes what another replica [forwards](Replica::forward).
    pub fn receive(&mut self, reason: ForwardReason, incarnation: u64, records: &[u8]) {
        match reason {
            ForwardReason::Propose => self.take_forwarded(incarnation, records),
            ForwardReason::Afresh => {
                // What waits here of the same replica comes again, and would come ever more often
                // while everything is slow.
                self.forwarded.to_propose.forget(incarnation);
                self.forwarded.aside.forget(incarnation);
                self.take_forwarded(incarnation, records);
            }
            ForwardReason::PassOn | ForwardReason::Relayed if self.proposer() == self.me => {
                self.take_forwarded(incarnation, records)
            }
            ForwardReason::PassOn => {
                self.forwarded.to_pass_on.push(incarnation, records, Arrival::InTime)
            }
            ForwardReason::Relayed => {
                self.forwarded.to_pass_on.push(incarnation, records, Arrival::Relayed)
            }
            ForwardReason::Lead => self.asked_to_hand_over(incarnation),
        }
    }

    /// Commands to propose. No commands at all: the sender waits for slots to pass, or for a seal.
    fn take_forwarded(&mut self, incarnation: u64, records: &[u8]) {
        if self.has_algorithm() && !self.is_member() {
            // The sender turns to the next replica.
        } else if self.has_algorithm() && records.is_empty() {
            self.offers.applicant = Some(incarnation);
        } else if records.is_empty() {
            if self.proposer() == self.me || self.leader_of(self.applied) == self.me {
                self.proposals.empty_slots = WINDOW;
            }
            self.demand_progress();
        } else {
            let arrival = if self.proposer() == self.me { Arrival::InTime } else { Arrival::Early };
            self.forwarded.to_propose.push(incarnation, records, arrival);
        }
    }

    /// The next commands for another replica, as many as fit into a slot: for which replica, why,
    /// of which incarnation, and the records.
    pub fn forward(&mut self) -> Option<(Pid, ForwardReason, u64, &[u8])> {
        while let Some(Part { incarnation, records, arrival }) = self.forwarded.to_pass_on.pop() {
            let to = match self.access() {
                Access::Detour(_) if arrival != Arrival::Relayed || injected(Bug::RelaysCircle) => {
                    self.way_to_leader()
                }
                _ => self.proposer(),
            };
            if to == self.me {
                // This replica was elected since the commands came.
                self.take_forwarded(incarnation, &records);
            } else if !self.is_unanswering(to) {
                let is_leader = to == self.proposer();
                let reason = if is_leader { ForwardReason::Propose } else { ForwardReason::PassOn };
                self.forwarded.passed_on = records;
                return Some((to, reason, incarnation, &self.forwarded.passed_on));
            }
        }
        let to = self.forwards_to();
        if to == self.me
            || self.commands.are_sent()
            || self.commands.on_hold
            || self.is_unanswering(to)
        {
            return self.ask_to_lead();
        }
        // A replica that may not vote yet needs one that does something about a leader that has
        // stopped. While the leader answers, that would only cause elections.
        let has_leader = self.is_member()
            || !self.has_algorithm() && self.membership.voters().contains(&self.proposer());
        let reason = if has_leader && to != self.proposer() {
            ForwardReason::PassOn
        } else if self.commands.is_sent_afresh() {
            ForwardReason::Afresh
        } else {
            ForwardReason::Propose
        };
        self.commands.are_misrouted |= !self.is_member();
        Some((to, reason, self.incarnation, self.commands.send(MOST - ORIGIN_LENGTH)))
    }

    /// Own commands are not forwarded until this replica has the state of another one.
    pub(crate) fn hold(&mut self, on_hold: bool) {
        self.commands.on_hold = on_hold;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::put_command;

    fn push(forwarded: &mut Forwarded, incarnation: u64, arrival: Arrival) {
        let mut records = vec![];
        put_command(&mut records, 0, 1, b"command");
        forwarded.to_propose.push(incarnation, &records, arrival);
    }

    fn senders(forwarded: &Forwarded) -> Vec<u64> {
        forwarded.to_propose.parts.iter().map(|part| part.incarnation).collect()
    }

    #[test]
    fn commands_that_overtake_the_election_are_proposed() {
        for (elected_at, expected) in [(10 + WINDOW, &[2, 3][..]), (11 + WINDOW, &[3])] {
            let mut forwarded = Forwarded::default();
            push(&mut forwarded, 1, Arrival::InTime);
            push(&mut forwarded, 2, Arrival::Early);
            (10..=elected_at).for_each(|slot| forwarded.set_aside(slot));
            assert!(forwarded.to_propose.is_empty());

            push(&mut forwarded, 3, Arrival::Early);
            forwarded.take_back();
            assert_eq!(senders(&forwarded), expected);
        }
    }
}
