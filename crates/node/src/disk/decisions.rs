//! The records of finished instances, by number, until the application releases them. For example,
//! after `put(7, ..)` and `commit()`, `get(7)` has the record in every later process.
//!
//! This is `decisions 1`. Neither the memory nor the time of a start grows with the number of
//! records, and the numbers may be sparse.
//!
//! | module | has |
//! |---|---|
//! | `files` | the order of a commit, and when segments are cleaned and removed |
//! | `head` | the file that says what is committed |
//! | `tree`, `link` | the index |
//! | `segments` | the files with the records and the index |
//! | `window` | what a process without storage has instead |
//!
//! Every record and every node has its checksum in the link to it. A damaged record is
//! [reported](Found::Damaged) and can be replaced. A damaged index is an error, because the process
//! can no longer tell which instances must not start again.

mod files;
mod head;
mod link;
mod segments;
mod tree;
mod window;

pub use link::{Span, Summary};
pub use window::RECORDS_IN_MEMORY;

use super::{Directory, DiskError};
use crate::InstanceId;
use crate::injected_bug::{Bug, injected};
use crate::storage::Owner;
use files::Files;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use tree::{Change, FANOUT};
use window::Window;

/// The most spans that describe a store: a node on each level of the highest index.
pub const MAX_SPANS: usize = 16 * FANOUT;

/// What was released.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Floor {
    /// All instances below this one.
    pub below: InstanceId,
    /// The last consecutive ones among them that were decided: the first and the last.
    pub last_range: Option<(InstanceId, InstanceId)>,
}

/// How an instance has finished.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Origin {
    /// It has decided, and the log of the node shows that.
    Decided,
    /// It has the decision of its peers, which a crash before the next commit loses.
    Adopted,
    /// It has halted without a decision, and the log of the node shows that.
    Halted,
}

/// What a store has of an instance.
#[derive(Debug)]
pub enum Found {
    /// The instance has not finished here.
    Nothing,
    /// It has finished, with this record.
    Record(Vec<u8>),
    /// It is below the floor.
    Released,
    /// It has finished, but is not among the last [`RECORDS_IN_MEMORY`].
    Forgotten,
    /// It has finished, but its record cannot be read.
    Damaged(DiskError),
}

struct Uncommitted {
    bytes: Vec<u8>,
    origin: Origin,
    /// Whether it counts in summaries. Otherwise it is no decision, or replaces a committed one.
    counts: bool,
}

enum Backing {
    Files(Box<Files>),
    /// Nothing is ever committed.
    Memory(Window),
}

/// The finished instances of a process. After an error, the process has to stop.
pub struct Decisions {
    backing: Backing,
    uncommitted: BTreeMap<InstanceId, Uncommitted>,
    uncommitted_bytes: usize,
    floor: Floor,
}

impl Decisions {
    /// The store of a process without storage.
    pub fn in_memory() -> Decisions {
        Decisions::new(Backing::Memory(Window::default()), Floor::default())
    }

    /// Opens the store beside the log of `owner`, whose lock the caller holds. The first commit
    /// creates its files.
    pub fn open(directory: &Directory, owner: &Owner) -> Result<Decisions, DiskError> {
        let files = Files::open(directory, owner)?;
        let floor = files.floor();
        Ok(Decisions::new(Backing::Files(Box::new(files)), floor))
    }

    fn new(backing: Backing, floor: Floor) -> Decisions {
        Decisions { backing, uncommitted: BTreeMap::new(), uncommitted_bytes: 0, floor }
    }

    /// Checks that the store belongs to the log of the node. `has_entries` tells whether that log
    /// has any, and `moved` are instances of which it says that they are here.
    pub fn check_log(&mut self, has_entries: bool, moved: &[InstanceId]) -> Result<(), DiskError> {
        let Backing::Files(files) = &mut self.backing else { return Ok(()) };
        if !has_entries && !files.is_empty() {
            return Err(files.refused("the log that belongs to these decisions is missing"));
        }
        for instance in moved {
            if *instance >= self.floor.below && !files.contains(*instance)? {
                return Err(files.refused("this file is missing, or older than the log"));
            }
        }
        Ok(())
    }

