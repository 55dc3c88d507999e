//! Chooses the ordering from what the members report in their heartbeats.
//!
//! | if | the next seal names |
//! |---|---|
//! | all members vote, and prefer one ordering | that one; if it is abandoned, only when an operator asks |
//! | a member lacks the current algorithm | the slots, which every program has |
//! | all members vote, and the algorithm has failed at one | the slots, and it abandons the algorithm |
//! | none of these | the current ordering |
//!
//! So a rolling restart takes a cluster from one algorithm through the slots to another, and no
//! program has to link both.
//!
//! A failure causes no seal here: the members begin a [forced seal](super::ending). But that attempt
//! ends with its segment, so a seal that overtakes it has to leave the algorithm in its place.

use super::chain::Chain;
use super::segment::{Cause, OrderingId, OrderingReport, Support};

/// What this replica wants to order the log.
#[derive(Default)]
pub(crate) struct Choice {
    support: Support,
    /// In this segment, an operator has asked for the preferred ordering although it is abandoned.
    is_retrying: bool,
    switch: Option<OrderingId>,
    /// The segment from which a member has reported a failure of the algorithm, and its cause.
    failure: Option<(u64, Cause)>,
}

/// Another member.
#[derive(Clone, Copy)]
pub(crate) struct Peer<'a> {
    pub(crate) process: usize,
    /// What it has last reported, however long ago.
    pub(crate) report: Option<&'a OrderingReport>,
    pub(crate) is_answering: bool,
}

pub(crate) struct Facts<'a> {
    pub(crate) chain: &'a Chain,
    pub(crate) others: &'a [Peer<'a>],
    /// All members vote, and the cluster has its identity.
    pub(crate) is_whole: bool,
    /// This replica is a member that has run for a while, and no other one has reported more slots.
    pub(crate) is_current: bool,
    /// The current algorithm has failed at this replica.
    pub(crate) failure: Option<Cause>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Decision {
    /// No switch to the preferred ordering is near.
    Stay,
    /// All members prefer another ordering, and switch to it when the cluster is whole.
    Switch,
    /// So many members lack the algorithm, this one too, that the others cannot commit a seal.
    Stranded,
}

impl Peer<'_> {
    fn support(&self) -> Option<&Support> {
        self.report.filter(|_| self.is_answering).map(|report| &report.support)
    }
}

impl Facts<'_> {
    /// The last reports from the current segment, also those of silent members.
    fn reports(&self) -> impl Iterator<Item = &OrderingReport> {
        let reports = self.others.iter().filter_map(|peer| peer.report);
        reports.filter(|report| report.segment == self.chain.segment().first)
    }

    /// A member without a run follows the log from behind, so earlier segments count, too.
    fn reported_failure(&self) -> Option<(u64, Cause)> {
        let own = self.failure.map(|cause| (self.chain.segment().first, cause));
        let reports = self.others.iter().filter_map(|peer| peer.report);
        let theirs = reports.filter_map(|report| Some((report.segment, report.failure?)));
        own.into_iter().chain(theirs).find(|(first, _)| self.chain.continues(*first))
    }
}

impl Choice {
    #[inline]
    pub(crate) fn support(&self) -> &Support {
        &self.support
    }

    pub(crate) fn set_support(&mut self, support: Support) {
        self.support = support;
    }

    /// What the heartbeats say.
    pub(crate) fn report(&self, chain: &Chain, failure: Option<Cause>) -> OrderingReport {
        OrderingReport {
            segment: chain.segment().first,
            support: self.support.clone(),
            is_retrying: self.is_retrying,
            failure,
        }
    }

    /// Why the members have abandoned the preferred ordering.
    pub(crate) fn abandonment(&self, chain: &Chain) -> Option<Cause> {
        chain.abandoned().cause_of(&self.support.preferred)
    }

    /// Asks the members to switch to the preferred ordering although they have abandoned it.
    pub(crate) fn retry(&mut self) {
        self.is_retrying = true;
    }

    /// A member that is silent, or prefers another ordering than this one.
    pub(crate) fn dissenter(&self, others: &[Peer<'_>]) -> Option<usize> {
        let agrees = |theirs: &Support| theirs.preferred == self.support.preferred;
        others.iter().find(|peer| !peer.support().is_some_and(agrees)).map(|peer| peer.process)
    }

    /// Proposes a [switch](Choice::switch), or withdraws one that has no slot yet.
    pub(crate) fn review(&mut self, facts: &Facts<'_>) -> Decision {
        let current = &facts.chain.segment().ordering;
        // A request counts only in its segment, because the algorithm may have failed again since.
        let is_retried = self.is_retrying || facts.reports().any(|theirs| theirs.is_retrying);
        let is_wanted = self.support.preferred != *current
            && (self.abandonment(facts.chain).is_none() || is_retried)
            && self.dissenter(facts.others).is_none();

        self.switch = if is_wanted && facts.is_whole {
            Some(self.support.preferred.clone())
        } else {
            let mut supports = facts.others.iter().filter_map(Peer::support);
            supports.any(|theirs| !theirs.includes(current)).then_some(OrderingId::Slots)
        };
        assert!(self.switch() != Some(current), "a switch names another ordering");
        self.failure = facts.reported_failure().filter(|_| facts.is_whole);

        if self.is_stranded(facts) {
            Decision::Stranded
        } else if is_wanted {
            Decision::Switch
        } else {
            Decision::Stay
        }
    }

    /// The ordering that this replica proposes for the next segment.
    #[inline]
    pub(crate) fn switch(&self) -> Option<&OrderingId> {
        self.switch.as_ref()
    }

    /// The same, for a seal that gets its slot now.
    #[inline]
    pub(crate) fn take_switch(&mut self) -> Option<OrderingId> {
        self.switch.take()
    }

    /// Why the next seal is to abandon the current algorithm instead of continuing it.
    pub(crate) fn failure(&self, chain: &Chain) -> Option<Cause> {
        // The chain may have grown since the review.
        self.failure.filter(|(first, _)| chain.continues(*first)).map(|(_, cause)| cause)
    }

    /// A segment of the ordering `ended` is followed by one of `next`.
    pub(crate) fn note_segment(&mut self, ended: &OrderingId, next: &OrderingId) {
        self.is_retrying = false;
        if ended != next {
            self.switch = None;
        }
    }

    fn is_stranded(&self, facts: &Facts<'_>) -> bool {
        let current = &facts.chain.segment().ordering;
        // A silent member counts, because it may have stopped for this reason.
        let lacking =
            1 + facts.reports().filter(|theirs| !theirs.support.includes(current)).count();
        let members = 1 + facts.others.len();
        facts.is_current && !self.support.includes(current) && 2 * lacking >= members
    }
}

#[cfg(test)]
mod tests {
    use super::Decision::{Stay, Stranded, Switch};
    use super::*;
    use crate::ordering::chain::Boundary;
    use crate::ordering::segment::Segment;

