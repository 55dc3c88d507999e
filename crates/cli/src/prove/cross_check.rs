//! Runs the cross-check of an algorithm's formulas, and reports it as text and as JSON.

use crate::deadline::detach;
use crate::registry::{Entry, Registry};
use crate::stage::{Stage, stage, times};
use heardof_core::{Interpreted, Machine};
use heardof_prove::crosscheck::{Disagreement, Obstacle, Options, Report, cross_check};
use heardof_prove::lower::{Lowering, Revision, lower_machine};
use heardof_prove::prove::Settings;
use serde_json::{Value, json};
use std::convert::Infallible;
use std::time::Duration;

/// How long the last call of the evaluator may outlast the timeout.
const GRACE: Duration = Duration::from_secs(3);
/// The lowering runs two passes for each of two encodings, and each has the timeout.
const LOWERING_PASSES: usize = 4;
/// The lowering and the cross-check take a shorter timeout for one that is meant for the solver.
const MIN_TIMEOUT: Duration = Duration::from_secs(1);

/// The formulas of an algorithm, as a stage of the command.
pub(crate) fn lower(entry: &Entry, timeout: Duration) -> Lowering {
    let work = times(timeout.max(MIN_TIMEOUT), LOWERING_PASSES);
    let _stage = stage(&entry.name, "translating to formulas", work);
    lower_machine(&*entry.machine, timeout, Revision::Current)
}

/// The stage for the cross-checks of these algorithms.
fn begin(entries: &[&Entry], timeout: Duration) -> Stage {
    let subject = match entries {
        [entry] => entry.name.clone(),
        _ => format!("{} algorithms", entries.len()),
    };
    let work = times(timeout.max(MIN_TIMEOUT).saturating_add(GRACE), entries.len());
    stage(&subject, "cross-checking the formulas", work)
}

/// Compares the formulas of `lowering` with `machine`.
pub(crate) fn run(
    machine: &dyn Machine,
    lowering: &Lowering,
    timeout: Duration,
) -> Result<Report, Box<Disagreement>> {
    cross_check(lowering, machine, &Options::default().timeout(timeout))
}

/// The same for an entry, as a stage of the command.
pub(crate) fn of_entry(
    registry: &Registry,
    entry: &Entry,
    lowering: &Lowering,
    timeout: Duration,
) -> Result<Report, Objection> {
    let _stage = begin(&[entry], timeout);
    compare(registry, entry, lowering, timeout)
}

/// The same for several entries, in parallel.
pub(crate) fn of_entries(
    registry: &Registry,
    entries: &[&Entry],
    lowerings: &[Lowering],
    settings: &Settings,
) -> Vec<Result<Report, Objection>> {
    let _stage = begin(entries, settings.timeout);
    let work = |(): &mut (), (entry, lowering): (&&Entry, &Lowering)| {
        Ok::<_, Infallible>(compare(registry, entry, lowering, settings.timeout))
    };

    let jobs = entries.iter().zip(lowerings);
    let Ok(compared) = heardof_parallel::map(settings.threads, jobs, || Ok(()), work);
    compared
}

/// Compares with the code that runs in a node. Code that is compiled without overflow checks has no
/// defined result to compare with.
fn compare(
    registry: &Registry,
    entry: &Entry,
    lowering: &Lowering,
    timeout: Duration,
) -> Result<Report, Objection> {
    if entry.is_compiled && !registry.wraps() {
        return run(&*entry.machine, lowering, timeout).map_err(Objection::Disagreement);
    }

    // The cross-check reads the clock only between two calls of the evaluator.
    let machine = Interpreted::of(&*entry.machine);
    let lowering = lowering.clone();
    let worker = detach(move || run(&machine, &lowering, timeout));
    match worker.recv_timeout(timeout.saturating_add(GRACE)) {
        Ok(result) => result.map_err(Objection::Disagreement),
        Err(_) => Err(Objection::NoResult),
    }
}

/// Why no verdict can rest on the formulas.
pub(crate) enum Objection {
    Disagreement(Box<Disagreement>),
    /// A call of the evaluator has not returned. Every later use of it could hang as well.
    NoResult,
}

impl Objection {
    pub(crate) fn text(&self) -> String {
        match self {
            Objection::Disagreement(disagreement) => defect(disagreement),
            Objection::NoResult => "cross-check: a function of the algorithm gave no result in \
                                    time, so the algorithm is NOT PROVED\nhelp: raise --timeout, or \
                                    look for a large collection or a long loop"
                .into(),
        }
    }

    /// The field `cross_check` of `--json`.
    pub(crate) fn json(&self) -> Value {
        match self {
            Objection::Disagreement(disagreement) => disagreement_json(disagreement),
            Objection::NoResult => json!({ "timed_out": true, "disagreement": null }),
        }
    }
}

/// How much was compared, then a line for each reason why formulas were not.
pub(crate) fn lines(report: &Report) -> Vec<String> {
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
pub(crate) fn defect(disagreement: &Disagreement) -> String {
    format!(
        "DEFECT OF HEARDOF: the cross-check found that {disagreement}\nThe translation to \
         formulas is wrong, so nothing is proved or refuted. Please report this with the \
         algorithm's source."
    )
}

/// The field `cross_check` of `--json`.
pub(crate) fn report_json(report: &Report) -> Value {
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
pub(crate) fn disagreement_json(disagreement: &Disagreement) -> Value {
    let Disagreement { formula, mismatch, execution, .. } = disagreement;
    json!({ "disagreement": { "formula": formula, "mismatch": mismatch.to_string(), "execution": execution } })
}
