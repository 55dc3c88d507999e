//! Replicas ask each other five times a second how far they are. From the answers follow readiness,
//! lag, round trips and new addresses.
//!
//! A heartbeat is also the first message of each connection, and carries the
//! [credentials](super::identity) of its sender. It is sent as a question about the members, which
//! earlier releases answer with some text instead of closing the connection.

use super::clients::connections::{Connection, Connections};
use super::identity::Route;
use super::messages::{frame, kind};
use super::readiness::{Reach, Stage};
use super::serving::backlog::Kind;
use super::timing::Timing;
use super::{Protocol, Server};
use crate::cluster::PROTOCOL;
use crate::obstacle::Obstacle;
use crate::ordering::ending::Report;
use crate::ordering::segment::OrderingReport;
use crate::platform::network::Network;
use crate::progress::{Callee, Epoch, Health, Heartbeat, Load, Progress, Role, Sender};
use crate::{Event, StateMachine};
use heardof_core::Pid;
use heardof_net::ClientId;
use heardof_node::lineage::SILENT;
use std::collections::BTreeMap;

/// How often each replica is asked, in nanoseconds.
const EVERY: u64 = 200_000_000;
/// How many learners are listed.
const LEARNERS: usize = 64;

pub(super) struct Heartbeats {
    /// The algorithm of the segment is frozen here, or has failed.
    pub(super) is_suspended: bool,
    ending: Option<Report>,
    /// By process id.
    contacts: Vec<Contact>,
    learners: BTreeMap<ClientId, Learner>,
    ask_at: u64,
}

/// A learner that has called.
struct Learner {
    progress: Progress,
    called_at: u64,
    protocol: u32,
}

/// What is known of another replica.
#[derive(Clone, Default)]
struct Contact {
    asked: Option<Question>,
    /// When it last answered on the connection that there is, and with which role.
    answered: Option<(u64, Role)>,
    report: Option<Sender>,
    /// How many slots it was behind this replica then, and how many ahead.
    behind: u64,
    ahead: u64,
    /// The epoch that it has reported on the connection that there is.
    epoch: Option<Epoch>,
    /// How much longer than usual it may be silent, because disks or links are slow.
    delay: u64,
    /// The protocol that it has last reported, on any connection.
    protocol: u32,
    orderings: Option<OrderingReport>,
    ending: Option<Report>,
    /// Its last answer lists this replica as a voter.
    counts_own_vote: bool,
    /// What its backlog asks for.
    pace: Option<u64>,
}

/// A heartbeat that is not answered yet.
#[derive(Clone, Copy)]
struct Question {
    sent_at: u64,
    /// How many slots were applied here then.
    applied: u64,
}

impl Contact {
    fn role(&self, now: u64) -> Role {
        let is_recent = |(at, _): &(u64, Role)| now < (at + SILENT).saturating_add(self.delay);
        self.answered.filter(is_recent).map_or(Role::Silent, |(_, role)| role)
    }
}

impl Heartbeat {
    pub(super) fn protocol(&self) -> u32 {
        self.epoch.map_or(0, |epoch| epoch.protocol)
    }

    pub(super) fn to_frame(&self) -> Vec<u8> {
        let mut out = vec![];
        frame(&mut out, kind::MEMBERS, &[&[0; 8], self.to_string().as_bytes()]);
        out
    }
}

impl Heartbeats {
    pub(super) fn new(n: usize) -> Heartbeats {
        Heartbeats {
            is_suspended: false,
            ending: None,
            contacts: vec![Contact::default(); n],
            learners: BTreeMap::new(),
            ask_at: 0,
        }
    }

    pub(super) fn link_is_gone(&mut self, to: usize) {
        let contact = &mut self.contacts[to];
        (contact.asked, contact.answered, contact.epoch) = (None, None, None);
    }

    /// The epoch of a replica, if its release reports that. It does not change while a connection
    /// lasts.
    pub(super) fn epoch_of(&self, who: usize) -> Option<u64> {
        self.contacts[who].epoch.map(|epoch| epoch.number)
    }

