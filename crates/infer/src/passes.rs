//! Searches with one vocabulary after the other, until no requirement lacks invariants.
//!
//! A pass takes what the earlier ones have proved as written. If all fail, the clauses that the
//! first has found to be inductive by themselves are kept: they make a counterexample to induction
//! show what is really missing.
//!
//! The pass for designs comes early if the algorithm has the features that need it. For other
//! algorithms with a named process it comes last.
//!
//! A design with large constants is searched with [small ones](crate::scale), if it is still safe.
//!
//! If all requirements have invariants, a termination without stages gets [some](crate::stages).
//!
//! Example: the ring election has no invariant about two processes, and is proved in the last pass.

use crate::atoms::{Span, has_drift, key_sort, names_process};
use crate::attempt::Prover;
use crate::budget::Budget;
use crate::naming::Function;
use crate::pass::{DESIGN, PROGRAM, Scope, TRIPLES, TYPES};
use crate::refine::{DEFINEDNESS, glance, needs_nothing, refine};
use crate::scale::Scale;
use crate::source::{extended, joined};
use crate::stages;
use crate::survey::Survey;
use crate::system::System;
use crate::written::Property;
use crate::{End, Found, Settings};
use heardof_core::ir::Algorithm;
use heardof_core::typed::Typed;
use heardof_prove::condition::ConditionKind;
use heardof_prove::solver::SolverError;
use std::collections::BTreeSet;

/// How often the prover tries what remains of the kept clauses.
const MAX_ATTEMPTS: usize = 4;
/// They get this fraction of the work for a condition.
const SHARE: u32 = 6;

pub(crate) fn search(
    algorithm: &Algorithm,
    properties: &[Property],
    settings: &Settings,
    budget: &Budget<'_>,
) -> Result<Found, SolverError> {
    let scope = |pass| Scope { span: Span::State, pass, properties };
    let system = match System::new(algorithm, scope(&TYPES), budget) {
        Ok(system) => system,
        Err(reason) => return Ok(Found::nothing(algorithm, End::Unsupported(reason))),
    };
    // Every object comes here, also one whose claims are complete.
    if algorithm.is_object() && needs_nothing(algorithm, &system, settings, budget)? {
        return Ok(Found::nothing(algorithm, End::Complete));
    }

    let is_design = system.suggests_design() || algorithm.parameters.has_roles();
    let scales = scales(algorithm, &system);

    // What the pass for designs has found, if the other passes go on after it.
    let mut partial = None;
    let (mut found, mut spare) = 'first: {
        if is_design {
            if let Some(quick) = glance(algorithm, &system, settings, budget)? {
                break 'first (quick, vec![]);
            }
            partial = design(algorithm, &scales, properties, settings, budget)?;
        }
        match partial.take_if(|(found, _)| !matches!(found.end, End::Lacking(_))) {
            Some(result) => result,
            None => refine(algorithm, &system, settings, budget)?,
        }
    };
    let atoms = system.atoms.len();
    let lacks_stages = stages::are_lacking(algorithm, &system);
    drop(system);

    // A pass with no more atoms than the first would fail like it, unless it has other systems.
    for pass in [&PROGRAM, &TRIPLES] {
        let End::Lacking(names) = &found.end else { break };
        // If even the smallest system was too large, more atoms cannot help.
        if found.left.searched == 0 {
            break;
        }
        budget.ask_caller();
        if !budget.goes_on(|| "searching with more atoms".into()) {
            found.end = End::OutOfTime(names.clone());
            break;
        }

        let Ok(system) = System::new(&found.algorithm, scope(pass), budget) else {
            continue;
        };
        if pass.sizes != TYPES.sizes || system.atoms.len() > atoms {
            let (more, _) = refine(&found.algorithm, &system, settings, budget)?;
            found = combined(found, more);
        }
    }

    if !is_design
        && matches!(found.end, End::Lacking(_))
        && Typed::new(algorithm).is_ok_and(|typed| names_process(&typed))
        && let Some((more, _)) = design(&found.algorithm, &scales, properties, settings, budget)?
    {
        found = combined(found, more);
    }
    // Its clauses about old messages make the better counterexample to induction.
    if let Some(partial) = partial
        .filter(|(own, _)| own.left.searched > 0 && lacking(own).len() <= lacking(&found).len())
    {
        (found, spare) = partial;
    }

    if found.end == End::Complete && lacks_stages {
        let progress = progress(&found.algorithm, scope(&TYPES), settings, budget)?;
        if let Some(more) = progress {
            found = combined(found, more);
        }
    } else if found.end != End::Complete && !budget.is_spent() {
        keep(&mut found, spare, settings, budget)?;
    }
    Ok(found)
}

/// The requirements that a pass has found no invariants for.
fn lacking(found: &Found) -> &[String] {
    match &found.end {
        End::Complete | End::Unsupported(_) => &[],
        End::Lacking(names) | End::OutOfTime(names) | End::Violated(names) => names,
    }
}

