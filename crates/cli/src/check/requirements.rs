//! The result for each marked function, as text and as JSON, and the verdict that follows from
//! them.
//!
//! Example: `not covered: termination - skipped by --no-liveness` leaves the verdict "holds"; any
//! other reason makes it undecided.

use crate::Verdict;
use crate::counterexample::run_json;
use crate::registry::Entry;
use heardof_check::limits::{Cause, Incomplete};
use heardof_check::{Assessment, Limit, Requirement, Status, Violation};
use heardof_core::ir::SpecKind;
use serde_json::{Value, json};

pub fn verdict<R>(assessment: &Assessment<R>, violations: &[Violation]) -> Verdict {
    match (violations.is_empty(), assessment.holds()) {
        (false, _) => Verdict::Violated,
        (true, true) => Verdict::Holds,
        (true, false) => Verdict::Undecided,
    }
}

/// One line for each status and reason, with the names of its functions; then why the check is
/// partial or empty.
pub fn text<R>(assessment: &Assessment<R>) -> String {
    let mut statuses: Vec<Status> = vec![];
    for requirement in &assessment.requirements {
        if !statuses.contains(&requirement.status) {
            statuses.push(requirement.status);
        }
    }
    // The lines that need attention come last, next to the verdict.
    statuses.sort_by_key(|status| {
        (
            *status != Status::Assumed,
            *status != Status::Holds,
            *status != Status::Reached,
            *status == Status::Violated,
        )
    });
    let mut out = String::new();
    for status in statuses {
        let names: Vec<&str> = assessment
            .requirements
            .iter()
            .filter(|r| r.status == status)
            .map(|r| r.name.as_str())
            .collect();
        let reason = status.reason().map_or(String::new(), |reason| format!(" - {reason}"));
        out += &format!("{}: {}{reason}\n", status.word(), names.join(", "));
    }
    let is_idle = |r: &Requirement| {
        r.status == Status::Assumed || r.status.reason().is_some_and(|reason| reason.is_requested())
    };
    if assessment.requirements.iter().all(is_idle) {
        out += "nothing to check: no `#[property]`, `#[invariant]`, `#[lemma]`, `#[progress]` or \
                `#[termination]` applies\n";
    }
    out.extend(
        assessment
            .incomplete
            .iter()
            .map(|incomplete| format!("stopped: {}\n", stopped(incomplete))),
    );
    out
}

/// Adds the fields `requirements`, `bounds`, `cuts`, `exhaustive` and `stopped` to the result of
/// an algorithm.
pub fn add_json<R>(result: &mut Value, entry: &Entry, assessment: &Assessment<R>) {
    let one = |requirement: &Requirement| {
        let Requirement { name, kind, status, .. } = requirement;
        let reason = status.reason().map(|reason| reason.to_string());
        let mut out =
            json!({ "name": name, "mark": mark(kind), "verdict": status.word(), "reason": reason });
        if *kind == SpecKind::Helper {
            out["witness"] = requirement.witness.as_ref().map_or(Value::Null, run_json);
        }
        if let Some((file, at)) = entry.place(name) {
            (out["file"], out["line"], out["column"]) =
                (json!(file), json!(at.line), json!(at.column));
        }
        out
    };
    result["requirements"] = assessment.requirements.iter().map(one).collect();
    result["bounds"] = super::bounds::to_json(&assessment.scope);
    result["cuts"] = super::bounds::cuts_json(&assessment.cuts);
    let is_unbounded =
        assessment.scope.iter().all(|scope| scope.phases.is_none() && scope.all_parameters);
    result["exhaustive"] =
        json!(is_unbounded && !assessment.scope.is_empty() && assessment.incomplete.is_none());
    result["stopped"] = json!(
        assessment
            .incomplete
            .as_ref()
            .map(|incomplete| json!({ "n": incomplete.n, "reason": stopped(incomplete) }))
    );
}

fn stopped(incomplete: &Incomplete) -> String {
    match incomplete.cause {
        Cause::Limit(Limit::Time) => {
            format!("{incomplete}; raise --time-limit, or lower -n, --values or --phases")
        }
        Cause::Limit(Limit::Memory) => {
            format!("{incomplete}; raise --memory-limit, or lower -n, --values or --phases")
        }
        Cause::Budget => format!("{incomplete}; raise --time-limit, or lower --values or --phases"),
        _ => incomplete.to_string(),
    }
}

/// The name of the attribute.
fn mark(kind: &SpecKind) -> &'static str {
    match kind {
        SpecKind::Initial => "initial",
        SpecKind::Resilience => "resilience",
        SpecKind::Safety => "safety",
        SpecKind::Property => "property",
        SpecKind::Lemma { .. } => "lemma",
        SpecKind::Invariant(_) => "invariant",
        SpecKind::Liveness { .. } => "liveness",
        SpecKind::Progress { .. } => "progress",
        SpecKind::Termination => "termination",
        // Other helpers are no requirements.
        SpecKind::Helper => "sometimes",
    }
}
