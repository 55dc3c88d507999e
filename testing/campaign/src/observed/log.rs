//! The events of a run as its clients see them, and whether they are linearizable. Every order of
//! the calls is tried, on objects that are written in Rust.
//!
//! Example: `Call(p0, Put(true))`, `Answer(p0, 0)`, `Call(p1, Get)` and `Answer(p1, 0)` in four rounds
//! have no order.

use super::design::Object;
use heardof_core::{Datum, Pid};

/// What happens at one process.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Event {
    /// It takes this request. An earlier call without an answer stays open.
    Call(Datum),
    /// It begins to work on an operation that it was not asked for.
    Invention,
    /// It answers its call.
    Answer(u64),
    /// It tells its client that the call has no effect.
    Refusal,
    /// Its call gets no answer.
    Abandonment,
}

/// The events of each round that has some, in the order of the processes.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(super) struct Log(Vec<Vec<(Pid, Event)>>);

struct Call {
    process: Pid,
    operation: Datum,
    started: usize,
    answered: Option<(usize, u64)>,
}

impl Log {
    pub(super) fn with_round(&self, events: Vec<(Pid, Event)>) -> Log {
        let mut log = self.clone();
        log.0.extend((!events.is_empty()).then_some(events));
        log
    }

    pub(super) fn is_linearizable(&self, object: Object) -> bool {
        self.calls().is_some_and(|calls| has_order(object, &[], &Vec::from_iter(&calls)))
    }

    pub(super) fn has_invention(&self) -> bool {
        self.0.iter().flatten().any(|(_, event)| *event == Event::Invention)
    }

    /// The operations that were answered.
    pub(super) fn answered(&self) -> Vec<Datum> {
        let calls = self.calls().into_iter().flatten();
        calls.filter(|call| call.answered.is_some()).map(|call| call.operation).collect()
    }

    /// Whether a call is answered that has started after the answer of another process.
    pub(super) fn has_succession(&self) -> bool {
        let calls = self.calls().unwrap_or_default();
        let follows = |late: &Call| {
            calls.iter().any(|early| early.process != late.process && early.precedes(late))
        };
        calls.iter().any(|call| call.answered.is_some() && follows(call))
    }

    /// The calls that were not refused. `None` if an operation or an answer belongs to no call.
    fn calls(&self) -> Option<Vec<Call>> {
        let mut ended = vec![];
        let mut open: Vec<Call> = vec![];
        for (round, events) in self.0.iter().enumerate() {
            for (process, event) in events {
                let own = open.iter().position(|call| call.process == *process);
                let own = own.map(|position| open.remove(position));
                match event {
                    Event::Call(operation) => {
                        ended.extend(own);
                        let operation = operation.clone();
                        open.push(Call {
                            process: *process,
                            operation,
                            started: round,
                            answered: None,
                        });
                    }
                    Event::Invention => return None,
                    Event::Answer(answer) => {
                        ended.push(Call { answered: Some((round, *answer)), ..own? });
                    }
                    Event::Refusal => drop(own?),
                    Event::Abandonment => ended.extend(own),
                }
            }
        }
        ended.append(&mut open);
        Some(ended)
    }
}

impl Call {
    fn precedes(&self, other: &Call) -> bool {
        self.answered.is_some_and(|(round, _)| {
            round < other.started || round == other.started && self.process == other.process
        })
    }
}

/// Whether the answered `calls`, with any of the others, can be executed on `state`.
fn has_order(object: Object, state: &[u64], calls: &[&Call]) -> bool {
    let can_be_first = |k: usize| {
        let mut others = calls.to_vec();
        let first = others.remove(k);
        let Some((next, answer)) = execute(object, state, &first.operation) else { return false };
        !others.iter().any(|other| other.precedes(first))
            && first.answered.is_none_or(|(_, given)| given == answer)
            && has_order(object, &next, &others)
    };
    calls.iter().all(|call| call.answered.is_none()) || (0..calls.len()).any(can_be_first)
}

/// A number is a list of at most one element. `None` if the operation is impossible.
fn execute(object: Object, state: &[u64], operation: &Datum) -> Option<(Vec<u64>, u64)> {
    let Datum::Variant(index, _, _, arguments) = operation else { return None };
    let argument = arguments.first().map(|value| 1 + u64::from(*value == Datum::Bool(true)));
    let last = state.last().copied().unwrap_or(0);

    Some(match (object, argument) {
        (Object::Register, Some(value)) => (vec![value], 0),
        (Object::Register, None) => (state.to_vec(), last),
        (Object::Gauge, _) if *index == 1 => (vec![last.checked_sub(1)?], last - 1),
        (Object::Counter | Object::Gauge, _) => (vec![last + 1], last + 1),
        (Object::Stack, Some(value)) => ([state, &[value]].concat(), 0),
        (Object::Queue, Some(value)) => ([&[value], state].concat(), 0),
        (Object::Stack | Object::Queue, None) => {
            (state[..state.len().saturating_sub(1)].to_vec(), last)
        }
    })
}
