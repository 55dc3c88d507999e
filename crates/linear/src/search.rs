//! The search for an order of the operations of one key. It can be interrupted and continued.
//!
//! An operation that never returned is tried only where the others lead nowhere, so an ordinary
//! history costs a few steps for each operation.
//!
//! Example: after `w1 0-1` and `w2 2-`, the read `r2 3-4` fails at first, and fits behind `w2`.

use crate::{Object, Operation};
use std::collections::BTreeSet;

/// The ends of the list of the operations that have returned, and of the list of the others.
const ANSWERED: usize = 0;
const UNKNOWN: usize = 1;

/// How many values of `open` share a set of visits.
const OPEN_PER_SET: usize = 4;

/// A search in progress.
pub struct Search<'a, O: Object> {
    operations: Vec<&'a Operation<O>>,
    events: Events,
    twins: Vec<Option<usize>>,
    state: O::State,
    is_taken: Vec<bool>,
    /// The sum of the [`weight`]s of the taken operations, which stands for their set.
    taken: u128,
    /// How many operations that have returned are not taken.
    open: usize,
    path: Vec<Choice<O>>,
    /// What it has visited, by `open`. The search moves slowly through these small sets, so a long
    /// history does not push them out of the cache.
    seen: Vec<BTreeSet<(u128, O::State)>>,
    visits: usize,
    /// The event to look at next.
    at: usize,
    /// While `at` is in the list [`UNKNOWN`]: the time of the first return that is not taken.
    deadline: u64,
    /// The latest such return so far, with its operation.
    furthest: (u64, usize),
}

/// A taken operation, and the state and deadline before it.
struct Choice<O: Object> {
    operation: usize,
    state: O::State,
    deadline: u64,
}

#[derive(Clone, Copy)]
enum Event {
    End,
    Call(usize),
    Return(usize, u64),
}

/// Calls and returns in the order of their times, as two circular lists from which operations are
/// taken and to which they are given back.
struct Events {
    of: Vec<Event>,
    next: Vec<usize>,
    previous: Vec<usize>,
    /// Where the call and the return of an operation are.
    places: Vec<(usize, Option<usize>)>,
}

impl Events {
    fn new<O: Object>(operations: &[&Operation<O>]) -> Events {
        let numbered = || operations.iter().enumerate();
        let calls = numbered().map(|(k, it)| (it.called, false, k));
        let returns = numbered().filter_map(|(k, it)| Some((it.returned.as_ref()?.0, true, k)));
        let mut times = Vec::from_iter(calls.chain(returns));
        // At equal times calls sort first, so the operations count as concurrent.
        times.sort_unstable();

        let mut events = Events {
            of: vec![Event::End; 2],
            next: vec![ANSWERED, UNKNOWN],
            previous: vec![ANSWERED, UNKNOWN],
            places: vec![(0, None); operations.len()],
        };
        for (time, is_return, k) in times {
            let at = events.of.len();
            let end = if operations[k].returned.is_some() { ANSWERED } else { UNKNOWN };
            events.of.push(if is_return { Event::Return(k, time) } else { Event::Call(k) });
            events.next.push(end);
            events.previous.push(events.previous[end]);
            events.put_back(at);

            let (call, _) = events.places[k];
            events.places[k] = if is_return { (call, Some(at)) } else { (at, None) };
        }
        events
    }

    fn cut(&mut self, at: usize) {
        let (previous, next) = (self.previous[at], self.next[at]);
        (self.next[previous], self.previous[next]) = (next, previous);
    }

    fn put_back(&mut self, at: usize) {
        let (previous, next) = (self.previous[at], self.next[at]);
        (self.next[previous], self.previous[next]) = (at, at);
    }
}

/// For each operation that never returned, the last such one before it that asked for the same: that
/// may as well have happened first. So only the number of equal ones matters.
fn twins<O: Object>(operations: &[&Operation<O>]) -> Vec<Option<usize>> {
    let mut unknown =
        Vec::from_iter((0..operations.len()).filter(|k| operations[*k].returned.is_none()));
    unknown.sort_by_key(|k| operations[*k].called);

    let mut twins = vec![None; operations.len()];
    for (place, k) in unknown.iter().enumerate() {
        let is_equal = |before: &usize| operations[*before].input == operations[*k].input;
        twins[*k] = unknown[..place].iter().rev().take(MAX_TWIN_DISTANCE).copied().find(is_equal);
    }
    twins
}

/// Looking further back would take quadratic time.
const MAX_TWIN_DISTANCE: usize = 1024;

