//! One search for a small counterexample to all conditions with the same hypotheses, such as those of
//! a round, before any proof.
//!
//! An algorithm with collections has hundreds of conditions. Their proofs take seconds together,
//! and an error shows in one or two of them. With short collections the solver finds it in a
//! fraction of that time, if it may choose the goal to break.
//!
//! Worked example: for the conditions `H ⇒ a` and `H ∧ lemma a ⇒ b` the search is for a model of
//! `H ∧ (¬a ∨ ¬b)`. One in which both goals are false refutes the first condition, and not the
//! second.

use super::task::has_channels;
use super::{ALLOWANCES, Proof, Settings, Verdict, solver_options, within};
use crate::clock::Stopwatch;
use crate::condition::{Condition, ConditionKind, Problem};
use crate::finite::{self, Model, Obstacle, Outcome, Sizes, evaluate};
use crate::limit;
use crate::origin::Origin;
use crate::portfolio::SHARE;
use crate::solver::{Solver, SolverError};
use crate::term::{Term, Terms};
use heardof_logic::keys;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

/// How many processes a system has beyond the fewest, and the shares of the time for one round. All
/// rounds get one size before any gets the next.
const SIZES: [(u32, u32); 3] = [(0, 1), (1, 1), (2, 2)];
/// The same with old messages. Each failed proof then takes long, and most errors need two processes.
const SIZES_WITH_MESSAGES: [(u32, u32); 3] = [(0, 4), (1, 24), (2, 8)];
/// The same if there are at least three anyway. Such searches rarely end within their time.
const LARGE_SIZES_WITH_MESSAGES: [(u32, u32); 1] = [(0, 8)];
/// A resilience condition that needs more processes leaves nothing small to search.
const MOST_NEEDED: u32 = 5;

/// The refuted conditions of the first round in which the search succeeds, by their numbers; none
/// if it succeeds in no round.
pub(super) fn survey(
    problem: &Problem,
    settings: &Settings,
) -> Result<BTreeMap<usize, Proof>, SolverError> {
    let rounds = rounds(problem);
    if rounds.is_empty() {
        return Ok(BTreeMap::new());
    }
    let Some(fewest) = fewest_processes(problem, &rounds[0], settings)? else {
        return Ok(BTreeMap::new());
    };

    let first = AtomicUsize::new(usize::MAX);
    let too_large = Vec::from_iter(rounds.iter().map(|_| AtomicBool::new(false)));
    let work = |solver: &mut Option<Solver>, (job, (size, round)): (usize, ((u32, u32), usize))| {
        // Later systems are larger, and an expansion takes long to reach its limit.
        if first.load(Ordering::Relaxed) < job || too_large[round].load(Ordering::Relaxed) {
            return Ok(BTreeMap::new());
        }

        match search(problem, &rounds[round], size, settings, solver) {
            Ok(found) if !found.is_empty() => {
                first.fetch_min(job, Ordering::Relaxed);
                return Ok(found);
            }
            Err(Obstacle::TooLarge) => too_large[round].store(true, Ordering::Relaxed),
            Err(Obstacle::Solver(error))
                if !error.is_limit() && !matches!(error, SolverError::Refused { .. }) =>
            {
                return Err(error);
            }
            Ok(_) | Err(_) => {}
        }
        Ok(BTreeMap::new())
    };

    let has_messages = |it: &Condition| has_channels(&problem.terms, &it.hypotheses);
    let sizes: &[(u32, u32)] = match problem.conditions.iter().any(has_messages) {
        true if fewest >= 3 => &LARGE_SIZES_WITH_MESSAGES,
        true => &SIZES_WITH_MESSAGES,
        false => &SIZES,
    };
    let sizes = sizes.iter().copied().map(|(more, shares)| (fewest + more, shares));
    let jobs: Vec<_> =
        sizes.flat_map(|size| (0..rounds.len()).map(move |round| (size, round))).collect();
    let found =
        heardof_parallel::map(settings.threads, jobs.into_iter().enumerate(), || Ok(None), work)?;
    Ok(found.into_iter().find(|found| !found.is_empty()).unwrap_or_default())
}

/// The least n that the resilience conditions of a round admit.
fn fewest_processes(
    problem: &Problem,
    round: &[usize],
    settings: &Settings,
) -> Result<Option<u32>, SolverError> {
    let hypotheses = problem.conditions[round[0]].hypotheses.iter();
    let resilience = hypotheses.filter(|it| matches!(it.origin(), Origin::Resilience(_)));
    let formulas = Vec::from_iter(resilience.map(|it| it.formula));
    if formulas.is_empty() {
        return Ok(Some(1));
    }

    let mut solver = Solver::start(&settings.solver, &solver_options(settings.seed, SHARE))?;
    let sizes = Sizes { from: 1, to: MOST_NEEDED };
    match finite::search(&mut solver, &problem.terms, &formulas, &sizes) {
        Ok(Outcome::Found(model)) => Ok(Some(model.n)),
        Err(error) if !error.is_limit() => Err(error),
        _ => Ok(None),
    }
}

