//! The leader of each slot, and the election when a leader is silent.
//!
//! ```text
//!   slot 17 decides "p2 is to lead" ──► p2 leads from slot 17 + WINDOW on
//! ```
//!
//! When its [advice](super::advice) says that a majority has lost the leader, a replica proposes a
//! successor in all slots of the window that the leader has not opened. That is its candidacy; the
//! first one that is decided elects a leader.
//! A leader can also name its successor: before it stops, if it is slow or distant, or where another
//! replica has all the clients.
//!
//! An idle log elects no leader. So what else needs the log to advance, a restarted replica or a
//! change of members, makes a [`Demand`].

use super::{ForwardReason, Replica, WINDOW};
use crate::batch::Batch;
use crate::machine::InnerMachine;
use heardof_algorithms_log::SlotVoting;
use heardof_core::Pid;
use heardof_node::Node;

/// After so many slots in a row with commands of its own clients alone, a replica asks to lead: a
/// command that waits for another leader takes two messages more, and half as much of the
/// processors again. A new leader costs a window without commands, so that is at most one slot in
/// sixteen.
const ALONE: u64 = 16 * WINDOW;

/// The leaders, and the next one.
pub(super) struct Leadership {
    /// The leaders of the slots that are not applied; never empty.
    terms: Vec<Term>,
    /// What this replica proposes in slots that it does not lead: the next leader.
    candidacy: Batch,
    /// The leader that the next turn is to replace.
    pub(super) deposed: Option<Pid>,
    pub(super) suspicion: Option<Suspicion>,
    /// Which replica this one names as the next leader, if it leads.
    pub(super) successor: Option<Pid>,
    /// How many slots in a row had commands of own clients alone.
    own_slots: u64,
    pub(super) timer: ElectionTimer,
    pub(super) demand: Option<Demand>,
}

/// The log is to advance, even without commands. Any applied slot meets the demand; the caller
/// repeats it as long as it needs more.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Demand {
    /// The leader may not know of it, so its silence means nothing yet.
    New,
    /// This replica has asked the leader for empty slots.
    PassedOn,
}

/// From this slot on a replica leads, until the next term begins.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Term {
    pub(super) from: u64,
    pub(super) leader: Pid,
}

/// A leader that is silent, from this slot on.
#[derive(Clone, Copy, Debug)]
pub(super) struct Suspicion {
    leader: Pid,
    from: u64,
    /// A majority shares the suspicion.
    is_shared: bool,
}

/// For how long nothing was applied while clients waited. Only the time counts for which this
/// replica was awake: in a pause it hears no leader. While transfers hold up the log, it passes
/// more slowly.
#[derive(Default)]
pub(super) struct ElectionTimer {
    /// When the last turn was.
    turned_at: u64,
    /// What was applied then.
    applied: u64,
    /// How long this replica has been awake, in nanoseconds.
    pub(super) awake: u64,
    /// How much longer than the time-out a transfer may take at present.
    pub(super) allowance: u64,
    /// The value of `awake` when the timer was last reset.
    since: u64,
    /// How often the timer has expired since a slot was applied.
    pub(super) expired: usize,
}

impl ElectionTimer {
    /// Time has passed, at most half a time-out of which counts: what was sent meanwhile has not
    /// been heard yet. Whether slots were applied since the last turn.
    #[inline]
    pub(super) fn turn(&mut self, now: u64, patience: u64, applied: u64) -> bool {
        let passed = now.saturating_sub(std::mem::replace(&mut self.turned_at, now));
        let slowdown = if self.allowance == 0 { 1 } else { 2 + self.allowance / patience.max(1) };
        self.awake += passed.min(patience / 2) / slowdown;

        let has_applied = applied > std::mem::replace(&mut self.applied, applied);
        if has_applied {
            (self.since, self.expired) = (self.awake, 0);
        }
        has_applied
    }

    pub(super) fn reset(&mut self) {
        self.since = self.awake;
    }

    /// Whether the time is over. Then it begins again.
    pub(super) fn expires(&mut self, patience: u64) -> bool {
        let expires = self.awake - self.since > patience;
        if expires {
            self.since = self.awake;
        }
        expires
    }
}

/// No commands, and this replica as the leader from a window later on.
fn candidacy(me: Pid, incarnation: u64) -> Batch {
    Batch::new(incarnation, 0, Some(me), 0, &[])
}

impl Leadership {
    pub(super) fn new(me: Pid, incarnation: u64) -> Leadership {
        Leadership {
            terms: vec![Term { from: 0, leader: Pid::new(0) }],
            candidacy: candidacy(me, incarnation),
            deposed: None,
            suspicion: None,
            successor: None,
            own_slots: 0,
            timer: ElectionTimer::default(),
            demand: None,
        }
    }

    /// The same in the next epoch, with the leader that it begins with.
    pub(super) fn next_epoch(self, me: Pid, incarnation: u64) -> Leadership {
        Leadership { terms: self.terms, ..Leadership::new(me, incarnation) }
    }

