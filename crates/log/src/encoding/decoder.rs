//! The serde `Deserializer` of format 2. For example, it reads `9F 01 F5 FF` as `(1, true)`, and
//! refuses to read it as `(1,)`.
//!
//! The hot functions are inlined only in optimised builds. Without optimisation, inlining would
//! enlarge the recursive stack frames.

mod access;

use super::census::Census;
use super::error::{DecodeError, fail};
use super::input::{Content, Input, Result};
use super::scalar::visit_scalar;
use super::wire::{self, Head, Length, MAX_DEPTH};
use access::{Fields, Items, Variant};
use serde::de::value::StrDeserializer;
use serde::de::{self, DeserializeSeed, Error as _, Unexpected, Visitor};
use std::borrow::Cow;
use std::mem;

/// How many names of unknown empty fields are kept.
const MAX_DROPPED: usize = 64;

/// Reads one value.
pub(crate) struct Decoder<'r, 'de> {
    /// Whether serde may have buffered a part of the value, so that the decoder has not seen every
    /// loss.
    pub(super) has_buffered: bool,
    /// The unknown empty fields.
    pub(super) dropped: Vec<String>,
    input: Input<'de>,
    depth: usize,
    retired: &'r [&'r str],
    census: Option<&'de mut Census<'r>>,
    /// The last field name, if its struct does not list it.
    unknown_field: Option<Box<UnknownField>>,
}

struct UnknownField {
    name: String,
    /// The name of the struct, if this is its first field. `#[serde(tag = "..")]` on a struct
    /// writes such a field and never reads it.
    tag_value: Option<&'static str>,
}

