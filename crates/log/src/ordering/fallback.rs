//! What one member contributes to leaving an algorithm that fails: its complaint, its report and
//! its durable vote. [`Ending`] decides from all reports when it freezes. For example, after a panic:
//!
//! ```text
//!   the run stops ─► complaint ─► ballot ─► freeze ─► apply what its journal commits ─► report ─► seal
//!          └─► while a member is missing, nobody freezes, and the run restarts as after a crash
//! ```
//!
//! | a member | if |
//! |---|---|
//! | takes part | it remembers its votes in the segment, and has stored the slots before that |
//! | complains | its run has panicked, halted or sent too long a message; or an own request has [stalled](super::stall_clock) |
//! | is able to freeze | it hears all others, has its state on disk, fetches none, can find out what it has committed, and does not pause after a cancelled attempt |
//! | reports its end | it is frozen, and has applied and stored all that it has committed |

use super::ending::{Ability, End, Ending, Report, Situation, StoredVote, Vote};
use super::life::Stored;
use super::segment::{Cause, OrderingId, Segment};
use super::stall_clock::{Conditions, StallClock};
use heardof_core::Pid;
use heardof_node::lineage::is_majority;

/// How often a member looks at the reports, without and with an attempt; in nanoseconds.
const IDLE_PERIOD: u64 = 100_000_000;
const ATTEMPT_PERIOD: u64 = 10_000_000;
/// A first attempt takes so many time-outs of the slowest member, but at least so many nanoseconds.
const ATTEMPT_TIMEOUTS: u64 = 20;
const MIN_ATTEMPT: u64 = 1_000_000_000;

pub(crate) struct Fallback {
    me: Pid,
    /// `None` until this member can take part in a segment.
    participant: Option<Participant>,
    /// The algorithm whose run has last failed here.
    failure: Option<(OrderingId, Cause)>,
    stall: StallClock,
    /// What the heartbeats repeat.
    report: Option<Report>,
    due_at: u64,
}

struct Participant {
    ending: Ending,
    /// What was last stored, and how many slots were applied then.
    stored: (StoredVote, u64),
    /// The journal has not confirmed that.
    is_writing: bool,
}

/// What a member knows of itself in a step. Times are nanoseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Facts {
    pub(crate) now: u64,
    pub(crate) applied: u64,
    /// A restart would find these slots.
    pub(crate) has_stored_slots: bool,
    /// The slot from which on its stopped run has committed nothing, if that is known.
    pub(crate) committed: Option<u64>,
    /// Its program links the algorithm, and so can find that out.
    pub(crate) can_replay: bool,
    /// Its state is durable, and it fetches no other.
    pub(crate) has_state: bool,
    /// All other members answer its heartbeats.
    pub(crate) hears_all: bool,
    /// The frames between some members do not arrive.
    pub(crate) misses_frames: bool,
    /// It has long messages on their way, or lacks slots.
    pub(crate) is_busy: bool,
    /// The number of its oldest batch that is not committed.
    pub(crate) request: Option<u64>,
    /// That of the slowest member.
    pub(crate) timeout: u64,
    pub(crate) answer_delay: u64,
}

pub(crate) struct Decision {
    /// A frozen member that has more slots.
    pub(crate) fetch_from: Option<usize>,
    /// An attempt is under way, so the reports are to be exchanged at once.
    pub(crate) is_urgent: bool,
    /// The end that the members have chosen.
    pub(crate) seal: Option<Result<End, Forgotten>>,
}

#[derive(PartialEq, Eq, Debug, thiserror::Error)]
#[error("this member has forgotten its report for the seal; is its directory an old copy?")]
pub(crate) struct Forgotten;

impl Fallback {
    pub(crate) fn new(me: Pid) -> Fallback {
        Fallback {
            me,
            participant: None,
            failure: None,
            stall: StallClock::default(),
            report: None,
            due_at: 0,
        }
    }

    /// When it needs a turn. Without an attempt, the turns of the server suffice.
    #[inline]
    pub(crate) fn wakes_at(&self) -> u64 {
        let is_open = self.participant.as_ref().is_some_and(|known| known.ending.is_open());
        if is_open { self.due_at } else { u64::MAX }
    }

    /// From this time on, a turn calls [`prepare`](Fallback::prepare).
    #[inline]
    pub(crate) fn due_at(&self) -> u64 {
        self.due_at
    }

    /// Its last report in the segment with this first slot.
    pub(crate) fn report(&self, first: u64) -> Option<Report> {
        self.report.filter(|report| report.vote.segment == first)
    }

