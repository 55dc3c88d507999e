//! Explores one extra size, at which the algorithm's thresholds are tightest: round by round, while
//! that is cheap.

use super::Violation;
use super::batch::Batch;
use super::cases::{Case, admissible, cases};
use crate::explore::Budget;
use crate::inputs::within_limit;
use crate::options::Options;
use crate::quorums::tightest;

/// Successors to generate on the way to one depth, over all first configurations.
const GLANCE: u64 = 300_000;

/// The size `n` above `looked_at` with the tightest thresholds, and its violations within a few
/// rounds. The caller did not request this size, so one that is too large has no result. Nor has an
/// interrupted one: the caller polls its signals.
pub(super) fn glance(batch: Batch<'_>, looked_at: usize) -> Option<(usize, Vec<Violation>)> {
    let Batch { machine, facts, .. } = batch;
    let n = tightest(machine).filter(|n| *n > looked_at)?;
    let options =
        Options { n: Some(n..=n), liveness: false, hurry: false, ..batch.options.clone() };
    let mut all: Vec<Case> = vec![];
    let mut total = 0;
    for parameters in admissible(machine, facts, &options, n).ok()? {
        for case in cases(machine, facts, &options, n, &parameters).ok()? {
            total = within_limit((total + case.inputs.len()) as u128, n).ok()?;
            all.push(case);
        }
    }
    for depth in 1.. {
        let budget = Budget::new(GLANCE);
        let (outcome, result) =
            Batch { options: &options, budget: Some(&budget), depth: Some(depth), ..batch }
                .run(&all, &|_| {});
        result.ok().filter(|()| !budget.overspent())?;
        if outcome.figures.depth < depth as usize || !outcome.violations.is_empty() {
            return Some((n, outcome.violations)).filter(|(_, found)| !found.is_empty());
        }
    }
    None
}
