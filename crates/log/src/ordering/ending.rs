//! The *forced seal*: how the members end a segment without its algorithm. This is one instance of
//! Paxos, without I/O. `algorithms/src/forced_seal.rs` is its proved model; change them together.
//!
//! ```text
//!   a member complains ─► all promise, freeze and report ─┬─ all have the same slots ─► `End`
//!                                                         └─ time-out ─► `Cancel` ─► unfreeze
//! ```
//!
//! Every answered entry is durably committed at some member, but perhaps at only one. So `End` needs
//! the reports of all. A majority suffices to choose an outcome, so a member that fails during an
//! attempt does not leave the others frozen. A later ballot may replace `Cancel`. After `End`, the
//! freeze ends with its segment.
//!
//! There are no messages besides [`Report`]s, which the heartbeats repeat. The proposal of a ballot
//! is what its coordinator has accepted.

#[cfg(test)]
mod tests;
mod vote;

pub(crate) use vote::{Ability, Ballot, End, Outcome, Report, StoredVote, Vote};

use crate::injected_bug::{Bug, injected};
use heardof_core::Pid;
use heardof_node::lineage::is_majority;

/// After an attempt, a member does not freeze for so many times the length of its next one.
const PAUSE_FACTOR: u64 = 2;
/// One suspension of a process can make the time-out very long. These bounds on the pause, and on
/// the wait for a member that does not answer, hold anyway; in nanoseconds.
const MAX_PAUSE: u64 = 20_000_000_000;
const MAX_WAIT_FOR_SILENT: u64 = 1_000_000_000;
/// Each cancellation doubles the length of an attempt, at most so often.
const MAX_DOUBLINGS: u32 = 3;

/// The part of one member in the forced seal of one segment.
#[derive(Clone, Debug)]
pub(crate) struct Ending {
    me: Pid,
    vote: Vote,
    /// When it has promised the ballot, until that is cancelled.
    opened_at: Option<u64>,
    cancellations: u32,
    /// When the last attempt was cancelled, until the pause after it has ended.
    paused_at: Option<u64>,
}

/// What a member knows in one step.
#[derive(Clone, Copy)]
pub(crate) struct Situation<'a> {
    /// By process id. The own report is durable and current; the others may be old or missing.
    pub(crate) reports: &'a [Option<Report>],
    pub(crate) now: u64,
    /// The length of a first attempt, in nanoseconds.
    pub(crate) timeout: u64,
}

impl Situation<'_> {
    fn heard(&self) -> impl Iterator<Item = &Report> + Clone {
        self.reports.iter().flatten()
    }

    fn is_majority(&self, count: usize) -> bool {
        is_majority(count, self.reports.len())
    }

    /// Whether so many reports can end the segment.
    fn are_all(&self, count: usize) -> bool {
        count == self.reports.len() || injected(Bug::SealFromMajority) && self.is_majority(count)
    }

    /// Whether an attempt can succeed now.
    fn is_promising(&self) -> bool {
        self.are_all(self.heard().filter(|report| report.ability == Ability::Able).count())
    }

    /// What a majority has accepted in one ballot.
    fn chosen(&self) -> Option<(Ballot, Outcome)> {
        let accepted = self.heard().filter_map(|report| report.vote.accepted);
        let votes_for = |one| accepted.clone().filter(|other| *other == one).count();
        accepted.clone().find(|one| self.is_majority(votes_for(*one)))
    }
}

impl Ending {
    /// Continues from a vote that is durable.
    pub(crate) fn new(me: Pid, vote: Vote, now: u64) -> Ending {
        let opened_at = vote.is_frozen.then_some(now);
        Ending { me, vote, opened_at, cancellations: 0, paused_at: None }
    }

    /// It has to be durable before it is reported. While it is frozen, the algorithm takes no step.
    pub(crate) fn vote(&self) -> Vote {
        self.vote
    }

    /// What it reports if nothing but a cancellation keeps it from freezing.
    pub(crate) fn ability(&self) -> Ability {
        if self.paused_at.is_some() { Ability::Paused } else { Ability::Able }
    }

    /// Whether an attempt is under way.
    pub(crate) fn is_open(&self) -> bool {
        self.opened_at.is_some()
    }

    /// Returns the end of the segment, once that is chosen.
    pub(crate) fn step(&mut self, situation: &Situation<'_>) -> Option<End> {
        assert!(
            situation.reports[self.me.index()].is_some_and(|own| own.vote == self.vote),
            "a member acts only on its durable vote"
        );

        match situation.chosen() {
            Some((_, Outcome::End(end))) => return Some(end),
            // A promise of a later ballot may have reported this member as frozen.
            Some((ballot, Outcome::Cancel)) if ballot >= self.vote.promised => {
                self.cancel(ballot, situation);
            }
            _ => {}
        }

        let pause = MAX_PAUSE.min(PAUSE_FACTOR * self.attempt_length(situation));
        self.paused_at.take_if(|paused_at| situation.now >= *paused_at + pause);

        self.follow(situation);
        self.propose(situation);
        self.begin(situation);
        self.freeze(situation);
        None
    }

