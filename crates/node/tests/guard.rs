//! Guarded logs in virtual time, on a network that loses, repeats and reorders frames. Their
//! disks are lost, swapped and rolled back.

use heardof::prelude::*;
use heardof_algorithms::StableLog;
use heardof_core::context::Coin;
use heardof_core::ir::typed::Typed;
use heardof_node::limits::{HEARTBEAT_INTERVAL, MISSED_HEARTBEATS};
use heardof_node::storage::Entry;
use heardof_node::{Attempt, Config, Exclusion, LongLived, NoApp, Node, Notice, Offer, Output};
use heardof_test_support::by_tier;
use std::collections::BTreeMap;
use std::sync::LazyLock;

const STEP: u64 = 5_000_000;
/// Long enough to notice a peer that does not hear this process.
const DETECTION: u64 = (2 * MISSED_HEARTBEATS as u64 + 2) * HEARTBEAT_INTERVAL;

type Log = StableLog<String>;
type Disk = BTreeMap<u64, Entry>;

static TYPED: LazyLock<Typed> = LazyLock::new(|| Typed::of::<Log>().unwrap());

#[derive(Default)]
struct Machine {
    node: Option<Node<Log>>,
    disk: Disk,
    /// What a crash loses.
    unsynced: Vec<(u64, u64, Vec<u8>)>,
    notices: Vec<Notice>,
    exclusion: Option<Exclusion>,
    is_unguarded: bool,
    is_deaf: bool,
    is_mute: bool,
    /// It gets only heartbeats, or only other frames.
    takes_heartbeats: Option<bool>,
}

#[derive(Default)]
struct Cluster {
    machines: [Machine; 3],
    frames: Vec<(Pid, Pid, Vec<u8>)>,
    checks_amnesia: bool,
    random: u64,
    now: u64,
}

fn pids<const N: usize>(ids: [usize; N]) -> Vec<Pid> {
    ids.map(Pid::new).into()
}

fn is_heartbeat(frame: &[u8]) -> bool {
    let mut sections = heardof_node::wire::decode(frame).unwrap().sections;
    sections.any(|section| section.instance == u64::MAX && !section.payload.is_empty())
}

impl Cluster {
    /// With an even seed the nodes are those of a runtime, otherwise those of `heardof run`.
    fn new(seed: u64) -> Cluster {
        println!("seed {seed}");
        Cluster { random: seed << 32, checks_amnesia: seed.is_multiple_of(2), ..Cluster::default() }
    }

    fn running(seed: u64) -> Cluster {
        let mut cluster = Cluster::new(seed);
        (0..3).for_each(|p| cluster.start(p));
        cluster.commit(0, &format!("first of {seed}"));
        cluster.await_identity();
        cluster
    }

    /// The disks have no rosters, like those of 0.1.2. Each process gets a guard at its next start.
    fn with_unguarded_data(seed: u64) -> Cluster {
        let mut cluster = Cluster::new(seed);
        cluster.machines.iter_mut().for_each(|machine| machine.is_unguarded = true);
        (0..3).for_each(|p| cluster.start(p));
        (0..3).for_each(|p| cluster.commit(p, &format!("before {p}")));
        cluster.machines.iter_mut().for_each(|machine| machine.is_unguarded = false);
        cluster
    }

    fn await_identity(&mut self) {
        self.until(&|all| (0..3).all(|p| all.node(p).health().unwrap().cluster.is_some()));
        self.pass(HEARTBEAT_INTERVAL);
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.random += 1;
        Coin::scramble(self.random) % bound
    }

    fn node(&mut self, p: usize) -> &mut Node<Log> {
        let Machine { node, exclusion, .. } = &mut self.machines[p];
        node.as_mut().unwrap_or_else(|| panic!("p{p} is down: {exclusion:?}"))
    }

    fn is_ready(&mut self, p: usize) -> bool {
        self.node(p).health().unwrap().is_ready
    }