    /// Whether the algorithm of that segment must not take a step. After a restart, the stored vote
    /// says so.
    pub(crate) fn is_frozen(&self, first: u64, stored: Option<Stored>) -> bool {
        let current = self.participant.as_ref().map(|participant| participant.ending.vote());
        let current = current.filter(|vote| vote.segment == first);
        current.or_else(|| Some(stored?.vote?.vote)).is_some_and(|vote| vote.is_frozen)
    }

    pub(crate) fn note_failure(&mut self, ordering: OrderingId, cause: Cause, now: u64) {
        self.failure = Some((ordering, cause));
        self.due_at = now;
    }

    /// Why a run of this algorithm has failed here.
    pub(crate) fn failure_of(&self, ordering: &OrderingId) -> Option<Cause> {
        self.failure.as_ref().filter(|(failed, _)| failed == ordering).map(|(_, cause)| *cause)
    }

    /// A complaint outlasts ordinary seals, but not a switch to another ordering.
    pub(crate) fn note_segment(&mut self, segment: &Segment) {
        self.failure.take_if(|(ordering, _)| *ordering != segment.ordering);
        self.participant.take_if(|known| known.ending.vote().segment != segment.first);
    }

    /// Returns the own vote if a [step](Fallback::step) may follow: this member `remembers` its
    /// votes in the segment, and the vote is durable.
    pub(crate) fn prepare(
        &mut self,
        segment: &Segment,
        remembers: bool,
        stored: Option<Stored>,
        now: u64,
    ) -> Option<Vote> {
        assert!(segment.ordering.is_algorithm(), "only an algorithm needs a forced seal");
        self.due_at = now + IDLE_PERIOD;
        self.note_segment(segment);
        if !remembers {
            self.stall = StallClock::default();
            return None;
        }

        if self.participant.is_none() {
            self.participant = Participant::enter(self.me, segment.first, stored, now);
        }
        let participant = self.participant.as_mut()?;
        participant.is_writing &= stored.is_some_and(|stored| !stored.is_synced);

        // Unless a step follows, it soon tries again.
        self.due_at = now + ATTEMPT_PERIOD;
        (!participant.is_writing).then(|| participant.ending.vote())
    }

    /// Adds the own report to those of the members that answer, by process id, and votes. If that
    /// freezes this member, the caller stops the run. Then it [stores](Fallback::vote_to_store).
    pub(crate) fn step(&mut self, facts: &Facts, reports: &mut [Option<Report>]) -> Decision {
        let Facts { now, applied, .. } = *facts;
        let participant = self.participant.as_mut().expect("a step is prepared");
        assert!(!participant.is_writing, "a member reports only its durable vote");

        let failure = self.failure.as_ref().map(|(_, cause)| *cause);
        let complaint = failure.or(self.stall.has_stalled().then_some(Cause::Stall));
        self.report = Some(participant.report(facts, complaint));
        reports[self.me.index()] = self.report;
        self.stall.advance(now, facts.request, conditions(facts, reports), facts.timeout);

        let ending = &mut participant.ending;
        let timeout = MIN_ATTEMPT.max(ATTEMPT_TIMEOUTS * facts.timeout) + facts.answer_delay;
        let seal = ending.step(&Situation { reports, now, timeout }).map(|end| {
            // Every member has reported that it is frozen with these slots, and has stayed so.
            if ending.vote().is_frozen && applied >= end.slot { Ok(end) } else { Err(Forgotten) }
        });

        let is_urgent =
            ending.is_open() && is_majority(reports.iter().flatten().count(), reports.len());
        self.due_at = now + if is_urgent { ATTEMPT_PERIOD } else { IDLE_PERIOD };

        let is_ahead = |report: &Option<Report>| report.and_then(|of| of.end) > Some(applied);
        Decision { fetch_from: reports.iter().position(is_ahead), is_urgent, seal }
    }

    /// The vote for the next write, if it has changed. A frozen member also stores its new slots.
    pub(crate) fn vote_to_store(
        &mut self,
        first: u64,
        committed: Option<u64>,
        applied: u64,
    ) -> Option<StoredVote> {
        let participant = self.participant.as_mut()?;
        let vote = participant.ending.vote();
        let current = (StoredVote { vote, committed }, applied);
        let is_due = if vote.is_frozen {
            current != participant.stored
        } else {
            vote != participant.stored.0.vote
        };
        if !is_due || vote.segment != first {
            return None;
        }

        participant.stored = current;
        participant.is_writing = true;
        Some(current.0)
    }
}

impl Participant {
    fn enter(me: Pid, first: u64, stored: Option<Stored>, now: u64) -> Option<Participant> {
        // The journal has one vote. So a restart must not return to an earlier segment.
        if stored.is_some_and(|stored| !stored.has_seal || stored.rounds_of > first) {
            return None;
        }

        let unvoted = StoredVote { vote: Vote::first(first), committed: None };
        let last = stored.and_then(|stored| stored.vote).unwrap_or(unvoted);
        assert_eq!(last.vote.segment, first, "a vote counts in its own segment");
        Some(Participant {
            ending: Ending::new(me, last.vote, now),
            // The journal may lack slots that were applied since the start.
            stored: (last, first),
            is_writing: false,
        })
    }

