//! The canonical bytes of untyped values: those that [`Value::encode`] writes for the compiled
//! type. With them a text that was never compiled replays recordings, whose states are kept as
//! digests of these bytes.
//!
//! Worked example: `Some(p1)` of sort `Option<Pid>` is `01 01 00`: it is there, and a process id
//! has two bytes.

use crate::Stuck;
use crate::datum::{Datum, Sort};
use crate::value::{Value, encode_len, encode_sequence};

/// Appends the bytes of `datum`, whose sort is `sort`.
pub fn encode(datum: &Datum, sort: &Sort, out: &mut Vec<u8>) -> Result<(), Stuck> {
    let wrong = || Stuck::Sort(format!("{datum} is not a {sort}"));
    let fields = |values: &[Datum], fields: &[(&str, Sort)], out: &mut Vec<u8>| {
        values.iter().zip(fields).try_for_each(|(value, (_, sort))| encode(value, sort, out))
    };
    if let (Some(elements), Some(element)) = (datum.as_sequence(), sort.as_sequence()) {
        let mut result = Ok(());
        encode_sequence(elements, out, |value, out| {
            if result.is_ok() {
                result = encode(value, element, out);
            }
        });
        return result;
    }
    match (datum, sort) {
        (Datum::Unit, Sort::Unit) => {}
        (Datum::Bool(b), Sort::Bool) => b.encode(out),
        (Datum::Nat(k), Sort::Nat) => k.encode(out),
        (Datum::Nat(k), Sort::Word(word)) => {
            out.extend(&k.to_le_bytes()[..width(word).ok_or_else(wrong)?])
        }
        (Datum::Int(k), Sort::Word(word)) => {
            out.extend(&k.to_le_bytes()[..width(word).ok_or_else(wrong)?])
        }
        (Datum::Text(text), Sort::Text) => text.to_string().encode(out),
        (Datum::Pid(p), Sort::Pid) => p.encode(out),
        (Datum::Phase(p), Sort::Phase) => p.encode(out),
        (Datum::Tuple(values), Sort::Tuple(sorts)) => {
            values.iter().zip(sorts).try_for_each(|(value, sort)| encode(value, sort, out))?;
        }
        (Datum::Option(value), Sort::Option(sort)) => {
            value.is_some().encode(out);
            value.iter().try_for_each(|value| encode(value, sort, out))?;
        }
        (Datum::Struct(_, _, values), Sort::Struct(_, sorts)) => fields(values, sorts, out)?,
        (Datum::Variant(k, _, _, values), Sort::Enum(_, variants)) => {
            out.push(u8::try_from(*k).map_err(|_| wrong())?);
            fields(values, &variants.get(*k as usize).ok_or_else(wrong)?.1, out)?;
        }
        (Datum::Set(values), Sort::Set(sort)) => {
            encode_len(values.len(), out);
            values.iter().try_for_each(|value| encode(value, sort, out))?;
        }
        (Datum::Map(entries), Sort::Map(key, value)) => {
            encode_len(entries.len(), out);
            entries
                .iter()
                .try_for_each(|(k, v)| encode(k, key, out).and_then(|()| encode(v, value, out)))?;
        }
        _ => return Err(wrong()),
    }
    Ok(())
}

/// How many bytes a word has.
pub fn width(word: &str) -> Option<usize> {
    match word {
        "u8" => Some(1),
        "u16" => Some(2),
        "u32" | "i32" | crate::standard::NANOSECONDS => Some(4),
        "u64" | "i64" => Some(8),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::value::encoded;
    use crate::{Map, Phase, Pid, Set};

    /// A value, how it compares with its compiled bytes.
    fn check<T: Value>(value: T) {
        let mut bytes = vec![];
        encode(&value.to_datum(), &T::sort(), &mut bytes).expect("it is of its own sort");
        assert_eq!(bytes, encoded(&value), "{value:?}");
    }

    #[test]
    fn bytes_are_those_of_the_compiled_type() {
        check(());
        check((true, false));
        check((7_u8, 300_u16, 70_000_u32, u64::MAX));
        check((usize::MAX, i32::MIN, i64::MIN, -1_i64));
        check(("é".to_string(), String::new()));
        check((Pid::new(300), Phase::new(9)));
        check((Some(Some(3_u8)), None::<u64>));
        check((Set::of([3_u8, 1, 2]), Set::<u64>::new()));
        check([(1_u8, true), (0, false)].into_iter().collect::<Map<u8, bool>>());
        assert!(encode(&Datum::Bool(true), &Sort::Nat, &mut vec![]).is_err());
    }
}