    fn isolate(&mut self, p: usize, is_isolated: bool) {
        self.machines[p].is_deaf = is_isolated;
        self.machines[p].is_mute = is_isolated;
    }

    fn stop(&mut self, p: usize) {
        self.machines[p].node = None;
        self.machines[p].unsynced.clear();
    }

    fn start(&mut self, p: usize) {
        self.stop(p);
        let seed = self.below(u64::MAX);
        let config = Config { park: true, seed, ..Config::new("test", 0, Pid::new(p), 3) };
        let mut node = Node::long_lived(config, LongLived::of_typed(&TYPED)).unwrap();
        let machine = &mut self.machines[p];
        if self.checks_amnesia {
            node.check_amnesia();
        }
        if !machine.is_unguarded {
            node.guard(seed);
            node.guard_stream(heardof_node::agreed_stream(&TYPED));
        }

        machine.disk.iter().for_each(|(key, entry)| node.recover(*key, entry, &mut NoApp).unwrap());
        if node.status(0).is_none() {
            node.handle_propose(self.now, 0, (), (), &mut NoApp).unwrap();
        }
        node.extend_history_from_stream();
        node.handle_start(self.now, &mut NoApp);
        machine.node = Some(node);
        machine.exclusion = None;
    }

    fn start_with(&mut self, p: usize, disk: &Disk) {
        self.machines[p].disk = disk.clone();
        self.start(p);
    }

    fn step(&mut self) {
        self.now += STEP;
        for (from, to, frame) in std::mem::take(&mut self.frames) {
            let fate = self.below(50);
            let is_lost = fate <= 5 || self.machines[from.index()].is_mute;
            let Machine { node, is_deaf, takes_heartbeats, .. } = &mut self.machines[to.index()];
            let is_taken = takes_heartbeats.is_none_or(|takes| takes == is_heartbeat(&frame));
            if let Some(node) = node.as_mut().filter(|_| !is_lost && !*is_deaf && is_taken) {
                node.handle_frame(self.now, from, &frame, &mut NoApp);
            }
            if (1..10).contains(&fate) {
                self.frames.push((from, to, frame));
            }
        }
        (0..3).for_each(|p| self.turn(p));
    }

    fn turn(&mut self, p: usize) {
        let syncs = self.below(4) > 0;
        let machine = &mut self.machines[p];
        let Some(node) = &mut machine.node else { return };
        if node.poll_timer().is_some_and(|at| at <= self.now) {
            node.handle_timer(self.now, &mut NoApp);
        }

        loop {
            while let Some((key, output)) = node.poll_output() {
                let Output::Persist { round, bytes } = output else { panic!("p{p}: {output:?}") };
                machine.unsynced.push((key, round, bytes));
            }
            if !syncs || machine.unsynced.is_empty() {
                break;
            }
            for (key, round, bytes) in machine.unsynced.drain(..) {
                machine.disk.insert(key, Entry::State { round, bytes });
                node.handle_durable(self.now, key, round, &mut NoApp);
            }
        }
        if node.is_durable() {
            node.extend_history_from_stream();
        }

        let mut frame = vec![];
        while let Some(to) = node.poll_transmit(&mut frame) {
            self.frames.push((Pid::new(p), to, frame.clone()));
        }
        machine.notices.extend(std::iter::from_fn(|| node.poll_notice()));
        machine.exclusion = node.exclusion();
        if machine.exclusion.is_some() {
            self.stop(p);
        }
    }

    #[track_caller]
    fn until(&mut self, is_done: &dyn Fn(&mut Cluster) -> bool) {
        let deadline = self.now + 20 * DETECTION;
        while !is_done(self) {
            assert!(self.now < deadline, "{:?}", self.machines.each_ref().map(|m| &m.notices));
            self.step();
        }
    }

    fn pass(&mut self, time: u64) {
        (0..time / STEP).for_each(|_| self.step());
    }

