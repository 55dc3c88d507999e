//! The wrong variants are test data: each must have a text that the tools can read, be known by
//! name, and say in a line what is wrong.

use heardof_check::{Options, Values, check, induction};
use heardof_core::ir::Algorithm;
use heardof_core::machine::Moment;
use heardof_core::mailbox::Mailbox;
use heardof_core::{Datum, Phase, Pid, Sort};
use heardof_test_support::{REPEATABLE, not_tested};
use std::cell::Cell;
use std::process::Command;

/// Every variant, and the rounds of its phases.
#[test]
#[ignore = "slow"]
fn each_has_a_text() {
    let table = [
        ("abd_no_write_back", 3),
        ("abd_reused_tag", 3),
        ("ate_low_threshold", 1),
        ("ben_or_silent_heard", 2),
        ("ben_or_two_votes", 2),
        ("byzantine_ben_or_lemma8", 2),
        ("forced_seal_forgotten_freeze", 7),
        ("forced_seal_majority", 7),
        ("forced_seal_partial_read", 7),
        ("forced_seal_stale_cancel", 7),
        ("forced_seal_timeout", 7),
        ("hotstuff_unchecked_step", 8),
        ("ibft_deadlock", 3),
        ("ibft_small_quorum", 3),
        ("k_set_flood_min_early", 1),
        ("kafka_high_watermark", 3),
        ("last_voting_any_value", 4),
        ("last_voting_deaf_followers", 4),
        ("last_voting_forgets_timestamp", 4),
        ("last_voting_no_majority", 4),
        ("last_voting_published", 4),
        ("lattice_agreement_half", 1),
        ("multi_paxos_any_vote", 3),
        ("multi_paxos_half", 3),
        ("or_set_common_element", 2),
        ("otr_forgetful_stage", 1),
        ("otr_vacuous", 1),
        ("otr_weak_most_often", 1),
        ("raft_figure8", 5),
        ("raft_membership_early_change", 5),
        ("raft_no_previous_term", 5),
        ("raft_stale_candidate", 5),
        ("segment_chain_after_seal", 6),
        ("segment_chain_deleted_vote", 6),
        ("segment_chain_early_start", 6),
        ("short_last_voting_slow", 3),
        ("tendermint_stale_polka", 3),
        ("two_phase_commit_published", 3),
        ("two_phase_commit_timeout", 3),
        ("zyzzyva", 2),
    ];
    let registry = heardof_catalogue::published();
    let registered: Vec<(&str, usize)> = registry
        .entries()
        .iter()
        .map(|e| (e.name.as_str(), e.machine.algorithm().rounds.len()))
        .collect();
    assert_eq!(registered, table);
    for entry in registry.entries() {
        for function in entry.machine.algorithm().all_functions() {
            assert!(function.body.is_ok(), "{}: `{}` has no text", entry.name, function.name);
        }
    }
}

#[test]
fn each_says_in_a_line_what_is_wrong() {
    let registry = heardof_catalogue::published();
    assert!(registry.error().is_none());
    assert_eq!(registry.right().count(), 0);
    for entry in registry.entries() {
        let why = entry.wrong.unwrap_or_default();
        assert!(
            !why.is_empty() && !why.contains('\n') && why.chars().count() <= 140,
            "{}: {why}",
            entry.name
        );
    }
}

/// The name, how it is found (with `--induction` or without), the smallest n, and what breaks
/// there.
const FOUND: [(&str, bool, usize, &str); 18] = [
    ("abd_no_write_back", false, 2, "at_a_majority"),
    ("ben_or_silent_heard", false, 3, "agreement"),
    ("ben_or_two_votes", false, 3, "agreement"),
    ("k_set_flood_min_early", false, 2, "agreement"),
    ("kafka_high_watermark", false, 3, "durability"),
    ("last_voting_any_value", false, 3, "agreement"),
    ("last_voting_deaf_followers", false, 2, "termination"),
    ("last_voting_forgets_timestamp", false, 2, "agreement"),
    ("last_voting_no_majority", false, 3, "agreement"),
    ("last_voting_published", true, 1, "safety_invariant"),
    ("lattice_agreement_half", false, 2, "comparability"),
    ("multi_paxos_half", false, 2, "agreement"),
    ("otr_forgetful_stage", true, 2, "agreement"),
    ("otr_vacuous", false, 1, "good_round"),
    ("otr_weak_most_often", false, 4, "agreement"),
    ("short_last_voting_slow", false, 2, "termination"),
    ("two_phase_commit_published", true, 2, "published"),
    ("two_phase_commit_timeout", false, 1, "unanimity"),
];

