//! Compares the checker's decision diagrams with its rows, which get no reduction.
//!
//! Each layer must have the same states. Every function must get the same result, and every
//! counterexample and witness the same number of rounds.

use crate::features::Case;
use crate::panics::guarded;
use crate::reading::read;
use crate::{reduced, renamed};
use heardof_check::run::engines::{assess_on_diagrams, compare_layers, without_claims_for_rows};
use heardof_check::{Assessment, Monitor, Options, Report, Status, assess};
use heardof_core::Interpreted;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::{extended, has_late_messages, with_late_messages};

const MAX_PROCESSES: usize = 4;
/// The verdicts of a size with more successors are not compared.
const MAX_SUCCESSORS: u64 = 5_000;
/// Nor are those of a size with more states, or the layers of an initial configuration with more.
const MAX_STATES: u64 = 600;
/// The initial configurations of one size whose layers are compared.
const MAX_CONFIGURATIONS: usize = 2;

/// What was compared.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Compared {
    /// Layers with equal states.
    pub layers: usize,
    /// Checks in which diagrams have given the verdicts.
    pub sizes: usize,
    /// Their counterexamples and witnesses of at least one round.
    pub runs: usize,
}

/// The algorithm of a seed: with late messages, restarts or roles; with stored ids; or with claims
/// that aim at the caches.
pub fn source(seed: u64) -> String {
    match seed % 4 {
        0 => reduced::source(seed / 4),
        1 => renamed::source(seed),
        _ => Case::new(seed).sources()[0].1.clone(),
    }
}

/// [`compare`] for a source. Nothing is compared if it is refused.
///
/// # Errors
/// As `compare`.
pub fn compare_source(source: &str) -> Result<Compared, String> {
    read(source).map_or(Ok(Compared::default()), |algorithm| compare(&algorithm))
}

/// Compares the layers for n = 1..4, as far as the states are few, and the verdicts for the largest
/// such n up to 3.
///
/// # Errors
/// The first difference, or a panic of the checker.
pub fn compare(algorithm: &Algorithm) -> Result<Compared, String> {
    let mut compared = Compared::default();
    let Some(unbounded) = machine(algorithm) else { return Ok(compared) };

    let mut sizes = vec![];
    for n in 1..=MAX_PROCESSES {
        let few = Options { limit_states: MAX_STATES, ..options(n) };
        let layers = guarded(|| compare_layers(&unbounded, &few, n, MAX_CONFIGURATIONS))?;
        let layers = layers.map_err(|difference| format!("n = {n}: {difference:?}"))?;
        compared.layers += layers;

        // Smaller sizes may lack parameters, but larger ones only have more states.
        match layers {
            0 if !sizes.is_empty() => break,
            0 => {}
            _ => sizes.push(n),
        }
    }

    // A bound counts a late message that nobody reads only without reduction, so its layers differ.
    let is_late = has_late_messages(algorithm) && sizes.contains(&2);
    let bounded = is_late.then(|| machine(&with_late_messages(algorithm, 1))).flatten();
    for (machine, sizes) in bounded.iter().map(|it| (it, &[2][..])).chain([(&unbounded, &*sizes)]) {
        for n in sizes.iter().rev().filter(|n| **n < MAX_PROCESSES) {
            let runs = compare_verdicts(machine, &options(*n));
            if let Some(runs) = runs.map_err(|why| format!("n = {n}: {why}"))? {
                compared.sizes += 1;
                compared.runs += runs;
                break;
            }
        }
    }
    Ok(compared)
}

fn options(n: usize) -> Options {
    Options {
        n: Some(n..=n),
        phases: Some(if n < 3 { 3 } else { 2 }),
        liveness: false,
        limit_asked: Some(MAX_SUCCESSORS),
        ..Options::default()
    }
}

/// The algorithm with the choices of the adversary, and without the claims that need rows.
fn machine(algorithm: &Algorithm) -> Option<Interpreted> {
    let whole = Interpreted::new(extended(algorithm).ok()?.unwrap_or_else(|| algorithm.clone()));
    Some(Interpreted::new(without_claims_for_rows(&whole)))
}

/// Returns the number of runs; `None` if a check is too large, or has used no diagram.
fn compare_verdicts(machine: &Interpreted, options: &Options) -> Result<Option<usize>, String> {
    let is_large = |it: &Assessment<Report>| {
        let states = it.report.figures.iter().map(|row| row.states);
        it.incomplete.is_some() || states.sum::<u64>() > MAX_STATES
    };
    let found = guarded(|| assess_on_diagrams(machine, options))?;
    if found.as_ref().is_ok_and(is_large) {
        return Ok(None);
    }

    let plain = Options { reduce: false, ..options.clone() };
    let (found, expected) = match (found, guarded(|| assess(machine, &plain, Monitor::default()))?)
    {
        (_, Ok(expected)) if expected.incomplete.is_some() => return Ok(None),
        (Ok(found), Ok(expected)) => (found, expected),
        // Which function panics first depends on the order of the states.
        (Err(_), Err(_)) => return Ok(None),
        (Err(error), _) | (_, Err(error)) => return Err(format!("only one check fails: {error}")),
    };

    // The successors that rows generate before a step is stuck depend on their order.
    let [first_panic, expected_panic] = [&found, &expected].map(|it| {
        let panics = it.report.violations.iter().filter(|violation| violation.property == "stuck");
        panics.map(|violation| violation.run.rounds.len()).min()
    });
    if first_panic != expected_panic {
        return Err(format!(
            "a step is stuck after {first_panic:?} rounds, not {expected_panic:?}"
        ));
    }

    let [results, expected] = [&found, &expected].map(results);
    let mut pairs = results.iter().zip(&expected).filter(|_| first_panic.is_none());
    if let Some((found, expected)) = pairs.find(|(found, expected)| found != expected) {
        return Err(format!("{found:?}, and with rows {expected:?}"));
    }

    let has_diagrams = found.report.notes.iter().any(|note| note.starts_with("decision diagrams"));
    Ok(has_diagrams.then(|| results.iter().filter(|(.., rounds)| *rounds > Some(0)).count()))
}

/// Each function with its result, and the rounds of its counterexample or witness.
pub(crate) fn results(assessment: &Assessment<Report>) -> Vec<(&str, Status, Option<usize>)> {
    let violations = &assessment.report.violations;
    Vec::from_iter(assessment.requirements.iter().map(|it| {
        let own = violations.iter().filter(|violation| violation.property == it.name);
        let runs = own.map(|violation| &violation.run).chain(&it.witness);
        (it.name.as_str(), it.status, runs.map(|run| run.rounds.len()).min())
    }))
}
