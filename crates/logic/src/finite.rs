//! Finite models: is there one with few processes?
//!
//! A model found is a counterexample when the formulas are the negation of a condition. [`search`]
//! asks the solver once for each number of processes n = 1, 2, …; the formulas are expanded for it
//! (`expand`), its answer is read into a [`Model`] (`extract`) and then validated by [`evaluate`],
//! which knows nothing of the expansion. **Only a validated model is ever reported.**
//!
//! Where there are collections ([`crate::keys`]), short ones are tried first, and those of the
//! state are finite. Relations with many arguments get only a few rows (`sparse`).
//!
//! Elements of opaque sorts are interchangeable, so of models that differ by a permutation of them
//! only one is searched (`expand`).
//!
//! What a model means. Processes and opaque sorts are finite, and quantifiers over them try
//! everything. Numbers (`Int`, `Value`, `Time`) are all integers, in the model as in the formula:
//! `∀v` is about all of them. The *search* guesses that few matter: it tries −1 … n + 1 and what
//! lies next to the numerals in the formulas. The *evaluator* does not guess; when it cannot decide
//! a quantifier over all integers from finitely many, there is no model. So `sat` is right for
//! unbounded numbers, and nothing at all follows from not finding a model.
//!
//! Worked example: for `|A| > 2·|B|`, `B ≠ ∅` there is none with n = 1 and n = 2, and one with n =
//! 3: A = {p0, p1, p2}, B = {p0}.

pub mod broken;
mod conversion;
pub mod core;
pub mod evaluate;
mod expand;
mod extract;
mod model;
mod show;
mod sparse;
#[cfg(test)]
mod tests;
mod tight;
mod zero;

pub use conversion::conversion_name;
pub use model::{Element, Model, Table};
pub use show::Entries;
pub use tight::tightest;
pub use zero::from_zero;

use crate::keys::{self, Classes};
use crate::solver::{Answer, Solver, SolverError};
use crate::term::{Fun, Sort, Term, TermNode, Terms};
use expand::{Expander, Scope, Short};
use sparse::Sparse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;
use std::time::Duration;

/// How many subterms, counted once for each choice of their variables, an expansion may have.
pub(crate) const MOST_TERMS: usize = 400_000;
/// What it takes on an idle machine to expand a term.
const TERM: Duration = Duration::from_micros(1);
/// How many entries a table may have.
pub(crate) const MOST_ENTRIES: usize = 20_000;
/// How many members a sort may have whose subsets are enumerated.
pub(crate) const MOST_MEMBERS_FOR_SUBSETS: u32 = 6;
/// How many different numbers are tried.
pub(crate) const MOST_NUMBERS: usize = 64;

/// The neighbours of numerals below this bound are tried.
const NUMERAL_BOUND: u64 = 1 << 40;
/// So are those of these numerals, which stand for the ends of 64-bit types. Sums of a few of them
/// stay far below 2^63.
const TYPE_ENDS: [u64; 2] = [1 << 50, 1 << 51];

/// The bounds on the lengths and keys of collections that are tried before all numbers are.
const LONGEST: [i64; 2] = [2, 3];
/// The largest number that is tried together with these bounds.
const MOST_SHORT_NUMBER: i64 = 8;

/// What to look for.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Sizes {
    /// The smallest number of processes.
    pub from: u32,
    /// The largest.
    pub to: u32,
}

/// What came of it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Outcome {
    /// A model, found right.
    Found(Box<Model>),
    /// None was found; for each size and attempt that could not be searched or whose model was not
    /// accepted, why.
    NotFound(Vec<String>),
}

/// Why a size could not be searched.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Obstacle {
    /// The expansion has too many terms, or a table too many entries.
    TooLarge,
    /// A term that stands where it cannot be expanded.
    Strange(String),
    /// The solver failed.
    Solver(SolverError),
    /// The solver did not say.
    Undecided(String),
    /// The model found is none, or cannot be judged.
    Rejected(String),
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Obstacle::TooLarge => f.write_str("the expansion is too large"),
            Obstacle::Strange(what) => write!(f, "`{what}` cannot be expanded"),
            Obstacle::Solver(error) => error.fmt(f),
            Obstacle::Undecided(why) => write!(f, "the solver answered unknown: {why}"),
            Obstacle::Rejected(why) => write!(f, "the model found is not accepted: {why}"),
        }
    }
}

/// Looks for a model of all formulas, which are closed, size by size.
///
/// `solver` is used in scopes of its own and must have been started without a logic or with one
/// that includes `QF_UFLIA`.
///
/// # Errors
/// When the solver is gone.
pub fn search(
    solver: &mut Solver,
    terms: &Terms,
    formulas: &[Term],
    sizes: &Sizes,
) -> Result<Outcome, SolverError> {
    let mut failures = Vec::new();
    let mut too_large: Vec<Scope> = vec![];
    let question = Question::new(terms, formulas);
    for scope in question.universes(sizes) {
        let outcome = match too_large.iter().any(|smaller| scope.includes(smaller)) {
            true => Err(Obstacle::TooLarge),
            false => question.attempt(solver, &scope),
        };
        too_large.extend((outcome == Err(Obstacle::TooLarge)).then(|| scope.clone()));

        match outcome {
            Ok(Some(model)) => return Ok(Outcome::Found(Box::new(model))),
            Ok(None) => {}
            Err(Obstacle::Solver(error)) if !matches!(error, SolverError::Refused { .. }) => {
                return Err(error);
            }
            Err(obstacle) => failures.push(format!("n = {}: {obstacle}", scope.frame.n)),
        }
    }
    Ok(Outcome::NotFound(failures))
}

