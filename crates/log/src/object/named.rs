//! Connects the values of the language to serde. For example, `Op::Acquire { owner: 7 }` is
//! `{"Acquire":{"owner":7}}` in JSON, as with serde's derives.

mod reader;
#[cfg(test)]
mod tests;
mod writer;

pub(super) use reader::with_defaults;
pub(super) use writer::Borrowed;

use heardof_core::Value;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::ops::Deref;

/// Gives serde's traits to a value of the language: a type with `#[derive(Data)]`, a `Map`, a `Set`
/// or any other that an object can have.
///
/// It is written as serde's derives would write it. A set is a list. A map is an object if its keys
/// are numbers, strings, truth values or plain variants, and a list of pairs otherwise.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Named<T>(pub T);

impl<T> From<T> for Named<T> {
    fn from(value: T) -> Named<T> {
        Named(value)
    }
}

impl<T> Deref for Named<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T: Value> Serialize for Named<T> {
    #[inline]
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Borrowed(&self.0).serialize(serializer)
    }
}

impl<'de, T: Value> Deserialize<'de> for Named<T> {
    #[inline]
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Named<T>, D::Error> {
        with_defaults(deserializer, None).map(Named)
    }
}
