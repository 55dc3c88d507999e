//! A server together with the algorithm of its [segment](crate::ordering::segment). For example,
//! when the replica has applied and stored a seal that names Raft, a node of Raft starts from `init`.
//!
//! That node shares the connections of the slots' node. Its frames have a cluster name of their own,
//! and the first slot of the segment in the place of the fingerprint.
//!
//! [`Life`] decides when it runs. A replica that hears a later segment asks the sender for the log,
//! because the others have left its rounds.

mod early;
mod forced_seal;
mod neglect;
mod segment_run;
mod thrift;

use super::{Protocol, Server};
use crate::batch::Batch;
use crate::cluster::ClusterId;
use crate::cluster::members::ClusterNames;
use crate::disk::Disk;
use crate::error::ReplicaError;
use crate::injected_bug::{Bug, injected};
use crate::journal::{RoundEntry, Seat};
use crate::machine::InnerMachine;
use crate::ordering::SegmentNode;
use crate::ordering::life::{self, Life, Stored};
use crate::ordering::segment::{Cause, Segment};
use early::EarlyFrames;
use heardof_algorithms_log::SlotVoting;
use heardof_core::Pid;
use heardof_core::trace::Record;
use heardof_core::value::digest_bytes;
use heardof_net::{ClientId, Clients, Extensions, FromClient, NetError, Refused, Remote, Service};
use heardof_node::meter::Measurements;
use heardof_node::turn::{TurnTimes, bounded_sleep};
use heardof_node::{Alarm, App, Config, InstanceId, Join, Node, Timing, wire};
use segment_run::{RunError, SegmentRun};
use std::collections::VecDeque;
use std::path::PathBuf;
use std::time::Duration;
use thrift::{MAX_WAIT, Thrift};

type Slots = SlotVoting<Batch>;
type WrapNode = Box<dyn Fn(Box<dyn SegmentNode>) -> Box<dyn SegmentNode>>;

/// What the simulation needs to replay the segments.
#[cfg_attr(not(any(test, feature = "testing")), expect(dead_code, reason = "only it reads this"))]
pub(crate) enum Recorded {
    Start { segment: Segment, is_resumed: bool },
    Rounds { first: u64, records: Vec<Record> },
}

#[inline]
fn record_rounds(recorded: &mut Option<Vec<Recorded>>, run: &mut SegmentRun) {
    if let Some(recorded) = recorded.as_mut().filter(|_| !run.records.is_empty()) {
        let records = std::mem::take(&mut run.records);
        recorded.push(Recorded::Rounds { first: run.first(), records });
    }
}

/// Why a run does not start.
enum StartError {
    /// Its stored rounds cannot be used.
    Journal(String),
    /// `init` has panicked, before any message.
    Init(String),
}

/// The service of one epoch. It is no part of [`Server`], which may be sent to another thread.
pub(crate) struct Segmented<'a, S, F: Protocol> {
    pub(crate) server: &'a mut Server<S, F>,
    life: Life<SegmentRun>,
    /// The cluster name in the frames, and its digest, once the cluster has an identity.
    cluster: Option<(String, u64)>,
    early: EarlyFrames,
    /// The last frames of a run that has ended.
    parting: VecDeque<(Pid, Vec<u8>)>,
    /// What the last run has measured, until another node orders.
    measurements: Option<Measurements>,
    thrift: Thrift,
    pub(crate) recorded: Option<Vec<Recorded>>,
    /// Lets the simulation make an algorithm fail.
    pub(crate) wrap_node: Option<WrapNode>,
    /// Why the algorithm has last failed here, for the simulation.
    pub(crate) failure: Option<String>,
}

impl<'a, S: InnerMachine, F: Protocol> Segmented<'a, S, F> {
    pub(crate) fn new(server: &'a mut Server<S, F>) -> Self {
        Segmented {
            thrift: Thrift::new(server.members.list.len()),
            life: Life::new(server.disk.is_some()),
            server,
            cluster: None,
            early: EarlyFrames::default(),
            parting: VecDeque::new(),
            measurements: None,
            recorded: None,
            wrap_node: None,
            failure: None,
        }
    }

