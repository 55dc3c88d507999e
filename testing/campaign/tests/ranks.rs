//! A short seeded comparison of proofs by ranks, the checker and a plain search for fair loops.

use heardof_campaign::features::prover_settings;
use heardof_campaign::ranked::{Agreement, compare, source};
use heardof_test_support::not_tested;

#[test]
#[ignore = "slow"]
fn no_proved_goal_has_a_fair_loop() {
    let Ok(settings) = prover_settings().map_err(not_tested) else { return };
    let agreement = |seed| {
        compare(&source(seed), &settings).unwrap_or_else(|why| {
            panic!("{why:?}\ncargo run -p heardof-campaign -- ranks --seed {seed} --cases 1")
        })
    };

    let found = Vec::from_iter((0..40).map(agreement));
    for wanted in [Agreement::Proved, Agreement::Violated] {
        assert!(found.iter().filter(|it| **it == wanted).count() >= 4, "{wanted:?}: {found:?}");
    }
}
