//! A snapshot is written and read in pieces: no replica has all its bytes in memory.

use crate::State;
use crate::{SnapshotReader, TakePiece};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::JoinHandle;

/// How many bytes are handed on at once.
const PIECE: usize = 256 * 1024;
/// How many pieces may wait for the reader.
const WAITING: usize = 8;
/// What a snapshot begins with: "heardof-log", format 1.
const MAGIC: [u8; 4] = *b"HOL1";

/// Everything that is replicated.
#[derive(Serialize, Deserialize)]
#[serde(bound = "S: State")]
pub(crate) struct Snapshot<S> {
    pub(crate) version: u16,
    pub(crate) head: Head,
    pub(crate) state: S,
}

impl<S: State> Snapshot<S> {
    /// Hands it on in pieces; whether all were taken.
    pub(crate) fn write(&self, take: &mut TakePiece<'_>) -> bool {
        let mut out = io::BufWriter::with_capacity(PIECE, Pieces(take));
        out.write_all(&MAGIC).is_ok() && rmp_serde::encode::write(&mut out, self).is_ok() && out.flush().is_ok()
    }

    pub(crate) fn read(bytes: impl Read) -> Option<Snapshot<S>> {
        let mut bytes = bytes;
        let mut magic = [0; 4];
        bytes.read_exact(&mut magic).ok()?;
        let snapshot = if magic == MAGIC { rmp_serde::from_read(&mut bytes).ok() } else { None };
        snapshot.filter(|_| bytes.read(&mut magic).is_ok_and(|rest| rest == 0))
    }
}

struct Pieces<'a, 'b>(&'a mut TakePiece<'b>);

impl Write for Pieces<'_, '_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if (self.0)(bytes) { Ok(bytes.len()) } else { Err(io::ErrorKind::BrokenPipe.into()) }
    }
    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// A snapshot that is read while it arrives.
pub(crate) struct Reading<S> {
    pieces: SyncSender<Vec<u8>>,
    thread: JoinHandle<Option<Snapshot<S>>>,
}

impl<S: State> Reading<S> {
    pub(crate) fn begin() -> Reading<S> {
        let (pieces, arrived) = sync_channel(WAITING);
        let thread =
            std::thread::spawn(|| Snapshot::read(io::BufReader::with_capacity(PIECE, Arrived { pieces: arrived, piece: vec![], at: 0 })));
        Reading { pieces, thread }
    }

    /// The snapshot, if it was whole.
    pub(crate) fn end(self) -> Option<Snapshot<S>> {
        drop(self.pieces);
        self.thread.join().ok().flatten()
    }
}

impl<S: State> SnapshotReader for Reading<S> {
    fn put(&mut self, bytes: &[u8]) -> bool {
        bytes.is_empty() || self.pieces.send(bytes.to_vec()).is_ok()
    }
}

/// The pieces as a stream; it ends when no more can come.
struct Arrived {
    pieces: Receiver<Vec<u8>>,
    piece: Vec<u8>,
    at: usize,
}

impl Read for Arrived {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.at == self.piece.len() {
            (self.piece, self.at) = (self.pieces.recv().unwrap_or_default(), 0);
        }
        let count = out.len().min(self.piece.len() - self.at);
        out[..count].copy_from_slice(&self.piece[self.at..self.at + count]);
        self.at += count;
        Ok(count)
    }
}

/// What is replicated besides the state of the program.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Head {
    pub(crate) time: u64,
    /// How many commands have panicked.
    pub(crate) panicked: u64,
    pub(crate) proposers: BTreeMap<u64, Proposer>,
    /// When proposers were last looked through.
    pub(super) looked: u64,
}

/// What is known of the commands of one run of a program.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Proposer {
    /// The number of the last part that was executed.
    pub(crate) last: u64,
    /// When that was.
    pub(super) time: u64,
    /// The parts of a command whose last one is still to come.
    pub(super) parts: Vec<u8>,
}
