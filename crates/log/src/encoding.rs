//! Encodes commands and snapshots. A value is read back unchanged, or the result is an error.
//!
//! Format 2 is CBOR with field and variant names; [`wire`] describes it. For example,
//! `encode_command(&Some(7), &mut out)` appends `C1 02 CE 07`, and [`decode_command`] returns
//! `Some(7)` for these bytes. Format 1 is positional MessagePack, and is only read.

mod census;
#[cfg(test)]
mod change_tests;
mod decoder;
mod encoder;
mod erased;
mod error;
mod exact;
mod fingerprint;
mod input;
mod layout;
mod scalar;
#[cfg(test)]
pub(crate) mod shapes;
#[cfg(test)]
mod tests;
mod wire;

pub(crate) use erased::{Record, Source, Target};
pub(crate) use error::{DecodeError, EncodeError};
pub(crate) use fingerprint::fingerprint;
pub(crate) use input::Reader;
pub(crate) use layout::Layout;

use census::Census;
use decoder::Decoder;
use encoder::{Encoder, Output, Sink, encode};
use erased::CborOnly;
use exact::Exact;
use input::Input;
use serde::{Serialize, de::DeserializeOwned};
use std::{io, mem};

/// The first byte of a command in any format after the first. MessagePack never uses it. The format
/// number follows.
const COMMAND_MARKER: u8 = 0xC1;

/// An encoding of commands and snapshots.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Format {
    /// Positional: it stores no field names.
    MessagePack = 1,
    /// Self-describing.
    Cbor = 2,
}

impl Format {
    /// The number under which the format is stored.
    pub(crate) fn number(self) -> u8 {
        self as u8
    }

    /// The inverse of [`Format::number`].
    pub(crate) fn from_number(number: u8) -> Result<Format, DecodeError> {
        [Format::MessagePack, Format::Cbor]
            .into_iter()
            .find(|format| format.number() == number)
            .ok_or(DecodeError::UnknownFormat { number })
    }
}

/// Appends `command` to `out` and verifies that it decodes to the same value. After an error `out`
/// is unchanged.
pub(crate) fn encode_command<T: Serialize + DeserializeOwned>(
    command: &T,
    out: &mut Vec<u8>,
) -> Result<(), EncodeError> {
    encode_noting_buffers(command, out).map(drop).map_err(|error| *error)
}

/// [`encode_command`], which also returns whether serde decodes a part of the command by its
/// content instead of its type.
#[cfg_attr(not(debug_assertions), inline(always))]
pub(crate) fn encode_noting_buffers<T: Serialize + DeserializeOwned>(
    command: &T,
    out: &mut Vec<u8>,
) -> Result<bool, Box<EncodeError>> {
    let start = out.len();
    let result = append_verified(command, out);
    if result.is_err() {
        out.truncate(start);
    }
    result
}

#[cfg_attr(not(debug_assertions), inline(always))]
fn append_verified<T: Serialize + DeserializeOwned>(
    command: &T,
    out: &mut Vec<u8>,
) -> Result<bool, Box<EncodeError>> {
    let expected = Expected::of(command)?;

    out.extend_from_slice(&[COMMAND_MARKER, Format::Cbor.number()]);
    let start = out.len();
    encode(command, &mut Output(&mut *out))?;

    let body = &out[start..];
    let mut exact = Exact::new(body);
    match T::deserialize(&mut exact) {
        // A move would stall: its wide loads wait for the narrow stores of the fields.
        Ok(ref decoded) if exact.is_complete() => expected.verify(decoded).map(|()| false),
        _ => verify_generally(body, expected),
    }
}

/// Returns whether serde has buffered a part of the value.
#[inline(never)]
fn verify_generally<T: Serialize + DeserializeOwned>(
    body: &[u8],
    expected: Expected<T>,
) -> Result<bool, Box<EncodeError>> {
    let unreadable = |error: Box<DecodeError>| EncodeError::Unreadable(*error);
    let mut decoder = Decoder::new(Input::slice(body), &[], None);
    let decoded = T::deserialize(&mut decoder).map_err(unreadable)?;
    decoder.finish().map_err(unreadable)?;

    expected.verify(&decoded)?;
    Ok(decoder.has_buffered)
}

/// The format of an encoded command.
#[inline]
pub(crate) fn command_format(bytes: &[u8]) -> Result<Format, DecodeError> {
    match *bytes {
        [COMMAND_MARKER, number, ..] if number == Format::Cbor.number() => Ok(Format::Cbor),
        [COMMAND_MARKER, number, ..] => Err(DecodeError::UnknownFormat { number }),
        [] | [COMMAND_MARKER] => Err(DecodeError::Truncated),
        _ => Ok(Format::MessagePack),
    }
}

/// Decodes a command of either format.
///
/// In format 2, a stored field that `T` does not know is an error, unless its name is in `retired`
/// or its value is empty. The names of such empty fields are passed to `dropped`, once each and
/// only if decoding succeeds.
#[cfg_attr(not(debug_assertions), inline(always))]
pub(crate) fn decode_command<T: Serialize + DeserializeOwned>(
    bytes: &[u8],
    retired: &[&str],
    dropped: &mut dyn FnMut(&str),
) -> Result<T, DecodeError> {
    with_command(bytes, retired, dropped, |command| command).map_err(|error| *error)
}

