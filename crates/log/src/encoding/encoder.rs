//! The serde `Serializer` of format 2. For example, `encode(&(1, true), &mut Output(&mut bytes))`
//! writes `9F 01 F5 FF`.

use super::error::{EncodeError, fail};
use super::wire::{self, Head, Length, MAX_DEPTH};
use serde::ser::{self, Serialize};
use std::io;

pub(crate) type Result<T = ()> = std::result::Result<T, Box<EncodeError>>;

/// Passes the items of `value` to `sink`.
#[inline]
pub(super) fn encode<T: Serialize>(
    value: &T,
    sink: &mut impl Sink,
) -> std::result::Result<(), EncodeError> {
    value.serialize(Encoder::new(sink)).map_err(|error| *error)
}

/// Receives the items of a value in order.
pub(crate) trait Sink {
    /// A head, with the content if it is that of a string.
    fn item(&mut self, head: Head, content: &[u8]) -> Result;
    /// The end of an array or map.
    fn end(&mut self, length: Length) -> Result;
    /// A field that `skip_serializing_if` omits.
    fn skipped(&mut self, _name: &str) {}
}

/// Writes items as bytes.
pub(super) struct Output<W>(pub(super) W);

impl<W: io::Write> Output<W> {
    #[inline]
    fn write(&mut self, bytes: &[u8]) -> Result {
        self.0.write_all(bytes).or_else(|error| fail(error.into()))
    }

    #[inline]
    fn prefixed<const N: usize>(&mut self, initial: u8, bytes: [u8; N]) -> Result {
        self.write(&[initial])?;
        self.write(&bytes)
    }

    /// Writes a major type with its argument in the shortest form (RFC 8949, section 3).
    #[inline]
    fn argument(&mut self, major: u8, n: u64) -> Result {
        match n {
            ..24 => self.write(&[major | n as u8]),
            24..=0xFF => self.write(&[major | 24, n as u8]),
            _ => self.long_argument(major, n),
        }
    }

    fn long_argument(&mut self, major: u8, n: u64) -> Result {
        match n {
            ..=0xFFFF => self.prefixed(major | 25, (n as u16).to_be_bytes()),
            0x1_0000..=0xFFFF_FFFF => self.prefixed(major | 26, (n as u32).to_be_bytes()),
            _ => self.prefixed(major | 27, n.to_be_bytes()),
        }
    }
}

impl<W: io::Write> Sink for Output<W> {
    // Inlining removes the `match`. Without optimisation it would only enlarge the stack frames.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn item(&mut self, head: Head, content: &[u8]) -> Result {
        match head {
            Head::Unsigned(n) => self.argument(wire::UNSIGNED, n),
            Head::Negative(n) => self.argument(wire::NEGATIVE, n),
            Head::BigUnsigned(n) => self
                .write(&[wire::BIG_UNSIGNED])
                .and_then(|()| self.prefixed(wire::SIXTEEN_BYTES, n)),
            Head::BigNegative(n) => self
                .write(&[wire::BIG_NEGATIVE])
                .and_then(|()| self.prefixed(wire::SIXTEEN_BYTES, n)),
            Head::F32(number) => self.prefixed(wire::F32, number.to_be_bytes()),
            Head::F64(number) => self.prefixed(wire::F64, number.to_be_bytes()),
            Head::Bool(value) => self.write(&[if value { wire::TRUE } else { wire::FALSE }]),
            Head::None => self.write(&[wire::NONE]),
            Head::Unit => self.write(&[wire::UNIT]),
            Head::Some => self.write(&[wire::SOME]),
            Head::Text(length) => {
                self.argument(wire::TEXT, length).and_then(|()| self.write(content))
            }
            Head::Bytes(length) => {
                self.argument(wire::BYTES, length).and_then(|()| self.write(content))
            }
            Head::Array(Length::Known(length)) => self.argument(wire::ARRAY, length),
            Head::Array(Length::Record) => self.write(&[wire::INDEFINITE_ARRAY]),
            Head::Array(Length::Unknown) => {
                self.write(&[wire::UNKNOWN_LENGTH, wire::INDEFINITE_ARRAY])
            }
            Head::Map(Length::Known(length)) => self.argument(wire::MAP, length),
            Head::Map(Length::Record) => self.write(&[wire::INDEFINITE_MAP]),
            Head::Map(Length::Unknown) => self.write(&[wire::UNKNOWN_LENGTH, wire::INDEFINITE_MAP]),
        }
    }

    #[inline]
    fn end(&mut self, length: Length) -> Result {
        if matches!(length, Length::Known(_)) { Ok(()) } else { self.write(&[wire::BREAK]) }
    }
}

