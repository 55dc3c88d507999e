//! Whether the `eventually_always` predicates can go on holding.
//!
//! A predicate that reads the phase, the coordinator or the state may admit one phase and exclude
//! the next. It may then hold for ever in no run at all, and termination under it would be vacuous.
//!
//! Example: with a rotating coordinator, `ho.coordinator() == leader` holds in every n-th phase,
//! and never from some phase on.

use super::{Phases, advance, all_hold, halted, has_room};
use crate::explore::{Explored, Halt};
use crate::hash::States;
use crate::judge::Judge;
use crate::step::Stepper;
use heardof_core::ir::schedule;
use heardof_core::typed::{Effects, Spec};

/// Whether a phase that satisfies these predicates leads from `boundary` to a state without the
/// termination `spec`, from which only phases that violate them go on.
pub(super) fn may_end(
    stepper: &mut Stepper<'_>,
    judge: &mut Judge<'_>,
    phases: &Phases,
    explored: &Explored,
    boundary: &[usize],
    spec: usize,
    rounds: usize,
) -> Result<bool, Halt> {
    let Some(lasting) = &phases.lasting else { return Ok(false) };
    // Whatever such a predicate demands of an arbitrary coordinator, another schedule provides.
    let reads_coordinator = |spec: &Spec| {
        spec.kind.is_eventually_always() && spec.function.effects().contains(Effects::COORDINATOR)
    };
    let is_scheduled = schedule::is_scheduled(stepper.set.machine.algorithm());
    if is_scheduled
        && stepper
            .set
            .text
            .program()
            .is_ok_and(|program| program.typed().specs.iter().any(reads_coordinator))
    {
        return Ok(false);
    }
    let mut rows = States::new(stepper.width());
    for row in boundary
        .iter()
        .map(|state| explored.states.row(*state))
        .filter(|row| has_room(stepper, row, rounds))
    {
        rows.insert(row);
    }
    for rule in lasting {
        rows = advance(stepper, &rows, &explored.firsts, rule)?.rows;
    }
    for row in (0..rows.len()).map(|k| rows.row(k)) {
        if !has_room(stepper, row, rounds)
            || all_hold(stepper, judge, &[spec], row, &explored.firsts)?
            || halted::passed_on(stepper, row)?
        {
            continue;
        }
        let mut goes_on =
            |rules| halted::after_phase(stepper, rules, explored, row).map(|later| later.len() > 0);
        if !goes_on(lasting)? && goes_on(&phases.any)? {
            return Ok(true);
        }
    }
    Ok(false)
}
