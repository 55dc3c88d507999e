//! What a cluster costs to operate under each ordering: for example, its reads need no sync, and a
//! member that shuts down makes no client wait for an election.

use super::orderings::orderings_named;
use super::world::{Crash, Shape, World};
use super::{MS, TIMEOUT};
use crate::ordering::Orderings;
use crate::platform::environment::lock;

const ALGORITHMS: [&str; 2] = ["raft", "stable_log"];

/// A cluster with typed states that has answered some requests, and has then become idle.
fn cluster(ordering: &str, replicas: usize) -> World {
    let shape =
        Shape { replicas, has_disks: true, is_typed: true, has_store: false, size_divisor: 1 << 6 };
    let mut world = World::new(0, shape);
    world.use_orderings(orderings_named(ordering));
    for host in &world.hosts {
        host.machine.orderings.borrow_mut().segment_bytes = Orderings::default().segment_bytes;
    }
    world.await_preferred_ordering();
    world.await_handles();

    world.load = Some(50 * MS);
    world.run_for(4 * TIMEOUT);
    world.load = None;
    world.run_for(20 * TIMEOUT);
    world
}

impl World {
    fn syncs(&self) -> u64 {
        self.hosts.iter().map(|host| lock(&host.volume).syncs).sum()
    }

    /// How long each of so many reads takes, one after the other.
    fn time_reads(&mut self, host: usize, count: usize) -> Vec<u64> {
        let time_read = |_| {
            let began = self.now();
            let read = self.handle(host).expect("it is open").read(0);
            self.wait_for(host, read, 100 * TIMEOUT).expect("it ends").expect("it succeeds");
            self.now() - began
        };
        (0..count).map(time_read).collect()
    }
}

#[test]
#[ignore = "slow"]
fn a_healthy_cluster_without_writes_does_not_sync() {
    for ordering in ["slots", "raft", "stable_log"] {
        for replicas in [1, 3, 5] {
            let mut world = cluster(ordering, replicas);
            let before = world.syncs();
            world.run_for(50 * TIMEOUT);
            assert_eq!(world.syncs(), before, "{replicas} idle members with {ordering}");

            (0..replicas).for_each(|host| _ = world.time_reads(host, 10));
            assert_eq!(world.syncs(), before, "reads at {replicas} members with {ordering}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn few_reads_wait_for_a_member_that_is_down_and_none_syncs_after_its_return() {
    type Fault = fn(&mut World, usize);
    let faults: [Fault; 2] = [
        |world, host| world.crash(host, Crash::Power),
        |world, host| world.hosts[host].machine.blocked_until.set(u64::MAX),
    ];
    for ordering in ALGORITHMS {
        for (down, fault) in (0..3).zip(faults.into_iter().cycle()) {
            let case = format!("{ordering} without host {down}");
            let reader = (down + 1) % 3;
            let mut world = cluster(ordering, 3);
            fault(&mut world, down);
            let times = world.time_reads(reader, 20);
            let slow = times.iter().filter(|time| **time >= TIMEOUT).count();
            assert!(slow <= 4, "{case}: {times:?}");

            world.hosts[down].machine.blocked_until.set(0);
            world.start(down);
            // A restart causes a snapshot.
            world.run_for(60 * TIMEOUT);
            world.time_reads(reader, 2);
            world.run_for(10 * TIMEOUT);
            let before = world.syncs();
            world.time_reads(reader, 20);
            assert_eq!(world.syncs(), before, "{case}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_member_that_shuts_down_pauses_no_client_for_two_time_outs() {
    for ordering in ALGORITHMS {
        for replicas in [3, 5] {
            let mut world = cluster(ordering, replicas);
            for host in 0..3 {
                world.load = Some(40 * MS);
                world.run_for(6 * TIMEOUT);
                world.oracle.borrow_mut().silence.longest = 0;

                let began = world.now();
                world.terminate(host);
                let closing = world.now() - began;
                world.run_for(4 * TIMEOUT);
                let silence = world.oracle.borrow().silence.longest;
                assert!(
                    closing < 3 * TIMEOUT && silence < 2 * TIMEOUT,
                    "{ordering}, host {host} of {replicas}: {closing} ns, pause of {silence} ns"
                );
                world.make_whole();
            }
            world.check();
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_member_without_successors_shuts_down_at_once() {
    let mut world = cluster("stable_log", 3);
    world.terminate(0);
    for host in [1, 2] {
        world.run_for(5 * TIMEOUT);
        let (began, segment) = (world.now(), world.hosts[2].view().segment);
        world.terminate(host);
        assert!(world.now() - began <= 2 * TIMEOUT, "host {host}");
        assert!(host == 2 || world.hosts[2].view().segment == segment);
    }
    world.check();
}
