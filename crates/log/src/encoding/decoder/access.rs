//! Gives a serde visitor the parts of an array, a map, a struct or an enum.

use super::Decoder;
use crate::encoding::error::{DecodeError, fail};
use crate::encoding::input::Result;
use crate::encoding::wire;
use serde::de::value::BorrowedStrDeserializer;
use serde::de::{self, DeserializeSeed, Error as _, Unexpected, Visitor};

/// The elements of an array, or the entries of a map.
pub(super) struct Items<'a, D> {
    pub(super) decoder: &'a mut D,
    /// `None` until the break of an indefinite length is read.
    pub(super) remaining: Option<u64>,
}

impl Items<'_, Decoder<'_, '_>> {
    /// Leaves the array or map, which must have been read to its end.
    #[inline]
    pub(super) fn close(mut self) -> Result {
        if self.advance()? {
            return fail(DecodeError::ExtraElements);
        }
        if let Some(census) = &mut self.decoder.census {
            census.close();
        }
        self.decoder.depth -= 1;
        Ok(())
    }

    /// Moves to the next element or entry. Returns whether there is one.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn advance(&mut self) -> Result<bool> {
        match &mut self.remaining {
            Some(0) => return Ok(false),
            Some(remaining) => *remaining -= 1,
            None if self.decoder.accept(wire::BREAK)? => {
                self.remaining = Some(0);
                return Ok(false);
            }
            None => {}
        }
        Ok(true)
    }
}

impl<'de> de::SeqAccess<'de> for Items<'_, Decoder<'_, 'de>> {
    type Error = Box<DecodeError>;

    #[inline]
    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        if self.advance()? { seed.deserialize(&mut *self.decoder).map(Some) } else { Ok(None) }
    }

    fn size_hint(&self) -> Option<usize> {
        self.remaining
            .map(|remaining| remaining.min(self.decoder.input.max_size_hint() as u64) as usize)
    }
}

impl<'de> de::MapAccess<'de> for Items<'_, Decoder<'_, 'de>> {
    type Error = Box<DecodeError>;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        de::SeqAccess::next_element_seed(self, seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value> {
        seed.deserialize(&mut *self.decoder)
    }

    fn size_hint(&self) -> Option<usize> {
        de::SeqAccess::size_hint(self)
    }
}

/// The fields of a struct.
pub(super) struct Fields<'a, 'b, D> {
    pub(super) items: &'a mut Items<'b, D>,
    pub(super) name: &'static str,
    pub(super) known: &'static [&'static str],
    pub(super) index: usize,
}

impl<'de> de::MapAccess<'de> for Fields<'_, '_, Decoder<'_, 'de>> {
    type Error = Box<DecodeError>;

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        if !self.items.advance()? {
            return Ok(None);
        }
        // Fields are usually stored in the order of their declaration.
        let candidates = self.known.get(self.index..).unwrap_or_default();
        self.index += 1;
        let decoder = &mut *self.items.decoder;
        match decoder.known_name(candidates)? {
            Some(name) => seed.deserialize(BorrowedStrDeserializer::new(name)).map(Some),
            None => decoder
                .any_name(
                    seed,
                    self.known,
                    (self.index == 1 && !self.name.is_empty()).then_some(self.name),
                )
                .map(Some),
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value> {
        seed.deserialize(&mut *self.items.decoder)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn next_value<V: de::Deserialize<'de>>(&mut self) -> Result<V> {
        V::deserialize(&mut *self.items.decoder)
    }
}

/// A variant of an externally tagged enum.
pub(super) struct Variant<'a, D> {
    pub(super) decoder: &'a mut D,
    pub(super) known: &'static [&'static str],
    pub(super) has_content: bool,
}

impl<'a, D> Variant<'a, D> {
    #[inline]
    fn content(self) -> Result<&'a mut D> {
        if self.has_content {
            Ok(self.decoder)
        } else {
            Err(Box::invalid_type(Unexpected::UnitVariant, &"a variant with content"))
        }
    }
}

impl<'de> de::EnumAccess<'de> for Variant<'_, Decoder<'_, 'de>> {
    type Error = Box<DecodeError>;
    type Variant = Self;

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self)> {
        let variant = match self.decoder.known_name(self.known)? {
            Some(name) => seed.deserialize(BorrowedStrDeserializer::new(name)),
            None => self.decoder.any_name(seed, self.known, None),
        };
        Ok((variant?, self))
    }
}

impl<'de> de::VariantAccess<'de> for Variant<'_, Decoder<'_, 'de>> {
    type Error = Box<DecodeError>;

    #[inline]
    fn unit_variant(self) -> Result {
        if self.has_content {
            Err(Box::invalid_type(Unexpected::Other("variant with content"), &"a unit variant"))
        } else {
            Ok(())
        }
    }

    #[inline]
    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value> {
        seed.deserialize(self.content()?)
    }

    #[inline]
    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value> {
        de::Deserializer::deserialize_tuple(self.content()?, length, visitor)
    }

    #[inline]
    fn struct_variant<V: Visitor<'de>>(
        self,
        known: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value> {
        de::Deserializer::deserialize_struct(self.content()?, "", known, visitor)
    }
}
