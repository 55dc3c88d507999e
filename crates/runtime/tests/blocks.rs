//! Blocks: the application rejects some, and a long one is stored once.

use crate::support::{Site, all, assert_says};
use heardof::prelude::Value;
use heardof_algorithms::{Hotstuff, Tendermint};
use heardof_core::describe::Described;
use heardof_net::make_certificates;
use heardof_runtime::{Error, Instances, Payload, Runtime, TransportKind, Validity};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;

/// A round time-out with which no leader loses its turn on a busy machine, in milliseconds.
const NO_TIME_OUT: u64 = 5_000;

/// The proposer, and the commands.
type Content = (u64, String);
type Block = Payload<Content>;

fn block(proposer: usize, bytes: usize) -> Block {
    Block::new(&(proposer as u64, "x".repeat(bytes))).unwrap()
}

fn site(name: &str, round_timeout_ms: u64) -> Site {
    let mut site = Site::new(name, 4);
    site.cluster = site.cluster.clone().with_parameter("f", "1");
    site.cluster.transport = TransportKind::Tls;
    site.cluster.round_timeout = Duration::from_millis(round_timeout_ms);
    make_certificates(&site.cluster).unwrap();
    site
}

/// p0 leads first, and proposes what the others reject, cannot decode, or panic on.
fn no_invalid_block_is_decided<P: Described<Input = Block>>(
    name: &str,
    decision: fn(P) -> Option<Block>,
) {
    let garbage = Block::from_datum(&Payload::new(&true).unwrap().to_datum()).unwrap();
    let inputs = [block(0, 2000), garbage, block(9, 0)];

    let site = site(name, 20);
    let members = site.all(|id| {
        let builder = site.in_memory::<P>(id).without_rotation();
        let validate = |_, (proposer, _): &Content| [false, true, true, true][*proposer as usize];
        let builder = if id == 0 { builder } else { builder.validate(validate) };
        builder.start_instances(|_| None)
    });

    for (height, faulty) in (0..).zip(inputs) {
        assert_says(members[1].propose(height, faulty.clone()), "`validate` rejects");
        let input = |id| if id == 0 { faulty.clone() } else { block(id, 2000) };
        let states = site.all(|id| members[id].propose(height, input(id)));
        let blocks: Vec<Block> = states.into_iter().filter_map(decision).collect();
        assert_eq!(blocks, vec![blocks[0].clone(); 4]);
        assert!((1..4).any(|id| blocks[0] == input(id)), "{:?}", blocks[0].get());
    }
}

#[test]
fn tendermint_decides_no_invalid_block() {
    no_invalid_block_is_decided::<Tendermint<Block>>("invalid-tendermint", |state| state.decision);
}

#[test]
fn hotstuff_decides_no_invalid_block() {
    no_invalid_block_is_decided::<Hotstuff<Block>>("invalid-hotstuff", |state| state.decision);
}

type Member = Runtime<Tendermint<Block>, Instances>;

#[test]
fn blocks_wait_until_the_application_can_judge_them() {
    // Below this number, the application knows the blocks of a proposer.
    let known = Arc::new(AtomicU64::new(0));
    let site = site("unknown", NO_TIME_OUT);
    let members: Vec<Member> = site.all(|id| {
        let known = known.clone();
        let validate = move |_, (proposer, _): &Content| match *proposer {
            proposer if proposer < known.load(SeqCst) || proposer == id as u64 => Validity::Valid,
            _ => Validity::Unknown,
        };
        site.in_memory(id).validate(validate).start_instances(|_| None)
    });

    // The input of p3 is unknown to p3 itself, and that of p0 to all others.
    let inputs = [0, 1, 2, 1].map(|proposer| block(proposer, 10));
    let pending = members.iter().zip(inputs).map(|(member, input)| member.propose(0, input));
    let pending = pending.collect();
    let impatient = members[0].with_timeout(Duration::from_millis(100));
    assert!(impatient.propose(0, block(0, 10)).wait().is_err());

    known.store(4, SeqCst);
    assert!(all(pending).iter().all(|state| state.decision == Some(block(0, 10))));
}

#[test]
fn a_block_is_written_once_and_found_after_a_restart() {
    const BYTES: usize = 50_000;
    let site = site("stored", NO_TIME_OUT);
    let start = |id| site.on_disk::<Tendermint<Block>>(id).start_instances(|_| None);
    let members = site.all(start);
    let states = site.all(|id| members[id].propose(0, block(id, BYTES)));
    all(members.iter().map(Runtime::close).collect());

    // The log of p1 has its own input and the decision.
    let log = std::fs::read(site.directory.join("1/p1.log")).unwrap();
    let copies = log.iter().filter(|byte| **byte == b'x').count() / BYTES;
    assert!(copies <= 2, "{copies} copies");

    let restarted = site.all(start);
    let state = restarted[1].propose(0, block(1, 0)).wait().unwrap();
    assert_eq!([&state.decision, &states[1].decision], [&Some(block(0, BYTES)); 2]);
}

#[test]
fn a_member_does_not_report_what_only_its_peers_accept() {
    let site = site("stricter", NO_TIME_OUT);
    let members: Vec<Member> = site.all(|id| {
        let validate = move |_, (proposer, _): &Content| id != 3 || *proposer == 3;
        site.in_memory(id).validate(validate).start_instances(|_| None)
    });

    all((0..3).map(|id| members[id].propose(0, block(id, 10))).collect());
    members[3].certificate(0).wait().unwrap();
    assert_eq!(members[3].propose(0, block(3, 10)).wait(), Err(Error::Unknown));
    assert!(members[3].propose_unchecked(0, block(3, 10)).wait().unwrap().decision.is_some());
}

#[test]
fn a_long_lived_algorithm_cannot_be_validated() {
    let site = site("long-lived", 20);
    let builder = site.in_memory::<Tendermint<Block>>(0);
    assert_says(builder.validate(|_, _: &Content| true).start(block(0, 0)), "start_instances");
}
