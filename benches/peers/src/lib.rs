//! What the replicas of other libraries share: the command line, an event loop, a write-ahead log
//! and the state.
//!
//! A client sends `length 4 │ id 8 │ payload`, in little endian; the length counts the id and the
//! payload. The reply is the id, once a majority has the command and the replica has applied it.
//! [`ASK_LEADER`] and [`ASK_DIGEST`] are the ids of two questions.

#[path = "../../../crates/log/examples/harness/buffer.rs"]
pub mod buffer;
pub mod net;
#[path = "../../../crates/log/examples/harness/state.rs"]
mod state;
pub mod wal;

use clap::{Parser, ValueEnum};
use state::{Fold, Operation};
use std::net::SocketAddr;
use std::path::PathBuf;

/// Asks whether the replica leads. The leader replies with this id.
pub const ASK_LEADER: u64 = u64::MAX;
/// The reply of any other replica.
pub const NOT_LEADER: u64 = u64::MAX - 1;
/// Asks for a digest of the applied state.
pub const ASK_DIGEST: u64 = u64::MAX - 2;

/// Where the log is kept.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub enum Mode {
    /// On disk, with a sync before every acknowledgement.
    Fsync,
    /// In memory.
    Mem,
}

/// The command line of every replica.
#[derive(Clone, Debug, Parser)]
pub struct NodeArgs {
    /// The position of this replica in the lists, from 1.
    #[arg(long)]
    pub id: u64,
    /// The addresses for other replicas.
    #[arg(long, value_delimiter = ',', required = true)]
    pub peers: Vec<SocketAddr>,
    /// The addresses for clients.
    #[arg(long, value_delimiter = ',', required = true)]
    pub clients: Vec<SocketAddr>,
    /// Where the log is kept.
    #[arg(long)]
    pub mode: Mode,
    /// The data directory.
    #[arg(long)]
    pub dir: PathBuf,
    /// Turns each payload into an enum of structs, and replicates that.
    #[arg(long)]
    pub structs: bool,
    /// Makes all timers twenty times as long, for a run under valgrind.
    #[arg(long)]
    pub slow_timers: bool,
    /// Reuses the space of old entries.
    #[arg(long)]
    pub reuse: bool,
    /// Syncs on another thread.
    #[arg(long)]
    pub sync_thread: bool,
}

impl NodeArgs {
    /// The length of a timer that normally has so many milliseconds.
    pub fn timer(&self, milliseconds: u64) -> u64 {
        milliseconds * if self.slow_timers { 20 } else { 1 }
    }

    pub fn state(&self) -> State {
        State { fold: Fold::default(), structs: self.structs }
    }

    pub fn encoder(&self) -> Encoder {
        Encoder { buffer: vec![], structs: self.structs }
    }

    /// The write-ahead log, if the mode has one.
    pub fn wal(&self) -> Option<wal::Wal> {
        let open = if self.reuse { wal::Wal::ring } else { wal::Wal::growing };
        (self.mode == Mode::Fsync).then(|| open(&self.dir).expect("the data directory is writable"))
    }
}

/// Makes the entries of the log. A structured command is encoded once, with bincode, so that the
/// libraries clone only a pointer to its bytes.
#[derive(Default)]
pub struct Encoder {
    buffer: Vec<u8>,
    structs: bool,
}

impl Encoder {
    #[inline]
    pub fn entry<'a>(&'a mut self, payload: &'a [u8]) -> &'a [u8] {
        if !self.structs {
            return payload;
        }

        self.buffer.clear();
        bincode::serialize_into(&mut self.buffer, &Operation::parse(payload))
            .expect("an operation can be encoded");
        &self.buffer
    }
}

/// Decodes and applies entries.
pub struct State {
    fold: Fold,
    structs: bool,
}

impl State {
    #[inline]
    pub fn apply(&mut self, entry: &[u8]) {
        if self.structs {
            self.fold.execute(&bincode::deserialize(entry).expect("the leader has encoded it"));
        } else {
            self.fold.add(entry);
        }
    }

    pub fn digest(&self) -> u64 {
        self.fold.fold ^ self.fold.count
    }
}
