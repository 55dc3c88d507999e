//! The untyped arguments of an algorithm's functions. For example, a [`Moment`] stands for `ctx`.

use crate::heard_of::HeardOfData;
use crate::ir::Speaks;
use crate::system::SystemData;
use crate::{Datum, Phase, Pid};
use std::cell::Cell;

/// Where and when a process takes a step.
#[derive(Clone, Debug)]
pub struct Moment<'a> {
    /// The process.
    pub id: Pid,
    /// The number of processes.
    pub n: usize,
    /// The number of the round, from 0, over all phases.
    pub round: usize,
    /// The phase.
    pub phase: Phase,
    /// Its coordinator.
    pub coordinator: Pid,
    /// The parameters.
    pub parameters: &'a Datum,
    /// The coin of this process in this round.
    pub coin: bool,
    /// What the application asks for.
    pub request: Option<&'a Datum>,
    /// Set when the coin is looked at.
    pub drew: Cell<bool>,
}

/// The arguments of a specification function.
#[derive(Clone, Copy, Debug)]
pub enum Subject<'a> {
    /// One state.
    State(&'a SystemData),
    /// A state and the state one round later.
    Step(&'a SystemData, &'a SystemData),
    /// The heard-of sets of a round.
    Heard(&'a HeardOfData),
    /// The state before a round and its heard-of sets.
    StateHeard(&'a SystemData, &'a HeardOfData),
    /// The heard-of sets of a round and of the next.
    HeardTwice(&'a HeardOfData, &'a HeardOfData),
    /// The number of processes and the parameters.
    Size(usize, &'a Datum),
}

impl<'a> Subject<'a> {
    /// The arguments of a predicate in the round `now`, which begins in `state` and follows
    /// `before`. `None` if it needs others.
    pub fn of_round(
        speaks: Speaks,
        state: Option<&'a SystemData>,
        before: Option<&'a HeardOfData>,
        now: &'a HeardOfData,
    ) -> Option<Self> {
        match speaks {
            Speaks::Heard => Some(Subject::Heard(now)),
            Speaks::StateHeard => Some(Subject::StateHeard(state?, now)),
            Speaks::HeardTwice => Some(Subject::HeardTwice(before?, now)),
            Speaks::State | Speaks::Step | Speaks::Size => None,
        }
    }
}
