//! A first-in, first-out queue. Unique items are decided in time n log n, and others by the search.
//!
//! A history of unique items has an order unless an item leaves without having entered, leaves twice,
//! overtakes another, or a poll finds nothing although some item is there at each of its moments
//! [Henzinger, Sezgin, Vafeiadis, Aspect-oriented linearizability proofs, CONCUR 2013].
//!
//! Example: `offer 1` ends before `offer 2` starts, and 2 is polled. Then 1 must be polled too, by a call
//! that has started by then. That may be an unanswered one.

use crate::arrival::{Flow, InOrder};
use crate::call::{Budget, Call, Decision, Distinct, NEVER, by_times, numbered};
use crate::part::{Part, Sequential, shrink};
use crate::search::{State, Steps, search, weight};

/// A queue. Equal items have equal numbers.
#[derive(Clone, Copy, Debug)]
pub struct Queue<'a> {
    /// Its first items, from the front.
    pub initial: &'a [u32],
}

/// An operation with its result.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Action {
    /// It adds this item.
    Offer(u32),
    /// A poll has returned this item.
    Poll(u32),
    /// A poll has found no item.
    Empty,
    /// A poll does not report its result.
    Any,
}

fn effective(call: &Call<Action>) -> Action {
    match call.action {
        Action::Poll(_) | Action::Empty if !call.is_answered() => Action::Any,
        action => action,
    }
}

impl Sequential for Queue<'_> {
    type Action = Action;

    fn decide(&self, calls: &[Call<Action>], budget: &mut Budget) -> Decision {
        let by_items = by_times(calls, |calls| match self.check(calls) {
            Ok(is_exact) => is_exact.then_some(Decision::Ordered),
            Err(part) => {
                let ends = part.iter().map(|k| calls[*k].end).filter(|end| *end != NEVER);
                Some(Decision::Refuted { near: ends.max().unwrap_or(NEVER) })
            }
        });
        by_items.unwrap_or_else(|| self.by_search(calls, budget))
    }

    fn part(&self, calls: &[Call<Action>], wrong: usize, budget: &mut Budget) -> Part {
        match self.check(calls) {
            Ok(_) => shrink(self, calls, wrong, budget),
            Err(part) => Part::new(wrong, part, true),
        }
    }
}

/// A time. The initial items are offered before 0.
type Time = i128;

/// The offer and the poll of a unique item.
#[derive(Clone, Copy)]
struct Item {
    offer: (Time, Time),
    /// The earliest start is [`NEVER`] if it stays.
    poll: (Time, Time),
    /// The calls that show these times.
    calls: [Option<usize>; 2],
}

fn times(call: &Call<Action>) -> (Time, Time) {
    (call.start.into(), call.end.into())
}

fn calls_of<'a>(items: impl IntoIterator<Item = &'a Item>) -> Vec<usize> {
    items.into_iter().flat_map(|item| item.calls).flatten().collect()
}

