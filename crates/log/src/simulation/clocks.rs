//! Wrong wall clocks. Durations pass as on monotonic clocks, and absolute times follow a majority.

use super::MS;
use super::clock_faults::ClockFault;
use super::system::START;
use super::world::{Crash, Shape, World};
use crate::{Batches, Ordering};
use heardof_algorithms_log::StableLog;
use heardof_sim::platform::Limits;

const HOUR: u64 = 3_600_000;

/// Three members under load, whose wall clocks are so many hours ahead. They have not started.
fn world(hours: [u64; 3]) -> World {
    let shape =
        Shape { replicas: 3, has_disks: true, is_typed: false, has_store: false, size_divisor: 64 };
    let mut world = World::new(1, shape);
    world.set_clocks(hours);
    world
}

impl World {
    fn set_clocks(&mut self, hours: [u64; 3]) {
        self.hosts.iter_mut().zip(hours).for_each(|(host, hours)| host.skew = hours * HOUR);
    }

    fn restart_all(&mut self) {
        (0..3).for_each(|host| self.crash(host, Crash::Power));
        self.supervise();
    }

    /// Soon the clock of the log is so many hours ahead, and so are absolute times.
    #[track_caller]
    fn expect_hours_ahead(&mut self, log: u64, absolute: u64) {
        self.load = Some(20 * MS);
        self.run_for(3000 * MS);

        let view = self.hosts[1].view();
        let time = view.log_time.expect("it knows the time");
        let found = [time, time.saturating_sub_signed(view.applied_clock.1)];
        for (time, hours) in found.into_iter().zip([log, absolute]) {
            let error = time.abs_diff(START + self.now() / MS + hours * HOUR);
            assert!(error < 2000, "{found:?}: {error} ms from {hours} hours ahead");
        }
    }
}

#[test]
#[ignore = "slow"]
fn no_fault_shortens_a_lease_or_stretches_it_for_no_reason() {
    for fault in ClockFault::ALL {
        for ordering in [None, Some(Ordering::of::<StableLog<Batches>>())] {
            let mut world = World::new(1, Shape { is_typed: true, ..world([0; 3]).shape });
            world.use_orderings(ordering.into_iter().collect());
            world.strain_clock_by(fault);
        }
    }
}

/// Each answer to a heartbeat is read only after a sync.
#[test]
#[ignore = "slow"]
fn slow_disks_lose_no_time() {
    let mut world = world([0; 3]);
    world.use_orderings(vec![Ordering::of::<StableLog<Batches>>()]);
    world.make_whole();

    let slow = Limits { sync: 2000 * MS, ..Limits::default() };
    world.hosts.iter().for_each(|host| host.machine.limits.set(slow));
    world.load = Some(1000 * MS);
    world.run_for(120_000 * MS);

    world.calm();
    world.run_for(3000 * MS);
    world.expect_hours_ahead(0, 0);
}

#[test]
#[ignore = "slow"]
fn one_wrong_clock_sets_no_time() {
    for hours in [[3, 1, 1], [1, 3, 1], [0, 1, 1]] {
        let mut world = world(hours);
        world.make_whole();
        world.expect_hours_ahead(1, 1);

        world.restart_all();
        world.expect_hours_ahead(1, 1);

        // One right clock remains beside the wrong one.
        world.crash(2, Crash::Power);
        world.expect_hours_ahead(1, 1);
        world.check();
    }
}

#[test]
#[ignore = "slow"]
fn absolute_times_follow_a_correction_and_durations_do_not() {
    for ordering in [None, Some(Ordering::of::<StableLog<Batches>>())] {
        for corrected in [0, 4] {
            let mut world = world([2; 3]);
            world.use_orderings(ordering.clone().into_iter().collect());
            world.make_whole();
            world.expect_hours_ahead(2, 2);

            world.set_clocks([corrected; 3]);
            world.expect_hours_ahead(2, corrected);

            world.crash(0, Crash::Power);
            world.expect_hours_ahead(2, corrected);

            world.restart_all();
            world.expect_hours_ahead(2, corrected);

            world.set_clocks([2; 3]);
            world.expect_hours_ahead(2, 2);
            world.check();
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_restart_that_corrects_the_clocks_ends_no_lease() {
    let mut world = world([2; 3]);
    world.make_whole();
    world.expect_hours_ahead(2, 2);
    world.set_clocks([0; 3]);
    world.expect_hours_ahead(2, 0);

    world.set_clocks([2; 3]);
    world.restart_all();
    world.expect_hours_ahead(2, 2);
}

#[test]
#[ignore = "slow"]
fn the_first_command_after_a_downtime_has_the_present_time() {
    for ordering in [None, Some(Ordering::of::<StableLog<Batches>>())] {
        // Either the downtime counts, or it is an offset.
        for (host, hours) in [(0, 3), (1, 3), (0, 1), (2, 1)] {
            let mut world = world([2; 3]);
            world.use_orderings(ordering.clone().into_iter().collect());
            world.make_whole();
            world.expect_hours_ahead(2, 2);
            world.load = None;

            world.set_clocks([hours; 3]);
            world.restart_all();
            world.suspend_oracle();
            world.write_directly(host, 1 << 30);

            let (time, offset) = world.hosts[host].view().applied_clock;
            let present = START + world.now() / MS + hours * HOUR;
            let error = time.saturating_sub_signed(offset).abs_diff(present);
            assert!(error < 2000, "host {host}, {hours} hours: {error} ms");
        }
    }
}