    #[inline]
    fn cluster(&mut self) -> Option<&(String, u64)> {
        if self.cluster.is_none() {
            let id = self.server.replica.charter()?.id;
            self.name_cluster(id);
        }
        self.cluster.as_ref()
    }

    #[cold]
    fn name_cluster(&mut self, id: ClusterId) {
        let name = ClusterNames::new(self.server.members.epoch, id).of_segments;
        let digest = digest_bytes(name.as_bytes());
        self.cluster = Some((name, digest));
    }

    /// Lets the run take a step, if there is one.
    #[inline]
    fn drive(
        &mut self,
        step: impl FnOnce(&mut SegmentRun, &mut Server<S, F>) -> Result<(), RunError>,
    ) {
        let Some(run) = self.life.run_mut() else { return };
        let result = step(run, self.server);
        record_rounds(&mut self.recorded, run);
        if let Err(error) = result {
            self.handle_run_error(&error);
        }
    }

    #[cold]
    fn handle_run_error(&mut self, error: &RunError) {
        if let Some(cause) = error.cause() {
            let end = self.prepare_stop();
            self.complain(cause, error.to_string(), end);
        } else {
            self.life.end();
            self.stop_replica(error.to_string());
        }
    }

    fn stop_replica(&mut self, why: String) {
        let segment = self.server.replica.segment().clone();
        self.server.replica.fail(ReplicaError::Ordering { segment, why });
    }

    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn holds_rounds(&self) -> bool {
        self.life.run().is_some() && self.thrift.holds_frames()
    }

    /// The first slot of the replica's segment.
    #[inline]
    fn first(&self) -> u64 {
        self.server.replica.segment().first
    }

    fn stored(&self) -> Option<Stored> {
        self.server.disk.as_ref().map(|disk| disk.stored(self.first()))
    }

    /// The run is about to stop within its segment. Returns the slot from which on it has committed
    /// nothing, if that is known.
    fn prepare_stop(&mut self) -> Option<u64> {
        let run = self.life.run_mut()?;
        if self.server.disk.is_none() {
            // A member without a disk answers only what its own run or a peer has applied.
            return Some(run.next_slot());
        }

        self.measurements = Some(run.meter().measurements());
        run.committed_end()
    }

    /// Ends the run if the replica has left its segment.
    #[inline]
    fn end_stale_run(&mut self) {
        let is_stale =
            |run: &SegmentRun| run.first() != self.first() || !self.server.replica.is_member();
        if self.life.run().is_some_and(is_stale) {
            self.end_run();
        }
    }

    #[cold]
    fn end_run(&mut self) {
        self.drive(|run, server| run.store(server.disk.as_mut()));
        if let Some(run) = self.life.end() {
            self.retire(run);
        }
    }

    /// Keeps the measurements and the last frames of a run.
    fn retire(&mut self, mut run: SegmentRun) {
        self.measurements = Some(run.meter().measurements());
        let mut frame = vec![];
        while let Some(to) = run.poll_transmit(&mut frame) {
            self.parting.push_back((to, frame.clone()));
        }
    }

    #[inline]
    fn may_start(&self) -> bool {
        // Nearly all turns end at the first condition, and gather no facts.
        self.life.awaits(self.first()) && self.life.may_start(&self.start_facts())
    }

    #[cold]
    fn start_facts(&self) -> life::Facts {
        let Server { replica, handover, now, .. } = &*self.server;
        life::Facts {
            first: self.first(),
            takes_part: replica.is_member()
                && !replica.has_left_epoch()
                && !handover.skips(replica.segment()),
            is_frozen: self.is_frozen(),
            stored: self.stored(),
            now: *now,
        }
    }

