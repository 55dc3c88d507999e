//! When the algorithm of a segment runs at one member. For example, after a panic it restarts from
//! its journal a second later. For the other members, each stop is a crash.
//!
//! ```text
//!   Idle ──► Running ─┬─ a seal ────────────────► Idle
//!                     ├─ its vote freezes ──────► Frozen ── the attempt is cancelled ──► Running
//!                     ├─ a panic or a halt ─────► Failed ── a pause, with a journal ───► Running
//!                     └─ the replica exits ─────► Closed
//! ```
//!
//! | rule | protects |
//! |---|---|
//! | a segment starts when all slots before it are durable | the entries of the last one, whose votes the start deletes |
//! | no segment starts twice from `init`, or after a later one | the proof, in which no process forgets |
//! | a frozen run takes no step, also after a restart | the reports for a [forced seal](super::ending) |

use super::ending::StoredVote;
use crate::injected_bug::{Bug, injected};

/// The pause before a failed run restarts, in nanoseconds. It doubles so often.
const RESTART_PAUSE: u64 = 1_000_000_000;
const MAX_DOUBLINGS: u32 = 4;

/// Owns the run `R`, and lends it only while that may take steps.
pub(crate) struct Life<R> {
    /// The first slot of the last segment that has started here.
    first: u64,
    stage: Stage<R>,
    /// How often its run has failed.
    failures: u32,
    has_journal: bool,
    commits: Option<Commits>,
}

// Each turn reads the tag many times, which is quicker if it has a byte of its own.
#[repr(u8)]
enum Stage<R> {
    /// The slots order the segment, or this member has left it.
    Idle,
    Running(R),
    /// A run with a journal is dropped, and restarts from that.
    Frozen {
        kept: Option<R>,
    },
    /// Without a journal it never restarts, because it would begin from `init`.
    Failed {
        restart_at: Option<u64>,
    },
    Closed,
}

/// The stopped run of a segment has committed nothing from the slot `end` on.
#[derive(Clone, Copy)]
struct Commits {
    segment: u64,
    end: u64,
    /// That was found by executing the stored rounds again.
    is_replayed: bool,
}

/// What the journal has for a segment.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stored {
    /// All slots before the segment are durable.
    pub(crate) has_seal: bool,
    /// The first slot of the segment whose rounds it has.
    pub(crate) rounds_of: u64,
    pub(crate) vote: Option<StoredVote>,
    /// These rounds and the vote are durable.
    pub(crate) is_synced: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Facts {
    /// The first slot of the replica's segment.
    pub(crate) first: u64,
    /// It votes in this epoch, and has not handed the segment over.
    pub(crate) takes_part: bool,
    pub(crate) is_frozen: bool,
    /// `None` without a disk.
    pub(crate) stored: Option<Stored>,
    pub(crate) now: u64,
}

impl Facts {
    fn is_durable(&self) -> bool {
        self.stored.is_none_or(|Stored { has_seal, rounds_of, is_synced, .. }| {
            // A node takes the rounds from which it restarts for durable.
            (has_seal || injected(Bug::StartedBeforeDurable))
                && (rounds_of < self.first || rounds_of == self.first && is_synced)
        })
    }
}

impl<R> Life<R> {
    pub(crate) fn new(has_journal: bool) -> Life<R> {
        Life { first: 0, stage: Stage::Idle, failures: 0, has_journal, commits: None }
    }

    /// The first slot of the last segment that has started here.
    pub(crate) fn first(&self) -> u64 {
        self.first
    }

    pub(crate) fn run(&self) -> Option<&R> {
        if let Stage::Running(run) = &self.stage { Some(run) } else { None }
    }

    pub(crate) fn run_mut(&mut self) -> Option<&mut R> {
        if let Stage::Running(run) = &mut self.stage { Some(run) } else { None }
    }

    /// Whether the segment with this first slot may yet start here, or restart.
    #[inline]
    pub(crate) fn awaits(&self, first: u64) -> bool {
        match self.stage {
            Stage::Idle | Stage::Running(_) => first > self.first,
            Stage::Frozen { .. } | Stage::Failed { .. } => {
                first > self.first || first == self.first && self.has_journal
            }
            Stage::Closed => false,
        }
    }

