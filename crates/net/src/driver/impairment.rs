//! Slows down or cuts the links of a process, and slows down its syncs, for tests on one machine.
//!
//! Example: with the link delays `[Some(0), None, Some(50 ms)]`, no frame reaches p1, and those for
//! p2 leave 50 ms late.

use heardof_core::Pid;
use heardof_core::trace::Received;
use heardof_node::{Counters, Engine, InstanceId, Output};
use std::collections::VecDeque;
use std::time::Duration;

/// The injected delays of one process, and what they hold back. Times are in nanoseconds.
/// **No stable API.**
#[derive(Clone, Debug)]
pub struct Impairment {
    /// By receiver; `None` loses every frame.
    link_delays: Vec<Option<u64>>,
    sync_delay: u64,
    /// In the order in which they are due.
    frames: VecDeque<(u64, Pid, Vec<u8>)>,
    syncs: VecDeque<(u64, InstanceId, u64)>,
}

impl Impairment {
    /// `link_delays` has an element for each process.
    pub fn new(link_delays: Vec<Option<u64>>, sync_delay: u64) -> Impairment {
        Impairment { link_delays, sync_delay, frames: VecDeque::new(), syncs: VecDeque::new() }
    }

    /// How long nothing is due.
    pub(super) fn idle(&self, now: u64) -> Duration {
        let due = [self.frames.front().map(|frame| frame.0), self.syncs.front().map(|sync| sync.0)];
        let first = due.into_iter().flatten().min();
        first.map_or(Duration::MAX, |at| Duration::from_nanos(at.saturating_sub(now)))
    }

    /// Makes all syncs due at once, later ones too. Returns whether any were held back.
    pub(super) fn release_syncs(&mut self) -> bool {
        self.sync_delay = 0;
        self.syncs.iter_mut().for_each(|sync| sync.0 = 0);
        !self.syncs.is_empty()
    }

    /// Confirms the syncs that are due, and returns the node as its host sees it.
    pub(super) fn apply<'a>(&'a mut self, node: &'a mut dyn Engine, now: u64) -> Impaired<'a> {
        while let Some((_, instance, round)) = self.syncs.pop_front_if(|sync| sync.0 <= now) {
            node.handle_durable(now, instance, round);
        }
        Impaired { impairment: self, node, now }
    }
}

pub(super) struct Impaired<'a> {
    impairment: &'a mut Impairment,
    node: &'a mut dyn Engine,
    now: u64,
}

impl Engine for Impaired<'_> {
    fn poll_transmit(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        let Impairment { link_delays, frames, .. } = self.impairment;
        while let Some(to) = self.node.poll_transmit(frame) {
            if let Some(due) = link_delays[to.index()].map(|delay| self.now + delay) {
                let place = frames.partition_point(|held| held.0 <= due);
                frames.insert(place, (due, to, frame.clone()));
            }
        }

        let (_, to, bytes) = frames.pop_front_if(|held| held.0 <= self.now)?;
        *frame = bytes;
        Some(to)
    }

    fn handle_durable(&mut self, now: u64, instance: InstanceId, round: u64) -> bool {
        if self.impairment.sync_delay == 0 {
            return self.node.handle_durable(now, instance, round);
        }

        self.impairment.syncs.push_back((now + self.impairment.sync_delay, instance, round));
        true
    }

    fn handle_start(&mut self, now: u64) {
        self.node.handle_start(now);
    }
    fn handle_frame(&mut self, now: u64, from: Pid, bytes: &[u8]) {
        self.node.handle_frame(now, from, bytes);
    }
    fn handle_timer(&mut self, now: u64) {
        self.node.handle_timer(now);
    }
    fn poll_output(&mut self) -> Option<(InstanceId, Output)> {
        self.node.poll_output()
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Application, Cluster, Options, Report, Session, TransportKind, run_long_lived};
    use heardof_algorithms::LastVoting;
    use heardof_core::ir::typed::Typed;
    use heardof_core::{Datum, Value};
    use heardof_node::LongLived;

    struct Reported(Vec<Datum>);

    impl Application for Reported {
        fn request(&mut self) -> Option<Datum> {
            None
        }

        fn report(&mut self, report: Report<'_>) {
            if let Report::Output { value, .. } = report {
                self.0.push(value.clone());
            }
        }
    }

    #[test]
    fn a_slowed_sync_completes_before_the_process_ends() {
        let directory = crate::disk::tests::folder("slowed-sync");
        let addresses = crate::reserve_addresses(1).unwrap().leak();
        let cluster = Cluster::local("slowed", TransportKind::Udp, addresses)
            .with_parameter("first", "p0")
            .with_parameter("shortcut", "false");
        let options = Options {
            storage: Some(directory.clone()),
            time_limit: Some(Duration::ZERO),
            ..Options::new(0)
        };
        let settings = LongLived::of_typed(&Typed::of::<LastVoting<u64>>().unwrap());
        let mut session = Session::new(options, settings);
        session.impairment = Some(Impairment::new(vec![Some(0)], u64::MAX / 2));

        let mut reported = Reported(vec![]);
        run_long_lived::<LastVoting<u64>>(&cluster, Pid::new(0), 4, &session, &mut reported)
            .unwrap();

        assert_eq!(reported.0, [Some(4_u64).to_datum()]);
        std::fs::remove_dir_all(directory).unwrap();
    }
}
