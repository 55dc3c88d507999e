//! The cross-check: the formulas of a proof, compared with the algorithm itself on small systems.
//!
//! A proof is about formulas. If one axiom or one translation is wrong, a wrong algorithm can be
//! proved, and a certificate does not show it. [`cross_check`] therefore executes the algorithm on
//! systems of one to five processes, from initial and from arbitrary states, and evaluates the
//! terms that the conditions contain in each of these executions:
//!
//! | formula | must |
//! |---|---|
//! | `init`, a round | allow the step that the evaluator takes, for some values of the auxiliary symbols that satisfy their axioms |
//! | an axiom or another fact | hold, for some values of the auxiliary symbols |
//! | a function of the specification, "no process blocks" | have the truth value that the evaluator computes |
//! | the validity of signatures in a state or in forged messages | have the truth value that the checker's adversary assigns |
//! | the definedness obligations of a function | fail wherever the evaluator is stuck |
//!
//! It needs no solver, and its result depends only on the algorithm and the [`Options`], unless the
//! timeout ends it early. It is a test: it cannot find a mistake that shows only in larger systems
//! or in states that it does not draw.
//!
//! | module | job |
//! |---|---|
//! | `plan` | lists the formulas to compare |
//! | `sample`, `run` | draw values and execute the algorithm |
//! | `window`, `parts`, `codes` | give symbols their values in an execution |
//! | `evaluate`, `interval`, `witness` | evaluate formulas, and search for values of auxiliary symbols |
//! | `compare` | compares one formula at one place of an execution |
//! | `report` | the results |

mod codes;
mod compare;
mod evaluate;
mod interval;
mod parts;
mod plan;
mod report;
mod run;
mod sample;
mod window;
mod witness;

pub use report::{Disagreement, Mismatch, Obstacle, Report, Tally};
pub(crate) use run::{magnitude, scalars};
// For the comparison with compiled code.
pub use {
    plan::{literals, nesting},
    sample::Sampler,
};

use crate::clock::Stopwatch;
use crate::lower::Lowering;
use compare::{Comparer, Outcome};
use evaluate::Evaluator;
use heardof_core::Machine;
use plan::Plan;
use run::Run;
use std::time::Duration;
use window::Universe;

/// The numbers of processes of successive executions. Small systems come first: they are cheap and
/// easy to read in a report.
const SIZES: [usize; 12] = [1, 2, 3, 2, 3, 4, 1, 3, 2, 3, 4, 5];

/// A shorter timeout is meant for the solver.
const MIN_TIMEOUT: Duration = Duration::from_secs(1);

/// How much to compare.
#[derive(Clone, Debug)]
pub struct Options {
    runs: usize,
    work: u64,
    seed: u64,
    timeout: Duration,
    exact: bool,
}

impl Default for Options {
    /// The budget of `heardof prove`.
    fn default() -> Options {
        Options { runs: 120, work: 3_000_000, seed: 0, timeout: Duration::MAX, exact: false }
    }
}

impl Options {
    /// At most this many executions. The limit on evaluated terms changes in proportion.
    #[must_use]
    pub fn runs(self, runs: usize) -> Options {
        let default = Options::default();
        Options {
            runs,
            work: (default.work / default.runs as u64).saturating_mul(runs as u64),
            ..self
        }
    }
    /// Other executions.
    #[must_use]
    pub fn seed(self, seed: u64) -> Options {
        Options { seed, ..self }
    }
    /// Stops after this time, but not within the first second, with the comparisons made so far.
    #[must_use]
    pub fn timeout(self, timeout: Duration) -> Options {
        Options { timeout: timeout.max(MIN_TIMEOUT), ..self }
    }
    /// Also demands that the formulas of `init` and of a round reject steps that the evaluator
    /// cannot take. A proof does not depend on that; it tests that counterexamples are real.
    #[must_use]
    pub fn exact(self) -> Options {
        Options { exact: true, ..self }
    }
}

/// Compares the formulas of `lowering` with `machine`, which must execute the algorithm that was
/// lowered.
///
/// # Errors
/// The first disagreement. It is a defect of Heardof, and no verdict on these conditions can be
/// trusted.
pub fn cross_check(
    lowering: &Lowering,
    machine: &dyn Machine,
    options: &Options,
) -> Result<Report, Box<Disagreement>> {
    let clock = Stopwatch::start();
    let plan = Plan::new(lowering, machine);
    let mut evaluator = Evaluator::new(&plan);
    let mut report = Report::new(&plan);
    for (number, n) in SIZES.into_iter().cycle().take(options.runs).enumerate() {
        if plan.items.is_empty() || evaluator.work() >= options.work {
            break;
        }
        let mut sampler =
            Sampler::new(options.seed, number as u64, n.min(plan.max_processes), &plan.literals);
        let run = Run::draw(&plan, machine, &mut sampler);
        report.add_run(&run);
        let universe = Universe::of(&run, plan.has_collections);
        let mut comparer =
            Comparer::new(&run, &universe, &mut evaluator, options.exact.then_some(&mut sampler));
        for offset in 0..=run.states.len() {
            for (item, tally) in plan.items.iter().zip(&mut report.formulas) {
                if clock.elapsed() >= options.timeout {
                    report.timed_out = true;
                    return Ok(report);
                }
                for outcome in comparer.compare(item, offset)? {
                    match outcome {
                        Outcome::Agreed(true) => tally.held += 1,
                        Outcome::Agreed(false) => tally.failed += 1,
                        Outcome::Skipped(obstacle) => tally.skip(obstacle),
                    }
                }
            }
        }
    }
    Ok(report)
}
