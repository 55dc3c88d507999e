//! The simulated disk of a process: one log file, written in batches, and its faults.
//!
//! ```text
//!   truth    ▓▓▓▓▓▓▓▓▓▓▓▓▓▓▓▓│▒▒▒▒▒     every byte that the process wrote, as it wrote it
//!   promised ────────────────►          so much the disk said is durable
//!   safe     ─────────────►             so much is: less only where the disk lies
//!   writing                   ░░░       the batch under way
//! ```
//!
//! Recovery must find the promised bytes, with or without the batch that was being written. It may
//! find less only if the disk has lost data that it reported as durable. Any other result is a bug.

use crate::faults::{FaultKind, FaultPlan, Fired, RandomFaults};
use heardof_core::Pid;
use heardof_node::storage::{self, Entry, HEADER, Log, Owner, Refusal};
use std::collections::BTreeMap;

/// What may end up in another place, in bytes.
const SECTOR: usize = 512;

/// Which instances wait for which rounds to be durable.
pub type Waits = Vec<(u64, u64)>;

/// How a write ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Written {
    /// The disk says that it is durable.
    Durable(Waits),
    /// The disk says that it may not be: nothing can be said of it any more.
    Failed,
}

/// What a process finds that comes back.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Found {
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

/// A disk.
#[derive(Debug)]
pub struct Disk {
    owner: Owner,
    random: RandomFaults,
    log: Log,
    truth: Vec<u8>,
    /// So much of it was there after the last crash.
    left: usize,
    /// What is in the file when the process comes back. Until then it is as it was written.
    bytes: Vec<u8>,
    promised: usize,
    safe: usize,
    /// Where batches end.
    ends: Vec<usize>,
    waits: Waits,
    writing: Option<(Vec<u8>, Waits)>,
    damaged: bool,
}

impl Disk {
    /// The disk of process `p`, with a log that has nothing in it.
    pub fn new(seed: u64, p: Pid, fingerprint: u64, weather: &FaultPlan) -> Disk {
        let owner = Owner { cluster: 1, fingerprint, process: p };
        let (truth, log) = storage::create(&owner);
        Disk {
            owner,
            random: RandomFaults::of(seed, 3000 + 64 * p.index() as u64, weather),
            log,
            left: HEADER,
            bytes: vec![],
            truth,
            promised: HEADER,
            safe: HEADER,
            ends: vec![HEADER],
            waits: vec![],
            writing: None,
            damaged: false,
        }
    }

    /// From now on nothing goes wrong.
    pub fn heal(&mut self) {
        self.random.heal();
    }

    /// To be written with the next batch; `waits` is the round that the instance waits to enter.
    pub fn put(&mut self, instance: u64, entry: &Entry, waits: Option<u64>) {
        self.log.put(instance, entry);
        self.waits.extend(waits.map(|round| (instance, round)));
    }

    /// Begins to write what waits; false if a write is under way, or nothing waits.
    pub fn begin(&mut self) -> bool {
        if self.writing.is_some() {
            return false;
        }
        self.writing = self.log.seal().map(|batch| (batch, std::mem::take(&mut self.waits)));
        self.writing.is_some()
    }

    /// The write that was begun ends.
    ///
    /// # Panics
    /// If none was.
    pub fn end(&mut self, fired: &mut Fired) -> Written {
        if self.random.fires(FaultKind::SyncError, fired) {
            return Written::Failed;
        }
        let (batch, waits) = self.writing.take().expect("a write is under way");
        self.truth.extend(&batch);
        self.promised = self.truth.len();
        self.ends.push(self.promised);
        if !self.random.fires(FaultKind::LostSync, fired) {
            self.safe = self.promised;
        }
        Written::Durable(waits)
    }

    /// The process crashes: what was not safe is there or not, or a part of it.
    pub fn crash(&mut self, fired: &mut Fired) {
        if let Some((batch, _)) = self.writing.take() {
            self.truth.extend(&batch);
            self.ends.push(self.truth.len());
        }
        self.waits.clear();
        let at_risk = self.truth.len() - self.safe;
        let torn = at_risk > 0 && self.random.fires(FaultKind::TornWrite, fired);
        self.left = if torn {
            self.safe + self.random.chance(FaultKind::TornWrite).below(at_risk as u64 + 1) as usize
        } else if self.random.chance(FaultKind::Restart).permille(500) {
            self.truth.len()
        } else {
            self.safe
        };
    }