/// The numbers of the safety conditions that assume the same of the same states, where there are
/// collections. Without old messages, only those about a round are worth it.
fn rounds(problem: &Problem) -> Vec<Vec<usize>> {
    let mut rounds: Vec<(BTreeSet<Term>, Vec<usize>)> = vec![];
    for (k, condition) in problem.conditions.iter().enumerate() {
        let takes_a_step = condition.hypotheses.iter().any(|h| h.origin().round().is_some());
        if !takes_a_step && !has_channels(&problem.terms, &condition.hypotheses)
            || condition.kind == ConditionKind::Liveness
            || !condition.missing.is_empty()
        {
            continue;
        }
        let is_own =
            |origin: Origin<'_>| matches!(origin, Origin::Lemma(_)) || origin.is_definition();
        let shared = condition
            .hypotheses
            .iter()
            .filter(|h| !is_own(h.origin()))
            .map(|h| h.formula)
            .collect();
        match rounds.iter_mut().find(|(known, _)| *known == shared) {
            Some((_, round)) => round.push(k),
            None => rounds.push((shared, vec![k])),
        }
    }
    let is_worth_it = |(shared, round): &(BTreeSet<Term>, Vec<usize>)| {
        let has_messages = has_channels(&problem.terms, &problem.conditions[round[0]].hypotheses);
        (round.len() > 1 || has_messages)
            && keys::occur(&problem.terms, &shared.iter().copied().collect::<Vec<_>>())
    };
    rounds.into_iter().filter(is_worth_it).map(|(_, round)| round).collect()
}

/// The conditions of a round that one model with `n` processes and the shortest collections
/// refutes.
fn search(
    problem: &Problem,
    round: &[usize],
    (n, shares): (u32, u32),
    settings: &Settings,
    idle: &mut Option<Solver>,
) -> Result<BTreeMap<usize, Proof>, Obstacle> {
    let budget = settings.timeout.min(SHARE * shares);
    let started = Stopwatch::start();
    let options = solver_options(settings.seed, budget);
    let solver = idle.take().map_or_else(|| Solver::start(&settings.solver, &options), Ok);
    let mut solver = solver.map_err(Obstacle::Solver)?;
    solver.count_in(&solver.effort().allowing(settings.timeout / ALLOWANCES));
    solver.reset(&options);
    let outcome = limit::within(within(solver.effort().clock_limit(budget)), || {
        let mut terms = problem.terms.clone();
        let conditions = || round.iter().map(|&k| (k, &problem.conditions[k]));
        let assumed = conditions()
            .flat_map(|(_, c)| &c.hypotheses)
            .filter(|h| !matches!(h.origin(), Origin::Lemma(_)));
        let mut formulas: Vec<Term> =
            assumed.map(|h| h.formula).collect::<BTreeSet<Term>>().into_iter().collect();
        let broken: Vec<Term> =
            conditions().map(|(_, condition)| terms.not(condition.goal)).collect();
        formulas.push(terms.or(broken));

        solver.set_limit(budget);
        let model = finite::search_smallest(&mut solver, &terms, &formulas, n)?;
        let Some(model) = model else { return Ok(BTreeMap::new()) };
        let model = Box::new(finite::from_zero(&terms, &model, &formulas).unwrap_or(model));
        let proof = |condition: &Condition| {
            let (name, verdict) = (condition.name.clone(), Verdict::Refuted(model.clone()));
            Proof { name, kind: condition.kind, verdict, way: None, time: started.elapsed() }
        };
        Ok(conditions()
            .filter(|(_, condition)| refutes(&terms, &model, condition))
            .map(|(k, condition)| (k, proof(condition)))
            .collect())
    });

    // A solver that was interrupted or has failed is not used again.
    let Ok(found) = outcome else { return Ok(BTreeMap::new()) };
    if !matches!(found, Err(Obstacle::Solver(_))) {
        *idle = Some(solver);
    }
    found
}

fn refutes(terms: &Terms, model: &Model, condition: &Condition) -> bool {
    let is = |formula, value| evaluate::holds(terms, model, formula) == Ok(value);
    is(condition.goal, false) && condition.hypotheses.iter().all(|h| is(h.formula, true))
}