/// Errors that need bounds of their own: the name, n, the phases, the values, and the property that
/// breaks.
const BOUNDED: [(&str, usize, usize, usize, &str); 16] = [
    ("abd_reused_tag", 3, 2, 2, "unique_tags"),
    ("forced_seal_forgotten_freeze", 1, 2, 1, "keeps_answers"),
    ("forced_seal_majority", 3, 1, 1, "keeps_answers"),
    ("forced_seal_partial_read", 3, 1, 1, "reads_miss_nothing"),
    ("forced_seal_stale_cancel", 1, 3, 1, "keeps_answers"),
    ("forced_seal_timeout", 2, 2, 1, "keeps_answers"),
    ("hotstuff_unchecked_step", 2, 2, 2, "agreement"),
    ("multi_paxos_any_vote", 3, 3, 2, "agreement"),
    ("or_set_common_element", 2, 2, 1, "convergence"),
    ("raft_figure8", 3, 5, 1, "state_machine_safety"),
    ("raft_membership_early_change", 4, 5, 1, "leader_completeness"),
    ("raft_no_previous_term", 3, 3, 1, "state_machine_safety"),
    ("raft_stale_candidate", 3, 3, 1, "state_machine_safety"),
    ("segment_chain_after_seal", 2, 3, 1, "agreement"),
    ("segment_chain_deleted_vote", 2, 3, 1, "agreement"),
    ("segment_chain_early_start", 2, 3, 1, "durability"),
];

/// Errors that need a Byzantine process: the name, n, the phases, and the property that breaks.
const BYZANTINE: [(&str, usize, usize, &str); 3] = [
    ("ibft_deadlock", 4, 2, "can_proceed"),
    ("ibft_small_quorum", 5, 1, "agreement"),
    ("zyzzyva", 4, 3, "agreement"),
];

/// What takes more processes than any tool reaches; a test of its own runs the counterexample.
const OUT_OF_REACH: [&str; 1] = ["ate_low_threshold"];
/// The name, the condition that the prover refutes, and the n of the counterexample: out of reach
/// of the checker.
const REFUTED: [(&str, &str, usize); 2] = [
    ("byzantine_ben_or_lemma8", "inductive/Report/lemma_8", 11),
    ("tendermint_stale_polka", "inductive/Propose/loyal.2", 1),
];
/// The same of what the checker finds, too.
const REFUTED_TOO: [(&str, &str, usize); 7] = [
    ("abd_no_write_back", "inductive/Acknowledge/at_a_majority", 2),
    ("abd_reused_tag", "lemma/Query/writes_stay", 3),
    ("k_set_flood_min_early", "property/Flood/agreement", 2),
    ("lattice_agreement_half", "inductive/Propose/ordered", 2),
    ("multi_paxos_any_vote", "inductive/Promise/leader_complete", 3),
    ("multi_paxos_half", "inductive/Learn/outvoted", 2),
    ("or_set_common_element", "inductive/Gossip/nothing_stale", 2),
];

/// Every published error that the checker reaches is found, at the smallest n at which it shows.
#[test]
#[ignore = "slow"]
fn each_is_refuted() {
    let registry = heardof_catalogue::published();
    for (name, by_induction, n, property) in FOUND {
        let entry = registry.find(name).unwrap_or_else(|error| panic!("{error}"));
        let options = Options { n: Some(1..=n), threads: 2, ..Options::default() };
        let violations = if by_induction {
            induction(&*entry.machine, &options, &|_, _| ()).map(|report| report.violations)
        } else {
            check(&*entry.machine, &options, &|_| ()).map(|report| report.violations)
        };
        let violations = violations.unwrap_or_else(|error| panic!("{name}: {error}"));
        let found: Vec<(usize, &str)> =
            violations.iter().map(|v| (v.run.n, v.property.as_str())).collect();
        assert!(found.contains(&(n, property)), "{name}: {found:?}");
    }
    let mut named: Vec<&str> = FOUND
        .iter()
        .map(|(name, ..)| *name)
        .chain(REFUTED.map(|(name, ..)| name))
        .chain(OUT_OF_REACH)
        .collect();
    named.extend(BOUNDED.map(|(name, ..)| name));
    named.extend(BYZANTINE.map(|(name, ..)| name));
    named.sort_unstable();
    assert_eq!(named, registry.entries().iter().map(|e| e.name.as_str()).collect::<Vec<_>>());
}

