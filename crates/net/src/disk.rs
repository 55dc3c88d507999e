//! The log of a process in a file: `p0.log` in a folder, and beside it `p0.lock`, which a running
//! process holds.
//!
//! The records of one turn of the loop form one batch: one write and one sync, after which the
//! waiting instances continue. If the disk is full, the batch is retried and its instances keep
//! waiting. After any other write or sync error the content of the file is unknown, so the process
//! stops. On restart it recovers as after a crash.
//!
//! The file grows with every round. It is compacted at the start, and when it has grown to several
//! times its compacted length: a new file is written, synced and renamed over the old one. If there
//! is no space for that, the old file stays in use. A journal that has only gained keys has nothing
//! to drop, and is left alone.

mod edition;
mod filled;
mod mark;

pub(crate) use edition::Edition;

use crate::files::{create_directory, is_full, owner_only, parent_directory, sync_directory};
use crate::{FileLock, NetError};
use filled::Filled;
use heardof_core::Pid;
use heardof_node::InstanceId;
use heardof_node::storage::{self, Entry, Log, NODE_KEY, Owner, Refusal};
use mark::Mark;
use std::collections::BTreeMap;
use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// How long a full disk is left alone before the next try.
pub const FULL: Duration = Duration::from_millis(100);

/// A log of fewer bytes is not written anew.
pub const SMALL: u64 = 16 * 1024 * 1024;

/// A log is written anew when it is so many times as long as it was when it was new.
pub const GROWTH: u64 = 4;

/// A compacted log is written in batches of about so many bytes.
const BATCH: usize = 64 * 1024 * 1024;

/// What a log is written to.
pub(crate) trait Medium {
    /// Appends all of it, or fails.
    fn append(&mut self, bytes: &[u8]) -> io::Result<()>;
    /// Returns when everything appended is durable.
    fn sync(&mut self) -> io::Result<()>;
    /// Cuts off what is behind this length.
    fn cut(&mut self, length: u64) -> io::Result<()>;
}

impl Medium for File {
    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.write_all(bytes)
    }
    fn sync(&mut self) -> io::Result<()> {
        self.sync_data()
    }
    fn cut(&mut self, length: u64) -> io::Result<()> {
        self.set_len(length)
    }
}

/// The disk of a process.
pub(crate) struct Disk {
    process: Pid,
    path: PathBuf,
    /// Locked while the process runs. The log itself cannot be the lock: compaction replaces it,
    /// and a process that had just opened the old file would find it unlocked.
    _lock: FileLock,
    pub(crate) medium: Box<dyn Medium>,
    log: Log,
    length: u64,
    /// How long it is when it is written anew.
    anew_at: u64,
    keys: Keys,
    mark: Option<Mark>,
    /// The next value of the mark. The next commit writes it, so that it delays no frame.
    due_mark: Option<u64>,
    /// The instances and rounds that wait for the batch being filled.
    waits: Vec<(InstanceId, u64)>,
    /// A batch that did not fit on the disk, with its waiting instances and the time of the retry.
    stuck: Option<Stuck>,
    /// How often it was full.
    pub(crate) full: u64,
}

/// Whether a log that has lost whole batches at its end is noticed. That takes one more file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Truncation {
    Unnoticed,
    Refused,
}

/// Whether compaction can shorten the log.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Keys {
    /// No entry has replaced another. This is the highest key.
    Distinct(Option<InstanceId>),
    Replaced,
}

impl Keys {
    fn of(entries: &BTreeMap<InstanceId, Entry>) -> Keys {
        Keys::Distinct(entries.range(..NODE_KEY).next_back().map(|(key, _)| *key))
    }
}

struct Stuck {
    batch: Vec<u8>,
    waits: Vec<(InstanceId, u64)>,
    again: Instant,
}

/// A disk, and what was on it.
pub(crate) struct Opened {
    pub(crate) disk: Disk,
    pub(crate) entries: BTreeMap<InstanceId, Entry>,
}

fn failed(process: Pid, path: &Path) -> impl Fn(io::Error) -> NetError {
    move |error| NetError::Storage { process, path: path.to_path_buf(), error }
}

