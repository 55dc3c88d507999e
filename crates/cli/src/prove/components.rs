//! Adds the components of an algorithm to its proof.
//!
//! Example: `prove consensus_commit` first proves `consensus_commit@consensus`, and then the outer
//! algorithm from that one's properties. The second proof counts only with the first.

use super::cross_check;
use crate::registry::{Entry, Registry};
use crate::{Failure, Verdict};
use heardof_core::describe::check_requirement_names;
use heardof_core::ir::components::{Contract, with_contracts};
use heardof_core::ir::objects::claims;
use heardof_core::ir::{Algorithm, SpecKind, adversary, calls};
use heardof_prove::condition::Problem;
use heardof_prove::origin::Origin;
use heardof_prove::requirement::{Requirement, Status};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Each entry behind its components, at any depth.
pub(crate) fn with_components<'a>(entries: &[&'a Entry]) -> Vec<&'a Entry> {
    let mut all = vec![];
    for entry in entries {
        all.extend(with_components(&Vec::from_iter(entry.components())));
        all.push(*entry);
    }

    // An object with claims is an entry of its own, and a component of the algorithm around it.
    let mut objects = BTreeSet::new();
    let is_claimed = |entry: &Entry| entry.machine.algorithm().is_object();
    all.retain(|entry| !is_claimed(entry) || objects.insert((&entry.name, entry.digest())));
    all
}

/// The entry for the prover, if it has components, an object, late messages, restarts or clients.
pub(crate) fn contracted(
    registry: &Registry,
    entry: &Entry,
    timeout: Duration,
) -> Result<Option<Entry>, Failure> {
    let for_prover = || {
        let general = entry.generalized();
        let base = general.as_ref().unwrap_or(entry);
        let result = base.extended(contracts(base.machine.algorithm())?);

        // Contracts only add claims, and the checker has no other form of the adversary's choices.
        let is_rewritten = general.is_some() || calls::needs_assertions(entry.machine.algorithm());
        Ok(Some(if is_rewritten { result.rewritten_from(entry) } else { result }))
    };
    if adversary::needs_extension(entry.machine.algorithm()) {
        super::adversary::compare_compiled(registry, entry)?;
        return for_prover();
    }
    if entry.machine.algorithm().is_object() {
        return for_prover();
    }
    if entry.components().is_empty() && !calls::needs_assertions(entry.machine.algorithm()) {
        return Ok(None);
    }

    // The result runs on the evaluator, so compiled code is compared with the flat formulas here.
    if entry.is_compiled {
        let flat = cross_check::lower(entry, timeout);
        cross_check::of_entry(registry, entry, &flat, timeout)
            .map_err(|objection| Failure::usage(format!("{}: {}", entry.name, objection.text())))?;
    }
    for_prover()
}

/// The algorithm for the prover: with its late messages and restarts, or else with the contracts of
/// its components. Those were proved without these faults. An object also asserts its calls.
pub(crate) fn contracts(algorithm: &Algorithm) -> Result<Algorithm, Failure> {
    let result = if algorithm.is_object() {
        Ok(claims::with_inductive_properties(algorithm))
    } else if calls::needs_assertions(algorithm) {
        calls::with_assertions(algorithm.clone()).and_then(|asserted| with_contracts(&asserted))
    } else {
        adversary::extended(algorithm).transpose().unwrap_or_else(|| with_contracts(algorithm))
    };
    // A contract has clauses of its own beside the component's requirements.
    let result = result.and_then(|all| check_requirement_names(&all).map(|()| all));
    result.map_err(|error| Failure::usage(format!("{} cannot be proved: {error}", algorithm.name)))
}

/// The verdicts so far, by the name and the digest of the algorithm.
#[derive(Default)]
pub(crate) struct Verdicts(BTreeMap<(String, String), Verdict>);

impl Verdicts {
    pub(crate) fn record(&mut self, entry: &Entry, verdict: Verdict) {
        self.0.insert((entry.name.clone(), entry.digest()), verdict);
    }

    pub(crate) fn are_components_proved(&self, entry: &Entry) -> bool {
        entry.components().iter().all(|inner| self.is_proved(inner))
    }

