//! Variants of values with numbers and lengths beyond the bounds of an enumeration.
//!
//! Example: with 7 in the pool, `(0, 1)` has the variants `(7, 1)`, `(0, 7)` and `(7, 7)`.

use heardof_core::datum::leak_names;
use heardof_core::{Bounds, Datum, Phase, Pid, Sort, phase_from_u64, phase_to_u64};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

/// The most elements of a `Vec` in a variant.
const MAX_LENGTH: usize = 1025;

/// The most numbers and lengths in a pool.
const MAX_EDITS: usize = 128;

/// A number is replaced in only so many elements at each end of a collection.
const EDITED_ELEMENTS: usize = 4;

/// For each variant that is wanted, so many values are edited at most.
const ATTEMPTS_PER_VARIANT: usize = 16;

/// Numbers and lengths, the most important first.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Pool(Vec<Edit>);

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum Edit {
    /// Replaces a number or a collection of this sort.
    Replace(Sort, Datum),
    /// Extends a `Vec` with copies of its last element.
    Length(usize),
}

impl Pool {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    /// Adds a number, if `sort` has it and the enumeration within `bounds` does not.
    pub(crate) fn add_number(&mut self, sort: &Sort, number: i128, bounds: &Bounds) {
        let value = match sort {
            Sort::Phase => u64::try_from(number).ok().map(|k| Datum::Phase(phase_from_u64(k))),
            _ => sort.number(number),
        };
        if let Some(value) = value.filter(|_| !enumerated(sort, bounds).contains(&number)) {
            self.add_value(sort, value);
        }
    }

    /// Adds a length, if the enumeration within `bounds` does not have it.
    pub(crate) fn add_length(&mut self, length: i128, bounds: &Bounds) {
        if let Ok(length @ ..=MAX_LENGTH) = usize::try_from(length)
            && length > bounds.length()
        {
            self.add(Edit::Length(length));
        }
    }

    pub(crate) fn add_value(&mut self, sort: &Sort, value: Datum) {
        self.add(Edit::Replace(sort.clone(), value));
    }

    fn add(&mut self, edit: Edit) {
        if self.0.len() < MAX_EDITS && !self.0.contains(&edit) {
            self.0.push(edit);
        }
    }

    /// At most `limit` valid variants of `originals` that differ from all of these. Every number
    /// and length gets its share of the limit, and the rest goes to their combinations.
    pub(crate) fn variants(
        &self,
        originals: &[Datum],
        sort: &Sort,
        limit: usize,
        is_valid: &dyn Fn(&Datum) -> bool,
    ) -> Vec<Datum> {
        let mut all = originals.to_vec();
        let mut seen: BTreeSet<Datum> = all.iter().cloned().collect();
        let share = (limit / (2 * self.0.len()).max(1)).max(1);
        let attempts = originals.len() + limit * ATTEMPTS_PER_VARIANT;

        for quota in [share, limit] {
            for edit in &self.0 {
                let end = (all.len() + quota).min(originals.len() + limit);
                // Later values have more parts to edit. A new variant is edited again at once.
                let mut pending = if quota == limit { all.clone() } else { originals.to_vec() };
                for _ in 0..attempts {
                    let Some(value) = pending.pop().filter(|_| all.len() < end) else { break };
                    for variant in edit.applied(&value, sort) {
                        if all.len() < end && seen.insert(variant.clone()) && is_valid(&variant) {
                            all.push(variant.clone());
                            pending.push(variant);
                        }
                    }
                }
            }
        }
        all.split_off(originals.len())
    }
}