impl<'r, 'de> Decoder<'r, 'de> {
    #[inline]
    pub(super) fn new(
        input: Input<'de>,
        retired: &'r [&'r str],
        census: Option<&'de mut Census<'r>>,
    ) -> Self {
        Decoder {
            has_buffered: false,
            dropped: Vec::new(),
            input,
            depth: 0,
            retired,
            census,
            unknown_field: None,
        }
    }

    /// Checks the position after the value.
    #[inline]
    pub(super) fn finish(&self) -> Result {
        // An error leaves its level open. If `Deserialize` discarded that error, it has continued
        // at a wrong position.
        if self.depth != 0 {
            return Err(Box::custom("`Deserialize` discarded an error inside a nested value"));
        }
        if self.input.is_slice_empty() { Ok(()) } else { fail(DecodeError::TrailingBytes) }
    }

    /// Reads a struct that needs all of these fields. `value` gets the index of each.
    pub(super) fn record(
        &mut self,
        known: &'static [&'static str],
        mut value: impl FnMut(usize, &mut Self) -> Result,
    ) -> Result {
        let length = self.struct_head(&"a struct")?;
        let mut is_read = vec![false; known.len()];
        self.container(length, |items| {
            let mut fields = Fields { items, name: "", known, index: 0 };
            while let Some(name) = de::MapAccess::next_key::<String>(&mut fields)? {
                match known.iter().position(|known| *known == name) {
                    Some(index) if mem::replace(&mut is_read[index], true) => {
                        return Err(Box::duplicate_field(known[index]));
                    }
                    Some(index) => value(index, fields.items.decoder)?,
                    None => fields.items.decoder.ignore()?,
                }
            }
            Ok(())
        })?;

        let missing = is_read.iter().position(|is_read| !is_read);
        missing.map_or(Ok(()), |index| Err(Box::missing_field(known[index])))
    }

    /// Reads the head of the map in which a struct is stored.
    fn struct_head(&mut self, expected: &dyn de::Expected) -> Result<Length> {
        self.skip_some()?;
        if !matches!(self.input.peek()?, wire::MAP..=wire::INDEFINITE_MAP | wire::UNKNOWN_LENGTH) {
            // Serde would assign the elements of an array to the fields by position.
            return self.mismatch(expected);
        }
        match self.head()? {
            Head::Map(length) => Ok(length),
            _ => self.nested(|_| Err(Box::invalid_type(Unexpected::Seq, expected))),
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn byte(&mut self) -> Result<u8> {
        let byte = self.input.peek()?;
        self.input.skip_peeked();
        Ok(byte)
    }

    /// Reads the argument of an initial byte (RFC 8949, section 3).
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn argument(&mut self, initial: u8) -> Result<u64> {
        match initial & 0x1F {
            small @ ..24 => Ok(small.into()),
            24 => self.byte().map(u64::from),
            _ => self.long_argument(initial),
        }
    }

    #[inline]
    fn long_argument(&mut self, initial: u8) -> Result<u64> {
        match initial & 0x1F {
            25 => self.input.number::<2>(),
            26 => self.input.number::<4>(),
            27 => self.input.number::<8>(),
            _ => fail(DecodeError::Malformed { byte: initial }),
        }
    }

    /// Reads the argument of the next item if it has this major type. This is the fast path for an
    /// expected type.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn argument_of(&mut self, major: u8) -> Result<Option<u64>> {
        let initial = self.input.peek()?;
        if !(major..=major | 27).contains(&initial) {
            return Ok(None);
        }
        self.input.skip_peeked();
        self.argument(initial).map(Some)
    }

    /// Consumes the next byte if it is `expected`.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn accept(&mut self, expected: u8) -> Result<bool> {
        let is_expected = self.input.peek()? == expected;
        if is_expected {
            self.input.skip_peeked();
        }
        Ok(is_expected)
    }

    #[inline]
    fn count(&mut self, head: Head) {
        if let Some(census) = &mut self.census {
            census.count(head, &[]);
        }
    }

    /// Reads and counts any head. A string is counted later, with its content.
    fn head(&mut self) -> Result<Head> {
        let initial = self.byte()?;
        let head = match initial {
            wire::INDEFINITE_ARRAY => Head::Array(Length::Record),
            wire::INDEFINITE_MAP => Head::Map(Length::Record),
            wire::UNSIGNED..wire::NEGATIVE => Head::Unsigned(self.argument(initial)?),
            wire::NEGATIVE..wire::BYTES => Head::Negative(self.argument(initial)?),
            wire::BYTES..wire::TEXT => return self.argument(initial).map(Head::Bytes),
            wire::TEXT..wire::ARRAY => return self.argument(initial).map(Head::Text),
            wire::ARRAY..wire::INDEFINITE_ARRAY => {
                Head::Array(Length::Known(self.argument(initial)?))
            }
            wire::MAP..wire::INDEFINITE_MAP => Head::Map(Length::Known(self.argument(initial)?)),
            wire::BIG_UNSIGNED if self.accept(wire::SIXTEEN_BYTES)? => {
                Head::BigUnsigned(self.input.array()?)
            }
            wire::BIG_NEGATIVE if self.accept(wire::SIXTEEN_BYTES)? => {
                Head::BigNegative(self.input.array()?)
            }
            wire::UNKNOWN_LENGTH if self.accept(wire::INDEFINITE_ARRAY)? => {
                Head::Array(Length::Unknown)
            }
            wire::UNKNOWN_LENGTH if self.accept(wire::INDEFINITE_MAP)? => {
                Head::Map(Length::Unknown)
            }
            wire::SOME => Head::Some,
            wire::FALSE => Head::Bool(false),
            wire::TRUE => Head::Bool(true),
            wire::NONE => Head::None,
            wire::UNIT => Head::Unit,
            wire::F32 => Head::F32(f32::from_be_bytes(self.input.array()?)),
            wire::F64 => Head::F64(f64::from_be_bytes(self.input.array()?)),
            byte => return fail(DecodeError::Malformed { byte }),
        };
        self.count(head);
        Ok(head)
    }

    /// Reads and counts the content of the string that begins with `head`.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn content(&mut self, head: fn(u64) -> Head, length: u64) -> Result<Content<'de, '_>> {
        let content = self.input.content(length)?;
        if let Some(census) = &mut self.census {
            census.count(head(length), content.bytes());
        }
        Ok(content)
    }

    #[inline]
    fn text<V: Visitor<'de>>(&mut self, length: u64, visitor: V) -> Result<V::Value> {
        match self.text_content(length)? {
            Content::Borrowed(text) => visitor.visit_borrowed_str(text),
            Content::Transient(text) => visitor.visit_str(text),
            Content::Owned(text) => visitor.visit_string(text),
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn text_content(&mut self, length: u64) -> Result<Content<'de, '_, str>> {
        Ok(match self.content(Head::Text, length)? {
            Content::Borrowed(bytes) => Content::Borrowed(utf8(bytes)?),
            Content::Transient(bytes) => Content::Transient(utf8(bytes)?),
            Content::Owned(bytes) => Content::Owned(
                String::from_utf8(bytes).or_else(|_| fail(DecodeError::InvalidUtf8))?,
            ),
        })
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn bytes<V: Visitor<'de>>(&mut self, length: u64, visitor: V) -> Result<V::Value> {
        match self.content(Head::Bytes, length)? {
            Content::Borrowed(bytes) => visitor.visit_borrowed_bytes(bytes),
            Content::Transient(bytes) => visitor.visit_bytes(bytes),
            Content::Owned(bytes) => visitor.visit_byte_buf(bytes),
        }
    }

    /// Reads the name of a field or variant if it is among `candidates`. This avoids the validation
    /// of UTF-8.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn known_name(&mut self, candidates: &'static [&'static str]) -> Result<Option<&'static str>> {
        let name = self.input.short_text_among(candidates)?;
        if let (Some(name), Some(census)) = (name, &mut self.census) {
            census.count(Head::Text(name.len() as u64), name.as_bytes());
        }
        Ok(name)
    }

    /// Reads the name of any field or variant. If `known` lacks it, it is kept for `ignore`.
    #[inline(never)]
    fn any_name<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
        known: &[&str],
        tag_value: Option<&'static str>,
    ) -> Result<S::Value> {
        let name = self.name(known)?;
        let value = seed.deserialize(StrDeserializer::<Box<DecodeError>>::new(&name))?;
        self.note_name(name, tag_value);
        Ok(value)
    }

    /// The name is borrowed exactly if it is `known`.
    fn name<'k>(&mut self, known: &[&'k str]) -> Result<Cow<'k, str>> {
        let Some(length) = self.argument_of(wire::TEXT)? else {
            return self.mismatch(&"the name of a field or variant");
        };
        let content = self.content(Head::Text, length)?;
        let name = utf8(content.bytes())?;
        let known = known.iter().copied().find(|known| *known == name);
        Ok(known.map_or_else(|| Cow::Owned(name.into()), Cow::Borrowed))
    }

    fn note_name(&mut self, name: Cow<'_, str>, tag_value: Option<&'static str>) {
        self.unknown_field = match name {
            Cow::Borrowed(_) => None,
            Cow::Owned(name) => Some(Box::new(UnknownField { name, tag_value })),
        };
    }

    /// Reports that the next item is not what the type expects.
    #[cold]
    fn mismatch<T>(&mut self, expected: &dyn de::Expected) -> Result<T> {
        // The item may be read only in part, so its level stays open.
        self.depth += 1;
        let found = match self.head()? {
            Head::Array(_) => Unexpected::Seq,
            Head::Map(_) => Unexpected::Map,
            Head::Text(_) | Head::Bytes(_) => Unexpected::Other("string"),
            Head::None | Head::Some => Unexpected::Option,
            Head::Unit => Unexpected::Unit,
            Head::Bool(value) => Unexpected::Bool(value),
            _ => Unexpected::Other("number"),
        };
        Err(Box::invalid_type(found, expected))
    }

    #[inline]
    fn enter(&mut self) -> Result {
        self.depth += 1;
        if self.depth > MAX_DEPTH { fail(DecodeError::TooDeep) } else { Ok(()) }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn nested<T>(&mut self, read: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        self.enter()?;
        let result = read(self);
        self.depth -= usize::from(result.is_ok());
        result
    }

    /// Reads an array or map after its head, and checks that `read` has consumed all of it.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn container<T>(
        &mut self,
        length: Length,
        read: impl FnOnce(&mut Items<'_, Self>) -> Result<T>,
    ) -> Result<T> {
        self.enter()?;
        let remaining = if let Length::Known(length) = length { Some(length) } else { None };
        let mut items = Items { decoder: self, remaining };
        let result = read(&mut items);
        if result.is_ok() {
            items.close()?;
        }
        result
    }

    /// Consumes the tag of a `Some`, if that is next. It is optional, and may be superfluous, so that a
    /// program can change `T` to `Option<T>`, and be rolled back.
    #[inline]
    fn skip_some(&mut self) -> Result {
        if self.accept(wire::SOME)? {
            self.count(Head::Some);
        }
        Ok(())
    }

    /// Like [`stored`](Decoder::stored), for a type that is no option.
    #[inline]
    fn unwrapped<V: Visitor<'de>>(&mut self, visitor: V) -> Result<V::Value> {
        self.skip_some()?;
        self.stored(visitor)
    }

    /// Passes the next item to `visitor` as it is stored.
    #[inline(never)]
    fn stored<V: Visitor<'de>>(&mut self, visitor: V) -> Result<V::Value> {
        let head = self.head()?;
        self.visit(head, visitor)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn visit<V: Visitor<'de>>(&mut self, head: Head, visitor: V) -> Result<V::Value> {
        match head {
            Head::Some => self.nested(|decoder| visitor.visit_some(decoder)),
            Head::Text(length) => self.text(length, visitor),
            Head::Bytes(length) => self.bytes(length, visitor),
            Head::Array(length) => self.container(length, |items| visitor.visit_seq(items)),
            Head::Map(length) => self.container(length, |items| visitor.visit_map(items)),
            scalar => visit_scalar(scalar, visitor),
        }
    }

    /// Consumes one item. Returns whether it is empty.
    fn skip(&mut self) -> Result<bool> {
        let head = self.head()?;
        match head {
            Head::Some => self.nested(Self::skip).map(|_| false),
            Head::Text(length) => self.content(Head::Text, length).map(|_| length == 0),
            Head::Bytes(length) => self.content(Head::Bytes, length).map(|_| length == 0),
            Head::Array(length) | Head::Map(length) => self.container(length, |items| {
                let mut is_empty = true;
                while items.advance()? {
                    if matches!(head, Head::Map(_)) {
                        items.decoder.skip()?;
                    }
                    is_empty &= items.decoder.skip()? && length == Length::Record;
                }
                Ok(is_empty)
            }),
            scalar => Ok(scalar.is_empty_scalar()),
        }
    }

    /// Consumes a value that the type ignores, if the loss is permitted.
    #[cold]
    fn ignore(&mut self) -> Result {
        let UnknownField { name, tag_value } = self
            .unknown_field
            .take()
            .map_or(UnknownField { name: "_".into(), tag_value: None }, |field| *field);
        let is_retired = self.retired.contains(&name.as_str());
        let tag_length =
            if tag_value.is_some() && !is_retired { self.argument_of(wire::TEXT)? } else { None };
        let is_empty = if let Some(length) = tag_length {
            if Some(self.content(Head::Text, length)?.bytes()) == tag_value.map(str::as_bytes) {
                return Ok(());
            }
            length == 0
        } else {
            if let Some(census) = &mut self.census {
                census.ignore_field();
            }
            self.skip()?
        };
        if is_retired {
            Ok(())
        } else if is_empty {
            if self.dropped.len() < MAX_DROPPED && !self.dropped.contains(&name) {
                self.dropped.push(name);
            }
            Ok(())
        } else {
            fail(DecodeError::UnknownField { name })
        }
    }
}

