//! The recent bodies of a node, by digest. Each is charged to one process, so a faulty member
//! evicts only what it has sent itself. For example, the block of p1 is charged to p1 until this
//! process votes for it.

use super::{Digest, MAX_BODY};
use heardof_core::Pid;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// How many bodies are charged to one process. Together they have at most [`MAX_BODY`] bytes.
pub(super) const BODIES_PER_PROCESS: usize = 256;

/// How often a peer may name a body before it has to send it again. This bounds the work and the
/// memory that its short messages cause.
pub(super) const USES_PER_COPY: u8 = 64;

#[derive(Debug)]
struct Cached {
    body: Arc<Vec<u8>>,
    payer: Pid,
    /// It came from a peer, and so has probably reached the others too.
    is_foreign: bool,
    used_at: u64,
    /// The peers that have sent it, named it, or were sent it.
    holders: BTreeSet<Pid>,
    /// How often each peer has named it.
    uses: BTreeMap<Pid, u8>,
}

#[derive(Debug, Default)]
pub(super) struct Cache(BTreeMap<Digest, Cached>);

impl Cache {
    /// Adds a body. One that is known keeps its payer.
    pub(super) fn insert(
        &mut self,
        now: u64,
        digest: Digest,
        body: Arc<Vec<u8>>,
        payer: Pid,
        is_foreign: bool,
    ) {
        if let Some(cached) = self.0.get_mut(&digest) {
            cached.used_at = now;
            return;
        }

        let (holders, uses) = Default::default();
        self.0.insert(digest, Cached { body, payer, is_foreign, used_at: now, holders, uses });
        self.evict(payer, &digest);
    }

    pub(super) fn charge(&mut self, digest: &Digest, payer: Pid) {
        if let Some(cached) = self.0.get_mut(digest).filter(|cached| cached.payer != payer) {
            cached.payer = payer;
            self.evict(payer, digest);
        }
    }

    /// Drops the least recently used bodies of `payer` that exceed its limits.
    fn evict(&mut self, payer: Pid, newest: &Digest) {
        loop {
            let charged = || self.0.iter().filter(|(_, cached)| cached.payer == payer);
            let bytes: usize = charged().map(|(_, cached)| cached.body.len()).sum();
            if charged().count() <= BODIES_PER_PROCESS && bytes <= MAX_BODY {
                return;
            }

            let others = charged().filter(|(digest, _)| *digest != newest);
            let oldest = others.min_by_key(|(_, cached)| cached.used_at).map(|(digest, _)| *digest);
            self.0.remove(&oldest.expect("one body alone is within the limits"));
        }
    }

    /// Keeps the bodies for whose time of last use and length `keeps` holds.
    pub(super) fn retain(&mut self, keeps: impl Fn(u64, usize) -> bool) {
        self.0.retain(|_, cached| keeps(cached.used_at, cached.body.len()));
    }

    pub(super) fn get(&self, digest: &Digest) -> Option<&[u8]> {
        self.0.get(digest).map(|cached| cached.body.as_slice())
    }

    pub(super) fn has(&self, digest: &Digest) -> bool {
        self.0.contains_key(digest)
    }

    pub(super) fn is_foreign(&self, digest: &Digest) -> bool {
        self.0.get(digest).is_some_and(|cached| cached.is_foreign)
    }

    pub(super) fn is_held_by(&self, peer: Pid, digest: &Digest) -> bool {
        self.0.get(digest).is_some_and(|cached| cached.holders.contains(&peer))
    }

    pub(super) fn note_holder(&mut self, peer: Pid, digest: &Digest) {
        if let Some(cached) = self.0.get_mut(digest) {
            cached.holders.insert(peer);
        }
    }

    /// A whole copy has arrived, so its sender may name it again.
    pub(super) fn note_sent_by(&mut self, peer: Pid, digest: &Digest) {
        if let Some(cached) = self.0.get_mut(digest) {
            cached.holders.insert(peer);
            cached.uses.remove(&peer);
        }
    }

    pub(super) fn forget_holder(&mut self, peer: Pid) {
        self.0.values_mut().for_each(|cached| _ = cached.holders.remove(&peer));
    }

    /// Notes that `peer` names a body. Returns false if it has done so too often.
    pub(super) fn spend(&mut self, now: u64, peer: Pid, digest: &Digest) -> bool {
        let Some(cached) = self.0.get_mut(digest) else { return false };
        cached.used_at = now;
        cached.holders.insert(peer);

        let uses = cached.uses.entry(peer).or_default();
        *uses = uses.saturating_add(1);
        *uses <= USES_PER_COPY
    }
}
