//! Replicas ask each other five times a second how far they are. From the answers follow readiness, lag and new addresses.
//!
//! The safety of the log depends on no heartbeat. One is sent as a question about the members, which earlier releases answer with some text
//! instead of closing the connection.

use super::messages::{frame, kind};
use super::{Protocol, Server};
use crate::progress::{Callee, Health, Heartbeat, Progress, Role, Sender};
use crate::{Event, Members, StateMachine};
use heardof_net::{ClientId, Clients};
use std::collections::BTreeMap;

/// How often each replica is asked, in nanoseconds.
const EVERY: u64 = 200_000_000;
/// After so long without an answer a replica counts as silent.
const SILENT: u64 = 10 * EVERY;
/// How many learners are listed.
const LEARNERS: usize = 64;

pub(super) struct Heartbeats {
    pub(super) health: Health,
    /// By process id.
    contacts: Vec<Contact>,
    /// The learners that have called, and when they last did.
    learners: BTreeMap<ClientId, (Progress, u64)>,
    ask_at: u64,
}

/// What is known of another replica.
#[derive(Clone, Default)]
struct Contact {
    /// A question is under way, and so many slots were applied here when it was sent.
    asked: Option<u64>,
    /// When it last answered on the connection that there is, and with which role.
    answered: Option<(u64, Role)>,
    report: Option<Sender>,
    /// How many slots it was behind this replica then, and how many ahead.
    behind: u64,
    ahead: u64,
}

impl Contact {
    fn role(&self, now: u64) -> Role {
        self.answered.filter(|(at, _)| now < at + SILENT).map_or(Role::Silent, |(_, role)| role)
    }
}

fn votes(replica: &Progress) -> bool {
    matches!(replica.role, Role::Leader | Role::Follower | Role::Earlier)
}

impl Heartbeats {
    pub(super) fn new(n: usize) -> Heartbeats {
        Heartbeats { health: Health::default(), contacts: vec![Contact::default(); n], learners: BTreeMap::new(), ask_at: 0 }
    }

    pub(super) fn link_is_gone(&mut self, to: usize) {
        (self.contacts[to].asked, self.contacts[to].answered) = (None, None);
    }

    /// The role of this replica has changed, and probably that of others.
    pub(super) fn hurry(&mut self) {
        self.ask_at = 0;
    }
}

impl<S: StateMachine, F: Protocol> Server<S, F> {
    #[inline]
    pub(super) fn send_heartbeats(&mut self, clients: &mut Clients) {
        if self.now >= self.heartbeats.ask_at {
            self.beat(clients);
        }
    }

    #[cold]
    fn beat(&mut self, clients: &mut Clients) {
        self.heartbeats.ask_at = self.now + EVERY;
        self.compare_states();
        self.update_health();
        for to in self.others() {
            if let Some(link) = self.link(to, clients).filter(|_| self.heartbeats.contacts[to].asked.is_none()) {
                self.send_heartbeat(to, link, clients);
            }
        }
    }

    /// Also the first message of each connection, so that a replica answers nothing that is meant for another one.
    pub(super) fn send_heartbeat(&mut self, to: usize, link: ClientId, clients: &mut Clients) {
        self.heartbeats.contacts[to].asked = Some(self.replica.applied());
        let text = Heartbeat { to: Some(self.callee(to)), ..self.heartbeat() }.to_string();
        clients.write(link, |out| frame(out, kind::MEMBERS, &[&[0; 8], text.as_bytes()]));
    }

    fn callee(&self, process: usize) -> Callee {
        Callee { epoch: self.members.epoch, process, identity: self.members.list[process].peer }
    }

    fn heartbeat(&self) -> Heartbeat {
        let (identity, version) = (self.members.list[self.me.index()].peer, self.replica.machine().program_version());
        let from = Sender { identity, applied: self.replica.applied(), version };
        Heartbeat { from: Some(from), to: None, replicas: self.progress(), digests: self.comparison.own() }
    }

    /// Answers a replica or an operator. `None`: it has called the earlier address of another replica.
    pub(super) fn answer_heartbeat(&mut self, from: ClientId, beat: &Heartbeat) -> Option<()> {
        if beat.to.is_some_and(|to| !to.is(&self.callee(self.me.index()))) {
            return None;
        }
        let learners = &mut self.heartbeats.learners;
        if let Some((sender, progress)) = beat.sender().filter(|(_, progress)| progress.role == Role::Learner) {
            learners.retain(|_, (known, _)| known.identity != sender.identity);
            let behind = Some(self.replica.applied().saturating_sub(sender.applied));
            if learners.len() < LEARNERS {
                learners.insert(from, (Progress { behind, ..progress.clone() }, self.now));
            }
        }
        self.learn_locations(beat, None);
        let text = self.heartbeat().to_string();
        self.send(from, kind::MEMBERS, &[&[0; 8], text.as_bytes()]);
        Some(())
    }

