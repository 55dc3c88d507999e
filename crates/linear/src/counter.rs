//! A counter. Additions of one amount are interchangeable, so the search has little to choose.
//!
//! Example: three additions of 1 have ended and a fourth has started. A read returns 3 or 4.

use crate::call::{Budget, Call, Decision, numbered};
use crate::part::{Part, Sequential, shrink};
use crate::search::{State, Steps, search};
use std::collections::BTreeSet;

/// The last reads from which a part may start.
const MAX_ANCHORS: usize = 256;

/// A counter that does not overflow.
#[derive(Clone, Copy, Debug)]
pub struct Counter {
    /// Its first value.
    pub initial: i64,
}

/// An operation with its result.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Action {
    /// It adds this amount.
    Add(i64),
    /// It has returned this value.
    Read(i64),
    /// A read does not report its result.
    Nothing,
}

fn amount(call: &Call<Action>) -> i128 {
    if let Action::Add(amount) = call.action { amount.into() } else { 0 }
}

fn result(call: &Call<Action>) -> Option<i128> {
    match call.action {
        Action::Read(value) if call.is_answered() => Some(value.into()),
        _ => None,
    }
}

/// The sums of some amounts up to each time.
struct Sums(Vec<(u64, i128)>);

impl Sums {
    fn of(amounts: impl Iterator<Item = (u64, i128)>) -> Sums {
        let mut sums = Vec::from_iter(amounts.filter(|(_, amount)| *amount != 0));
        sums.sort_unstable();
        (1..sums.len()).for_each(|k| sums[k].1 += sums[k - 1].1);
        Sums(sums)
    }

    fn before(&self, time: u64) -> i128 {
        self.0[..self.0.partition_point(|it| it.0 < time)].last().map_or(0, |(_, sum)| *sum)
    }
}

impl Counter {
    /// The end of the first read of a value beyond what the additions allow at its time.
    fn out_of_bounds(self, calls: &[Call<Action>]) -> Option<u64> {
        let [[sure_rise, maybe_rise], [sure_fall, maybe_fall]] =
            [i128::max, i128::min].map(|part| {
                let ended = Sums::of(calls.iter().map(|call| (call.end, part(amount(call), 0))));
                [ended, Sums::of(calls.iter().map(|call| (call.start, part(amount(call), 0))))]
            });
        let is_beyond = |call: &&Call<Action>| {
            result(call).is_some_and(|value| {
                let low = sure_rise.before(call.start) + maybe_fall.before(call.end + 1);
                let high = maybe_rise.before(call.end + 1) + sure_fall.before(call.start);
                !(low..=high).contains(&(value - i128::from(self.initial)))
            })
        };
        calls.iter().filter(is_beyond).map(|call| call.end).min()
    }
}

/// The end of the first read of a lower value than an earlier read has returned.
fn first_fall(calls: &[Call<Action>]) -> Option<u64> {
    let reads = || calls.iter().filter_map(|call| Some((call, result(call)?)));
    let mut highest = Vec::from_iter(reads().map(|(call, value)| (call.end, value)));
    highest.sort_unstable();
    (1..highest.len()).for_each(|k| highest[k].1 = highest[k].1.max(highest[k - 1].1));

    let falls = reads().filter(|(call, value)| {
        let earlier = &highest[..highest.partition_point(|(end, _)| *end < call.start)];
        earlier.last().is_some_and(|(_, high)| value < high)
    });
    falls.map(|(call, _)| call.end).min()
}

impl Sequential for Counter {
    type Action = Action;

    fn decide(&self, calls: &[Call<Action>], budget: &mut Budget) -> Decision {
        let only_rises = calls.iter().all(|call| amount(call) >= 0);
        let fall = || only_rises.then(|| first_fall(calls)).flatten();
        if let Some(near) = self.out_of_bounds(calls).or_else(fall) {
            return Decision::Refuted { near };
        }

        let class = |it: &Call<Action>| (it.is_answered() || amount(it) != 0).then_some(it.action);
        let classes = numbered(&Vec::from_iter(calls.iter().map(class)));
        let reads = calls.iter().enumerate().filter_map(|(k, call)| Some((result(call)?, k)));
        let ceilings = only_rises.then(|| reads.collect());
        search(
            calls,
            classes,
            &mut Machine { initial: self.initial.into(), calls, ceilings },
            budget,
        )
    }

    /// A part that starts at the initial value has all earlier additions. This one starts at a read.
    fn part(&self, calls: &[Call<Action>], wrong: usize, budget: &mut Budget) -> Part {
        let earlier =
            |k: &usize| result(&calls[*k]).is_some() && calls[*k].end < calls[wrong].start;
        let mut anchors = (0..calls.len()).rev().filter(earlier).take(MAX_ANCHORS);
        let highest = calls.iter().map(|call| amount(call).max(0)).sum::<i128>();
        let lowest = calls.iter().map(|call| amount(call).min(0)).sum::<i128>();

        let change = result(&calls[wrong]).map(|value| value - i128::from(self.initial));
        if change.is_some_and(|change| !(lowest..=highest).contains(&change)) {
            return Part::new(wrong, vec![], true);
        }
        let part = anchors.find_map(|anchor| between(calls, anchor, wrong));
        part.unwrap_or_else(|| shrink(self, calls, wrong, budget))
    }
}

/// Two reads in turn, with the additions that show that their values are too close or too far apart.
fn between(calls: &[Call<Action>], first: usize, second: usize) -> Option<Part> {
    let change = result(&calls[second])? - result(&calls[first])?;
    let is_sure =
        |call: &Call<Action>| calls[first].end < call.start && call.end < calls[second].start;
    let possible = Vec::from_iter((0..calls.len()).filter(|k| calls[*k].end >= calls[first].start));

    [1, -1].into_iter().find_map(|sign: i128| {
        // In this direction, the change is at least the sure steps with all possible ones against it.
        let step = |k: &usize| sign * amount(&calls[*k]);
        let mut least: i128 = possible.iter().map(|k| step(k).min(0)).sum();
        let mut sure = possible.iter().filter(|k| step(k) > 0 && is_sure(&calls[**k]));
        let mut part = Vec::from_iter(possible.iter().copied().filter(|k| step(k) < 0));
        while least <= sign * change {
            let next = sure.next()?;
            least += step(next);
            part.push(*next);
        }

        part.push(first);
        Some(Part::new(second, part, false))
    })
}

/// A state is the sum of the taken additions.
struct Machine<'a> {
    initial: i128,
    calls: &'a [Call<Action>],
    /// The values of the reads that are not taken, if the counter can never return to one.
    ceilings: Option<BTreeSet<(i128, usize)>>,
}

impl Steps for Machine<'_> {
    fn next(&mut self, state: State, call: usize) -> Option<State> {
        let sum = state.cast_signed() + amount(&self.calls[call]);
        let ceiling = self.ceilings.as_ref().and_then(BTreeSet::first);
        let fits = match result(&self.calls[call]) {
            Some(value) => value == self.initial + sum,
            None => ceiling.is_none_or(|(value, _)| self.initial + sum <= *value),
        };
        fits.then_some(sum.cast_unsigned())
    }

    fn is_safe(&mut self, state: State, call: usize) -> bool {
        amount(&self.calls[call]) == 0 && self.next(state, call).is_some()
    }

    fn note(&mut self, call: usize, is_taken: bool) {
        match self.ceilings.as_mut().zip(result(&self.calls[call])) {
            Some((ceilings, value)) if is_taken => _ = ceilings.remove(&(value, call)),
            Some((ceilings, value)) => _ = ceilings.insert((value, call)),
            None => {}
        }
    }
}
