//! The verdict on each marked function of a specification.
//!
//! The list is made from the specification, not from the conditions, so a function that no
//! condition looks at is reported as not covered. A requirement is proved only if its own
//! conditions are, everything that they assume is proved or an assumption, and the algorithm's
//! operations are defined: the formulas of a round say nothing true about a subtraction that goes
//! below zero.

use crate::condition::{Condition, Problem, Uncovered};
use crate::name::Topic;
use crate::origin::Origin;
use heardof_core::ir::{Algorithm, SpecKind, SpecText};
use std::collections::{BTreeMap, BTreeSet};

/// The start of the name of a condition that a component requires.
pub(crate) const COMPONENT: &str = "component/";

/// What a condition, or the lack of one, is about.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Subject {
    /// The function of the specification with this index.
    Spec(usize),
    /// Every `#[progress]`, `#[termination]` and `#[rank]` function.
    Liveness,
    /// The algorithm itself, and with it every claim.
    Algorithm,
}

/// What the lowering records about its conditions.
#[derive(Default)]
pub(crate) struct Coverage {
    /// By the name of the condition.
    pub subjects: BTreeMap<String, Subject>,
    /// What has no condition, and why.
    pub gaps: Vec<(Subject, Uncovered)>,
}

/// The result of one condition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outcome {
    /// Valid for every n.
    Proved,
    /// There is a counterexample.
    Refuted,
    /// Its hypotheses contradict each other.
    Vacuous,
    /// Neither proved nor refuted.
    Unknown,
}

/// The verdict on a requirement.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Status {
    /// It holds for every n, given the assumptions.
    Proved,
    /// It is an assumption about the network, the parameters or the inputs.
    Assumed,
    /// This condition of it has a counterexample.
    Refuted(String),
    /// Neither proved nor refuted, and why.
    Unknown(String),
    /// Some part of it has no condition, and why.
    NotCovered(String),
    /// It is marked `#[sometimes]`. Only a run can show it, and no proof relies on it.
    LeftToCheck,
    /// It is the termination of a problem, and the specification has no `#[liveness]` predicate
    /// under which it could hold.
    NotClaimed,
}

impl Status {
    /// The verdict in lower case.
    pub fn word(&self) -> &'static str {
        match self {
            Status::Proved => "proved",
            Status::Assumed => "assumed",
            Status::Refuted(_) => "refuted",
            Status::Unknown(_) => "unknown",
            Status::NotCovered(_) => "not covered",
            Status::LeftToCheck => "left to check",
            Status::NotClaimed => "not claimed",
        }
    }
    /// Why it is not proved.
    pub fn reason(&self) -> Option<&str> {
        match self {
            Status::Proved | Status::Assumed | Status::LeftToCheck | Status::NotClaimed => None,
            Status::Refuted(reason) | Status::Unknown(reason) | Status::NotCovered(reason) => {
                Some(reason)
            }
        }
    }
    /// Whether other proofs may rely on it.
    pub fn is_established(&self) -> bool {
        matches!(self, Status::Proved | Status::Assumed)
    }
    /// Whether the prover has nothing left to do for it.
    pub fn is_settled(&self) -> bool {
        self.is_established() || matches!(self, Status::LeftToCheck | Status::NotClaimed)
    }
}

/// A marked function of the specification.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Requirement {
    /// The function's name.
    pub name: String,
    /// Its mark.
    pub kind: SpecKind,
    /// The names of its conditions.
    pub conditions: Vec<String>,
    gaps: Vec<String>,
    /// The requirements that its conditions assume, by name.
    premises: BTreeSet<String>,
    is_assumption: bool,
    is_claim: bool,
}

impl Requirement {
    /// The name of its attribute.
    pub fn mark(&self) -> &'static str {
        self.kind.mark()
    }
}

/// Whether a function states something about the runs of the algorithm. The others restrict which
/// runs there are.
fn is_claim(kind: &SpecKind) -> bool {
    match kind {
        SpecKind::Property
        | SpecKind::Lemma { .. }
        | SpecKind::Invariant(_)
        | SpecKind::Progress { .. }
        | SpecKind::TerminationOfEach
        | SpecKind::Rank { .. }
        | SpecKind::Termination => true,
        SpecKind::Initial
        | SpecKind::Resilience
        | SpecKind::Safety
        | SpecKind::Liveness { .. }
        | SpecKind::Fair { .. }
        | SpecKind::Sometimes
        | SpecKind::RestartLimit
        | SpecKind::Helper => false,
    }
}

