//! Computes all hashes of a value in one pass: `Walk::default().run(&value).values`.

use super::origin::{Frame, Origin};
use crate::encoding::Layout;
use heardof_core::value::digest_bytes;
use serde::ser::{self, Serialize, Serializer};
use std::any::type_name;
use std::fmt::Error;

/// The layout has the fields down to this depth. A recursive type has ever more paths.
const MAX_LAYOUT_DEPTH: u32 = 10;

/// The settings of a pass, and what it collects.
#[derive(Default)]
pub(super) struct Walk<'a> {
    /// The order in the lists of the standard library counts.
    pub(super) is_ordered: bool,
    /// With a frame, it counts in those of them that are [stored](Origin).
    pub(super) frame: Option<Frame>,
    pub(super) layout: Option<&'a mut Layout>,
    /// Fields that this layout lacks count as empty.
    pub(super) known: Option<&'a Layout>,
    /// Collects the empty fields at the ends of structs, the last ones first.
    pub(super) empty_ends: Option<Vec<u64>>,
    /// Those of them that the positional hash leaves out.
    pub(super) omitted: Vec<u64>,
}

/// All are 0 for a value that cannot be written.
#[derive(Clone, Copy, Default)]
pub(super) struct Hashes {
    /// By the positions of fields and variants.
    pub(super) positional: u64,
    /// By their names.
    pub(super) exact: u64,
    /// The same without the empty fields.
    pub(super) values: u64,
    /// Of the names of the fields, also the skipped ones, but not of those inside an empty field.
    pub(super) declared: u64,
    /// It is `None`, unit, `false`, zero, without elements, or a struct or tuple of such values.
    is_empty: bool,
    is_option: bool,
}

/// Keeps values of different kinds apart. The numbers are part of stored digests.
#[derive(Clone, Copy)]
enum Kind {
    Bool = 1,
    Unsigned,
    Negative,
    Float,
    Text,
    Bytes,
    None,
    Some,
    Unit,
    Sequence,
    Map,
    Tuple,
}

pub(crate) fn pair(first: u64, second: u64) -> u64 {
    digest_bytes([first, second].map(u64::to_le_bytes).as_flattened())
}

fn text(text: &str) -> u64 {
    digest_bytes(text.as_bytes())
}

impl Walk<'_> {
    pub(super) fn run<T: Serialize + ?Sized>(&mut self, value: &T) -> Hashes {
        let origin = if self.frame.is_some() { Origin::Stored("") } else { Origin::Temporary };
        Place { walk: self, path: 0, depth: 0, origin }.hash(value)
    }
}

impl Hashes {
    fn scalar(kind: Kind, bits: u64, is_empty: bool) -> Hashes {
        let named = pair(kind as u64, bits);
        Hashes { positional: bits, exact: named, values: named, is_empty, ..Hashes::default() }
    }

    /// The width of a number does not count by name.
    fn unsigned(number: u128) -> Hashes {
        let bits = u64::try_from(number).unwrap_or_else(|_| digest_bytes(&number.to_le_bytes()));
        Hashes::scalar(Kind::Unsigned, bits, number == 0)
    }

    fn signed(number: i128) -> Hashes {
        let negative =
            |_| Hashes::scalar(Kind::Negative, digest_bytes(&number.to_le_bytes()), false);
        number.try_into().map_or_else(negative, Hashes::unsigned).by_position(number as u64)
    }

    /// Processors differ in the bits of a NaN.
    fn float(number: f64) -> Hashes {
        let bits = if number.is_nan() { u64::MAX } else { number.to_bits() };
        Hashes::scalar(Kind::Float, bits, bits == 0)
    }

    fn text(value: &str) -> Hashes {
        Hashes::scalar(Kind::Text, text(value), value.is_empty())
    }

    fn by_position(self, positional: u64) -> Hashes {
        Hashes { positional, ..self }
    }

    fn labelled(self, label: u64) -> Hashes {
        let exact = pair(label, self.exact);
        let values = pair(label, self.values);
        Hashes { exact, values, is_empty: false, is_option: false, ..self }
    }

    /// `Some(x)` is `x` by name, because a later program may turn `T` into `Option<T>`.
    fn some(self) -> Hashes {
        let named = if self.is_option { self.labelled(Kind::Some as u64) } else { self };
        Hashes { positional: pair(1, self.positional), is_empty: false, is_option: true, ..named }
    }