    /// The protocol that a replica has last reported, on any connection; 0 if it has not.
    pub(super) fn protocol_of(&self, who: usize) -> u32 {
        self.contacts[who].protocol
    }

    /// The least protocol of this replica and of the learners that call it.
    pub(super) fn learner_protocol(&self) -> u32 {
        self.learners.values().map(|learner| learner.protocol).fold(PROTOCOL, u32::min)
    }

    /// What a replica has last reported, on any connection.
    pub(super) fn orderings_of(&self, who: usize) -> Option<&OrderingReport> {
        self.contacts[who].orderings.as_ref()
    }

    /// Takes the own report for a forced seal. Returns those of all replicas that answer and are in
    /// the same segment, by process id.
    pub(super) fn exchange_endings(
        &mut self,
        own: Report,
        me: Pid,
        now: u64,
    ) -> Vec<Option<Report>> {
        self.ending = Some(own);

        let report = |contact: &Contact| {
            let current = contact.ending.filter(|theirs| theirs.vote.segment == own.vote.segment);
            current.filter(|_| contact.role(now) != Role::Silent)
        };
        let mut reports: Vec<_> = self.contacts.iter().map(report).collect();
        reports[me.index()] = Some(own);
        reports
    }

    /// Whether a replica has last reported that this one votes.
    pub(super) fn counts_own_vote(&self, who: usize) -> bool {
        self.contacts[who].counts_own_vote
    }

    /// Whether a replica answers heartbeats with heartbeats.
    pub(super) fn is_reporting(&self, who: usize) -> bool {
        self.contacts[who].answered.is_some_and(|(_, role)| role != Role::Earlier)
    }

    /// Whether every replica that answers has reported that it has applied so many slots.
    pub(super) fn have_all_applied(&self, slots: u64, now: u64) -> bool {
        let answering = self.contacts.iter().filter(|contact| contact.role(now) != Role::Silent);
        answering.filter_map(|contact| contact.report).all(|report| report.applied >= slots)
    }

    /// What the replicas that answer ask for.
    fn paces(&self, now: u64) -> impl Iterator<Item = u64> {
        let answering = self.contacts.iter().filter(move |it| it.role(now) != Role::Silent);
        answering.filter_map(|contact| contact.pace)
    }

    /// Exchanges what is known of the delays with `timing`.
    fn update_timing(&mut self, timing: &mut Timing, now: u64) {
        for (who, contact) in self.contacts.iter_mut().enumerate() {
            contact.delay = timing.silence_of(who, now);
        }

        let is_answering = |who: &usize| self.contacts[*who].role(now) != Role::Silent;
        timing.note_heartbeats((0..self.contacts.len()).filter(is_answering));
    }

    /// The role of this replica has changed, and probably that of others.
    pub(super) fn hurry(&mut self) {
        self.ask_at = 0;
    }
}

impl<S: StateMachine, F: Protocol> Server<S, F> {
    #[inline]
    pub(super) fn send_heartbeats(&mut self, clients: &mut impl Network) {
        if self.now >= self.heartbeats.ask_at {
            self.beat(clients);
        }
    }

    #[cold]
    fn beat(&mut self, clients: &mut impl Network) {
        self.heartbeats.ask_at = self.now + EVERY;
        self.histories.set_timeout(self.timing.timeout() + self.timing.allowance());
        self.compare_states();
        self.expire_request();
        self.propose_charter();
        self.update_health();

        let paces = self.heartbeats.paces(self.now);
        let pace = paces.chain(self.outgoing.backlog.pace(&self.env, self.now)).min();
        if let Some(event) = self.outgoing.set_pace(pace, self.replica.log_bytes(), self.now) {
            self.events.emit(&event);
        }

        self.timing.peers.ask_all(self.now);
        for to in self.peers.others() {
            if let Some(link) =
                self.link(to, clients).filter(|_| self.heartbeats.contacts[to].asked.is_none())
            {
                self.send_heartbeat(to, link, clients);
            }
        }
    }

