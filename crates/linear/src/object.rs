//! Histories of an object that is written in Rust, as simulations and tests record them.
//!
//! Example: [`broken`] returns the key on which a read has missed a write that had returned.

use crate::call::{Budget, Call, Decision, NEVER};
use crate::search::{State, Steps, search};
use std::collections::BTreeMap;
use std::rc::Rc;

/// Looking further back for an equal operation would take quadratic time.
const MAX_TWIN_DISTANCE: usize = 1024;

/// What an object does, one operation after the other.
pub trait Object {
    /// What an operation asks for.
    type Input: PartialEq;
    /// What it gives back.
    type Output: PartialEq;
    /// The state.
    type State: Clone + Ord + Default;
    /// The next state, and what is given back.
    fn step(state: &Self::State, input: &Self::Input) -> (Self::State, Self::Output);
}

/// An operation that a client has called.
#[derive(Clone, Debug)]
pub struct Operation<O: Object> {
    /// Of which object.
    pub key: u64,
    /// What it asked for.
    pub input: O::Input,
    /// When it was called.
    pub called: u64,
    /// When it returned, and its result; `None` if it is unknown whether it took effect, or ever
    /// will.
    pub returned: Option<(u64, O::Output)>,
}

/// The first key whose operations are not linearizable.
pub fn broken<O: Object>(history: &[Operation<O>]) -> Option<u64> {
    let mut of_key: BTreeMap<u64, Vec<&Operation<O>>> = BTreeMap::new();
    history.iter().for_each(|operation| of_key.entry(operation.key).or_default().push(operation));
    of_key.into_iter().find_map(|(key, operations)| {
        let is_linearizable = decide(operations, u64::MAX);
        (!is_linearizable.expect("no search takes that many steps")).then_some(key)
    })
}

/// Whether the operations of one key are linearizable. `None` if that takes more than so many steps.
pub fn is_linearizable<O: Object>(history: &[Operation<O>], steps: u64) -> Option<bool> {
    decide(history.iter().collect(), steps)
}

fn decide<O: Object>(mut operations: Vec<&Operation<O>>, steps: u64) -> Option<bool> {
    operations.sort_by_key(|operation| operation.called);
    let call = |(operation, client): (&&Operation<O>, u32)| {
        let end = operation.returned.as_ref().map_or(NEVER, |(time, _)| (*time).min(NEVER - 1));
        Call { start: operation.called, end, client, action: () }
    };
    let calls = Vec::from_iter(operations.iter().zip(0..).map(call));
    let classes = classes(&operations);

    let initial = Rc::new(O::State::default());
    let numbers = BTreeMap::from([(initial.clone(), 0)]);
    let mut machine = Machine { operations, states: vec![initial], numbers };
    match search(&calls, classes, &mut machine, &mut Budget { steps, bytes: usize::MAX }) {
        Decision::Ordered => Some(true),
        Decision::Refuted { .. } => Some(false),
        Decision::GaveUp { .. } => None,
    }
}

/// Operations that never returned and asked for the same share a class.
fn classes<O: Object>(operations: &[&Operation<O>]) -> Vec<Option<u32>> {
    let mut classes = Vec::from_iter((0..).take(operations.len()).map(Some));
    let mut unknown: Vec<usize> = vec![];
    for k in (0..operations.len()).filter(|k| operations[*k].returned.is_none()) {
        let mut recent = unknown.iter().rev().take(MAX_TWIN_DISTANCE);
        if let Some(twin) = recent.find(|it| operations[**it].input == operations[k].input) {
            classes[k] = classes[*twin];
        }
        unknown.push(k);
    }
    classes
}

/// Numbers the states of the object.
struct Machine<'a, O: Object> {
    operations: Vec<&'a Operation<O>>,
    states: Vec<Rc<O::State>>,
    numbers: BTreeMap<Rc<O::State>, State>,
}

