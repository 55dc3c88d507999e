//! The simulated disk of a process: the node's own log file on a simulated volume. This module
//! decides when faults strike, and judges what recovery finds.
//!
//! Recovery must find the promised entries, with or without the batch that was being written. It
//! may find less only if the disk has lost data that it reported as durable, and the file does not
//! show that. Any other result is a bug. For example, a compaction whose rename a crash undoes
//! loses promised entries on an honest disk.

use crate::chance::Chance;
use crate::faults::{FaultKind, FaultPlan, Fired, RandomFaults};
use crate::platform::{Content, Mount, Random, SECTOR, SyncFault, Volume};
use heardof_core::Pid;
use heardof_node::disk::{self, Directory, DiskError, FULL_DISK_RETRY, Opened, Truncation};
use heardof_node::storage::{self, Entry, HEADER, Owner, Refusal};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, MutexGuard};

/// With these, a log is compacted at 4, 16 or 64 KiB.
const SIZE_DIVISORS: [u64; 3] = [1 << 12, 1 << 10, 1 << 8];

/// A start or a compaction makes fewer changes to the volume than this.
const MAX_CHANGES: u64 = 14;

/// The last entry of each instance.
type Entries = BTreeMap<u64, Entry>;

/// Which instances wait for which rounds to be durable.
pub(crate) type Waits = Vec<(u64, u64)>;

/// How a write ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Written {
    /// The disk says that it is durable.
    Durable(Waits),
    /// The disk says that it may not be: nothing can be said of it any more.
    Failed,
}

/// What a process finds that comes back.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Found {
    /// What it has to know. `forgot`: that is less than was promised.
    Entries {
        /// The last entry of each instance.
        entries: BTreeMap<u64, Entry>,
        /// Whether something that was promised is missing.
        forgot: bool,
    },
    /// It does not take part any more. `rightly`: something had happened to the file.
    Refused {
        /// What it says.
        why: Refusal,
        /// Whether something was wrong.
        rightly: bool,
    },
    /// It believes what was never written, or does not see what is there.
    Wrong,
}

/// Entries that become durable together.
#[derive(Default)]
struct Batch {
    entries: Vec<(u64, Entry, Option<u64>)>,
    /// Whether the log file has been given them.
    is_put: bool,
    /// The rounds that the log file has released.
    released: Waits,
}

/// What has happened to the file since its process has opened it.
#[derive(Default)]
struct Harm {
    /// A sync was lost, or the file was rolled back.
    has_lied: bool,
    /// Bytes of the file have changed.
    is_damaged: bool,
    /// The log file has returned an error that no fault explains.
    has_failed_alone: bool,
}

/// A disk.
pub(crate) struct Disk {
    owner: Owner,
    truncation: Truncation,
    size_divisor: u64,
    volume: Volume,
    /// The name of the log on the volume.
    name: String,
    /// `None` after an error or a crash.
    file: Option<disk::Disk>,
    faults: RandomFaults,
    /// For the choices that belong to no kind of fault.
    random: Random,
    /// The time of the log file, which only delays its retries.
    now: u64,
    /// What the log file has reported as durable.
    promised: Entries,
    writing: Option<Batch>,
    next: Batch,
    /// The log as it was written, at the last crash.
    truth: Truth,
    harm: Harm,
}

impl Disk {
    /// The disk of process `p`, with a log that has nothing in it.
    pub(crate) fn new(
        seed: u64,
        p: Pid,
        fingerprint: u64,
        truncation: Truncation,
        weather: &FaultPlan,
    ) -> Disk {
        let name = 3000 + 64 * p.index() as u64;
        let mut random = Random::new(Chance::of(seed, name + 63).bits());
        let mut disk = Disk {
            owner: Owner { cluster: 1, fingerprint, process: p },
            truncation,
            size_divisor: random.pick(&SIZE_DIVISORS),
            volume: Volume::default(),
            name: format!("{p}.log"),
            file: None,
            faults: RandomFaults::of(seed, name, weather),
            random,
            now: 0,
            promised: Entries::new(),
            writing: None,
            next: Batch::default(),
            truth: Truth::default(),
            harm: Harm::default(),
        };
        disk.file = Some(disk.open().expect("an empty volume has room for a log").disk);
        disk
    }

