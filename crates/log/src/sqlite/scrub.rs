//! Overwrites the unused bytes of a database file with zeros. For example, a deleted row stays in a
//! free block of its page until then, and would be in every backup.
//!
//! `VACUUM` would need the space for a second copy, and `secure_delete` leaves the rows that were
//! deleted without it. No page moves here, so the file is the same database afterwards. The layout is
//! that of <https://www.sqlite.org/fileformat.html>.

use std::fs::File;
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::ops::Range;

/// The bytes of the first page that precede its b-tree.
const FILE_HEADER: usize = 100;

/// The first byte of a b-tree page.
const INDEX_INTERIOR: u8 = 2;
const TABLE_INTERIOR: u8 = 5;
const INDEX_LEAF: u8 = 10;
const TABLE_LEAF: u8 = 13;

/// Scrubs a database without a write-ahead log. `roots` are the root pages in its schema.
pub(super) fn scrub(file: &File, roots: impl Iterator<Item = u64>) -> io::Result<()> {
    let mut pages = Pages::open(file)?;
    pages.scrub_free_list()?;

    let mut open = Vec::from_iter(roots.chain([1]));
    while let Some(number) = open.pop() {
        pages.scrub_node(number, &mut open)?;
    }
    Ok(())
}

struct Pages<'a> {
    file: &'a File,
    size: usize,
    /// Without the bytes that extensions reserve at the end of each page.
    usable: usize,
    first_trunk: u64,
    /// How many pages are not visited yet. It ends a cycle in a damaged file.
    remaining: u64,
}

/// An entry of a b-tree page.
struct Cell {
    bytes: Range<usize>,
    /// The first overflow page, and how many bytes that chain has.
    overflow: Option<(u64, usize)>,
}

impl Pages<'_> {
    fn open(mut file: &File) -> io::Result<Pages<'_>> {
        let mut header = [0; FILE_HEADER];
        file.rewind()?;
        file.read_exact(&mut header)?;

        let size = match number(&header, 16, 2)? {
            1 => 1 << 16,
            size @ 512.. => size,
            _ => return Err(malformed()),
        };
        Ok(Pages {
            file,
            size,
            usable: size - usize::from(header[20]),
            first_trunk: page_number(&header, 32)?,
            remaining: file.metadata()?.len() / size as u64,
        })
    }

    /// Keeps only those bytes of a page that `used` lists.
    fn scrub_page(
        &mut self,
        number: u64,
        used: impl FnOnce(&[u8]) -> io::Result<Vec<Range<usize>>>,
    ) -> io::Result<()> {
        self.remaining = self.remaining.checked_sub(1).ok_or_else(malformed)?;
        let start =
            SeekFrom::Start(number.checked_sub(1).ok_or_else(malformed)? * self.size as u64);
        let mut page = vec![0; self.usable];
        self.file.seek(start)?;
        self.file.read_exact(&mut page)?;

        let mut scrubbed = vec![0; self.usable];
        for range in used(&page)? {
            let bytes = page.get(range.clone()).ok_or_else(malformed)?;
            scrubbed[range].copy_from_slice(bytes);
        }
        if scrubbed != page {
            self.file.seek(start)?;
            self.file.write_all(&scrubbed)?;
        }
        Ok(())
    }

    /// A trunk has the next trunk, a count, and so many leaves. A leaf has nothing.
    fn scrub_free_list(&mut self) -> io::Result<()> {
        let mut trunk = self.first_trunk;
        while trunk != 0 {
            let mut leaves = vec![];
            self.scrub_page(trunk, |page| {
                trunk = page_number(page, 0)?;
                for k in 0..number(page, 4, 4)? {
                    leaves.push(page_number(page, 8 + 4 * k)?);
                }
                Ok(vec![0..8, 8..8 + 4 * leaves.len()])
            })?;
            leaves.into_iter().try_for_each(|leaf| self.scrub_page(leaf, |_| Ok(vec![])))?;
        }
        Ok(())
    }

    /// Scrubs a page of a b-tree with its overflow pages, and adds its children to `open`.
    fn scrub_node(&mut self, own: u64, open: &mut Vec<u64>) -> io::Result<()> {
        let header = if own == 1 { FILE_HEADER } else { 0 };
        let mut chains = vec![];

        self.scrub_page(own, |page| {
            let kind = page[header];
            let is_interior = match kind {
                INDEX_INTERIOR | TABLE_INTERIOR => true,
                INDEX_LEAF | TABLE_LEAF => false,
                _ => return Err(malformed()),
            };
            if is_interior {
                open.push(page_number(page, header + 8)?);
            }

            let pointers = header + if is_interior { 12 } else { 8 };
            let count = number(page, header + 3, 2)?;
            let mut used = vec![0..pointers, pointers..pointers + 2 * count];
            for k in 0..count {
                let start = number(page, pointers + 2 * k, 2)?;
                if is_interior {
                    open.push(page_number(page, start)?);
                }
                let Cell { bytes, overflow } = cell(page, kind, start)?;
                used.push(bytes);
                chains.extend(overflow);
            }

            // Each free block begins with the offset of a later one, and its own length.
            let (mut earlier, mut block) = (0, number(page, header + 1, 2)?);
            while block > earlier {
                used.push(block..block + 4);
                (earlier, block) = (block, number(page, block, 2)?);
            }
            Ok(used)
        })?;

        chains.into_iter().try_for_each(|(first, length)| self.scrub_chain(first, length))
    }

    /// An overflow page has the next one, and then a part of the payload.
    fn scrub_chain(&mut self, mut next: u64, mut length: usize) -> io::Result<()> {
        while length > 0 {
            let part = length.min(self.usable - 4);
            length -= part;
            self.scrub_page(next, |page| {
                next = page_number(page, 0)?;
                Ok(vec![0..4, 4..4 + part])
            })?;
        }
        Ok(())
    }
}

