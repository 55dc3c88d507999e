//! Draws parameters with other numbers than those that exhaustive levels enumerate.
//!
//! Weighted quorums fail only for certain ratios of the weights, which 0 and 1 do not have.
//!
//! Example: the stakes `[1, 0, 1]` may become `[2, 3, 3]`.

use crate::domain::{number_of, replaced};
use crate::options::{is_admissible, open_fields};
use crate::random::Random;
use crate::run::batch::Batch;
use heardof_core::ir::schedule;
use heardof_core::{Datum, Sort};

/// The largest weight of a draw is one of these.
const MAX_WEIGHTS: [usize; 4] = [3, 4, 6, 10];

/// Draws before the constraint on the parameters is considered too narrow.
const ATTEMPTS: usize = 64;

/// The relative work that other numbers deserve; 0 if the parameters have none.
pub(super) fn importance(batch: Batch<'_>) -> u64 {
    let has_number = |sort: &Sort| sort.any(&|part| batch.facts.constants.is_numeric(part));
    let open = open_sort(batch);
    if open.any(&|part| part.as_sequence().is_some_and(has_number)) {
        12
    } else {
        u64::from(has_number(&open))
    }
}

/// A variant of `parameters` that the constraint admits with `n` processes.
pub(super) fn varied(
    batch: Batch<'_>,
    parameters: &Datum,
    n: usize,
    random: &mut Random,
) -> Option<Datum> {
    let open = open_sort(batch);
    let is_number = |value: &Datum, sort: &Sort| {
        number_of(value).is_some() && batch.facts.constants.is_numeric(sort)
    };

    (0..ATTEMPTS).find_map(|_| {
        let max = *random.pick(&MAX_WEIGHTS);
        let mut vary = |value: &Datum, sort: &Sort| match sort {
            // A fixed field.
            Sort::Unit => Some(value.clone()),
            _ if sort.as_sequence().is_some() => Some(replaced(value, sort, &mut |part, sort| {
                let weight = if random.one_in(16) { 0 } else { 1 + random.below(max) };
                sort.number(weight as i128).filter(|_| is_number(part, sort))
            })),
            // A single number may be a threshold for the sum of the weights.
            _ if is_number(value, sort) && random.one_in(2) => {
                let end = 1 + *random.pick(&[max, max * n]);
                sort.number(random.below(end) as i128)
            }
            _ => None,
        };
        let mut drawn = replaced(schedule::given(parameters), &open, &mut vary);
        if schedule::is_scheduled(batch.machine.algorithm()) {
            drawn = schedule::with_schedule(&drawn, &[]);
        }
        // A constraint such as `n - f > f` does not admit the numbers for which it panics.
        (is_admissible(batch.machine, &drawn, n) == Ok(true)).then_some(drawn)
    })
}

fn open_sort(Batch { machine, options, .. }: Batch<'_>) -> Sort {
    open_fields(schedule::given_sort(machine.algorithm()), &options.parameters)
}
