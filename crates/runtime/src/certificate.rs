//! Certificates of decisions, which a client verifies with public keys alone. For example, with
//! f = 1 a certificate has the signatures of two processes, and one of them is correct.
//!
//! This is `decision certificate 1`. Integers are little-endian, and a text has its length as a
//! `u32`:
//!
//! ```text
//! certificate  "HODC" | 1 | instance u64 | signatures | a state that has the outputs
//! signatures   count u16 | (signer u16 | 64 bytes of Ed25519) ..
//! signed text  "heardof decision 1" | name of the cluster | name of the algorithm | instance u64 | SHA-256 of the outputs
//! ```

use crate::projection::{Digest, Projection};
use heardof_core::trace::algorithm_name;
use heardof_core::value::{Value, decode_all, take};
use heardof_core::{Faults, Pid, Process};
use heardof_log::Error;
use heardof_net::{Cluster, public_keys, verify_signature};
use heardof_node::Signature;
use std::collections::BTreeMap;
use std::fmt;

const MAGIC: &[u8] = b"HODC\x01";

/// The outputs of an instance, signed by so many processes that one of them is correct. See
/// [`Runtime::certificate`](crate::Runtime::certificate) and [`Verifier`].
#[derive(Clone, PartialEq, Eq)]
pub struct DecisionCertificate {
    pub(crate) instance: u64,
    pub(crate) signatures: Signatures,
    pub(crate) state: Vec<u8>,
}

impl DecisionCertificate {
    /// The instance that it claims to be for. Only a [`Verifier`] checks that.
    pub fn instance(&self) -> u64 {
        self.instance
    }

    /// The processes whose signatures it claims to have.
    pub fn signers(&self) -> Vec<Pid> {
        self.signatures.0.keys().copied().collect()
    }

    /// Bytes to store or to send, which later releases read too.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = MAGIC.to_vec();
        self.instance.encode(&mut bytes);
        self.signatures.encode(&mut bytes);
        bytes.extend_from_slice(&self.state);
        bytes
    }

    /// Reads the result of [`to_bytes`](DecisionCertificate::to_bytes). It verifies nothing.
    ///
    /// # Errors
    /// [`CertificateError::Malformed`].
    pub fn from_bytes(bytes: &[u8]) -> Result<DecisionCertificate, CertificateError> {
        let read = || {
            let input = &mut bytes.strip_prefix(MAGIC)?;
            let instance = u64::decode(input).ok()?;
            let signatures = Signatures::decode(input)?;
            Some(DecisionCertificate { instance, signatures, state: input.to_vec() })
        };
        read().ok_or(CertificateError::Malformed)
    }
}

impl fmt::Debug for DecisionCertificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "DecisionCertificate(instance {}, by {:?})", self.instance, self.signers())
    }
}

/// Why a certificate proves nothing.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum CertificateError {
    /// The bytes are not a certificate of a decision of this algorithm.
    Malformed,
    /// It is for another instance.
    OtherInstance {
        /// The instance that it names.
        found: u64,
    },
    /// It has too few signatures.
    TooFewSigners {
        /// How many it has.
        found: usize,
        /// f + 1.
        needed: usize,
    },
    /// A signature is not that of its process for this cluster, algorithm, instance and outputs.
    InvalidSignature {
        /// The process.
        signer: Pid,
    },
}

impl fmt::Display for CertificateError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            CertificateError::Malformed => {
                f.write_str("the bytes are not a certificate of a decision of this algorithm")
            }
            CertificateError::OtherInstance { found } => {
                write!(f, "the certificate is for another instance, {found}")
            }
            CertificateError::TooFewSigners { found, needed } => {
                write!(f, "expected a certificate with {needed} signatures, found {found}")
            }
            CertificateError::InvalidSignature { signer } => write!(
                f,
                "{signer} has not signed this decision for this cluster, algorithm and instance"
            ),
        }
    }
}

impl std::error::Error for CertificateError {}

/// Verifies the certificates of a cluster that runs the algorithm `P`. It needs no runtime, no
/// connection and no private key.
pub struct Verifier<P> {
    scope: Scope,
    public_keys: Vec<[u8; 32]>,
    faulty: usize,
    projection: Projection<P>,
}

impl<P> fmt::Debug for Verifier<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Verifier({} keys, f = {})", self.public_keys.len(), self.faulty)
    }
}

