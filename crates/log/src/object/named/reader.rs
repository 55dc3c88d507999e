//! Takes a value of the language from a deserializer. It makes the calls of serde's derives, so the
//! log audits unknown fields as it does for any state.

use super::Named;
use heardof_core::named::{Composite, FieldSource, Fields, Layout, Reader};
use heardof_core::{Datum, Value};
use serde::de::{self, DeserializeSeed, EnumAccess, Error, IgnoredAny, MapAccess, SeqAccess};
use serde::de::{VariantAccess, Visitor};
use serde::{Deserialize, Deserializer};
use std::fmt;
use std::marker::PhantomData;

/// Makes a struct whose fields replace those that the input lacks.
type Defaults = Option<fn() -> Datum>;

/// Without `defaults`, and below the outermost struct, only an `Option` may be missing.
#[inline]
pub(crate) fn with_defaults<'de, T: Value, D: Deserializer<'de>>(
    from: D,
    defaults: Defaults,
) -> Result<T, D::Error> {
    T::heardof_read(Adapter { from, defaults, input: PhantomData })
}

struct Adapter<'de, D> {
    from: D,
    defaults: Defaults,
    input: PhantomData<&'de ()>,
}

impl<'de, D: Deserializer<'de>> Reader for Adapter<'de, D> {
    type Error = D::Error;

    #[cold]
    fn expected(what: &str) -> D::Error {
        D::Error::custom(format_args!("expected {what}"))
    }

    #[inline]
    fn unit(self) -> Result<(), D::Error> {
        Deserialize::deserialize(self.from)
    }

    #[inline]
    fn boolean(self) -> Result<bool, D::Error> {
        Deserialize::deserialize(self.from)
    }

    #[inline]
    fn unsigned(self) -> Result<u64, D::Error> {
        Deserialize::deserialize(self.from)
    }

    #[inline]
    fn signed(self) -> Result<i64, D::Error> {
        Deserialize::deserialize(self.from)
    }

    #[inline]
    fn text(self) -> Result<String, D::Error> {
        Deserialize::deserialize(self.from)
    }

    #[inline]
    fn option<T: Value>(self) -> Result<Option<T>, D::Error> {
        Ok(Option::<Named<T>>::deserialize(self.from)?.map(|named| named.0))
    }

    fn array<T: Value>(self, length: usize) -> Result<Vec<T>, D::Error> {
        self.from.deserialize_tuple(length, Elements { most: length, of: PhantomData })
    }

    fn list<T: Value>(self) -> Result<Vec<T>, D::Error> {
        self.from.deserialize_seq(Elements { most: usize::MAX, of: PhantomData })
    }

    fn map<K: Value, V: Value>(self) -> Result<Vec<(K, V)>, D::Error> {
        if K::HEARDOF_IS_KEY { self.from.deserialize_map(Pairs(PhantomData)) } else { self.list() }
    }

    #[inline]
    fn composite<T: Composite>(self) -> Result<T, D::Error> {
        let Layout { name, variants, fields } = T::LAYOUT;
        let whole = Variant { number: 0, defaults: self.defaults, of: PhantomData };
        match fields[0] {
            _ if !variants.is_empty() => self.from.deserialize_enum(name, variants, whole),
            Fields::Unit => self.from.deserialize_unit_struct(name, whole),
            Fields::Positional(1) => self.from.deserialize_newtype_struct(name, whole),
            Fields::Positional(count) if name.is_empty() => {
                self.from.deserialize_tuple(count, whole)
            }
            Fields::Positional(count) => self.from.deserialize_tuple_struct(name, count, whole),
            Fields::Named(names) => self.from.deserialize_struct(name, names, whole),
        }
    }
}

struct Elements<T> {
    most: usize,
    of: PhantomData<T>,
}

