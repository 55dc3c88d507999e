//! Certificates for a cluster that has no authority of its own yet.

use crate::keys::{SIGNERS, private_file};
use crate::tls::{AUTHORITY, AUTHORITY_KEY, certificate_files, certificate_name, files_of};
use crate::{Cluster, NetError};
use heardof_core::Pid;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, PKCS_ED25519,
};
use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::path::Path;

/// Makes an authority, and with it a certificate, a key and a signing key for every process of the
/// cluster, in the folder that its file names. A folder that has an authority but no signing keys
/// gets only these.
///
/// The authority's key is discarded, so no further certificate can be issued, and a cluster that
/// changes needs a new set. The certificates do not expire. An existing file is an error and is not
/// overwritten.
pub fn make_certificates(cluster: &Cluster) -> Result<(), NetError> {
    let folder = &cluster.certificates;
    fs::create_dir_all(folder).map_err(|error| NetError::File { path: folder.clone(), error })?;
    let fail = |error: rcgen::Error| {
        cluster.problem(format!("cannot create certificates for this cluster: {error}"))
    };
    if folder.join(AUTHORITY).exists() && !folder.join(SIGNERS).exists() {
        return make_signing_keys(cluster);
    }
    let name = format!("authority of {}", cluster.name);
    let authority = KeyPair::generate()
        .and_then(|key| CertifiedIssuer::self_signed(authority(&name)?, key))
        .map_err(fail)?;
    write(&folder.join(AUTHORITY), &authority.pem(), 0o644)?;
    for process in Pid::all(cluster.n()) {
        let (certificate, key) =
            signed(&[certificate_name(cluster, process)], &authority).map_err(fail)?;
        let files = certificate_files(cluster, process);
        write(&files.0, &certificate, 0o644)?;
        write(&files.1, &key, 0o600)?;
    }
    make_signing_keys(cluster)
}

fn make_signing_keys(cluster: &Cluster) -> Result<(), NetError> {
    let mut signers = String::new();
    for process in Pid::all(cluster.n()) {
        let key = KeyPair::generate_for(&PKCS_ED25519)
            .map_err(|error| cluster.problem(format!("cannot create a signing key: {error}")))?;
        write(&private_file(cluster, process), &key.serialize_pem(), 0o600)?;
        signers += &format!("{process}\n{}", key.public_key_pem());
    }
    write(&cluster.certificates.join(SIGNERS), &signers, 0o644)
}

/// Issues a certificate and a key for each holder. A holder is a list of names, and the first one
/// names its files. For clusters that change: the authority is created if it is missing, and its
/// key is stored beside its certificate. Protect that key, and do not copy it to any process.
///
/// # Errors
/// If a file cannot be read or written, or already exists.
pub fn issue_certificates(folder: &Path, holders: &[Vec<String>]) -> Result<(), NetError> {
    fs::create_dir_all(folder).map_err(|error| NetError::File { path: folder.into(), error })?;
    let (own, path) = (folder.join(AUTHORITY), folder.join(AUTHORITY_KEY));
    let fail =
        |error: rcgen::Error| NetError::Certificate { path: path.clone(), why: error.to_string() };
    let params = authority("heardof authority").map_err(fail)?;
    if !own.exists() {
        let made = KeyPair::generate()
            .and_then(|key| CertifiedIssuer::self_signed(params.clone(), key))
            .map_err(fail)?;
        write(&path, &made.key().serialize_pem(), 0o600)?;
        write(&own, &made.pem(), 0o644)?;
    }
    let key =
        fs::read_to_string(&path).map_err(|error| NetError::File { path: path.clone(), error })?;
    let issuer = Issuer::new(params, KeyPair::from_pem(&key).map_err(fail)?);
    for names in holders {
        let (certificate, key) = signed(names, &issuer).map_err(fail)?;
        let files = files_of(folder, names.first().map_or("", String::as_str));
        write(&files.0, &certificate, 0o644)?;
        write(&files.1, &key, 0o600)?;
    }
    Ok(())
}

fn named(name: &str, names: &[String]) -> Result<CertificateParams, rcgen::Error> {
    let mut params = CertificateParams::new(names)?;
    params.distinguished_name.push(DnType::CommonName, name);
    Ok(params)
}

fn authority(name: &str) -> Result<CertificateParams, rcgen::Error> {
    let mut params = named(name, &[])?;
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::DigitalSignature];
    Ok(params)
}

/// Certificate and key, for both sides of a connection.
fn signed(
    names: &[String],
    authority: &Issuer<'_, KeyPair>,
) -> Result<(String, String), rcgen::Error> {
    let mut params = named(names.first().map_or("", String::as_str), names)?;
    params.extended_key_usages =
        vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    // Some clients insist on a way to tell the key of the authority from another one.
    params.use_authority_key_identifier_extension = true;
    let key = KeyPair::generate()?;
    Ok((params.signed_by(&key, authority)?.pem(), key.serialize_pem()))
}

/// Writes a new file. A key is for its owner alone.
fn write(path: &Path, text: &str, mode: u32) -> Result<(), NetError> {
    let created = create(path, mode).and_then(|mut file| file.write_all(text.as_bytes()));
    created.map_err(|error| match error.kind() {
        ErrorKind::AlreadyExists => NetError::Certificate {
            path: path.into(),
            why: "the file exists and was not overwritten".into(),
        },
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
    fn only_the_owner_can_access_private_keys() {
        let folder = crate::disk::tests::folder("keys");
        issue_certificates(&folder, &[vec!["one".into()]]).expect("the folder is new");
        for key in [folder.join(AUTHORITY_KEY), files_of(&folder, "one").1] {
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
