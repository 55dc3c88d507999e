//! The signatures behind the `Signed` and `Certificate` values of one instance. Values do not
//! contain them, so states, digests and recordings are those of the model. Format `signatures 1`:
//!
//! ```text
//! payload      message | proof ..                  one for each claim of the message, in the order of its encoding
//! proof        signature                           of a `Signed`
//!              (signer u16 | signature) ..         of a `Certificate`: exactly a quorum, in increasing order
//! signature    round u64 | 64 bytes
//! signed text  "heardof signatures 1" | cluster name | fingerprint u64 | instance u64 | round u64 | signer u16 | statement
//! ```
//!
//! A signature has the round in which its signer first used it, and counts only in messages of that
//! round or later ones. Otherwise a faulty process could show a slow process what a fast one signs
//! later, which no lock-step run does.
//!
//! Example: with n = 4 and f = 1, a `Certificate` takes 3 × 74 bytes besides its statement.

use crate::bodies::{Hash, MIN_BODY};
use crate::{Config, InstanceId};
use heardof_core::context::is_quorum;
use heardof_core::process::{Process, Rounds};
use heardof_core::signatures::Claim;
use heardof_core::value::{Value, take};
use heardof_core::{Datum, Pid, Sort, canonical};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::panic::RefUnwindSafe;
use std::sync::Arc;

/// The bytes of a signature.
pub type Signature = [u8; 64];

/// The private key of a process, and the public keys of all.
pub trait Keys: Send + Sync + RefUnwindSafe {
    /// The signature of `text`; `None` without the private key of `signer`.
    fn sign(&self, signer: Pid, text: &[u8]) -> Option<Signature>;
    /// Whether `signer` has made this signature of `text`.
    fn verify(&self, signer: Pid, text: &[u8], signature: &Signature) -> bool;
}

impl fmt::Debug for dyn Keys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Keys")
    }
}

/// The keys of a node before [`Node::set_keys`](crate::Node::set_keys). Using them stops the
/// instance.
struct NoKeys;

impl Keys for NoKeys {
    fn sign(&self, _: Pid, _: &[u8]) -> Option<Signature> {
        panic!("the algorithm has signatures, but the node has no keys: call `set_keys`")
    }
    fn verify(&self, signer: Pid, text: &[u8], _: &Signature) -> bool {
        self.sign(signer, text).is_some()
    }
}

/// What a node knows of the signatures of its algorithm.
#[derive(Debug)]
pub(crate) struct Signing {
    pub(crate) statement: Arc<Sort>,
    pub(crate) keys: Arc<dyn Keys>,
}

impl Signing {
    /// `None` if `P` has no signatures.
    pub(crate) fn of<P: Process>() -> Option<Box<Signing>> {
        statement_sort::<P>().map(|statement| {
            Box::new(Signing { statement: statement.into(), keys: Arc::new(NoKeys) })
        })
    }
}

/// Why a value has no valid evidence.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum EvidenceError {
    /// The evidence is too short or too long, or the signers of a certificate are not distinct
    /// processes in order.
    Malformed,
    /// A signature is of a later round than its message.
    FromTheFuture,
    /// A signature is not that of its signer for this cluster, algorithm, instance, round and
    /// statement.
    Invalid,
}

impl fmt::Display for EvidenceError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            EvidenceError::Malformed => "the signatures are malformed",
            EvidenceError::FromTheFuture => "a signature is of a later round than its message",
            EvidenceError::Invalid => "a signature is invalid",
        })
    }
}

impl std::error::Error for EvidenceError {}

/// The sort of the statements that `P` signs, if it has signatures.
pub fn statement_sort<P: Process>() -> Option<Sort> {
    P::Rounds::messages().iter().chain([&P::sort()]).find_map(Sort::statement)
}

/// A signature with its round.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Dated {
    round: u64,
    signature: Signature,
}

impl Dated {
    fn write(self, out: &mut Vec<u8>) {
        self.round.encode(out);
        out.extend_from_slice(&self.signature);
    }

    fn read(input: &mut &[u8]) -> Option<Dated> {
        Some(Dated {
            round: u64::decode(input).ok()?,
            signature: take(input, size_of::<Signature>()).ok()?.try_into().ok()?,
        })
    }
}

/// What is known of one statement.
#[derive(Clone, Default, Debug)]
struct Known {
    /// The earliest signature of each signer, in the order of the signers.
    signatures: Vec<(Pid, Dated)>,
    /// The latest round of a message that has it.
    used_in: u64,
}

impl Known {
    fn position(&self, signer: Pid) -> Result<usize, usize> {
        self.signatures.binary_search_by_key(&signer, |(by, _)| *by)
    }

    fn get(&self, signer: Pid) -> Option<Dated> {
        self.position(signer).ok().map(|k| self.signatures[k].1)
    }

