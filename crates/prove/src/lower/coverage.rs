//! Finds what the specification demands and no condition covers.

use super::conditions::Assembly;
use crate::requirement::{Subject, claims};
use heardof_core::ir::local::REFUSES;
use heardof_core::ir::{Boundary, SpecKind};

impl Assembly<'_> {
    /// Claims, and places named by their marks, that no pass has looked at.
    pub(super) fn without_condition(&mut self) {
        let algorithm = self.algorithm;
        if let Some(index) = algorithm.source.linearizable() {
            let (subject, name) = (Subject::Spec(index), &algorithm.specs[index].name);
            if algorithm.source.linearization_order().is_none() {
                let reason =
                    "a proof needs the order of the operations; claim `AtomicRegister`, too";
                self.gap(subject, name, reason);
            } else if algorithm.source.function(REFUSES).is_some() {
                self.gap(subject, name, "a proof covers no refusals; abandon such a call instead");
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
