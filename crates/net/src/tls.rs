//! TLS 1.3 between processes: both show a certificate, and a certificate belongs to one process.
//!
//! ```text
//!   certificates/   ca.pem            the authority of the cluster, the same everywhere
//!                   p0.pem  p0.key    of process 0, for the name `p0.demo`, if the cluster is called `demo`
//! ```
//!
//! A process that connects to p1 requires the name `p1.demo`. The accepting process identifies the
//! caller by its certificate, and the hello has to match. A certificate for several processes is
//! refused, because it would let one impersonate another.
//!
//! Clients see the certificate of the process and need none themselves. If a caller on the client
//! port presents a certificate of the authority, the service learns its names.

mod secured;
mod watch;

pub(crate) use secured::{Secured, dns_names};

use crate::protection::AUTHORITY_KEY;
use crate::{Cluster, NetError, Protection};
use heardof_core::Pid;
use mio::net::TcpStream;
use rustls::client::danger::ServerCertVerifier;
use rustls::client::{Resumption, WebPkiServerVerifier, verify_server_name};
use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{
    CertificateError, ClientConfig, ClientConnection, RootCertStore, ServerConfig, ServerConnection,
};
use std::fmt::{self, Display};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use watch::{Contents, Watch};
use x509_parser::prelude::{ASN1Time, X509Certificate, parse_x509_certificate};

/// The certificate of the authority, in the folder of the cluster's certificates.
pub const AUTHORITY: &str = "ca.pem";

const IS_CONFIGURED: &str = "a configuration with TLS 1.3 has what a connection needs";

/// The name that the certificate of a process is for.
pub fn certificate_name(cluster: &Cluster, process: Pid) -> String {
    cluster
        .holders
        .get(process.index())
        .cloned()
        .unwrap_or_else(|| format!("{process}.{}", cluster.name))
}

/// Where certificate and key of a process are.
pub(crate) fn certificate_files(cluster: &Cluster, process: Pid) -> (PathBuf, PathBuf) {
    files_of(&cluster.certificates, &certificate_name(cluster, process))
}

/// Certificate and key for a name: `p0.pem` and `p0.key` for `p0.demo`.
pub(crate) fn files_of(folder: &Path, name: &str) -> (PathBuf, PathBuf) {
    let short = name.split('.').next().unwrap_or(name);
    (folder.join(format!("{short}.pem")), folder.join(format!("{short}.key")))
}

/// The certificates of a process, which can be replaced while it runs. Clones share them.
///
/// The first node that [gets](crate::Extensions::certificates) them reads the files. Later nodes
/// use what is in memory. Changed files are read before a new connection, at most once a second.
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct Certificates {
    loaded: Arc<Mutex<Option<Loaded>>>,
    watch: Arc<Mutex<Watch>>,
}

/// When a certificate and its intermediates are valid, in seconds since 1970.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Validity {
    /// The first second.
    pub not_before: u64,
    /// The last second.
    pub not_after: u64,
}

#[derive(Clone)]
struct Loaded {
    client: Arc<ClientConfig>,
    server: Arc<ServerConfig>,
    /// For clients: they need no certificate.
    for_clients: Arc<ServerConfig>,
    source: Source,
    contents: Contents,
    validity: Option<Validity>,
}

/// Where the certificates of a process are, and which names its cluster has.
#[derive(Clone)]
struct Source {
    authority: PathBuf,
    certificate: PathBuf,
    key: PathBuf,
    me: Pid,
    names: Names,
    protection: Protection,
}

