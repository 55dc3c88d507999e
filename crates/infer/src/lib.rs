//! Infers the invariants that the specification of an algorithm lacks: what `heardof prove` does
//! without written ones, or with `--infer`.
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
mod complete;
mod conjecture;
mod finite;
mod histories;
mod influence;
// The test harness would count as a user of the deprecated modules.
#[cfg_attr(not(test), deprecated(note = "the search by templates was replaced by `find`"))]
#[allow(deprecated, reason = "its modules use each other")]
mod legacy;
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

#[allow(deprecated, reason = "earlier programs import these from here")]
pub use legacy::{
    LARGEST_EXPLORED, LARGEST_SEARCHED, MOST_STATES, PHASES, arena, candidate, houdini, select,
    surface, templates, vocabulary,
};
pub use naming::Function;

use complete::Completed;
use heardof_check::{CheckError, Interrupt};
use heardof_core::ir::sorts::SortError;
use heardof_core::ir::{Algorithm, SpecText};
use heardof_prove::crosscheck;
use heardof_prove::lower::Lowering;
use heardof_prove::prove::{self, Proof};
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

/// How many candidates a template gave. The search has no templates, so [`Report::drawn`] is empty.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Drawn {
    /// The template.
    pub template: &'static str,
    /// What its instances say.
    pub says: &'static str,
    /// How many there are.
    pub candidates: usize,
}

/// The size of a search.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Left {
    /// The clauses that were tried.
    pub drawn: usize,
    /// The rows of the states that random runs have reached.
    pub states: u64,
    /// The largest n of these runs.
    pub explored: usize,
    /// The clauses that hold in all of them: every clause that was tried.
    pub reachable: usize,
    /// The functions that were inferred.
    pub inductive: usize,
    /// The largest n of finite counterexamples.
    pub searched: u32,
}

/// What became of a property.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Property {
    /// Its name.
    pub name: String,
    /// The conditions that are not proved; none: the property is proved, for every n.
    pub missing: Vec<String>,
}

/// What was inferred.
#[derive(Debug)]
pub struct Report {
    /// Empty: the search keeps the written invariants.
    pub deleted: Vec<String>,
    /// Empty.
    pub drawn: Vec<Drawn>,
    /// The size of the search.
    pub left: Left,
    /// The invariants and lemmas: each is proved to be inductive together with the others.
    pub invariants: Vec<SpecText>,
    /// The proofs of all conditions of the specification with these invariants.
    pub proofs: Vec<Proof>,
    /// The verdict on each safety property.
    pub properties: Vec<Property>,
    /// How many of them there are.
    pub needed: usize,
    /// Whether the budget was spent.
    pub hurried: bool,
}

impl Report {
    /// Whether there is a safety property, and every one is proved. [`Inference`] has the other
    /// requirements.
    pub fn holds(&self) -> bool {
        !self.properties.is_empty() && self.properties.iter().all(|p| p.missing.is_empty())
    }
}

/// What was inferred, with the problem that was proved at the end.
#[derive(Debug)]
#[non_exhaustive]
pub struct Inference {
    /// The search and its result. Its proofs are in the order of the conditions of `lowering`.
    pub report: Report,
    /// The algorithm with the inferred invariants added to its specification.
    pub algorithm: Algorithm,
    /// Its conditions and requirements.
    pub lowering: Lowering,
    /// The comparison of these conditions with the algorithm. Unless it has confirmed them, no
    /// property of `report` is proved.
    pub cross_check: Result<crosscheck::Report, Box<crosscheck::Disagreement>>,
}

/// Why nothing was inferred.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum InferError {
    /// The checker does not cover the algorithm. The search does not return this.
    #[error(transparent)]
    Check(CheckError),
    /// There is no solver, or it died.
    #[error(transparent)]
    Solver(#[from] SolverError),
    /// A candidate is ill typed. The search skips such atoms, and does not return this.
    #[error("a candidate is ill typed: {0}")]
    Sort(SortError),
}

/// What [`find`] has found.
#[derive(Clone, Debug)]
#[non_exhaustive]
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
#[non_exhaustive]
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

/// Searches invariants that complete the specification of `a`. `progress` hears in words what is
/// being done. A search that is slow asks `is_hopeless` once, and ends if it says so: a caller can
/// run the checker there.
///
/// # Errors
/// When there is no solver. That nothing was found is no error.
pub fn find(
    a: &Algorithm,
    settings: &Settings,
    progress: &(dyn Fn(String) + Sync),
    is_hopeless: &dyn Fn() -> bool,
) -> Result<Found, InferError> {
    find_with_texts(a, &[], settings, progress, is_hopeless)
}

/// As [`find`], with the texts of the files that define `a`. Its properties are then candidates for
/// invariants too.
///
/// # Errors
/// As [`find`].
pub fn find_with_texts(
    a: &Algorithm,
    texts: &[&str],
    settings: &Settings,
    progress: &(dyn Fn(String) + Sync),
    is_hopeless: &dyn Fn() -> bool,
) -> Result<Found, InferError> {
    let budget = budget::Budget::start(settings.budget, progress, is_hopeless);
    Ok(passes::search(a, &written::properties(a, texts), settings, &budget)?)
}

/// Infers invariants of `a`, and proves its specification with them; `progress` hears in words what
/// is being done.
///
/// # Errors
/// As [`find`].
pub fn infer(
    a: &Algorithm,
    settings: &Settings,
    progress: &(dyn Fn(String) + Sync),
) -> Result<Report, InferError> {
    Ok(infer_and_prove(a, settings, settings.condition, &Interrupt::new(), progress)?.report)
}

/// As [`infer`]. `timeout` limits each condition of the final proof of the whole specification. The
/// search is bounded by [`Settings::budget`] alone, and does not read the interrupt.
///
/// # Errors
/// As [`find`].
pub fn infer_and_prove(
    a: &Algorithm,
    settings: &Settings,
    timeout: Duration,
    _interrupt: &Interrupt,
    progress: &(dyn Fn(String) + Sync),
) -> Result<Inference, InferError> {
    let found = find(a, settings, progress, &|| false)?;
    let Settings { solver, seed, threads, .. } = settings.clone();
    let completed = Completed::of(&found, &prove::Settings { solver, seed, timeout, threads })?;
    let machine = heardof_core::Interpreted::new(found.algorithm.clone());
    let cross_check = crosscheck::cross_check(
        &completed.lowering,
        &machine,
        &crosscheck::Options::default().timeout(timeout),
    );
    let objection = match &cross_check {
        Ok(compared) => (!compared.confirms_a_step()).then(|| format!("cross-check: {compared}")),
        Err(disagreement) => Some(format!("cross-check: {disagreement}")),
    };
    let mut properties = completed.properties();
    properties.iter_mut().for_each(|property| property.missing.extend(objection.clone()));
    let report = Report {
        deleted: vec![],
        drawn: vec![],
        left: found.left,
        needed: found.functions.len(),
        invariants: found.algorithm.specs[a.specs.len()..].to_vec(),
        properties,
        proofs: completed.proofs,
        hurried: matches!(found.end, End::OutOfTime(_)),
    };
    Ok(Inference { report, algorithm: found.algorithm, lowering: completed.lowering, cross_check })
}
