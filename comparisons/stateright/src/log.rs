//! A log of at most eight entries in one machine word, so that a state needs no allocation.
//!
//! Example: `Log::EMPTY.push(2, 0).last_term()` is `Some(2)`.

/// One byte for each entry, with the first entry in the lowest byte. The four high bits of a byte
/// are the term plus one, and the others are the command.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Log(u64);

impl Log {
    pub const EMPTY: Self = Self(0);
    pub const MAX_ENTRIES: u8 = 8;

    pub fn len(self) -> u8 {
        Self::MAX_ENTRIES - (self.0.leading_zeros() / 8) as u8
    }

    pub fn push(self, term: u8, command: u8) -> Self {
        let entry = (term + 1) << 4 | command;
        Self(self.0 | u64::from(entry) << (8 * self.len()))
    }

    /// The first `len` entries. Like a slice, it panics if there are fewer.
    pub fn prefix(self, len: u8) -> Self {
        assert!(len <= self.len(), "a prefix is within the log");
        Self(self.0 & mask(len))
    }

    /// The first `start` entries of this log, followed by those of `other` from `start` on.
    pub fn splice(self, start: u8, other: Self) -> Self {
        Self(self.prefix(start).0 | other.0 & !mask(start))
    }

    pub fn starts_with(self, other: Self) -> bool {
        self.0 & mask(other.len()) == other.0
    }

    /// The term of the last of the first `len` entries.
    pub fn term_at(self, len: u8) -> Option<u8> {
        let index = len.checked_sub(1)?;
        let entry = (self.0 >> (8 * index)) as u8;
        Some((entry >> 4).checked_sub(1).expect("an index is within the log"))
    }

    pub fn last_term(self) -> Option<u8> {
        self.term_at(self.len())
    }

    /// The larger this is, the more up to date is the log.
    pub fn rank(self) -> (Option<u8>, u8) {
        (self.last_term(), self.len())
    }
}

/// The bits of the first `len` entries.
fn mask(len: u8) -> u64 {
    !u64::MAX.unbounded_shl(8 * u32::from(len))
}
