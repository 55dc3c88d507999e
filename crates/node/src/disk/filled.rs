//! A log file that is filled with zeros ahead of its end. A sync of bytes that overwrite others
//! need not commit the file's length, which saves a write to the journal of the file system. For
//! example, a log of 4 MB grows by 1 MB once, and not by 200 bytes in each of 5 000 syncs.
//!
//! This is `fill 1`. Every release drops the zeros like a torn batch, so the header of the log keeps
//! its version.

use super::Medium;
use super::fs::{File, FileSystem, Mode, is_full};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::Path;

/// The most zeros behind the end, in bytes.
const MAX_FILL: u64 = 1 << 20;
/// Zeros double what is written, which pays only if this many batches fit into them.
const MIN_BATCHES: u64 = 8;
/// Longer writes make Linux cache the file in large pages, each of which a small sync has to scan.
static ZEROS: [u8; 64 << 10] = [0; _];

pub(super) struct Filled {
    /// Its position is `length`.
    file: Box<dyn File>,
    length: u64,
    filled_to: u64,
    /// The sum of the batches that were short enough for zeros. A fill is at most a quarter of it.
    short_bytes: u64,
    max_fill: u64,
}

impl Filled {
    /// Opens a log that has no zeros behind its end.
    pub(super) fn open(
        files: &dyn FileSystem,
        path: &Path,
        size_divisor: u64,
    ) -> io::Result<Filled> {
        let mut file = files.open(path, Mode::Overwrite)?;
        let length = file.seek(SeekFrom::End(0))?;
        Ok(Filled {
            file,
            length,
            filled_to: length,
            short_bytes: 0,
            max_fill: MAX_FILL / size_divisor,
        })
    }

    fn write_zeros(&mut self, count: usize) -> io::Result<()> {
        (0..count)
            .step_by(ZEROS.len())
            .try_for_each(|written| self.file.write_all(&ZEROS[..ZEROS.len().min(count - written)]))
    }
}

impl Medium for Filled {
    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.write_all(bytes)?;
        self.length += bytes.len() as u64;

        let least_fill = MIN_BATCHES * bytes.len() as u64;
        if least_fill <= self.max_fill {
            self.short_bytes += bytes.len() as u64;
        }

        let fill = self.max_fill.min(self.short_bytes / 4);
        if self.length <= self.filled_to || fill < least_fill {
            return Ok(());
        }
        match self.write_zeros(fill as usize) {
            Err(error) if !is_full(&error) => return Err(error),
            // The batch is whole without the zeros.
            _ => self.filled_to = self.length + fill,
        }
        self.file.seek(SeekFrom::Start(self.length)).map(drop)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.file.sync_data()
    }

    fn cut(&mut self, length: u64) -> io::Result<()> {
        self.length = length;
        self.filled_to = length;
        self.file.set_length(length)?;
        self.file.seek(SeekFrom::Start(length)).map(drop)
    }
}