#[inline]
fn utf8(bytes: &[u8]) -> Result<&str> {
    str::from_utf8(bytes).or_else(|_| fail(DecodeError::InvalidUtf8))
}

/// Defines methods that try the major type that they expect, and otherwise let the visitor judge
/// the stored item.
macro_rules! expect {
    ($major:path, |$decoder:ident, $argument:ident, $visitor:ident| $visit:expr, $($method:ident)*) => { $(
        #[cfg_attr(not(debug_assertions), inline(always))]
        fn $method<V: Visitor<'de>>(self, $visitor: V) -> Result<V::Value> {
            let $decoder = self;
            match $decoder.argument_of($major)? {
                Some($argument) => $visit,
                None => $decoder.unwrapped($visitor),
            }
        }
    )* };
}

macro_rules! as_stored {
    ($($method:ident($($type:ty),*))*) => { $(
        fn $method<V: Visitor<'de>>(self, $(_: $type,)* visitor: V) -> Result<V::Value> {
            self.unwrapped(visitor)
        }
    )* };
}

macro_rules! floats {
    ($($method:ident: $exact:ident, $visit:ident;)*) => { $(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
            self.skip_some()?;
            let head = self.head()?;
            match head.$exact() {
                Some(number) => visitor.$visit(number),
                None if head.is_number() => fail(DecodeError::InexactNumber),
                None => self.visit(head, visitor),
            }
        }
    )* };
}

