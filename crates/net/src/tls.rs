//! TLS 1.3 between processes: both show a certificate, and a certificate belongs to one process.
//!
//! ```text
//!   certificates/   ca.pem            the authority of the cluster, the same everywhere
//!                   p0.pem  p0.key    of process 0, for the name `p0.demo`, if the cluster is called `demo`
//! ```
//!
//! A process that connects to p1 requires the name `p1.demo`. The accepting process identifies the caller by its certificate, and the hello
//! has to match. A certificate for several processes is refused, because it would let one impersonate another.
//!
//! Clients see the certificate of the process and need none themselves. A caller on the client port that presents a certificate of the
//! authority is reported to the service as authenticated.

use crate::error::would_block;
use crate::refused::Why;
use crate::{Cluster, NetError};
use heardof_core::Pid;
use mio::net::TcpStream;
use rustls::client::{Resumption, verify_server_name};
use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{
    AlertDescription, CertificateError, ClientConfig, ClientConnection, Connection, RootCertStore, ServerConfig, ServerConnection,
};
use std::fmt::Display;
use std::fs;
use std::io::{self, ErrorKind, Read, Write};
use std::net::Shutdown;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The certificate of the authority, in the folder of the cluster's certificates.
pub const AUTHORITY: &str = "ca.pem";

/// The key of an authority that may have more to sign.
pub(crate) const AUTHORITY_KEY: &str = "ca.key";

/// The name that the certificate of a process is for.
pub fn certificate_name(cluster: &Cluster, process: Pid) -> String {
    cluster.holders.get(process.index()).cloned().unwrap_or_else(|| format!("{process}.{}", cluster.name))
}

/// Where certificate and key of a process are.
pub fn certificate_files(cluster: &Cluster, process: Pid) -> (PathBuf, PathBuf) {
    files_of(&cluster.certificates, &certificate_name(cluster, process))
}

/// Certificate and key for a name: `p0.pem` and `p0.key` for `p0.demo`.
pub(crate) fn files_of(folder: &Path, name: &str) -> (PathBuf, PathBuf) {
    let short = name.split('.').next().unwrap_or(name);
    (folder.join(format!("{short}.pem")), folder.join(format!("{short}.key")))
}

/// What a process needs to secure its connections.
#[derive(Clone)]
pub(crate) struct Tls {
    client: Arc<ClientConfig>,
    server: Arc<ServerConfig>,
    /// For clients: they need no certificate.
    for_clients: Arc<ServerConfig>,
    /// By process.
    names: Arc<[ServerName<'static>]>,
}

/// The files that a process reads.
struct Credentials {
    roots: Arc<RootCertStore>,
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
}

impl Tls {
    /// Reads what is needed.
    ///
    /// # Errors
    /// If a file is missing or no certificate, key and certificate do not fit, or the cluster's name cannot be a part of one.
    pub(crate) fn open(cluster: &Cluster, me: Pid) -> Result<Tls, NetError> {
        let name = |q| {
            let problem = |_| {
                let found = &cluster.name;
                cluster.problem(format!("with TLS, expected a cluster name of letters, digits, `-` and `.`, found {found:?}"))
            };
            ServerName::try_from(certificate_name(cluster, q)).map_err(problem)
        };
        let names = Pid::all(cluster.n()).map(name).collect::<Result<_, _>>()?;
        let (certificate, key) = certificate_files(cluster, me);
        let credentials = Credentials::read(&cluster.certificates.join(AUTHORITY), &certificate, &key)?;
        let own = credentials.chain.first().expect("one was found").clone();
        let fail = |error: &dyn Display| NetError::Certificate { path: certificate.clone(), why: error.to_string() };
        let client = credentials.client().map_err(|e| fail(&e))?.into();
        let [server, for_clients] = [false, true].map(|anybody| credentials.server(anybody).map(Arc::new));
        let tls = Tls { client, server: server.map_err(|e| fail(&e))?, for_clients: for_clients.map_err(|e| fail(&e))?, names };
        // Report a wrong certificate now, before every peer refuses it.
        match tls.holder(&own) {
            Ok(holder) if holder == me => Ok(tls),
            Ok(holder) => Err(fail(&format!("expected the certificate of {me}, found that of {holder}"))),
            Err(why) => Err(fail(&format!("a certificate {why}"))),
        }
    }

