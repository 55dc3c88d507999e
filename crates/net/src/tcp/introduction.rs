//! The first frame that each end of a connection sends. For example, p0 says that it is run 7 and
//! wants p1, and the answer shows that p2 has that address now.
//!
//! ```text
//!   a hello with the greeting    "introduction 1" | receiver u16 | run u64
//! ```
//!
//! A process of the same cluster that begins with another frame runs a release before 0.1.7, and is
//! refused.

use heardof_core::Pid;
use heardof_core::value::{decode_all, encoded};
use heardof_node::wire::{self, Header};

const FORMAT: &[u8] = b"introduction 1";

/// What this process says first.
pub(crate) struct Opening {
    header: Header,
    hello: Vec<u8>,
    run: u64,
}

/// What another process has said first.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Introduction {
    pub(super) receiver: Pid,
    pub(super) run: u64,
}

impl Opening {
    /// `run` tells this process from others with the same id.
    pub(crate) fn new(header: Header, greeting: &[u8], run: u64) -> Opening {
        Opening { header, hello: wire::hello(&header, greeting), run }
    }

    pub(crate) fn process(&self) -> Pid {
        self.header.sender
    }

    /// The hello with the greeting, from which a peer that refuses this process names the reason.
    pub(crate) fn hello(&self) -> &[u8] {
        &self.hello
    }

    pub(super) fn introduction(&self, receiver: Pid) -> Vec<u8> {
        wire::hello(&self.header, &[FORMAT, &encoded(&(receiver, self.run))].concat())
    }

    /// Whether the sender of a frame has the cluster and the algorithm of this process, so that its
    /// process ids mean the same.
    pub(super) fn is_of_cluster(&self, frame: &[u8]) -> bool {
        wire::decode(frame)
            .is_ok_and(|frame| Header { sender: self.header.sender, ..frame.header } == self.header)
    }
}

impl Introduction {
    /// `None` for any other frame.
    pub(super) fn read(frame: &[u8]) -> Option<Introduction> {
        let frame = wire::decode(frame).ok()?;
        let (receiver, run) = decode_all(frame.greeting.strip_prefix(FORMAT)?).ok()?;
        Some(Introduction { receiver, run })
    }
}
