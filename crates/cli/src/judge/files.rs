//! Opens the files that `judge` reads. They are read more than once, and never as a whole.
//!
//! Example: `-` or a pipe is first copied to a temporary file.

use crate::Failure;
use heardof_judge::File;
use std::fs;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

/// The most bytes of all files together. Lines and records are counted in 32 bits.
const MAX_BYTES: u64 = (4 << 30) - 2;

pub(super) fn open(paths: &[PathBuf]) -> Result<Vec<File>, Failure> {
    let mut remaining = MAX_BYTES;
    let one = |path: &PathBuf| {
        let name = if path == "-" { "stdin".into() } else { path.display().to_string() };
        let at = |problem: String| Failure::usage(format!("{name}: {problem}"));
        let (file, length) = seekable(path, remaining).map_err(|error| at(error.to_string()))?;
        let too_large = || at("the files have 4 GiB or more together".into());
        remaining = remaining.checked_sub(length).ok_or_else(too_large)?;

        // What a running system appends later is left out, so that each reading is the same.
        let read_at = move |offset: u64, buffer: &mut [u8]| {
            (&file).seek(SeekFrom::Start(offset))?;
            (&file).take(length - offset).read(buffer)
        };
        Ok(File::new(
            name,
            length,
            Box::new(move |at, buffer| read_at(at, buffer).map_err(|why| why.to_string())),
        ))
    };
    paths.iter().map(one).collect()
}

/// The file or a copy of it, and its length. One more byte than `limit` shows that a pipe exceeds it.
fn seekable(path: &Path, limit: u64) -> io::Result<(fs::File, u64)> {
    let source: Box<dyn Read> = if path == "-" {
        Box::new(io::stdin())
    } else {
        let file = fs::File::open(path)?;
        let metadata = file.metadata()?;
        if metadata.is_file() {
            return Ok((file, metadata.len()));
        }
        Box::new(file)
    };

    let mut copy = nameless_file()?;
    let length = io::copy(&mut source.take(limit + 1), &mut copy)?;
    Ok((copy, length))
}

/// Only this process can read it, and it disappears with the process.
fn nameless_file() -> io::Result<fs::File> {
    let path = std::env::temp_dir().join(format!("heardof-judge-{:x}", heardof_net::random_seed()));
    let mut options = fs::File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);

    let file = options.read(true).write(true).create_new(true).open(&path)?;
    fs::remove_file(path).map(|()| file)
}