impl Edit {
    /// The results of applying it at one place of `value`.
    fn applied(&self, value: &Datum, sort: &Sort) -> Vec<Datum> {
        if let Edit::Replace(of, other) = self
            && of == sort
        {
            return vec![other.clone()];
        }

        let (values, sorts): (Vec<Datum>, Vec<&Sort>) =
            parts(value, sort).into_iter().map(|(part, sort)| (part.clone(), sort)).unzip();
        let mut results = vec![];
        if let Edit::Length(length) = *self
            && sort.as_sequence().is_some()
            && sort.array_len().is_none()
            && let Some(last) = values.last().filter(|_| values.len() < length)
        {
            let mut longer = values.clone();
            longer.resize(length, last.clone());
            results.push(Datum::sequence(longer));
        }

        let is_collection = matches!(sort, Sort::Set(_) | Sort::Map(..));
        let is_near_an_end = |k: usize| k.min(values.len() - 1 - k) < EDITED_ELEMENTS;
        for k in (0..values.len()).filter(|k| !is_collection || is_near_an_end(*k)) {
            for part in self.applied(&values[k], sorts[k]) {
                if matches!(sort, Sort::Set(_)) {
                    results.push(Datum::set(values.iter().chain([&part]).cloned()));
                }
                let mut changed = values.clone();
                changed[k] = part;
                results.push(with_parts(value, changed));
            }
        }
        results
    }
}

/// The direct parts of a value. Keys and values of a map alternate.
fn parts<'a>(value: &'a Datum, sort: &'a Sort) -> Vec<(&'a Datum, &'a Sort)> {
    let fields = |values: &'a [Datum], fields: &'a [(&str, Sort)]| {
        values.iter().zip(fields.iter().map(|(_, sort)| sort)).collect()
    };
    match (value, sort) {
        _ if let Some((values, element)) = value.as_sequence().zip(sort.as_sequence()) => {
            values.iter().map(|value| (value, element)).collect()
        }
        (Datum::Option(Some(content)), Sort::Option(sort)) => vec![(content, sort)],
        (Datum::Tuple(values), Sort::Tuple(sorts)) => values.iter().zip(sorts).collect(),
        (Datum::Struct(_, _, values), Sort::Struct(_, sorts)) => fields(values, sorts),
        (Datum::Variant(k, _, _, values), Sort::Enum(_, variants)) => {
            fields(values, &variants[*k as usize].1)
        }
        (Datum::Set(values), Sort::Set(sort)) => {
            values.iter().map(|value| (value, &**sort)).collect()
        }
        (Datum::Map(entries), Sort::Map(keys, values)) => {
            entries.iter().flat_map(|(key, value)| [(key, &**keys), (value, &**values)]).collect()
        }
        _ => vec![],
    }
}

/// `value` with other [`parts`].
fn with_parts(value: &Datum, mut parts: Vec<Datum>) -> Datum {
    match value {
        Datum::Option(_) => Datum::Option(parts.pop().map(Arc::new)),
        Datum::Tuple(_) => Datum::Tuple(Arc::new(parts)),
        Datum::Struct(name, names, _) => Datum::Struct(name, names, Arc::new(parts)),
        Datum::Variant(k, name, names, _) => Datum::Variant(*k, name, names, Arc::new(parts)),
        Datum::Set(_) => Datum::set(parts),
        Datum::Map(_) => {
            Datum::map(parts.chunks(2).map(|pair| (pair[0].clone(), pair[1].clone())).collect())
        }
        scalar => scalar.clone(),
    }
}

/// `value` with the outermost parts for which `replace` has a result replaced, from left to right.
pub(crate) fn replaced(
    value: &Datum,
    sort: &Sort,
    replace: &mut dyn FnMut(&Datum, &Sort) -> Option<Datum>,
) -> Datum {
    replace(value, sort).unwrap_or_else(|| {
        let parts = parts(value, sort).into_iter();
        with_parts(value, parts.map(|(part, sort)| replaced(part, sort, replace)).collect())
    })
}

/// Calls `f` on `value` and on everything inside it.
pub(crate) fn visit(value: &Datum, sort: &Sort, f: &mut dyn FnMut(&Datum, &Sort)) {
    f(value, sort);
    parts(value, sort).into_iter().for_each(|(part, sort)| visit(part, sort, f));
}

