//! Finished instances that peers may still need in the node, or whose certificates are incomplete.
//! For example, a Tendermint instance helps in rounds until three of four processes have attested
//! it.

use super::members::Members;
use super::message::{MAX_INSTANCES, Message, Outbox};
use super::record::Attestation;
use super::signer::Signer;
use heardof_core::{Pid, Set};
use heardof_node::InstanceId;
use std::collections::BTreeMap;

/// After this time, in nanoseconds, missing attestations are asked for, and again at this interval.
pub(super) const INQUIRY_INTERVAL: u64 = 250_000_000;
/// How many `Inquire` messages a peer gets at once.
const INQUIRIES: usize = 4;
/// Beyond this many, the lowest instances leave the node although peers may need their rounds.
const MAX_OPEN: usize = 1 << 16;

pub(super) struct Open {
    pub(super) attestation: Attestation,
    /// The processes that have finished it, this one included.
    holders: Set<Pid>,
    pub(super) since: u64,
    /// The log of the node may have an entry for it.
    pub(super) is_logged: bool,
}

pub(super) struct Handover {
    members: Members,
    open: BTreeMap<InstanceId, Open>,
    /// Where the next inquiry begins, so that every instance has its turn.
    cursor: InstanceId,
}

impl Handover {
    pub(super) fn new(members: Members) -> Handover {
        Handover { members, open: BTreeMap::new(), cursor: 0 }
    }

    /// Begins to count the holders of an instance, unless that is under way.
    pub(super) fn open(&mut self, now: u64, instance: InstanceId, own: Attestation) -> &mut Open {
        let holders = [self.members.me].into_iter().collect();
        let new = Open { attestation: own, holders, since: now, is_logged: false };
        self.open.entry(instance).or_insert(new)
    }

    pub(super) fn get(&self, instance: InstanceId) -> Option<&Open> {
        self.open.get(&instance)
    }

    /// Counts the first attestation of a peer. Returns whether it has completed the certificate.
    pub(super) fn note(
        &mut self,
        from: Pid,
        instance: InstanceId,
        theirs: &Attestation,
        signer: &Signer,
    ) -> bool {
        let Some(open) = self.open.get_mut(&instance) else { return false };
        let is_equal = theirs.digest == open.attestation.digest;
        // Outputs that are not transferable may differ between correct processes.
        if open.holders.contains(&from) || !is_equal && self.members.passes_on {
            return false;
        }

        open.holders.insert(from);
        if !is_equal || signer.is_complete(&open.attestation) {
            return false;
        }
        signer.absorb(instance, &mut open.attestation, &theirs.signatures);
        signer.is_complete(&open.attestation)
    }

    /// Asks the peers for attestations that are overdue. `floors` has what each has released.
    pub(super) fn inquire(&mut self, now: u64, floors: &[InstanceId], out: &mut Outbox) {
        let in_turn = self.open.range(self.cursor..).chain(self.open.range(..self.cursor));
        let overdue = in_turn.filter(|(_, open)| now >= open.since + INQUIRY_INTERVAL);
        let overdue: Vec<_> = overdue.take(INQUIRIES * MAX_INSTANCES).collect();
        self.cursor = overdue.last().map_or(0, |(last, _)| last.wrapping_add(1));

        for q in self.members.others() {
            let lacking = overdue.iter().filter(|(_, open)| !open.holders.contains(&q));
            let lacking = lacking.map(|(instance, _)| **instance);
            let instances: Vec<_> = lacking.filter(|each| *each >= floors[q.index()]).collect();
            out.extend(
                instances.chunks(MAX_INSTANCES).map(|some| (q, Message::Inquire(some.into()))),
            );
        }
    }

    /// Closes the instances below `released`, and those that no peer needs and that `may_close`.
    /// Returns the ones that have to leave the node.
    pub(super) fn close(
        &mut self,
        released: InstanceId,
        floors: &[InstanceId],
        may_close: impl Fn(InstanceId, &Open) -> bool,
    ) -> Vec<InstanceId> {
        let members = self.members;
        let mut excess = self.open.len().saturating_sub(MAX_OPEN);
        let mut logged = vec![];
        self.open.retain(|instance, open| {
            let is_done = |q: &Pid| open.holders.contains(q) || *instance < floors[q.index()];
            let is_needed = Pid::all(members.n).filter(is_done).count() < members.holders_needed();
            let closes =
                *instance < released || (!is_needed || excess > 0) && may_close(*instance, open);
            excess = excess.saturating_sub(closes.into());
            logged.extend((closes && open.is_logged).then_some(*instance));
            !closes
        });
        logged
    }
}
