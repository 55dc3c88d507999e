//! Gives the cluster its [identity](crate::cluster), and checks that of every other replica.
//!
//! | what | is checked by |
//! |---|---|
//! | a connection at the client address | the credentials in its heartbeats. Other messages of a foreign replica are ignored |
//! | a frame with votes | its cluster name, which contains the identity |
//! | this replica's own data | the members: it stops if a majority of them has another identity |
//! | the identity that a new replica adopts | its configuration: see [`recognition`] |
//! | the process that uses the name of a member | the answers at its known address: see [`rivals`] and [`acceptance`] |
//! | the directory of a member | the [holders](crate::cluster::holders) and the [witnesses](crate::cluster::witness) |
//! | the slots of another replica | the hash of its log: see [`history`] |

mod acceptance;
mod history;
mod recognition;
mod rivals;

pub(super) use acceptance::{Acceptance, Verdict};
pub(super) use history::Histories;
pub(super) use recognition::Route;
pub(super) use rivals::Rivals;

use super::clients::connections::Connection;
use super::{Protocol, Server};
use crate::batch::Batch;
use crate::cluster::holders::Tenure;
use crate::cluster::members::ClusterNames;
use crate::cluster::witness::{Confirmation, Finding};
use crate::cluster::{Charter, ClusterId, Credentials, Mismatch};
use crate::error::ReplicaError;
use crate::events::Event;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::message::Message;
use crate::obstacle::Obstacle;
use crate::platform::network::Network;
use crate::progress::{Heartbeat, Role};
use heardof_algorithms_log::SlotVoting;
use heardof_core::value::digest_bytes;
use heardof_net::ClientId;
use heardof_node::lineage::{SILENT, is_majority};
use heardof_node::{Node, wire};
use std::collections::BTreeMap;
use std::net::SocketAddr;

/// How long frames without the identity are accepted after this replica has stopped sending such
/// frames, in nanoseconds.
const RENAMING_PERIOD: u64 = 1_000_000_000;
/// How long a replica that has found a conflict stays to tell the others, and how often it does so;
/// in nanoseconds.
const CONFLICT_PERIOD: u64 = 500_000_000;
const REPEAT_CONFLICT: u64 = 50_000_000;
/// How many foreign replicas are remembered.
const MAX_FOREIGN: usize = 64;

pub(super) struct Identity {
    /// What this replica has last told the others.
    pub(super) own: Credentials,
    naming: Naming,
    /// The digests of the cluster names that the node accepts.
    names: Vec<u64>,
    /// The foreign replicas that were reported, each with its cluster if that lists all members of
    /// this one.
    foreign: BTreeMap<SocketAddr, Option<ClusterId>>,
    /// The slot before which another replica has a different log, and until when this one reports
    /// that.
    conflict: Option<(u64, u64)>,
    /// The last member whose cluster was not adopted for lack of a majority, and when that was.
    remnant: Option<(String, u64)>,
}

/// Which cluster name the frames of the node have. A running cluster changes it in steps, so that
/// no frame is dropped.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Naming {
    /// The server has not started.
    Unset,
    WithoutIdentity,
    /// It accepts both names, and sends the old one until the replicas that answer know the
    /// charter.
    Accepting,
    /// It sends the new name, and accepts the old one until this time.
    Sending {
        until: u64,
    },
    WithIdentity,
}

impl Identity {
    pub(super) fn new(own: Credentials) -> Identity {
        Identity {
            own,
            naming: Naming::Unset,
            names: vec![],
            foreign: BTreeMap::new(),
            conflict: None,
            remnant: None,
        }
    }

    /// A member that belongs to a cluster without a majority, while this replica has no cluster.
    pub(super) fn remnant(&self, now: u64) -> Option<&str> {
        let (name, _) = self.remnant.as_ref().filter(|(_, at)| now < at + SILENT)?;
        self.own.charter().is_none().then_some(name)
    }

    /// Whether a frame is meant for the slots of this cluster, once that has its identity.
    pub(super) fn is_named_in(&self, frame: &[u8]) -> bool {
        wire::names(frame).is_some_and(|(_, cluster, _)| self.names.contains(&cluster))
    }