    /// As the first message of a connection, it keeps a replica from answering what is meant for
    /// another one.
    pub(super) fn send_heartbeat(&mut self, to: usize, link: ClientId, clients: &mut impl Network) {
        let contact = &mut self.heartbeats.contacts[to];
        contact.asked = Some(Question { sent_at: self.now, applied: self.replica.applied() });
        self.send_untimed_heartbeat(to, link, clients);
    }

    /// The same without measuring the round trip, so that an open measurement goes on.
    pub(super) fn send_untimed_heartbeat(
        &self,
        to: usize,
        link: ClientId,
        clients: &mut impl Network,
    ) {
        let theirs = self.heartbeats.contacts[to].report.map(|report| report.applied);
        clients.send(
            link,
            &Heartbeat {
                to: Some(self.callee(to)),
                time: Some(self.now),
                ..self.heartbeat(theirs)
            }
            .to_frame(),
        );
    }

    /// Tells the replicas that have called of a change, before their next question.
    pub(super) fn push_heartbeat(&mut self) {
        let answer = self.heartbeat(None).to_frame();
        let Connections { all, out, .. } = &mut self.connections;
        let callers = all.iter().filter(|(_, connection)| connection.is_from_replica());
        out.extend(callers.map(|(caller, _)| (*caller, answer.clone())));
    }

    fn callee(&self, process: usize) -> Callee {
        Callee { epoch: self.members.epoch, process, identity: self.members.list[process].peer }
    }

    /// The heartbeat for a replica that has applied so many slots. Only the one that is ahead can
    /// know the hash of both logs.
    pub(super) fn heartbeat(&self, their_applied: Option<u64>) -> Heartbeat {
        let Server { replica, members, .. } = self;
        let (identity, applied) = (members.list[self.me.index()].peer, replica.applied());
        let slots = their_applied.filter(|theirs| *theirs < applied).into_iter().chain([applied]);
        let backlog = &self.outgoing.backlog;
        let history = |slot| replica.history_before(slot).or_else(|| backlog.history_before(slot));
        Heartbeat {
            from: Some(Sender { identity, applied, version: replica.machine().program_version() }),
            to: None,
            replicas: self.progress(),
            digests: self.comparison.own(),
            epoch: Some(Epoch {
                number: members.epoch,
                members: replica.place().1,
                protocol: PROTOCOL,
            }),
            formats: Some(self.format_report()),
            credentials: replica.credentials(),
            histories: slots.filter_map(|slot| Some((slot, history(slot)?))).collect(),
            conflict: None,
            orderings: OrderingReport {
                segment: replica.segment().first,
                support: replica.support().clone(),
                is_retrying: replica.is_retrying(),
            },
            ending: self
                .heartbeats
                .ending
                .filter(|own| own.vote.segment == replica.segment().first),
            stall: self.timing.reading().stall,
            is_waiting: self.timing.is_waiting(),
            unheard: (!replica.is_learner()).then(|| {
                self.peers
                    .others()
                    .filter(|who| self.timing.misses_frames_of(*who, self.now))
                    .collect()
            }),
            pace: backlog.pace(&self.env, self.now),
            only_follows: replica.is_learner() && !self.is_joiner(),
            time: None,
        }
    }

    /// Answers a replica or an operator. `None`: it has called the earlier address of another
    /// replica.
    pub(super) fn answer_heartbeat(&mut self, from: ClientId, beat: Heartbeat) -> Option<()> {
        let beat = &self.screen_release(beat);
        let own = self.callee(self.me.index());
        if beat.to.is_some_and(|to| !to.is(&own)) {
            return None;
        }
        if beat.from.is_some() {
            if let Some(Connection::Caller { credentials, .. }) =
                self.connections.all.get_mut(&from)
            {
                *credentials = Some(beat.credentials.clone().into());
            }
            let is_addressed = beat.to.is_some_and(|to| to.identity == own.identity);
            if self.check_heartbeat(beat, Route::Call { is_addressed }) {
                self.note_caller(from, beat);
            }
        }
        let answer =
            Heartbeat { time: beat.time, ..self.heartbeat(beat.from.map(|sender| sender.applied)) };
        self.connections.out.push((from, answer.to_frame()));
        Some(())
    }

