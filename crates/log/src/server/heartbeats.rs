//! Replicas ask each other five times a second how far they are. From the answers follow readiness,
//! lag, round trips and new addresses.
//!
//! A heartbeat is also the first message of each connection, and carries the
//! [credentials](super::identity) of its sender.

use super::clients::connections::{Connection, Connections};
use super::founders::Finding;
use super::identity::Route;
use super::serving::backlog::Kind;
use super::{Protocol, Server};
use crate::Event;
use crate::cluster::PROTOCOL;
use crate::cluster::log_time::Steady;
use crate::error::MachineStep;
use crate::machine::InnerMachine;
use crate::machine::Milestone;
use crate::machine::founding::ignored_initial_state;
use crate::message::Message;
use crate::platform::network::Network;
use crate::progress::{Callee, Epoch, Heartbeat, Progress, Role, Sender};
use heardof_net::ClientId;

/// How often each replica is asked, in nanoseconds.
const EVERY: u64 = 200_000_000;

/// When the next heartbeats leave.
#[derive(Default)]
pub(super) struct Schedule {
    due_at: u64,
}

impl Schedule {
    #[inline]
    pub(super) fn take_due(&mut self, now: u64) -> bool {
        let is_due = now >= self.due_at;
        if is_due {
            self.due_at = now + EVERY;
        }
        is_due
    }