    /// Whether the cluster had no identity at the start of this turn.
    pub(super) fn is_nameless(&self) -> bool {
        self.naming == Naming::WithoutIdentity
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Whether the messages of a replica with these credentials count.
    #[inline]
    pub(super) fn admits(&self, theirs: &Credentials) -> bool {
        let announced = &self.identity.own;
        // The charter of a recognised cluster is adopted with its heartbeat.
        if let (None, Some(charter)) = (self.replica.charter(), theirs.charter()) {
            return self.has_founded(charter);
        }

        // A charter may have been adopted in this turn, and not be announced yet.
        let is_current = announced.charter().is_some() == self.replica.charter().is_some();
        if is_current {
            announced.admit(theirs).is_ok()
        } else {
            self.replica.credentials().admit(theirs).is_ok()
        }
    }

    /// Tells all connected replicas of new credentials, before any other message that depends on
    /// them.
    #[inline]
    pub(super) fn announce_credentials(&mut self, clients: &mut impl Network) {
        let is_current = match &self.identity.own {
            Credentials::Founded(founders) => {
                self.replica.charter().is_none()
                    && founders.0.len() == self.replica.incarnations().0.len()
            }
            _ => true,
        };
        if is_current {
            return;
        }
        self.identity.own = self.replica.credentials();
        self.replica
            .charter()
            .inspect(|charter| self.events.emit(&Event::info("cluster").with("id", charter.id)));
        self.update_health();
        for to in self.peers.others() {
            self.peers.list[to].link.inspect(|link| self.send_heartbeat(to, *link, clients));
        }
        let answer = Message::Heartbeat(self.heartbeat(None).into()).to_bytes();
        self.connections
            .all
            .iter()
            .filter(|(_, connection)| connection.is_from_replica())
            .for_each(|(caller, _)| clients.send(*caller, &answer));
    }

    /// Proposes a charter if this replica leads a cluster without one, and all members answer.
    pub(super) fn propose_charter(&mut self) {
        let is_founder = |who: usize| matches!(&self.peers.list[who].credentials, Some(theirs @ Credentials::Founded(_)) if self.admits(theirs));
        if self.replica.charter().is_none()
            && self.replica.is_member()
            && self.replica.leader() == self.me
            && self.peers.others().all(is_founder)
        {
            let id = ClusterId::random(&*self.env.system);
            let mut founders = self.replica.founders();
            // An empty list excludes no replica, and has to stay empty.
            if !founders.0.is_empty() {
                founders.0.push(self.configuration_digest());
            }
            self.replica.membership.propose_charter(Charter { id, founders });
        }
    }

    /// Checks the heartbeat of another replica against the cluster and the log of this one. Returns
    /// whether the rest of it counts.
    pub(super) fn check_heartbeat(&mut self, beat: &Heartbeat, route: Route) -> bool {
        if let Err(mismatch) = self.replica.credentials().admit(&beat.credentials) {
            self.refuse(beat, mismatch);
            return false;
        }

        // A learner may be left over from an earlier cluster, and must not decide anything about a
        // member.
        if beat.sender().is_none_or(|(_, progress)| progress.role == Role::Learner) {
            return self.admits(&beat.credentials);
        }
        if let (None, Some(charter)) = (self.replica.charter(), beat.credentials.charter()) {
            if !self.recognises(charter, beat, route) {
                self.refuse(beat, Mismatch::Members(charter.id));
                return false;
            }
            if self.is_remnant(charter, beat) {
                self.identity.remnant = beat.sender().map(|(_, sender)| (sender.name(), self.now));
                return false;
            }
            self.replica.adopt_charter(charter.clone());
        }

        let differs = |(slot, theirs): &&(u64, _)| {
            self.replica.history_before(*slot).is_some_and(|own| own != *theirs)
        };
        let conflict = beat.histories.iter().find(differs).map(|(slot, _)| *slot).or(beat.conflict);
        if let Some(slot) = conflict.filter(|_| !injected(Bug::ConflictIgnored)) {
            self.stop_for_conflict(slot);
        }

        // A replica without the identity may still belong to another cluster.
        beat.credentials.charter().is_none()
            || self.check_own_directory(beat) && self.check_directory_of(beat)
    }

    pub(super) fn confirmation(&self) -> Option<Confirmation> {
        let life = self.replica.membership.standing().life?;
        let disk = self.disk.as_ref().filter(|_| !injected(Bug::OlderCopyVotes))?;
        Some(disk.confirmation(life))
    }

    /// Returns false if a member's heartbeat shows that this directory must not go on voting.
    fn check_own_directory(&mut self, beat: &Heartbeat) -> bool {
        if self.replica.is_learner() || self.replica.has_failed() {
            return true;
        }

        let own = self.members.list[self.me.index()].peer;
        if self.disk.is_none() && beat.witness.has_directory_of(own) {
            self.replica.fail(ReplicaError::StorageDropped);
            return false;
        }

        // In an earlier epoch the name may be that of a removed member.
        let holder = beat.holders.named(own);
        let holder = holder.filter(|_| beat.epoch.number >= self.members.epoch);
        let tenure =
            holder.map(|holder| holder.tenure_of(self.replica.life(), self.replica.votes_from()));
        if tenure == Some(Tenure::Superseded) {
            self.replica.fail(ReplicaError::Superseded);
            return false;
        }

        if self.confirmation().is_some_and(|own| beat.witness.contradicts(&own)) {
            let why = "this data directory has less than its replica had confirmed: it is an older \
                       copy, or its disk has dropped writes. It votes again when the others have \
                       admitted it as a new one";
            self.events.emit(&Event::warn("older_copy").with("why", why));
            self.give_up_vote();
        }
        self.changes.redirect.is_none()
    }

    /// Makes this directory a new one, which has to claim the vote of its member.
    pub(super) fn give_up_vote(&mut self) {
        self.replica.membership.set_life(self.env.system.random());
        self.replica.forget_place();
        self.acceptance.note_older_copy();
        // The instances that it has entered end with this server.
        self.changes.redirect = Some(self.members.clone());
    }

    /// Returns false if the sender has less than it had confirmed. The next heartbeat tells it so.
    fn check_directory_of(&mut self, beat: &Heartbeat) -> bool {
        let Some(((sender, progress), confirmation)) = beat.sender().zip(beat.directory) else {
            return true;
        };

        let votes = progress.role != Role::Starting;
        let finding =
            self.replica.membership.hear_confirmation(sender.identity, confirmation, votes);
        if finding != Finding::Continued
            && let Some(who) = self.members.place(sender.identity)
        {
            self.histories.drop_frames_of(who);
        }
        finding != Finding::Outdated
    }

    /// Warns if a member reaches another process under the name of this one, and stops a copy.
    pub(super) fn review_acceptance(&mut self) {
        let doubts = self.table.doubts(self.now).map(|(_, doubt)| doubt);
        if !self.acceptance.review(doubts, self.replica.place().1) {
            return;
        }

        let name = self.name(self.me.index());
        let event = Event::warn("duplicate_name").with("replica", name);
        match self.acceptance.verdict() {
            Verdict::Duplicate => self.events.emit(&event.with("why", self.duplicate_name())),
            Verdict::Copy => {
                self.events.emit(&event.with("why", ReplicaError::Copied));
                self.replica.fail(ReplicaError::Copied);
            }
            Verdict::Accepted | Verdict::Pending => {}
        }
    }

    pub(super) fn duplicate_name(&self) -> Obstacle {
        Obstacle::DuplicateName(
            self.table.doubts(self.now).map(|(who, _)| self.name(who)).collect(),
        )
    }

    /// Two logs differ before this slot.
    pub(super) fn stop_for_conflict(&mut self, slot: u64) {
        self.events.emit(&Event::warn("conflict").with("slot", slot));
        self.replica.fail(ReplicaError::Conflict { slot });
        self.identity.conflict = Some((slot, self.now + CONFLICT_PERIOD));
    }

    pub(super) fn is_reporting_conflict(&self) -> bool {
        self.identity.conflict.is_some_and(|(_, until)| self.now < until)
    }

    /// Tells the others, so that they stop too. A replica that is behind cannot compare the hash.
    pub(super) fn report_conflict(&mut self, clients: &mut impl Network) {
        let Some((slot, _)) = self.identity.conflict.filter(|_| self.now >= self.peers.ask_at)
        else {
            return;
        };
        self.peers.ask_at = self.now + REPEAT_CONFLICT;
        let beat = Heartbeat { conflict: Some(slot), ..self.heartbeat(Some(slot)) };
        self.ask(self.peers.others(), clients, &Message::Heartbeat(beat.into()));
    }

    #[cold]
    pub(super) fn refuse(&mut self, beat: &Heartbeat, mismatch: Mismatch) {
        let Some((sender, progress)) = beat.sender() else { return };
        let theirs = recognition::members_of(beat);
        let is_listed = |identity| theirs.iter().any(|replica| replica.identity == identity);
        let has_grown = theirs.len() > self.members.list.len() && beat.epoch.number > 0;
        let is_part = has_grown
            && !matches!(mismatch, Mismatch::Members(_))
            && is_listed(self.members.list[self.me.index()].peer)
            && self.peers.others().all(|who| self.is_among(who, theirs));
        // A restored cluster was created on purpose, perhaps under a name that the old members
        // still list.
        let is_restored = self.replica.credentials().restored_at().is_some();
        let claim = beat
            .credentials
            .charter()
            .map(|charter| charter.id)
            .filter(|_| is_part && is_listed(sender.identity) && !is_restored);
        let foreign = &mut self.identity.foreign;
        if (foreign.len() < MAX_FOREIGN || foreign.contains_key(&sender.identity))
            && foreign.insert(sender.identity, claim).is_none()
        {
            let mut event =
                Event::warn("other_cluster").with("replica", progress.name()).with("why", mismatch);
            if is_restored && beat.credentials.restored_at().is_some() {
                let next = "each restore or recovery creates a cluster of its own; keep one, and \
                            start the other members with empty data directories";
                event = event.with("next", next);
            }
            self.events.emit(&event);
        }
        // This replica has lost its data while those were out of reach, and has taken its start for
        // the first one.
        if let Some(cluster) = claim.filter(|_| {
            2 * foreign.values().filter(|other| **other == claim).count() >= theirs.len()
        }) {
            self.replica.fail(ReplicaError::SplitFrom(cluster));
        }
    }

    /// Warns once of a replica whose release cannot read the final formats.
    pub(super) fn report_outdated(&mut self, identity: SocketAddr, name: &str) {
        let foreign = &mut self.identity.foreign;
        if foreign.len() < MAX_FOREIGN && !foreign.contains_key(&identity) {
            foreign.insert(identity, None);
            let why = "it runs an earlier release, but this cluster is upgraded; upgrade it";
            self.events.emit(&Event::warn("other_cluster").with("replica", name).with("why", why));
        }
    }

    /// Stops this replica if most members belong to another cluster. A cluster from before its
    /// restore or recovery does not count.
    pub(super) fn check_own_cluster(&mut self) {
        let own = self.replica.credentials();
        let others = self.peers.list.iter().filter_map(|peer| peer.credentials.as_ref());
        let foreign: Vec<Mismatch> = others
            .filter(|theirs| theirs.restored_at() >= own.restored_at())
            .filter_map(|theirs| own.admit(theirs).err())
            .collect();
        if is_majority(foreign.len(), self.replica.place().1) {
            self.replica.fail(ReplicaError::OtherCluster(foreign[0]));
        }
    }

    /// The credentials that the replica at the other end of a connection has shown.
    pub(super) fn credentials_at(&self, connection: ClientId) -> Option<&Credentials> {
        match self.connections.all.get(&connection)? {
            Connection::Caller { credentials, .. } => credentials.as_deref(),
            _ => self.peers.list[self.peers.at(connection)?].credentials.as_ref(),
        }
    }

    #[inline]
    pub(super) fn update_cluster_name(&mut self, node: &mut Node<SlotVoting<Batch>>) {
        if self.identity.naming != Naming::WithIdentity {
            self.rename_cluster(node);
        }
    }

    fn rename_cluster(&mut self, node: &mut Node<SlotVoting<Batch>>) {
        let Some(charter) = self.replica.charter() else {
            return self.identity.naming = Naming::WithoutIdentity;
        };
        let is_unaware = |who: usize| {
            self.table.is_answering(who, self.now)
                && self.peers.list[who]
                    .credentials
                    .as_ref()
                    .is_some_and(|theirs| theirs.charter().is_none())
        };
        let before = self.identity.naming;
        let naming = match before {
            Naming::WithoutIdentity | Naming::Accepting if self.peers.others().any(is_unaware) => {
                Naming::Accepting
            }
            Naming::WithoutIdentity | Naming::Accepting => {
                Naming::Sending { until: self.now + RENAMING_PERIOD }
            }
            Naming::Sending { until } if self.now < until => before,
            _ => Naming::WithIdentity,
        };
        if naming == before {
            return;
        }
        self.identity.naming = naming;
        let names = ClusterNames::new(self.members.epoch, charter.id);
        let old = names.without_identity;
        let new = if injected(Bug::IdentityUnchecked) { old.clone() } else { names.of_slots };
        let (name, alias) = match naming {
            Naming::Accepting => (&*old, Some(&*new)),
            Naming::Sending { .. } => (&*new, Some(&*old)),
            _ => (&*new, None),
        };
        node.set_cluster(name, alias);
        let names = alias.into_iter().chain([name]);
        self.identity.names = names.map(|name| digest_bytes(name.as_bytes())).collect();

        // The protocol learns the identity from the health.
        self.update_health();
    }
}