    fn note_caller(&mut self, from: ClientId, beat: &Heartbeat) {
        self.hear_formats(beat, None);
        if beat.is_waiting {
            self.timing.note_wait();
        }

        let learners = &mut self.heartbeats.learners;
        if let Some((sender, progress)) =
            beat.sender().filter(|(_, progress)| progress.role == Role::Learner)
        {
            let kind = if beat.only_follows { Kind::Bystander } else { Kind::Joiner };
            self.outgoing.backlog.note_kind(from, kind);

            learners.retain(|_, known| known.progress.identity != sender.identity);
            let behind = Some(self.replica.applied().saturating_sub(sender.applied));
            if learners.len() < LEARNERS {
                let progress = Progress { behind, ..progress.clone() };
                learners.insert(
                    from,
                    Learner { progress, called_at: self.now, protocol: beat.protocol() },
                );
            }
        }
        if let Some(who) = beat.from.and_then(|sender| self.members.place(sender.identity))
            && who != self.me.index()
        {
            self.compare_call(who, beat);
            self.timing.peers.hear(who, beat, self.voting_epoch());
            let ballot =
                |report: Option<Report>| report.map(|of| (of.vote.segment, of.vote.promised));
            if ballot(beat.ending) > ballot(self.heartbeats.contacts[who].ending)
                && beat.ending.is_some_and(|theirs| theirs.vote.is_frozen)
            {
                // Only answers count, and that member waits.
                self.heartbeats.hurry();
            }
            // After a change of the members, no frame tells this replica of the next segment.
            if beat.orderings.segment > self.replica.segment().first {
                self.note_segment_of(who, beat.orderings.segment);
            }
        }
        self.learn_locations(beat, None);
        self.follow_redirect(beat);
    }

    /// A replica that this one has called has answered; one of an earlier release without a
    /// heartbeat.
    pub(super) fn heard_heartbeat(&mut self, from: ClientId, beat: Option<Heartbeat>) {
        let Some(who) = self.peers.at(from) else { return };
        let (beat, applied, version) = (
            self.screen_release(beat.unwrap_or_default()),
            self.replica.applied(),
            self.replica.machine().program_version(),
        );
        let is_new = self.peers.list[who].credentials.replace(beat.credentials.clone()).is_none();
        if !self.check_heartbeat(&beat, Route::Answer) {
            // It counts as silent, and is asked again.
            self.heartbeats.link_is_gone(who);
            return self.check_own_cluster();
        }
        self.compare_answer(who, &beat);
        self.hear_formats(&beat, Some(who));
        self.timing.peers.hear(who, &beat, self.voting_epoch());

        let contact = &mut self.heartbeats.contacts[who];
        // A replica that reports an epoch also sends heartbeats that answer no question; those have
        // no time.
        let question = contact
            .asked
            .take_if(|question| beat.epoch.is_none() || beat.time == Some(question.sent_at));
        if let Some(question) = question
            && self.timing.add_round_trip(who, self.now - question.sent_at)
        {
            self.heartbeats.ask_at = 0;
        }
        let asked = question.map_or(applied, |question| question.applied);
        contact.answered =
            Some((self.now, beat.sender().map_or(Role::Earlier, |(_, progress)| progress.role)));
        contact.epoch = beat.epoch;
        contact.protocol = beat.protocol();
        contact.orderings = Some(beat.orderings.clone());
        contact.ending = beat.ending;
        contact.pace = beat.pace;
        contact.counts_own_vote = beat.replicas.get(self.me.index()).is_some_and(Progress::votes);
        let before = std::mem::replace(&mut contact.report, beat.from);
        if let Some(sender) = beat.from {
            (contact.behind, contact.ahead) =
                (asked.saturating_sub(sender.applied), sender.applied.saturating_sub(applied));
            if sender.version != version
                && before.is_none_or(|before| before.version != sender.version)
            {
                self.events.emit(
                    &Event::warn("other_version")
                        .with("replica", self.name(who))
                        .with("version", sender.version)
                        .with("own", version),
                );
            }
            self.learn_locations(&beat, Some(who));
            self.follow_redirect(&beat);
            self.comparison.heard(
                who,
                if sender.version == version { beat.digests } else { Default::default() },
            );
        }
        if is_new {
            self.propose_charter();
        }
        self.update_health();
    }

