//! Signatures on the node: wrong ones lose their message, and a restart keeps the right ones.

use heardof::prelude::*;
use heardof::signatures::{Certificate, Signed, SigningKey};
use heardof_algorithms::Hotstuff;
use heardof_algorithms::hotstuff::Faulty;
use heardof_core::describe;
use heardof_core::value::digest_bytes;
use heardof_node::storage::Entry;
use heardof_node::{
    Config, Evidence, EvidenceError, Keys, LongLived, NoApp, Node, Output, Signature, Timing,
};
use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

const N: usize = 4;

/// The keys of these processes, as a keyed hash.
struct Holds(Vec<usize>);

fn hash(signer: Pid, text: &[u8]) -> Signature {
    let digest = digest_bytes(&[&[signer.index() as u8], text].concat()).to_le_bytes();
    std::array::from_fn(|k| digest[k % 8])
}

impl Keys for Holds {
    fn sign(&self, signer: Pid, text: &[u8]) -> Option<Signature> {
        self.0.contains(&signer.index()).then(|| hash(signer, text))
    }
    fn verify(&self, signer: Pid, text: &[u8], signature: &Signature) -> bool {
        hash(signer, text) == *signature
    }
}

fn config(p: usize) -> Config {
    let timing = Timing { round_timeout: 50_000_000, grace: 0, gather: 0 };
    Config { timing, park: true, ..Config::new("signed", 7, Pid::new(p), N) }
}

fn context(p: Pid) -> Context {
    Context::new(p, N, 0, Phase::new(0), p, ()).with_faults(Faults::Byzantine { at_most: 1 })
}

fn signed(p: Pid, statement: u64) -> Signed<u64> {
    SigningKey::new().sign(statement, &context(p))
}

fn certificate(statement: u64) -> Certificate<u64> {
    let votes = Pid::all(N).map(|p| (p, signed(p, statement))).collect();
    Certificate::of(&statement, &votes, &context(Pid::new(0))).unwrap()
}

/// The evidence that the holders of these keys make in round 5.
fn made(config: &Config, instance: u64, holders: &[usize], value: &impl Value) -> Vec<u8> {
    let mut bytes = vec![];
    Evidence::new(config, instance, 1, u64::sort(), Arc::new(Holds(holders.to_vec()))).forge(
        5,
        &value.to_datum(),
        &mut bytes,
    );
    bytes
}

fn accepted(round: u64, value: &impl Value, evidence: &[u8]) -> Result<(), EvidenceError> {
    Evidence::new(&config(0), 0, 1, u64::sort(), Arc::new(Holds(vec![]))).accept(
        round,
        &value.to_datum(),
        evidence,
    )
}

#[test]
fn a_signature_counts_only_for_what_it_was_made_for() {
    let vote = signed(Pid::new(1), 9);
    let genuine = made(&config(1), 0, &[1], &vote);
    assert_eq!(
        [5, 6, 4].map(|round| accepted(round, &vote, &genuine)),
        [Ok(()), Ok(()), Err(EvidenceError::FromTheFuture)]
    );
    let backdated = [&4_u64.to_le_bytes(), &genuine[8..]].concat();
    let foreign = [
        made(&Config { cluster: "other".into(), ..config(1) }, 0, &[1], &vote),
        made(&Config { fingerprint: 8, ..config(1) }, 0, &[1], &vote),
        made(&config(1), 1, &[1], &vote),
        made(&config(1), 0, &[1], &signed(Pid::new(1), 10)),
        made(&config(2), 0, &[2], &vote),
        backdated,
    ];
    foreign
        .iter()
        .for_each(|evidence| assert_eq!(accepted(5, &vote, evidence), Err(EvidenceError::Invalid)));
    for malformed in [&[][..], &genuine[1..], &genuine.repeat(2)] {
        assert_eq!(accepted(5, &vote, malformed), Err(EvidenceError::Malformed));
    }
}

#[test]
fn a_certificate_needs_a_quorum_of_distinct_signers_wherever_it_stands() {
    let message = (1_u64, vec![None, Some(certificate(9))]);
    let genuine = made(&config(1), 0, &[0, 2, 3], &message);
    assert_eq!(accepted(5, &message, &genuine), Ok(()));
    assert_eq!(
        accepted(5, &message, &made(&config(1), 0, &[2, 3], &message)),
        Err(EvidenceError::Invalid)
    );
    let one = genuine.len() / 3;
    for malformed in [genuine[..2 * one].to_vec(), genuine[..one].repeat(3)] {
        assert_eq!(accepted(5, &message, &malformed), Err(EvidenceError::Malformed));
    }
    for k in 0..genuine.len() {
        let mut flipped = genuine.clone();
        flipped[k] ^= 1;
        assert!(accepted(5, &message, &flipped).is_err(), "byte {k}");
    }
}

type Replica = Node<Hotstuff<u64>>;
type Disk = BTreeMap<u64, Entry>;

/// Runs HotStuff until all have decided. After every `period` frames, a process restarts from its
/// disk.
fn decide(new: &dyn Fn(usize) -> Replica, period: usize) -> (Vec<Replica>, Vec<Disk>) {
    decide_instance(0, new, period)
}

