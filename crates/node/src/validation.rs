//! What a received value must satisfy if it may be forged. For example, process id 200 in a cluster
//! of four makes its message a lost one.
//!
//! Decoding already guarantees the type, the range of each number and the canonical form. The model
//! assumes one more fact: every process id is below n. It assumes nothing about phases and numbers.
//!
//! The node adds a limit of size, so that a correct process can forward what it has accepted. The
//! limit applies to each *blob* of a message: a text or a collection, with all that it contains. A
//! map from process ids is no blob, but up to n of its values. So a blob that was accepted is also
//! accepted inside a tuple, an option or such a map, and the message with the most blobs still
//! fits.

use crate::injected_bug::{Bug, injected};
use heardof_core::process::{Process, Rounds};
use heardof_core::{Datum, Sort};

/// The blobs of a message leave one part in this many for its other contents and its signatures.
const RESERVE_DIVISOR: usize = 8;

/// The most blobs in a message of `P`, or in its outputs; at least 1.
pub(crate) fn most_blobs<P: Process>(n: usize) -> usize {
    let outputs = Sort::Tuple(
        P::fields().into_iter().filter(|field| field.output).map(|field| field.sort).collect(),
    );
    P::Rounds::messages().iter().chain([&outputs]).map(|sort| blobs(sort, n)).fold(1, usize::max)
}

/// The longest encoded blob, in bytes, if a message may have `message_limit` bytes.
pub(crate) fn blob_limit(message_limit: usize, most_blobs: usize) -> usize {
    (message_limit - message_limit / RESERVE_DIVISOR) / most_blobs
}

/// Whether all process ids in `value` are below n.
pub(crate) fn has_only_members(value: &Datum, n: usize) -> bool {
    match value {
        Datum::Pid(p) => p.index() < n || injected(Bug::IdUnchecked),
        Datum::Unit
        | Datum::Bool(_)
        | Datum::Nat(_)
        | Datum::Int(_)
        | Datum::Text(_)
        | Datum::Phase(_) => true,
        Datum::Option(value) => value.iter().all(|value| has_only_members(value, n)),
        Datum::Tuple(parts) | Datum::Struct(_, _, parts) | Datum::Variant(.., parts) => {
            parts.iter().all(|part| has_only_members(part, n))
        }
        Datum::Set(elements) => elements.iter().all(|element| has_only_members(element, n)),
        Datum::Map(entries) => entries
            .iter()
            .all(|(key, value)| has_only_members(key, n) && has_only_members(value, n)),
    }
}

/// Whether no blob of `value` has more than `limit` bytes.
pub(crate) fn fits(value: &Datum, sort: &Sort, limit: usize) -> bool {
    if is_blob(sort) {
        return size(value, sort) <= limit || injected(Bug::ValueUnlimited);
    }
    parts(value, sort).all(|(part, sort)| fits(part, sort, limit))
}

fn is_blob(sort: &Sort) -> bool {
    match sort {
        Sort::Text => true,
        Sort::Set(key) | Sort::Map(key, _) => **key != Sort::Pid && sort.array_len().is_none(),
        _ => false,
    }
}

fn blobs(sort: &Sort, n: usize) -> usize {
    let in_fields = |fields: &[(&str, Sort)]| {
        fields.iter().map(|(_, sort)| blobs(sort, n)).fold(0, usize::saturating_add)
    };
    match sort {
        _ if is_blob(sort) => 1,
        Sort::Map(_, value) => blobs(value, n).saturating_mul(sort.array_len().unwrap_or(n)),
        Sort::Option(value) => blobs(value, n),
        Sort::Tuple(parts) => {
            parts.iter().map(|part| blobs(part, n)).fold(0, usize::saturating_add)
        }
        Sort::Struct(_, fields) => in_fields(fields),
        Sort::Enum(_, variants) => {
            variants.iter().map(|(_, fields)| in_fields(fields)).max().unwrap_or(0)
        }
        Sort::Unit
        | Sort::Bool
        | Sort::Nat
        | Sort::Word(_)
        | Sort::Text
        | Sort::Pid
        | Sort::Phase
        | Sort::Set(_) => 0,
    }
}