/// The depth one level below `depth`.
#[inline]
pub(super) fn deeper(depth: usize) -> Result<usize> {
    if depth < MAX_DEPTH { Ok(depth + 1) } else { fail(EncodeError::TooDeep) }
}

pub(crate) struct Encoder<'a, S: ?Sized> {
    sink: &'a mut S,
    depth: usize,
}

impl<'a, S: Sink + ?Sized> Encoder<'a, S> {
    pub(super) fn new(sink: &'a mut S) -> Self {
        Encoder { sink, depth: 0 }
    }

    /// Writes a struct with these fields. `value` gets the index of each.
    pub(super) fn record(
        self,
        names: &[&str],
        value: impl Fn(usize, Encoder<'_, S>) -> Result,
    ) -> Result {
        let mut record = self.begin(Head::Map, Length::Record)?;
        for (index, name) in names.iter().enumerate() {
            record.encoder.text(name)?;
            value(index, record.encoder.reborrow())?;
        }
        record.finish(false)
    }

    #[inline]
    fn text(&mut self, text: &str) -> Result {
        self.sink.item(Head::Text(text.len() as u64), text.as_bytes())
    }

    #[inline]
    fn nested(self) -> Result<Self> {
        Ok(Encoder { sink: self.sink, depth: deeper(self.depth)? })
    }

    #[inline]
    fn reborrow(&mut self) -> Encoder<'_, S> {
        Encoder { sink: self.sink, depth: self.depth }
    }

    /// Begins the map around the content of a variant.
    #[inline]
    fn variant(mut self, name: &str) -> Result<Self> {
        self.sink.item(Head::Map(Length::Known(1)), &[])?;
        self.text(name)?;
        self.nested()
    }

    #[inline]
    fn begin(self, head: impl FnOnce(Length) -> Head, length: Length) -> Result<Compound<'a, S>> {
        self.sink.item(head(length), &[])?;
        Ok(Compound { encoder: self.nested()?, length, count: 0, awaits_value: false })
    }
}

fn collection_length(length: Option<usize>) -> Length {
    length.map_or(Length::Unknown, |length| Length::Known(length as u64))
}

macro_rules! scalars {
    ($($method:ident($($value:tt: $type:ty)?) => $head:expr;)*) => { $(
        #[inline]
        fn $method(self $(, $value: $type)?) -> Result {
            self.sink.item($head, &[])
        }
    )* };
}

#[inline]
fn signed(n: i64) -> Head {
    if n < 0 { Head::Negative(!n as u64) } else { Head::Unsigned(n as u64) }
}

fn unsigned_128(n: u128) -> Head {
    u64::try_from(n).map_or(Head::BigUnsigned(n.to_be_bytes()), Head::Unsigned)
}

fn signed_128(n: i128) -> Head {
    if n < 0 {
        u64::try_from(!n).map_or(Head::BigNegative((!n).to_be_bytes()), Head::Negative)
    } else {
        unsigned_128(n as u128)
    }
}

impl<'a, S: Sink + ?Sized> ser::Serializer for Encoder<'a, S> {
    type Ok = ();
    type Error = Box<EncodeError>;
    type SerializeSeq = Compound<'a, S>;
    type SerializeTuple = Compound<'a, S>;
    type SerializeTupleStruct = Compound<'a, S>;
    type SerializeTupleVariant = Compound<'a, S>;
    type SerializeMap = Compound<'a, S>;
    type SerializeStruct = Compound<'a, S>;
    type SerializeStructVariant = Compound<'a, S>;

    scalars! {
        serialize_bool(value: bool) => Head::Bool(value);
        serialize_u8(n: u8) => Head::Unsigned(n.into());
        serialize_u16(n: u16) => Head::Unsigned(n.into());
        serialize_u32(n: u32) => Head::Unsigned(n.into());
        serialize_u64(n: u64) => Head::Unsigned(n);
        serialize_u128(n: u128) => unsigned_128(n);
        serialize_i8(n: i8) => signed(n.into());
        serialize_i16(n: i16) => signed(n.into());
        serialize_i32(n: i32) => signed(n.into());
        serialize_i64(n: i64) => signed(n);
        serialize_i128(n: i128) => signed_128(n);
        serialize_f32(number: f32) => Head::F32(number);
        serialize_f64(number: f64) => Head::F64(number);
        serialize_none() => Head::None;
        serialize_unit() => Head::Unit;
        serialize_unit_struct(_: &'static str) => Head::Unit;
    }

    fn serialize_char(mut self, value: char) -> Result {
        self.text(value.encode_utf8(&mut [0; 4]))
    }

    fn serialize_str(mut self, text: &str) -> Result {
        self.text(text)
    }

    fn serialize_bytes(self, bytes: &[u8]) -> Result {
        self.sink.item(Head::Bytes(bytes.len() as u64), bytes)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result {
        self.sink.item(Head::Some, &[])?;
        value.serialize(self.nested()?)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &'static str, value: &T) -> Result {
        value.serialize(self.nested()?)
    }

    fn serialize_unit_variant(mut self, _: &'static str, _: u32, variant: &'static str) -> Result {
        self.text(variant)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        mut self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        value: &T,
    ) -> Result {
        value.serialize(self.reborrow().variant(variant)?)?;
        self.sink.end(Length::Known(1))
    }

    #[inline]
    fn serialize_seq(self, length: Option<usize>) -> Result<Compound<'a, S>> {
        self.begin(Head::Array, collection_length(length))
    }

    #[inline]
    fn serialize_tuple(self, _: usize) -> Result<Compound<'a, S>> {
        self.begin(Head::Array, Length::Record)
    }

