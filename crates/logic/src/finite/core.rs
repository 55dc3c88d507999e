//! An unsatisfiable core for few processes, as a guess at the formulas that contradict each other
//! for every n.
//!
//! Worked example: of `∀i. x(i) = v`, `∀i. decided(i)` and `∃i. x(i) ≠ v` the first and the third,
//! for n = 1 already.

use super::expand::Expander;
use super::{Obstacle, TERM, scopes};
use crate::smtlib::write::{Writer, declaration};
use crate::solver::{Answer, Solver, SolverError};
use crate::term::{Term, TermNode, Terms};
use std::collections::BTreeSet;

/// How often the solver is asked for a part of what it named before.
const MOST_QUESTIONS: usize = 3;

/// The numbers of some formulas that have no common model of `n` processes in the universe tried
/// first, few but perhaps not the fewest; none if there is such a model, or if the search is
/// inconclusive.
///
/// # Errors
/// When the solver is gone.
pub fn core(
    solver: &mut Solver,
    terms: &Terms,
    formulas: &[Term],
    n: u32,
) -> Result<Option<Vec<usize>>, SolverError> {
    in_scope(solver, |solver| match encode(solver, terms, formulas, n, formulas.len())? {
        Encoding::False(k) => Ok(Some(vec![k])),
        Encoding::Literals(names) => shrink(solver, &names),
    })
}

/// Whether the formulas before the last one have a model in the universe that [`core()`] searches;
/// none if the search is inconclusive. Without such a model a core says nothing about the last
/// formula: the universe may be too small for an axiom.
///
/// # Errors
/// When the solver is gone.
pub fn premises_have_model(
    solver: &mut Solver,
    terms: &Terms,
    formulas: &[Term],
    n: u32,
) -> Result<Option<bool>, SolverError> {
    let premises = formulas.len().saturating_sub(1);
    in_scope(solver, |solver| {
        let Encoding::Literals(names) = encode(solver, terms, formulas, n, premises)? else {
            return Ok(Some(false));
        };

        let literals = Vec::from_iter(names.iter().map(String::as_str));
        Ok(match solver.check_assuming(&literals).map_err(Obstacle::Solver)? {
            Answer::Sat => Some(true),
            Answer::Unsat => Some(false),
            _ => None,
        })
    })
}

/// Asks a question in a scope of its own. Only the loss of the solver is an error.
fn in_scope<T>(
    solver: &mut Solver,
    question: impl FnOnce(&mut Solver) -> Result<Option<T>, Obstacle>,
) -> Result<Option<T>, SolverError> {
    solver.push();
    let found = question(solver);
    solver.pop();
    match found {
        Ok(found) => Ok(found),
        Err(Obstacle::Solver(error)) if !matches!(error, SolverError::Refused { .. }) => Err(error),
        Err(_) => Ok(None),
    }
}

/// Expanded formulas, as the solver has them.
enum Encoding {
    /// The formula with this number is false in the whole universe.
    False(usize),
    /// For each formula, a literal that implies it.
    Literals(Vec<String>),
}

/// Sends the first `count` formulas, expanded in the first universe of all formulas.
fn encode(
    solver: &mut Solver,
    terms: &Terms,
    formulas: &[Term],
    n: u32,
    count: usize,
) -> Result<Encoding, Obstacle> {
    let scope = scopes(terms, formulas, n).into_iter().next().ok_or(Obstacle::TooLarge)?;
    let mut expander = Expander::new(terms, &scope);
    let mut expanded = Vec::new();
    for (k, &formula) in formulas[..count].iter().enumerate() {
        let ground = expander.formula(formula, k + 1 == formulas.len())?;
        if *expander.ground.node(ground) == TermNode::Bool(false) {
            return Ok(Encoding::False(k));
        }
        expanded.push(ground);
    }
    let sorted = expander.well_sorted()?;
    solver.effort().add(TERM * expander.ground.len() as u32);
    let declared: Vec<String> = expander
        .symbols
        .values()
        .filter_map(|&fun| declaration(expander.ground.symbol(fun)))
        .collect();
    declared.iter().for_each(|command| solver.send(command));
    let (ground, mut writer) = (&expander.ground, Writer::default());
    let mut define = |solver: &mut Solver, formula| {
        writer.define(ground, formula, solver).map_err(|at| Obstacle::Strange(ground.show(at.0)))
    };
    let mut names = Vec::new();
    for (k, &formula) in expanded.iter().enumerate() {
        let name = format!("part_{k}");
        solver.send(&format!("(declare-fun {name} () Bool)"));
        let text = define(solver, formula)?;
        solver.send(&format!("(assert (=> {name} {text}))"));
        names.push(name);
    }
    for formula in sorted {
        let text = define(solver, formula)?;
        solver.send(&format!("(assert {text})"));
    }
    Ok(Encoding::Literals(names))
}

/// The numbers of few literals that contradict each other.
fn shrink(solver: &mut Solver, names: &[String]) -> Result<Option<Vec<usize>>, Obstacle> {
    let mut wanted: Vec<usize> = (0..names.len()).collect();
    for question in 0..MOST_QUESTIONS {
        let literals: Vec<&str> = wanted.iter().map(|&k| names[k].as_str()).collect();
        match solver.check_assuming(&literals).map_err(Obstacle::Solver)? {
            Answer::Unsat => {}
            _ if question == 0 => return Ok(None),
            _ => break,
        }
        let core: BTreeSet<String> = solver.core().map_err(Obstacle::Solver)?.into_iter().collect();
        let before = wanted.len();
        wanted.retain(|&k| core.contains(&names[k]));
        if wanted.len() == before {
            break;
        }
    }
    Ok(Some(wanted))
}
