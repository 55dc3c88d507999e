//! Sums have the meaning of Rust, and proofs about them have certificates.

use super::steps::{assert_claims, assert_obligations};
use super::translation::read_source;
use heardof_certify::{SolverProgram, check_condition};
use heardof_core::Interpreted;
use heardof_prove::certificate;
use heardof_prove::lower::lower;
use heardof_prove::prove::{Settings, Verdict, prove};
use heardof_prove::refutation::{Replay, replay};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use std::time::Duration;

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn over_processes() {
    assert_claims(&[
        ["p.x += mailbox.values().map(|m| m.x).sum::<u64>();", "p.x >= o.x", "p.x > o.x"],
        ["p.x = mailbox.values().fold(0, |t, m| t + m.y);", "p.x <= old.set(|_| true).iter().map(|q| old[*q].y).sum::<u64>()", "old.exists(|q| p.x <= old[q].y)"],
        ["p.x = p.peers.iter().map(|q| mailbox.from(*q).map_or(0, |m| m.y)).sum();", "p.x == 0 || p.peers.any(|q| old[*q].y > 0)", "p.peers.is_empty() || p.x > 0"],
        ["p.peers = mailbox.senders(); p.x = mailbox.values().map(|m| m.y).sum();", "p.peers.all(|q| old[*q].y <= p.x)", "o.y <= p.x"],
        ["p.k = mailbox.values().map(|m| m.j.min(3)).sum();", "p.k <= 3 * old.n()", "p.k <= 2 * old.n()"],
        ["p.x = 0; p.y = 0; for m in mailbox.values() { if m.flag { p.x += m.x; } p.y += m.x; }", "p.x <= p.y", "p.x == 0 || p.x == p.y"],
        ["p.flag = false; let mut t = 0; for m in mailbox.values() { t += m.x; if t > p.y { p.flag = true; break; } }", "!p.flag || old.set(|_| true).iter().map(|q| old[*q].x).sum::<u64>() > p.y", "!p.flag || old.exists(|q| old[q].x > p.y)"],
        ["p.map.clear(); for m in mailbox.values() { *p.map.entry(m.k).or_insert(0) += m.x; }", "p.map.iter().all(|(k, t)| *t <= old.set(|q| old[q].k == *k).iter().map(|q| old[*q].x).sum::<u64>())", "p.map.values().all(|t| *t <= o.x)"],
        ["p.flag = mailbox.values().map(|m| m.signed as i64).sum::<i64>() < 0;", "!p.flag || old.exists(|q| old[q].signed < 0)", "!p.flag"],
        ["p.x = mailbox.values().filter(|m| m.v.contains(&0)).map(|m| m.y).sum();", "p.x == 0 || old.exists(|q| !old[q].v.is_empty())", "p.x == 0"],
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn over_collections() {
    assert_claims(&[
        ["p.x = p.v.iter().sum();", "p.v.iter().all(|e| *e <= p.x)", "p.x == 0 || p.v.contains(&p.x)"],
        ["p.v.push(p.x);", "p.v.iter().sum::<u64>() == o.v.iter().sum::<u64>() + p.x", "p.v.iter().sum::<u64>() > o.v.iter().sum::<u64>()"],
        ["if p.k < p.v.len() && p.j < p.v.len() && p.v[p.k] > 0 { p.v[p.k] -= 1; p.v[p.j] += 1; }", "p.v.iter().sum::<u64>() == o.v.iter().sum::<u64>()", "p.v.iter().skip(1).sum::<u64>() == o.v.iter().skip(1).sum::<u64>()"],
        ["p.x = p.v.iter().map(|e| (*e).min(2)).sum();", "p.x as usize <= 2 * p.v.len()", "p.x as usize <= p.v.len()"],
        ["p.set.insert(p.x);", "p.set.iter().sum::<u64>() <= o.set.iter().sum::<u64>() + p.x", "p.set.iter().sum::<u64>() == o.set.iter().sum::<u64>() + p.x"],
        ["p.x = p.map.remove(&p.k).unwrap_or(0);", "p.map.values().sum::<u64>() + p.x == o.map.values().sum::<u64>()", "p.map.values().sum::<u64>() == o.map.values().sum::<u64>()"],
        ["p.x = p.pairs.iter().map(|pair| pair.1).sum();", "p.x == 0 || !p.pairs.is_empty()", "p.x <= 1"],
        ["for m in mailbox.values() { for e in &m.v { p.x += e; } }", "p.x >= o.x", "p.x == o.x"],
        ["p.x = p.peers.iter().filter_map(|q| p.map.get(&q.index())).sum();", "p.x <= p.map.values().sum::<u64>()", "p.peers.len() < old.n() || p.x == p.map.values().sum::<u64>()"],
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn partial_sums_must_fit() {
    assert_obligations(&[
        ("p.byte = mailbox.values().map(|m| m.byte).sum();", &[("add", true)]),
        ("if ctx.n() <= 25 { p.byte = mailbox.values().map(|m| m.byte.min(10)).sum(); }", &[]),
        ("if mailbox.values().map(|m| m.byte as u64).sum::<u64>() < 256 { p.byte = mailbox.values().map(|m| m.byte).sum(); }", &[]),
        ("if mailbox.values().map(|m| m.byte as u64).sum::<u64>() <= 256 { p.byte = mailbox.values().map(|m| m.byte).sum(); }", &[("add", true)]),
        ("p.x = p.v.iter().sum(); for e in &p.v { p.x -= e; }", &[]),
        ("p.x = p.v.iter().skip(1).sum(); for e in &p.v { p.x -= e; }", &[("sub", true)]),
    ]);
}

/// The names of the refuted conditions. The program takes their steps, and all others are certified.
fn refuted(source: &str, checker: &SolverProgram) -> Vec<String> {
    let algorithm = read_source(source);
    let problem = lower(&algorithm, Duration::MAX).problem;
    assert_eq!(problem.uncovered, []);

    let settings =
        Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(20), threads: 1 };
    let proofs = prove(&problem, &settings, &|_| ()).expect("the solver answers");
    let machine = Interpreted::new(algorithm);
    let mut names = vec![];
    for (condition, proof) in problem.conditions.iter().zip(proofs) {
        if let Verdict::Refuted(model) = &proof.verdict {
            let replayed = replay(&problem, &machine, condition, model, Duration::MAX);
            assert!(!matches!(replayed, Replay::Different(_)), "{}: {replayed:?}", proof.name);
            names.push(proof.name);
            continue;
        }

        let asked = certificate::condition(&problem.terms, condition);
        let [(_, text)] = &proof.certificates(condition)[..] else { panic!("{}", proof.name) };
        assert_eq!(check_condition(text, &asked, checker).err(), None, "{}", proof.name);
    }
    names
}

#[test]
#[ignore = "slow"]
fn weighted_quorums_are_certified_and_their_mistakes_refuted() {
    let checker = match locate(&Choice::Z3) {
        Ok(Choice::At(program)) => SolverProgram::z3(program, 20),
        Ok(_) => SolverProgram::z3("z3", 20),
        Err(error) => return not_tested(error),
    };
    let two_thirds = include_str!("../../../testdata/sums/two_thirds.rs");
    let tally = include_str!("../../../testdata/sums/tally.rs");

    for (source, right, wrong, broken) in [
        (two_thirds, "> 2 * total", ">= 2 * total", "inductive/Vote/supported"),
        (tally, "!p.voters.contains(&q)", "true", "inductive/Vote/counted.3"),
    ] {
        assert_eq!(refuted(source, &checker), [""; 0]);
        assert_eq!(refuted(&source.replace(right, wrong), &checker), [broken]);
    }
}
