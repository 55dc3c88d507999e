//! Explores one extra size, at which the algorithm's thresholds are tightest: round by round, while that is cheap.

use super::{Outcome, Shared, Task, Violation, cases};
use crate::explore::Budget;
use crate::options::Options;
use crate::quorums::tightest;
use crate::text::Facts;
use heardof_core::machine::{Interpreted, Machine};
use std::sync::atomic::AtomicBool;

/// Successors to generate on the way to one depth, over all first configurations.
const GLANCE: u64 = 300_000;

/// The size `n` above `looked_at` with the tightest thresholds, and its violations within a few rounds. An exploration that is too large is
/// skipped silently, because the user did not request it.
pub(super) fn glance(
    machine: &dyn Machine,
    text: &Interpreted,
    facts: &Facts,
    options: &Options,
    looked_at: usize,
) -> Option<(usize, Vec<Violation>)> {
    let n = tightest(machine.algorithm()).filter(|n| *n > looked_at)?;
    let options = Options { n: Some(n..=n), liveness: false, hurry: false, ..options.clone() };
    let (mut sizes, mut tasks) = (vec![], vec![]);
    for (size, configurations) in cases(machine, facts, &options, false).ok()? {
        tasks.extend(configurations.into_iter().map(|inputs| Task { size: sizes.len(), inputs }));
        sizes.push(size);
    }
    let never = AtomicBool::new(false);
    for depth in 1.. {
        let budget = Budget::new(GLANCE, &never);
        let (options, sizes, tasks, budget) = (&options, sizes.as_slice(), tasks.as_slice(), &budget);
        let shared = Shared { machine, text, facts, options, sizes, tasks, budget: Some(budget), depth: Some(depth) };
        let outcomes: Vec<Outcome> = shared.run(&|_| {}).ok().filter(|_| !budget.overspent())?;
        let ended = outcomes.iter().all(|outcome| outcome.figures.depth < depth as usize);
        let found: Vec<Violation> = outcomes.into_iter().flat_map(|outcome| outcome.violations).collect();
        if ended || !found.is_empty() {
            return Some((n, found)).filter(|(_, found)| !found.is_empty());
        }
    }
    None
}
