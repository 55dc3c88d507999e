//! The last line of a check: the verdict with the bounds that it covers.
//!
//! Example: `holds, checked for n = 1..4 with 2 values: exhaustive for all rounds`. A search that its
//! budget has ended says `no violation found` instead.

use crate::Verdict;
use crate::page::grouped;
use heardof_check::cuts::Cuts;
use heardof_check::run::search::{End, Origin};
use heardof_check::scope::{Scope, all_sizes, counted, depths};
use heardof_check::{Assessment, InductionReport, Report, Searched};

pub fn summary(
    verdict: Verdict,
    assessment: &Assessment<Report>,
    searched: Option<&Searched>,
) -> String {
    let further =
        searched.filter(|_| assessment.report.holds()).map_or(String::new(), |searched| {
            let parts = [safety_text(&searched.safety), samples_text(searched)];
            parts.into_iter().flatten().map(|part| format!("; {part}")).collect()
        });
    verdict_line(verdict, assessment, searched, &(checked(verdict, assessment) + &further))
}

/// The same with only sizes and depths: `holds, checked for n = 1..4 and 2 phases`.
pub fn short_summary(
    verdict: Verdict,
    assessment: &Assessment<Report>,
    searched: Option<&Searched>,
) -> String {
    let checked = match assessment.scope.as_slice() {
        [] => checked(verdict, assessment),
        scopes => {
            let word = if is_cut_off(searched) && verdict == Verdict::Holds {
                "complete"
            } else {
                "checked"
            };
            format!("{word} for n = {} and {}", all_sizes(scopes), depths(scopes))
        }
    };
    verdict_line(verdict, assessment, searched, &checked)
}

/// Whether a search has ended although longer runs have new states.
fn is_cut_off(searched: Option<&Searched>) -> bool {
    searched.is_some_and(|searched| matches!(searched.end, End::Budget | End::Limit(_)))
}

fn verdict_line(
    verdict: Verdict,
    assessment: &Assessment<Report>,
    searched: Option<&Searched>,
    checked: &str,
) -> String {
    let said = match verdict {
        Verdict::Holds if is_cut_off(searched) => "no violation found",
        Verdict::Holds => "holds",
        Verdict::Violated => "VIOLATED",
        Verdict::Undecided => "UNDECIDED",
    };
    let is_walk = searched.is_some_and(|searched| searched.origin == Origin::Walk);
    let run = assessment.report.violations.first().map(|violation| &violation.run);
    // The bounds of a violation that the finished sizes do not contain. A walk may have other
    // parameters than they had.
    let rounds = |n: usize| {
        assessment
            .report
            .figures
            .iter()
            .filter(move |row| row.n == n)
            .map(|row| row.rounds.unwrap_or(usize::MAX))
    };
    let beyond = run
        .filter(|run| {
            is_walk || rounds(run.n).all(|rounds| searched.is_some() && rounds < run.rounds.len())
        })
        .map(|run| {
            format!(
                " with n = {} in {}{}",
                run.n,
                counted(run.rounds.len(), "round"),
                if is_walk { " of a random walk" } else { "" }
            )
        });
    match beyond {
        Some(beyond) => format!("{said}{beyond}; before that, {checked}"),
        None => format!("{said}, {checked}"),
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

/// `safety alone is exhaustive for n = 3 with 1 value and 6 phases`; `None` without such bounds.
fn safety_text(scopes: &[Scope]) -> Option<String> {
    let bounds: Vec<String> = scopes.iter().map(safety_bounds).collect();
    (!bounds.is_empty()).then(|| format!("safety alone is exhaustive for {}", bounds.join(", ")))
}

/// `n = 3 with 1 value and 6 phases`
pub(super) fn safety_bounds(scope: &Scope) -> String {
    let depth = scope.phases.map_or("all rounds".into(), |phases| counted(phases, "phase"));
    format!("n = {} with {} and {depth}", scope.n, counted(scope.values, "value"))
}

/// What a search has sampled; `None` if nothing.
fn samples_text(searched: &Searched) -> Option<String> {
    let states = searched.deviating_states;
    let deviating = (states > 0)
        .then(|| format!("{} states of runs with few deviations", grouped(states.into())));
    let parts: Vec<String> = walks_text(searched).into_iter().chain(deviating).collect();
    (!parts.is_empty()).then(|| format!("not exhaustive: {}", parts.join(", ")))
}

/// `12 000 random walks up to n = 7 and 16 phases`; `None` if there was none.
fn walks_text(searched: &Searched) -> Option<String> {
    let (n, phases) =
        (searched.walks.last()?.n, searched.walks.iter().map(|walked| walked.phases).max()?);
    let runs: u64 = searched.walks.iter().map(|walked| walked.runs).sum();
    Some(format!(
        "{} random walks up to n = {n} and {}",
        grouped(runs.into()),
        counted(phases, "phase")
    ))
}
