//! Recovery: the stored votes and decisions of this replica's earlier incarnation, and the slots in
//! which it may have voted without a record.
//!
//! A vote is durable before another replica hears of it; what the leader proposes is not, for that
//! would cost a sync more before any vote. So a replica that has recovered takes part in a slot in
//! a later phase than any in which it may have voted: for the others it is a process that heard no
//! other for the rest of a phase. Which slots it may have led without a trace is known by the
//! [reservation](Past::reserved).
//!
//! A replica without a disk has forgotten its votes. It takes part only in slots that are beyond
//! all in which it may have voted: see [`crate::cluster::holders`].

use super::log::Log;
use super::{Replica, WINDOW};
use crate::batch::Batch;
use crate::cluster::Fork;
use crate::cluster::members::Member;
use crate::cluster::probation::Probation;
use crate::cluster::standing::Standing;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use heardof_algorithms_log::SlotVoting;
use heardof_core::process::{Process, Rounds};
use heardof_core::{Phase, Pid};
use heardof_node::Node;
use std::collections::BTreeMap;

/// The rounds of a phase.
pub(super) const PHASE: u64 =
    <<SlotVoting<Batch> as Process>::Rounds as Rounds<SlotVoting<Batch>>>::LEN as u64;

/// A bit mask of the rounds of a phase after which a process must store its state: in the second it
/// may adopt a proposal. Changes in the other rounds do not outlast the phase, and no process reads
/// a decision (`tests/volatile.rs`).
pub(crate) const VOTES: u8 = 0b0010;

/// Without this limit, each restart could double the round of a slot.
const MAX_ROUNDS_AHEAD: u64 = 64 * PHASE;

/// The durable state of a process in one slot.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Vote {
    /// The epoch of the vote. It is void in later epochs.
    pub epoch: u64,
    /// It has entered no later round with it.
    pub round: u64,
    /// The phase in which it has adopted its estimate.
    pub ts: Option<Phase>,
    /// The estimate.
    pub x: Batch,
}

impl Vote {
    /// What the disk needs after the `stored` vote of the same slot. An unchanged one is stored for
    /// twice its round, so that phases without a decision do not write its value again and again.
    #[inline]
    pub(crate) fn stored_after(self, stored: Option<&Vote>) -> Option<Vote> {
        let is_unchanged = |it: &&Vote| (it.epoch, it.ts, &it.x) == (self.epoch, self.ts, &self.x);
        let Some(stored) = stored.filter(is_unchanged) else { return Some(self) };

        // A restart begins after the stored round, as if it had heard nobody until then.
        let round = self.round + self.round.min(MAX_ROUNDS_AHEAD);
        (stored.round < self.round).then_some(Vote { round, ..self })
    }
}

/// The incarnations of the replicas with which the log began, by process: such an incarnation has
/// no past. As far as it is known.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Incarnations(pub BTreeMap<u16, u64>);

impl Incarnations {
    /// `process 2 │ incarnation 8` of each.
    pub fn to_bytes(&self) -> Vec<u8> {
        self.0
            .iter()
            .flat_map(|(who, incarnation)| {
                who.to_le_bytes().into_iter().chain(incarnation.to_le_bytes())
            })
            .collect()
    }

    /// Decodes the output of [`to_bytes`](Incarnations::to_bytes).
    pub fn from_bytes(bytes: &[u8]) -> Option<Incarnations> {
        let (all, []) = bytes.as_chunks::<10>() else { return None };
        let word = |one: &[u8; 10]| u64::from_le_bytes(*one.last_chunk().expect("ten are enough"));
        Some(Incarnations(
            all.iter().map(|one| (u16::from_le_bytes([one[0], one[1]]), word(one))).collect(),
        ))
    }
}

/// What a replica has left on its disk.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Past {
    /// The state, as of some slot.
    pub snapshot: Option<Vec<u8>>,
    /// What later slots have decided.
    pub decided: BTreeMap<u64, Batch>,
    /// Votes in slots that may not be decided.
    pub votes: BTreeMap<u64, Vote>,
    /// It has led no slot from this one on.
    pub reserved: u64,
    /// The first slot in which it may vote; `None` until it has learned that from other replicas.
    pub votes_from: Option<u64>,
    /// The incarnations with which the log began.
    pub lives: Incarnations,
}

/// In which slots this replica may take part: in none in which an earlier incarnation has voted
/// without a trace.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Participation {
    /// In none: an earlier incarnation may have voted anywhere, until the others say how far they
    /// are.
    Unknown,
    /// In this slot and all later ones.
    From(u64),
}

impl Participation {
    #[inline]
    pub(super) fn includes(self, slot: u64) -> bool {
        match self {
            Participation::Unknown => false,
            Participation::From(first) => slot >= first,
        }
    }
}

