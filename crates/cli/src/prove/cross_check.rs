//! Runs the cross-check of an algorithm's formulas, and reports it as text and as JSON.

use crate::registry::{Entry, Registry};
use heardof_core::{Interpreted, Machine};
use heardof_prove::crosscheck::{Disagreement, Obstacle, Options, Report, cross_check};
use heardof_prove::lower::Lowering;
use serde_json::{Value, json};
use std::time::Duration;

/// Compares the formulas of `lowering` with `machine`.
pub fn run(
    machine: &dyn Machine,
    lowering: &Lowering,
    timeout: Duration,
) -> Result<Report, Box<Disagreement>> {
    cross_check(lowering, machine, &Options::default().timeout(timeout))
}

/// The same with the code that runs in a node. Code that is compiled without overflow checks has no
/// defined result to compare with.
pub fn of_entry(
    registry: &Registry,
    entry: &Entry,
    lowering: &Lowering,
    timeout: Duration,
) -> Result<Report, Box<Disagreement>> {
    if registry.wraps() {
        return run(&Interpreted::of(&*entry.machine), lowering, timeout);
    }
    run(&*entry.machine, lowering, timeout)
}

/// How much was compared, then a line for each reason why formulas were not.
pub fn lines(report: &Report) -> Vec<String> {
    let mut groups: Vec<(Obstacle, Vec<&str>)> = vec![];
    for (name, obstacle) in report.not_compared() {
        match groups.iter_mut().find(|(known, _)| *known == obstacle) {
            Some((_, names)) if names.contains(&name) => {}
            Some((_, names)) => names.push(name),
            None => groups.push((obstacle, vec![name])),
        }
    }
    let not_compared = groups
        .into_iter()
        .map(|(obstacle, names)| format!("not cross-checked ({obstacle}): {}", names.join(", ")));
    let consequence = if report.confirms_a_step() { "" } else { ", so nothing counts as proved" };
    std::iter::once(format!("cross-check: {report}{consequence}")).chain(not_compared).collect()
}

/// The message for a disagreement.
pub fn defect(disagreement: &Disagreement) -> String {
    format!(
        "DEFECT OF HEARDOF: the cross-check found that {disagreement}\nThe translation to \
         formulas is wrong, so nothing is proved or refuted. Please report this with the \
         algorithm's source."
    )
}

/// The field `cross_check` of `--json`.
pub fn report_json(report: &Report) -> Value {
    let not_compared: Vec<Value> = report
        .not_compared()
        .map(|(name, why)| json!({ "formula": name, "why": why.to_string() }))
        .collect();
    json!({
        "runs": report.runs, "rounds": report.rounds, "max_n": report.max_n,
        "formulas": report.formulas.len(), "comparisons": report.comparisons(), "skipped": report.skipped(),
        "not_compared": not_compared, "timed_out": report.timed_out, "disagreement": null,
    })
}

/// The same field after a disagreement.
pub fn disagreement_json(disagreement: &Disagreement) -> Value {
    let Disagreement { formula, mismatch, execution, .. } = disagreement;
    json!({ "disagreement": { "formula": formula, "mismatch": mismatch.to_string(), "execution": execution } })
}