    /// `PREFERRED,ACCEPTED`, perhaps followed by `silent`, `retry`, or `old` for an earlier segment.
    fn report(member: &str) -> OrderingReport {
        let mut names =
            member.split(' ').take(1).flat_map(|all| all.split(',')).map(OrderingId::named);
        let support =
            Support { preferred: names.next().expect("a name"), accepted: names.collect() };
        let segment = if member.contains("old") { 21 } else { 31 };
        OrderingReport { segment, support, is_retrying: member.contains("retry"), failure: None }
    }

    #[test]
    fn the_next_ordering_follows_from_the_reports() {
        // The algorithm `a` orders the log, and `x` is abandoned. The first member decides.
        let mut chain = Chain::default();
        chain.apply(Boundary::Seal(OrderingId::named("x")), 10);
        chain.apply(Boundary::ForcedSeal(Cause::Stall), 20);
        chain.apply(Boundary::Seal(OrderingId::named("a")), 30);

        for (members, decision, switch) in [
            (["a", "a", "a"], Stay, None),
            (["b,a", "b,a", "a"], Stay, None),
            (["b,a", "b,a", "b,a"], Switch, Some("b")),
            (["b,a", "b,a", "b,a starting"], Switch, None),
            (["b,a", "b,a", "b,a silent"], Stay, None),
            (["a", "a", "b"], Stay, Some("slots")),
            (["a", "a", "b silent"], Stay, None),
            (["x,a", "x,a", "x,a"], Stay, None),
            (["x,a retry", "x,a", "x,a"], Switch, Some("x")),
            (["x,a", "x,a retry", "x,a"], Switch, Some("x")),
            (["x,a", "x,a retry old", "x,a"], Stay, None),
            (["b", "a", "a"], Stay, None),
            (["b", "a", "b silent"], Stranded, None),
            (["b", "a", "b silent old"], Stay, None),
            (["b starting", "a", "b silent"], Stay, None),
        ] {
            let reports = members.map(report);
            let OrderingReport { support, is_retrying, .. } = reports[0].clone();
            let mut choice = Choice { support, is_retrying, ..Choice::default() };
            let others = [1, 2].map(|process| Peer {
                process,
                report: Some(&reports[process]),
                is_answering: !members[process].contains("silent"),
            });
            let is_whole = !members.concat().contains("starting");

            let facts = Facts {
                chain: &chain,
                others: &others,
                is_whole,
                is_current: is_whole,
                failure: None,
            };
            assert_eq!(choice.review(&facts), decision, "{members:?}");
            assert_eq!(choice.switch().map(OrderingId::name), switch, "{members:?}");
        }
    }

    #[test]
    fn a_failure_counts_until_another_ordering_takes_over() {
        // The segment from which another member reports a failure, or `None` for an own failure.
        for (reported, is_whole, counts) in [
            (None, true, true),
            (Some(41), true, true),
            (Some(31), true, true),
            (Some(11), true, false),
            (Some(51), true, false),
            (Some(41), false, false),
        ] {
            let mut chain = Chain::default();
            for (name, slot) in [("a", 10), ("slots", 20), ("a", 30), ("a", 40)] {
                chain.apply(Boundary::Seal(OrderingId::named(name)), slot);
            }

            let failure = Some(Cause::Halt);
            let theirs = reported.map(|segment| OrderingReport { segment, failure, ..report("a") });
            let mut choice = Choice::default();
            choice.review(&Facts {
                chain: &chain,
                others: &[Peer { process: 1, report: theirs.as_ref(), is_answering: true }],
                is_whole,
                is_current: true,
                failure: failure.filter(|_| reported.is_none()),
            });

            chain.apply(Boundary::ChangeOfMembers, 50);
            assert_eq!(choice.failure(&chain).is_some(), counts, "{reported:?}");

            chain.restore(Segment { first: 91, ..chain.segment().clone() }, Default::default());
            assert_eq!(choice.failure(&chain), None, "{reported:?} after a snapshot");
        }
    }
}
