//! Compares the checker with and without reductions, on algorithms that store phases.
//!
//! The reduced check runs on decision diagrams, which store phases by rank where the analysis allows
//! it. Every function must get the same result, every counterexample and witness the same number of
//! rounds, and each of these runs must replay.
//!
//! Example: `compare(&source(7))` checks the algorithm of seed 7 for one to three processes.

mod source;

pub use source::source;

use crate::diagrams::results;
use crate::panics::guarded;
use crate::reading::read_without_problems;
use heardof_check::run::engines::assess_on_diagrams;
use heardof_check::{Assessment, Monitor, Options, Report, assess};
use heardof_core::Interpreted;

/// For each number of processes, the phases. Fewer are compared if the rows exceed their budget.
const SIZES: [(usize, &[usize]); 3] = [(1, &[12, 6]), (2, &[7, 4]), (3, &[4])];

/// The budget of one check without reductions.
const MAX_SUCCESSORS: u64 = 4_000;

/// What was compared for one algorithm.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Compared {
    /// The numbers of processes with equal results.
    pub sizes: usize,
    /// Whether ranks saved states.
    pub is_reduced: bool,
    /// Whether the reduced check found no new state before the last phase.
    pub is_closed: bool,
    /// Counterexamples and witnesses of at least two rounds, found with ranks and replayed.
    pub runs: usize,
}

/// Checks `source` in both ways.
///
/// # Errors
/// The first difference, a panic or an error of the checker, or why the source is refused.
pub fn compare(source: &str) -> Result<Compared, String> {
    let machine = Interpreted::new(read_without_problems(source)?);
    let mut compared = Compared::default();

    for (n, depths) in SIZES {
        for (attempt, phases) in depths.iter().enumerate() {
            let is_compared = compare_size(&machine, n, *phases, &mut compared)
                .map_err(|difference| format!("n = {n}, {phases} phases: {difference}"))?;
            match is_compared {
                true if attempt == 0 => break,
                false if attempt + 1 < depths.len() => {}
                // More processes would exceed the budget.
                _ => return Ok(compared),
            }
        }
    }
    Ok(compared)
}

/// False if the check without reductions is too large.
fn compare_size(
    machine: &Interpreted,
    n: usize,
    phases: usize,
    compared: &mut Compared,
) -> Result<bool, String> {
    let options = Options { n: Some(n..=n), phases: Some(phases), ..Options::default() };
    let plain = Options { reduce: false, limit_asked: Some(MAX_SUCCESSORS), ..options.clone() };
    let plain = guarded(|| assess(machine, &plain, Monitor::default()))?;
    let plain = plain.map_err(|error| error.to_string())?;
    if plain.incomplete.is_some() {
        return Ok(false);
    }

    let ranked = guarded(|| assess_on_diagrams(machine, &options))?;
    let ranked = ranked.map_err(|error| error.to_string())?;
    let [found, expected] = [&ranked, &plain].map(results);
    if found != expected {
        return Err(format!("{found:?}, and without reductions {expected:?}"));
    }

    let counterexamples = ranked.report.violations.iter().map(|violation| &violation.run);
    let witnesses = ranked.requirements.iter().flat_map(|it| &it.witness);
    let runs = Vec::from_iter(counterexamples.chain(witnesses));
    for run in &runs {
        run.replay(machine).map_err(|error| format!("a run does not replay: {error}"))?;
    }

    // Diagrams have no other reduction, and only rows count successors.
    let figures = |it: &Assessment<Report>| it.report.figures[0].clone();
    let [ranked, plain] = [&ranked, &plain].map(figures);
    compared.sizes += 1;
    if ranked.successors == 0 && ranked.states < plain.states {
        compared.is_reduced = true;
        compared.is_closed |= n > 1 && ranked.depth < plain.depth;
        compared.runs += runs.iter().filter(|run| run.rounds.len() >= 2).count();
    }
    Ok(true)
}
