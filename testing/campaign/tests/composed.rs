//! A short seeded comparison of modular proofs with the checker.

use heardof_campaign::composed::{Agreement, Composer, object_source, request_source};
use heardof_test_support::not_tested;

#[test]
#[ignore = "slow"]
fn no_run_violates_a_proved_composition() {
    let Ok(mut composer) = Composer::new().map_err(not_tested) else { return };
    let mut found = vec![];
    for seed in 0..30 {
        let source = composer.source(seed).expect("the solver works");
        found.push(composer.compare(&source).unwrap_or_else(|why| {
            panic!("{why}\ncargo run -p heardof-campaign -- compose --seed {seed} --cases 1")
        }));
    }

    for wanted in [Agreement::Proved, Agreement::StoppedByRequirement, Agreement::Violated] {
        assert!(found.contains(&wanted), "no case is {wanted:?}: {found:?}");
    }
}

#[test]
#[ignore = "slow"]
fn no_run_violates_an_algorithm_that_is_proved_apart_from_its_object() {
    assert_agreement("objects", object_source);
}

#[test]
#[ignore = "slow"]
fn no_run_violates_a_proved_component_with_its_own_requests() {
    assert_agreement("requests", request_source);
}

/// Some sources must be proved, and some violated.
fn assert_agreement(kind: &str, source: fn(u64) -> String) {
    let Ok(mut composer) = Composer::new().map_err(not_tested) else { return };
    let mut found = vec![];
    for seed in 0..40 {
        found.push(composer.compare(&source(seed)).unwrap_or_else(|why| {
            let options = format!("--kind {kind} --seed {seed} --cases 1");
            panic!("{why}\ncargo run -p heardof-campaign -- compose {options}")
        }));
    }

    for wanted in [Agreement::Proved, Agreement::Violated] {
        assert!(found.contains(&wanted), "no case is {wanted:?}: {found:?}");
    }
}