    #[cold]
    fn start(&mut self, slots: &mut Node<Slots>, now: u64) {
        let facts = self.start_facts();
        let Server { replica, disk, fallback, .. } = &mut *self.server;
        let segment = replica.segment().clone();
        fallback.note_segment(&segment);
        if !segment.ordering.is_algorithm() {
            let (me, n) = replica.place();
            let seat = Seat { segment, me, n };
            self.measurements.take().into_iter().for_each(|last| slots.meter().resume(now, last));
            // An empty checkpoint deletes the rounds of the last algorithm.
            disk.iter_mut().for_each(|disk| disk.store_round(&seat, RoundEntry::default()));
            return self.life.start(&facts, None);
        }
        assert!(
            replica.votes_from().is_some_and(|from| from <= segment.first),
            "a member remembers all its votes in its segment"
        );

        replica.forget_commits();
        self.measurements.get_or_insert_with(|| slots.meter().measurements());
        match self.new_run(segment, facts.stored.is_some(), now) {
            Ok(mut run) => {
                self.early
                    .release(facts.first, |from, frame| _ = run.handle_frame(now, from, frame));
                self.life.start(&facts, Some(run));
            }
            Err(error) => {
                self.life.start(&facts, None);
                match error {
                    StartError::Journal(why) => self.stop_replica(why),
                    StartError::Init(why) => self.complain(Cause::Panic, why, Some(facts.first)),
                }
            }
        }
    }

    fn new_run(
        &mut self,
        segment: Segment,
        is_durable: bool,
        now: u64,
    ) -> Result<SegmentRun, StartError> {
        let (me, n) = self.server.replica.place();
        let (name, _) = self.cluster().expect("the charter precedes the first seal").clone();
        let Server { replica, disk, orderings, timing, env, .. } = &mut *self.server;
        let config = Config {
            // The node would keep the server's current time-out as its minimum for the whole
            // segment. It continues the measurements of the last node instead.
            timing: Timing {
                round_timeout: timing.configured(),
                grace: timing.configured() / 4,
                gather: 0,
            },
            seed: env.system.random(),
            park: is_durable,
            record: self.recorded.is_some(),
            ..Config::new(&name, segment.first, me, n)
        };

        let algorithm = orderings.find(&segment.ordering).expect("a member supports its segment");
        let stored =
            disk.as_ref().map(Disk::rounds).filter(|rounds| rounds.first() == segment.first);
        let is_resumed = stored.is_some();
        let seat = Seat { segment: segment.clone(), me, n };
        if stored.is_some_and(|rounds| rounds.seat.as_ref() != Some(&seat)) {
            let why = "it has run with another list of members; restore the earlier configuration";
            return Err(StartError::Journal(why.into()));
        }

        let node = algorithm.node(config, &mut stored.iter().flat_map(|rounds| rounds.for_node()));
        let node = node.map_err(if is_resumed { StartError::Journal } else { StartError::Init })?;
        let node = self.wrap_node.iter().fold(node, |node, wrap| wrap(node));

        let mut run = SegmentRun::new(seat, node, orderings.segment_bytes);
        run.meter().resume(now, self.measurements.take().unwrap_or_default());
        run.update_needed_turn(replica);
        run.start(replica, now);
        if let Some(recorded) = &mut self.recorded {
            recorded.push(Recorded::Start { segment, is_resumed });
        }
        Ok(run)
    }

    /// Takes a valid frame of a segment that does not run here.
    #[cold]
    fn handle_other_segment(&mut self, now: u64, first: u64, from: Pid, frame: &[u8]) {
        if self.life.awaits(first) {
            self.early.push(first, from, frame);
            self.server.note_segment_of(from.index(), first);
        } else if first == self.first() {
            // Its own run has stopped, and the others go on.
            self.server.replica.note_behind();
        } else if injected(Bug::DeletedSegmentVotes)
            && self.server.replica.has_algorithm()
            // Each answer is a late frame for others, so answering all of them would never end.
            && self.server.env.system.random().is_multiple_of(32)
            && self.life.run().is_some()
        {
            let deleted = Segment { first, ..self.server.replica.segment().clone() };
            let Ok(mut run) = self.new_run(deleted, false, now) else { return };
            run.handle_frame(now, from, frame);
            if run.store(self.server.disk.as_mut()).is_ok() {
                record_rounds(&mut self.recorded, &mut run);
                self.retire(run);
            }
        }
    }

