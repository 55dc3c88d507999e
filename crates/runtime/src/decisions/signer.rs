//! Collects the signatures of a certificate. For example, with f = 1 a process adds its own, and
//! verifies those of peers until it has one more.

use super::record::Attestation;
use crate::certificate::{Scope, Signatures};
use heardof_core::Pid;
use heardof_node::{InstanceId, Keys};
use std::sync::Arc;

pub(super) struct Signer {
    pub(super) me: Pid,
    /// f + 1.
    pub(super) needed: usize,
    pub(super) scope: Scope,
    /// Or why the process has none.
    pub(super) keys: Result<Arc<dyn Keys>, String>,
}

impl Signer {
    pub(super) fn is_complete(&self, attestation: &Attestation) -> bool {
        attestation.signatures.0.len() >= self.needed
    }

    /// Adds the signature of this process, if that is needed and possible.
    pub(super) fn sign(&self, instance: InstanceId, attestation: &mut Attestation) {
        if let Ok(keys) = &self.keys
            && !self.is_complete(attestation)
            && !attestation.signatures.0.contains_key(&self.me)
            && let Some(own) = keys.sign(self.me, &self.scope.text(instance, &attestation.digest))
        {
            attestation.signatures.0.insert(self.me, own);
        }
    }

    /// The same, unless each process can make a certificate alone when it needs one.
    pub(super) fn sign_for_peers(&self, instance: InstanceId, attestation: &mut Attestation) {
        if self.needed > 1 {
            self.sign(instance, attestation);
        }
    }

    /// Adds the signatures of a peer that are needed, up to the first invalid one.
    pub(super) fn absorb(&self, instance: InstanceId, own: &mut Attestation, theirs: &Signatures) {
        let Ok(keys) = &self.keys else { return };

        let text = self.scope.text(instance, &own.digest);
        for (signer, signature) in &theirs.0 {
            if own.signatures.0.contains_key(signer) {
                continue;
            }
            if self.is_complete(own) || !keys.verify(*signer, &text, signature) {
                return;
            }
            own.signatures.0.insert(*signer, *signature);
        }
    }
}
