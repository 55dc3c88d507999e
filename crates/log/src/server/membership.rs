//! Which replicas there are: requests to change that (see [`crate::admin`]), and how a replica
//! leaves an epoch that has ended.

use super::catch_up::SETTLED;
use super::{Protocol, Server};
use crate::cluster::members::{CHANGE_TIMEOUT, ChangeReply, Member, Members};
use crate::error::ReplicaError;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::message::Message;
use crate::platform::network::Network;
use crate::progress::{Heartbeat, Progress, Role};
use crate::replica::Replica;
use heardof_core::Pid;
use heardof_net::ClientId;
use std::fmt;

/// A change that gets no slot for so long after the last request is dropped, in nanoseconds: its
/// caller has given up.
const REQUEST_LIFETIME: u64 = 1_000_000_000;

/// The changes of members that concern this server.
pub(super) struct Changes {
    /// This replica was removed before it started, and only waits until the members know that.
    pub(super) is_retired: bool,
    /// The members with which this replica is to [begin anew](super::Ending::Redirected).
    pub(super) redirect: Option<Members>,
    may_redirect: bool,
    /// A member has reported the epoch after the next, so most members have begun the next.
    is_outrun: bool,
    /// When the change that the leader wants to propose was last requested.
    requested_at: u64,
}

impl Changes {
    pub(super) fn new<S: InnerMachine>(replica: &Replica<S>, has_disk: bool) -> Changes {
        let is_joiner = replica.membership.ticket().is_some_and(|ticket| ticket.admitted.is_none());
        let may_redirect = is_joiner || !replica.is_learner();
        Changes {
            is_retired: has_disk && !may_redirect,
            redirect: None,
            may_redirect,
            is_outrun: false,
            requested_at: 0,
        }
    }
}

/// The protocol in the last words of a request to add a member; 0 if they have none.
fn protocol_in(words: &[&str]) -> u32 {
    words.iter().find_map(|word| word.strip_prefix("protocol=")?.parse().ok()).unwrap_or(0)
}

