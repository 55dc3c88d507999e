//! Reads a file one batch at a time, and tells a torn last write from damage.
//!
//! A journal is filled with [`FILLER`] before it is used, and at least [`TRAILER`] bytes of it stay
//! behind the last write. A crash leaves each sector of that write either written or filled.
//! Anything else after the last valid batch is damage: zeros, garbage, the end of the file.

use crate::stored::zeroed_journal;
use heardof_node::storage::{self, HEADER, Owner, Refusal, VisitEntry, batch_length, visit_batch};
use std::io::{self, BufReader, Read, Seek, SeekFrom};

/// The content of the unused part of a journal. File systems and disks produce 0x00 and 0xff when
/// they lose data.
pub(crate) const FILLER: u8 = 0xf5;
/// How many bytes of filler follow every write.
pub(crate) const TRAILER: usize = 8;
/// The smallest unit that a disk writes atomically.
pub(crate) const SECTOR: usize = 512;
/// The magic number and the length, with which a batch begins.
const BATCH_HEAD: usize = 8;
const MAGIC: &[u8] = b"BTCH";
const CHECKSUM: usize = 4;

/// What follows the last valid batch of a journal.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Tail {
    /// Filler, perhaps after a torn write. No durable batch is missing.
    Filled,
    /// Zeros or other bytes from this offset on. That is a possible end only for a journal of an
    /// earlier release.
    Unfilled { at: usize },
    /// The file ends within a batch that begins at this offset.
    Truncated { at: usize },
}

/// Visits the entries of the valid batches at the beginning of a file. Returns where they end; 0 if
/// the header is not that of `owner`.
pub(super) fn visit_batches(
    owner: &Owner,
    file: impl Read,
    length: u64,
    visit: &mut VisitEntry<'_>,
) -> io::Result<u64> {
    let mut file = BufReader::with_capacity(length.min(1 << 16) as usize, file);
    let mut batch = vec![0; HEADER];
    if length < HEADER as u64 {
        return Ok(0);
    }
    file.read_exact(&mut batch)?;
    if batch != storage::create(owner).0 {
        return Ok(0);
    }
    let (mut at, mut number) = (HEADER as u64, 0);
    while length - at >= BATCH_HEAD as u64 {
        let mut head = [0; BATCH_HEAD];
        file.read_exact(&mut head)?;
        let Some(size) = batch_length(head).filter(|size| *size as u64 <= length - at) else {
            break;
        };
        batch.resize(size, 0);
        batch[..BATCH_HEAD].copy_from_slice(&head);
        file.read_exact(&mut batch[BATCH_HEAD..])?;
        if !visit_batch(&batch, number, visit) {
            break;
        }
        (at, number) = (at + size as u64, number + 1);
    }
    Ok(at)
}

/// Visits the entries of a plain journal, of which `sector` bytes are written atomically. If it is
/// refused, they must not be used.
pub(super) fn visit_plain(
    owner: &Owner,
    sector: usize,
    mut file: impl Read + Seek,
    visit: &mut VisitEntry<'_>,
) -> io::Result<Result<Tail, Refusal>> {
    let length = file.seek(SeekFrom::End(0))?;
    file.rewind()?;
    let at = visit_batches(owner, &mut file, length, visit)? as usize;
    let mut rest = vec![];
    file.seek(SeekFrom::Start(at as u64))?;
    file.read_to_end(&mut rest)?;
    match zeroed_journal::is_unfilled(at, &rest) {
        Ok(false) => {}
        unfilled => return Ok(unfilled.map(|_| Tail::Unfilled { at })),
    }
    if at == 0 || !is_all(&rest, FILLER) {
        // This finds a foreign header, a flipped bit, and valid batches after an invalid one.
        let mut whole = vec![];
        file.rewind()?;
        file.read_to_end(&mut whole)?;
        if let Err(refusal) = storage::recover(owner, &whole) {
            return Ok(Err(refusal));
        }
    }
    Ok(Ok(tail(at, &rest, sector)))
}

/// The length to which a plain journal can be cut, if only filler follows its batches.
pub(crate) fn needed_length(owner: &Owner, mut file: impl Read + Seek) -> io::Result<Option<u64>> {
    let length = file.seek(SeekFrom::End(0))?;
    file.rewind()?;
    let end = visit_batches(owner, &mut file, length, &mut |_, _, _| ())?;
    let needed = (end + TRAILER as u64).next_multiple_of(SECTOR as u64);
    if end == 0 || needed >= length {
        return Ok(None);
    }

    // A torn write is recognised by the filler after it, which may be far away.
    let mut rest = vec![];
    file.seek(SeekFrom::Start(end))?;
    file.read_to_end(&mut rest)?;
    Ok(is_all(&rest, FILLER).then_some(needed))
}