    #[inline]
    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Result<Compound<'a, S>> {
        self.begin(Head::Array, Length::Record)
    }

    #[inline]
    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Compound<'a, S>> {
        self.variant(variant)?.begin(Head::Array, Length::Record)
    }

    #[inline]
    fn serialize_map(self, length: Option<usize>) -> Result<Compound<'a, S>> {
        self.begin(Head::Map, collection_length(length))
    }

    #[inline]
    fn serialize_struct(self, _: &'static str, _: usize) -> Result<Compound<'a, S>> {
        self.begin(Head::Map, Length::Record)
    }

    #[inline]
    fn serialize_struct_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Compound<'a, S>> {
        self.variant(variant)?.begin(Head::Map, Length::Record)
    }

    /// Serde's buffers for tagged, untagged and flattened types always report `true`, so the format
    /// must do the same.
    fn is_human_readable(&self) -> bool {
        true
    }
}

/// An array or map that is being written.
pub(crate) struct Compound<'a, S: ?Sized> {
    encoder: Encoder<'a, S>,
    length: Length,
    /// Elements or entries so far.
    count: u64,
    awaits_value: bool,
}

impl<S: Sink + ?Sized> Compound<'_, S> {
    #[inline]
    fn element<T: Serialize + ?Sized>(&mut self, value: &T) -> Result {
        self.count += 1;
        value.serialize(self.encoder.reborrow())
    }

    #[inline]
    fn finish(self, is_variant: bool) -> Result {
        if self.awaits_value || matches!(self.length, Length::Known(length) if length != self.count)
        {
            return fail(EncodeError::WrongLength);
        }
        self.encoder.sink.end(self.length)?;
        if is_variant { self.encoder.sink.end(Length::Known(1)) } else { Ok(()) }
    }
}

macro_rules! compounds {
    ($($trait:ident, is_variant: $is_variant:literal, $methods:tt;)*) => { $(compounds!(@one $trait, $is_variant, $methods);)* };
    (@one $trait:ident, $is_variant:literal, fields) => {
        compounds!(@one $trait, $is_variant, {
            #[inline]
            fn serialize_field<T: Serialize + ?Sized>(&mut self, name: &'static str, value: &T) -> Result {
                self.encoder.text(name)?;
                self.element(value)
            }

            fn skip_field(&mut self, name: &'static str) -> Result {
                self.encoder.sink.skipped(name);
                Ok(())
            }
        });
    };
    (@one $trait:ident, $is_variant:literal, $method:ident) => {
        compounds!(@one $trait, $is_variant, {
            #[inline]
            fn $method<T: Serialize + ?Sized>(&mut self, value: &T) -> Result {
                self.element(value)
            }
        });
    };
    (@one $trait:ident, $is_variant:literal, { $($methods:tt)* }) => {
        impl<S: Sink + ?Sized> ser::$trait for Compound<'_, S> {
            type Ok = ();
            type Error = Box<EncodeError>;

            $($methods)*

            #[inline]
            fn end(self) -> Result {
                self.finish($is_variant)
            }
        }
    };
}

compounds! {
    SerializeSeq, is_variant: false, serialize_element;
    SerializeTuple, is_variant: false, serialize_element;
    SerializeTupleStruct, is_variant: false, serialize_field;
    SerializeTupleVariant, is_variant: true, serialize_field;
    SerializeStruct, is_variant: false, fields;
    SerializeStructVariant, is_variant: true, fields;
}

impl<S: Sink + ?Sized> ser::SerializeMap for Compound<'_, S> {
    type Ok = ();
    type Error = Box<EncodeError>;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result {
        if std::mem::replace(&mut self.awaits_value, true) {
            fail(EncodeError::WrongLength)
        } else {
            key.serialize(self.encoder.reborrow())
        }
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result {
        if std::mem::take(&mut self.awaits_value) {
            self.element(value)
        } else {
            fail(EncodeError::WrongLength)
        }
    }

    fn end(self) -> Result {
        self.finish(false)
    }
}
