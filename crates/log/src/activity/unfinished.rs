//! The file `unfinished` of a data directory. It names the command at which the replica hangs or
//! has failed, and is the evidence on which a recovery may skip that command:
//!
//! ```text
//!   unfinished 1
//!   slot 12
//!   index 49154
//! ```
//!
//! Format 2 is the same for a command of a state in memory that has panicked. Format 3 adds the line
//! `run INCARNATION`.
//!
//! If the replica finishes the command after all, also in a later run, it removes the file before
//! it answers.

use crate::platform::environment::lock;
use crate::platform::fs::{FileSystem, parent};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

const NAME: &str = "unfinished";
/// The formats.
const STUCK: &str = "1";
const PANICKED: &str = "2";
const PANICKED_IN_RUN: &str = "3";
/// Greater than every index.
const NO_INDEX: u64 = u64::MAX;

/// Where a command is in the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Position {
    pub(crate) slot: u64,
    pub(crate) index: u64,
}

/// Why a command is unfinished.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Cause {
    Stuck,
    /// The process has ended in its panic. Release 0.1.5 does not name the run.
    Panic {
        run: Option<u64>,
    },
}

pub(crate) struct Unfinished {
    /// The index that the file has, or is about to get.
    index: AtomicU64,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// `None` without a data directory.
    file: Option<(Arc<dyn FileSystem>, PathBuf)>,
    access: Access,
}

#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Access {
    /// The replica replays its journals. An earlier run may have finished those commands.
    #[default]
    Remove,
    RecordAndRemove,
    /// The replica has failed, or a recovery relies on the file.
    Preserve,
}

impl Default for Unfinished {
    fn default() -> Unfinished {
        Unfinished { index: NO_INDEX.into(), state: Mutex::default() }
    }
}

impl Unfinished {
    /// What a directory records. A damaged file records nothing, so it allows no skip.
    pub(crate) fn read(files: &dyn FileSystem, directory: &Path) -> io::Result<Option<Position>> {
        Ok(Unfinished::read_cause(files, directory)?.map(|(position, _)| position))
    }

    /// The same with the cause.
    pub(crate) fn read_cause(
        files: &dyn FileSystem,
        directory: &Path,
    ) -> io::Result<Option<(Position, Cause)>> {
        let bytes = files.read(&directory.join(NAME))?.unwrap_or_default();
        Ok(parse(&String::from_utf8_lossy(&bytes)))
    }

    /// Takes over the file of an earlier run, before any command is executed.
    pub(crate) fn open(&self, files: Arc<dyn FileSystem>, directory: &Path) {
        let index = match Unfinished::read(&*files, directory) {
            Ok(stored) => stored.map_or(NO_INDEX, |stored| stored.index),
            // It may name any command, so the first one removes it.
            Err(_) => 0,
        };
        lock(&self.state).file = Some((files, directory.join(NAME)));
        self.index.store(index, Ordering::SeqCst);
    }

    /// Whether the file has the command with this index.
    pub(crate) fn names(&self, index: u64) -> bool {
        self.index.load(Ordering::Relaxed) == index
    }

    /// The following commands are not in the journals.
    pub(crate) fn end_replay(&self) {
        let mut state = lock(&self.state);
        if state.access == Access::Remove {
            state.access = Access::RecordAndRemove;
        }
    }

    /// Leaves the file as it is from now on.
    pub(crate) fn preserve(&self) {
        lock(&self.state).access = Access::Preserve;
    }

    /// Records a command, unless `is_running` finds that it has just returned.
    pub(crate) fn record(
        &self,
        position: Position,
        is_running: &dyn Fn() -> bool,
    ) -> io::Result<()> {
        self.write(None, position, is_running)
    }

    /// Records the command that is panicking on this thread.
    pub(super) fn record_panic(&self, position: Position, run: u64) -> io::Result<()> {
        self.write(Some(run), position, &|| true)
    }