fn cell(page: &[u8], kind: u8, start: usize) -> io::Result<Cell> {
    let mut end = if matches!(kind, INDEX_INTERIOR | TABLE_INTERIOR) { start + 4 } else { start };
    let payload = if kind == TABLE_INTERIOR { 0 } else { varint(page, &mut end)? };
    if matches!(kind, TABLE_INTERIOR | TABLE_LEAF) {
        // The rowid.
        varint(page, &mut end)?;
    }

    let usable = page.len();
    let max_local = if kind == TABLE_LEAF { usable - 35 } else { (usable - 12) * 64 / 255 - 23 };
    let payload = u32::try_from(payload).map_err(|_| malformed())? as usize;
    if payload <= max_local {
        return Ok(Cell { bytes: start..end + payload, overflow: None });
    }

    let min_local = (usable - 12) * 32 / 255 - 23;
    let filling = min_local + (payload - min_local) % (usable - 4);
    let local = if filling <= max_local { filling } else { min_local };
    let first = page_number(page, end + local)?;
    Ok(Cell { bytes: start..end + local + 4, overflow: Some((first, payload - local)) })
}

/// Reads an integer of 1 to 9 bytes, and advances `at`.
fn varint(page: &[u8], at: &mut usize) -> io::Result<u64> {
    let mut value = 0;
    for k in 0..9 {
        let byte = number(page, *at, 1)? as u64;
        *at += 1;
        value = if k == 8 { value << 8 | byte } else { value << 7 | byte & 0x7f };
        if byte < 0x80 {
            break;
        }
    }
    Ok(value)
}

/// A big-endian number of at most four bytes.
fn number(page: &[u8], at: usize, length: usize) -> io::Result<usize> {
    let bytes = page.get(at..at + length).ok_or_else(malformed)?;
    Ok(bytes.iter().fold(0, |number, byte| number << 8 | usize::from(*byte)))
}

fn page_number(page: &[u8], at: usize) -> io::Result<u64> {
    number(page, at, 4).map(|number| number as u64)
}

fn malformed() -> io::Error {
    io::Error::new(ErrorKind::InvalidData, "the database file has an unknown layout")
}
