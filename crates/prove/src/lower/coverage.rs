//! Finds what the specification demands and no condition covers.

use super::conditions::Assembly;
use crate::requirement::{Subject, claims};
use heardof_core::ir::adversary::Extension;
use heardof_core::ir::reserved::REFUSES;
use heardof_core::ir::{Boundary, SpecKind, calls};
use heardof_core::typed::Typed;

/// Why `linearizable` is not covered if no problem states the order.
pub const NO_ORDER: &str = "a proof needs the order of the operations; claim `AtomicObject` of \
                            `heardof::objects`, too, or `AtomicRegister` for a register";

/// Why no condition says that each call was requested.
fn why_unasserted(typed: &Typed) -> String {
    match typed.all_functions().find(|function| function.body.is_err()) {
        Some(native) => format!(
            "the rules about calls need the text of every function; write `{}` without `#[native]`",
            native.name
        ),
        None if Extension::of(&typed.source).is_none()
            && !calls::has_genuine_order(&typed.source) =>
        {
            "the problem that states the order is not that of the library".into()
        }
        None => "the conditions lack the rules about calls, which `heardof prove` adds for the \
                     problems of the library"
            .into(),
    }
}

impl Assembly<'_> {
    /// Claims, and places named by their marks, that no pass has looked at.
    pub(super) fn without_condition(&mut self) {
        let algorithm = self.algorithm;
        if let Some(index) = algorithm.source.linearizable() {
            let (subject, name) = (Subject::Spec(index), &algorithm.specs[index].name);
            if algorithm.source.linearization_order().is_none() {
                self.gap(subject, name, NO_ORDER);
            } else if algorithm.source.function(REFUSES).is_some()
                && !algorithm.source.claims_atomic_object()
            {
                self.gap(
                    subject,
                    name,
                    "`AtomicRegister` covers no refusals; claim `AtomicObject`",
                );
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
                | SpecKind::Fair { rounds, .. }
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
