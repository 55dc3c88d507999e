//! What a check has found to be wrong, with the run that shows it.
//!
//! Example: a run in which two processes decide differently is a [`Violation`] of the
//! [`ViolationKind::Property`] `agreement`.

use crate::counterexample::{Counterexample, PanicCauses};
use heardof_core::machine::Stuck;
use heardof_core::{Datum, Pid};
use std::fmt;

/// A violation with a run that shows it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Violation {
    /// The name of what is violated, `validity` say, or `stuck`.
    pub property: String,
    /// How it is violated.
    pub kind: ViolationKind,
    /// In words.
    pub explanation: String,
    /// The run.
    pub run: Counterexample,
    /// The first round of the loop, if the run never terminates: the states after the last round
    /// are those before this one.
    pub loop_start: Option<usize>,
    /// The loop ends with larger numbers than it began with, and so does each further lap.
    pub loop_grows: bool,
    /// The process that `ready` blocks in the good round after the run.
    pub blocked: Option<Pid>,
    /// For a vacuous specification, the assumptions that nothing satisfies.
    pub unsatisfied: Vec<String>,
    /// The request on which a process panics after the run, if it has one.
    pub request: Option<Datum>,
}

/// How a claim is violated. The order of the variants breaks ties in a report.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ViolationKind {
    /// A state that satisfies the invariants, and may be unreachable, breaks a claim.
    Induction,
    /// A run breaks an invariant.
    Invariant,
    /// A step of a run breaks a lemma.
    Lemma,
    /// Good phases do not lead to a stage of progress, or to termination.
    Liveness,
    /// A run breaks a property.
    Property,
    /// A function has no result, because it panics.
    Stuck,
    /// Nothing satisfies the assumptions, so there is no run to show.
    Vacuous,
}

/// What a sampled run violates.
#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Breach {
    /// This function of the specification, in the last state or the last step.
    Claim(usize),
    /// The same, because it panics.
    Undefined(usize, Stuck),
    /// The process panics in the next round.
    Panic(Pid, Stuck, Box<PanicCauses>),
}

impl Violation {
    /// A violation by a finite run.
    pub fn new(
        property: String,
        kind: ViolationKind,
        explanation: String,
        run: Counterexample,
    ) -> Violation {
        let (loop_start, loop_grows, blocked, unsatisfied, request) = Default::default();
        Violation {
            property,
            kind,
            explanation,
            run,
            loop_start,
            loop_grows,
            blocked,
            unsatisfied,
            request,
        }
    }

    /// Whether it violates the function `name`, or finds that assumption unsatisfiable.
    pub(crate) fn blames(&self, name: &str) -> bool {
        self.property == name || self.unsatisfied.iter().any(|assumption| assumption == name)
    }
}

impl ViolationKind {
    /// Its name in reports and in JSON.
    pub fn word(self) -> &'static str {
        match self {
            ViolationKind::Induction => "induction",
            ViolationKind::Invariant => "invariant",
            ViolationKind::Lemma => "lemma",
            ViolationKind::Liveness => "liveness",
            ViolationKind::Property => "property",
            ViolationKind::Stuck => "stuck",
            ViolationKind::Vacuous => "vacuous",
        }
    }
}

impl fmt::Display for ViolationKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.word())
    }
}