impl Disk {
    /// Opens the log of a process in this folder, or begins one.
    ///
    /// # Errors
    /// If it cannot be read or written, another process uses it, or it cannot be trusted: then the
    /// process must not take part.
    pub(crate) fn open(
        folder: &Path,
        owner: &Owner,
        truncation: Truncation,
    ) -> Result<Opened, NetError> {
        let process = owner.process;
        let [path, lock] =
            ["log", "lock"].map(|extension| folder.join(format!("{process}.{extension}")));
        create_directory(folder, sync_directory).map_err(failed(process, folder))?;
        let Some(held) = FileLock::acquire(&lock).map_err(failed(process, &lock))? else {
            return Err(NetError::Locked { path, process });
        };
        let fail = failed(process, &path);
        let bytes = match std::fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => vec![],
            read => read.map_err(&fail)?,
        };
        let found = storage::recover(owner, &bytes)
            .map_err(|refusal| NetError::Refused { path: path.clone(), refusal })?;
        let (mut mark, bound) = (truncation == Truncation::Refused)
            .then(|| Mark::open(&path))
            .transpose()
            .map_err(&fail)?
            .unzip();
        if Some(found.whole as u64) < bound {
            let refusal =
                Refusal::Damaged { at: found.whole, why: "the log ends here, but has been longer" };
            return Err(NetError::Refused { path: path.clone(), refusal });
        }
        mark.iter_mut().try_for_each(Mark::clear).map_err(&fail)?;
        let anew = written_anew(&path, owner, &found.entries).map_err(&fail)?;
        let full = u64::from(anew.is_none());
        let (file, log, length) = match anew {
            Some(anew) => anew,
            None if found.whole == 0 => return Err(fail(ErrorKind::StorageFull.into())),
            None => {
                let file = OpenOptions::new().append(true).open(&path).map_err(&fail)?;
                file.set_len(found.whole as u64).map_err(&fail)?;
                // The process may have been killed between its last write and the sync.
                file.sync_data().map_err(&fail)?;
                (file, found.log, found.whole as u64)
            }
        };
        let medium = medium(file, &path, mark.is_some()).map_err(&fail)?;
        let anew_at = long(length);
        let keys = if full == 0 { Keys::of(&found.entries) } else { Keys::Replaced };
        let mut disk = Disk {
            process,
            path: path.clone(),
            _lock: held,
            medium,
            log,
            length,
            anew_at,
            keys,
            mark,
            due_mark: Some(length),
            waits: vec![],
            stuck: None,
            full,
        };
        disk.raise_mark();
        Ok(Opened { disk, entries: found.entries })
    }

    /// Whether the folder has a log with the header of `owner`.
    pub(crate) fn belongs_to(folder: &Path, owner: &Owner) -> bool {
        let mut header = [0; storage::HEADER];
        let read = File::open(folder.join(format!("{}.log", owner.process)))
            .and_then(|mut file| file.read_exact(&mut header));
        read.is_ok() && storage::create(owner).0 == header
    }

    /// Removes a log without entries.
    pub(crate) fn remove_empty(mut self) -> Result<(), NetError> {
        assert_eq!(self.length, storage::HEADER as u64, "a log that is removed has no entries");
        let fail = failed(self.process, &self.path);
        self.mark.iter_mut().try_for_each(Mark::clear).map_err(&fail)?;
        std::fs::remove_file(&self.path).map_err(fail)
    }
}

/// The medium for the log at `path`. Only a log with a mark is filled ahead: the mark tells its
/// zeros from batches that were wiped out.
fn medium(file: File, path: &Path, has_mark: bool) -> io::Result<Box<dyn Medium>> {
    Ok(if has_mark { Box::new(Filled::open(path)?) } else { Box::new(file) })
}

/// The length at which to compact a log whose compacted length is `length`.
fn long(length: u64) -> u64 {
    SMALL.max(GROWTH * length)
}

/// Puts a log with only these entries in the place of the one at `path`; its length comes last.
/// `None`: there is no room for it, and the old one stays.
fn written_anew(
    path: &Path,
    owner: &Owner,
    entries: &BTreeMap<InstanceId, Entry>,
) -> io::Result<Option<(File, Log, u64)>> {
    let (mut bytes, mut log) = storage::create(owner);
    let mut batched = 0;
    for (
        instance,
        entry @ (Entry::State { bytes: content, .. } | Entry::Over { bytes: content }),
    ) in entries
    {
        log.put(*instance, entry);
        batched += content.len();
        if batched >= BATCH {
            bytes.extend(log.seal().unwrap_or_default());
            batched = 0;
        }
    }
    bytes.extend(log.seal().unwrap_or_default());
    let beside = path.with_extension("log.new");
    let file = match write(&beside, &bytes) {
        Ok(file) => file,
        Err(error) => {
            // Free the space of the partial file. If that fails, the next compaction removes it.
            let _ = std::fs::remove_file(&beside);
            return if is_full(&error) { Ok(None) } else { Err(error) };
        }
    };
    std::fs::rename(&beside, path)?;
    sync_directory(parent_directory(path))?;
    Ok(Some((file, log, bytes.len() as u64)))
}

