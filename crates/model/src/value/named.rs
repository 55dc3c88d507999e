//! Writes and reads a [`Value`] with the names of its fields and variants. The log connects these
//! traits to serde, so neither this crate nor an algorithm depends on that.
//!
//! Example: `Op::Acquire { owner: 7 }` calls [`Writer::composite`]. The writer finds the names in
//! the [`Layout`] of `Op`, and asks for the fields.

use super::Value;
use std::time::Duration;

/// The names in a struct, an enum or a tuple.
#[derive(Clone, Copy, Debug)]
pub struct Layout {
    /// That of the type; empty for a tuple.
    pub name: &'static str,
    /// Empty unless it is an enum.
    pub variants: &'static [&'static str],
    /// One for each variant, or one for the whole.
    pub fields: &'static [Fields],
}

/// The fields of a struct or a variant.
#[derive(Clone, Copy, Debug)]
pub enum Fields {
    /// It has no brackets.
    Unit,
    /// So many, without names.
    Positional(usize),
    /// Their names.
    Named(&'static [&'static str]),
}

/// A struct, an enum or a tuple; `derive(Data)` implements it. The number `K` of a variant is a
/// constant, so that the compiler knows each name, as it does in serde's derives.
pub trait Composite: Value {
    /// Its names.
    const LAYOUT: Layout;
    /// The number of its variant; 0 unless it is an enum.
    #[inline]
    fn variant(&self) -> usize {
        0
    }
    /// Turns the number of a variant into a constant.
    #[inline]
    fn for_variant<F: ForVariant>(_variant: usize, work: F) -> F::Output {
        work.call::<0>()
    }
    /// Passes on each field of its variant, in the order of their declaration.
    fn write_fields<const K: usize, S: FieldSink>(&self, sink: &mut S);
    /// Builds that variant.
    fn read_fields<const K: usize, S: FieldSource>(source: &mut S) -> Result<Self, S::Error>;
}

/// A function of the number of a variant.
pub trait ForVariant {
    /// Its result.
    type Output;
    /// Calls it.
    fn call<const K: usize>(self) -> Self::Output;
}

/// Takes one value.
pub trait Writer: Sized {
    /// The result of writing it.
    type Output;
    /// `()`
    fn unit(self) -> Self::Output;
    /// A truth value.
    fn boolean(self, value: bool) -> Self::Output;
    /// An unsigned number, a process id or a phase.
    fn unsigned(self, value: u64) -> Self::Output;
    /// A signed number.
    fn signed(self, value: i64) -> Self::Output;
    /// A string.
    fn text(self, value: &str) -> Self::Output;
    /// An `Option`.
    fn option<T: Value>(self, value: Option<&T>) -> Self::Output;
    /// An array, whose type has the length.
    fn array<T: Value>(self, elements: &[T]) -> Self::Output;
    /// A `Vec` or a set.
    fn list<'a, T: Value>(self, elements: impl Iterator<Item = &'a T>) -> Self::Output;
    /// A map.
    fn map<'a, K: Value, V: Value>(
        self,
        pairs: impl Iterator<Item = (&'a K, &'a V)>,
    ) -> Self::Output;
    /// A struct, an enum or a tuple.
    fn composite<T: Composite>(self, value: &T) -> Self::Output;
}

/// Gives one value. Each method reads what that of [`Writer`] has written.
pub trait Reader: Sized {
    /// Why the input is not that value.
    type Error;
    /// The error for an input that is not what this text describes.
    fn expected(what: &str) -> Self::Error;
    /// `()`
    fn unit(self) -> Result<(), Self::Error>;
    /// A truth value.
    fn boolean(self) -> Result<bool, Self::Error>;
    /// An unsigned number.
    fn unsigned(self) -> Result<u64, Self::Error>;
    /// A signed number.
    fn signed(self) -> Result<i64, Self::Error>;
    /// A string.
    fn text(self) -> Result<String, Self::Error>;
    /// An `Option`.
    fn option<T: Value>(self) -> Result<Option<T>, Self::Error>;
    /// An array. The input may have another length.
    fn array<T: Value>(self, length: usize) -> Result<Vec<T>, Self::Error>;
    /// A `Vec` or a set.
    fn list<T: Value>(self) -> Result<Vec<T>, Self::Error>;
    /// A map, in the order of the input.
    fn map<K: Value, V: Value>(self) -> Result<Vec<(K, V)>, Self::Error>;
    /// A struct, an enum or a tuple.
    fn composite<T: Composite>(self) -> Result<T, Self::Error>;
}

/// Takes the fields of a [`Composite`]. It keeps its first error.
pub trait FieldSink {
    /// The field with this number.
    fn field<T: Value>(&mut self, index: usize, value: &T);
}

