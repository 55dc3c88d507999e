//! Asks the prover about inferred functions, for every n.
//!
//! A condition is proved again only if its goal has changed, or a function that its proof uses. The
//! caller of the inference proves the final specification once more as a whole, so no verdict rests
//! on this.

use crate::Settings;
use crate::budget::Budget;
use crate::naming::Function;
use crate::source::{extended, joined};
use heardof_core::ir::Algorithm;
use heardof_prove::condition::{Condition, Hypothesis, Problem};
use heardof_prove::lower::lower;
use heardof_prove::origin::Origin;
use heardof_prove::prove::{self, Method, Verdict};
use heardof_prove::requirement::{Outcome, Status};
use heardof_prove::solver::SolverError;
use heardof_prove::ways::Ways;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// The work of a condition that the first attempt settles.
const LEAST_WORK: Duration = Duration::from_millis(30);

/// That of one which a later attempt settles, unless the limit is short.
const USUAL_WORK: Duration = Duration::from_millis(500);

/// An estimate of the work that a proof has taken. Unlike its time, it is the same in every run.
fn work(proof: &prove::Proof, timeout: Duration) -> Duration {
    match (&proof.verdict, proof.way) {
        (Verdict::Unknown(_), _) => timeout,
        (_, Some(_)) => USUAL_WORK.min(timeout / 8),
        (_, None) => LEAST_WORK.min(timeout),
    }
}

/// Proves as many conditions at a time as the budget could pay for. Those beyond it stay unknown.
fn within_budget(
    problem: &Problem,
    settings: &prove::Settings,
    budget: &Budget<'_>,
) -> Result<Vec<prove::Proof>, SolverError> {
    let progress = budget.progress;
    let done = AtomicUsize::new(0);
    let total = problem.conditions.len();
    let report = |proof: &prove::Proof| {
        let number = done.fetch_add(1, Ordering::Relaxed) + 1;
        progress(format!("proving {number} of {total}, {}", proof.name));
    };

    let mut part = problem.clone();
    let mut proofs = vec![];
    while proofs.len() < problem.conditions.len() && !budget.left_for_proofs().is_zero() {
        let affordable = budget.left_for_proofs().div_duration_f64(settings.timeout) as usize;
        part.conditions =
            problem.conditions[proofs.len()..].iter().take(affordable.max(1)).cloned().collect();
        for proof in prove::prove(&part, settings, &report)? {
            budget.spend(work(&proof, settings.timeout));
            proofs.push(proof);
        }
    }

    let skipped = problem.conditions[proofs.len()..].iter().map(|condition| prove::Proof {
        name: condition.name.clone(),
        kind: condition.kind,
        verdict: Verdict::Unknown(prove::Unknown::Stopped("the budget is spent".into())),
        way: None,
        time: Duration::ZERO,
    });
    proofs.extend(skipped);
    Ok(proofs)
}

/// Whether a condition assumes a round.
pub(crate) fn has_round(condition: &Condition) -> bool {
    condition.hypotheses.iter().any(|hypothesis| hypothesis.origin().round().is_some())
}

/// A condition without a proof.
#[derive(Clone, Debug)]
pub(crate) struct Open {
    pub condition: String,
    /// The inferred function that is its goal.
    pub function: Option<String>,
    /// The number of processes of its counterexample, if it has one.
    pub refuted: Option<u32>,
    /// Whether it is about a round, so that lemmas can help.
    pub has_round: bool,
}

pub(crate) struct Prover<'a> {
    algorithm: &'a Algorithm,
    settings: &'a Settings,
    budget: &'a Budget<'a>,
    /// By the name of a condition and the body of its goal, the bodies of the inferred functions
    /// that its proof uses.
    proved: BTreeMap<(String, String), Vec<String>>,
    /// What has led to the proofs.
    pub ways: Ways,
}

impl<'a> Prover<'a> {
    pub(crate) fn new(
        algorithm: &'a Algorithm,
        settings: &'a Settings,
        budget: &'a Budget<'a>,
    ) -> Self {
        Prover { algorithm, settings, budget, proved: BTreeMap::new(), ways: Ways::new() }
    }

    /// Tries the conditions of the `functions` and the `wanted` ones, each with the work of
    /// `timeout`. Returns those without a proof.
    pub(crate) fn attempt(
        &mut self,
        functions: &[&Function],
        wanted: &BTreeSet<&str>,
        timeout: Duration,
    ) -> Result<Vec<Open>, SolverError> {
        let lacking = |function: &Function| Open {
            condition: function.name.clone(),
            function: Some(function.name.clone()),
            refuted: None,
            has_round: false,
        };
        let Ok(algorithm) = extended(self.algorithm, &joined(functions.iter().copied())) else {
            return Ok(functions.iter().copied().map(lacking).collect());
        };
        let lowering = lower(&algorithm, self.settings.budget);
        let inferred =
            |name: &str| functions.iter().copied().find(|function| function.name == name);
        let mut owners = BTreeMap::new();
        for requirement in lowering.requirements.iter() {
            let Some(function) = inferred(&requirement.name) else { continue };
            owners.extend(requirement.conditions.iter().map(|name| (name.as_str(), function)));
        }
        let key = |condition: &Condition| {
            let body = owners.get(condition.name.as_str()).map(|function| function.body.clone());
            (condition.name.clone(), body.unwrap_or_default())
        };
        let used = |hypotheses: &[Hypothesis]| -> Vec<String> {
            let function = |h: &Hypothesis| match h.origin() {
                Origin::Invariant(name) | Origin::Lemma(name) => inferred(name),
                _ => None,
            };
            hypotheses.iter().filter_map(function).map(|function| function.body.clone()).collect()
        };
        let mut problem = lowering.problem.clone();
        problem.conditions.retain(|condition| {
            let assumed = used(&condition.hypotheses);
            let known = self.proved.get(&key(condition));
            let is_known = known.is_some_and(|used| used.iter().all(|body| assumed.contains(body)));
            let name = condition.name.as_str();
            (wanted.contains(name) || owners.contains_key(name)) && !is_known
        });

        let Settings { solver, seed, threads, .. } = self.settings.clone();
        let settings = prove::Settings { solver, seed, threads, timeout };
        let proofs = within_budget(&problem, &settings, self.budget)?;
        // A function without a formula has no condition that could fail.
        let judged = lowering.requirements.judge(&|_| Some(Outcome::Proved));
        let uncovered = judged.iter().filter(|(_, status)| matches!(status, Status::NotCovered(_)));
        let uncovered = uncovered.filter_map(|(requirement, _)| inferred(&requirement.name));
        let mut open = Vec::from_iter(uncovered.map(lacking));
        for (condition, proof) in problem.conditions.iter().zip(proofs) {
            let refuted = match proof.verdict {
                Verdict::Proved(method) => {
                    let hypotheses = match &method {
                        Method::Ground { assumptions, .. } => assumptions,
                        _ => &condition.hypotheses,
                    };
                    self.proved.insert(key(condition), used(hypotheses));
                    self.ways.extend(proof.way.map(|way| (proof.name, way)));
                    continue;
                }
                Verdict::Refuted(model) => Some(model.n),
                Verdict::Unknown(_) => None,
            };
            open.push(Open {
                function: owners.get(proof.name.as_str()).map(|function| function.name.clone()),
                condition: proof.name,
                refuted,
                has_round: has_round(condition),
            });
        }
        Ok(open)
    }
}
