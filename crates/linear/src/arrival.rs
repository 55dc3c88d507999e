//! Keeps a search to the order in which values are seen later. A queue has no other orders. Without
//! this rule, the search would notice two swapped items only when they reach the front.
//!
//! Example: `offer 1` and `offer 2` overlap. The poll of 2 ends before that of 1 starts, so `offer 1`
//! waits for `offer 2`.

use crate::call::{Call, NEVER};
use crate::search::{State, Steps};
use std::collections::{BTreeMap, BTreeSet};

/// The values that a call passes to the object, and gets from it.
#[derive(Clone, Copy, Default)]
pub(crate) struct Flow {
    pub(crate) gives: Option<u32>,
    pub(crate) gets: Option<u32>,
}

/// Some steps, restricted to that order.
pub(crate) struct InOrder<'a> {
    steps: &'a mut dyn Steps,
    /// By call: the start and the end of the first call that gets its value.
    seen: Vec<Option<(u64, u64)>>,
    /// These ends, of the calls that are not taken.
    waiting: BTreeSet<(u64, usize)>,
}

impl<'a> InOrder<'a> {
    /// Only values that one call gives count. With `is_complete`, a value that no call gets is still in
    /// the object at the end.
    pub(crate) fn new(steps: &'a mut dyn Steps, calls: &[Call<Flow>], is_complete: bool) -> Self {
        let mut values: BTreeMap<u32, (usize, Option<(u64, u64)>)> = BTreeMap::new();
        for Call { start, end, action, .. } in calls {
            if let Some(value) = action.gives {
                values.entry(value).or_default().0 += 1;
            }
            if let Some(value) = action.gets.filter(|_| *end != NEVER) {
                values.entry(value).or_default().1.get_or_insert((*start, *end));
            }
        }

        let seen = |call: &Call<Flow>| match values[&call.action.gives?] {
            (_, None) => is_complete.then_some((NEVER, NEVER)),
            (givers, seen) => seen.filter(|_| givers == 1),
        };
        let seen = Vec::from_iter(calls.iter().map(seen));
        let waiting = seen.iter().enumerate().filter_map(|(k, it)| Some(((*it)?.1, k))).collect();
        InOrder { steps, seen, waiting }
    }

    /// Whether it rules out any order.
    pub(crate) fn restricts(&self) -> bool {
        self.waiting.first().is_some_and(|(end, _)| *end != NEVER)
    }

    fn waits(&self, call: usize) -> bool {
        let first = self.seen[call].zip(self.waiting.first());
        first.is_some_and(|((start, _), (end, _))| *end < start)
    }
}

impl Steps for InOrder<'_> {
    fn next(&mut self, state: State, call: usize) -> Option<State> {
        if self.waits(call) { None } else { self.steps.next(state, call) }
    }

    fn is_safe(&mut self, state: State, call: usize) -> bool {
        !self.waits(call) && self.steps.is_safe(state, call)
    }

    fn hides_last(&mut self, _: State, _: usize, _: State) -> bool {
        false
    }

    fn note(&mut self, call: usize, is_taken: bool) {
        match self.seen[call] {
            Some((_, end)) if is_taken => _ = self.waiting.remove(&(end, call)),
            Some((_, end)) => _ = self.waiting.insert((end, call)),
            None => {}
        }
        self.steps.note(call, is_taken);
    }

    fn bytes(&self) -> usize {
        self.steps.bytes()
    }
}
