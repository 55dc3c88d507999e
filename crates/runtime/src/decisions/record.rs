//! What is stored of a finished instance. For example, the record of a decided block has that block
//! once, and f + 1 signatures.
//!
//! ```text
//! record       is decided u8 | round u64 | attestation | state
//! attestation  SHA-256 of the outputs | signatures
//! ```

use crate::certificate::Signatures;
use crate::projection::Digest;
use heardof_core::value::{Value, take};

/// The claim that an instance has finished with certain outputs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Attestation {
    pub(super) digest: Digest,
    pub(super) signatures: Signatures,
}

impl Attestation {
    pub(super) fn unsigned(digest: Digest) -> Attestation {
        Attestation { digest, signatures: Signatures::default() }
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.digest);
        self.signatures.encode(out);
    }

    pub(super) fn decode(input: &mut &[u8]) -> Option<Attestation> {
        let digest = take(input, size_of::<Digest>()).ok()?.try_into().ok()?;
        Some(Attestation { digest, signatures: Signatures::decode(input)? })
    }
}

#[derive(Debug)]
pub(super) struct Record {
    /// Otherwise the instance has halted without its outputs.
    pub(super) is_decided: bool,
    /// The round that the instance had reached; 0 if it had none.
    pub(super) round: u64,
    /// Its signatures are valid.
    pub(super) attestation: Attestation,
    /// The outputs of a decision, or the whole state of a halted instance. Empty if the node had
    /// forgotten that state.
    pub(super) state: Vec<u8>,
}

impl Record {
    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = vec![];
        (self.is_decided, self.round).encode(&mut bytes);
        self.attestation.encode(&mut bytes);
        bytes.extend_from_slice(&self.state);
        bytes
    }

    pub(super) fn from_bytes(mut bytes: &[u8]) -> Option<Record> {
        let (is_decided, round) = Value::decode(&mut bytes).ok()?;
        let attestation = Attestation::decode(&mut bytes)?;
        Some(Record { is_decided, round, attestation, state: bytes.to_vec() })
    }
}
