//! A register with compare-and-set. Values that have one writer are decided by their zones, and the
//! others by the search.
//!
//! Example: a lock is a register in which `acquire` swaps "free" for "held".

use crate::call::{Budget, Call, Decision, Distinct, NEVER, by_times, numbered};
use crate::part::{Part, Sequential, minimise, shrink};
use crate::search::{State, Steps, search};
use crate::zones::{self, Access, Conflict, NONE};

/// A part is completed by the writers of the values that it sees, up to so many calls.
const MAX_COMPLETED: usize = 16;

/// A register. Equal values have equal numbers.
#[derive(Clone, Copy, Debug)]
pub struct Register {
    /// Its first value.
    pub initial: u32,
}

/// An operation with its result.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Action {
    /// It has returned this value.
    Read(u32),
    /// It writes this value.
    Write(u32),
    /// A compare-and-set has found the first value, and written the second.
    Swap(u32, u32),
    /// A compare-and-set has not found the first value.
    Miss(u32, u32),
    /// It changes nothing, and reports nothing.
    Nothing,
}

impl Action {
    /// Without an answer, only an effect matters.
    pub(crate) fn effective(self, is_answered: bool) -> Action {
        match self {
            Action::Swap(old, new) if is_answered && old == new => Action::Read(old),
            _ if is_answered => self,
            Action::Swap(old, new) | Action::Miss(old, new) if old != new => Action::Swap(old, new),
            Action::Write(_) => self,
            _ => Action::Nothing,
        }
    }

    /// The value that it compares the register with.
    pub(crate) fn compared(self) -> Option<u32> {
        match self {
            Action::Read(value) | Action::Swap(value, _) | Action::Miss(value, _) => Some(value),
            Action::Write(_) | Action::Nothing => None,
        }
    }

    fn access(self) -> Access {
        match self {
            Action::Read(sees) => Access { sees, writes: NONE },
            Action::Write(writes) => Access { sees: NONE, writes },
            Action::Swap(sees, writes) => Access { sees, writes },
            Action::Miss(..) | Action::Nothing => Access { sees: NONE, writes: NONE },
        }
    }
}

/// The actions of a history. The initial value is 0, and those that no call compares are one value.
struct Normal {
    actions: Vec<Action>,
    /// The number of that value, which is the largest.
    unseen: u32,
    has_misses: bool,
}

impl Normal {
    fn of(initial: u32, calls: &[Call<Action>]) -> Normal {
        let mut actions =
            Vec::from_iter(calls.iter().map(|call| call.action.effective(call.is_answered())));
        let compared = Distinct::of(actions.iter().filter_map(|action| action.compared()));
        let unseen = compared.all().len() as u32 + 1;
        let number = |value: u32| match value {
            _ if value == initial => 0,
            _ => compared.number(value).map_or(unseen, |number| number as u32 + 1),
        };

        for action in &mut actions {
            *action = match *action {
                Action::Read(value) => Action::Read(number(value)),
                Action::Write(value) => Action::Write(number(value)),
                Action::Swap(old, new) => Action::Swap(number(old), number(new)),
                Action::Miss(old, _) => Action::Miss(number(old), unseen),
                Action::Nothing => Action::Nothing,
            };
        }
        let has_misses = actions.iter().any(|action| matches!(action, Action::Miss(..)));
        Normal { actions, unseen, has_misses }
    }

    fn accesses(&self, calls: &[Call<Action>]) -> Vec<Call<Access>> {
        calls.iter().zip(&self.actions).map(|(call, action)| call.with(action.access())).collect()
    }

    fn by_zones(&self, calls: &[Call<Action>]) -> Option<Decision> {
        let mut calls = self.accesses(calls);
        if let Err(Conflict(near)) = zones::check_written(&calls) {
            return Some(Decision::Refuted { near });
        }

        let is_exact = zones::relax(&mut calls) && !self.has_misses;
        by_times(&calls, |calls| match zones::check(calls) {
            Ok(()) => is_exact.then_some(Decision::Ordered),
            Err(Conflict(near)) => Some(Decision::Refuted { near }),
        })
    }

    fn by_search(&self, calls: &[Call<Action>], budget: &mut Budget) -> Decision {
        // An unanswered write that nobody has seen can only explain a miss.
        let class = |(call, action): (&Call<Action>, &Action)| {
            let is_idle = *action == Action::Nothing
                || action.access().writes == self.unseen && !self.has_misses;
            (call.is_answered() || !is_idle).then_some(*action)
        };
        let classes = numbered(&Vec::from_iter(calls.iter().zip(&self.actions).map(class)));

        let seen = |(call, it): (&Call<Action>, &Action)| (it.access().sees, call.end);
        let written = |(call, it): (&Call<Action>, &Action)| (it.access().writes, call.start);
        let each = || calls.iter().zip(&self.actions);
        let machine = |repeats| Machine {
            actions: &self.actions,
            seers: Queues::of(each().map(seen), self.unseen),
            writers: Queues::of(each().map(written), self.unseen),
            repeats,
        };

        // Most wrong histories stay wrong if unanswered calls can repeat, which is far quicker to show.
        if calls.iter().zip(&classes).any(|(call, class)| !call.is_answered() && class.is_some()) {
            let relaxed =
                |budget: &mut Budget| search(calls, classes.clone(), &mut machine(true), budget);
            if let refuted @ Decision::Refuted { .. } = budget.within(budget.steps / 4, relaxed) {
                return refuted;
            }
        }
        search(calls, classes, &mut machine(false), budget)
    }
}

