//! The log of a process in a file: `p0.log` in a directory, and beside it `p0.lock`, which a running
//! process holds. All access goes through a [`FileSystem`].
//!
//! The records of one turn of the loop form one batch: one write and one sync, after which the
//! waiting instances continue. If the disk is full, the batch is retried and its instances keep
//! waiting. After any other write or sync error the content of the file is unknown, so the process
//! stops. On restart it recovers as after a crash.
//!
//! The file grows with every round. It is compacted at the start, and when it has grown to several
//! times its compacted length: a new file is written, synced and renamed over the old one. If there
//! is no space for that, the old file stays in use. A journal that has only gained keys has nothing
//! to drop, and is left alone. The entries of instances that have moved to the [`decisions`] are
//! dropped, so the log of such a process stays short however many instances it has run.

pub mod decisions;
mod error;
mod filled;
mod fs;
mod mark;
mod packer;

pub use error::DiskError;
pub use fs::{File, FileSystem, HeldLock, Lock, Mode, is_full, parent_directory};
pub use packer::Packer;

use crate::InstanceId;
use crate::injected_bug::{Bug, injected};
use crate::storage::{self, Entry, Log, NODE_KEY, Owner, Refusal};
use filled::Filled;
use heardof_core::Pid;
use mark::Mark;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// How long a full disk is left alone before the next try, in nanoseconds.
pub const FULL_DISK_RETRY: u64 = 100_000_000;

/// A log of fewer bytes is not compacted.
const MIN_COMPACTED_BYTES: u64 = 16 * 1024 * 1024;

/// The same for a log whose instances move to the [`decisions`]. It bounds what a start reads.
const MIN_COMPACTED_BYTES_AFTER_MOVES: u64 = 1024 * 1024;

/// The same for a log that is [kept short](Disk::keep_short). A compaction reads all of it.
const MIN_COMPACTED_BYTES_IF_SHORT: u64 = 128 * 1024;

/// So many bytes of bodies bring no compaction nearer. A restart reads them quickly, and otherwise
/// a few blocks would cause a compaction that copies most of them.
const UNCOUNTED_BODY_BYTES: u64 = 8 * 1024 * 1024;

/// A log is compacted when it is so many times as long as after its last compaction.
const GROWTH: u64 = 4;

/// A compacted log is written in batches of about so many bytes.
const BATCH_BYTES: u64 = 64 * 1024 * 1024;

/// Where the files of a process are.
#[derive(Clone)]
pub struct Directory {
    /// The real or simulated file system.
    pub files: Arc<dyn FileSystem>,
    /// The data directory in it.
    pub path: PathBuf,
    /// The sizes for compaction and filling are divided by this, so that a simulation reaches them
    /// with few records. It is 1 on a real disk.
    pub size_divisor: u64,
}

/// What a log is written to.
pub trait Medium {
    /// Appends all of it, or fails.
    fn append(&mut self, bytes: &[u8]) -> io::Result<()>;
    /// Returns when everything appended is durable.
    fn sync(&mut self) -> io::Result<()>;
    /// Cuts off what is behind this length.
    fn cut(&mut self, length: u64) -> io::Result<()>;
}

impl Medium for Box<dyn File> {
    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.write_all(bytes)
    }
    fn sync(&mut self) -> io::Result<()> {
        self.sync_data()
    }
    fn cut(&mut self, length: u64) -> io::Result<()> {
        self.set_length(length)
    }
}

/// The disk of a process.
pub struct Disk {
    directory: Directory,
    owner: Owner,
    path: PathBuf,
    /// Locked while the process runs. The log itself cannot be the lock: compaction replaces it,
    /// and a process that had just opened the old file would find it unlocked.
    _lock: Lock,
    medium: Box<dyn Medium>,
    log: Log,
    /// `None` if records are written whole.
    packer: Option<Packer>,
    length: u64,
    /// How long it is when it is compacted.
    compact_at: u64,
    is_kept_short: bool,
    /// After this many more moves, a log that was long at the start is compacted without growing.
    moves_left: usize,
    keys: Keys,
    mark: Option<Mark>,
    /// The next value of the mark. The next commit writes it, so that it delays no frame.
    due_mark: Option<u64>,
    /// The instances and rounds that wait for the batch being filled.
    waits: Vec<(InstanceId, u64)>,
    /// A batch that did not fit on the disk, with its waiting instances and the time of the retry.
    stuck: Option<Stuck>,
    /// How often it was full.
    full_count: u64,
}

/// Whether a log that has lost whole batches at its end is noticed. That takes one more file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Truncation {
    /// The shorter log is used.
    Unnoticed,
    /// A length mark shows the loss, and the log is refused.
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
    retry_at: u64,
}

