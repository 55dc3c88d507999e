//! A digest of everything that a serde `Serializer` sees of a value, except for the order within
//! sequences and maps.
//!
//! For example, `1u8` and `1u16` have different fingerprints, and two hash sets with the same
//! elements have the same one. The digest is not cryptographic and may change between versions, so
//! it is never stored.

use super::encoder::{Result, deeper};
use super::error::EncodeError;
use serde::ser::{self, Serialize};

/// The digest of `value`. It depends on the names of types, fields and variants, and on the widths
/// of numbers.
pub(crate) fn fingerprint<T: Serialize>(value: &T) -> std::result::Result<u64, EncodeError> {
    value.serialize(Digest { state: PI[0], depth: 0 }).map_err(|error| *error)
}

/// Hexadecimal digits of pi.
const PI: [u64; 3] = [0x243F_6A88_85A3_08D3, 0x1319_8A2E_0370_7345, 0xA409_3822_299F_31D1];

/// The kinds of values in the serde data model.
#[derive(Clone, Copy)]
enum Kind {
    Bool,
    Unsigned,
    Signed,
    Float,
    Char,
    Text,
    Bytes,
    None,
    Some,
    Unit,
    Newtype,
    Sequence,
    Tuple,
    Map,
    Struct,
    Variant,
    Name,
}

/// The folded multiplication of wyhash.
#[inline]
fn fold(a: u64, b: u64) -> u64 {
    let product = u128::from(a ^ PI[1]) * u128::from(b ^ PI[2]);
    product as u64 ^ (product >> 64) as u64
}

/// Continues the digest `state` with one value.
#[derive(Clone, Copy)]
struct Digest {
    state: u64,
    depth: usize,
}

impl Digest {
    #[inline]
    fn mix(self, a: u64, b: u64) -> Digest {
        // The addition preserves the state if `b` makes the product zero.
        let state = self.state ^ a;
        Digest { state: fold(state, b).wrapping_add(state), ..self }
    }

    #[inline]
    fn wide(self, chunk: &[u8; 16]) -> Digest {
        let words = u128::from_le_bytes(*chunk);
        self.mix(words as u64, (words >> 64) as u64)
    }

    /// Hashes four lanes, whose multiplications do not wait for each other.
    fn blocks(self, blocks: &[[u8; 64]], last: &[u8; 64]) -> Digest {
        let step = |lanes: [Digest; 4], block: &[u8; 64]| {
            std::array::from_fn(|k| lanes[k].wide(&block.as_chunks().0[k]))
        };
        let [a, b, c, d] = step(blocks.iter().fold([self; 4], step), last);
        a.mix(0, b.state).mix(c.state, d.state)
    }

    /// Adds a well-mixed word without a multiplication. Every value ends with a [`mix`](Digest::mix),
    /// so only a few of these follow each other.
    #[inline]
    fn label(self, word: u64) -> Digest {
        Digest { state: self.state.rotate_left(23).wrapping_add(word), ..self }
    }

    #[inline]
    fn kind(self, kind: Kind, size: usize) -> Digest {
        self.label(fold(size as u64, kind as u64))
    }

    /// The digest after a value without content, or after the last part of a value.
    #[inline]
    fn close(self) -> Result<u64> {
        Ok(self.mix(0, u64::MAX).state)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn bytes(self, kind: Kind, bytes: &[u8]) -> Digest {
        let digest = self.kind(kind, bytes.len());
        // The first and the last part of the bytes may overlap, which is unambiguous because the
        // digest includes the length.
        if let Some(last) = bytes.last_chunk() {
            digest.blocks(bytes[..bytes.len() - 1].as_chunks().0, last)
        } else if let Some(last) = bytes.last_chunk() {
            bytes[..bytes.len() - 1].as_chunks().0.iter().fold(digest, Digest::wide).wide(last)
        } else if let (Some(first), Some(last)) = (bytes.first_chunk(), bytes.last_chunk()) {
            digest.mix(u64::from_le_bytes(*first), u64::from_le_bytes(*last))
        } else if let (Some(first), Some(last)) = (bytes.first_chunk(), bytes.last_chunk()) {
            digest.mix(u32::from_le_bytes(*first).into(), u32::from_le_bytes(*last).into())
        } else {
            digest.mix(0, bytes.iter().fold(0, |word, &byte| word << 8 | u64::from(byte)))
        }
    }

    /// Hashes the name separately, so that the compiler can do it at compile time.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn named(self, kind: Kind, name: &str) -> Digest {
        self.label(Digest { state: PI[0], depth: 0 }.bytes(kind, name.as_bytes()).state)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn variant(self, name: &str, variant: &str) -> Digest {
        self.named(Kind::Variant, name).named(Kind::Name, variant)
    }

    #[inline]
    fn nested(self) -> Result<Digest> {
        Ok(Digest { depth: deeper(self.depth)?, ..self })
    }

    #[inline]
    fn unordered(self, kind: Kind) -> Result<Unordered> {
        Ok(Unordered { start: self.kind(kind, 0).nested()?, key: 0, sum: 0 })
    }
}

macro_rules! numbers {
    ($($method:ident($value:ident: $type:ty) => $kind:ident, $bits:expr;)*) => { $(
        #[inline]
        fn $method(self, $value: $type) -> Result<u64> {
            let bits = $bits as u128;
            Ok(self.kind(Kind::$kind, size_of::<$type>()).mix((bits >> 64) as u64, bits as u64).state)
        }
    )* };
}

impl ser::Serializer for Digest {
    type Ok = u64;
    type Error = Box<EncodeError>;
    type SerializeSeq = Unordered;
    type SerializeTuple = Digest;
    type SerializeTupleStruct = Digest;
    type SerializeTupleVariant = Digest;
    type SerializeMap = Unordered;
    type SerializeStruct = Digest;
    type SerializeStructVariant = Digest;

