//! A short seeded comparison of late messages, restarts and roles with their explicit encodings.

use heardof_campaign::features::{Case, Compared, prover_settings};
use heardof_test_support::not_tested;
use std::ops::Range;

/// The features of each seed, and what was compared; `None` without a solver.
fn compared(seeds: Range<u64>) -> Option<Vec<(String, Compared)>> {
    let settings = prover_settings().map_err(not_tested).ok()?;
    let compare = |seed| {
        let mut case = Case::new(seed);
        let outcome = case.compare(&settings, true).unwrap_or_else(|why| {
            let arguments = format!("features --seed {seed} --cases 1 --prove-every 1");
            panic!("{why:?}\ncargo run -p heardof-campaign -- {arguments}")
        });
        Some((case.features(), outcome?))
    };
    Some(seeds.filter_map(compare).collect())
}

#[test]
fn late_messages_violate_the_same_claims_as_their_encoding() {
    let Some(found) = compared(10..11) else { return };
    assert!(matches!(found[..], [(_, Compared { broken: 1.., holding: 1.., .. })]), "{found:?}");
}

#[test]
#[ignore = "slow"]
fn each_feature_has_the_verdicts_of_its_encoding() {
    let Some(found) = compared(0..15) else { return };

    for feature in ["late messages", "--late", "restarts", "limited restarts", "roles"] {
        let mut own = found.iter().filter(|(features, _)| features == feature);
        assert!(own.any(|(_, compared)| compared.broken > 0), "{feature} never matter: {found:?}");
    }
    assert!(found.iter().any(|(_, compared)| compared.not_proved > 0), "{found:?}");
    assert!(found.iter().any(|(_, compared)| compared.proved > 0), "{found:?}");
}
