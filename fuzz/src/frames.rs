//! Frames for a live node.
//!
//! ```text
//! input    which u8 | step ..
//! step     what u8 | sender u8 | length u16 | bytes          (what is there, if the length says more)
//! ```
//!
//! `which` is the algorithm and whether states are durable. A step is a frame whose header and
//! checksum are made to fit, one that is taken as it is, time that passes, or a proposal. In the
//! end every record that was to be durable has to come back.

use heardof_algorithms::byzantine_ben_or::Faulty;
use heardof_algorithms::last_voting::Leader;
use heardof_algorithms::{BenOr, ByzantineBenOr, LastVoting, OneThirdRule};
use heardof_core::process::Process;
use heardof_core::value::{digest_bytes, encoded};
use heardof_core::{Phase, Pid};
use heardof_node::storage::Entry;
use heardof_node::wire::{self, Header, Section, SectionKind};
use heardof_node::{App, Config, Counters, InstanceId, Join, NoApp, Node, Output, Timing};
use std::collections::{BTreeMap, BTreeSet};

const MS: u64 = 1_000_000;
const CLUSTER: &str = "fuzz";
const PRINT: u64 = 7;
const MAX_INSTANCES: usize = 8;
/// The first bit of what comes first: whether states are durable. The others: the algorithm.
const PARK: u8 = 1;

/// Joins the first instances, and insists that each decides once.
struct Joins<P: Process> {
    parameters: P::Parameters,
    input: P::Input,
    decided: BTreeSet<InstanceId>,
}

impl<P: Process> App<P> for Joins<P> {
    fn join(&mut self, instance: InstanceId) -> Join<P> {
        match instance {
            _ if self.decided.contains(&instance) => Join::Finished,
            0..32 => Join::Yes { parameters: self.parameters.clone(), input: self.input.clone() },
            _ => Join::No,
        }
    }
    fn decided(&mut self, instance: InstanceId, _: &P, _: Option<Pid>) {
        assert!(self.decided.insert(instance), "instance {instance} decides twice");
    }
}

/// Fails where a node does something that it must not.
pub fn run(data: &[u8]) {
    let Some((which, steps)) = data.split_first() else { return };
    let park = which & PARK == PARK;
    match which >> 1 & 3 {
        0 => attack::<LastVoting<u64>>(
            3,
            park,
            Leader { first: Pid::new(0), shortcut: true },
            5,
            steps,
        ),
        1 => attack::<OneThirdRule<u64>>(4, park, (), 5, steps),
        2 => attack::<BenOr>(3, park, (), true, steps),
        _ => attack::<ByzantineBenOr>(6, park, Faulty { t: 1 }, true, steps),
    }
}

fn config(n: usize, park: bool) -> Config {
    let timing = Timing { round_timeout: 50 * MS, grace: 5 * MS, gather: 0 };
    let (max_instances, max_finished) = (MAX_INSTANCES, MAX_INSTANCES);
    Config {
        timing,
        park,
        record: park,
        tell: park,
        max_instances,
        max_finished,
        ..Config::new(CLUSTER, PRINT, Pid::new(0), n)
    }
}

fn header(sender: usize) -> Header {
    Header {
        cluster: digest_bytes(CLUSTER.as_bytes()),
        fingerprint: PRINT,
        sender: Pid::new(sender),
    }
}

fn attack<P: Process>(
    n: usize,
    park: bool,
    parameters: P::Parameters,
    input: P::Input,
    mut steps: &[u8],
) {
    let mut node = Node::<P>::new(config(n, park)).expect("a node");
    let mut app =
        Joins { parameters: parameters.clone(), input: input.clone(), decided: BTreeSet::new() };
    let (mut now, mut durable) = (0, BTreeMap::new());
    node.handle_start(now, &mut app);
    while let [what, sender, l0, l1, rest @ ..] = steps {
        let length = usize::from(u16::from_le_bytes([*l0, *l1])).min(rest.len());
        let (bytes, after) = rest.split_at(length);
        let sender = usize::from(*sender) % n;
        match what % 4 {
            0 | 1 => {
                let made = wire::frame(&header(sender), bytes);
                let before = counted(node.counters());
                node.handle_frame(
                    now,
                    Pid::new(sender),
                    if what % 4 == 0 { &made } else { bytes },
                    &mut app,
                );
                assert_eq!(
                    counted(node.counters()),
                    before + 1,
                    "a frame is counted in exactly one way"
                );
            }
            2 => {
                now += MS * length as u64;
                node.handle_timer(now, &mut app);
            }
            _ => {
                // Refused where it is known or too many run.
                let _ = node.handle_propose(
                    now,
                    length as u64,
                    parameters.clone(),
                    input.clone(),
                    &mut app,
                );
            }
        }
        settle(&mut node, &mut app, now, &mut durable);
        assert!(node.live() <= MAX_INSTANCES && node.remembered() <= MAX_INSTANCES);
        steps = after;
    }
    let mut again = Node::<P>::new(config(n, park)).expect("a node");
    for (instance, entry) in &durable {
        again.recover(*instance, entry, &mut NoApp).expect("what was persisted comes back");
    }
    again.handle_start(now, &mut NoApp);
}

