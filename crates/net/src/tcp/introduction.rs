//! The first frame that each end of a connection sends. For example, p0 says that it is run 7 and
//! wants p1, and the answer shows that p2 has that address now.
//!
//! ```text
//!   a hello with the greeting    "introduction 1" | receiver u16 | run u64
//! ```
//!
//! Release 0.1.6 takes it for an ordinary hello, and sends none. So it is answered only if the
//! caller has sent one.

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
    /// It has the cluster and the algorithm of this process, so its process ids mean the same.
    pub(super) is_of_cluster: bool,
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

    /// `None` for any other frame.
    pub(super) fn read(&self, frame: &[u8]) -> Option<Introduction> {
        let frame = wire::decode(frame).ok()?;
        let (receiver, run) = decode_all(frame.greeting.strip_prefix(FORMAT)?).ok()?;
        let is_of_cluster = Header { sender: self.header.sender, ..frame.header } == self.header;
        Some(Introduction { receiver, run, is_of_cluster })
    }
}
