//! The files of a data directory.
//!
//! | file | is |
//! |---|---|
//! | `snapshot.7` | the state at the start of journal 7 |
//! | `journal.7`, `journal.8` .. | votes and decisions. A journal gets its name after its first write is durable |
//! | `journals.2-9` | empty. Says that the journals before 9 were begun, and that those from 2 on end in filler |
//! | `new.7`, `next.3` | a snapshot, and a journal or a copy of the state, that are not ready |
//! | `spare.2` | a large obsolete journal, kept for reuse: deleting a large file stalls the file system |
//! | `backlog.700` | slots for a replica that takes the state of this one. A start removes them |
//! | `reserve` | space that is given up when the disk is full |
//! | `diverged` | the reason why no replica may start from this directory |
//! | `disputed` | the slot at which the state has differed, until a majority shares it |
//! | `unfinished` | the [command](crate::activity::Unfinished) at which the replica hangs or has failed |
//! | `aborted` | the commands whose panics have aborted the replica |
//! | `founding` | the state with which a typed log has begun |
//! | `stopped`, `stopped.state` | a state in memory when it was last idle or closed, until a snapshot has it |
//! | `progress` | how far the last run has come, and whether it was closed |
//! | `log-clock` | the [time of the log](crate::note::clock) at a moment of this boot |
//! | `digest` | from release 0.1.6: the digest of a typed state, which a replay has to reproduce |
//! | `restoring` | empty. Says that a restore has not finished |
//! | `recovering` | the [fork](crate::cluster::Fork) of a recovery that has not finished |
//! | `lock` | keeps a second process out. A probe of the disk syncs a byte in it |

pub(super) use heardof_net::files::is_full;

use super::sizes::JOURNAL_BYTES;
use crate::journal::FILLER;
use crate::platform::environment::Environment;
use crate::platform::fs::{File, Lock, Mode};
use heardof_core::Pid;
use heardof_net::NetError;
use std::io::{self, ErrorKind, SeekFrom};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// The pause after each part of a background write. Votes wait for the same disk.
const PAUSE: Duration = Duration::from_millis(5);
pub(super) const RESERVE: &str = "reserve";
/// Enough for a new journal and a small snapshot.
const RESERVE_BYTES: u64 = 4 << 20;
pub(super) const DIVERGED: &str = "diverged";
pub(super) const RESTORING: &str = "restoring";
pub(super) const RECOVERING: &str = "recovering";
const MARKER: &str = "journals.";

/// A data directory. Background jobs have clones.
#[derive(Clone, Debug)]
pub(super) struct Files {
    pub(super) env: Environment,
    pub(super) directory: PathBuf,
    is_closed: Arc<AtomicBool>,
}

/// Appends filler and syncs it: all of it, or none.
pub(super) fn fill(file: &mut dyn File, count: u64) -> io::Result<()> {
    let before = file.seek(SeekFrom::End(0))?;
    // Small writes keep the folios of Linux's page cache small. Every sync of a vote walks the
    // whole folio that it has changed.
    let part = [FILLER; 16 << 10];
    let mut lengths =
        (0..count).step_by(part.len()).map(|at| (count - at).min(part.len() as u64) as usize);
    let filled = lengths
        .try_for_each(|length| file.write_all(&part[..length]))
        .and_then(|()| file.sync_all());
    if filled.is_err() {
        file.set_length(before)?;
    }
    filled
}

impl Files {
    pub(super) fn new(env: &Environment, directory: &Path) -> Files {
        Files { env: env.clone(), directory: directory.to_path_buf(), is_closed: Arc::default() }
    }

    pub(super) fn lock_file(&self) -> PathBuf {
        self.directory.join("lock")
    }

    /// Creates the directory if necessary, and keeps other replicas out of it.
    pub(super) fn lock(&self, process: Pid) -> Result<Lock, NetError> {
        let fail = |error| NetError::Storage { process, path: self.directory.clone(), error };
        self.env.files.create_directory(&self.directory).map_err(fail)?;
        let diverged = self.directory.join(DIVERGED);
        if let Some(why) = self.env.files.read(&diverged).map_err(fail)? {
            return Err(NetError::File {
                path: diverged,
                error: io::Error::other(String::from_utf8_lossy(&why)),
            });
        }
        let lock = self.env.files.lock(&self.lock_file()).map_err(fail)?;
        lock.ok_or_else(|| NetError::Locked { path: self.directory.clone(), process })
    }

    /// Makes every later start from this directory fail with this reason.
    pub(super) fn condemn(&self, why: &str) -> io::Result<()> {
        self.env.files.replace(&self.directory.join(DIVERGED), why.as_bytes())
    }

    /// See [`Disk::first_file`](super::Disk::first_file).
    pub(super) fn first_file(&self, is_shared: bool) -> io::Result<Option<String>> {
        let names = match self.env.files.list(&self.directory) {
            Err(error) if error.kind() == ErrorKind::NotFound => vec![],
            names => names?,
        };
        let is_of_log = |name: &str| match name.split_once('.') {
            Some(("snapshot" | "journal" | "journals" | "new" | "next" | "spare", number)) => {
                number.starts_with(char::is_numeric)
            }
            _ => [RESERVE, DIVERGED, RECOVERING, "addresses"].contains(&name),
        };
        Ok(names
            .into_iter()
            .filter(|name| {
                if is_shared {
                    is_of_log(name)
                } else {
                    !["lock", "lost+found", RESTORING, "log-clock"].contains(&name.as_str())
                }
            })
            .min())
    }

