//! Compares the checker with and without its reductions: symmetry, and results that are shared
//! between states.
//!
//! Both must violate the same claims, by shortest counterexamples of the same length. If the state
//! holds a process id, only the renaming of ids merges states. Without it, the numbers of states,
//! successors and assignments must be equal too.

use crate::dice::Dice;
use crate::generate::with_patterns;
use crate::ordinary;
use crate::panics::guarded;
use crate::reading::read;
use crate::synthesize::{Profile, synthesize};
use heardof_check::run::assess_without_renamed_ids;
use heardof_check::{CheckError, Monitor, Options, Report, ViolationKind, check};
use heardof_core::{Machine, Program, Sort};
use std::collections::BTreeMap;

const MAX_PROCESSES: usize = 3;
/// A size with more successors is not compared.
const MAX_SUCCESSORS: u64 = 10_000;

/// What was compared.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Compared {
    /// Numbers of processes.
    pub sizes: usize,
    /// Of them, those whose numbers of states were compared.
    pub counted: usize,
    /// Counterexamples of at least one round.
    pub runs: usize,
}

/// The algorithm of a seed: one with claims that aim at the caches, one in ordinary Rust, or one
/// from the table of operations.
pub fn source(seed: u64) -> String {
    match seed % 4 {
        2 => ordinary::source(seed),
        3 => synthesize(seed, Profile::Checkable).0.to_string(),
        _ => with_patterns(&mut Dice::new(seed)),
    }
}

/// Compares the results for n = 1..3, as far as they are within the limits. Nothing is compared if
/// the source is refused.
///
/// # Errors
/// The first difference, or a panic of the checker.
pub fn compare(source: &str) -> Result<Compared, String> {
    let mut compared = Compared::default();
    let Some(program) = read(source).ok().and_then(|algorithm| Program::new(&algorithm).ok())
    else {
        return Ok(compared);
    };
    let stores_ids = program.algorithm().state.any(&|sort| *sort == Sort::Pid);
    for n in 1..=MAX_PROCESSES {
        let limits = Options {
            limit_asked: Some(MAX_SUCCESSORS),
            limit_states: MAX_SUCCESSORS,
            threads: 1,
            ..Options::default()
        };
        let options =
            |reduce| Options { n: Some(n..=n), phases: Some(2), reduce, ..limits.clone() };
        let [reduced, plain] =
            [true, false].map(|reduce| guarded(|| check(&program, &options(reduce), &|_| {})));
        let (reduced, plain) = match (reduced?, plain?) {
            (reduced, plain) if is_one_failure(&reduced, &plain) => break,
            (Err(CheckError::TooLarge { .. }), _) | (_, Err(CheckError::TooLarge { .. })) => break,
            (Ok(report), _) | (_, Ok(report)) if report.figures.is_empty() => break,
            (Ok(reduced), Ok(plain))
                if reduced
                    .notes
                    .iter()
                    .chain(&plain.notes)
                    .any(|note| note.starts_with("left out")) =>
            {
                break;
            }
            (Ok(reduced), Ok(plain)) => (reduced, plain),
            // Which function panics first depends on the order of the states.
            (Err(_), Err(_)) => break,
            (Err(error), Ok(_)) | (Ok(_), Err(error)) => {
                return Err(format!("n = {n}: only one of the checks fails: {error}"));
            }
        };
        for violation in &reduced.violations {
            violation.run.replay(&program).map_err(|error| {
                format!("n = {n}: `{}` does not replay: {error}", violation.property)
            })?;
        }
        // The successors that were generated before a step got stuck depend on their order.
        let is_stuck = |report: &Report| {
            report.violations.iter().any(|violation| violation.kind == ViolationKind::Stuck)
        };
        if is_stuck(&reduced) && is_stuck(&plain) {
            break;
        }
        let (found, expected) = (lengths(&reduced), lengths(&plain));
        if found != expected {
            return Err(format!(
                "n = {n}: counterexamples {found:?}, and without reduction {expected:?}"
            ));
        }
        if stores_ids {
            let check = || assess_without_renamed_ids(&program, &options(true), Monitor::default());
            let unrenamed = guarded(check)?.map_err(|error| format!("n = {n}: {error}"))?;
            let [found, expected] = [&unrenamed.report, &plain].map(counts);
            if found != expected {
                return Err(format!(
                    "n = {n}: figures {found:?}, and without reduction {expected:?}"
                ));
            }
        }
        compared.sizes += 1;
        compared.counted += usize::from(stores_ids);
        compared.runs += found.values().filter(|rounds| **rounds > Some(0)).count();
    }
    Ok(compared)
}

/// Whether one check ends because a function has no result, and the other has a run to such a call.
pub(crate) fn is_one_failure(
    a: &Result<Report, CheckError>,
    b: &Result<Report, CheckError>,
) -> bool {
    match (a, b) {
        (Err(CheckError::Stuck { .. }), Ok(report))
        | (Ok(report), Err(CheckError::Stuck { .. })) => {
            report.violations.iter().any(|violation| violation.kind == ViolationKind::Stuck)
        }
        _ => false,
    }
}

/// The violated claims, with the rounds of the counterexample where breadth-first search makes it a
/// shortest one.
fn lengths(report: &Report) -> BTreeMap<(&str, &str), Option<usize>> {
    let rounds = |v: &heardof_check::Violation| {
        ["property", "invariant", "lemma"].contains(&v.kind.word()).then_some(v.run.rounds.len())
    };
    report
        .violations
        .iter()
        .map(|violation| ((violation.property.as_str(), violation.kind.word()), rounds(violation)))
        .collect()
}

/// States, successors and assignments of each row.
fn counts(report: &Report) -> Vec<(u64, u128, u128)> {
    report.figures.iter().map(|row| (row.states, row.successors, row.assignments)).collect()
}
