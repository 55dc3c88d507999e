//! How a member that shuts down leaves the rounds of an algorithm. The log does not know the roles of
//! that algorithm, so it starts the algorithm anew without this member.
//!
//! ```text
//!   announces the role `closing` ──► proposes a seal ──► waits until the others have it ──► exits
//! ```
//!
//! The others suspect a member that does not vote from the first round of a segment, so no round
//! waits for it. For the log, not to start the next segment is a crash just after the seal.

use super::{Protocol, Server};
use crate::machine::StateMachine;
use heardof_core::Pid;
use heardof_node::lineage::is_majority;

#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Handover {
    #[default]
    NotBegun,
    /// The others are to learn that this member is closing.
    Announcing,
    /// The segment with this first slot is the last one in which this member takes part.
    Sealing { segment: u64 },
    /// The others cannot continue without this member.
    Abandoned,
}

impl<S: StateMachine, F: Protocol> Server<S, F> {
    /// Whether this member reports that it no longer votes.
    pub(super) fn is_handing_over(&self) -> bool {
        matches!(self.handover, Handover::Announcing | Handover::Sealing { .. })
    }

    /// Whether this member leaves the current segment to the others.
    #[inline]
    pub(super) fn has_left_rounds(&self) -> bool {
        let Handover::Sealing { segment } = self.handover else { return false };
        self.replica.has_algorithm() && segment < self.replica.segment().first
    }

    /// Takes the next step of a replica that shuts down. Returns whether it has to stay for more.
    pub(super) fn hand_over_segment(&mut self) -> bool {
        let current = self.replica.segment().first;
        let is_possible =
            self.replica.has_algorithm() && self.replica.is_member() && self.have_others(|_| true);

        match self.handover {
            Handover::NotBegun => {
                // Open requests come first, because they need the rounds.
                if !is_possible || !self.health.is_ready || self.replica.open() > 0 {
                    return false;
                }
                self.handover = Handover::Announcing;
                self.push_heartbeat();
            }
            _ if !is_possible => {
                self.handover = Handover::Abandoned;
                return false;
            }
            Handover::Abandoned => return false,
            Handover::Announcing => {
                if self.have_others(|who| !self.table.counts_own_vote(who)) {
                    self.handover = Handover::Sealing { segment: current };
                    self.replica.demand_seal();
                }
            }
            Handover::Sealing { segment } if segment == current => return true,
            Handover::Sealing { segment } => {
                // The others may have to fetch the seal from this member.
                let has_seal = |voter: &Pid| {
                    let report = self.table.orderings_of(voter.index());
                    *voter == self.me || report.is_some_and(|theirs| theirs.segment > segment)
                };
                if self.replica.voters().iter().all(has_seal) {
                    return false;
                }
            }
        }
        self.heartbeats.hurry();
        true
    }

    /// Whether the other voters with this property are a majority of the members.
    fn have_others(&self, has_property: impl Fn(usize) -> bool) -> bool {
        let others = self.replica.voters().iter().filter(|voter| **voter != self.me);
        let count = others.filter(|voter| has_property(voter.index())).count();
        is_majority(count, self.replica.place().1)
    }
}
