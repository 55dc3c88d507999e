//! A server together with the algorithm of its [segment](crate::ordering::segment). For example, when the
//! replica has applied and stored a seal that names Raft, a node of Raft starts from `init`.
//!
//! That node shares the connections of the slots' node. Its frames have a cluster name of their own,
//! and the first slot of the segment in the place of the fingerprint.
//!
//! | rule | protects |
//! |---|---|
//! | a segment starts when all slots before it are durable | the entries of the last one, whose votes the start deletes |
//! | no segment starts twice from `init`, or after a later one | the proof, in which no process forgets |
//! | the replica that hears a later segment asks the sender for the log | progress: the others have left its rounds |
//! | a frozen run takes no step, also after a restart | the reports for a [forced seal](crate::ordering::ending) |

mod segment_run;
mod thrift;

use super::fallback::Fallback;
use super::{Protocol, Server};
use crate::batch::Batch;
use crate::cluster::ClusterId;
use crate::disk::Disk;
use crate::error::ReplicaError;
use crate::injected_bug::{Bug, injected};
use crate::journal::{RoundEntry, Seat};
use crate::machine::StateMachine;
use crate::ordering::SegmentNode;
use crate::ordering::segment::{Cause, Segment};
use heardof_algorithms_log::SlotVoting;
use heardof_core::Pid;
use heardof_core::trace::Record;
use heardof_core::value::digest_bytes;
use heardof_net::{ClientId, Clients, Extensions, FromClient, NetError, Refused, Service};
use heardof_node::meter::Measurements;
use heardof_node::turn::TurnTimes;
use heardof_node::{Alarm, App, Config, InstanceId, Join, Node, Timing, wire};
use segment_run::{RunError, SegmentRun};
use std::collections::VecDeque;
use std::path::PathBuf;
use std::time::Duration;
use thrift::{MAX_WAIT, Thrift};

/// How many frames and bytes are kept for a segment that has not started here. A slow member starts
/// it late, and would lag until the next seal if it missed a round.
const MAX_EARLY_FRAMES: usize = 4096;
const MAX_EARLY_BYTES: usize = 4 << 20;

type Slots = SlotVoting<Batch>;
type WrapNode = Box<dyn Fn(Box<dyn SegmentNode>) -> Box<dyn SegmentNode>>;

/// What the simulation needs to replay the segments.
#[cfg_attr(not(any(test, feature = "testing")), expect(dead_code, reason = "only it reads this"))]
pub(crate) enum Recorded {
    Start { segment: Segment, is_resumed: bool },
    Rounds { first: u64, records: Vec<Record> },
}

/// The service of one epoch. It is no part of [`Server`], which may be sent to another thread.
pub(crate) struct Segmented<'a, S, F: Protocol> {
    pub(crate) server: &'a mut Server<S, F>,
    run: Option<SegmentRun>,
    /// A frozen run without a journal. One with a journal is dropped, and restarts from that.
    paused: Option<SegmentRun>,
    fallback: Fallback,
    is_closed: bool,
    /// The first slot of the last segment that was started, or left without a start. It is less
    /// while a dropped run waits for its restart.
    started: u64,
    /// The cluster name in the frames, and its digest, once the cluster has an identity.
    cluster: Option<(String, u64)>,
    /// Frames of segments that have not started, with their first slots.
    early: VecDeque<(u64, Pid, Vec<u8>)>,
    early_bytes: usize,
    /// The last frames of a run that has ended.
    parting: VecDeque<(Pid, Vec<u8>)>,
    /// What the last run has measured, until another node orders.
    measurements: Option<Measurements>,
    thrift: Thrift,
    pub(crate) recorded: Option<Vec<Recorded>>,
    /// Lets the simulation make an algorithm fail.
    pub(crate) wrap_node: Option<WrapNode>,
}

