//! Why a value cannot be encoded or decoded, for example
//! `DecodeError::UnknownField { name: "credit".into() }`.

use super::wire::MAX_DEPTH;
use std::fmt::Display;
use std::io;

/// Why a value cannot be encoded.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum EncodeError {
    /// The encoded value decodes to a different value.
    #[error(
        "the value would be read back as a different value; check untagged enums and skipped \
         fields"
    )]
    Altered,
    /// The encoded value does not decode.
    #[error("the value could not be read back: {0}")]
    Unreadable(DecodeError),
    /// The value exceeds the nesting limit.
    #[error("the value is nested more than {MAX_DEPTH} levels deep")]
    TooDeep,
    /// `Serialize` wrote another number of elements than it announced.
    #[error("`Serialize` wrote another number of elements than it announced")]
    WrongLength,
    /// `Serialize` returned an error.
    #[error("the value cannot be serialized: {message}")]
    Serialize { message: String },
    /// The writer failed.
    #[error("writing the value failed: {message}")]
    Io { kind: io::ErrorKind, message: String },
}

/// Why stored bytes cannot be decoded.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum DecodeError {
    /// This program does not implement the format.
    #[error("the data has format {number}, which this program cannot read")]
    UnknownFormat { number: u8 },
    /// The type would drop a stored field.
    #[error("the stored field `{name}` is unknown to this program and is not listed as retired")]
    UnknownField { name: String },
    /// The type lacks a stored variant.
    #[error("the stored variant `{name}` is unknown to this program")]
    UnknownVariant { name: String },
    /// The type requires a field that is not stored.
    #[error("the field `{name}` is not stored and has no `#[serde(default)]`")]
    MissingField { name: &'static str },
    /// The type would round a stored number.
    #[error("a stored number has no exact value in the floating-point type of this program")]
    InexactNumber,
    /// The type would round a number or drop content in this field. The name is empty for a value
    /// outside of all fields.
    #[error("this program would round or drop a part of the stored {}", if name.is_empty() { "value".into() } else { format!("field `{name}`") })]
    AlteredField { name: String },
    /// The type reads fewer elements than are stored.
    #[error("a stored tuple or collection has more elements than this program reads")]
    ExtraElements,
    /// `Deserialize` returned an error, usually because the stored value has another type.
    #[error("the stored value does not match the type in this program: {message}")]
    Mismatch { message: String },
    /// The decoded value cannot be serialized, which the search for dropped fields requires.
    #[error("the decoded value cannot be checked for dropped fields: {message}")]
    Unverifiable { message: String },
    /// The value exceeds the nesting limit.
    #[error("the stored value is nested more than {MAX_DEPTH} levels deep")]
    TooDeep,
    /// The input ends inside the value.
    #[error("the data ends inside a value")]
    Truncated,
    /// The input continues after the value.
    #[error("the data continues after the value")]
    TrailingBytes,
    /// This byte is invalid at its position.
    #[error("the data is malformed: unexpected byte {byte:#04x}")]
    Malformed { byte: u8 },
    /// A string is not UTF-8.
    #[error("a stored string is not UTF-8")]
    InvalidUtf8,
    /// The reader failed.
    #[error("reading the value failed: {message}")]
    Io { kind: io::ErrorKind, message: String },
}

// Serde passes errors through every level of a value. Boxing keeps its results and stack frames
// small.
impl serde::ser::Error for Box<EncodeError> {
    #[cold]
    fn custom<T: Display>(message: T) -> Self {
        Box::new(EncodeError::Serialize { message: message.to_string() })
    }
}

impl serde::de::Error for Box<DecodeError> {
    #[cold]
    fn custom<T: Display>(message: T) -> Self {
        Box::new(DecodeError::Mismatch { message: message.to_string() })
    }

    #[cold]
    fn unknown_variant(name: &str, _: &'static [&'static str]) -> Self {
        Box::new(DecodeError::UnknownVariant { name: name.into() })
    }

    #[cold]
    fn unknown_field(name: &str, _: &'static [&'static str]) -> Self {
        Box::new(DecodeError::UnknownField { name: name.into() })
    }

    #[cold]
    fn missing_field(name: &'static str) -> Self {
        Box::new(DecodeError::MissingField { name })
    }
}

impl From<io::Error> for EncodeError {
    #[cold]
    fn from(error: io::Error) -> Self {
        Self::Io { kind: error.kind(), message: error.to_string() }
    }
}

impl From<io::Error> for DecodeError {
    #[cold]
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::UnexpectedEof => Self::Truncated,
            kind => Self::Io { kind, message: error.to_string() },
        }
    }
}

impl From<rmp_serde::decode::Error> for DecodeError {
    fn from(error: rmp_serde::decode::Error) -> Self {
        use rmp_serde::decode::Error;
        match error {
            Error::InvalidMarkerRead(error) | Error::InvalidDataRead(error) => error.into(),
            Error::DepthLimitExceeded => Self::TooDeep,
            other => Self::Mismatch { message: other.to_string() },
        }
    }
}

/// Boxes an error outside of the hot path.
#[cold]
#[inline(never)]
pub(super) fn fail<T, E>(error: E) -> Result<T, Box<E>> {
    Err(Box::new(error))
}
