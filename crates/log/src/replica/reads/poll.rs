//! Reads in the segment of an algorithm that need no entry. The reader asks all members where their
//! committed entries end. For example, after the reports 71, 72 and 71 it answers when it has applied
//! the slots before 72.
//!
//! A replica applies an entry only if the run of some member has committed it durably, and that run
//! has it after a restart too. So the largest report covers all that was answered before the read.
//!
//! | rule | reason |
//! |---|---|
//! | all members report | one member alone may know that an entry is committed |
//! | a member reports only from a live run of the reader's segment | one that restarts or has lost its disk does not know what it has committed |
//! | the reports are void when the reader leaves the segment | the next one may have answered more |
//! | a poll has a deadline | a member may be down, and a crash may revoke a reported entry |
//!
//! If a poll fails, the [read](super::question) waits for a marker. After a missed deadline reads offer
//! their markers at once, until a poll is complete in time again.

use crate::injected_bug::{Bug, injected};
use heardof_core::Pid;

/// How far the run of a member has committed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct RunEnd {
    /// The first slot of its segment.
    pub(crate) segment: u64,
    /// The run has committed no slot from this one on, durably or not.
    pub(crate) slot: u64,
}

/// The reads that a poll is for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Subject {
    pub(super) question: u64,
    /// The first slot of the reader's segment.
    pub(super) segment: u64,
}

#[derive(Debug, Default)]
pub(super) struct Polls {
    last: Option<Poll>,
    /// A member has missed a deadline, and no poll was complete in time since.
    is_doubted: bool,
}

#[derive(Debug)]
struct Poll {
    subject: Subject,
    deadline: u64,
    /// The members that have not reported.
    missing: Vec<Pid>,
    /// The largest report.
    end: u64,
    stage: Stage,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Stage {
    Unsent,
    Sent,
    Complete,
}

impl Polls {
    /// Begins a poll of `n` members, unless the last one is still open.
    pub(super) fn begin(&mut self, subject: Subject, n: usize, deadline: u64) {
        if self.last.as_ref().is_none_or(|last| last.stage == Stage::Complete) {
            let missing = Pid::all(n).collect();
            self.last = Some(Poll { subject, deadline, missing, end: 0, stage: Stage::Unsent });
        }
    }

    /// The question, if the members are to be asked now.
    #[inline]
    pub(super) fn take_unsent(&mut self) -> Option<u64> {
        let poll = self.last.as_mut().filter(|poll| poll.stage == Stage::Unsent)?;
        poll.stage = Stage::Sent;
        Some(poll.subject.question)
    }

    /// Takes the report of a member. `None`: it has no live run.
    pub(super) fn hear(&mut self, who: Pid, question: u64, report: Option<RunEnd>) {
        let Some(poll) = self.last.as_mut().filter(|poll| poll.subject.question == question) else {
            return;
        };
        let Some(report) = report.filter(|report| report.segment == poll.subject.segment) else {
            self.last = None;
            return;
        };

        poll.missing.retain(|member| *member != who);
        poll.end = poll.end.max(report.slot);
    }

    /// Completes or gives up the open poll.
    #[inline]
    pub(super) fn turn(&mut self, now: u64) {
        let Some(poll) = self.last.as_mut().filter(|poll| poll.stage != Stage::Complete) else {
            return;
        };
        if poll.missing.len() <= usize::from(injected(Bug::ReadOmitsMember)) {
            poll.stage = Stage::Complete;
            self.is_doubted &= now > poll.deadline;
        } else if now > poll.deadline {
            self.last = None;
            self.is_doubted = true;
        }
    }

    /// Whether these reads may be answered by a replica that has applied so many slots.
    pub(super) fn allows(&self, subject: Subject, applied: u64) -> bool {
        self.of(subject).is_some_and(|poll| poll.stage == Stage::Complete && applied >= poll.end)
    }

    /// The time-out may have fallen since the poll began.
    #[inline]
    pub(super) fn advance_deadline(&mut self, latest: u64) {
        self.last.iter_mut().for_each(|poll| poll.deadline = poll.deadline.min(latest));
    }

    /// Whether these reads should still wait for their poll, and offer no marker.
    pub(super) fn is_awaited(&self, subject: Subject, now: u64) -> bool {
        !self.is_doubted && self.of(subject).is_some_and(|poll| now <= poll.deadline)
    }

    fn of(&self, subject: Subject) -> Option<&Poll> {
        self.last.as_ref().filter(|poll| poll.subject == subject)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SEGMENT: u64 = 70;

    fn subject(question: u64) -> Subject {
        Subject { question, segment: SEGMENT }
    }

    /// Begins a poll of three members, passes these reports, and lets it take a turn.
    fn poll(polls: &mut Polls, question: u64, reports: &[(usize, Option<(u64, u64)>)], now: u64) {
        polls.begin(subject(question), 3, 10 * question);
        for (who, report) in reports {
            let report = report.map(|(segment, slot)| RunEnd { segment, slot });
            polls.hear(Pid::new(*who), question, report);
        }
        polls.turn(now);
    }

    fn at(who: usize, slot: u64) -> (usize, Option<(u64, u64)>) {
        (who, Some((SEGMENT, slot)))
    }

    #[test]
    fn a_read_needs_the_largest_report_of_all_members_in_its_segment() {
        // The last report, the fewest applied slots that suffice, and whether the read waits.
        for (last, needed, is_awaited) in [
            (at(2, 71), Some(72), true),
            (at(2, 75), Some(75), true),
            (at(1, 72), None, true),
            ((2, None), None, false),
            ((2, Some((80, 80))), None, false),
            ((2, Some((60, 70))), None, false),
        ] {
            let mut polls = Polls::default();
            poll(&mut polls, 1, &[at(0, 71), at(1, 72), last], 5);

            assert_eq!((70..99).find(|slots| polls.allows(subject(1), *slots)), needed, "{last:?}");
            assert_eq!(polls.is_awaited(subject(1), 5), is_awaited, "{last:?}");
            assert!(!polls.is_awaited(subject(1), 11), "{last:?}");
            for other in [subject(2), Subject { segment: 72, ..subject(1) }] {
                assert!(!polls.allows(other, 99) && !polls.is_awaited(other, 5), "{last:?}");
            }
        }
    }

    #[test]
    fn after_a_missed_deadline_no_read_waits_until_a_poll_is_complete_in_time() {
        let all = [at(0, 71), at(1, 71), at(2, 71)];
        let mut polls = Polls::default();
        for (question, reports, now, is_awaited) in [
            (1, &all[..2], 11, false),
            (2, &all[..2], 15, false),
            (2, &all[2..], 21, false),
            (3, &all[..0], 25, false),
            (3, &all[..], 26, true),
            (4, &all[..0], 35, true),
        ] {
            poll(&mut polls, question, reports, now);
            assert_eq!(polls.is_awaited(subject(question), now), is_awaited, "at {now}");
        }
    }
}