    /// A connection to process `to`.
    pub(crate) fn connect(&self, socket: TcpStream, to: Pid) -> Secured {
        let name = self.names[to.index()].clone();
        let session = ClientConnection::new(self.client.clone(), name).expect("a configuration with TLS 1.3 has what a connection needs");
        Secured::new(self, socket, session.into())
    }

    /// Secures a connection accepted from a peer.
    pub(crate) fn accept(&self, socket: TcpStream) -> Secured {
        let session = ServerConnection::new(self.server.clone()).expect("a configuration with TLS 1.3 has what a connection needs");
        Secured::new(self, socket, session.into())
    }

    /// The same, of a client.
    pub(crate) fn let_in(&self, socket: TcpStream) -> Secured {
        let session = ServerConnection::new(self.for_clients.clone()).expect("a configuration with TLS 1.3 has what a connection needs");
        Secured { anybody: true, ..Secured::new(self, socket, session.into()) }
    }

    /// The one process that a certificate is for, or a description of the mismatch.
    fn holder(&self, certificate: &CertificateDer<'_>) -> Result<Pid, String> {
        let parsed = ParsedCertificate::try_from(certificate).map_err(|error| error.to_string())?;
        let is_for = |q: &Pid| verify_server_name(&parsed, &self.names[q.index()]).is_ok();
        let holders: Vec<Pid> = Pid::all(self.names.len()).filter(is_for).collect();
        match holders[..] {
            [holder] => Ok(holder),
            [] => Err(format!("for no process of this cluster: expected a name such as {}", self.names[0].to_str())),
            [p, q, ..] => Err(format!("for {p} and {q}: expected one for a single process")),
        }
    }
}

fn provider() -> Arc<CryptoProvider> {
    #[expect(deprecated, reason = "it says that `ring` has no post-quantum key exchange: see docs/reasons/node.md")]
    ring::default_provider().into()
}

const VERSIONS: &[&rustls::SupportedProtocolVersion] = &[&rustls::version::TLS13];

impl Credentials {
    fn client(&self) -> Result<ClientConfig, rustls::Error> {
        let client = ClientConfig::builder_with_provider(provider()).with_protocol_versions(VERSIONS)?;
        let client = client.with_root_certificates(self.roots.clone());
        let mut client = client.with_client_auth_cert(self.chain.clone(), self.key.clone_key())?;
        // Connections are few and last long, and each is to show a certificate.
        client.resumption = Resumption::disabled();
        Ok(client)
    }

    /// `anybody`: also accept callers without a certificate.
    fn server(&self, anybody: bool) -> Result<ServerConfig, Box<dyn std::error::Error>> {
        let verifier = WebPkiClientVerifier::builder_with_provider(self.roots.clone(), provider());
        let verifier = if anybody { verifier.allow_unauthenticated() } else { verifier }.build()?;
        let server = ServerConfig::builder_with_provider(provider()).with_protocol_versions(VERSIONS)?;
        let mut server = server.with_client_cert_verifier(verifier).with_single_cert(self.chain.clone(), self.key.clone_key())?;
        server.send_tls13_tickets = 0;
        Ok(server)
    }

