//! Long-lived nodes on a lossless network in virtual time: what a request costs, and what recovery
//! accepts. Faults are the subject of the simulator.

use heardof::prelude::*;
use heardof_algorithms::Raft;
use heardof_core::context::Coin;
use heardof_core::describe::describe;
use heardof_node::limits::LONGEST_REST;
use heardof_node::storage::Entry;
use heardof_node::{Attempt, Config, LongLived, NoApp, Node, Offer, Output, RecoverError, wire};
use std::collections::BTreeMap;

const TIMEOUT: u64 = 50_000_000;

type Log = Raft<String>;
type Disk = BTreeMap<u64, Entry>;

fn config(me: usize) -> Config {
    Config { park: true, ..Config::new("test", 0, Pid::new(me), 3) }
}

fn node(me: usize) -> Node<Log> {
    Node::long_lived(config(me), LongLived::of(&describe::<Log>().unwrap())).unwrap()
}

fn recovered(me: usize, disk: &Disk) -> Result<Node<Log>, RecoverError> {
    let mut node = node(me);
    disk.iter().try_for_each(|(key, entry)| node.recover(*key, entry, &mut NoApp)).map(|()| node)
}

#[derive(Clone, Copy, PartialEq, Debug, Default)]
struct Cost {
    frames: usize,
    sent: usize,
    stored: usize,
    time: u64,
}

struct Cluster {
    /// `None`: it is down.
    nodes: Vec<Option<Node<Log>>>,
    disks: [Disk; 3],
    cost: Cost,
}

impl Cluster {
    fn new() -> Cluster {
        let started = |me| {
            let mut node = node(me);
            node.handle_propose(0, 0, (), (), &mut NoApp).unwrap();
            node.handle_start(0, &mut NoApp);
            Some(node)
        };
        let mut cluster = Cluster {
            nodes: (0..3).map(started).collect(),
            disks: Default::default(),
            cost: Cost::default(),
        };
        while cluster.deliver() {}
        cluster
    }

    fn node(&mut self, p: usize) -> &mut Node<Log> {
        self.nodes[p].as_mut().unwrap()
    }

    /// Persists and delivers what the nodes have. Returns whether there was a frame.
    fn deliver(&mut self) -> bool {
        let (now, before, mut frame) = (self.cost.time, self.cost.frames, vec![]);
        for p in 0..3 {
            while let Some((key, output)) = self.nodes[p].as_mut().and_then(Node::poll_output) {
                let Output::Persist { round, bytes } = output else { panic!("{output:?}") };
                self.cost.stored += bytes.len();
                self.disks[p].insert(key, Entry::State { round, bytes });
                assert!(
                    !self.node(p).is_durable()
                        && self.node(p).handle_durable(now, key, round, &mut NoApp)
                );
            }
            while let Some(to) =
                self.nodes[p].as_mut().and_then(|node| node.poll_transmit(&mut frame))
            {
                (self.cost.frames, self.cost.sent) =
                    (self.cost.frames + 1, self.cost.sent + frame.len());
                self.nodes[to.index()]
                    .iter_mut()
                    .for_each(|node| node.handle_frame(now, Pid::new(p), &frame, &mut NoApp));
            }
        }
        self.cost.frames > before
    }

    /// Runs until `is_done` holds while no frame is under way. Returns what that has cost.
    fn run(&mut self, is_done: impl Fn(&mut Cluster) -> bool) -> Cost {
        let start = std::mem::take(&mut self.cost).time;
        self.cost.time = start;
        loop {
            while self.deliver() {}
            if is_done(self) {
                return Cost { time: self.cost.time - start, ..self.cost };
            }
            let now = self
                .nodes
                .iter()
                .flatten()
                .filter_map(Node::poll_timer)
                .min()
                .unwrap()
                .max(self.cost.time);
            assert!(now < start + 10_000 * TIMEOUT, "the cluster makes no progress");
            self.cost.time = now;
            self.nodes.iter_mut().flatten().for_each(|node| node.handle_timer(now, &mut NoApp));
        }
    }