    /// From now on nothing goes wrong.
    pub(crate) fn heal(&mut self) {
        self.faults.heal();
    }

    /// To be written with the next batch; `waits` is the round that the instance waits to enter.
    pub(crate) fn put(&mut self, instance: u64, entry: Entry, waits: Option<u64>) {
        self.next.entries.push((instance, entry, waits));
    }

    /// Begins to write what waits; false if a write is under way, or nothing waits.
    pub(crate) fn begin(&mut self) -> bool {
        let begins = self.writing.is_none() && !self.next.entries.is_empty();
        if begins {
            self.writing = Some(std::mem::take(&mut self.next));
        }
        begins
    }

    /// Tries the write that was begun while the volume is nearly full. It stays under way.
    pub(crate) fn try_without_room(&mut self) {
        self.set_full(true);
        self.harm.has_failed_alone |= !self.commit();
        self.set_full(false);
    }

    /// The write that was begun ends.
    ///
    /// # Panics
    /// If none was.
    pub(crate) fn end(&mut self, fired: &mut Fired) -> Written {
        let fault = if self.faults.fires(FaultKind::SyncError, fired) {
            Some(SyncFault::Fails)
        } else {
            self.faults.fires(FaultKind::LostSync, fired).then_some(SyncFault::Lost)
        };
        content(&self.volume).sync_fault = fault;
        let is_committed = self.commit();
        content(&self.volume).sync_fault = None;
        self.harm.has_lied |= fault == Some(SyncFault::Lost);
        if !is_committed {
            self.harm.has_failed_alone |= fault != Some(SyncFault::Fails);
            return Written::Failed;
        }

        let batch = self.writing.take().expect("a write is under way");
        self.promised.extend(batch.entries.into_iter().map(|(key, entry, _)| (key, entry)));
        if !self.tidy() {
            self.harm.has_failed_alone = true;
            return Written::Failed;
        }
        Written::Durable(batch.released)
    }

    /// The process loses power: what was not synced is there or not, or a part of it.
    pub(crate) fn crash(&mut self, fired: &mut Fired) {
        // A later sync makes up for a lost one.
        self.harm.has_lied &= content(&self.volume).unsynced_bytes(&self.name) > 0;
        let is_exposed = self.writing.is_some() || self.harm.has_lied;
        let is_torn = is_exposed && self.faults.fires(FaultKind::TornWrite, fired);
        let survives = !is_torn && self.faults.chance(FaultKind::Restart).permille(500);

        // The process gets as far as the sync, or into the compaction that follows it.
        if self.writing.is_some() {
            content(&self.volume).sync_fault = (!survives).then_some(SyncFault::Fails);
            if self.commit() && survives {
                content(&self.volume).changes_left = Some(self.random.below(MAX_CHANGES));
                self.tidy();
            }
        }
        self.file = None;
        self.next = Batch::default();

        let mut content = content(&self.volume);
        content.detach();
        content.lose_names(&mut self.random);
        self.truth = Truth::of(content.file(&self.name).unwrap_or_default());

        let unsynced = content.unsynced_bytes(&self.name);
        if !is_torn {
            content.tear(&self.name, if survives { unsynced } else { 0 });
        } else if self.harm.has_lied || self.random.one_in(2) {
            let kept = self.faults.chance(FaultKind::TornWrite).below(unsynced as u64 + 1);
            content.tear(&self.name, kept as usize);
        }
        // This tears the other files by sectors, and also the log if it is not torn yet.
        content.lose_power(&mut self.random);
    }

