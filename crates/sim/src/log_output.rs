//! Finds the output in which an algorithm commits its requests, and numbers requests so that they
//! can be recognised there.
//!
//! Example: Raft takes requests `C`, and has the output `applied: Vec<Entry<C>>`.

use crate::chance::Chance;
use heardof_core::typed::Typed;
use heardof_core::{Datum, Sort};
use heardof_node::agreed_stream;
use std::cell::Cell;
use std::sync::Arc;

/// Numbered requests start here where their type allows it, above the terms and indices that
/// entries may also contain.
const FIRST_NUMBER: u64 = 10_000;

/// The output of a long-lived algorithm that is a `Vec` with its requests.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct LogOutput {
    /// The name of the output.
    pub field: &'static str,
    /// Whether the specification lists the problem `ReplicatedLog`.
    pub is_declared: bool,
    /// The type of its elements.
    pub entry: Sort,
    request: Sort,
}

impl LogOutput {
    /// Whether the algorithm lists `ReplicatedLog`.
    pub fn is_declared_by(typed: &Typed) -> bool {
        typed.source.problems.iter().any(|problem| problem == "ReplicatedLog")
    }

    /// The first such output. Without `ReplicatedLog`, a property must state its prefix agreement,
    /// and requests must have room for a number: a process id in a log is no evidence that requests
    /// are commands.
    pub fn of(typed: &Typed) -> Option<LogOutput> {
        let algorithm = &typed.source;
        if !typed.lifetime().is_long_lived() || !typed.reads_requests() {
            return None;
        }

        let request = &algorithm.request;
        let is_declared = LogOutput::is_declared_by(typed);
        if !is_declared && numbered(request, 1, 0).is_none() {
            return None;
        }

        let is_agreed = |name| is_declared || agreed_stream(typed) == Some(name);
        let outputs = algorithm.fields.iter().filter(|field| field.output && is_agreed(field.name));
        outputs.filter(|field| field.sort.array_len().is_none()).find_map(|field| {
            let entry = field.sort.as_sequence()?;
            entry.any(&|part| part == request).then(|| LogOutput {
                field: field.name,
                is_declared,
                entry: entry.clone(),
                request: request.clone(),
            })
        })
    }

    /// The `serial`-th request of process `p` of `n`. All differ, as far as the type has values.
    pub fn request(&self, p: usize, n: usize, serial: u64) -> Option<Datum> {
        let number = serial * n as u64 + p as u64;
        numbered(&self.request, n, number).or_else(|| drawn(&self.request, n, number))
    }

    /// Whether all that [`requests_in`](Self::requests_in) returns must have been requested. An
    /// entry with two parts of the requests' type may keep a term in one.
    pub(crate) fn holds_only_requests(&self) -> bool {
        let has_one = Cell::new(false);
        self.is_declared && !self.entry.any(&|part| *part == self.request && has_one.replace(true))
    }

    /// The requests in these entries.
    pub fn requests_in(&self, entries: &[Datum]) -> Vec<Datum> {
        let mut requests = vec![];
        for entry in entries {
            entry.occurrences(&self.entry, &self.request, &mut |part| requests.push(part.clone()));
        }
        requests
    }
}

fn drawn(sort: &Sort, n: usize, seed: u64) -> Option<Datum> {
    let mut chance = Chance::of(seed, 9301);
    sort.draw(n, &mut |bound| chance.below(bound))
}

/// A value that contains `number`; `None` if the sort has no room for one.
fn numbered(sort: &Sort, n: usize, number: u64) -> Option<Datum> {
    let part = |sort: &Sort| numbered(sort, n, number);
    let filler = |sort: &Sort| part(sort).or_else(|| drawn(sort, n, number));
    let parts = |sorts: Vec<&Sort>| {
        sorts.iter().find_map(|sort| part(sort))?;
        sorts.into_iter().map(filler).collect::<Option<Vec<Datum>>>()
    };
    let members = |fields: &[(&'static str, Sort)]| {
        let values = parts(fields.iter().map(|(_, sort)| sort).collect())?;
        Some((heardof_core::datum::leak_names(fields), Arc::new(values)))
    };

    if let Some(element) = sort.as_sequence() {
        return parts(vec![element; sort.array_len().unwrap_or(1)]).map(Datum::sequence);
    }
    match sort {
        Sort::Unit | Sort::Bool | Sort::Pid | Sort::Phase => None,
        Sort::Nat => Some(Datum::Nat(FIRST_NUMBER + number)),
        Sort::Word(_) => sort
            .number((FIRST_NUMBER + number).into())
            .or_else(|| sort.number(i128::from(number) % i128::from(i8::MAX))),
        Sort::Text => Some(Datum::Text(format!("request-{number}").into())),
        Sort::Tuple(sorts) => parts(sorts.iter().collect()).map(Datum::tuple),
        Sort::Option(inner) => part(inner).map(Datum::some),
        Sort::Set(element) => part(element).map(|element| Datum::set([element])),
        Sort::Map(key, value) => {
            let [key, value] = parts(vec![key, value])?.try_into().ok()?;
            Some(Datum::map(vec![(key, value)]))
        }
        Sort::Struct(name, fields) => {
            members(fields).map(|(names, values)| Datum::Struct(name, names, values))
        }
        Sort::Enum(_, variants) => variants.iter().zip(0..).find_map(|((name, fields), index)| {
            members(fields).map(|(names, values)| Datum::Variant(index, name, names, values))
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::{Map, Pid, Set, Value};
    use std::collections::{BTreeMap, BTreeSet};

    /// How many different values of the type the first 200 numbers give.
    fn distinct<T: Value>() -> usize {
        let values = (0..200).filter_map(|number| numbered(&T::sort(), 3, number));
        values.filter(|value| T::from_datum(value).is_some()).collect::<BTreeSet<_>>().len()
    }

    #[test]
    fn numbered_requests_differ_as_far_as_their_type_allows() {
        assert_eq!(distinct::<u64>(), 200);
        assert_eq!(distinct::<(Pid, Option<String>)>(), 200);
        assert_eq!(distinct::<Vec<Set<usize>>>(), 200);
        assert_eq!(distinct::<Map<bool, [i32; 2]>>(), 200);
        assert_eq!(distinct::<BTreeMap<u16, ()>>(), 200);
        assert_eq!(distinct::<u8>(), 127);
        assert_eq!(distinct::<(Pid, bool)>(), 0);
    }
}
