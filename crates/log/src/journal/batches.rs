//! Reads a file one batch at a time.

use heardof_node::storage::{self, HEADER, Owner, VisitEntry, batch_length, visit_batch};
use std::fs::File;
use std::io::{self, BufReader, Read};
use std::path::Path;

/// Visits the entries of a file. False: it does not consist of whole batches, and zeros after them. Then what was visited may be wrong, and
/// [`storage::recover`] says what is.
pub(crate) fn visit_file(owner: &Owner, path: &Path, visit: &mut VisitEntry<'_>) -> io::Result<bool> {
    let file = File::open(path)?;
    let length = file.metadata()?.len();
    let mut file = BufReader::with_capacity(1 << 16, file);
    let mut batch = vec![0; HEADER];
    if length < HEADER as u64 {
        return Ok(false);
    }
    file.read_exact(&mut batch)?;
    if batch != storage::create(owner).0 {
        return Ok(false);
    }
    let (mut at, mut number) = (HEADER as u64, 0);
    while length - at >= 8 {
        let mut head = [0; 8];
        file.read_exact(&mut head)?;
        let Some(size) = batch_length(head).filter(|size| *size as u64 <= length - at) else {
            return Ok(head == [0; 8] && is_zero(&mut file)?);
        };
        batch.resize(size, 0);
        batch[..8].copy_from_slice(&head);
        file.read_exact(&mut batch[8..])?;
        if !visit_batch(&batch, number, visit) {
            return Ok(false);
        }
        (at, number) = (at + size as u64, number + 1);
    }
    is_zero(&mut file)
}

/// Whether nothing but zeros follows.
fn is_zero(file: &mut impl Read) -> io::Result<bool> {
    let mut part = vec![0; 1 << 16];
    loop {
        match file.read(&mut part)? {
            0 => return Ok(true),
            count if part[..count].iter().any(|byte| *byte != 0) => return Ok(false),
            _ => {}
        }
    }
}
