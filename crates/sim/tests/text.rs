//! A text that was never compiled runs as the compiled algorithm does: the same seeds give the same
//! runs, and find the same.

use crate::programs::program;
use heardof_algorithms::newcomer::OtrHalf;
use heardof_algorithms::{
    BenOr, LastVoting, LatticeAgreement, OneThirdRule, TwoPhaseCommit, UniformVoting,
};
use heardof_core::program::TextProcess;
use heardof_core::{Described, Set};
use heardof_sim::{Choices, Swarm, Tally, campaign};

const SEEDS: u64 = 40;

fn simulated<P: Described>(threads: usize) -> Tally {
    let mut swarm = Swarm { slots: 10, ..Swarm::default() };
    let choices = Choices::<P>::all(&swarm.sizes, 3).heeding_text();
    swarm.sizes.retain(|n| choices.of_size.get(n).is_some());
    campaign(&swarm, &choices, 0..SEEDS, threads, &|_| true).0
}

/// Everything that a campaign tells, the logs of its runs above all.
fn assert_same(name: &str, text: &Tally, compiled: &Tally) {
    assert_eq!(text.log, compiled.log, "{name}: the logs");
    assert_eq!(
        (text.runs, text.process_rounds, text.failed_runs),
        (SEEDS, compiled.process_rounds, compiled.failed_runs),
        "{name}"
    );
    let found = |tally: &Tally| {
        tally
            .first
            .values()
            .map(|(plan, failures)| (plan.seed, failures.clone()))
            .collect::<Vec<_>>()
    };
    assert_eq!(found(text), found(compiled), "{name}: what was found");
    let counts = |t: &Tally| (t.pairs, t.excused, t.outside, t.bounded, t.fired.clone());
    assert_eq!(counts(text), counts(compiled), "{name}");
}

fn compare<P: Described>() -> Tally {
    let (program, compiled) = (program::<P>(), simulated::<P>(2));
    let text = program.in_force(|| simulated::<TextProcess>(2));
    assert_same(P::type_name(), &text, &compiled);
    text
}

#[test]
#[ignore = "slow"]
fn a_text_runs_as_the_compiled_algorithm() {
    compare::<LastVoting<u64>>();
    compare::<UniformVoting<u64>>();
    compare::<BenOr>();
    compare::<LatticeAgreement<Set<u64>>>();
    compare::<TwoPhaseCommit>();
}

/// One-Third Rule with another threshold.
#[test]
fn what_is_wrong_with_an_algorithm_is_found_in_its_text() {
    assert!(compare::<OtrHalf<u64>>().failed_runs > 0);
}

#[test]
#[ignore = "slow"]
fn texts_run_side_by_side_and_inside_of_each_other() {
    let (one, other) = (program::<OneThirdRule<u64>>(), program::<LastVoting<u64>>());
    let alone = [one, other].map(|program| program.in_force(|| simulated::<TextProcess>(1)));
    std::thread::scope(|scope| {
        for (program, alone) in [one, other].into_iter().zip(&alone) {
            scope.spawn(move || {
                assert_same(
                    "side by side",
                    &program.in_force(|| simulated::<TextProcess>(2)),
                    alone,
                )
            });
        }
    });
    one.in_force(|| {
        assert_same("inside", &other.in_force(|| simulated::<TextProcess>(1)), &alone[1]);
        assert_same("outside", &simulated::<TextProcess>(1), &alone[0]);
    });
}

#[test]
#[should_panic(expected = "no text is in force in this thread")]
fn without_a_text_nothing_runs() {
    simulated::<TextProcess>(1);
}