/// As [`search`], but all questions together take about `budget` of work, and only the universes
/// with the numbers `wanted` are tried. Those that turn out to have no model are removed from its
/// start: a later search of the same sizes continues where this one ended.
///
/// # Errors
/// When the solver is gone.
pub fn resume(
    solver: &mut Solver,
    terms: &Terms,
    formulas: &[Term],
    sizes: &Sizes,
    budget: Duration,
    wanted: &mut Range<usize>,
) -> Result<Option<Box<Model>>, SolverError> {
    let meter = solver.effort().meter();
    let question = Question::new(terms, formulas);
    let universes = question.universes(sizes).into_iter().enumerate();
    for (k, scope) in universes.take(wanted.end).skip(wanted.start) {
        if meter.exceeds(budget) {
            break;
        }
        solver.set_limit(meter.left(budget));
        match question.attempt(solver, &scope) {
            Ok(Some(model)) => return Ok(Some(Box::new(model))),
            Err(Obstacle::Solver(error)) if !matches!(error, SolverError::Refused { .. }) => {
                return Err(error);
            }
            Err(Obstacle::Undecided(_)) => {}
            Ok(None) | Err(_) => wanted.start += usize::from(k == wanted.start),
        }
    }
    Ok(None)
}

/// A model with `n` processes in the first universe that [`search`] tries, which has the shortest
/// collections.
///
/// # Errors
/// Why that universe could not be searched.
pub fn search_smallest(
    solver: &mut Solver,
    terms: &Terms,
    formulas: &[Term],
    n: u32,
) -> Result<Option<Model>, Obstacle> {
    let question = Question::new(terms, formulas);
    let universes = question.universes(&Sizes { from: n, to: n });
    universes.first().map_or(Ok(None), |scope| question.attempt(solver, scope))
}

/// The formulas whose model is wanted, and the simpler ones that the solver gets in their place.
struct Question<'a> {
    terms: &'a Terms,
    formulas: &'a [Term],
    sparse: Option<Sparse>,
}

impl<'a> Question<'a> {
    fn new(terms: &'a Terms, formulas: &'a [Term]) -> Question<'a> {
        Question { terms, formulas, sparse: Sparse::of(terms, formulas) }
    }

    fn asked(&self) -> (&Terms, &[Term]) {
        self.sparse.as_ref().map_or((self.terms, self.formulas), Sparse::question)
    }

    /// The universes of all sizes, in the order in which they are tried: the shortest collections
    /// first, then the fewest processes.
    fn universes(&self, sizes: &Sizes) -> Vec<Scope> {
        let (terms, formulas) = self.asked();
        let mut all: Vec<Scope> =
            (sizes.from.max(1)..=sizes.to).flat_map(|n| scopes(terms, formulas, n)).collect();
        all.sort_by_key(|scope| scope.short.as_ref().map_or(i64::MAX, |short| short.longest));
        all
    }

    /// A validated model of this size.
    fn attempt(&self, solver: &mut Solver, scope: &Scope) -> Result<Option<Model>, Obstacle> {
        let (terms, formulas) = self.asked();
        let Some(mut model) = solve(solver, terms, formulas, scope)? else { return Ok(None) };
        if let Some(sparse) = &self.sparse {
            let unlisted = || Obstacle::Rejected("the rows of a relation cannot be listed".into());
            model = sparse.restore(model).ok_or_else(unlisted)?;
        }

        validate(self.terms, &model, self.formulas)?;
        Ok(Some(model))
    }
}

/// What the solver takes for a model of this size.
fn solve(
    solver: &mut Solver,
    terms: &Terms,
    formulas: &[Term],
    scope: &Scope,
) -> Result<Option<Model>, Obstacle> {
    let mut expander = Expander::new(terms, scope);
    let mut expanded = Vec::new();
    for (k, &formula) in formulas.iter().enumerate() {
        let ground = expander.formula(formula, k + 1 == formulas.len())?;
        if *expander.ground.node(ground) == TermNode::Bool(false) {
            return Ok(None);
        }
        expanded.push(ground);
    }
    if scope.short.is_some() {
        expander.declare(&mentioned(terms, formulas).functions)?;
    }
    expanded.extend(expander.well_sorted()?);
    expanded.extend(expander.canonical()?);
    solver.effort().add(TERM * expander.ground.len() as u32);
    solver.push();
    let model = extract::ask(solver, terms, &mut expander, scope, &expanded);
    solver.pop();
    model
}

