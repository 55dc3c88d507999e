//! Logs that a process finds when it starts.
//!
//! ```text
//! input    which u8 | bytes
//! ```
//!
//! Even: what follows the header of a log, as it is. Odd: entries of one batch,
//! `kind u8 | instance u8 | round u8 | length u8 | bytes`, written as they should be, so that
//! damage is in what they say. Instances come back from them into a live node; an algorithm may
//! stumble over a state that it never was in, the node must not.

use heardof_algorithms::last_voting::Leader;
use heardof_algorithms::{BenOr, LastVoting, OneThirdRule};
use heardof_core::process::Process;
use heardof_core::value::encoded;
use heardof_core::{Phase, Pid};
use heardof_node::storage::{self, Entry, Owner};
use heardof_node::{Config, NoApp, Node, Output, Timing};
use std::collections::BTreeMap;

const MS: u64 = 1_000_000;

fn owner() -> Owner {
    Owner { cluster: 1, fingerprint: 2, process: Pid::new(0) }
}

/// Fails where a log is misread, or a node falls over it.
pub fn run(data: &[u8]) {
    let Some((which, bytes)) = data.split_first() else { return };
    let (mut log, mut writer) = storage::create(&owner());
    if which % 2 == 0 {
        log.extend(bytes);
    } else {
        let entries = entries(bytes);
        entries.iter().for_each(|(instance, entry)| writer.put(*instance, entry));
        log.extend(writer.seal().unwrap_or_default());
        let found = storage::recover(&owner(), &log).expect("it was written so");
        assert_eq!((found.entries, found.whole), (entries.into_iter().collect(), log.len()));
    }
    let Ok(found) = storage::recover(&owner(), &log) else { return };
    assert!(found.whole <= log.len());
    let again = storage::recover(&owner(), &log[..found.whole]).expect("what is whole stays whole");
    assert_eq!((&again.entries, again.whole), (&found.entries, found.whole));
    match which >> 1 & 3 {
        0 | 1 => start::<LastVoting<u64>>(3, &found.entries),
        2 => start::<OneThirdRule<u64>>(4, &found.entries),
        _ => start::<BenOr>(3, &found.entries),
    }
}

fn entries(mut bytes: &[u8]) -> Vec<(u64, Entry)> {
    let mut found = vec![];
    while let [kind, instance, round, length, rest @ ..] = bytes {
        let (content, after) = rest.split_at(usize::from(*length).min(rest.len()));
        let entry = match kind % 4 {
            0 => Entry::Over { bytes: content.to_vec() },
            1 => Entry::State { round: u64::MAX - u64::from(*round), bytes: content.to_vec() },
            _ => Entry::State { round: (*round).into(), bytes: content.to_vec() },
        };
        found.push(((*instance).into(), entry));
        bytes = after;
    }
    found
}

/// A node with whatever comes back goes through some rounds.
fn start<P: Process>(n: usize, entries: &BTreeMap<u64, Entry>) {
    let timing = Timing { round_timeout: 50 * MS, grace: 0, gather: 0 };
    let config = Config {
        timing,
        park: true,
        record: true,
        tell: true,
        farewell: true,
        ..Config::new("logs", 2, Pid::new(0), n)
    };
    let mut node = Node::<P>::new(config).expect("a node");
    for (instance, entry) in entries {
        // An error is an answer: the process does not start.
        let _ = node.recover(*instance, entry, &mut NoApp);
    }
    node.handle_start(0, &mut NoApp);
    for turn in 1..20 {
        let mut waits = vec![];
        while let Some((instance, output)) = node.poll_output() {
            if let Output::Persist { round, .. } = output {
                waits.push((instance, round));
            }
        }
        for (instance, round) in waits {
            node.handle_durable(turn * 60 * MS, instance, round, &mut NoApp);
        }
        node.handle_timer(turn * 60 * MS, &mut NoApp);
    }
}

/// Records as nodes write them.
pub fn seeds() -> Vec<(&'static str, Vec<u8>)> {
    let entry = |kind: u8, round: u8, bytes: &[u8]| {
        [&[kind, 1, round, bytes.len() as u8][..], bytes].concat()
    };
    // Parameters, coin, request; the state; the messages of earlier rounds.
    let leader = Leader { first: Pid::new(0), shortcut: true };
    let paxos = LastVoting::<u64> {
        x: 5,
        ts: Some(Phase::new(0)),
        vote: Some(5),
        ready: true,
        decision: None,
    };
    let paxos =
        [encoded(&leader), encoded(&(false, None::<()>)), encoded(&paxos), vec![0]].concat();
    let third = OneThirdRule::<u64> { x: 5, decision: Some(5) };
    let third_runs = [encoded(&(false, None::<()>)), encoded(&third), vec![0]].concat();
    let coin = [
        encoded(&(true, None::<()>)),
        encoded(&BenOr { x: true, can_decide: false, vote: Some(true), decision: None }),
    ]
    .concat();
    let debt = [&[1][..], &encoded(&2u64), &[1], &encoded(&1u64), &encoded(&true)].concat();
    let (mut batch, mut log) = (vec![], storage::create(&owner()).1);
    for round in [3, 4] {
        log.put(1, &Entry::State { round, bytes: third_runs.clone() });
        batch.extend(log.seal().expect("a batch"));
    }
    vec![
        ("paxos", [vec![1], entry(2, 3, &paxos)].concat()),
        ("one-third", [vec![5], entry(2, 1, &third_runs), entry(0, 0, &encoded(&third))].concat()),
        ("ben-or", [vec![7], entry(2, 3, &[coin, debt].concat())].concat()),
        ("far", [vec![5], entry(1, 0, &third_runs)].concat()),
        ("two-batches", [vec![4], batch].concat()),
    ]
}
