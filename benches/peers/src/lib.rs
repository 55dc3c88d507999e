//! What the replicas of other libraries share: the command line, an event loop, a write-ahead log
//! and the state.
//!
//! A client sends `length 4 │ id 8 │ payload`, in little endian; the length counts the id and the
//! payload. The reply is the id, once a majority has the command and the leader has applied it.
//! [`ASK_LEADER`] and [`ASK_DIGEST`] are the ids of two questions.

pub mod net;
pub mod wal;

use clap::{Parser, ValueEnum};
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
}

impl NodeArgs {
    /// The write-ahead log, if the mode has one.
    pub fn wal(&self) -> Option<wal::Wal> {
        (self.mode == Mode::Fsync)
            .then(|| wal::Wal::open(&self.dir, "wal").expect("the data directory is writable"))
    }
}

/// Counts and folds commands, with the same code as the state in `crates/log/examples/harness`.
#[derive(Default, Clone, Debug)]
pub struct Fold {
    count: u64,
    fold: u64,
}

impl Fold {
    #[inline]
    pub fn apply(&mut self, payload: &[u8]) {
        let mix = |fold: u64, word: [u8; 8]| {
            (fold ^ u64::from_le_bytes(word)).wrapping_mul(0x9e37_79b9_7f4a_7c15)
        };
        let (words, rest) = payload.as_chunks();
        self.count += 1;
        self.fold = words.iter().copied().fold(self.fold ^ payload.len() as u64, mix);
        if !rest.is_empty() {
            let mut word = [0; 8];
            word[..rest.len()].copy_from_slice(rest);
            self.fold = mix(self.fold, word);
        }
    }

    pub fn digest(&self) -> u64 {
        self.fold ^ self.count
    }
}
