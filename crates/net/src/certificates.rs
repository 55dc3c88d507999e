//! Certificates for a cluster that has no authority of its own. For example,
//! `Issuance::default().valid_for_days(90).renew(&cluster)` replaces those of its processes.

use crate::files::{create_directory, parent_directory, sync_directory};
use crate::keys::{SIGNERS, private_file};
use crate::protection::AUTHORITY_KEY;
use crate::tls::{AUTHORITY, certificate_name, files_of, verify_issued};
use crate::{Cluster, NetError, Protection};
use heardof_core::Pid;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, PKCS_ED25519,
};
use std::fmt::{self, Display};
use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

const DAY: Duration = Duration::from_hours(24);
/// The holder of the certificate with which an authority is tested.
const SAMPLE_NAME: &str = "sample.invalid";

/// Makes an authority, and with it a certificate, a key and a signing key for every process of the
/// cluster, in the folder that its file names. A folder that has an authority but no signing keys
/// gets only these.
///
/// The certificates last until the year 4096; [`Issuance`] sets a lifetime. The authority's key is
/// [kept apart](authority_key), for [renewals](Issuance::renew). An existing file is an error and is
/// not overwritten.
pub fn make_certificates(cluster: &Cluster) -> Result<(), NetError> {
    Issuance::default().make(cluster)
}

/// Issues a certificate and a key for each holder. A holder is a list of names, and the first one
/// names its files. For clusters that change: the authority is created if it is missing, and its
/// key is [kept apart](authority_key).
///
/// The certificates last until the year 4096; [`Issuance`] sets a lifetime.
///
/// # Errors
/// If a file cannot be read or written, or already exists, or another tool has made the authority.
pub fn issue_certificates(folder: &Path, holders: &[Vec<String>]) -> Result<(), NetError> {
    Issuance::default().issue(folder, holders)
}

/// Where the key of the authority of this folder is: `certificates.authority/ca.key` for
/// `certificates`, so that a copy of the folder lacks it. A `ca.key` in the folder has precedence.
pub fn authority_key(folder: &Path) -> PathBuf {
    let inside = folder.join(AUTHORITY_KEY);
    if inside.exists() {
        return inside;
    }

    // A path such as `.` has no name to extend.
    let mut named = folder.components().as_path().to_path_buf();
    if named.file_name().is_none() {
        named = fs::canonicalize(".")
            .and_then(|here| here.join(folder).canonicalize())
            .unwrap_or(named);
    }
    named.with_added_extension("authority").join(AUTHORITY_KEY)
}

/// The settings of new certificates. By default they last until the year 4096, as an authority
/// always does. It is displayed as that lifetime: `valid for 90 days`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Issuance {
    days: Option<u16>,
    protection: Protection,
}

/// A certificate and its key, in PEM.
struct Issued {
    name: String,
    certificate: String,
    key: String,
}

impl Issuance {
    /// Lets the certificates expire so many days from now.
    #[must_use]
    pub fn valid_for_days(self, days: u16) -> Issuance {
        Issuance { days: Some(days), ..self }
    }

    /// If protection is waived, a new authority has its key in the folder of the certificates.
    #[must_use]
    pub fn with_protection(self, protection: Protection) -> Issuance {
        Issuance { protection, ..self }
    }

    /// [`make_certificates`] with these settings.
    ///
    /// # Errors
    /// Those of that function.
    pub fn make(self, cluster: &Cluster) -> Result<(), NetError> {
        let folder = &cluster.certificates;
        if !folder.join(AUTHORITY).exists() {
            self.issue(folder, &holders(cluster))?;
        } else if folder.join(SIGNERS).exists() {
            return Err(exists(&folder.join(AUTHORITY)));
        }
        make_signing_keys(cluster)
    }

    /// [`issue_certificates`] with these settings.
    ///
    /// # Errors
    /// Those of that function.
    pub fn issue(self, folder: &Path, holders: &[Vec<String>]) -> Result<(), NetError> {
        fs::create_dir_all(folder)
            .map_err(|error| NetError::File { path: folder.into(), error })?;
        if !folder.join(AUTHORITY).exists() {
            make_authority(folder, self.protection)?;
        }

        let issued = self.sign_all(folder, holders)?;
        hide_from_git(folder)?;
        for Issued { name, certificate, key } in issued {
            let files = files_of(folder, &name);
            write(&files.0, &certificate, 0o644)?;
            write(&files.1, &key, 0o600)?;
        }
        Ok(())
    }