/// A disk, and what was on it.
pub struct Opened {
    /// The log, ready for appending.
    pub disk: Disk,
    /// The last entry of each instance.
    pub entries: BTreeMap<InstanceId, Entry>,
}

/// The fewest bytes at which a log with these entries is compacted.
fn least_compacted(entries: &BTreeMap<InstanceId, Entry>) -> u64 {
    let has_moves = entries.values().any(Entry::is_moved);
    if has_moves { MIN_COMPACTED_BYTES_AFTER_MOVES } else { MIN_COMPACTED_BYTES }
}

/// How many instances have to move until half of these entries are gone.
fn moves_to_halve(entries: &BTreeMap<InstanceId, Entry>) -> usize {
    entries.values().filter(|entry| !entry.is_moved()).count() / 2 + 1
}

fn failed(process: Pid, path: &Path) -> impl Fn(io::Error) -> DiskError {
    move |error| DiskError::Storage { process, path: path.to_path_buf(), error }
}

fn put(log: &mut Log, packer: Option<&mut Packer>, instance: InstanceId, entry: &Entry) {
    match packer {
        Some(packer) => packer.put(log, instance, entry),
        None => log.put(instance, entry),
    }
}

impl Disk {
    /// Opens the log of a process in this directory, or begins one.
    ///
    /// # Errors
    /// If it cannot be read or written, another process uses it, or it cannot be trusted: then the
    /// process must not take part.
    pub fn open(
        directory: &Directory,
        owner: &Owner,
        truncation: Truncation,
    ) -> Result<Opened, DiskError> {
        let files = &*directory.files;
        let process = owner.process;
        let path = directory.log_path(process);
        let fail = failed(process, &path);

        let lock_path = path.with_extension("lock");
        files.create_directory(&directory.path).map_err(failed(process, &directory.path))?;
        let Some(lock) = files.lock(&lock_path).map_err(failed(process, &lock_path))? else {
            return Err(DiskError::Locked { path: path.clone(), process });
        };

        let bytes = files.read(&path).map_err(&fail)?.unwrap_or_default();
        let found = storage::recover(owner, &bytes)
            .map_err(|refusal| DiskError::Refused { path: path.clone(), refusal })?;
        let (mut mark, bound) = (truncation == Truncation::Refused)
            .then(|| Mark::open(files, &path))
            .transpose()
            .map_err(&fail)?
            .unzip();
        if Some(found.whole as u64) < bound {
            let refusal =
                Refusal::Damaged { at: found.whole, why: "the log ends here, but has been longer" };
            return Err(DiskError::Refused { path: path.clone(), refusal });
        }

        mark.iter_mut().try_for_each(Mark::clear).map_err(&fail)?;
        let compacted = directory.compact(&path, owner, &found.entries, None).map_err(&fail)?;
        let was_full = compacted.is_none();
        let Written { file, log, length } = match compacted {
            Some(compacted) => compacted,
            None if found.whole == 0 => return Err(fail(ErrorKind::StorageFull.into())),
            None => {
                let mut file = files.open(&path, Mode::Append).map_err(&fail)?;
                file.set_length(found.whole as u64).map_err(&fail)?;
                // The process may have been killed between its last write and the sync.
                file.sync_data().map_err(&fail)?;
                Written { file, log: found.log, length: found.whole as u64 }
            }
        };
        // An old file needs this too: its process may have been killed right after a rename.
        files.sync_directory(parent_directory(&path)).map_err(&fail)?;

        let mut disk = Disk {
            directory: directory.clone(),
            owner: *owner,
            path: path.clone(),
            _lock: lock,
            medium: directory.medium(file, &path, mark.is_some()).map_err(&fail)?,
            log,
            packer: None,
            length,
            compact_at: directory.next_compaction(least_compacted(&found.entries), length),
            is_kept_short: false,
            moves_left: moves_to_halve(&found.entries),
            keys: if was_full { Keys::Replaced } else { Keys::of(&found.entries) },
            mark,
            due_mark: Some(length),
            waits: vec![],
            stuck: None,
            full_count: u64::from(was_full),
        };
        disk.raise_mark();
        Ok(Opened { disk, entries: found.entries })
    }

    /// Whether the directory has a log with the header of `owner`.
    pub fn belongs_to(directory: &Directory, owner: &Owner) -> bool {
        let mut header = [0; storage::HEADER];
        let file = directory.files.open(&directory.log_path(owner.process), Mode::Read);
        let read = file.and_then(|mut file| file.read_exact(&mut header));
        read.is_ok() && storage::create(owner).0 == header
    }