    /// Adds a signature that a message of `round` has.
    fn insert(&mut self, round: u64, signer: Pid, dated: Dated) {
        self.used_in = self.used_in.max(round);
        match self.position(signer) {
            Ok(k) if dated.round < self.signatures[k].1.round => self.signatures[k].1 = dated,
            Ok(_) => {}
            Err(k) => self.signatures.insert(k, (signer, dated)),
        }
    }
}

/// The verified signatures of one instance at one process.
#[derive(Clone, Debug)]
pub struct Evidence {
    keys: Arc<dyn Keys>,
    statement: Arc<Sort>,
    /// The start of every signed text.
    scope: Vec<u8>,
    n: usize,
    quorum: usize,
    /// By the [key](Evidence::key) of the statement.
    known: BTreeMap<Vec<u8>, Known>,
    /// Shortens the keys of long statements, once memory matters more than time.
    hash: Option<Hash>,
    /// How many statements the last collection has kept.
    kept: usize,
}

impl Evidence {
    /// An empty store, for an instance with up to `faulty` Byzantine processes. `statement` is the
    /// result of [`statement_sort`].
    pub fn new(
        config: &Config,
        instance: InstanceId,
        faulty: usize,
        statement: impl Into<Arc<Sort>>,
        keys: Arc<dyn Keys>,
    ) -> Evidence {
        let mut scope = b"heardof signatures 1".to_vec();
        config.cluster.encode(&mut scope);
        (config.fingerprint, instance).encode(&mut scope);
        let n = config.n;
        let quorum = (0..=n).find(|count| is_quorum(*count, n, faulty)).unwrap_or(n + 1);
        Evidence {
            keys,
            statement: statement.into(),
            scope,
            n,
            quorum,
            known: BTreeMap::new(),
            hash: None,
            kept: 0,
        }
    }

    /// Verifies the `evidence` of a `value` that belongs to `round`, and remembers it.
    ///
    /// # Errors
    /// If any signature is wrong. Nothing is remembered then.
    pub fn accept(
        &mut self,
        round: u64,
        value: &Datum,
        mut evidence: &[u8],
    ) -> Result<(), EvidenceError> {
        let (input, mut verified) = (&mut evidence, vec![]);
        for (claim, statement) in self.claims(value) {
            let mut signatures = vec![];
            for _ in 0..self.needed(claim) {
                let signer = if let Claim::Signed(signer, _) = claim {
                    Some(signer)
                } else {
                    Pid::decode(input).ok()
                };
                let is_next = |signer: &Pid| {
                    signer.index() < self.n
                        && signatures.last().is_none_or(|(last, _)| last < signer)
                };
                let (signer, dated) = signer
                    .filter(is_next)
                    .zip(Dated::read(input))
                    .ok_or(EvidenceError::Malformed)?;
                self.verify(round, signer, &statement, dated)?;
                signatures.push((signer, dated));
            }
            verified.push((statement, signatures));
        }
        if !input.is_empty() {
            return Err(EvidenceError::Malformed);
        }
        for (statement, signatures) in verified {
            let known = self.known.entry(self.key(&statement).into_owned()).or_default();
            signatures.into_iter().for_each(|(signer, dated)| known.insert(round, signer, dated));
        }
        Ok(())
    }

    /// Appends the evidence of a value that is sent or stored in `round`. It signs the `Signed`
    /// values of this process.
    ///
    /// # Panics
    /// If a signature is unknown. Only code that builds such values behind the tools' back can
    /// cause that.
    pub(crate) fn attach(&mut self, round: u64, value: &Datum, out: &mut Vec<u8>) {
        for (claim, statement) in self.claims(value) {
            if let Claim::Signed(signer, _) = claim {
                self.sign(round, signer, &statement);
            }
            let signatures = self.signatures(round, claim, &statement);
            assert!(
                signatures.len() == self.needed(claim),
                "this process lacks the signatures of {}",
                claim.statement()
            );
            write(claim, &signatures, out);
        }
    }

    /// For a faulty member: appends the best evidence that it has seen or that its keys can sign.
    /// What is missing is filled with signatures of later rounds, of other statements or of other
    /// signers.
    pub fn forge(&mut self, round: u64, value: &Datum, out: &mut Vec<u8>) {
        for (claim, statement) in self.claims(value) {
            Pid::all(self.n).for_each(|signer| self.sign(round, signer, &statement));
            let mut signatures: BTreeMap<Pid, Dated> =
                self.signatures(round, claim, &statement).into_iter().collect();
            let signers: Vec<Pid> = if let Claim::Signed(signer, _) = claim {
                vec![signer]
            } else {
                Pid::all(self.n).collect()
            };
            for signer in signers {
                if signatures.len() < self.needed(claim) {
                    let all = || self.find(&statement).into_iter().chain(self.known.values());
                    let other = all().find_map(|known| known.get(signer)).or_else(|| {
                        all().find_map(|k| k.signatures.first().map(|(_, dated)| *dated))
                    });
                    signatures
                        .entry(signer)
                        .or_insert(other.unwrap_or(Dated { round, signature: [0; _] }));
                }
            }
            write(claim, &signatures.into_iter().collect::<Vec<_>>(), out);
        }
    }

