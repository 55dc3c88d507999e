//! One report of the outcomes of all explorations.

use super::{Figures, Outcome, Report, Size, Violation};
use crate::counterexample::Counterexample;
use crate::fault::drawn_from;
use crate::text::Facts;
use heardof_core::Set;
use heardof_core::ir::{Algorithm, SpecKind};

/// The report.
pub(super) fn assemble(a: &Algorithm, facts: &Facts, sizes: &[Size], outcomes: Vec<Outcome>) -> Report {
    let mut report = Report::default();
    // The systems of one row are consecutive and differ in which processes are Byzantine.
    let (mut next, mut unsaid) = (0, vec![]);
    while let Some(size) = sizes.get(next) {
        let start = next;
        let alike = |other: &Size| other.n == size.n && other.parameters == size.parameters;
        next += sizes[start..].iter().take_while(|other| alike(other)).count();
        let of_size: Vec<&Outcome> = outcomes.iter().filter(|o| (start..next).contains(&o.size)).collect();
        let sum = |f: &dyn Fn(&Figures) -> u64| of_size.iter().map(|o| f(&o.figures)).sum::<u64>();
        let looked = of_size.iter().any(|o| o.figures.good_phases.is_some());
        report.figures.push(Figures {
            n: size.n,
            parameters: size.parameters.clone(),
            configurations: of_size.len() as u64,
            states: sum(&|f| f.states),
            successors: of_size.iter().fold(0, |sum, o| o.figures.successors.saturating_add(sum)),
            generated: sum(&|f| f.generated),
            assignments: of_size.iter().fold(0, |sum, o| o.figures.assignments.saturating_add(sum)),
            depth: of_size.iter().map(|o| o.figures.depth).max().unwrap_or(0),
            rounds: facts.uses_round.then_some(size.phases * a.rounds.len()),
            good_phases: of_size.iter().filter_map(|o| o.figures.good_phases).max(),
            blocked: sum(&|f| f.blocked),
            dead_ends: sum(&|f| f.dead_ends),
        });
        let vacuous = looked && of_size.iter().all(|o| o.good_phases_seen == 0);
        if vacuous {
            report.violations.push(vacuous_violation(a, size));
        }
        unsaid.extend(never_admitted(a, &of_size).map(|(names, why)| (size, names, why)));
    }
    for outcome in outcomes {
        report.violations.extend(outcome.violations);
    }
    if unsaid.len() < report.figures.len() {
        report.notes.extend(unsaid.iter().map(|(size, _, why)| format!("n = {}: {why}", size.n)));
    } else if let (true, Some((size, names, why))) = (report.violations.is_empty(), unsaid.into_iter().next()) {
        let explanation = format!("{why}, with n = {}", size.n);
        report.violations.push(Violation { property: names, kind: "vacuous", explanation, run: no_run(size) });
    }
    report.violations = smallest_of_each(report.violations);
    report.notes.push(match &facts.asymmetric {
        Some(why) => format!("no symmetry reduction: {why}"),
        None if facts.uses_coordinator => "symmetry reduction over all processes except the coordinators of the remaining phases".into(),
        None => "symmetry reduction over all processes".into(),
    });
    report.notes.extend(sizes.iter().rev().find_map(|size| drawn_from(a, &size.fault)));
    if report.figures.iter().any(|f| f.blocked > 0) {
        report.notes.push(
            "some processes terminate only because finished ones pass on their decision: too few are left to satisfy the predicates".into(),
        );
    }
    if report.figures.iter().any(|f| f.dead_ends > 0) {
        report.notes.push("the predicates admit prefixes that no admissible run continues; they do not count against termination".into());
    }
    report
}

/// The smallest violation of each property, the smallest first.
pub(super) fn smallest_of_each(mut violations: Vec<Violation>) -> Vec<Violation> {
    let size = |v: &Violation| (v.run.n, v.run.rounds.len(), v.run.byzantine.len(), v.run.altered(), v.run.dropped());
    violations.sort_by(|x, y| x.property.cmp(&y.property).then(x.kind.cmp(y.kind)).then(size(x).cmp(&size(y))));
    violations.dedup_by(|later, earlier| later.property == earlier.property && later.kind == earlier.kind);
    violations.sort_by_key(size);
    violations
}

/// What no run of some size satisfies, so that nothing is said of them: the names, and why.
fn never_admitted(a: &Algorithm, outcomes: &[&Outcome]) -> Option<(String, String)> {
    let names = |kind: SpecKind| a.specs.iter().filter(|s| s.kind == kind).map(|s| s.name.clone()).collect::<Vec<_>>().join(", ");
    if outcomes.is_empty() {
        let names = Some(names(SpecKind::Initial)).filter(|names| !names.is_empty())?;
        return Some((names.clone(), format!("no inputs satisfy `{names}`, so no run was checked")));
    }
    let (due, admitted) = outcomes.iter().fold((0, 0), |(due, admitted), o| (due | o.due, admitted | o.admitted));
    let round = a.rounds.get((due & !admitted).trailing_zeros() as usize)?;
    let names = names(SpecKind::Safety);
    Some((names.clone(), format!("no heard-of sets satisfy `{names}` in {}, so no state after that round was checked", round.name)))
}

fn vacuous_violation(a: &Algorithm, size: &Size) -> Violation {
    let names: Vec<String> = a.specs.iter().filter(|s| matches!(s.kind, SpecKind::Liveness { .. })).map(|s| s.name.clone()).collect();
    let explanation = format!("no reachable state admits a good phase ({}) with n = {}: liveness is vacuous", names.join(", "), size.n);
    Violation { property: names.join(", "), kind: "vacuous", explanation, run: no_run(size) }
}

/// A violation that no run shows.
fn no_run(size: &Size) -> Counterexample {
    Counterexample {
        n: size.n,
        parameters: size.parameters.clone(),
        inputs: vec![],
        initially: vec![],
        before: vec![],
        rounds: vec![],
        byzantine: Set::new(),
        stuck: None,
    }
}