impl<'a, S: StateMachine, F: Protocol> Segmented<'a, S, F> {
    pub(crate) fn new(server: &'a mut Server<S, F>) -> Self {
        Segmented {
            thrift: Thrift::new(server.members.list.len()),
            server,
            run: None,
            paused: None,
            fallback: Fallback::default(),
            is_closed: false,
            started: 0,
            cluster: None,
            early: VecDeque::new(),
            early_bytes: 0,
            parting: VecDeque::new(),
            measurements: None,
            recorded: None,
            wrap_node: None,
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
        let name = format!("{} {id} segments 1", self.server.members.cluster());
        let digest = digest_bytes(name.as_bytes());
        self.cluster = Some((name, digest));
    }

    /// Lets the run take a step, if there is one.
    #[inline]
    fn drive(
        &mut self,
        step: impl FnOnce(&mut SegmentRun, &mut Server<S, F>) -> Result<(), RunError>,
    ) {
        let Some(run) = &mut self.run else { return };
        let result = step(run, self.server);
        if let Some(recorded) = self.recorded.as_mut().filter(|_| !run.records.is_empty()) {
            let records = std::mem::take(&mut run.records);
            recorded.push(Recorded::Rounds { first: run.first(), records });
        }
        if let Err(error) = result {
            match error.cause() {
                Some(cause) => self.complain(cause, error.to_string()),
                None => self.fail(error.to_string()),
            }
        }
    }

    /// The algorithm has failed here. For the others that is a crash.
    #[cold]
    fn complain(&mut self, cause: Cause, why: String) {
        let first = self.run.as_ref().map(SegmentRun::first);
        self.stop_run();
        self.paused = None;

        let Server { replica, events, now, .. } = &*self.server;
        let current = replica.segment();
        if first.is_none_or(|first| first == current.first) {
            events.emit(&self.fallback.note_failure(current.clone(), cause, why, *now));
        }
    }

    /// Why the algorithm has last failed here.
    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn failure(&self) -> Option<&str> {
        self.fallback.failure()
    }

    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn is_frozen(&self) -> bool {
        self.fallback.is_frozen(self.server.replica.segment().first, self.server.disk.as_ref())
    }

    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn holds_rounds(&self) -> bool {
        self.run.is_some() && self.thrift.holds_frames()
    }

    /// Keeps the run from taking steps within its segment.
    fn stop_run(&mut self) {
        let Some(mut run) = self.run.take() else { return };
        if self.server.disk.is_none() {
            // A member without a disk answers only what its own run or a peer has applied.
            self.fallback.note_stop(run.first(), Some(run.next_slot()));
            self.paused = Some(run);
            return;
        }

        self.fallback.note_stop(run.first(), run.committed_end());
        self.measurements = Some(run.meter().measurements());
        self.started = run.first() - 1;
    }

    /// Takes a step of the forced seal, and stops or resumes the run accordingly.
    #[cold]
    fn supervise(&mut self, now: u64) {
        self.fallback.step(self.server, now);

        let first = self.server.replica.segment().first;
        self.paused.take_if(|run| run.first() != first);
        if self.fallback.is_frozen(first, self.server.disk.as_ref()) {
            self.end_stale_run();
            self.drive(|run, server| run.store(server.disk.as_mut()));
            self.stop_run();
        } else if let Some(run) = self.paused.take() {
            self.fallback.note_start(first);
            self.run = Some(run);
        }
        self.fallback.store(self.server);
    }

    /// Ends the rounds before the last sync. For the others that is a crash.
    #[cold]
    fn close(&mut self) {
        self.is_closed = true;
        self.stop_run();
        self.fallback.note_close(self.server);
    }

    #[cold]
    fn fail(&mut self, why: String) {
        self.run = None;
        let segment = self.server.replica.segment().clone();
        self.server.replica.fail(ReplicaError::Ordering { segment, why });
    }

    /// Ends the run if the replica has left its segment. For the others that is a crash.
    #[inline]
    fn end_stale_run(&mut self) {
        let replica = &self.server.replica;
        let is_stale =
            |run: &SegmentRun| run.first() != replica.segment().first || !replica.is_member();
        if self.run.as_ref().is_some_and(is_stale) {
            self.end_run();
        }
    }

    fn end_run(&mut self) {
        self.drive(|run, server| run.store(server.disk.as_mut()));
        let Some(mut run) = self.run.take() else { return };
        self.measurements = Some(run.meter().measurements());
        let mut frame = vec![];
        while let Some(to) = run.poll_transmit(&mut frame) {
            self.parting.push_back((to, frame.clone()));
        }
    }

    #[inline]
    fn may_start(&self) -> bool {
        let Server { replica, disk, now, .. } = &*self.server;
        let first = replica.segment().first;
        let is_stored = |disk: &Disk| {
            // A node takes the rounds from which it restarts for durable.
            let rounds = disk.rounds().first();
            (disk.has_slots_before(first) || injected(Bug::StartedBeforeDurable))
                && (rounds < first || rounds == first && disk.has_written_rounds())
        };
        self.started < first
            && !self.is_closed
            && replica.is_member()
            && !replica.has_left_epoch()
            && !self.server.has_left_rounds()
            && disk.as_ref().is_none_or(is_stored)
            && !self.fallback.is_suspended(first, disk.as_ref(), *now)
    }

    #[cold]
    fn start(&mut self, slots: &mut Node<Slots>, now: u64) {
        let Server { replica, disk, .. } = &mut *self.server;
        let segment = replica.segment().clone();
        self.started = segment.first;
        self.fallback.note_segment(&segment);
        if !segment.ordering.is_algorithm() {
            let (me, n) = replica.place();
            let seat = Seat { segment, me, n };
            self.measurements.take().into_iter().for_each(|last| slots.meter().resume(now, last));
            // An empty checkpoint deletes the rounds of the last algorithm.
            disk.iter_mut().for_each(|disk| disk.store_round(&seat, RoundEntry::default()));
            return;
        }
        assert!(
            replica.votes_from().is_some_and(|from| from <= segment.first),
            "a member remembers all its votes in its segment"
        );

        let is_durable = disk.is_some();
        replica.forget_commits();
        self.fallback.note_start(segment.first);
        self.measurements.get_or_insert_with(|| slots.meter().measurements());
        self.start_run(segment, is_durable, now);
        let Some(run) = &mut self.run else { return };
        self.early.retain(|(first, from, frame)| {
            if *first == run.first() {
                run.handle_frame(now, *from, frame);
            }
            *first > run.first()
        });
        self.early_bytes = self.early.iter().map(|(_, _, frame)| frame.len()).sum();
    }

    fn start_run(&mut self, segment: Segment, is_durable: bool, now: u64) {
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
            return self.fail(why.into());
        }

        let node = algorithm.node(config, &mut stored.iter().flat_map(|rounds| rounds.for_node()));
        match node {
            Ok(node) => {
                let node = self.wrap_node.iter().fold(node, |node, wrap| wrap(node));
                let run = self.run.insert(SegmentRun::new(seat, node, orderings.segment_bytes));
                run.meter().resume(now, self.measurements.take().unwrap_or_default());
                run.update_needed_turn(replica);
                run.start(replica, now);
                if let Some(recorded) = &mut self.recorded {
                    recorded.push(Recorded::Start { segment, is_resumed });
                }
            }
            Err(why) if is_resumed => self.fail(why),
            // `init` has panicked, before any message.
            Err(why) => {
                self.started = segment.first - 1;
                self.fallback.note_stop(segment.first, Some(segment.first));
                self.complain(Cause::Panic, why);
            }
        }
    }