    /// Removes a log without entries.
    pub fn remove_empty(mut self) -> Result<(), DiskError> {
        assert_eq!(self.length, storage::HEADER as u64, "a log that is removed has no entries");
        let fail = failed(self.owner.process, &self.path);
        self.mark.iter_mut().try_for_each(Mark::clear).map_err(&fail)?;
        self.directory.files.remove(&self.path).map_err(fail)
    }

    /// Writes each body of the records once from now on.
    pub fn set_packer(&mut self, packer: Option<Packer>) {
        self.packer = packer.as_ref().map(Packer::renewed);
    }

    /// Compacts the log early from now on, because its state does not grow with its rounds. Call it
    /// right after [`open`](Disk::open).
    pub fn keep_short(&mut self) {
        self.is_kept_short = true;
        self.compact_at = self.directory.next_compaction(MIN_COMPACTED_BYTES_IF_SHORT, self.length);
    }

    /// The file of the log.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The file that the process has locked.
    pub fn lock_file(&self) -> PathBuf {
        self.path.with_extension("lock")
    }

    /// The durable bytes of the log, without the zeros behind them.
    pub fn length(&self) -> u64 {
        self.length
    }

    /// How often the disk had no room.
    pub fn full_count(&self) -> u64 {
        self.full_count
    }

    /// Appends to `medium` until the next compaction. Tests make a real file fail with it.
    pub fn set_medium(&mut self, medium: Box<dyn Medium>) {
        self.medium = medium;
    }
}

/// A log file whose content is durable.
struct Written {
    file: Box<dyn File>,
    log: Log,
    length: u64,
}

impl Directory {
    /// The log file of a process.
    pub fn log_path(&self, process: Pid) -> PathBuf {
        self.path.join(format!("{process}.log"))
    }

    fn min_compacted_bytes(&self) -> u64 {
        MIN_COMPACTED_BYTES / self.size_divisor
    }

    /// The length at which to compact a log that a compaction has left with `length` bytes.
    fn next_compaction(&self, least: u64, length: u64) -> u64 {
        (least / self.size_divisor).max(GROWTH * length)
    }

    /// The medium for the log at `path`. Only a log with a mark is filled ahead: the mark tells its
    /// zeros from batches that were wiped out.
    fn medium(
        &self,
        file: Box<dyn File>,
        path: &Path,
        has_mark: bool,
    ) -> io::Result<Box<dyn Medium>> {
        if has_mark {
            Ok(Box::new(Filled::open(&*self.files, path, self.size_divisor)?))
        } else {
            Ok(Box::new(file))
        }
    }

    /// Puts a log with only these entries in the place of the one at `path`. The caller syncs the
    /// directory before it appends. `None`: there is no room for it, and the old one stays.
    fn compact(
        &self,
        path: &Path,
        owner: &Owner,
        entries: &BTreeMap<InstanceId, Entry>,
        mut packer: Option<&mut Packer>,
    ) -> io::Result<Option<Written>> {
        let (mut bytes, mut log) = storage::create(owner);
        let mut batched = 0;
        // One marker stays, to show that the log is incomplete without the decisions.
        let last_moved = entries.iter().rfind(|(_, entry)| entry.is_moved()).map(|(key, _)| key);
        for (instance, entry) in entries {
            if entry.is_moved() && Some(instance) != last_moved {
                continue;
            }
            let (Entry::State { bytes: content, .. } | Entry::Over { bytes: content }) = entry;
            put(&mut log, packer.as_deref_mut(), *instance, entry);
            batched += content.len() as u64;
            if batched >= BATCH_BYTES / self.size_divisor {
                bytes.extend(log.seal().unwrap_or_default());
                batched = 0;
            }
        }
        bytes.extend(log.seal().unwrap_or_default());

        let beside = path.with_extension("log.new");
        let file = match self.files.write_new(&beside, &bytes) {
            Ok(file) => file,
            Err(error) => {
                // Free the space of the partial file. If that fails, the next compaction removes it.
                let _ = self.files.remove(&beside);
                return if is_full(&error) { Ok(None) } else { Err(error) };
            }
        };
        self.files.rename(&beside, path)?;
        Ok(Some(Written { file, log, length: bytes.len() as u64 }))
    }
}

impl Disk {
    /// Something is to be durable with the next [`commit`](Disk::commit); `waits`: the round that
    /// waits for it.
    pub fn put(&mut self, instance: InstanceId, entry: &Entry, waits: Option<u64>) {
        put(&mut self.log, self.packer.as_mut(), instance, entry);
        self.keys = match self.keys {
            // That record is small, and changes only a few times.
            keys if instance == NODE_KEY => keys,
            Keys::Distinct(highest) if highest < Some(instance) => Keys::Distinct(Some(instance)),
            _ => Keys::Replaced,
        };
        self.waits.extend(waits.map(|round| (instance, round)));
        if entry.is_moved() {
            self.note_move();
        }
    }