    /// Makes the next step of each background job fail.
    pub(super) fn close(&self) {
        self.is_closed.store(true, Ordering::Relaxed);
    }

    pub(super) fn path(&self, name: &str, number: u64) -> PathBuf {
        self.directory.join(format!("{name}.{number}"))
    }

    pub(super) fn open(&self, path: &Path, mode: Mode) -> io::Result<Box<dyn File>> {
        self.env.files.open(path, mode)
    }

    /// The numbers of the files with this name, in order.
    pub(super) fn numbers(&self, name: &str) -> io::Result<Vec<u64>> {
        let names = self.env.files.list(&self.directory)?;
        let mut found: Vec<u64> = names
            .iter()
            .filter_map(|found| found.strip_prefix(name)?.strip_prefix('.')?.parse().ok())
            .collect();
        found.sort_unstable();
        Ok(found)
    }

    /// The range in the name of the marker file. Directories of earlier releases have none.
    pub(super) fn marker(&self) -> io::Result<Option<Range<u64>>> {
        let parse = |name: &String| {
            let (start, end) = name.strip_prefix(MARKER)?.split_once('-')?;
            Some(start.parse().ok()?..end.parse().ok()?)
        };
        Ok(self
            .env
            .files
            .list(&self.directory)?
            .iter()
            .filter_map(parse)
            .max_by_key(|range: &Range<u64>| range.end))
    }

    /// Changes the marker durably. Renaming an empty file needs no space.
    pub(super) fn set_marker(&self, journals: &Range<u64>) -> io::Result<()> {
        let path = |journals: &Range<u64>| {
            self.directory.join(format!("{MARKER}{}-{}", journals.start, journals.end))
        };
        match self.marker()? {
            Some(old) => self.env.files.rename(&path(&old), &path(journals))?,
            None => self.open(&path(journals), Mode::Create)?.sync_all()?,
        }
        self.env.files.sync_directory(&self.directory)
    }

    /// Renames a file durably.
    pub(super) fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.env.files.rename(from, to)?;
        self.env.files.sync_directory(&self.directory)
    }

    /// Removes a file that nothing reads. If that fails, it only takes space.
    pub(super) fn discard(&self, path: &Path) {
        let _ = self.env.files.remove(path);
    }

    /// The same for all files with this name and a number below `end`.
    pub(super) fn discard_all(&self, name: &str, end: u64) {
        let numbers = self.numbers(name).unwrap_or_default();
        numbers
            .into_iter()
            .filter(|number| *number < end)
            .for_each(|number| self.discard(&self.path(name, number)));
    }

    /// Creates the reserve if it is missing and there is space for it.
    pub(super) fn create_reserve(&self) -> io::Result<()> {
        let (path, length) = (self.directory.join(RESERVE), self.env.scaled(RESERVE_BYTES));
        if self
            .open(&path, Mode::Read)
            .and_then(|file| file.length())
            .is_ok_and(|found| found == length)
        {
            return Ok(());
        }
        self.open(&path, Mode::Create).and_then(|mut file| fill(&mut *file, length)).or_else(
            |error| {
                self.discard(&path);
                if is_full(&error) { Ok(()) } else { Err(error) }
            },
        )
    }

    /// One step of a background job: writes, syncs, and leaves the disk to the votes for a moment.
    pub(super) fn write_slowly(&self, file: &mut dyn File, bytes: &[u8]) -> io::Result<()> {
        if self.is_closed.load(Ordering::Relaxed) {
            return Err(io::Error::other("the data directory is closed"));
        }
        file.write_all(bytes)?;
        file.sync_data()?;
        self.env.system.pause(PAUSE);
        Ok(())
    }

    /// Removes what the snapshot with this number replaces. Up to `max_spares` journals of the
    /// full size are kept for reuse.
    pub(super) fn remove_obsolete(&self, snapshot: u64, max_spares: u64) -> io::Result<()> {
        let mut spares = self.numbers("spare")?.len() as u64;
        for name in ["journal", "snapshot"] {
            for old in self.numbers(name)?.into_iter().filter(|old| *old < snapshot) {
                if name == "journal" && spares < max_spares && self.has_full_size(old)? {
                    spares += 1;
                    self.env.files.rename(&self.path(name, old), &self.path("spare", old))?;
                } else {
                    self.remove_slowly(&self.path(name, old))?;
                }
            }
        }
        Ok(())
    }

    fn has_full_size(&self, journal: u64) -> io::Result<bool> {
        let length = self.open(&self.path("journal", journal), Mode::Read)?.length()?;
        Ok(length >= self.env.scaled(JOURNAL_BYTES))
    }

    /// Frees a file in parts: gigabytes at once would hold up the syncs of votes.
    fn remove_slowly(&self, path: &Path) -> io::Result<()> {
        let (mut file, step) = (self.open(path, Mode::Write)?, self.env.scaled(JOURNAL_BYTES));
        for parts in (1..file.length()? / step).rev() {
            file.set_length(parts * step)?;
            self.write_slowly(&mut *file, &[])?;
        }
        self.env.files.remove(path)
    }
}
