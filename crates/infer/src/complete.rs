//! Proves the whole specification, with the inferred invariants added to it.
//!
//! The search looks only at properties and invariants. Its proofs mean nothing if an operation is
//! undefined or a predicate is unsatisfiable, so the result counts only after this step, which has
//! every condition that the prover has without inference.

use crate::{Found, InferError, Property};
use heardof_core::Interpreted;
use heardof_core::ir::SpecKind;
use heardof_lean::SortedMap;
use heardof_prove::condition::Problem;
use heardof_prove::lower::{Lowering, lower_within};
use heardof_prove::prove::{Proof, Settings, Verdict, prove};
use heardof_prove::requirement::{self, Status};
use heardof_prove::vacuity::{Consistency, consistency};
use heardof_prove::witness::{self, Witnesses};

/// The written specification with inferred invariants, and its verdicts.
pub(crate) struct Completed {
    pub(crate) lowering: Lowering,
    /// In the order of the conditions. A vacuous proof is unknown here.
    pub(crate) proofs: Vec<Proof>,
    outcomes: SortedMap<String, requirement::Outcome>,
    witnesses: Witnesses,
}

impl Completed {
    pub(crate) fn of(found: &Found, settings: &Settings) -> Result<Completed, InferError> {
        let lowering = lower_within(&found.algorithm, settings.timeout);
        let problem = Problem { ways: found.ways.clone(), ..lowering.problem.clone() };
        let mut proofs = prove(&problem, settings, &|_| {})?;
        let mut outcomes = SortedMap::new();
        for (proof, hypotheses) in proofs.iter_mut().zip(consistency(&lowering.problem, settings)?)
        {
            let outcome = match proof.verdict {
                Verdict::Refuted(_) => requirement::Outcome::Refuted,
                Verdict::Unknown(_) => requirement::Outcome::Unknown,
                Verdict::Proved(_) if hypotheses == Consistency::Contradictory => {
                    let reason = "its hypotheses contradict each other, for every n";
                    proof.verdict = Verdict::Unknown(reason.into());
                    requirement::Outcome::Vacuous
                }
                Verdict::Proved(_) => requirement::Outcome::Proved,
            };
            outcomes.insert(proof.name.clone(), outcome);
        }

        let witnesses = witness::find(&Interpreted::new(found.algorithm.clone()));
        Ok(Completed { lowering, proofs, outcomes, witnesses })
    }

    /// For each property its conditions that are not proved, or else the reason why the property is
    /// not.
    pub(crate) fn properties(&self) -> Vec<Property> {
        let outcome = |name: &str| self.outcomes.get(name).copied();
        let mut statuses = self.lowering.requirements.judge(&outcome);
        self.witnesses.withhold(&mut statuses);
        statuses.retain(|(requirement, _)| requirement.kind == SpecKind::Property);

        let property = |(requirement, status): (&requirement::Requirement, Status)| {
            let mut missing = requirement.conditions.clone();
            missing.retain(|name| outcome(name) != Some(requirement::Outcome::Proved));
            if missing.is_empty() {
                missing.extend(status.reason().map(String::from));
            }
            Property { name: requirement.name.clone(), missing }
        };
        statuses.into_iter().map(property).collect()
    }
}