    /// The process comes back and reads its log.
    pub(crate) fn restart(&mut self, fired: &mut Fired) -> Found {
        self.rot(fired);
        let bytes = content(&self.volume).file(&self.name).unwrap_or_default().to_vec();

        if self.random.one_in(4) {
            self.lose_power_while_starting();
        }
        // Without room for a compaction, the process continues its old file.
        let is_full = bytes.len() >= HEADER && self.random.one_in(3);
        self.set_full(is_full);
        let opened = self.open();
        self.set_full(false);

        let harm = std::mem::take(&mut self.harm);
        let Opened { disk: file, entries } = match opened {
            Ok(opened) if !harm.has_failed_alone => opened,
            Err(DiskError::Refused { refusal, .. }) => {
                // A torn batch that lacks exactly one bit cannot be told from a damaged one.
                let rightly = harm.is_damaged
                    || harm.has_lied && self.truncation == Truncation::Refused
                    || self.truth.batches.iter().any(|at| self.truth.flips(&bytes, at) == Some(1));
                return Found::Refused { why: refusal, rightly };
            }
            _ => return Found::Wrong,
        };
        self.file = Some(file);

        let forgot = !self.keeps_promise(&entries);
        let is_excused =
            || (harm.has_lied || harm.is_damaged) && self.truth.is_cut_invisibly(&bytes, &entries);
        if forgot && !is_excused()
            || self.truth.shows_damage(&bytes)
            || !self.ends_with_a_whole_batch()
        {
            return Found::Wrong;
        }
        self.promised.clone_from(&entries);
        Found::Entries { entries, forgot }
    }

    fn open(&self) -> Result<Opened, DiskError> {
        let directory = Directory {
            files: Arc::new(Mount::new(&self.volume)),
            path: "data".into(),
            size_divisor: self.size_divisor,
        };
        disk::Disk::open(&directory, &self.owner, self.truncation)
    }

    fn set_full(&mut self, is_full: bool) {
        let mut content = content(&self.volume);
        content.is_full = is_full;
        content.room = self.random.below(2 * HEADER as u64) as usize;
    }

    /// Lets the log file write and sync the batch under way. Returns whether it is still usable.
    fn commit(&mut self) -> bool {
        let batch = self.writing.as_mut().expect("a write is under way");
        let Some(file) = &mut self.file else { return false };
        if !std::mem::replace(&mut batch.is_put, true) {
            batch.entries.iter().for_each(|(key, entry, waits)| file.put(*key, entry, *waits));
        }

        self.now += FULL_DISK_RETRY;
        match file.commit(self.now) {
            Ok(released) => batch.released.extend(released),
            Err(_) => self.file = None,
        }
        self.file.is_some()
    }

    /// Lets the log file compact itself. Returns whether it is still usable.
    fn tidy(&mut self) -> bool {
        self.file.take_if(|file| file.tidy().is_err());
        self.file.is_some()
    }

    /// A start that ends at a random file operation. The next one has to find the same entries.
    fn lose_power_while_starting(&mut self) {
        content(&self.volume).changes_left = Some(self.random.below(MAX_CHANGES));
        drop(self.open());

        let mut content = content(&self.volume);
        content.detach();
        content.lose_power(&mut self.random);
    }

    /// Applies the faults that damage a file while its process is down.
    fn rot(&mut self, fired: &mut Fired) {
        let Disk { volume, name, faults, truth, harm, .. } = self;
        let mut content = content(volume);
        let length = content.file(name).map_or(0, <[u8]>::len).min(truth.length());

        if length > HEADER && faults.fires(FaultKind::BitRot, fired) {
            // Recovery has to be clever at the end: half of the bits are of the last batch.
            let last = truth.batches.iter().rfind(|at| at.start < length).map_or(0, |at| at.start);
            let chance = faults.chance(FaultKind::BitRot);
            let from = if chance.permille(500) { last } else { 0 };
            content.flip_bit(name, chance.between(8 * from as u64, 8 * length as u64) as usize);
            harm.is_damaged = true;
        }

        if length > 2 * SECTOR && faults.fires(FaultKind::Misdirected, fired) {
            let chance = faults.chance(FaultKind::Misdirected);
            let [from, to] = [(); 2].map(|()| chance.below((length / SECTOR) as u64) as usize);
            content.misdirect(name, from, to);
            harm.is_damaged |= from != to;
        }

        if !truth.batches.is_empty() && faults.fires(FaultKind::Rollback, fired) {
            let kept = faults.chance(FaultKind::Rollback).below(truth.batches.len() as u64);
            let end = truth.batches[kept as usize].start;
            content.damage(name, |bytes| bytes.truncate(end));
            // The length mark is rolled back too.
            let others = content.names().into_iter().filter(|other| other != name);
            others.for_each(|other| content.set_file(&other, None));
            harm.has_lied = true;
        }

        if faults.fires(FaultKind::TotalLoss, fired) {
            content.names().iter().for_each(|name| content.set_file(name, None));
            harm.has_lied = true;
        }
    }