    /// Whether so many statements were added that [`collect`](Self::collect) is due.
    pub(crate) fn has_grown(&self) -> bool {
        self.known.len() > 2 * self.kept + 16
    }

    /// Forgets the statements that neither the `state` before `round` has, nor a message of that
    /// round or a later one.
    pub(crate) fn collect(&mut self, round: u64, state: &Datum) {
        for (_, statement) in self.claims(state) {
            if let Some(known) = self.known.get_mut(&*self.key(&statement)) {
                known.used_in = known.used_in.max(round);
            }
        }
        self.known.retain(|_, known| known.used_in >= round);
        self.kept = self.known.len();
    }

    /// From now on it keeps the digests of long statements, and not their bytes.
    pub(crate) fn shorten_with(&mut self, hash: Hash) {
        if self.hash.replace(hash).is_none() {
            let known = std::mem::take(&mut self.known).into_iter();
            self.known = known.map(|(whole, it)| (self.key(&whole).into_owned(), it)).collect();
        }
    }

    /// The bytes of a statement, or their digest. That is padded to a length that no other key has.
    fn key<'a>(&self, statement: &'a [u8]) -> Cow<'a, [u8]> {
        let Some(hash) = self.hash.filter(|_| statement.len() >= MIN_BODY) else {
            return statement.into();
        };

        let mut key = hash(statement).to_vec();
        key.resize(MIN_BODY, 0);
        key.into()
    }

    fn find(&self, statement: &[u8]) -> Option<&Known> {
        self.known.get(&*self.key(statement))
    }

    /// The claims of a value, each with the bytes of its statement.
    fn claims<'a>(&self, value: &'a Datum) -> Vec<(Claim<'a>, Vec<u8>)> {
        let with_bytes = |claim: Claim<'a>| {
            let mut bytes = vec![];
            canonical::encode(claim.statement(), &self.statement, &mut bytes)
                .expect("all statements of an algorithm have one sort");
            (claim, bytes)
        };
        Claim::all_in(value).into_iter().map(with_bytes).collect()
    }

    fn needed(&self, claim: Claim<'_>) -> usize {
        if matches!(claim, Claim::Signed(..)) { 1 } else { self.quorum }
    }

    fn text(&self, round: u64, signer: Pid, statement: &[u8]) -> Vec<u8> {
        let mut text = self.scope.clone();
        (round, signer).encode(&mut text);
        text.extend_from_slice(statement);
        text
    }

    fn verify(
        &self,
        round: u64,
        signer: Pid,
        statement: &[u8],
        dated: Dated,
    ) -> Result<(), EvidenceError> {
        if dated.round > round {
            return Err(EvidenceError::FromTheFuture);
        }
        let is_known = self.find(statement).and_then(|known| known.get(signer)) == Some(dated);
        let is_valid = is_known
            || self.keys.verify(
                signer,
                &self.text(dated.round, signer, statement),
                &dated.signature,
            );
        if is_valid { Ok(()) } else { Err(EvidenceError::Invalid) }
    }

    /// Signs as `signer`, if that is possible and no signature is known that counts in `round`.
    fn sign(&mut self, round: u64, signer: Pid, statement: &[u8]) {
        let known = self.find(statement).and_then(|known| known.get(signer));
        if known.is_none_or(|dated| dated.round > round)
            && let Some(signature) = self.keys.sign(signer, &self.text(round, signer, statement))
        {
            self.known.entry(self.key(statement).into_owned()).or_default().insert(
                round,
                signer,
                Dated { round, signature },
            );
        }
    }

    /// The known signatures that support a claim in `round`, at most as many as it needs.
    fn signatures(&self, round: u64, claim: Claim<'_>, statement: &[u8]) -> Vec<(Pid, Dated)> {
        let all = self.find(statement).into_iter().flat_map(|known| &known.signatures).copied();
        let counts = |(by, dated): &(Pid, Dated)| {
            dated.round <= round && !matches!(claim, Claim::Signed(signer, _) if signer != *by)
        };
        all.filter(counts).take(self.needed(claim)).collect()
    }
}

fn write(claim: Claim<'_>, signatures: &[(Pid, Dated)], out: &mut Vec<u8>) {
    for (signer, dated) in signatures {
        if matches!(claim, Claim::Certified(_)) {
            signer.encode(out);
        }
        dated.write(out);
    }
}
