//! Finds what the specification demands and no condition covers.

use super::conditions::Assembly;
use crate::requirement::{Subject, claims};
use heardof_core::Bounds;
use heardof_core::history::Object;
use heardof_core::ir::adversary::given_request;
use heardof_core::ir::local::REFUSES;
use heardof_core::ir::{Boundary, SpecKind, calls};
use heardof_core::typed::Typed;

/// Why `linearizable` is not covered for a queue or a counter.
pub const ONLY_REGISTERS: &str = "linearizability is proved only for registers, and a write to \
                                  this object depends on its state; `check` decides it for small \
                                  systems";

/// The most operations that are tried on an object.
const MAX_OPERATIONS: usize = 64;

/// Whether some operation is neither a read nor a write that ignores the state. It is tried on the
/// initial object, and after each other operation.
fn is_no_register(typed: &Typed) -> bool {
    let Ok(Some(object)) = Object::of(typed) else { return false };
    let Ok(initial) = object.initial() else { return false };
    let bounds = Bounds { n: 2, values: 3, phases: 1, nat: 2 };
    let operations = given_request(&typed.source).try_enumerate(&bounds, MAX_OPERATIONS);
    let operations = operations.unwrap_or_default();

    let after = |operation| Some(object.execute(&initial, operation).ok()?.0);
    let states = Vec::from_iter(operations.iter().filter_map(after).chain([initial.clone()]));
    operations.iter().any(|operation| {
        let step = |state| Some((state, object.execute(state, operation).ok()?));
        let steps = Vec::from_iter(states.iter().filter_map(step));
        let writes = steps.iter().any(|(before, (after, _))| *before != after);
        writes && steps.iter().any(|(_, result)| *result != steps[0].1)
    })
}

/// Why no condition says that each call was requested.
fn why_unasserted(typed: &Typed) -> String {
    match typed.all_functions().find(|function| function.body.is_err()) {
        Some(native) => format!(
            "the rules about calls need the text of every function; write `{}` without `#[native]`",
            native.name
        ),
        None => "the conditions lack the rules about calls, which `heardof prove` adds".into(),
    }
}

impl Assembly<'_> {
    /// Claims, and places named by their marks, that no pass has looked at.
    pub(super) fn without_condition(&mut self) {
        let algorithm = self.algorithm;
        if let Some(index) = algorithm.source.linearizable() {
            let (subject, name) = (Subject::Spec(index), &algorithm.specs[index].name);
            if algorithm.source.linearization_order().is_none() {
                let reason = match is_no_register(algorithm) {
                    true => ONLY_REGISTERS,
                    false => {
                        "a proof needs the order of the operations; claim `AtomicRegister`, too"
                    }
                };
                self.gap(subject, name, reason);
            } else if algorithm.source.function(REFUSES).is_some() {
                self.gap(subject, name, "a proof covers no refusals; abandon such a call instead");
            } else if calls::lacks_assertions(&algorithm.source) {
                self.gap(subject, name, &why_unasserted(algorithm));
            }
        }

        for (index, spec) in algorithm.specs.iter().enumerate() {
            let subject = Subject::Spec(index);
            let named: &[String] = match &spec.kind {
                SpecKind::Invariant(Boundary::Before(rounds))
                | SpecKind::Lemma { rounds }
                | SpecKind::Liveness { rounds, .. }
                | SpecKind::Progress { before: rounds, .. } => rounds,
                _ => &[],
            };
            for name in named {
                let position = algorithm.rounds.iter().position(|round| round.name == *name);
                match (position, &spec.kind) {
                    (None, _) => self.gap(
                        subject,
                        &spec.name,
                        &format!("the algorithm has no round `{name}`"),
                    ),
                    (Some(0), SpecKind::Progress { .. }) => {
                        self.gap(
                            subject,
                            &spec.name,
                            &format!(
                                "no round of a good phase comes before `{name}`, its first round"
                            ),
                        );
                    }
                    _ => {}
                }
            }
            let has_goal = self.claimed.contains(&index);
            let has_gap = self.coverage.gaps.iter().any(|(of, _)| *of == subject);
            if claims(&algorithm.source, &algorithm.source.specs[index]) && !has_goal && !has_gap {
                self.gap(subject, &spec.name, "no condition has it as its goal");
            }
        }
    }
}
