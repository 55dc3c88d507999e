//! The default report of `prove`: each verdict, the assumptions, one obstacle and one next step.
//!
//! Example: of five conditions that are not proved, it shows the counterexample to the first.

use super::components::Usage;
use super::execution::Execution;
use super::induction::Induction;
use super::infer::Inferred;
use super::judgement::Judgement;
use super::{adversary, object, output};
use crate::Verdict;
use crate::brief::{clipped, fitted};
use crate::check::for_proof::Violations;
use crate::refuted::{GROWTH_ADVICE, is_about_growth};
use crate::registry::Entry;
use heardof_explorer::parameters::constraint;
use heardof_prove::condition::Problem;

/// The most lines of the obstacle.
const OBSTACLE_LINES: usize = 36;

/// The report between its heading and its last line.
pub(crate) fn text(
    entry: &Entry,
    problem: &Problem,
    judgement: &Judgement<'_>,
    inductions: &[Induction],
    inferred: Option<&Inferred>,
) -> String {
    let mut text = String::new();
    if let Some(obstacle) = obstacle(entry, problem, judgement, inductions) {
        text += &clipped(&fitted(&obstacle), OBSTACLE_LINES);
        text += "\n";
    }
    text += &output::requirements_by_status(entry, judgement);

    if judgement.verdict == Verdict::Holds {
        text += &crate::lock_step::line(entry);
        text += &coverage(entry, judgement);
    }

    let needs_invariants =
        judgement.runs.is_none() && judgement.conditions.iter().any(|judged| !judged.is_proved());
    text.extend(inferred.filter(|_| needs_invariants).map(|it| it.end_text(judgement.verdict)));
    let needs_fields = needs_invariants && !inferred.is_some_and(Inferred::reads_sent_fields);
    let history = adversary::history_advice(entry).filter(|_| needs_fields);
    text.extend(history.map(|advice| advice + "\n"));

    let step = inferred.and_then(Inferred::next_step).map_or(String::new(), |step| step + "; ");
    text + &format!("next: {step}--details shows the whole report\n")
}

/// The last line. Scripts read its first words, so `additions` that do not fit come before it.
pub(crate) fn ending(totals: &str, additions: &str, seconds: f64) -> String {
    let line = format!("{totals}{additions} ({seconds:.2} s)");
    match additions.strip_prefix("; ").filter(|_| fitted(&line).lines().count() > 1) {
        Some(note) => fitted(&format!("note: {note}")) + &ending(totals, "", seconds),
        None => line,
    }
}

/// The whole report if a run has refuted the algorithm before any condition was tried.
pub(crate) fn refutation(
    entry: &Entry,
    problem: &Problem,
    runs: &Violations,
    seconds: f64,
) -> String {
    let mut names = Vec::from_iter(runs.found().iter().map(|(run, _)| run.property.as_str()));
    if names.iter().any(|name| object::is_shown(entry.machine.algorithm(), name)) {
        names.retain(|name| object::is_shown(entry.machine.algorithm(), name));
    }
    fitted(&format!(
        "{}\n{}\nREFUTED: {}\nnext: repair the algorithm or its specification; --details also \
         tries the conditions\n{} conditions: 0 proved, because a run ended the proof \
         ({seconds:.2} s)",
        entry.heading(),
        clipped(&fitted(&runs.first_text(entry)), OBSTACLE_LINES),
        names.join(", "),
        problem.conditions.len(),
    ))
}

/// What a complete proof covers and assumes.
fn coverage(entry: &Entry, judgement: &Judgement<'_>) -> String {
    let algorithm = entry.machine.algorithm();
    if algorithm.is_object() {
        return object::coverage(algorithm) + &judgement.assumptions.summary() + "\n";
    }

    let mut text = String::from("covers: all runs of any length, with any number of processes");
    let constraint = constraint(algorithm);
    text.extend((!constraint.is_empty()).then(|| format!(" such that {constraint}")));
    text += "\n";

    if let Some(found) = &judgement.witnesses {
        let contents = Vec::from_iter(found.contents.iter().map(ToString::to_string)).join("; ");
        text.extend((!contents.is_empty()).then(|| format!("the runs include: {contents}\n")));
        if !found.sizes_without_run.is_empty() {
            let sizes = Vec::from_iter(found.sizes_without_run.iter().map(usize::to_string));
            text += &format!(
                "note: NO run was found for n = {}; the assumptions may admit none\n",
                sizes.join(", ")
            );
        }
        for name in &found.beyond_network {
            text += &format!("note: `{name}` also assumes something of the state or the history\n");
        }
    }

    text.extend(judgement.components.iter().map(Usage::text));
    text + &judgement.assumptions.summary() + "\n"
}

/// What is most worth removing: a run says more than a counterexample to induction, and that more
/// than a condition without an answer.
fn obstacle(
    entry: &Entry,
    problem: &Problem,
    judgement: &Judgement<'_>,
    inductions: &[Induction],
) -> Option<String> {
    let failed = || judgement.conditions.iter().filter(|judged| judged.verdict != Verdict::Holds);
    let unanswered = || {
        let judged = failed().min_by_key(|it| (!it.is_vacuous(), it.proof.is_abandoned()))?;
        let name = &judged.proof.name;
        let mut text = format!("{name} is {}: {}\n", judged.word, judged.means);
        text.extend(judged.hint.as_ref().map(|hint| hint.text(name)));
        text.extend(is_about_growth(entry, name).then(|| format!("help: {GROWTH_ADVICE}")));
        Some(text)
    };
    let veto = judgement.execution.as_ref().filter(|it| it.verdict() != Verdict::Holds);
    let withheld = || {
        let (requirement, status) = judgement.requirements.iter().find(|it| !it.1.is_settled())?;
        Some(format!("`{}` is not proved: {}", requirement.name, status.reason()?))
    };

    (judgement.runs.as_ref().map(|runs| runs.first_text(entry)))
        .or_else(|| problem.uncovered.first().map(|what| format!("not covered: {what}")))
        .or_else(|| inductions.iter().min_by_key(|it| it.is_inductive()).map(Induction::text))
        .or_else(|| failed().find_map(|judged| Some(judged.refuted.as_ref()?.text())))
        .or_else(unanswered)
        .or_else(|| veto.map(Execution::text))
        .or_else(withheld)
        .or_else(|| {
            (!judgement.has_claim).then(|| format!("NOTHING TO PROVE: {}", output::NO_CLAIM))
        })
}