    /// Replaces the certificate and the key of every process. The authority and the signing keys
    /// stay, so processes with old and new files accept each other. Each file keeps its owner and its
    /// mode, and a symbolic link stays one. All new files are written before the first is replaced.
    ///
    /// # Errors
    /// If the folder lacks the authority or its key, or a file cannot be written.
    pub fn renew(self, cluster: &Cluster) -> Result<(), NetError> {
        let folder = &cluster.certificates;
        let mut replacements = vec![];
        for Issued { name, certificate, key } in self.sign_all(folder, &holders(cluster))? {
            let files = files_of(folder, &name);
            replacements.push(Replacement::prepare(&files.0, &certificate, 0o644)?);
            replacements.push(Replacement::prepare(&files.1, &key, 0o600)?);
        }
        hide_from_git(folder)?;
        replacements.into_iter().try_for_each(Replacement::apply)
    }

    /// Writes nothing, so a failure leaves no invalid certificate.
    fn sign_all(self, folder: &Path, holders: &[Vec<String>]) -> Result<Vec<Issued>, NetError> {
        let path = authority_key(folder);
        self.protection.check_secret(&path)?;
        let key = fs::read_to_string(&path).map_err(|error| match error.kind() {
            ErrorKind::NotFound => NetError::Certificate {
                path,
                why: "the key of the authority is missing; copy it there. If it is lost, see \
                      `heardof manual store-access#replace-the-authority`"
                    .into(),
            },
            _ => NetError::File { path, error },
        })?;
        let root = folder.join(AUTHORITY);
        let foreign = |why: &dyn Display| NetError::Certificate {
            path: root.clone(),
            why: format!(
                "no valid certificate can be made with {AUTHORITY_KEY} ({why}); expected an \
                 authority that Heardof has created, and its key. With your own, use its tools to \
                 issue one certificate for server and client authentication for each of: {}",
                Vec::from_iter(holders.iter().map(|names| names.join(", "))).join("; ")
            ),
        };
        let issuer = KeyPair::from_pem(&key).and_then(|key| Ok(Issuer::new(authority()?, key)));
        let issuer = issuer.map_err(|error| foreign(&error))?;

        // A holder that only needs signing keys may have a name that TLS does not allow.
        let sample = self.sign(&[SAMPLE_NAME.into()], &issuer).map_err(|error| foreign(&error))?;
        verify_issued(&root, SAMPLE_NAME, &sample.certificate, &sample.key)
            .map_err(|error| foreign(&error))?;

        let issued: Result<_, _> = holders.iter().map(|names| self.sign(names, &issuer)).collect();
        issued.map_err(|error| NetError::Certificate {
            path: folder.into(),
            why: format!("cannot create certificates for this cluster: {error}"),
        })
    }

    /// A certificate for both sides of a connection.
    fn sign(
        self,
        names: &[String],
        authority: &Issuer<'_, KeyPair>,
    ) -> Result<Issued, rcgen::Error> {
        let name = names.first().cloned().unwrap_or_default();
        let mut params = named(&name, names)?;
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        // Some clients insist on a way to tell the key of the authority from another one.
        params.use_authority_key_identifier_extension = true;
        if let Some(days) = self.days {
            let now = rcgen::date_time_ymd(1970, 1, 1) + Duration::from_millis(crate::unix_time());
            // The clock of a peer may be behind.
            params.not_before = now - DAY;
            params.not_after = now + DAY * u32::from(days);
        }

        let key = KeyPair::generate()?;
        Ok(Issued {
            name,
            certificate: params.signed_by(&key, authority)?.pem(),
            key: key.serialize_pem(),
        })
    }
}

impl Display for Issuance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.days {
            None => f.write_str("valid until the year 4096"),
            Some(1) => f.write_str("valid for 1 day"),
            Some(days) => write!(f, "valid for {days} days"),
        }
    }
}

fn holders(cluster: &Cluster) -> Vec<Vec<String>> {
    Pid::all(cluster.n()).map(|process| vec![certificate_name(cluster, process)]).collect()
}

