//! Evaluates the specification and the expectations at one point of a run.
//!
//! Example: after round 4, `agreement` is false. That is a violation, unless a `#[safety]`
//! predicate was false in round 4 or before.

use super::Expectation;
use super::model::value;
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::adversary::{is_calm, is_hidden};
use heardof_core::ir::{Algorithm, Boundary, Speaks, SpecKind, SpecText};
use heardof_core::machine::{Machine, Stuck, Subject};
use heardof_core::system::SystemData;

/// Something that a user has to know about a run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Finding {
    pub kind: Kind,
    /// The function of the specification that is false, or has no result.
    pub function: Option<String>,
    pub text: String,
}

/// Findings of one point are reported in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Kind {
    /// The run breaks an assumption of the algorithm, so later violations say nothing about the
    /// algorithm.
    Outside,
    /// A choice or an expectation does not fit the algorithm, or a function cannot be evaluated.
    Inapplicable,
    /// A claim is false, or a function panics.
    Violation,
    /// An expectation is not met.
    Unmet,
    /// A choice applies, but has no effect.
    Note,
}

impl Finding {
    pub fn new(kind: Kind, text: impl Into<String>) -> Finding {
        Finding { kind, function: None, text: text.into() }
    }

    /// A statement of the scenario does not fit the algorithm.
    pub fn inapplicable(statement: impl std::fmt::Display, why: impl std::fmt::Display) -> Finding {
        Finding::new(Kind::Inapplicable, format!("`{statement}` does not apply: {why}"))
    }

    /// `what` has no result. That is a defect of the algorithm, unless the evaluation has failed.
    pub fn stuck(what: impl std::fmt::Display, why: &Stuck) -> Finding {
        match why {
            Stuck::Native(_) | Stuck::Sort(_) => {
                Finding::new(Kind::Inapplicable, format!("{what} cannot be evaluated: {why}"))
            }
            _ => Finding::new(Kind::Violation, format!("{what} has no result: {why}")),
        }
    }
}

/// What it means if a function of the specification is false.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Role {
    /// The algorithm or its argument is wrong.
    Claim,
    /// The run is not one that the algorithm is made for.
    Assumption,
    /// Nothing: it describes good rounds, progress, or a state of interest.
    Observation,
}

/// `None` for a helper.
pub fn role(spec: &SpecText) -> Option<Role> {
    match spec.kind {
        SpecKind::Property | SpecKind::Invariant(_) | SpecKind::Lemma { .. } => Some(Role::Claim),
        SpecKind::Initial | SpecKind::Resilience | SpecKind::Safety => Some(Role::Assumption),
        SpecKind::Liveness { .. } | SpecKind::Progress { .. } | SpecKind::Termination => {
            Some(Role::Observation)
        }
        SpecKind::RestartLimit => Some(Role::Assumption),
        SpecKind::Sometimes | SpecKind::TerminationOfEach => Some(Role::Observation),
        // One round says nothing about these.
        SpecKind::Fair { .. } | SpecKind::Rank { .. } => None,
        SpecKind::Helper => None,
    }
}

/// The value of each function of the specification; `None` where it does not apply.
pub type Values = Vec<Option<Result<bool, Stuck>>>;

/// A point of a run.
#[derive(Clone, Copy)]
pub struct Point<'a> {
    /// `None` if the round has no result.
    pub state: Option<&'a SystemData>,
    pub reached: Reached<'a>,
}

/// How a run has come to a point.
#[derive(Clone, Copy)]
pub enum Reached<'a> {
    /// By `init`.
    Initially,
    /// The scenario gives the state.
    Assumed,
    /// By a round from `before`. `earlier` are the heard-of sets of the round before that one.
    Round { before: &'a SystemData, heard: &'a HeardOfData, earlier: Option<&'a HeardOfData> },
}

