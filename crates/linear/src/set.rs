//! A set. Without reads of the whole, each item is a register of its own.
//!
//! With such reads, the search adds a unique item as soon as no read is left that lacks it, and removes
//! it as soon as none is left that has it. It has a choice only where the two calls of an item are close.
//!
//! Example: `add 1` overlaps a read of `[]` and a read of `[1]`, and takes effect between them.

use crate::call::{Budget, Call, Decision, Distinct, NEVER, by_times, numbered};
use crate::part::{Part, Sequential, minimise, shrink};
use crate::register::{self, Register};
use crate::search::{State, Steps, search, weight};
use std::collections::BTreeSet;

/// A set. Equal items have equal numbers.
#[derive(Clone, Copy, Debug)]
pub struct Set<'a> {
    /// Its first items, sorted.
    pub initial: &'a [u32],
    /// The sorted items that reads have returned.
    pub lists: &'a [Vec<u32>],
}

/// An operation with its result.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Action {
    /// An operation on one item.
    Item {
        /// The item.
        item: u32,
        /// Whether the item was in the set, if the call reports that.
        found: Option<bool>,
        /// Whether it is in the set afterwards, if the call adds or removes it.
        leaves: Option<bool>,
    },
    /// It has returned the list with this index.
    Read(u32),
    /// A read does not report its result.
    Nothing,
}

/// Without an answer only an effect matters, and a call that has changed nothing has only looked.
fn effective(call: &Call<Action>) -> Action {
    match call.action {
        Action::Item { item, leaves: leaves @ Some(_), .. } if !call.is_answered() => {
            Action::Item { item, found: None, leaves }
        }
        _ if !call.is_answered() => Action::Nothing,
        Action::Item { item, found, leaves } if found == leaves => {
            Action::Item { item, found, leaves: None }
        }
        action => action,
    }
}

fn item_of(action: Action) -> Option<u32> {
    if let Action::Item { item, .. } = action { Some(item) } else { None }
}

impl Sequential for Set<'_> {
    type Action = Action;

    fn decide(&self, calls: &[Call<Action>], budget: &mut Budget) -> Decision {
        let has_reads = calls.iter().any(|call| matches!(effective(call), Action::Read(_)));
        let by_items = (!has_reads).then(|| by_times(calls, |it| Some(self.by_items(it, budget))));
        by_items.flatten().unwrap_or_else(|| self.by_search(calls, budget))
    }

    /// Finds a few items that have no order, and then a part of their calls.
    fn part(&self, calls: &[Call<Action>], wrong: usize, budget: &mut Budget) -> Part {
        let items = minimise(self.items(calls).all().to_vec(), |items| {
            let view = View::of(*self, calls, items, wrong);
            (budget.steps > 0).then(|| view.set().decide(&view.calls, budget).is_refuted())
        });

        let view = View::of(*self, calls, &items, wrong);
        let place = view.indices.partition_point(|k| *k < wrong);
        let part = shrink(&view.set(), &view.calls, place, budget);
        Part::new(wrong, part.calls.iter().map(|k| view.indices[*k]).collect(), part.is_smallest)
    }
}

impl<'a> Set<'a> {
    fn list(self, action: Action) -> Option<&'a [u32]> {
        if let Action::Read(list) = action { Some(&self.lists[list as usize]) } else { None }
    }

    /// All that the calls name, and the initial ones.
    fn items(self, calls: &[Call<Action>]) -> Distinct<u32> {
        let named = calls.iter().filter_map(|call| item_of(call.action));
        let named = Distinct::of(named.chain(self.initial.iter().copied()));
        let listed = calls.iter().filter_map(|call| self.list(effective(call))).flatten();
        let others = listed.filter(|item| named.number(**item).is_none());
        Distinct::of(named.all().iter().chain(others).copied())
    }

    fn by_items(self, calls: &[Call<Action>], budget: &mut Budget) -> Decision {
        let as_register = |call: &Call<Action>| {
            let Action::Item { item, found, leaves } = effective(call) else { return None };
            let action = match (found.map(u32::from), leaves.map(u32::from)) {
                (Some(old), Some(new)) => register::Action::Swap(old, new),
                (Some(value), None) => register::Action::Read(value),
                (None, Some(value)) => register::Action::Write(value),
                (None, None) => register::Action::Nothing,
            };
            Some((item, call.with(action)))
        };
        let mut all = Vec::from_iter(calls.iter().filter_map(as_register));
        all.sort_by_key(|(item, call)| (*item, call.start));

        let mut decision = Decision::Ordered;
        for group in all.chunk_by(|a, b| a.0 == b.0) {
            let initial = self.initial.binary_search(&group[0].0).is_ok().into();
            let calls = Vec::from_iter(group.iter().map(|(_, call)| *call));
            match (Register { initial }).decide(&calls, budget) {
                Decision::Ordered => {}
                refuted @ Decision::Refuted { .. } => return refuted,
                gave_up @ Decision::GaveUp { .. } => decision = gave_up,
            }
        }
        decision
    }

    fn by_search(self, calls: &[Call<Action>], budget: &mut Budget) -> Decision {
        let mut machine = match Machine::new(self, calls) {
            Ok(machine) => machine,
            Err(near) => return Decision::Refuted { near },
        };

        // An unanswered call is of no use if nobody sees its effect.
        let class = |(k, call): (usize, &Call<Action>)| {
            let is_useful = match machine.actions[k] {
                Action::Item { item, leaves: Some(true), .. } => {
                    machine.items[item as usize].seers > 0
                }
                action => action != Action::Nothing,
            };
            (call.is_answered() || is_useful).then_some(machine.actions[k])
        };
        let classes = numbered(&Vec::from_iter(calls.iter().enumerate().map(class)));
        search(calls, classes, &mut machine, budget)
    }
}