    /// Up to where the instances are released.
    pub fn floor(&self) -> Floor {
        self.floor
    }

    /// The instances below this one stay released after a crash.
    pub fn committed_floor(&self) -> InstanceId {
        match &self.backing {
            Backing::Files(files) => files.floor().below,
            Backing::Memory(_) => self.floor.below,
        }
    }

    /// Whether the instance has finished or is released, and so must never start.
    pub fn contains(&mut self, instance: InstanceId) -> Result<bool, DiskError> {
        if instance < self.floor.below || self.uncommitted.contains_key(&instance) {
            return Ok(true);
        }
        match &mut self.backing {
            Backing::Files(files) => files.contains(instance),
            Backing::Memory(window) => Ok(window.has_forgotten(instance)),
        }
    }

    /// Looks an instance up, also among the uncommitted records.
    pub fn get(&mut self, instance: InstanceId) -> Result<Found, DiskError> {
        if instance < self.floor.below {
            return Ok(Found::Released);
        }
        if let Some(record) = self.uncommitted.get(&instance) {
            return Ok(Found::Record(record.bytes.clone()));
        }

        Ok(match &mut self.backing {
            Backing::Files(files) => match files.get(instance)? {
                Some(record) => record.map_or_else(Found::Damaged, Found::Record),
                None => Found::Nothing,
            },
            Backing::Memory(window) if window.has_forgotten(instance) => Found::Forgotten,
            Backing::Memory(_) => Found::Nothing,
        })
    }

    /// The record that waits for a commit.
    fn waiting(&self, instance: InstanceId) -> Option<&Uncommitted> {
        self.uncommitted.get(&instance).filter(|_| matches!(self.backing, Backing::Files(_)))
    }

    /// Whether the record of a finished instance needs no further commit.
    pub fn is_committed(&self, instance: InstanceId) -> bool {
        self.waiting(instance).is_none()
    }

    /// Whether the result of a finished instance survives a crash, so that it may be reported.
    pub fn is_durable(&self, instance: InstanceId) -> bool {
        self.waiting(instance).is_none_or(|record| record.origin != Origin::Adopted)
            || injected(Bug::AdoptedVolatile)
    }

    /// Adds the record of an instance, or replaces it by one with the same result.
    pub fn put(
        &mut self,
        instance: InstanceId,
        origin: Origin,
        bytes: Vec<u8>,
    ) -> Result<(), DiskError> {
        let is_new = !self.contains(instance)?;
        if let Some(record) = self.uncommitted.get_mut(&instance) {
            self.uncommitted_bytes = self.uncommitted_bytes + bytes.len() - record.bytes.len();
            record.bytes = bytes;
            return Ok(());
        }
        if instance < self.floor.below || !is_new && matches!(self.backing, Backing::Memory(_)) {
            return Ok(());
        }

        self.uncommitted_bytes += bytes.len();
        let counts = is_new && origin != Origin::Halted;
        self.uncommitted.insert(instance, Uncommitted { bytes, origin, counts });
        if let Backing::Memory(window) = &mut self.backing
            && let Some(oldest) = window.push(instance).and_then(|k| self.uncommitted.remove(&k))
        {
            self.uncommitted_bytes -= oldest.bytes.len();
        }
        Ok(())
    }

    /// Releases the instances below this one. The next commit makes that durable.
    pub fn release(&mut self, below: InstanceId) -> Result<(), DiskError> {
        if below <= self.floor.below {
            return Ok(());
        }

        let last_range = match (self.floor.last_range, self.last_range(below)?) {
            (Some((first, end)), Some((next, last))) if end + 1 == next => Some((first, last)),
            (earlier, later) => later.or(earlier),
        };
        self.floor = Floor { below, last_range };

        let kept = self.uncommitted.split_off(&below);
        let dropped = std::mem::replace(&mut self.uncommitted, kept);
        self.uncommitted_bytes -= dropped.values().map(|record| record.bytes.len()).sum::<usize>();
        if let Backing::Memory(window) = &mut self.backing {
            window.release(below);
        }
        Ok(())
    }

