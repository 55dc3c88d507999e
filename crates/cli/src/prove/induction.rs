//! After a failed inference, searches for one step that breaks each unproved property.
//!
//! The counterexample to `property/Vote/agreement` is any state that violates agreement, and tells
//! the user nothing. So a copy of the algorithm gets the unproved properties as invariants, and the
//! report shows a counterexample to `inductive/Vote/agreement`. No verdict depends on that copy.

use super::cross_check;
use super::judgement::{Judged, Judgement};
use crate::Failure;
use crate::refuted::Refuted;
use crate::registry::Entry;
use crate::stage::{stage, times};
use heardof_core::ir::{Boundary, Speaks, SpecKind};
use heardof_prove::condition::{Condition, ConditionKind, Problem};
use heardof_prove::lower::Lowering;
use heardof_prove::notation;
use heardof_prove::prove::{self, Proof, Settings, Shortcuts, Verdict};
use heardof_prove::requirement::{Outcome, Requirement, Status};
use serde_json::{Value, json};
use std::time::Duration;

/// The most work for one condition.
const CONDITION: Duration = Duration::from_secs(3);

/// What an induction over the rounds shows of one unproved property.
pub(crate) struct Induction {
    property: String,
    /// The unproved properties of one state, which the first state of the step satisfies.
    assumed: Vec<String>,
    finding: Finding,
}

enum Finding {
    /// A step of this round violates the property.
    Step { round: String, counterexample: Refuted },
    /// An initial state violates it.
    InitialState(Refuted),
    /// Neither exists.
    Inductive,
    /// The prover has no answer. This is the first counterexample of the ordinary proof.
    Unknown(Refuted),
}

/// Examines the properties that have a counterexample, unless a run shows a mistake. The result
/// supersedes their counterexamples in `judgement`.
pub(crate) fn examine(
    entry: &Entry,
    judgement: &mut Judgement<'_>,
    settings: &Settings,
) -> Result<Vec<Induction>, Failure> {
    let properties = judgement.requirements.iter().map(|(requirement, _)| *requirement);
    let properties = Vec::from_iter(properties.filter(|r| r.kind == SpecKind::Property));
    let failed = Vec::from_iter(properties.iter().filter_map(|&property| {
        let mut own = judgement.conditions.iter().filter(|judged| is_claim_of(property, judged));
        Some((property, own.find_map(|judged| judged.refuted.clone())?))
    }));
    if failed.is_empty() || judgement.runs.is_some() {
        return Ok(vec![]);
    }

    let is_unproved = |property: &&Requirement| {
        judgement.conditions.iter().any(|j| is_claim_of(property, j) && !j.is_proved())
    };
    let unproved = properties.iter().copied().filter(is_unproved).map(|p| p.name.as_str());
    let copy = Strengthened::new(entry, &Vec::from_iter(unproved), settings);

    let mut inductions = vec![];
    for (property, original) in failed {
        inductions.push(Induction {
            property: property.name.clone(),
            assumed: copy.assumed.clone(),
            finding: copy.examine(&property.name, original)?,
        });
        for judged in &mut judgement.conditions {
            judged.is_superseded |= is_claim_of(property, judged) && judged.refuted.is_some();
        }
    }
    Ok(inductions)
}

/// Whether a condition says that the property holds, and not that it is defined.
fn is_claim_of(property: &Requirement, judged: &Judged<'_>) -> bool {
    judged.proof.kind == ConditionKind::Property && property.conditions.contains(&judged.proof.name)
}

/// The algorithm with its unproved properties of one state as invariants.
struct Strengthened {
    entry: Entry,
    assumed: Vec<String>,
    lowering: Lowering,
    settings: Settings,
}

impl Strengthened {
    fn new(entry: &Entry, unproved: &[&str], settings: &Settings) -> Strengthened {
        let mut algorithm = entry.machine.algorithm().clone();
        let mut assumed = vec![];
        for spec in &mut algorithm.specs {
            if spec.speaks == Speaks::State && unproved.contains(&spec.name.as_str()) {
                spec.kind = SpecKind::Invariant(Boundary::Always);
                assumed.push(spec.name.clone());
            }
        }

        let entry = entry.extended(algorithm);
        let mut lowering = cross_check::lower(&entry, settings.timeout);
        notation::set(&mut lowering, entry.machine.algorithm());

        let settings = Settings { timeout: settings.timeout.min(CONDITION), ..settings.clone() };
        Strengthened { entry, assumed, lowering, settings }
    }

