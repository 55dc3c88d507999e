//! The prover against the checker, on an algorithm with the features.
//!
//! Example: a late message violates `claim_3` in `Round1`. All claims that the checker has
//! confirmed hold in that run, so `inductive/Round1/claim_3` must not be proved even with their
//! help. This finds a false proof of one condition, which other open ones would hide in a verdict.

use super::checked::{Checked, is_liveness};
use crate::panics::guarded;
use heardof_core::ir::{Algorithm, SpecKind, SpecText};
use heardof_prove::condition::Problem;
use heardof_prove::lower::{Lowering, lower};
use heardof_prove::prove::{Proof, Settings, Shortcuts, Verdict, prove_each};
use heardof_prove::requirement::{Outcome, Status};
use std::collections::BTreeSet;
use std::time::Duration;

/// How often the prover tries, each time without the claims that it could not prove.
const ATTEMPTS: usize = 2;

pub(super) struct Prover<'a> {
    pub(super) settings: &'a Settings,
    /// With all claims, and extended.
    pub(super) algorithm: &'a Algorithm,
    pub(super) checked: &'a Checked,
}

impl Prover<'_> {
    /// Tries to prove the last step of the counterexamples of `claims`. Returns how many it has
    /// tried; an error if it succeeds.
    pub(super) fn fails_on(&self, claims: &[&str]) -> Result<usize, String> {
        let rounds = &self.algorithm.rounds;
        let last_round = |name: &str| {
            let run = self.checked.safety[name].as_ref()?;
            let last = run.start().round + run.rounds.len().checked_sub(1)?;
            Some(&rounds[last % rounds.len()])
        };
        let violated = claims.iter().filter_map(|name| Some((*name, last_round(name)?)));

        let mut names = vec![];
        let mut problems = vec![];
        for (name, round) in violated {
            let is_kept = |spec: &SpecText| match spec.kind {
                SpecKind::Invariant(_) => spec.name == name || !self.checked.violates(&spec.name),
                _ => spec.name == name,
            };
            let Lowering { mut problem, requirements, .. } = self.lowered(&is_kept)?;

            let own = requirements.iter().filter(|requirement| requirement.name == name);
            let own = Vec::from_iter(own.flat_map(|requirement| &requirement.conditions));
            let in_round = |name: &str| name.split('/').nth(1) == Some(round.name.as_str());
            problem.conditions.retain(|c| own.contains(&&c.name) && in_round(&c.name));

            // Without a gap, the lack of a condition would be a proof.
            if problem.uncovered.is_empty() {
                names.push(name);
                problems.push(problem);
            }
        }

        if problems.is_empty() {
            return Ok(0);
        }
        for (name, proofs) in names.iter().zip(self.proofs(&problems)?) {
            if proofs.iter().all(is_proved) {
                let conditions = Vec::from_iter(proofs.iter().map(|proof| &proof.name));
                return Err(format!("`{name}` is violated, and {conditions:?} are proved"));
            }
        }
        Ok(names.len())
    }

    /// The functions that are proved together, among `claims` and those of liveness. An error if
    /// one of them is violated.
    pub(super) fn proves(&self, claims: &[&str]) -> Result<BTreeSet<String>, String> {
        let confirmed = claims.iter().map(|name| name.to_string());
        let mut kept = BTreeSet::from_iter(confirmed.chain(self.checked.liveness.keys().cloned()));

        let mut proved = BTreeSet::new();
        for _ in 0..ATTEMPTS {
            let lowering = self.lowered(&|spec| kept.contains(&spec.name))?;
            let proofs = self.proofs(std::slice::from_ref(&lowering.problem))?.concat();
            let outcome = |name: &str| {
                let proof = proofs.iter().find(|proof| proof.name == name)?;
                Some(if is_proved(proof) { Outcome::Proved } else { Outcome::Unknown })
            };

            for (requirement, status) in lowering.requirements.judge(&outcome) {
                let is_open = |name: &String| outcome(name) != Some(Outcome::Proved);
                if status == Status::Proved && kept.contains(&requirement.name) {
                    proved.insert(requirement.name.clone());
                } else if requirement.conditions.iter().any(is_open) {
                    kept.remove(&requirement.name);
                }
            }
            if kept.is_subset(&proved) {
                break;
            }
        }

        match proved.iter().find(|name| self.checked.violates(name)) {
            Some(name) => Err(format!("`{name}` is violated and proved")),
            None => Ok(proved),
        }
    }

    /// The conditions of the algorithm with only these claims.
    fn lowered(&self, is_kept: &dyn Fn(&SpecText) -> bool) -> Result<Lowering, String> {
        let has_liveness = self.algorithm.specs.iter().any(|s| is_liveness(&s.kind) && is_kept(s));

        let mut algorithm = self.algorithm.clone();
        algorithm.specs.retain(|spec| match spec.kind {
            SpecKind::Property | SpecKind::Invariant(_) => is_kept(spec),
            SpecKind::Liveness { .. } => has_liveness,
            _ => !is_liveness(&spec.kind) || is_kept(spec),
        });
        guarded(|| lower(&algorithm, Duration::MAX))
    }

    fn proofs(&self, problems: &[Problem]) -> Result<Vec<Vec<Proof>>, String> {
        let mut all = vec![];
        let mut note = |_, proofs| all.push(proofs);
        let result = guarded(|| {
            prove_each(problems, self.settings, Shortcuts::default(), &|_, _| (), &mut note)
        })?;
        result.map_err(|error| error.to_string())?;

        // A thread that panics ends the answers early.
        if all.len() < problems.len() { Err("the prover gives no answer".into()) } else { Ok(all) }
    }
}

fn is_proved(proof: &Proof) -> bool {
    matches!(proof.verdict, Verdict::Proved(_))
}
