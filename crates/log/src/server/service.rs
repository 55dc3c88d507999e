//! The server as the service of a node: what it does in each step of a turn, and with each event of
//! a connection.

use super::clients::connections::Connection;
use super::clients::embedded::Sessions;
use super::{Protocol, Server, catch_up, refusals};
use crate::batch::Batch;
use crate::disk::Disk;
use crate::events::Event;
use crate::machine::programs::Notice;
use crate::machine::{InnerMachine, TurnStep};
use heardof_algorithms_log::SlotVoting;
use heardof_core::Pid;
use heardof_net::{
    ClientId, Clients, Extensions, FromClient, NetError, Refused, Remote, SHORTEST_SLEEP, Service,
};
use heardof_node::turn::TurnTimes;
use heardof_node::{Alarm, App, InstanceId, Join, Node};
use std::path::PathBuf;
use std::time::Duration;

impl<S: InnerMachine, F: Protocol> App<SlotVoting<Batch>> for Server<S, F> {
    fn join(&mut self, instance: InstanceId) -> Join<SlotVoting<Batch>> {
        self.replica.join(instance)
    }
    fn decided(&mut self, instance: InstanceId, outputs: &SlotVoting<Batch>, told_by: Option<Pid>) {
        if self.disk.is_some() {
            self.replica.vote_before_applying(instance);
        }
        self.replica.decided(instance, outputs, told_by);
    }
    fn keep(&mut self, instance: InstanceId, round: u64, state: &SlotVoting<Batch>) {
        self.replica.keep(instance, round, state);
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Gives the times of a turn to the histograms.
    pub(super) fn measure_turn(&mut self, times: TurnTimes) {
        // A turn sends its answers before it syncs.
        let answered_at = times.ended.saturating_sub(times.sync);
        self.stopwatch.end_turn(times.began, answered_at);
        if let Some(program) = self.protocol.embedded() {
            program.end_turn(times.began, answered_at);
        }

        let Some(disk) = &mut self.disk else { return };
        let in_turn = std::mem::take(&mut disk.has_synced).then_some(times.sync);
        for duration in in_turn.into_iter().chain(disk.overlap.take_duration()) {
            self.stopwatch.meters().syncs.observe(duration, 1);
        }
    }
}

impl<S: InnerMachine, F: Protocol> Service<SlotVoting<Batch>> for Server<S, F> {
    fn extensions(&mut self) -> Extensions {
        let mut extensions = Extensions::default();
        extensions.certificates = self.operations.control.certificates.clone();
        extensions.run = Some(self.table.own_run());
        extensions.change_period = refusals::CHANGE_PERIOD;
        extensions
    }

    fn begin(&mut self, node: &mut Node<SlotVoting<Batch>>) {
        self.update_cluster_name(node);
    }

    fn turn(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) -> bool {
        self.disk.iter_mut().for_each(Disk::keep_journal);
        self.update_timing(node, now);
        self.update_cluster_name(node);
        while let Some((from, frame)) = self.histories.next_released() {
            node.handle_frame(now, from, &frame, self);
        }
        let patience = self.timing.election_timeout();
        self.replica.run_deferred(TurnStep::Intake);
        self.replica.activity().unless_lent().inspect(|activity| activity.count_turn());
        self.review_requests(now);
        self.submit_embedded();
        // Only a turn proposes, so the log gets no entry before its format is final.
        let may_write = self.may_write();
        if may_write {
            self.replica.turn(node, now, patience);
        }
        self.now = now;
        if self.wake_waiting() && may_write {
            self.replica.turn(node, now, patience);
        }
        self.look_whether_behind();
        if self.replica.has_left_epoch() {
            // The others are to learn of the change at once.
            node.hurry();
        }
        if self.replica.has_failed() {
            return self.is_reporting_conflict();
        }
        self.is_reclaiming = self.replica.reclaim();
        self.report_changes();
        !self.may_go() && !self.has_ended()
    }

    fn sync(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) -> Result<bool, NetError> {
        let is_postponed = self.postpones_snapshot();
        let Some(disk) = self.disk.as_mut().filter(|disk| !disk.is_lost()) else {
            self.disk.iter().for_each(|lost| lost.drop_entries(&mut self.replica));
            if self.commit_timer.is_due(&self.replica, now, self.env.size_divisor) {
                self.replica.commit_storage();
            }
            return Ok(self.digest_committed());
        };
        disk.postpone(is_postponed);
        disk.is_closing = self.shutdown.is_draining();
        disk.is_flushing = self.warm_up.needs_write();
        disk.overlap.note_load(node.live(), self.timing.sync().max(self.timing.reading().stall));
        let durable = disk.persist(&mut self.replica, now)?;
        let has_paused = self.digest_committed();
        for (slot, round) in &durable {
            node.handle_durable(now, *slot, *round, &mut self.replica);
        }
        Ok(has_paused || !durable.is_empty())
    }

    fn admits(&self, remote: Remote) -> bool {
        self.admits_votes_of(remote)
    }

    #[inline]
    fn admit_sender(&mut self, now: u64, remote: Remote) -> bool {
        let is_admitted = self.admits_votes_of(remote);
        if is_admitted {
            let who = remote.process.index();
            self.histories.meet(who, remote.run, now);
            if self.peers.list.get(who).is_some_and(|peer| peer.credentials.is_none()) {
                self.authentication.meet(who, remote.run);
            }
        }
        is_admitted
    }

