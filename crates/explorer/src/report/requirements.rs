//! The result for each marked function, and the verdict that follows from them.
//!
//! Example: `not covered: termination - skipped by --no-liveness` leaves the verdict "holds"; any
//! other reason makes it undecided.

use crate::Verdict;
use heardof_check::limits::{Cause, Incomplete};
use heardof_check::{Assessment, Limit, Requirement, Status, Violation};
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::is_calm;

pub fn verdict<R>(assessment: &Assessment<R>, violations: &[Violation]) -> Verdict {
    match (violations.is_empty(), assessment.holds()) {
        (false, _) => Verdict::Violated,
        (true, true) => Verdict::Holds,
        (true, false) => Verdict::Undecided,
    }
}

/// Whether the tools have made the function `name` of the conjunct `ho.is_calm()` of a written
/// predicate. A report names only that predicate.
pub fn is_conjunct(algorithm: &Algorithm, name: &str) -> bool {
    name.ends_with(".is_calm") && algorithm.spec(name).is_some_and(|it| is_calm(&it.function.name))
}

/// Removes each [conjunct](is_conjunct) from the requirements of `algorithm`.
pub fn omit_conjuncts<R>(assessment: &mut Assessment<R>, algorithm: &Algorithm) {
    assessment.requirements.retain(|requirement| !is_conjunct(algorithm, &requirement.name));
}

/// One line for each status and reason, with the names of its functions; then why the check is
/// partial or empty.
pub fn requirements_text<R>(assessment: &Assessment<R>) -> String {
    requirements_text_with(assessment, &|_| String::new())
}

/// The same with the lines that `detail` gives below a function. Functions share their lines only
/// if these are equal.
pub fn requirements_text_with<R>(
    assessment: &Assessment<R>,
    detail: &dyn Fn(&Requirement) -> String,
) -> String {
    let mut groups: Vec<(Status, String, Vec<&str>)> = vec![];
    for requirement in &assessment.requirements {
        let reason = requirement.explanation().map_or(String::new(), |why| format!(" - {why}"));
        let rest = format!("{reason}\n{}", detail(requirement));
        match groups.iter_mut().find(|group| group.0 == requirement.status && group.1 == rest) {
            Some((.., names)) => names.push(&requirement.name),
            None => groups.push((requirement.status, rest, vec![&requirement.name])),
        }
    }

    // The lines that need attention come last, next to the verdict.
    groups.sort_by_key(|(status, ..)| {
        (
            *status != Status::Assumed,
            *status != Status::Holds,
            *status != Status::Reached,
            *status == Status::Violated,
        )
    });
    let mut out = String::new();
    for (status, rest, names) in groups {
        out += &format!("{}: {}{rest}", status.word(), names.join(", "));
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

pub fn stopped(incomplete: &Incomplete) -> String {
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
