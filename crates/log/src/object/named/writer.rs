//! Passes a value of the language to a serializer.

use heardof_core::Value;
use heardof_core::named::{Composite, FieldSink, Fields, ForVariant, Layout, Writer};
use serde::ser::{self, SerializeStruct, SerializeStructVariant, SerializeTuple};
use serde::ser::{SerializeTupleStruct, SerializeTupleVariant};
use serde::{Serialize, Serializer};

/// A [`Named`](super::Named) that does not own its value.
pub(crate) struct Borrowed<'a, T>(pub(crate) &'a T);

impl<T: Value> Serialize for Borrowed<'_, T> {
    #[inline]
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.heardof_write(Adapter(serializer))
    }
}

struct Adapter<S>(S);

impl<S: Serializer> Writer for Adapter<S> {
    type Output = Result<S::Ok, S::Error>;

    #[inline]
    fn unit(self) -> Self::Output {
        self.0.serialize_unit()
    }

    #[inline]
    fn boolean(self, value: bool) -> Self::Output {
        self.0.serialize_bool(value)
    }

    #[inline]
    fn unsigned(self, value: u64) -> Self::Output {
        self.0.serialize_u64(value)
    }

    #[inline]
    fn signed(self, value: i64) -> Self::Output {
        self.0.serialize_i64(value)
    }

    #[inline]
    fn text(self, value: &str) -> Self::Output {
        self.0.serialize_str(value)
    }

    #[inline]
    fn option<T: Value>(self, value: Option<&T>) -> Self::Output {
        value.map(Borrowed).serialize(self.0)
    }

    fn array<T: Value>(self, elements: &[T]) -> Self::Output {
        let mut tuple = self.0.serialize_tuple(elements.len())?;
        elements.iter().try_for_each(|element| tuple.serialize_element(&Borrowed(element)))?;
        tuple.end()
    }

    fn list<'a, T: Value>(self, elements: impl Iterator<Item = &'a T>) -> Self::Output {
        self.0.collect_seq(elements.map(Borrowed))
    }

    fn map<'a, K: Value, V: Value>(
        self,
        pairs: impl Iterator<Item = (&'a K, &'a V)>,
    ) -> Self::Output {
        let pairs = pairs.map(|(key, value)| (Borrowed(key), Borrowed(value)));
        if K::HEARDOF_IS_KEY { self.0.collect_map(pairs) } else { self.0.collect_seq(pairs) }
    }

    #[inline]
    fn composite<T: Composite>(self, value: &T) -> Self::Output {
        T::for_variant(value.variant(), Variant { to: self.0, value })
    }
}

/// Writes the variant that a value has, or the whole of it.
struct Variant<'a, S, T> {
    to: S,
    value: &'a T,
}

impl<S: Serializer, T: Composite> ForVariant for Variant<'_, S, T> {
    type Output = Result<S::Ok, S::Error>;

    #[inline]
    fn call<const K: usize>(self) -> Self::Output {
        let Layout { name, variants, fields } = T::LAYOUT;
        let (Variant { to, value }, index) = (self, K as u32);

        match (variants.get(K), fields[K]) {
            (None, Fields::Unit) => to.serialize_unit_struct(name),
            (Some(variant), Fields::Unit) => to.serialize_unit_variant(name, index, variant),
            (variant, Fields::Positional(1)) => {
                let variant = variant.map(|variant| (index, *variant));
                let mut only = Newtype { to: Some(to), name, variant, result: None };
                value.write_fields::<K, _>(&mut only);
                only.result.expect("it has one field")
            }
            (None, Fields::Positional(count)) if name.is_empty() => {
                write::<K, _>(value, Tuple(to.serialize_tuple(count)?))?.0.end()
            }
            (None, Fields::Positional(count)) => {
                write::<K, _>(value, TupleStruct(to.serialize_tuple_struct(name, count)?))?.0.end()
            }
            (Some(variant), Fields::Positional(count)) => {
                let to = to.serialize_tuple_variant(name, index, variant, count)?;
                write::<K, _>(value, TupleVariant(to))?.0.end()
            }
            (None, Fields::Named(names)) => {
                write::<K, _>(value, Struct(to.serialize_struct(name, names.len())?, names))?
                    .0
                    .end()
            }
            (Some(variant), Fields::Named(names)) => {
                let to = to.serialize_struct_variant(name, index, variant, names.len())?;
                write::<K, _>(value, StructVariant(to, names))?.0.end()
            }
        }
    }
}

/// Takes the field of a struct or a variant that serde writes as that field alone.
struct Newtype<S: Serializer> {
    to: Option<S>,
    name: &'static str,
    variant: Option<(u32, &'static str)>,
    result: Option<Result<S::Ok, S::Error>>,
}

impl<S: Serializer> FieldSink for Newtype<S> {
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn field<T: Value>(&mut self, _: usize, value: &T) {
        let (name, value) = (self.name, &Borrowed(value));
        self.result = self.to.take().map(|to| match self.variant {
            Some((index, variant)) => to.serialize_newtype_variant(name, index, variant, value),
            None => to.serialize_newtype_struct(name, value),
        });
    }
}

/// One of serde's five traits for fields.
trait Compound {
    type Error: ser::Error;
    fn put(&mut self, index: usize, value: &impl Serialize) -> Result<(), Self::Error>;
}

struct Tuple<C>(C);
struct TupleStruct<C>(C);
struct TupleVariant<C>(C);
struct Struct<C>(C, &'static [&'static str]);
struct StructVariant<C>(C, &'static [&'static str]);

macro_rules! compounds {
    ($($type:ident: $serde:ident, |$this:ident, $index:pat_param, $value:ident| $put:expr;)*) => {$(
        impl<C: $serde> Compound for $type<C> {
            type Error = C::Error;

            #[cfg_attr(not(debug_assertions), inline(always))]
            fn put(&mut self, $index: usize, $value: &impl Serialize) -> Result<(), C::Error> {
                let $this = self;
                $put
            }
        }
    )*};
}
compounds! {
    Tuple: SerializeTuple, |it, _, value| it.0.serialize_element(value);
    TupleStruct: SerializeTupleStruct, |it, _, value| it.0.serialize_field(value);
    TupleVariant: SerializeTupleVariant, |it, _, value| it.0.serialize_field(value);
    Struct: SerializeStruct, |it, index, value| it.0.serialize_field(it.1[index], value);
    StructVariant: SerializeStructVariant, |it, index, value| it.0.serialize_field(it.1[index], value);
}

struct UntilError<C: Compound>(C, Result<(), C::Error>);

impl<C: Compound> FieldSink for UntilError<C> {
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn field<T: Value>(&mut self, index: usize, value: &T) {
        if self.1.is_ok() {
            self.1 = self.0.put(index, &Borrowed(value));
        }
    }
}

#[inline]
fn write<const K: usize, C: Compound>(value: &impl Composite, compound: C) -> Result<C, C::Error> {
    let mut sink = UntilError(compound, Ok(()));
    value.write_fields::<K, _>(&mut sink);
    sink.1.map(|()| sink.0)
}
