//! When reads may be answered from the own state. All reads that wait share the next question, and
//! later ones wait for the one after it.
//!
//! | the log is ordered by | the reads of a question are answered when this replica has applied |
//! |---|---|
//! | the slots | all slots in which it, or a majority that has answered, may have voted |
//! | an algorithm | all that any member has committed, by a [poll](super::poll) of all members |
//! | either | a marker with the number of the question. Under an algorithm it asks for one if it cannot poll, or the poll fails |
//!
//! A command that was answered before the read began was decided, so a majority voted in its slot.
//! That majority intersects the one that the read asks. This needs no leader and no clock.
//!
//! An algorithm does not say who has voted. But a marker was created after the read began, and
//! therefore follows every entry that was committed before.

use super::poll::{Polls, RunEnd, Subject};
use crate::cluster::holders::Holders;
use crate::injected_bug::{Bug, injected};
use crate::replica::WINDOW;
use heardof_core::Pid;
use heardof_node::lineage::is_majority;

/// A member waits so many time-outs for its own marker before it asks the others for one.
const OWN_MARKER_TIMEOUTS: u64 = 8;

#[derive(Debug, Default)]
pub(crate) struct Question {
    /// No other incarnation has asked a question with this number.
    number: u64,
    /// The other replicas that have answered, each with its reach.
    answered: Vec<(Pid, u64)>,
    /// Neither they nor this replica have voted from this slot on.
    reach: u64,
    /// When the others were last asked.
    asked_at: u64,
    /// The replicas that are to be asked now.
    unasked: Vec<Pid>,
    marker: Marker,
    polls: Polls,
    /// What this member reports to its own poll in this turn.
    own_end: Option<RunEnd>,
    poll_timeout: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum Marker {
    #[default]
    Unneeded,
    Awaited,
    Applied,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Facts {
    /// A learner comes after the `n` members.
    pub(super) me: Pid,
    pub(super) n: usize,
    pub(super) leader: Pid,
    /// This replica remembers its votes, so it counts towards a majority.
    pub(super) is_member: bool,
    /// The first slot of its segment, if an algorithm orders that.
    pub(super) segment: Option<u64>,
    /// It knows the members of that segment, and all of them answer and vote.
    pub(super) may_poll: bool,
    pub(super) applied: u64,
    /// It has voted in no slot from this one on.
    pub(super) votes_end: u64,
    /// In nanoseconds.
    pub(super) now: u64,
    pub(super) timeout: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Step {
    Wait,
    /// A member under an algorithm offers the marker with this number. Any other replica waits.
    OfferMarker(u64),
    Answer,
    /// The same after a marker, which has also moved the clock of the log.
    AnswerAtMarker,
}

impl Facts {
    /// So many other members, the leader among them: it knows first what is decided. The `avoided`
    /// ones come last, in their own order.
    fn first_peers(&self, count: usize, avoided: &[Pid]) -> Vec<Pid> {
        let Facts { me, n, leader, .. } = *self;
        let all = (0..n).map(|k| Pid::new((leader.index() + k) % n));
        let others = all.filter(|peer| *peer != me);
        let preferred = others.filter(|peer| !avoided.contains(peer));
        preferred.chain(avoided.iter().copied()).take(count).collect()
    }
}

impl Question {
    /// No other incarnation has used a number after this one.
    pub(crate) fn after(number: u64) -> Question {
        Question { number, ..Question::default() }
    }

    /// Begins the next question. Nothing that was heard before counts for it.
    pub(super) fn begin(&mut self, facts: &Facts, avoided: &[Pid]) {
        assert!(facts.me.index() < facts.n || !facts.is_member, "only members count as voters");
        self.number = self.number.wrapping_add(1);
        self.answered.clear();
        self.reach = facts.votes_end.max(facts.applied);
        self.asked_at = facts.now;
        self.unasked.clear();
        self.marker = Marker::Unneeded;

        match self.subject(facts) {
            None => {
                self.unasked =
                    facts.first_peers(facts.n / 2 + usize::from(!facts.is_member), avoided)
            }
            Some(subject) if facts.may_poll => {
                self.polls.begin(subject, facts.n, facts.now + self.poll_timeout);
                if facts.me.index() < facts.n {
                    self.polls.hear(facts.me, self.number, self.own_end);
                }
                self.polls.turn(facts.now);
            }
            Some(_) => {}
        }
    }

    /// Decides whether the reads may be answered, and otherwise whom to ask.
    pub(super) fn step(&mut self, facts: &Facts) -> Step {
        let Facts { is_member, applied, now, timeout, .. } = *facts;
        match (self.subject(facts), self.marker) {
            (_, Marker::Applied) => Step::AnswerAtMarker,

            // The slots order the log.
            (None, _) if self.has_majority(facts) && applied >= self.reach => Step::Answer,
            (None, _) => self.repeat_after(timeout, facts),

            // An algorithm does.
            (Some(subject), _) if self.polls.allows(subject, applied) => Step::Answer,
            (Some(subject), Marker::Unneeded) if self.polls.is_awaited(subject, now) => Step::Wait,
            (Some(_), Marker::Unneeded) => self.ask_for_marker(facts),
            (Some(_), Marker::Awaited) if is_member => {
                self.repeat_after(OWN_MARKER_TIMEOUTS * timeout, facts)
            }
            (Some(_), Marker::Awaited) => self.repeat_after(timeout, facts),
        }
    }

    fn has_majority(&self, facts: &Facts) -> bool {
        is_majority(self.answered.len() + usize::from(facts.is_member), facts.n)
            || injected(Bug::ReadAtOnce)
    }

    /// A member offers its marker itself. Any other replica asks a member for one.
    fn ask_for_marker(&mut self, facts: &Facts) -> Step {
        self.unasked = facts.first_peers(usize::from(!facts.is_member), &[]);
        self.asked_at = facts.now;
        self.marker = Marker::Awaited;
        Step::OfferMarker(self.number)
    }

    fn repeat_after(&mut self, patience: u64, facts: &Facts) -> Step {
        if facts.now.saturating_sub(self.asked_at) <= patience {
            return Step::Wait;
        }

        // A marker may be lost in a snapshot, so an answer does not suffice.
        let is_needed = |peer: &Pid| facts.segment.is_some() || !self.has_answered(*peer);
        self.unasked =
            Pid::all(facts.n).filter(|peer| *peer != facts.me).filter(is_needed).collect();
        self.asked_at = facts.now;
        Step::OfferMarker(self.number)
    }

    fn has_answered(&self, peer: Pid) -> bool {
        self.answered.iter().any(|(who, _)| *who == peer)
    }

    fn subject(&self, facts: &Facts) -> Option<Subject> {
        facts.segment.map(|segment| Subject { question: self.number, segment })
    }
}

/// Its messages and its time.
impl Question {
    /// Its number, and the replicas that are to be asked for their reach or a marker now.
    #[inline]
    pub(super) fn take_unasked(&mut self) -> (u64, Vec<Pid>) {
        (self.number, std::mem::take(&mut self.unasked))
    }

    /// Its number, if all members are to be polled now.
    #[inline]
    pub(crate) fn take_poll(&mut self) -> Option<u64> {
        self.polls.take_unsent()
    }

    pub(super) fn hear_reach(&mut self, who: Pid, number: u64, reach: u64) {
        if number == self.number && !self.has_answered(who) {
            self.answered.push((who, reach));
            self.reach = self.reach.max(reach);
        }
    }

    /// Drops the answers that may be from superseded directories, which lack later votes. The reads
    /// wait for any claim that a majority knows of, so this precedes each step.
    #[inline]
    pub(super) fn drop_superseded(&mut self, holders: &Holders) {
        self.answered.retain(|(who, reach)| {
            holders.of(who.index()).is_none_or(|holder| !holder.may_supersede(*reach, WINDOW))
        });
    }

    /// A member has answered a poll.
    pub(crate) fn hear_report(&mut self, who: Pid, number: u64, report: Option<RunEnd>) {
        self.polls.hear(who, number, report);
    }

    /// The replica has applied a marker.
    pub(crate) fn note_marker(&mut self, number: u64) {
        if number == self.number {
            self.marker = Marker::Applied;
        }
    }

    /// The reads wait until all slots before this one are applied.
    #[inline]
    pub(super) fn reach(&self) -> u64 {
        self.reach
    }

    /// Is called before each turn, with the end of this member's run.
    #[inline]
    pub(crate) fn prepare_polls(&mut self, own_end: Option<RunEnd>, timeout: u64) {
        self.own_end = own_end;
        self.poll_timeout = timeout;
    }

    #[inline]
    pub(super) fn turn(&mut self, now: u64, has_reads: bool) {
        self.polls.turn(now);
        if has_reads {
            self.polls.advance_deadline(now + self.poll_timeout);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Step::{Answer, AnswerAtMarker, OfferMarker, Wait};
    use super::*;
    use Event::*;

    #[derive(Clone, Copy, Debug)]
    enum Event {
        /// A process answers with this slot.
        Reach(usize, u64),
        Report(usize, u64),
        /// It answers the question before.
        OldReach(usize),
        Marked(u64),
        Applied(u64),
        At(u64),
    }

    /// The last step of question 8, and the processes that it asks then.
    fn last_step(mut facts: Facts, events: &[Event]) -> (Step, Vec<usize>) {
        let end = |slot| Some(RunEnd { segment: 70, slot });
        let mut question = Question::after(7);
        question.prepare_polls(end(75), 5);
        question.begin(&facts, &[]);
        let mut step = question.step(&facts);

        for event in events {
            question.take_unasked();
            match *event {
                Reach(who, slot) => question.hear_reach(Pid::new(who), 8, slot),
                Report(who, slot) => question.hear_report(Pid::new(who), 8, end(slot)),
                OldReach(who) => question.hear_reach(Pid::new(who), 7, 75),
                Marked(number) => question.note_marker(number),
                Applied(slots) => facts.applied = slots,
                At(now) => facts.now = now,
            }
            question.turn(facts.now, true);
            step = question.step(&facts);
        }
        (step, question.take_unasked().1.into_iter().map(Pid::index).collect())
    }

    #[test]
    fn the_reach_of_a_superseded_directory_does_not_count() {
        let holders = Holders::parse("holders 2,127.0.0.1:3,7,11,75").expect("it is well-formed");
        for (who, reach, counts) in [(2, 74, false), (2, 75, true), (1, 74, true)] {
            let mut question = Question::after(8);
            question.hear_reach(Pid::new(who), 8, reach);
            question.drop_superseded(&holders);
            assert_eq!(question.has_answered(Pid::new(who)), counts, "{who} {reach}");
        }
    }

    #[test]
    fn a_read_needs_a_majority_of_the_slots_or_all_of_an_algorithm_or_a_marker() {
        let slots = Facts {
            me: Pid::new(0),
            n: 3,
            leader: Pid::new(2),
            is_member: true,
            segment: None,
            may_poll: true,
            applied: 75,
            votes_end: 75,
            now: 0,
            timeout: 10,
        };
        let learner = Facts { me: Pid::new(3), is_member: false, ..slots };
        let algorithm = Facts { segment: Some(70), ..slots };
        let degraded = Facts { may_poll: false, ..algorithm };

        for (facts, events, step, asked) in [
            (Facts { n: 1, ..slots }, &[][..], Answer, vec![]),
            (slots, &[], Wait, vec![2]),
            (slots, &[Reach(2, 75)], Answer, vec![]),
            (slots, &[OldReach(2)], Wait, vec![]),
            (slots, &[Reach(2, 77), Applied(76)], Wait, vec![]),
            (slots, &[Reach(2, 77), Applied(77)], Answer, vec![]),
            (slots, &[Reach(2, 77), At(11)], OfferMarker(8), vec![1]),
            (Facts { votes_end: 76, ..slots }, &[Reach(2, 75)], Wait, vec![]),
            (learner, &[], Wait, vec![2, 0]),
            (learner, &[Reach(2, 75), Reach(2, 75)], Wait, vec![]),
            (learner, &[Reach(2, 75), Reach(0, 75)], Answer, vec![]),
            (algorithm, &[Reach(1, 75), Reach(2, 75)], Wait, vec![]),
            (algorithm, &[Report(1, 75)], Wait, vec![]),
            (algorithm, &[Report(1, 75), Report(2, 76)], Wait, vec![]),
            (algorithm, &[Report(1, 75), Report(2, 76), Applied(76)], Answer, vec![]),
            (algorithm, &[Report(1, 75), At(6)], OfferMarker(8), vec![]),
            (degraded, &[], OfferMarker(8), vec![]),
            (degraded, &[Marked(7)], Wait, vec![]),
            (degraded, &[Marked(8)], AnswerAtMarker, vec![]),
            (degraded, &[At(80)], Wait, vec![]),
            (degraded, &[At(81)], OfferMarker(8), vec![1, 2]),
            (Facts { is_member: false, ..degraded }, &[], OfferMarker(8), vec![2]),
        ] {
            assert_eq!(last_step(facts, events), (step, asked), "{facts:?} {events:?}");
        }
    }
}