/// The values directly inside `value`, with their sorts.
fn parts<'a>(
    value: &'a Datum,
    sort: &'a Sort,
) -> Box<dyn Iterator<Item = (&'a Datum, &'a Sort)> + 'a> {
    let sorts = |fields: &'a [(&str, Sort)]| fields.iter().map(|(_, sort)| sort);
    match (value, sort) {
        (Datum::Option(value), Sort::Option(sort)) => {
            Box::new(value.iter().map(move |value| (&**value, &**sort)))
        }
        (Datum::Tuple(parts), Sort::Tuple(sorts)) => Box::new(parts.iter().zip(sorts)),
        (Datum::Struct(_, _, parts), Sort::Struct(_, fields)) => {
            Box::new(parts.iter().zip(sorts(fields)))
        }
        (Datum::Variant(k, .., parts), Sort::Enum(_, variants)) => {
            Box::new(parts.iter().zip(sorts(&variants[*k as usize].1)))
        }
        (Datum::Set(elements), Sort::Set(sort)) => {
            Box::new(elements.iter().map(move |element| (element, &**sort)))
        }
        (Datum::Map(entries), Sort::Map(key, value)) => {
            Box::new(entries.iter().flat_map(move |(k, v)| [(k, &**key), (v, &**value)]))
        }
        (sequence, Sort::Map(_, sort)) => Box::new(
            sequence.as_sequence().into_iter().flatten().map(move |element| (element, &**sort)),
        ),
        _ => Box::new(std::iter::empty()),
    }
}

/// At least the length of the canonical encoding, in bytes.
fn size(value: &Datum, sort: &Sort) -> usize {
    let own = match (value, sort) {
        (Datum::Text(text), _) => size_of::<u32>() + text.len(),
        (_, Sort::Unit | Sort::Tuple(_) | Sort::Struct(..)) => 0,
        (_, Sort::Bool | Sort::Option(_) | Sort::Enum(..) | Sort::Word("u8")) => 1,
        (_, Sort::Pid | Sort::Word("u16")) => 2,
        (_, Sort::Set(_) | Sort::Map(..) | Sort::Word("u32" | "i32")) => 4,
        (_, Sort::Nat | Sort::Phase | Sort::Word(_) | Sort::Text) => 8,
    };
    own + parts(value, sort).map(|(part, sort)| size(part, sort)).sum::<usize>()
}

/// `value` with its options, texts and collections emptied. Arrays keep their length.
pub(crate) fn emptied(value: &Datum, sort: &Sort) -> Datum {
    let inner = || parts(value, sort).map(|(part, sort)| emptied(part, sort)).collect::<Vec<_>>();
    match value {
        Datum::Option(_) => Datum::NONE,
        Datum::Text(_) => Datum::Text("".into()),
        Datum::Set(_) => Datum::set([]),
        Datum::Map(_) => Datum::map(vec![]),
        Datum::Struct(..) if is_blob(sort) => Datum::sequence(vec![]),
        Datum::Struct(name, fields, _) => Datum::Struct(name, fields, inner().into()),
        Datum::Variant(k, name, fields, _) => Datum::Variant(*k, name, fields, inner().into()),
        Datum::Tuple(_) => Datum::tuple(inner()),
        Datum::Unit
        | Datum::Bool(_)
        | Datum::Nat(_)
        | Datum::Int(_)
        | Datum::Pid(_)
        | Datum::Phase(_) => value.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::value::{Value, encoded};
    use heardof_core::{Map, Phase, Pid, Set};
    use std::collections::BTreeMap;

    /// Whether a value is valid among four processes, its blobs, and its largest blob in bytes.
    fn measure<T: Value>(value: T) -> (bool, usize, usize) {
        let (datum, sort) = (value.to_datum(), T::sort());
        assert!((0..=4).contains(&(size(&datum, &sort) - encoded(&value).len())), "{value:?}");
        assert!(
            T::from_datum(&emptied(&datum, &sort))
                .is_some_and(|empty| encoded(&empty).len() <= encoded(&value).len()),
            "{value:?}"
        );
        (
            has_only_members(&datum, 4),
            blobs(&sort, 4),
            (0..).find(|limit| fits(&datum, &sort, *limit)).expect("a large limit suffices"),
        )
    }

    #[test]
    fn ids_and_blobs_are_found_at_every_depth() {
        let (member, stranger, text) = (Pid::new(3), Pid::new(4), || "abc".to_string());
        assert_eq!(measure((member, Phase::new(usize::MAX), u64::MAX, -1_i32, true)), (true, 0, 0));
        assert_eq!(measure(Some((1_u8, stranger))), (false, 0, 0));
        assert_eq!(measure(Set::from_iter([member, stranger])), (false, 0, 0));
        assert_eq!(measure(vec![Some(stranger), None]), (false, 1, 8));
        assert_eq!(measure(Map::from_iter([(stranger, text())])), (false, 4, 7));
        assert_eq!(measure(BTreeMap::from([(1_u16, member), (2, stranger)])), (false, 1, 12));
        assert_eq!(measure((Some(text()), [vec![1_u8; 9], vec![]])), (true, 3, 13));
    }
}