    /// `original` is the counterexample of the ordinary proof.
    fn examine(&self, property: &str, original: Refuted) -> Result<Finding, Failure> {
        let Some(problem) = self.problem(property) else { return Ok(Finding::Unknown(original)) };
        let timeout = self.settings.timeout;
        // Besides the conditions, the survey, the explanation and the replay have the timeout.
        let work = times(timeout, 2 * problem.conditions.len() + 2);
        let activity = format!("searching for a step that breaks {property}");
        let _stage = stage(&self.entry.name, &activity, work);

        let proofs = self.prove(&problem)?;
        let pairs = problem.conditions.iter().zip(&proofs);
        let models = pairs.filter_map(|(condition, proof)| match &proof.verdict {
            Verdict::Refuted(model) => Some((condition, model)),
            _ => None,
        });
        let Some((condition, model)) = models.min_by_key(|(_, model)| model.n) else {
            let is_valid = proofs.iter().all(|proof| matches!(proof.verdict, Verdict::Proved(_)));
            return Ok(if is_valid { Finding::Inductive } else { Finding::Unknown(original) });
        };

        let counterexample = original.another(&self.entry, &problem, condition, model, timeout);
        Ok(match condition.hypotheses.iter().find_map(|h| h.origin().round()) {
            Some(round) => Finding::Step { round: round.into(), counterexample },
            None => Finding::InitialState(counterexample),
        })
    }

    /// The conditions that a property holds initially and after each round, if all have formulas.
    fn problem(&self, property: &str) -> Option<Problem> {
        let Lowering { problem, requirements, .. } = &self.lowering;
        let judged = requirements.judge(&|_| Some(Outcome::Proved));
        let (requirement, _) = judged.into_iter().find(|(requirement, status)| {
            requirement.name == property && !matches!(status, Status::NotCovered(_))
        })?;

        let is_own = |condition: &Condition| {
            condition.kind != ConditionKind::Defined
                && requirement.conditions.contains(&condition.name)
        };
        let mut problem = problem.clone();
        problem.conditions.retain(is_own);
        Some(problem)
    }

    /// Tries the conditions until one is refuted.
    fn prove(&self, problem: &Problem) -> Result<Vec<Proof>, Failure> {
        let shortcuts = Shortcuts { stop_at_refutation: true, early_quantifiers: true };
        let mut proofs = vec![];
        let problems = std::slice::from_ref(problem);
        let mut ended = |_, found| proofs = found;
        prove::prove_each(problems, &self.settings, shortcuts, &|_, _| (), &mut ended)
            .map_err(|error| Failure::usage(error.to_string()))?;
        Ok(proofs)
    }
}

impl Induction {
    pub(crate) fn is_inductive(&self) -> bool {
        matches!(self.finding, Finding::Inductive)
    }

    pub(crate) fn text(&self) -> String {
        let names = Vec::from_iter(self.assumed.iter().map(|name| format!("`{name}`")));
        let premises = match names.is_empty() {
            true => "all invariants".into(),
            false => format!("{} and all invariants", names.join(", ")),
        };

        let finding = match &self.finding {
            Finding::Step { round, counterexample } => format!(
                "this step of the round `{round}` breaks it\n  the state before the step \
                 satisfies {premises}\n{}",
                counterexample.details()
            ),
            Finding::InitialState(state) => {
                format!("this initial state breaks it\n{}", state.details())
            }
            Finding::Inductive => format!(
                "no step breaks it from a state that satisfies {premises}\n  what to do: {}\n",
                self.advice()
            ),
            Finding::Unknown(original) => format!(
                "the invariants allow this counterexample\n  the prover could not decide whether \
                 a step breaks it from a state that satisfies {premises}\n{}",
                original.details()
            ),
        };
        format!("`{}` is not proved: {finding}", self.property)
    }

    /// The next step for a property that is inductive.
    fn advice(&self) -> &'static str {
        if self.assumed.iter().all(|name| *name == self.property) {
            "it is inductive, so state it as an `#[invariant(always)]` too"
        } else {
            "prove the others first, and state these properties as `#[invariant(always)]` too"
        }
    }

    /// An element of the field `induction` in `--json`.
    pub(crate) fn json(&self) -> Value {
        let (result, round, counterexample) = match &self.finding {
            Finding::Step { round, counterexample } => ("step", Some(round), Some(counterexample)),
            Finding::InitialState(state) => ("initial state", None, Some(state)),
            Finding::Inductive => ("inductive", None, None),
            Finding::Unknown(_) => ("unknown", None, None),
        };
        json!({
            "property": self.property,
            "assumed": self.assumed,
            "result": result,
            "round": round,
            "counterexample": counterexample.map(Refuted::json),
        })
    }
}
