//! A log file that is filled with zeros ahead of its end. A sync of bytes that overwrite others
//! need not commit the file's length, which saves a write to the journal of the file system. For
//! example, a log of 4 MB grows by 256 KiB once, and not by 200 bytes in each of 1 300 syncs.
//!
//! This is `fill 1`. Every release drops the zeros like a torn batch, so the header of the log keeps
//! its version.

use super::Medium;
use std::fs::{File, OpenOptions};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::Path;

/// The most zeros behind the end, in bytes. A short log has at most a quarter of its length.
const MAX_FILL: u64 = 256 << 10;
/// Zeros double what is written, which pays only if this many batches fit into them.
const MIN_BATCHES: u64 = 3;

pub(super) struct Filled {
    /// Its position is `length`.
    file: File,
    length: u64,
    filled_to: u64,
}

impl Filled {
    /// Opens a log that has no zeros behind its end.
    pub(super) fn open(path: &Path) -> io::Result<Filled> {
        let mut file = OpenOptions::new().write(true).open(path)?;
        let length = file.seek(SeekFrom::End(0))?;
        Ok(Filled { file, length, filled_to: length })
    }
}

impl Medium for Filled {
    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.write_all(bytes)?;
        self.length += bytes.len() as u64;

        let fill = MAX_FILL.min(self.length / 4);
        if self.length <= self.filled_to || fill < MIN_BATCHES * bytes.len() as u64 {
            return Ok(());
        }
        match self.file.write_all(&vec![0; fill as usize]) {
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
        assert!(lengths.len() < 30, "{lengths:?}");
    }
}
