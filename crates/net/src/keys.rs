//! The Ed25519 keys of a cluster whose algorithm has signatures. They are in the folder of its
//! certificates:
//!
//! ```text
//!   signers.pem   the public keys in the order of the ids, the same everywhere
//!   p0.sign       the private key of process 0 (PKCS #8 in PEM)
//! ```

use crate::clock::cpu_time;
use crate::tls::{certificate_files, read_pem, unreadable};
use crate::{Cluster, NetError};
use heardof_core::process::Process;
use heardof_core::value::digest_bytes;
use heardof_core::{Faults, Pid};
use heardof_node::{Keys, Node, Signature, statement_sort};
use ring::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{PrivatePkcs8KeyDer, SubjectPublicKeyInfoDer};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// The file with the public keys.
pub(crate) const SIGNERS: &str = "signers.pem";

/// What precedes the 32 bytes of an Ed25519 public key in DER (RFC 8410).
const PUBLIC_PREFIX: [u8; 12] =
    [0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x03, 0x21, 0x00];

/// How often this process has signed, and how often it has verified.
static SIGNED: AtomicU64 = AtomicU64::new(0);
static VERIFIED: AtomicU64 = AtomicU64::new(0);

/// The file with the private key of a process.
pub(crate) fn private_file(cluster: &Cluster, process: Pid) -> PathBuf {
    certificate_files(cluster, process).1.with_extension("sign")
}

struct Ed25519Keys {
    me: Pid,
    own: Ed25519KeyPair,
    public: Vec<[u8; 32]>,
}

impl Keys for Ed25519Keys {
    fn sign(&self, signer: Pid, text: &[u8]) -> Option<Signature> {
        if signer != self.me {
            return None;
        }
        SIGNED.fetch_add(1, Relaxed);
        self.own.sign(text).as_ref().try_into().ok()
    }

    fn verify(&self, signer: Pid, text: &[u8], signature: &Signature) -> bool {
        VERIFIED.fetch_add(1, Relaxed);
        self.public.get(signer.index()).is_some_and(|key| verify_signature(key, text, signature))
    }
}

/// Whether the owner of an Ed25519 key has made this signature of `text`.
pub fn verify_signature(key: &[u8; 32], text: &[u8], signature: &Signature) -> bool {
    UnparsedPublicKey::new(&ED25519, key).verify(text, signature).is_ok()
}

fn fail(path: &Path, why: String) -> NetError {
    NetError::Certificate { path: path.into(), why }
}

fn read(path: &Path) -> Result<Vec<u8>, NetError> {
    if !path.exists() {
        let remedy = "copy it from where `heardof certificates` has created the keys of this \
                      cluster, or run that command if there are none";
        return Err(fail(
            path,
            format!("this process needs signing keys, but this file is missing; {remedy}"),
        ));
    }
    read_pem(path)
}

/// The public keys, by process.
pub fn public_keys(cluster: &Cluster) -> Result<Vec<[u8; 32]>, NetError> {
    let signers = cluster.certificates.join(SIGNERS);
    let key = |found: Result<SubjectPublicKeyInfoDer<'_>, _>| {
        let der = found.map_err(|error| unreadable(&signers, error, "public keys"))?;
        let key = der.strip_prefix(&PUBLIC_PREFIX).and_then(|key| <[u8; 32]>::try_from(key).ok());
        key.ok_or_else(|| fail(&signers, "expected only Ed25519 keys".into()))
    };
    let public = SubjectPublicKeyInfoDer::pem_slice_iter(&read(&signers)?)
        .map(key)
        .collect::<Result<Vec<_>, _>>()?;
    if public.len() != cluster.n() {
        return Err(fail(
            &signers,
            format!(
                "expected {} public keys in PEM, one for each process, found {}",
                cluster.n(),
                public.len()
            ),
        ));
    }
    match (0..public.len()).find(|k| public[..*k].contains(&public[*k])) {
        Some(twice) => Err(fail(
            &signers,
            format!("p{twice} has the key of another process, which could then sign for both"),
        )),
        None => Ok(public),
    }
}

/// Reads the keys of process `me`.
///
/// # Errors
/// If a file is missing or has no such keys, or the files do not belong together.
pub fn signing_keys(cluster: &Cluster, me: Pid) -> Result<Arc<dyn Keys>, NetError> {
    let (public, private) = (public_keys(cluster)?, private_file(cluster, me));
    cluster.protection.check_secret(&private)?;
    let der = PrivatePkcs8KeyDer::from_pem_slice(&read(&private)?)
        .map_err(|error| unreadable(&private, error, "a private key"))?;
    let own = Ed25519KeyPair::from_pkcs8_maybe_unchecked(der.secret_pkcs8_der());
    let own = own.map_err(|_| fail(&private, "expected an Ed25519 key".into()))?;
    if public.get(me.index()).is_none_or(|key| key != own.public_key().as_ref()) {
        return Err(fail(&private, format!("this is not the key that {SIGNERS} has for {me}")));
    }
    Ok(Arc::new(Ed25519Keys { me, own, public }))
}

/// Whether the algorithm has signatures, and the cluster's parameters admit a faulty process.
fn needs_keys<P: Process>(cluster: &Cluster) -> bool {
    let is_benign =
        |given| matches!(P::faults(&given), Faults::Benign | Faults::Byzantine { at_most: 0 });
    statement_sort::<P>().is_some() && !cluster.parameters().is_ok_and(is_benign)
}

