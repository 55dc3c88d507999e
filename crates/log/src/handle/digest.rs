//! The digest of a state, which does not depend on the order of elements in sequences and maps.
//!
//! Equal hash maps and hash sets are written in different orders, and serde does not distinguish a
//! set from a list. A false alarm would end a replica, so states that differ only in an order count
//! as equal.

use heardof_core::value::digest_bytes;
use serde::ser::{self, Serialize, Serializer};
use std::fmt::Error;

/// 0 for a value that cannot be written.
pub(super) fn digest<T: Serialize + ?Sized>(value: &T) -> u64 {
    digest_with::<false>(value)
}

/// The same for a command with a request id. Here the order in a list counts: a command with
/// another one would silently not be executed.
pub(super) fn command_digest<T: Serialize>(command: &T) -> u64 {
    digest_with::<true>(command)
}

fn digest_with<const ORDERED: bool>(value: &(impl Serialize + ?Sized)) -> u64 {
    value.serialize(Digester::<ORDERED>).unwrap_or(0)
}

fn pair(first: u64, second: u64) -> u64 {
    digest_bytes([first, second].map(u64::to_le_bytes).as_flattened())
}

/// `ORDERED`: the order in the lists of the standard library counts.
struct Digester<const ORDERED: bool>;

/// The fields of a struct or a tuple so far.
struct Fields<const ORDERED: bool>(u64);

/// The elements of a collection so far, and the last key.
#[derive(Default)]
struct Elements<const ORDERED: bool> {
    sum: u64,
    key: u64,
}

/// Methods that cannot fail, as a table.
macro_rules! methods {
    ($($name:ident $(<$t:ident>)? ($($argument:tt: $of:ty),*) -> $result:ty = $body:expr;)*) => {
        $(fn $name $(<$t: Serialize + ?Sized>)? (self, $($argument: $of),*) -> Result<$result, Error> {
            Ok($body)
        })*
    };
}

impl<const ORDERED: bool> Serializer for Digester<ORDERED> {
    type Ok = u64;
    type Error = Error;
    type SerializeSeq = Elements<ORDERED>;
    type SerializeMap = Elements<ORDERED>;
    type SerializeTuple = Fields<ORDERED>;
    type SerializeTupleStruct = Fields<ORDERED>;
    type SerializeTupleVariant = Fields<ORDERED>;
    type SerializeStruct = Fields<ORDERED>;
    type SerializeStructVariant = Fields<ORDERED>;

    methods! {
        serialize_bool(v: bool) -> u64 = v.into();
        serialize_char(v: char) -> u64 = v.into();
        serialize_u8(v: u8) -> u64 = v.into();
        serialize_u16(v: u16) -> u64 = v.into();
        serialize_u32(v: u32) -> u64 = v.into();
        serialize_u64(v: u64) -> u64 = v;
        serialize_i8(v: i8) -> u64 = v as u64;
        serialize_i16(v: i16) -> u64 = v as u64;
        serialize_i32(v: i32) -> u64 = v as u64;
        serialize_i64(v: i64) -> u64 = v as u64;
        serialize_u128(v: u128) -> u64 = digest_bytes(&v.to_le_bytes());
        serialize_i128(v: i128) -> u64 = digest_bytes(&v.to_le_bytes());
        serialize_f32(v: f32) -> u64 = digest_with::<ORDERED>(&f64::from(v));
        // Processors differ in the bits of a NaN.
        serialize_f64(v: f64) -> u64 = if v.is_nan() { u64::MAX } else { v.to_bits() };
        serialize_str(v: &str) -> u64 = digest_bytes(v.as_bytes());
        serialize_bytes(v: &[u8]) -> u64 = digest_bytes(v);
        serialize_none() -> u64 = 0;
        serialize_some<T>(v: &T) -> u64 = pair(1, digest_with::<ORDERED>(v));
        serialize_unit() -> u64 = 0;
        serialize_unit_struct(_: &str) -> u64 = 0;
        serialize_unit_variant(_: &str, variant: u32, _: &str) -> u64 = variant.into();
        serialize_newtype_struct<T>(_: &str, v: &T) -> u64 = digest_with::<ORDERED>(v);
        serialize_newtype_variant<T>(_: &str, variant: u32, _: &str, v: &T) -> u64 = pair(variant.into(), digest_with::<ORDERED>(v));
        serialize_seq(_: Option<usize>) -> Elements<ORDERED> = Elements::default();
        serialize_map(_: Option<usize>) -> Elements<ORDERED> = Elements::default();
        serialize_tuple(_: usize) -> Fields<ORDERED> = Fields(0);
        serialize_tuple_struct(_: &str, _: usize) -> Fields<ORDERED> = Fields(0);
        serialize_tuple_variant(_: &str, variant: u32, _: &str, _: usize) -> Fields<ORDERED> = Fields(variant.into());
        serialize_struct(_: &str, _: usize) -> Fields<ORDERED> = Fields(0);
        serialize_struct_variant(_: &str, variant: u32, _: &str, _: usize) -> Fields<ORDERED> = Fields(variant.into());
    }

