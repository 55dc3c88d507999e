//! Calls and their order. A call precedes those that start after its end, and the later ones of its
//! client. The calls of a history are sorted by their starts, and then by each client's order.
//!
//! Example: with a coarse clock, a client's answer and its next call have the same time. That is a
//! *tie*. Another client's call at that time is concurrent with both.

use std::collections::BTreeMap;

/// The end of a call whose outcome is unknown. It may take effect at any later time, or never.
pub const NEVER: u64 = u64::MAX;

/// A call of a client. Its times are below 2^32.
#[derive(Clone, Copy, Debug)]
pub struct Call<A> {
    /// When it was made.
    pub start: u64,
    /// When it was answered, or [`NEVER`].
    pub end: u64,
    /// Who made it.
    pub client: u32,
    /// Its operation and its result. Without an answer, the result means nothing.
    pub action: A,
}

/// Whether some order explains a history.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Decision {
    /// One does.
    Ordered,
    /// None does.
    Refuted {
        /// An estimate of the time of the first wrong answer.
        near: u64,
    },
    /// The [`Budget`] is used up.
    GaveUp {
        /// The end of the call that no order has passed.
        at: u64,
    },
}

/// What the searches may use.
#[derive(Clone, Copy, Debug)]
pub struct Budget {
    /// The steps that remain. One takes about 100 ns.
    pub steps: u64,
    /// The memory of one search.
    pub bytes: usize,
}

impl<A> Call<A> {
    pub(crate) fn is_answered(&self) -> bool {
        self.end != NEVER
    }

    pub(crate) fn with<B>(&self, action: B) -> Call<B> {
        Call { start: self.start, end: self.end, client: self.client, action }
    }
}

impl Decision {
    pub(crate) fn is_refuted(self) -> bool {
        matches!(self, Decision::Refuted { .. })
    }
}

impl Budget {
    /// Lets `work` use at most so many of the steps.
    pub fn within<T>(&mut self, steps: u64, work: impl FnOnce(&mut Budget) -> T) -> T {
        let given = steps.min(self.steps);
        let mut share = Budget { steps: given, ..*self };
        let result = work(&mut share);
        self.steps -= given - share.steps;
        result
    }

    pub(crate) fn spend(&mut self, steps: usize) {
        self.steps = self.steps.saturating_sub(steps as u64);
    }
}

/// The ties, as pairs of a call and the call of its client that has ended at its start.
pub(crate) fn ties<A>(calls: &[Call<A>]) -> Vec<(usize, usize)> {
    let clients = calls.iter().map(|call| call.client as usize + 1).max().unwrap_or(0);
    let mut ties = vec![];
    let mut note = |k: usize, last: &mut Option<usize>| {
        ties.extend(last.filter(|it| calls[*it].end == calls[k].start).map(|last| (k, last)));
        if calls[k].is_answered() {
            *last = Some(k);
        }
    };

    // A few calls of a long history must not pay for all of its clients.
    if clients <= 4 * calls.len() {
        let mut last = vec![None; clients];
        (0..calls.len()).for_each(|k| note(k, &mut last[calls[k].client as usize]));
    } else {
        let mut last = BTreeMap::new();
        (0..calls.len()).for_each(|k| note(k, last.entry(calls[k].client).or_default()));
    }
    ties
}

/// Decides with a `method` that knows only times, and needs no sorted calls. `None` if it cannot tell.
///
/// The times alone allow more orders than the history, so a refutation counts. An order counts if
/// there is also one with finer times that break all ties.
pub(crate) fn by_times<A: Copy>(
    calls: &[Call<A>],
    mut method: impl FnMut(&[Call<A>]) -> Option<Decision>,
) -> Option<Decision> {
    let decision = method(calls)?;
    let ties = if decision == Decision::Ordered { ties(calls) } else { vec![] };
    if ties.is_empty() {
        return Some(decision);
    }

    const BITS: u32 = 32;
    let finer = |call: &Call<A>| {
        let end = if call.is_answered() { call.end << BITS | u64::from(u32::MAX) } else { NEVER };
        Call { start: call.start << BITS, end, ..*call }
    };
    let mut calls = Vec::from_iter(calls.iter().map(finer));
    for (later, earlier) in ties {
        let end = calls[earlier].start.max(calls[earlier].end >> BITS << BITS) + 1;
        calls[earlier].end = end;
        calls[later].start = end + 1;
    }
    method(&calls).filter(|it| *it == Decision::Ordered)
}

/// Numbers equal keys alike, from 0 on.
pub(crate) fn numbered<K: Ord + Copy>(keys: &[Option<K>]) -> Vec<Option<u32>> {
    let distinct = Distinct::of(keys.iter().flatten().copied());
    keys.iter().map(|key| Some(distinct.number((*key)?)? as u32)).collect()
}

/// Sorted values without repetitions.
pub(crate) struct Distinct<K>(Vec<K>);

impl<K: Ord + Copy> Distinct<K> {
    pub(crate) fn of(values: impl IntoIterator<Item = K>) -> Self {
        let mut values = Vec::from_iter(values);
        values.sort_unstable();
        values.dedup();
        Distinct(values)
    }

    pub(crate) fn number(&self, value: K) -> Option<usize> {
        self.0.binary_search(&value).ok()
    }

    pub(crate) fn all(&self) -> &[K] {
        &self.0
    }
}
