//! The verdicts on one algorithm as text and as JSON.

use super::components::Usage;
use super::cross_check::{self, Objection};
use super::execution::Execution;
use super::judgement::{Judged, Judgement, NOT_PROVED};
use super::second::{self, Opinion};
use super::witness;
use crate::Verdict;
use crate::derived::fixed_json;
use crate::refuted::{GROWTH_ADVICE, is_about_growth};
use crate::registry::Entry;
use crate::show::table;
use heardof_core::ir::SpecKind;
use heardof_prove::condition::Problem;
use heardof_prove::requirement::{Requirement, Status};
use serde_json::{Value, json};

/// Why valid conditions are no proof of an algorithm whose specification claims nothing.
pub(crate) const NO_CLAIM: &str = "the specification has no property, invariant or termination; name a \
                            problem, as in `#[spec(Consensus)]`, or add a `#[property]`";

/// Prints a table of the conditions, then what is assumed or not covered, then the counterexamples.
pub(crate) fn print_conditions<'a>(
    problem: &Problem,
    conditions: impl Iterator<Item = &'a Judged<'a>> + Clone,
) {
    let mut rows = vec![["condition", "verdict", "seconds", "by"].map(String::from).to_vec()];
    let (abandoned, others): (Vec<_>, Vec<_>) =
        conditions.clone().partition(|j| j.proof.is_abandoned());
    for j in others {
        rows.push(vec![
            j.proof.name.clone(),
            j.shown_word().into(),
            format!("{:.2}", j.proof.time.as_secs_f64()),
            j.means.clone(),
        ]);
    }
    if rows.len() > 1 {
        print!("{}", table(&rows));
    }
    if let [first, more @ ..] = &abandoned[..] {
        let more =
            if more.is_empty() { String::new() } else { format!(" and {} more", more.len()) };
        println!("unknown: {}{more}: {}", first.proof.name, first.means);
    }
    print!("{}", assumptions(problem));
    conditions
        .filter_map(|j| j.refuted.as_ref())
        .for_each(|refuted| print!("\n{}", refuted.text()));
}