/// What this replica knows of its earlier incarnations.
pub(super) struct Recovery {
    pub(super) participation: Participation,
    /// It suspends the participation, and is not stored.
    pub(super) probation: Option<Probation>,
    /// The incarnations with which the log began.
    incarnations: Incarnations,
    /// Votes, by slot.
    votes: BTreeMap<u64, Vote>,
    /// In the slots before this one an earlier incarnation may have proposed something as the
    /// leader.
    led_before: u64,
    /// Slots that other replicas have opened, and that this one cannot join from their beginning.
    pub(super) called: Vec<u64>,
    /// While the journals are read: consecutive decisions that own storage has applied already, and
    /// the slot after them.
    pub(super) journaled: (u64, Log),
}

impl Default for Recovery {
    /// There was no earlier incarnation.
    fn default() -> Recovery {
        let (incarnations, votes) = (Incarnations::default(), BTreeMap::new());
        Recovery {
            participation: Participation::From(0),
            probation: None,
            incarnations,
            votes,
            led_before: 0,
            called: vec![],
            journaled: Default::default(),
        }
    }
}

impl Recovery {
    /// Whether there are slots to go on with.
    #[inline]
    pub(super) fn is_needed(&self) -> bool {
        !self.votes.is_empty() || !self.called.is_empty()
    }

    /// The same in the next epoch. The incarnations with which the log began have ended: each
    /// replica has a new one.
    pub(super) fn next_epoch(self) -> Recovery {
        Recovery { incarnations: Incarnations::default(), called: vec![], ..self }
    }
}

impl<S: InnerMachine> Replica<S> {
    /// A replica without a disk that may have had an earlier incarnation: it only listens until
    /// it knows its place.
    pub fn restarted(me: Pid, n: usize, incarnation: u64, machine: S) -> Replica<S> {
        let mut replica = Replica::new(me, n, incarnation, machine);
        replica.recovery.participation = Participation::Unknown;
        replica
    }

    /// Restores a replica from its stored state; `None` if this state machine cannot read the
    /// snapshot or a command.
    pub fn recovered(
        me: Pid,
        n: usize,
        incarnation: u64,
        machine: S,
        past: Past,
    ) -> Option<Replica<S>> {
        let mut replica = Replica::new(me, n, incarnation, machine);
        // A single replica has no other one to ask where it may vote.
        let votes_from = past.votes_from.or((n == 1).then_some(0));
        if let Some(snapshot) = &past.snapshot {
            replica.restore(snapshot)?;
        }
        replica.resume_from(Past { votes_from, ..past }, Standing::default());
        (!replica.has_failed()).then_some(replica)
    }

    /// Takes what the journals hold. The replica has the state of the snapshot already.
    pub(crate) fn resume_from(&mut self, past: Past, standing: Standing) {
        // Nothing is reserved for this incarnation yet.
        self.voting.reserve(0);
        self.recovery.led_before = past.reserved;
        self.recovery.incarnations = past.lives;
        self.recovery.journaled = Default::default();
        // Votes of a later epoch, too: this replica may have to find out again that there is one.
        self.recovery.votes = past.votes;
        self.replay(past.decided);
        // After the replay: the last mark has taken all changes of members in it into account.
        self.recovery.participation =
            past.votes_from.map_or(Participation::Unknown, Participation::From);
        self.restore_standing(standing);
        self.recall();
    }

    /// Applies what an earlier incarnation had applied, as far as nothing is missing, through all
    /// epochs. Other replicas know the rest.
    pub(crate) fn replay(&mut self, mut decided: BTreeMap<u64, Batch>) {
        self.decisions.remember(decided.split_off(&self.applied));
        while !self.has_failed()
            && let Some(batch) = self.decisions.next(self.applied)
        {
            self.apply(&batch);
        }
        self.membership.follow_log();
    }

    /// Goes on with what an earlier incarnation has left.
    ///
    /// Its disk may know what slots have decided, and not what some slots before them have: it had
    /// taken the state of another replica, and crashed before that was durable. To forget these
    /// decisions would be to forget votes: this replica could help to decide something else there,
    /// or be the last one to know what clients were answered.
    pub(super) fn recall(&mut self) {
        let last_vote = self.recovery.votes.keys().next_back().map_or(0, |slot| slot + 1);
        self.voting.end = last_vote.max(self.decisions.remembered_end());
        self.advance();
    }

    /// Makes a replica that does not run the only member of a new history.
    pub(crate) fn begin_history(&mut self, own: Member, fork: &Fork, unix_time: u64) {
        self.machine.begin_history(unix_time);
        self.decisions = Default::default();
        self.applied = fork.slot;
        self.recovery =
            Recovery { participation: Participation::From(fork.slot), ..Recovery::default() };
        self.leadership.begin_epoch(fork.slot);

        self.membership.begin_history(own, fork.epoch);
        self.chain.restart();
        self.choice = Default::default();
        self.offers = Default::default();
        self.void_slots = 0..0;
        self.integrity.history = None;
        self.apply_charter(fork.charter.clone());
        self.begin_life();
    }

    /// Decisions after a gap, for the next journal.
    pub(crate) fn remembered(&self) -> &BTreeMap<u64, Batch> {
        self.decisions.remembered()
    }

