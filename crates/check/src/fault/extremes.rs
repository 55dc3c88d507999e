//! Forged messages with the largest and the smallest numbers of their types.
//!
//! Example: with `u8` as the sort, `(1, 0)` gives `(255, 0)`, `(1, 255)` and `(255, 255)`.

use crate::domain::replaced;
use heardof_core::{Datum, Sort, phase_from_u64};
use std::collections::BTreeSet;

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
        replaced(value, sort, &mut |part, sort| {
            self.sorts.contains(sort).then(|| {
                let is_chosen = self.only.is_none_or(|position| position == self.seen);
                self.seen += 1;
                self.end(sort).filter(|_| is_chosen).unwrap_or_else(|| part.clone())
            })
        })
    }

    /// `None` for the smallest unsigned number, which every enumeration has.
    fn end(&self, sort: &Sort) -> Option<Datum> {
        match (sort.range(), self.is_largest) {
            (Some(range), true) => sort.number(*range.end()),
            (Some(range), false) => sort.number(*range.start()).filter(|_| *range.start() < 0),
            (None, true) => Some(Datum::Phase(phase_from_u64(u64::MAX))),
            (None, false) => None,
        }
    }
}