fn validate(terms: &Terms, model: &Model, formulas: &[Term]) -> Result<(), Obstacle> {
    for &formula in formulas {
        match evaluate::holds(terms, model, formula) {
            Ok(true) => {}
            Ok(false) => {
                return Err(Obstacle::Rejected(format!(
                    "`{}` is false in it",
                    shorten(&terms.show(formula))
                )));
            }
            Err(why) => return Err(Obstacle::Rejected(why.to_string())),
        }
    }
    Ok(())
}

fn shorten(text: &str) -> String {
    match text.char_indices().nth(100) {
        Some((end, _)) => format!("{} ..", &text[..end]),
        None => text.to_string(),
    }
}

/// The universes to try for n processes, the most promising first.
fn scopes(terms: &Terms, formulas: &[Term], n: u32) -> Vec<Scope> {
    let mentioned = mentioned(terms, formulas);
    // An element for each process or constant that may need its own, and one unused element.
    let roomy: Vec<u32> = (0..terms.opaque_sorts())
        .map(|k| {
            let constants = mentioned.constants.get(&Sort::Opaque(k)).copied().unwrap_or(0);
            if mentioned.sorts.contains(&Sort::Process) {
                n.max(constants).min(5) + 1
            } else {
                constants.clamp(1, 5) + 1
            }
        })
        .collect();
    let mut numbers: BTreeSet<i64> = (-1..=i64::from(n) + 1).collect();
    numbers.extend(mentioned.numerals.iter().flat_map(|&k| [k - 1, k, k + 1]));
    let numbers: BTreeSet<i64> = numbers.into_iter().take(MOST_NUMBERS).collect();
    let scope = |opaque: Vec<u32>, bounded: bool| {
        // Of numbers, values of the system only: what is counted follows from them.
        let symbol = |fun: &&Fun| terms.symbol(**fun);
        let tells = |fun: &&Fun| {
            symbol(fun).result.is_number()
                && symbol(fun).arguments.iter().all(|sort| *sort == Sort::Process)
        };
        let witnesses = if bounded {
            vec![]
        } else {
            mentioned.functions.iter().filter(tells).copied().collect()
        };
        Scope {
            frame: Model { n, opaque, numbers: numbers.clone(), tables: BTreeMap::new() },
            bounded,
            witnesses,
            short: None,
        }
    };
    let mut scopes = vec![];
    if keys::occur(terms, formulas) {
        let classes = Classes::new(terms, [formulas]);
        for longest in LONGEST {
            let mut short = Scope {
                short: Some(Short { classes: classes.clone(), longest }),
                ..scope(roomy.clone(), true)
            };
            // Enough for a term of office in each entry and one more. Large numerals are mostly the
            // limits of types.
            let largest =
                numbers.range(..=MOST_SHORT_NUMBER).last().copied().unwrap_or(0).max(longest + 1);
            short.frame.numbers = (-1..=largest).collect();
            scopes.push(short);
        }
    }
    scopes.push(scope(roomy.clone(), true));
    if mentioned.sorts.iter().any(|s| matches!(s, Sort::Opaque(_))) {
        scopes.extend([1, 2].map(|size| scope(vec![size; roomy.len()], true)));
    }
    if n <= 2 && mentioned.sorts.iter().any(|s| s.is_number()) {
        scopes.push(scope(roomy, false));
    }
    scopes
}

/// What formulas speak of.
#[derive(Default)]
struct Mentioned {
    numerals: BTreeSet<i64>,
    /// The sorts of symbols and variables.
    sorts: BTreeSet<Sort>,
    /// How many constants of a sort there are.
    constants: BTreeMap<Sort, u32>,
    functions: BTreeSet<Fun>,
}

fn mentioned(terms: &Terms, formulas: &[Term]) -> Mentioned {
    let mut mentioned = Mentioned::default();
    let mut seen = BTreeSet::new();
    let mut pending = formulas.to_vec();
    while let Some(term) = pending.pop() {
        if !seen.insert(term) {
            continue;
        }
        match terms.node(term) {
            _ if conversion::converted(terms, term).is_some() => {}
            TermNode::Int(value)
                if value.unsigned_abs() < NUMERAL_BOUND
                    || TYPE_ENDS.contains(&value.unsigned_abs()) =>
            {
                mentioned.numerals.insert(*value);
            }
            TermNode::Var(var) => {
                mentioned.sorts.insert(terms.variable_sort(*var));
            }
            TermNode::App(fun, list)
                if Some(*fun) != terms.find("n") && terms.sum(*fun).is_none() =>
            {
                let symbol = terms.symbol(*fun);
                mentioned.functions.insert(*fun);
                mentioned.sorts.extend(symbol.arguments.iter().copied().chain([symbol.result]));
                if list.is_empty() {
                    *mentioned.constants.entry(symbol.result).or_insert(0) += 1;
                }
            }
            _ => {}
        }
        pending.extend(terms.children(term));
    }
    let elements: Vec<Sort> = mentioned.sorts.iter().filter_map(|s| s.element()).collect();
    mentioned.sorts.extend(elements);
    mentioned
}