fn make_authority(folder: &Path, protection: Protection) -> Result<(), NetError> {
    let path = match protection {
        Protection::Required => authority_key(folder),
        Protection::Waived => folder.join(AUTHORITY_KEY),
    };
    let directory = parent_directory(&path);
    let fail = |error| NetError::File { path: directory.into(), error };
    create_directory(directory, sync_directory).map_err(fail)?;
    hide_from_git(directory)?;
    if path != folder.join(AUTHORITY_KEY) && path.exists() {
        // The folder was deleted or moved, and certificates of its authority may still be in use.
        let mut names = (1_u32..).map(|number| path.with_extension(format!("{number}.key")));
        let free = names.find(|name| !name.exists()).expect("a directory has fewer files");
        fs::rename(&path, free).map_err(fail)?;
    }

    let made = KeyPair::generate()
        .and_then(|key| CertifiedIssuer::self_signed(authority()?, key))
        .map_err(|error| NetError::Certificate { path: path.clone(), why: error.to_string() })?;
    write(&path, &made.key().serialize_pem(), 0o600)?;
    write(&folder.join(AUTHORITY), &made.pem(), 0o644)
}

/// Makes Git ignore the private keys in a directory, before any is written there.
fn hide_from_git(directory: &Path) -> Result<(), NetError> {
    let path = directory.join(".gitignore");
    let Ok(present) = fs::read(&path) else { return write(&path, "*.key\n*.sign\n", 0o600) };

    let present = String::from_utf8_lossy(&present);
    let patterns = ["*.key", "*.sign"].into_iter();
    let mut missing = patterns.filter(|pattern| present.lines().all(|line| line != *pattern));
    let append = |pattern| {
        let mut file = OpenOptions::new().append(true).open(&path)?;
        writeln!(file, "\n{pattern}")
    };
    missing.try_for_each(append).map_err(|error| NetError::File { path, error })
}

fn make_signing_keys(cluster: &Cluster) -> Result<(), NetError> {
    hide_from_git(&cluster.certificates)?;

    let mut signers = String::new();
    for process in Pid::all(cluster.n()) {
        let key = KeyPair::generate_for(&PKCS_ED25519)
            .map_err(|error| cluster.problem(format!("cannot create a signing key: {error}")))?;
        write(&private_file(cluster, process), &key.serialize_pem(), 0o600)?;
        signers += &format!("{process}\n{}", key.public_key_pem());
    }
    write(&cluster.certificates.join(SIGNERS), &signers, 0o644)
}

fn named(name: &str, names: &[String]) -> Result<CertificateParams, rcgen::Error> {
    let mut params = CertificateParams::new(names)?;
    params.distinguished_name.push(DnType::CommonName, name);
    Ok(params)
}

fn authority() -> Result<CertificateParams, rcgen::Error> {
    let mut params = named("heardof authority", &[])?;
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::DigitalSignature];
    Ok(params)
}

fn exists(path: &Path) -> NetError {
    NetError::Certificate {
        path: path.into(),
        why: "the file exists and was not overwritten".into(),
    }
}

/// A new file beside the one that it is to replace in one step. Dropping it keeps the old one.
struct Replacement {
    old: PathBuf,
    new: PathBuf,
}

impl Replacement {
    fn prepare(path: &Path, text: &str, mode: u32) -> Result<Replacement, NetError> {
        // A missing file is created. Any other error recurs below.
        let old = fs::canonicalize(path).unwrap_or_else(|_| path.into());
        let replacement = Replacement { new: old.with_added_extension("new"), old };

        // It is there only after an interrupted renewal.
        let _ = fs::remove_file(&replacement.new);
        write(&replacement.new, text, mode)?;
        copy_access(&replacement.old, &replacement.new)
            .map_err(|error| NetError::File { path: path.into(), error })?;
        Ok(replacement)
    }

    fn apply(self) -> Result<(), NetError> {
        fs::rename(&self.new, &self.old)
            .and_then(|()| sync_directory(parent_directory(&self.old)))
            .map_err(|error| NetError::File { path: self.old.clone(), error })
    }
}

impl Drop for Replacement {
    fn drop(&mut self) {
        // It is gone if it was applied.
        let _ = fs::remove_file(&self.new);
    }
}

/// Gives a new file the owner and the mode of the one that it replaces, if there is one.
fn copy_access(old: &Path, new: &Path) -> io::Result<()> {
    let old = match fs::metadata(old) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        other => other?,
    };

    #[cfg(unix)]
    {
        use std::os::unix::fs::{MetadataExt, chown};
        chown(new, Some(old.uid()), Some(old.gid())).map_err(|error| {
            io::Error::new(error.kind(), format!("cannot keep the owner of this file: {error}"))
        })?;
    }
    fs::set_permissions(new, old.permissions())
}

