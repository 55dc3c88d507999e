//! What the node of a segment has to find after a crash: the entries of its own journal, inside the
//! journal of the log. This is `rounds 1`:
//!
//! ```text
//!   1 │ first slot of the segment 8 │ key 8 │ the entry
//! ```
//!
//! Key 0 is a checkpoint, which replaces all earlier entries. So the start of a segment deletes the
//! one before it.

use heardof_node::storage::{Entry, Log};

const FORMAT: u8 = 1;
/// What an entry takes in a file besides its bytes, roughly.
const ENTRY_HEAD_BYTES: u64 = 40;

/// An entry of the node's journal.
#[derive(Clone, Debug, Default)]
pub(crate) struct RoundEntry {
    pub(crate) key: u64,
    pub(crate) round: u64,
    pub(crate) bytes: Vec<u8>,
}

/// The entries of the last segment that this replica has started, since their checkpoint.
#[derive(Clone, Debug, Default)]
pub(crate) struct StoredRounds {
    /// Its first slot; 0 if there was none.
    pub(crate) segment: u64,
    pub(crate) entries: Vec<RoundEntry>,
}

impl StoredRounds {
    pub(crate) fn push(&mut self, segment: u64, entry: RoundEntry) {
        if entry.key == 0 {
            self.segment = segment;
            self.entries.clear();
        }
        assert_eq!(segment, self.segment, "a segment begins with a checkpoint");
        self.entries.push(entry);
    }

    pub(crate) fn for_node(&self) -> impl Iterator<Item = (u64, Entry)> {
        self.entries
            .iter()
            .cloned()
            .map(|RoundEntry { key, round, bytes }| (key, Entry::State { round, bytes }))
    }

    pub(crate) fn size(&self) -> u64 {
        self.entries.iter().map(|entry| ENTRY_HEAD_BYTES + entry.bytes.len() as u64).sum()
    }

    /// Takes an entry of a file. `None` if it is malformed.
    pub(super) fn read(&mut self, round: u64, bytes: &[u8]) -> Option<()> {
        let (segment, bytes) = bytes.strip_prefix(&[FORMAT])?.split_first_chunk()?;
        let (key, bytes) = bytes.split_first_chunk()?;
        let segment = u64::from_le_bytes(*segment);
        let key = u64::from_le_bytes(*key);

        (key == 0 || segment == self.segment)
            .then(|| self.push(segment, RoundEntry { key, round, bytes: bytes.to_vec() }))
    }
}

impl RoundEntry {
    pub(super) fn write(&self, segment: u64, log: &mut Log) {
        let parts = [&[FORMAT][..], &segment.to_le_bytes(), &self.key.to_le_bytes(), &self.bytes];
        log.put_parts(super::ROUNDS, Some(self.round), &parts);
    }
}
