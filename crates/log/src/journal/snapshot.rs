//! A snapshot as a file: numbered parts, and a mark with the total length.

use super::MARK;
use super::batches::visit_batches;
use crate::machine::TakePiece;
use crate::platform::fs::File;
use heardof_node::storage::{self, Entry, Owner, Refusal};
use std::io;

/// How many bytes of a snapshot are in one entry.
const CHUNK: usize = 1 << 20;

/// Writes a state that comes in pieces. Returns its length; `None` if the state machine has not
/// written all of it.
pub(crate) fn write_snapshot_file(
    owner: &Owner,
    state: &dyn Fn(&mut TakePiece<'_>) -> bool,
    mut write: impl FnMut(&[u8]) -> io::Result<()>,
) -> io::Result<Option<u64>> {
    let (head, mut log) = storage::create(owner);
    let (mut parts, mut length, mut part, mut written) = (0, 0, vec![], write(&head));
    let mut put = |k: u64, round: Option<u64>, bytes: &[u8]| {
        log.put_parts(k, round, &[bytes]);
        write(&log.seal().expect("there is an entry"))
    };
    let is_whole = state(&mut |mut bytes| {
        length += bytes.len() as u64;
        while written.is_ok() && part.len() + bytes.len() >= CHUNK {
            let (first, more) = bytes.split_at(CHUNK - part.len());
            part.extend_from_slice(first);
            written = put(parts, None, &part);
            (parts, bytes) = (parts + 1, more);
            part.clear();
        }
        part.extend_from_slice(bytes);
        written.is_ok()
    });
    written?;
    if !is_whole {
        return Ok(None);
    }
    if !part.is_empty() {
        put(parts, None, &part)?;
    }
    put(MARK, Some(length), &[]).map(|()| Some(length))
}

/// Reads a snapshot one part at a time, and returns its length. If it is refused, the parts that
/// were visited must not be used.
pub(crate) fn visit_snapshot(
    owner: &Owner,
    file: &mut dyn File,
    mut visit: impl FnMut(&[u8]),
) -> io::Result<Result<u64, Refusal>> {
    let (mut parts, mut length, mut end, mut is_in_order) = (0, 0, None, true);
    let file_length = file.length()?;
    visit_batches(owner, &mut *file, file_length, &mut |k, round, part| {
        if k == MARK {
            end = round;
            return;
        }
        is_in_order &= k == parts && end.is_none();
        (parts, length) = (parts + 1, length + part.len() as u64);
        visit(part);
    })?;
    if is_in_order && end == Some(length) {
        return Ok(Ok(length));
    }
    let mut bytes = vec![];
    file.rewind()?;
    file.read_to_end(&mut bytes)?;
    let mark = storage::recover(owner, &bytes).map(|mut recovered| recovered.entries.remove(&MARK));
    Ok(mark.and_then(|mark| match mark {
        Some(Entry::State { .. }) if !is_in_order => {
            Err(Refusal::Damaged { at: 0, why: "the parts of a snapshot are out of order" })
        }
        _ => Err(Refusal::Damaged { at: bytes.len(), why: "the end of a snapshot is missing" }),
    }))
}
