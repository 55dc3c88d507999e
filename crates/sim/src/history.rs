//! The calls and answers that the clients of a `Linearizable` algorithm see, in the order of real
//! time. `heardof-linear` judges them, and knows nothing of rounds.
//!
//! Example: `Write(1)` is answered, and then `Read` is called and returns 0.

use heardof_core::history::Object;
use heardof_core::machine::Stuck;
use heardof_core::{Datum, Pid};
use heardof_linear::{Operation, is_linearizable};
use std::cell::RefCell;
use std::collections::BTreeMap;

/// The limit of one search, for each call.
const MAX_STEPS_PER_CALL: u64 = 2_000;

/// Record a call before its process gets it, and an answer after its client has it.
#[derive(Debug, Default)]
pub struct ClientHistory {
    calls: Vec<Call>,
    /// The number of calls and answers so far.
    clock: u64,
}

#[derive(Debug)]
struct Call {
    process: Pid,
    operation: Datum,
    called: u64,
    answered: Option<(u64, Datum)>,
    is_dropped: bool,
}

/// What a history shows.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Judgement {
    /// The number of answers.
    pub answers: u64,
    /// How many of them, from the first one on, are known to be linearizable. Without a violation,
    /// the search has given up on the others.
    pub linearizable: u64,
    /// Why the history is not linearizable.
    pub violation: Option<String>,
}

impl ClientHistory {
    /// Returns the number of the call.
    pub fn call(&mut self, process: Pid, operation: Datum) -> usize {
        self.clock += 1;
        self.calls.push(Call {
            process,
            operation,
            called: self.clock,
            answered: None,
            is_dropped: false,
        });
        self.calls.len() - 1
    }

    /// A call without an answer stays open for ever.
    pub fn answer(&mut self, call: usize, answer: Datum) {
        self.clock += 1;
        self.calls[call].answered = Some((self.clock, answer));
    }

    /// The call must have no effect. An open one could explain a wrong answer.
    pub fn drop_call(&mut self, call: usize) {
        self.calls[call].is_dropped = true;
    }

    /// Judges the history, and finds the first wrong answer.
    pub fn judge(&self, object: &Object) -> Judgement {
        let answered = self.calls.iter().filter_map(|call| Some((call.answered.as_ref()?, call)));
        let mut answered = Vec::from_iter(answered);
        answered.sort_unstable_by_key(|((at, _), _)| *at);

        let steps = Steps { object, known: RefCell::default(), stuck: RefCell::default() };
        let whole = self.holds_until(&steps, self.clock);
        let good = match whole {
            Some(true) => answered.len(),
            _ => {
                answered.partition_point(|((at, _), _)| self.holds_until(&steps, *at) == Some(true))
            }
        };

        let told = |((_, answer), call): &(&(u64, Datum), &Call)| {
            format!("{} at {} returned {answer}", call.operation, call.process)
        };
        let violation = match answered.get(good) {
            Some(wrong @ ((at, _), call)) if self.holds_until(&steps, *at) == Some(false) => {
                let before = answered.iter().rfind(|((at, _), _)| *at < call.called);
                let context =
                    before.map(|before| format!("; it was called after {}", told(before)));
                Some(told(wrong) + &context.unwrap_or_default())
            }
            _ => (whole == Some(false)).then(|| "no order explains the answers".into()),
        };

        let stuck = steps.stuck.take().map(|why| format!("the object has no result: {why}"));
        Judgement {
            answers: answered.len() as u64,
            linearizable: good as u64,
            violation: stuck
                .or(violation)
                .map(|why| format!("the clients' history is not linearizable in real time: {why}")),
        }
    }

    /// Whether the history up to a moment is linearizable. `None` if the search gives up.
    fn holds_until(&self, steps: &Steps<'_>, end: u64) -> Option<bool> {
        let is_refused = |call: &Call| {
            call.answered
                .as_ref()
                .is_some_and(|(_, answer)| steps.object.is_refusal(answer) == Ok(true))
        };
        let calls = self
            .calls
            .iter()
            .filter(|call| call.called <= end && !call.is_dropped && !is_refused(call));
        let history = Vec::from_iter(calls.map(|call| Operation::<Input<'_>> {
            key: 0,
            input: Input { steps, operation: &call.operation },
            called: call.called,
            returned: call.answered.clone().filter(|(at, _)| *at <= end),
        }));

        let limit = MAX_STEPS_PER_CALL * self.calls.len() as u64;
        is_linearizable(&history, limit)
    }
}

/// `None` is the initial object.
type State = Option<Datum>;

/// The results of `execute` so far.
struct Steps<'a> {
    object: &'a Object,
    known: RefCell<BTreeMap<(State, Datum), (State, Datum)>>,
    stuck: RefCell<Option<Stuck>>,
}

impl Steps<'_> {
    fn execute(&self, state: &State, operation: &Datum) -> Result<(State, Datum), Stuck> {
        let initial = self.object.initial()?;
        Ok(match self.object.attempt(state.as_ref().unwrap_or(&initial), operation)? {
            Some((next, answer)) => ((next != initial).then_some(next), answer),
            // No client gets this answer, so only an open call can stand here, without an effect.
            None => (state.clone(), Datum::Struct("$impossible", &[], vec![].into())),
        })
    }
}

/// An operation with the means to execute it.
struct Input<'a> {
    steps: &'a Steps<'a>,
    operation: &'a Datum,
}

impl PartialEq for Input<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.operation == other.operation
    }
}

impl heardof_linear::Object for Input<'_> {
    type Input = Self;
    type Output = Datum;
    type State = State;

    fn step(state: &State, Input { steps, operation }: &Self) -> (State, Datum) {
        let execute = || {
            steps.execute(state, operation).unwrap_or_else(|why| {
                steps.stuck.replace(Some(why));
                (state.clone(), Datum::Unit)
            })
        };
        let key = (state.clone(), (*operation).clone());
        steps.known.borrow_mut().entry(key).or_insert_with(execute).clone()
    }
}
