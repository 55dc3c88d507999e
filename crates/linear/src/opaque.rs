//! An object that can only be executed, such as that of a user's model.
//!
//! The search first guesses that values leave the object in the order in which they entered it. An
//! order that it finds so is executed like any other, and without one it tries all.
//!
//! Example: the guess decides a model of a queue, on which the plain search gives up at three clients.

use crate::arrival::{Flow, InOrder};
use crate::call::{Budget, Call, Decision, numbered};
use crate::part::Sequential;
use crate::search::{State, Steps, search};

/// The steps of the guess, for each call.
const GUESSED_STEPS_PER_CALL: u64 = 100;

/// An object. Equal states, operations and results have equal numbers, and the first state is 0.
pub trait Model {
    /// The next state and the result. `None` if the operation is impossible in this state.
    fn execute(&self, state: u32, operation: u32) -> Option<(u32, u32)>;

    /// The memory of its states.
    fn bytes(&self) -> usize;

    /// A search begins, so the numbers of the states may change.
    fn begin(&self);
}

/// The histories of a model.
#[derive(Clone, Copy)]
pub struct Opaque<'a>(pub &'a dyn Model);

/// An operation with its result.
#[derive(Clone, Copy, Debug)]
pub struct Action {
    /// What it asks for.
    pub operation: u32,
    /// `None`: any result fits.
    pub result: Option<u32>,
    /// Its argument, for the guess.
    pub gives: Option<u32>,
    /// Its result, numbered like the arguments.
    pub gets: Option<u32>,
}

impl Sequential for Opaque<'_> {
    type Action = Action;

    fn decide(&self, calls: &[Call<Action>], budget: &mut Budget) -> Decision {
        let demand = |call: &Call<Action>| {
            (call.action.operation, call.action.result.filter(|_| call.is_answered()))
        };
        let demands = Vec::from_iter(calls.iter().map(demand));
        let classes = numbered(&Vec::from_iter(demands.iter().copied().map(Some)));
        let mut machine = Machine { model: self.0, demands };

        let flow = |call: &Call<Action>| {
            call.with(Flow { gives: call.action.gives, gets: call.action.gets })
        };
        let flows = Vec::from_iter(calls.iter().map(flow));
        let mut guess = InOrder::new(&mut machine, &flows, calls.iter().all(Call::is_answered));
        if guess.restricts() {
            self.0.begin();
            let steps = (GUESSED_STEPS_PER_CALL * calls.len() as u64).min(budget.steps / 2);
            let guessed = budget.within(steps, |it| search(calls, classes.clone(), &mut guess, it));
            if guessed == Decision::Ordered {
                return guessed;
            }
        }

        self.0.begin();
        search(calls, classes, &mut machine, budget)
    }
}

struct Machine<'a> {
    model: &'a dyn Model,
    /// The operation of each call, and the result that it must have.
    demands: Vec<(u32, Option<u32>)>,
}

impl Steps for Machine<'_> {
    fn next(&mut self, state: State, call: usize) -> Option<State> {
        let (operation, expected) = self.demands[call];
        let (next, result) = self.model.execute(state as u32, operation)?;
        expected.is_none_or(|expected| expected == result).then_some(next.into())
    }

    fn bytes(&self) -> usize {
        self.model.bytes()
    }
}
