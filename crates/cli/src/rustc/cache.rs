//! Keeps what was built, such as `~/.cache/heardof/compiled/programs/DIGEST/out/harness`.
//!
//! One process at a time builds a slot, under a file lock. The last step writes a stamp with all
//! inputs and the sizes of all outputs. So a slot that is half built, is truncated, or has other
//! inputs with the same digest is built again.

use super::error::Error;
use crate::deadline::Deadline;
use heardof_core::value::digest_bytes;
use heardof_prove::solver::cache_directory;
use std::cmp::Reverse;
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

const LOCK: &str = "lock";
const STAMP: &str = "stamp";

/// A directory of slots.
pub(crate) struct Shelf {
    pub name: &'static str,
    /// Beyond this number, a build removes the slots that were used longest ago.
    pub max_slots: usize,
}

/// The directory for one set of inputs. It is locked as long as this value exists.
pub(crate) struct Slot {
    shelf: &'static Shelf,
    directory: PathBuf,
    inputs: Vec<u8>,
    _lock: File,
}

impl Shelf {
    /// Calls `waiting` once if another process holds the slot.
    pub(crate) fn lock(
        &'static self,
        inputs: Vec<u8>,
        deadline: Deadline,
        waiting: &dyn Fn(),
    ) -> Result<Slot, Error> {
        let root = cache_directory().ok_or(Error::NoCache)?.join("compiled");
        let directory = root.join(self.name).join(format!("{:016x}", digest_bytes(&inputs)));
        fs::create_dir_all(&directory).map_err(Error::at(&directory))?;

        // The time of this file is that of the last use.
        let lock = File::create(directory.join(LOCK)).map_err(Error::at(&directory))?;
        let mut waiting = Some(waiting);
        loop {
            match lock.try_lock() {
                Ok(()) => return Ok(Slot { shelf: self, directory, inputs, _lock: lock }),
                Err(TryLockError::Error(error)) => return Err(Error::Io(directory, error)),
                Err(TryLockError::WouldBlock) if !deadline.pause() => return Err(Error::TimedOut),
                Err(TryLockError::WouldBlock) if directory.join(STAMP).exists() => {}
                Err(TryLockError::WouldBlock) => waiting.take().iter().for_each(|notify| notify()),
            }
        }
    }
}

impl Slot {
    /// The directory of the results.
    pub(crate) fn output(&self) -> PathBuf {
        self.directory.join("out")
    }

    /// The directory of the build. It lasts until [`Slot::commit`].
    pub(crate) fn scratch(&self) -> PathBuf {
        self.directory.join("build")
    }

    pub(crate) fn is_built(&self) -> bool {
        matches!((fs::read(self.directory.join(STAMP)), self.stamp()), (Ok(old), Ok(new)) if old == new)
    }

    /// Moves the results of a build to the output.
    pub(crate) fn commit(&self, results: &[PathBuf]) -> Result<(), Error> {
        let commit = || {
            fs::create_dir_all(self.output())?;
            for result in results {
                File::options().write(true).open(result)?.sync_all()?;
                fs::rename(result, self.output().join(result.file_name().unwrap_or_default()))?;
            }
            fs::write(self.directory.join(STAMP), self.stamp()?)
        };
        commit().map_err(Error::at(&self.directory))?;

        // What cannot be removed only takes space.
        let _ = fs::remove_dir_all(self.scratch());
        let _ = self.evict_others();
        Ok(())
    }

    fn stamp(&self) -> io::Result<Vec<u8>> {
        let mut sizes = vec![];
        for entry in fs::read_dir(self.output())? {
            let entry = entry?;
            sizes.push(format!("{} {}\n", entry.file_name().display(), entry.metadata()?.len()));
        }
        sizes.sort();
        Ok([sizes.concat().as_bytes(), &self.inputs].concat())
    }

    fn evict_others(&self) -> io::Result<()> {
        let mut slots = vec![];
        for entry in fs::read_dir(self.directory.with_file_name(""))? {
            let slot = entry?.path();
            if let Ok(used) = fs::metadata(slot.join(LOCK)).and_then(|lock| lock.modified()) {
                slots.push((Reverse(used), slot));
            }
        }
        slots.sort();

        for (_, slot) in slots.iter().skip(self.shelf.max_slots) {
            let lock = File::open(slot.join(LOCK))?;
            if lock.try_lock().is_ok() {
                fs::remove_dir_all(slot)?;
            }
        }
        Ok(())
    }
}

/// Writes a file and its directories. An unchanged file keeps its time, so Cargo can resume a build.
pub(crate) fn write(path: &Path, content: &[u8]) -> Result<(), Error> {
    if fs::read(path).is_ok_and(|old| old == content) {
        return Ok(());
    }
    let created = path.parent().map_or(Ok(()), fs::create_dir_all);
    created.and_then(|()| fs::write(path, content)).map_err(Error::at(path))
}
