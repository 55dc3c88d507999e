//! How [`Sort`], [`Datum`] and `Ty` carry `Vec`, arrays,
//! `BTreeSet`, `BTreeMap` and iterators.
//!
//! | Rust | sort | datum | type |
//! |---|---|---|---|
//! | `Vec<T>` | a map from a reserved word to `T` | a struct with a reserved name, whose values are the elements | as the sort |
//! | `[T; 3]` | the same, with the length in the word | the same | that of `Vec<T>` |
//! | `BTreeSet<T>`, `BTreeMap<K, V>` | a struct with a reserved name, whose only field is the `Set` or `Map` | that struct | a map from a reserved word to the `Set` or `Map` |
//! | an iterator | none | none | a map from a reserved word to the item |
//!
//! Only inference tells a `BTreeSet` from a `Set`, because their methods differ. For every other
//! tool it is a struct.

use crate::datum::{Datum, Sort, interned};
use std::sync::Arc;

/// The key of a sequence.
pub const POSITION: &str = "$position";
/// The name of a sequence as a datum.
const SEQUENCE: &str = "$sequence";
/// The name of the struct around a `BTreeSet` or a `BTreeMap`, and the key in its type.
pub const BTREE: &str = "$btree";

impl Sort {
    /// `Vec<element>`
    pub fn sequence(element: Sort) -> Sort {
        Sort::Map(Box::new(Sort::Word(POSITION)), Box::new(element))
    }

    /// `[element; len]`
    pub fn array(element: Sort, len: usize) -> Sort {
        Sort::Map(Box::new(Sort::Word(interned(&format!("{POSITION}{len}")))), Box::new(element))
    }

    /// The sort of the elements, if it is a `Vec` or an array.
    pub fn as_sequence(&self) -> Option<&Sort> {
        match self {
            Sort::Map(key, element) if matches!(**key, Sort::Word(word) if word.starts_with(POSITION)) => {
                Some(element)
            }
            _ => None,
        }
    }

    /// The length, if it is an array.
    pub fn array_len(&self) -> Option<usize> {
        let Sort::Map(key, _) = self else { return None };
        let Sort::Word(word) = **key else { return None };
        word.strip_prefix(POSITION)?.parse().ok()
    }

    /// The `BTreeSet` or `BTreeMap` with the contents of this `Set` or `Map`.
    pub fn btree(contents: Sort) -> Sort {
        Sort::Struct(BTREE, vec![("0", contents)])
    }

    /// The `Set` or `Map` inside, if it is a `BTreeSet` or a `BTreeMap`.
    pub fn as_btree(&self) -> Option<&Sort> {
        match self {
            Sort::Struct(BTREE, fields) => fields.first().map(|(_, contents)| contents),
            _ => None,
        }
    }
}

impl Datum {
    /// A `Vec` or an array.
    pub fn sequence(elements: Vec<Datum>) -> Datum {
        Datum::Struct(SEQUENCE, &[], Arc::new(elements))
    }

    /// The elements, if it is a `Vec` or an array.
    pub fn as_sequence(&self) -> Option<&[Datum]> {
        if let Datum::Struct(SEQUENCE, _, elements) = self { Some(elements) } else { None }
    }

    /// The `BTreeSet` or `BTreeMap` with the contents of this set or map.
    pub fn btree(contents: Datum) -> Datum {
        Datum::Struct(BTREE, &["0"], Arc::new(vec![contents]))
    }

    /// The set or map inside, if it is a `BTreeSet` or a `BTreeMap`.
    pub fn as_btree(&self) -> Option<&Datum> {
        if let Datum::Struct(BTREE, _, fields) = self { fields.first() } else { None }
    }
}