/// A digest of the public keys, if they are needed.
pub(crate) fn digest<P: Process>(cluster: &Cluster) -> Result<Option<u64>, NetError> {
    needs_keys::<P>(cluster).then(|| signers_digest(cluster)).transpose()
}

/// A digest of the public keys.
///
/// # Errors
/// If their file is missing or has no such keys.
pub fn signers_digest(cluster: &Cluster) -> Result<u64, NetError> {
    Ok(digest_bytes(public_keys(cluster)?.as_flattened()))
}

/// Gives the node its keys, if they are needed.
pub(crate) fn equip<P: Process>(
    node: &mut Node<P>,
    cluster: &Cluster,
    me: Pid,
) -> Result<(), NetError> {
    if needs_keys::<P>(cluster) {
        node.set_keys(signing_keys(cluster, me)?);
    }
    Ok(())
}

/// For benchmarks: the signatures that this process has made and verified so far.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct SigningCost {
    /// How many it has made.
    pub signed: u64,
    /// How many it has verified.
    pub verified: u64,
    /// The CPU time of that many operations alone, if the system tells.
    pub cpu: Option<Duration>,
}

impl SigningCost {
    /// Counts the operations so far, and times a sample of each kind with the keys of `me`. `None`
    /// if there were none.
    ///
    /// # Errors
    /// Those of [`signing_keys`].
    pub fn measure(cluster: &Cluster, me: Pid) -> Result<Option<SigningCost>, NetError> {
        const SAMPLE: u32 = 2_000;
        let (signed, verified) = (SIGNED.load(Relaxed), VERIFIED.load(Relaxed));
        if signed + verified == 0 {
            return Ok(None);
        }
        let (keys, text) = (signing_keys(cluster, me)?, |k: u32| k.to_le_bytes().repeat(20));
        let start = cpu_time();
        let signatures: Vec<_> =
            (0..SAMPLE).filter_map(|k| Some((k, keys.sign(me, &text(k))?))).collect();
        let middle = cpu_time();
        assert!(
            signatures.iter().all(|(k, signature)| keys.verify(me, &text(*k), signature)),
            "the keys belong together"
        );
        let scaled = |from: Duration, to: Duration, count: u64| {
            to.saturating_sub(from).mul_f64(count as f64 / f64::from(SAMPLE))
        };
        let cpu = start.zip(middle).zip(cpu_time()).map(|((start, middle), end)| {
            scaled(start, middle, signed) + scaled(middle, end, verified)
        });
        Ok(Some(SigningCost { signed, verified, cpu }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{TransportKind, make_certificates};
    use std::fs;

    fn cluster(name: &str) -> Cluster {
        let mut cluster =
            Cluster::local(name, TransportKind::Tls, vec![([127, 0, 0, 1], 1).into(); 2]);
        cluster.certificates = crate::disk::tests::folder(name);
        make_certificates(&cluster).expect("the folder is new");
        cluster
    }

    #[test]
    fn a_key_signs_for_its_process_alone() {
        let (cluster, [p, q]) = (cluster("signs"), [0, 1].map(Pid::new));
        let [own, other] = [p, q].map(|me| signing_keys(&cluster, me).expect("they were made"));
        let signature = own.sign(p, b"text").expect("it has that key");
        assert!(other.verify(p, b"text", &signature) && own.sign(q, b"text").is_none());
        assert!(!other.verify(p, b"test", &signature) && !other.verify(q, b"text", &signature));
        fs::remove_dir_all(&cluster.certificates).expect("removed");
    }

    #[test]
    fn files_that_do_not_fit_are_named_and_old_folders_get_keys() {
        let (cluster, [p, q]) = (cluster("unfit"), [0, 1].map(Pid::new));
        let signers = cluster.certificates.join(SIGNERS);
        let public = fs::read_to_string(&signers).expect("it was made");
        let first = &public[..public.len() / 2];
        let error =
            || signing_keys(&cluster, p).err().map(|error| error.to_string()).unwrap_or_default();
        for (text, words) in [
            (first.to_string(), "expected 2 public keys"),
            (first.repeat(2), "p1 has the key of another"),
        ] {
            fs::write(&signers, text).expect("written");
            assert!(error().contains(words), "{}", error());
        }
        let wide: Vec<u8> =
            format!("\u{feff}{public}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        fs::write(&signers, wide).expect("written");
        assert_eq!(error(), "");
        fs::write(&signers, &public[..50]).expect("written");
        assert!(error().contains("ends within"), "{}", error());
        fs::write(&signers, format!("\u{feff}{}", public.replace('\n', "\r\n"))).expect("written");
        assert_eq!(error(), "");
        fs::rename(private_file(&cluster, q), private_file(&cluster, p)).expect("renamed");
        assert!(error().contains("not the key that signers.pem has for p0"), "{}", error());
        [signers, private_file(&cluster, p)]
            .iter()
            .for_each(|file| fs::remove_file(file).expect("removed"));
        assert!(error().contains("this file is missing"), "{}", error());
        make_certificates(&cluster).expect("it adds the signing keys");
        assert_eq!(error(), "");
        fs::remove_dir_all(&cluster.certificates).expect("removed");
    }
}