/// The names in the certificates, by process.
#[derive(Clone)]
struct Names(Arc<[ServerName<'static>]>);

/// What a process needs to secure its connections.
#[derive(Clone)]
pub(crate) struct Tls {
    certificates: Certificates,
    names: Names,
}

/// Whose certificate a call expects.
pub(crate) enum Callee {
    Process(Pid),
    /// It may be no process of this cluster.
    Named(ServerName<'static>),
}

/// The files that a process reads.
struct Credentials {
    roots: Arc<RootCertStore>,
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
}

impl Certificates {
    /// Reads the certificate for this name, for a listener outside a node.
    ///
    /// # Errors
    /// If a file is missing or unprotected, or the certificate does not fit the key or the name.
    pub fn of(folder: &Path, name: &str, protection: Protection) -> Result<Certificates, NetError> {
        let (certificate, key) = files_of(folder, name);
        let name = ServerName::try_from(name.to_string()).map_err(|error| {
            NetError::Certificate { path: certificate.clone(), why: error.to_string() }
        })?;

        let authority = folder.join(AUTHORITY);
        let names = Names([name].into());
        let source = Source { authority, certificate, key, me: Pid::new(0), names, protection };
        let certificates = Certificates::default();
        *certificates.lock() = Some(source.load()?.0);
        Ok(certificates)
    }

    /// How to accept a client with the current files; `None` if none were read.
    pub fn for_clients(&self) -> Option<Arc<ServerConfig>> {
        drop(self.follow_files());
        Some(self.lock().as_ref()?.for_clients.clone())
    }

    /// Reads the files again. New connections use them, and open ones stay. Returns false if no
    /// node has used TLS with these.
    ///
    /// # Errors
    /// If a file is missing or unreadable, or the certificate does not fit the key, the authority,
    /// this process or the present time. The earlier certificates then stay in use.
    pub fn reload(&self) -> Result<bool, NetError> {
        let Some(source) = self.lock().as_ref().map(|loaded| loaded.source.clone()) else {
            return Ok(false);
        };
        let (loaded, credentials) = source.load()?;
        credentials.verify(&source.names.0[source.me.index()]).map_err(|why| source.error(&why))?;
        *self.lock() = Some(loaded);
        Ok(true)
    }

    /// [Reloads](Certificates::reload) the files if they have changed, at most once a second. Returns
    /// the result of the last such reload, once.
    pub fn refresh(&self) -> Option<Result<(), NetError>> {
        self.follow_files().take_news()
    }

    /// That of the certificate in use; `None` if no node has used TLS with these.
    pub fn validity(&self) -> Option<Validity> {
        self.lock().as_ref()?.validity
    }

    fn follow_files(&self) -> MutexGuard<'_, Watch> {
        let mut watch = self.watch.lock().unwrap_or_else(PoisonError::into_inner);
        let known = |loaded: &Loaded| (loaded.source.clone(), loaded.contents);
        let due = self.lock().as_ref().filter(|_| watch.take_due()).map(known);

        if let Some((source, known)) = due {
            let contents = source.contents();
            if contents != known {
                watch.note(contents, self.reload().map(drop));
            }
        }
        watch
    }

    fn lock(&self) -> MutexGuard<'_, Option<Loaded>> {
        self.loaded.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl fmt::Debug for Certificates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Certificates")
            .field(&self.lock().as_ref().map(|loaded| &loaded.source.certificate))
            .finish()
    }
}

impl Source {
    fn error(&self, why: &dyn Display) -> NetError {
        NetError::Certificate { path: self.certificate.clone(), why: why.to_string() }
    }

    fn contents(&self) -> Contents {
        watch::contents([&self.authority, &self.certificate, &self.key])
    }

    fn load(&self) -> Result<(Loaded, Credentials), NetError> {
        // In this order, a change while the files are read causes another reload.
        let contents = self.contents();
        self.protection.check_secret(&self.key)?;
        let credentials = Credentials::read(&self.authority, &self.certificate, &self.key)?;
        let client = credentials.client().map_err(|error| self.error(&error))?.into();
        let server =
            |anybody| credentials.server(anybody).map(Arc::new).map_err(|error| self.error(&error));
        let loaded = Loaded {
            client,
            server: server(false)?,
            for_clients: server(true)?,
            source: self.clone(),
            contents,
            validity: credentials.validity(),
        };
        // Report a wrong certificate now, before every peer refuses it.
        match self.names.holder(&credentials.chain[0]) {
            Ok(holder) if holder == self.me => Ok((loaded, credentials)),
            Ok(holder) => Err(self.error(&format!(
                "expected the certificate of {}, found that of {holder}",
                self.me
            ))),
            Err(why) => Err(self.error(&format!("a certificate {why}"))),
        }
    }
}

impl Tls {
    /// Reads the files into `certificates`, unless an earlier node has.
    ///
    /// # Errors
    /// If a file is missing or no certificate, key and certificate do not fit, or the cluster's
    /// name cannot be a part of one.
    pub(crate) fn open(
        cluster: &Cluster,
        me: Pid,
        certificates: &Certificates,
    ) -> Result<Tls, NetError> {
        let name = |q| {
            let problem = |_| {
                let found = &cluster.name;
                cluster.problem(format!(
                    "with TLS, expected a cluster name of letters, digits, `-` and `.`, found \
                     {found:?}"
                ))
            };
            ServerName::try_from(certificate_name(cluster, q)).map_err(problem)
        };
        let names = Names(Pid::all(cluster.n()).map(name).collect::<Result<_, _>>()?);
        let (certificate, key) = certificate_files(cluster, me);
        let source = Source {
            authority: cluster.certificates.join(AUTHORITY),
            certificate,
            key,
            me,
            names: names.clone(),
            protection: cluster.protection,
        };
        match &mut *certificates.lock() {
            Some(loaded) if loaded.source.certificate == source.certificate => {
                loaded.source = source
            }
            other => {
                cluster.protection.check_directory(&cluster.certificates)?;
                *other = Some(source.load()?.0);
            }
        }
        Ok(Tls { certificates: certificates.clone(), names })
    }

    fn current<T>(&self, part: impl FnOnce(&Loaded) -> &Arc<T>) -> Arc<T> {
        drop(self.certificates.follow_files());
        part(self.certificates.lock().as_ref().expect("`open` has loaded them")).clone()
    }

    /// Secures a connection that this process has opened.
    pub(crate) fn call(&self, socket: TcpStream, callee: &Callee) -> Secured {
        let (name, processes) = match callee {
            Callee::Process(to) => (&self.names.0[to.index()], Some(self.names.clone())),
            Callee::Named(name) => (name, None),
        };
        let session = ClientConnection::new(self.current(|loaded| &loaded.client), name.clone());
        Secured::new(socket, session.expect(IS_CONFIGURED).into(), processes)
    }

    /// Secures a connection accepted from a peer.
    pub(crate) fn accept(&self, socket: TcpStream) -> Secured {
        let session = ServerConnection::new(self.current(|loaded| &loaded.server));
        Secured::new(socket, session.expect(IS_CONFIGURED).into(), Some(self.names.clone()))
    }

    /// The same, of a client.
    pub(crate) fn let_in(&self, socket: TcpStream) -> Secured {
        let session = ServerConnection::new(self.current(|loaded| &loaded.for_clients));
        Secured::new(socket, session.expect(IS_CONFIGURED).into(), None)
    }
}

impl Names {
    /// The one process that a certificate is for, or a description of the mismatch.
    fn holder(&self, certificate: &CertificateDer<'_>) -> Result<Pid, String> {
        let parsed = ParsedCertificate::try_from(certificate).map_err(|error| error.to_string())?;
        let is_for = |q: &Pid| verify_server_name(&parsed, &self.0[q.index()]).is_ok();
        let holders: Vec<Pid> = Pid::all(self.0.len()).filter(is_for).collect();
        match holders[..] {
            [holder] => Ok(holder),
            [] => Err(format!(
                "for no process of this cluster: expected a name such as {}",
                self.0[0].to_str()
            )),
            [p, q, ..] => Err(format!("for {p} and {q}: expected one for a single process")),
        }
    }
}

/// How a client without a certificate calls servers of the authority in this file.
///
/// # Errors
/// If the file is missing, or has no certificate.
pub fn anonymous_client(authority: &Path) -> Result<Arc<ClientConfig>, NetError> {
    let client = ClientConfig::builder_with_provider(provider()).with_protocol_versions(VERSIONS);
    let client = client.expect("the provider has TLS 1.3");
    Ok(client.with_root_certificates(roots(authority)?).with_no_client_auth().into())
}

/// Whether a certificate can have this text as one of its DNS names.
pub fn is_dns_name(name: &str) -> bool {
    let host = name.strip_prefix("*.").unwrap_or(name);
    !host.ends_with('.') && matches!(ServerName::try_from(host), Ok(ServerName::DnsName(_)))
}

pub(crate) fn provider() -> Arc<CryptoProvider> {
    #[expect(
        deprecated,
        reason = "it says that `ring` has no post-quantum key exchange: see docs/reasons/node.md"
    )]
    ring::default_provider().into()
}

