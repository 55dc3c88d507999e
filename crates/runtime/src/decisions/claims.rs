//! The attestations of peers for instances that this process has not finished. For example, the
//! fastest process attests a decision just before the others reach it.

use super::record::Attestation;
use heardof_core::Pid;
use heardof_node::InstanceId;
use std::collections::BTreeMap;

/// How many are kept for each peer. One that is dropped can be asked for again.
const CLAIMS_PER_PEER: usize = 1024;

/// By process.
pub(super) struct Claims(Vec<BTreeMap<InstanceId, Attestation>>);

impl Claims {
    pub(super) fn new(n: usize) -> Claims {
        Claims(vec![BTreeMap::new(); n])
    }

    /// Beyond the limit, it drops the claim that is farthest from the new one.
    pub(super) fn insert(&mut self, from: Pid, instance: InstanceId, attestation: Attestation) {
        let claims = &mut self.0[from.index()];
        claims.insert(instance, attestation);
        if claims.len() > CLAIMS_PER_PEER {
            let ends = [claims.keys().next(), claims.keys().next_back()].into_iter().flatten();
            let farthest = ends.copied().max_by_key(|end| end.abs_diff(instance));
            claims.remove(&farthest.unwrap_or(instance));
        }
    }

    pub(super) fn has(&self, from: Pid, instance: InstanceId) -> bool {
        self.0[from.index()].contains_key(&instance)
    }

    pub(super) fn of(&self, instance: InstanceId) -> impl Iterator<Item = &Attestation> {
        self.0.iter().filter_map(move |claims| claims.get(&instance))
    }

    pub(super) fn take(&mut self, instance: InstanceId) -> Vec<(Pid, Attestation)> {
        let all = self.0.iter_mut().enumerate();
        all.filter_map(|(q, claims)| Some((Pid::new(q), claims.remove(&instance)?))).collect()
    }
}