    /// Turns "proved" into "unknown" unless every component of `entry` is proved.
    pub(crate) fn withhold(&self, entry: &Entry, requirements: &mut [(&Requirement, Status)]) {
        let Some(open) = entry.components().iter().find(|inner| !self.is_proved(inner)) else {
            return;
        };
        let reason = format!("its proof assumes `{}`, which is not proved", open.name);
        for (_, status) in requirements.iter_mut().filter(|(_, status)| *status == Status::Proved) {
            *status = Status::Unknown(reason.clone());
        }
    }

    /// What the conditions of `entry` assume of each component, and require for it.
    pub(crate) fn usage(&self, entry: &Entry, problem: &Problem) -> Vec<Usage> {
        let contracts = Contract::all(entry.machine.algorithm());
        let mut contracts = contracts.iter();
        let usage = |inner: &Entry| {
            let mut usage = match contracts.next() {
                Some(contract) => Usage::of(contract, problem),
                None if inner.is_object() => Usage::of_object(inner.machine.algorithm()),
                None => return None,
            };
            usage.name.clone_from(&inner.name);
            usage.is_proved = self.is_proved(inner);
            Some(usage)
        };
        entry.components().iter().filter_map(usage).collect()
    }

    fn is_proved(&self, entry: &Entry) -> bool {
        self.0.get(&(entry.name.clone(), entry.digest())) == Some(&Verdict::Holds)
    }
}

/// The role of one component in a proof.
#[derive(Default)]
pub(crate) struct Usage {
    name: String,
    algorithm: String,
    is_proved: bool,
    assumed: Vec<String>,
    /// The properties and terminations that no condition assumes.
    not_assumed: Vec<String>,
    required: Vec<String>,
}

impl Usage {
    /// The proof is for every object, and so assumes only that this one does not panic.
    fn of_object(object: &Algorithm) -> Usage {
        let assumed = vec![heardof_core::object::NEVER_PANICS.into()];
        Usage { algorithm: object.name.clone(), assumed, ..Usage::default() }
    }

    fn of(Contract { component, coordinator, .. }: &Contract, problem: &Problem) -> Usage {
        let mut usage = Usage { algorithm: component.algorithm.name.clone(), ..Usage::default() };
        usage.required.extend(["unstarted", "input_stays"].map(String::from));
        usage.required.extend(coordinator.map(|_| "coordinator".into()));

        for spec in &component.algorithm.specs {
            let name = format!("{}.{}", component.name, spec.name);
            let origins = [Origin::Invariant(&name), Origin::Lemma(&name), Origin::Progress(&name)];
            let mut hypotheses = problem.conditions.iter().flat_map(|c| &c.hypotheses);
            let mut goals = problem.conditions.iter().map(|c| crate::refuted::about(&c.name));
            let list = match spec.kind {
                SpecKind::Property | SpecKind::Termination => {
                    let is_assumed = hypotheses.any(|h| origins.contains(&h.origin()));
                    if is_assumed { &mut usage.assumed } else { &mut usage.not_assumed }
                }
                _ if goals.any(|goal| goal == name) => &mut usage.required,
                _ => continue,
            };
            list.push(spec.name.clone());
        }
        usage
    }

    pub(crate) fn text(&self) -> String {
        let verdict = if self.is_proved { "proved" } else { "NOT PROVED" };
        let mut text = format!("component {} ({}): {verdict}\n", self.name, self.algorithm);
        let lists = [
            ("assumed of it", &self.assumed),
            ("not assumed", &self.not_assumed),
            ("required by it", &self.required),
        ];
        for (title, names) in lists.into_iter().filter(|(_, names)| !names.is_empty()) {
            text += &format!("  {title}: {}\n", names.join(", "));
        }
        text
    }

    pub(crate) fn json(&self) -> Value {
        json!({
            "component": self.name, "algorithm": self.algorithm, "proved": self.is_proved,
            "assumed": self.assumed, "not_assumed": self.not_assumed, "required": self.required,
        })
    }
}