    /// Frames are held only in the steady state of a leader, if no other replica has clients.
    #[inline]
    fn update_thrift(&mut self, now: u64, goes_on: bool) {
        let Server { replica, shutdown, timing, me, .. } = &mut *self.server;
        self.thrift.turn(now, replica.open() > 0);

        let is_steady = goes_on
            && (replica.has_algorithm() || replica.leader() == *me)
            && !replica.has_left_epoch()
            && !shutdown.is_draining();
        let may_wait = timing.election_timeout() >= 2 * MAX_WAIT;
        if replica.take_hurry() || !is_steady || !may_wait {
            self.thrift.suspend();
        }

        if let Some(run) = self.life.run_mut() {
            run.note_idle_peers(self.thrift.is_active());
            self.thrift.set_surplus(|member| run.is_spare(member));
        } else if replica.has_algorithm() {
            self.thrift.set_surplus(|_| false);
        }
    }

    fn has_synced(&self) -> bool {
        self.life.run().is_some_and(SegmentRun::awaits_disk)
            && self.server.disk.as_ref().is_some_and(Disk::has_written_rounds)
    }
}

impl<S: InnerMachine, F: Protocol> App<Slots> for Segmented<'_, S, F> {
    fn join(&mut self, slot: InstanceId) -> Join<Slots> {
        self.server.join(slot)
    }

    fn decided(&mut self, slot: InstanceId, outputs: &Slots, told_by: Option<Pid>) {
        self.thrift.note_decision(slot);
        self.server.decided(slot, outputs, told_by);
    }

    fn keep(&mut self, slot: InstanceId, round: u64, state: &Slots) {
        self.server.keep(slot, round, state);
    }
}

