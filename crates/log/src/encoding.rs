//! Encodes commands and snapshots. A value is read back unchanged, or the result is an error.
//!
//! Format 1 is positional MessagePack. Format 2 is CBOR with field and variant names; [`wire`]
//! describes it. For example, `encode_command(Format::Cbor, &Some(7), &mut out)` appends
//! `C1 02 CE 07`, and [`decode_command`] returns `Some(7)` for these bytes.

mod census;
#[cfg(test)]
mod change_tests;
mod decoder;
mod encoder;
mod error;
mod fingerprint;
mod input;
mod scalar;
#[cfg(test)]
pub(crate) mod shapes;
#[cfg(test)]
mod tests;
mod wire;

pub(crate) use error::{DecodeError, EncodeError};
pub(crate) use fingerprint::fingerprint;

use census::Census;
use decoder::{Decoder, EmptyFields};
use encoder::{Output, encode};
use input::{Slice, Stream};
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
    format: Format,
    command: &T,
    out: &mut Vec<u8>,
) -> Result<(), EncodeError> {
    let start = out.len();
    append_verified(format, command, out).inspect_err(|_| out.truncate(start))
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
#[inline]
pub(crate) fn decode_command<T: Serialize + DeserializeOwned>(
    bytes: &[u8],
    retired: &[&str],
    dropped: &mut impl FnMut(&str),
) -> Result<T, DecodeError> {
    if command_format(bytes)? == Format::MessagePack {
        return Ok(rmp_serde::from_slice(bytes)?);
    }
    let body = &bytes[2..];
    let mut decoder = Decoder::new(Slice::new(body), retired, EmptyFields::Drop, ());
    let command = decoder.read_all().map_err(|error| *error)?;
    if decoder.has_buffered && !encodes_to(&command, body) {
        decoder.dropped.append(&mut audit_command::<T>(body, retired)?);
    }
    if !decoder.dropped.is_empty() {
        report_once(mem::take(&mut decoder.dropped), dropped);
    }
    Ok(command)
}

/// Writes `value` without a prefix, in many small writes: `out` should be buffered. Does not flush,
/// and does not verify the round trip.
pub(crate) fn write_value<T: Serialize>(
    format: Format,
    value: &T,
    mut out: impl io::Write,
) -> Result<(), EncodeError> {
    match format {
        Format::MessagePack => {
            // `rmp_serde` limits the nesting only when it reads.
            fingerprint(value)?;
            Ok(rmp_serde::encode::write(&mut out, value)?)
        }
        Format::Cbor => encode(value, &mut Output(out)),
    }
}

/// Reads exactly one value. In format 2, a stored field that `T` does not know is an error, unless
/// its name is in `retired`.
pub(crate) fn read_value<T: Serialize + DeserializeOwned>(
    format: Format,
    input: &mut impl io::BufRead,
    retired: &[&str],
) -> Result<T, DecodeError> {
    if format == Format::MessagePack {
        return Ok(rmp_serde::from_read(input)?);
    }
    // A stream cannot be read twice, so the census runs before it is known to be needed.
    let mut census = Census::new(retired);
    let mut decoder = Decoder::new(Stream::new(input), retired, EmptyFields::Refuse, &mut census);
    let value = decoder.read().map_err(|error| *error)?;
    if decoder.has_buffered
        && let Some(field) = census.compare(&value)?.into_iter().find(|field| !field.may_be_skipped)
    {
        return Err(DecodeError::UnknownField { name: field.name });
    }
    Ok(value)
}

fn append_verified<T: Serialize + DeserializeOwned>(
    format: Format,
    command: &T,
    out: &mut Vec<u8>,
) -> Result<(), EncodeError> {
    // This comes first because it enforces the nesting limit for format 1 too.
    let expected = fingerprint(command)?;
    let start = out.len();
    let decoded: T = match format {
        Format::MessagePack => {
            rmp_serde::encode::write(out, command)?;
            rmp_serde::from_slice(&out[start..])
                .map_err(|error| EncodeError::Unreadable(error.into()))?
        }
        Format::Cbor => {
            out.extend_from_slice(&[COMMAND_MARKER, format.number()]);
            encode(command, &mut Output(&mut *out))?;
            let mut decoder =
                Decoder::new(Slice::new(&out[start + 2..]), &[], EmptyFields::Drop, ());
            decoder.read_all().map_err(|error| EncodeError::Unreadable(*error))?
        }
    };
    // Only the discriminant distinguishes untagged variants with equal contents.
    let is_same = mem::discriminant(command) == mem::discriminant(&decoded)
        && fingerprint(&decoded)? == expected;
    if is_same { Ok(()) } else { Err(EncodeError::Altered) }
}

/// Decodes a command again, with a census. Returns the empty fields that serde dropped from its
/// buffers.
#[cold]
fn audit_command<T: Serialize + DeserializeOwned>(
    body: &[u8],
    retired: &[&str],
) -> Result<Vec<String>, DecodeError> {
    let mut census = Census::new(retired);
    let command: T = Decoder::new(Slice::new(body), retired, EmptyFields::Drop, &mut census)
        .read_all()
        .map_err(|error| *error)?;
    Ok(census.compare(&command)?.into_iter().map(|field| field.name).collect())
}

#[cold]
fn report_once(mut names: Vec<String>, report: &mut dyn FnMut(&str)) {
    names.sort();
    names.dedup();
    names.iter().for_each(|name| report(name));
}

fn encodes_to<T: Serialize>(value: &T, bytes: &[u8]) -> bool {
    let mut output = Output(Expected(bytes));
    encode(value, &mut output).is_ok() && output.0.0.is_empty()
}

/// A writer that accepts only these bytes.
struct Expected<'a>(&'a [u8]);

impl io::Write for Expected<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.write_all(bytes).map(|()| bytes.len())
    }

    #[inline]
    fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.0 = self.0.strip_prefix(bytes).ok_or(io::ErrorKind::InvalidData)?;
        Ok(())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
