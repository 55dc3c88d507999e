//! Compares the evaluator with the compiled functions of an algorithm. This crate is internal, and
//! has no stable API.
//!
//! Evaluator and prover share the typed program, so the cross-check cannot notice that the reader
//! has given Rust another meaning. [`compare`] calls every function on both sides with the same
//! arguments. For example, it reports that `update` empties a `Vec` only when it is compiled.
//!
//! | module | job |
//! |---|---|
//! | `functions` | lists the functions, and calls them on a machine |
//! | `branches` | lists the code that runs only under a condition |
//! | `scenes` | draws arguments, varies them, and executes rounds |
//! | `solver` | finds arguments that reach a branch |
//! | `twins` | compares one call, and counts the branches that it takes |
//! | `report` | the results |

mod branches;
mod functions;
mod report;
mod scenes;
mod solver;
mod twins;

pub use branches::{Branch, Way};
pub use report::{Error, Mismatch, Obstacle, Report};
pub use twins::{Counterpart, Panics};

use heardof_core::typed::Typed;
use heardof_prove::crosscheck::{Sampler, literals};
use heardof_prove::solver::Choice;
use scenes::{Generator, Numbers};
use std::sync::Arc;
use std::time::Duration;
use twins::Twins;

/// The numbers of processes of successive samples. Small systems are the easiest to read.
const SIZES: [usize; 7] = [1, 2, 3, 2, 3, 4, 5];
/// How many phases a run from the initial state has.
const PHASES: usize = 3;
/// How many literals are also tried as the number of processes.
const MAX_LARGE_SIZES: usize = 6;
/// A branch that ran less often gets variants of a scene that reached it. One run shows little: a
/// solver leaves most values at zero.
const MIN_RUNS: usize = 48;
/// The most variants for one branch.
const MAX_VARIANTS: usize = 120;

/// How much to compare.
#[derive(Clone, Debug)]
pub struct Options {
    /// The number of random scenes. Runs add about half as many.
    pub samples: usize,
    /// When two panics agree.
    pub panics: Panics,
    /// The solver for the branches that sampling misses, and its time on an idle machine.
    pub solver: Option<(Choice, Duration)>,
}

/// Compares the evaluation of `typed` with `compiled`, up to the first difference.
///
/// # Errors
/// If a call has different results, or the compiled code does not answer.
pub fn compare(
    typed: &Arc<Typed>,
    compiled: Counterpart<'_>,
    options: &Options,
) -> Result<Report, Error> {
    let mut comparison = Comparison {
        twins: Twins::new(typed, compiled, options.panics)?,
        typed,
        literals: &literals(typed),
        seed: 0,
    };
    comparison.runs(options.samples.div_ceil(2 * PHASES * typed.rounds.len()))?;
    comparison.samples(options.samples)?;
    comparison.variants()?;
    comparison.large_systems()?;

    let solved = match &options.solver {
        Some((choice, budget)) => comparison.solve(choice, *budget)?,
        None => 0,
    };
    Ok(Report { solved, ..comparison.twins.report() })
}

struct Comparison<'a, 'c> {
    twins: Twins<'a, 'c>,
    typed: &'a Typed,
    literals: &'a [u64],
    seed: u64,
}

impl<'a> Comparison<'a, '_> {
    fn generator(&mut self, n: usize, numbers: Numbers) -> Generator<'a> {
        self.seed += 1;
        Generator::new(&self.typed.source, Sampler::new(0, self.seed, n, self.literals), numbers)
    }

    /// Reachable states, in which the invariants hold and are evaluated to their end.
    fn runs(&mut self, count: usize) -> Result<(), Error> {
        for n in SIZES.into_iter().cycle().take(count) {
            if !self.twins.can_execute(n) {
                continue;
            }
            let mut generator = self.generator(n, Numbers::Small);
            let mut next = generator.first(self.twins.evaluator());
            for _ in 0..PHASES * self.typed.rounds.len() {
                let Some(mut scene) = next else { break };
                let has_successor = scenes::execute(self.twins.evaluator(), &mut scene).is_ok();
                self.twins.compare(&scene, Numbers::Small, None)?;
                next = has_successor.then(|| generator.next(self.twins.evaluator(), &scene));
            }
        }
        Ok(())
    }

    /// Arbitrary states, because an inductive proof also reasons about unreachable ones.
    fn samples(&mut self, count: usize) -> Result<(), Error> {
        let rounds = self.typed.rounds.len();
        // Each end of a word is a small share of the extreme numbers.
        for numbers in [Numbers::Small, Numbers::Usual, Numbers::Extreme, Numbers::Extreme] {
            for k in 0..(count / 4).max(SIZES.len() * rounds) {
                let n = SIZES[k / rounds % SIZES.len()];
                let scene = self.generator(n, numbers).scene(k % rounds);
                self.twins.compare(&scene, numbers, None)?;
            }
        }
        Ok(())
    }

    /// Systems as large as a literal, for conditions such as `ctx.n() > 40`. The solver searches
    /// only small ones.
    fn large_systems(&mut self) -> Result<(), Error> {
        let sizes = self.literals.iter().filter_map(|literal| usize::try_from(*literal).ok());
        let sizes = sizes.filter(|n| (5..heardof_core::MAX_PROCESSES).contains(n));
        for n in sizes.take(MAX_LARGE_SIZES).flat_map(|n| [n, n + 1]) {
            for position in 0..self.typed.rounds.len() {
                if self.twins.missed().is_empty() {
                    return Ok(());
                }
                let scene = self.generator(n, Numbers::Small).scene(position);
                self.twins.compare(&scene, Numbers::Usual, None)?;
            }
        }
        Ok(())
    }

    /// Varies the scenes that have reached rare branches, which also finds the branches in those.
    fn variants(&mut self) -> Result<(), Error> {
        while let Some(mut found) = self.twins.next_discovery() {
            for _ in 0..MAX_VARIANTS {
                let runs = self.twins.runs(found.branch);
                if runs >= MIN_RUNS || found.scene.n() > scenes::MAX_ACTORS {
                    break;
                }
                let scene = self.generator(found.scene.n(), Numbers::Usual).varied(&found.scene);
                self.twins.compare(&scene, Numbers::Usual, Some(found.function))?;

                // Changes accumulate, so every value that the condition leaves free is soon random.
                if self.twins.runs(found.branch) > runs {
                    found.scene = scene;
                }
            }
        }
        Ok(())
    }

    /// Returns how many more branches have run.
    fn solve(&mut self, choice: &Choice, budget: Duration) -> Result<usize, Error> {
        let missed = self.twins.missed();
        if missed.is_empty() {
            return Ok(0);
        }

        let mut search = solver::Search::new(self.twins.branches(), &missed, choice, budget);
        for question in search.questions() {
            if self.twins.runs(question.branch) > 0 {
                continue;
            }
            let evaluator = self.twins.evaluator();
            let Some(witness) = search.ask(&question, evaluator).map_err(Error::Solver)? else {
                continue;
            };

            let mut generator = self.generator(witness.inputs.len(), Numbers::Small);
            let scene = generator.witnessed(self.twins.evaluator(), witness);
            self.twins.compare(&scene, Numbers::Small, None)?;
            self.variants()?;
        }
        Ok(missed.len() - self.twins.missed().len())
    }
}