impl<S: InnerMachine, F: Protocol> Service<Slots> for Segmented<'_, S, F> {
    fn turn(&mut self, node: &mut Node<Slots>, now: u64) -> bool {
        while let Some((from, frame)) = self.server.histories.next_released() {
            if !self.take_frame(now, from, &frame) {
                node.handle_frame(now, from, &frame, self);
            }
        }
        self.end_stale_run();
        self.drive(|run, server| {
            if server.timing.is_due(now) {
                server.timing.read_segment(run.meter().reading(now));
                run.update_needed_turn(&server.replica);
                server.timing.peers.distances().for_each(|(q, is)| run.meter().set_distant(q, is));
            }
            run.handle_timer(now);
            run.scan(&mut server.replica)?;
            if let Err(slot) = run.apply(&mut server.replica) {
                server.stop_for_conflict(slot);
            }
            Ok(())
        });
        if self.server.replica.has_algorithm() && now >= self.server.fallback.due_at() {
            self.supervise(now);
        }
        self.server.report_run(self.life.run().and_then(SegmentRun::end));
        let goes_on = self.server.turn(node, now);

        self.end_stale_run();
        if self.may_start() {
            self.start(node, now);
        }
        self.drive(|run, server| {
            run.offer(&mut server.replica, now);
            run.scan(&mut server.replica)?;
            run.store(server.disk.as_mut())
        });
        self.update_thrift(now, goes_on);

        if !goes_on && self.server.shutdown.is_draining() && self.server.disk.is_some() {
            self.close();
        }
        goes_on
    }

    fn sync(&mut self, node: &mut Node<Slots>, now: u64) -> Result<bool, NetError> {
        let has_offered = self.life.run_mut().is_some_and(|run| run.handle_sent(now));
        if has_offered {
            self.drive(|run, server| run.store(server.disk.as_mut()));
        }
        Ok(self.server.sync(node, now)? || has_offered || self.has_synced() || self.may_start())
    }

    fn synced(&mut self, now: u64) {
        if self.has_synced() {
            self.drive(|run, server| {
                run.confirm(now);
                run.store(server.disk.as_mut())
            });
        }
    }

    fn note_turn(&mut self, node: &mut Node<Slots>, times: TurnTimes) -> bool {
        self.server.measure_turn(times);
        let meter = self.life.run_mut().map_or(node.meter(), SegmentRun::meter);
        self.server.timing.end_turn(meter, times)
    }

    fn lock_file(&self) -> Option<PathBuf> {
        self.server.lock_file()
    }

    #[inline]
    fn take_frame(&mut self, now: u64, from: Pid, frame: &[u8]) -> bool {
        let Some((_, cluster, first)) = wire::names(frame) else { return false };
        if self.cluster().is_none_or(|(_, own)| *own != cluster) {
            self.thrift.note_frame(from, frame);
            return self.server.take_frame(now, from, frame);
        }

        self.server.timing.peers.note_frame(from, frame.len(), now);
        if !self.server.trusts_frames_of(from, now) && self.server.hold_frame(from, frame) {
            return true;
        }
        if let Some(run) = self.life.run_mut().filter(|run| run.first() == first) {
            self.thrift.note_segment_frame(from, frame);
            return run.handle_frame(now, from, frame);
        }

        let (me, n) = self.server.replica.place();
        let is_valid = from != me
            && from.index() < n
            && wire::decode(frame).is_ok_and(|frame| frame.header.sender == from);
        if is_valid {
            self.handle_other_segment(now, first, from, frame);
        }
        is_valid
    }

    #[inline]
    fn next_frame(&mut self, node: &mut Node<Slots>, frame: &mut Vec<u8>) -> Option<Pid> {
        let mut poll = |frame: &mut Vec<u8>| {
            if let Some(to) = node.poll_transmit(frame) {
                return Some(to);
            }
            if let Some((to, parting)) = self.parting.pop_front() {
                *frame = parting;
                return Some(to);
            }
            self.life.run_mut()?.poll_transmit(frame)
        };
        self.server
            .authentication
            .next_frame(frame, |frame| self.thrift.next_frame(frame, &mut poll))
    }

    fn patience(&self) -> Duration {
        let mut patience = self.server.patience();
        if self.thrift.holds_frames() {
            patience = patience.min(Duration::from_nanos(MAX_WAIT));
        }
        if self.life.run().is_none() && !self.server.replica.has_algorithm() {
            return patience;
        }

        let due_at = self.life.run().map_or(u64::MAX, SegmentRun::due_at);
        let mut pause = due_at.min(self.server.fallback.wakes_at()).saturating_sub(self.server.now);
        if self.server.replica.request().next().is_some() {
            // The replica's timers count longer pauses as a suspension of the process.
            pause = pause.min(self.server.timing.election_timeout() / 2);
        }
        patience.min(Duration::from_nanos(pause))
    }

    fn sleep_for(&self, idle: Duration) -> Duration {
        let sleep = bounded_sleep(idle.min(self.patience()));

        // The shortest sleep would be a large part of a round trip.
        let pause = self.server.replica.pause(self.server.now).filter(|pause| *pause > 0);
        pause.map_or(sleep, |pause| sleep.min(Duration::from_nanos(pause)))
    }

    fn extensions(&mut self) -> Extensions {
        self.server.extensions()
    }

    fn begin(&mut self, node: &mut Node<Slots>) {
        self.server.begin(node);
    }

    fn admits(&self, remote: Remote) -> bool {
        self.server.admits_votes_of(remote)
    }

    #[inline]
    fn admit_sender(&mut self, now: u64, remote: Remote) -> bool {
        self.server.admit_sender(now, remote)
    }

    #[inline]
    fn may_call(&self) -> bool {
        self.server.may_call_voters()
    }

    fn certified(&mut self, client: ClientId, names: &[String]) {
        self.server.certified(client, names);
    }

    fn client(&mut self, client: ClientId, what: FromClient<'_>) -> Option<usize> {
        self.server.client(client, what)
    }

    fn answer(&mut self, clients: &mut Clients) {
        self.server.answer(clients);
    }

    fn alarm(&mut self, slot: InstanceId, alarm: &Alarm) {
        self.server.alarm(slot, alarm);
    }

    fn refused(&mut self, refused: &Refused) {
        self.server.refused(refused);
    }

    fn expects(&self, cluster: u64) -> bool {
        self.server.expects(cluster)
    }
}
