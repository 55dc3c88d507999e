//! Finds stored data that serde loses in its buffers.
//!
//! Serde reads internally tagged, untagged and flattened types into a buffer, where it drops
//! unknown fields and rounds numbers without telling the decoder. The census counts the stored
//! items by field name, and subtracts the items of the decoded value. For example, if `note` is
//! stored three times and the decoded value has it twice, then one `note` was dropped.

use super::encoder::{self, Encoder, Sink};
use super::error::DecodeError;
use super::wire::{Head, Length};
use std::collections::BTreeMap;
use std::mem;

/// Counts items by field name. Its memory is proportional to the number of distinct names.
pub(super) struct Census<'a> {
    /// Whether the decoder is inside `deserialize_any`, through which serde fills its buffers.
    pub(super) is_buffering: bool,
    retired: &'a [&'a str],
    /// 1 for the stored items, and -1 for those of the decoded value.
    sign: i64,
    /// Indices into `tallies`.
    names: BTreeMap<Box<[u8]>, usize>,
    /// The first tally is for the items outside of all fields.
    tallies: Vec<Tally>,
    current: Container,
    parents: Vec<Container>,
}

/// What is counted for each name. The last three belong to the innermost field around the item.
#[derive(Clone, Copy)]
enum Counter {
    Fields,
    NonEmptyFields,
    NumbersBeyondF32,
    NumbersBeyondF64,
    MapEntries,
}

#[derive(Default)]
struct Tally {
    balance: [i64; 5],
    was_buffered: [bool; 5],
    is_retired: bool,
    is_skipped: bool,
}

impl Tally {
    fn has_lost(&self, counter: Counter) -> bool {
        self.was_buffered[counter as usize] && self.balance[counter as usize] > 0
    }
}

/// The innermost field around an item.
#[derive(Clone, Copy, Default)]
struct Scope {
    tally: usize,
    /// The item is inside a field that may be dropped.
    is_ignored: bool,
}

/// An open array or map.
#[derive(Default)]
struct Container {
    /// `None` for an array.
    map_length: Option<Length>,
    is_record: bool,
    is_empty: bool,
    scope: Scope,
    /// The field whose value is being counted.
    field: Option<Scope>,
    awaits_key: bool,
    /// The item that is being counted began with `Some`.
    is_in_some: bool,
}

