//! Stamped journals (`sectors 1`), whose files are reused without being filled again.
//!
//! ```text
//!   sector 0       "HRLG" │ 2 │ number of the journal 8 │ filler     │ stamp 4
//!   sector 1 ..    the next 508 bytes of a plain journal             │ stamp 4
//! ```
//!
//! A stamp combines the checksum of its sector, the position, and the *generation*: which use of the
//! file this is. A sector of another generation counts as filler. So [`unstamp`] returns a plain
//! journal, to which the rules of [`batches`](super::batches) apply.

use super::batches::{FILLER, SECTOR, TRAILER, Tail, visit_plain};
use crate::injected_bug::{Bug, injected};
use heardof_node::storage::{Owner, Refusal, VisitEntry};
use heardof_node::wire::crc32;
use std::io::{self, Cursor, Read, Seek};
use std::num::NonZeroU8;

/// How many bytes of the plain journal a sector holds.
const PAYLOAD: usize = SECTOR - 4;
/// Earlier releases take this for a log of another version, and refuse it.
const MAGIC: &[u8] = b"HRLG\x02";
/// These spread generation and position over a stamp, so that no flipped bit turns one valid stamp
/// into another.
const GENERATION_FACTOR: u32 = 0x9e37_79b1;
const GENERATION_INVERSE: u32 = 0x0e8b_2f51;
const POSITION_FACTOR: u32 = 0x85eb_ca6b;
const _: () = assert!(GENERATION_FACTOR.wrapping_mul(GENERATION_INVERSE) == 1);
/// A longer write is stamped in parts of this many bytes.
const PART_BYTES: usize = 512 * SECTOR;

/// Which use of a file a sector belongs to. It wraps around.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Generation(NonZeroU8);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Sector {
    Filled,
    Stamped(Generation),
    Invalid,
}

fn checksum(position: u64, payload: &[u8]) -> u32 {
    crc32(payload) ^ (position as u32).wrapping_mul(POSITION_FACTOR)
}

impl Sector {
    fn at(position: u64, bytes: &[u8; SECTOR]) -> Sector {
        let (payload, stamp) = bytes.split_last_chunk().expect("a sector has a stamp");
        // At some position, any content has a valid stamp by chance. These two are too common.
        if *bytes == [FILLER; SECTOR] {
            return Sector::Filled;
        }
        if *bytes == [0; SECTOR] {
            return Sector::Invalid;
        }

        let spread = u32::from_le_bytes(*stamp) ^ checksum(position, payload);
        let number = u8::try_from(spread.wrapping_mul(GENERATION_INVERSE)).ok();
        number.and_then(NonZeroU8::new).map(Generation).map_or(Sector::Invalid, Sector::Stamped)
    }
}

impl Generation {
    pub(crate) const FIRST: Generation = Generation(NonZeroU8::MIN);

    /// That of the journal which begins with these bytes, if it is stamped.
    pub(crate) fn of(file: &[u8]) -> Option<Generation> {
        match Sector::at(0, file.first_chunk()?) {
            Sector::Stamped(generation) => Some(generation),
            Sector::Filled | Sector::Invalid => None,
        }
    }

    pub(crate) fn next(self) -> Generation {
        self.0.checked_add(1).map_or(Generation::FIRST, Generation)
    }

    /// Whether the bytes at this offset of a file count as filler in this generation.
    pub(crate) fn ignores(self, offset: u64, bytes: &[u8]) -> bool {
        let (sectors, rest) = bytes.as_chunks();
        let is_ignored = |(position, sector)| match Sector::at(position, sector) {
            Sector::Filled => true,
            Sector::Stamped(generation) => generation != self,
            Sector::Invalid => false,
        };
        rest.is_empty() && (offset / SECTOR as u64..).zip(sectors).all(is_ignored)
    }

    fn stamp(self, position: u64, payload: &[u8]) -> [u8; 4] {
        let spread = u32::from(self.0.get()).wrapping_mul(GENERATION_FACTOR);
        (checksum(position, payload) ^ spread).to_le_bytes()
    }
}

/// The offset in a stamped file of this byte of its plain journal.
pub(crate) fn stamped_offset(plain: usize) -> usize {
    (1 + plain / PAYLOAD) * SECTOR + plain % PAYLOAD
}

/// Writes a stamped journal.
pub(crate) struct Stamper {
    generation: Generation,
    /// The sector in which the next write begins, and what it holds already.
    position: u64,
    prefix: Vec<u8>,
    /// Memory for the sectors of a write.
    part: Vec<u8>,
}

impl Stamper {
    /// The generation must [ignore](Generation::ignores) the whole file.
    pub(crate) fn new(generation: Generation) -> Stamper {
        Stamper { generation, position: 0, prefix: vec![], part: vec![] }
    }

    /// The offset at which the next write begins.
    pub(crate) fn offset(&self) -> u64 {
        self.position * SECTOR as u64 + self.prefix.len() as u64
    }

