//! Shrinks the calls of a key that cannot be ordered, by removing ever smaller groups of them.
//!
//! Any read is wrong by itself if the write of its value is removed. So a part must keep the reason:
//! it can be ordered without the wrong answer, and with that answer at another time if the whole can.
//!
//! Example: a stale read keeps the write of its value, and one later write.

use super::steps::{Input, Steps};
use heardof_linear::{Operation, Search};

/// The steps of all searches: this many, and [`STEPS_PER_CALL`] for each call.
const MIN_STEPS: u64 = 10_000_000;
const STEPS_PER_CALL: u64 = 200;
/// The most bytes that they may add to the tables.
const MAX_BYTES: usize = 256 << 20;
/// The steps between two looks at these limits.
const TURN: u64 = 100;

pub(super) struct Part {
    /// Indices of calls, ascending.
    pub(super) calls: Vec<usize>,
    pub(super) is_smallest: bool,
}

/// What a search makes of the wrong call.
#[derive(Clone, Copy)]
enum Treatment {
    AsRecorded,
    /// Its outcome is unknown.
    Unanswered,
    /// It may take effect before all others, or after them.
    AtAnyTime,
}

struct Shrinker<'a> {
    steps: &'a Steps<'a>,
    all: &'a [Operation<Input<'a>>],
    wrong: usize,
    remaining_steps: u64,
    max_bytes: usize,
    /// Whether the wrong answer would be right at another time.
    is_untimely: bool,
}

/// `wrong` is the call with the first answer that no order explains.
pub(super) fn part<'a>(
    steps: &'a Steps<'a>,
    all: &'a [Operation<Input<'a>>],
    wrong: usize,
) -> Part {
    let end = all[wrong].returned.map_or(u64::MAX, |(time, _)| time);
    let others = (0..all.len()).filter(|k| all[*k].called <= end && *k != wrong);
    let mut calls = Vec::from_iter(others);

    let remaining_steps = MIN_STEPS + STEPS_PER_CALL * all.len() as u64;
    let max_bytes = steps.bytes() + MAX_BYTES;
    let mut shrinker =
        Shrinker { steps, all, wrong, remaining_steps, max_bytes, is_untimely: false };

    let updates = Vec::from_iter(calls.iter().copied().filter(|k| !all[*k].input.is_read()));
    let mut trial = Shrinker { remaining_steps: remaining_steps / 2, ..shrinker };
    shrinker.is_untimely =
        trial.has_source(&updates) || trial.is_ordered(&calls, Treatment::AtAnyTime) == Some(true);

    // Calls of unknown outcome make the searches long, and no other call depends on a read.
    shrinker.remove(&mut calls, &|k| all[k].returned.is_none() || all[k].input.is_read());
    while shrinker.remove(&mut calls, &|_| true) {}

    calls.push(wrong);
    calls.sort_unstable();
    Part { calls, is_smallest: shrinker.remaining_steps > 0 }
}

impl Shrinker<'_> {
    /// Whether one of the updates alone leads to the wrong answer. That spares a long search.
    fn has_source(&mut self, updates: &[usize]) -> bool {
        let is_source = |k: &usize| self.is_ordered(&[*k], Treatment::AtAnyTime) == Some(true);
        updates.iter().rev().any(is_source)
    }

    /// Removes groups of the candidates. Returns whether it has removed any.
    fn remove(&mut self, calls: &mut Vec<usize>, is_candidate: &dyn Fn(usize) -> bool) -> bool {
        let before = calls.len();
        let mut size = before.next_power_of_two();

        while size > 0 {
            let candidates = Vec::from_iter(calls.iter().copied().filter(|k| is_candidate(*k)));
            for group in candidates.chunks(size) {
                if self.remaining_steps == 0 {
                    return false;
                }

                let rest = calls.iter().copied().filter(|k| group.binary_search(k).is_err());
                let rest = Vec::from_iter(rest);
                if self.keeps_reason(&rest) {
                    *calls = rest;
                }
            }
            size /= 2;
        }
        calls.len() < before
    }

    fn keeps_reason(&mut self, calls: &[usize]) -> bool {
        self.is_ordered(calls, Treatment::Unanswered) == Some(true)
            && (!self.is_untimely || self.is_ordered(calls, Treatment::AtAnyTime) == Some(true))
            && self.is_ordered(calls, Treatment::AsRecorded) == Some(false)
    }

    /// Whether these calls and the wrong one can be ordered. `None` at a limit.
    fn is_ordered(&mut self, calls: &[usize], treatment: Treatment) -> Option<bool> {
        let Operation { key, input, called, returned } = self.all[self.wrong];
        let end = returned.map_or(u64::MAX, |(time, _)| time);
        let (called, returned) = match treatment {
            Treatment::AsRecorded => (called, returned),
            Treatment::Unanswered => (called, None),
            Treatment::AtAnyTime => (0, returned.map(|(_, output)| (u64::MAX, output))),
        };

        // A later answer may be wrong too, so only the history up to the first one counts.
        let until_end = |k: &usize| {
            let Operation { key, input, called, returned } = self.all[*k];
            let is_due = |(time, _): &(u64, _)| *time < end;
            let is_open = !matches!(treatment, Treatment::AsRecorded);
            Operation { key, input, called, returned: returned.filter(|it| !is_open || is_due(it)) }
        };
        let wrong = Operation { key, input, called, returned };
        let operations: Vec<Operation<Input<'_>>> =
            calls.iter().map(until_end).chain([wrong]).collect();

        self.remaining_steps = self.remaining_steps.saturating_sub(operations.len() as u64);
        let mut search = Search::new(operations.iter().collect());
        while self.remaining_steps > 0 {
            if let Some(result) = search.advance(TURN) {
                return Some(result);
            }
            let has_room = self.steps.bytes() <= self.max_bytes;
            self.remaining_steps =
                if has_room { self.remaining_steps.saturating_sub(TURN) } else { 0 };
        }
        None
    }
}
