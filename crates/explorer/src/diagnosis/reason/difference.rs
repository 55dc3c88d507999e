//! Where two values differ.
//!
//! Example: `[0, 2]` and `[0, 1]` differ `at index 1: 2 and 1`.

use heardof_core::Datum;
use heardof_core::datum::shown_field;

/// The first part in which two values of one type differ; `None` if they have no such part.
pub(super) fn difference(a: &Datum, b: &Datum) -> Option<String> {
    if let Some((a, b)) = a.as_sequence().zip(b.as_sequence()) {
        return match a.iter().zip(b).position(|(a, b)| a != b) {
            Some(k) => Some(within(format!("at index {k}"), &a[k], &b[k])),
            None => Some(format!("in length: {} and {}", a.len(), b.len())),
        };
    }

    match (a.as_btree().unwrap_or(a), b.as_btree().unwrap_or(b)) {
        (Datum::Option(Some(a)), Datum::Option(Some(b))) => difference(a, b),
        (Datum::Set(a), Datum::Set(b)) => {
            Some(format!("in the element {}", a.symmetric_difference(b).next()?))
        }
        (Datum::Map(a), Datum::Map(b)) => {
            let key = a.keys().chain(b.keys()).find(|key| a.get(key) != b.get(key))?;
            Some(match a.get(key).zip(b.get(key)) {
                Some((a, b)) => within(format!("at the key {key}"), a, b),
                None => format!("in the key {key}"),
            })
        }
        (Datum::Struct(_, names, a), Datum::Struct(.., b)) => in_fields(names, a, b),
        (Datum::Variant(j, _, names, a), Datum::Variant(k, .., b)) if j == k => {
            in_fields(names, a, b)
        }
        _ => None,
    }
}

fn in_fields(names: &[&str], a: &[Datum], b: &[Datum]) -> Option<String> {
    let k = a.iter().zip(b).position(|(a, b)| a != b).filter(|_| names.len() > 1)?;
    Some(within(format!("in `{}`", shown_field(names[k])), &a[k], &b[k]))
}

fn within(place: String, a: &Datum, b: &Datum) -> String {
    match difference(a, b) {
        Some(inner) => format!("{place}, {inner}"),
        None => format!("{place}: {a} and {b}"),
    }
}