    /// There is no earlier incarnation after all: the log begins in this one, and in these of the
    /// others.
    pub fn begin_log(&mut self, incarnations: Incarnations) {
        (self.recovery.participation, self.recovery.incarnations) =
            (Participation::From(0), incarnations);
        self.follow_holder();
    }

    /// The injected bug `HolderUnrecorded`: it only waits until it is beyond the votes of its last
    /// incarnation, so the old directory can return.
    pub(crate) fn vote_unclaimed(&mut self, applied: u64) {
        if !self.has_algorithm() {
            let first = applied.max(self.segment().first) + 2 * WINDOW;
            self.recovery.participation = Participation::From(first);
            self.follow_holder();
        }
    }

    /// An earlier replica of this name may have voted anywhere, so the others have to be asked
    /// again.
    pub(crate) fn forget_place(&mut self) {
        self.recovery.participation = Participation::Unknown;
    }

    /// Why this replica does not use its vote yet.
    pub(crate) fn probation(&self) -> Option<Probation> {
        self.recovery.probation
    }

    pub(crate) fn set_probation(&mut self, probation: Option<Probation>) {
        self.recovery.probation = probation;
    }

    /// Whether this replica knows the first slot in which it may vote.
    pub fn knows_place(&self) -> bool {
        self.recovery.participation != Participation::Unknown
    }

    /// The first slot in which this replica may vote, if known.
    pub fn votes_from(&self) -> Option<u64> {
        match self.recovery.participation {
            Participation::Unknown => None,
            Participation::From(first) => Some(first),
        }
    }

    /// The incarnations with which the log began, if this replica knows.
    pub fn incarnations(&self) -> &Incarnations {
        &self.recovery.incarnations
    }

    /// How many slots this incarnation or an earlier one has applied, at least: a replica that
    /// votes in a slot has applied all but a window before it.
    pub fn has_applied(&self) -> u64 {
        self.applied.max(self.voting.end.saturating_sub(WINDOW))
    }

    /// Whether an earlier incarnation may have voted in this slot, or proposed something as its
    /// leader.
    pub(super) fn has_voted_before(&self, slot: u64) -> bool {
        self.recovery.votes.get(&slot).is_some_and(|vote| vote.epoch == self.membership.epoch())
            || self.is_reserved(slot)
    }

    /// Whether this replica leads the slot, and an earlier incarnation may have done so.
    #[inline]
    pub(super) fn is_reserved(&self, slot: u64) -> bool {
        slot < self.recovery.led_before && self.leader_of(slot) == self.me
    }

    /// A proposal was lost or late. In the slots that an earlier incarnation has reserved, that
    /// could happen to each proposal. So a replica that keeps the lead fills all of them at once.
    #[cold]
    pub(super) fn skip_reserved(&mut self) {
        if self.elected() == Some(self.me) {
            let reserved = self.recovery.led_before.saturating_sub(self.proposals.next);
            self.proposals.empty_slots = self.proposals.empty_slots.max(reserved);
        }
    }

    /// Whether an earlier incarnation has voted in this slot in a later epoch: what the slot
    /// decides in this epoch is never applied, and that vote must not be forgotten. While an
    /// algorithm orders the log, all instances are void.
    pub(super) fn is_void(&self, slot: u64) -> bool {
        self.has_algorithm()
            || self
                .recovery
                .votes
                .get(&slot)
                .is_some_and(|vote| vote.epoch > self.membership.epoch())
    }

    /// With what to go on in a slot in which an earlier incarnation has spoken: the phase, and the
    /// estimate with its phase. Without a vote that is `batch`.
    pub(super) fn recover_vote(&mut self, slot: u64, batch: Batch) -> (u64, Option<Phase>, Batch) {
        let epoch = self.membership.epoch();
        let voted = self.recovery.votes.remove(&slot).filter(|vote| vote.epoch == epoch);
        let Vote { round, ts, x, .. } =
            voted.unwrap_or(Vote { epoch, round: 0, ts: None, x: batch });
        (round / PHASE + u64::from(!injected(Bug::SamePhase)), ts, x)
    }

    /// Goes on with the slots in which an earlier incarnation has voted, and with those that other
    /// replicas have opened.
    pub(super) fn resume(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) {
        let (epoch, end) = (self.membership.epoch(), self.applied + WINDOW);
        let Recovery { votes, called, .. } = &mut self.recovery;
        *votes = votes.split_off(&self.applied);
        let mut slots: Vec<u64> = votes
            .range(..end)
            .filter(|(_, vote)| vote.epoch == epoch)
            .map(|(slot, _)| *slot)
            .collect();
        slots.append(called);
        slots.into_iter().for_each(|slot| self.open_slot(slot, node, now));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::Plain;
    use crate::platform::environment::Environment;

    #[test]
    fn a_new_history_has_final_formats() {
        let address = ([127, 0, 0, 1], 1).into();
        let fork = Fork::draw(&*Environment::os().system, 1, 0, None).expect("slots are left");
        let mut replica = Replica::new(Pid::new(0), 1, 7, Plain::default());
        replica.begin_history(Member { peer: address, door: address, life: 0 }, &fork, 0);
        assert!(replica.membership.formats().allows_writes());
    }
}