    /// Whether its run has failed, and must not restart yet.
    pub(crate) fn is_down(&self, first: u64, now: u64) -> bool {
        let Stage::Failed { restart_at } = self.stage else { return false };
        first == self.first && restart_at.is_none_or(|at| now < at)
    }

    pub(crate) fn may_start(&self, facts: &Facts) -> bool {
        self.awaits(facts.first)
            && facts.takes_part
            && facts.is_durable()
            && !facts.is_frozen
            && !self.is_down(facts.first, facts.now)
    }

    /// Enters the segment. There is no run if the slots order it, or if `init` has failed.
    pub(crate) fn start(&mut self, facts: &Facts, run: Option<R>) {
        assert!(self.run().is_none(), "the last run has stopped");
        assert!(facts.first >= self.first, "segments start in order");
        assert!(facts.first > self.first || self.has_journal, "a run restarts from its journal");
        assert!(facts.is_durable(), "a segment starts after its seal is durable");
        assert!(!facts.is_frozen, "only a member that is free starts a run");

        if std::mem::replace(&mut self.first, facts.first) < facts.first {
            self.failures = 0;
        }
        self.stage = run.map_or(Stage::Idle, Stage::Running);
        self.commits = None;
    }

    /// The replica has left the segment, or no longer votes. Returns the run, if there was one.
    pub(crate) fn end(&mut self) -> Option<R> {
        match std::mem::replace(&mut self.stage, Stage::Idle) {
            Stage::Running(run) => Some(run),
            stopped => {
                self.stage = stopped;
                None
            }
        }
    }

    /// Stops the run, if there is one. It has committed nothing from the slot `end` on, if that is
    /// known.
    pub(crate) fn freeze(&mut self, end: Option<u64>) {
        if let Some(run) = self.end() {
            self.stop(Stage::Frozen { kept: (!self.has_journal).then_some(run) }, end);
        }
    }

    /// This member is free in the segment with this first slot. A run that was kept goes on at once;
    /// one with a journal [may start](Life::may_start) again.
    pub(crate) fn thaw(&mut self, first: u64) {
        let Stage::Frozen { kept } = &mut self.stage else { return };
        if let Some(run) = kept.take() {
            self.stage = if first == self.first { Stage::Running(run) } else { Stage::Idle };
            self.commits = None;
        }
    }

    /// The run or its `init` has failed; `end` as for [`freeze`](Life::freeze).
    pub(crate) fn fail(&mut self, end: Option<u64>, now: u64) {
        assert!(
            matches!(self.stage, Stage::Idle | Stage::Running(_)),
            "only a step or a start fails"
        );

        let pause = RESTART_PAUSE << self.failures.min(MAX_DOUBLINGS);
        self.failures += 1;
        self.stop(Stage::Failed { restart_at: self.has_journal.then_some(now + pause) }, end);
    }

    /// The replica is about to exit; `end` as for [`freeze`](Life::freeze).
    pub(crate) fn close(&mut self, end: Option<u64>) {
        self.freeze(end);
        self.stage = Stage::Closed;
    }

    fn stop(&mut self, stage: Stage<R>, end: Option<u64>) {
        self.stage = stage;
        self.commits = end.map(|end| Commits { segment: self.first, end, is_replayed: false });
    }
}

/// What a stopped run has committed. Another member may have answered these entries because of a
/// receipt from here, so a forced seal has to follow them.
impl<R> Life<R> {
    /// The slot from which on the run of this segment has committed nothing, if that is known.
    pub(crate) fn committed(&self, first: u64, stored: Option<Stored>) -> Option<u64> {
        let has_no_rounds = stored.map_or(self.first, |stored| stored.rounds_of) < first;
        let known = self.commits_of(first).map(|commits| commits.end);
        known.or_else(|| stored?.vote?.committed).or(has_no_rounds.then_some(first))
    }

    /// Whether the stored rounds may commit more than the replica has got.
    pub(crate) fn needs_replay(&self, first: u64, stored: Stored, applied: u64) -> bool {
        self.committed(first, Some(stored)).is_none_or(|end| end > applied)
            && !self.commits_of(first).is_some_and(|commits| commits.is_replayed)
    }

