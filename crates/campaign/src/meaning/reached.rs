//! Conditions in runs: where the hypotheses are true the goal is, and each condition's hypotheses are true somewhere.

use super::ground::Model;
use super::scene::{Scene, aggregates};
use super::symbols;
use crate::dice::Dice;
use heardof_core::Machine;
use heardof_core::ir::Algorithm;
use heardof_prove::condition::{Condition, Hypothesis, Problem};
use heardof_prove::origin::Origin;
use heardof_prove::term::{Fun, Terms};
use std::collections::BTreeSet;

/// How many phases a run has.
const PHASES: usize = 4;

/// The round before which a condition begins, by number, and how many rounds it assumes. One without rounds stands before the round in its
/// name.
pub fn boundary(algorithm: &Algorithm, condition: &Condition) -> (usize, usize) {
    let number = |name: &str| algorithm.rounds.iter().position(|r| r.name == name);
    let assumed = |h: &Hypothesis| number(h.origin().round()?);
    let all: BTreeSet<usize> = condition.hypotheses.iter().filter_map(assumed).collect();
    let named = condition.name.split('/').find_map(number).unwrap_or(0);
    (all.first().copied().unwrap_or(named), all.len())
}

fn mentioned(terms: &Terms, hypothesis: &Hypothesis) -> BTreeSet<Fun> {
    symbols(terms, &[hypothesis.formula])
}

/// Chooses values for `open` at process `p` so that `formulas` hold for it; none where the model says too little.
pub fn settle(terms: &Terms, model: &mut Model, open: &[Fun], p: usize, formulas: &[&Hypothesis]) -> Option<bool> {
    let all = |model: &Model, formulas: &[&Hypothesis]| {
        formulas.iter().map(|h| model.holds_for(terms, h.formula, p)).collect::<Option<Vec<bool>>>().map(|all| !all.contains(&false))
    };
    let Some((first, rest)) = open.split_first() else { return all(model, formulas) };
    // What is settled already is looked at as soon as it can be.
    let due = |h: &&&Hypothesis| mentioned(terms, h).is_disjoint(&rest.iter().copied().collect());
    let (now, later): (Vec<&Hypothesis>, Vec<&Hypothesis>) = formulas.iter().partition(|h| due(h));
    for value in model.choices(terms.symbol(*first).result)? {
        model.put(*first, &[p as i64][..terms.symbol(*first).arguments.len()], value);
        if all(model, &now)? && settle(terms, model, rest, p, &later)? {
            return Some(true);
        }
    }
    Some(false)
}

/// The model of some scenes of a run in a row, with the aggregates and the values of absent options that the rounds have in mind. An error
/// names a round that the formulas do not admit.
fn model(problem: &Problem, condition: &Condition, scenes: &[Scene], dice: &mut Dice) -> Option<Result<Model, String>> {
    let terms = &problem.terms;
    let mut model = scenes[0].model(terms, dice)?;
    let axioms: Vec<&Hypothesis> = condition.hypotheses.iter().filter(|h| matches!(h.origin(), Origin::Axiom(_))).collect();
    for (step, scene) in scenes.iter().enumerate().skip(1) {
        let open = scene.tell_copy(terms, &mut model, step, dice);
        let round = &scene.machine.algorithm().rounds[scenes[step - 1].k].name;
        let relation = |h: &&Hypothesis| h.origin().round() == Some(round);
        let relation: Vec<&Hypothesis> = condition.hypotheses.iter().filter(relation).collect();
        let used: BTreeSet<Fun> = relation.iter().flat_map(|h| mentioned(terms, h)).collect();
        let own: Vec<&Hypothesis> =
            axioms.iter().copied().filter(|h| aggregates(terms, &mentioned(terms, h)).iter().any(|f| used.contains(f))).collect();
        let chosen: BTreeSet<Fun> = own.iter().flat_map(|h| aggregates(terms, &mentioned(terms, h))).collect();
        let formulas: Vec<&Hypothesis> = own.into_iter().chain(relation).collect();
        for (p, absent) in open.into_iter().enumerate() {
            let open: Vec<Fun> = chosen.iter().copied().chain(absent).collect();
            if !settle(terms, &mut model, &open, p, &formulas)? {
                return Some(Err(format!("{}: no model of {round} for p{p} of {:?}", condition.name, scene.system)));
            }
        }
    }
    Some(Ok(model))
}

/// In runs from the first states, with phases good and bad, no condition of an algorithm that is proved is refuted.
///
/// # Errors
/// The condition that is, or one whose hypotheses are never true.
pub fn conditions_hold_in_runs(algorithm: &Algorithm, problem: &Problem, runs: usize, dice: &mut Dice) -> Result<(), String> {
    let length = algorithm.rounds.len();
    let mut used = vec![0; problem.conditions.len()];
    for _ in 0..runs {
        let Some(run) = run(algorithm, dice) else { continue };
        for (number, condition) in problem.conditions.iter().enumerate() {
            let (start, count) = boundary(algorithm, condition);
            for from in (start..PHASES * length).step_by(length) {
                let at_start = from == 0 || !condition.name.starts_with("initial/");
                if from + count > PHASES * length || !at_start {
                    continue;
                }
                let Some(model) = model(problem, condition, &run[from..=from + count], dice) else { continue };
                let model = model?;
                let assumed = condition.hypotheses.iter().all(|h| model.holds(&problem.terms, h.formula) == Some(true));
                used[number] += usize::from(assumed);
                if assumed && model.holds(&problem.terms, condition.goal) != Some(true) {
                    return Err(format!("{} in round {from} of {:?}, {:?}", condition.name, run[from].system, run[from].ho));
                }
            }
        }
    }
    match problem.conditions.iter().zip(&used).find(|(_, used)| **used == 0) {
        Some((condition, _)) => Err(format!("the hypotheses of {} are never true", condition.name)),
        None => Ok(()),
    }
}

fn run(algorithm: &Algorithm, dice: &mut Dice) -> Option<Vec<Scene>> {
    let length = algorithm.rounds.len();
    let (mut run, mut last, mut good) = (vec![], Scene::start(algorithm, dice)?, false);
    for round in 0..PHASES * length {
        if round % length == 0 {
            good = dice.below(3) > 0;
        }
        last.choose(good, dice)?;
        let next = last.advanced(dice)?;
        run.push(std::mem::replace(&mut last, next));
    }
    run.push(last);
    Some(run)
}
