//! The checker's verdicts on one form of a design, and their comparison with those on another.
//!
//! Example: one form counts something and is explored for six rounds, while the other reaches a
//! fixpoint. A counterexample of seven rounds is then no difference.

use super::design::Bounds;
use crate::panics::guarded;
use heardof_check::requirement::Reason;
use heardof_check::{
    Assessment, Counterexample, Monitor, Options, Report, Status, ViolationKind, assess,
};
use heardof_core::ir::SpecKind;
use heardof_core::{Interpreted, Machine};
use std::collections::BTreeMap;

/// The checker gives up after this many successors for one value of the parameters.
const MAX_SUCCESSORS: u64 = 20_000;

/// The result of a complete check.
pub(super) struct Checked {
    /// The rounds that were explored; `usize::MAX` at a fixpoint.
    rounds: usize,
    /// Of each property and invariant: a shortest counterexample, unless it holds.
    pub(super) safety: BTreeMap<String, Option<Counterexample>>,
    /// Of each termination and stage of progress that is decided: whether it holds.
    pub(super) liveness: BTreeMap<String, bool>,
}

pub(super) fn options(bounds: Bounds) -> Options {
    Options {
        n: Some(bounds.n..=bounds.n),
        phases: Some(bounds.phases),
        limit_asked: Some(MAX_SUCCESSORS),
        ..Options::default()
    }
}

impl Checked {
    /// Checks `machine` and replays the counterexamples; `None` if it has too many successors.
    pub(super) fn new(machine: &Interpreted, options: &Options) -> Result<Option<Checked>, String> {
        let for_safety = Options { liveness: false, ..options.clone() };
        let Some(assessment) = assessed(machine, &for_safety)? else { return Ok(None) };
        let Report { figures, violations, .. } = assessment.report;

        let mut safety = BTreeMap::new();
        for requirement in assessment.requirements.into_iter().filter(|r| is_safety(&r.kind)) {
            let violation = violations.iter().find(|found| found.property == requirement.name);
            match (requirement.status, violation) {
                // A random limit may exclude every restart. The check is still complete.
                (Status::Holds | Status::Unknown(Reason::Gap), None)
                | (Status::Violated, Some(_)) => {}
                (status, _) => return Err(format!("`{}` is {status:?}", requirement.name)),
            }
            safety.insert(requirement.name, violation.map(|violation| violation.run.clone()));
        }

        let rounds = figures.iter().filter_map(|row| row.rounds).min().unwrap_or(usize::MAX);
        Ok(Some(Checked { rounds, safety, liveness: liveness(machine, options)? }))
    }

    /// Whether the function of this name has a counterexample.
    pub(super) fn violates(&self, name: &str) -> bool {
        matches!(self.safety.get(name), Some(Some(_))) || self.liveness.get(name) == Some(&false)
    }

    /// Demands the same verdicts, and counterexamples of the same length, in the rounds that both
    /// have explored. Returns how many verdicts on liveness both have.
    pub(super) fn compare(&self, other: &Checked) -> Result<usize, String> {
        if !self.safety.keys().eq(other.safety.keys()) {
            return Err(format!(
                "verdicts on {:?} and {:?}",
                self.safety.keys(),
                other.safety.keys()
            ));
        }

        let rounds = self.rounds.min(other.rounds);
        let length = |run: &Option<Counterexample>| {
            run.as_ref().map(|run| run.rounds.len()).filter(|length| *length <= rounds)
        };
        for ((name, own), others) in self.safety.iter().zip(other.safety.values()) {
            let [own, others] = [own, others].map(length);
            if own != others {
                return Err(format!("`{name}` is violated after {own:?} and {others:?} rounds"));
            }
        }

        let mut compared = 0;
        for (name, own) in self.liveness.iter().filter(|_| self.rounds == other.rounds) {
            match other.liveness.get(name) {
                Some(others) if others != own => {
                    return Err(format!("that `{name}` holds is {own} and {others}"));
                }
                Some(_) => compared += 1,
                None => {}
            }
        }
        Ok(compared)
    }
}

fn is_safety(kind: &SpecKind) -> bool {
    matches!(kind, SpecKind::Property | SpecKind::Invariant(_))
}

pub(super) fn is_liveness(kind: &SpecKind) -> bool {
    matches!(kind, SpecKind::Termination | SpecKind::Progress { .. })
}

/// The verdicts on liveness. They need a check of their own, because a violation of safety leaves
/// them open.
fn liveness(machine: &Interpreted, options: &Options) -> Result<BTreeMap<String, bool>, String> {
    if !machine.algorithm().specs.iter().any(|spec| is_liveness(&spec.kind)) {
        return Ok(BTreeMap::new());
    }

    let mut algorithm = machine.algorithm().clone();
    algorithm.specs.retain(|spec| !is_safety(&spec.kind));
    let assessment = assessed(&Interpreted::new(algorithm), options)?;

    let requirements = assessment.into_iter().flat_map(|assessment| assessment.requirements);
    let decided = requirements
        .filter(|r| is_liveness(&r.kind) && matches!(r.status, Status::Holds | Status::Violated));
    Ok(decided.map(|r| (r.name, r.status == Status::Holds)).collect())
}

/// A complete check whose counterexamples replay; `None` if it has too many successors.
fn assessed(
    machine: &Interpreted,
    options: &Options,
) -> Result<Option<Assessment<Report>>, String> {
    let assessment = guarded(|| assess(machine, options, Monitor::default()))?;
    let assessment = assessment.map_err(|error| error.to_string())?;

    for violation in &assessment.report.violations {
        // No generated function can panic.
        if violation.kind == ViolationKind::Stuck {
            return Err(format!("a step is stuck: {}", violation.explanation));
        }
        let replayed = violation.run.replay(machine);
        replayed.map_err(|error| format!("`{}` does not replay: {error}", violation.property))?;
    }
    Ok(assessment.incomplete.is_none().then_some(assessment))
}