    fn read(authority: &Path, certificate: &Path, key: &Path) -> Result<Credentials, NetError> {
        let mut roots = RootCertStore::empty();
        for root in certificates(authority)? {
            roots.add(root).map_err(|error| NetError::Certificate { path: authority.into(), why: error.to_string() })?;
        }
        let chain = certificates(certificate)?;
        let key = PrivateKeyDer::from_pem_slice(&read_pem(key)?).map_err(|error| unreadable(key, error, "a private key"))?;
        Ok(Credentials { roots: roots.into(), chain, key })
    }
}

/// A client configuration from any certificate in this folder and its authority, for interactive tools.
pub(crate) fn anybody(folder: &Path) -> Result<Arc<ClientConfig>, NetError> {
    let fail = |error| NetError::File { path: folder.into(), error };
    let files = fs::read_dir(folder).and_then(|files| files.map(|file| Ok(file?.path())).collect::<io::Result<Vec<_>>>()).map_err(fail)?;
    let certificate = |key: &PathBuf| key.extension().is_some_and(|kind| kind == "key") && *key != folder.join(AUTHORITY_KEY);
    let key = files.into_iter().filter(certificate).min();
    let key =
        key.ok_or_else(|| NetError::Certificate { path: folder.into(), why: "expected a certificate and its key, found none".into() })?;
    let certificate = key.with_extension("pem");
    let client = Credentials::read(&folder.join(AUTHORITY), &certificate, &key)?.client();
    client.map(Arc::new).map_err(|error| NetError::Certificate { path: certificate, why: error.to_string() })
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, NetError> {
    let read = CertificateDer::pem_slice_iter(&read_pem(path)?).collect::<Result<Vec<_>, _>>();
    match read {
        Ok(found) if found.is_empty() => Err(unreadable(path, pem::Error::NoItemsFound, "a certificate")),
        other => other.map_err(|error| unreadable(path, error, "a certificate")),
    }
}

/// The text of a PEM file, without a byte-order mark.
pub(crate) fn read_pem(path: &Path) -> Result<Vec<u8>, NetError> {
    let bytes = fs::read(path).map_err(|error| NetError::File { path: path.into(), error })?;
    if matches!(bytes[..], [0xff, 0xfe, ..] | [0xfe, 0xff, ..] | [b'-' | b'p', 0, ..] | [0, b'-' | b'p', ..]) {
        return Err(NetError::Certificate { path: path.into(), why: "expected PEM in ASCII or UTF-8, found UTF-16".into() });
    }
    Ok(bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes).to_vec())
}

pub(crate) fn unreadable(path: &Path, error: pem::Error, expected: &str) -> NetError {
    let path = path.to_path_buf();
    match error {
        pem::Error::Io(error) => NetError::File { path, error },
        pem::Error::NoItemsFound => NetError::Certificate { path, why: format!("expected {expected} in PEM, found none") },
        pem::Error::MissingSectionEnd { .. } => {
            NetError::Certificate { path, why: format!("expected {expected} in PEM, but the file ends within one") }
        }
        other => NetError::Certificate { path, why: format!("expected {expected} in PEM: {other}") },
    }
}

/// A connection with TLS.
pub(crate) struct Secured {
    socket: TcpStream,
    session: Connection,
    tls: Tls,
    /// The caller needs no certificate.
    anybody: bool,
    holder: Option<Pid>,
    /// Bytes that are encrypted and not yet handed to the system: they count as written when they are.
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
    fn new(tls: &Tls, socket: TcpStream, session: Connection) -> Secured {
        Secured { socket, session, tls: tls.clone(), anybody: false, holder: None, taken: 0, end: End::Open }
    }

    pub(crate) fn holder(&self) -> Option<Pid> {
        self.holder
    }

