//! A blocking connection to the client port of a process, for interactive tools. For example,
//! `Channel::open(&address, None, patience)?.ask(b"PING\r\n", is_line)`.

use crate::{Address, NetError, Protection, tls};
use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection, StreamOwned};
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// The credentials for a TLS connection.
#[derive(Clone, Debug)]
pub struct Access {
    config: Arc<ClientConfig>,
    server: Option<String>,
}

impl Access {
    /// Loads each certificate and key in this folder, with the certificate of the authority.
    ///
    /// # Errors
    /// If there is none.
    pub fn all(folder: &Path, protection: Protection) -> Result<Vec<Access>, NetError> {
        let configs = tls::client_configs(folder, protection)?;
        Ok(configs.into_iter().map(|config| Access { config, server: None }).collect())
    }

    /// Requires the server's certificate to be for this name; with `None`, for its host.
    #[must_use]
    pub fn expecting(self, server: Option<String>) -> Access {
        Access { server, ..self }
    }
}

trait Duplex: Read + Write + Send {}

impl<S: Read + Write + Send> Duplex for S {}

/// An open connection.
pub struct Channel {
    stream: Resuming<Box<dyn Duplex>>,
    names: Vec<String>,
}

impl Channel {
    /// Connects. With `access`, both sides present a certificate. A read fails if nothing arrives
    /// for `patience`.
    ///
    /// # Errors
    /// If the host is unknown, or the connection fails.
    pub fn open(
        address: &Address,
        access: Option<&Access>,
        patience: Duration,
    ) -> io::Result<Channel> {
        let mut socket = Err(io::ErrorKind::NotFound.into());
        for address in address.resolve()? {
            socket = socket.or_else(|_: io::Error| TcpStream::connect_timeout(&address, patience));
        }
        let mut socket = socket?;
        socket.set_nodelay(true)?;
        if let Some(tag) = address.tag() {
            socket.write_all(&tag)?;
        }
        socket.set_read_timeout(Some(patience))?;
        socket.set_write_timeout(Some(patience))?;

        let Some(Access { config, server }) = access else {
            return Ok(Channel::of(socket, vec![]));
        };
        let name = server.clone().unwrap_or_else(|| address.host());
        let name = ServerName::try_from(name).map_err(io::Error::other)?;
        let mut session = ClientConnection::new(config.clone(), name).map_err(io::Error::other)?;
        while session.is_handshaking() {
            session.complete_io(&mut socket)?;
        }
        let names = session.peer_certificates().and_then(<[_]>::first).map(tls::dns_names);
        Ok(Channel::of(StreamOwned::new(session, socket), names.unwrap_or_default()))
    }

    fn of(stream: impl Duplex + 'static, names: Vec<String>) -> Channel {
        Channel { stream: Resuming(Box::new(stream)), names }
    }

    /// The DNS names in the certificate of the server; none without TLS.
    pub fn certified_names(&self) -> &[String] {
        &self.names
    }

    /// Sends bytes. The answer can be [read](Read) while it arrives.
    ///
    /// # Errors
    /// If the connection fails.
    pub fn send(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.stream.0.write_all(bytes)?;
        self.stream.0.flush()
    }

    /// Sends `question`, and reads until `is_whole` accepts the answer.
    ///
    /// # Errors
    /// If the connection fails or ends.
    pub fn ask(
        &mut self,
        question: &[u8],
        is_whole: impl Fn(&[u8]) -> bool,
    ) -> io::Result<Vec<u8>> {
        self.send(question)?;
        let (mut answer, mut part) = (vec![], [0; 4096]);
        while !is_whole(&answer) {
            match self.read(&mut part)? {
                0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                count => answer.extend_from_slice(&part[..count]),
            }
        }
        Ok(answer)
    }
}

impl Read for Channel {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.stream.read(buffer)
    }
}

impl std::fmt::Debug for Channel {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Channel").field("names", &self.names).finish_non_exhaustive()
    }
}

/// Repeats interrupted reads. Linux interrupts a read with a time-out when the process is stopped
/// and continued, or gets a signal that it handles.
struct Resuming<R>(R);

impl<R: Read> Read for Resuming<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            match self.0.read(buffer) {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                result => return result,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Its reads have these results, from the last one back.
    struct Scripted(Vec<io::Result<usize>>);

    impl Read for Scripted {
        fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
            self.0.pop().unwrap_or(Ok(0))
        }
    }

    impl Write for Scripted {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn an_interrupted_read_is_repeated_and_a_time_out_is_not() {
        let failure = |kind: io::ErrorKind| Err(kind.into());
        let results =
            vec![failure(io::ErrorKind::WouldBlock), Ok(1), failure(io::ErrorKind::Interrupted)];
        let mut stream = Channel::of(Scripted(results), vec![]);

        assert_eq!(stream.read(&mut [0]).unwrap(), 1);
        assert_eq!(stream.read(&mut [0]).unwrap_err().kind(), io::ErrorKind::WouldBlock);
    }
}