impl<O: Object> Steps for Machine<'_, O> {
    fn next(&mut self, state: State, call: usize) -> Option<State> {
        let Operation { input, returned, .. } = self.operations[call];
        let before = &*self.states[state as usize];
        let (after, output) = O::step(before, input);
        if returned.as_ref().is_some_and(|(_, returned)| *returned != output) {
            return None;
        }
        if after == *before {
            return Some(state);
        }

        let after = Rc::new(after);
        Some(*self.numbers.entry(after.clone()).or_insert_with(|| {
            self.states.push(after);
            self.states.len() as State - 1
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand_xoshiro::SplitMix64;
    use rand_xoshiro::rand_core::{RngCore, SeedableRng};

    /// A register: `Some(v)` writes v, `None` reads.
    struct Register;
    impl Object for Register {
        type Input = Option<u32>;
        type Output = u32;
        type State = u32;
        fn step(state: &u32, input: &Option<u32>) -> (u32, u32) {
            let value = input.unwrap_or(*state);
            (value, value)
        }
    }

    /// `w1 0-2` writes 1 from 0 to 2, `r1 1-3` reads 1, `w2 4-` has an unknown outcome.
    fn history(text: &str) -> Vec<Operation<Register>> {
        let one = |word: &str| {
            let (what, times) = word.trim().split_once(' ').expect("what and when");
            let value: u32 = what[1..].parse().expect("a value");
            let (called, returned) = times.split_once('-').expect("two times");
            let returned = returned.parse().ok().map(|at| (at, value));
            Operation {
                key: 0,
                input: what.starts_with('w').then_some(value),
                called: called.parse().expect("a time"),
                returned,
            }
        };
        text.split(',').map(one).collect()
    }

    const LINEARIZABLE: [&str; 10] = [
        "w1 0-1, r1 2-3",
        "r0 0-1, w1 2-3",
        "w1 0-5, r0 1-2, r1 3-4",
        "w1 0-5, r1 1-2, r1 3-4",
        "w1 0-5, w2 0-5, r1 6-7, r1 8-9",
        "w1 0-5, w2 1-6, r2 7-8",
        "w1 0-, r0 1-2, r1 3-4",
        "w1 0-, r0 1-2, r0 3-4",
        "w1 0-1, w2 2-, r1 3-4, r2 5-6, r2 7-8",
        "w1 0-9, w2 1-8, w3 2-7, r3 10-11",
    ];

    const BROKEN: [&str; 20] = [
        "r1 0-1",
        "w1 0-1, r0 2-3",
        "w1 0-1, w2 2-3, r1 4-5",
        "w1 0-5, r1 1-2, r0 3-4",
        "w1 0-5, w2 0-5, r1 6-7, r2 8-9",
        "w1 0-1, w2 2-, r2 3-4, r1 5-6",
        "w1 0-, r1 1-2, r0 3-4",
        "w1 0-1, r2 0-9",
        "w1 0-1, r1 2-3, r0 2-3",
        "w1 0-2, w2 3-5, r1 4-6, r2 0-1",
        "w1 0-1, w1 2-3, r0 4-5",
        "w1 0-9, r1 1-2, r0 3-4, r1 5-6",
        "w1 0-1, w2 2-3, w3 4-5, r2 6-7",
        "w1 0-1, w2 2-9, r2 3-4, r1 5-6",
        "w1 5-, r1 0-1",
        "w1 0-1, w2 2-, w3 4-5, r1 6-7",
        "w1 0-4, w2 0-4, r1 5-6, r2 7-8, r1 9-10",
        "r1 0-1, w1 2-3",
        "w1 0-1, r1 2-3, w2 4-5, r1 6-7",
        "w1 0-9, w2 0-9, r1 1-2, r2 3-4, r1 5-6",
    ];

    #[test]
    fn histories_are_told_apart() {
        for text in LINEARIZABLE {
            assert_eq!(broken(&history(text)), None, "{text}");
        }
        for text in BROKEN {
            assert_eq!(broken(&history(text)), Some(0), "{text}");
        }
    }

    #[test]
    fn writes_that_nobody_reads_cost_few_steps() {
        let unknown = String::from_iter((2..60).map(|value| format!("w{value} 0-, ")));
        let stale = history(&format!("{unknown}w1 1-2, r7 3-4, r1 5-6"));
        assert_eq!(is_linearizable(&stale, 100_000), Some(false));
        assert_eq!(is_linearizable(&stale, 10), None);
    }

    /// Tries every order.
    fn has_order(state: u32, rest: &[&Operation<Register>]) -> bool {
        let ends = || rest.iter().filter_map(|it| Some(it.returned?.0));
        let is_first = |k: usize| {
            let (next, output) = Register::step(&state, &rest[k].input);
            ends().all(|end| rest[k].called <= end)
                && rest[k].returned.is_none_or(|(_, returned)| returned == output)
                && has_order(next, &[&rest[..k], &rest[k + 1..]].concat())
        };
        ends().next().is_none() || (0..rest.len()).any(is_first)
    }

    #[test]
    fn the_search_agrees_with_trying_every_order() {
        let mut chance = generator();
        let mut linearizable = 0;
        for _ in 0..3000 {
            let all = Vec::from_iter((0..=chance(7)).map(|_| {
                let input = (chance(2) == 0).then(|| chance(3) as u32);
                let called = chance(8);
                let output = input.unwrap_or(chance(3) as u32);
                let returned = (chance(3) > 0).then(|| (called + chance(4), output));
                Operation { key: 0, input, called, returned }
            }));

            let expected = has_order(0, &Vec::from_iter(&all));
            assert_eq!(broken(&all).is_none(), expected);
            linearizable += usize::from(expected);
        }
        assert!((500..2500).contains(&linearizable), "{linearizable}");
    }

    fn generator() -> impl FnMut(u64) -> u64 {
        let mut random = SplitMix64::seed_from_u64(7);
        move |below| random.next_u64() % below
    }

    /// Many operations over many keys, each at a moment within its times; some return nothing. Then
    /// one read is changed.
    #[test]
    fn a_long_history_is_judged_key_by_key() {
        let mut chance = generator();
        let mut values = [0_u32; 1000];
        let mut all: Vec<Operation<Register>> = vec![];
        for now in (100..).take(100_000) {
            let key = chance(1000);
            let input = (chance(2) == 0).then(|| chance(5) as u32);
            let (value, output) = Register::step(&values[key as usize], &input);
            values[key as usize] = value;
            let returned = (chance(20) > 0).then(|| (now + chance(300), output));
            all.push(Operation { key, input, called: now - chance(100), returned });
        }
        assert_eq!(broken(&all), None);
        let last = all
            .iter_mut()
            .rev()
            .find(|o| o.input.is_none() && o.returned.is_some())
            .expect("a read");
        last.returned = last.returned.map(|(at, _)| (at, 99));
        let key = last.key;
        assert_eq!(broken(&all), Some(key));
    }
}
