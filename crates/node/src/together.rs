//! Several nodes in one process, behind one network.
//!
//! ```text
//!   frame ──► whose fingerprint? ──► the node of the old version ── instances that it has started
//!                               └──► the node of the new version ── those that follow
//! ```
//!
//! This lets a running cluster upgrade its algorithm: instances finish under the version that
//! started them, and later ones start under the new version. All processes must agree on where to
//! switch, so a log decides that. It also lets one algorithm follow another
//! ([`Then`](heardof_core::Then)): the result of an instance of the first is proposed to the
//! second.

use crate::{Counters, Engine, InstanceId, Output, wire};
use heardof_core::Pid;

/// Nodes of one process in one cluster, each with a fingerprint of its own and, if they have disks,
/// a log of its own. No two of them may have an instance of the same number.
pub struct Together<'a> {
    nodes: Vec<(u64, &'a mut dyn Engine)>,
    counters: Counters,
}

impl<'a> Together<'a> {
    /// These nodes, with the fingerprints that their configurations have.
    pub fn new(nodes: Vec<(u64, &'a mut dyn Engine)>) -> Together<'a> {
        let mut together = Together { nodes, counters: Counters::default() };
        together.count();
        together
    }

    fn count(&mut self) {
        self.counters = self
            .nodes
            .iter()
            .map(|(_, node)| *node.counters())
            .fold(Counters::default(), Counters::plus);
    }

    fn each(&mut self, mut f: impl FnMut(&mut dyn Engine)) {
        self.nodes.iter_mut().for_each(|(_, node)| f(*node));
        self.count();
    }
}

impl Engine for Together<'_> {
    fn handle_start(&mut self, now: u64) {
        self.each(|node| node.handle_start(now));
    }
    fn handle_frame(&mut self, now: u64, from: Pid, bytes: &[u8]) {
        let fingerprint = wire::names(bytes).map(|(_, _, fingerprint)| fingerprint);
        // A frame with an unknown fingerprint goes to the last (newest) node, which refuses it.
        let last = self.nodes.len().saturating_sub(1);
        let of = self.nodes.iter().position(|(of, _)| Some(*of) == fingerprint).unwrap_or(last);
        if let Some((_, node)) = self.nodes.get_mut(of) {
            node.handle_frame(now, from, bytes);
        }
        self.count();
    }
    fn handle_timer(&mut self, now: u64) {
        self.each(|node| node.handle_timer(now));
    }
    fn handle_durable(&mut self, now: u64, instance: InstanceId, round: u64) -> bool {
        let waited =
            self.nodes.iter_mut().any(|(_, node)| node.handle_durable(now, instance, round));
        self.count();
        waited
    }
    fn poll_output(&mut self) -> Option<(InstanceId, Output)> {
        self.nodes.iter_mut().find_map(|(_, node)| node.poll_output())
    }
    fn poll_transmit(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        self.nodes.iter_mut().find_map(|(_, node)| node.poll_transmit(frame))
    }
    fn poll_timer(&self) -> Option<u64> {
        self.nodes.iter().filter_map(|(_, node)| node.poll_timer()).min()
    }
    fn unfinished(&self, instance: InstanceId) -> Vec<Pid> {
        self.nodes
            .iter()
            .map(|(_, node)| node.unfinished(instance))
            .find(|found| !found.is_empty())
            .unwrap_or_default()
    }
    fn counters(&self) -> &Counters {
        &self.counters
    }
}