fn is_all(bytes: &[u8], byte: u8) -> bool {
    // A comparison of slices is fast in a debug build too, and a journal has megabytes of filler.
    let expected = [byte; 4096];
    bytes.chunks(expected.len()).all(|chunk| expected.starts_with(chunk))
}

/// Classifies `rest`, which begins at offset `at` of its file and not with a valid batch.
fn tail(at: usize, rest: &[u8], sector: usize) -> Tail {
    let Some(head) = rest.first_chunk::<BATCH_HEAD>().filter(|_| at > 0) else {
        return Tail::Truncated { at };
    };
    let has_unwritten_sector = |bytes: &[u8]| {
        let (first, others) = bytes.split_at((sector - at % sector).min(bytes.len()));
        std::iter::once(first).chain(others.chunks(sector)).any(|sector| is_all(sector, FILLER))
    };
    if has_unwritten_sector(head)
        && head.iter().zip(MAGIC).all(|(found, magic)| found == magic || *found == FILLER)
    {
        return Tail::Filled;
    }
    let Some(length) = batch_length(*head) else { return Tail::Unfilled { at } };
    let Some((batch, after)) = rest.split_at_checked(length) else { return Tail::Truncated { at } };
    let is_torn = has_unwritten_sector(batch) || is_all(&batch[length - CHECKSUM..], FILLER);
    if is_torn && after.get(..TRAILER).is_some_and(|trailer| is_all(trailer, FILLER)) {
        Tail::Filled
    } else {
        Tail::Unfilled { at }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::Pid;
    use std::io::Cursor;

    fn owner() -> Owner {
        Owner { cluster: 1, fingerprint: 2, process: Pid::new(0) }
    }

    /// A journal with three batches, the last of `size` bytes, and the range of that one.
    fn journal(padding: usize, size: usize) -> (Vec<u8>, std::ops::Range<usize>) {
        let (mut bytes, mut log) = storage::create(&owner());
        let mut start = 0;
        for size in [10, padding, size] {
            log.put_parts(7, None, &[&vec![3; size]]);
            start = bytes.len();
            bytes.extend(log.seal().expect("there is an entry"));
        }
        let last = start..bytes.len();
        bytes.resize(last.end + 600, FILLER);
        (bytes, last)
    }

    /// How many entries a replica would start with.
    fn accepted(bytes: &[u8]) -> Option<usize> {
        let mut count = 0;
        let tail = visit_plain(&owner(), SECTOR, Cursor::new(bytes), &mut |_, _, _| count += 1)
            .expect("memory can be read");
        (tail == Ok(Tail::Filled)).then_some(count)
    }

    #[test]
    fn every_torn_write_is_dropped() {
        for padding in 0..SECTOR {
            let (whole, last) = journal(padding, 700);
            assert_eq!(accepted(&whole), Some(3));
            let sectors = last.start / SECTOR..last.end.div_ceil(SECTOR);
            for unwritten in 1..1 << sectors.len() {
                let mut bytes = whole.clone();
                last.clone()
                    .filter(|at| unwritten >> (at / SECTOR - sectors.start) & 1 == 1)
                    .for_each(|at| bytes[at] = FILLER);
                assert_eq!(
                    accepted(&bytes),
                    Some(if bytes == whole { 3 } else { 2 }),
                    "padding {padding}, sectors {unwritten:b}"
                );
            }
        }
    }

    #[test]
    fn a_journal_without_its_unused_part_has_all_entries() {
        let needed = |bytes: &[u8]| needed_length(&owner(), Cursor::new(bytes)).expect("memory");
        for padding in 0..SECTOR {
            let (mut bytes, last) = journal(padding, 700);
            let length = needed(&bytes).expect("more than a sector is unused");
            assert_eq!(accepted(&bytes[..length as usize]), Some(3), "padding {padding}");

            bytes[last.end - SECTOR..].fill(FILLER);
            assert_eq!(needed(&bytes), None, "the last write is torn");
        }
    }

    #[test]
    fn every_loss_of_written_bytes_is_refused() {
        let (whole, last) = journal(400, 100);
        for at in 0..last.end {
            assert_eq!(accepted(&whole[..at]), None, "truncated at {at}");
            for (lost, length) in [(0, 4), (0, SECTOR), (0, whole.len()), (0xff, SECTOR)] {
                let mut bytes = whole.clone();
                bytes.iter_mut().skip(at).take(length).for_each(|byte| *byte = lost);
                assert!(
                    bytes == whole || accepted(&bytes).is_none(),
                    "{length} bytes of {lost} at {at}"
                );
            }
        }
    }
}