    /// Makes one request, and runs until its phase is over.
    fn request(&mut self, p: usize, command: &str) -> Cost {
        let now = self.cost.time;
        self.node(p).handle_offer(now, Some(command.into()), Attempt::First, &mut NoApp);
        self.run(|cluster| {
            matches!(cluster.node(p).offer(), Offer::Read { .. }) && cluster.node(p).rests()
        })
    }

    fn applied(&mut self, p: usize) -> usize {
        self.node(p).state(0).unwrap().applied.len()
    }

    fn restart(&mut self, p: usize) {
        let mut node = recovered(p, &self.disks[p]).unwrap();
        node.handle_start(self.cost.time, &mut NoApp);
        self.nodes[p] = Some(node);
    }
}

#[test]
fn a_request_costs_one_term_whatever_the_length_of_the_log() {
    let mut cluster = Cluster::new();
    let costs: Vec<Cost> = (0..500).map(|_| cluster.request(0, "command")).collect();
    assert_eq!(
        (costs[10].frames, costs[10].time),
        (8, 0),
        "the commit travels with the next request for votes"
    );
    let last_commit = cluster.run(|cluster| (0..3).all(|p| cluster.applied(p) == 500));
    assert!(last_commit.time <= TIMEOUT / 8, "{last_commit:?}");
    assert_eq!(costs[499], costs[10]);
    let average = costs.iter().map(|cost| cost.stored).sum::<usize>() / costs.len();
    assert!(average < 2 * costs[10].stored, "checkpoints cost {average} bytes for each request");
}

#[test]
fn an_idle_cluster_runs_a_phase_for_each_longest_rest() {
    let mut cluster = Cluster::new();
    cluster.run(|cluster| cluster.cost.time > 100 * TIMEOUT);
    let (round, until) =
        (cluster.node(0).round(0).unwrap(), cluster.cost.time + 300 * LONGEST_REST * TIMEOUT);
    cluster.run(|cluster| cluster.cost.time >= until);
    assert_eq!((cluster.node(0).round(0).unwrap() - round) / 5, 300);
    assert!(cluster.disks.iter().all(|disk| disk.len() < 200), "checkpoints bound the journal");
}

#[test]
fn a_dead_process_costs_time_only_once_and_a_stale_one_gets_its_requests_through() {
    let mut cluster = Cluster::new();
    cluster.nodes[2] = None;
    let times: Vec<u64> =
        (0..40).map(|k| cluster.request(k % 2, &"x".repeat(100_000)).time).collect();
    assert!(times[..4].iter().sum::<u64>() > 0 && times[4..] == [0; 36], "{times:?}");
    let before = cluster.applied(0);
    cluster.restart(2);
    (0..4).for_each(|_| _ = cluster.request(2, "from the stale one"));
    assert!(before >= 36 && cluster.applied(2) > before, "{before}, then {}", cluster.applied(2));
}

#[test]
fn recovery_restores_the_state_and_refuses_a_journal_with_a_gap() {
    let mut cluster = Cluster::new();
    (0..60).for_each(|k| _ = cluster.request(k % 3, "command"));
    for p in 0..3 {
        let node = recovered(p, &cluster.disks[p]).unwrap();
        assert_eq!(
            (node.state(0), node.round(0)),
            (cluster.node(p).state(0).cloned().as_ref(), cluster.node(p).round(0))
        );
    }
    for key in [0, 1] {
        let mut disk = cluster.disks[0].clone();
        disk.remove(&key);
        assert!(
            matches!(recovered(0, &disk), Err(RecoverError::Malformed { .. })),
            "without key {key}"
        );
    }
}