const VERSIONS: &[&rustls::SupportedProtocolVersion] = &[&rustls::version::TLS13];

impl Credentials {
    fn client(&self) -> Result<ClientConfig, rustls::Error> {
        let client =
            ClientConfig::builder_with_provider(provider()).with_protocol_versions(VERSIONS)?;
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
        let server =
            ServerConfig::builder_with_provider(provider()).with_protocol_versions(VERSIONS)?;
        let mut server = server
            .with_client_cert_verifier(verifier)
            .with_single_cert(self.chain.clone(), self.key.clone_key())?;
        server.send_tls13_tickets = 0;
        Ok(server)
    }

    /// Checks the certificate as a peer with the same authority does, whichever of the two calls.
    fn verify(&self, name: &ServerName<'_>) -> Result<(), Box<dyn std::error::Error>> {
        let (own, intermediates, now) = (&self.chain[0], &self.chain[1..], UnixTime::now());
        let caller =
            WebPkiServerVerifier::builder_with_provider(self.roots.clone(), provider()).build()?;
        let callee =
            WebPkiClientVerifier::builder_with_provider(self.roots.clone(), provider()).build()?;
        match caller
            .verify_server_cert(own, intermediates, name, &[], now)
            .and(callee.verify_client_cert(own, intermediates, now))
        {
            Ok(_) => Ok(()),
            Err(rustls::Error::InvalidCertificate(
                CertificateError::UnknownIssuer | CertificateError::BadSignature,
            )) => Err(format!("it is not signed by the authority in {AUTHORITY}").into()),
            Err(rustls::Error::InvalidCertificate(error)) => Err(error.to_string().into()),
            Err(error) => Err(error.into()),
        }
    }