    fn attempt_length(&self, situation: &Situation<'_>) -> u64 {
        situation.timeout << self.cancellations.min(MAX_DOUBLINGS)
    }

    /// How long it waits for a member, depending on whether that answers.
    fn patience(&self, situation: &Situation<'_>, is_heard: bool) -> u64 {
        let length = self.attempt_length(situation);
        if is_heard { length } else { length.min(MAX_WAIT_FOR_SILENT) }
    }

    fn is_undecided(&self) -> bool {
        self.vote.accepted.is_none_or(|(ballot, _)| ballot < self.vote.promised)
    }

    fn has_expired(&self, situation: &Situation<'_>, length: u64) -> bool {
        self.opened_at.is_none_or(|opened_at| situation.now > opened_at + length)
    }

    fn promise(&mut self, ballot: Ballot, now: u64) {
        if ballot > self.vote.promised {
            self.vote.promised = ballot;
            self.opened_at = Some(now);
        }
    }

    fn cancel(&mut self, ballot: Ballot, situation: &Situation<'_>) {
        self.vote.promised = ballot;
        self.vote.accepted = Some((ballot, Outcome::Cancel));
        self.vote.is_frozen = false;

        if self.opened_at.take().is_some() {
            self.paused_at = Some(situation.now);
            self.cancellations += 1;
        }
    }

    /// Takes the latest proposal and the latest ballot of the others.
    fn follow(&mut self, situation: &Situation<'_>) {
        let accepted = situation.heard().filter_map(|report| report.vote.accepted);
        if let Some((ballot, outcome)) = accepted.max_by_key(|(ballot, _)| *ballot)
            && ballot >= self.vote.promised
        {
            self.promise(ballot, situation.now);
            self.vote.accepted = Some((ballot, outcome));
        }

        for report in situation.heard() {
            self.promise(report.vote.promised, situation.now);
        }
    }

    /// The coordinator proposes once in its ballot.
    fn propose(&mut self, situation: &Situation<'_>) {
        let ballot = self.vote.promised;
        let promises = situation.heard().filter(|report| report.vote.promised == ballot);
        let coordinates = ballot.is_of(self.me) && self.is_undecided();
        if !coordinates || !situation.is_majority(promises.clone().count()) {
            return;
        }

        let earlier = promises.clone().filter_map(|report| report.vote.accepted);
        let ends = promises.filter_map(|report| report.end);
        let agreed = ends.clone().max().filter(|slot| {
            // Every member has these slots, so none of them is needed after the decision.
            situation.are_all(ends.clone().filter(|end| end == slot).count())
        });
        let cause = situation.heard().find_map(|report| report.complaint);
        let patience = self.patience(situation, situation.reports.iter().all(Option::is_some));

        let outcome = match (earlier.max_by_key(|(ballot, _)| *ballot), agreed.zip(cause)) {
            // It may be chosen.
            (Some((_, end @ Outcome::End(_))), _) => end,
            (_, Some((slot, cause))) => Outcome::End(End { slot, cause }),
            _ if self.has_expired(situation, patience) => Outcome::Cancel,
            _ => return,
        };
        self.vote.accepted = Some((ballot, outcome));
    }

    /// Begins a ballot for an own complaint, or to replace a coordinator that leaves it frozen.
    fn begin(&mut self, situation: &Situation<'_>) {
        let n = situation.reports.len() as u64;
        let is_coordinator = |q: &Pid| self.vote.promised.is_of(*q);
        let coordinator = Pid::all(situation.reports.len()).find(is_coordinator);
        let is_heard = coordinator.is_none_or(|q| situation.reports[q.index()].is_some());
        let length = self.patience(situation, is_heard);
        let stagger = length * self.me.index() as u64 / n;
        if !self.has_expired(situation, 3 * length / 2 + stagger) {
            return;
        }

        let own = situation.reports[self.me.index()];
        let has_reason = if self.vote.is_frozen {
            situation.is_majority(situation.heard().count())
        } else {
            own.is_some_and(|own| own.complaint.is_some()) && self.may_freeze(situation)
        };
        if has_reason {
            self.promise(self.vote.promised.next(self.me), situation.now);
        } else if !self.vote.is_frozen {
            self.opened_at = None;
        }
    }

    fn may_freeze(&self, situation: &Situation<'_>) -> bool {
        self.ability() == Ability::Able && situation.is_promising()
    }

    /// A member freezes while the ballot that it has promised has no outcome and has not expired, if
    /// all members report that they are able to. It need not have a complaint of its own.
    fn freeze(&mut self, situation: &Situation<'_>) {
        self.vote.is_frozen |= self.is_undecided()
            && !self.has_expired(situation, self.attempt_length(situation))
            && self.may_freeze(situation);
    }
}
