//! Compares the checker with itself on algorithms that store process ids: with all reductions, with
//! all but the renaming of these ids, and with none.
//!
//! Each marked function must get the same result, and shortest counterexamples and witnesses must
//! have the same length. Every run must replay. Where ids are renamed, `steps` also tests that
//! `update` commutes with renaming.
//!
//! Example: `compare(&source(7))` checks the algorithm of seed 7 for two to four processes.

mod parts;
mod source;
mod steps;

pub use source::source;

use crate::panics::guarded;
use crate::reading::read;
use heardof_check::run::assess_without_renamed_ids;
use heardof_check::{
    Assessment, CheckError, Monitor, Options, Report, Status, ViolationKind, assess,
};
use heardof_core::Program;
use std::collections::BTreeMap;

/// The numbers of processes. Each is tried only if the one before had at most so many successors.
const SIZES: [(usize, u64); 3] = [(2, 0), (3, 400), (4, 60)];

/// A size is not compared if it has more successors without reductions.
const MAX_SUCCESSORS: u64 = 4_000;

/// What was compared for one algorithm.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Compared {
    /// The largest number of processes; 0 if none was within the limits.
    pub n: usize,
    /// Whether renaming saved states.
    pub is_reduced: bool,
    /// Whether the analysis found that no process may be renamed.
    pub is_asymmetric: bool,
    /// Whether a property or an invariant is violated.
    pub violates_safety: bool,
    /// Whether termination or a stage of progress is violated.
    pub violates_liveness: bool,
    /// Counterexamples and witnesses of at least one round, found with renaming and replayed.
    pub runs: usize,
}

type Checked = Assessment<Report>;

/// Checks `source` in all three ways.
///
/// # Errors
/// The first difference, a panic or an error of the checker, or why the source is refused.
pub fn compare(source: &str) -> Result<Compared, String> {
    let program = Program::new(&read(source)?).map_err(|error| error.to_string())?;
    let mut compared = Compared::default();
    let mut successors = Some(0);
    for (n, most_before) in SIZES {
        if successors.is_none_or(|successors| successors > most_before) {
            break;
        }
        successors = compare_size(&program, n, &mut compared)
            .map_err(|difference| format!("n = {n}: {difference}"))?;
    }

    if compared.n > 0 && !compared.is_asymmetric {
        // An exchange and a rotation generate all renamings. The constant names p1.
        let renamings: &[_] =
            if source.contains(parts::SPECIAL) { &[[2, 1, 0]] } else { &[[1, 0, 2], [1, 2, 0]] };
        steps::commute_with(&program, renamings)?;
    }
    Ok(compared)
}

/// The successors without reductions; `None` if they are too many, and nothing is compared.
fn compare_size(
    program: &Program,
    n: usize,
    compared: &mut Compared,
) -> Result<Option<u64>, String> {
    let reduced = Options { n: Some(n..=n), phases: Some(2), ..Options::default() };
    let plain = Options { reduce: false, limit_asked: Some(MAX_SUCCESSORS), ..reduced.clone() };
    let plain = checked(program, || assess(program, &plain, Monitor::default()))?;
    if plain.incomplete.is_some() {
        return Ok(None);
    }

    let unrenamed =
        checked(program, || assess_without_renamed_ids(program, &reduced, Monitor::default()))?;
    let renamed = checked(program, || assess(program, &reduced, Monitor::default()))?;
    for (name, other) in [("all reductions", &renamed), ("all but renaming", &unrenamed)] {
        let [found, expected] = [other, &plain].map(verdicts);
        if found != expected {
            return Err(format!("with {name} {found:?}, and with none {expected:?}"));
        }
    }

    // Other reductions merge no states, and renaming adds none.
    let [fewest, states, all] = [&renamed, &unrenamed, &plain].map(states);
    if !is_stuck(&plain) && (fewest > states || states != all) {
        return Err(format!(
            "{fewest} states, {states} without renaming, {all} without reductions"
        ));
    }

    let violates = |kinds: &[&str]| {
        renamed.report.violations.iter().any(|violation| kinds.contains(&violation.kind.word()))
    };
    compared.n = n;
    compared.is_reduced |= fewest < states;
    compared.is_asymmetric =
        renamed.report.notes.iter().any(|note| note.starts_with("no symmetry"));
    compared.violates_safety |= violates(&["property", "invariant"]);
    compared.violates_liveness |= violates(&["liveness"]);
    if fewest < states {
        compared.runs += runs(&renamed).filter(|(_, run)| !run.rounds.is_empty()).count();
    }
    Ok(Some(plain.report.figures.iter().map(|row| row.generated).sum()))
}

/// The result of `check`, whose runs replay.
fn checked(
    program: &Program,
    check: impl FnOnce() -> Result<Checked, CheckError>,
) -> Result<Checked, String> {
    let checked = guarded(check)?.map_err(|error| error.to_string())?;
    for (name, run) in runs(&checked) {
        run.replay(program).map_err(|error| format!("`{name}` does not replay: {error}"))?;
    }
    Ok(checked)
}

/// The counterexamples and witnesses, with the names of their functions.
fn runs(checked: &Checked) -> impl Iterator<Item = (&str, &heardof_check::Counterexample)> {
    let violations = checked.report.violations.iter();
    let witnesses = checked.requirements.iter();
    violations
        .map(|violation| (violation.property.as_str(), &violation.run))
        .chain(witnesses.filter_map(|found| Some((found.name.as_str(), found.witness.as_ref()?))))
}

/// The result of each function, with the rounds of its run if that is a shortest one.
fn verdicts(checked: &Checked) -> BTreeMap<&str, (Status, Option<usize>)> {
    // The states after a stuck step depend on the order of the search.
    if is_stuck(checked) {
        return BTreeMap::from([("stuck", (Status::Violated, None))]);
    }

    let is_shortest = |name: &str| {
        let mut violations = checked.report.violations.iter();
        !violations.any(|violation| {
            violation.property == name && violation.kind == ViolationKind::Liveness
        })
    };
    let rounds = |name: &str| {
        let own = runs(checked).filter(|(other, _)| *other == name && is_shortest(name));
        own.map(|(_, run)| run.rounds.len()).min()
    };
    let results = checked.requirements.iter();
    results.map(|result| (result.name.as_str(), (result.status, rounds(&result.name)))).collect()
}

fn is_stuck(checked: &Checked) -> bool {
    checked.report.violations.iter().any(|violation| violation.property == "stuck")
}

fn states(checked: &Checked) -> u64 {
    checked.report.figures.iter().map(|row| row.states).sum()
}
