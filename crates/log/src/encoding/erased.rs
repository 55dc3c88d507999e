//! Values of any type in a stream. Only the methods of these traits are compiled for each type, and
//! a [`Record`] joins values whose code is in different crates.

use super::Format;
use super::decoder::Decoder;
use super::encoder::{self, Encoder, Sink};
use super::error::DecodeError;
use super::input::{self, Reader};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::io::Read;

/// An array in MessagePack begins with this byte plus its length, if that is below 16.
const SHORT_ARRAY: u8 = 0x90;

/// Any `Serialize`.
pub(crate) trait Source {
    fn encode(&self, encoder: Encoder<'_, dyn Sink + '_>) -> encoder::Result;
}

/// The place for a value that is read: an `Option` that is `None` before.
pub(crate) trait Target {
    fn decode(&mut self, decoder: &mut Decoder<'_, '_>) -> input::Result;
    /// Encodes what was decoded, for the census.
    fn encode_again(&self, encoder: Encoder<'_, dyn Sink + '_>) -> encoder::Result;
    fn read_message_pack(&mut self, input: &mut Reader<'_>) -> Result<(), DecodeError>;
}

impl<T: Serialize> Source for T {
    fn encode(&self, encoder: Encoder<'_, dyn Sink + '_>) -> encoder::Result {
        self.serialize(encoder)
    }
}

impl<T: Serialize + DeserializeOwned> Target for Option<T> {
    fn decode(&mut self, decoder: &mut Decoder<'_, '_>) -> input::Result {
        *self = Some(T::deserialize(decoder)?);
        Ok(())
    }

    fn encode_again(&self, encoder: Encoder<'_, dyn Sink + '_>) -> encoder::Result {
        self.as_ref().expect("the census follows the decoding").serialize(encoder)
    }

    fn read_message_pack(&mut self, input: &mut Reader<'_>) -> Result<(), DecodeError> {
        *self = Some(rmp_serde::from_read(input)?);
        Ok(())
    }
}

/// A target without the code for format 1.
pub(super) struct CborOnly<T>(pub(super) Option<T>);

impl<T: Serialize + DeserializeOwned> Target for CborOnly<T> {
    fn decode(&mut self, decoder: &mut Decoder<'_, '_>) -> input::Result {
        self.0.decode(decoder)
    }

    fn encode_again(&self, encoder: Encoder<'_, dyn Sink + '_>) -> encoder::Result {
        self.0.encode_again(encoder)
    }

    fn read_message_pack(&mut self, _: &mut Reader<'_>) -> Result<(), DecodeError> {
        Err(DecodeError::UnknownFormat { number: Format::MessagePack.number() })
    }
}

/// Is stored like a struct with these fields.
pub(crate) struct Record<T, const N: usize> {
    pub(crate) names: &'static [&'static str; N],
    pub(crate) values: [T; N],
}

impl<T, const N: usize> Record<T, N> {
    const MESSAGE_PACK_HEAD: u8 = {
        assert!(N < 16);
        SHORT_ARRAY + N as u8
    };
}

impl<const N: usize> Source for Record<&dyn Source, N> {
    fn encode(&self, encoder: Encoder<'_, dyn Sink + '_>) -> encoder::Result {
        encoder.record(self.names, |index, encoder| self.values[index].encode(encoder))
    }
}

impl<const N: usize> Target for Record<&mut dyn Target, N> {
    fn decode(&mut self, decoder: &mut Decoder<'_, '_>) -> input::Result {
        decoder.record(self.names, |index, decoder| self.values[index].decode(decoder))
    }

    fn encode_again(&self, encoder: Encoder<'_, dyn Sink + '_>) -> encoder::Result {
        encoder.record(self.names, |index, encoder| self.values[index].encode_again(encoder))
    }

    fn read_message_pack(&mut self, input: &mut Reader<'_>) -> Result<(), DecodeError> {
        let mut head = [0];
        input.read_exact(&mut head)?;
        if head != [Self::MESSAGE_PACK_HEAD] {
            return Err(DecodeError::Malformed { byte: head[0] });
        }

        self.values.iter_mut().try_for_each(|value| value.read_message_pack(input))
    }
}