/// The constants with which the pass for designs is tried, in this order.
fn scales(algorithm: &Algorithm, system: &System) -> Vec<Scale> {
    let real = Scale::default();
    let Some(small) = Scale::down(algorithm) else { return vec![real] };

    // Safety under drift depends on the ratios of the constants.
    let has_drift = Typed::new(algorithm).is_ok_and(|typed| has_drift(&typed));
    if has_drift && !system.dimensions.has_large_keys() {
        vec![real, small]
    } else {
        vec![small, real]
    }
}

/// The best result of the pass for designs, as that of [`refine`], if there is work left for it.
fn design(
    algorithm: &Algorithm,
    scales: &[Scale],
    properties: &[Property],
    settings: &Settings,
    budget: &Budget<'_>,
) -> Result<Option<(Found, Vec<Function>)>, SolverError> {
    budget.ask_caller();

    let key = Typed::new(algorithm).ok().and_then(|typed| key_sort(&typed, &DESIGN.atoms));
    let mut best: Option<(Found, Vec<Function>)> = None;
    for scale in scales {
        // With the real constants, the same atoms would fail again, and much more slowly. But
        // `TTL - 2 * DRIFT` may be undefined only with the small ones.
        let is_defined =
            |(found, _): &(Found, _)| lacking(found).iter().all(|it| it != DEFINEDNESS);
        let is_futile = scale.is_real() && best.as_ref().is_some_and(is_defined);
        if is_futile || !budget.goes_on(|| "searching with long runs".into()) {
            break;
        }
        let Some(mut survey) = Survey::new(algorithm, scale.clone(), key.clone()) else { continue };

        let violated = survey.violated();
        if !violated.is_empty() {
            if scale.is_real() {
                let runs = violated.iter().filter_map(|name| survey.violation(name)).collect();
                let found = Found { runs, ..Found::nothing(algorithm, End::Violated(violated)) };
                return Ok(Some((found, vec![])));
            }
            budget.account().goes_on(survey.work(), || "trying the real constants".into());
            continue;
        }

        let scope = Scope { span: Span::State, pass: &DESIGN, properties };
        let system = System::surveyed(algorithm, scope, survey, &settings.solver, budget);
        let Ok(system) = system else { break };
        let result = refine(algorithm, &system, settings, budget)?;
        if result.0.end == End::Complete {
            return Ok(Some(result));
        }
        best = best.into_iter().chain([result]).min_by_key(|(found, _)| lacking(found).len());
    }
    Ok(best)
}

/// Stages of progress and their invariants, if the prover proves termination with them.
fn progress(
    algorithm: &Algorithm,
    scope: Scope<'_>,
    settings: &Settings,
    budget: &Budget<'_>,
) -> Result<Option<Found>, SolverError> {
    let Some(mut functions) = stages::stages(algorithm, scope, budget) else { return Ok(None) };
    let Ok(staged) = extended(algorithm, &joined(&functions)) else { return Ok(None) };
    let Ok(system) = System::new(&staged, scope, budget) else { return Ok(None) };
    let (mut found, _) = refine(&staged, &system, settings, budget)?;
    functions.append(&mut found.functions);

    let conditions = system.open.goals.iter().map(|goal| &goal.condition);
    let wanted = conditions.filter(|condition| condition.kind == ConditionKind::Liveness);
    let wanted = wanted.map(|condition| condition.name.as_str()).collect();
    let mut prover = Prover::new(algorithm, settings, budget);
    let open = prover.attempt(&Vec::from_iter(&functions), &wanted, settings.condition)?;

    found.ways.append(&mut prover.ways);
    Ok((open.is_empty() && found.end == End::Complete).then_some(Found { functions, ..found }))
}

fn combined(mut earlier: Found, mut later: Found) -> Found {
    earlier.functions.append(&mut later.functions);
    earlier.ways.append(&mut later.ways);
    if later.end == End::Complete || !later.conjectured.is_empty() {
        earlier.conjectured = later.conjectured;
    }

    earlier.left.drawn += later.left.drawn;
    earlier.left.states += later.left.states;
    earlier.left.inductive = earlier.functions.len();
    Found { algorithm: later.algorithm, end: later.end, runs: later.runs, ..earlier }
}

/// Adds the largest part of `spare` that the prover proves easily.
fn keep(
    found: &mut Found,
    mut spare: Vec<Function>,
    settings: &Settings,
    budget: &Budget<'_>,
) -> Result<(), SolverError> {
    let is_known = |new: &Function| {
        let is_same = |known: &Function| known.name == new.name || known.body == new.body;
        found.functions.iter().chain(&found.conjectured).any(is_same)
    };
    spare.retain(|function| !is_known(function));

    let mut prover = Prover::new(&found.algorithm, settings, budget);
    for _ in 0..MAX_ATTEMPTS {
        if spare.is_empty() {
            break;
        }

        let functions: Vec<&Function> = spare.iter().collect();
        let open = prover.attempt(&functions, &BTreeSet::new(), settings.condition / SHARE)?;
        if open.is_empty()
            && let Ok(algorithm) = extended(&found.algorithm, &joined(&spare))
        {
            found.ways.append(&mut prover.ways);
            found.algorithm = algorithm;
            found.functions.append(&mut spare);
            found.left.inductive = found.functions.len();
            break;
        }
        spare.retain(|function| {
            open.iter().all(|open| open.function.as_ref() != Some(&function.name))
        });
    }
    Ok(())
}
