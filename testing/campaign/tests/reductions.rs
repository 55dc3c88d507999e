//! A short seeded comparison of the checker with and without its reductions.

use heardof_campaign::reduced::{compare, source};

#[test]
#[ignore = "slow"]
fn reductions_change_no_result() {
    let (mut counted, mut runs) = (0, 0);
    // The coordinator of seed 49 has no result, which the two checks report differently.
    for seed in (0..24).chain([49]) {
        let again =
            format!("cargo run --release -p heardof-campaign -- reduction --seed {seed} --cases 1");
        let compared = compare(&source(seed))
            .unwrap_or_else(|difference| panic!("{difference}\n{again}\n{}", source(seed)));
        (counted, runs) = (counted + compared.counted, runs + compared.runs);
    }
    assert!(
        counted >= 5 && runs >= 30,
        "{counted} sizes were counted and {runs} counterexamples compared"
    );
}
