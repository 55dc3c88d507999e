//! What a busy leader saves by [delaying frames](crate::server), and what that may cost. For
//! example, only two of three replicas sync each write.

use super::ledger::{Command, request};
use super::orderings::orderings_named;
use super::world::{Crash, Shape, World};
use super::{MS, TIMEOUT};
use crate::ordering::Orderings;
use crate::platform::environment::lock;
use heardof_sim::platform::{End, Weather};

const ORDERINGS: [&str; 2] = ["slots", "stable_log"];

/// A cluster with fast links and disks, whose leader has just answered a series of writes.
struct Busy {
    world: World,
    leader: usize,
    client: End,
}

impl Busy {
    fn new(ordering: &str, replicas: usize, seed: u64) -> Busy {
        let size_divisor = 1 << 6;
        let shape =
            Shape { replicas, has_disks: true, is_typed: false, has_store: false, size_divisor };
        let mut world = World::new(seed, shape);
        world.use_orderings(orderings_named(ordering));
        for host in &world.hosts {
            host.machine.orderings.borrow_mut().segment_bytes = Orderings::default().segment_bytes;
        }
        world.make_whole();
        world.await_preferred_ordering();

        world.load = None;
        world.network.borrow_mut().weather = Weather { jitter: 0, ..Weather::calm() };
        world.hosts.iter().for_each(|host| host.machine.sync_time.set(MS / 10));
        world.run_for(10 * TIMEOUT);

        // An algorithm does not show its leader, but that answers first.
        let clients = Vec::from_iter((0..replicas).map(|host| world.connect(host)));
        let fastest = |host: &usize| (0..5).map(|_| world.write(clients[*host])).min();
        let leader = (0..replicas).min_by_key(fastest).expect("there are replicas");
        world.run_for(10 * TIMEOUT);

        let mut busy = Busy { world, leader, client: clients[leader] };
        busy.write(50);
        busy
    }

    /// How long each of so many writes takes.
    fn write(&mut self, count: usize) -> Vec<u64> {
        (0..count).map(|_| self.world.write(self.client)).collect()
    }

    fn syncs(&self) -> u64 {
        self.world.hosts.iter().map(|host| lock(&host.volume).syncs).sum()
    }
}

/// Each ordering with each follower of three replicas.
fn followers(seed: u64) -> impl Iterator<Item = (&'static str, Busy, usize)> {
    let cases = ORDERINGS.into_iter().flat_map(|ordering| [(ordering, 1), (ordering, 2)]);
    cases.map(move |(ordering, distance)| {
        let busy = Busy::new(ordering, 3, seed);
        let follower = (busy.leader + distance) % 3;
        (ordering, busy, follower)
    })
}

#[test]
#[ignore = "slow"]
fn only_a_majority_syncs_each_write_and_all_get_it() {
    let of_slots = [(2, 2), (3, 2), (4, 3), (5, 3)].map(|case| ("slots", case));
    // Among five, no follower sends a receipt, so the leader syncs twice.
    let of_segments = [(2, 2), (3, 2), (5, 4)].map(|case| ("stable_log", case));

    for (ordering, (replicas, needed)) in of_slots.into_iter().chain(of_segments) {
        let mut busy = Busy::new(ordering, replicas, 2);
        let before = busy.syncs();
        busy.write(200);
        let syncs = busy.syncs() - before;
        let expected = 200 * needed..200 * needed + 30 * replicas as u64;
        assert!(expected.contains(&syncs), "{ordering}, {replicas} replicas: {syncs}");

        busy.world.run_for(TIMEOUT / 2);
        let applied = busy.world.hosts[busy.leader].view().applied;
        assert!(busy.world.hosts.iter().all(|host| host.view().applied == applied), "{ordering}");
    }
}

#[test]
#[ignore = "slow"]
fn the_crash_of_a_follower_delays_one_write_briefly() {
    for (ordering, mut busy, follower) in followers(2) {
        busy.world.crash(follower, Crash::Power);

        let mut delays = busy.write(600);
        delays.retain(|time| *time > MS);
        // The rounds of an algorithm learn of the crash at a deadline.
        let limit = if ordering == "slots" { 15 * MS } else { 15 * MS + TIMEOUT };
        let is_brief = delays.len() <= 1 && delays.iter().all(|time| *time < limit);
        assert!(is_brief, "{ordering}, host {follower}: {delays:?}");
        assert!(ordering != "slots" || busy.world.hosts[0].view().leader == 0);
    }
}

#[test]
#[ignore = "slow"]
fn the_clients_of_a_follower_wait_for_no_held_frame() {
    for (ordering, mut busy, follower) in (0..3).flat_map(followers) {
        let own = busy.world.connect(follower);
        for _ in 0..20 {
            busy.write(1);
            let time = busy.world.write(own);
            assert!(time < 2 * MS, "{ordering}, host {follower}: {time} ns");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_read_at_a_follower_waits_for_no_held_frame() {
    for (ordering, mut busy, follower) in followers(2) {
        let world = &mut busy.world;
        let own = world.connect(follower);
        let began = world.now();
        world.network.borrow_mut().send(own, request(true, Command::default()));

        let is_answered = |world: &World| !world.network.borrow().sockets[own].received.is_empty();
        assert!(world.run_until(TIMEOUT, is_answered), "{ordering}, host {follower}");
        assert!(world.now() - began < MS, "{ordering}, host {follower}: {}", world.now() - began);
    }
}