#[test]
fn the_record_of_a_node_without_a_journal_is_recovered() {
    let mut earlier = Node::<Log>::new(config(0)).unwrap();
    earlier.handle_propose(0, 0, (), (), &mut NoApp).unwrap();
    earlier.handle_start(0, &mut NoApp);
    let mut cluster = Cluster::new();
    let mut hello = vec![];
    let mut peer = node(1);
    peer.handle_start(0, &mut NoApp);
    peer.poll_transmit(&mut hello).unwrap();
    earlier.handle_frame(100 * TIMEOUT, Pid::new(1), &hello, &mut NoApp);
    let Some((0, Output::Persist { round, bytes })) = earlier.poll_output() else {
        panic!("expected a record")
    };
    cluster.disks[0] = Disk::from([(0, Entry::State { round, bytes })]);
    cluster.restart(0);
    (0..3).for_each(|_| _ = cluster.request(0, "command"));
    assert!(cluster.applied(0) >= 2);
    assert_eq!(recovered(0, &cluster.disks[0]).unwrap().state(0), cluster.node(0).state(0));
}

#[test]
fn arbitrary_signals_stop_no_process() {
    let mut cluster = Cluster::new();
    let header = wire::Header {
        cluster: heardof_core::value::digest_bytes(b"test"),
        fingerprint: 0,
        sender: Pid::new(1),
    };
    for seed in 0..3000 {
        let bits = Coin::scramble(seed);
        let word = |shift: u32| {
            [0, 1, 2, 1_919_680, 1 << 30, u32::MAX][(bits >> shift) as usize % 6].to_le_bytes()
        };
        let tag = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 20, 21, 22, 23][bits as usize % 14];
        let payload =
            [&[tag, (bits >> 4) as u8 % 5][..], &word(8), &word(12), &word(32), &word(36)].concat();
        let round = [0, 1, cluster.node(0).round(0).unwrap() + (bits >> 16) % 8, 1 << 50, u64::MAX]
            [(bits >> 20) as usize % 5];
        let payload = &payload[..[1, 5, 10, 11, 12, 18][(bits >> 24) as usize % 6]];
        let section = wire::Section {
            kind: wire::SectionKind::Here,
            instance: (bits >> 28) % 2,
            count: 1,
            round,
            payload,
        };
        let (now, mut sections) = (cluster.cost.time, vec![]);
        wire::put_section(&mut sections, &section);
        cluster.node(0).handle_frame(
            now,
            Pid::new(1),
            &wire::frame(&header, &sections),
            &mut NoApp,
        );
        while cluster.deliver() {}
    }
    assert!(cluster.node(0).counters().frames_in > 3000);
    (0..3).for_each(|_| _ = cluster.request(0, "command"));
    assert!(cluster.applied(0) > 0);
}

#[test]
fn a_message_above_the_limit_is_lost_and_its_sender_goes_on() {
    let mut cluster = Cluster::new();
    cluster.node(0).drop_messages_above(100_000);
    cluster.request(0, &"x".repeat(100_000));
    assert!(
        cluster.node(0).poll_dropped_message() > Some(100_000)
            && cluster.node(0).poll_dropped_message().is_none()
    );
    assert_eq!(recovered(0, &cluster.disks[0]).unwrap().state(0), cluster.node(0).state(0));
    cluster.request(1, "command");
    cluster.run(|cluster| cluster.applied(0) > 0);
    assert_eq!(cluster.node(0).state(0).unwrap().applied[0].command, "command");
}

#[test]
fn peers_rest_while_a_process_persists_a_request_that_it_has_announced() {
    let mut cluster = Cluster::new();
    cluster.node(0).announce_request(0, 50_000_000);
    while cluster.deliver() {}
    cluster.nodes[0] = None;
    let round = cluster.node(1).round(0);
    cluster.run(|cluster| cluster.node(1).round(0) > round);
    assert!(cluster.cost.time > 5_000_000_000, "{:?}", cluster.cost);
}
