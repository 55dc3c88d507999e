//! Conversions between the values of tools and those of the evaluator, cached for each thread.
//!
//! A checker passes the same states and messages again and again, and states share most of their
//! fields. A datum is immutable and reference-counted, so the address of its parts identifies it.
//! An entry holds the datum, which keeps the address from being reused.

use super::format::Format;
use super::value::{AnyValue, Bare};
use crate::Datum;
use std::cell::RefCell;
use std::sync::Arc;

/// A cache starts small, so that short runs do not pay for it, and grows while it misses.
const MIN_ENTRIES: usize = 1 << 9;
const MAX_ENTRIES: usize = 1 << 16;
const MIX: u64 = 0x9e37_79b9_7f4a_7c15;

struct Entry {
    /// The number of the program, the address of the format, and the address of a datum's parts or
    /// the digest of a value.
    key: (u64, usize, usize),
    datum: Datum,
    value: AnyValue,
}

/// A direct-mapped cache.
struct Cache {
    entries: Vec<Option<Entry>>,
    misses: usize,
    max_entries: usize,
}

thread_local! {
    static BY_DATUM: RefCell<Cache> = const { RefCell::new(Cache::new(MAX_ENTRIES)) };
    static BY_VALUE: RefCell<Cache> = const { RefCell::new(Cache::new(MAX_ENTRIES)) };
}

/// Keeps the caches of this thread small from now on. A tool that follows one long run never returns
/// to a state, and large caches would keep thousands of old ones alive.
pub fn keep_few_conversions() {
    BY_DATUM.set(Cache::new(MIN_ENTRIES));
    BY_VALUE.set(Cache::new(MIN_ENTRIES));
}

impl Cache {
    const fn new(max_entries: usize) -> Cache {
        Cache { entries: vec![], misses: 0, max_entries }
    }

    fn place(&self, (_, format, parts): (u64, usize, usize)) -> usize {
        (((parts ^ format << 3) as u64).wrapping_mul(MIX) >> 40) as usize
            & self.entries.len().saturating_sub(1)
    }

    fn get(&self, key: (u64, usize, usize)) -> Option<&Entry> {
        self.entries.get(self.place(key))?.as_ref().filter(|entry| entry.key == key)
    }

    fn insert(&mut self, entry: Entry) {
        self.misses += 1;
        if self.misses > 4 * self.entries.len() && self.entries.len() < self.max_entries {
            self.entries = std::iter::repeat_with(|| None)
                .take((4 * self.entries.len()).clamp(MIN_ENTRIES, MAX_ENTRIES))
                .collect();
        }
        let place = self.place(entry.key);
        self.entries[place] = Some(entry);
    }
}

/// The value of a format of the program with this number; `None` if the datum has another sort.
pub(super) fn value(program: u64, format: &Format, datum: &Datum) -> Option<AnyValue> {
    let parts = match datum {
        Datum::Struct(_, _, parts) | Datum::Tuple(parts) | Datum::Variant(_, _, _, parts) => {
            Arc::as_ptr(parts).addr()
        }
        Datum::Set(elements) => Arc::as_ptr(elements).addr(),
        Datum::Map(entries) => Arc::as_ptr(entries).addr(),
        Datum::Option(Some(inner)) => Arc::as_ptr(inner).addr(),
        _ => return format.value(datum),
    };
    let key = (program, std::ptr::from_ref(format).addr(), parts);
    // Two variants of an enum may share their list of fields.
    let variant = |datum: &Datum| if let Datum::Variant(k, ..) = datum { Some(*k) } else { None };
    let cached = |cache: &Cache| {
        cache
            .get(key)
            .filter(|entry| variant(&entry.datum) == variant(datum))
            .map(|entry| entry.value.clone())
    };
    BY_DATUM.with_borrow(cached).or_else(|| {
        let value = match (format, datum) {
            (Format::Struct(name, _, formats), Datum::Struct(of, _, fields))
                if name == of && formats.len() == fields.len() =>
            {
                let fields = formats
                    .iter()
                    .zip(fields.iter())
                    .map(|(format, field)| value(program, format, field));
                AnyValue::fields(fields.collect::<Option<_>>()?)
            }
            _ => format.value(datum)?,
        };
        BY_DATUM.with_borrow_mut(|cache| {
            cache.insert(Entry { key, datum: datum.clone(), value: value.clone() })
        });
        Some(value)
    })
}

/// A value of a format of the program with this number, for tools. Equal values mostly share their
/// parts, which makes them cheap to compare and to convert back.
pub(super) fn datum(program: u64, format: &Format, value: &AnyValue) -> Datum {
    if !matches!(value.bare, Bare::Fields(_) | Bare::Variant(..) | Bare::Set(_) | Bare::Map(_)) {
        return format.datum(value);
    }
    let key = (program, std::ptr::from_ref(format).addr(), digest(value, 0) as usize);
    let cached = |cache: &Cache| {
        cache.get(key).filter(|entry| entry.value == *value).map(|entry| entry.datum.clone())
    };
    BY_VALUE.with_borrow(cached).unwrap_or_else(|| {
        let datum = format.datum(value);
        BY_VALUE.with_borrow_mut(|cache| {
            cache.insert(Entry { key, datum: datum.clone(), value: value.clone() })
        });
        datum
    })
}

/// A quick hash of a value, continued from `start`.
pub(super) fn digest(value: &AnyValue, start: u64) -> u64 {
    let mix = |word: u64| {
        (start.rotate_left(26) ^ word ^ u64::from(value.layers) << 32)
            .wrapping_add(1)
            .wrapping_mul(MIX)
    };
    let all = |parts: &[AnyValue], word: usize| {
        parts.iter().fold(mix(word as u64), |hash, part| digest(part, hash))
    };
    match &value.bare {
        Bare::None | Bare::Unit | Bare::Text(_) | Bare::Made(_) => mix(0),
        Bare::Bool(b) => mix((*b).into()),
        Bare::Nat(k) => mix(*k),
        Bare::Int(k) => mix(k.cast_unsigned()),
        Bare::Pid(p) => mix(p.index() as u64),
        Bare::Phase(p) => mix(crate::phase_to_u64(*p)),
        Bare::Fields(parts) | Bare::Set(parts) => all(parts, parts.len()),
        Bare::Variant(k, parts) => all(parts, *k as usize),
        Bare::Map(entries) => entries
            .iter()
            .fold(mix(entries.len() as u64), |hash, (key, value)| digest(value, digest(key, hash))),
    }
}
