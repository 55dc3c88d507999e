//! Forged messages with the largest and the smallest numbers of their types.
//!
//! Example: with `u8` as the sort, `(1, 0)` gives `(255, 0)`, `(1, 255)` and `(255, 255)`.

use heardof_core::{Datum, Phase, Sort};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The `messages`, followed by their variants in which one number of `sorts`, or all of them, is at
/// an end of its type.
pub(crate) fn added(mut messages: Vec<Datum>, sort: &Sort, sorts: &[Sort]) -> Vec<Datum> {
    let mut variants = BTreeSet::new();
    for message in messages.iter().filter(|_| !sorts.is_empty()) {
        for is_largest in [true, false] {
            let mut all = Replacement { sorts, is_largest, only: None, seen: 0 };
            variants.insert(all.apply(message, sort));
            variants.extend(
                (0..all.seen)
                    .map(|k| Replacement { only: Some(k), seen: 0, ..all }.apply(message, sort)),
            );
        }
    }
    messages.iter().for_each(|message| _ = variants.remove(message));
    messages.extend(variants);
    messages
}

/// Replaces numbers by an end of their type.
struct Replacement<'a> {
    sorts: &'a [Sort],
    is_largest: bool,
    /// The position of the one number to replace; `None` for all.
    only: Option<usize>,
    /// How many numbers of `sorts` were visited.
    seen: usize,
}

impl Replacement<'_> {
    fn apply(&mut self, value: &Datum, sort: &Sort) -> Datum {
        if self.sorts.contains(sort) {
            let is_chosen = self.only.is_none_or(|position| position == self.seen);
            self.seen += 1;
            return self.end(sort).filter(|_| is_chosen).unwrap_or_else(|| value.clone());
        }
        if let (Some(entries), Some(element)) = (value.as_sequence(), sort.as_sequence()) {
            return Datum::sequence(
                entries.iter().map(|entry| self.apply(entry, element)).collect(),
            );
        }
        match (value, sort) {
            (Datum::Option(Some(content)), Sort::Option(sort)) => {
                Datum::some(self.apply(content, sort))
            }
            (Datum::Tuple(values), Sort::Tuple(sorts)) => {
                Datum::Tuple(self.fields(values, sorts.iter()))
            }
            (Datum::Struct(name, names, values), Sort::Struct(_, fields)) => {
                Datum::Struct(name, names, self.fields(values, fields.iter().map(|(_, sort)| sort)))
            }
            (Datum::Variant(k, name, names, values), Sort::Enum(_, variants)) => Datum::Variant(
                *k,
                name,
                names,
                self.fields(values, variants[*k as usize].1.iter().map(|(_, sort)| sort)),
            ),
            (Datum::Set(elements), Sort::Set(sort)) => {
                Datum::set(elements.iter().map(|element| self.apply(element, sort)))
            }
            (Datum::Map(entries), Sort::Map(keys, values)) => Datum::map(
                entries
                    .iter()
                    .map(|(key, value)| (self.apply(key, keys), self.apply(value, values)))
                    .collect(),
            ),
            _ => value.clone(),
        }
    }

    fn fields<'s>(
        &mut self,
        values: &[Datum],
        sorts: impl Iterator<Item = &'s Sort>,
    ) -> Arc<Vec<Datum>> {
        Arc::new(values.iter().zip(sorts).map(|(value, sort)| self.apply(value, sort)).collect())
    }

    /// `None` for the smallest unsigned number, which every enumeration has.
    fn end(&self, sort: &Sort) -> Option<Datum> {
        match (sort.range(), self.is_largest) {
            (Some(range), true) => sort.number(*range.end()),
            (Some(range), false) => sort.number(*range.start()).filter(|_| *range.start() < 0),
            (None, true) => Some(Datum::Phase(Phase::new(usize::MAX))),
            (None, false) => None,
        }
    }
}