    fn combine(self, other: Hashes, combine: fn(u64, u64) -> u64) -> Hashes {
        Hashes {
            positional: combine(self.positional, other.positional),
            exact: combine(self.exact, other.exact),
            values: combine(self.values, other.values),
            declared: self.declared.wrapping_add(other.declared),
            is_empty: false,
            is_option: false,
        }
    }
}

/// A place in the value. Its path has the names that lead there, and no index or key.
struct Place<'w, 'a> {
    walk: &'w mut Walk<'a>,
    path: u64,
    depth: u32,
    origin: Origin,
}

impl<'w, 'a> Place<'w, 'a> {
    fn hash<T: Serialize + ?Sized>(mut self, value: &T) -> Hashes {
        if let Some(frame) = self.walk.frame {
            self.origin = self.origin.of(value, frame);
        }
        value.serialize(self).unwrap_or_default()
    }

    fn child(&mut self, step: u64) -> Place<'_, 'a> {
        Place {
            walk: self.walk,
            path: pair(self.path, step),
            depth: self.depth + 1,
            origin: self.origin,
        }
    }

    fn note(&mut self, name: u64, is_used: bool) {
        if self.depth <= MAX_LAYOUT_DEPTH
            && let Some(layout) = &mut self.walk.layout
        {
            layout.add(self.path, name, is_used);
        }
    }

    fn parts(self, kind: Kind) -> Parts<'w, 'a> {
        Parts {
            place: self,
            hashes: Hashes::scalar(kind, 0, true),
            variant: None,
            key: Hashes::default(),
            count: 0,
            kept_positional: None,
            empty_end: vec![],
        }
    }

    fn variant(mut self, kind: Kind, index: u32, name: &str) -> Parts<'w, 'a> {
        let name = text(name);
        // Another name at this index shows that a variant was renamed.
        self.child(!u64::from(index)).note(name, true);
        self.path = pair(self.path, name);

        let parts = self.parts(kind);
        Parts { hashes: parts.hashes.by_position(index.into()), variant: Some(name), ..parts }
    }
}

/// The fields or elements of a value so far.
struct Parts<'w, 'a> {
    place: Place<'w, 'a>,
    hashes: Hashes,
    variant: Option<u64>,
    /// The last key of a map.
    key: Hashes,
    count: u64,
    /// The positional hash before the omitted fields at the end.
    kept_positional: Option<u64>,
    empty_end: Vec<u64>,
}

impl Parts<'_, '_> {
    fn element<T: Serialize + ?Sized>(&mut self, value: &T) {
        let value = self.place.child(0).hash(value);
        self.add_unordered(value);
    }

    fn add_unordered(&mut self, value: Hashes) {
        self.hashes = self.hashes.combine(self.key.combine(value, pair), u64::wrapping_add);
    }

    fn tuple_field<T: Serialize + ?Sized>(&mut self, value: &T) {
        let value = self.place.child(self.count).hash(value);
        self.add_tuple_field(value);
    }

    fn add_tuple_field(&mut self, value: Hashes) {
        self.place.note(self.count, true);
        self.count += 1;

        let is_empty = self.hashes.is_empty && value.is_empty;
        self.hashes = Hashes { is_empty, ..self.hashes.combine(value, pair) };
    }

    fn field<T: Serialize + ?Sized>(&mut self, name: &str, value: &T) {
        let name = text(name);
        let value = self.place.child(name).hash(value);
        self.add_position(name, value);
        self.add_named(name, value, type_name::<T>());
    }

    fn add_position(&mut self, name: u64, value: Hashes) {
        let id = self.place.path ^ name;
        let before = self.hashes.positional;
        let is_omitted = value.is_empty && self.place.walk.omitted.contains(&id);
        self.kept_positional = is_omitted.then(|| self.kept_positional.unwrap_or(before));
        self.hashes.positional = pair(before, value.positional);

        if !value.is_empty {
            self.empty_end.clear();
        } else if self.place.walk.empty_ends.is_some() {
            self.empty_end.push(id);
        }
    }