    /// Whether these are the promised entries, with or without the interrupted batch.
    fn keeps_promise(&mut self, entries: &Entries) -> bool {
        let interrupted = self.writing.take().unwrap_or_default().entries;
        if *entries == self.promised {
            return true;
        }
        self.promised.extend(interrupted.into_iter().map(|(key, entry, _)| (key, entry)));
        *entries == self.promised
    }

    /// Whether the next batch will directly follow a valid one.
    fn ends_with_a_whole_batch(&self) -> bool {
        let log = Truth::of(content(&self.volume).file(&self.name).unwrap_or_default());
        log.length() == log.bytes.len()
    }
}

fn content(volume: &Volume) -> MutexGuard<'_, Content> {
    volume.lock().expect("a run ends at its first panic")
}

/// An undamaged log.
#[derive(Default)]
struct Truth {
    bytes: Vec<u8>,
    batches: Vec<Range<usize>>,
}

impl Truth {
    fn of(bytes: &[u8]) -> Truth {
        let mut truth = Truth { bytes: bytes.to_vec(), batches: vec![] };
        while let Some(rest) = bytes.get(truth.length()..)
            && let Some(length) = rest.first_chunk().copied().and_then(storage::batch_length)
            && let Some(batch) = rest.get(..length)
            && storage::visit_batch(batch, truth.batches.len() as u64, &mut |_, _, _| ())
        {
            truth.batches.push(truth.length()..truth.length() + length);
        }
        truth
    }

    /// The end of its last batch.
    fn length(&self) -> usize {
        self.batches.last().map_or(HEADER, |last| last.end)
    }

    /// In how many bits `found` differs at this place, if it is so long.
    fn flips(&self, found: &[u8], at: &Range<usize>) -> Option<u32> {
        let pairs = found.get(at.clone())?.iter().zip(&self.bytes[at.clone()]);
        Some(pairs.map(|(found, truth)| (found ^ truth).count_ones()).sum())
    }

    /// Whether `entries` are those of the first batches, and `found` does not show that there were
    /// more. Then it is the disk that has forgotten, and not recovery.
    fn is_cut_invisibly(&self, found: &[u8], entries: &Entries) -> bool {
        let mut replayed = Entries::new();
        let mut read = entries.is_empty().then_some(0);
        for (number, at) in self.batches.iter().enumerate() {
            storage::visit_batch(
                &self.bytes[at.clone()],
                number as u64,
                &mut |key, round, bytes| {
                    let bytes = bytes.to_vec();
                    let entry = match round {
                        Some(round) => Entry::State { round, bytes },
                        None => Entry::Over { bytes },
                    };
                    replayed.insert(key, entry);
                },
            );
            if replayed == *entries {
                read = Some(number + 1);
            }
        }
        read.is_some_and(|read| !self.shows_more(found, read))
    }

    /// Whether `found` has damage that cannot be a torn end, so that recovery has to refuse it.
    fn shows_damage(&self, found: &[u8]) -> bool {
        let whole = self.batches.iter().take_while(|at| self.flips(found, at) == Some(0));
        self.shows_more(found, whole.count())
    }

    /// Whether a batch after the first `read` is whole in `found`, or the next one is whole but for
    /// one bit.
    fn shows_more(&self, found: &[u8], read: usize) -> bool {
        let unread = &self.batches[read..];
        unread.iter().any(|at| self.flips(found, at) == Some(0))
            || unread.first().is_some_and(|at| self.flips(found, at) == Some(1))
    }
}

#[cfg(test)]
mod tests;
