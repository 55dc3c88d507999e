//! Replicas compare digests of their states at the same slots. A replica ends if a majority agrees
//! on another state than its own.
//!
//! Without such a majority no state is known to be the right one, so the replicas warn and go on.

use super::{Protocol, Server};
use crate::environment::Job;
use crate::error::ReplicaError;
use crate::{Event, StateMachine};
use std::collections::{BTreeMap, VecDeque};

/// How many digests are kept for replicas that take longer.
const KEPT: usize = 8;

#[derive(Default)]
pub(super) struct Comparison {
    /// The digest that a thread is computing, and its slot.
    running: Option<(u64, Job<u64>)>,
    /// Slots and digests, the oldest first.
    own: VecDeque<(u64, u64)>,
    /// Those of the others, by process id.
    theirs: BTreeMap<usize, Vec<(u64, u64)>>,
    /// The replicas whose last digest differs.
    differing: Vec<usize>,
    /// The last slot at which a majority had this state.
    pub(super) verified: Option<u64>,
    /// A slot at which a majority had the same other state.
    outvoted: Option<u64>,
}

impl Comparison {
    pub(super) fn own(&self) -> Vec<(u64, u64)> {
        self.own.iter().copied().collect()
    }

    pub(super) fn heard(&mut self, who: usize, digests: Vec<(u64, u64)>) {
        self.theirs.insert(who, digests);
    }

    pub(super) fn differing(&self) -> usize {
        self.differing.len()
    }

    /// Compares with the n members, of which this replica may be one. Returns those that have begun
    /// to differ, each with the slot.
    fn judge(&mut self, n: usize, is_member: bool) -> Vec<(usize, u64)> {
        let mut differing = BTreeMap::new();
        for &(slot, own) in &self.own {
            let mut votes = BTreeMap::from([(own, usize::from(is_member))]);
            for (who, digests) in &self.theirs {
                let Some(&(_, digest)) = digests.iter().find(|(at, _)| *at == slot) else {
                    continue;
                };
                *votes.entry(digest).or_default() += 1;
                differing.insert(*who, (digest != own).then_some(slot));
            }
            match votes.into_iter().find(|(_, count)| 2 * count > n) {
                Some((digest, _)) if digest == own => self.verified = Some(slot),
                Some(_) => self.outvoted = self.outvoted.or(Some(slot)),
                None => {}
            }
        }
        let differing = differing.iter().filter_map(|(who, slot)| Some((*who, (*slot)?)));
        let before =
            std::mem::replace(&mut self.differing, differing.clone().map(|(who, _)| who).collect());
        differing.filter(|(who, _)| !before.contains(who)).collect()
    }
}

impl<S: StateMachine, F: Protocol> Server<S, F> {
    pub(super) fn compare_states(&mut self) {
        let Comparison { running, own, .. } = &mut self.comparison;
        if let Some((slot, thread)) = running.take_if(|(_, thread)| thread.is_finished()) {
            own.extend(thread.join().map(|digest| (slot, digest)));
            own.drain(..own.len().saturating_sub(KEPT));
        }
        match self.replica.take_checkpoint() {
            Some((slot, digest)) if running.is_none() => {
                *running = Some((slot, self.env.spawn(digest)))
            }
            skipped => self.env.free(skipped),
        }
        for (who, slot) in self.comparison.judge(self.replica.place().1, !self.replica.is_learner())
        {
            self.events.emit(
                &Event::warn("states_differ").with("slot", slot).with("replica", self.name(who)),
            );
        }
        if let Some(slot) = self.comparison.outvoted {
            self.events.emit(&Event::warn("diverged").with("slot", slot));
            self.replica.fail(ReplicaError::Diverged { slot });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_majority_tells_which_state_is_right() {
        // The own digest is 1. Members, whether this is one, the digests of others; verified,
        // outvoted, how many differ.
        for (n, is_member, theirs, expected) in [
            (3, true, &[1, 2][..], (true, false, 1)),
            (3, true, &[2, 2], (false, true, 2)),
            (3, true, &[2, 3], (false, false, 2)),
            (3, true, &[2], (false, false, 1)),
            (4, true, &[1, 2, 2], (false, false, 2)),
            (3, false, &[1], (false, false, 0)),
            (1, false, &[2], (false, true, 1)),
        ] {
            let mut comparison = Comparison { own: [(9, 1)].into(), ..Comparison::default() };
            theirs
                .iter()
                .enumerate()
                .for_each(|(who, digest)| comparison.heard(who, vec![(8, 7), (9, *digest)]));
            let differ = comparison.judge(n, is_member).len();
            assert_eq!(
                (comparison.verified.is_some(), comparison.outvoted.is_some(), differ),
                expected,
                "{n}, {theirs:?}"
            );
            assert_eq!(comparison.judge(n, is_member), [], "each is reported once");
        }
    }
}