impl Queue<'_> {
    /// Fails with calls that cannot be ordered. Otherwise returns whether that shows an order.
    fn check(self, calls: &[Call<Action>]) -> Result<bool, Vec<usize>> {
        let (mut items, are_unique) = self.items(calls)?;
        items.sort_unstable_by_key(|item| item.offer.1);

        // The polls without a result take the items that nobody has seen, as early as they can.
        let blind = || calls.iter().filter(|call| effective(call) == Action::Any);
        let mut starts = Vec::from_iter(blind().map(|call| call.start));
        starts.sort_unstable();
        let unseen = items.iter_mut().filter(|item| item.calls[1].is_none());
        unseen.zip(starts).for_each(|(item, start)| item.poll.0 = start.into());

        // For each item, the one that leaves last among it and those that were in before it.
        let mut last: Vec<&Item> = Vec::with_capacity(items.len());
        for item in &items {
            last.push(last.last().filter(|it| it.poll.0 >= item.poll.0).copied().unwrap_or(item));
        }
        let slowest_before =
            |time: Time| last[..items.partition_point(|item| item.offer.1 < time)].last().copied();

        let overtakes = |item: &'_ Item| {
            let other = slowest_before(item.offer.0).filter(|other| item.poll.1 < other.poll.0)?;
            Some((item.poll.1, [*other, *item]))
        };
        if let Some((_, pair)) = items.iter().filter_map(overtakes).min_by_key(|(end, _)| *end) {
            return Err(calls_of(&pair));
        }

        // An item is surely there between the end of its offer and the start of its poll.
        let mut occupied: Vec<(Time, Time)> = vec![];
        for item in items.iter().filter(|item| item.offer.1 < item.poll.0) {
            match occupied.last_mut() {
                Some((_, until)) if item.offer.1 < *until => *until = item.poll.0.max(*until),
                _ => occupied.push((item.offer.1, item.poll.0)),
            }
        }
        let is_covered = |k: &usize| {
            let (start, end) = times(&calls[*k]);
            let earlier = &occupied[..occupied.partition_point(|(since, _)| *since < start)];
            earlier.last().is_some_and(|(_, until)| end < *until)
        };
        let empty = (0..calls.len()).filter(|k| effective(&calls[*k]) == Action::Empty);
        if let Some(poll) = empty.filter(is_covered).min_by_key(|k| calls[*k].end) {
            let (start, end) = times(&calls[poll]);
            let next = |it: &&Item| slowest_before(it.poll.0).filter(|_| it.poll.0 <= end);
            let cover = std::iter::successors(slowest_before(start), next);
            return Err([calls_of(cover), vec![poll]].concat());
        }

        // An answered poll without a result has to take an item, which the test does not demand.
        Ok(are_unique && !blind().any(Call::is_answered))
    }

    /// The unique items that have entered, and whether there are no others.
    fn items(self, calls: &[Call<Action>]) -> Result<(Vec<Item>, bool), Vec<usize>> {
        let stays = (NEVER.into(), NEVER.into());
        let first =
            self.initial.iter().zip(-(self.initial.len() as Time)..).map(|(value, time)| {
                (*value, Item { offer: (time, time), poll: stays, calls: [None; 2] })
            });
        let offered = calls.iter().enumerate().filter_map(|(k, call)| match call.action {
            Action::Offer(value) => {
                Some((value, Item { offer: times(call), poll: stays, calls: [Some(k), None] }))
            }
            _ => None,
        });
        let mut all = Vec::from_iter(first.chain(offered));
        all.sort_unstable_by_key(|(value, item)| (*value, item.offer.0));

        let repeated = all.windows(2).filter(|it| it[0].0 == it[1].0).map(|it| it[0].0);
        let repeated = Distinct::of(repeated);
        for (k, call) in calls.iter().enumerate() {
            let Action::Poll(value) = effective(call) else { continue };
            let place = all.partition_point(|(other, _)| *other < value);
            let is_offered = |it: &&mut (u32, Item)| it.0 == value && it.1.offer.0 <= times(call).1;
            let Some((_, item)) = all.get_mut(place).filter(is_offered) else {
                return Err(vec![k]);
            };
            if repeated.number(value).is_some() {
                continue;
            }

            if item.calls[1].is_some() {
                return Err([calls_of([&*item]), vec![k]].concat());
            }
            item.poll = times(call);
            item.calls[1] = Some(k);
        }

        let has_entered = |item: &Item| item.offer.1 != NEVER.into() || item.calls[1].is_some();
        let unique = all.into_iter().filter(|(value, _)| repeated.number(*value).is_none());
        let items = unique.map(|(_, item)| item).filter(has_entered).collect();
        Ok((items, repeated.all().is_empty()))
    }

    fn by_search(self, calls: &[Call<Action>], budget: &mut Budget) -> Decision {
        let actions = Vec::from_iter(calls.iter().map(effective));
        let classes = numbered(&Vec::from_iter(actions.iter().copied().map(Some)));
        let is_complete = !actions.contains(&Action::Any);

        // A poll of an initial item says nothing about an offer of an equal one.
        let initial = Distinct::of(self.initial.iter().copied());
        let flow = |call: &Call<Action>| match call.action {
            Action::Offer(item) | Action::Poll(item) if initial.number(item).is_some() => {
                call.with(Flow::default())
            }
            Action::Offer(item) => call.with(Flow { gives: Some(item), gets: None }),
            Action::Poll(item) => call.with(Flow { gives: None, gets: Some(item) }),
            Action::Empty | Action::Any => call.with(Flow::default()),
        };
        let flows = Vec::from_iter(calls.iter().map(flow));

        let mut machine = Machine { actions, items: self.initial.into(), front: 0, fronts: vec![] };
        search(calls, classes, &mut InOrder::new(&mut machine, &flows, is_complete), budget)
    }
}

/// A state is the sum of a weight for each item at its position, less that of the initial items.
struct Machine {
    actions: Vec<Action>,
    /// All that have entered.
    items: Vec<u32>,
    front: usize,
    /// The front before each taken poll.
    fronts: Vec<usize>,
}

impl Steps for Machine {
    fn next(&mut self, state: State, call: usize) -> Option<State> {
        let at = |position: usize, item: u32| weight((position as u64) << 32 | u64::from(item));
        match (self.actions[call], self.items.get(self.front)) {
            (Action::Offer(item), _) => Some(state.wrapping_add(at(self.items.len(), item))),
            (Action::Empty | Action::Any, None) => Some(state),
            (action, Some(&item)) if action == Action::Any || action == Action::Poll(item) => {
                Some(state.wrapping_sub(at(self.front, item)))
            }
            _ => None,
        }
    }

    fn is_safe(&mut self, _: State, call: usize) -> bool {
        self.actions[call] == Action::Empty && self.front == self.items.len()
    }

    fn hides_last(&mut self, _: State, _: usize, _: State) -> bool {
        false
    }

    fn note(&mut self, call: usize, is_taken: bool) {
        match (self.actions[call], is_taken) {
            (Action::Offer(item), true) => self.items.push(item),
            (Action::Offer(_), false) => _ = self.items.pop(),
            (_, true) => {
                self.fronts.push(self.front);
                self.front = self.items.len().min(self.front + 1);
            }
            (_, false) => self.front = self.fronts.pop().expect("the poll was taken"),
        }
    }
}