    fn write(
        &self,
        panicked_run: Option<u64>,
        Position { slot, index }: Position,
        is_running: &dyn Fn() -> bool,
    ) -> io::Result<()> {
        let state = lock(&self.state);
        let State { file: Some((files, path)), access: Access::RecordAndRemove } = &*state else {
            return Ok(());
        };
        // If an earlier run has reached a later command, it has finished this one.
        let stored = self.index.load(Ordering::SeqCst);
        if stored != NO_INDEX && stored > index {
            return Ok(());
        }

        // From here on, the end of the command waits for the lock and removes the file.
        self.index.store(index, Ordering::SeqCst);
        if !is_running() {
            return Ok(());
        }

        let position = format!("slot {slot}\nindex {index}");
        let text = match panicked_run {
            Some(run) => format!("{NAME} {PANICKED_IN_RUN}\n{position}\nrun {run}\n"),
            None => format!("{NAME} {STUCK}\n{position}\n"),
        };
        files.replace(path, text.as_bytes())
    }

    /// The command with this index has returned.
    #[inline]
    pub(crate) fn finish(&self, index: u64) -> io::Result<()> {
        if index < self.index.load(Ordering::Relaxed) { Ok(()) } else { self.remove(index) }
    }

    #[cold]
    fn remove(&self, index: u64) -> io::Result<()> {
        let state = lock(&self.state);
        let Some((files, path)) = &state.file else { return Ok(()) };
        if state.access == Access::Preserve || index < self.index.load(Ordering::SeqCst) {
            return Ok(());
        }

        match files.remove(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            removed => removed.and_then(|()| files.sync_directory(parent(path)))?,
        }
        self.index.store(NO_INDEX, Ordering::SeqCst);
        Ok(())
    }
}

fn parse(text: &str) -> Option<(Position, Cause)> {
    let words = Vec::from_iter(text.split_whitespace());
    let [NAME, format, "slot", slot, "index", index, ref more @ ..] = words[..] else {
        return None;
    };

    let cause = match (format, more) {
        (STUCK, []) => Cause::Stuck,
        (PANICKED, []) => Cause::Panic { run: None },
        (PANICKED_IN_RUN, ["run", run]) => Cause::Panic { run: Some(run.parse().ok()?) },
        _ => return None,
    };
    Some((Position { slot: slot.parse().ok()?, index: index.parse().ok()? }, cause))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::platform::fs::OsFiles;

    #[test]
    fn the_file_names_only_a_command_that_no_run_has_finished() {
        for (steps, expected) in [
            ("replayed, hang 7", Some(7)),
            ("hang 7", None),
            ("replayed, returned 7", None),
            ("replayed, hang 7, finish 7", None),
            ("replayed, hang 7, preserve, finish 8", Some(7)),
            ("replayed, hang 7, restart, finish 6", Some(7)),
            ("replayed, hang 7, restart, finish 7", None),
            ("replayed, hang 7, restart, replayed, hang 6, finish 6", Some(7)),
            ("replayed, hang 7, finish 7, hang 9", Some(9)),
        ] {
            let directory = tempfile::tempdir().unwrap();
            let open = || {
                let unfinished = Unfinished::default();
                unfinished.open(Arc::new(OsFiles), directory.path());
                unfinished
            };

            let mut unfinished = open();
            for step in steps.split(", ") {
                let (verb, index) = step.split_once(' ').unwrap_or((step, "0"));
                let position = Position { slot: 0, index: index.parse().unwrap() };
                match verb {
                    "replayed" => unfinished.end_replay(),
                    "preserve" => unfinished.preserve(),
                    "restart" => unfinished = open(),
                    "finish" => unfinished.finish(position.index).unwrap(),
                    _ => unfinished.record(position, &|| verb == "hang").unwrap(),
                }
            }
            let found = Unfinished::read(&OsFiles, directory.path()).unwrap();
            assert_eq!(found.map(|found| found.index), expected, "{steps}");
        }
    }
}
