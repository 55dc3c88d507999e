//! The formulas mean what the interpreter computes.
//!
//! On random systems of one to three processes: a round's relation allows exactly the steps of the interpreter (`relation`), and the formula
//! of every specification function is true exactly where the interpreter says so ([`claims`]). In runs of an algorithm that is proved every
//! condition holds, and the hypotheses of every condition are true somewhere (`reached`).
//!
//! A text of the campaign may have no value in a system, or things of which the finite models here (`ground`) say nothing; then nothing is
//! compared. Of an algorithm that is known to be right the tests demand that enough is.

mod claims;
mod ground;
mod reached;
mod relation;
mod scene;

pub use claims::claims;
pub use reached::conditions_hold_in_runs;

use crate::dice::Dice;
use heardof_core::ir::Algorithm;
use heardof_core::{Bounds, Machine, Pid};
use heardof_prove::condition::Problem;
use heardof_prove::term::{Fun, Term, TermNode, Terms};
use relation::Relation;
use scene::Scene;
use std::collections::BTreeSet;

/// How often formula and interpreter were compared, by what the interpreter said: no, yes.
pub type Compared = [usize; 2];

/// The symbols in some terms.
fn symbols(terms: &Terms, of: &[Term]) -> BTreeSet<Fun> {
    let (mut seen, mut out, mut open) = (BTreeSet::new(), BTreeSet::new(), of.to_vec());
    while let Some(t) = open.pop() {
        if seen.insert(t) {
            if let TermNode::App(fun, _) = terms.node(t) {
                out.insert(*fun);
            }
            open.extend(terms.children(t));
        }
    }
    out
}

/// Compares the relation of every round with what the interpreter does, in so many systems for each.
///
/// # Errors
/// A step that only one of them takes.
pub fn rounds(algorithm: &Algorithm, problem: &Problem, scenes: usize, dice: &mut Dice) -> Result<Compared, String> {
    let mut compared = [0; 2];
    for (k, round) in algorithm.rounds.iter().enumerate() {
        let Some(relation) = Relation::of(problem, &round.name) else { continue };
        for _ in 0..scenes {
            let Some(scene) = Scene::random(algorithm, k, dice) else { continue };
            for p in Pid::all(scene.n()) {
                if let Some(counts) = step(&relation, &scene, problem, p, dice).transpose()? {
                    compared = [compared[0] + counts[0], compared[1] + counts[1]];
                }
            }
        }
    }
    Ok(compared)
}

/// Checks that some value satisfies the axioms of the first round, whatever a process hears. [`rounds`] skips a step where none does,
/// because a computed number may be outside its small models; so this is for algorithms that compute none.
///
/// # Errors
/// A round in which the axioms are contradictory.
pub fn axioms_are_satisfiable(algorithm: &Algorithm, problem: &Problem, scenes: usize, dice: &mut Dice) -> Result<(), String> {
    let relation = Relation::of(problem, &algorithm.rounds[0].name).ok_or("the round has no formula")?;
    for _ in 0..scenes {
        let Some(scene) = Scene::random(algorithm, 0, dice) else { continue };
        let Some(model) = scene.model(&problem.terms, dice) else { continue };
        if let Some(p) = Pid::all(scene.n()).find(|p| relation.choices(&model, p.index()).is_some_and(|choices| choices.is_empty())) {
            return Err(format!("no value satisfies the axioms at {p}, in {:?}, {:?}", scene.system, scene.ho));
        }
    }
    Ok(())
}

/// One process in one round.
fn step(relation: &Relation<'_>, scene: &Scene, problem: &Problem, p: Pid, dice: &mut Dice) -> Option<Result<Compared, String>> {
    let (algorithm, mut compared) = (scene.machine.algorithm(), [0; 2]);
    let round = &algorithm.rounds[scene.k].name;
    let outcomes = scene.outcomes(p)?;
    let model = scene.model(&problem.terms, dice)?;
    // A number that is none of those looked at leaves no choice, or stands in a state.
    let choices = relation.choices(&model, p.index()).filter(|choices| !choices.is_empty())?;
    if !outcomes.iter().all(|state| model.covers(state)) {
        return None;
    }
    let says = |what: String| Some(Err(format!("{round}: {p} {what} after {:?}, {:?}", scene.system, scene.ho)));
    for state in &outcomes {
        if !relation.allows(scene, &choices, p.index(), state, dice)? {
            return says(format!("may be in {state}, and the formulas do not allow it,"));
        }
        compared[1] += 1;
    }
    let bounds = Bounds { n: scene.n(), values: 3, phases: 4, nat: 3 };
    for _ in 0..6 {
        let state = dice.mutant(algorithm, &outcomes[0], &bounds);
        if !outcomes.contains(&state) {
            if relation.allows(scene, &choices, p.index(), &state, dice)? {
                return says(format!("cannot be in {state}, and the formulas allow it,"));
            }
            compared[0] += 1;
        }
    }
    Some(Ok(compared))
}
