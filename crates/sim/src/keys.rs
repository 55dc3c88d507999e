//! The signatures of a run: a hash of signer and text. A simulated process cannot forge one,
//! because it signs only through its keys.
//!
//! Example: the keys of the faulty p1 and p2 sign for both of them, and return nothing for p0.

use heardof_core::value::digest_bytes;
use heardof_core::{Pid, Set};
use heardof_node::Keys;
use std::sync::Arc;

/// The keys of a process that has the private keys of `signers`.
pub fn of(signers: Set<Pid>) -> Arc<dyn Keys> {
    Arc::new(Hashes(signers))
}

struct Hashes(Set<Pid>);

fn signature(signer: Pid, text: &[u8]) -> [u8; 64] {
    let mut signature = [0; 64];
    signature[..8].copy_from_slice(&digest_bytes(text).to_le_bytes());
    signature[8..16].copy_from_slice(&(signer.index() as u64).to_le_bytes());
    signature
}

impl Keys for Hashes {
    fn sign(&self, signer: Pid, text: &[u8]) -> Option<[u8; 64]> {
        self.0.contains(&signer).then(|| signature(signer, text))
    }
    fn verify(&self, signer: Pid, text: &[u8], found: &[u8; 64]) -> bool {
        *found == signature(signer, text)
    }
}
