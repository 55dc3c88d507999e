//! A short seeded comparison of the checker with and without the ranks of stored phases.

use heardof_campaign::phases::{Compared, compare, source};

#[test]
#[ignore = "slow"]
fn ranks_of_phases_change_no_result() {
    let compare = |seed: u64| {
        let again =
            format!("cargo run --release -p heardof-campaign -- phases --seed {seed} --cases 1");
        compare(&source(seed))
            .unwrap_or_else(|difference| panic!("{difference}\n{again}\n{}", source(seed)))
    };
    let all: Vec<Compared> = (0..60).map(compare).collect();

    let count = |test: fn(&Compared) -> bool| all.iter().filter(|one| test(one)).count();
    assert!(count(|one| one.is_reduced && one.runs > 0) >= 20, "{all:?}");
    assert!(count(|one| one.is_closed) >= 10, "{all:?}");
    assert!(count(|one| !one.is_reduced) >= 5, "{all:?}");
}