/// Takes what the node has to tell, as a disk does that is never late.
fn settle<P: Process>(
    node: &mut Node<P>,
    app: &mut Joins<P>,
    now: u64,
    durable: &mut BTreeMap<InstanceId, Entry>,
) {
    loop {
        let mut waits = vec![];
        while let Some((instance, output)) = node.poll_output() {
            match output {
                Output::Persist { round, bytes } => {
                    durable.insert(instance, Entry::State { round, bytes });
                    waits.push((instance, round));
                }
                Output::Over { bytes } => drop(durable.insert(instance, Entry::Over { bytes })),
                _ => {}
            }
        }
        if waits.is_empty() {
            break;
        }
        for (instance, round) in waits {
            node.handle_durable(now, instance, round, app);
        }
    }
    let mut frame = vec![];
    while node.poll_transmit(&mut frame).is_some() {
        wire::decode(&frame).expect("what a node sends is a frame");
    }
}

fn counted(c: &Counters) -> u64 {
    c.frames_in
        + c.frames_malformed
        + c.wrong_version
        + c.wrong_cluster
        + c.wrong_fingerprint
        + c.unknown_sender
}

/// A step: what, by whom, with these bytes.
fn step(what: u8, sender: u8, bytes: &[u8]) -> Vec<u8> {
    [&[what, sender][..], &(bytes.len() as u16).to_le_bytes(), bytes].concat()
}

fn section(kind: SectionKind, instance: u64, count: u16, round: u64, payload: &[u8]) -> Vec<u8> {
    let mut out = vec![];
    wire::put_section(&mut out, &Section { kind, instance, count, round, payload });
    out
}

/// Runs that go as they should, and some that do not.
pub fn seeds() -> Vec<(&'static str, Vec<u8>)> {
    let message = |round, payload: &[u8]| section(SectionKind::Message, 0, 1, round, payload);
    let proposal = step(3, 0, &[]);
    let estimate = encoded(&(5u64, None::<Phase>));
    let paxos = [
        vec![0],
        proposal.clone(),
        step(0, 1, &message(0, &estimate)),
        step(0, 1, &message(2, &[])),
        step(0, 2, &message(2, &[])),
    ];
    let votes = |rounds: u64, payload: &dyn Fn(u64) -> Vec<u8>, n: u8| -> Vec<u8> {
        (0..rounds)
            .flat_map(|round| {
                (1..n).flat_map(move |q| step(0, q, &message(round, &payload(round))))
            })
            .collect()
    };
    let third = votes(2, &|_| encoded(&5u64), 4);
    let coins =
        votes(4, &|round| if round % 2 == 0 { encoded(&true) } else { encoded(&Some(true)) }, 6);
    let many = section(SectionKind::Message, 0, 12, 0, &encoded(&5u64));
    let far = [
        section(SectionKind::Message, 1, 2, 70, &encoded(&5u64)),
        section(SectionKind::Message, 1, 1, 1 << 60, &[]),
        section(SectionKind::Pull, 1, 1, 3, &[]),
    ];
    let told = section(
        SectionKind::Decision,
        0,
        1,
        1,
        &[&[0][..], &encoded(&5u64), &encoded(&Some(5u64))].concat(),
    );
    vec![
        ("paxos", paxos.concat()),
        ("paxos-durable", [vec![PARK], paxos[1..].concat(), step(2, 0, &[0; 99])].concat()),
        ("one-third", [vec![2], proposal.clone(), third.clone()].concat()),
        ("one-third-durable", [vec![2 | PARK], proposal.clone(), third].concat()),
        (
            "ben-or",
            [
                vec![4 | PARK],
                proposal.clone(),
                coins.clone(),
                step(2, 0, &[0; 120]),
                step(0, 1, &section(SectionKind::Pull, 0, 1, 0, &[])),
            ]
            .concat(),
        ),
        ("byzantine-ben-or", [vec![6], proposal.clone(), coins].concat()),
        (
            "many",
            [vec![2], step(0, 1, &many), step(0, 2, &far.concat()), step(2, 0, &[0; 200])].concat(),
        ),
        (
            "told",
            [
                vec![2 | PARK],
                proposal,
                step(0, 1, &told),
                step(0, 2, &section(SectionKind::Ask, 0, 1, 9, &[])),
            ]
            .concat(),
        ),
        ("raw", [vec![0], step(1, 1, &wire::hello(&header(1), b"hello"))].concat()),
    ]
}