/// Why a change is refused.
enum Refusal {
    NoDisks,
    Malformed(String),
    Outdated,
    WasRemoved,
    Impossible(String),
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Refusal::NoDisks => {
                f.write_str("replicas without disks cannot change: they would forget who they are")
            }
            Refusal::Malformed(request) => {
                write!(f, "{request}: expected `add PEER CLIENTS LIFE` or `remove PEER`")
            }
            Refusal::Outdated => {
                f.write_str("the new replica runs an earlier release than this cluster: upgrade it")
            }
            Refusal::WasRemoved => ReplicaError::Removed.fmt(f),
            Refusal::Impossible(why) => f.write_str(why),
        }
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    pub(super) fn answer_members(&mut self, to: ClientId) {
        // A removed replica exits on this answer, so the change has to survive a crash here.
        if self.credentials_at(to).is_none() || self.has_durable_state() {
            self.connections.send(to, &Message::Members(self.replica.members().clone()));
        }
    }

    pub(super) fn has_durable_state(&self) -> bool {
        self.disk.as_ref().is_none_or(|disk| disk.durable_slots(&self.replica).is_some())
    }

    /// The member that proposes a change. Under an algorithm any can, so one that is not ready, as
    /// with a full disk, leaves it to the next.
    pub(super) fn proposer_of_changes(&self) -> Pid {
        let mut voters = self.replica.membership.voters().iter().copied();
        let ready =
            voters.find(|who| self.replica.has_algorithm() && self.is_ready_at(who.index()));
        ready.unwrap_or_else(|| self.replica.leader())
    }

    fn is_ready_at(&self, who: usize) -> bool {
        if who == self.me.index() { self.health.is_ready } else { !self.table.is_unready(who) }
    }

    pub(super) fn change_members(&mut self, request: &str) -> ChangeReply {
        let leader = self.proposer_of_changes();
        if leader != self.me {
            self.replica.demand_progress();
            let address = self
                .peers
                .list
                .get(leader.index())
                .and_then(|peer| peer.endpoints.clients.address());
            return address.map_or(ChangeReply::Wait, ChangeReply::Redirect);
        }
        if !self.replica.is_member() && !self.replica.has_left_epoch() {
            return ChangeReply::Wait;
        }
        match self.requested_members(request) {
            Err(refusal) => ChangeReply::Refused(refusal.to_string()),
            Ok(None) => ChangeReply::Done(self.replica.members().clone()),
            Ok(Some(next)) if let Some(why) = self.ordering_excludes(&next) => {
                let name = self.replica.segment().ordering.name();
                let advice = "to pass through that size, switch to the slots first";
                ChangeReply::Refused(format!("{name}: {why}; {advice}"))
            }
            Ok(Some(next)) => {
                // Without a majority of the present members the change could be decided long after
                // its caller has given up. Without one of the next members these could decide
                // nothing, not even the slots after which a restarted replica votes again.
                if self.has_majority_of(&self.members) && self.has_majority_of(&next) {
                    let present = self.replica.members();
                    assert_eq!(next.epoch, present.epoch + 1, "a change names the next epoch");
                    assert_eq!(
                        next.list.len().abs_diff(present.list.len()),
                        1,
                        "one member changes"
                    );
                    self.changes.requested_at = self.now;
                    self.replica.change(next);
                }
                ChangeReply::Wait
            }
        }
    }

    /// Why the current ordering cannot run with these members.
    fn ordering_excludes(&self, members: &Members) -> Option<String> {
        let ordering = &self.replica.segment().ordering;
        match self.orderings.find(ordering) {
            Some(algorithm) => algorithm.check(members.list.len()).err().map(|why| why.to_string()),
            None => ordering.is_algorithm().then(|| "this program lacks it".into()),
        }
    }

    /// The members after a request; `None` if they are as requested already.
    fn requested_members(&self, request: &str) -> Result<Option<Members>, Refusal> {
        let (members, malformed) = (self.replica.members(), || Refusal::Malformed(request.into()));
        match request.split(' ').collect::<Vec<_>>()[..] {
            _ if self.disk.is_none() => Err(Refusal::NoDisks),
            ["add", peer, door, life, ref protocol @ ..] => {
                let parse = || {
                    Some(Member {
                        peer: peer.parse().ok()?,
                        door: door.parse().ok()?,
                        life: life.parse().ok()?,
                    })
                };
                match parse().ok_or_else(malformed)? {
                    member if members.place(member.peer).is_some() => Ok(None),
                    _ if self.excludes(protocol_in(protocol)) => Err(Refusal::Outdated),
                    member if self.replica.membership.removed().contains(&member.life) => {
                        Err(Refusal::WasRemoved)
                    }
                    member => Ok(Some(members.with(member))),
                }
            }
            ["remove", peer] => match peer.parse().map_err(|_| malformed())? {
                peer if members.place(peer).is_none() => Ok(None),
                peer => members.without(peer).map(Some).map_err(Refusal::Impossible),
            },
            _ => Err(malformed()),
        }
    }

    /// Whether a majority of these members answers and may vote. One that is to be added has just
    /// asked for that, so it counts. A removal gives up a copy of the data, so there only those
    /// count that are ready.
    fn has_majority_of(&self, members: &Members) -> bool {
        let progress = self.progress();
        let is_removal =
            members.list.len() < self.members.list.len() && !injected(Bug::RemovalCountsAll);
        let votes = |member: &&Member| match self.members.place(member.peer) {
            Some(who) => progress[who].votes() && (!is_removal || self.is_ready_at(who)),
            None => true,
        };
        2 * members.list.iter().filter(votes).count() > members.list.len()
    }

    pub(super) fn expire_request(&mut self) {
        if self.now > self.changes.requested_at + REQUEST_LIFETIME && self.changes.requested_at > 0
        {
            self.changes.requested_at = 0;
            self.replica.membership.take_change();
        }
    }

    /// Whether this member cannot reach this epoch through those that it knows. After one change,
    /// each majority still has one of them.
    fn is_stranded_before(&self, epoch: u64) -> bool {
        epoch > self.members.epoch + 1
            && self.now > SETTLED
            && self.table.ahead_of(self.replica.applied(), self.now).is_none()
    }

    /// Takes the members from the heartbeat of a later epoch, if this replica is one of them, and
    /// is stranded or does not vote yet. The members that it knows may all be gone, or be itself
    /// alone.
    pub(super) fn follow_redirect(&mut self, beat: &Heartbeat) {
        let is_from_member =
            beat.sender().is_some_and(|(_, progress)| progress.role != Role::Learner);
        let epoch = beat.epoch;
        if epoch.number <= self.members.epoch || !is_from_member {
            return;
        }

        let can_follow_log = self.replica.is_member() && !self.is_stranded_before(epoch.number);
        if can_follow_log || self.replica.has_left_epoch() || !self.changes.may_redirect {
            return;
        }
        let member = |replica: &Progress| {
            let door = replica
                .location
                .as_ref()
                .map_or(replica.identity, |location| location.member(0).door);
            Member { peer: replica.identity, door, life: 0 }
        };
        let members = Members {
            epoch: epoch.number,
            list: beat.replicas.iter().take(epoch.members).map(member).collect(),
        };
        let own = self.members.list[self.me.index()].peer;
        if members.place(own).is_some() {
            let others =
                beat.replicas.iter().take(epoch.members).filter(|replica| replica.identity != own);
            others
                .filter_map(|replica| replica.location.as_ref())
                .for_each(|location| _ = self.peers.directory.learn(location));
            self.store_directory();
            self.changes.redirect = Some(members);
        }
    }

    /// Asks the other replicas whether they have gone on to the next epoch: they answer with the
    /// members that they know.
    pub(super) fn ask_who_has_moved(&mut self, clients: &mut impl Network) {
        self.ask(self.peers.others(), clients, &Message::AskMembers);
    }

    /// A replica has answered with the members that it knows.
    pub(super) fn heard_members(&mut self, who: usize, theirs: &Members) {
        let next_epoch = self.members.epoch + u64::from(!self.changes.is_retired);
        if theirs.epoch >= next_epoch {
            self.peers.list[who].has_moved = true;
        }
        self.changes.is_outrun |= theirs.epoch > self.replica.members().epoch.max(next_epoch);
    }

    /// Whether this server has nothing left to do in its epoch. A removed replica stays until most
    /// of the others have gone on: until then it may be the only one that knows what was decided
    /// last.
    #[inline]
    pub(super) fn may_go(&self) -> bool {
        let Changes { is_retired, redirect, .. } = &self.changes;
        if !self.replica.has_left_epoch() && !is_retired {
            return redirect.is_some();
        }
        let next = self.replica.members();
        let moved = self.peers.list.iter().filter(|peer| peer.has_moved).count();
        let is_dispensable = 2 * moved > next.list.len() || self.changes.is_outrun;
        if *is_retired {
            return is_dispensable
                || self.replica.has_left_epoch()
                || self.now > CHANGE_TIMEOUT.as_nanos() as u64;
        }
        // A replica that has never voted may go on to join, and then needs these members at a restart.
        is_dispensable && (self.replica.knows_place() || self.has_durable_state())
            || self.replica.is_learner()
            || next.place(self.members.list[self.me.index()].peer).is_some()
    }
}