    /// This replica is another process than it was thought to be.
    pub(super) fn set_me(&mut self, me: Pid, incarnation: u64) {
        self.candidacy = candidacy(me, incarnation);
    }

    pub(super) fn terms(&self) -> &[Term] {
        &self.terms
    }

    /// The last term that is decided; it may begin with a slot that is not applied.
    #[inline]
    pub(super) fn last(&self) -> Term {
        self.terms.last().copied().unwrap_or(Term { from: 0, leader: Pid::new(0) })
    }

    #[inline]
    fn of(&self, slot: u64) -> Pid {
        self.terms
            .iter()
            .rev()
            .find(|term| term.from <= slot)
            .map_or(Pid::new(0), |term| term.leader)
    }

    /// The same leaders as another replica, or another incarnation, has known.
    pub(super) fn set_terms(&mut self, terms: Vec<Term>) {
        self.terms = terms;
    }

    /// Other replicas form a cluster from this slot on, in which no replica has led yet.
    pub(super) fn begin_epoch(&mut self, from: u64) {
        (self.terms, self.suspicion) = (vec![Term { from, leader: Pid::new(0) }], None);
    }

    /// A slot has named a leader for the slots from `from` on. Whether that is a new one.
    pub(super) fn elect(&mut self, from: u64, leader: Pid) -> bool {
        let is_new = self.terms.last().is_some_and(|last| last.leader != leader);
        if is_new {
            self.terms.push(Term { from, leader });
        }
        is_new
    }

    /// A slot is applied, which has named this leader.
    #[inline]
    pub(super) fn pass(&mut self, slot: u64, named: Option<Pid>) {
        while self.terms.get(1).is_some_and(|next| next.from <= slot + 1) {
            self.terms.remove(0);
            self.suspicion = None;
        }
        if self.suspicion.is_some_and(|suspect| {
            slot >= suspect.from && named.is_none_or(|leader| leader == suspect.leader)
        }) {
            // The leader has proposed something.
            self.suspicion = None;
        }
    }

    /// Whether this replica is silent, and a majority has lost it or elected another one.
    pub(super) fn is_replaced(&self, leader: Pid) -> bool {
        let suspicion = self.suspicion.filter(|suspect| suspect.leader == leader);
        suspicion.is_some_and(|suspect| suspect.is_shared || leader != self.last().leader)
    }

    /// A slot had commands: of own clients alone, or not.
    #[inline]
    pub(super) fn count_own_slot(&mut self, is_own: bool) {
        self.own_slots = if is_own { self.own_slots + 1 } else { 0 };
    }
}

impl<S: InnerMachine> Replica<S> {
    /// The leader that was elected last. It may lead from a slot on that is not applied yet.
    pub fn leader(&self) -> Pid {
        self.acting_leader().or(self.last_leader()).unwrap_or_else(|| self.next_other(0))
    }

    /// The same; `None` under an algorithm.
    #[inline]
    pub(crate) fn elected(&self) -> Option<Pid> {
        self.last_leader().filter(|_| !self.has_algorithm())
    }

    /// `None` if the state is of an earlier epoch, whose leader has a process id that is gone.
    #[inline]
    fn last_leader(&self) -> Option<Pid> {
        Some(self.leadership.last().leader).filter(|leader| leader.index() < self.membership.n())
    }

    /// The first slot of that leader, unless an algorithm orders the log.
    pub(crate) fn term_start(&self) -> u64 {
        self.leadership.last().from
    }

    /// The replica that puts the commands of this one into batches.
    #[inline]
    pub(super) fn proposer(&self) -> Pid {
        if self.has_algorithm() { self.me } else { self.leadership.last().leader }
    }

    #[inline]
    pub(super) fn leader_of(&self, slot: u64) -> Pid {
        self.leadership.of(slot)
    }

    /// What this replica proposes in a slot for which it has no commands. If the next leader is
    /// known, that is no candidacy: it would leave that leader's term to be filled by further ones.
    #[inline]
    pub(super) fn filler(&mut self, slot: u64) -> Batch {
        if slot >= self.leadership.last().from {
            return self.leadership.candidacy.clone();
        }

        self.proposals.number += 1;
        Batch::new(self.incarnation, self.proposals.number, None, 0, &[])
    }

    /// Makes this member the one that the candidacies of this replica name.
    pub(super) fn nominate(&mut self, favourite: Pid) {
        if self.leadership.candidacy.lead() != Some(favourite) {
            self.proposals.number += 1;
            let number = self.proposals.number;
            self.leadership.candidacy =
                Batch::new(self.incarnation, number, Some(favourite), 0, &[]);
        }
    }

    /// Transfers or a silent majority may delay the next decision by so many nanoseconds.
    pub(crate) fn set_allowance(&mut self, allowance: u64) {
        self.leadership.timer.allowance = allowance;
    }

