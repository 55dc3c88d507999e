//! The last line of a check, and its JSON: the verdict with the bounds that it covers.
//!
//! Example: `holds, checked for n = 1..4 with 2 values: exhaustive for 2 phases`.

use super::search::walks_text;
use crate::Verdict;
use heardof_check::cuts::{Cut, Cuts, Probe};
use heardof_check::run::search::Origin;
use heardof_check::scope::{Scope, counted};
use heardof_check::{Assessment, InductionReport, Report, Searched};
use serde_json::{Value, json};

pub fn summary(
    verdict: Verdict,
    assessment: &Assessment<Report>,
    searched: Option<&Searched>,
) -> String {
    let said = match verdict {
        Verdict::Holds => "holds",
        Verdict::Violated => "VIOLATED",
        Verdict::Undecided => "UNDECIDED",
    };
    let is_walk = searched.is_some_and(|searched| searched.origin == Origin::Walk);
    let run = assessment.report.violations.first().map(|violation| &violation.run);
    // The bounds of a violation that the finished sizes do not contain.
    let rounds = |n: usize| {
        assessment
            .report
            .figures
            .iter()
            .filter(move |row| row.n == n)
            .map(|row| row.rounds.unwrap_or(usize::MAX))
    };
    let beyond = run
        .filter(|run| rounds(run.n).all(|rounds| searched.is_some() && rounds < run.rounds.len()))
        .map(|run| {
            format!(
                " with n = {} in {}{}",
                run.n,
                counted(run.rounds.len(), "round"),
                if is_walk { " of a random walk" } else { "" }
            )
        });
    let walks = searched
        .filter(|_| run.is_none())
        .and_then(walks_text)
        .map_or(String::new(), |walks| format!("; not exhaustive: {walks}"));
    match beyond {
        Some(beyond) => format!("{said}{beyond}; before that, {}", checked(verdict, assessment)),
        None => format!("{said}, {}{walks}", checked(verdict, assessment)),
    }
}

pub fn induction_summary(verdict: Verdict, assessment: &Assessment<InductionReport>) -> String {
    let said = match verdict {
        Verdict::Holds => "inductive within these bounds",
        Verdict::Violated => "NOT INDUCTIVE",
        Verdict::Undecided => "UNDECIDED",
    };
    format!("{said}, {}", checked(verdict, assessment))
}

/// A violation is one whatever was cut.
fn checked<R>(verdict: Verdict, assessment: &Assessment<R>) -> String {
    let cuts = if verdict == Verdict::Violated { &Cuts::default() } else { &assessment.cuts };
    cuts.describe(&assessment.scope)
}

pub fn cuts_json(Cuts { domains, without_runs, probes, .. }: &Cuts) -> Value {
    let cut = |cut: &Cut| json!({ "domain": cut.domain.to_string(), "tried": cut.tried });
    let probe = |probe: &Probe| json!({ "with": probe.beyond.to_string(), "bounds": to_json(&probe.scope) });
    json!({
        "domains": domains.iter().map(cut).collect::<Value>(),
        "sizes_without_runs": without_runs,
        "probes": probes.iter().map(probe).collect::<Value>(),
    })
}

/// One entry for each size. The phases are `null` for runs of any length.
pub fn to_json(scope: &[Scope]) -> Value {
    let one = |scope: &Scope| {
        let Scope { n, values, phases, all_parameters, .. } = scope;
        json!({ "n": n, "values": values, "phases": phases, "all_rounds": phases.is_none(), "all_parameters": all_parameters })
    };
    scope.iter().map(one).collect()
}
