//! Finds the part of a value that a symbol stands for.
//!
//! Worked example: `log_at_term(p, 2)` is the field `term` of the entry at place 2, which has the
//! index 1, of the field `log` of p.

use super::Obstacle;
use super::codes::{Codes, Table};
use crate::lower::record::{Selector, key_parts, shape};
use heardof_core::{Datum, Sort};

/// Where a path leads.
pub(super) enum Found<'d> {
    Part(&'d Datum),
    /// Only its last step leads to nothing.
    LastAbsent,
    Absent,
}

/// Follows a path. `keys` are the places and the parts of the keys on it.
pub(super) fn find<'d>(
    value: &'d Datum,
    path: &[Selector],
    mut keys: &[i64],
    codes: &Codes,
) -> Result<Found<'d>, Obstacle> {
    let Some((selector, rest)) = path.split_first() else { return Ok(Found::Part(value)) };
    let part = match (selector, value) {
        (Selector::Field(field), Datum::Tuple(parts) | Datum::Struct(_, _, parts)) => {
            parts.get(*field)
        }
        (Selector::Content, Datum::Option(content)) => content.as_deref(),
        (Selector::VariantField { variant, field }, Datum::Variant(index, _, _, parts))
            if *index as usize == *variant =>
        {
            parts.get(*field)
        }
        (Selector::Place, _) => {
            let index = keys
                .split_off_first()
                .and_then(|place| usize::try_from(*place).ok()?.checked_sub(1));
            index.and_then(|index| value.as_sequence()?.get(index))
        }
        (Selector::Key(sort), _) => payload(value, sort, &mut keys, codes)?,
        _ => None,
    };
    match part {
        Some(part) => find(part, rest, keys, codes),
        None if rest.is_empty() => Ok(Found::LastAbsent),
        None => Ok(Found::Absent),
    }
}

/// The payload at the key whose parts begin `keys`. If there is one, it removes them.
fn payload<'d>(
    collection: &'d Datum,
    sort: &Sort,
    keys: &mut &[i64],
    codes: &Codes,
) -> Result<Option<&'d Datum>, Obstacle> {
    let entries: Vec<(&Datum, &Datum)> = match collection {
        Datum::Map(entries) => entries.iter().collect(),
        Datum::Set(elements) => elements.iter().map(|element| (element, element)).collect(),
        _ => return Err(Obstacle::Unsupported),
    };

    let mut parts = vec![];
    for (key, payload) in entries {
        parts.clear();
        encode(Some(key), sort, codes, &mut parts)?;
        // All keys of a sort have the same number of parts.
        if let Some(later) = keys.strip_prefix(parts.as_slice()) {
            *keys = later;
            return Ok(Some(payload));
        }
    }
    Ok(None)
}

/// Whether some key of a collection has these parts. `None` stands for any.
pub(super) fn has_key_like(
    collection: &Datum,
    sort: &Sort,
    pattern: &[Option<i64>],
    codes: &Codes,
) -> Result<bool, Obstacle> {
    let keys: Vec<&Datum> = match collection {
        Datum::Map(entries) => entries.keys().collect(),
        Datum::Set(elements) => elements.iter().collect(),
        _ => return Err(Obstacle::Unsupported),
    };

    for key in keys {
        let mut parts = vec![];
        encode(Some(key), sort, codes, &mut parts)?;
        if parts.iter().zip(pattern).all(|(part, known)| known.is_none_or(|k| k == *part)) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn width(sort: &Sort) -> Result<usize, Obstacle> {
    key_parts(sort).map(|parts| parts.len()).map_err(|_| Obstacle::Unsupported)
}

/// Appends the parts of a key, or of one that is absent.
fn encode(
    key: Option<&Datum>,
    sort: &Sort,
    codes: &Codes,
    out: &mut Vec<i64>,
) -> Result<(), Obstacle> {
    match (key, sort) {
        (None, _) => out.extend(vec![0; width(sort)?]),
        (Some(Datum::Unit), _) => {}
        (Some(Datum::Option(content)), Sort::Option(inner))
            if matches!(**inner, Sort::Nat | Sort::Phase) =>
        {
            out.push(content.as_deref().map_or(Ok(-1), scalar)?);
        }
        (Some(Datum::Option(content)), Sort::Option(inner)) => {
            out.push(content.is_some().into());
            encode(content.as_deref(), inner, codes, out)?;
        }
        (Some(Datum::Tuple(items)), Sort::Tuple(sorts)) => {
            items.iter().zip(sorts).try_for_each(|(v, sort)| encode(Some(v), sort, codes, out))?
        }
        (Some(Datum::Struct(_, _, values)), Sort::Struct(_, fields)) => {
            values
                .iter()
                .zip(fields)
                .try_for_each(|(value, (_, sort))| encode(Some(value), sort, codes, out))?;
        }
        (Some(Datum::Variant(index, _, _, values)), Sort::Enum(_, variants)) => {
            out.push((*index).into());
            for (variant, (_, fields)) in variants.iter().enumerate() {
                let value = |field: usize| values.get(field).filter(|_| variant == *index as usize);
                fields
                    .iter()
                    .enumerate()
                    .try_for_each(|(field, (_, sort))| encode(value(field), sort, codes, out))?;
            }
        }
        (Some(key), Sort::Set(_) | Sort::Map(..)) => out.push(code(key, sort, codes)?),
        (Some(key), _) => out.push(scalar(key)?),
    }
    Ok(())
}

/// The code of a collection inside a key.
fn code(collection: &Datum, sort: &Sort, codes: &Codes) -> Result<i64, Obstacle> {
    let mut rows = vec![];
    let mut add = |mut row: Vec<i64>, columns: &[(&Datum, &Sort)]| {
        for (value, sort) in columns {
            encode(Some(value), sort, codes, &mut row)?;
        }
        rows.push(row);
        Ok(())
    };
    match (collection, sort) {
        _ if let Some((entries, of)) = collection.as_sequence().zip(sort.as_sequence()) => {
            (1..).zip(entries).try_for_each(|(place, entry)| add(vec![place], &[(entry, of)]))
        }
        (Datum::Set(elements), Sort::Set(of)) => {
            elements.iter().try_for_each(|element| add(vec![], &[(element, of)]))
        }
        (Datum::Map(entries), Sort::Map(keys, of)) => {
            entries.iter().try_for_each(|(key, entry)| add(vec![], &[(key, keys), (entry, of)]))
        }
        _ => Err(Obstacle::Unsupported),
    }?;

    let shape = shape(sort).map_err(|_| Obstacle::Unsupported)?;
    codes.of_key(Table { shape, len: rows.len() as i64, rows })
}

pub(super) fn scalar(value: &Datum) -> Result<i64, Obstacle> {
    match value {
        Datum::Bool(truth) => Ok((*truth).into()),
        Datum::Nat(k) => i64::try_from(*k).map_err(|_| Obstacle::Overflow),
        Datum::Int(k) => Ok(*k),
        Datum::Pid(p) => Ok(p.index() as i64),
        Datum::Phase(phase) => i64::try_from(phase.number()).map_err(|_| Obstacle::Overflow),
        // All strings of an execution are single letters: an algorithm cannot compute others.
        Datum::Text(text) if let [letter] = text.as_bytes() => Ok((*letter).into()),
        _ => Err(Obstacle::Unsupported),
    }
}
