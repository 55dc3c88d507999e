//! What the runs behind a verdict must contain.
//!
//! A file declares roles, requests, restarts, late messages and faults. A claim holds, or is
//! proved, only if each of these [`Element`]s occurs in a run that fills the roles and goes on
//! afterwards. The checker and the prover's witnesses each record what their runs contain, and
//! report a [`Gap`] for the rest.
//!
//! For `Linearizable`, the runs must also answer each kind of operation, and one after the answer of
//! another process.
//!
//! Example: a `#[restart_limit]` that is false after every restart leaves the gap "no run was found
//! that has a restart and goes on".

mod sizes;

pub use sizes::Sizes;

use crate::history::{ANY_KIND, Service, kinds};
use crate::ir::adversary::{Extension, given_request, is_calm};
use crate::ir::{SpecKind, schedule};
use crate::typed::{Constructor, Effects, Spec, Typed};
use crate::{Datum, Faults, Pid, roles};
use std::collections::BTreeSet;
use std::fmt;

/// Something that a run can contain.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Element {
    /// A process of each of these roles.
    Roles(Vec<&'static str>),
    /// A request of the application.
    Request,
    /// A restart of a process.
    Restart,
    /// A message of an earlier phase.
    LateMessage,
    /// A process that does not follow the algorithm.
    ByzantineProcess,
    /// A message that is not heard as it was sent.
    AlteredMessage,
    /// A restart of a process with this role, under a limit.
    RestartOf(&'static str),
    /// An answer to an operation of this [kind](crate::history::kinds) that is no refusal.
    Answer(&'static str),
    /// The same to an operation that has started after the answer of another process.
    Succession,
}

impl Element {
    /// What an algorithm, or its extension, declares.
    pub fn declared(typed: &Typed, sizes: &Sizes) -> Vec<Element> {
        let extension = Extension::of(&typed.source);
        let extension = extension.as_ref();
        let reads_requests = || typed.visibly_has(typed.round_functions(), Effects::REQUEST);
        let events = [
            (Element::Request, extension.map_or_else(reads_requests, Extension::has_requests)),
            (Element::Restart, extension.is_some_and(Extension::may_restart)),
            (Element::LateMessage, extension.is_some_and(Extension::has_late_messages)),
            (Element::ByzantineProcess, typed.constructs(&typed.faults, Constructor::Byzantine)),
            (Element::AlteredMessage, typed.constructs(&typed.faults, Constructor::ValueFaults)),
        ];

        let events = events.into_iter().filter_map(|(event, is_on)| is_on.then_some(event));
        let mut all = Vec::from_iter(sizes.combinations().map(Element::Roles).chain(events));

        // Only a limit can spare a role.
        if extension.is_some_and(|it| !it.limits().is_empty()) {
            let roles = BTreeSet::from_iter(sizes.combinations().flatten());
            all.extend(roles.iter().copied().filter(|_| roles.len() > 1).map(Element::RestartOf));
        }
        if typed.source.linearizable().is_some() {
            all.extend(kinds(given_request(&typed.source)).into_iter().map(Element::Answer));
            all.push(Element::Succession);
        }
        all
    }

    /// Whether it belongs to the history of the clients.
    pub fn is_of_clients(&self) -> bool {
        matches!(self, Element::Answer(_) | Element::Succession)
    }

    /// Why runs that have this `evidence` leave no gap, although they lack the element.
    pub fn excuse(&self, evidence: Evidence) -> Option<&'static str> {
        match (self, evidence.tried, evidence.outlasted) {
            (Element::Request, Some(Impact::Nothing), Some(_)) => Some("none changes a state"),
            (Element::RestartOf(_), Some(Impact::Nothing | Impact::Ghosts), None) => {
                Some("a limit excludes it")
            }
            (Element::Succession, None, _) => {
                Some("those that were tried have calls at only one process")
            }
            _ => None,
        }
    }

    /// Whether a system of `n` processes fills the roles, and has room for the element.
    pub fn fits(&self, sizes: &Sizes, n: usize, parameters: &Datum, faults: Faults) -> bool {
        match self {
            _ if !sizes.fills(parameters) => false,
            Element::Roles(roles) => sizes.roles_in(parameters) == *roles,
            Element::ByzantineProcess => {
                n > 1 && matches!(faults, Faults::Byzantine { at_most: 1.. })
            }
            Element::AlteredMessage => matches!(faults, Faults::Value { at_most: 1.. }),
            Element::RestartOf(role) => sizes.roles_in(parameters).contains(role),
            Element::Succession => n > 1,
            Element::Request | Element::Restart | Element::LateMessage | Element::Answer(_) => true,
        }
    }

    /// The assumptions of `claim` that can exclude it, or end the runs after it, as indices of
    /// `specs`.
    pub fn obstacles(&self, typed: &Typed, claim: Claim) -> Vec<usize> {
        let is_predicate = |k: &usize| claim.assumes(&typed.specs[*k]);
        let sees_effect = claim.watches_state(typed);

        let is_obstacle = |k: &usize| match self {
            Element::Restart | Element::RestartOf(_)
                if typed.specs[*k].kind == SpecKind::RestartLimit =>
            {
                true
            }
            Element::Answer(_) | Element::Succession => false,
            Element::Request if restricts_all_runs(&typed.specs[*k]) => true,
            Element::Request | Element::Restart | Element::RestartOf(_) => {
                sees_effect && is_predicate(k)
            }
            Element::LateMessage | Element::AlteredMessage => {
                typed.specs[*k].kind == SpecKind::Safety || sees_effect && is_predicate(k)
            }
            Element::Roles(_) | Element::ByzantineProcess => {
                is_predicate(k) || typed.specs[*k].kind == SpecKind::Initial
            }
        };
        (0..typed.specs.len()).filter(is_obstacle).collect()
    }

    /// The evidence before any run. An assumption may keep the algorithm from reading its requests,
    /// so with one a request has to change something.
    pub fn initial_evidence(&self, typed: &Typed) -> Evidence {
        let needs_impact = *self == Element::Request && typed.specs.iter().any(restricts_all_runs);
        Evidence { tried: needs_impact.then_some(Impact::Ghosts), outlasted: None }
    }
}

/// Whether `p` has the role of this name.
pub fn has_role(parameters: &Datum, p: Pid, role: &str) -> bool {
    matches!(roles::role_of(schedule::given(parameters), p), Some(Datum::Variant(_, name, ..)) if *name == role)
}

fn restricts_all_runs(spec: &Spec) -> bool {
    matches!(spec.kind, SpecKind::Safety | SpecKind::Initial)
}

impl fmt::Display for Element {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Element::Roles(roles) => match roles.as_slice() {
                [others @ .., last] if !others.is_empty() => {
                    write!(f, "the roles {} and {last}", others.join(", "))
                }
                _ => write!(f, "the role {}", roles.concat()),
            },
            Element::Request => f.write_str("a request"),
            Element::Restart => f.write_str("a restart"),
            Element::LateMessage => f.write_str("a late message"),
            Element::ByzantineProcess => f.write_str("a Byzantine process"),
            Element::AlteredMessage => f.write_str("an altered message"),
            Element::RestartOf(role) => write!(f, "a restart in the role {role}"),
            Element::Answer(ANY_KIND) => f.write_str("an answer"),
            Element::Answer(kind) => write!(f, "an answer to {kind}"),
            Element::Succession => f.write_str("a call after another process's answer"),
        }
    }
}

