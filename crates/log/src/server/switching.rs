//! Chooses the ordering from what the members report in their heartbeats.
//!
//! | if | the next seal names |
//! |---|---|
//! | all members vote, and prefer one ordering | that one; if it is abandoned, only when an operator asks |
//! | a member lacks the current algorithm | the slots, which every program has |
//! | neither | the current ordering |
//!
//! So a rolling restart takes a cluster from one algorithm through the slots to another, and no
//! program has to link both.

use super::catch_up::SETTLED;
use super::{Protocol, Server};
use crate::error::ReplicaError;
use crate::machine::StateMachine;
use crate::ordering::segment::{OrderingId, Support};
use crate::progress::Progress;
use heardof_core::Pid;

impl<S: StateMachine, F: Protocol> Server<S, F> {
    /// Returns whether a switch to the preferred ordering is about to happen.
    pub(super) fn choose_ordering(&mut self, replicas: &[Progress], has_majority: bool) -> bool {
        let n = self.replica.place().1;
        let mut voters: Vec<Pid> = Pid::all(n).filter(|q| replicas[q.index()].votes()).collect();
        if !has_majority {
            voters.clear();
        }

        let current = &self.replica.segment().ordering;
        let preferred = &self.replica.support().preferred;
        let is_allowed =
            self.replica.abandoned().cause_of(preferred).is_none() || self.is_retry_requested();
        let is_wanted = preferred != current && is_allowed && self.dissenter().is_none();
        let switch = if is_wanted && voters.len() == n && self.replica.charter().is_some() {
            Some(preferred.clone())
        } else {
            let is_lacking = self.supports().flatten().any(|theirs| !theirs.includes(current));
            is_lacking.then_some(OrderingId::Slots)
        };
        self.replica.propose_switch(switch);
        self.replica.set_voters(voters);

        if self.is_stranded() {
            self.replica
                .fail(ReplicaError::UnknownOrdering(self.replica.segment().ordering.clone()));
        }
        is_wanted
    }

    /// A member that is silent, or prefers another ordering than this one.
    pub(super) fn dissenter(&self) -> Option<usize> {
        let preferred = &self.replica.support().preferred;
        let agrees = |theirs: Option<&Support>| theirs.is_some_and(|of| of.preferred == *preferred);
        self.peers
            .others()
            .zip(self.supports())
            .find(|(_, theirs)| !agrees(*theirs))
            .map(|(who, _)| who)
    }

    /// A request counts only in its segment, because the algorithm may have failed again since.
    fn is_retry_requested(&self) -> bool {
        let first = self.replica.segment().first;
        let mut reports = self.peers.others().filter_map(|who| self.table.orderings_of(who));
        self.replica.is_retrying()
            || reports.any(|theirs| theirs.is_retrying && theirs.segment == first)
    }

    /// What each other member supports, if it answers.
    fn supports(&self) -> impl Iterator<Item = Option<&Support>> {
        self.peers.others().map(|who| {
            let report =
                self.table.orderings_of(who).filter(|_| self.table.is_answering(who, self.now));
            report.map(|report| &report.support)
        })
    }

    /// Whether so many members lack the algorithm that the others cannot commit a seal.
    fn is_stranded(&self) -> bool {
        let Server { replica, table, .. } = self;
        if replica.supports_segment() || replica.is_learner() || !replica.knows_epoch() {
            return false;
        }

        // The last report of a silent member counts, because it may have stopped for this reason.
        let segment = replica.segment();
        let reports = self.peers.others().filter_map(|who| table.orderings_of(who));
        let lacking = reports.filter(|theirs| {
            theirs.segment == segment.first && !theirs.support.includes(&segment.ordering)
        });
        self.now > SETTLED
            && self.table.furthest(self.now) <= Some(replica.applied())
            && 2 * (1 + lacking.count()) >= replica.place().1
    }
}