/// Whether a claim is about the runs that satisfy the assumptions of liveness.
pub(crate) fn is_about_progress(kind: &SpecKind) -> bool {
    kind.is_goal() || matches!(kind, SpecKind::Progress { .. } | SpecKind::Rank { .. })
}

fn is_rank_of(rank: &SpecText, spec: &SpecText) -> bool {
    matches!(&rank.kind, SpecKind::Rank { goal, .. } if *goal == spec.name)
}

/// Whether the specification claims this function. It claims the termination that a problem brings
/// only if it says something about liveness.
pub(crate) fn claims(algorithm: &Algorithm, spec: &SpecText) -> bool {
    let is_inherited_termination = spec.kind == SpecKind::Termination && spec.problem.is_some();
    let is_about_liveness = |other: &SpecText| match other.kind {
        SpecKind::Liveness { .. }
        | SpecKind::Progress { .. }
        | SpecKind::Fair { .. }
        | SpecKind::Rank { .. }
        | SpecKind::TerminationOfEach => true,
        SpecKind::Termination => other.problem.is_none(),
        _ => false,
    };
    is_claim(&spec.kind)
        && (!is_inherited_termination || algorithm.specs.iter().any(is_about_liveness))
}

/// All marked functions of a specification, in its order.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Requirements {
    list: Vec<Requirement>,
    /// The conditions that the algorithm's operations are defined.
    definedness: Vec<String>,
}

impl Requirements {
    pub(crate) fn new(
        algorithm: &Algorithm,
        problem: &Problem,
        coverage: &Coverage,
    ) -> Requirements {
        let subject = |condition: &Condition| {
            coverage.subjects.get(&condition.name).copied().unwrap_or(Subject::Algorithm)
        };
        let marked =
            algorithm.specs.iter().enumerate().filter(|(_, spec)| {
                !matches!(spec.kind, SpecKind::Helper | SpecKind::RestartLimit)
            });
        let list = marked.map(|(index, spec)| {
            let is_assumption = match spec.kind {
                SpecKind::Safety => problem.assumed.contains(&spec.name),
                _ => !is_claim(&spec.kind),
            };
            // A goal and its rank are proved together, or not at all.
            let is_own = |subject: Subject| match subject {
                Subject::Spec(other) => {
                    let other_spec = &algorithm.specs[other];
                    other == index || is_rank_of(spec, other_spec) || is_rank_of(other_spec, spec)
                }
                Subject::Liveness => is_about_progress(&spec.kind),
                Subject::Algorithm => false,
            };
            let conditions: Vec<&Condition> =
                problem.conditions.iter().filter(|condition| is_own(subject(condition))).collect();
            let gaps = coverage.gaps.iter().filter(|(subject, _)| {
                is_own(*subject) || *subject == Subject::Algorithm && !is_assumption
            });
            // Any claim may rest on the guarantees of a component, and so on these conditions.
            let required = problem.conditions.iter().filter(|condition| {
                matches!(condition.topic(), Some(Topic::Component { .. }))
                    && subject(condition) == Subject::Algorithm
            });
            let used = conditions.iter().copied().chain(required);
            let hypotheses = used.flat_map(|condition| &condition.hypotheses);
            // The conditions of `linearizable` cover one round. The order implies the rest.
            let order =
                algorithm.linearization_order().filter(|_| algorithm.linearizable() == Some(index));
            Requirement {
                name: spec.name.clone(),
                kind: spec.kind.clone(),
                conditions: conditions.iter().map(|condition| condition.name.clone()).collect(),
                gaps: gaps.map(|(_, gap)| gap.to_string()).collect(),
                premises: hypotheses
                    .filter_map(|hypothesis| function(hypothesis.origin()))
                    .chain(order.unwrap_or_default().iter().copied())
                    .map(String::from)
                    .collect(),
                is_assumption,
                is_claim: claims(algorithm, spec),
            }
        });
        let definedness =
            problem.conditions.iter().filter(|condition| subject(condition) == Subject::Algorithm);
        Requirements {
            list: list.collect(),
            definedness: definedness.map(|condition| condition.name.clone()).collect(),
        }
    }