    fn offer(&mut self, p: usize, command: &str) {
        if let Some(node) = &mut self.machines[p].node
            && node.offer() != Offer::Waiting
        {
            node.handle_offer(self.now, Some(command.into()), Attempt::Retry, &mut NoApp);
        }
    }

    fn has(&mut self, p: usize, command: &str) -> bool {
        self.node(p).state(0).unwrap().applied.iter().any(|entry| entry == command)
    }

    #[track_caller]
    fn commit(&mut self, p: usize, command: &str) {
        self.until(&|all| {
            let is_done = all.has(p, command) && all.node(p).is_durable();
            if !is_done {
                all.offer(p, command);
            }
            is_done
        });
    }

    #[track_caller]
    fn exclusion(&mut self, p: usize) -> Exclusion {
        self.until(&|all| all.machines[p].exclusion.is_some());
        self.machines[p].exclusion.clone().unwrap()
    }

    #[track_caller]
    fn expect(&mut self, p: usize, notice: &Notice) {
        self.until(&|all| all.machines[p].notices.contains(notice));
    }

    /// p0 and p1 commit, and then p1 is rolled back and commits with p2. p0 is down.
    fn fork(&mut self, lost: usize, other: usize) {
        self.stop(2);
        let copy = self.machines[1].disk.clone();
        (0..lost).for_each(|k| self.commit(0, &format!("lost {k}")));
        self.stop(0);
        self.frames.clear();

        self.start_with(1, &copy);
        self.start(2);
        (0..other).for_each(|k| self.commit(1, &format!("other {k}")));
        self.until(&|all| all.has(2, "other 0"));
    }
}

#[test]
fn the_directory_of_an_earlier_cluster_stops_only_its_process() {
    for seed in 0..4 {
        let mut earlier = Cluster::running(100 + seed);
        (0..5).for_each(|k| earlier.commit(2, &format!("old {k}")));
        let mut cluster = Cluster::running(seed);
        let own = cluster.machines[2].disk.clone();

        // One against one, nobody can tell which directory is wrong.
        cluster.stop(1);
        cluster.start_with(2, &earlier.machines[2].disk);
        cluster.expect(0, &Notice::OtherCluster(Pid::new(2)));
        cluster.expect(2, &Notice::NoMajority(pids([0, 1])));

        cluster.start(1);
        assert_eq!(cluster.exclusion(2), Exclusion::OtherCluster(pids([0, 1])));
        cluster.commit(0, "new");
        cluster.start_with(2, &own);
        cluster.commit(2, "back");
        assert!((0..3).all(|p| !cluster.has(p, "old 0")));
    }
}

#[test]
fn a_lost_directory_is_refused_also_after_all_have_restarted() {
    for seed in 0..4 {
        let mut cluster = Cluster::running(seed);
        (0..2).for_each(|p| cluster.start(p));
        cluster.start_with(2, &Disk::new());
        assert!(matches!(cluster.exclusion(2), Exclusion::LostState(_)));
        cluster.start(2);
        assert!(matches!(cluster.exclusion(2), Exclusion::LostState(_)));
        cluster.commit(0, "goes on");
    }
}

#[test]
fn of_two_histories_that_of_the_minority_stops() {
    for (seed, lost, other) in [(0, 1, 6), (1, 6, 1), (2, 2, 2)] {
        let mut cluster = Cluster::running(seed);
        cluster.fork(lost, other);
        cluster.start(0);
        assert_eq!(cluster.exclusion(0), Exclusion::Conflict(pids([1, 2])));
        cluster.commit(1, "goes on");
        assert!(!cluster.has(1, "lost 0"));
    }
}

