//! Conversions between the values of tools and those of the evaluator, cached for each thread.
//!
//! A checker passes the same states and messages again and again, and states share most of their fields. Values are immutable and
//! reference-counted, so the address of their parts identifies them. An entry holds both forms, which keeps the addresses from being reused.

use super::format::Format;
use super::value::{AnyValue, Bare};
use crate::Datum;
use std::cell::RefCell;
use std::sync::Arc;

/// A cache starts small, so that short runs do not pay for it, and grows while it misses.
const MIN_ENTRIES: usize = 1 << 9;
const MAX_ENTRIES: usize = 1 << 16;

struct Entry {
    /// The number of the program, and the addresses of the format and of the parts of the value that was converted.
    key: (u64, usize, usize),
    datum: Datum,
    value: AnyValue,
}

/// A direct-mapped cache.
struct Cache {
    entries: Vec<Option<Entry>>,
    misses: usize,
}

thread_local! {
    static BY_DATUM: RefCell<Cache> = const { RefCell::new(Cache { entries: vec![], misses: 0 }) };
    static BY_VALUE: RefCell<Cache> = const { RefCell::new(Cache { entries: vec![], misses: 0 }) };
}

impl Cache {
    fn place(&self, (_, format, parts): (u64, usize, usize)) -> usize {
        (((parts ^ format << 3) as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 40) as usize & self.entries.len().saturating_sub(1)
    }

    fn get(&self, key: (u64, usize, usize)) -> Option<&Entry> {
        self.entries.get(self.place(key))?.as_ref().filter(|entry| entry.key == key)
    }

    fn insert(&mut self, entry: Entry) {
        self.misses += 1;
        if self.misses > 4 * self.entries.len() && self.entries.len() < MAX_ENTRIES {
            self.entries = std::iter::repeat_with(|| None).take((4 * self.entries.len()).clamp(MIN_ENTRIES, MAX_ENTRIES)).collect();
        }
        let place = self.place(entry.key);
        self.entries[place] = Some(entry);
    }
}

/// The value of a format of the program with this number; `None` if the datum has another sort.
pub(super) fn value(program: u64, format: &Format, datum: &Datum) -> Option<AnyValue> {
    let parts = match datum {
        Datum::Struct(_, _, parts) | Datum::Tuple(parts) | Datum::Variant(_, _, _, parts) => Arc::as_ptr(parts).addr(),
        Datum::Set(elements) => Arc::as_ptr(elements).addr(),
        Datum::Map(entries) => Arc::as_ptr(entries).addr(),
        Datum::Option(Some(inner)) => Arc::as_ptr(inner).addr(),
        _ => return format.value(datum),
    };
    let key = (program, std::ptr::from_ref(format).addr(), parts);
    // Two variants of an enum may share their list of fields.
    let variant = |datum: &Datum| if let Datum::Variant(k, ..) = datum { Some(*k) } else { None };
    let cached = |cache: &Cache| cache.get(key).filter(|entry| variant(&entry.datum) == variant(datum)).map(|entry| entry.value.clone());
    BY_DATUM.with_borrow(cached).or_else(|| {
        let value = match (format, datum) {
            (Format::Struct(name, _, formats), Datum::Struct(of, _, fields)) if name == of && formats.len() == fields.len() => {
                let fields = formats.iter().zip(fields.iter()).map(|(format, field)| value(program, format, field));
                AnyValue::fields(fields.collect::<Option<_>>()?)
            }
            _ => format.value(datum)?,
        };
        BY_DATUM.with_borrow_mut(|cache| cache.insert(Entry { key, datum: datum.clone(), value: value.clone() }));
        Some(value)
    })
}

/// A value of a format of the program with this number, for tools.
pub(super) fn datum(program: u64, format: &Format, value: &AnyValue) -> Datum {
    let parts = match &value.bare {
        Bare::Set(elements) => Arc::as_ptr(elements).addr(),
        Bare::Map(entries) => Arc::as_ptr(entries).addr(),
        _ => return format.datum(value),
    };
    let key = (program, std::ptr::from_ref(format).addr(), parts);
    let cached = |cache: &Cache| cache.get(key).filter(|entry| entry.value.layers == value.layers).map(|entry| entry.datum.clone());
    BY_VALUE.with_borrow(cached).unwrap_or_else(|| {
        let datum = format.datum(value);
        BY_VALUE.with_borrow_mut(|cache| cache.insert(Entry { key, datum: datum.clone(), value: value.clone() }));
        datum
    })
}
