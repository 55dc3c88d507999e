//! How values of a sort are written: as canonical bytes, which are those of the compiled type, and
//! as untyped values for tools.
//!
//! Worked example: `Some(p1)` of sort `Option<Pid>` is `01 01 00`: it is there, and a process id
//! has two bytes.

use super::value::{AnyValue, Bare};
use crate::context::Coin;
use crate::datum::{Datum, Sort, leak_names};
use crate::value::{
    DecodeError, Value, decode_sequence, decode_size, encode_len, encode_sequence, take,
};
use crate::{Phase, Pid};
use heardof_model::standard::{NANOS_PER_SECOND, NANOSECONDS, decode_nanoseconds};
use std::sync::Arc;

type Names = &'static [&'static str];
/// The name of a variant, and its fields.
type Variant = (&'static str, Names, Box<[Format]>);

/// A sort as it is written.
#[derive(Clone, Debug)]
pub(super) enum Format {
    Unit,
    Bool,
    /// An unsigned number of so many bytes.
    Unsigned(usize),
    /// The same of a signed one.
    Signed(usize),
    /// The fraction of a second in a `Duration`.
    Nanoseconds,
    Text,
    Pid,
    Phase,
    Tuple(Box<[Format]>),
    Struct(&'static str, Names, Box<[Format]>),
    Enum(&'static str, Box<[Variant]>),
    Option(Box<Format>),
    Set(Box<Format>),
    Map(Box<(Format, Format)>),
    /// A `Vec`, or an array with its length.
    Sequence(Box<Format>, Option<usize>),
}

impl Format {
    pub(super) fn of(sort: &Sort) -> Format {
        let all = |fields: &[(&'static str, Sort)]| {
            fields.iter().map(|(_, sort)| Format::of(sort)).collect()
        };
        match sort {
            Sort::Unit => Format::Unit,
            Sort::Bool => Format::Bool,
            Sort::Nat => Format::Unsigned(8),
            Sort::Word(NANOSECONDS) => Format::Nanoseconds,
            Sort::Word(name) => {
                let bytes = crate::canonical::width(name).unwrap_or(8);
                if name.starts_with('i') { Format::Signed(bytes) } else { Format::Unsigned(bytes) }
            }
            Sort::Text => Format::Text,
            Sort::Pid => Format::Pid,
            Sort::Phase => Format::Phase,
            Sort::Tuple(sorts) => Format::Tuple(sorts.iter().map(Format::of).collect()),
            Sort::Option(sort) => Format::Option(Box::new(Format::of(sort))),
            Sort::Set(sort) => Format::Set(Box::new(Format::of(sort))),
            Sort::Map(_, element) if sort.as_sequence().is_some() => {
                Format::Sequence(Box::new(Format::of(element)), sort.array_len())
            }
            Sort::Map(key, value) => Format::Map(Box::new((Format::of(key), Format::of(value)))),
            Sort::Struct(name, fields) => Format::Struct(name, leak_names(fields), all(fields)),
            Sort::Enum(name, variants) => Format::Enum(
                name,
                variants
                    .iter()
                    .map(|(variant, fields)| (*variant, leak_names(fields), all(fields)))
                    .collect(),
            ),
        }
    }

    /// Appends the canonical bytes of a value of this sort.
    #[inline]
    pub(super) fn encode(&self, value: &AnyValue, out: &mut Vec<u8>) {
        self.encode_below(value.layers, &value.bare, out);
    }

    fn encode_below(&self, layers: u32, bare: &Bare, out: &mut Vec<u8>) {
        let all = |formats: &[Format], values: &[AnyValue], out: &mut Vec<u8>| {
            formats.iter().zip(values).for_each(|(format, value)| format.encode(value, out));
        };
        match (self, bare) {
            (Format::Option(inner), _) => {
                out.push(u8::from(layers > 0));
                if layers > 0 {
                    inner.encode_below(layers - 1, bare, out);
                }
            }
            (Format::Unit, _) => {}
            (Format::Bool, Bare::Bool(b)) => out.push(u8::from(*b)),
            (Format::Unsigned(8), Bare::Nat(k)) => out.extend_from_slice(&k.to_le_bytes()),
            (Format::Unsigned(bytes), Bare::Nat(k)) => {
                out.extend_from_slice(&k.to_le_bytes()[..*bytes])
            }
            (Format::Nanoseconds, Bare::Nat(k)) => (*k as u32).encode(out),
            (Format::Signed(bytes), Bare::Int(k)) => {
                out.extend_from_slice(&k.to_le_bytes()[..*bytes])
            }
            (Format::Text, Bare::Text(text)) => {
                encode_len(text.len(), out);
                out.extend_from_slice(text.as_bytes());
            }
            (Format::Pid, Bare::Pid(p)) => p.encode(out),
            (Format::Phase, Bare::Phase(p)) => p.encode(out),
            (Format::Tuple(formats) | Format::Struct(_, _, formats), Bare::Fields(values)) => {
                all(formats, values, out)
            }
            (Format::Enum(_, variants), Bare::Variant(k, values)) => {
                out.push(*k as u8);
                all(&variants[*k as usize].2, values, out);
            }
            (Format::Sequence(element, _), Bare::Fields(values)) => {
                encode_sequence(values, out, |value, out| element.encode(value, out))
            }
            (Format::Set(element), Bare::Set(elements)) => {
                encode_len(elements.len(), out);
                elements.iter().for_each(|value| element.encode(value, out));
            }
            (Format::Map(entry), Bare::Map(entries)) => {
                encode_len(entries.len(), out);
                entries.iter().for_each(|(key, value)| {
                    entry.0.encode(key, out);
                    entry.1.encode(value, out);
                });
            }
            _ => panic!("{bare:?} is not a value of {self:?}"),
        }
    }

    /// [`Value::heardof_shorten`] for one field of a struct.
    pub(super) fn shorten_field(&self, value: &mut AnyValue, field: &str, count: usize) {
        if let (Format::Struct(_, names, formats), Bare::Fields(values)) = (self, &mut value.bare)
            && let Some(k) = names.iter().position(|name| *name == field)
        {
            formats[k].shorten(&mut Arc::make_mut(values)[k].bare, count);
        }
    }

    fn shorten(&self, bare: &mut Bare, count: usize) {
        fn keep_last<T: Clone>(entries: &mut Arc<[T]>, count: usize) {
            if entries.len() > count {
                *entries = entries[entries.len() - count..].into();
            }
        }
        let all = |formats: &mut dyn Iterator<Item = &Format>, values: &mut Arc<[AnyValue]>| {
            let parts = formats.zip(Arc::make_mut(values));
            parts.for_each(|(format, value)| format.shorten(&mut value.bare, count));
        };

        match (self, bare) {
            (Format::Option(inner), bare) => inner.shorten(bare, count),
            (Format::Tuple(formats) | Format::Struct(_, _, formats), Bare::Fields(values)) => {
                all(&mut formats.iter(), values)
            }
            (Format::Enum(_, variants), Bare::Variant(k, values)) => {
                all(&mut variants[*k as usize].2.iter(), values)
            }
            (Format::Sequence(element, Some(_)), Bare::Fields(values)) => {
                all(&mut std::iter::repeat(&**element), values)
            }
            (Format::Sequence(_, None), Bare::Fields(elements))
            | (Format::Set(_), Bare::Set(elements)) => keep_last(elements, count),
            (Format::Map(entry), Bare::Map(entries)) => {
                keep_last(entries, count);
                for (_, value) in Arc::make_mut(entries) {
                    entry.1.shorten(&mut value.bare, count);
                }
            }
            _ => {}
        }
    }

    /// Reads what [`encode`](Format::encode) wrote; never panics on other bytes.
    pub(super) fn decode(&self, input: &mut &[u8]) -> Result<AnyValue, DecodeError> {
        let all = |formats: &[Format], input: &mut &[u8]| {
            formats.iter().map(|format| format.decode(input)).collect::<Result<Arc<[_]>, _>>()
        };
        Ok(AnyValue::bare(match self {
            Format::Unit => Bare::Unit,
            Format::Bool => Bare::Bool(bool::decode(input)?),
            Format::Unsigned(bytes) => Bare::Nat(u64::from_le_bytes(word(input, *bytes)?)),
            Format::Nanoseconds => Bare::Nat(decode_nanoseconds(input)?.into()),
            Format::Signed(4) => Bare::Int(i32::decode(input)?.into()),
            Format::Signed(_) => Bare::Int(i64::decode(input)?),
            Format::Text => Bare::Text(String::decode(input)?.into()),
            Format::Pid => Bare::Pid(Pid::decode(input)?),
            Format::Phase => Bare::Phase(Phase::decode(input)?),
            Format::Tuple(formats) | Format::Struct(_, _, formats) => {
                Bare::Fields(all(formats, input)?)
            }
            Format::Enum(name, variants) => {
                let found = u8::decode(input)?;
                let (_, _, formats) =
                    variants.get(found as usize).ok_or(DecodeError::BadTag { of: name, found })?;
                Bare::Variant(found.into(), all(formats, input)?)
            }
            Format::Option(inner) => {
                return if bool::decode(input)? {
                    inner.decode(input).map(AnyValue::some)
                } else {
                    Ok(AnyValue::NONE)
                };
            }
            Format::Sequence(element, len) => {
                Bare::Fields(decode_sequence(input, *len, |input| element.decode(input))?.into())
            }
            Format::Set(element) => {
                let elements = (0..decode_size(input)?)
                    .map(|_| element.decode(input))
                    .collect::<Result<Arc<[_]>, _>>()?;
                if !elements.is_sorted_by(|a, b| a < b) {
                    return Err(DecodeError::NotCanonical { of: "set" });
                }
                Bare::Set(elements)
            }
            Format::Map(entry) => {
                let len = decode_size(input)?;
                let entries = (0..len)
                    .map(|_| Ok((entry.0.decode(input)?, entry.1.decode(input)?)))
                    .collect::<Result<Arc<[_]>, _>>()?;
                if !entries.is_sorted_by(|a, b| a.0 < b.0) {
                    return Err(DecodeError::NotCanonical { of: "map" });
                }
                Bare::Map(entries)
            }
        }))
    }

    /// A value of this sort for a number: different ones for different numbers, as far as the sort
    /// has enough.
    pub(super) fn drawn(&self, number: u64) -> AnyValue {
        let random = Coin::scramble(number);
        let all = |formats: &[Format]| {
            formats
                .iter()
                .zip(1..)
                .map(|(format, k)| format.drawn(random.wrapping_add(k)))
                .collect()
        };
        AnyValue::bare(match self {
            Format::Unit => Bare::Unit,
            Format::Bool => Bare::Bool(random & 1 == 1),
            Format::Unsigned(bytes) => Bare::Nat(random >> (64 - 8 * bytes)),
            Format::Nanoseconds => Bare::Nat(random % u64::from(NANOS_PER_SECOND)),
            Format::Signed(bytes) => Bare::Int(random as i64 >> (64 - 8 * bytes)),
            Format::Text => Bare::Text(format!("{random:016x}").into()),
            // One that every system has.
            Format::Pid => Bare::Pid(Pid::new(0)),
            Format::Phase => Bare::Phase(Phase::new(0)),
            Format::Tuple(formats) | Format::Struct(_, _, formats) => Bare::Fields(all(formats)),
            Format::Enum(_, variants) => {
                let k = random as usize % variants.len().max(1);
                Bare::Variant(k as u32, all(&variants[k].2))
            }
            Format::Option(inner) => return inner.drawn(random).some(),
            Format::Sequence(element, len) => Bare::Fields(
                (0..len.unwrap_or(1) as u64)
                    .map(|k| element.drawn(random.wrapping_add(k)))
                    .collect(),
            ),
            Format::Set(element) => Bare::Set([element.drawn(random)].into()),
            Format::Map(entry) => {
                Bare::Map([(entry.0.drawn(random), entry.1.drawn(random))].into())
            }
        })
    }

    /// The value of this sort that a tool gives; `None` if it has another sort.
    pub(super) fn value(&self, datum: &Datum) -> Option<AnyValue> {
        let all = |formats: &[Format], values: &[Datum]| {
            let values = formats
                .iter()
                .zip(values)
                .map(|(format, value)| format.value(value))
                .collect::<Option<Arc<[_]>>>()?;
            (values.len() == formats.len()).then_some(values)
        };
        Some(AnyValue::bare(match (self, datum) {
            (Format::Unit, Datum::Unit) => Bare::Unit,
            (Format::Bool, Datum::Bool(b)) => Bare::Bool(*b),
            (Format::Unsigned(bytes), Datum::Nat(k)) => {
                Bare::Nat(Some(*k).filter(|k| *bytes == 8 || k >> (8 * bytes) == 0)?)
            }
            (Format::Nanoseconds, Datum::Nat(k)) if *k < NANOS_PER_SECOND.into() => Bare::Nat(*k),
            (Format::Signed(bytes), Datum::Int(k)) => {
                Bare::Int(Some(*k).filter(|k| *bytes == 8 || i32::try_from(*k).is_ok())?)
            }
            (Format::Text, Datum::Text(text)) => Bare::Text(text.clone()),
            (Format::Pid, Datum::Pid(p)) => Bare::Pid(*p),
            (Format::Phase, Datum::Phase(p)) => Bare::Phase(*p),
            (Format::Tuple(formats), Datum::Tuple(values)) => Bare::Fields(all(formats, values)?),
            (Format::Struct(name, _, formats), Datum::Struct(of, _, values)) if name == of => {
                Bare::Fields(all(formats, values)?)
            }
            (Format::Enum(_, variants), Datum::Variant(k, name, _, values)) => {
                let (_, _, formats) =
                    variants.get(*k as usize).filter(|(variant, ..)| variant == name)?;
                Bare::Variant(*k, all(formats, values)?)
            }
            (Format::Option(_), Datum::Option(None)) => Bare::None,
            (Format::Option(inner), Datum::Option(Some(value))) => {
                return inner.value(value).map(AnyValue::some);
            }
            (Format::Sequence(element, len), _) => {
                let values = datum
                    .as_sequence()
                    .filter(|values| len.is_none_or(|len| len == values.len()))?;
                Bare::Fields(
                    values.iter().map(|value| element.value(value)).collect::<Option<_>>()?,
                )
            }
            (Format::Set(element), Datum::Set(elements)) => {
                Bare::Set(elements.iter().map(|value| element.value(value)).collect::<Option<_>>()?)
            }
            (Format::Map(entry), Datum::Map(entries)) => Bare::Map(
                entries
                    .iter()
                    .map(|(key, value)| Some((entry.0.value(key)?, entry.1.value(value)?)))
                    .collect::<Option<_>>()?,
            ),
            _ => return None,
        }))
    }

    /// A value of this sort for tools.
    pub(super) fn datum(&self, value: &AnyValue) -> Datum {
        self.datum_below(value.layers, &value.bare)
    }

    fn datum_below(&self, layers: u32, bare: &Bare) -> Datum {
        let all = |formats: &[Format], values: &[AnyValue]| {
            Arc::new(
                formats
                    .iter()
                    .zip(values)
                    .map(|(format, value)| format.datum(value))
                    .collect::<Vec<_>>(),
            )
        };
        match (self, bare) {
            (Format::Option(_), _) if layers == 0 => Datum::NONE,
            (Format::Option(inner), _) => Datum::some(inner.datum_below(layers - 1, bare)),
            (_, Bare::Unit) => Datum::Unit,
            (_, Bare::Bool(b)) => Datum::Bool(*b),
            (_, Bare::Nat(k)) => Datum::Nat(*k),
            (_, Bare::Int(k)) => Datum::Int(*k),
            (_, Bare::Pid(p)) => Datum::Pid(*p),
            (_, Bare::Phase(p)) => Datum::Phase(*p),
            (_, Bare::Text(text)) => Datum::Text(text.clone()),
            (Format::Tuple(formats), Bare::Fields(values)) => Datum::Tuple(all(formats, values)),
            (Format::Struct(name, names, formats), Bare::Fields(values)) => {
                Datum::Struct(name, names, all(formats, values))
            }
            (Format::Enum(_, variants), Bare::Variant(k, values)) => {
                let (name, names, formats) = &variants[*k as usize];
                Datum::Variant(*k, name, names, all(formats, values))
            }
            (Format::Sequence(element, _), Bare::Fields(values)) => {
                Datum::sequence(values.iter().map(|v| element.datum(v)).collect())
            }
            (Format::Set(element), Bare::Set(elements)) => {
                Datum::Set(Arc::new(elements.iter().map(|value| element.datum(value)).collect()))
            }
            (Format::Map(entry), Bare::Map(entries)) => Datum::Map(Arc::new(
                entries
                    .iter()
                    .map(|(key, value)| (entry.0.datum(key), entry.1.datum(value)))
                    .collect(),
            )),
            _ => panic!("{bare:?} is not a value of {self:?}"),
        }
    }
}

/// A little-endian word of so many bytes, filled up with zeros.
#[inline]
fn word(input: &mut &[u8], bytes: usize) -> Result<[u8; 8], DecodeError> {
    let mut word = [0; 8];
    word[..bytes].copy_from_slice(take(input, bytes)?);
    Ok(word)
}

/// Calls `f` on this value and on every value inside it that has sort `wanted`, where `sort` is the
/// sort of this value.
pub(super) fn occurrences(
    value: &AnyValue,
    sort: &Sort,
    wanted: &Sort,
    f: &mut dyn FnMut(&AnyValue),
) {
    if sort == wanted {
        f(value);
    }
    match (sort, &value.bare) {
        (Sort::Option(inner), _) => {
            if let Some(value) = value.clone().inside() {
                occurrences(&value, inner, wanted, f);
            }
        }
        (Sort::Tuple(sorts), Bare::Fields(values)) => {
            values.iter().zip(sorts).for_each(|(v, s)| occurrences(v, s, wanted, f))
        }
        (Sort::Struct(_, fields), Bare::Fields(values)) => {
            values.iter().zip(fields).for_each(|(v, (_, s))| occurrences(v, s, wanted, f))
        }
        (Sort::Enum(_, variants), Bare::Variant(k, values)) => {
            values
                .iter()
                .zip(&variants[*k as usize].1)
                .for_each(|(v, (_, s))| occurrences(v, s, wanted, f));
        }
        (Sort::Set(element), Bare::Set(elements)) => {
            elements.iter().for_each(|v| occurrences(v, element, wanted, f))
        }
        // A sequence.
        (Sort::Map(_, element), Bare::Fields(values)) => {
            values.iter().for_each(|v| occurrences(v, element, wanted, f))
        }
        (Sort::Map(key, value), Bare::Map(entries)) => entries.iter().for_each(|(k, v)| {
            occurrences(k, key, wanted, f);
            occurrences(v, value, wanted, f);
        }),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::value::encoded;
    use crate::{Map, Set};
    use std::collections::{BTreeMap, BTreeSet};

    /// Bytes and untyped value are those of the compiled type, and both are read back; shortened
    /// bytes are refused as there.
    fn check<T: Value>(typed: T) {
        let (format, datum, wanted) = (Format::of(&T::sort()), typed.to_datum(), encoded(&typed));
        let value = format.value(&datum).expect("it has this sort");
        assert_eq!(format.datum(&value), datum);
        let mut bytes = vec![];
        format.encode(&value, &mut bytes);
        assert_eq!(bytes, wanted, "{typed:?}");
        assert_eq!(format.decode(&mut &*bytes), Ok(value));
        for end in 0..bytes.len() {
            assert_eq!(
                format.decode(&mut &bytes[..end]).map(|v| format.datum(&v)),
                T::decode(&mut &bytes[..end]).map(|v| v.to_datum())
            );
        }
        for k in 0..bytes.len() {
            let mut other = bytes.clone();
            other[k] ^= 0xff;
            assert_eq!(
                format.decode(&mut &*other).map(|v| format.datum(&v)),
                T::decode(&mut &*other).map(|v| v.to_datum()),
                "{other:?}"
            );
        }
    }

    #[test]
    fn values_are_written_as_the_compiled_type_does() {
        check(());
        check((true, false));
        check((7_u8, 300_u16, 70_000_u32, u64::MAX));
        check((usize::MAX, i32::MIN, i64::MIN, -1_i64));
        check(("é".to_string(), String::new()));
        check((Pid::new(300), Phase::new(9)));
        check((Some(Some(3_u8)), Some(None::<u8>), None::<Option<u8>>));
        check((Set::of([3_u8, 1, 2]), Set::<u64>::new()));
        check(Set::of([None, Some(3_u8), Some(0)]));
        check([(1_u8, true), (0, false)].into_iter().collect::<Map<u8, bool>>());
        check((vec![Some(3_u8), None], vec![(); 2], [true, false], Set::of([()])));
        check((BTreeSet::from([3_u8, 1]), BTreeMap::from([(1_u8, vec![true])])));
    }

    #[test]
    fn drawn_values_are_of_their_sort_and_differ() {
        type Many = (
            u64,
            Option<i32>,
            Set<u16>,
            Map<u8, String>,
            ((i64, Pid, Phase), bool, Vec<u8>, [u8; 2]),
        );
        let format = Format::of(&Many::sort());
        let drawn: Vec<Datum> =
            (0..100).map(|number| format.datum(&format.drawn(number))).collect();
        assert!(drawn.iter().all(|datum| Many::from_datum(datum).is_some()));
        assert!((1..100).all(|k| !drawn[..k].contains(&drawn[k])));
    }

    #[test]
    fn what_has_another_sort_is_refused() {
        for (sort, datum) in [
            (Sort::Nat, Datum::Bool(true)),
            (Sort::Word("u8"), Datum::Nat(256)),
            (Sort::Word("i32"), Datum::Int(1 << 40)),
            (Sort::Tuple(vec![Sort::Nat]), Datum::tuple(vec![])),
            (Sort::Option(Box::new(Sort::Nat)), Datum::some(Datum::Unit)),
        ] {
            assert_eq!(Format::of(&sort).value(&datum), None, "{datum} as {sort}");
        }
    }

    #[test]
    fn the_order_is_that_of_the_compiled_type() {
        let sort = Sort::Option(Box::new(Sort::Option(Box::new(Sort::Tuple(vec![
            Sort::Bool,
            Sort::Set(Box::new(Sort::Pid)),
        ])))));
        let all = sort.enumerate(&crate::Bounds { n: 2, values: 2, phases: 1, nat: 1 });
        let format = Format::of(&sort);
        for (a, b) in all.iter().flat_map(|a| all.iter().map(move |b| (a, b))) {
            assert_eq!(format.value(a).cmp(&format.value(b)), a.cmp(b), "{a} and {b}");
        }
    }
}
