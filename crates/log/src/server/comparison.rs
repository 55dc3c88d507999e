//! Replicas compare digests of their states at the same slots, and those with a state on disk also
//! a running digest of their answers. A replica ends if a majority agrees on another digest than
//! its own.
//!
//! Without such a majority no state is known to be the right one, so the replicas that differ
//! [serve nothing](dispute).

mod dispute;

use super::{Protocol, Server};
use crate::Event;
use crate::config::settings::Settings;
use crate::error::ReplicaError;
use crate::machine::InnerMachine;
use crate::machine::digests::{AnswerSums, Digest, DigestError, Digests};
use crate::platform::environment::{Environment, Job};
use crate::platform::network::Network;
use crate::replica::Replica;
use dispute::{Dispute, Facts};
use heardof_node::lineage::is_majority;
use std::collections::{BTreeMap, VecDeque};

/// How many digests are kept for replicas that take longer.
const KEPT: usize = 8;

#[derive(Default)]
pub(super) struct Comparison {
    /// The digest that a thread is computing, and its slot.
    running: Option<(u64, Job<Result<Digest, DigestError>>)>,
    /// Slots and digests, the oldest first. `None`: the state was damaged, and equals no other.
    states: VecDeque<(u64, Option<Digest>)>,
    answers: Option<AnswerSums>,
    /// By process id.
    peers: BTreeMap<usize, Peer>,
    /// The replicas whose last digest differs.
    differing: Vec<usize>,
    /// The last slot at which a majority had this state.
    pub(super) verified: Option<u64>,
    /// A slot at which a majority had the same other state.
    outvoted: Option<u64>,
    /// The last slots at which a majority had this state, and these answers.
    backed: [Option<u64>; 2],
    /// The last slot after those at which a replica has differed.
    unbacked: Option<u64>,
    dispute: Dispute,
}

#[derive(Default)]
struct Peer {
    digests: Digests,
    anchor: Option<Anchor>,
}

/// The first slot at which the sums of the answers of this replica and another one were both known.
/// While their answers are equal, the offset between the sums stays the same.
#[derive(Clone, Copy)]
struct Anchor {
    series: [u64; 2],
    slot: u64,
    offset: u64,
}

/// Who votes.
#[derive(Clone, Copy)]
struct Voters {
    members: usize,
    includes_self: bool,
}

/// The result of some votes.
#[derive(Default)]
struct Tally {
    verified: Option<u64>,
    outvoted: Option<u64>,
    /// For each replica, the slot of its last vote if it has differed there.
    differing: BTreeMap<usize, Option<u64>>,
}

fn at<T>(values: &[(u64, T)], slot: u64) -> Option<&T> {
    values.iter().find(|(at, _)| *at == slot).map(|(_, value)| value)
}

impl Peer {
    /// By how much its sum of answers exceeds the own one at this slot.
    fn offset(&self, own: &AnswerSums, slot: u64) -> Option<u64> {
        let theirs = self.digests.answers.as_ref().filter(|theirs| theirs.layout == own.layout)?;
        Some(at(&theirs.sums, slot)?.wrapping_sub(*at(&own.sums, slot)?))
    }

    fn current_anchor(&self, own: &AnswerSums) -> Option<Anchor> {
        let series = [own.series, self.digests.answers.as_ref()?.series];
        let anchor_at = |&(slot, _)| Some(Anchor { series, slot, offset: self.offset(own, slot)? });
        self.anchor
            .filter(|anchor| anchor.series == series)
            .or_else(|| own.sums.iter().find_map(anchor_at))
    }
}

impl Tally {
    fn count(&mut self, voters: Voters, slot: u64, own: Option<u64>, theirs: &[(usize, u64)]) {
        let agreeing = |digest| theirs.iter().filter(|vote| vote.1 == digest).count();
        let is_majority = |count| is_majority(count, voters.members);
        if own.is_some_and(|own| is_majority(agreeing(own) + usize::from(voters.includes_self))) {
            self.verified = Some(slot);
        }

        for &(who, digest) in theirs {
            let differs = Some(digest) != own;
            self.differing.insert(who, differs.then_some(slot));
            if differs && is_majority(agreeing(digest)) {
                self.outvoted.get_or_insert(slot);
            }
        }
    }
}

impl Comparison {
    /// Gives the replica the dispute of an earlier run. Without comparisons, none would end it.
    pub(super) fn new<S: InnerMachine>(
        env: &Environment,
        settings: &Settings,
        replica: &mut Replica<S>,
    ) -> Comparison {
        let dispute = Dispute::new(env, settings);
        if replica.dispute().is_none() && !settings.compare_every.is_zero() {
            replica.set_dispute(dispute.stored(replica.charter().map(|charter| charter.id)));
        }
        Comparison { dispute, ..Comparison::default() }
    }

    pub(super) fn own(&self) -> Digests {
        let states = self.states.iter().filter_map(|(slot, digest)| Some((*slot, digest.clone()?)));
        Digests { states: states.collect(), answers: self.answers.clone() }
    }

