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
    seeded_cluster(ordering, replicas, 0)
}

fn seeded_cluster(ordering: &str, replicas: usize, seed: u64) -> World {
    let shape =
        Shape { replicas, has_disks: true, is_typed: true, has_store: false, size_divisor: 1 << 6 };
    let mut world = World::new(seed, shape);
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

/// The longest pause of the clients around the shutdown of each of three members.
fn pauses_of_shutdowns(ordering: &str, replicas: usize, seed: u64) -> [u64; 3] {
    let mut world = seeded_cluster(ordering, replicas, seed);
    let pauses = [0, 1, 2].map(|host| {
        world.load = Some(40 * MS);
        world.run_for(6 * TIMEOUT);
        world.oracle.borrow_mut().silence.longest = 0;

        let began = world.now();
        world.terminate(host);
        let closing = world.now() - began;
        assert!(closing < 3 * TIMEOUT, "{ordering}, host {host} of {replicas}: {closing} ns");

        world.run_for(4 * TIMEOUT);
        let pause = world.oracle.borrow().silence.longest;
        world.make_whole();
        pause
    });

    world.check();
    pauses
}

#[test]
#[ignore = "slow"]
fn a_member_that_shuts_down_makes_no_client_wait_for_an_election() {
    // Raft's coordinators compete under load, which costs a time-out now and then, and rarely two.
    for (ordering, usual, longest) in [("stable_log", 1, 1), ("raft", 2, 3)] {
        let cases = [(3, 0), (3, 1), (5, 0), (5, 1)].into_iter();
        let pauses = cases.flat_map(|(n, seed)| pauses_of_shutdowns(ordering, n, seed));
        let mut pauses = Vec::from_iter(pauses);
        pauses.sort_unstable_by(|a, b| b.cmp(a));

        let is_brief = pauses[0] < longest * TIMEOUT && pauses[1] < usual * TIMEOUT;
        assert!(is_brief, "{ordering}: {pauses:?}");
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
