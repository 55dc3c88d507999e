//! A snapshot as a file: numbered parts, and a mark with the total length.

use super::MARK;
use super::batches::visit_batches;
use crate::machine::TakePiece;
use crate::platform::fs::File;
use heardof_node::storage::{self, Entry, Owner, Refusal};
use std::io;

/// How many bytes of a snapshot are in one entry.
const CHUNK: usize = 1 << 20;

type Sink<'a> = dyn FnMut(&[u8]) -> io::Result<()> + 'a;

/// Turns the pieces of a state into the bytes of its file.
pub(crate) struct SnapshotFile {
    log: storage::Log,
    /// It is empty once it is written.
    head: Vec<u8>,
    part: Vec<u8>,
    parts: u64,
    length: u64,
}

impl SnapshotFile {
    pub(crate) fn new(owner: &Owner) -> SnapshotFile {
        let (head, log) = storage::create(owner);
        SnapshotFile { log, head, part: vec![], parts: 0, length: 0 }
    }

    pub(crate) fn put(&mut self, mut bytes: &[u8], write: &mut Sink<'_>) -> io::Result<()> {
        if !self.head.is_empty() {
            write(&std::mem::take(&mut self.head))?;
        }
        self.length += bytes.len() as u64;
        while self.part.len() + bytes.len() >= CHUNK {
            let (first, more) = bytes.split_at(CHUNK - self.part.len());
            self.part.extend_from_slice(first);
            self.write_part(write)?;
            bytes = more;
        }
        self.part.extend_from_slice(bytes);
        Ok(())
    }

    fn write_part(&mut self, write: &mut Sink<'_>) -> io::Result<()> {
        self.log.put_parts(self.parts, None, &[&self.part]);
        self.parts += 1;
        self.part.clear();
        write(&self.log.seal().expect("there is an entry"))
    }

    /// Returns the length of the state.
    pub(crate) fn finish(mut self, write: &mut Sink<'_>) -> io::Result<u64> {
        self.put(&[], write)?;
        if !self.part.is_empty() {
            self.write_part(write)?;
        }
        self.log.put_parts(MARK, Some(self.length), &[&[]]);
        write(&self.log.seal().expect("there is an entry")).map(|()| self.length)
    }
}

/// Writes a state that comes in pieces. Returns its length; `None` if the state machine has not
/// written all of it.
pub(crate) fn write_snapshot_file(
    owner: &Owner,
    state: &dyn Fn(&mut TakePiece<'_>) -> bool,
    mut write: impl FnMut(&[u8]) -> io::Result<()>,
) -> io::Result<Option<u64>> {
    let mut file = SnapshotFile::new(owner);
    let mut written = file.put(&[], &mut write);
    let is_whole = state(&mut |bytes| {
        if written.is_ok() {
            written = file.put(bytes, &mut write);
        }
        written.is_ok()
    });
    written?;
    is_whole.then(|| file.finish(&mut write)).transpose()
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
