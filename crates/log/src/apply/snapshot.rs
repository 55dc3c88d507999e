//! A snapshot is written and read in pieces: no replica has all its bytes in memory.
//!
//! It is `HOL`, the number of its [format](crate::encoding) as a digit, and a [`Snapshot`] in that
//! format.

use super::head::Head;
use crate::encoding::{
    EncodeError, Format, Reader, Record, Source, Target, fingerprint, read_into, write_value,
};
use crate::machine::FaultCell;
use crate::platform::environment::thread;
use crate::state::fault::{StateFault, message};
use crate::{SnapshotReader, SnapshotWriter, State, TakePiece};
use std::any::Any;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::JoinHandle;

/// How many bytes are handed on at once.
const PIECE: usize = 256 * 1024;
/// How many pieces may wait for the reader.
const WAITING: usize = 8;
const MAGIC: [u8; 3] = *b"HOL";
/// The stored names of the fields of a [`Snapshot`].
const FIELDS: [&str; 3] = ["version", "head", "state"];

/// Any [`State`].
pub(crate) trait AnyState: Source + Any + Send + Sync {
    fn fingerprint(&self) -> Result<u64, EncodeError>;
    /// Makes the place for another state of the same type.
    fn target(&self) -> NewTarget;
}

impl<S: State> AnyState for S {
    fn fingerprint(&self) -> Result<u64, EncodeError> {
        fingerprint(self)
    }

    fn target(&self) -> NewTarget {
        || Box::new(None::<S>)
    }
}

type NewTarget = fn() -> Box<dyn StateTarget>;

/// The place for a state that is read.
pub(crate) trait StateTarget: Target {
    fn retired_fields(&self) -> &'static [&'static str];
    fn into_state(self: Box<Self>) -> Option<Box<dyn AnyState>>;
}

impl<S: State> StateTarget for Option<S> {
    fn retired_fields(&self) -> &'static [&'static str] {
        S::RETIRED_FIELDS
    }

    fn into_state(self: Box<Self>) -> Option<Box<dyn AnyState>> {
        Some(Box::new((*self)?))
    }
}

/// Everything that is replicated.
pub(crate) struct Snapshot {
    pub(crate) version: u16,
    pub(crate) head: Head,
    pub(crate) state: Box<dyn AnyState>,
}

pub(crate) type Decoded = Result<Snapshot, StateFault>;

impl Snapshot {
    pub(crate) fn writer(
        version: u16,
        head: Head,
        state: Box<dyn AnyState>,
        fault: FaultCell,
    ) -> SnapshotWriter {
        Arc::new(Snapshot { version, head, state }).shared_writer(fault)
    }

    pub(crate) fn shared_writer(self: Arc<Self>, fault: FaultCell) -> SnapshotWriter {
        Arc::new(move |take| self.write(take).map_err(|error| fault.set(error)) == Ok(true))
    }

    /// A reader for snapshots with a state of the same type.
    pub(crate) fn reader(state: &dyn AnyState) -> Box<dyn SnapshotReader> {
        Box::new(Reading::new(state))
    }

    /// What such a reader has read.
    pub(crate) fn from_reader(reader: Box<dyn Any>) -> Decoded {
        reader.downcast::<Reading>().map_err(|_| StateFault::UnknownSnapshotFormat)?.end()
    }