    /// A replica that this one has called has answered; one of an earlier release without a heartbeat.
    pub(super) fn heard_heartbeat(&mut self, from: ClientId, beat: Option<Heartbeat>) {
        let Some(who) = self.peers.at(from) else { return };
        let (beat, applied, version) = (beat.unwrap_or_default(), self.replica.applied(), self.replica.machine().program_version());
        let contact = &mut self.heartbeats.contacts[who];
        let asked = contact.asked.take().unwrap_or(applied);
        contact.answered = Some((self.now, beat.sender().map_or(Role::Earlier, |(_, progress)| progress.role)));
        let before = std::mem::replace(&mut contact.report, beat.from);
        if let Some(sender) = beat.from {
            (contact.behind, contact.ahead) = (asked.saturating_sub(sender.applied), sender.applied.saturating_sub(applied));
            if sender.version != version && before.is_none_or(|before| before.version != sender.version) {
                self.events.emit(
                    &Event::warn("other_version").with("replica", self.name(who)).with("version", sender.version).with("own", version),
                );
            }
            self.learn_locations(&beat, Some(who));
            self.comparison.heard(who, if sender.version == version { beat.digests } else { vec![] });
        }
        self.update_health();
    }

    /// Takes the addresses of replicas that the sender reaches and this one does not, and those that `called` reports of itself.
    fn learn_locations(&mut self, beat: &Heartbeat, called: Option<usize>) {
        for location in beat.replicas.iter().filter(|replica| replica.role != Role::Silent).filter_map(|replica| replica.location.as_ref())
        {
            let Some(who) = self.members.place(location.identity()).filter(|who| *who != self.me.index()) else { continue };
            let is_wanted = called == Some(who) || self.heartbeats.contacts[who].role(self.now) == Role::Silent;
            if is_wanted && !location.peers.is_unspecified() && !location.clients.is_unspecified() && self.peers.directory.learn(location) {
                self.peers.list[who].endpoints.set(location);
                self.events.emit(
                    &Event::info("address")
                        .with("replica", location.name())
                        .with("peers", &location.peers)
                        .with("clients", &location.clients),
                );
                if let Err(error) = self.peers.directory.store() {
                    self.events.emit(&Event::warn("address").with("why", error));
                }
                self.heartbeats.hurry();
            }
        }
    }

    fn role(&self) -> Role {
        match self.replica.is_member() {
            true if self.replica.leader() == self.me => Role::Leader,
            true => Role::Follower,
            false if self.replica.is_learner() => Role::Learner,
            false => Role::Starting,
        }
    }

    fn progress(&self) -> Vec<Progress> {
        let Heartbeats { contacts, learners, .. } = &self.heartbeats;
        let own = contacts.iter().filter(|contact| contact.role(self.now) != Role::Silent).map(|contact| contact.ahead).max().unwrap_or(0);
        let members = self.members.list.iter().zip(contacts).enumerate().map(|(who, (member, contact))| {
            let (role, behind) = match contact.role(self.now) {
                _ if who == self.me.index() => (self.role(), Some(own)),
                Role::Silent => {
                    (Role::Silent, contact.report.map(|last| self.replica.applied().saturating_add(own).saturating_sub(last.applied)))
                }
                role => (role, contact.report.map(|_| (own - contact.ahead).saturating_add(contact.behind))),
            };
            Progress { identity: member.peer, location: self.peers.directory.locate(member), role, behind }
        });
        members.chain(learners.values().map(|(progress, _)| progress.clone())).collect()
    }

    /// Whether a majority of these members answers and may vote.
    pub(super) fn has_majority_of(&self, members: &Members) -> bool {
        2 * self.progress().iter().filter(|replica| votes(replica) && members.place(replica.identity).is_some()).count()
            > members.list.len()
    }

    fn update_health(&mut self) {
        self.heartbeats.learners.retain(|_, (_, at)| self.now < *at + SILENT);
        let replicas = self.progress();
        let voters = replicas.iter().filter(|replica| votes(replica)).count();
        let is_ready = self.replica.knows_log() && !self.catch_up.is_fetching() && 2 * voters > self.replica.place().1;
        let (verified, differing) = (self.comparison.verified, self.comparison.differing());
        self.heartbeats.health = Health { is_ready, replicas: replicas.into(), verified, differing };
    }
}