    /// The requirements.
    pub fn iter(&self) -> impl Iterator<Item = &Requirement> {
        self.list.iter()
    }
    /// The conditions that the proof of a requirement rests on, also through its premises.
    pub fn basis(&self, name: &str) -> BTreeSet<&String> {
        let mut names = vec![name];
        let mut conditions = BTreeSet::from_iter(&self.definedness);
        let mut next = 0;
        while let Some(name) = names.get(next).copied() {
            next += 1;
            for requirement in self.list.iter().filter(|it| it.name == name) {
                conditions.extend(&requirement.conditions);
                let premises = requirement.premises.iter().map(String::as_str);
                names.extend(Vec::from_iter(premises.filter(|it| !names.contains(it))));
            }
        }
        conditions
    }
    /// Whether the specification states anything about the algorithm's runs. If it does not, valid
    /// conditions are no proof of the algorithm.
    pub fn has_claim(&self) -> bool {
        self.list.iter().any(|requirement| requirement.is_claim)
    }

    /// The verdict on each requirement. `outcome` gives the result of a condition by its name, or
    /// none if it was not attempted. Pass the verdicts to
    /// [`Witnesses::withhold`](crate::witness::Witnesses::withhold), which excludes empty proofs.
    pub fn judge(&self, outcome: &dyn Fn(&str) -> Option<Outcome>) -> Vec<(&Requirement, Status)> {
        let mut judged: Vec<_> = self
            .list
            .iter()
            .map(|requirement| (requirement, self.own_status(requirement, outcome)))
            .collect();
        // Invariants assume each other, so failures are propagated until nothing changes.
        let mut failed: Vec<&str> = judged
            .iter()
            .filter(|(_, status)| !status.is_established())
            .map(|(r, _)| r.name.as_str())
            .collect();
        let mut next = 0;
        while let Some(&premise) = failed.get(next) {
            next += 1;
            for (requirement, status) in &mut judged {
                if *status == Status::Proved && requirement.premises.contains(premise) {
                    *status = Status::Unknown(format!(
                        "its proof assumes `{premise}`, which is not proved"
                    ));
                    failed.push(&requirement.name);
                }
            }
        }
        judged
    }

    /// The verdict, apart from the premises.
    fn own_status(
        &self,
        requirement: &Requirement,
        outcome: &dyn Fn(&str) -> Option<Outcome>,
    ) -> Status {
        let first = |wanted: Option<Outcome>| {
            requirement.conditions.iter().find(|name| outcome(name) == wanted)
        };
        if requirement.kind == SpecKind::Sometimes {
            Status::LeftToCheck
        } else if requirement.kind == SpecKind::Termination && !requirement.is_claim {
            Status::NotClaimed
        } else if let Some(name) = first(Some(Outcome::Refuted)) {
            Status::Refuted(name.clone())
        } else if let Some(gap) = requirement.gaps.first() {
            Status::NotCovered(gap.clone())
        } else if let Some(name) = first(Some(Outcome::Vacuous)) {
            Status::Unknown(format!("{name} is vacuous"))
        } else if let Some(name) = first(Some(Outcome::Unknown)) {
            Status::Unknown(format!("{name} is not proved"))
        } else if let Some(name) = first(None) {
            Status::Unknown(format!("{name} was not attempted"))
        } else if requirement.is_assumption {
            Status::Assumed
        } else if requirement.conditions.is_empty() {
            Status::NotCovered("it has no condition".into())
        } else if let Some(name) =
            self.definedness.iter().find(|name| outcome(name) != Some(Outcome::Proved))
        {
            Status::Unknown(format!("its proof assumes {name}, which is not proved"))
        } else {
            Status::Proved
        }
    }
}

/// The function of the specification that a hypothesis comes from.
fn function(origin: Origin<'_>) -> Option<&str> {
    match origin {
        Origin::Invariant(name)
        | Origin::Lemma(name)
        | Origin::Safety(name)
        | Origin::Liveness(name)
        | Origin::Progress(name)
        | Origin::Resilience(name)
        | Origin::Initial(name) => Some(name),
        _ => None,
    }
}
