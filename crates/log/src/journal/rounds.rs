//! What the node of a segment has to find after a crash: the entries of its own journal, inside the
//! journal of the log. This is `rounds 1`:
//!
//! ```text
//!   1 │ key 8 │ the entry
//!   1 │ 0   8 │ process 2 │ members 2 │ "segment FIRST ORDERING\n" │ a checkpoint
//!   2 │ entry 8 │ start 8 │ end 8
//!   3 │ the vote in a forced seal, as text
//! ```
//!
//! Form 2 is a decided slot whose value is in an earlier entry, counted from the checkpoint.
//! A checkpoint replaces all earlier entries. So the start of a segment deletes the one before it.

use crate::batch::Batch;
use crate::error::ReplicaError;
use crate::injected_bug::{Bug, injected};
use crate::ordering::ending::StoredVote;
use crate::ordering::segment::Segment;
use crate::ordering::{Orderings, SegmentNode};
use heardof_core::Pid;
use heardof_core::value::{Value, decode_all};
use heardof_node::Config;
use heardof_node::storage::{Entry, Log};

const FORMAT: u8 = 1;
const REFERENCE: u8 = 2;
const VOTE: u8 = 3;
/// The value of a slot is sought in so many of the last entries, and at so many places of each.
const SEARCHED_ENTRIES: usize = 8;
const SEARCHED_BYTES: usize = 512;
const CHECKPOINT: u64 = 0;
/// What an entry takes in a file besides its bytes, roughly.
const ENTRY_HEAD_BYTES: u64 = 40;

/// The place of a replica in a segment.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Seat {
    pub(crate) segment: Segment,
    pub(crate) me: Pid,
    pub(crate) n: usize,
}

/// An entry of the node's journal.
#[derive(Clone, Debug, Default)]
pub(crate) struct RoundEntry {
    pub(crate) key: u64,
    pub(crate) round: u64,
    pub(crate) bytes: Vec<u8>,
}

/// The entries of the last segment that this replica has started, since their checkpoint.
#[derive(Debug, Default)]
pub(crate) struct StoredRounds {
    pub(crate) seat: Option<Seat>,
    entries: Vec<RoundEntry>,
    /// What they take in a file, and what those before the checkpoint took.
    size: u64,
    earlier_size: u64,
    /// The entry and the byte at which the last referenced value ends. The next one usually follows.
    cursor: (usize, usize),
    /// The last vote in a forced seal of this segment, or of a later one that it has not started.
    vote: Option<StoredVote>,
}

impl StoredRounds {
    /// The first slot of that segment; 0 if there was none.
    pub(crate) fn first(&self) -> u64 {
        self.seat.as_ref().map_or(0, |seat| seat.segment.first)
    }

    /// A node that only shows the state after these rounds; `None` if no algorithm has written them.
    pub(crate) fn resume_offline(
        &self,
        orderings: &Orderings,
    ) -> Result<Option<Box<dyn SegmentNode>>, ReplicaError> {
        let seat = self.seat.clone().filter(|seat| seat.segment.ordering.is_algorithm());
        let Some(Seat { segment, me, n }) = seat else { return Ok(None) };
        let Some(algorithm) = orderings.find(&segment.ordering) else {
            return Err(ReplicaError::UnknownOrdering(segment.ordering));
        };

        let config = Config { park: true, ..Config::new("offline", segment.first, me, n) };
        let node = algorithm.node(config, &mut self.for_node());
        node.map(Some).map_err(|why| ReplicaError::Ordering { segment, why })
    }

    pub(crate) fn vote(&self) -> Option<StoredVote> {
        self.vote
    }

    pub(crate) fn set_vote(&mut self, vote: StoredVote) {
        self.vote = Some(vote);
    }

    pub(crate) fn push(&mut self, seat: &Seat, entry: RoundEntry) {
        self.vote.take_if(|stored| stored.vote.segment < seat.segment.first);
        // This round may commit more.
        self.vote.iter_mut().for_each(|stored| stored.committed = None);

        if entry.key == CHECKPOINT {
            self.seat = Some(seat.clone());
            self.entries.clear();
            self.cursor = (0, 0);
            self.earlier_size = std::mem::take(&mut self.size);
        }
        assert_eq!(seat.segment.first, self.first(), "a segment begins with a checkpoint");
        self.size += ENTRY_HEAD_BYTES + entry.bytes.len() as u64;
        self.entries.push(entry);
    }

    pub(crate) fn for_node(&self) -> impl Iterator<Item = (u64, Entry)> {
        let entries = self.entries.iter().cloned();
        entries.map(|RoundEntry { key, round, bytes }| (key, Entry::State { round, bytes }))
    }

