//! The commands whose panics have aborted this replica. A later run does not execute them, and goes
//! on as if it had caught the panic: the log gives its [verdict](super::panics). That run also
//! vouches for the aborted one.
//!
//! The file `unfinished` names the last command. It moves to the file `aborted` before the replica
//! goes on, because another abort may come before the verdict is durable:
//!
//! ```text
//!   aborted 2 CHECKSUM
//!   INDEX RUN RUN..        the run that has aborted, and others that have not executed the command
//!   retry INDEX RUN RUN..  the same, and the next run is to try the command
//! ```
//!
//! Format 1 has only the indices. Here `-` stands for its unknown run.

use super::panics::Finding;
use crate::activity::{Cause, PanicHook, Unfinished};
use crate::note::Note;
use crate::platform::fs::FileSystem;
use crate::state::command::CommandId;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::sync::Arc;

const NAME: &str = "aborted";
const RETRY: &str = "retry ";
const FORMATS: [u8; 2] = [2, 1];
/// The file keeps the last so many. Each has cost a restart, so earlier ones have their verdicts.
const MAX_COMMANDS: usize = 4096;
/// Only the first runs after an abort can have commands before the first `Doubt`.
const MAX_LATER_RUNS: usize = 64;

pub(crate) struct Aborted {
    note: Note,
    /// By index.
    commands: BTreeMap<u64, Abort>,
    /// The incarnation of this run.
    run: u64,
    pub(crate) hook: Arc<PanicHook>,
}

#[derive(Default)]
struct Abort {
    run: Option<u64>,
    later_runs: Vec<u64>,
    /// The id of the command, once this run has met it.
    id: Option<CommandId>,
    plan: Plan,
}

#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Plan {
    #[default]
    LeaveOut,
    /// The next program may be able to execute it.
    Retry,
    /// This run executes it.
    Retried,
}

impl Aborted {
    /// Reads the records of earlier runs. A damaged index could name a command that was
    /// acknowledged, so an unreadable file names none.
    pub(crate) fn open(
        files: Arc<dyn FileSystem>,
        directory: &Path,
        run: u64,
        hook: Arc<PanicHook>,
    ) -> Aborted {
        let last = Unfinished::read_cause(&*files, directory).ok().flatten();
        let note = Note::new(files, directory, NAME);
        let body = FORMATS.into_iter().find_map(|format| note.read(format).ok().flatten());

        let mut commands = body.and_then(|body| parse(&body)).unwrap_or_default();
        if let Some((position, Cause::Panic { run })) = last {
            let abort = commands.entry(position.index).or_default();
            let earlier = std::mem::replace(&mut abort.run, run);
            abort.later_runs.extend(earlier.filter(|_| earlier != run));
        }
        Aborted { note, commands, run, hook }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.commands.is_empty()
    }

    /// Whether this run is to leave the command out. Then the file `unfinished` may be removed.
    pub(crate) fn meet(&mut self, index: u64, id: CommandId) -> io::Result<bool> {
        let Some(abort) = self.commands.get_mut(&index) else { return Ok(false) };
        abort.id = Some(id);
        if abort.plan == Plan::Retry {
            // If it aborts again, the next run leaves it out.
            abort.plan = Plan::Retried;
            return self.save().map(|()| false);
        }

        if abort.later_runs.len() < MAX_LATER_RUNS {
            abort.later_runs.push(self.run);
            self.save()?;
        }
        Ok(true)
    }

    /// The run that the command with this index has aborted.
    pub(crate) fn victim(&self, index: u64) -> Option<u64> {
        self.commands.get(&index)?.run
    }

    /// What the records say about a command that this run has not executed.
    pub(crate) fn finding(&self, index: u64) -> Finding {
        let own = self.commands.get(&index);
        // Release 0.1.5 would have left the command out.
        if own.is_some_and(|abort| abort.run.is_none()) {
            return Finding::Unanswered;
        }

        // A run that has aborted at an earlier command has not reached this one.
        let ended = self.commands.range(..=index).filter_map(|(_, abort)| abort.run);
        let later = own.iter().flat_map(|abort| abort.later_runs.iter().copied());
        Finding::Panicked { innocent: ended.chain(later).collect() }
    }

    /// This run stops, because the command may count. So the next one has to try it.
    pub(crate) fn retry(&mut self, ids: &BTreeSet<CommandId>) -> io::Result<()> {
        let is_open = |abort: &&mut Abort| abort.id.is_some_and(|id| ids.contains(&id));
        let open = self.commands.values_mut().filter(is_open);
        if open.map(|abort| abort.plan = Plan::Retry).count() > 0 { self.save() } else { Ok(()) }
    }

    /// Forgets a command that this run has tried and outlived.
    pub(crate) fn end_retry(&mut self, index: u64) -> io::Result<()> {
        if self.commands.get(&index).is_none_or(|abort| abort.plan != Plan::Retried) {
            return Ok(());
        }

        self.commands.remove(&index);
        self.save()
    }

    fn save(&self) -> io::Result<()> {
        let line = |(index, abort): (&u64, &Abort)| {
            let run = abort.run.map_or("-".into(), |run| run.to_string());
            let later = String::from_iter(abort.later_runs.iter().map(|run| format!(" {run}")));
            let retry = if abort.plan == Plan::Retry { RETRY } else { "" };
            format!("{retry}{index} {run}{later}\n")
        };
        let lines = String::from_iter(self.commands.iter().rev().take(MAX_COMMANDS).map(line));
        self.note.write(FORMATS[0], lines.as_bytes())
    }
}

fn parse(body: &[u8]) -> Option<BTreeMap<u64, Abort>> {
    let entry = |line: &str| {
        let plan = if line.starts_with(RETRY) { Plan::Retry } else { Plan::LeaveOut };
        let mut words = line.trim_start_matches(RETRY).split(' ');
        let index = words.next()?.parse().ok()?;
        let run = words.next().and_then(|run| run.parse().ok());
        let later_runs = words.map(|run| run.parse().ok()).collect::<Option<_>>()?;
        Some((index, Abort { run, later_runs, id: None, plan }))
    };
    str::from_utf8(body).ok()?.lines().map(entry).collect()
}
