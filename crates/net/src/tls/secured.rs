//! One connection with TLS. For example, it sends no frame before the handshake has shown the
//! certificate of a process.

use super::Names;
use crate::error::would_block;
use crate::refused::Why;
use heardof_core::Pid;
use mio::net::TcpStream;
use rustls::pki_types::CertificateDer;
use rustls::{AlertDescription, CertificateError, Connection};
use std::io::{self, ErrorKind, Read, Write};
use std::net::Shutdown;
use x509_parser::prelude::{GeneralName, parse_x509_certificate};

/// A connection with TLS.
pub(crate) struct Secured {
    pub(crate) socket: TcpStream,
    session: Connection,
    /// The other end has to be one of these, unless anybody may be.
    processes: Option<Names>,
    holder: Option<Pid>,
    /// Bytes that are encrypted and not yet handed to the system: they count as written when they
    /// are.
    taken: usize,
    end: End,
}

/// Whether the connection is of use.
enum End {
    Open,
    /// Refused; why has not been told.
    Refused(Why),
    /// The peer may still read why. What it sends is thrown away.
    Closing,
}

impl Secured {
    pub(super) fn new(socket: TcpStream, session: Connection, processes: Option<Names>) -> Secured {
        Secured { socket, session, processes, holder: None, taken: 0, end: End::Open }
    }

    pub(crate) fn holder(&self) -> Option<Pid> {
        self.holder
    }

    /// The DNS names in its certificate, if it has shown one of the authority.
    pub(crate) fn certified_names(&self) -> Option<Vec<String>> {
        let shown = self.session.peer_certificates().filter(|_| !self.session.is_handshaking())?;
        shown.first().map(dns_names)
    }

    /// Tells the peer that nothing more comes.
    pub(crate) fn end(&mut self) {
        self.session.send_close_notify();
        // It may not listen any more.
        let _ = self.push();
    }

    pub(crate) fn refusal(&mut self) -> Option<Why> {
        match std::mem::replace(&mut self.end, End::Closing) {
            End::Refused(why) => Some(why),
            _ => None,
        }
    }

    /// The connection is over, and the peer is told so.
    fn refuse(&mut self, why: Why) -> io::Error {
        // It may not listen any more.
        let _ = self.push();
        let _ = self.socket.shutdown(Shutdown::Write);
        self.end = End::Refused(why);
        ErrorKind::InvalidData.into()
    }

    /// Hands to the system what is encrypted.
    fn push(&mut self) -> io::Result<()> {
        while self.session.wants_write() {
            self.session.write_tls(&mut self.socket)?;
        }
        Ok(())
    }

    /// Processes received TLS records, sends the replies, and identifies the peer.
    fn advance(&mut self) -> io::Result<()> {
        if let Err(error) = self.session.process_new_packets() {
            return Err(self.refuse(why(error)));
        }
        match self.push() {
            Err(error) if !would_block(&error) => return Err(error),
            _ => {}
        }
        if let Some(processes) = &self.processes
            && self.holder.is_none()
            && !self.session.is_handshaking()
            && let Some(certificate) = self.session.peer_certificates().and_then(<[_]>::first)
        {
            match processes.holder(certificate) {
                Ok(holder) => self.holder = Some(holder),
                Err(why) => {
                    return Err(
                        self.refuse(Why::Holder { why: format!("its certificate is {why}") })
                    );
                }
            }
        }
        Ok(())
    }
}

/// The DNS names of a certificate, without other kinds of names such as IP addresses.
pub(crate) fn dns_names(certificate: &CertificateDer<'_>) -> Vec<String> {
    let Ok((_, parsed)) = parse_x509_certificate(certificate) else { return vec![] };
    let Ok(Some(extension)) = parsed.subject_alternative_name() else { return vec![] };
    let dns_name = |name: &GeneralName<'_>| match name {
        GeneralName::DNSName(name) => Some(name.to_string()),
        _ => None,
    };
    extension.value.general_names.iter().filter_map(dns_name).collect()
}

/// What TLS says, for people.
fn why(error: rustls::Error) -> Why {
    use rustls::Error;
    let certificate = |why: &str| Why::Certificate { why: why.into() };
    match error {
        // `BadSignature` means another authority with the same name.
        Error::InvalidCertificate(
            CertificateError::UnknownIssuer | CertificateError::BadSignature,
        ) => certificate("its certificate is not signed by this cluster's authority"),
        Error::InvalidCertificate(CertificateError::NotValidForNameContext {
            expected,
            presented,
        }) => {
            // rustls keeps no refused certificate, and describes a name as `DnsName("p1.demo")`.
            let found: Vec<&str> =
                presented.iter().map(|name| name.split('"').nth(1).unwrap_or(name)).collect();
            let found = if found.is_empty() { "none".into() } else { found.join(", ") };
            Why::Holder {
                why: format!(
                    "expected a certificate for {}, found one for {found}",
                    expected.to_str()
                ),
            }
        }
        Error::InvalidCertificate(error) => Why::Certificate { why: error.to_string() },
        Error::NoCertificatesPresented => certificate("it presents no certificate"),
        Error::InvalidMessage(_) => certificate("it does not speak TLS"),
        Error::AlertReceived(AlertDescription::UnknownCA | AlertDescription::DecryptError) => {
            Why::RefusesUs { why: "it is not signed by the authority that the peer trusts".into() }
        }
        Error::AlertReceived(alert) => Why::RefusesUs { why: format!("{alert:?}") },
        other => Why::Certificate { why: other.to_string() },
    }
}

impl Read for Secured {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if !matches!(self.end, End::Open) {
            while self.socket.read(buffer)? > 0 {}
            return Err(ErrorKind::UnexpectedEof.into());
        }
        let mut got = 0;
        loop {
            match self.session.reader().read(&mut buffer[got..]) {
                Ok(0) => return Ok(got),
                Ok(count) => got += count,
                Err(error) if would_block(&error) => {}
                Err(error) => return Err(error),
            }
            if got == buffer.len() {
                return Ok(got);
            }
            match self.session.read_tls(&mut self.socket) {
                Ok(0) => return Ok(got),
                Ok(_) => self.advance()?,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if would_block(&error) && got > 0 => return Ok(got),
                Err(error) => return Err(error),
            }
        }
    }
}

impl Write for Secured {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        loop {
            self.push()?;
            if self.taken > 0 {
                return Ok(std::mem::take(&mut self.taken));
            }
            // Send no data before the handshake has identified the peer.
            if self.session.is_handshaking() || self.processes.is_some() && self.holder.is_none() {
                return Err(ErrorKind::WouldBlock.into());
            }
            self.taken = self.session.writer().write(bytes)?;
        }
    }
    fn flush(&mut self) -> io::Result<()> {
        self.push()
    }
}
