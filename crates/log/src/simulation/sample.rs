//! Runs seeds of a campaign as a test, and checks that the runs contain the expected events.
//!
//! For example, `assert_covered(&["joins"], (24, 72), |seed| run(seed, false))` has 24 runs or more.

use super::oracle::Coverage;
use heardof_test_support::by_tier;

/// An event that no run up to this seed has is taken for unreachable.
const MAX_SEEDS: u64 = 400;

/// Runs the seeds below `sample`, or below `deep` in the deep tier.
///
/// Any change of the server changes the runs, so the first seed with a rare event is unpredictable.
/// So the runs go on until they have had all events.
pub(super) fn assert_covered(
    events: &[&str],
    (sample, deep): (u64, u64),
    run: impl Fn(u64) -> Coverage,
) {
    let least = by_tier(sample, deep);

    let mut missing = events.to_vec();
    for seed in 0..MAX_SEEDS.max(least) {
        let covered = run(seed);
        missing.retain(|event| covered.get(event).is_none_or(|count| *count == 0));

        if seed + 1 >= least && missing.is_empty() {
            return println!("{} runs", seed + 1);
        }
    }
    panic!("no run has {missing:?}");
}
