//! One report of the outcomes of all explorations.

use super::batch::{Batch, Outcome};
use super::period::predicates_are_timeless;
use super::{Figures, Report, Violation, smallest_of_each, stages};
use crate::counterexample::Counterexample;
use crate::explore::CutOff;
use crate::live::marked;
use crate::note::Note;
use crate::requirement::{Coverage, Reason};
use crate::scope::counted;
use crate::step::distinct;
use crate::text::{Asymmetry, Facts};
use crate::violation::ViolationKind;
use heardof_core::Set;
use heardof_core::ir::adversary::Extension;
use heardof_core::ir::{Algorithm, SpecKind};

/// The report and its coverage, from one outcome for each row. `found` are the violations of all
/// rows, and `forged` is the note on forged messages. If no row has a run, `is_empty` tells whether
/// the specification is to blame, and not the bounds.
pub(super) fn assemble(
    batch: Batch<'_>,
    rows: &[Outcome],
    found: Vec<Violation>,
    forged: Option<String>,
    is_empty: &dyn Fn() -> bool,
) -> (Report, Coverage) {
    let Batch { machine, text, facts, options, .. } = batch;
    let a = machine.algorithm();
    // A predicate that depends on the round or the state may admit a good phase after the explored
    // ones.
    let sees_all_phases = !facts.uses_round
        || text.program().is_ok_and(|program| predicates_are_timeless(program.typed()));
    let (mut report, mut coverage, mut unsaid) = (Report::default(), Coverage::default(), vec![]);
    for row in rows {
        let has_predicate =
            a.specs.iter().any(|spec| matches!(spec.kind, SpecKind::Liveness { .. }));
        let is_vacuous = row.good_stages.as_ref().is_some_and(|stages| stages.is_empty())
            && has_predicate
            && sees_all_phases;
        // The predicates may exclude some parameters from the claim of termination. A deadlock with
        // those is no doubt about it.
        let has_good_phase =
            |other: &Outcome| other.good_stages.as_ref().is_some_and(|stages| !stages.is_empty());
        let is_excluded = is_vacuous
            && rows.iter().any(|other| other.figures.n == row.figures.n && has_good_phase(other));
        coverage.merge(&if is_excluded {
            row.coverage.without(Reason::Deadlock)
        } else {
            row.coverage.clone()
        });
        let good_phases = row.figures.good_phases.filter(|_| !row.coverage.has(Reason::Bounded));
        report.figures.push(Figures { good_phases, ..row.figures.clone() });
        unsaid.extend(never_admitted(a, row).map(|(names, why)| (&row.figures, names, why)));
        // A size at which some round is never admitted is reported below.
        coverage.doubt_all(
            a,
            |_| row.cut_off == CutOff::BeforeHalt && never_admitted(a, row).is_none(),
            Reason::RunsEnd,
        );
        let Some(admitted) = row.good_stages.as_ref().filter(|_| row.has_runs()) else { continue };
        if is_excluded {
            let Figures { n, parameters, .. } = &row.figures;
            report.notes.push(Note::Scope(format!(
                "n = {n} and {parameters}: no reachable state admits a good phase, so liveness is \
                 vacuous"
            )));
            continue;
        }
        if is_vacuous {
            report.violations.push(vacuous_violation(a, &row.figures));
        }
        let mut unreached = marked(a, |kind| matches!(kind, SpecKind::Progress { .. }));
        unreached.retain(|spec| !row.coverage.examined.contains(spec));
        unreached.iter().for_each(|spec| coverage.doubt(*spec, Reason::NoGoodPhase));
        if !unreached.is_empty() && !options.goals_only {
            coverage.doubt_all(a, |kind| *kind == SpecKind::Termination, Reason::Stages);
        }
        if admitted.len() < stages(a).len() {
            coverage.doubt_all(a, SpecKind::is_goal, Reason::NoGoodPhase);
        }
    }
    report.violations.extend(found);
    let has_runs = unsaid.len() < rows.len() || rows.is_empty();
    if has_runs || report.violations.is_empty() && !is_empty() {
        coverage.doubt_all(a, |_| !has_runs, Reason::NoRuns);
        let sizes = rows.chunk_by(|one, next| one.figures.n == next.figures.n);
        report.notes.extend(sizes.flat_map(|rows| notes_without_runs(a, rows)).map(Note::Scope));
    } else if let Some((size, names, why)) = unsaid.into_iter().next() {
        coverage.doubt_all(a, |_| true, Reason::OtherViolation);
        if report.violations.is_empty() {
            let explanation = format!("{why}, with n = {}", size.n);
            report.violations.push(vacuous(names, explanation, size));
        }
    }
    report.violations = smallest_of_each(report.violations);
    report.notes.push(Note::Reduction(symmetry_note(a, facts)));
    report.notes.extend(engine_note(rows.iter(), "").map(Note::Reduction));
    if heardof_core::ir::schedule::is_scheduled(a) {
        report.notes.push(Note::Scope(
            "every sequence of coordinators was tried for the explored phases".into(),
        ));
    }
    report.notes.extend(forged.map(Note::Scope));
    report.notes.extend(adversary_note(a).map(Note::Scope));
    report.notes.extend(cut_off_note(rows).map(Note::Scope));
    if report.figures.iter().any(|f| f.blocked > 0) {
        report.notes.push(Note::Scope(
            "some processes terminate only because finished ones pass on their decision: too few \
             are left to satisfy the predicates"
                .into(),
        ));
    }
    if report.figures.iter().any(|f| f.dead_ends > 0) {
        report.notes.push(Note::Scope(
            "the predicates admit prefixes that no admissible run continues; they do not count \
             against termination"
                .into(),
        ));
    }
    (report, coverage)
}

