//! Reads format 2 quickly if the same type has written it. For example, `BF 61 78 01 FF` is read as
//! `Point { x: 1 }` by comparing the stored name with the first field, without a search.
//!
//! It gives up at anything else, such as a missing field or a widened number. The general
//! [decoder](super::decoder) then reads the value again, and only its errors are reported. A test
//! compares the two.

use super::error::DecodeError;
use super::input::{Result, are_equal};
use super::wire::{self, MAX_DEPTH};
use serde::de::value::BorrowedStrDeserializer;
use serde::de::{self, Deserialize, DeserializeSeed, Visitor};

pub(super) struct Exact<'de> {
    rest: &'de [u8],
    /// The open levels. Every error leaves one open, so that it counts even if a `Deserialize`
    /// discards it.
    depth: usize,
}

impl<'de> Exact<'de> {
    #[inline]
    pub(super) fn new(bytes: &'de [u8]) -> Self {
        Exact { rest: bytes, depth: 0 }
    }

    /// Whether it has read all bytes without an error.
    #[inline]
    pub(super) fn is_complete(&self) -> bool {
        self.depth == 0 && self.rest.is_empty()
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn give_up<T>(&mut self) -> Result<T> {
        Err(self.failure())
    }

    #[cold]
    #[inline(never)]
    fn failure(&mut self) -> Box<DecodeError> {
        self.depth += 1;
        Box::new(DecodeError::Truncated)
    }

    /// Consumes the next byte if it is `expected`.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn accept(&mut self, expected: u8) -> bool {
        match self.rest {
            [byte, rest @ ..] if *byte == expected => {
                self.rest = rest;
                true
            }
            _ => false,
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (bytes, rest) = self.rest.split_first_chunk()?;
        self.rest = rest;
        Some(*bytes)
    }

    /// Reads the argument of the next item if it has this major type (RFC 8949, section 3).
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn argument(&mut self, major: u8) -> Option<u64> {
        let (initial, rest) = self.rest.split_first()?;
        let (argument, rest) = match initial.wrapping_sub(major) {
            small @ ..24 => (small.into(), rest),
            24 => rest.split_first().map(|(byte, rest)| ((*byte).into(), rest))?,
            25 => {
                rest.split_first_chunk().map(|(n, rest)| (u16::from_be_bytes(*n).into(), rest))?
            }
            26 => {
                rest.split_first_chunk().map(|(n, rest)| (u32::from_be_bytes(*n).into(), rest))?
            }
            27 => rest.split_first_chunk().map(|(n, rest)| (u64::from_be_bytes(*n), rest))?,
            _ => return None,
        };
        self.rest = rest;
        Some(argument)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn string(&mut self, major: u8) -> Option<&'de [u8]> {
        let length = usize::try_from(self.argument(major)?).ok()?;
        self.rest.split_off(..length)
    }

    // These three return in registers. Out of line, they leave a `Deserialize` small enough to be
    // inlined, so that its value is not moved through memory.
    #[inline(never)]
    fn unsigned(&mut self) -> Option<u64> {
        self.argument(wire::UNSIGNED)
    }

    #[inline(never)]
    fn negative(&mut self) -> Option<i64> {
        i64::try_from(self.argument(wire::NEGATIVE)?).ok().map(|n| !n)
    }

    #[inline(never)]
    fn text(&mut self) -> Option<&'de str> {
        simdutf8::basic::from_utf8(self.string(wire::TEXT)?).ok()
    }

    /// Consumes the name of a field or variant if it is `expected`. The compiler knows that name, so
    /// this compares a few words.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn accept_name(&mut self, expected: &str) -> bool {
        let mut ahead = Exact::new(self.rest);
        let has_length = match u8::try_from(expected.len()) {
            Ok(short @ ..24) => ahead.accept(wire::TEXT | short),
            _ => ahead.argument(wire::TEXT) == Some(expected.len() as u64),
        };

