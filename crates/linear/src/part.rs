//! Finds the first answer that no order explains, and a few calls that contradict it.
//!
//! Any read is wrong by itself if the write of its value is removed. So a part must keep the reason:
//! it can be ordered without the wrong answer, and with that answer at another time if the whole can.
//!
//! Example: a stale read keeps the write of its value, and one later write.

use crate::call::{Budget, Call, Decision, NEVER};

/// The steps of one trial: this many, and [`STEPS_PER_CALL`] for each call.
const MIN_STEPS: u64 = 200_000;
const STEPS_PER_CALL: u64 = 200;
/// How many budgets the search for the first wrong answer may use.
const BUDGETS_OF_PROBES: u64 = 3;
/// What a trial costs before its first step.
const STEPS_PER_TRIAL: usize = 16;
/// The last calls that are tried as the only one between a source and the wrong answer.
const MAX_RECENT: usize = 64;
/// Up to so many calls, each pair of them is tried for removal.
const MAX_PAIRED: usize = 48;

/// An object that decides its histories.
pub trait Sequential {
    /// An operation with its result.
    type Action: Copy;

    /// Whether some order explains the calls.
    fn decide(&self, calls: &[Call<Self::Action>], budget: &mut Budget) -> Decision;

    /// A part of calls that are refuted only by their last answer, that of `wrong`.
    fn part(&self, calls: &[Call<Self::Action>], wrong: usize, budget: &mut Budget) -> Part {
        shrink(self, calls, wrong, budget)
    }
}

/// Calls that cannot be ordered, as indices.
#[derive(Debug)]
pub struct Part {
    /// The call with the first answer that no order explains.
    pub wrong: usize,
    /// That call and others, ascending.
    pub calls: Vec<usize>,
    /// Whether the reason needs each of them. Otherwise the work for finding out was too much.
    pub is_smallest: bool,
}

impl Part {
    pub(crate) fn new(wrong: usize, mut calls: Vec<usize>, is_smallest: bool) -> Part {
        calls.push(wrong);
        calls.sort_unstable();
        calls.dedup();
        Part { wrong, calls, is_smallest }
    }
}

/// A part of a history that was refuted `near` some time.
pub fn explain<S: Sequential>(
    object: &S,
    calls: &[Call<S::Action>],
    near: u64,
    budget: &mut Budget,
) -> Part {
    let answered = calls.iter().enumerate().filter(|(_, call)| call.is_answered());
    let mut answers = Vec::from_iter(answered.map(|(k, call)| (call.end, k)));
    answers.sort_unstable();
    let place = |time: u64| answers.partition_point(|(end, _)| *end < time);

    // The estimate is mostly close, so the probes move away from it in growing strides.
    let mut range = 0..answers.len().checked_sub(1).expect("a refuted history has an answer");
    let mut probe = place(near).min(range.end.saturating_sub(1));
    let mut stride = 1;
    // Each probe gets the whole budget, which has sufficed to refute all calls.
    let mut probes = Budget { steps: budget.steps.saturating_mul(BUDGETS_OF_PROBES), ..*budget };
    while !range.is_empty() && probes.steps > 0 {
        if !range.contains(&probe) {
            probe = range.start.midpoint(range.end);
        }

        let earlier = until(calls, answers[probe]);
        match probes.within(budget.steps, |budget| object.decide(&earlier, budget)) {
            Decision::Refuted { near } => {
                range.end = probe;
                probe = probe.saturating_sub(stride).min(place(near));
            }
            Decision::Ordered | Decision::GaveUp { .. } => {
                range.start = probe + 1;
                probe += stride;
            }
        }
        stride = stride.saturating_mul(2).min(answers.len());
    }

    let first = answers[range.end];
    drop(answers);
    object.part(&until(calls, first), first.1, budget)
}

/// The history as it was just after an answer. The indices stay the same.
fn until<A: Copy>(calls: &[Call<A>], answer: (u64, usize)) -> Vec<Call<A>> {
    let begun = calls.iter().take_while(|call| call.start <= answer.0).enumerate();
    let known = |(k, call): (usize, &Call<A>)| {
        if (call.end, k) <= answer { *call } else { Call { end: NEVER, ..*call } }
    };
    begun.map(known).collect()
}

/// Removes ever smaller groups of items, as long as `suffices` accepts the rest. It answers `None` to
/// end the work.
pub(crate) fn minimise<T: Copy>(
    mut items: Vec<T>,
    mut suffices: impl FnMut(&[T]) -> Option<bool>,
) -> Vec<T> {
    let mut size = items.len().div_ceil(2);
    while size > 0 {
        let before = items.len();
        let mut start = 0;
        while start < items.len() {
            let rest = [&items[..start], &items[items.len().min(start + size)..]].concat();
            match suffices(&rest) {
                Some(true) => items = rest,
                Some(false) => start += size,
                None => return items,
            }
        }

        // A removal may free an item that was needed before it.
        let is_repeated = size == 1 && items.len() < before;
        size = if size > 1 { size.div_ceil(2) } else { usize::from(is_repeated) };
    }
    items
}