impl<'de> de::Deserializer<'de> for &mut Decoder<'_, 'de> {
    type Error = Box<DecodeError>;

    expect! {
        wire::UNSIGNED, |decoder, n, visitor| { decoder.count(Head::Unsigned(n)); visitor.visit_u64(n) },
        deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64 deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64
    }
    expect! { wire::TEXT, |decoder, length, visitor| decoder.text(length, visitor), deserialize_str deserialize_string }
    expect! { wire::BYTES, |decoder, length, visitor| decoder.bytes(length, visitor), deserialize_bytes deserialize_byte_buf }
    floats! {
        deserialize_f32: exact_f32, visit_f32;
        deserialize_f64: exact_f64, visit_f64;
    }
    as_stored! {
        deserialize_u128() deserialize_i128() deserialize_char() deserialize_identifier() deserialize_unit()
        deserialize_unit_struct(&'static str) deserialize_seq() deserialize_map()
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.has_buffered = true;
        let was_buffering =
            self.census.as_mut().is_some_and(|census| mem::replace(&mut census.is_buffering, true));
        let result = self.stored(visitor);
        if let Some(census) = &mut self.census {
            census.is_buffering = was_buffering;
        }
        result
    }

    #[inline]
    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        let value = match self.input.peek()? {
            wire::FALSE => false,
            wire::TRUE => true,
            _ => return self.unwrapped(visitor),
        };

        self.input.skip_peeked();
        self.count(Head::Bool(value));
        visitor.visit_bool(value)
    }

