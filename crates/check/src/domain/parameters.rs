//! The candidates for the parameters of a system.
//!
//! Example: with n = 3, `f: u32` is 0 to 3. Beyond that lie 4, 7, and the constants of the
//! algorithm with their neighbours.

use super::constants::Constants;
use heardof_core::datum::{leak_names, product};
use heardof_core::{Bounds, Datum, Sort};
use std::sync::Arc;

/// The most candidates of each kind that are added to those within the bounds.
const MAX_CANDIDATES: usize = 1 << 14;

/// The most variants with constants.
const MAX_VARIANTS: usize = 1 << 10;

/// The fields of the parameters, each with the bounds of its enumeration. An integer outside a
/// collection ranges up to n like a `usize`, unless the candidates would be too many.
pub(crate) fn fields(
    sort: &Sort,
    constants: &Constants,
    bounds: &Bounds,
) -> Vec<(&'static str, Sort, Bounds)> {
    let named = match sort {
        Sort::Struct(_, fields) => fields.clone(),
        _ => vec![("", sort.clone())],
    };
    let up_to_n = |field: &Sort| {
        let is_count = field
            .any(&|part| matches!(part, Sort::Word(_)) && constants.is_numeric(part))
            && !field.any(&|part| matches!(part, Sort::Set(_) | Sort::Map(..)));
        let is_signed = field.any(&|part| part.range().is_some_and(|range| *range.start() < 0));
        let values = match (is_count, is_signed) {
            (false, _) => 0,
            (true, false) => bounds.n + 1,
            (true, true) => 2 * bounds.n + 1,
        };
        Bounds { values: values.max(bounds.values), ..bounds.clone() }
    };

    let counts = named.iter().map(|(_, field)| field.count(&up_to_n(field)));
    let fits = (1..=MAX_CANDIDATES as u128).contains(&counts.fold(1, u128::saturating_mul));
    let with_bounds = |(name, field): (&'static str, Sort)| {
        let bounds = if fits { up_to_n(&field) } else { bounds.clone() };
        (name, field, bounds)
    };
    named.into_iter().map(with_bounds).collect()
}

/// Every combination of the values of the [`fields`], in order; `None` if they are too many.
pub(crate) fn up_to_n(sort: &Sort, constants: &Constants, bounds: &Bounds) -> Option<Vec<Datum>> {
    let mut lists = vec![];
    let mut limit = MAX_CANDIDATES;
    for (_, field, bounds) in fields(sort, constants, bounds) {
        let values = field.try_enumerate(&bounds, limit).ok()?;
        limit /= values.len().max(1);
        lists.push(values);
    }

    let Sort::Struct(name, fields) = sort else { return lists.pop() };
    let names = leak_names(fields);
    Some(product(lists).into_iter().map(|row| Datum::Struct(name, names, Arc::new(row))).collect())
}

/// The candidates in which every `Vec` has one element for each process.
pub(crate) fn of_length_n(sort: &Sort, constants: &Constants, bounds: &Bounds) -> Vec<Datum> {
    fn with_arrays(sort: &Sort, n: usize) -> Sort {
        let of = |part: &Sort| with_arrays(part, n);
        match sort {
            _ if let Some(element) = sort.as_sequence() => {
                Sort::array(of(element), sort.array_len().unwrap_or(n))
            }
            Sort::Option(content) => Sort::Option(Box::new(of(content))),
            Sort::Tuple(parts) => Sort::Tuple(parts.iter().map(of).collect()),
            Sort::Struct(name, fields) => {
                Sort::Struct(name, fields.iter().map(|(name, part)| (*name, of(part))).collect())
            }
            _ => sort.clone(),
        }
    }

    // An array has the same representation as a `Vec`.
    let arrays = sort.has_vec().then(|| with_arrays(sort, bounds.n));
    arrays.and_then(|arrays| up_to_n(&arrays, constants, bounds)).unwrap_or_default()
}

/// Variants of the `candidates` with constants. The last candidates are varied first.
pub(crate) fn with_constants(
    candidates: &[Datum],
    sort: &Sort,
    constants: &Constants,
    bounds: &Bounds,
) -> Vec<Datum> {
    constants.pool(sort, bounds).variants(candidates, sort, MAX_VARIANTS, &|_| true)
}