    /// Takes the addresses of replicas that the sender reaches and this one does not, and those
    /// that `called` reports of itself.
    fn learn_locations(&mut self, beat: &Heartbeat, called: Option<usize>) {
        // A sender without the identity may be founding another cluster with the same names.
        let is_vouched = beat.credentials.charter().is_some() || self.replica.charter().is_none();
        let sender = beat.from.map(|sender| sender.identity);
        for location in beat
            .replicas
            .iter()
            .filter(|replica| is_vouched || Some(replica.identity) == sender)
            .filter(|replica| replica.role != Role::Silent)
            .filter_map(|replica| replica.location.as_ref())
        {
            let Some(who) =
                self.members.place(location.identity()).filter(|who| *who != self.me.index())
            else {
                continue;
            };
            let is_wanted =
                called == Some(who) || self.heartbeats.contacts[who].role(self.now) == Role::Silent;
            if is_wanted
                && !location.peers.is_unspecified()
                && !location.clients.is_unspecified()
                && self.peers.directory.learn(location)
            {
                self.peers.list[who].endpoints.set(location);
                self.events.emit(
                    &Event::info("address")
                        .with("replica", location.name())
                        .with("peers", &location.peers)
                        .with("clients", &location.clients),
                );
                self.store_directory();
                self.heartbeats.hurry();
            }
        }
    }

    pub(super) fn store_directory(&self) {
        if let Err(error) = self.peers.directory.store() {
            self.events.emit(&Event::warn("address").with("why", error));
        }
    }

    pub(super) fn is_answering(&self, who: usize) -> bool {
        self.heartbeats.contacts[who].role(self.now) != Role::Silent
    }

    /// The most slots that a replica which answers has reported as applied.
    pub(super) fn furthest_reported(&self) -> Option<u64> {
        let answering = self
            .heartbeats
            .contacts
            .iter()
            .filter(|contact| contact.role(self.now) != Role::Silent);
        answering.map(|contact| contact.report.map_or(0, |report| report.applied)).max()
    }

    /// `None` for a learner.
    fn voting_epoch(&self) -> Option<u64> {
        (!self.replica.is_learner()).then_some(self.members.epoch)
    }

    fn role(&self) -> Role {
        match self.replica.is_member() {
            true if self.is_handing_over() => Role::Closing,
            true if self.replica.leader() == self.me => Role::Leader,
            true => Role::Follower,
            false if self.replica.is_learner() => Role::Learner,
            false => Role::Starting,
        }
    }

    pub(super) fn progress(&self) -> Vec<Progress> {
        let Heartbeats { contacts, learners, .. } = &self.heartbeats;
        let own = contacts
            .iter()
            .filter(|contact| contact.role(self.now) != Role::Silent)
            .map(|contact| contact.ahead)
            .max()
            .unwrap_or(0);
        let members =
            self.members.list.iter().zip(contacts).enumerate().map(|(who, (member, contact))| {
                let (role, behind) = match contact.role(self.now) {
                    _ if who == self.me.index() => (self.role(), Some(own)),
                    Role::Silent => (
                        Role::Silent,
                        contact.report.map(|last| {
                            self.replica.applied().saturating_add(own).saturating_sub(last.applied)
                        }),
                    ),
                    role => (
                        role,
                        contact
                            .report
                            .map(|_| (own - contact.ahead).saturating_add(contact.behind)),
                    ),
                };
                Progress {
                    identity: member.peer,
                    location: self.peers.directory.locate(member),
                    role,
                    behind,
                }
            });
        members.chain(learners.values().map(|learner| learner.progress.clone())).collect()
    }

