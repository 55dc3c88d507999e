//! Reads the journals that were written since a snapshot, the oldest first.

use super::batches::Tail;
use super::sectors::visit_journal;
use super::{LIVES, MARK, ROUNDS, STANDING, StoredRounds, read_vote};
use crate::batch::Batch;
use crate::cluster::standing::Standing;
use crate::replica::{Incarnations, Past, Vote};
use heardof_node::storage::{Owner, Refusal};
use std::collections::BTreeMap;
use std::io::{self, Cursor, Read, Seek};
use std::ops::Range;

/// What the journals so far say.
#[derive(Default)]
pub(crate) struct Reading {
    past: Past,
    standing: Standing,
    /// The journals are not all of one cluster.
    has_two_charters: bool,
    /// The slots whose last vote is also their decision, for each journal.
    known: Vec<Range<u64>>,
    entries: BTreeMap<u64, SlotEntry>,
    pub(crate) rounds: StoredRounds,
}

/// The last entry for a slot.
enum SlotEntry {
    Decided(Batch),
    Voted(Vote),
}

impl SlotEntry {
    fn batch(&self) -> &Batch {
        let (SlotEntry::Decided(batch) | SlotEntry::Voted(Vote { x: batch, .. })) = self;
        batch
    }
}

impl Reading {
    /// Reads the next journal. After a refusal, nothing that was read may be used.
    pub(crate) fn journal(
        &mut self,
        owner: &Owner,
        number: Option<u64>,
        file: impl Read + Seek,
    ) -> io::Result<Result<Tail, Refusal>> {
        let (mut known, mut is_understood) = (0..0, true);
        let tail = visit_journal(owner, number, file, &mut |slot, round, bytes| {
            is_understood &= self.put(slot, round, bytes, &mut known).is_some()
        })?;
        self.known.push(known);
        if self.has_two_charters {
            return Ok(Err(Refusal::Foreign { what: "cluster than the journal before it" }));
        }
        let unknown = Refusal::Damaged {
            at: 0,
            why: "an entry cannot be decoded; it may be of a later release",
        };
        Ok(tail.and_then(|tail| if is_understood { Ok(tail) } else { Err(unknown) }))
    }

    /// Takes an entry, which replaces earlier ones of its slot. `None` if it is malformed.
    fn put(
        &mut self,
        slot: u64,
        round: Option<u64>,
        bytes: &[u8],
        known: &mut Range<u64>,
    ) -> Option<()> {
        match (slot, round) {
            (MARK, Some(noted)) => {
                let (words, later) = bytes.as_chunks::<8>().0.split_first_chunk()?;
                let [reserved, votes_from, begun] = words.map(u64::from_le_bytes);
                // A hold begins and ends with a new standing, which is read without it.
                if let Some(hold) = later.first() {
                    self.standing.formats.hold_at(u64::from_le_bytes(*hold).try_into().ok()?);
                }
                self.past.reserved = reserved;
                self.past.votes_from = Some(votes_from).filter(|from| *from != u64::MAX);
                *known = begun..noted;
            }
            (LIVES, None) => self.past.lives = Incarnations::from_bytes(bytes)?,
            (STANDING, None) => {
                let earlier =
                    std::mem::replace(&mut self.standing, Standing::parse(bytes)?).charter;
                self.has_two_charters |=
                    earlier.is_some_and(|earlier| self.standing.charter != Some(earlier));
            }
            (ROUNDS, Some(number)) => match self.rounds.resolve(bytes) {
                Some(batch) => _ = self.entries.insert(number, SlotEntry::Decided(batch)),
                None => self.rounds.read(number, bytes)?,
            },
            (MARK | LIVES, _) => return None,
            (_, Some(round)) => {
                _ = self.entries.insert(slot, SlotEntry::Voted(read_vote(round, bytes)?))
            }
            (_, None) => {
                _ = self.entries.insert(slot, SlotEntry::Decided(Batch::from_bytes(bytes).ok()?))
            }
        }
        Some(())
    }

    /// The values of all votes and decisions that have not been taken.
    pub(crate) fn batches(&self) -> impl Iterator<Item = &Batch> {
        self.entries.values().map(SlotEntry::batch)
    }

    fn is_decided(&self, slot: u64, entry: &SlotEntry) -> bool {
        matches!(entry, SlotEntry::Decided(_))
            || self.known.iter().any(|slots| slots.contains(&slot))
    }

    /// How many slots the replica had applied at its last write.
    pub(crate) fn applied(&self) -> u64 {
        self.known.iter().map(|slots| slots.end).max().unwrap_or(0)
    }

    /// The decisions of the slots before this one, in order.
    pub(crate) fn decided_before(&self, end: u64) -> impl Iterator<Item = (u64, &Batch)> {
        self.entries
            .range(..end)
            .filter(|(slot, entry)| self.is_decided(**slot, entry))
            .map(|(slot, entry)| (*slot, entry.batch()))
    }

    /// Takes the decisions of consecutive slots from this one on. The earlier slots are applied,
    /// and their entries are dropped.
    pub(crate) fn take_decided(&mut self, from: u64) -> BTreeMap<u64, Batch> {
        self.entries = self.entries.split_off(&from);
        let take = |slot| {
            self.entries.get(&slot).filter(|entry| self.is_decided(slot, entry))?;
            self.entries.remove(&slot).map(|entry| (slot, entry.batch().clone()))
        };
        (from..).map_while(take).collect()
    }

    pub(crate) fn end(mut self) -> (Past, Standing) {
        for (slot, entry) in std::mem::take(&mut self.entries) {
            match entry {
                SlotEntry::Voted(vote) if !self.is_decided(slot, &entry) => {
                    _ = self.past.votes.insert(slot, vote)
                }
                decided => _ = self.past.decided.insert(slot, decided.batch().clone()),
            }
        }
        (self.past, self.standing)
    }
}

impl Past {
    /// Reads the journals written since this snapshot, oldest first. An incomplete last batch
    /// counts as a torn write.
    ///
    /// # Errors
    /// If one cannot be trusted.
    pub fn read<'a>(
        owner: &Owner,
        snapshot: Option<Vec<u8>>,
        journals: impl IntoIterator<Item = &'a [u8]>,
    ) -> Result<Past, Refusal> {
        let mut reading = Reading::default();
        for journal in journals {
            reading.journal(owner, None, Cursor::new(journal)).expect("memory can be read")?;
        }
        Ok(Past { snapshot, ..reading.end().0 })
    }
}