/// [`decode_command`], which passes the command to `take` without moving it in between.
#[cfg_attr(not(debug_assertions), inline(always))]
pub(crate) fn with_command<T: Serialize + DeserializeOwned, R>(
    bytes: &[u8],
    retired: &[&str],
    dropped: &mut dyn FnMut(&str),
    take: impl FnOnce(T) -> R,
) -> Result<R, Box<DecodeError>> {
    if command_format(bytes)? == Format::MessagePack {
        return decode_message_pack(bytes).map(take);
    }

    let body = &bytes[2..];
    let mut exact = Exact::new(body);
    match T::deserialize(&mut exact) {
        Ok(command) if exact.is_complete() => Ok(take(command)),
        _ => decode_generally(body, retired, dropped).map(take),
    }
}

/// Decodes what follows the marker and the number of format 2, also if another type has written it.
#[inline(never)]
fn decode_generally<T: Serialize + DeserializeOwned>(
    body: &[u8],
    retired: &[&str],
    dropped: &mut dyn FnMut(&str),
) -> Result<T, Box<DecodeError>> {
    let mut decoder = Decoder::new(Input::slice(body), retired, None);
    let command = T::deserialize(&mut decoder)?;
    decoder.finish()?;

    if decoder.has_buffered && !encodes_to(&command, body) {
        decoder.dropped.append(&mut audit_command(body, retired, &mut CborOnly::<T>(None))?);
    }
    if !decoder.dropped.is_empty() {
        report_once(mem::take(&mut decoder.dropped), dropped);
    }
    Ok(command)
}

#[inline(never)]
fn decode_message_pack<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Box<DecodeError>> {
    rmp_serde::from_slice(bytes).map_err(|error| Box::new(error.into()))
}

/// Writes `value` in format 2 without a prefix, in many small writes: `out` should be buffered.
/// Does not flush, and does not verify the round trip.
pub(crate) fn write_value(value: &dyn Source, out: impl io::Write) -> Result<(), EncodeError> {
    value.encode(Encoder::new(&mut Output(out))).map_err(|error| *error)
}

/// Reads exactly one value. In format 2, a stored field that its type does not know is an error,
/// unless its name is in `retired` or its value is empty.
pub(crate) fn read_into(
    format: Format,
    input: &mut Reader<'_>,
    retired: &[&str],
    target: &mut dyn Target,
) -> Result<(), DecodeError> {
    if format == Format::MessagePack {
        return target.read_message_pack(input);
    }

    // A stream cannot be read twice, so the census runs before it is known to be needed.
    let mut census = Census::new(retired);
    let mut decoder = Decoder::new(Input::stream(input), retired, Some(&mut census));
    target.decode(&mut decoder).and_then(|()| decoder.finish()).map_err(|error| *error)?;
    if !decoder.has_buffered {
        return Ok(());
    }
    drop(decoder);

    census.compare(&|encoder| target.encode_again(encoder)).map(drop)
}

/// [`read_into`] for a value in format 2 that fills `bytes`.
pub(crate) fn read_cbor<T: Serialize + DeserializeOwned>(
    bytes: &[u8],
    retired: &[&str],
) -> Result<T, DecodeError> {
    let mut input = io::BufReader::with_capacity(bytes.len(), bytes);
    let mut value = CborOnly(None);
    read_into(Format::Cbor, &mut input, retired, &mut value)?;

    let is_at_end = input.buffer().is_empty() && input.get_ref().is_empty();
    value.0.filter(|_| is_at_end).ok_or(DecodeError::TrailingBytes)
}

/// The inverse of [`read_cbor`]. Does not verify the round trip.
pub(crate) fn write_cbor<T: Serialize>(value: &T) -> Result<Vec<u8>, EncodeError> {
    let mut bytes = vec![];
    value.serialize(Encoder::<dyn Sink>::new(&mut Output(&mut bytes))).map_err(|error| *error)?;
    Ok(bytes)
}

/// What an encoded command must decode to.
struct Expected<T> {
    /// Only this distinguishes untagged variants with equal contents.
    discriminant: mem::Discriminant<T>,
    fingerprint: u64,
}

impl<T: Serialize> Expected<T> {
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn of(command: &T) -> Result<Expected<T>, EncodeError> {
        Ok(Expected {
            fingerprint: fingerprint(command)?,
            discriminant: mem::discriminant(command),
        })
    }

    #[inline]
    fn verify(self, decoded: &T) -> Result<(), Box<EncodeError>> {
        let is_same = mem::discriminant(decoded) == self.discriminant
            && fingerprint(decoded)? == self.fingerprint;
        if is_same { Ok(()) } else { Err(EncodeError::Altered.into()) }
    }
}

/// Decodes a command again, with a census. Returns the empty fields that serde dropped from its
/// buffers.
#[cold]
fn audit_command(
    body: &[u8],
    retired: &[&str],
    command: &mut dyn Target,
) -> Result<Vec<String>, DecodeError> {
    let mut census = Census::new(retired);
    let mut decoder = Decoder::new(Input::slice(body), retired, Some(&mut census));
    command.decode(&mut decoder).and_then(|()| decoder.finish()).map_err(|error| *error)?;
    drop(decoder);

    census.compare(&|encoder| command.encode_again(encoder))
}

#[cold]
fn report_once(mut names: Vec<String>, report: &mut dyn FnMut(&str)) {
    names.sort();
    names.dedup();
    names.iter().for_each(|name| report(name));
}

fn encodes_to<T: Serialize>(value: &T, bytes: &[u8]) -> bool {
    let mut encoded = Vec::with_capacity(bytes.len());
    encode(value, &mut Output(&mut encoded)).is_ok() && encoded == bytes
}