    /// Hands it on in pieces, and returns whether all were taken. The pieces are decoded again
    /// meanwhile: a snapshot replaces the commands, so it must hold the same state.
    fn write(&self, take: &mut TakePiece<'_>) -> Result<bool, StateFault> {
        let write = || {
            let mut pieces = Pieces { take, is_wanted: true, check: Reading::new(&*self.state) };
            let mut out = io::BufWriter::with_capacity(PIECE, &mut pieces);
            // `Pieces` fails only if the snapshot is no longer wanted, which it records.
            let _ = out.write_all(&[&MAGIC[..], &[b'0' + Format::Cbor.number()]].concat());
            let values: [&dyn Source; _] = [&self.version, &self.head, &*self.state];
            let written = write_value(&Record { names: &FIELDS, values }, &mut out);
            let _ = out.flush();
            drop(out);
            if !pieces.is_wanted {
                return Ok(false);
            }
            written.map_err(StateFault::Unserializable)?;
            let read = pieces.check.end().map_err(|fault| StateFault::Unreadable(fault.into()))?;
            let [own, read] = [self, &read]
                .map(|snapshot| snapshot.state.fingerprint().map_err(StateFault::Unserializable));
            if own? == read? { Ok(true) } else { Err(StateFault::Altered) }
        };
        catch_unwind(AssertUnwindSafe(write))
            .unwrap_or_else(|panic| Err(StateFault::Panicked(message(&*panic))))
    }

    fn read(bytes: &mut Reader<'_>, mut state: Box<dyn StateTarget>) -> Decoded {
        let mut magic = [0; 4];
        let number = bytes
            .read_exact(&mut magic)
            .ok()
            .filter(|()| magic.starts_with(&MAGIC))
            .map(|()| magic[3].wrapping_sub(b'0'));
        let format = number
            .and_then(|number| Format::from_number(number).ok())
            .ok_or(StateFault::UnknownSnapshotFormat)?;

        let retired = state.retired_fields();
        let mut version = None;
        let mut head = None;
        let values: [&mut dyn Target; _] = [&mut version, &mut head, &mut *state];
        let mut record = Record { names: &FIELDS, values };
        catch_unwind(AssertUnwindSafe(|| read_into(format, bytes, retired, &mut record)))
            .map_err(|panic| StateFault::Panicked(message(&*panic)))?
            .map_err(StateFault::Snapshot)?;
        let (Some(version), Some(head), Some(state)) = (version, head, state.into_state()) else {
            unreachable!("a record with a missing field is an error")
        };

        if bytes.fill_buf().is_ok_and(<[u8]>::is_empty) {
            Ok(Snapshot { version, head, state })
        } else {
            Err(StateFault::SnapshotTooLong)
        }
    }
}

struct Pieces<'a, 'b> {
    take: &'a mut TakePiece<'b>,
    is_wanted: bool,
    check: Reading,
}

impl Write for Pieces<'_, '_> {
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
enum Reading {
    /// It is too short so far to be worth a thread.
    Collected(Vec<u8>, NewTarget),
    Streamed(SyncSender<Vec<u8>>, JoinHandle<Decoded>),
}

impl Reading {
    fn new(state: &dyn AnyState) -> Reading {
        Reading::Collected(vec![], state.target())
    }

    fn end(self) -> Decoded {
        match self {
            Reading::Collected(bytes, target) => {
                Snapshot::read(&mut BufReader::with_capacity(bytes.len(), &bytes[..]), target())
            }
            Reading::Streamed(pieces, thread) => {
                drop(pieces);
                thread.join().unwrap_or_else(|panic| Err(StateFault::Panicked(message(&*panic))))
            }
        }
    }
}

impl SnapshotReader for Reading {
    fn put(&mut self, bytes: &[u8]) -> bool {
        match self {
            Reading::Streamed(pieces, _) => {
                return bytes.is_empty() || pieces.send(bytes.to_vec()).is_ok();
            }
            Reading::Collected(first, target) => {
                first.extend_from_slice(bytes);
                if first.len() > PIECE {
                    let (pieces, arrived) = sync_channel(WAITING);
                    let stream = Arrived { pieces: arrived, piece: std::mem::take(first), at: 0 };
                    let mut stream = BufReader::with_capacity(PIECE, stream);
                    let target = *target;
                    let reader =
                        thread("heardof-read").spawn(move || Snapshot::read(&mut stream, target()));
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

impl Read for Arrived {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.at == self.piece.len() {
            (self.piece, self.at) = (self.pieces.recv().unwrap_or_default(), 0);
        }
        let count = (&self.piece[self.at..]).read(out)?;
        self.at += count;
        Ok(count)
    }
}