/// Finds a part by deciding subsets of the calls.
pub(crate) fn shrink<S: Sequential + ?Sized>(
    object: &S,
    calls: &[Call<S::Action>],
    wrong: usize,
    budget: &mut Budget,
) -> Part {
    let mut shrinker =
        Shrinker { object, calls, wrong, budget, source: None, is_untimely: true, is_exact: true };
    let others = Vec::from_iter((0..calls.len()).filter(|k| *k != wrong));
    shrinker.source = shrinker.last_source(&others);
    let others = Vec::from_iter(others.into_iter().filter(|k| Some(*k) != shrinker.source));

    let first = shrinker.first_part(&others).or_else(|| {
        shrinker.is_untimely = false;
        shrinker.first_part(&others)
    });
    shrinker.is_exact = true;
    let mut part = minimise(first.unwrap_or(others), |rest| shrinker.keeps_reason(rest));
    while let Some(rest) = shrinker.without_a_pair(&part) {
        part = minimise(rest, |rest| shrinker.keeps_reason(rest));
    }

    part.extend(shrinker.source);
    Part::new(wrong, part, shrinker.is_exact && shrinker.budget.steps > 0)
}

/// What a trial makes of the wrong call.
#[derive(Clone, Copy)]
enum Treatment {
    AsRecorded,
    /// Its outcome is unknown.
    Unanswered,
    /// It may take effect before all others, or after them.
    AtAnyTime,
}

struct Shrinker<'a, S: Sequential + ?Sized> {
    object: &'a S,
    calls: &'a [Call<S::Action>],
    wrong: usize,
    budget: &'a mut Budget,
    /// The last call that alone leads to the wrong answer. It is in each part, because a part with an
    /// earlier one would hide why this one is no explanation.
    source: Option<usize>,
    /// Whether the wrong answer would be right at another time.
    is_untimely: bool,
    /// Whether each trial was decided.
    is_exact: bool,
}

impl<S: Sequential + ?Sized> Shrinker<'_, S> {
    fn last_source(&mut self, others: &[usize]) -> Option<usize> {
        if self.trial(&[], Treatment::AtAnyTime) == Decision::Ordered {
            return None;
        }

        let reserve = self.budget.steps / 4 * 3;
        for &call in others.iter().rev() {
            if self.budget.steps < reserve {
                break;
            }
            if self.trial(&[call], Treatment::AtAnyTime) == Decision::Ordered {
                return Some(call);
            }
        }
        None
    }

    /// One recent call, or the shortest end of the history that keeps the reason.
    fn first_part(&mut self, others: &[usize]) -> Option<Vec<usize>> {
        let singles = others.chunks(1).rev().take(MAX_RECENT);
        let longer = |size: &usize| (*size < others.len()).then(|| size + 1 + size / 4);
        let ends = std::iter::successors(Some(0), longer)
            .map(|size| &others[others.len().saturating_sub(size)..]);

        let reserve = self.budget.steps / 2;
        for part in singles.chain(ends) {
            if self.budget.steps < reserve {
                break;
            }
            if self.keeps_reason(part)? {
                return Some(part.to_vec());
            }
        }
        None
    }

    /// Some calls can only go together, such as those that take and release a lock.
    fn without_a_pair(&mut self, part: &[usize]) -> Option<Vec<usize>> {
        let size = if part.len() <= MAX_PAIRED { part.len() } else { 0 };
        let pairs = (0..size).flat_map(|second| (0..second).map(move |first| (first, second)));
        let mut rests = pairs.map(|(a, b)| [&part[..a], &part[a + 1..b], &part[b + 1..]].concat());
        rests.find(|rest| self.keeps_reason(rest) == Some(true))
    }

    /// `None` without a budget.
    fn keeps_reason(&mut self, part: &[usize]) -> Option<bool> {
        (self.budget.steps > 0).then(|| {
            self.trial(part, Treatment::Unanswered) == Decision::Ordered
                && self.trial(part, Treatment::AsRecorded).is_refuted()
                && (!self.is_untimely
                    || self.trial(part, Treatment::AtAnyTime) == Decision::Ordered)
        })
    }

    /// Decides these calls together with the source and the wrong one.
    fn trial(&mut self, part: &[usize], treatment: Treatment) -> Decision {
        let mut indices = Vec::from_iter(part.iter().copied().chain(self.source));
        indices.push(self.wrong);
        indices.sort();
        let place = indices.partition_point(|k| *k < self.wrong);
        let mut calls = Vec::from_iter(indices.iter().map(|k| self.calls[*k]));

        match treatment {
            Treatment::AsRecorded => {}
            Treatment::Unanswered => calls[place].end = NEVER,
            Treatment::AtAnyTime => {
                calls[place].start = 0;
                calls[place].end += 1;
                calls[..=place].rotate_right(1);
            }
        }

        self.budget.spend(STEPS_PER_TRIAL + calls.len());
        let steps = MIN_STEPS + STEPS_PER_CALL * calls.len() as u64;
        let decision = self.budget.within(steps, |budget| self.object.decide(&calls, budget));
        self.is_exact &= !matches!(decision, Decision::GaveUp { .. });
        decision
    }
}