impl Sequential for Register {
    type Action = Action;

    fn decide(&self, calls: &[Call<Action>], budget: &mut Budget) -> Decision {
        let normal = Normal::of(self.initial, calls);
        normal.by_zones(calls).unwrap_or_else(|| normal.by_search(calls, budget))
    }

    fn part(&self, calls: &[Call<Action>], wrong: usize, budget: &mut Budget) -> Part {
        self.part_by_zones(calls, wrong).unwrap_or_else(|| shrink(self, calls, wrong, budget))
    }
}

impl Register {
    /// `None` unless the zones refute the calls.
    pub(crate) fn part_by_zones(self, calls: &[Call<Action>], wrong: usize) -> Option<Part> {
        let mut calls = Normal::of(self.initial, calls).accesses(calls);
        if zones::check_written(&calls).is_err() {
            return Some(Part::new(wrong, vec![], true));
        }
        zones::relax(&mut calls);

        // More calls never allow more orders, so any refuted end of the history will do.
        let is_refuted = |part: &[usize]| zones::check(&zones::subset(&calls, part)).is_err();
        let longer = |size: &usize| (*size < calls.len()).then(|| size * 8);
        let mut ends = std::iter::successors(Some(64), longer)
            .map(|size| Vec::from_iter(calls.len().saturating_sub(size)..calls.len()));
        let end = ends.find(|end| is_refuted(end))?;
        let part = Part::new(wrong, minimise(end, |rest| Some(is_refuted(rest))), true);

        let mut completed = part.calls.clone();
        let mut next = 0;
        while let Some(&seer) = completed.get(next).filter(|_| completed.len() <= MAX_COMPLETED) {
            let value = calls[seer].action.sees;
            let writer = calls.iter().position(|it| value != NONE && it.action.writes == value);
            completed.extend(writer.filter(|writer| !completed.contains(writer)));
            next += 1;
        }
        Some(if completed.len() <= MAX_COMPLETED {
            Part::new(wrong, completed, true)
        } else {
            part
        })
    }
}

/// For each value, some calls in the order of their times.
struct Queues {
    /// A value, a time and a call, sorted.
    entries: Vec<(u32, u64, usize)>,
    /// The entry of each call.
    places: Vec<Option<usize>>,
    is_taken: Vec<bool>,
    /// By value: none of its entries before this one is left.
    fronts: Vec<usize>,
}

impl Queues {
    /// From the value and the time of each call.
    fn of(calls: impl ExactSizeIterator<Item = (u32, u64)>, largest: u32) -> Queues {
        let mut places = vec![None; calls.len()];
        let entries = calls.enumerate().map(|(call, (value, time))| (value, time, call));
        let mut entries = Vec::from_iter(entries.filter(|it| it.0 != NONE && it.1 != NEVER));
        entries.sort_unstable();

        entries.iter().enumerate().for_each(|(place, entry)| places[entry.2] = Some(place));
        let fronts =
            (0..=largest).map(|value| entries.partition_point(|it| it.0 < value)).collect();
        Queues { is_taken: vec![false; entries.len()], entries, places, fronts }
    }

    /// The first time of a value's calls that are not taken, other than `call`.
    fn first(&self, value: u32, call: usize) -> u64 {
        let front = self.fronts[value as usize];
        let own = self.entries[front..].iter().take_while(|entry| entry.0 == value);
        let mut left =
            own.zip(&self.is_taken[front..]).filter(|(it, taken)| !**taken && it.2 != call);
        left.next().map_or(NEVER, |(entry, _)| entry.1)
    }

    fn note(&mut self, call: usize, is_taken: bool) {
        let Some(place) = self.places[call] else { return };
        let value = self.entries[place].0;
        self.is_taken[place] = is_taken;

        let front = &mut self.fronts[value as usize];
        *front = place.min(*front);
        while self.entries.get(*front).is_some_and(|it| it.0 == value) && self.is_taken[*front] {
            *front += 1;
        }
    }
}

struct Machine<'a> {
    actions: &'a [Action],
    /// The ends of the calls that have to see a value, and the starts of those that may write it.
    seers: Queues,
    writers: Queues,
    repeats: bool,
}

impl Steps for Machine<'_> {
    fn next(&mut self, state: State, call: usize) -> Option<State> {
        let value = state as u32;
        let new = match self.actions[call] {
            Action::Read(seen) => return (seen == value).then_some(state),
            Action::Miss(old, _) => return (old != value).then_some(state),
            Action::Nothing => return Some(state),
            Action::Swap(old, _) if old != value => return None,
            Action::Write(new) | Action::Swap(_, new) => new,
        };

        // A value stays while another call has to see it before any can write it again.
        let is_needed =
            new != value && self.seers.first(value, call) < self.writers.first(value, usize::MAX);
        (!is_needed).then_some(new.into())
    }

    fn is_safe(&mut self, state: State, call: usize) -> bool {
        self.actions[call].access().writes == NONE && self.next(state, call).is_some()
    }

    fn repeats_unanswered(&self) -> bool {
        self.repeats
    }

    fn note(&mut self, call: usize, is_taken: bool) {
        self.seers.note(call, is_taken);
        self.writers.note(call, is_taken);
    }
}