/// 128 pseudorandom bits (SplitMix64). A set of bits would make the memory of the search quadratic,
/// and two sets have the same sum with a probability of 2^-128.
fn weight(operation: usize) -> u128 {
    let half = |seed: u64| {
        let bits = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let bits = (bits ^ bits >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let bits = (bits ^ bits >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        u128::from(bits ^ bits >> 31)
    };
    let seed = 2 * operation as u64;
    half(seed + 1) << 64 | half(seed + 2)
}

impl<'a, O: Object> Search<'a, O> {
    /// A search that has taken no step.
    pub fn new(operations: Vec<&'a Operation<O>>) -> Self {
        let events = Events::new(&operations);
        Search {
            twins: twins(&operations),
            state: O::State::default(),
            is_taken: vec![false; operations.len()],
            taken: 0,
            open: operations.iter().filter(|operation| operation.returned.is_some()).count(),
            path: vec![],
            seen: vec![BTreeSet::new(); operations.len() / OPEN_PER_SET + 1],
            visits: 0,
            at: events.next[ANSWERED],
            deadline: 0,
            furthest: (0, operations.iter().position(|it| it.returned.is_some()).unwrap_or(0)),
            events,
            operations,
        }
    }

    /// Whether the operations are linearizable. `None` if that takes more than so many further steps.
    pub fn advance(&mut self, mut steps: u64) -> Option<bool> {
        while self.open > 0 {
            steps = steps.checked_sub(1)?;
            match self.events.of[self.at] {
                Event::Return(k, time) => {
                    self.deadline = time;
                    self.furthest = if time < self.furthest.0 { self.furthest } else { (time, k) };
                    self.at = self.events.next[UNKNOWN];
                }
                Event::Call(k) if self.has_begun(k) => {
                    let is_taken = self.take(k);
                    self.at = self.events.next[if is_taken { ANSWERED } else { self.at }];
                }
                // An operation has returned that should have happened by now.
                Event::Call(_) | Event::End if self.path.is_empty() => return Some(false),
                Event::Call(_) | Event::End => self.go_back(),
            }
        }
        Some(true)
    }

    /// The index of the operation with the latest return that has stopped an order. If there is no
    /// order, none gets past it.
    pub fn obstacle(&self) -> usize {
        self.furthest.1
    }

    /// How many sets of operations with their states it remembers.
    pub fn visits(&self) -> usize {
        self.visits
    }

    /// In the list [`ANSWERED`], each call before the first return has.
    fn has_begun(&self, k: usize) -> bool {
        self.operations[k].returned.is_some() || self.operations[k].called <= self.deadline
    }

    /// Makes an operation the next one, unless that is wrong or leads to nothing new.
    fn take(&mut self, k: usize) -> bool {
        let operation = self.operations[k];
        if self.twins[k].is_some_and(|twin| !self.is_taken[twin]) {
            return false;
        }

        let (next, output) = O::step(&self.state, &operation.input);
        let explains = |output: &O::Output| {
            operation.returned.as_ref().is_none_or(|(_, returned)| returned == output)
        };
        // An order with the fewest operations of unknown outcome has none that changes nothing, and
        // none without which the next operation does the same.
        let is_idle = operation.returned.is_none() && next == self.state;
        let overwrites = |last: &Choice<O>| {
            self.operations[last.operation].returned.is_none() && {
                let (other, output) = O::step(&last.state, &operation.input);
                other == next && explains(&output)
            }
        };
        let fits = explains(&output) && !is_idle && !self.path.last().is_some_and(overwrites);
        let taken = self.taken.wrapping_add(weight(k));
        let open = self.open - usize::from(operation.returned.is_some());
        if !fits || !self.seen[open / OPEN_PER_SET].insert((taken, next.clone())) {
            return false;
        }
        self.visits += 1;

        let state = std::mem::replace(&mut self.state, next);
        self.path.push(Choice { operation: k, state, deadline: self.deadline });
        self.taken = taken;
        self.is_taken[k] = true;

        let (call, back) = self.events.places[k];
        self.events.cut(call);
        if let Some(back) = back {
            self.events.cut(back);
            self.open -= 1;
        }
        true
    }

    /// Gives the last operation back, and goes on behind its call.
    fn go_back(&mut self) {
        let Choice { operation, state, deadline } = self.path.pop().expect("one is taken");
        self.state = state;
        self.deadline = deadline;
        self.taken = self.taken.wrapping_sub(weight(operation));
        self.is_taken[operation] = false;

        let (call, back) = self.events.places[operation];
        if let Some(back) = back {
            self.events.put_back(back);
            self.open += 1;
        }
        self.events.put_back(call);
        self.at = self.events.next[call];
    }
}