#[test]
fn two_histories_without_a_majority_wait_for_the_operator() {
    let mut cluster = Cluster::running(0);
    let behind = cluster.machines[2].disk.clone();
    cluster.fork(1, 1);
    cluster.stop(2);
    cluster.frames.clear();
    (0..2).for_each(|p| cluster.start(p));
    (0..2).for_each(|p| cluster.expect(p, &Notice::Suspended));

    cluster.start_with(2, &behind);
    (0..2).for_each(|p| cluster.offer(p, "disputed"));
    cluster.pass(DETECTION);
    assert!(["lost 0", "other 0", "disputed"].iter().all(|command| !cluster.has(2, command)));
    assert!(!cluster.node(2).health().unwrap().has_majority, "suspended peers do not vote");

    cluster.stop(1);
    cluster.expect(0, &Notice::Resumed);
    cluster.commit(2, "goes on");
    assert!(cluster.has(2, "lost 0"));
}

#[test]
fn a_fork_behind_a_partition_stops_only_the_minority() {
    for (seed, lost, other) in [(1, 6, 1), (0, 1, 6), (2, 2, 3)] {
        let mut cluster = Cluster::running(seed);
        cluster.isolate(2, true);
        let copy = cluster.machines[1].disk.clone();
        (0..lost).for_each(|k| cluster.commit(0, &format!("lost {k}")));
        cluster.isolate(0, true);
        cluster.frames.clear();

        // p0 and p2 keep running, and have accepted each other.
        cluster.start_with(1, &copy);
        cluster.isolate(2, false);
        (0..other).for_each(|k| cluster.commit(2, &format!("other {k}")));
        cluster.pass(4 * HEARTBEAT_INTERVAL);

        // The frames of the rounds arrive before the next heartbeats.
        cluster.machines.iter_mut().for_each(|machine| machine.takes_heartbeats = Some(false));
        cluster.isolate(0, false);
        cluster.isolate(1, true);
        for _ in 0..MISSED_HEARTBEATS {
            cluster.offer(2, "healed");
            cluster.pass(HEARTBEAT_INTERVAL);
        }
        assert!(!cluster.has(0, "healed"), "p0 has continued its log with the other one");

        cluster.isolate(1, false);
        cluster.machines.iter_mut().for_each(|machine| machine.takes_heartbeats = None);
        assert_eq!(cluster.exclusion(0), Exclusion::Conflict(pids([1, 2])));
        cluster.commit(2, "goes on");
    }
}

#[test]
fn a_process_is_not_ready_until_it_has_caught_up() {
    for restarts in [false, true] {
        let mut cluster = Cluster::running(0);
        cluster.machines[2].takes_heartbeats = Some(true);
        cluster.commit(0, "missed");
        cluster.pass(DETECTION);
        if restarts {
            cluster.start(2);
            cluster.until(&|all| all.node(2).health().unwrap().unresponsive.is_empty());
        }
        assert!(!cluster.is_ready(2) && cluster.is_ready(0));

        cluster.machines[2].takes_heartbeats = None;
        cluster.commit(0, "next");
        cluster.until(&|all| all.is_ready(2));
        assert!(cluster.has(2, "missed"));
    }
}

#[test]
fn a_peer_that_waits_for_its_first_start_makes_no_majority() {
    let mut cluster = Cluster::new(0);
    cluster.start(0);
    cluster.start(2);
    cluster.until(&|all| all.node(0).unconfirmed_peers() == pids([1]));
    cluster.stop(2);

    cluster.start(1);
    cluster.expect(0, &Notice::NoMajority(pids([1, 2])));
    assert!(!cluster.is_ready(0));
}

#[test]
fn an_upgraded_process_stores_its_life_before_a_peer_does() {
    let mut cluster = Cluster::with_unguarded_data(0);
    (0..3).for_each(|p| cluster.stop(p));
    cluster.frames.clear();
    cluster.start(0);
    cluster.start(1);
    cluster.commit(0, "upgraded");

    // p2 hears nobody, so it still waits for its peers when it is killed.
    cluster.machines[2].is_deaf = true;
    cluster.start(2);
    for _ in 0..3 {
        cluster.node(2).invite(0);
        cluster.pass(HEARTBEAT_INTERVAL);
    }

    cluster.machines[2].is_deaf = false;
    cluster.start(2);
    cluster.commit(2, "after");
}

