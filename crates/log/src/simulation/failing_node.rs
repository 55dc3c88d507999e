//! The node of an algorithm that stalls, halts or panics after a chosen number of events.

use crate::Batches;
use crate::ordering::SegmentNode;
use heardof_core::Pid;
use heardof_node::meter::Meter;
use heardof_node::proposer::Target;
use heardof_node::{Alarm, Attempt, Counters, Engine, InstanceId, Offer, Output};
use std::any::Any;
use std::cell::Cell;
use std::rc::Rc;

/// Whether the algorithms of a run fail.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) enum Algorithms {
    #[default]
    Correct,
    /// They fail at some time.
    Unreliable,
    /// They are failing, since the cluster has had these members.
    Failing(Vec<usize>),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Failure {
    /// It hears no peer.
    Stall,
    Halt,
    Panic,
}

/// What the algorithms of one host do, until they are repaired. A restart does not help.
#[derive(Clone, Copy, Debug)]
pub(super) struct Flaw {
    pub(super) failure: Failure,
    pub(super) events_left: u64,
}

pub(super) type SharedFlaw = Rc<Cell<Option<Flaw>>>;

pub(super) struct FailingNode {
    node: Box<dyn SegmentNode>,
    flaw: SharedFlaw,
    /// It has halted or panicked, and takes no more steps.
    stop: Option<Failure>,
}

impl FailingNode {
    pub(super) fn wrap(node: Box<dyn SegmentNode>, flaw: SharedFlaw) -> Box<dyn SegmentNode> {
        Box::new(FailingNode { node, flaw, stop: None })
    }

    fn failure(&self) -> Option<Failure> {
        self.flaw.get().filter(|flaw| flaw.events_left == 0).map(|flaw| flaw.failure)
    }

    /// Handles an event, at whose end the algorithm may fail.
    fn event<T: Default>(&mut self, handle: impl FnOnce(&mut dyn SegmentNode) -> T) -> T {
        if self.stop.is_some() {
            return T::default();
        }
        let result = handle(&mut *self.node);

        let count = |flaw: Flaw| Flaw { events_left: flaw.events_left.saturating_sub(1), ..flaw };
        self.flaw.update(|flaw| flaw.map(count));
        self.stop = self.failure().filter(|failure| *failure != Failure::Stall);
        result
    }
}

impl Engine for FailingNode {
    fn handle_start(&mut self, now: u64) {
        self.event(|node| node.handle_start(now));
    }
    fn handle_frame(&mut self, now: u64, from: Pid, bytes: &[u8]) {
        self.accept_frame(now, from, bytes);
    }
    fn accept_frame(&mut self, now: u64, from: Pid, bytes: &[u8]) -> bool {
        self.failure() == Some(Failure::Stall)
            || self.event(|node| node.accept_frame(now, from, bytes))
    }
    fn handle_timer(&mut self, now: u64) {
        self.event(|node| node.handle_timer(now));
    }
    fn handle_durable(&mut self, now: u64, instance: InstanceId, round: u64) -> bool {
        self.event(|node| node.handle_durable(now, instance, round))
    }
    fn poll_output(&mut self) -> Option<(InstanceId, Output)> {
        let alarm = || Alarm::Panic { round: 0, function: "update", what: "simulated".into() };
        let has_panicked = self.stop == Some(Failure::Panic);
        self.node.poll_output().or_else(|| has_panicked.then(|| (0, Output::Alarm(alarm()))))
    }
    fn poll_transmit(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        self.node.poll_transmit(frame)
    }
    fn poll_timer(&self) -> Option<u64> {
        self.node.poll_timer()
    }
    fn unfinished(&self, instance: InstanceId) -> Vec<Pid> {
        self.node.unfinished(instance)
    }
    fn counters(&self) -> &Counters {
        self.node.counters()
    }
}

impl Target<Batches> for FailingNode {
    fn handle_offer(&mut self, now: u64, request: Option<Batches>, attempt: Attempt) -> bool {
        self.event(|node| node.handle_offer(now, request, attempt))
    }
    fn announce_request(&mut self, now: u64, bytes: usize) {
        self.node.announce_request(now, bytes);
    }
    fn offer(&self) -> Offer {
        self.node.offer()
    }
    fn is_retry_due(&self, now: u64) -> bool {
        self.node.is_retry_due(now)
    }
    fn is_durable(&self) -> bool {
        self.node.is_durable()
    }
    fn is_stream_durable(&self) -> bool {
        self.node.is_stream_durable()
    }
    fn request_sync(&mut self) -> bool {
        self.node.request_sync()
    }
}

impl SegmentNode for FailingNode {
    fn note_state_size(&mut self, bytes: usize) {
        self.node.note_state_size(bytes);
    }
    fn suspect(&mut self, peer: Pid) {
        self.node.suspect(peer);
    }
    fn allow_sleep(&mut self, may_sleep: bool) {
        self.node.allow_sleep(may_sleep);
    }
    fn hurry(&mut self) {
        self.node.hurry();
    }
    fn note_idle_peers(&mut self, are_idle: bool) {
        self.node.note_idle_peers(are_idle);
    }
    fn is_spare(&self, peer: Pid) -> bool {
        self.node.is_spare(peer)
    }
    fn reads_in_any_phase(&self) -> bool {
        self.node.reads_in_any_phase()
    }
    fn meter(&mut self) -> Meter<'_> {
        self.node.meter()
    }
    fn round(&self) -> Option<u64> {
        self.node.round().filter(|_| self.stop.is_none())
    }
    fn rounds_per_phase(&self) -> u64 {
        self.node.rounds_per_phase()
    }
    fn visit_committed(&self, from: usize, visit: &mut dyn FnMut(&Batches)) -> usize {
        self.node.visit_committed(from, visit)
    }
    fn visit_state(&self, visit: &mut dyn FnMut(&Batches)) {
        self.node.visit_state(visit);
    }
    fn state(&self) -> Option<&dyn Any> {
        self.node.state()
    }
}