#[test]
#[ignore = "slow"]
fn errors_in_collections_break_a_property() {
    let registry = heardof_catalogue::published();
    for (name, n, phases, values, property) in BOUNDED {
        let entry = registry.find(name).unwrap_or_else(|error| panic!("{error}"));
        let options = Options {
            n: Some(n..=n),
            phases: Some(phases),
            values: Values::Fixed(values),
            threads: 2,
            ..Options::default()
        };
        let report = check(&*entry.machine, &options, &|_| ())
            .unwrap_or_else(|error| panic!("{name}: {error}"));
        let found: Vec<&str> = report.violations.iter().map(|v| v.property.as_str()).collect();
        assert!(
            found.contains(&property),
            "{found:?}: heardof check {name} -n {n} --phases {phases} --values {values}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_byzantine_process_breaks_ibft_and_zyzzyva() {
    let registry = heardof_catalogue::published();
    for (name, n, phases, property) in BYZANTINE {
        let entry = registry.find(name).unwrap_or_else(|error| panic!("{error}"));
        let parameters = vec![("f".to_string(), Datum::nat(1))];
        let options = Options {
            n: Some(n..=n),
            phases: Some(phases),
            parameters,
            hurry: true,
            threads: 2,
            ..Options::default()
        };
        let report = check(&*entry.machine, &options, &|_| ())
            .unwrap_or_else(|error| panic!("{name}: {error}"));
        let found: Vec<(&str, usize)> = report
            .violations
            .iter()
            .map(|v| (v.property.as_str(), v.run.start().byzantine.len()))
            .collect();
        assert_eq!(found, [(property, 1)], "heardof check {name} -n {n} --phases {phases}");
        assert_eq!(report.violations[0].run.replay(&*entry.machine), Ok(()), "{name}");
    }
}

/// With Byzantine processes, a counterexample may need more of them than can be enumerated; the
/// prover finds it.
#[test]
#[ignore = "slow"]
fn what_takes_many_processes_is_refuted_by_the_prover() {
    if let Err(error) = heardof_prove::solver::locate(&heardof_prove::solver::Choice::Z3) {
        return not_tested(error);
    }

    for (name, condition, n) in REFUTED.into_iter().chain(REFUTED_TOO) {
        let run = Command::new(env!("CARGO_BIN_EXE_heardof"))
            .envs(REPEATABLE)
            .args(["prove", name, "--only", condition, "--timeout", "600s"])
            .output();
        let run = run.unwrap_or_else(|error| panic!("{error}"));
        let said = String::from_utf8_lossy(&run.stdout);
        assert_eq!(run.status.code(), Some(1), "{said}");
        assert!(said.contains(&format!("a counterexample with n = {n}, below")), "{said}");
    }
}

/// The published invariant of LastVoting breaks in three of the four rounds.
#[test]
#[ignore = "slow"]
fn the_published_invariant_breaks_in_three_rounds() {
    let registry = heardof_catalogue::published();
    let entry = registry.find("last_voting_published").unwrap_or_else(|error| panic!("{error}"));
    let report = induction(
        &*entry.machine,
        &Options { n: Some(2..=2), threads: 2, ..Options::default() },
        &|_, _| (),
    );
    let report = report.unwrap_or_else(|error| panic!("{error}"));
    for (before, after) in
        [("Propose", "Acknowledge"), ("Acknowledge", "Decide"), ("Decide", "Collect")]
    {
        let said = format!(
            "the invariants hold before {before}; `safety_invariant` does not hold before {after}"
        );
        assert!(
            report.violations.iter().any(|v| v.explanation == said),
            "{said}: {:?}",
            report.violations
        );
    }
}

/// T lowered by α: with α ≤ 2 nothing breaks, and α = 3 leaves room for T = E = 11 from n = 12 on,
/// which is out of reach of `check` and takes `prove` too long. In one round p0 decides 1, thanks
/// to three forged messages, and the others, who hear six of each, take 0, the smaller one; in the
/// next round they decide it.
#[test]
fn a_threshold_lowered_by_alpha_breaks_agreement_with_twelve_processes() {
    const N: usize = 12;
    let registry = heardof_catalogue::published();
    let machine =
        &registry.find("ate_low_threshold").unwrap_or_else(|error| panic!("{error}")).machine;
    let parameters =
        parsed("Thresholds { t: 11, e: 11, alpha: 3 }", &machine.algorithm().parameters);
    let states: Vec<Datum> =
        (0..N).map(|p| state(machine.algorithm(), u64::from(p < 9), None)).collect();
    // What a process hears: so many ones, the rest zeros, differing from what was sent in at most α
    // messages.
    let heard = |sent_ones: usize, ones: usize| -> Mailbox<Datum> {
        assert!(sent_ones.abs_diff(ones) <= 3);
        Pid::all(N).map(|q| (q, Datum::Nat(u64::from(q.index() < ones)))).collect()
    };
    let step = |p: usize, round: usize, before: &Datum, mailbox: Mailbox<Datum>| {
        let (id, phase, drew) = (Pid::new(p), Phase::new(round), Cell::new(false));
        let at = Moment {
            id,
            n: N,
            round,
            phase,
            coordinator: id,
            parameters: &parameters,
            coin: false,
            request: None,
            drew,
        };
        machine.update(0, before, &mailbox, &at).unwrap_or_else(|stuck| panic!("{stuck}"))
    };
    let after: Vec<Datum> =
        (0..N).map(|p| step(p, 0, &states[p], heard(9, if p == 0 { 12 } else { 6 }))).collect();
    assert_eq!(after[0], state(machine.algorithm(), 1, Some(1)));
    assert!(after[1..].iter().all(|s| *s == state(machine.algorithm(), 0, None)));
    let end = step(1, 1, &after[1], heard(1, 0));
    assert_eq!(end, state(machine.algorithm(), 0, Some(0)));
}

fn state(algorithm: &Algorithm, x: u64, decision: Option<u64>) -> Datum {
    parsed(&format!("AteLowThreshold {{ x: {x}, decision: {decision:?} }}"), &algorithm.state)
}

fn parsed(text: &str, sort: &Sort) -> Datum {
    Datum::parse(text, sort).unwrap_or_else(|error| panic!("{text}: {error}"))
}