    pub(super) fn heard(&mut self, who: usize, digests: Digests) {
        self.peers.entry(who).or_default().digests = digests;
    }

    pub(super) fn differing(&self) -> usize {
        self.differing.len()
    }

    fn votes(&self, vote: &dyn Fn(&Peer) -> Option<u64>) -> Vec<(usize, u64)> {
        self.peers.iter().filter_map(|(who, peer)| Some((*who, vote(peer)?))).collect()
    }

    fn tally_states(&self, voters: Voters) -> Tally {
        let mut tally = Tally::default();
        for (slot, own) in &self.states {
            let own = own.as_ref();
            let votes = self.votes(&|peer| {
                let theirs = at(&peer.digests.states, *slot)?;
                own.is_none_or(|own| own.is_comparable(theirs)).then_some(theirs.value)
            });
            tally.count(voters, *slot, own.map(|own| own.value), &votes);
        }
        tally
    }

    /// Each replica votes with the drift of its offset. Two replicas have the same drift only if
    /// they differ from this one in the same answers, and agree with each other in those.
    fn tally_answers(&mut self, voters: Voters) -> Tally {
        let Some(own) = &self.answers else { return Tally::default() };
        for peer in self.peers.values_mut() {
            peer.anchor = peer.current_anchor(own);
        }
        let drift = |peer: &Peer, slot, from: u64| {
            let drift = peer.offset(own, slot)?.wrapping_sub(from);
            let fields = &peer.digests.answers.as_ref()?.fields;
            (drift == 0 || own.fields.is_comparable(fields)).then_some(drift)
        };

        let mut total = Tally::default();
        for &(slot, _) in &own.sums {
            let votes = self.votes(&|peer| {
                drift(peer, slot, peer.anchor.filter(|anchor| anchor.slot < slot)?.offset)
            });
            total.count(voters, slot, Some(0), &votes);
        }

        // A replica that was anchored after the first wrong answer has another total drift.
        let mut recent = Tally::default();
        for &[(before, _), (slot, _)] in own.sums.array_windows() {
            let votes = self.votes(&|peer| drift(peer, slot, peer.offset(own, before)?));
            recent.count(voters, slot, Some(0), &votes);
        }
        Tally { outvoted: total.outvoted.or(recent.outvoted), ..total }
    }