impl<P: Process> Verifier<P> {
    /// The verifier for the cluster with this name. `public_keys` has the Ed25519 key of each
    /// process, in the order of their ids. Up to `faulty` of them may lie.
    ///
    /// # Errors
    /// [`Error::Refused`] if two keys are equal, or there are no more than `faulty`.
    pub fn new(cluster: &str, public_keys: Vec<[u8; 32]>, faulty: usize) -> Result<Self, Error> {
        let n = public_keys.len();
        if n <= faulty {
            return Err(Error::Refused(
                format!("expected over {faulty} public keys, found {n}").into(),
            ));
        }
        if let Some(twice) = (0..n).find(|k| public_keys[..*k].contains(&public_keys[*k])) {
            return Err(Error::Refused(
                format!("p{twice} has the public key of another process").into(),
            ));
        }

        let scope = Scope::of::<P>(cluster);
        Ok(Verifier { scope, public_keys, faulty, projection: Projection::new() })
    }

    /// The verifier for a cluster. Of the cluster's certificates it reads only `signers.pem`, which
    /// has the public keys.
    ///
    /// # Errors
    /// [`Error::Refused`] if that file cannot be read, or the parameters do not fit the algorithm.
    pub fn of_cluster(cluster: &Cluster) -> Result<Self, Error> {
        let refused = |why: heardof_net::NetError| Error::Refused(why.to_string().into());
        let faults = P::faults(&cluster.parameters().map_err(refused)?);
        Verifier::new(&cluster.name, public_keys(cluster).map_err(refused)?, liars(faults))
    }

    /// The public keys, in the order of the processes.
    pub fn public_keys(&self) -> &[[u8; 32]] {
        &self.public_keys
    }

    /// Returns a state with the outputs that a correct process has decided in `instance`. Only the
    /// `#[output]` fields count.
    ///
    /// # Errors
    /// If the certificate does not prove that.
    pub fn verify(
        &self,
        instance: u64,
        certificate: &DecisionCertificate,
    ) -> Result<P, CertificateError> {
        let DecisionCertificate { signatures: Signatures(signatures), state, .. } = certificate;
        if certificate.instance != instance {
            return Err(CertificateError::OtherInstance { found: certificate.instance });
        }
        if signatures.len() <= self.faulty {
            let needed = self.faulty + 1;
            return Err(CertificateError::TooFewSigners { found: signatures.len(), needed });
        }

        let state = decode_all(state).ok().filter(P::settled).ok_or(CertificateError::Malformed)?;
        let (digest, outputs) = self.projection.apply(&state);
        let text = self.scope.text(instance, &digest);
        for (signer, signature) in signatures {
            let key = self.public_keys.get(signer.index());
            if !key.is_some_and(|key| verify_signature(key, &text, signature)) {
                return Err(CertificateError::InvalidSignature { signer: *signer });
            }
        }
        Ok(outputs)
    }
}

/// How many processes may sign what they have not decided.
pub(crate) fn liars(faults: Faults) -> usize {
    if let Faults::Byzantine { at_most } = faults { at_most } else { 0 }
}

/// The start of every signed text. It has no fingerprint, so that a client outlives harmless edits
/// of the algorithm.
pub(crate) struct Scope(Vec<u8>);

impl Scope {
    pub(crate) fn of<P: Process>(cluster: &str) -> Scope {
        let mut bytes = b"heardof decision 1".to_vec();
        (cluster.to_string(), algorithm_name::<P>()).encode(&mut bytes);
        Scope(bytes)
    }

    pub(crate) fn text(&self, instance: u64, digest: &Digest) -> Vec<u8> {
        [&self.0[..], &instance.to_le_bytes(), digest].concat()
    }
}

/// Signatures of one text, by signer.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Signatures(pub(crate) BTreeMap<Pid, Signature>);

impl Signatures {
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        (self.0.len() as u16).encode(out);
        for (signer, signature) in &self.0 {
            signer.encode(out);
            out.extend_from_slice(signature);
        }
    }

    /// `None` unless the signers are in increasing order.
    pub(crate) fn decode(input: &mut &[u8]) -> Option<Signatures> {
        let mut signatures = BTreeMap::new();
        for _ in 0..u16::decode(input).ok()? {
            let signer = Pid::decode(input).ok()?;
            if signatures.last_key_value().is_some_and(|(last, _)| *last >= signer) {
                return None;
            }
            signatures.insert(signer, take(input, size_of::<Signature>()).ok()?.try_into().ok()?);
        }
        Some(Signatures(signatures))
    }
}