    fn add_named(&mut self, name: u64, value: Hashes, type_name: &str) {
        let key = name ^ u64::from(value.is_option);
        let is_added = self.place.walk.known.is_some_and(|known| known.lacks(self.place.path, key));
        let value = Hashes { is_empty: value.is_empty || is_added, ..value };
        self.place.note(key, !value.is_empty);
        // Only the tag of an enum has this type. The following fields depend on it.
        if type_name == "str" {
            self.place.path = pair(self.place.path, value.exact);
        }

        let hashes = &mut self.hashes;
        hashes.exact = hashes.exact.wrapping_add(pair(name, value.exact));
        hashes.declared = hashes.declared.wrapping_add(name);
        if !value.is_empty {
            hashes.values = hashes.values.wrapping_add(pair(name, value.values));
            hashes.declared = hashes.declared.wrapping_add(value.declared);
            hashes.is_empty = false;
        }
    }

    fn skip(&mut self, name: &str) {
        let name = text(name);
        // It may be an option or not.
        self.place.note(name, false);
        self.place.note(name ^ 1, false);
        self.hashes.declared = self.hashes.declared.wrapping_add(name);
    }

    fn finish(self) -> Hashes {
        if let Some(all) = &mut self.place.walk.empty_ends {
            for id in self.empty_end.into_iter().rev() {
                if all.len() < usize::BITS as usize && !all.contains(&id) {
                    all.push(id);
                }
            }
        }

        let hashes =
            self.hashes.by_position(self.kept_positional.unwrap_or(self.hashes.positional));
        self.variant.map_or(hashes, |name| hashes.labelled(name))
    }
}

/// The collections of the standard library call `collect_seq`, and only their type tells a list
/// from a set.
fn is_list(type_name: &str) -> bool {
    let name = type_name.trim_start_matches('&').split('<').next().unwrap_or_default();
    name.starts_with('[')
        || ["::Vec", "::VecDeque", "::LinkedList"].iter().any(|list| name.ends_with(list))
}

/// Methods that cannot fail, as a table.
macro_rules! methods {
    ($self:ident -> $result:ty:
        $($name:ident $(<$t:ident>)? ($($argument:tt: $of:ty),*) = $body:expr;)*
    ) => {
        $(fn $name $(<$t: Serialize + ?Sized>)? ($self, $($argument: $of),*)
            -> Result<$result, Error>
        {
            Ok($body)
        })*
    };
}

impl<'w, 'a> Serializer for Place<'w, 'a> {
    type Ok = Hashes;
    type Error = Error;
    type SerializeSeq = Parts<'w, 'a>;
    type SerializeMap = Parts<'w, 'a>;
    type SerializeTuple = Parts<'w, 'a>;
    type SerializeTupleStruct = Parts<'w, 'a>;
    type SerializeTupleVariant = Parts<'w, 'a>;
    type SerializeStruct = Parts<'w, 'a>;
    type SerializeStructVariant = Parts<'w, 'a>;

    methods! { self -> Hashes:
        serialize_bool(v: bool) = Hashes::scalar(Kind::Bool, v.into(), !v);
        serialize_char(v: char) = Hashes::text(v.encode_utf8(&mut [0; 4])).by_position(v.into());
        serialize_u8(v: u8) = Hashes::unsigned(v.into());
        serialize_u16(v: u16) = Hashes::unsigned(v.into());
        serialize_u32(v: u32) = Hashes::unsigned(v.into());
        serialize_u64(v: u64) = Hashes::unsigned(v.into());
        serialize_i8(v: i8) = Hashes::signed(v.into());
        serialize_i16(v: i16) = Hashes::signed(v.into());
        serialize_i32(v: i32) = Hashes::signed(v.into());
        serialize_i64(v: i64) = Hashes::signed(v.into());
        serialize_u128(v: u128) = Hashes::unsigned(v).by_position(digest_bytes(&v.to_le_bytes()));
        serialize_i128(v: i128) = Hashes::signed(v).by_position(digest_bytes(&v.to_le_bytes()));
        serialize_f32(v: f32) = Hashes::float(v.into());
        serialize_f64(v: f64) = Hashes::float(v);
        serialize_str(v: &str) = Hashes::text(v);
        serialize_bytes(v: &[u8]) = Hashes::scalar(Kind::Bytes, digest_bytes(v), v.is_empty());
        serialize_none() = Hashes { is_option: true, ..Hashes::scalar(Kind::None, 0, true) };
        serialize_some<T>(v: &T) = self.hash(v).some();
        serialize_unit() = Hashes::scalar(Kind::Unit, 0, true);
        serialize_unit_struct(_: &str) = Hashes::scalar(Kind::Unit, 0, true);
        serialize_unit_variant(_: &str, index: u32, name: &str) =
            self.variant(Kind::Unit, index, name).finish();
        serialize_newtype_struct<T>(_: &str, v: &T) = self.hash(v);
        serialize_newtype_variant<T>(_: &str, index: u32, name: &str, v: &T) = {
            let content = self.variant(Kind::Unit, index, name).place.hash(v);
            content.labelled(text(name)).by_position(pair(index.into(), content.positional))
        };
    }