/// Writes a new file durably. A key is for its owner alone.
fn write(path: &Path, text: &str, mode: u32) -> Result<(), NetError> {
    let created = create(path, mode).and_then(|mut file| {
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        sync_directory(parent_directory(path))
    });
    created.map_err(|error| match error.kind() {
        ErrorKind::AlreadyExists => exists(path),
        _ => NetError::File { path: path.into(), error },
    })
}

#[cfg(unix)]
fn create(path: &Path, mode: u32) -> io::Result<File> {
    use std::os::unix::fs::OpenOptionsExt;
    OpenOptions::new().write(true).create_new(true).mode(mode).open(path)
}

#[cfg(not(unix))]
fn create(path: &Path, _: u32) -> io::Result<File> {
    OpenOptions::new().write(true).create_new(true).open(path)
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn a_foreign_authority_or_key_issues_nothing() {
        for (name, has_its_key) in [("Example", true), ("heardof authority", false)] {
            let folder = crate::disk::tests::folder("foreign-authority");
            fs::create_dir_all(&folder).unwrap();
            let mut params = authority().unwrap();
            params.distinguished_name.push(DnType::CommonName, name);
            let keys = [(); 2].map(|()| KeyPair::generate().unwrap());
            fs::write(folder.join(AUTHORITY), params.self_signed(&keys[1]).unwrap().pem()).unwrap();
            fs::write(folder.join(AUTHORITY_KEY), keys[usize::from(has_its_key)].serialize_pem())
                .unwrap();
            fs::set_permissions(folder.join(AUTHORITY_KEY), fs::Permissions::from_mode(0o600))
                .unwrap();

            let error = issue_certificates(&folder, &[vec!["one".into()]]).unwrap_err().to_string();
            assert!(error.ends_with("for each of: one"), "{error}");
            assert_eq!(fs::read_dir(&folder).unwrap().count(), 2);
            fs::remove_dir_all(&folder).unwrap();
        }
    }

    #[test]
    fn a_certificate_expires_after_its_lifetime() {
        use rustls::pki_types::{CertificateDer, UnixTime, pem::PemObject};

        let folder = crate::disk::tests::folder("lifetime");
        Issuance::default().valid_for_days(30).issue(&folder, &[vec!["one".into()]]).unwrap();
        let certificate = CertificateDer::from_pem_file(files_of(&folder, "one").0).unwrap();
        let roots = crate::tls::roots(&folder.join(AUTHORITY)).unwrap();
        let verifier = rustls::server::WebPkiClientVerifier::builder_with_provider(
            roots,
            crate::tls::provider(),
        );
        let verifier = verifier.build().unwrap();

        let is_valid_after = |days: u32| {
            let time = Duration::from_millis(crate::unix_time()) + DAY * days;
            verifier.verify_client_cert(&certificate, &[], UnixTime::since_unix_epoch(time)).is_ok()
        };
        assert_eq!([0, 29, 31].map(is_valid_after), [true, true, false]);
        fs::remove_dir_all(&folder).unwrap();
    }

    /// The files of p0, whose certificate lasts ten years, and whose intermediate ends in that year.
    fn cluster_with_intermediate(year: i32) -> Cluster {
        let addresses = vec![([127, 0, 0, 1], 1).into()];
        let mut cluster = Cluster::local("chain", crate::TransportKind::Tls, addresses);
        cluster.certificates = crate::disk::tests::folder(&format!("chain-{year}"));
        fs::create_dir_all(&cluster.certificates).unwrap();

        let key = || KeyPair::generate().unwrap();
        let root = CertifiedIssuer::self_signed(authority().unwrap(), key()).unwrap();
        let mut params = authority().unwrap();
        params.distinguished_name.push(DnType::CommonName, "intermediate");
        params.not_after = rcgen::date_time_ymd(year, 1, 1);
        let intermediate = CertifiedIssuer::signed_by(params, key(), &root).unwrap();
        let issuance = Issuance::default().valid_for_days(3650);
        let own = issuance.sign(&["p0.chain".into()], &intermediate).unwrap();

        let files = crate::tls::certificate_files(&cluster, Pid::new(0));
        fs::write(cluster.certificates.join(AUTHORITY), root.pem()).unwrap();
        fs::write(files.0, own.certificate + &intermediate.pem()).unwrap();
        write(&files.1, &own.key, 0o600).unwrap();
        cluster
    }

    #[test]
    fn a_chain_ends_with_its_first_certificate() {
        let now = crate::unix_time() / 1000;
        let this_year = 1970 + (now / (365 * DAY.as_secs())) as i32;

        for (year, days) in [(this_year + 2, 300..800), (4000, 3649..3651)] {
            let cluster = cluster_with_intermediate(year);
            let certificates = crate::Certificates::default();
            crate::tls::Tls::open(&cluster, Pid::new(0), &certificates).unwrap();

            let left = (certificates.validity().unwrap().not_after - now) / DAY.as_secs();
            assert!(days.contains(&left), "{left} days with an intermediate until {year}");
            fs::remove_dir_all(&cluster.certificates).unwrap();
        }
    }

    #[test]
    fn a_key_that_cannot_be_used_is_named() {
        let cluster = cluster_with_intermediate(3000);
        let key = crate::tls::certificate_files(&cluster, Pid::new(0)).1;
        // It has the right label, and no key of a known type.
        let label = "PRIVATE KEY-----";
        fs::write(&key, format!("-----BEGIN {label}\nMAA=\n-----END {label}\n")).unwrap();

        let opened = crate::tls::Tls::open(&cluster, Pid::new(0), &Default::default());
        let error = opened.err().unwrap().to_string();
        assert!(error.starts_with(&format!("{}: the key is", key.display())), "{error}");
        fs::remove_dir_all(&cluster.certificates).unwrap();
    }

    #[test]
    fn a_replaced_key_keeps_its_owner_its_mode_and_its_link() {
        use std::os::unix::fs::{MetadataExt, chown, symlink};

        let folder = crate::disk::tests::folder("replaced-key");
        issue_certificates(&folder, &[vec!["one".into()]]).unwrap();
        let key = files_of(&folder, "one").1;
        fs::set_permissions(&key, fs::Permissions::from_mode(0o640)).unwrap();
        // Only root can give the file away. For any other user, the owner is compared with itself.
        let _ = chown(&key, Some(4711), Some(4712));

        let access = || fs::metadata(&key).map(|it| (it.uid(), it.gid(), it.mode())).unwrap();
        let before = access();
        let link = folder.join("link");
        symlink(&key, &link).unwrap();
        Replacement::prepare(&link, "new", 0o600).unwrap().apply().unwrap();
        assert_eq!((access(), fs::read_to_string(&key).unwrap()), (before, "new".into()));
        assert!(link.is_symlink());

        drop(Replacement::prepare(&link, "later", 0o600).unwrap());
        assert_eq!(fs::read_to_string(&link).unwrap(), "new");
        assert!(!key.with_added_extension("new").exists());
        fs::remove_dir_all(&folder).unwrap();
    }

    #[test]
    fn the_key_of_the_authority_is_kept_apart_and_never_overwritten() {
        let directory = crate::disk::tests::folder("apart");
        let (folder, apart) = (directory.join("keys/"), directory.join("keys.authority"));
        let read = |path: PathBuf| fs::read_to_string(path).unwrap();
        let issue = |name: &str| issue_certificates(&folder, &[vec![name.into()]]).unwrap();

        ["one", "two"].into_iter().for_each(issue);
        assert!(!folder.join(AUTHORITY_KEY).exists());
        assert_eq!([&folder, &apart].map(|it| read(it.join(".gitignore"))), ["*.key\n*.sign\n"; 2]);

        let first = read(apart.join(AUTHORITY_KEY));
        fs::remove_dir_all(&folder).unwrap();
        issue("one");
        assert_ne!(read(apart.join(AUTHORITY_KEY)), first);
        assert_eq!(read(apart.join("ca.1.key")), first);
        fs::remove_dir_all(directory).unwrap();
    }

    #[test]
    fn only_the_owner_can_access_private_keys() {
        let folder = crate::disk::tests::folder("keys");
        issue_certificates(&folder, &[vec!["one".into()]]).expect("the folder is new");
        for key in [authority_key(&folder), files_of(&folder, "one").1] {
            assert_eq!(
                fs::metadata(&key).expect("it exists").permissions().mode() & 0o777,
                0o600,
                "{}",
                key.display()
            );
        }
        fs::remove_dir_all(&folder).expect("removed");
    }
}
