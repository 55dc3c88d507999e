//! Derives the bounds of a verdict from the rows that were explored, and not from the options.
//!
//! Example: if `#[initial]` admits no inputs for n = 1, a check of n = 1..3 covers n = 2..3.

use super::batch::{Batch, Outcome};
use crate::cuts::{Cuts, Largest, Probe};
use crate::requirement::Reason;
use crate::scope::Scope;
use heardof_core::Sort;
use heardof_core::ir::schedule;

/// What `rows` cover, which are sorted by size. `is_finished` tells whether a size has all its rows.
pub(super) fn covered(
    Batch { machine, facts, options, .. }: Batch<'_>,
    rows: &[Outcome],
    is_finished: &dyn Fn(usize) -> bool,
    has_forgeries: bool,
    probes: Vec<Probe>,
) -> (Vec<Scope>, Cuts) {
    let a = machine.algorithm();
    let mut scope = vec![];
    let mut cuts = Cuts { probes, ..Cuts::default() };
    let mut largest = None;

    for rows in rows.chunk_by(|one, next| one.figures.n == next.figures.n) {
        let n = rows[0].figures.n;
        // A panic may end all runs before a round is admitted.
        let with_runs =
            rows.iter().filter(|row| row.has_runs() || row.coverage.has(Reason::OtherViolation));
        let Some(narrowest) = with_runs.min_by_key(|row| row.bounds.values) else {
            cuts.without_runs.push(n);
            continue;
        };

        scope.push(Scope {
            n,
            values: narrowest.bounds.values,
            phases: narrowest.figures.rounds.map(|rounds| rounds / a.rounds.len()),
            all_parameters: is_finished(n) || *schedule::given_sort(a) == Sort::Unit,
        });
        largest = Some((narrowest, rows));
    }

    if let Some((narrowest, rows)) = largest {
        let parameters = rows.iter().map(|row| &row.figures.parameters).collect();
        let bounds = narrowest.bounds.clone();
        let largest = Largest { bounds, parameters, has_forgeries, has_states: false };
        cuts.domains = largest.cuts(a, &facts.with_widened(narrowest.widened), options);
    }
    (scope, cuts)
}
