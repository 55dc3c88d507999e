//! Slows down or cuts the links of a process, and slows down its syncs, for tests on one machine.
//!
//! Example: with the link delays `[Some(0), None, Some(50 ms)]`, no frame reaches p1, and those for
//! p2 leave 50 ms late.

use heardof_core::Pid;
use heardof_node::InstanceId;
use std::collections::VecDeque;
use std::time::Duration;

/// The injected delays of one process, and what they hold back. Times are in nanoseconds.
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

    /// Holds back the confirmation of a durable round. Returns false if syncs are not slowed.
    pub(super) fn delay_sync(&mut self, now: u64, instance: InstanceId, round: u64) -> bool {
        if self.sync_delay > 0 {
            self.syncs.push_back((now + self.sync_delay, instance, round));
        }
        self.sync_delay > 0
    }

    /// The next instance and round whose confirmation is due.
    pub(super) fn poll_sync(&mut self, now: u64) -> Option<(InstanceId, u64)> {
        self.syncs.pop_front_if(|sync| sync.0 <= now).map(|(_, instance, round)| (instance, round))
    }

    /// Holds back all frames of `poll_transmit`, and returns the next one that is due.
    pub(super) fn next_frame(
        &mut self,
        now: u64,
        frame: &mut Vec<u8>,
        poll_transmit: &mut dyn FnMut(&mut Vec<u8>) -> Option<Pid>,
    ) -> Option<Pid> {
        while let Some(to) = poll_transmit(frame) {
            if let Some(due) = self.link_delays[to.index()].map(|delay| now + delay) {
                let place = self.frames.partition_point(|held| held.0 <= due);
                self.frames.insert(place, (due, to, frame.clone()));
            }
        }

        let (_, to, bytes) = self.frames.pop_front_if(|held| held.0 <= now)?;
        *frame = bytes;
        Some(to)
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
