//! An object on a log with a clock. Each answer carries the log's time, which must never go back in
//! the order of the calls.
//!
//! The history hides two kinds of steps: timers, which may fire at any time from when the object is
//! due, and calls without an answer. So a state of the search is the set of objects that these leave
//! possible. The first searches try only a few of the hidden times. An order that they find is real,
//! and only a search that has left out no time refutes the history.
//!
//! Example: a lease ends at 500 ms, and a timer passes it on. An answer at 900 ms may show a new
//! lease that has begun at any time in between.

use crate::call::{Budget, Call, Decision, numbered};
use crate::part::Sequential;
use crate::search::{State, Steps, search};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// For each search: how many times between two answers it tries. The first one fires no timer.
const RESOLUTIONS: [u64; 6] = [0, 2, 16, 256, 4096, u64::MAX];
/// What one execution of the model costs, in steps of the [`Budget`].
const STEPS_PER_EXECUTION: u64 = 4;
/// The most timers of one object in one millisecond, besides the resolution. An object may stay due.
const MAX_REPEATED_TIMERS: u64 = 64;
/// An estimate for a set of possibilities, and for each of its elements.
const BYTES_PER_SET: usize = 128;
const BYTES_PER_POSSIBILITY: usize = 16;

/// An object. Equal states, operations and results have equal numbers, and the first state is 0.
pub trait Model {
    /// The next state after the time and the operation, and the result of that. `None` if it fails.
    fn step(&self, state: u32, time: u64, operation: Option<u32>) -> Option<(u32, Option<u32>)>;

    /// The earliest time of a step without an operation.
    fn due(&self, state: u32) -> Option<u64>;

    /// Whether the time can change a state or a result.
    fn reads_time(&self) -> bool;

    /// The memory of its states.
    fn bytes(&self) -> usize;

    /// A search begins, so the numbers of the states may change.
    fn begin(&self);
}

/// The histories of a model.
#[derive(Clone, Copy)]
pub struct Timed<'a>(pub &'a dyn Model);

/// An operation with its result.
#[derive(Clone, Copy, Debug)]
pub struct Action {
    /// What it asks for.
    pub operation: u32,
    /// `None`: any result fits.
    pub result: Option<u32>,
    /// When it took effect. Every answered call has one.
    pub time: Option<u64>,
}

impl Sequential for Timed<'_> {
    type Action = Action;

    fn decide(&self, calls: &[Call<Action>], budget: &mut Budget) -> Decision {
        if let Some(near) = first_reversal(calls) {
            return Decision::Refuted { near };
        }

        let class = |call: &Call<Action>| {
            let Action { operation, result, time } = call.action;
            Some((operation, time, call.is_answered().then_some(result)))
        };
        let classes = numbered(&Vec::from_iter(calls.iter().map(class)));

        let mut furthest = 0;
        for resolution in RESOLUTIONS {
            self.0.begin();
            let mut machine = Machine::new(self.0, calls, resolution, *budget);
            match search(calls, classes.clone(), &mut machine, budget) {
                Decision::Refuted { near } if !machine.is_exhaustive => {
                    furthest = furthest.max(near)
                }
                Decision::GaveUp { at } => return Decision::GaveUp { at: furthest.max(at) },
                decision => return decision,
            }
        }
        Decision::GaveUp { at: furthest }
    }
}

/// The end of the first answered call whose time is before that of a call that precedes it.
fn first_reversal(calls: &[Call<Action>]) -> Option<u64> {
    let answered = || calls.iter().filter(|call| call.is_answered());
    let mut ends = Vec::from_iter(answered().map(|call| (call.end, call.action.time)));
    ends.sort_unstable();

    let mut ends = ends.into_iter().peekable();
    let mut latest = None;
    let reversed = answered().filter(|call| {
        while let Some((_, time)) = ends.next_if(|(end, _)| *end < call.start) {
            latest = latest.max(time);
        }
        call.action.time < latest
    });
    reversed.map(|call| call.end).min()
}

/// The time of the last step, and the state of the model after it.
type Possibility = (u64, u32);

/// A state of the search.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    /// How many answered calls are ordered.
    answered: usize,
    /// Sorted by time. Each object has only its earliest time, which allows most.
    possibilities: Vec<Possibility>,
}

struct Machine<'a> {
    model: &'a dyn Model,
    calls: &'a [Call<Action>],
    /// The times of the answered calls, ascending.
    times: Vec<u64>,
    resolution: u64,
    positions: Vec<Rc<Position>>,
    numbers: BTreeMap<Rc<Position>, usize>,
    /// The last result of [`Machine::with_timers`], which all candidates of a state share.
    waited: Option<((usize, u64), Rc<[Possibility]>)>,
    bytes: usize,
    /// What the executions may still use. One call of `next` can need very many.
    allowance: Budget,
    /// The steps that the search has not paid yet.
    unpaid: u64,
    /// Whether no hidden step was left out so far.
    is_exhaustive: bool,
}

