//! A short seeded comparison of the checker and the prover with the observer.

use heardof_campaign::features::prover_settings;
use heardof_campaign::observed::Case;
use heardof_test_support::not_tested;
use std::collections::BTreeSet;

/// What the tools and the observer agree on; `None` without a solver.
fn agreed(seeds: impl IntoIterator<Item = u64>) -> Option<BTreeSet<String>> {
    let settings = prover_settings().map_err(not_tested).ok()?;
    let compare = |seed| {
        Case::new(seed).compare(&settings).unwrap_or_else(|why| {
            panic!("{why:?}\ncargo run -p heardof-campaign -- observe --seed {seed} --cases 1")
        })
    };
    Some(seeds.into_iter().flat_map(compare).collect())
}

#[test]
fn a_restart_hides_neither_a_decision_nor_an_answer() {
    let Some(agreed) = agreed([1, 8]) else { return };
    assert!(agreed.contains("irrevocable is violated"), "{agreed:?}");
    assert!(agreed.contains("linearizable is violated"), "{agreed:?}");
}

#[test]
fn an_operation_may_be_impossible_on_the_initial_object() {
    let Some(agreed) = agreed([1582]) else { return };
    assert!(agreed.iter().any(|fact| fact.starts_with("linearizable")), "{agreed:?}");
}

#[test]
#[ignore = "slow"]
fn the_tools_have_the_verdicts_of_the_observer() {
    let Some(agreed) = agreed(0..60) else { return };
    for fact in [
        "linearizable holds",
        "linearizable is violated",
        "irrevocable is proved",
        "irrevocable is violated",
        "the runs include a restart",
        "the runs include an answer to Put",
    ] {
        assert!(agreed.contains(fact), "never: {fact}; {agreed:?}");
    }
}
