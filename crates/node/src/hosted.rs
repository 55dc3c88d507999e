//! A node and its application behind an algorithm-independent interface, for drivers and
//! simulators.
//!
//! [`Node`] is compiled once per algorithm. The code for sockets, disks and virtual networks uses
//! an [`Engine`], so it is compiled only once.

use crate::{App, Counters, InstanceId, Node, Output};
use heardof_core::Pid;
use heardof_core::process::Process;
use heardof_core::trace::Received;

/// A node and its application. Each method is the one of [`Node`] with that name.
#[derive(Debug)]
pub struct Hosted<P: Process, A> {
    /// The node.
    pub node: Node<P>,
    /// Its application.
    pub app: A,
}

/// The methods of a [`Node`] that do not depend on the algorithm.
pub trait Engine {
    /// See [`Node::handle_start`].
    fn handle_start(&mut self, now: u64);
    /// See [`Node::handle_frame`].
    fn handle_frame(&mut self, now: u64, from: Pid, bytes: &[u8]);
    /// See [`Node::handle_timer`].
    fn handle_timer(&mut self, now: u64);
    /// See [`Node::handle_durable`].
    fn handle_durable(&mut self, now: u64, instance: InstanceId, round: u64) -> bool;
    /// See [`Node::poll_output`].
    fn poll_output(&mut self) -> Option<(InstanceId, Output)>;
    /// See [`Node::poll_transmit`].
    fn poll_transmit(&mut self, frame: &mut Vec<u8>) -> Option<Pid>;
    /// See [`Node::poll_timer`].
    fn poll_timer(&self) -> Option<u64>;
    /// See [`Node::unfinished`].
    fn unfinished(&self, instance: InstanceId) -> Vec<Pid>;
    /// See [`Node::counters`].
    fn counters(&self) -> &Counters;
    /// See [`Node::take_received`].
    fn take_received(&mut self) -> Vec<Received> {
        vec![]
    }
    /// Handles a frame, and returns whether it is a valid one of this cluster.
    fn accept_frame(&mut self, now: u64, from: Pid, bytes: &[u8]) -> bool {
        let known = self.counters().frames_in;
        self.handle_frame(now, from, bytes);
        self.counters().frames_in > known
    }
}

impl<P: Process, A: App<P>> Engine for Hosted<P, A> {
    fn handle_start(&mut self, now: u64) {
        self.node.handle_start(now, &mut self.app);
    }
    fn handle_frame(&mut self, now: u64, from: Pid, bytes: &[u8]) {
        self.node.handle_frame(now, from, bytes, &mut self.app);
    }
    fn handle_timer(&mut self, now: u64) {
        self.node.handle_timer(now, &mut self.app);
    }
    fn handle_durable(&mut self, now: u64, instance: InstanceId, round: u64) -> bool {
        self.node.handle_durable(now, instance, round, &mut self.app)
    }
    fn poll_output(&mut self) -> Option<(InstanceId, Output)> {
        self.node.poll_output()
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
    fn take_received(&mut self) -> Vec<Received> {
        self.node.take_received()
    }
}