    #[inline]
    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        if self.accept(wire::NONE)? {
            self.count(Head::None);
            return visitor.visit_none();
        }
        self.skip_some()?;
        self.nested(|decoder| visitor.visit_some(decoder))
    }

    #[inline]
    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value> {
        self.nested(|decoder| visitor.visit_newtype_struct(decoder))
    }

    #[inline]
    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value> {
        if !self.accept(wire::INDEFINITE_ARRAY)? {
            return self.unwrapped(visitor);
        }
        self.count(Head::Array(Length::Record));
        self.container(Length::Record, |items| visitor.visit_seq(items))
    }

    #[inline]
    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        length: usize,
        visitor: V,
    ) -> Result<V::Value> {
        self.deserialize_tuple(length, visitor)
    }

    #[inline]
    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        known: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value> {
        let length = if self.accept(wire::INDEFINITE_MAP)? {
            self.count(Head::Map(Length::Record));
            Length::Record
        } else {
            self.struct_head(&visitor)?
        };
        self.container(length, |items| visitor.visit_map(Fields { items, name, known, index: 0 }))
    }

    #[inline]
    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        known: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value> {
        self.skip_some()?;
        if !self.accept(wire::MAP | 1)? {
            return visitor.visit_enum(Variant { decoder: self, known, has_content: false });
        }
        self.count(Head::Map(Length::Known(1)));
        // `Variant` reads the only entry, so none remains for `items`.
        self.container(Length::Known(0), |items| {
            visitor.visit_enum(Variant { decoder: &mut *items.decoder, known, has_content: true })
        })
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.ignore()?;
        visitor.visit_unit()
    }

    fn is_human_readable(&self) -> bool {
        true
    }
}
