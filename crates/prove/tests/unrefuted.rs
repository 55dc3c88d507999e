//! No condition of the catalogue, all of which are proved, has a counterexample with few processes.
//!
//! The proofs reason about cardinalities; the search here expands every formula for n processes and
//! knows nothing of them. Up to n = 2 in the ordinary tests; `UNREFUTED=4 cargo test --release -p
//! heardof-prove unrefuted -- --include-ignored --nocapture` looks at n = 1..4. Only that longer
//! run includes the algorithms with collections or keys, for which `prove` itself searches small
//! counterexamples first. CI takes every third algorithm, and the deep tier all.

use heardof_core::Sort;
use heardof_core::ir::components::with_contracts;
use heardof_prove::condition::Condition;
use heardof_prove::finite::{Outcome, Sizes, search};
use heardof_prove::lower::lower;
use heardof_prove::solver::{Choice, Options, Solver};
use heardof_test_support::{by_tier, not_tested};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// The largest n, unless the environment says otherwise.
const LARGEST: u32 = 2;

#[test]
#[ignore = "slow"]
fn what_is_proved_has_no_small_counterexample() {
    let to = std::env::var("UNREFUTED")
        .map_or(LARGEST, |text| text.parse().expect("UNREFUTED is a number"));
    let next = AtomicUsize::new(0);
    std::thread::scope(|scope| {
        let threads: Vec<_> = (0..std::thread::available_parallelism().map_or(1, usize::from))
            .map(|_| scope.spawn(|| look(&next, to)))
            .collect();
        // What a thread says of a counterexample is said in its own words.
        threads.into_iter().for_each(|thread| {
            thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        });
    });
}

/// Takes one algorithm after the other that no thread has taken.
fn look(next: &AtomicUsize, to: u32) {
    let options = Options {
        logic: Some("ALL".into()),
        limit: Duration::from_secs(600),
        ..Options::default()
    };
    let mut solver = match Solver::start(&Choice::Z3, &options) {
        Ok(solver) => solver,
        Err(error) => return not_tested(error),
    };
    let registry = heardof_catalogue::registry();
    let is_due = |state: &Sort| {
        to > LARGEST
            || !(state.has_signatures() || state.any(&|sort| matches!(sort, Sort::Map(..))))
    };
    let proved = registry.right().filter(|entry| registry.gap(&entry.name).is_none());
    let proved = proved.step_by(if to > LARGEST { 1 } else { by_tier(3, 1) });
    let proved: Vec<_> = proved.filter(|entry| is_due(&entry.machine.algorithm().state)).collect();
    while let Some(entry) = proved.get(next.fetch_add(1, Ordering::Relaxed)) {
        let modular = with_contracts(entry.machine.algorithm());
        let problem = lower(&modular.expect("its components are supported"), Duration::MAX).problem;
        assert!(!problem.conditions.is_empty(), "{}: no conditions", entry.name);
        let (mut searched, mut given_up) = (0, vec![]);
        for condition in &problem.conditions {
            // A condition over several rounds is proved step by step.
            let steps: &[Condition] = if condition.steps.is_empty() {
                std::slice::from_ref(condition)
            } else {
                &condition.steps
            };
            for step in steps {
                let mut terms = problem.terms.clone();
                let refuted = terms.not(step.goal);
                let formulas: Vec<_> =
                    step.hypotheses.iter().map(|h| h.formula).chain([refuted]).collect();
                for n in 1..=to {
                    match search(&mut solver, &terms, &formulas, &Sizes { from: n, to: n })
                        .expect("the solver answers")
                    {
                        Outcome::Found(model) => panic!(
                            "{} {}, n = {n}:\n{}",
                            entry.name,
                            condition.name,
                            model.show(&terms)
                        ),
                        Outcome::NotFound(obstacles) if obstacles.is_empty() => searched += 1,
                        Outcome::NotFound(obstacles) => {
                            given_up.push(format!("{} {}", condition.name, obstacles.join("; ")))
                        }
                    }
                }
            }
        }
        println!(
            "{}: {searched} searches without a counterexample, {} not completed",
            entry.name,
            given_up.len()
        );
        given_up.iter().for_each(|what| println!("  {what}"));
        assert!(
            searched > 9 * given_up.len(),
            "{}: most searches must come to an end: {given_up:?}",
            entry.name
        );
    }
}