/// The kinds of claims, by what a run must do after an element.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Claim {
    /// It must go on.
    Safety,
    /// It must also reach a good phase.
    Liveness,
}

impl Claim {
    /// `None` for an assumption or a helper.
    pub fn of(kind: &SpecKind) -> Option<Claim> {
        match kind {
            SpecKind::Property | SpecKind::Invariant(_) | SpecKind::Lemma { .. } => {
                Some(Claim::Safety)
            }
            SpecKind::Progress { .. } | SpecKind::Termination | SpecKind::TerminationOfEach => {
                Some(Claim::Liveness)
            }
            _ => None,
        }
    }

    /// Whether one of its predicates reads the state, and so can react to an event.
    pub fn watches_state(self, typed: &Typed) -> bool {
        let reads_state = Effects::STATE | Effects::OCCURRING_VALUES;
        let mut predicates = typed.specs.iter().filter(|spec| self.assumes(spec));
        predicates.any(|spec| spec.function.effects().intersects(reads_state))
    }

    /// Whether `spec` is a communication predicate of such claims.
    fn assumes(self, spec: &Spec) -> bool {
        match spec.kind {
            SpecKind::Liveness { .. } => self == Claim::Liveness && !is_calm(&spec.function.name),
            ref kind => *kind == SpecKind::Safety,
        }
    }
}