    pub(crate) fn size(&self) -> u64 {
        self.size
    }

    /// The size that they will probably have at the next checkpoint, if that is at most `limit`.
    /// Otherwise 0.
    pub(crate) fn expected_size(&self, limit: u64) -> u64 {
        let is_algorithm = |seat: &Seat| seat.segment.ordering.is_algorithm();
        let is_known = self.earlier_size <= limit && self.seat.as_ref().is_some_and(is_algorithm);
        if is_known { self.earlier_size } else { 0 }
    }

    pub(super) fn write(&self, log: &mut Log) {
        if let Some(seat) = &self.seat {
            self.entries.iter().for_each(|entry| entry.write(seat, log));
        }
        self.vote.iter().for_each(|vote| write_vote(vote, log));
    }

    /// Writes a decided slot as a reference. Returns false if its value was not found.
    pub(super) fn write_reference(&mut self, slot: u64, value: &[u8], log: &mut Log) -> bool {
        let first = self.cursor.0.max(self.entries.len().saturating_sub(SEARCHED_ENTRIES));
        let found = (first..self.entries.len()).find_map(|index| {
            let from = if index == self.cursor.0 { self.cursor.1 } else { 0 };
            let offset = find_batch(&self.entries[index].bytes[from..], value)?;
            Some((index, from + offset))
        });
        let Some((index, start)) = found else { return false };

        self.cursor = (index, start + value.len());
        let place = [index, start, self.cursor.1].map(|word| (word as u64).to_le_bytes());
        log.put_parts(super::ROUNDS, Some(slot), &[&[REFERENCE], place.as_flattened()]);
        true
    }

    /// The value that an entry of a file refers to. `None` unless it is a valid reference.
    pub(super) fn resolve(&self, bytes: &[u8]) -> Option<Batch> {
        let place: (u64, u64, u64) = decode_all(bytes.strip_prefix(&[REFERENCE])?).ok()?;
        let [index, start, end] = <[u64; 3]>::from(place).map(|word| usize::try_from(word).ok());
        Batch::from_bytes(self.entries.get(index?)?.bytes.get(start?..end?)?).ok()
    }

    /// Takes an entry of a file. `None` if it is malformed.
    pub(super) fn read(&mut self, round: u64, mut bytes: &[u8]) -> Option<()> {
        if let Some(text) = bytes.strip_prefix(&[VOTE]) {
            let mut stored = StoredVote::parse(std::str::from_utf8(text).ok()?)?;
            stored.vote.is_frozen &= !injected(Bug::FreezeForgotten);
            self.set_vote(stored);
            return Some(());
        }

        let (FORMAT, key) = <(u8, u64)>::decode(&mut bytes).ok()? else { return None };
        let seat = if key == CHECKPOINT {
            let (me, n) = <(Pid, u16)>::decode(&mut bytes).ok()?;
            let (line, rest) = bytes.split_at(bytes.iter().position(|byte| *byte == b'\n')?);
            bytes = &rest[1..];
            Seat { segment: Segment::parse(std::str::from_utf8(line).ok()?)?, me, n: n.into() }
        } else {
            self.seat.clone()?
        };

        self.push(&seat, RoundEntry { key, round, bytes: bytes.to_vec() });
        Some(())
    }
}

/// The offset of a batch, if it begins in the first [`SEARCHED_BYTES`]. Its first word is random.
#[inline]
fn find_batch(bytes: &[u8], batch: &[u8]) -> Option<usize> {
    let origin: &[u8; 8] = batch.first_chunk()?;
    let starts = &bytes[..bytes.len().min(SEARCHED_BYTES + origin.len() - 1)];
    let mut places = starts.windows(origin.len()).enumerate();
    places.find(|(at, word)| word == origin && bytes[*at..].starts_with(batch)).map(|(at, _)| at)
}

pub(super) fn write_vote(vote: &StoredVote, log: &mut Log) {
    log.put_parts(super::ROUNDS, Some(0), &[&[VOTE], vote.to_string().as_bytes()]);
}

impl RoundEntry {
    pub(super) fn write(&self, seat: &Seat, log: &mut Log) {
        let mut place = vec![];
        if self.key == CHECKPOINT {
            (seat.me, seat.n as u16).encode(&mut place);
            place.extend(format!("{}\n", seat.segment).bytes());
        }

        let parts = [&[FORMAT][..], &self.key.to_le_bytes(), &place, &self.bytes];
        log.put_parts(super::ROUNDS, Some(self.round), &parts);
    }
}