        let stored = ahead.rest.split_off(..expected.len()).filter(|_| has_length);
        let is_expected = stored.is_some_and(|stored| are_equal(expected.as_bytes(), stored));
        if is_expected {
            self.rest = ahead.rest;
        }
        is_expected
    }

    /// Reads one level deeper. `is_closed` consumes the end of that level.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn nested<T>(
        &mut self,
        read: impl FnOnce(&mut Self) -> Result<T>,
        is_closed: impl FnOnce(&mut Self) -> bool,
    ) -> Result<T> {
        if self.depth >= MAX_DEPTH {
            return self.give_up();
        }

        self.depth += 1;
        let result = read(self);
        if result.is_ok() && is_closed(self) {
            self.depth -= 1;
        } else {
            // No `Deserialize` is to see the bytes at a wrong position.
            self.rest = &[];
        }
        result
    }

    /// Reads a sequence or a map. One level stays open until its last element is read.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn collection<T>(
        &mut self,
        major: u8,
        read: impl FnOnce(&mut Elements<'_, 'de>) -> Result<T>,
    ) -> Result<T> {
        let Some(remaining) = self.argument(major) else { return self.give_up() };
        let read = |exact: &mut Self| {
            let mut elements = Elements { exact, remaining };
            let result = read(&mut elements);
            if elements.remaining == 0 { result } else { exact.give_up() }
        };
        self.nested(read, |_| true)
    }
}

macro_rules! integers {
    (is_signed: $is_signed:literal, $($method:ident)*) => { $(
        #[cfg_attr(not(debug_assertions), inline(always))]
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
            if let Some(n) = self.unsigned() {
                visitor.visit_u64(n)
            } else if $is_signed && let Some(n) = self.negative() {
                visitor.visit_i64(n)
            } else {
                self.give_up()
            }
        }
    )* };
}

macro_rules! floats {
    ($($method:ident: $initial:path, $type:ty, $visit:ident;)*) => { $(
        #[inline]
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
            match self.accept($initial).then(|| self.array()).flatten() {
                Some(bytes) => visitor.$visit(<$type>::from_be_bytes(bytes)),
                None => self.give_up(),
            }
        }
    )* };
}

macro_rules! forward {
    ($($method:ident($($type:ty),*) => $target:ident;)*) => { $(
        #[cfg_attr(not(debug_assertions), inline(always))]
        fn $method<V: Visitor<'de>>(self, $(_: $type,)* visitor: V) -> Result<V::Value> {
            self.$target(visitor)
        }
    )* };
}

