//! The catalogue under every fault: no run of a right algorithm fails, and runs of wrong ones do.

use heardof_catalogue::registry;
use heardof_cli::Campaign;
use heardof_core::ir;
use heardof_sim::{FaultKind, Swarm, Tally, What};
use heardof_test_support::by_tier;
use std::process::Command;

fn simulated(name: &str, seeds: u64, threads: usize) -> Tally {
    with(name, Swarm::default(), seeds, threads)
}

fn with(name: &str, swarm: Swarm, seeds: u64, threads: usize) -> Tally {
    let registry = registry();
    let entry = registry.find(name).expect("it is registered");
    let campaign = Campaign { swarm, seeds: 0..seeds, threads, going: &|_| true };
    entry.typed.simulate(&campaign).unwrap_or_else(|why| panic!("{name}: {why}")).0
}

#[test]
#[ignore = "slow"]
fn no_run_of_the_catalogue_fails_and_every_fault_fires() {
    let runs = by_tier(30, 100);
    let mut silent = FaultKind::ALL.to_vec();
    for entry in registry().right() {
        let typed = entry.machine.typed_program().expect("it is well typed");
        let is_long_lived = typed.lifetime().is_long_lived();
        let tally = with(
            &entry.name,
            Swarm { slots: if is_long_lived { 2 } else { 20 }, ..Swarm::default() },
            runs,
            2,
        );
        let failures: Vec<_> =
            tally.first.values().map(|(plan, failures)| (plan.seed, failures)).collect();
        assert_eq!((tally.runs, tally.failed_runs), (runs, 0), "{}: {failures:?}", entry.name);
        assert!(
            tally.process_rounds > runs * 40,
            "{}: {} process-rounds",
            entry.name,
            tally.process_rounds
        );
        assert!(tally.hostile >= runs / 2, "{}: {}", entry.name, tally.hostile);
        silent.retain(|kind| tally.fired.times(*kind) == 0);
        // At least half of what survives decides, if it is to decide at all: a simulation in which
        // nothing happens finds nothing. The share varies more in a sample, where a quarter suffices.
        let deciding = tally.pairs - tally.excused;
        let terminates = entry
            .machine
            .algorithm()
            .specs
            .iter()
            .any(|spec| spec.kind == ir::SpecKind::Termination);
        assert!(!terminates || is_long_lived || typed.promises_outputs(), "{}", entry.name);
        assert!(
            !terminates || is_long_lived || deciding * by_tier(4, 2) > tally.pairs,
            "{}: {} of {} need not decide",
            entry.name,
            tally.excused,
            tally.pairs
        );
    }
    assert_eq!(silent, [], "these never fired");
}

/// Runs that failed once, with how many instances.
#[test]
fn what_failed_once_does_not_again() {
    const RUNS: [(&str, u64, u64); 2] = [
        // A process is told the decision, crashes before it is durable, and is the only one that
        // survives: it waits for a majority.
        ("uniform_voting", 48, 18_028),
        // The same where it then comes to another decision.
        ("midpoint", 20, 36),
    ];
    for (name, slots, seed) in RUNS {
        let (registry, swarm) = (registry(), Swarm { slots, ..Swarm::default() });
        let campaign = Campaign { swarm, seeds: seed..seed + 1, threads: 1, going: &|_| true };
        let (tally, _) = registry
            .find(name)
            .expect("it is registered")
            .typed
            .simulate(&campaign)
            .expect("it runs");
        assert_eq!(
            (tally.runs, tally.failed_runs),
            (1, 0),
            "{name}, seed {seed}: {:?}",
            tally.first
        );
    }
}

/// Wrong variants, with how many instances, and in how many of 1000 runs at least a property is
/// seen to break. They are played like right ones, so that the replay agrees with every run.
const WRONG: [(&str, u64, u64); 3] = [
    ("lattice_agreement_half", 20, 60),
    ("otr_half", 20, 100),
    ("two_phase_commit_timeout", 20, 300),
];

#[test]
#[ignore = "slow"]
fn wrong_algorithms_are_caught() {
    for (name, slots, least) in WRONG {
        let tally = with(name, Swarm { slots, ..Swarm::default() }, 1000, 2);
        let found = tally.failed.get(&What::Property).copied().unwrap_or(0);
        assert!(found >= least, "{name}: found in {found} of 1000 runs");
        assert_eq!(tally.failed.get(&What::Replay), None, "{name}: {:?}", tally.first);
    }
}

/// Each needs requests or many rounds.
#[test]
#[ignore = "slow"]
fn wrong_long_lived_algorithms_are_caught() {
    for name in ["abd_no_write_back", "raft_stale_candidate", "multi_paxos_any_vote"] {
        let tally = with(name, Swarm { sizes: vec![3], slots: 5, ..Swarm::default() }, 20, 2);
        // A log that has lost committed entries also makes Raft index beyond its end.
        assert_eq!(
            tally.failed.into_keys().filter(|what| *what != What::Alarm).collect::<Vec<_>>(),
            [What::Property],
            "{name}"
        );
    }
}

/// What happens follows from the seeds alone.
#[test]
#[ignore = "slow"]
fn runs_are_the_same_again_whatever_the_threads() {
    for name in ["last_voting", "ben_or", "two_phase_commit_timeout"] {
        let (once, again) = (simulated(name, 100, 1), simulated(name, 100, 2));
        assert_eq!(
            (once.log, once.process_rounds, once.failed),
            (again.log, again.process_rounds, again.failed),
            "{name}"
        );
        assert_eq!(once.fired, again.fired, "{name}");
        assert_ne!(once.log, simulated(name, 99, 1).log, "{name}");
    }
}

/// The line that is printed to reproduce a failure does, with the options that the seed was drawn
/// with.
#[test]
fn a_failure_is_reproduced_by_the_line_that_says_so() {
    let run = |words: &str| {
        Command::new(env!("CARGO_BIN_EXE_heardof"))
            .args(words.split_whitespace())
            .output()
            .expect("it runs")
    };
    let found = run("simulate otr_half --seeds 50 -n 3..4 --faults loss,split --instances 7");
    let printed = String::from_utf8_lossy(&found.stdout);
    let line = printed
        .lines()
        .find_map(|line| line.strip_prefix("reproduce: heardof "))
        .expect("a run fails");
    assert!(line.ends_with(" -n 3..4 --instances 7 --faults loss,split"), "{line}");
    let again = run(line);
    assert_eq!(again.status.code(), Some(1), "{line}");
    assert!(String::from_utf8_lossy(&again.stdout).contains("PROPERTY: instance "), "{line}");
}
