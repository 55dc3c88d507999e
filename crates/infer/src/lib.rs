//! Infers the invariants that the specification of an algorithm lacks: what `heardof prove` does
//! without written ones, or with `--infer`. This crate is internal, and has no stable API.
//!
//! | module | step |
//! |---|---|
//! | `term`, `atoms`, `probes`, `system` | conditions on two or three processes and a key, from the types and the text of the algorithm |
//! | `finite` | the algorithm with few processes, for a SAT solver |
//! | `histories`, `runs` | its sent messages, and its long random runs |
//! | `scale`, `survey` | small constants for a design, and what its runs say of possible atoms |
//! | `rows`, `search`, `conjecture` | short clauses over the atoms that are inductive there and imply the requirements |
//! | `naming`, `rust` | the clauses as Rust, and that as IR |
//! | `attempt`, `lemmas`, `refine` | their proof for every n, with lemmas or other clauses where the prover fails |
//! | `pass`, `passes` | all this with more atoms, for the requirements that still lack invariants |
//! | `stages` | progress predicates, for a termination that has none |
//! | [`source`] | the functions added to an algorithm, or to its file |
//!
//! No verdict rests on these steps. Their result is Rust, which is then proved like written
//! invariants.
//!
//! Example: for One-Third Rule, [`find`] returns that two thirds hold every decided value, and that
//! estimates are inputs, among others.

mod atoms;
mod attempt;
mod budget;
mod conjecture;
mod finite;
mod histories;
mod influence;
mod lemmas;
mod naming;
mod pass;
mod passes;
mod probes;
mod refine;
mod rows;
mod runs;
mod rust;
mod scale;
mod search;
pub mod source;
mod stages;
mod survey;
mod system;
mod term;
mod written;

pub use naming::Function;

use heardof_core::ir::Algorithm;
use heardof_prove::solver::{Choice, SolverError};
use heardof_prove::ways::Ways;
use std::time::Duration;

/// How to infer.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Which solver.
    pub solver: Choice,
    /// The solver's seed.
    pub seed: u32,
    /// How many conditions are proved at a time.
    pub threads: usize,
    /// The most that the proof of one condition may take.
    pub condition: Duration,
    /// The work after which nothing new is tried, as the time that an idle machine needs for it.
    pub budget: Duration,
}

/// The size of a search.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Left {
    /// The clauses that were tried. Each holds in all states of the random runs.
    pub drawn: usize,
    /// The rows of the states that random runs have reached.
    pub states: u64,
    /// The functions that were inferred.
    pub inductive: usize,
    /// The largest n of finite counterexamples.
    pub searched: u32,
}

/// What [`find`] has found.
#[derive(Clone, Debug)]
pub struct Found {
    /// The invariants and lemmas, each of which the prover has proved. If a requirement lacks
    /// invariants, some may be needed by none.
    pub functions: Vec<Function>,
    /// The algorithm with these added to its specification.
    pub algorithm: Algorithm,
    /// What has led to the proofs, to be tried first.
    pub ways: Ways,
    /// Why the search has ended.
    pub end: End,
    /// Invariants that suffice in all small systems, and that the prover has not proved.
    pub conjectured: Vec<Function>,
    /// The size of the search.
    pub left: Left,
    /// The runs behind [`End::Violated`].
    pub runs: Vec<heardof_check::Violation>,
}

impl Found {
    fn nothing(algorithm: &Algorithm, end: End) -> Found {
        let (functions, ways, conjectured, left, runs) = Default::default();
        Found { functions, algorithm: algorithm.clone(), ways, end, conjectured, left, runs }
    }
}

/// Why a search has ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum End {
    /// The functions imply all properties and written invariants, and that all operations are
    /// defined, in all small systems.
    Complete,
    /// No clauses were found for these requirements.
    Lacking(Vec<String>),
    /// The budget was spent before clauses were found for these requirements.
    OutOfTime(Vec<String>),
    /// The algorithm has no formulas, for this reason.
    Unsupported(String),
    /// A long random run violates these properties, so they have no invariants.
    Violated(Vec<String>),
}

/// Searches invariants that complete the specification of `a`. If `texts` has the files that define
/// `a`, its properties are candidates for invariants too. `progress` hears in words what is being
/// done. A search that is slow asks `is_hopeless` once, and ends if it says so: a caller can run the
/// checker there.
///
/// # Errors
/// When there is no solver. That nothing was found is no error.
pub fn find(
    a: &Algorithm,
    texts: &[&str],
    settings: &Settings,
    progress: &(dyn Fn(String) + Sync),
    is_hopeless: &dyn Fn() -> bool,
) -> Result<Found, SolverError> {
    let budget = budget::Budget::start(settings.budget, progress, is_hopeless);
    passes::search(a, &written::properties(a, texts), settings, &budget)
}