    fn note_move(&mut self) {
        if self.moves_left == 1 {
            let lowered = MIN_COMPACTED_BYTES_AFTER_MOVES / self.directory.size_divisor;
            self.compact_at = self.compact_at.min(lowered);
        }
        self.moves_left = self.moves_left.saturating_sub(1);
    }

    /// The work of a turn: a [`commit`](Disk::commit), and a [compaction](Disk::tidy) if that
    /// delays no instance.
    pub fn sync(&mut self, now: u64) -> Result<Vec<(InstanceId, u64)>, DiskError> {
        let released = self.commit(now)?;
        if released.is_empty() {
            self.tidy()?;
        }
        Ok(released)
    }

    /// Makes the pending entries durable. Returns the instances and rounds that may continue: none
    /// while the disk is full. `now` is in nanoseconds, as a node counts.
    pub fn commit(&mut self, now: u64) -> Result<Vec<(InstanceId, u64)>, DiskError> {
        self.raise_mark();

        let mut done = vec![];
        if let Some(stuck) = self.stuck.take() {
            if now < stuck.retry_at {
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
        now: u64,
    ) -> Result<Vec<(InstanceId, u64)>, DiskError> {
        match self.medium.append(&batch) {
            Ok(()) => {}
            Err(error) if is_full(&error) => {
                // Part of it may have been written. That goes, so that the next try stands where
                // this one did.
                self.medium.cut(self.length).map_err(failed(self.owner.process, &self.path))?;
                self.full_count += 1;
                self.stuck = Some(Stuck { batch, waits, retry_at: now + FULL_DISK_RETRY });
                return Ok(vec![]);
            }
            Err(error) => return Err(failed(self.owner.process, &self.path)(error)),
        }
        // A sync that fails is never repeated: the system may have thrown away what it could not
        // write, and say that all is well.
        self.medium.sync().map_err(failed(self.owner.process, &self.path))?;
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
    pub fn is_full(&self) -> bool {
        self.stuck.is_some()
    }

    /// When to call [`commit`](Disk::commit) again, because the disk was full or entries are
    /// pending.
    pub fn again(&self, now: u64) -> Option<u64> {
        let put = (!self.waits.is_empty()).then_some(now);
        self.stuck.as_ref().map(|stuck| stuck.retry_at).or(put)
    }

    /// Compacts the log if it has grown long. Call it after a [`commit`](Disk::commit).
    pub fn tidy(&mut self) -> Result<(), DiskError> {
        let bodies = self.packer.as_ref().map_or(0, Packer::body_bytes);
        let uncounted = bodies.min(UNCOUNTED_BODY_BYTES / self.directory.size_divisor);
        if self.length < self.compact_at + uncounted
            || self.keys != Keys::Replaced
            || self.stuck.is_some()
            || !self.waits.is_empty()
        {
            return Ok(());
        }
        assert!(self.log.seal().is_none(), "a compaction follows a commit of all entries");

        let Disk { directory, owner, path, .. } = self;
        let fail = failed(owner.process, path);
        let bytes = directory.files.read(path).map_err(&fail)?;
        let bytes = bytes.ok_or_else(|| fail(ErrorKind::NotFound.into()))?;
        let found = storage::recover(owner, &bytes)
            .map_err(|refusal| DiskError::Refused { path: path.clone(), refusal })?;

        self.due_mark = None;
        self.mark.iter_mut().try_for_each(Mark::clear).map_err(&fail)?;
        let mut packer = self.packer.as_ref().map(Packer::renewed);
        let compacted = directory.compact(path, owner, &found.entries, packer.as_mut());
        let Some(compacted) = compacted.map_err(&fail)? else {
            self.full_count += 1;
            self.compact_at = self.length + directory.min_compacted_bytes();
            return Ok(());
        };

        // Otherwise a power failure can bring back the old file, which lacks all later batches.
        if !injected(Bug::RenameUnsynced) {
            directory.files.sync_directory(parent_directory(path)).map_err(&fail)?;
        }
        self.medium = directory.medium(compacted.file, path, self.mark.is_some()).map_err(&fail)?;
        self.log = compacted.log;
        self.packer = packer;
        self.length = compacted.length;
        let least = match self.is_kept_short {
            true => MIN_COMPACTED_BYTES_IF_SHORT,
            false => least_compacted(&found.entries),
        };
        self.compact_at = directory.next_compaction(least, compacted.length);
        self.moves_left = 0;
        self.keys = Keys::of(&found.entries);
        Ok(())
    }
}
