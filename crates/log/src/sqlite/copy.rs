//! A snapshot is a copy of the database file, [without deleted rows](scrub). It passes
//! `PRAGMA integrity_check` before its first byte is sent, and again before it is installed.

use super::binding::{Access, Handle, Open, SqlError, SqlResult};
use super::error::FULL;
use super::{integrity, scrub};
use crate::DiskSnapshot;
use std::io::{self, BufReader};
use std::path::{Path, PathBuf};
use tempfile::NamedTempFile;

/// A copy leaves this much space, because a commit that finds the disk full stops the replica.
const SPARE_BYTES: u64 = 16 << 20;

/// `reader` has a read transaction.
pub(super) fn snapshot(open: Open, reader: Box<dyn Handle>, directory: PathBuf) -> DiskSnapshot {
    let file = std::cell::LazyCell::new(move || {
        let file = copy(&*reader, &directory)?;
        let roots = reader.rows("SELECT rootpage FROM sqlite_schema WHERE rootpage > 0", &[])?;
        // The write-ahead log grows as long as the reader exists.
        drop(reader);

        // If the database is damaged, the check describes that better.
        let scrubbed = scrub::scrub(file.as_file(), roots.iter().map(|row| row[0].unsigned()));
        verify(open, file.path())?;
        scrubbed.map(|()| file).map_err(SqlError::from)
    });

    Box::new(move |out| {
        let file = file.as_ref().map_err(SqlError::clone)?;
        io::copy(&mut BufReader::with_capacity(1 << 20, file.reopen()?), out)?;
        Ok(())
    })
}

pub(super) fn verify(open: Open, path: &Path) -> SqlResult {
    // A read-only connection would leave its write-ahead log behind.
    let db = open(path, Access::Write)?;
    integrity::check(&*db)?;

    // An empty file passes that check.
    db.script("SELECT 1 FROM log_index, log_records")
}

fn copy(reader: &dyn Handle, directory: &Path) -> SqlResult<NamedTempFile> {
    let file = NamedTempFile::new_in(directory)?;
    let page_bytes = reader.value("PRAGMA page_size", &[])?.unsigned();

    reader.copy(file.path(), &|pages| check_space(directory, pages * page_bytes))?;
    Ok(file)
}

/// Fails unless a copy of this size leaves enough space.
pub(super) fn check_space(directory: &Path, bytes: u64) -> SqlResult {
    let needed = bytes + SPARE_BYTES;
    let Some(free) = heardof_net::files::free_bytes(directory).filter(|free| *free < needed) else {
        return Ok(());
    };

    let place = directory.display();
    let message = format!("a copy needs {needed} bytes in {place}, and {free} are free");
    Err(SqlError::new(FULL, message))
}