/// A new file with this content, durable.
fn write(path: &Path, bytes: &[u8]) -> io::Result<File> {
    match std::fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let mut file = owner_only().append(true).create_new(true).open(path)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    Ok(file)
}

impl Disk {
    /// Something is to be durable with the next [`commit`](Disk::commit); `waits`: the round that
    /// waits for it.
    pub(crate) fn put(&mut self, instance: InstanceId, entry: &Entry, waits: Option<u64>) {
        self.log.put(instance, entry);
        self.keys = match self.keys {
            // That record is small, and changes only a few times.
            keys if instance == NODE_KEY => keys,
            Keys::Distinct(highest) if highest < Some(instance) => Keys::Distinct(Some(instance)),
            _ => Keys::Replaced,
        };
        self.waits.extend(waits.map(|round| (instance, round)));
    }

    /// Makes the pending entries durable. Returns the instances and rounds that may continue: none
    /// while the disk is full.
    pub(crate) fn commit(&mut self, now: Instant) -> Result<Vec<(InstanceId, u64)>, NetError> {
        self.raise_mark();

        let mut done = vec![];
        if let Some(stuck) = self.stuck.take() {
            if now < stuck.again {
                self.stuck = Some(stuck);
                return Ok(done);
            }
            done.extend(self.write(stuck.batch, stuck.waits, now)?);
        }
        if self.stuck.is_none()
            && let Some(batch) = self.log.seal()
        {
            let waits = std::mem::take(&mut self.waits);
            done.extend(self.write(batch, waits, now)?);
        }
        Ok(done)
    }

    fn write(
        &mut self,
        batch: Vec<u8>,
        waits: Vec<(InstanceId, u64)>,
        now: Instant,
    ) -> Result<Vec<(InstanceId, u64)>, NetError> {
        match self.medium.append(&batch) {
            Ok(()) => {}
            Err(error) if is_full(&error) => {
                // Part of it may have been written. That goes, so that the next try stands where
                // this one did.
                self.medium.cut(self.length).map_err(failed(self.process, &self.path))?;
                self.full += 1;
                self.stuck = Some(Stuck { batch, waits, again: now + FULL });
                return Ok(vec![]);
            }
            Err(error) => return Err(failed(self.process, &self.path)(error)),
        }
        // A sync that fails is never repeated: the system may have thrown away what it could not
        // write, and say that all is well.
        self.medium.sync().map_err(failed(self.process, &self.path))?;
        // The mark leaves out the last batch, so that a torn one is dropped as in a log without a
        // mark.
        self.due_mark = Some(self.length);
        self.length += batch.len() as u64;
        Ok(waits)
    }

    fn raise_mark(&mut self) {
        // If that fails, as on a full disk, the older bound still holds.
        let _ =
            self.mark.as_mut().zip(self.due_mark.take()).map(|(mark, length)| mark.raise(length));
    }

    /// Whether there is no room for what waits.
    pub(crate) fn is_full(&self) -> bool {
        self.stuck.is_some()
    }

    /// When to call [`commit`](Disk::commit) again, because the disk was full or entries are
    /// pending.
    pub(crate) fn again(&self, now: Instant) -> Option<Instant> {
        let put = (!self.waits.is_empty()).then_some(now);
        self.stuck.as_ref().map(|stuck| stuck.again).or(put)
    }

    /// Writes the log anew if it has grown long. To be called when nothing waits.
    pub(crate) fn tidy(&mut self, owner: &Owner) -> Result<(), NetError> {
        if self.length < self.anew_at
            || self.keys != Keys::Replaced
            || self.stuck.is_some()
            || !self.waits.is_empty()
        {
            return Ok(());
        }
        let fail = failed(self.process, &self.path);
        let bytes = std::fs::read(&self.path).map_err(&fail)?;
        let found = storage::recover(owner, &bytes)
            .map_err(|refusal| NetError::Refused { path: self.path.clone(), refusal })?;
        self.due_mark = None;
        self.mark.iter_mut().try_for_each(Mark::clear).map_err(&fail)?;
        match written_anew(&self.path, owner, &found.entries).map_err(&fail)? {
            Some((file, log, length)) => {
                self.medium = medium(file, &self.path, self.mark.is_some()).map_err(&fail)?;
                (self.log, self.length, self.anew_at) = (log, length, long(length));
                self.keys = Keys::of(&found.entries);
            }
            None => (self.full, self.anew_at) = (self.full + 1, self.length + SMALL),
        }
        Ok(())
    }
}

#[cfg(test)]
pub(crate) mod tests;
