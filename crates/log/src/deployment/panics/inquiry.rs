//! When a command that has panicked may be left out: only if nobody can have answered it.
//!
//! A *run* is a replica from its start to its end, and may have any program. It answers only its own
//! commands. So the log shows who may have given an answer that depends on a command X:
//!
//! ```text
//!   .. X of a │ Y of b │ Doubt of c │ Z of d │ Doubt of a │ Doubt of b │ Void ..
//!      └── suspects ───┘└── every run holds its answers back until the verdict ──┘
//! ```
//!
//! A `Doubt` says that its run has given no such answer, and clears that run. X is void only when
//! all suspects are cleared. Reads leave no trace in the log, so the verdict also waits for a
//! majority, and gives the other replicas time to object.
//!
//! A command that panics in the reference program needs no suspect's word, as
//! `testdata/models/programs.rs` proves. So the suspects matter only to a program that replays the
//! commands of another one.
//!
//! `testdata/models/verdicts.rs` is the proved model of these rules; change it with them. A test
//! compiles this file alone, and compares it with that model.

use std::collections::{BTreeMap, BTreeSet};

/// These count in milliseconds from when the log has the own `Doubt`. So long may a replica that is
/// no suspect take to object.
const OBJECTION_TIMEOUT: u64 = 2000;
/// A suspect is taken for gone if all members have spoken, and later in any case.
const SUSPECT_TIMEOUT: u64 = 4000;
const SILENT_MEMBER_TIMEOUT: u64 = 30_000;

/// What a run says about a command. The first `Void` or `Executed` in the log counts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Verdict {
    Doubt,
    Void,
    Executed,
    /// Clears this run: a panic has aborted it at the same replica.
    Vouch(u64),
}

/// What has become of a command in this run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Finding {
    /// It was not executed, and no answer of these other runs depends on it.
    Panicked { innocent: BTreeSet<u64> },
    /// It was not executed, and no answer at all depends on it: it has panicked in the reference
    /// program, or an operator or an earlier release vouches for all suspects.
    Unanswered,
    /// It was executed, and a client may have seen that.
    Final,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Facts {
    /// This run.
    pub(crate) own: u64,
    /// In milliseconds.
    pub(crate) now: u64,
    pub(crate) members: usize,
    /// How many members and learners answer heartbeats and have a state, with this replica.
    pub(crate) answering: usize,
}

/// Nobody can tell whether this command was answered, so the replica has to stop.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Undecidable<C>(pub(crate) C);

/// The commands without a verdict that have panicked here or elsewhere.
pub(crate) struct Inquiries<C> {
    /// By the order in which they were opened.
    open: BTreeMap<u64, Inquiry<C>>,
    positions: BTreeMap<C, u64>,
    opened: u64,
    /// For each run, how many inquiries were opened before its last command.
    last_commands: BTreeMap<u64, u64>,
}

struct Inquiry<C> {
    command: C,
    finding: Finding,
    /// The runs that are not cleared; `None` before the first `Doubt`.
    suspects: Option<BTreeSet<u64>>,
    doubters: BTreeSet<u64>,
    stage: Stage,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    New,
    Doubted,
    /// The log has had the own `Doubt` since this time.
    Heard(u64),
    Judged,
}

impl<C> Default for Inquiries<C> {
    fn default() -> Self {
        Inquiries {
            open: BTreeMap::new(),
            positions: BTreeMap::new(),
            opened: 0,
            last_commands: BTreeMap::new(),
        }
    }
}

impl<C: Copy + Ord> Inquiries<C> {
    /// Otherwise the run holds its answers back.
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    pub(crate) fn contains(&self, command: C) -> bool {
        self.positions.contains_key(&command)
    }

    /// How many inquiries there have been.
    pub(crate) fn opened(&self) -> u64 {
        self.opened
    }

    /// How many of the first ones are all closed.
    pub(crate) fn closed(&self) -> u64 {
        self.open.keys().next().copied().unwrap_or(self.opened)
    }

    /// The command has panicked here, or the log has the first `Doubt` of one that has not.
    pub(crate) fn open(&mut self, command: C, finding: Finding) {
        self.close(command);
        let doubters = BTreeSet::new();
        let inquiry = Inquiry { command, finding, suspects: None, doubters, stage: Stage::New };
        self.open.insert(self.opened, inquiry);
        self.positions.insert(command, self.opened);
        self.opened += 1;
    }

    /// Replaces the finding, before the first `Doubt`.
    pub(crate) fn revise(&mut self, command: C, finding: Finding) {
        let inquiry = self.positions.get(&command).and_then(|at| self.open.get_mut(at));
        if let Some(inquiry) = inquiry {
            inquiry.finding = finding;
        }
    }

