//! Searches with one vocabulary after the other, until no requirement lacks invariants.
//!
//! A pass takes what the earlier ones have proved as written. If all fail, the clauses that the
//! first has found to be inductive by themselves are kept: they make a counterexample to induction
//! show what is really missing.
//!
//! The pass for designs comes early if the algorithm has the features that need it. For other
//! algorithms with roles it comes last.
//!
//! If all requirements have invariants, a termination without stages gets [some](crate::stages).
//!
//! Example: the ring election has no invariant about two processes, and is proved in the last pass.

use crate::atoms::{Breadth, Scope, Span};
use crate::attempt::Prover;
use crate::budget::Budget;
use crate::naming::Function;
use crate::refine::{glance, refine};
use crate::source::{extended, joined};
use crate::stages;
use crate::system::System;
use crate::written::Property;
use crate::{End, Found, Settings};
use heardof_core::ir::Algorithm;
use heardof_core::roles;
use heardof_lean::LeanCollect;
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
    let scope = |breadth| Scope { span: Span::State, breadth, properties };
    let system = match System::new(algorithm, scope(Breadth::Types), budget) {
        Ok(system) => system,
        Err(reason) => return Ok(Found::nothing(algorithm, End::Unsupported(reason))),
    };
    let is_design = system.suggests_design();
    let (mut found, spare) = match is_design {
        true => design_first(algorithm, &system, properties, settings, budget)?,
        false => refine(algorithm, &system, settings, budget)?,
    };
    let atoms = system.atoms.len();
    let lacks_stages = stages::are_lacking(algorithm, &system);
    drop(system);

    for breadth in [Breadth::Program, Breadth::Triples] {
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

        let Ok(system) = System::new(&found.algorithm, scope(breadth), budget) else {
            continue;
        };
        if breadth == Breadth::Triples || system.atoms.len() > atoms {
            let (more, _) = refine(&found.algorithm, &system, settings, budget)?;
            found = combined(found, more);
        }
    }

    if !is_design
        && roles::parameter(&algorithm.parameters).is_some()
        && matches!(found.end, End::Lacking(_))
        && let Some(more) = design(&found.algorithm, properties, settings, budget)?
    {
        found = combined(found, more);
    }

    if found.end == End::Complete && lacks_stages {
        let progress = progress(&found.algorithm, scope(Breadth::Types), settings, budget)?;
        if let Some(more) = progress {
            found = combined(found, more);
        }
    } else if found.end != End::Complete && !budget.is_spent() {
        keep(&mut found, spare, settings, budget)?;
    }
    Ok(found)
}

/// The first pass, with that for designs before all but its first seconds.
fn design_first(
    algorithm: &Algorithm,
    system: &System,
    properties: &[Property],
    settings: &Settings,
    budget: &Budget<'_>,
) -> Result<(Found, Vec<Function>), SolverError> {
    let quick = match glance(algorithm, system, settings, budget)? {
        Some(result) if result.0.end == End::Complete => return Ok(result),
        result => result,
    };

    match (design(algorithm, properties, settings, budget)?, quick) {
        (Some(found), _) if !matches!(found.end, End::Lacking(_)) => Ok((found, vec![])),
        (_, Some(result)) => Ok(result),
        (_, None) => refine(algorithm, system, settings, budget),
    }
}

/// The pass for designs, if there is work left for it.
fn design(
    algorithm: &Algorithm,
    properties: &[Property],
    settings: &Settings,
    budget: &Budget<'_>,
) -> Result<Option<Found>, SolverError> {
    budget.ask_caller();
    if !budget.goes_on(|| "searching with long runs".into()) {
        return Ok(None);
    }
    let Ok(system) = System::of_design(algorithm, properties, &settings.solver, budget) else {
        return Ok(None);
    };

    Ok(Some(refine(algorithm, &system, settings, budget)?.0))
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
    let wanted = wanted.map(|condition| condition.name.as_str()).lean_collect();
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
    earlier.left.reachable += later.left.reachable;
    earlier.left.states += later.left.states;
    earlier.left.inductive = earlier.functions.len();
    Found { algorithm: later.algorithm, end: later.end, ..earlier }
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
