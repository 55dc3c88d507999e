//! A lower bound of the length of a log, in a file beside it. A log that is shorter has lost
//! durable batches, which its checksums cannot show. For example, `p0.length` holds 4 096 and
//! `p0.log` was truncated to 2 000 bytes.
//!
//! The file has the length and its complement, as two little-endian `u64`. It is not synced when it
//! rises, because an older bound holds too.

use super::fs::{File, FileSystem, Mode};
use heardof_core::value::{decode_all, encoded};
use std::io::{self, Read, Seek, Write};
use std::path::Path;

pub(super) struct Mark(Box<dyn File>);

impl Mark {
    /// Opens or creates the mark of the log at `log`, and returns its bound. A torn mark gives 0.
    pub(super) fn open(files: &dyn FileSystem, log: &Path) -> io::Result<(Mark, u64)> {
        let mut file = files.open(&log.with_extension("length"), Mode::Write)?;
        let mut bytes = vec![];
        file.read_to_end(&mut bytes)?;
        let bound = decode_all::<(u64, u64)>(&bytes)
            .ok()
            .filter(|(length, complement)| *length == !*complement);
        Ok((Mark(file), bound.map_or(0, |(length, _)| length)))
    }

    /// Call it with a length that is durable.
    pub(super) fn raise(&mut self, length: u64) -> io::Result<()> {
        self.0.rewind()?;
        self.0.write_all(&encoded(&(length, !length)))
    }

    /// Call it before the log is replaced by a shorter one.
    pub(super) fn clear(&mut self) -> io::Result<()> {
        self.0.set_length(0)?;
        self.0.sync_all()
    }
}