/// Says that the verdict covers no round after a halt.
fn cut_off_note(rows: &[Outcome]) -> Option<String> {
    let row = rows.iter().find(|row| row.cut_off == CutOff::AfterHalt)?;
    Some(format!(
        "n = {}: after a process has halted, the `#[safety]` predicates end all runs of an initial \
         configuration, so later rounds are NOT CHECKED; exempt halted processes from the predicates",
        row.figures.n
    ))
}

/// Which late messages and restarts were tried.
fn adversary_note(a: &Algorithm) -> Option<String> {
    let extension = Extension::of(a)?;
    let of_halted = if a.halted.is_some() { " from processes that have not halted" } else { "" };
    let late = extension.has_late_messages().then(|| match extension.max_late() {
        Some(count) => format!("at most {}{of_halted}", counted(count.into(), "late message")),
        None => "any number of late messages".into(),
    });

    let limits = extension.limits().iter().map(|spec| format!("`{}`", a.specs[*spec].name));
    let restarts = extension.may_restart().then(|| match Vec::from_iter(limits).join(", ") {
        limits if limits.is_empty() => "any number of restarts".into(),
        limits => format!("the restarts that satisfy {limits}"),
    });
    Some(format!("a run has {}", Vec::from_iter(late.into_iter().chain(restarts)).join(", and ")))
}

/// Which of the `rows` are from decision diagrams. `part` says what these rows cover.
pub(super) fn engine_note<'a>(
    rows: impl Iterator<Item = &'a Outcome>,
    part: &str,
) -> Option<String> {
    let sizes = distinct(rows.filter(|row| row.has_diagrams).map(|row| row.figures.n).collect());
    let sizes = Vec::from_iter(sizes.iter().map(usize::to_string)).join(", ");
    (!sizes.is_empty()).then(|| {
        format!(
            "decision diagrams explored {part}n = {sizes}; they use no symmetry reduction, and count \
             no successors"
        )
    })
}

/// Which symmetry reduction was used, or what prevents it.
fn symmetry_note(a: &Algorithm, facts: &Facts) -> String {
    let (phases, ids) = match &facts.asymmetric {
        Some(Asymmetry::Broken(why)) => return format!("no symmetry reduction: {why}"),
        Some(Asymmetry::StoredIds) if a.parameters.has_roles() => {
            ("explored", ", within each role")
        }
        Some(Asymmetry::StoredIds) => ("explored", ", by renaming the stored process ids"),
        None => ("remaining", ""),
    };
    let except = match (facts.uses_coordinator, facts.has_constant_ids()) {
        (true, true) => " except the coordinators and those that constants name".into(),
        (true, false) => format!(" except the coordinators of the {phases} phases"),
        (false, true) => " except those that constants name".into(),
        (false, false) => String::new(),
    };
    format!("symmetry reduction over all processes{except}{ids}")
}

/// One note for each reason why `rows` of one size have no run. It names the parameters unless it
/// applies to all.
fn notes_without_runs(a: &Algorithm, rows: &[Outcome]) -> Vec<String> {
    let reason = |row: &Outcome| never_admitted(a, row).map(|(_, why)| why);
    let note = |why: String| {
        let mut affected = rows.iter().filter(|row| reason(row).as_ref() == Some(&why));
        let Figures { n, parameters, .. } = &affected.next()?.figures;
        Some(match 1 + affected.count() {
            count if count == rows.len() => format!("n = {n}: {why}"),
            1 => format!("n = {n} and {parameters}: {why} with these parameters"),
            count => format!(
                "n = {n} and {count} of {} values of the parameters, such as {parameters}: {why} \
                 with these parameters",
                rows.len()
            ),
        })
    };
    distinct(rows.iter().filter_map(reason).collect()).into_iter().filter_map(note).collect()
}

/// What no run of some size satisfies, so that nothing is said of them: the names, and why.
fn never_admitted(a: &Algorithm, row: &Outcome) -> Option<(Vec<String>, String)> {
    let names = |kind: SpecKind| {
        a.specs.iter().filter(|s| s.kind == kind).map(|s| s.name.clone()).collect::<Vec<_>>()
    };
    if row.figures.configurations == 0 {
        let names = Some(names(SpecKind::Initial)).filter(|names| !names.is_empty())?;
        let why = format!("no inputs satisfy `{}`, so no run was checked", names.join(", "));
        return Some((names, why));
    }
    let round = a.rounds.get((row.due & !row.admitted).trailing_zeros() as usize)?;
    let names = names(SpecKind::Safety);
    let why = format!(
        "no heard-of sets satisfy `{}` in {}, so no state after that round was checked",
        names.join(", "),
        round.name
    );
    Some((names, why))
}

fn vacuous_violation(a: &Algorithm, size: &Figures) -> Violation {
    let names: Vec<String> = a
        .specs
        .iter()
        .filter(|s| matches!(s.kind, SpecKind::Liveness { .. }))
        .map(|s| s.name.clone())
        .collect();
    let explanation = format!(
        "no reachable state admits a good phase ({}) with n = {}: liveness is vacuous",
        names.join(", "),
        size.n
    );
    vacuous(names, explanation, size)
}

/// The violation of assumptions that nothing of this size satisfies.
pub(super) fn vacuous(unsatisfied: Vec<String>, explanation: String, size: &Figures) -> Violation {
    let property = unsatisfied.join(", ");
    let plain = Violation::new(property, ViolationKind::Vacuous, explanation, no_run(size));
    Violation { unsatisfied, ..plain }
}

/// A violation that no run shows.
fn no_run(size: &Figures) -> Counterexample {
    Counterexample::starting((size.n, size.parameters.clone(), Set::new()), vec![], vec![])
}