    /// Whether it has shown a certificate of the authority.
    pub(crate) fn is_vouched_for(&self) -> bool {
        !self.session.is_handshaking() && self.session.peer_certificates().is_some_and(|shown| !shown.is_empty())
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
        if !self.anybody
            && self.holder.is_none()
            && !self.session.is_handshaking()
            && let Some(certificate) = self.session.peer_certificates().and_then(<[_]>::first)
        {
            match self.tls.holder(certificate) {
                Ok(holder) => self.holder = Some(holder),
                Err(why) => return Err(self.refuse(Why::Certificate { why: format!("its certificate is {why}") })),
            }
        }
        Ok(())
    }
}

/// What TLS says, for people.
fn why(error: rustls::Error) -> Why {
    use rustls::Error;
    let certificate = |why: &str| Why::Certificate { why: why.into() };
    match error {
        // `BadSignature` means another authority with the same name.
        Error::InvalidCertificate(CertificateError::UnknownIssuer | CertificateError::BadSignature) => {
            certificate("its certificate is not signed by this cluster's authority")
        }
        Error::InvalidCertificate(CertificateError::NotValidForNameContext { expected, presented }) => {
            let found: Vec<&str> = presented.iter().map(|name| name.trim_start_matches("DnsName(\"").trim_end_matches("\")")).collect();
            let found = if found.is_empty() { "none".into() } else { found.join(", ") };
            Why::Certificate { why: format!("expected a certificate for {}, found one for {found}", expected.to_str()) }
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
            if if self.anybody { self.session.is_handshaking() } else { self.holder.is_none() } {
                return Err(ErrorKind::WouldBlock.into());
            }
            self.taken = self.session.writer().write(bytes)?;
        }
    }
    fn flush(&mut self) -> io::Result<()> {
        self.push()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{TransportKind, make_certificates};
    use rcgen::generate_simple_self_signed;

    #[test]
    fn a_certificate_is_for_one_process() {
        let mut cluster = Cluster::local("demo.test", TransportKind::Tls, (1..4).map(|port| ([127, 0, 0, 1], port).into()).collect());
        cluster.certificates = std::env::temp_dir().join(format!("heardof-holder-{}", std::process::id()));
        make_certificates(&cluster).expect("made");
        let tls = Tls::open(&cluster, Pid::new(1)).expect("what was made can be read");
        let again = make_certificates(&cluster).expect_err("they are there").to_string();
        assert!(again.ends_with("ca.pem: the file exists and was not overwritten"), "{again}");
        let [(c0, k0), (c1, k1)] = [0, 1].map(|k| certificate_files(&cluster, Pid::new(k)));
        std::fs::copy(&c1, &c0).and_then(|_| std::fs::copy(k1, k0)).expect("copied");
        let swapped = Tls::open(&cluster, Pid::new(0)).err().expect("of another process").to_string();
        assert_eq!(swapped, format!("{}: expected the certificate of p0, found that of p1", c0.display()));
        std::fs::remove_dir_all(&cluster.certificates).expect("removed");
        let holder = |names: &[&str]| {
            let names: Vec<String> = names.iter().map(|name| name.to_string()).collect();
            tls.holder(generate_simple_self_signed(names).expect("made").cert.der())
        };
        assert_eq!(holder(&["p2.demo.test", "mail.example.org"]), Ok(Pid::new(2)));
        let several = Err("for p0 and p1: expected one for a single process".to_string());
        assert_eq!([holder(&["p0.demo.test", "p1.demo.test"]), holder(&["*.demo.test"])], [several.clone(), several]);
        let nobody = "for no process of this cluster: expected a name such as p0.demo.test";
        assert_eq!([holder(&["p3.demo.test"]), holder(&["p0.other"])], [Err(nobody.to_string()), Err(nobody.to_string())]);
    }

    #[test]
    fn what_cannot_work_is_named() {
        let addresses = vec![([127, 0, 0, 1], 1).into()];
        let refused = |name: &str| {
            let cluster = Cluster::local(name, TransportKind::Tls, addresses.clone());
            Tls::open(&cluster, Pid::new(0)).err().expect("refused").to_string()
        };
        assert!(refused("a b").contains("with TLS, expected a cluster name of letters, digits, `-` and `.`, found \"a b\""));
        assert!(refused("demo").starts_with("certificates/ca.pem: "));
    }
}