/// The number that an integer or a phase is.
pub(crate) fn number_of(value: &Datum) -> Option<i128> {
    match value {
        Datum::Nat(number) => Some((*number).into()),
        Datum::Int(number) => Some((*number).into()),
        Datum::Phase(phase) => Some(phase_to_u64(*phase).into()),
        _ => None,
    }
}

/// The numbers of an integer or a phase within `bounds`. They are not listed, because the user
/// chooses how many there are.
pub(crate) fn enumerated(sort: &Sort, bounds: &Bounds) -> Range<i128> {
    let count = sort.count(bounds) as i128;
    let is_signed = sort.range().is_some_and(|range| *range.start() < 0);
    let least = if is_signed { -(count / 2) } else { 0 };
    least..least + count
}

/// The sorts of the integers and phases inside `sort`.
pub(crate) fn number_sorts(sort: &Sort) -> BTreeSet<Sort> {
    let found = RefCell::new(BTreeSet::new());
    sort.any(&|part| {
        if matches!(part, Sort::Nat | Sort::Word(_) | Sort::Phase) {
            found.borrow_mut().insert(part.clone());
        }
        false
    });
    found.into_inner()
}

/// The values of `sort` within `bounds`, or two of them if they cannot be enumerated within
/// `limit`.
pub(crate) fn samples(sort: &Sort, bounds: &Bounds, limit: usize) -> Vec<Datum> {
    sort.try_enumerate(bounds, limit).unwrap_or_else(|_| vec![sample(sort, 0), sample(sort, 1)])
}

/// A value whose numbers and lengths are `k`, which is 0 or 1.
fn sample(sort: &Sort, k: usize) -> Datum {
    let of = |sort: &Sort| sample(sort, k);
    let row = |fields: &[(&str, Sort)]| Arc::new(fields.iter().map(|(_, sort)| of(sort)).collect());
    match sort {
        _ if let Some(element) = sort.as_sequence() => {
            Datum::sequence(vec![of(element); sort.array_len().unwrap_or(k)])
        }
        Sort::Unit => Datum::Unit,
        Sort::Bool => Datum::Bool(k == 1),
        Sort::Nat | Sort::Word(_) => {
            sort.number(k as i128).expect("every integer type has 0 and 1")
        }
        Sort::Text => Datum::Text("a".repeat(k).into()),
        Sort::Pid => Datum::Pid(Pid::new(0)),
        Sort::Phase => Datum::Phase(Phase::new(k)),
        Sort::Tuple(sorts) => Datum::tuple(sorts.iter().map(of).collect()),
        Sort::Option(content) => Datum::Option((k == 1).then(|| Arc::new(of(content)))),
        Sort::Set(element) => Datum::set(vec![of(element); k]),
        Sort::Map(key, value) => Datum::map(vec![(of(key), of(value)); k]),
        Sort::Struct(name, fields) => Datum::Struct(name, leak_names(fields), row(fields)),
        Sort::Enum(_, variants) => {
            let index = k * (variants.len() - 1);
            let (name, fields) = &variants[index];
            Datum::Variant(index as u32, name, leak_names(fields), row(fields))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variants_complete_the_enumeration_or_share_the_limit() {
        let word = Sort::Word("u8");
        let optional = Sort::Option(Box::new(word.clone()));
        let sort = Sort::Tuple(vec![word.clone(), optional, Sort::Bool]);
        let bounds = Bounds { n: 2, values: 2, phases: 1, nat: 2 };
        let originals = sort.enumerate(&bounds);
        let mut pool = Pool::default();
        (-1..5).for_each(|number| pool.add_number(&word, number, &bounds));

        let mut all =
            [pool.variants(&originals, &sort, 100, &|_| true), originals.clone()].concat();
        all.sort();
        assert_eq!(all, sort.enumerate(&Bounds { values: 5, ..bounds }));

        let few = pool.variants(&originals, &sort, 3, &|_| true);
        let firsts: Vec<_> = few.iter().map(|value| number_of(parts(value, &sort)[0].0)).collect();
        assert_eq!(firsts, [Some(2), Some(3), Some(4)]);
    }
}