    /// Applies the faults that damage a file while its process is down.
    fn rots(&mut self, fired: &mut Fired) {
        let length = self.bytes.len();
        if length > HEADER && self.random.fires(FaultKind::BitRot, fired) {
            // Recovery has to be clever at the end: half of the bits are of the last batch.
            let last = self.ends.iter().rev().find(|end| **end < length).copied().unwrap_or(0);
            let from = if self.random.chance(FaultKind::BitRot).permille(500) { last } else { 0 };
            let bit =
                self.random.chance(FaultKind::BitRot).between(8 * from as u64, 8 * length as u64)
                    as usize;
            self.bytes[bit / 8] ^= 1 << (bit % 8);
            self.damaged = true;
        }
        if length > 2 * SECTOR && self.random.fires(FaultKind::Misdirected, fired) {
            let sectors = (length / SECTOR) as u64;
            let mut one =
                || self.random.chance(FaultKind::Misdirected).below(sectors) as usize * SECTOR;
            let (from, to) = (one(), one());
            self.bytes.copy_within(from..from + SECTOR, to);
            self.damaged |= from != to;
        }
        if self.ends.len() > 1 && self.random.fires(FaultKind::Rollback, fired) {
            let older =
                self.random.chance(FaultKind::Rollback).below(self.ends.len() as u64) as usize;
            self.bytes.truncate(self.ends[older]);
        }
        if self.random.fires(FaultKind::TotalLoss, fired) {
            self.bytes.clear();
        }
    }

    /// Whether the file shows that there was more than was read: a batch behind that is as it was
    /// written, or one changed bit is all that is wrong. Then it was not the disk that forgot.
    fn could_tell(&self, read: usize) -> bool {
        let is_whole = |part: &[usize]| {
            self.bytes
                .get(part[0]..part[1])
                .is_some_and(|found| found == &self.truth[part[0]..part[1]])
        };
        let flipped = || {
            self.bytes
                .iter()
                .zip(&self.truth)
                .map(|(found, truth)| (found ^ truth).count_ones())
                .sum::<u32>()
        };
        self.ends.windows(2).any(|part| part[0] >= read && is_whole(part))
            || self.bytes.len() >= self.promised && flipped() == 1
    }

