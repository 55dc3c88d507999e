//! A short seeded comparison of modular proofs with the checker.

use heardof_campaign::composed::{Agreement, Composer, object_source};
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
    let Ok(mut composer) = Composer::new().map_err(not_tested) else { return };
    let mut found = vec![];
    for seed in 0..40 {
        found.push(composer.compare(&object_source(seed)).unwrap_or_else(|why| {
            panic!(
                "{why}\ncargo run -p heardof-campaign -- compose --objects --seed {seed} --cases 1"
            )
        }));
    }

    for wanted in [Agreement::Proved, Agreement::Violated] {
        assert!(found.contains(&wanted), "no case is {wanted:?}: {found:?}");
    }
}