/// A history without the other items.
struct View {
    initial: Vec<u32>,
    lists: Vec<Vec<u32>>,
    calls: Vec<Call<Action>>,
    /// Those of its calls in the whole history.
    indices: Vec<usize>,
}

impl View {
    /// `items` are sorted. The `wrong` call stays in any case.
    fn of(set: Set<'_>, calls: &[Call<Action>], items: &[u32], wrong: usize) -> View {
        let is_kept = |item: &u32| items.binary_search(item).is_ok();
        let kept = |list: &[u32]| Vec::from_iter(list.iter().copied().filter(is_kept));
        let mut view =
            View { initial: kept(set.initial), lists: vec![], calls: vec![], indices: vec![] };

        for (k, call) in calls.iter().enumerate() {
            let action = match effective(call) {
                Action::Read(list) => {
                    view.lists.push(kept(&set.lists[list as usize]));
                    Action::Read(view.lists.len() as u32 - 1)
                }
                Action::Item { item, .. } if is_kept(&item) => call.action,
                _ if k == wrong => Action::Nothing,
                _ => continue,
            };
            view.calls.push(call.with(action));
            view.indices.push(k);
        }
        view
    }

    fn set(&self) -> Set<'_> {
        Set { initial: &self.initial, lists: &self.lists }
    }
}

#[derive(Clone, Default)]
struct Item {
    is_there: bool,
    /// The calls that are not taken and must find it.
    seers: i32,
    /// The calls that are not taken and add it.
    adders: i32,
    /// Whether it is absent at first, and at most one call adds it.
    is_unique: bool,
    /// The first start of a call that removes it.
    removable: Option<u64>,
    /// The calls on it alone that must not find it.
    missers: Vec<usize>,
}

/// A state is the sum of the weights of the items, less that of the initial ones.
struct Machine<'a> {
    calls: &'a [Call<Action>],
    /// Their items are indices.
    actions: Vec<Action>,
    items: Vec<Item>,
    /// By call: the items of a read, and their state.
    lists: Vec<(Box<[u32]>, State)>,
    is_taken: Vec<bool>,
    /// The reads that are not taken.
    reads: BTreeSet<usize>,
    /// Whether the item of each taken call was there before it.
    before: Vec<bool>,
}

impl<'a> Machine<'a> {
    /// Fails with the end of the first read of an item that nobody adds.
    fn new(set: Set<'_>, calls: &'a [Call<Action>]) -> Result<Self, u64> {
        let all = set.items(calls);
        let number = |item: &u32| all.number(*item).expect("all items are numbered") as u32;
        let sum = |items: &[u32]| {
            items.iter().fold(0, |sum: State, it| sum.wrapping_add(weight((*it).into())))
        };
        let initial = Vec::from_iter(set.initial.iter().map(number));
        let initial_sum = sum(&initial);

        let mut machine = Machine {
            calls,
            actions: calls.iter().map(effective).collect(),
            items: vec![Item::default(); all.all().len()],
            lists: vec![Default::default(); calls.len()],
            is_taken: vec![false; calls.len()],
            reads: BTreeSet::new(),
            before: vec![],
        };
        for (k, call) in calls.iter().enumerate() {
            if let Some(list) = set.list(machine.actions[k]) {
                let list = Box::from_iter(list.iter().map(number));
                let state = sum(&list).wrapping_sub(initial_sum);
                machine.lists[k] = (list, state);
            }
            if let Action::Item { item, found, leaves } = &mut machine.actions[k] {
                *item = number(item);
                let item = &mut machine.items[*item as usize];
                item.missers.extend((*found == Some(false)).then_some(k));
                item.removable = item.removable.or((*leaves == Some(false)).then_some(call.start));
            }
            machine.count(k, false);
        }

        initial.iter().for_each(|item| machine.items[*item as usize].is_there = true);
        machine
            .items
            .iter_mut()
            .for_each(|item| item.is_unique = !item.is_there && item.adders <= 1);
        let is_invented = |item: &u32| {
            let item = &machine.items[*item as usize];
            !item.is_there && item.adders == 0
        };
        let invented =
            machine.reads.iter().filter(|k| machine.lists[**k].0.iter().any(is_invented));
        invented.map(|k| calls[*k].end).min().map_or(Ok(machine), Err)
    }