/// What an occurrence of an element changes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Impact {
    /// The round ends as it would without it.
    Nothing,
    /// Only ghost fields differ.
    Ghosts,
    /// The state of a process differs.
    State,
}

/// What a search has seen of one element. An occurrence without an effect does not make up for the
/// others: a limit that admits only the restarts that lose nothing leaves a gap.
#[derive(Clone, Copy, Default, Debug)]
pub struct Evidence {
    tried: Option<Impact>,
    outlasted: Option<Impact>,
}

impl Evidence {
    /// Records an occurrence. `goes_on` tells whether the assumptions admit it and a run after it,
    /// and is asked only if that matters.
    pub fn record(&mut self, impact: Impact, goes_on: impl FnOnce() -> bool) {
        self.tried = self.tried.max(Some(impact));
        if self.outlasted < Some(impact) && self.tried == Some(impact) && goes_on() {
            self.outlasted = Some(impact);
        }
    }

    /// Records what runs have `served` of an element of the clients.
    pub fn record_service(&mut self, element: &Element, served: &Service) {
        match element {
            Element::Answer(kind) => self.record(Impact::State, || served.has_answered(kind)),
            Element::Succession if served.has_several_callers() => {
                self.record(Impact::State, || served.has_succession());
            }
            _ => {}
        }
    }

    /// Adds what another search has seen.
    pub fn merge(&mut self, other: Evidence) {
        self.tried = self.tried.max(other.tried);
        self.outlasted = self.outlasted.max(other.outlasted);
    }

    /// Whether a run contains the element and goes on.
    pub fn is_covered(self) -> bool {
        self.outlasted.is_some() && self.outlasted == self.tried
    }

    /// Whether no further occurrence can change the result.
    pub fn is_final(self) -> bool {
        self.outlasted == Some(Impact::State)
    }
}

/// A declared element that no run behind a claim contains and outlasts.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Gap {
    /// What is missing.
    pub element: Element,
    /// The claims that lack it. A gap of safety is also one of liveness.
    pub claim: Claim,
    /// The assumptions that may prevent it.
    pub assumptions: Vec<String>,
}

impl Gap {
    /// `assumptions` are indices of `specs`.
    pub fn new(typed: &Typed, element: Element, claim: Claim, assumptions: &[usize]) -> Gap {
        let names = assumptions.iter().map(|spec| typed.specs[*spec].name.clone());
        Gap { element, claim, assumptions: names.collect() }
    }

    /// Whether it leaves a function with this mark unknown.
    pub fn affects(&self, kind: &SpecKind) -> bool {
        Claim::of(kind) >= Some(self.claim)
    }
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sequel = match self.claim {
            Claim::Safety => "goes on",
            Claim::Liveness => "reaches a good phase",
        };
        match &self.element {
            Element::Answer(_) => {
                let rule = "an operation must be `pending` before the round of its `answer`, \
                            and a refusal does not count";
                return write!(f, "no run was found that has {}; {rule}", self.element);
            }
            Element::Succession => {
                return write!(f, "no run was found that answers {}", self.element);
            }
            element => write!(f, "no run was found that has {element} and {sequel}")?,
        }

        match self.assumptions.as_slice() {
            [] => Ok(()),
            [only] => write!(f, "; check the assumption `{only}`"),
            several => write!(f, "; check the assumptions `{}`", several.join("`, `")),
        }
    }
}