    numbers! {
        serialize_bool(value: bool) => Bool, value;
        serialize_char(value: char) => Char, value;
        serialize_u8(n: u8) => Unsigned, n;
        serialize_u16(n: u16) => Unsigned, n;
        serialize_u32(n: u32) => Unsigned, n;
        serialize_u64(n: u64) => Unsigned, n;
        serialize_u128(n: u128) => Unsigned, n;
        serialize_i8(n: i8) => Signed, n;
        serialize_i16(n: i16) => Signed, n;
        serialize_i32(n: i32) => Signed, n;
        serialize_i64(n: i64) => Signed, n;
        serialize_i128(n: i128) => Signed, n;
        serialize_f32(number: f32) => Float, number.to_bits();
        serialize_f64(number: f64) => Float, number.to_bits();
    }

    #[inline]
    fn serialize_str(self, text: &str) -> Result<u64> {
        Ok(self.bytes(Kind::Text, text.as_bytes()).state)
    }

    #[inline]
    fn serialize_bytes(self, bytes: &[u8]) -> Result<u64> {
        Ok(self.bytes(Kind::Bytes, bytes).state)
    }

    #[inline]
    fn serialize_none(self) -> Result<u64> {
        self.kind(Kind::None, 0).close()
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<u64> {
        value.serialize(self.kind(Kind::Some, 0).nested()?)
    }

    #[inline]
    fn serialize_unit(self) -> Result<u64> {
        self.kind(Kind::Unit, 0).close()
    }

    #[inline]
    fn serialize_unit_struct(self, name: &'static str) -> Result<u64> {
        self.named(Kind::Unit, name).close()
    }

    #[inline]
    fn serialize_unit_variant(
        self,
        name: &'static str,
        _: u32,
        variant: &'static str,
    ) -> Result<u64> {
        self.variant(name, variant).close()
    }

    #[inline]
    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        name: &'static str,
        value: &T,
    ) -> Result<u64> {
        value.serialize(self.named(Kind::Newtype, name).nested()?)
    }

    #[inline]
    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        name: &'static str,
        _: u32,
        variant: &'static str,
        value: &T,
    ) -> Result<u64> {
        value.serialize(self.variant(name, variant).nested()?)
    }

    #[inline]
    fn serialize_seq(self, _: Option<usize>) -> Result<Unordered> {
        self.unordered(Kind::Sequence)
    }

    #[inline]
    fn serialize_tuple(self, length: usize) -> Result<Digest> {
        self.kind(Kind::Tuple, length).nested()
    }

    #[inline]
    fn serialize_tuple_struct(self, name: &'static str, _: usize) -> Result<Digest> {
        self.named(Kind::Tuple, name).nested()
    }

    #[inline]
    fn serialize_tuple_variant(
        self,
        name: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Digest> {
        self.variant(name, variant).nested()?.nested()
    }

    #[inline]
    fn serialize_map(self, _: Option<usize>) -> Result<Unordered> {
        self.unordered(Kind::Map)
    }

    #[inline]
    fn serialize_struct(self, name: &'static str, _: usize) -> Result<Digest> {
        self.named(Kind::Struct, name).nested()
    }

    #[inline]
    fn serialize_struct_variant(
        self,
        name: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Digest> {
        self.variant(name, variant).nested()?.nested()
    }
}

macro_rules! ordered {
    ($($trait:ident::$method:ident($($name:ident)?);)*) => { $(
        impl ser::$trait for Digest {
            type Ok = u64;
            type Error = Box<EncodeError>;

            #[inline]
            fn $method<T: Serialize + ?Sized>(&mut self, $($name: &'static str,)? value: &T) -> Result {
                $(*self = self.named(Kind::Name, $name);)?
                self.state = value.serialize(*self)?;
                Ok(())
            }

            #[inline]
            fn end(self) -> Result<u64> {
                self.close()
            }
        }
    )* };
}

ordered! {
    SerializeTuple::serialize_element();
    SerializeTupleStruct::serialize_field();
    SerializeTupleVariant::serialize_field();
    SerializeStruct::serialize_field(name);
    SerializeStructVariant::serialize_field(name);
}

/// Adds up the digests of the elements or entries. Serde presents a hash set as a sequence, so
/// sequences are unordered too.
struct Unordered {
    start: Digest,
    key: u64,
    sum: u64,
}

impl Unordered {
    #[inline]
    fn add<T: Serialize + ?Sized>(&mut self, value: &T) -> Result {
        // The last multiplication is almost linear in a small number. Without another one, `[1, 4]`
        // could collide with `[2, 3]`.
        let digest = value.serialize(self.start)?;
        self.sum = self.sum.wrapping_add(fold(digest, digest.rotate_left(32) ^ self.key));
        Ok(())
    }
}

impl ser::SerializeSeq for Unordered {
    type Ok = u64;
    type Error = Box<EncodeError>;

    #[inline]
    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Result {
        self.add(value)
    }

    #[inline]
    fn end(self) -> Result<u64> {
        Ok(self.start.mix(0, self.sum).state)
    }
}

impl ser::SerializeMap for Unordered {
    type Ok = u64;
    type Error = Box<EncodeError>;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result {
        let digest = key.serialize(self.start)?;
        self.key = fold(digest, digest);
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result {
        self.add(value)
    }

    #[inline]
    fn end(self) -> Result<u64> {
        Ok(self.start.mix(0, self.sum).state)
    }
}
