//! A log file that is filled with zeros ahead of its end. A sync of bytes that overwrite others
//! need not commit the file's length, which saves a write to the journal of the file system. For
//! example, a log of 4 MB grows by 1 MB once, and not by 200 bytes in each of 5 000 syncs.
//!
//! This is `fill 1`. Every release drops the zeros like a torn batch, so the header of the log keeps
//! its version.

use super::Medium;
use std::fs::{File, OpenOptions};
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
    file: File,
    length: u64,
    filled_to: u64,
    /// The sum of the batches that were short enough for zeros. A fill is at most a quarter of it.
    short_bytes: u64,
}

impl Filled {
    /// Opens a log that has no zeros behind its end.
    pub(super) fn open(path: &Path) -> io::Result<Filled> {
        let mut file = OpenOptions::new().write(true).open(path)?;
        let length = file.seek(SeekFrom::End(0))?;
        Ok(Filled { file, length, filled_to: length, short_bytes: 0 })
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
        if least_fill <= MAX_FILL {
            self.short_bytes += bytes.len() as u64;
        }

        let fill = MAX_FILL.min(self.short_bytes / 4);
        if self.length <= self.filled_to || fill < least_fill {
            return Ok(());
        }
        match self.write_zeros(fill as usize) {
            Err(error) if !super::is_full(&error) => return Err(error),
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
        self.file.set_len(length)?;
        self.file.seek(SeekFrom::Start(length)).map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::Pid;
    use heardof_node::storage::{self, Entry, Owner};

    #[test]
    fn the_file_seldom_grows_and_recovery_ignores_its_zeros() {
        let directory = crate::disk::tests::folder("filled");
        std::fs::create_dir_all(&directory).unwrap();
        let path = directory.join("p0.log");
        let owner = Owner { cluster: 1, fingerprint: 2, process: Pid::new(0) };
        let (mut plain, mut log) = storage::create(&owner);
        std::fs::write(&path, &plain).unwrap();

        let mut filled = Filled::open(&path).unwrap();
        let mut lengths = vec![];
        for key in 0..200 {
            if key == 100 {
                filled.append(b"a batch that did not fit").unwrap();
                filled.cut(plain.len() as u64).unwrap();
            }
            log.put(key, &Entry::State { round: key, bytes: vec![7; 30] });
            let batch = log.seal().unwrap();
            filled.append(&batch).unwrap();
            plain.extend(batch);

            let bytes = std::fs::read(&path).unwrap();
            assert_eq!(storage::recover(&owner, &bytes), storage::recover(&owner, &plain));
            lengths.push(bytes.len());
        }

        std::fs::remove_dir_all(directory).unwrap();
        lengths.dedup();
        assert!(lengths.len() < 50, "{lengths:?}");
    }
}
