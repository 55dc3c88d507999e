//! A connection to a peer while the system establishes it. For example, a call to a port without a
//! listener fails at its first event.

use super::BOTH;
use crate::address::{Endpoint, Tag};
use crate::descriptors::note_failure;
use mio::net::TcpStream;
use mio::{Registry, Token};
use std::io::{ErrorKind, Write};
use std::net::SocketAddr;
use std::time::Instant;

pub(super) struct Call {
    stream: TcpStream,
    /// What the connection has to begin with.
    tag: Option<Tag>,
    pub(super) since: Instant,
}

/// What an event of a call means.
pub(super) enum Progress {
    Pending(Call),
    Failed,
    Connected(TcpStream, SocketAddr),
}

impl Call {
    /// `None` if the name is not resolved yet, or the system refuses.
    pub(super) fn start(
        endpoint: &Endpoint,
        registry: &Registry,
        token: Token,
        now: Instant,
    ) -> Option<Call> {
        let (address, tag) = endpoint.next()?;
        let mut stream = TcpStream::connect(address).inspect_err(note_failure).ok()?;
        registry.register(&mut stream, token, BOTH).ok()?;
        Some(Call { stream, tag, since: now })
    }

    pub(super) fn advance(mut self) -> Progress {
        let address = match (self.stream.take_error(), self.stream.peer_addr()) {
            // If the port has no listener, the kernel may choose it as the source port. The socket
            // then connects to itself and blocks the port.
            (Ok(None), Ok(address)) if self.stream.local_addr().is_ok_and(|own| own == address) => {
                return Progress::Failed;
            }
            (Ok(None), Ok(address)) => address,
            (Ok(None), Err(error)) if error.kind() == ErrorKind::NotConnected => {
                return Progress::Pending(self);
            }
            _ => return Progress::Failed,
        };

        if self.tag.is_some_and(|tag| self.stream.write_all(&tag).is_err()) {
            return Progress::Failed;
        }
        Progress::Connected(self.stream, address)
    }
}