impl<'de, T: Value> Visitor<'de> for Elements<T> {
    type Value = Vec<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut access: A) -> Result<Vec<T>, A::Error> {
        let mut elements = vec![];
        while elements.len() < self.most
            && let Some(Named(element)) = access.next_element()?
        {
            elements.push(element);
        }
        Ok(elements)
    }
}

struct Pairs<K, V>(PhantomData<(K, V)>);

impl<'de, K: Value, V: Value> Visitor<'de> for Pairs<K, V> {
    type Value = Vec<(K, V)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut access: A) -> Result<Self::Value, A::Error> {
        let mut pairs = vec![];
        while let Some((Named(key), Named(value))) = access.next_entry()? {
            pairs.push((key, value));
        }
        Ok(pairs)
    }
}

/// Reads one variant of `T`, or the whole of it.
struct Variant<T> {
    number: usize,
    defaults: Defaults,
    of: PhantomData<T>,
}

impl<T: Composite> Variant<T> {
    #[inline]
    fn read<A: Access>(self, access: A) -> Result<T, A::Error> {
        let fields = T::LAYOUT.fields[self.number];
        T::read_fields(
            self.number,
            &mut Source { access, fields, next: 0, defaults: self.defaults },
        )
    }
}

impl<'de, T: Composite> Visitor<'de> for Variant<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match T::LAYOUT {
            Layout { name: "", .. } => f.write_str("a tuple"),
            Layout { name, variants: [], .. } => write!(f, "struct {name}"),
            Layout { name, .. } => write!(f, "a variant of {name}"),
        }
    }

    fn visit_unit<E: Error>(self) -> Result<T, E> {
        self.read(Nothing(PhantomData))
    }

    #[inline]
    fn visit_newtype_struct<D: Deserializer<'de>>(self, from: D) -> Result<T, D::Error> {
        self.deserialize(from)
    }

    #[inline]
    fn visit_seq<A: SeqAccess<'de>>(self, access: A) -> Result<T, A::Error> {
        self.read(InOrder(access, PhantomData))
    }

    fn visit_map<A: MapAccess<'de>>(self, access: A) -> Result<T, A::Error> {
        self.read(ByName(access, PhantomData))
    }

    #[inline]
    fn visit_enum<A: EnumAccess<'de>>(self, access: A) -> Result<T, A::Error> {
        let name = Name { known: T::LAYOUT.variants, is_variant: true };
        let (number, content) = access.variant_seed(name)?;
        let number = number.expect("an unknown variant is an error");

        let variant = Variant { number, defaults: None, of: PhantomData };
        match T::LAYOUT.fields[number] {
            Fields::Unit => content.unit_variant().and_then(|()| variant.visit_unit()),
            Fields::Positional(1) => content.newtype_variant_seed(variant),
            Fields::Positional(count) => content.tuple_variant(count, variant),
            Fields::Named(names) => content.struct_variant(names, variant),
        }
    }
}

/// For a variant with one field without a name.
impl<'de, T: Composite> DeserializeSeed<'de> for Variant<T> {
    type Value = T;

    #[inline]
    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<T, D::Error> {
        self.read(Only(Some(from), PhantomData))
    }
}

/// Finds the number of a variant or a field; `None` for an unknown field.
struct Name {
    known: &'static [&'static str],
    is_variant: bool,
}

impl<'de> DeserializeSeed<'de> for Name {
    type Value = Option<usize>;

    #[inline]
    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<Option<usize>, D::Error> {
        from.deserialize_identifier(self)
    }
}

impl Visitor<'_> for Name {
    type Value = Option<usize>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a name")
    }

    #[inline]
    fn visit_u64<E: Error>(self, number: u64) -> Result<Option<usize>, E> {
        match usize::try_from(number) {
            Ok(number) if number < self.known.len() => Ok(Some(number)),
            _ => Err(E::invalid_value(de::Unexpected::Unsigned(number), &self)),
        }
    }

    #[inline]
    fn visit_str<E: Error>(self, name: &str) -> Result<Option<usize>, E> {
        match self.known.iter().position(|known| *known == name) {
            None if self.is_variant => Err(E::unknown_variant(name, self.known)),
            number => Ok(number),
        }
    }
}