    fn report(&self, facts: &Facts, complaint: Option<Cause>) -> Report {
        let vote = self.ending.vote();
        let has_all = facts.committed.is_some_and(|end| end <= facts.applied);
        let is_able = (has_all || facts.can_replay) && facts.has_state && facts.hears_all;
        Report {
            vote,
            ability: if is_able { self.ending.ability() } else { Ability::Unable },
            is_busy: facts.is_busy,
            end: (vote.is_frozen && has_all && facts.has_stored_slots).then_some(facts.applied),
            complaint,
        }
    }
}

fn conditions(facts: &Facts, reports: &[Option<Report>]) -> Conditions {
    let is_unable = |report: &Option<Report>| report.is_none_or(|of| of.ability == Ability::Unable);
    if facts.misses_frames || reports.iter().any(is_unable) {
        Conditions::Degraded
    } else if reports.iter().flatten().any(|report| report.is_busy) {
        Conditions::Transferring
    } else {
        Conditions::Healthy
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STORED: Stored = Stored { has_seal: true, rounds_of: 70, vote: None, is_synced: true };
    const WELL: Facts = Facts {
        now: 0,
        applied: 75,
        has_stored_slots: true,
        committed: Some(75),
        can_replay: true,
        has_state: true,
        hears_all: true,
        misses_frames: false,
        is_busy: false,
        request: None,
        timeout: 1_000_000,
        answer_delay: 0,
    };

    #[derive(PartialEq, Eq, Debug)]
    enum Outcome {
        Free,
        Frozen,
        Sealed(Cause),
    }

    /// Half a second at the only member of the segment 70.
    fn outcome(failure: Option<Cause>, facts: Facts, mut stored: Stored) -> Outcome {
        let segment = Segment { first: 70, ordering: OrderingId::named("raft") };
        let mut fallback = Fallback::new(Pid::new(0));
        if let Some(cause) = failure {
            fallback.note_failure(segment.ordering.clone(), cause, 0);
        }

        for now in (0..50).map(|k| k * ATTEMPT_PERIOD) {
            if fallback.prepare(&segment, true, Some(stored), now).is_some()
                && let Some(seal) = fallback.step(&Facts { now, ..facts }, &mut [None]).seal
            {
                let end = seal.expect("it has forgotten nothing");
                assert_eq!(end.slot, facts.applied);
                return Outcome::Sealed(end.cause);
            }
            stored.vote =
                fallback.vote_to_store(70, facts.committed, facts.applied).or(stored.vote);
        }

        let is_frozen = fallback.is_frozen(70, None);
        let restarted = Fallback::new(Pid::new(0));
        assert_eq!(restarted.is_frozen(70, Some(stored)), is_frozen);
        if is_frozen { Outcome::Frozen } else { Outcome::Free }
    }

    #[test]
    fn an_able_member_freezes_after_a_complaint_and_seals_what_is_durable() {
        use Outcome::{Free, Frozen, Sealed};
        let panic = Some(Cause::Panic);
        let waiting = Facts { request: Some(1), ..WELL };

        for (failure, facts, stored, expected) in [
            (None, WELL, STORED, Free),
            (None, waiting, STORED, Sealed(Cause::Stall)),
            (None, Facts { misses_frames: true, ..waiting }, STORED, Free),
            (None, Facts { is_busy: true, ..waiting }, STORED, Free),
            (panic, WELL, STORED, Sealed(Cause::Panic)),
            (panic, Facts { hears_all: false, ..WELL }, STORED, Free),
            (panic, Facts { has_state: false, ..WELL }, STORED, Free),
            (panic, Facts { can_replay: false, committed: None, ..WELL }, STORED, Free),
            (panic, Facts { can_replay: false, ..WELL }, STORED, Sealed(Cause::Panic)),
            (panic, Facts { committed: Some(76), ..WELL }, STORED, Frozen),
            (panic, Facts { has_stored_slots: false, ..WELL }, STORED, Frozen),
            (panic, WELL, Stored { is_synced: false, ..STORED }, Frozen),
            (panic, WELL, Stored { has_seal: false, ..STORED }, Free),
            (panic, WELL, Stored { rounds_of: 80, ..STORED }, Free),
        ] {
            assert_eq!(
                outcome(failure, facts, stored),
                expected,
                "{failure:?} {facts:?} {stored:?}"
            );
        }
    }
}
