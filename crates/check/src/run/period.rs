//! How an algorithm depends on the round number.
//!
//! If it reads the round and the phase only as remainders of constants, and its coordinator is
//! constant or rotates, then every run repeats its behaviour after a fixed number of phases. The
//! checker can then store the round number modulo this period.
//!
//! Example: `ctx.phase().number() % 2 == 0` with the rotating coordinator of three processes has a
//! period of six phases.

use crate::remainders::{common_multiple, modulus};
use crate::text::Facts;
use heardof_core::ir::SpecKind;
use heardof_core::typed::{Effects, Expr, Node, Typed};

/// The effects of reading the time.
const TIME: Effects = Effects::ROUND.union(Effects::PHASE);

/// The number of phases after which the algorithm and its specification behave as in phase 0 again,
/// with `n` processes.
pub(super) fn period(typed: &Typed, n: usize) -> Option<usize> {
    let is_coordinator = |function| {
        typed.coordinator.as_ref().is_some_and(|coordinator| std::ptr::eq(coordinator, function))
    };
    let (mut period, mut effects) = (1, Effects::NONE);
    for function in typed.all_functions().filter(|function| !is_coordinator(*function)) {
        period = common_multiple(period, period_of(function.body.as_ref().ok()?)?)?;
        effects |= function.effects();
    }
    if !effects.contains(Effects::COORDINATOR) {
        return Some(period);
    }
    let Some(coordinator) = &typed.coordinator else { return common_multiple(period, n) };
    let reads_phase = coordinator.body.as_ref().ok()?.mentions(coordinator.params.first()?);
    (!reads_phase).then_some(period)
}

/// The facts about the system in which the round number starts again after `period` phases.
pub(super) fn folded_facts(facts: &Facts, period: usize) -> Facts {
    let mut facts = facts.clone();
    facts.uses_round = false;
    if facts.uses_coordinator && period > 1 {
        facts.asymmetric = Some("every coordinator returns".into());
    }
    facts
}

/// Whether the communication predicates admit the same heard-of sets in every phase and state, up
/// to the choice of the coordinator.
pub(super) fn predicates_are_timeless(typed: &Typed) -> bool {
    let mut predicates = typed
        .specs
        .iter()
        .filter(|spec| matches!(spec.kind, SpecKind::Safety | SpecKind::Liveness { .. }));
    // A process that the parameters name may become the coordinator later.
    let named_coordinator = Effects::COORDINATOR | Effects::PARAMETERS;
    predicates.all(|spec| {
        let effects = spec.function.effects();
        !effects.intersects(TIME | Effects::STATE | Effects::OCCURRING_VALUES)
            && !effects.contains(named_coordinator)
    })
}

/// The period of `e` without the helpers that it calls.
fn period_of(e: &Expr) -> Option<usize> {
    match &e.node {
        _ if let Some(modulus) = modulus(e) => Some(modulus),
        Node::Builtin(op, _) if op.effects().intersects(TIME) => None,
        _ => e
            .children()
            .into_iter()
            .try_fold(1, |period, child| common_multiple(period, period_of(child)?)),
    }
}
