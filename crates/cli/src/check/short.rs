//! The default report of `check`: each verdict with the largest system that it covers, the
//! assumptions, and one next step.
//!
//! Example: `holds: agreement`, and below it `largest: 5 processes, all runs of up to 2 phases`.

use crate::Verdict;
use crate::brief::fitted;
use crate::registry::Entry;
use crate::show::program;
use heardof_check::run::role_sizes;
use heardof_check::scope::{Scope, counted};
use heardof_check::{Assessment, Note, Report, Requirement, Searched, Status};
use heardof_core::coverage::{Claim, Sizes};
use heardof_core::ir::SpecKind;
use heardof_core::{Datum, roles};
use heardof_explorer::parameters::constraint;
use heardof_explorer::report::{requirements_text_with, short_summary, verdict};

/// The report below the runs, without the end of its last line.
pub(crate) fn text(
    entry: &Entry,
    assessment: &Assessment<Report>,
    searched: Option<&Searched>,
) -> String {
    let algorithm = entry.machine.algorithm();
    let verdict = verdict(assessment, &assessment.report.violations);
    let systems = Systems { assessment, searched, sizes: role_sizes(algorithm, &[]) };

    let constraint = constraint(algorithm);
    let detail = |Requirement { status, kind, scope, .. }: &Requirement| match (status, kind) {
        (Status::Holds, _) if algorithm.is_object() => systems.steps(),
        (Status::Holds, _) if let Some(scope) = scope => systems.settling(scope),
        (Status::Holds, _) if let Some(claim) = Claim::of(kind) => systems.covered(claim),
        (Status::Assumed, SpecKind::Resilience) => format!("  that is: {constraint}\n"),
        (Status::Assumed, SpecKind::Liveness { .. }) => {
            "  only in the good phases, on which progress and termination rely\n".into()
        }
        (Status::Assumed, SpecKind::Fair { .. }) => "  in infinitely many phases\n".into(),
        _ => String::new(),
    };
    let mut text = requirements_text_with(assessment, &detail);

    if verdict != Verdict::Violated {
        text += &crate::lock_step::line(entry);
        text += &limits(assessment, searched);
        text += &notes(&assessment.report);
    }
    text += &match verdict {
        Verdict::Holds => format!(
            "next: `{} prove {}` tries all sizes and lengths; --details shows all bounds\n",
            program(),
            entry.argument()
        ),
        Verdict::Undecided => {
            "next: settle what is open above; --details shows all bounds\n".into()
        }
        Verdict::Violated => String::new(),
    };
    let summary = short_summary(verdict, assessment, searched);
    fitted(&text) + &summary
}

/// The notes that can limit a verdict. Symmetry affects only the speed.
pub(crate) fn notes(report: &Report) -> String {
    let notes = report.notes.iter().filter(|note| matches!(note, Note::Scope(_)));
    notes.map(|note| format!("note: {note}\n")).collect()
}

/// What the runs contain, the values that were tried, and what was only sampled.
fn limits(assessment: &Assessment<Report>, searched: Option<&Searched>) -> String {
    let contents = Vec::from_iter(assessment.contents.iter().map(ToString::to_string));
    let cuts = assessment.cuts.domains.iter();
    let cuts = Vec::from_iter(cuts.map(|cut| format!("{} ({})", cut.domain, cut.tried.join(", "))));
    let sampled = searched.and_then(|searched| searched.walks.last());
    let sampled =
        sampled.map(|walked| format!("some further runs, with up to {}", processes(walked.n)));

    let lines = [
        ("the runs include", contents.join("; ")),
        ("limited to", cuts.join(", ")),
        ("only sampled", sampled.unwrap_or_default()),
    ];
    let lines = lines.into_iter().filter(|(_, items)| !items.is_empty());
    lines.map(|(label, items)| format!("{label}: {items}\n")).collect()
}

fn processes(n: usize) -> String {
    format!("{n} {}", if n == 1 { "process" } else { "processes" })
}

/// The systems that a check has finished.
struct Systems<'a> {
    assessment: &'a Assessment<Report>,
    searched: Option<&'a Searched>,
    sizes: Sizes,
}

impl Systems<'_> {
    /// The sequences behind a claim of an object, which takes one step in a phase.
    fn steps(&self) -> String {
        let further = self.searched.into_iter().flat_map(|searched| &searched.safety);
        let scopes = further.filter(|scope| scope.values > 1).chain(&self.assessment.scope);
        match scopes.map(|scope| scope.phases).max_by_key(|steps| steps.unwrap_or(usize::MAX)) {
            Some(Some(steps)) => format!("  all sequences of up to {}\n", counted(steps, "step")),
            Some(None) => "  all sequences of any length\n".into(),
            None => String::new(),
        }
    }

    /// The largest system in which a termination has no fair loop.
    fn settling(&self, scopes: &[Scope]) -> String {
        let line = |scope| self.describe(scope).replace("runs of up to", "runs that settle within");
        scopes.last().map_or(String::new(), |scope| format!("  largest: {}\n", line(scope)))
    }

    /// The largest system behind a claim, and the one with the longest runs if that is another.
    fn covered(&self, claim: Claim) -> String {
        let further = self.searched.filter(|_| claim == Claim::Safety).map(|it| &it.safety);
        let scopes = further.into_iter().flatten().chain(&self.assessment.scope);
        let length = |scope: &Scope| scope.phases.unwrap_or(usize::MAX);
        let Some(largest) = scopes.clone().max_by_key(|it| (it.n, it.values, length(it))) else {
            return String::new();
        };

        let mut text = format!("  largest: {}\n", self.describe(largest));
        let longer =
            scopes.filter(|it| it.n >= self.sizes.least().max(2) && length(it) > length(largest));
        if let Some(longest) = longer.max_by_key(|it| (length(it), it.n, it.values)) {
            text += &format!("  longest: {}\n", self.describe(longest));
        }
        text
    }

    /// `3 processes (1 Server, 2 Client), all runs of up to 4 phases`
    fn describe(&self, scope: &Scope) -> String {
        let rows = self.assessment.report.figures.iter().filter(|row| row.n == scope.n);
        let parameters = self.sizes.preferred(rows.map(|row| row.parameters.clone()).collect());

        let mut text = processes(scope.n);
        if let Some(Datum::Map(sizes)) =
            parameters.first().and_then(roles::assignment).map(roles::sizes)
        {
            let each = Vec::from_iter(sizes.iter().map(|(role, size)| format!("{size} {role}")));
            text += &format!(" ({})", each.join(", "));
        }
        text += &match scope.phases {
            Some(phases) => format!(", all runs of up to {}", counted(phases, "phase")),
            None => ", all runs of any length".into(),
        };
        text.extend((scope.values == 1).then_some(", with only 1 value"));
        text.extend((!scope.all_parameters).then_some(", with only some parameters"));
        text
    }
}