impl<'a> Census<'a> {
    pub(super) fn new(retired: &'a [&'a str]) -> Self {
        let (names, tallies) = (BTreeMap::new(), vec![Tally::default()]);
        Census {
            is_buffering: false,
            retired,
            sign: 1,
            names,
            tallies,
            current: Container::default(),
            parents: vec![],
        }
    }

    /// Counts a head, with the content if it is that of a string.
    pub(super) fn count(&mut self, head: Head, content: &[u8]) {
        let is_field_key = self.current.awaits_key
            && matches!(self.current.map_length, Some(Length::Record | Length::Unknown));
        match head {
            Head::Text(_) if is_field_key => self.begin_field(content),
            Head::Some => self.current.is_in_some = true,
            Head::Array(length) => self.open(length, None),
            Head::Map(length) => self.open(length, Some(length)),
            _ => {
                if head.is_number()
                    && !matches!(head, Head::Unsigned(..0x100_0000))
                    && head.exact_f32().is_none()
                {
                    self.add(Counter::NumbersBeyondF32, 1);
                    self.add(Counter::NumbersBeyondF64, head.exact_f64().is_none().into());
                }
                self.complete(head.is_empty_scalar());
            }
        }
    }

    /// Counts the end of an array or map.
    pub(super) fn close(&mut self) {
        if let Some(parent) = self.parents.pop() {
            let closed = mem::replace(&mut self.current, parent);
            self.complete(closed.is_empty);
        }
    }

    /// Excludes the field whose name was counted last, because the decoder has dealt with it.
    pub(super) fn ignore_field(&mut self) {
        if let Some(field) = &mut self.current.field {
            field.is_ignored = true;
        }
    }

    /// Compares the stored items with those that `decoded` encodes. The loss of anything but an
    /// empty field is an error. Returns the names of those.
    pub(super) fn compare(
        mut self,
        decoded: &dyn Fn(Encoder<'_, dyn Sink + '_>) -> encoder::Result,
    ) -> Result<Vec<String>, DecodeError> {
        self.sign = -1;
        decoded(Encoder::new(&mut self))
            .map_err(|error| DecodeError::Unverifiable { message: error.to_string() })?;
        let fields = self
            .names
            .iter()
            .map(|(name, &index)| (&**name, &self.tallies[index]))
            .chain([(&[][..], &self.tallies[0])]);
        let text = |name| String::from_utf8_lossy(name).into_owned();

        // A dropped field also changes the counts of the fields around it, so it is reported first.
        if let Some((name, _)) = fields.clone().find(|(_, tally)| {
            tally.has_lost(Counter::Fields) && tally.has_lost(Counter::NonEmptyFields)
        }) {
            return Err(DecodeError::UnknownField { name: text(name) });
        }
        let contents = [
            Counter::NonEmptyFields,
            Counter::NumbersBeyondF32,
            Counter::NumbersBeyondF64,
            Counter::MapEntries,
        ];
        if let Some((name, _)) = fields
            .clone()
            .find(|(_, tally)| contents.iter().any(|&counter| tally.has_lost(counter)))
        {
            return Err(DecodeError::AlteredField { name: text(name) });
        }
        let empty =
            fields.filter(|(_, tally)| tally.has_lost(Counter::Fields) && !tally.is_skipped);
        Ok(empty.map(|(name, _)| text(name)).collect())
    }

    fn scope(&self) -> Scope {
        self.current.field.unwrap_or(self.current.scope)
    }

    fn add(&mut self, counter: Counter, amount: i64) {
        let scope = self.scope();
        if !scope.is_ignored && amount > 0 {
            let tally = &mut self.tallies[scope.tally];
            tally.balance[counter as usize] += self.sign * amount;
            tally.was_buffered[counter as usize] |= self.is_buffering;
        }
    }

    fn begin_field(&mut self, name: &[u8]) {
        let index = self.names.get(name).copied().unwrap_or_else(|| {
            self.tallies.push(Tally {
                is_retired: self.retired.iter().any(|retired| retired.as_bytes() == name),
                ..Tally::default()
            });
            self.names.insert(name.into(), self.tallies.len() - 1);
            self.tallies.len() - 1
        });
        let tally = &self.tallies[index];
        self.current.field = Some(Scope {
            tally: index,
            is_ignored: self.current.scope.is_ignored || tally.is_retired,
        });
        self.current.awaits_key = false;
    }

    fn open(&mut self, length: Length, map_length: Option<Length>) {
        let (is_record, awaits_key) = (length == Length::Record, map_length.is_some());
        let opened = Container {
            map_length,
            is_record,
            is_empty: true,
            scope: self.scope(),
            field: None,
            awaits_key,
            is_in_some: false,
        };
        self.parents.push(mem::replace(&mut self.current, opened));
    }

    /// Counts the end of an element, key or value.
    fn complete(&mut self, is_empty: bool) {
        let is_empty = !mem::take(&mut self.current.is_in_some) && is_empty;
        if self.current.awaits_key {
            self.add(Counter::MapEntries, 1);
            self.current.awaits_key = false;
            return;
        }
        if self.current.field.is_some() {
            self.add(Counter::Fields, 1);
            self.add(Counter::NonEmptyFields, (!is_empty).into());
        }
        // A struct must be equally empty with and without its retired fields.
        let is_ignored = self.current.field.take().is_some_and(|field| field.is_ignored);
        self.current.is_empty &= is_ignored || (self.current.is_record && is_empty);
        self.current.awaits_key = self.current.map_length.is_some();
    }
}

impl Sink for Census<'_> {
    fn item(&mut self, head: Head, content: &[u8]) -> encoder::Result {
        self.count(head, content);
        Ok(())
    }

    fn end(&mut self, _: Length) -> encoder::Result {
        self.close();
        Ok(())
    }

    fn skipped(&mut self, name: &str) {
        if let Some(&index) = self.names.get(name.as_bytes()) {
            self.tallies[index].is_skipped = true;
        }
    }
}