    /// Returns the replicas that have begun to differ, each with the slot. Equal answers verify
    /// only a state that has no other digest.
    fn judge(&mut self, voters: Voters, has_contents: bool) -> Vec<(usize, u64)> {
        let states = self.tally_states(voters);
        let answers = self.tally_answers(voters);
        self.verified =
            self.verified.max(if has_contents { states.verified } else { answers.verified });
        self.outvoted = self.outvoted.or(states.outvoted).or(answers.outvoted);

        self.unbacked = None;
        for (tally, backed) in [&states, &answers].into_iter().zip(&mut self.backed) {
            *backed = tally.verified.max(*backed);
            let last = tally.differing.values().copied().max().flatten();
            self.unbacked = self.unbacked.max(last.filter(|_| last > *backed));
        }

        let votes = states.differing.into_iter().chain(answers.differing);
        let differing: BTreeMap<_, _> =
            votes.filter_map(|(who, slot)| Some((who, slot?))).collect();
        let before = std::mem::replace(&mut self.differing, differing.keys().copied().collect());
        differing.into_iter().filter(|(who, _)| !before.contains(who)).collect()
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    pub(super) fn compare_states(&mut self, clients: &mut impl Network) {
        self.run_digests();
        self.comparison.answers = self.replica.answer_sums();

        let voters =
            Voters { members: self.replica.place().1, includes_self: !self.replica.is_learner() };
        let storage = self.replica.machine().storage_digests();
        let has_contents = storage.is_none_or(|storage| storage.has_contents);
        for (who, slot) in self.comparison.judge(voters, has_contents) {
            self.events.emit(
                &Event::warn("states_differ").with("slot", slot).with("replica", self.name(who)),
            );
        }
        if let Some(slot) = self.comparison.outvoted {
            self.events.emit(&Event::warn("diverged").with("slot", slot));
            return self.replica.fail(ReplicaError::Diverged { slot });
        }
        self.review_dispute(voters, clients);
    }

    fn review_dispute(&mut self, voters: Voters, clients: &mut impl Network) {
        let Comparison { differing, unbacked, verified, dispute, .. } = &mut self.comparison;
        let may_agree = |who: &usize| {
            *who == self.me.index()
                || self.table.is_answering(*who, self.now) && !differing.contains(who)
        };
        let facts = Facts {
            unbacked: *unbacked,
            may_be_backed: is_majority(
                (0..voters.members).filter(may_agree).count(),
                voters.members,
            ),
            verified: *verified,
            cluster: self.replica.charter().map(|charter| charter.id),
        };

        let before = self.replica.dispute();
        let after = dispute.review(before, facts, self.now);
        self.replica.set_dispute(after);
        if after.is_some() && dispute.asks_for_slot(self.now) {
            self.replica.demand_progress();
        }
        if after.is_some() && before.is_none() {
            // They may wait for answers, and may have opened transactions.
            self.connections.clients().for_each(|client| clients.cut(client));
        }
    }

    /// Starts the digest of own storage, if the replica has paused for its commit. Returns whether
    /// it has.
    #[inline]
    pub(super) fn digest_committed(&mut self) -> bool {
        let has_paused = self.replica.end_pause();
        if has_paused {
            self.run_digests();
        }
        has_paused
    }

    /// Collects the digest that is finished, and starts the next one.
    fn run_digests(&mut self) {
        let Comparison { running, states, .. } = &mut self.comparison;
        if let Some((slot, job)) = running.take_if(|(_, job)| job.is_finished()) {
            let warn = |warning: Event, why: &str| {
                self.events.emit(&warning.with("slot", slot).with("why", why));
            };
            match job.join().unwrap_or(Err(DigestError::Panicked)) {
                Ok(digest) => states.push_back((slot, Some(digest))),
                Err(DigestError::Damaged(why)) => {
                    warn(Event::warn("state_damaged"), &why);
                    states.push_back((slot, None));
                }
                Err(DigestError::Failed(why)) => warn(Event::warn("digest_failed"), &why),
                Err(DigestError::Panicked) => {
                    warn(Event::warn("digest_failed"), "the state has panicked")
                }
                Err(DigestError::Cancelled) => {}
            }
            states.drain(..states.len().saturating_sub(KEPT));
        }

        match self.replica.take_checkpoint() {
            Some((slot, digest)) if running.is_none() => {
                *running = Some((slot, self.env.spawn(digest)))
            }
            skipped => self.env.free(skipped),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_majority_tells_which_state_is_right() {
        // The tens of a digest are its layout.
        let digest = |value: u64| Digest::new(Some(value / 10), value);
        // Members, whether this is one, its digest, those of others; verified, outvoted, how many
        // differ.
        for (members, includes_self, own, theirs, expected) in [
            (3, true, Some(1), &[1, 2][..], (true, false, 1)),
            (3, true, Some(1), &[2, 2], (false, true, 2)),
            (3, true, Some(1), &[2, 3], (false, false, 2)),
            (3, true, Some(1), &[2], (false, false, 1)),
            (4, true, Some(1), &[1, 2, 2], (false, false, 2)),
            (3, false, Some(1), &[1], (false, false, 0)),
            (1, false, Some(1), &[2], (false, true, 1)),
            (3, true, Some(1), &[12, 12], (false, false, 0)),
            (3, true, None, &[2, 2], (false, true, 2)),
            (3, true, None, &[2], (false, false, 1)),
            (1, true, None, &[], (false, false, 0)),
        ] {
            let voters = Voters { members, includes_self };
            let mut comparison =
                Comparison { states: [(9, own.map(digest))].into(), ..Comparison::default() };
            for (who, value) in theirs.iter().enumerate() {
                let states = vec![(8, digest(7)), (9, digest(*value))];
                comparison.heard(who, Digests { states, answers: None });
            }

            let differ = comparison.judge(voters, true).len();
            assert_eq!(
                (comparison.verified.is_some(), comparison.outvoted.is_some(), differ),
                expected,
                "{members}, {theirs:?}"
            );
            assert_eq!(comparison.judge(voters, true), [], "each is reported once");
        }
    }

    #[test]
    fn only_the_growth_of_a_series_of_answers_is_compared() {
        // At slot 1, this replica and two others have the sums 0, 100 and 200 in series 0. Later:
        // the layout and series of this one, all sums at the slots 8 and 9; outvoted, how many
        // differ.
        for (layout, series, later, expected) in [
            (0, 0, [[5, 6], [105, 106], [205, 206]], (false, 0)),
            (0, 0, [[4, 5], [105, 106], [205, 206]], (true, 2)),
            (0, 0, [[5, 6], [104, 105], [205, 206]], (false, 1)),
            (0, 0, [[3, 4], [104, 105], [205, 206]], (false, 2)),
            (0, 0, [[3, 9], [104, 105], [205, 206]], (true, 2)),
            (0, 1, [[0, 1], [105, 106], [205, 206]], (false, 0)),
            (1, 1, [[0, 7], [105, 106], [205, 206]], (false, 0)),
        ] {
            let mut comparison = Comparison::default();
            let mut report = |layout, series, [own, others @ ..]: [Vec<(u64, u64)>; 3]| {
                comparison.answers =
                    Some(AnswerSums { layout, fields: Default::default(), series, sums: own });
                for (who, sums) in others.into_iter().enumerate() {
                    let answers =
                        Some(AnswerSums { layout: 0, fields: Default::default(), series: 0, sums });
                    comparison.heard(who, Digests { states: vec![], answers });
                }
                comparison.judge(Voters { members: 3, includes_self: true }, false);
            };
            report(0, 0, [0, 100, 200].map(|sum| vec![(1, sum)]));
            report(layout, series, later.map(|sums| (8..).zip(sums).collect()));

            assert_eq!(
                (comparison.outvoted.is_some(), comparison.differing()),
                expected,
                "{later:?}"
            );
        }
    }
}
