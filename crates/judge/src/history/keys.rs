//! Judges the calls of each key apart. The keys take turns with growing budgets, so that a hard one
//! does not hide a violation in another.
//!
//! Example: of 1000 keys, one has a stale read, and the others after it are not searched.

use super::calls::{Call, Recorded};
use heardof_linear::{Budget, Decision, NEVER, Part, Sequential, explain};

/// The steps of all searches: this many, and [`STEPS_PER_CALL`] for each call. A part gets as many.
const MIN_STEPS: u64 = 40_000_000;
const STEPS_PER_CALL: u64 = 500;
/// The steps of a key in its first turn, besides those for its calls.
const FIRST_STEPS: u64 = 100_000;
/// How much longer each turn is than the last one.
const GROWTH: u64 = 8;
/// The bytes that one search may keep.
const MAX_BYTES: usize = 768 << 20;

/// A verdict whose calls are indices of [`Recorded::calls`].
pub(super) enum Finding {
    Linearizable,
    Violated(Part),
    /// No order was found beyond the answer of this call.
    Undecided(usize),
}

/// The times of the records: their indices, or these ranks.
#[derive(Clone, Copy)]
pub(super) struct Clock<'a>(pub(super) Option<&'a [u32]>);

impl Clock<'_> {
    pub(super) fn span(self, call: &Call) -> (u64, Option<u64>) {
        let time = |record: u32| self.0.map_or(record, |ranks| ranks[record as usize]).into();
        (time(call.start), call.answer.map(|answer| time(answer.end)))
    }
}

/// `progress` gets the number of keys that are still open.
pub(super) fn judge<S: Sequential>(
    object: &S,
    recorded: &Recorded,
    actions: &[S::Action],
    clock: Clock<'_>,
    progress: &dyn Fn(usize),
) -> Finding {
    let all = &recorded.calls;
    let place = |(call, k): (&Call, u32)| (call.key, clock.span(call).0 as u32, call.start, k);
    let mut sorted = Vec::from_iter(all.iter().zip(0..).map(place));
    sorted.sort_unstable();
    let sorted = Vec::from_iter(sorted.into_iter().map(|(key, _, _, k)| (key, k)));
    let timed = |(_, k): &(u32, u32)| {
        let (call, action) = (&all[*k as usize], actions[*k as usize]);
        let (start, end) = clock.span(call);
        heardof_linear::Call { start, end: end.unwrap_or(NEVER), client: call.client, action }
    };

    let whole = Budget { steps: MIN_STEPS + STEPS_PER_CALL * all.len() as u64, bytes: MAX_BYTES };
    let mut budget = whole;
    let mut open = Vec::from_iter(sorted.chunk_by(|a, b| a.0 == b.0));
    let mut factor = 1_u64;
    loop {
        let mut hard = vec![];
        let mut obstacle = None;
        for (done, group) in open.iter().enumerate() {
            progress(open.len() - done + hard.len());
            let calls = Vec::from_iter(group.iter().map(timed));
            let index = |k: usize| group[k].1 as usize;
            let turn =
                (FIRST_STEPS + STEPS_PER_CALL / 2 * calls.len() as u64).saturating_mul(factor);
            let turn = if open.len() == 1 { u64::MAX } else { turn };

            match budget.within(turn, |budget| object.decide(&calls, budget)) {
                Decision::Ordered => {}
                Decision::Refuted { near } => {
                    let part = explain(object, &calls, near, &mut { whole });
                    let calls = part.calls.iter().copied().map(index).collect();
                    return Finding::Violated(Part { wrong: index(part.wrong), calls, ..part });
                }
                Decision::GaveUp { at } => {
                    obstacle.get_or_insert(index(
                        calls.iter().position(|it| it.end == at).unwrap_or(0),
                    ));
                    hard.push(*group);
                }
            }
        }

        match obstacle {
            None => return Finding::Linearizable,
            Some(call) if budget.steps == 0 || open.len() == 1 => return Finding::Undecided(call),
            Some(_) => open = hard,
        }
        factor = factor.saturating_mul(GROWTH);
    }
}