    fn count(&mut self, call: usize, is_taken: bool) {
        let change = if is_taken { -1 } else { 1 };
        self.is_taken[call] = is_taken;
        match self.actions[call] {
            Action::Item { item, found, leaves } => {
                self.items[item as usize].seers += change * i32::from(found == Some(true));
                self.items[item as usize].adders += change * i32::from(leaves == Some(true));
            }
            Action::Read(_) => {
                self.lists[call].0.iter().for_each(|it| self.items[*it as usize].seers += change);
                _ = if is_taken { self.reads.remove(&call) } else { self.reads.insert(call) };
            }
            Action::Nothing => {}
        }
    }

    /// The ends of the calls that may still come before this addition, and must not find its item.
    fn missing(&self, call: usize, item: u32) -> impl Iterator<Item = u64> {
        let has_begun = move |k: &&usize| self.calls[**k].start <= self.calls[call].end;
        let reads = self.reads.iter().take_while(has_begun);
        let reads = reads.filter(move |k| self.lists[**k].0.binary_search(&item).is_err());
        let own = self.items[item as usize].missers.iter().take_while(has_begun);
        let own = own.filter(move |k| **k != call && !self.is_taken[**k]);
        reads.chain(own).map(|k| self.calls[*k].end)
    }
}

impl Steps for Machine<'_> {
    fn next(&mut self, state: State, call: usize) -> Option<State> {
        let (number, found, leaves) = match self.actions[call] {
            Action::Item { item, found, leaves } => (item, found, leaves),
            Action::Read(_) => return (self.lists[call].1 == state).then_some(state),
            Action::Nothing => return Some(state),
        };
        let item = &self.items[number as usize];
        if found.is_some_and(|found| found != item.is_there) {
            return None;
        }

        match leaves.filter(|leaves| *leaves != item.is_there) {
            None => Some(state),
            Some(true) => {
                let removable = item.removable.unwrap_or(NEVER);
                let is_early = self.missing(call, number).any(|end| end < removable);
                (!is_early).then(|| state.wrapping_add(weight(number.into())))
            }
            Some(false) => {
                let is_needed = item.adders == 0 && item.seers > i32::from(found.is_some());
                (!is_needed).then(|| state.wrapping_sub(weight(number.into())))
            }
        }
    }

    fn is_safe(&mut self, state: State, call: usize) -> bool {
        let is_harmless = match self.actions[call] {
            Action::Item { item: number, leaves: Some(leaves), .. } => {
                let item = &self.items[number as usize];
                let Call { end, .. } = self.calls[call];
                let is_final = if leaves {
                    item.is_unique
                        && item.removable.is_none_or(|start| end < start)
                        && self.missing(call, number).next().is_none()
                } else {
                    item.adders == 0
                        && item.seers
                            == i32::from(matches!(
                                self.actions[call],
                                Action::Item { found: Some(_), .. }
                            ))
                };
                is_final && (end != NEVER || leaves != item.is_there)
            }
            _ => true,
        };
        is_harmless && self.next(state, call).is_some()
    }

    fn hides_last(&mut self, _: State, _: usize, _: State) -> bool {
        false
    }

    fn note(&mut self, call: usize, is_taken: bool) {
        self.count(call, is_taken);
        if let Action::Item { item, leaves: Some(leaves), .. } = self.actions[call] {
            let is_there = &mut self.items[item as usize].is_there;
            if is_taken {
                self.before.push(std::mem::replace(is_there, leaves));
            } else {
                *is_there = self.before.pop().expect("the call was taken");
            }
        }
    }
}