    /// It ends with the first certificate on the path to the authority that expires. The file may
    /// have others, such as an intermediate that was renewed.
    fn validity(&self) -> Option<Validity> {
        let chain = self.chain.iter().map(|der| Some(parse_x509_certificate(der).ok()?.1));
        let chain = chain.collect::<Option<Vec<_>>>()?;
        let (own, intermediates) = chain.split_first()?;

        let issuer = |certificate: &&X509Certificate<'_>| {
            // A trust anchor has its name without the enclosing tag and length.
            let name = certificate.issuer().as_raw();
            let is_root = self.roots.roots.iter().any(|root| name.ends_with(&root.subject));
            let candidates = intermediates.iter().filter(|it| it.subject().as_raw() == name);
            candidates.max_by_key(|it| it.validity().not_after).filter(|_| !is_root)
        };
        let path = std::iter::successors(Some(own), issuer).take(chain.len());
        let not_after = path.map(|certificate| certificate.validity().not_after).min()?;

        let seconds = |time: ASN1Time| u64::try_from(time.timestamp()).unwrap_or(0);
        Some(Validity {
            not_before: seconds(own.validity().not_before),
            not_after: seconds(not_after),
        })
    }

    fn read(authority: &Path, certificate: &Path, key: &Path) -> Result<Credentials, NetError> {
        let roots = roots(authority)?;
        let chain = certificates(certificate)?;
        Ok(Credentials { roots, chain, key: private_key(key)? })
    }
}

fn private_key(path: &Path) -> Result<PrivateKeyDer<'static>, NetError> {
    let key = PrivateKeyDer::from_pem_slice(&read_pem(path)?)
        .map_err(|error| unreadable(path, error, "a private key"))?;

    if provider().key_provider.load_private_key(key.clone_key()).is_err() {
        let why = "the key is damaged or of an unsupported type; expected RSA with 2048 to 4096 \
                   bits, ECDSA with P-256 or P-384, or Ed25519";
        return Err(NetError::Certificate { path: path.into(), why: why.into() });
    }
    Ok(key)
}

pub(crate) fn roots(authority: &Path) -> Result<Arc<RootCertStore>, NetError> {
    let mut roots = RootCertStore::empty();
    for root in certificates(authority)? {
        roots.add(root).map_err(|error| NetError::Certificate {
            path: authority.into(),
            why: error.to_string(),
        })?;
    }
    Ok(roots.into())
}

/// Checks a new certificate for `name` and its key, both in PEM, as peers with this authority will.
pub(crate) fn verify_issued(
    authority: &Path,
    name: &str,
    certificate: &str,
    key: &str,
) -> Result<(), Box<dyn std::error::Error>> {
    let credentials = Credentials {
        roots: roots(authority)?,
        chain: vec![CertificateDer::from_pem_slice(certificate.as_bytes())?],
        key: PrivateKeyDer::from_pem_slice(key.as_bytes())?,
    };
    credentials.verify(&name.try_into()?)
}