/// The advice for conditions about an overflow that have no counterexample with that advice.
pub(crate) fn print_growth_advice(entry: &Entry, conditions: &[Judged<'_>]) {
    let unknown = conditions.iter().filter(|j| j.verdict != Verdict::Holds && j.refuted.is_none());
    for judged in unknown.filter(|judged| is_about_growth(entry, &judged.proof.name)) {
        println!("\nhelp: {}: {GROWTH_ADVICE}", judged.proof.name);
    }
}

/// One line for each predicate that is assumed, and for each function that is not covered.
pub(crate) fn assumptions(problem: &Problem) -> String {
    let assumed = problem
        .assumed
        .iter()
        .map(|predicate| format!("assumed of the network: {predicate} (no `ready` blocks)\n"));
    assumed.chain(problem.uncovered.iter().map(|what| format!("not covered: {what}\n"))).collect()
}

/// One line for each status, with its requirements: `proved: agreement, integrity`. It omits the
/// reasons of failures.
pub(crate) fn requirements_by_status(entry: &Entry, judgement: &Judgement<'_>) -> String {
    let is_shown = |(requirement, status): &&(&Requirement, Status)| {
        let (algorithm, name) = (entry.machine.algorithm(), &requirement.name);
        !status.is_settled()
            || super::object::is_shown(algorithm, name)
                && !heardof_explorer::report::is_conjunct(algorithm, name)
    };
    let mut groups: Vec<(String, Vec<&str>)> = vec![];
    for (requirement, status) in judgement.requirements.iter().filter(is_shown) {
        let status = match verdict_text(judgement, requirement, status) {
            text if status.is_settled() => text,
            text => text.split(':').next().unwrap_or_default().into(),
        };
        match groups.iter_mut().find(|(known, _)| *known == status) {
            Some((_, names)) => names.push(&requirement.name),
            None => groups.push((status, vec![&requirement.name])),
        }
    }
    groups.iter().map(|(status, names)| format!("{status}: {}\n", names.join(", "))).collect()
}

/// Prints a table of the requirements, after an empty line.
pub(crate) fn print_requirements(judgement: &Judgement<'_>) {
    if judgement.requirements.is_empty() {
        return;
    }
    let mut rows = vec![["requirement", "mark", "verdict"].map(String::from).to_vec()];
    for (requirement, status) in &judgement.requirements {
        rows.push(vec![
            requirement.name.clone(),
            requirement.mark().into(),
            verdict_text(judgement, requirement, status),
        ]);
    }
    print!("\n{}", table(&rows));
    if judgement.requirements.iter().any(|(_, status)| *status == Status::NotClaimed) {
        println!(
            "note: the specification has no `#[liveness]` predicate, so the verdict is only about \
             safety"
        );
    }
    let is_goal = |(requirement, _): &(&Requirement, _)| {
        requirement.kind == SpecKind::Property || requirement.kind.is_goal()
    };
    if judgement.has_claim && !judgement.requirements.iter().any(is_goal) {
        println!(
            "note: the specification has no property and no termination; the verdict is only \
             about the requirements above"
        );
    }
}

/// The verdict on a requirement. It is `REFUTED` only if a run violates it.
pub(crate) fn verdict_text(
    judgement: &Judgement<'_>,
    requirement: &Requirement,
    status: &Status,
) -> String {
    let mut runs = judgement.runs.iter().flat_map(|runs| runs.found());
    let run = runs.find(|(violation, _)| violation.property == requirement.name);
    let refuted = judgement.conditions.iter().find(|j| {
        j.refuted.is_some() && !j.lacks_run() && requirement.conditions.contains(&j.proof.name)
    });

    match (status, refuted, run) {
        (Status::Refuted(_), Some(judged), _) => format!("REFUTED: {}", judged.proof.name),
        (_, _, Some((violation, _))) if !status.is_settled() => {
            format!("REFUTED: a run with n = {} violates it", violation.run.n)
        }
        (Status::Refuted(condition), ..) => format!("{NOT_PROVED}: {condition}"),
        _ => status_text(status),
    }
}

/// `proved`, or `REFUTED: inductive/Exchange/locked`.
pub(crate) fn status_text(status: &Status) -> String {
    status.reason().map_or(status.word().into(), |reason| {
        format!("{}: {reason}", status.word().to_uppercase())
    })
}

/// The last line, without the time.
pub(crate) fn totals(entry: &Entry, problem: &Problem, judgement: &Judgement<'_>) -> String {
    let judged = &judgement.conditions;
    let vacuous = judged.iter().filter(|j| j.is_vacuous()).count();
    let count = |wanted: Verdict| judged.iter().filter(|j| j.verdict == wanted).count();
    let said = if judgement.verdict == Verdict::Holds && entry.machine.algorithm().is_object() {
        "all proved, for every sequence".into()
    } else if judgement.verdict == Verdict::Holds {
        format!("all proved, for every n{}", entry.restriction())
    } else {
        let (proved, refuted, unknown) =
            (count(Verdict::Holds), count(Verdict::Violated) - vacuous, count(Verdict::Undecided));
        let failed = match judged.iter().filter(|j| j.lacks_run()).count() {
            0 => format!("{refuted} refuted"),
            all if all == refuted => format!("{all} not proved"),
            some => format!("{} refuted, {some} not proved", refuted - some),
        };
        let vacuous = if vacuous > 0 { format!("{vacuous} vacuous, ") } else { String::new() };
        let is_unfounded = proved > 0 && proved == judged.len() && problem.uncovered.is_empty();
        let unfounded = if is_unfounded { "; the algorithm is NOT PROVED" } else { "" };
        format!(
            "{proved} proved, {failed}, {vacuous}{unknown} unknown, {} not \
             covered{unfounded}",
            problem.uncovered.len()
        )
    };
    let confirmed = judged.iter().filter(|j| j.second == Some(Opinion::Confirmed)).count();
    let second = match judged.iter().any(|j| j.second.is_some()) {
        true if confirmed == judged.len() => format!(", all confirmed by {}", second::NAME),
        true => format!(", {confirmed} confirmed by {}", second::NAME),
        false => String::new(),
    };
    format!("{} conditions: {said}{second}", judged.len())
}

/// The lines above the [`totals`]: components, reused proofs, witnesses and the cross-check.
pub(crate) fn evidence(judgement: &Judgement<'_>) -> String {
    let judged = &judgement.conditions;
    let no_claim =
        if judgement.has_claim { String::new() } else { format!("NOTHING TO PROVE: {NO_CLAIM}\n") };
    let compared = if judged.is_empty() {
        String::new()
    } else {
        let witnesses = judgement.witnesses.as_ref().and_then(witness::line);
        // Without a proof, waiting may not enforce a predicate.
        let assumed = (judgement.verdict == Verdict::Holds).then(|| judgement.assumptions.lines());
        let lines = witnesses
            .into_iter()
            .chain(judgement.execution.as_ref().map(Execution::text))
            .chain(assumed.into_iter().flatten())
            .chain(cross_check::lines(judgement.cross_check));
        lines.map(|line| line + "\n").collect()
    };
    let reused = match judged.iter().filter(|j| j.is_reused).count() {
        0 => String::new(),
        count => format!(
            "reused: {count} of {} proofs, from earlier runs; --no-reuse proves them again\n",
            judged.len()
        ),
    };
    let components: String = judgement.components.iter().map(Usage::text).collect();
    format!("{components}{reused}{compared}{no_claim}")
}

/// The object of one algorithm in `--json`.
pub(crate) fn result(
    entry: &Entry,
    problem: &Problem,
    judgement: &Judgement<'_>,
    seconds: f64,
) -> Value {
    json!({
        "algorithm": entry.name, "fixed_parameters": fixed_json(entry), "verdict": judgement.verdict.word(), "seconds": seconds,
        "conditions": judgement.conditions.iter().map(condition).collect::<Vec<_>>(),
        "assumed": problem.assumed, "uncovered": uncovered(problem),
        "requirements": requirements(&judgement.requirements), "nothing_to_prove": !judgement.has_claim,
        "components": Vec::from_iter(judgement.components.iter().map(Usage::json)),
        "unbounded_numbers": judgement.assumptions.numbers_json(),
        "assumptions": judgement.assumptions.json(),
        "lock_step_only": crate::lock_step::json(entry),
        "execution": judgement.execution.as_ref().map(Execution::json),
        "runs": judgement.runs.as_ref().map_or(json!([]), |runs| runs.json(entry)),
        "witnesses": judgement.witnesses.as_ref().map(witness::json),
        "cross_check": cross_check::report_json(judgement.cross_check),
    })
}

fn uncovered(problem: &Problem) -> Vec<String> {
    problem.uncovered.iter().map(ToString::to_string).collect()
}

/// The same object for an algorithm whose formulas have failed the cross-check. No condition was
/// attempted.
pub(crate) fn defect(name: &str, problem: &Problem, objection: &Objection) -> Value {
    json!({
        "algorithm": name, "verdict": Verdict::Undecided.word(), "seconds": 0.0, "conditions": [],
        "assumed": problem.assumed, "uncovered": uncovered(problem), "requirements": [], "nothing_to_prove": false,
        "cross_check": objection.json(), "rustc": null, "witnesses": null,
    })
}

/// The field `requirements` of `--json`.
pub(crate) fn requirements(judged: &[(&Requirement, Status)]) -> Value {
    let one = |(requirement, status): &(&Requirement, Status)| {
        json!({
            "name": requirement.name, "mark": requirement.mark(), "verdict": status.word(), "reason": status.reason(),
            "conditions": requirement.conditions,
        })
    };
    judged.iter().map(one).collect()
}

fn condition(j: &Judged<'_>) -> Value {
    let (kind, verdict) = (format!("{:?}", j.proof.kind).to_lowercase(), j.word.to_lowercase());
    let time = j.proof.time.as_secs_f64();
    let mut out = json!({ "condition": j.proof.name, "kind": kind, "verdict": verdict, "seconds": time, "by": j.means });
    out["reused"] = json!(j.is_reused);
    if let Some(hint) = &j.hint {
        out["hint"] = hint.json();
    }
    if let Some(opinion) = &j.second {
        out[second::NAME] = match opinion {
            Opinion::Confirmed => json!("confirmed"),
            Opinion::Doubted(why) => json!(why),
            Opinion::NotAsked => json!(null),
        };
    }
    if let Some(refuted) = &j.refuted {
        out["counterexample"] = refuted.json();
    }
    out
}
