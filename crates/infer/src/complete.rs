//! Proves the whole specification, with the inferred invariants added to it.
//!
//! The search looks only at properties and invariants. Its proofs mean nothing if an operation is undefined or a predicate is
//! unsatisfiable, so the result counts only after this step, which has every condition that the prover has without inference.

use crate::proof::{Outcome, is_proved};
use crate::{InferError, Property, Search};
use heardof_core::ir::{Algorithm, SpecKind, sorts};
use heardof_prove::lower::{Lowering, lower_within};
use heardof_prove::prove::{Proof, Settings, Verdict};
use heardof_prove::requirement::{self, Status};
use heardof_prove::vacuity::{Consistency, consistency};
use std::collections::BTreeMap;
use std::time::Duration;

/// The written specification with inferred invariants, and its verdicts.
pub(crate) struct Completed {
    pub(crate) algorithm: Algorithm,
    pub(crate) lowering: Lowering,
    /// In the order of the conditions. A vacuous proof is unknown here.
    pub(crate) proofs: Vec<Proof>,
    outcomes: BTreeMap<String, requirement::Outcome>,
}

impl Search<'_> {
    /// Proves the written specification together with the invariants of `found`.
    pub(crate) fn complete(&self, found: &Outcome, timeout: Duration) -> Result<Completed, InferError> {
        let mut algorithm = self.written.clone();
        algorithm.specs.extend(found.invariants.iter().cloned());
        sorts::infer(&mut algorithm).map_err(InferError::Sort)?;
        let lowering = lower_within(&algorithm, timeout);
        let settings = Settings { timeout, ..self.prover_settings() };
        // A condition of the search has the same goal as the one with its name here, and a subset of its hypotheses.
        let mut known: BTreeMap<String, Proof> =
            found.proofs.iter().filter(|p| is_proved(p)).map(|p| (p.name.clone(), p.clone())).collect();
        let mut rest = lowering.problem.clone();
        rest.conditions.retain(|condition| !known.contains_key(&condition.name));
        known.extend(self.run(&rest, &settings)?.into_iter().map(|proof| (proof.name.clone(), proof)));
        let mut proofs: Vec<Proof> = lowering.problem.conditions.iter().filter_map(|condition| known.remove(&condition.name)).collect();
        let mut outcomes = BTreeMap::new();
        for (proof, hypotheses) in proofs.iter_mut().zip(consistency(&lowering.problem, &settings)?) {
            let outcome = match proof.verdict {
                Verdict::Refuted(_) => requirement::Outcome::Refuted,
                Verdict::Unknown(_) => requirement::Outcome::Unknown,
                Verdict::Proved(_) if hypotheses == Consistency::Contradictory => {
                    proof.verdict = Verdict::Unknown("its hypotheses contradict each other, for every n".into());
                    requirement::Outcome::Vacuous
                }
                Verdict::Proved(_) => requirement::Outcome::Proved,
            };
            outcomes.insert(proof.name.clone(), outcome);
        }
        Ok(Completed { algorithm, lowering, proofs, outcomes })
    }
}

impl Completed {
    fn statuses(&self) -> Vec<(&requirement::Requirement, Status)> {
        self.lowering.requirements.judge(&|name| self.outcomes.get(name).copied())
    }

    pub(crate) fn has_unproved_invariant(&self) -> bool {
        self.statuses().iter().any(|(requirement, status)| {
            let is_open = |name| self.outcomes.get(name) != Some(&requirement::Outcome::Proved);
            matches!(requirement.kind, SpecKind::Invariant(_)) && !status.is_established() && requirement.conditions.iter().any(is_open)
        })
    }

    /// How many properties and invariants are not proved.
    pub(crate) fn unproved(&self) -> usize {
        let is_safety = |kind: &SpecKind| matches!(kind, SpecKind::Property | SpecKind::Invariant(_));
        self.statuses().iter().filter(|(requirement, status)| is_safety(&requirement.kind) && !status.is_established()).count()
    }

    /// For each property its conditions that are not proved, or else the reason why the property is not.
    pub(crate) fn properties(&self) -> Vec<Property> {
        let properties = self.statuses().into_iter().filter(|(requirement, _)| requirement.kind == SpecKind::Property);
        let property = |(requirement, status): (&requirement::Requirement, Status)| {
            let open = requirement.conditions.iter().filter(|name| self.outcomes.get(*name) != Some(&requirement::Outcome::Proved));
            let mut missing: Vec<String> = open.cloned().collect();
            if missing.is_empty() {
                missing.extend(status.reason().map(String::from));
            }
            Property { name: requirement.name.clone(), missing }
        };
        properties.map(property).collect()
    }
}