    /// The collections of the standard library call this, and only their type tells a list from a
    /// set.
    fn collect_seq<I: IntoIterator<Item: Serialize>>(self, elements: I) -> Result<u64, Error> {
        let name = std::any::type_name::<I>()
            .trim_start_matches('&')
            .split('<')
            .next()
            .unwrap_or_default();
        if ORDERED
            && (name.starts_with('[')
                || ["::Vec", "::VecDeque", "::LinkedList"].iter().any(|list| name.ends_with(list)))
        {
            return Ok(elements
                .into_iter()
                .fold(0, |before, element| pair(before, digest_with::<ORDERED>(&element))));
        }
        let mut sum = Elements::<ORDERED>::default();
        elements
            .into_iter()
            .try_for_each(|element| ser::SerializeSeq::serialize_element(&mut sum, &element))?;
        Ok(sum.sum)
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

macro_rules! fields {
    ($($kind:ident $method:ident($($name:ty)?);)*) => {
        $(impl<const ORDERED: bool> ser::$kind for Fields<ORDERED> {
            type Ok = u64;
            type Error = Error;
            fn $method<T: Serialize + ?Sized>(&mut self, $(_: $name,)? value: &T) -> Result<(), Error> {
                self.0 = pair(self.0, digest_with::<ORDERED>(value));
                Ok(())
            }
            fn end(self) -> Result<u64, Error> {
                Ok(self.0)
            }
        })*
    };
}

fields! {
    SerializeTuple serialize_element();
    SerializeTupleStruct serialize_field();
    SerializeTupleVariant serialize_field();
    SerializeStruct serialize_field(&str);
    SerializeStructVariant serialize_field(&str);
}

impl<const ORDERED: bool> ser::SerializeSeq for Elements<ORDERED> {
    type Ok = u64;
    type Error = Error;
    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        ser::SerializeMap::serialize_value(self, value)
    }
    fn end(self) -> Result<u64, Error> {
        Ok(self.sum)
    }
}

impl<const ORDERED: bool> ser::SerializeMap for Elements<ORDERED> {
    type Ok = u64;
    type Error = Error;
    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Error> {
        self.key = digest_with::<ORDERED>(key);
        Ok(())
    }
    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        self.sum = self.sum.wrapping_add(pair(self.key, digest_with::<ORDERED>(value)));
        Ok(())
    }
    fn end(self) -> Result<u64, Error> {
        Ok(self.sum)
    }
}

#[cfg(test)]
mod tests {
    use super::{command_digest, digest};
    use std::collections::{BTreeMap, BinaryHeap, LinkedList, VecDeque};

    #[test]
    fn the_order_in_the_lists_of_a_command_counts() {
        fn differs<C: FromIterator<u8> + serde::Serialize>() -> bool {
            let [one, other] =
                [[3, 1, 2], [3, 2, 1]].map(|bytes| command_digest(&Some((0, C::from_iter(bytes)))));
            one != other
        }
        assert!(
            differs::<Vec<u8>>()
                && differs::<Box<[u8]>>()
                && differs::<VecDeque<u8>>()
                && differs::<LinkedList<u8>>()
        );
        assert!(!differs::<BinaryHeap<u8>>());
    }

    #[test]
    fn everything_counts_but_the_order_of_elements() {
        assert_eq!(digest(&vec!["a", "b"]), digest(&vec!["b", "a"]));
        let different = [
            (digest(&(1, 2)), digest(&(2, 1))),
            (digest(&vec![1, 4]), digest(&vec![2, 3])),
            (digest(&vec![0]), digest(&vec![0, 0])),
            (digest(&Some(0)), digest(&None::<u8>)),
            (digest(&Ok::<u8, u8>(1)), digest(&Err::<u8, u8>(1))),
            (digest(&BTreeMap::from([(1, 2), (3, 4)])), digest(&BTreeMap::from([(1, 4), (3, 2)]))),
            (digest(&vec![vec![1], vec![2, 3]]), digest(&vec![vec![1, 2], vec![3]])),
        ];
        assert_eq!(different.iter().position(|(one, other)| one == other), None);
    }
}