    /// The process comes back and reads its log.
    pub fn restart(&mut self, fired: &mut Fired) -> Found {
        self.bytes = self.truth[..self.left].to_vec();
        self.rots(fired);
        let found = match storage::recover(&self.owner, &self.bytes) {
            Ok(found) => found,
            Err(why) => return Found::Refused { why, rightly: self.damaged },
        };
        let whole = found.whole.max(HEADER);
        if found.whole > 0 && self.truth.get(..whole) != Some(&self.bytes[..whole]) {
            return Found::Wrong;
        }
        let forgot = whole < self.promised;
        if forgot && self.could_tell(whole) {
            return Found::Wrong;
        }
        self.log = found.log;
        self.truth.truncate(whole);
        self.ends.retain(|end| *end <= whole);
        (self.promised, self.safe, self.damaged) = (whole, whole, false);
        Found::Entries { entries: found.entries, forgot }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(k: u64) -> Entry {
        Entry::State { round: k, bytes: vec![k as u8; 100] }
    }

    /// A disk on which `promised` batches are durable, and one is under way.
    fn disk(seed: u64, weather: &FaultPlan, promised: u64, fired: &mut Fired) -> Disk {
        let mut disk = Disk::new(seed, Pid::new(1), 9, weather);
        for k in 0..=promised {
            disk.put(k % 3, &entry(k), Some(k));
            assert!(disk.begin() && !disk.begin());
            if k < promised {
                assert_eq!(disk.end(fired), Written::Durable(vec![(k % 3, k)]));
            }
        }
        disk
    }

    /// The last rounds that are found, after a crash; `None`: refused.
    fn found(weather: &FaultPlan, seed: u64, fired: &mut Fired) -> Option<(Vec<u64>, bool)> {
        let mut disk = disk(seed, weather, 10, fired);
        disk.crash(fired);
        match disk.restart(fired) {
            Found::Entries { entries, forgot } => {
                let round = |entry: &Entry| {
                    if let Entry::State { round, .. } = entry { *round } else { u64::MAX }
                };
                Some((entries.values().map(round).collect(), forgot))
            }
            Found::Refused { rightly, .. } => {
                assert!(rightly, "seed {seed}");
                None
            }
            Found::Wrong => panic!("seed {seed}: something else is believed"),
        }
    }

    const BEFORE: [u64; 3] = [9, 7, 8];
    const AFTER: [u64; 3] = [9, 10, 8];

    #[test]
    fn an_honest_disk_gives_the_state_before_or_after() {
        for weather in [FaultPlan::default(), FaultPlan::default().with(FaultKind::TornWrite, 1000)]
        {
            let all: Vec<_> = (0..200)
                .map(|seed| {
                    found(&weather, seed, &mut Fired::default()).expect("nothing is damaged")
                })
                .collect();
            assert!(
                all.iter()
                    .all(|(rounds, forgot)| !forgot && (rounds == &BEFORE || rounds == &AFTER)),
                "{all:?}"
            );
            assert!(
                all.iter().any(|(rounds, _)| rounds == &BEFORE)
                    && all.iter().any(|(rounds, _)| rounds == &AFTER)
            );
        }
    }

    #[test]
    fn a_damaged_file_gives_one_of_them_or_is_refused() {
        for kind in [FaultKind::BitRot, FaultKind::Misdirected] {
            let (mut refused, mut fired) = (0, Fired::default());
            for seed in 0..300 {
                match found(&FaultPlan::default().with(kind, 1000), seed, &mut fired) {
                    None => refused += 1,
                    Some((rounds, forgot)) => assert!(
                        !forgot && (rounds == BEFORE || rounds == AFTER),
                        "{kind} {seed}: {rounds:?}"
                    ),
                }
            }
            assert!(refused > 100 && fired.times(kind) == 300, "{kind}: {refused}");
        }
    }

    #[test]
    fn a_lying_disk_forgets_and_that_is_noticed() {
        for kind in [FaultKind::LostSync, FaultKind::Rollback, FaultKind::TotalLoss] {
            let (mut forgetful, mut fired) = (0, Fired::default());
            for seed in 0..300 {
                let share = if kind == FaultKind::LostSync { 500 } else { 1000 };
                let (rounds, forgot) =
                    found(&FaultPlan::default().with(kind, share), seed, &mut fired)
                        .expect("nothing is damaged");
                assert_eq!(
                    forgot,
                    rounds != BEFORE && rounds != AFTER,
                    "{kind} {seed}: {rounds:?}"
                );
                forgetful += usize::from(forgot);
            }
            assert!(forgetful > 50 && fired.times(kind) > 100, "{kind}: {forgetful}");
        }
    }

    /// A batch is not forgotten by the disk as long as the file shows that there was one.
    #[test]
    fn what_the_file_shows_is_not_forgotten() {
        let mut disk = disk(1, &FaultPlan::default(), 3, &mut Fired::default());
        disk.bytes = disk.truth.clone();
        let [.., before, last] = disk.ends[..] else { panic!("three are durable") };
        assert!(disk.could_tell(before) && !disk.could_tell(last));
        disk.bytes[last - 9] ^= 4;
        assert!(disk.could_tell(before), "one bit has changed");
        disk.bytes[last - 8] ^= 4;
        assert!(!disk.could_tell(before) && disk.could_tell(HEADER), "one of the others is whole");
        disk.bytes.truncate(before);
        assert!(!disk.could_tell(before));
    }

    #[test]
    fn a_failed_sync_leaves_the_batch_under_way() {
        let (mut fired, weather) =
            (Fired::default(), FaultPlan::default().with(FaultKind::SyncError, 1000));
        let mut disk = disk(1, &weather, 0, &mut fired);
        assert_eq!((disk.end(&mut fired), fired.times(FaultKind::SyncError)), (Written::Failed, 1));
        disk.heal();
        assert_eq!(disk.end(&mut fired), Written::Durable(vec![(0, 0)]));
    }
}