/// One of the ways in which serde presents fields.
trait Access {
    type Error: Error;

    /// The number of the next field. Unless the input has names, that is `in_order`.
    #[inline]
    fn number(&mut self, fields: Fields, in_order: usize) -> Result<Option<usize>, Self::Error> {
        let count = match fields {
            Fields::Unit => 0,
            Fields::Positional(count) => count,
            Fields::Named(names) => names.len(),
        };
        Ok((in_order < count).then_some(in_order))
    }

    /// `None` at the end of the input.
    fn value<T: Value>(&mut self) -> Result<Option<Named<T>>, Self::Error>;
}

struct Nothing<E>(PhantomData<E>);
struct Only<'de, D>(Option<D>, PhantomData<&'de ()>);
struct InOrder<'de, A>(A, PhantomData<&'de ()>);
struct ByName<'de, A>(A, PhantomData<&'de ()>);

impl<E: Error> Access for Nothing<E> {
    type Error = E;

    fn value<T: Value>(&mut self) -> Result<Option<Named<T>>, E> {
        Ok(None)
    }
}

impl<'de, D: Deserializer<'de>> Access for Only<'de, D> {
    type Error = D::Error;

    #[inline]
    fn value<T: Value>(&mut self) -> Result<Option<Named<T>>, D::Error> {
        self.0.take().map(Named::deserialize).transpose()
    }
}

impl<'de, A: SeqAccess<'de>> Access for InOrder<'de, A> {
    type Error = A::Error;

    #[inline]
    fn value<T: Value>(&mut self) -> Result<Option<Named<T>>, A::Error> {
        self.0.next_element()
    }
}

impl<'de, A: MapAccess<'de>> Access for ByName<'de, A> {
    type Error = A::Error;

    fn number(&mut self, fields: Fields, _: usize) -> Result<Option<usize>, A::Error> {
        let Fields::Named(known) = fields else { return Err(A::Error::custom("expected a list")) };
        loop {
            match self.0.next_key_seed(Name { known, is_variant: false })? {
                Some(None) => self.0.next_value::<IgnoredAny>()?,
                known => return Ok(known.flatten()),
            };
        }
    }

    fn value<T: Value>(&mut self) -> Result<Option<Named<T>>, A::Error> {
        self.0.next_value().map(Some)
    }
}

struct Source<A> {
    access: A,
    fields: Fields,
    /// One more than the number of the current field.
    next: usize,
    defaults: Defaults,
}

impl<A: Access> FieldSource for Source<A> {
    type Error = A::Error;

    #[inline]
    fn next_field(&mut self) -> Result<Option<usize>, A::Error> {
        let number = self.access.number(self.fields, self.next)?;
        Ok(number.inspect(|number| self.next = number + 1))
    }

    #[inline]
    fn read<T: Value>(&mut self, place: &mut Option<T>) -> Result<(), A::Error> {
        if let (Some(_), Fields::Named(names)) = (&place, self.fields) {
            return Err(A::Error::duplicate_field(names[self.next - 1]));
        }

        let ended = || A::Error::invalid_length(self.next - 1, &"more elements");
        *place = Some(self.access.value()?.ok_or_else(ended)?.0);
        Ok(())
    }

    #[inline]
    fn missing<T: Value>(&mut self, index: usize) -> Result<T, A::Error> {
        let Fields::Named(names) = self.fields else {
            return Err(A::Error::invalid_length(index, &"more elements"));
        };
        replacement(self.defaults, names[index])
    }
}

#[cold]
fn replacement<T: Value, E: Error>(defaults: Defaults, field: &'static str) -> Result<T, E> {
    let default = defaults.and_then(|defaults| defaults().field(field).cloned());
    T::from_datum(&default.unwrap_or(Datum::Option(None))).ok_or_else(|| E::missing_field(field))
}