    /// The log has a verdict.
    pub(crate) fn close(&mut self, command: C) {
        if let Some(position) = self.positions.remove(&command) {
            self.open.remove(&position);
        }
        if self.is_empty() {
            self.last_commands.clear();
        }
    }

    pub(crate) fn commands(&self) -> impl Iterator<Item = C> {
        self.open.values().map(|inquiry| inquiry.command)
    }

    /// Those that a run may have answered, for all that this one knows.
    pub(crate) fn with_suspects(&self) -> impl Iterator<Item = C> {
        let has_suspects = |(position, inquiry): &(&u64, &Inquiry<C>)| match &inquiry.finding {
            Finding::Panicked { innocent } => {
                let suspects = inquiry.suspects.clone();
                let suspects =
                    suspects.unwrap_or_else(|| runs_since(&self.last_commands, **position));
                !suspects.is_subset(innocent)
            }
            Finding::Unanswered => false,
            Finding::Final => true,
        };
        self.open.iter().filter(has_suspects).map(|(_, inquiry)| inquiry.command)
    }

    /// The log has a command of this run. That includes one that has just panicked.
    pub(crate) fn note_command(&mut self, run: u64) {
        self.last_commands.insert(run, self.opened);
    }

    /// The log has a `Doubt` of this run.
    pub(crate) fn note_doubt(&mut self, command: C, run: u64) {
        let Some(position) = self.positions.get(&command) else { return };
        let inquiry = self.open.get_mut(position).expect("each position has an inquiry");

        let runs = || runs_since(&self.last_commands, *position);
        inquiry.suspects.get_or_insert_with(runs).remove(&run);
        inquiry.doubters.insert(run);
    }

    /// The log has a `Vouch` for this run. It follows a `Doubt`.
    pub(crate) fn note_vouch(&mut self, command: C, run: u64) {
        let inquiry = self.positions.get(&command).and_then(|at| self.open.get_mut(at));
        if let Some(suspects) = inquiry.and_then(|inquiry| inquiry.suspects.as_mut()) {
            suspects.remove(&run);
        }
    }

    /// What this run has to add to the log now. It says each thing once.
    pub(crate) fn review(&mut self, facts: Facts) -> Result<Vec<(Verdict, C)>, Undecidable<C>> {
        let mut verdicts = vec![];
        let mut is_first = true;
        for inquiry in self.open.values_mut() {
            let command = inquiry.command;
            inquiry.review(facts, is_first, &mut |verdict| verdicts.push((verdict, command)))?;

            // A later command may have panicked only because this one has.
            is_first &= inquiry.stage == Stage::Judged;
        }
        Ok(verdicts)
    }
}

/// The runs with a command since the inquiry at this position was opened.
fn runs_since(last_commands: &BTreeMap<u64, u64>, position: u64) -> BTreeSet<u64> {
    last_commands.iter().filter(|(_, opened)| **opened > position).map(|(run, _)| *run).collect()
}

impl<C: Copy> Inquiry<C> {
    fn review(
        &mut self,
        facts: Facts,
        is_first: bool,
        say: &mut dyn FnMut(Verdict),
    ) -> Result<(), Undecidable<C>> {
        if self.stage == Stage::New && self.finding == Finding::Final {
            say(Verdict::Executed);
            self.stage = Stage::Judged;
        } else if self.stage == Stage::New {
            say(Verdict::Doubt);
            self.stage = Stage::Doubted;
        }
        if self.stage == Stage::Doubted && self.doubters.contains(&facts.own) {
            self.stage = Stage::Heard(facts.now);
        }
        let (Stage::Heard(since), Some(suspects)) = (self.stage, &mut self.suspects) else {
            return Ok(());
        };
        let waited = facts.now.saturating_sub(since);

        match &self.finding {
            Finding::Panicked { innocent } => {
                let cleared = suspects.extract_if(.., |run| innocent.contains(run));
                cleared.for_each(|run| say(Verdict::Vouch(run)));
            }
            Finding::Unanswered => suspects.clear(),
            Finding::Final => return Ok(()),
        }

        let doubters = self.doubters.len();
        if !suspects.is_empty() {
            let is_complete = doubters >= facts.members;
            let timeout = if is_complete { SUSPECT_TIMEOUT } else { SILENT_MEMBER_TIMEOUT };
            return if waited < timeout { Ok(()) } else { Err(Undecidable(self.command)) };
        }

        let is_unopposed = doubters >= facts.answering || waited >= OBJECTION_TIMEOUT;
        if is_first && is_unopposed && 2 * doubters > facts.members {
            say(Verdict::Void);
            self.stage = Stage::Judged;
        }
        Ok(())
    }
}
