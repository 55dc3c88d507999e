//! Other texts than the six: the published wrong variants and all mutants have conditions too, and
//! what has none is named.

use heardof_check::mutants::generate;
use heardof_core::ir::calls::with_assertions;
use heardof_core::ir::components::with_contracts;
use heardof_core::ir::{Algorithm, Boundary, SpecKind};
use heardof_prove::condition::Problem;
use heardof_prove::lower::lower;
use heardof_test_support::by_tier;
use std::collections::BTreeSet;
use std::time::Duration;

#[test]
#[ignore = "slow"]
fn published_variants_are_covered() {
    let registry = heardof_catalogue::registry();
    let wrong: Vec<&Algorithm> = registry
        .entries()
        .iter()
        .filter(|e| e.wrong.is_some())
        .map(|e| e.machine.algorithm())
        .collect();
    assert!(wrong.len() >= 43, "{}", wrong.len());
    for algorithm in wrong {
        let asserted = with_assertions(algorithm.clone()).expect("its types fit");
        let problem = lower(&asserted, Duration::MAX).problem;
        assert_eq!(problem.uncovered, [], "{}", algorithm.name);
        let names: BTreeSet<&str> = problem.conditions.iter().map(|c| c.name.as_str()).collect();
        assert_eq!(names.len(), problem.conditions.len(), "{}: names are unique", algorithm.name);
    }
}

#[test]
#[ignore = "slow"]
fn mutants_are_covered() {
    let (mut count, mut gaps) = (0, BTreeSet::new());
    let registry = heardof_catalogue::registry();
    for entry in registry.right().filter(|entry| registry.gap(&entry.name).is_none()) {
        // An algorithm with collections has hundreds of mutants, each with hundreds of conditions.
        let state = &entry.machine.algorithm().state;
        let stride = if state.has_signatures()
            || state.any(&|sort| matches!(sort, heardof_core::Sort::Map(..)))
        {
            by_tier(75, 25)
        } else {
            by_tier(3, 1)
        };
        for mutant in generate(entry.machine.algorithm()).into_iter().step_by(stride) {
            count += 1;

            let composed = with_contracts(&mutant.algorithm).expect("its components are supported");
            let asserted = with_assertions(composed).expect("its types fit");
            let uncovered = lower(&asserted, Duration::MAX).problem.uncovered;
            gaps.extend(uncovered.into_iter().map(|gap| format!("{}: {gap}", mutant.id)));
        }
    }
    assert_eq!(gaps, BTreeSet::new());
    assert!(count > 300, "{count}");
}

#[test]
fn each_occurrence_of_a_round_has_its_own_conditions() {
    let mut algorithm =
        heardof_core::describe::<heardof_algorithms::OneThirdRule<u64>>().expect("it is valid");
    let inductive = |problem: &Problem| {
        problem.conditions.iter().filter(|c| c.name.starts_with("inductive/")).count()
    };
    algorithm.specs.iter_mut().for_each(|spec| {
        if let SpecKind::Invariant(boundary) = &mut spec.kind {
            *boundary = Boundary::Always;
        }
    });
    let once = inductive(&lower(&algorithm, Duration::MAX).problem);
    algorithm.rounds.push(algorithm.rounds[0].clone());
    let problem = lower(&algorithm, Duration::MAX).problem;
    assert_eq!(inductive(&problem), 2 * once);
    let steps: Vec<_> = problem.conditions.iter().flat_map(|condition| &condition.steps).collect();
    assert!(steps.iter().any(|step| step.name.contains("#2")));
    for conditions in [steps, problem.conditions.iter().collect()] {
        assert!(conditions.iter().all(|a| conditions.iter().all(|b| a.name != b.name || a == b)));
    }
}