impl<'de> de::Deserializer<'de> for &mut Exact<'de> {
    type Error = Box<DecodeError>;

    integers! {
        is_signed: false,
        deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64 deserialize_u128
    }
    integers! {
        is_signed: true,
        deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64 deserialize_i128
    }
    floats! {
        deserialize_f32: wire::F32, f32, visit_f32;
        deserialize_f64: wire::F64, f64, visit_f64;
    }
    forward! {
        deserialize_string() => deserialize_str;
        deserialize_char() => deserialize_str;
        deserialize_byte_buf() => deserialize_bytes;
        deserialize_unit_struct(&'static str) => deserialize_unit;
        deserialize_identifier() => deserialize_any;
        deserialize_ignored_any() => deserialize_any;
    }

    /// What serde buffers or ignores needs the audit of the general decoder.
    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value> {
        self.give_up()
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match self.array() {
            Some([byte @ (wire::FALSE | wire::TRUE)]) => visitor.visit_bool(byte == wire::TRUE),
            _ => self.give_up(),
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match self.text() {
            Some(text) => visitor.visit_borrowed_str(text),
            None => self.give_up(),
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn deserialize_bytes<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match self.string(wire::BYTES) {
            Some(bytes) => visitor.visit_borrowed_bytes(bytes),
            None => self.give_up(),
        }
    }

    #[inline]
    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        if self.accept(wire::UNIT) { visitor.visit_unit() } else { self.give_up() }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match self.array() {
            Some([wire::NONE]) => visitor.visit_none(),
            Some([wire::SOME]) => self.nested(|exact| visitor.visit_some(exact), |_| true),
            _ => self.give_up(),
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value> {
        self.nested(|exact| visitor.visit_newtype_struct(exact), |_| true)
    }

    #[inline]
    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.collection(wire::ARRAY, |elements| visitor.visit_seq(elements))
    }

    #[inline]
    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.collection(wire::MAP, |elements| visitor.visit_map(elements))
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value> {
        if !self.accept(wire::INDEFINITE_ARRAY) {
            return self.give_up();
        }
        self.nested(|exact| visitor.visit_seq(Tuple(exact)), |exact| exact.accept(wire::BREAK))
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        length: usize,
        visitor: V,
    ) -> Result<V::Value> {
        self.deserialize_tuple(length, visitor)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        names: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value> {
        if !self.accept(wire::INDEFINITE_MAP) {
            return self.give_up();
        }

        // `names` includes aliases. Positions are right only if each name has been one field, so
        // a further level stays open until the visitor has taken the last one.
        self.depth += usize::from(!names.is_empty());
        let read = |exact: &mut Exact<'de>| visitor.visit_seq(Fields { exact, names });
        self.nested(read, |exact| exact.accept(wire::BREAK))
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        names: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value> {
        let has_content = self.accept(wire::MAP | 1);
        let read =
            |exact: &mut Exact<'de>| visitor.visit_enum(Variant { exact, names, has_content });
        self.nested(read, |_| true)
    }

    fn is_human_readable(&self) -> bool {
        true
    }
}

/// The elements of a sequence, or the entries of a map.
struct Elements<'a, 'de> {
    exact: &'a mut Exact<'de>,
    remaining: u64,
}

impl<'de> de::SeqAccess<'de> for Elements<'_, 'de> {
    type Error = Box<DecodeError>;

    #[inline]
    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        let Some(remaining) = self.remaining.checked_sub(1) else { return Ok(None) };
        self.remaining = remaining;
        seed.deserialize(&mut *self.exact).map(Some)
    }

    #[inline]
    fn size_hint(&self) -> Option<usize> {
        Some(self.remaining.min(self.exact.rest.len() as u64) as usize)
    }
}

impl<'de> de::MapAccess<'de> for Elements<'_, 'de> {
    type Error = Box<DecodeError>;

    #[inline]
    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        de::SeqAccess::next_element_seed(self, seed)
    }

    #[inline]
    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value> {
        seed.deserialize(&mut *self.exact)
    }

    #[inline]
    fn size_hint(&self) -> Option<usize> {
        de::SeqAccess::size_hint(self)
    }
}

struct Tuple<'a, 'de>(&'a mut Exact<'de>);

impl<'de> de::SeqAccess<'de> for Tuple<'_, 'de> {
    type Error = Box<DecodeError>;

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        if self.0.rest.first() == Some(&wire::BREAK) {
            return self.0.give_up();
        }
        seed.deserialize(&mut *self.0).map(Some)
    }
}

/// The fields of a struct that are still to be read, in the order of their declaration.
struct Fields<'a, 'de> {
    exact: &'a mut Exact<'de>,
    names: &'static [&'static str],
}

impl Fields<'_, '_> {
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn advance(&mut self) -> Result {
        match self.names.split_off_first() {
            Some(name) if self.exact.accept_name(name) => {
                self.exact.depth -= usize::from(self.names.is_empty());
                Ok(())
            }
            _ => self.exact.give_up(),
        }
    }
}

impl<'de> de::SeqAccess<'de> for Fields<'_, 'de> {
    type Error = Box<DecodeError>;

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        self.advance()?;
        seed.deserialize(&mut *self.exact).map(Some)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn next_element<T: Deserialize<'de>>(&mut self) -> Result<Option<T>> {
        self.advance()?;
        T::deserialize(&mut *self.exact).map(Some)
    }
}

/// A variant of an externally tagged enum.
struct Variant<'a, 'de> {
    exact: &'a mut Exact<'de>,
    names: &'static [&'static str],
    has_content: bool,
}

impl<'a, 'de> Variant<'a, 'de> {
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn content(self) -> Result<&'a mut Exact<'de>> {
        if self.has_content { Ok(self.exact) } else { self.exact.give_up() }
    }
}

