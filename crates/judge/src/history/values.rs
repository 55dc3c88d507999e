//! Numbers the keys and values of a history. Each is kept once, as JSON in one canonical form.
//!
//! Example: `{"b": 1.0, "a": 2}` and `{"a":2,"b":1}` have the same number.

use crate::input::Problem;
use hashbrown::HashTable;
use rustc_hash::FxBuildHasher;
use serde_json::Value;
use std::fmt::Write;
use std::hash::BuildHasher;

pub(super) const NULL: u32 = 0;
pub(super) const FALSE: u32 = 1;
pub(super) const TRUE: u32 = 2;
pub(super) const EMPTY_STRING: u32 = 3;

pub(super) struct Values {
    texts: String,
    /// Where each text starts, and where the last one ends.
    bounds: Vec<usize>,
    /// The hash and the number of each value. Growing the table then reads no text.
    numbers: HashTable<(u32, u32)>,
}

impl Values {
    pub(super) fn new() -> Values {
        let mut values =
            Values { texts: String::new(), bounds: vec![0], numbers: HashTable::new() };
        for value in [Value::Null, false.into(), true.into(), "".into()] {
            values.number(&value).expect("these have no large number");
        }
        values
    }

    pub(super) fn number(&mut self, value: &Value) -> Result<u32, Problem> {
        let start = self.texts.len();
        write_canonical(&mut self.texts, value).inspect_err(|_| self.texts.truncate(start))?;
        if let Some(number) = self.find(&self.texts[start..]) {
            self.texts.truncate(start);
            return Ok(number);
        }

        let hash = hash(&self.texts[start..]);
        let number = self.bounds.len() as u32 - 1;
        self.bounds.push(self.texts.len());
        self.numbers.insert_unique(widened(hash), (hash, number), |it| widened(it.0));
        Ok(number)
    }

    /// The number of a canonical text.
    pub(super) fn find(&self, text: &str) -> Option<u32> {
        let hash = hash(text);
        let is_equal = |it: &(u32, u32)| it.0 == hash && self.text(it.1) == text;
        self.numbers.find(widened(hash), is_equal).map(|(_, number)| *number)
    }

    pub(super) fn text(&self, number: u32) -> &str {
        &self.texts[self.bounds[number as usize]..self.bounds[number as usize + 1]]
    }

    /// The text of a string between its quotes.
    pub(super) fn string(&self, number: u32) -> Option<&str> {
        self.text(number).strip_prefix('"')?.strip_suffix('"')
    }

    /// A string without its quotes, or any other value as JSON.
    pub(super) fn plain(&self, number: u32) -> &str {
        self.string(number).unwrap_or_else(|| self.text(number))
    }

    pub(super) fn parsed(&self, number: u32) -> Value {
        serde_json::from_str(self.text(number)).expect("it is part of a record that was parsed")
    }

    /// The numbers of the elements of an array.
    pub(super) fn elements(&mut self, number: u32) -> Option<Vec<u32>> {
        let array = self.text(number).starts_with('[').then(|| self.parsed(number))?;
        array.as_array()?.iter().map(|element| self.number(element).ok()).collect()
    }
}

fn hash(text: &str) -> u32 {
    FxBuildHasher.hash_one(text) as u32
}

fn widened(hash: u32) -> u64 {
    u64::from(hash) << 32 | u64::from(hash)
}

/// Sorts the members of objects, and makes `1.0` equal to `1`. Refuses a number that the parser has
/// rounded to a whole one.
fn write_canonical(out: &mut String, value: &Value) -> Result<(), Problem> {
    const MAX_EXACT: f64 = (1_u64 << 53) as f64;
    match value {
        Value::Null => out.push_str("null"),
        Value::String(text) if !text.bytes().any(|it| it < b' ' || it == b'"' || it == b'\\') => {
            out.extend(["\"", text, "\""]);
        }
        Value::Number(number) => match number.as_f64().filter(|_| number.is_f64()) {
            Some(float) if float.abs() > MAX_EXACT => {
                return Err(Problem::key("value", "a string in place of a number beyond 64 bits"));
            }
            Some(float) if float.fract() == 0.0 => _ = write!(out, "{}", float as i64),
            _ => _ = write!(out, "{number}"),
        },
        Value::Array(parts) => {
            out.push('[');
            for (k, part) in parts.iter().enumerate() {
                out.extend((k > 0).then_some(','));
                write_canonical(out, part)?;
            }
            out.push(']');
        }
        Value::Object(members) => {
            let mut members = Vec::from_iter(members);
            members.sort_unstable_by_key(|(name, _)| *name);
            out.push('{');
            for (k, (name, member)) in members.into_iter().enumerate() {
                out.extend((k > 0).then_some(','));
                _ = write!(out, "{}:", Value::from(name.as_str()));
                write_canonical(out, member)?;
            }
            out.push('}');
        }
        Value::Bool(_) | Value::String(_) => _ = write!(out, "{value}"),
    }
    Ok(())
}
