//! The steps that a check offers to a `Sequential` object.
//!
//! Example: with `const LEASE: u64 = 500`, the time advances by 1 or 500 ms between two operations.
//! An object has more operations than an algorithm has requests, so too many are thinned out and
//! not refused.

use super::{MAX_ADDED_VALUES, Widened, samples};
use crate::options::MOST_REQUESTS;
use crate::text::Facts;
use heardof_core::datum::leak_names;
use heardof_core::ir::Algorithm;
use heardof_core::ir::objects::claims::{self, Signature};
use heardof_core::{Bounds, Datum, Sort};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The most values of a type from which the operations are selected.
const MAX_CANDIDATES: usize = 4096;
/// The most operations with constants in every check.
const MAX_SPARE_VARIANTS: usize = 8;
/// The most constants by which the time advances.
const MAX_CONSTANT_WAITS: usize = 4;

/// What a check tries.
pub(crate) struct Operations {
    selected: Vec<Datum>,
    /// Whether some within the bounds are left out.
    is_thinned: bool,
    /// Whether it has added constants unasked.
    has_constants: bool,
    /// In milliseconds, ascending. There are none for an object without `advance`.
    waits: Vec<u64>,
}

impl Operations {
    /// `None` unless the algorithm is that of an object.
    pub(crate) fn of(a: &Algorithm, facts: &Facts, bounds: &Bounds) -> Option<Operations> {
        let sort = Signature::of(a)?.operation;
        let mut waits = vec![];
        if claims::is_timed(a) {
            waits.extend(facts.constants.durations().rev().take(MAX_CONSTANT_WAITS).chain([1]));
            waits.reverse();
        }
        let room = MOST_REQUESTS - waits.len();

        let mut selected = by_turns(values(sort, bounds));
        let within_bounds = selected.len();

        // A limit such as ten permits is out of reach of 0 and 1, so spare room goes to constants.
        let is_widened = facts.widened == Widened::Constants;
        let wanted = match is_widened {
            true => MAX_ADDED_VALUES,
            false => room.saturating_sub(within_bounds).min(MAX_SPARE_VARIANTS),
        };
        let variants =
            facts.constants.pool(sort, bounds).variants(&selected, sort, wanted, &|_| true);
        let has_constants = !is_widened && !variants.is_empty();

        selected.truncate(room - variants.len().min(room / 2));
        let is_thinned = selected.len() < within_bounds;
        selected.sort();
        selected.extend(variants);
        selected.truncate(room);
        Some(Operations { selected, is_thinned, has_constants, waits })
    }

    /// The requests of the algorithm.
    pub(crate) fn requests(self) -> Vec<Datum> {
        if self.waits.is_empty() {
            return self.selected;
        }

        let after =
            |wait: u64| self.selected.iter().map(move |it| claims::step(wait, Some(it.clone())));
        let timers = self.waits.iter().map(|wait| claims::step(*wait, None));
        // An operation may also be the first step that sees a later time.
        let late = self.waits.iter().rev().flat_map(|wait| after(*wait));
        after(0).chain(timers).chain(late).take(MOST_REQUESTS).collect()
    }

    /// What limits a verdict, besides the ranges of the numbers.
    pub(crate) fn limits(&self) -> Vec<String> {
        let waits = Vec::from_iter(self.waits.iter().map(u64::to_string)).join(" or ");
        let thinned = self.is_thinned.then(|| format!("only {} of them", self.selected.len()));
        let timed = (!waits.is_empty()).then(|| format!("waits of {waits} ms"));
        let constants = self.has_constants.then(|| "some near the constants".into());
        thinned.into_iter().chain(constants).chain(timed).collect()
    }
}

/// The values within the bounds. Strings are `"a"`, `"b"` and so on.
fn values(sort: &Sort, bounds: &Bounds) -> Vec<Datum> {
    let of_fields = |fields: &[(&str, Sort)]| rows(fields.iter().map(|(_, sort)| sort), bounds);
    match sort {
        _ if let Ok(all) = sort.try_enumerate(bounds, MAX_CANDIDATES) => all,
        Sort::Text => {
            ('a'..='z').take(bounds.values).map(|it| Datum::Text(it.to_string().into())).collect()
        }
        Sort::Option(content) => [Datum::NONE]
            .into_iter()
            .chain(values(content, bounds).into_iter().map(Datum::some))
            .collect(),
        Sort::Tuple(parts) => rows(parts.iter(), bounds).into_iter().map(Datum::tuple).collect(),
        Sort::Struct(name, fields) if !sort.is_of_std() => {
            let build = |row| Datum::Struct(name, leak_names(fields), Arc::new(row));
            of_fields(fields).into_iter().map(build).collect()
        }
        Sort::Enum(_, variants) => {
            let mut all = vec![];
            for (index, (name, fields)) in (0..).zip(variants) {
                let build = |row| Datum::Variant(index, name, leak_names(fields), Arc::new(row));
                all.extend(of_fields(fields).into_iter().map(build));
            }
            all
        }
        _ => samples(sort, bounds, MAX_CANDIDATES),
    }
}

/// The combinations of one value of each sort.
fn rows<'a>(sorts: impl Iterator<Item = &'a Sort>, bounds: &Bounds) -> Vec<Vec<Datum>> {
    sorts.fold(vec![vec![]], |rows, sort| {
        let values = values(sort, bounds);
        let longer = rows.iter().flat_map(|row| {
            values.iter().map(move |value| [row.as_slice(), std::slice::from_ref(value)].concat())
        });
        longer.take(MAX_CANDIDATES).collect()
    })
}

/// Each variant in turn. Its values with few zeros come first, because a zero often has no effect.
fn by_turns(mut values: Vec<Datum>) -> Vec<Datum> {
    fn zeros(value: &Datum) -> usize {
        match value {
            Datum::Tuple(parts) | Datum::Struct(.., parts) | Datum::Variant(.., parts) => {
                parts.iter().map(zeros).sum()
            }
            Datum::Option(Some(content)) => zeros(content),
            Datum::Nat(0) | Datum::Int(0) | Datum::Bool(false) | Datum::Option(None) => 1,
            _ => 0,
        }
    }
    values.sort_by_cached_key(zeros);

    let mut counts: BTreeMap<u32, usize> = BTreeMap::new();
    let mut turn = |value: &Datum| {
        let variant = if let Datum::Variant(index, ..) = value { *index } else { 0 };
        *counts.entry(variant).and_modify(|count| *count += 1).or_default()
    };
    let mut numbered = Vec::from_iter(values.into_iter().map(|value| (turn(&value), value)));
    numbered.sort();
    numbered.into_iter().map(|(_, value)| value).collect()
}