    /// The last consecutive decided instances between the floor and `below`.
    fn last_range(&mut self, below: InstanceId) -> Result<Option<(u64, u64)>, DiskError> {
        let floor = self.floor.below;
        let end = bisect(floor, below, |from| Ok(self.summary(from..=below - 1)?.count == 0))?;
        let first =
            bisect(floor, end, |from| Ok(self.summary(from..=end - 1)?.count == end - from))?;
        Ok((first < end).then(|| (first, end - 1)))
    }

    /// How many records wait for a commit, and their bytes.
    pub fn backlog(&self) -> (usize, usize) {
        match self.backing {
            Backing::Files(_) => (self.uncommitted.len(), self.uncommitted_bytes),
            Backing::Memory(_) => (0, 0),
        }
    }

    /// Whether a commit would free room on the disk.
    pub fn needs_cleaning(&self) -> bool {
        matches!(&self.backing, Backing::Files(files) if files.needs_cleaning())
    }

    /// Makes the floor and all records durable. Returns false if the disk is full. The floor rises
    /// even then, which frees room.
    pub fn commit(&mut self) -> Result<bool, DiskError> {
        let Backing::Files(files) = &mut self.backing else { return Ok(true) };
        if files.floor() != self.floor && !files.release(self.floor)? {
            return Ok(false);
        }

        let stays = |record: &Uncommitted| {
            injected(Bug::AdoptedVolatile) && record.origin == Origin::Adopted
        };
        let changes: Vec<Change<'_>> = (self.uncommitted.iter())
            .filter(|(_, record)| !stays(record))
            .map(|(instance, Uncommitted { bytes, origin, .. })| Change {
                instance: *instance,
                is_decided: *origin != Origin::Halted,
                bytes,
            })
            .collect();
        let is_committed =
            changes.is_empty() && !files.needs_cleaning() || files.commit(&changes)?;
        if is_committed {
            self.uncommitted.retain(|_, record| stays(record));
            self.uncommitted_bytes = self.uncommitted.values().map(|kept| kept.bytes.len()).sum();
        }
        Ok(is_committed)
    }

    fn uncommitted_in(&self, range: RangeInclusive<u64>) -> impl Iterator<Item = InstanceId> {
        self.uncommitted.range(range).filter(|(_, record)| record.counts).map(|(key, _)| *key)
    }

    /// The decided instances in a range that are not released.
    pub fn summary(&mut self, range: RangeInclusive<InstanceId>) -> Result<Summary, DiskError> {
        let range = self.floor.below.max(*range.start())..=*range.end();
        if range.is_empty() {
            return Ok(Summary::default());
        }

        let committed = match &mut self.backing {
            Backing::Files(files) => files.summary(range.clone())?,
            Backing::Memory(_) => Summary::default(),
        };
        Ok(self.uncommitted_in(range).map(Summary::of).fold(committed, Summary::with))
    }

    /// The decided instances from `from` on, but for the [`recent`](Decisions::recent) ones, in at
    /// most [`MAX_SPANS`] ascending spans. The first is dense, and later ones grow exponentially.
    pub fn spans(&mut self, from: InstanceId) -> Result<Vec<Span>, DiskError> {
        let from = from.max(self.floor.below);
        if let Backing::Files(files) = &mut self.backing {
            return files.spans(from);
        }

        let mut singles = self.uncommitted_in(from..=InstanceId::MAX).map(Span::of);
        let sizes = (0..).map(|k| FANOUT.pow((k / FANOUT) as u32));
        Ok(sizes.map_while(|size| singles.by_ref().take(size).reduce(Span::with)).collect())
    }

    /// The decided instances that wait for their first commit.
    pub fn recent(&self) -> impl Iterator<Item = InstanceId> {
        let has_files = matches!(self.backing, Backing::Files(_));
        self.uncommitted_in(0..=InstanceId::MAX).take_while(move |_| has_files)
    }
}

/// The first number from `low` on for which `holds`, or `high`. It holds for all later ones too.
fn bisect(
    mut low: u64,
    mut high: u64,
    mut holds: impl FnMut(u64) -> Result<bool, DiskError>,
) -> Result<u64, DiskError> {
    while low < high {
        let middle = low.midpoint(high);
        if holds(middle)? {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    Ok(low)
}