impl<'a> Machine<'a> {
    fn new(
        model: &'a dyn Model,
        calls: &'a [Call<Action>],
        resolution: u64,
        allowance: Budget,
    ) -> Self {
        let answered = calls.iter().filter(|call| call.is_answered());
        let mut times = Vec::from_iter(answered.filter_map(|call| call.action.time));
        times.sort_unstable();

        let mut machine = Machine {
            model,
            calls,
            times,
            resolution,
            positions: vec![],
            numbers: BTreeMap::new(),
            waited: None,
            bytes: 0,
            allowance,
            unpaid: 0,
            is_exhaustive: true,
        };
        machine.number(Position { answered: 0, possibilities: vec![(0, 0)] });
        machine
    }

    fn number(&mut self, position: Position) -> State {
        let next = self.positions.len();
        let number = self.numbers.entry(Rc::new(position)).or_insert_with_key(|position| {
            self.bytes += BYTES_PER_SET + BYTES_PER_POSSIBILITY * position.possibilities.len();
            self.positions.push(position.clone());
            next
        });
        *number as State
    }

    /// Pays for one execution. Without the means, the search is no longer exhaustive.
    fn affords_execution(&mut self) -> bool {
        let affords = self.allowance.steps > 0 && self.bytes() <= self.allowance.bytes;
        self.allowance.steps = self.allowance.steps.saturating_sub(STEPS_PER_EXECUTION);
        self.unpaid += STEPS_PER_EXECUTION;
        self.is_exhaustive &= affords;
        affords
    }

    /// The hidden times that this search tries in `from..=to`: both ends, and multiples of a stride.
    /// These are the same for different objects, so that their steps lead to equal states.
    fn instants(&mut self, from: u64, to: u64) -> impl Iterator<Item = u64> + use<> {
        let stride = ((to - from) / self.resolution.max(1) + 1).next_power_of_two();
        self.is_exhaustive &= stride == 1 || to - from <= 1;

        let later = move |time: &u64| {
            (*time < to).then(|| (time - time % stride).saturating_add(stride).min(to))
        };
        std::iter::successors(Some(from), later)
    }

    /// The possibilities of a position, and those after any timers up to `limit`.
    fn with_timers(&mut self, position: usize, limit: u64) -> Rc<[Possibility]> {
        if let Some((key, known)) = &self.waited
            && *key == (position, limit)
        {
            return known.clone();
        }

        // Earlier times come first, so an object is visited once, at the earliest.
        let start =
            self.positions[position].possibilities.iter().filter(|(time, _)| *time <= limit);
        let mut pending = BTreeSet::from_iter(start.map(|(time, object)| (*time, 0, *object)));
        let mut seen = BTreeSet::new();
        let mut found = vec![];
        while let Some((since, repeats, object)) = pending.pop_first() {
            if !seen.insert(object) {
                continue;
            }
            found.push((since, object));

            let Some(due) = self.model.due(object).filter(|due| *due <= limit) else { continue };
            if repeats >= self.resolution.min(MAX_REPEATED_TIMERS) {
                self.is_exhaustive = false;
                continue;
            }
            for time in self.instants(due.max(since), limit) {
                if !self.affords_execution() {
                    break;
                }
                let repeats = if time == since { repeats + 1 } else { 0 };
                let next =
                    self.model.step(object, time, None).map(|(next, _)| (time, repeats, next));
                pending.extend(next.filter(|(.., next)| !seen.contains(next)));
            }
        }

        let found = Rc::<[Possibility]>::from(found);
        self.waited = Some(((position, limit), found.clone()));
        found
    }
}

impl Steps for Machine<'_> {
    fn next(&mut self, state: State, call: usize) -> Option<State> {
        let Action { operation, result, time } = self.calls[call].action;
        let is_answered = self.calls[call].is_answered();
        let answered = self.positions[state as usize].answered;

        // The answered call with the earliest time is still to come, and the time never goes back.
        let horizon = *self.times.get(answered)?;
        let limit = Some(time.unwrap_or(horizon)).filter(|limit| *limit <= horizon)?;

        let mut earliest: BTreeMap<u32, u64> = BTreeMap::new();
        for &(since, object) in self.with_timers(state as usize, limit).iter() {
            let instants = match time {
                Some(time) => self.instants(time, time),
                None if self.model.reads_time() => self.instants(since, limit),
                None => self.instants(since, since),
            };
            for time in instants {
                if !self.affords_execution() {
                    return None;
                }
                let Some((next, found)) = self.model.step(object, time, Some(operation)) else {
                    continue;
                };
                if !is_answered || result.is_none() || result == found {
                    earliest
                        .entry(next)
                        .and_modify(|known| *known = time.min(*known))
                        .or_insert(time);
                }
            }
        }

        let mut possibilities =
            Vec::from_iter(earliest.into_iter().map(|(object, time)| (time, object)));
        possibilities.sort_unstable();
        let answered = answered + usize::from(is_answered);
        (!possibilities.is_empty()).then(|| self.number(Position { answered, possibilities }))
    }

    fn take_work(&mut self) -> usize {
        std::mem::take(&mut self.unpaid) as usize
    }

    fn bytes(&self) -> usize {
        self.bytes + self.model.bytes()
    }
}