#[test]
fn health_follows_dead_and_deaf_peers_and_full_disks() {
    let mut cluster = Cluster::running(0);
    cluster.pass(DETECTION);
    assert!(cluster.is_ready(0));
    assert_eq!(cluster.machines[0].notices, []);

    cluster.stop(1);
    cluster.machines[2].is_deaf = true;
    cluster.pass(DETECTION);
    assert_eq!(cluster.machines[0].notices.last(), Some(&Notice::NoMajority(pids([1, 2]))));
    assert!(!cluster.is_ready(0));

    cluster.machines[2].is_deaf = false;
    cluster.expect(0, &Notice::MajorityRestored);
    cluster.node(2).set_disk_full(true);
    cluster.expect(2, &Notice::DiskFull);
    cluster.until(&|all| [0, 2].iter().all(|p| !all.is_ready(*p)));
}

#[test]
fn an_unguarded_peer_counts_until_the_cluster_has_an_identity() {
    let mut cluster = Cluster::new(0);
    cluster.machines.iter_mut().for_each(|machine| machine.is_unguarded = true);
    (0..3).for_each(|p| cluster.start(p));
    cluster.commit(0, "before");
    for p in 0..3 {
        cluster.machines[p].is_unguarded = false;
        cluster.start(p);
        (0..3).for_each(|q| cluster.commit(q, &format!("{p} {q}")));
    }
    cluster.await_identity();

    cluster.machines[2].is_unguarded = true;
    cluster.start(2);
    cluster.expect(0, &Notice::EarlierRelease(Pid::new(2)));
}

#[test]
fn the_problem_of_a_replicated_log_makes_its_stream_a_history() {
    let mut typed = Typed::of::<Log>().unwrap();
    assert_eq!(heardof_node::agreed_stream(&typed), Some("applied"));

    typed.specs.retain(|spec| spec.name != "prefix_agreement");
    assert_eq!(heardof_node::agreed_stream(&typed), None);
}

/// Crashes and upgrades from the first start on, with honest disks.
fn storm(seed: u64) {
    let mut cluster = if seed.is_multiple_of(3) {
        Cluster::with_unguarded_data(seed)
    } else {
        Cluster::new(seed)
    };

    let longest_pause = 2 << cluster.below(7);
    for event in 0..40 {
        let p = cluster.below(3) as usize;
        match cluster.below(4) {
            0 => cluster.stop(p),
            1 => cluster.offer(p, &event.to_string()),
            _ => cluster.start(p),
        }
        (0..cluster.below(longest_pause)).for_each(|_| cluster.step());
        assert_eq!(cluster.machines.each_ref().map(|machine| &machine.exclusion), [&None; 3]);
    }

    (0..3).for_each(|p| cluster.start(p));
    (0..3).for_each(|p| cluster.commit(p, &format!("after {p}")));
    cluster.await_identity();
    let identities = [0, 1, 2].map(|p| cluster.node(p).health().unwrap().cluster);
    assert_eq!(identities, [identities[0]; 3]);

    let mut notices = cluster.machines.iter().flat_map(|machine| &machine.notices);
    let accuses = |notice: &&Notice| {
        matches!(notice, Notice::OtherCluster(_) | Notice::LostState(_) | Notice::Conflict(_))
    };
    assert_eq!(notices.find(accuses), None);
}

#[test]
fn crashes_lock_nobody_out() {
    (0..12).for_each(storm);
}

#[test]
#[ignore = "slow"]
fn crashes_lock_nobody_out_in_many_runs() {
    (12..by_tier(100, 500)).for_each(storm);
}