    /// Takes a valid frame of a segment that does not run here.
    #[cold]
    fn handle_other_segment(&mut self, now: u64, first: u64, from: Pid, frame: &[u8]) {
        if first > self.started {
            self.early_bytes += frame.len();
            while (self.early.len() >= MAX_EARLY_FRAMES || self.early_bytes > MAX_EARLY_BYTES)
                && let Some((_, _, oldest)) = self.early.pop_front()
            {
                self.early_bytes -= oldest.len();
            }
            self.early.push_back((first, from, frame.to_vec()));
            self.server.note_segment_of(from.index(), first);
        } else if first == self.server.replica.segment().first {
            // Its own run has stopped, and the others go on.
            self.server.replica.note_behind();
        } else if injected(Bug::DeletedSegmentVotes)
            && self.server.replica.has_algorithm()
            // Each answer is a late frame for others, so answering all of them would never end.
            && self.server.env.system.random().is_multiple_of(32)
            && let Some(current) = self.run.take()
        {
            self.start_run(Segment { first, ..self.server.replica.segment().clone() }, false, now);
            self.run.iter_mut().for_each(|run| _ = run.handle_frame(now, from, frame));
            self.end_run();
            self.run = Some(current);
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

        if let Some(run) = &mut self.run {
            run.note_idle_peers(self.thrift.is_active());
            self.thrift.set_surplus(|member| run.is_spare(member));
        } else if replica.has_algorithm() {
            self.thrift.set_surplus(|_| false);
        }
    }

    fn has_synced(&self) -> bool {
        self.run.as_ref().is_some_and(SegmentRun::awaits_disk)
            && self.server.disk.as_ref().is_some_and(Disk::has_written_rounds)
    }
}

impl<S: StateMachine, F: Protocol> App<Slots> for Segmented<'_, S, F> {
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

impl<S: StateMachine, F: Protocol> Service<Slots> for Segmented<'_, S, F> {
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
            }
            run.handle_timer(now);
            run.scan(&mut server.replica)?;
            if let Err(slot) = run.apply(&mut server.replica) {
                server.stop_for_conflict(slot);
            }
            Ok(())
        });
        if self.server.replica.has_algorithm() && now >= self.fallback.due_at() {
            self.supervise(now);
        }
        self.server.report_run(self.run.as_ref().and_then(SegmentRun::end));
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
        let has_offered = self.run.as_mut().is_some_and(|run| run.handle_sent(now));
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
        let meter = self.run.as_mut().map_or(node.meter(), SegmentRun::meter);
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

        self.server.timing.peers.note_frame(from);
        if !self.server.trusts_frames_of(from, now) && self.server.hold_frame(from, frame) {
            return true;
        }
        if let Some(run) = self.run.as_mut().filter(|run| run.first() == first) {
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
        self.thrift.next_frame(frame, |frame| {
            if let Some(to) = node.poll_transmit(frame) {
                return Some(to);
            }
            if let Some((to, parting)) = self.parting.pop_front() {
                *frame = parting;
                return Some(to);
            }
            self.run.as_mut()?.poll_transmit(frame)
        })
    }

    fn patience(&self) -> Duration {
        let mut patience = self.server.patience();
        if self.thrift.holds_frames() {
            patience = patience.min(Duration::from_nanos(MAX_WAIT));
        }
        if self.run.is_none() && !self.server.replica.has_algorithm() {
            return patience;
        }

        let due_at = self.run.as_ref().map_or(u64::MAX, SegmentRun::due_at);
        let mut pause = due_at.min(self.fallback.wakes_at()).saturating_sub(self.server.now);
        if self.server.replica.request().next().is_some() {
            // The replica's timers count longer pauses as a suspension of the process.
            pause = pause.min(self.server.timing.election_timeout() / 2);
        }
        patience.min(Duration::from_nanos(pause))
    }

    fn extensions(&mut self) -> Extensions {
        self.server.extensions()
    }

    fn begin(&mut self, node: &mut Node<Slots>) {
        self.server.begin(node);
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
}
