//! Whether a cluster is the one that a replica without an identity belongs to.
//!
//! A call is no evidence: a cluster keeps calling the address of a dead member, which a new cluster
//! may have taken over. Neither are names, for many clusters have the members `a`, `b` and `c`. So
//! the replica compares its own members, with their addresses, to those of the cluster.
//!
//! ```text
//!   configured   the cluster has   began with
//!   0 1 2        0 1 2 3           0 1 2        recognised
//!   0 1 2        2 3 4             0 1 2        recognised: the configuration is outdated
//!   3 4 2        0 1 2             0 1 2        a neighbour
//! ```

use crate::cluster::Charter;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::progress::{Heartbeat, Progress};
use crate::server::{Protocol, Server};
use heardof_core::value::digest_bytes;
use heardof_node::lineage::is_majority;

/// How a heartbeat has reached this replica.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::server) enum Route {
    /// On a connection that it has opened to one of its members.
    Answer,
    /// From a caller, which may have named this replica as the receiver.
    Call { is_addressed: bool },
}

/// The members that a heartbeat lists, without the learners.
pub(super) fn members_of(beat: &Heartbeat) -> &[Progress] {
    &beat.replicas[..beat.epoch.members.min(beat.replicas.len())]
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Whether this replica may adopt the charter in the heartbeat of a member.
    pub(super) fn recognises(&self, charter: &Charter, beat: &Heartbeat, route: Route) -> bool {
        if self.has_founded(charter) {
            return true;
        }
        if route == (Route::Call { is_addressed: false }) {
            return false;
        }
        // A learner has its members from the cluster that it was told to contact.
        if self.replica.is_learner() || injected(Bug::NeighbourAdopted) {
            return true;
        }

        let theirs = members_of(beat);
        let n = self.members.list.len();
        let is_first_epoch = self.members.epoch == 0 && beat.epoch.number == 0;
        if is_first_epoch && theirs.len() != n {
            return false;
        }
        if charter.founders.0.contains(&self.configuration_digest()) {
            return true;
        }
        if route != Route::Answer {
            return self.peers.others().all(|who| self.is_among(who, theirs));
        }

        // The cluster has shrunk to some of these members, so this replica has to learn that it is
        // none.
        let has_shrunk = (0..n).filter(|who| self.is_among(*who, theirs)).count() == theirs.len();
        // Behind proxies no two lists agree. A replica without votes needs the answers of half of
        // its members anyway.
        let shown = self.peers.list.iter().filter_map(|peer| peer.credentials.as_ref()?.charter());
        let witnesses = shown.filter(|shown| shown.id == charter.id).count();
        let is_witnessed = 2 * witnesses >= n && (is_first_epoch || witnesses > 1);
        self.is_among(self.me.index(), theirs) || has_shrunk || is_witnessed
    }

    /// Whether the sender may be left over from a cluster that the operator has given up. That can
    /// admit no replica, so waiting costs nothing. Nor can this replica found another cluster
    /// meanwhile: that needs the consent of the sender, which is one of its members.
    pub(super) fn is_remnant(&self, charter: &Charter, beat: &Heartbeat) -> bool {
        let theirs = members_of(beat);
        let voters = theirs.iter().filter(|member| member.votes()).count();

        beat.from.is_some_and(|sender| self.members.place(sender.identity).is_some())
            && !is_majority(voters, theirs.len())
            && !self.has_founded(charter)
            && self.is_unaffiliated()
    }

    /// Whether this replica has begun the log that has this charter.
    pub(super) fn has_founded(&self, charter: &Charter) -> bool {
        charter.founders.0.contains(&self.replica.life())
            || charter.founders.overlap(&self.replica.founders())
    }

    /// Whether a member of this replica is among these, and not only another one of its name.
    pub(super) fn is_among(&self, who: usize, theirs: &[Progress]) -> bool {
        let member = &self.members.list[who];
        let Some(listed) = theirs.iter().find(|listed| listed.identity == member.peer) else {
            return false;
        };
        match (self.peers.directory.locate(member), &listed.location) {
            (Some(own), Some(other)) => own.peers == other.peers || own.clients == other.clients,
            _ => true,
        }
    }

    /// A digest of the names and addresses of the members.
    pub(super) fn configuration_digest(&self) -> u64 {
        let locations =
            self.members.list.iter().filter_map(|member| self.peers.directory.locate(member));
        let lines: Vec<String> = locations.map(|location| location.to_string()).collect();
        digest_bytes(lines.join("\n").as_bytes())
    }

    /// Whether nothing shows yet that the replicas at the configured addresses are of one cluster
    /// with this one.
    pub(in crate::server) fn is_unaffiliated(&self) -> bool {
        let replica = &self.replica;
        !replica.knows_place() && replica.charter().is_none() && !replica.is_learner()
    }
}