impl<'a> Point<'a> {
    /// The arguments of `spec`, if it applies here.
    fn subject(self, algorithm: &Algorithm, spec: &SpecText) -> Option<Subject<'a>> {
        let place = |round: usize| round % algorithm.rounds.len();
        let is_among =
            |names: &[String], round: usize| names.contains(&algorithm.rounds[place(round)].name);
        let last =
            if let Reached::Round { heard, .. } = self.reached { Some(heard.round) } else { None };
        let applies = match &spec.kind {
            SpecKind::Initial => matches!(self.reached, Reached::Initially),
            SpecKind::Resilience => last.is_none(),
            SpecKind::Invariant(Boundary::Phase) => place(self.state?.round) == 0,
            SpecKind::Progress { before, .. } if before.is_empty() => place(self.state?.round) == 0,
            SpecKind::Invariant(Boundary::Before(names))
            | SpecKind::Progress { before: names, .. } => is_among(names, self.state?.round),
            SpecKind::Lemma { rounds } | SpecKind::Liveness { rounds, .. } => {
                rounds.is_empty() || is_among(rounds, last?)
            }
            _ => role(spec).is_some(),
        };
        match (spec.speaks, self.reached) {
            _ if !applies => None,
            (Speaks::State, _) => self.state.map(Subject::State),
            (Speaks::Size, _) => {
                self.state.map(|state| Subject::Size(state.now.len(), &state.parameters))
            }
            (Speaks::Step, Reached::Round { before, .. }) => {
                Some(Subject::Step(before, self.state?))
            }
            (speaks, Reached::Round { before, heard, earlier }) => {
                Subject::of_round(speaks, Some(before), earlier, heard)
            }
            _ => None,
        }
    }

    /// Evaluates every function that applies here, and compares the expectations. `calm` tells
    /// whether the round has no late message and no restart, and `linearizable` whether the run so
    /// far is linearizable, where the caller knows that.
    pub(super) fn judge(
        self,
        machine: &dyn Machine,
        expected: &[Expectation],
        calm: Option<bool>,
        linearizable: Option<Result<bool, Stuck>>,
    ) -> (Values, Vec<Finding>) {
        let algorithm = machine.algorithm();
        let specs = algorithm.specs.iter().enumerate();
        let demands_calm =
            |k: usize| machine.typed_program().is_ok_and(|typed| typed.specs[k].demands_calm());
        let evaluate = |(k, spec): (usize, &SpecText)| {
            let subject = self.subject(algorithm, spec)?;
            Some(match self.reached {
                // The text of this predicate is `true`: the language cannot state it.
                Reached::Round { .. } if is_calm(&spec.function.name) => calm.ok_or_else(|| {
                    Stuck::Sort("the late messages and restarts of the round are unknown".into())
                }),
                // The evaluator also takes the conjunct `ho.is_calm()` for true.
                _ if calm == Some(false) && demands_calm(k) => Ok(false),
                // Without a history, the formula can only refute it.
                _ if algorithm.linearizable() == Some(k) => linearizable
                    .clone()
                    .or_else(|| Some(machine.holds(k, subject)).filter(|is| *is != Ok(true)))?,
                _ => machine.holds(k, subject),
            })
        };
        let values: Values = specs.map(evaluate).collect();
        let mut findings: Vec<Finding> = algorithm
            .specs
            .iter()
            .zip(&values)
            .filter_map(|(spec, is)| self.failure(spec, is.as_ref()?))
            .collect();
        findings.extend(
            expected
                .iter()
                .filter_map(|expectation| self.compare(algorithm, &values, expectation).err()),
        );
        (values, findings)
    }

    fn failure(self, spec: &SpecText, value: &Result<bool, Stuck>) -> Option<Finding> {
        let name = &spec.name;
        let finding = match (role(spec)?, value) {
            (Role::Observation, _) | (_, Ok(true)) => return None,
            (Role::Assumption, Ok(false)) if spec.kind == SpecKind::RestartLimit => Finding::new(
                Kind::Outside,
                format!("the `#[restart_limit]` `{name}` excludes a restart in this round"),
            ),
            (Role::Assumption, Ok(false)) => {
                Finding::new(Kind::Outside, format!("the assumption `{name}` does not hold"))
            }
            (Role::Assumption, Err(why)) => {
                Finding::new(Kind::Outside, format!("the assumption `{name}` has no result: {why}"))
            }
            (Role::Claim, Ok(false))
                if matches!(
                    (&spec.kind, self.reached),
                    (SpecKind::Invariant(_), Reached::Assumed)
                ) =>
            {
                Finding::new(
                    Kind::Outside,
                    format!("the invariant `{name}` excludes the given state"),
                )
            }
            (Role::Claim, Ok(false)) => {
                Finding::new(Kind::Violation, format!("`{name}` is violated"))
            }
            (Role::Claim, Err(why)) => Finding::stuck(format_args!("`{name}`"), why),
        };
        Some(Finding { function: Some(name.clone()), ..finding })
    }

    fn compare(
        self,
        algorithm: &Algorithm,
        values: &Values,
        expectation: &Expectation,
    ) -> Result<(), Finding> {
        let inapplicable = |why: String| Finding::inapplicable(expectation, why);
        let (expected, found) = match expectation {
            Expectation::Holds(name) | Expectation::Violated(name) => {
                let found = match &values[function(algorithm, name).map_err(inapplicable)?] {
                    Some(Ok(found)) => *found,
                    Some(Err(why)) => {
                        return Err(inapplicable(format!("`{name}` has no result: {why}")));
                    }
                    None => {
                        return Err(inapplicable(format!(
                            "`{name}` is not evaluated at this point"
                        )));
                    }
                };
                (found == matches!(expectation, Expectation::Holds(_)), found.to_string())
            }
            Expectation::Field { process, field, value: text } => {
                let state =
                    self.state.ok_or_else(|| inapplicable("the round has no result".into()))?;
                let known = algorithm
                    .fields
                    .iter()
                    .find(|known| known.name == field && !is_hidden(field))
                    .zip(state.now[process.index()].field(field));
                let (known, found) = known
                    .ok_or_else(|| inapplicable(format!("the state has no field `{field}`")))?;
                if state.byzantine.contains(process) {
                    return Err(inapplicable(format!("{process} is faulty, and has no state")));
                }
                (
                    value(text, &known.sort, state.now.len()).map_err(inapplicable)? == *found,
                    found.to_string(),
                )
            }
        };
        if expected {
            return Ok(());
        }

        let text = format!("`{expectation}` is not met: the value is {found}");
        let function = if let Expectation::Holds(name) = expectation { Some(name) } else { None };
        Err(Finding { function: function.cloned(), ..Finding::new(Kind::Unmet, text) })
    }
}

/// The index of the marked function `name` in the specification.
pub fn function(algorithm: &Algorithm, name: &str) -> Result<usize, String> {
    let index = algorithm.specs.iter().position(|spec| spec.name == name && role(spec).is_some());
    index.ok_or_else(|| format!("the specification has no marked function `{name}`"))
}
