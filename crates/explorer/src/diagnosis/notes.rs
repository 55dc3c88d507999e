//! What a violation does not mean.
//!
//! Example: a run violates `order_grows` of `AtomicObject`, and its clients see nothing wrong.

use heardof_check::{Counterexample, Violation, ViolationKind};
use heardof_core::Pid;
use heardof_core::history::{Calls, History, Object};
use heardof_core::ir::Algorithm;
use heardof_core::machine::Machine;
use heardof_core::typed::Effects;

pub(super) fn notes(machine: &dyn Machine, violation: &Violation) -> Vec<String> {
    let is_whole = !violation.run.path.inputs.is_empty();
    let premise = premise_note(machine.algorithm(), &violation.property)
        .filter(|_| is_whole && is_linearizable(machine, &violation.run) == Some(true));
    premise.into_iter().chain(crash_note(machine, violation)).collect()
}

/// The note on a linearizable run that violates `property`, if that is a premise of `linearizable`.
pub(crate) fn premise_note(algorithm: &Algorithm, property: &str) -> Option<String> {
    let problem = if algorithm.claims_atomic_object() { "AtomicObject" } else { "AtomicRegister" };
    algorithm.linearization_order()?.contains(&property).then(|| {
        format!(
            "the history of this run is still linearizable: `{property}` is only a premise of \
             `{problem}`, so the order that the design names may be wrong and not its answers"
        )
    })
}

/// `None` if the history cannot be judged, or has a call that no client has made.
pub(crate) fn is_linearizable(machine: &dyn Machine, run: &Counterexample) -> Option<bool> {
    let object = Object::of(&*machine.typed_program().ok()?).ok()??;
    let calls = run.calls(machine).filter(|all| !all.iter().flatten().any(Calls::is_invented))?;
    Some(History::of_run(&object, run.n, &calls).ok()?.is_linearizable())
}

/// Names the processes that crash in the run, if the violated claim does not exempt them.
fn crash_note(
    machine: &dyn Machine,
    Violation { property, kind, run, .. }: &Violation,
) -> Option<String> {
    let typed = machine.typed_program().ok()?;
    let claim = typed.specs.iter().find(|spec| spec.name == *property)?;
    if !matches!(kind, ViolationKind::Property | ViolationKind::Liveness)
        || !typed.models_crashes()
        || typed.halted.is_some()
        || !run.start().byzantine.is_empty()
        || claim.function.effects().contains(Effects::PAST_KERNEL)
    {
        return None;
    }

    let is_missed = |p: &Pid| run.path.acts.iter().flatten().any(|act| !act.heard.contains(p));
    let crashed = Vec::from_iter(Pid::all(run.n).filter(is_missed).map(|p| p.to_string()));
    (!crashed.is_empty()).then(|| {
        format!(
            "{} crashed. A crashed process still takes steps, and `{property}` includes it. To \
             exempt it, quantify over `s.correct()`, as the problem `CrashConsensus` does",
            crashed.join(", ")
        )
    })
}