    pub(crate) fn note_replay(&mut self, first: u64, end: u64) {
        assert!(self.first != first || self.run().is_none(), "only a stopped run is replayed");
        self.commits = Some(Commits { segment: first, end, is_replayed: true });
    }

    fn commits_of(&self, first: u64) -> Option<Commits> {
        self.commits.filter(|commits| commits.segment == first)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STORED: Stored = Stored { has_seal: true, rounds_of: 70, vote: None, is_synced: true };
    const READY: Facts =
        Facts { first: 70, takes_part: true, is_frozen: false, stored: Some(STORED), now: 0 };

    /// The life after these events in the segment 70, all at time 0.
    fn after(events: &str, has_journal: bool) -> Life<()> {
        let mut life = Life::new(has_journal);
        for event in events.split_whitespace() {
            match event {
                "start" => life.start(&READY, Some(())),
                "end" => _ = life.end(),
                "freeze" => life.freeze(Some(75)),
                "thaw" => life.thaw(70),
                "fail" => life.fail(None, 0),
                "replay" => life.note_replay(70, 77),
                "close" => life.close(Some(76)),
                _ => panic!("unknown event {event}"),
            }
        }
        life
    }

    #[test]
    fn a_start_needs_a_free_member_and_a_durable_past() {
        let with = |stored| Facts { stored: Some(stored), ..READY };
        for (facts, may_start) in [
            (READY, true),
            (Facts { takes_part: false, ..READY }, false),
            (Facts { is_frozen: true, ..READY }, false),
            (with(Stored { has_seal: false, ..STORED }), false),
            (with(Stored { is_synced: false, ..STORED }), false),
            (with(Stored { is_synced: false, rounds_of: 60, ..STORED }), true),
            (with(Stored { rounds_of: 80, ..STORED }), false),
        ] {
            assert_eq!(after("", true).may_start(&facts), may_start, "{facts:?}");
        }
    }

    #[test]
    fn only_a_run_with_a_journal_restarts() {
        // With a journal or not: whether it runs, and after how many pauses it may start.
        for case @ (events, has_journal, runs, pauses) in [
            ("", false, false, Some(0)),
            ("start", true, true, None),
            ("start end", true, false, None),
            ("start freeze", false, false, None),
            ("start freeze thaw", false, true, None),
            ("start freeze thaw", true, false, Some(0)),
            ("start fail", true, false, Some(1)),
            ("start fail freeze thaw", true, false, Some(1)),
            ("start fail start fail", true, false, Some(2)),
            ("start fail thaw", false, false, None),
            ("start close", true, false, None),
        ] {
            let life = after(events, has_journal);
            let may_start = |k: &u64| life.may_start(&Facts { now: k * RESTART_PAUSE, ..READY });
            assert_eq!((life.run().is_some(), (0..99).find(may_start)), (runs, pauses), "{case:?}");

            assert!(!life.awaits(60) || events.is_empty(), "{case:?}");
            assert_eq!(life.awaits(80), !events.ends_with("close"), "{case:?}");
        }
    }

    #[test]
    fn rounds_are_replayed_once_if_they_may_commit_more_than_is_applied() {
        // The replica has applied 75 slots.
        for (events, rounds_of, committed, needs_replay) in [
            ("", 60, Some(70), false),
            ("", 70, None, true),
            ("start freeze", 70, Some(75), false),
            ("start freeze close", 70, Some(75), false),
            ("start close", 70, Some(76), true),
            ("start fail", 70, None, true),
            ("start fail replay", 70, Some(77), false),
            ("start fail replay start fail", 70, None, true),
        ] {
            let life = after(events, true);
            let stored = Stored { rounds_of, ..STORED };
            assert_eq!(life.committed(70, Some(stored)), committed, "{events}");
            assert_eq!(life.needs_replay(70, stored, 75), needs_replay, "{events}");
        }
    }

    #[test]
    #[should_panic = "a run restarts from its journal"]
    fn a_second_start_from_init_is_refused() {
        after("start fail start", false);
    }
}