fn decide_instance(
    id: u64,
    new: &dyn Fn(usize) -> Replica,
    period: usize,
) -> (Vec<Replica>, Vec<Disk>) {
    let (mut disks, mut frames, mut now) = (vec![Disk::new(); N], VecDeque::new(), 0);
    let start = |p: usize, disk: &Disk, now| {
        let mut node = new(p);
        disk.iter().for_each(|(key, entry)| node.recover(*key, entry, &mut NoApp).unwrap());
        if disk.is_empty() {
            node.handle_propose(now, id, Faulty { f: 1 }, p as u64, &mut NoApp).unwrap();
        }
        node.handle_start(now, &mut NoApp);
        node
    };
    let mut nodes: Vec<Replica> = (0..N).map(|p| start(p, &disks[p], now)).collect();
    for step in 1..20_000 {
        for (p, node) in nodes.iter_mut().enumerate() {
            while let Some((key, output)) = node.poll_output() {
                assert!(!matches!(output, Output::Alarm(_)), "{output:?}");
                if let Output::Persist { round, bytes } = output {
                    disks[p].insert(key, Entry::State { round, bytes });
                    node.handle_durable(now, key, round, &mut NoApp);
                }
            }
            let mut frame = vec![];
            while let Some(to) = node.poll_transmit(&mut frame) {
                frames.push_back((Pid::new(p), to.index(), frame.clone()));
            }
        }
        if nodes.iter().all(|node| node.state(id).is_some_and(|state| state.decision.is_some())) {
            return (nodes, disks);
        }
        if step % period == 0 {
            let p = step / period % N;
            nodes[p] = start(p, &disks[p], now);
        } else if let Some((from, to, frame)) = frames.pop_front() {
            nodes[to].handle_frame(now, from, &frame, &mut NoApp);
        } else {
            now = now.max(nodes.iter().filter_map(Node::poll_timer).min().unwrap());
            nodes.iter_mut().for_each(|node| node.handle_timer(now, &mut NoApp));
        }
    }
    panic!("undecided with a restart after every {period} frames");
}

fn with_keys(mut node: Replica, p: usize) -> Replica {
    node.set_keys(Arc::new(Holds(vec![p])));
    node
}

#[test]
fn certificates_survive_restarts_from_records_and_from_journals() {
    let settings = LongLived::of(&describe::<Hotstuff<u64>>().unwrap()).without_rest();
    let with_records = |p| with_keys(Node::new(config(p)).unwrap(), p);
    let with_journal = |p| with_keys(Node::long_lived(config(p), settings).unwrap(), p);
    for new in [&with_records as &dyn Fn(usize) -> Replica, &with_journal] {
        for period in [17, 23, 31, 47] {
            let (nodes, _) = decide(new, period);
            assert!(nodes.iter().all(|node| node.counters().messages_malformed == 0));
            assert!(
                nodes
                    .iter()
                    .all(|node| node.state(0).unwrap().decision
                        == nodes[0].state(0).unwrap().decision)
            );
        }
    }
}

#[test]
#[ignore = "slow"]
fn processes_agree_whichever_of_them_rotate_before_and_after_a_restart() {
    const INSTANCE: u64 = 7;
    for (rotating, period) in (0..1 << N).flat_map(|set| [(set, usize::MAX), (set, 29)]) {
        let settings = Cell::new(rotating);
        let new = |p: usize| {
            let mut node = with_keys(Node::new(config(p)).unwrap(), p);
            node.rotate_first_coordinator(settings.get() >> p & 1 == 1);
            settings.set(settings.get() ^ 1 << p);
            node
        };

        let (nodes, _) = decide_instance(INSTANCE, &new, period);
        let decisions: Set<_> =
            nodes.iter().map(|node| node.state(INSTANCE).unwrap().decision).collect();
        assert_eq!(decisions.len(), 1, "{rotating:04b}, {period}");
        assert!(nodes.iter().all(|node| node.counters().messages_malformed == 0));
        match (rotating, period) {
            (0b0000, usize::MAX) => assert!(decisions.contains(&Some(0))),
            (0b1111, usize::MAX) => assert!(decisions.contains(&Some(3))),
            _ => {}
        }
    }
}

/// HotStuff's first round sends to the leader, so the others would learn of the instance only when
/// the leader announces its round.
#[test]
fn a_leader_that_proposes_calls_the_others_at_once() {
    for p in 0..N {
        let mut leader = with_keys(Node::new(Config { park: false, ..config(p) }).unwrap(), p);
        leader.rotate_first_coordinator(true);
        leader.handle_start(0, &mut NoApp);
        leader.handle_propose(0, p as u64, Faulty { f: 1 }, 7, &mut NoApp).unwrap();
        let called: Vec<usize> =
            std::iter::from_fn(|| leader.poll_transmit(&mut vec![])).map(Pid::index).collect();
        assert_eq!(called.len(), N - 1, "{called:?}");
    }
}

#[test]
fn a_record_with_the_signatures_of_another_cluster_is_refused() {
    let (_, disks) = decide(&|p| with_keys(Node::new(config(p)).unwrap(), p), usize::MAX);
    let mut renamed =
        with_keys(Node::new(Config { cluster: "other".into(), ..config(0) }).unwrap(), 0);
    assert!(
        renamed
            .recover(0, &disks[0][&0], &mut NoApp)
            .unwrap_err()
            .to_string()
            .contains("signature")
    );
}

#[test]
#[should_panic(expected = "call `set_keys`")]
fn a_node_without_keys_raises_an_alarm() {
    decide(&|p| Node::new(config(p)).unwrap(), usize::MAX);
}
