//! Runs seeds of a campaign as a test, and checks that the runs contain the expected events.
//!
//! For example, `assert_covered(&["joins"], (24, 72), |seed| run(seed, false))` has 24 runs in CI.

use super::oracle::Coverage;
use heardof_test_support::by_tier;

/// An event that no run up to this seed has is taken for unreachable.
const MAX_SEEDS: u64 = 400;

/// Runs the seeds below `sample`, or below `deep` in the deep tier.
///
/// Any change of the server changes the runs, so the first seed with a rare event is unpredictable.
/// Only the deep tier goes on until it has all events. A sample may lack a quarter of them.
pub(super) fn assert_covered(
    events: &[&str],
    (sample, deep): (u64, u64),
    run: impl Fn(u64) -> Coverage,
) {
    let least = by_tier(sample, deep);
    let tolerated = by_tier(events.len() / 4, 0);

    let mut missing = events.to_vec();
    for seed in 0..MAX_SEEDS.max(least) {
        let covered = run(seed);
        missing.retain(|event| covered.get(event).is_none_or(|count| *count == 0));

        if seed + 1 >= least && missing.len() <= tolerated {
            return println!("{} runs; events that none of them has: {missing:?}", seed + 1);
        }
    }
    panic!("no run has {missing:?}");
}