/// Gives the fields of a [`Composite`], in any order.
pub trait FieldSource {
    /// Why the input is not that value.
    type Error;
    /// The number of the next field that the type has.
    fn next_field(&mut self) -> Result<Option<usize>, Self::Error>;
    /// Reads that field into its place, which must be empty.
    fn read<T: Value>(&mut self, place: &mut Option<T>) -> Result<(), Self::Error>;
    /// The value of a field that the input lacks.
    fn missing<T: Value>(&mut self, index: usize) -> Result<T, Self::Error>;
}

/// Reads a map whose keys differ.
pub(crate) fn read_map<R: Reader, K: Value + Ord, V: Value>(
    reader: R,
) -> Result<crate::Map<K, V>, R::Error> {
    let pairs = reader.map()?;
    let count = pairs.len();

    let map = crate::Map::from_iter(pairs);
    if map.len() == count { Ok(map) } else { Err(R::expected("a map without a repeated key")) }
}

/// Reads the only field of a variant.
fn only_field<T: Value, S: FieldSource>(source: &mut S) -> Result<T, S::Error> {
    let mut field = None;
    while source.next_field()?.is_some() {
        source.read(&mut field)?;
    }
    field.map_or_else(|| source.missing(0), Ok)
}

impl<T: Value, E: Value> Composite for Result<T, E> {
    const LAYOUT: Layout =
        Layout { name: "Result", variants: &["Ok", "Err"], fields: &[Fields::Positional(1); 2] };

    #[inline]
    fn variant(&self) -> usize {
        self.is_err().into()
    }

    #[inline]
    fn for_variant<F: ForVariant>(variant: usize, work: F) -> F::Output {
        if variant == 0 { work.call::<0>() } else { work.call::<1>() }
    }

    #[inline]
    fn write_fields<const K: usize, S: FieldSink>(&self, sink: &mut S) {
        match self {
            Ok(value) => sink.field(0, value),
            Err(error) => sink.field(0, error),
        }
    }

    #[inline]
    fn read_fields<const K: usize, S: FieldSource>(source: &mut S) -> Result<Self, S::Error> {
        if K == 0 { only_field(source).map(Ok) } else { only_field(source).map(Err) }
    }
}

impl Composite for Duration {
    const LAYOUT: Layout =
        Layout { name: "Duration", variants: &[], fields: &[Fields::Named(&["secs", "nanos"])] };

    fn write_fields<const K: usize, S: FieldSink>(&self, sink: &mut S) {
        sink.field(0, &self.as_secs());
        sink.field(1, &self.subsec_nanos());
    }

    fn read_fields<const K: usize, S: FieldSource>(source: &mut S) -> Result<Self, S::Error> {
        let (secs, nanos) = <(u64, u32)>::read_fields::<0, S>(source)?;
        Ok(Duration::from_secs(secs).saturating_add(Duration::from_nanos(nanos.into())))
    }
}

macro_rules! tuples {
    ($(($($t:ident $k:tt),*))*) => {$(
        impl<$($t: Value),*> Composite for ($($t,)*) {
            const LAYOUT: Layout =
                Layout { name: "", variants: &[], fields: &[Fields::Positional([$($k),*].len())] };

            #[inline]
            fn write_fields<const K: usize, S: FieldSink>(&self, sink: &mut S) { $(sink.field($k, &self.$k);)* }

            #[inline]
            fn read_fields<const K: usize, S: FieldSource>(source: &mut S) -> Result<Self, S::Error> {
                let mut fields = ($(None::<$t>,)*);
                while let Some(index) = source.next_field()? {
                    $(if index == $k { source.read(&mut fields.$k)?; })*
                }
                Ok(($(fields.$k.map_or_else(|| source.missing($k), Ok)?,)*))
            }
        }
    )*};
}
tuples! { (A 0, B 1) (A 0, B 1, C 2) (A 0, B 1, C 2, D 3) (A 0, B 1, C 2, D 3, E 4) }

/// Implements the two methods of [`Value`] that use this module, from one expression each.
macro_rules! by_name {
    (composite) => {
        $crate::named::by_name!(|value, writer| writer.composite(value), |reader| reader.composite());
    };
    (key, $($rest:tt)*) => {
        const HEARDOF_IS_KEY: bool = true;
        $crate::named::by_name!($($rest)*);
    };
    (|$value:pat_param, $writer:ident| $write:expr, |$reader:ident| $read:expr) => {
        #[inline]
        fn heardof_write<W: $crate::named::Writer>(&self, $writer: W) -> W::Output {
            let $value = self;
            $write
        }
        #[inline]
        fn heardof_read<R: $crate::named::Reader>($reader: R) -> Result<Self, R::Error> {
            $read
        }
    };
}
pub(crate) use by_name;

/// Turns a value that was read into one of a narrower type, which `what` describes.
#[inline]
pub(crate) fn narrowed<R: Reader, T, U>(
    reader: R,
    read: impl FnOnce(R) -> Result<T, R::Error>,
    narrow: impl FnOnce(T) -> Option<U>,
    what: &str,
) -> Result<U, R::Error> {
    narrow(read(reader)?).ok_or_else(|| R::expected(what))
}
