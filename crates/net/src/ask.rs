//! One blocking request to the client port of a process, for interactive tools.

use crate::{Address, NetError, tls};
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
    /// Loads any one certificate and key from this folder, and the certificate of the authority.
    ///
    /// # Errors
    /// If there is none.
    pub fn open(folder: &Path) -> Result<Access, NetError> {
        tls::anybody(folder).map(|config| Access { config, server: None })
    }

    /// Requires the server's certificate to be for this name; with `None`, for its host.
    #[must_use]
    pub fn expecting(self, server: Option<String>) -> Access {
        Access { server, ..self }
    }
}

/// Sends `question` and reads until `is_whole` accepts the answer. With `access`, both sides
/// present a certificate, and the server's has to be for its host.
///
/// # Errors
/// If the host is unknown, the connection fails, or nothing arrives for `patience`.
pub fn ask(
    address: &Address,
    access: Option<&Access>,
    question: &[u8],
    patience: Duration,
    is_whole: impl Fn(&[u8]) -> bool,
) -> io::Result<Vec<u8>> {
    let mut stream = ask_for_stream(address, access, question, patience)?;
    let (mut answer, mut part) = (vec![], [0; 4096]);
    while !is_whole(&answer) {
        match stream.read(&mut part)? {
            0 => return Err(io::ErrorKind::UnexpectedEof.into()),
            count => answer.extend_from_slice(&part[..count]),
        }
    }
    Ok(answer)
}

/// Like [`ask`], for an answer that is read while it arrives. A read fails if nothing arrives
/// for `patience`.
///
/// # Errors
/// If the host is unknown, or the connection fails.
pub fn ask_for_stream(
    address: &Address,
    access: Option<&Access>,
    question: &[u8],
    patience: Duration,
) -> io::Result<Box<dyn Read + Send>> {
    let mut socket = Err(io::ErrorKind::NotFound.into());
    for address in address.resolve()? {
        socket = socket.or_else(|_: io::Error| TcpStream::connect_timeout(&address, patience));
    }
    let mut socket = socket?;
    if let Some(tag) = address.tag() {
        socket.write_all(&tag)?;
    }
    socket.set_read_timeout(Some(patience))?;
    socket.set_write_timeout(Some(patience))?;
    match access {
        None => send(socket, question),
        Some(Access { config, server }) => {
            let name = server.clone().unwrap_or_else(|| address.host());
            let name = ServerName::try_from(name).map_err(io::Error::other)?;
            let session = ClientConnection::new(config.clone(), name).map_err(io::Error::other)?;
            send(StreamOwned::new(session, socket), question)
        }
    }
}

fn send(
    mut stream: impl Read + Write + Send + 'static,
    question: &[u8],
) -> io::Result<Box<dyn Read + Send>> {
    stream.write_all(question)?;
    stream.flush()?;
    Ok(Box::new(Resuming(stream)))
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
        let mut stream = send(Scripted(results), b"question").unwrap();

        assert_eq!(stream.read(&mut [0]).unwrap(), 1);
        assert_eq!(stream.read(&mut [0]).unwrap_err().kind(), io::ErrorKind::WouldBlock);
    }
}