    pub(super) fn update_health(&mut self) {
        self.heartbeats.learners.retain(|_, learner| self.now < learner.called_at + SILENT);
        self.heartbeats.update_timing(&mut self.timing, self.now);
        let replicas = self.progress();
        let place @ (_, n) = self.replica.place();
        let reach = Reach::new(&replicas[..n], |who| self.timing.is_blocked(who, place, self.now));
        let is_switching = self.choose_ordering(&replicas, reach.has_majority());

        let has_stalled = self.replica.has_stalled();
        if has_stalled {
            self.events.report_stall(self.replica.applied(), self.replica.segment());
        }
        self.events.report_abandoned(self.replica.abandoned(), self.replica.support());
        let obstacle = self.obstacle(&reach, has_stalled);
        self.events.report_wait(self.now, obstacle.as_ref());
        let is_ready = obstacle.is_none();

        let (verified, differing) = (self.comparison.verified, self.comparison.differing());
        let cluster = self.replica.charter().map(|charter| charter.id);
        let formats = self.negotiate_formats();
        let of_members = self.peers.others().map(|who| self.heartbeats.protocol_of(who));
        let reported = of_members.fold(self.heartbeats.learner_protocol(), u32::min);
        let protocol = self.replica.formats().writable(reported);
        let is_caught_up = is_ready && self.furthest_reported() <= Some(self.replica.applied());
        if is_caught_up {
            self.catch_up.note_caught_up();
        }
        self.health = Health {
            is_ready,
            replicas: replicas.into(),
            verified,
            differing,
            cluster,
            protocol,
            formats,
            is_caught_up,
            segment: self.replica.segment().clone(),
            is_unproved: self.orderings.has_unproved(&self.replica.segment().ordering),
            is_switching,
            abandoned: self.replica.abandoned().cause_of(&self.replica.support().preferred),
            load: self.load(has_stalled),
            hang: None,
            obstacle,
        };
    }

    fn obstacle(&self, reach: &Reach<'_>, has_stalled: bool) -> Option<Obstacle> {
        let Server { replica, disk, catch_up, heartbeats, .. } = self;
        let stage =
            if catch_up.is_fetching() || replica.has_algorithm() && !self.has_durable_state() {
                Stage::Fetching
            } else if replica.is_learner() && disk.is_some() {
                // It is about to be added, or was removed.
                Stage::Joining
            } else if replica.knows_log() {
                Stage::Serving
            } else if replica.knows_place() || replica.is_learner() {
                Stage::Joining
            } else {
                Stage::Starting
            };

        let is_suspended = heartbeats.is_suspended && replica.has_algorithm();
        let is_stuck = replica.open() > 0 && self.timing.is_stuck();
        let obstacle = reach
            .obstacle(stage)
            .or((has_stalled || is_suspended).then_some(Obstacle::Ordering))
            .or(is_stuck.then_some(Obstacle::Commit))?;
        Some(if self.env.system.lacks_descriptors() { Obstacle::Descriptors } else { obstacle })
    }

    fn load(&self, has_stalled: bool) -> Load {
        let reading = self.timing.reading();
        Load {
            sync: if self.disk.is_some() { self.timing.sync() } else { 0 },
            timeout: self.timing.timeout(),
            slow_turns: reading.slow_turns,
            queued_bytes: reading.queued_bytes,
            seals: self.replica.seals(),
            stalls: self.events.stalls(),
            has_stalled,
        }
    }
}
