//! The values that a check tries where a type has too many to try all.
//!
//! The base of every domain is the enumeration within [`Bounds`]. [`Constants`] finds the numbers
//! that matter to an algorithm, and a [`Pool`] of them gives variants of the enumerated values.
//!
//! Example: a `u64` input is 0 or 1. If the algorithm compares it with 10, a search also tries 9,
//! 10 and 11.

mod constants;
pub(crate) mod parameters;
mod pool;

pub(crate) use constants::Constants;
pub(crate) use pool::{Pool, enumerated, number_of, number_sorts, replaced, samples, visit};

use heardof_core::{Bounds, Datum, Sort};

/// The most variants that are added to the values of inputs or requests.
pub(crate) const MAX_ADDED_VALUES: usize = 24;

/// The domain that goes beyond the bounds of the options.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Widened {
    Nothing,
    /// Only the parameters beyond the bounds are checked.
    Parameters,
    /// Inputs and requests also take the constants of the algorithm.
    Constants,
}

/// Whether the enumeration of a sort depends on the number of values.
pub(crate) fn depends_on_values(sort: &Sort) -> bool {
    sort.has_vec() || sort.any(&|part| matches!(part, Sort::Word(_)))
}

/// Whether the enumeration of a sort leaves values out.
pub(crate) fn is_cut(sort: &Sort) -> bool {
    sort.any_besides_roles(&|part| {
        matches!(part, Sort::Nat | Sort::Word(_) | Sort::Phase | Sort::Text)
            || matches!(part, Sort::Map(..)) && part.array_len().is_none()
    })
}

/// The enumerated `values` of `sort`, followed by variants with the constants.
pub(crate) fn with_constants(
    mut values: Vec<Datum>,
    sort: &Sort,
    constants: &Constants,
    bounds: &Bounds,
) -> Vec<Datum> {
    let pool = constants.pool(sort, bounds);
    values.extend(pool.variants(&values, sort, MAX_ADDED_VALUES, &|_| true));
    values
}
