//! A connection between two processes, plain or secured.

use crate::clock::now;
use crate::refused::Why;
use crate::tls::Secured;
use heardof_core::Pid;
use heardof_node::wire::{self, Frame, Header, WireError};
use mio::net::TcpStream;
use std::io::{self, Read, Write};
use std::time::{Duration, Instant};

/// A write of so many bytes may fill the buffers of a receiver that reads slowly.
const LONG_WRITE: usize = 32 << 10;
/// The time for a byte on the narrowest link, and the longest backlog that is expected.
const BYTE_TIME: Duration = Duration::from_micros(20);
const MAX_BACKLOG: Duration = Duration::from_secs(120);
/// How long a receiver may read nothing of a backlog, for example during some slow syncs.
const BACKLOG_TIMEOUT: Duration = Duration::from_secs(10);

/// Ends a connection to another process when that is out of reach. The kernel cannot tell this from
/// a receiver whose buffers are full, so the time-out is longer while they may be.
pub(crate) struct LossTimeout {
    usual: Duration,
    backlog_until: Option<Instant>,
}

impl LossTimeout {
    pub(crate) fn new(socket: &TcpStream, usual: Duration) -> LossTimeout {
        ends_when_lost(socket, usual);
        LossTimeout { usual, backlog_until: None }
    }

    /// So many bytes are about to be written.
    #[inline]
    pub(crate) fn note_write(&mut self, stream: &Stream, bytes: usize) {
        if bytes >= LONG_WRITE || self.backlog_until.is_some() {
            let changed = self.update(now(), bytes);
            changed.into_iter().for_each(|timeout| ends_when_lost(stream.socket(), timeout));
        }
    }

    /// Returns the time-out if it changes.
    fn update(&mut self, now: Instant, bytes: usize) -> Option<Duration> {
        if bytes < LONG_WRITE {
            return self.backlog_until.take_if(|until| now >= *until).map(|_| self.usual);
        }

        let begins = self.backlog_until.map_or(now, |until| until.max(now));
        let transfer = BYTE_TIME.saturating_mul(bytes.try_into().unwrap_or(u32::MAX));
        let until = (begins + transfer).min(now + MAX_BACKLOG);
        self.backlog_until.replace(until).is_none().then_some(BACKLOG_TIMEOUT)
    }
}

/// Makes the kernel close a connection whose sent data is unacknowledged for `after`. By default it
/// retries for minutes, at intervals so long that a connection may stay silent after an outage for
/// as long as the outage lasted.
fn ends_when_lost(socket: &TcpStream, after: Duration) {
    // It is still a connection without.
    #[cfg(any(target_os = "linux", target_os = "android"))]
    let _ = socket2::SockRef::from(socket).set_tcp_user_timeout(Some(after));
    #[cfg(not(any(target_os = "linux", target_os = "android")))]
    let _ = (socket, after);
}

/// TCP keep-alive: the idle time before the first probe, the interval between probes, and their
/// number.
const IDLE: (Duration, Duration, u32) = (Duration::from_secs(60), Duration::from_secs(10), 3);

/// Makes the kernel close a connection whose peer has vanished, even if there is nothing to send.
pub(crate) fn ends_when_dead(socket: &TcpStream) {
    let (idle, again, times) = IDLE;
    // It is still a connection without.
    let _ = socket2::SockRef::from(socket).set_tcp_keepalive(
        &socket2::TcpKeepalive::new().with_time(idle).with_interval(again).with_retries(times),
    );
}

/// Reading and writing never block. Whatever there is to read is read: less than there was room for
/// means that this was all.
pub(crate) enum Stream {
    /// As it is.
    Plain(TcpStream),
    /// With certificates.
    Secured(Box<Secured>),
}

impl Stream {
    fn socket(&self) -> &TcpStream {
        match self {
            Stream::Plain(socket) => socket,
            Stream::Secured(secured) => &secured.socket,
        }
    }

    /// The process named in the peer's certificate; `None` if the peer is not authenticated.
    pub(crate) fn holder(&self) -> Option<Pid> {
        match self {
            Stream::Plain(_) => None,
            Stream::Secured(secured) => secured.holder(),
        }
    }

    /// The DNS names in the certificate of a client, if it has shown one of the authority.
    pub(crate) fn certified_names(&self) -> Option<Vec<String>> {
        match self {
            Stream::Plain(_) => None,
            Stream::Secured(secured) => secured.certified_names(),
        }
    }

    /// Says that nothing more comes, where that has to be said.
    pub(crate) fn end(&mut self) {
        if let Stream::Secured(secured) = self {
            secured.end();
        }
    }

    /// Why reading failed, if the peer is refused or refuses this process. Told once; the
    /// connection may stay until the peer has read it.
    pub(crate) fn refusal(&mut self) -> Option<Why> {
        match self {
            Stream::Plain(_) => None,
            Stream::Secured(secured) => secured.refusal(),
        }
    }

    /// Identifies the sender from the first frame of a connection, which has to match its
    /// certificate, if any. The error has the holder of the certificate and the reason.
    #[cold]
    pub(crate) fn hello(&self, bytes: &[u8], n: usize) -> Result<Pid, (Option<Pid>, Why)> {
        let holder = self.holder();
        let why = match wire::decode(bytes) {
            Ok(Frame { header: Header { sender, .. }, .. })
                if sender.index() < n && holder.is_none_or(|holder| holder == sender) =>
            {
                return Ok(sender);
            }
            Ok(frame) => Why::Claims { claims: frame.header.sender },
            Err(WireError::Version { found }) => Why::Version { found },
            Err(_) => Why::NoFrames,
        };
        Err((holder, why))
    }
}

impl Read for Stream {
    #[inline]
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self {
            Stream::Plain(socket) => socket.read(buffer),
            Stream::Secured(secured) => secured.read(buffer),
        }
    }
}

impl Write for Stream {
    /// What was not written must be written again, perhaps with more behind it.
    #[inline]
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Stream::Plain(socket) => socket.write(bytes),
            Stream::Secured(secured) => secured.write(bytes),
        }
    }
    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_timeout_is_long_while_a_narrow_link_would_deliver() {
        let usual = Duration::from_millis(250);
        let mut timeout = LossTimeout { usual, backlog_until: None };
        let start = now();
        let writes = [(0, 100), (0, 500_000), (1, 500_000), (19, 100), (20, 100), (21, 100)];
        let changes =
            writes.map(|(at, bytes)| timeout.update(start + Duration::from_secs(at), bytes));
        assert_eq!(changes, [None, Some(BACKLOG_TIMEOUT), None, None, Some(usual), None]);
    }
}
