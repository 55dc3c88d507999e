//! A short seeded comparison of the checker with and without the renaming of stored ids.

use heardof_campaign::renamed::{Compared, compare, source};

#[test]
#[ignore = "slow"]
fn renaming_changes_no_result() {
    let compare = |seed: u64| {
        let again =
            format!("cargo run --release -p heardof-campaign -- renaming --seed {seed} --cases 1");
        compare(&source(seed))
            .unwrap_or_else(|difference| panic!("{difference}\n{again}\n{}", source(seed)))
    };
    let all: Vec<Compared> = (0..80).map(compare).collect();

    let count = |test: fn(&Compared) -> bool| all.iter().filter(|one| test(one)).count();
    assert!(count(|one| one.is_reduced && one.n >= 3) >= 15, "{all:?}");
    assert!(count(|one| one.is_reduced && one.violates_safety) >= 5, "{all:?}");
    assert!(count(|one| one.is_reduced && one.violates_liveness) >= 2, "{all:?}");
    assert!(count(|one| one.is_asymmetric) >= 10, "{all:?}");
}