    #[inline]
    fn may_call(&self) -> bool {
        self.may_call_voters()
    }

    #[inline]
    fn take_frame(&mut self, now: u64, from: Pid, frame: &[u8]) -> bool {
        let is_of_cluster = self.identity.is_named_in(frame);
        if is_of_cluster || self.identity.is_nameless() {
            self.timing.peers.note_frame(from, frame.len(), now);
        }
        !self.trusts_frames_of(from, now) && is_of_cluster && self.hold_frame(from, frame)
    }

    fn note_turn(&mut self, node: &mut Node<SlotVoting<Batch>>, times: TurnTimes) -> bool {
        self.measure_turn(times);
        self.timing.end_turn(node.meter(), times)
    }

    fn lock_file(&self) -> Option<PathBuf> {
        self.disk.as_ref().map(Disk::lock_file)
    }

    fn alarm(&mut self, slot: InstanceId, alarm: &Alarm) {
        self.events.emit(&Event::warn("alarm").with("slot", slot).with("why", alarm));
    }

    fn refused(&mut self, refused: &Refused) {
        self.report_refusal(refused);
    }

    fn expects(&self, cluster: u64) -> bool {
        self.may_be_own_name(cluster)
    }

    fn certified(&mut self, client: ClientId, names: &[String]) {
        // A member of this epoch may still have to learn of its removal from the log.
        let is_removed = |identity| {
            self.replica.membership.has_removed(identity) && self.members.place(identity).is_none()
        };
        if self.operators.admit(client, names, is_removed) {
            self.connections.all.entry(client).or_insert(Connection::Certified);
        }
    }

    fn client(&mut self, client: ClientId, what: FromClient<'_>) -> Option<usize> {
        match what {
            // The report of a conflict may need a new link, and so the proof of the secret.
            FromClient::Bytes(_)
                if self.replica.has_failed() && self.peers.at(client).is_none() =>
            {
                Some(0)
            }
            FromClient::Bytes(bytes) => self.handle_client_bytes(client, bytes),
            // Only the names in a certificate count.
            FromClient::Vouched => None,
            FromClient::Gone => {
                if let Some(Connection::Client(_, flow)) = self.connections.all.remove(&client) {
                    self.release_client(flow);
                }
                self.outgoing.is_gone(client, self.now);
                self.operations.is_gone(client);
                self.tell_machine(Notice::CallerGone(client));
                self.waiting.remove(client);
                self.rivals.remove(client);
                self.operators.note_disconnect(client);
                self.authentication.note_disconnect(client);
                self.scout.note_disconnect(client);
                self.callers.note_disconnect(client);
                self.peers.note_probe_end(client);
                if let Some(to) = self.peers.at(client) {
                    let peer = Pid::new(to);
                    let has_commands = peer == self.replica.forwards_to();
                    // A dead replica refuses each new connection, which is no news.
                    if self.table.has_answered(to) {
                        self.timing.peers.note_disconnect(to);
                        if has_commands {
                            self.replica.note_lost_route();
                        }
                    }

                    if self.peers.list[to].credentials.is_some() {
                        self.authentication.doubt(to);
                    }
                    self.authentication.drop_frames(to);
                    self.replace_link(to, None);
                    self.table.note_disconnect(to, self.now);
                    self.command_versions.note_disconnect(to);
                    self.health.versions = self.survey_versions();
                    self.timing.note_disconnect(peer, has_commands);
                    self.catch_up.note_disconnect(to, self.now);
                    self.review_rivals(to);
                }
                None
            }
        }
    }

    fn answer(&mut self, clients: &mut Clients) {
        self.write_to(clients);
    }

    fn patience(&self) -> Duration {
        if self.replica.has_failed() {
            return SHORTEST_SLEEP;
        }
        // While too many bytes wait, only a decision makes room for further requests.
        let has_room = self.replica.room() > 0 && !self.connections.is_full;
        let is_braking = self.outgoing.brake.is_holding();
        let has_requests =
            has_room && !is_braking && self.embedded.as_ref().is_some_and(Sessions::have_more);
        let has_work = self.is_reclaiming || self.replica.has_postponed_turn();
        if self.outgoing.streams.more || has_requests || has_work {
            return Duration::ZERO;
        }
        if let Some(patience) = self.operations.patience() {
            return patience;
        }
        // A new cluster takes several turns to begin, which no message triggers if it has one
        // replica.
        let is_beginning = self.identity.is_nameless() && self.now < catch_up::SETTLED;
        if self.outgoing.is_being_written()
            || self.catch_up.waits()
            || is_beginning
            || is_braking
            || self.warm_up.needs_write()
            || self.disk.as_ref().is_some_and(|disk| disk.overlap.is_running())
        {
            return SHORTEST_SLEEP;
        }
        let patience = if self.replica.open() > 0 || self.timing.is_watching(self.now) {
            // The evidence for a longer time-out may end at any moment.
            Duration::from_nanos(self.timing.configured() / 4)
        } else {
            Duration::MAX
        };
        let patience = patience.min(self.waiting.patience(self.now));
        self.embedded.as_ref().and_then(Sessions::patience).map_or(patience, |it| it.min(patience))
    }
}