    /// The offset at which a write of so many bytes ends, with its trailer.
    pub(crate) fn end_of(&self, length: usize) -> u64 {
        let sectors = (self.prefix.len() + length + TRAILER).div_ceil(PAYLOAD);
        (self.position.max(1) + sectors as u64) * SECTOR as u64
    }

    /// Appends to the journal with this number, through `write_at`. After an error the call may be
    /// repeated.
    pub(crate) fn append(
        &mut self,
        number: u64,
        bytes: &[u8],
        mut write_at: impl FnMut(&[u8], u64) -> io::Result<()>,
    ) -> io::Result<()> {
        let end = self.end_of(bytes.len()) / SECTOR as u64;
        let mut offset = self.offset();
        let mut rest = bytes;
        let part = &mut self.part;
        part.clone_from(&self.prefix);

        for position in self.position..end {
            let start = part.len() / SECTOR * SECTOR;
            if position == 0 {
                part.extend_from_slice(MAGIC);
                part.extend_from_slice(&number.to_le_bytes());
            } else {
                let (payload, later) = rest.split_at(rest.len().min(start + PAYLOAD - part.len()));
                part.extend_from_slice(payload);
                rest = later;
            }
            part.resize(start + PAYLOAD, FILLER);
            part.extend_from_slice(&self.generation.stamp(position, &part[start..]));

            if part.len() == PART_BYTES || position + 1 == end {
                // The file has the prefix already.
                write_at(&part[offset as usize % SECTOR..], offset)?;
                offset = (position + 1) * SECTOR as u64;
                part.clear();
            }
        }

        let length = self.prefix.len() + bytes.len();
        self.position = self.position.max(1) + (length / PAYLOAD) as u64;
        if length >= PAYLOAD {
            self.prefix.clear();
        }
        self.prefix.extend_from_slice(&bytes[bytes.len().saturating_sub(length % PAYLOAD)..]);
        Ok(())
    }
}

/// Visits the entries of a plain or stamped journal. `number` is the one in its name, if that is
/// known. If the journal is refused, the entries must not be used.
pub(super) fn visit_journal(
    owner: &Owner,
    number: Option<u64>,
    mut file: impl Read + Seek,
    visit: &mut VisitEntry<'_>,
) -> io::Result<Result<Tail, Refusal>> {
    let mut bytes = vec![];
    file.by_ref().take(MAGIC.len() as u64).read_to_end(&mut bytes)?;
    if bytes != MAGIC {
        return visit_plain(owner, SECTOR, file, visit);
    }

    file.read_to_end(&mut bytes)?;
    let plain = match unstamp(bytes, number) {
        Ok(plain) => plain,
        Err(refusal) => return Ok(Err(refusal)),
    };

    let damaged = |at, why| Err(Refusal::Damaged { at: stamped_offset(at), why });
    Ok(match visit_plain(owner, PAYLOAD, Cursor::new(&plain[..]), visit)? {
        // No earlier release has written it, so it has to end in filler.
        Ok(Tail::Unfilled { at } | Tail::Truncated { at }) => {
            damaged(at, "the file is cut short or overwritten, so votes may be missing")
        }
        Err(Refusal::Damaged { at, why }) => damaged(at, why),
        other => other,
    })
}

/// The plain journal in a stamped file.
///
/// Invalid sectors behind the last written one become zeros. They are either damage or a growth that
/// a crash has interrupted, and only the batches can tell which.
pub(crate) fn unstamp(mut file: Vec<u8>, number: Option<u64>) -> Result<Vec<u8>, Refusal> {
    let damaged = |position: usize, why| Refusal::Damaged { at: position * SECTOR, why };
    let current = Generation::of(&file).ok_or(damaged(0, "the header is invalid"))?;
    if number.is_some_and(|number| !file[MAGIC.len()..].starts_with(&number.to_le_bytes())) {
        return Err(damaged(0, "the file has the content of another journal"));
    }

    let sectors = file.len() / SECTOR;
    let mut first_invalid = None;
    for position in 1..sectors {
        let from = position * SECTOR;
        let to = (position - 1) * PAYLOAD;
        match Sector::at(position as u64, &file.as_chunks().0[position]) {
            Sector::Stamped(found) if found == current || injected(Bug::OldSectorsRead) => {
                if let Some(invalid) = first_invalid {
                    return Err(damaged(invalid, "a sector has a wrong checksum"));
                }
                file.copy_within(from..from + PAYLOAD, to);
            }
            Sector::Stamped(_) | Sector::Filled => file[to..to + PAYLOAD].fill(FILLER),
            Sector::Invalid => {
                first_invalid.get_or_insert(position);
                file[to..to + PAYLOAD].fill(0);
            }
        }
    }

    file.truncate((sectors - 1) * PAYLOAD);
    Ok(file)
}

#[cfg(test)]
mod tests;
