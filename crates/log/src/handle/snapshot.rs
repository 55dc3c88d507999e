//! A snapshot is written and read in pieces: no replica has all its bytes in memory.
//!
//! It is `HOL`, the number of its [format](crate::encoding) as a digit, and a [`Snapshot`] in that
//! format.

use super::fault::{StateFault, message};
use super::head::Head;
use crate::encoding::{Format, fingerprint, read_value, write_value};
use crate::environment::thread;
use crate::{SnapshotReader, State, TakePiece};
use serde::{Deserialize, Serialize};
use std::io::{self, BufRead, Read, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::JoinHandle;

/// How many bytes are handed on at once.
const PIECE: usize = 256 * 1024;
/// How many pieces may wait for the reader.
const WAITING: usize = 8;
const MAGIC: [u8; 3] = *b"HOL";

/// Everything that is replicated.
#[derive(Serialize, Deserialize)]
#[serde(bound = "S: State")]
pub(crate) struct Snapshot<S> {
    pub(crate) version: u16,
    pub(crate) head: Head,
    pub(crate) state: S,
}

/// A snapshot, and the format in which it was stored.
pub(crate) type Decoded<S> = Result<(Snapshot<S>, Format), StateFault>;

impl<S: State> Snapshot<S> {
    /// Hands it on in pieces, and returns whether all were taken. The pieces are decoded again
    /// meanwhile: a snapshot replaces the commands, so it must hold the same state.
    pub(crate) fn write(
        &self,
        format: Format,
        take: &mut TakePiece<'_>,
    ) -> Result<bool, StateFault> {
        let write = || {
            let mut pieces = Pieces { take, is_wanted: true, check: Reading::<S>::default() };
            let mut out = io::BufWriter::with_capacity(PIECE, &mut pieces);
            // `Pieces` fails only if the snapshot is no longer wanted, which it records.
            let _ = out.write_all(&[&MAGIC[..], &[b'0' + format.number()]].concat());
            let written = write_value(format, self, &mut out);
            let _ = out.flush();
            drop(out);
            if !pieces.is_wanted {
                return Ok(false);
            }
            written.map_err(StateFault::Unserializable)?;
            let (read, _) =
                pieces.check.end().map_err(|fault| StateFault::Unreadable(fault.into()))?;
            let [own, read] = [self, &read]
                .map(|snapshot| fingerprint(&snapshot.state).map_err(StateFault::Unserializable));
            if own? == read? { Ok(true) } else { Err(StateFault::Altered) }
        };
        catch_unwind(AssertUnwindSafe(write))
            .unwrap_or_else(|panic| Err(StateFault::Panicked(message(&*panic))))
    }

    pub(crate) fn read(mut bytes: impl BufRead) -> Decoded<S> {
        let mut magic = [0; 4];
        let number = bytes
            .read_exact(&mut magic)
            .ok()
            .filter(|()| magic.starts_with(&MAGIC))
            .map(|()| magic[3].wrapping_sub(b'0'));
        let format = number
            .and_then(|number| Format::from_number(number).ok())
            .ok_or(StateFault::UnknownSnapshotFormat)?;
        let read =
            catch_unwind(AssertUnwindSafe(|| read_value(format, &mut bytes, S::RETIRED_FIELDS)));
        let snapshot = read
            .map_err(|panic| StateFault::Panicked(message(&*panic)))?
            .map_err(StateFault::Snapshot)?;
        if bytes.fill_buf().is_ok_and(<[u8]>::is_empty) {
            Ok((snapshot, format))
        } else {
            Err(StateFault::SnapshotTooLong)
        }
    }
}

struct Pieces<'a, 'b, S> {
    take: &'a mut TakePiece<'b>,
    is_wanted: bool,
    check: Reading<S>,
}

impl<S: State> Write for Pieces<'_, '_, S> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // If the reader gives up, it says why at the end.
        self.check.put(bytes);
        self.is_wanted = self.is_wanted && (self.take)(bytes);
        if self.is_wanted { Ok(bytes.len()) } else { Err(io::ErrorKind::BrokenPipe.into()) }
    }
    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// A snapshot that is read while it arrives.
pub(crate) enum Reading<S> {
    /// It is too short so far to be worth a thread.
    Collected(Vec<u8>),
    Streamed(SyncSender<Vec<u8>>, JoinHandle<Decoded<S>>),
}

impl<S> Default for Reading<S> {
    fn default() -> Reading<S> {
        Reading::Collected(vec![])
    }
}

impl<S: State> Reading<S> {
    pub(crate) fn end(self) -> Decoded<S> {
        match self {
            Reading::Collected(bytes) => Snapshot::read(&bytes[..]),
            Reading::Streamed(pieces, thread) => {
                drop(pieces);
                thread.join().unwrap_or_else(|panic| Err(StateFault::Panicked(message(&*panic))))
            }
        }
    }
}

impl<S: State> SnapshotReader for Reading<S> {
    fn put(&mut self, bytes: &[u8]) -> bool {
        match self {
            Reading::Streamed(pieces, _) => {
                return bytes.is_empty() || pieces.send(bytes.to_vec()).is_ok();
            }
            Reading::Collected(first) => {
                first.extend_from_slice(bytes);
                if first.len() > PIECE {
                    let (pieces, arrived) = sync_channel(WAITING);
                    let stream = Arrived { pieces: arrived, piece: std::mem::take(first), at: 0 };
                    let reader = thread("heardof-read").spawn(|| Snapshot::read(stream));
                    *self = Reading::Streamed(
                        pieces,
                        reader.expect("the system has room for another thread"),
                    );
                }
            }
        }
        true
    }
}

/// The pieces as a stream; it ends when no more can come.
struct Arrived {
    pieces: Receiver<Vec<u8>>,
    piece: Vec<u8>,
    at: usize,
}

impl BufRead for Arrived {
    #[inline]
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.at == self.piece.len() {
            (self.piece, self.at) = (self.pieces.recv().unwrap_or_default(), 0);
        }
        Ok(&self.piece[self.at..])
    }

    #[inline]
    fn consume(&mut self, count: usize) {
        self.at += count;
    }
}

impl Read for Arrived {
    #[inline]
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let count = self.fill_buf()?.read(out)?;
        self.consume(count);
        Ok(count)
    }
}
