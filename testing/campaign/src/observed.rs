//! The checker and the prover against a naive observer of calls, answers and restarts.
//!
//! Each seed gives an object with clients, or a decision with restarts. The `observer` executes all
//! its short runs, and judges the `log` of each. It uses neither the extension of the adversary nor
//! the checker's histories.
//!
//! Example: `observe --seed 7 --cases 1` calls [`Case::compare`] on `Case::new(7)`.

mod design;
mod log;
mod observer;

use crate::features::Disagreement;
use crate::panics::guarded;
use crate::reading::read;
use design::Design;
use heardof_check::{Assessment, Monitor, Options, Report, Status, assess};
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::extended;
use heardof_core::{Interpreted, Machine, Pid, Sort};
use heardof_prove::lower::{Revision, lower_machine};
use heardof_prove::prove::{Settings, Verdict, prove};
use observer::{N, Observation, Observer, STUCK};
use std::collections::BTreeMap;
use std::time::Duration;

/// The algorithm of a seed.
pub struct Case(Design);

fn disagreement(kind: &'static str) -> impl Fn(String) -> Disagreement {
    move |details| Disagreement { kind, details }
}

impl Case {
    /// Draws it.
    pub fn new(seed: u64) -> Case {
        Case(Design::new(seed))
    }

    /// Its text.
    pub fn source(&self) -> String {
        self.0.source()
    }

    /// Compares the tools with the observer. Returns what they agree on, in words.
    ///
    /// # Errors
    /// The first difference, a panic of a tool, or why a tool refuses the source.
    pub fn compare(&self, settings: &Settings) -> Result<Vec<String>, Disagreement> {
        let algorithm = read(&self.source()).map_err(disagreement("the source is refused"))?;
        let machine = Interpreted::new(algorithm);
        let seen = Observer::observe(&self.0, &machine);

        let options = Options { n: Some(N..=N), phases: Some(seen.rounds), ..Options::default() };
        let checked = guarded(|| assess(&machine, &options, Monitor::default()))
            .and_then(|result| result.map_err(|error| error.to_string()))
            .map_err(disagreement("the check fails"))?;

        let mut agreed = vec![format!("algorithms observed for {} rounds", seen.rounds)];
        agreed.extend(compare_violations(&machine, &seen, &checked)?);
        if seen.violated.is_empty() {
            agreed.extend(self.compare_contents(machine.algorithm(), &seen, &checked)?);
        }
        let proof = guarded(|| compare_proofs(machine.algorithm(), &seen, settings));
        agreed.extend(proof.flatten().map_err(disagreement("the prover disagrees"))?);
        Ok(agreed)
    }

    /// What the report says that the runs include has occurred, and a claim that holds lacks no
    /// kind of answer without a word.
    fn compare_contents(
        &self,
        algorithm: &Algorithm,
        seen: &Observation,
        checked: &Assessment<Report>,
    ) -> Result<Vec<String>, Disagreement> {
        let mut facts = vec![("a restart".to_string(), !seen.restarted.is_empty())];
        for (p, role) in Pid::all(N).zip(["Server", "Client"]) {
            facts.push((format!("a restart in the role {role}"), seen.restarted.contains(&p)));
        }

        let of_clients = facts.len();
        if let (Some(_), Sort::Enum(_, variants)) = (self.0.object, &algorithm.request) {
            for (name, _) in variants {
                facts.push((format!("an answer to {name}"), seen.answered.contains(name)));
            }
            facts.push(("a call after another process's answer".into(), seen.has_succession));
        }

        let holds = checked.requirements.iter().any(|it| it.status == Status::Holds);
        let mut agreed = vec![];
        for (k, (element, has_occurred)) in facts.into_iter().enumerate() {
            let is_reported = checked.contents.iter().any(|it| it.to_string() == element);
            let is_noted = checked.report.notes.iter().any(|note| note.contains(&element));
            let is_wrong = match has_occurred {
                true => k >= of_clients && !is_reported,
                false => is_reported || k >= of_clients && holds && !is_noted,
            };

            if is_wrong {
                let details = format!("{element}: observed {has_occurred}, reported {is_reported}");
                return Err(disagreement("the report has other contents")(details));
            }
            agreed.extend(is_reported.then(|| format!("the runs include {element}")));
        }
        Ok(agreed)
    }
}

/// The same claims are violated, after the same number of rounds.
fn compare_violations(
    machine: &dyn Machine,
    seen: &Observation,
    checked: &Assessment<Report>,
) -> Result<Vec<String>, Disagreement> {
    let mut found = BTreeMap::new();
    for violation in &checked.report.violations {
        let replayed = violation.run.replay(machine).map_err(|error| error.to_string());
        replayed.map_err(disagreement("a run does not replay"))?;
        let rounds = violation.run.rounds.len() + usize::from(violation.property == STUCK);
        found.insert(violation.property.clone(), rounds);
    }

    // The checker takes no step from a state in which a process can panic.
    let horizon = seen.violated.get(STUCK).copied().unwrap_or(usize::MAX);
    let mut expected = seen.violated.clone();
    for all in [&mut found, &mut expected] {
        all.retain(|name, rounds| *rounds < horizon || name == STUCK);
    }

    let details = format!("in {} rounds: observed {expected:?}, checked {found:?}", seen.rounds);
    if expected.keys().any(|name| !found.contains_key(name)) {
        return Err(disagreement("the checker misses a violation")(details));
    } else if found != expected {
        return Err(disagreement("the checker has a violation of its own")(details));
    }

    let holding = checked.requirements.iter().filter(|it| it.status == Status::Holds);
    let holding = holding.map(|it| format!("{} holds", it.name));
    Ok(holding.chain(found.keys().map(|name| format!("{name} is violated"))).collect())
}

/// The prover proves no violated property of steps, without an invariant.
fn compare_proofs(
    algorithm: &Algorithm,
    seen: &Observation,
    settings: &Settings,
) -> Result<Vec<String>, String> {
    if algorithm.linearizable().is_some() {
        return Ok(vec![]);
    }

    let extension = extended(algorithm).map_err(|error| error.to_string())?;
    let machine = Interpreted::new(extension.unwrap_or_else(|| algorithm.clone()));
    let lowering = lower_machine(&machine, Duration::MAX, Revision::Current);
    if let Some(gap) = lowering.problem.uncovered.first() {
        return Err(format!("not covered: {gap}"));
    }
    let proofs = prove(&lowering.problem, settings, &|_| ()).map_err(|error| error.to_string())?;
    let is_proved = |name: &String| {
        proofs.iter().any(|it| it.name == *name && matches!(it.verdict, Verdict::Proved(_)))
    };

    let mut agreed = vec![];
    for claim in lowering.requirements.iter().filter(|it| !it.conditions.is_empty()) {
        match (claim.conditions.iter().all(is_proved), seen.violated.contains_key(&claim.name)) {
            (true, true) => return Err(format!("`{}` is violated and proved", claim.name)),
            (true, false) => agreed.push(format!("{} is proved", claim.name)),
            (false, _) => {}
        }
    }
    Ok(agreed)
}