    /// Hands leadership to `successor`, if this replica leads.
    pub fn hand_over(&mut self, successor: Pid) {
        self.leadership.successor = Some(successor).filter(|_| !self.has_algorithm());
    }

    /// Makes sure that another slot is decided, by an election if the leader is silent.
    pub(crate) fn demand_progress(&mut self) {
        if self.is_member() {
            self.leadership.demand.get_or_insert(Demand::New);
        }
    }

    /// Nothing was applied for a time-out: the leader has stopped, or a decision was missed. Opens
    /// the slots that are missing. If clients or a demand wait for a leader whose successor is
    /// elected, all that it has not opened, too.
    pub(super) fn time_out(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) {
        self.leadership.timer.expired += 1;
        let expired = self.leadership.timer.expired;
        // The log may go on without this replica.
        self.catch_up.is_behind |= expired > 2;
        if self.has_algorithm() {
            return;
        }
        let known = self.decisions.end(self.applied).max(self.read_to().min(self.applied + WINDOW));
        for slot in self.applied..known {
            self.open_slot(slot, node, now);
        }
        if self.commands.open == 0 && self.forwarded.to_propose.is_empty() {
            match self.leadership.demand {
                None => return,
                Some(Demand::New) => {
                    self.leadership.demand = Some(Demand::PassedOn);
                    return self.receive(ForwardReason::PassOn, self.incarnation, &[]);
                }
                Some(Demand::PassedOn) => {}
            }
        }
        // The leader of the next slot. One that was elected since then had no time to propose
        // anything.
        let leader = self.leader_of(self.applied);
        if leader != self.leadership.last().leader || self.advice.is_none() {
            self.suspect(leader, false, node, now);
        }
        if expired > 1 && expired.is_power_of_two() {
            // Commands may be lost with a connection. If everything is slow, sending them again
            // makes it slower.
            self.send_again();
        }
        if self.leader() != self.me {
            self.forwarded.set_aside(self.applied);
        }
    }

    /// A majority has lost the leader that was elected last.
    #[cold]
    pub(super) fn depose(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) {
        let leader = self.leader_of(self.applied);
        let is_current = self.leadership.deposed.take() == Some(self.leadership.last().leader);
        if is_current && !self.has_algorithm() {
            self.suspect(leader, true, node, now);
        }
    }

    fn suspect(
        &mut self,
        leader: Pid,
        is_shared: bool,
        node: &mut Node<SlotVoting<Batch>>,
        now: u64,
    ) {
        let unopened =
            (self.applied..).find(|slot| !self.is_decided(*slot) && node.status(*slot).is_none());
        let suspicion = unopened.map(|from| Suspicion { leader, from, is_shared });
        self.leadership.suspicion = suspicion.filter(|_| leader != self.me);
        self.bypass_suspect(node, now);
    }

    /// Opens the slots of a silent leader, up to the end of the window: the next one leads when
    /// they are decided.
    pub(super) fn bypass_suspect(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) {
        let Some(Suspicion { leader, from, .. }) = self.leadership.suspicion else { return };
        for slot in from.max(self.applied)..self.applied + WINDOW {
            if self.leader_of(slot) == leader {
                self.open_slot(slot, node, now);
            }
        }
    }

    /// Asks the leader to [hand over](ForwardReason::Lead), if no other replica has clients. If
    /// nothing comes of it, the leader is asked again later.
    pub(super) fn ask_to_lead(&mut self) -> Option<(Pid, ForwardReason, u64, &[u8])> {
        if self.leadership.own_slots < ALONE || self.commands.retry.delegate.is_some() {
            return None;
        }
        self.leadership.own_slots = 0;
        let leader = self.proposer();
        // A leader that is out of reach for this replica would not hear it as a leader either.
        (leader != self.me && self.forwards_to() == leader && self.is_member())
            .then(|| (leader, ForwardReason::Lead, self.me.index() as u64, &[][..]))
    }

    /// Another replica asks to lead. A replica that does not lead any more has nothing to hand
    /// over.
    pub(super) fn asked_to_hand_over(&mut self, successor: u64) {
        if self.leader() == self.me && successor < self.membership.n() as u64 {
            self.hand_over(Pid::new(successor as usize));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::members::Members;
    use crate::machine::Plain;
    use std::net::SocketAddr;

    #[test]
    fn the_leader_is_a_member_although_the_state_is_of_a_larger_cluster() {
        let mut replica = Replica::new(Pid::new(3), 5, 7, Plain::default());
        replica.leadership.elect(WINDOW, Pid::new(4));

        let peers = [1, 2, 3, 4].map(|port| SocketAddr::from(([127, 0, 0, 1], port)));
        replica.seat(Pid::new(2), &Members { epoch: 1, ..Members::first(&peers, &peers) });
        assert_eq!((replica.elected(), replica.leader()), (None, Pid::new(0)));
    }
}