/// A client configuration for each key in this folder that can be used, in alphabetical order. For
/// interactive tools.
///
/// # Errors
/// That of the first key, if there is no other to use.
pub(crate) fn client_configs(
    folder: &Path,
    protection: Protection,
) -> Result<Vec<Arc<ClientConfig>>, NetError> {
    let fail = |error| NetError::File { path: folder.into(), error };
    let mut keys = fs::read_dir(folder)
        .and_then(|files| files.map(|file| Ok(file?.path())).collect::<io::Result<Vec<_>>>())
        .map_err(fail)?;
    keys.retain(|key| {
        key.extension().is_some_and(|kind| kind == "key") && *key != folder.join(AUTHORITY_KEY)
    });
    keys.sort();

    let load = |key: &PathBuf| {
        protection.check_secret(key)?;
        let certificate = key.with_extension("pem");
        let client = Credentials::read(&folder.join(AUTHORITY), &certificate, key)?.client();
        client
            .map(Arc::new)
            .map_err(|error| NetError::Certificate { path: certificate, why: error.to_string() })
    };
    let configs = Vec::from_iter(keys.iter().flat_map(load));
    match keys.first() {
        Some(first) if configs.is_empty() => load(first).map(|config| vec![config]),
        Some(_) => Ok(configs),
        None => Err(NetError::Certificate {
            path: folder.into(),
            why: "expected the certificate and the key of a replica, found none".into(),
        }),
    }
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, NetError> {
    let read = CertificateDer::pem_slice_iter(&read_pem(path)?).collect::<Result<Vec<_>, _>>();
    match read {
        Ok(found) if found.is_empty() => {
            Err(unreadable(path, pem::Error::NoItemsFound, "a certificate"))
        }
        other => other.map_err(|error| unreadable(path, error, "a certificate")),
    }
}

/// The text of a PEM file, without a byte-order mark.
pub(crate) fn read_pem(path: &Path) -> Result<Vec<u8>, NetError> {
    let bytes = fs::read(path).map_err(|error| NetError::File { path: path.into(), error })?;
    Ok(encoding_rs::UTF_8.decode(&bytes).0.into_owned().into_bytes())
}

pub(crate) fn unreadable(path: &Path, error: pem::Error, expected: &str) -> NetError {
    let path = path.to_path_buf();
    match error {
        pem::Error::Io(error) => NetError::File { path, error },
        pem::Error::NoItemsFound => {
            NetError::Certificate { path, why: format!("expected {expected} in PEM, found none") }
        }
        pem::Error::MissingSectionEnd { .. } => NetError::Certificate {
            path,
            why: format!("expected {expected} in PEM, but the file ends within one"),
        },
        other => {
            NetError::Certificate { path, why: format!("expected {expected} in PEM: {other}") }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{TransportKind, make_certificates};
    use rcgen::generate_simple_self_signed;

    #[test]
    fn a_certificate_is_for_one_process() {
        let mut cluster = Cluster::local(
            "demo.test",
            TransportKind::Tls,
            (1..4).map(|port| ([127, 0, 0, 1], port).into()).collect(),
        );
        cluster.certificates =
            std::env::temp_dir().join(format!("heardof-holder-{}", std::process::id()));
        make_certificates(&cluster).expect("made");
        let tls = Tls::open(&cluster, Pid::new(1), &Default::default())
            .expect("what was made can be read");
        let again = make_certificates(&cluster).expect_err("they are there").to_string();
        assert!(again.ends_with("ca.pem: the file exists and was not overwritten"), "{again}");
        let [(c0, k0), (c1, k1)] = [0, 1].map(|k| certificate_files(&cluster, Pid::new(k)));
        std::fs::copy(&c1, &c0).and_then(|_| std::fs::copy(k1, k0)).expect("copied");
        let swapped = Tls::open(&cluster, Pid::new(0), &Default::default())
            .err()
            .expect("of another process")
            .to_string();
        assert_eq!(
            swapped,
            format!("{}: expected the certificate of p0, found that of p1", c0.display())
        );
        std::fs::remove_dir_all(&cluster.certificates).expect("removed");
        let holder = |names: &[&str]| {
            let names: Vec<String> = names.iter().map(|name| name.to_string()).collect();
            tls.names.holder(generate_simple_self_signed(names).expect("made").cert.der())
        };
        assert_eq!(holder(&["p2.demo.test", "mail.example.org"]), Ok(Pid::new(2)));
        let several = Err("for p0 and p1: expected one for a single process".to_string());
        assert_eq!(
            [holder(&["p0.demo.test", "p1.demo.test"]), holder(&["*.demo.test"])],
            [several.clone(), several]
        );
        let nobody = "for no process of this cluster: expected a name such as p0.demo.test";
        assert_eq!(
            [holder(&["p3.demo.test"]), holder(&["p0.other"])],
            [Err(nobody.to_string()), Err(nobody.to_string())]
        );
    }

    #[test]
    fn what_cannot_work_is_named() {
        let addresses = vec![([127, 0, 0, 1], 1).into()];
        let refused = |name: &str| {
            let cluster = Cluster::local(name, TransportKind::Tls, addresses.clone());
            Tls::open(&cluster, Pid::new(0), &Default::default())
                .err()
                .expect("refused")
                .to_string()
        };
        assert!(refused("a b").contains(
            "with TLS, expected a cluster name of letters, digits, `-` and `.`, found \"a b\""
        ));
        assert!(refused("demo").starts_with("certificates/ca.pem: "));
    }
}