    /// Something has changed here, and probably at the others.
    pub(super) fn hurry(&mut self) {
        self.due_at = 0;
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    #[cold]
    pub(super) fn beat(&mut self, clients: &mut impl Network) {
        self.histories.set_timeout(self.timing.timeout() + self.timing.allowance());
        if self.replica.machine().fault().is_some() {
            // The program has found it between two commands.
            self.replica.fail_machine(MachineStep::Apply { slot: self.replica.applied() });
        }
        self.review_directory();
        self.compare_states(clients);
        self.expire_request();
        self.propose_charter();
        let seconds = self.env.system.unix_time() / 1000;
        let certificates = &self.operations.control.certificates;
        self.renewal.review(certificates, seconds, |event| self.events.emit(event));
        self.update_health();

        let warning = self.outgoing.review(self.disk.as_ref(), self.replica.log_bytes(), self.now);
        warning.inspect(|event| self.events.emit(event));

        let paces = self.table.paces(self.now);
        let pace = paces.chain(self.outgoing.backlog.pace(&self.env, self.now)).min();
        if let Some(event) = self.outgoing.set_pace(pace, self.replica.log_bytes(), self.now) {
            self.events.emit(&event);
        }

        self.timing.peers.ask_all(self.now, self.replica.elected());
        self.send_scouts(clients);
        self.close_superseded_calls(clients);
        for to in self.peers.others() {
            if !self.review_link(to, clients)
                && let Some(link) = self.link(to, clients).filter(|_| !self.table.owes_answer(to))
            {
                self.send_heartbeat(to, link, clients);
            }
        }
    }

    /// As the first message of a connection, it keeps a replica from answering what is meant for
    /// another one.
    pub(super) fn send_heartbeat(&mut self, to: usize, link: ClientId, clients: &mut impl Network) {
        self.table.note_question(to, self.replica.applied(), self.now);
        self.clocks.walls.note_question(to, Steady(self.env.system.steady_time()));
        self.send_untimed_heartbeat(to, link, clients);
    }

    /// The same without measuring the round trip, so that an open measurement goes on.
    pub(super) fn send_untimed_heartbeat(
        &self,
        to: usize,
        link: ClientId,
        clients: &mut impl Network,
    ) {
        let theirs = self.table.report_of(to).map(|report| report.applied);
        let beat =
            Heartbeat { to: Some(self.callee(to)), time: Some(self.now), ..self.heartbeat(theirs) };
        clients.write(link, |out| Message::Heartbeat(beat.into()).encode(out));
    }

    /// Tells the replicas that have called of a change, before their next question.
    pub(super) fn push_heartbeat(&mut self) {
        let answer = Message::Heartbeat(self.heartbeat(None).into()).to_bytes();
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
        let failure = self.fallback.failure_of(&replica.segment().ordering);
        Heartbeat {
            from: Some(Sender { identity, applied, version: replica.machine().program_version() }),
            run: self.table.own_run(),
            to: None,
            replicas: self.progress(),
            digests: self.comparison.own(),
            epoch: Epoch { number: members.epoch, members: replica.place().1, protocol: PROTOCOL },
            formats: self.format_report(),
            versions: self.version_report(),
            program: replica.machine().program(),
            founding: replica.machine().founding(),
            credentials: replica.credentials(),
            histories: slots.filter_map(|slot| Some((slot, history(slot)?))).collect(),
            conflict: None,
            orderings: replica.choice.report(&replica.chain, failure),
            ending: self.fallback.report(replica.segment().first),
            stall: self.timing.reading().stall,
            is_waiting: self.timing.is_waiting(),
            unheard: (!replica.is_learner()).then(|| {
                self.peers
                    .others()
                    .filter(|who| self.timing.misses_frames_of(*who, self.now))
                    .collect()
            }),
            outlook: self.timing.topology.outlook(applied),
            pace: backlog.pace(&self.env, self.now),
            only_follows: replica.is_learner() && !self.is_joiner(),
            is_unready: !self.health.is_ready,
            is_voteless: self.is_voteless(),
            rivals: self.rivals.report(),
            directory: self.confirmation(),
            witness: replica.membership.witness().clone(),
            holders: replica.membership.current_holders().cloned().unwrap_or_default(),
            // The leader may not hear the claimant.
            claim: self.own_claim().or_else(|| self.table.direct_claims(self.now).next()),
            clock: Some(replica.clock_reading().0),
            wall: self.env.system.unix_time(),
            time: None,
            is_for_operator: false,
        }
    }

    /// Answers a replica or an operator. `None`: it has called the earlier address of another
    /// replica.
    pub(super) fn answer_heartbeat(&mut self, from: ClientId, beat: &Heartbeat) -> Option<()> {
        self.look_for_running_cluster(beat);
        if let Some(Connection::Called) = self.connections.all.get(&from) {
            return self.hear_scout(from, beat);
        }

        let own = self.callee(self.me.index());
        if beat.to.is_some_and(|to| !to.is(&own)) {
            return None;
        }
        if self.excludes(beat.epoch.protocol) {
            // Like an operator, it gets an answer and no credentials. Final formats in that answer
            // tell it to upgrade.
            if let Some((sender, progress)) = beat.sender().filter(|_| self.may_write()) {
                self.report_outdated(sender.identity, &progress.name());
            }
        } else {
            if let Some(Connection::Caller { credentials, freshness, .. }) =
                self.connections.all.get_mut(&from)
            {
                freshness.note_heartbeat(beat.time);
                let is_first = credentials.replace(beat.credentials.clone().into()).is_none();
                if let Some((sender, their_time)) = beat.from.zip(beat.time) {
                    freshness.note_answer(self.now);
                    if is_first {
                        self.callers.note_call(beat.run, their_time, from);
                        let member = self.members.place(sender.identity);
                        member.into_iter().for_each(|who| self.peers.list[who].redial.hurry());
                    }
                }
            }
            self.hear_call(from, beat);
        }
        let mut answer =
            Heartbeat { time: beat.time, ..self.heartbeat(beat.from.map(|sender| sender.applied)) };
        answer.is_for_operator = beat.from.is_none();
        self.connections.send(from, &Message::Heartbeat(answer.into()));
        Some(())
    }

    pub(super) fn note_caller(&mut self, from: ClientId, beat: &Heartbeat) {
        self.hear_formats(beat, None);
        self.hear_program(None, beat.program);
        let member = beat.from.and_then(|sender| self.members.place(sender.identity));
        self.command_versions.hear(member, beat, self.now);
        self.health.versions = self.survey_versions();
        if beat.is_waiting {
            self.timing.note_wait(self.now);
            if member.is_some() && !self.timing.is_waiting() {
                // This member has to find out whether it has lost the leader, too.
                self.heartbeats.hurry();
            }
        }

        if let Some((sender, progress)) =
            beat.sender().filter(|(_, progress)| progress.role == Role::Learner)
        {
            let kind = if beat.only_follows { Kind::Bystander } else { Kind::Joiner };
            self.outgoing.backlog.note_kind(from, kind);

            let behind = Some(self.replica.applied().saturating_sub(sender.applied));
            let program = beat.program.map(|report| report.status);
            let progress = Progress { behind, program, ..progress.clone() };
            self.table.note_learner(from, progress, sender.applied, beat.epoch.protocol, self.now);
        }
        if let Some(who) = member
            && who != self.me.index()
        {
            if self.table.has_other_run(who, Some(beat.run)) {
                self.peers.list[who].redial.note_move();
            }
            self.compare_call(who, beat);
            self.timing.peers.hear(who, beat, self.keepalive_epoch());
            self.hear_outlook(who, beat);
            if self.table.is_newly_frozen(who, beat) {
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

    /// A replica that this one has called has answered.
    pub(super) fn heard_heartbeat(&mut self, who: usize, beat: Heartbeat) {
        if self.excludes(beat.epoch.protocol) {
            return self.refuse_release_of(who);
        }
        self.peers.list[who].is_outdated = false;

        let is_new = self.peers.list[who].credentials.replace(beat.credentials.clone()).is_none();
        if !self.check_heartbeat(&beat, Route::Answer) {
            // It counts as silent, and is asked again.
            self.table.note_disconnect(who, self.now);
            self.peers.list[who].redial.hurry();
            return self.check_own_cluster();
        }
        self.peers.list[who].redial.note_peer();
        self.compare_answer(who, &beat);
        self.hear_founding(who, &beat);
        self.hear_program(Some(who), beat.program);
        self.hear_formats(&beat, Some(who));
        self.command_versions.hear(Some(who), &beat, self.now);
        self.timing.peers.hear(who, &beat, self.keepalive_epoch());
        self.hear_outlook(who, &beat);

        let before = self.table.report_of(who);
        let left_at = self.table.note_answer(who, &beat, self.replica.applied(), self.now);
        if let Some(left_at) = left_at {
            self.timing.note_round_trip(who, left_at);
        }

        let at = Steady(self.env.system.steady_time());
        let age = left_at.and_then(|_| self.clocks.walls.note_answer(who, beat.wall, at));
        self.hear_clocks(who, beat.clock, age);

        if let Some(sender) = beat.from {
            let version = self.replica.machine().program_version();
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
        self.review_rivals(who);
    }

    /// If the log stands still for another member, this one tries the leader itself.
    fn hear_outlook(&mut self, who: usize, beat: &Heartbeat) {
        let is_stalled = self.timing.hear_outlook(who, beat, self.members.epoch);
        let is_level = beat.from.is_some_and(|sender| sender.applied >= self.replica.applied());
        if is_stalled && is_level && !self.replica.has_algorithm() {
            self.replica.demand_progress();
        }

        if self.timing.topology.take_drop(who) && self.replica.forwards_to() != self.me {
            self.replica.note_lost_route();
        }
    }

    fn hear_founding(&mut self, who: usize, beat: &Heartbeat) {
        let Some(own) = self.replica.machine().founding() else { return };
        let applied = beat.from.map_or(0, |sender| sender.applied);
        match self.founders.hear(who, own, beat.founding, applied) {
            Some(Finding::Same) if self.replica.lacks_founding() => {
                self.replica.note_milestone(Milestone::Founded)
            }
            Some(Finding::Other) => self.events.emit(&ignored_initial_state()),
            Some(Finding::Same) | None => {}
        }
    }

    /// Takes the addresses of replicas that the sender reaches and this one does not, and those
    /// that `called` reports of itself.
    pub(super) fn learn_locations(&mut self, beat: &Heartbeat, called: Option<usize>) {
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
            let is_wanted = called == Some(who) || !self.table.is_answering(who, self.now);
            if is_wanted
                && !location.peers.is_unspecified()
                && !location.clients.is_unspecified()
                && self.peers.directory.learn(location)
            {
                self.peers.list[who].endpoints.set(location);
                if called != Some(who) {
                    self.peers.list[who].redial.note_move();
                }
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

    /// `None` for a learner, which sends no keepalives.
    fn keepalive_epoch(&self) -> Option<u64> {
        (!self.replica.is_learner()).then_some(self.members.epoch)
    }
}