impl<'de> de::EnumAccess<'de> for Variant<'_, 'de> {
    type Error = Box<DecodeError>;
    type Variant = Self;

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self)> {
        for name in self.names {
            if self.exact.accept_name(name) {
                let variant =
                    seed.deserialize(BorrowedStrDeserializer::<Self::Error>::new(name))?;
                return Ok((variant, self));
            }
        }
        self.exact.give_up()
    }
}

impl<'de> de::VariantAccess<'de> for Variant<'_, 'de> {
    type Error = Box<DecodeError>;

    #[inline]
    fn unit_variant(self) -> Result {
        if self.has_content { self.exact.give_up() } else { Ok(()) }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value> {
        seed.deserialize(self.content()?)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value> {
        de::Deserializer::deserialize_tuple(self.content()?, length, visitor)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn struct_variant<V: Visitor<'de>>(
        self,
        names: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value> {
        de::Deserializer::deserialize_struct(self.content()?, "", names, visitor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::encoding::shapes::{Shape, leaf, samples, shape, values};
    use crate::encoding::{decode_generally, write_cbor};
    use proptest::collection::vec;
    use proptest::prelude::{Strategy, prop_oneof};
    use serde::Serialize;
    use serde::de::DeserializeOwned;
    use std::fmt::Debug;

    /// Whether these bytes are read exactly. The general decoder must then give the same value.
    #[track_caller]
    fn is_exact<T: Serialize + DeserializeOwned + Debug>(bytes: &[u8]) -> bool {
        let mut exact = Exact::new(bytes);
        let Some(value) = T::deserialize(&mut exact).ok().filter(|_| exact.is_complete()) else {
            return false;
        };

        let general = decode_generally::<T>(bytes, &[], &mut |name| panic!("{name} is dropped"));
        assert_eq!(format!("{general:?}"), format!("Ok({value:?})"), "{bytes:02X?}");
        true
    }

    #[test]
    fn both_decoders_read_the_same_from_whole_and_damaged_values() {
        // Most deep shapes have a part that serde buffers, and so are not read exactly.
        let values = prop_oneof![shape(), vec(leaf(), 1..4).prop_map(Shape::List)];
        let mut whole = 0;
        let mut damaged = 0;

        for (value, bit) in samples((values, 0..u8::BITS), 1, 1000) {
            let mut bytes = write_cbor(&value).unwrap();
            whole += usize::from(is_exact::<Shape>(&bytes));

            for position in 0..bytes.len() {
                assert!(!is_exact::<Shape>(&bytes[..position]), "{bytes:02X?} up to {position}");

                bytes[position] ^= 1 << bit;
                damaged += usize::from(is_exact::<Shape>(&bytes));
                bytes[position] ^= 1 << bit;
            }
        }
        assert!(whole > 400 && damaged > 2000, "{whole} whole and {damaged} damaged values");
    }

    values! {
        struct Pair { a: u8, b: u8 }
        struct Swapped { b: u8, a: u8 }
        struct Aliased { #[serde(alias = "b")] a: u8, #[serde(default)] c: u8 }
        struct Shorter { a: u8 }
        struct Longer { a: u8, b: u8, #[serde(default)] c: u8 }
        struct Forgiving { a: u8, #[serde(deserialize_with = "or_false")] b: bool }
        struct Verbose { a_name_with_more_than_23_bytes: u8 }
    }

    fn or_false<'de, D: de::Deserializer<'de>>(from: D) -> std::result::Result<bool, D::Error> {
        Ok(bool::deserialize(from).unwrap_or_default())
    }

    #[test]
    fn only_the_fields_of_the_writer_are_read_by_position() {
        let pair = write_cbor(&Pair { a: 1, b: 2 }).unwrap();
        assert!(is_exact::<Pair>(&pair));
        assert!(!is_exact::<Swapped>(&pair));
        assert!(!is_exact::<Aliased>(&pair));
        assert!(!is_exact::<Shorter>(&pair));
        assert!(!is_exact::<Longer>(&pair));
        assert!(!is_exact::<Forgiving>(&pair));

        let verbose = write_cbor(&Verbose { a_name_with_more_than_23_bytes: 1 }).unwrap();
        assert!(is_exact::<Verbose>(&verbose));
    }
}