    methods! { self -> Parts<'w, 'a>:
        serialize_seq(_: Option<usize>) =
            Place { origin: Origin::Temporary, ..self }.parts(Kind::Sequence);
        serialize_map(_: Option<usize>) =
            Place { origin: Origin::Temporary, ..self }.parts(Kind::Map);
        serialize_tuple(_: usize) = self.parts(Kind::Tuple);
        serialize_tuple_struct(_: &str, _: usize) = self.parts(Kind::Tuple);
        serialize_tuple_variant(_: &str, index: u32, name: &str, _: usize) =
            self.variant(Kind::Tuple, index, name);
        serialize_struct(name: &str, _: usize) =
            Place { origin: self.origin.of_fields(name), ..self }.parts(Kind::Map);
        serialize_struct_variant(_: &str, index: u32, name: &str, _: usize) =
            self.variant(Kind::Map, index, name);
    }

    fn collect_seq<I: IntoIterator<Item: Serialize>>(
        mut self,
        elements: I,
    ) -> Result<Hashes, Error> {
        self.origin = self.origin.of_elements::<I>();
        let is_stored = matches!(self.origin, Origin::Element);
        let is_ordered = (self.walk.is_ordered || is_stored) && is_list(type_name::<I>());
        let mut parts = self.parts(Kind::Sequence);
        for element in elements {
            let element = parts.place.child(0).hash(&element);
            if is_ordered {
                parts.hashes = parts.hashes.combine(element, pair);
            } else {
                parts.add_unordered(element);
            }
        }
        Ok(parts.finish())
    }

    fn collect_map<K: Serialize, V: Serialize, I: IntoIterator<Item = (K, V)>>(
        mut self,
        entries: I,
    ) -> Result<Hashes, Error> {
        self.origin = self.origin.of_elements::<I>();
        let mut parts = self.parts(Kind::Map);
        for (key, value) in entries {
            ser::SerializeMap::serialize_entry(&mut parts, &key, &value)?;
        }
        Ok(parts.finish())
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

macro_rules! parts {
    ($($kind:ident::$method:ident($($name:ident)?) = $add:ident;)*) => {
        $(impl ser::$kind for Parts<'_, '_> {
            type Ok = Hashes;
            type Error = Error;

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: &str,)? value: &T)
                -> Result<(), Error>
            {
                self.$add($($name,)? value);
                Ok(())
            }

            $(fn skip_field(&mut self, $name: &str) -> Result<(), Error> {
                self.skip($name);
                Ok(())
            })?

            fn end(self) -> Result<Hashes, Error> {
                Ok(self.finish())
            }
        })*
    };
}

parts! {
    SerializeSeq::serialize_element() = element;
    SerializeTuple::serialize_element() = tuple_field;
    SerializeTupleStruct::serialize_field() = tuple_field;
    SerializeTupleVariant::serialize_field() = tuple_field;
    SerializeStruct::serialize_field(name) = field;
    SerializeStructVariant::serialize_field(name) = field;
}

impl ser::SerializeMap for Parts<'_, '_> {
    type Ok = Hashes;
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Error> {
        self.key = self.place.child(1).hash(key);
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        self.element(value);
        Ok(())
    }

    /// Serde writes a struct with a flattened field as a map. Its keys have the type `str`, which
    /// those of a collection cannot have.
    fn serialize_entry<K: Serialize + ?Sized, V: Serialize + ?Sized>(
        &mut self,
        key: &K,
        value: &V,
    ) -> Result<(), Error> {
        self.serialize_key(key)?;
        if type_name::<K>() != "str" {
            return self.serialize_value(value);
        }

        let name = self.key.positional;
        let value = self.place.child(name).hash(value);
        self.hashes.positional = self.hashes.positional.wrapping_add(pair(name, value.positional));
        self.add_named(name, value, type_name::<V>());
        Ok(())
    }

    fn end(self) -> Result<Hashes, Error> {
        Ok(self.finish())
    }
}
