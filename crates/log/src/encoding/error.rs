//! Why a value cannot be encoded or decoded, for example `DecodeError::UnknownField { name: "credit".into() }`.

use super::wire::MAX_DEPTH;
use std::fmt::{self, Display};
use std::io;

/// Why a value cannot be encoded.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum EncodeError {
    /// The encoded value decodes to a different value.
    Altered,
    /// The encoded value does not decode.
    Unreadable(DecodeError),
    /// The value exceeds the nesting limit.
    TooDeep,
    /// `Serialize` wrote another number of elements than it announced.
    WrongLength,
    /// `Serialize` returned an error.
    Serialize { message: String },
    /// The writer failed.
    Io { kind: io::ErrorKind, message: String },
}

/// Why stored bytes cannot be decoded.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum DecodeError {
    /// This program does not implement the format.
    UnknownFormat { number: u8 },
    /// The type would drop a stored field.
    UnknownField { name: String },
    /// The type lacks a stored variant.
    UnknownVariant { name: String },
    /// The type requires a field that is not stored.
    MissingField { name: &'static str },
    /// The type would round a stored number.
    InexactNumber,
    /// The type would round a number or drop content in this field. The name is empty for a value outside of all fields.
    AlteredField { name: String },
    /// The type reads fewer elements than are stored.
    ExtraElements,
    /// `Deserialize` returned an error, usually because the stored value has another type.
    Mismatch { message: String },
    /// The decoded value cannot be serialized, which the search for dropped fields requires.
    Unverifiable { message: String },
    /// The value exceeds the nesting limit.
    TooDeep,
    /// The input ends inside the value.
    Truncated,
    /// The input continues after the value.
    TrailingBytes,
    /// This byte is invalid at its position.
    Malformed { byte: u8 },
    /// A string is not UTF-8.
    InvalidUtf8,
    /// The reader failed.
    Io { kind: io::ErrorKind, message: String },
}

impl Display for EncodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Altered => write!(f, "the value would be read back as a different value; check untagged enums and skipped fields"),
            Self::Unreadable(error) => write!(f, "the value could not be read back: {error}"),
            Self::TooDeep => write!(f, "the value is nested more than {MAX_DEPTH} levels deep"),
            Self::WrongLength => write!(f, "`Serialize` wrote another number of elements than it announced"),
            Self::Serialize { message } => write!(f, "the value cannot be serialized: {message}"),
            Self::Io { message, .. } => write!(f, "writing the value failed: {message}"),
        }
    }
}

impl Display for DecodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UnknownFormat { number } => write!(f, "the data has format {number}, which this program cannot read"),
            Self::UnknownField { name } => write!(f, "the stored field `{name}` is unknown to this program and is not listed as retired"),
            Self::UnknownVariant { name } => write!(f, "the stored variant `{name}` is unknown to this program"),
            Self::MissingField { name } => write!(f, "the field `{name}` is not stored and has no `#[serde(default)]`"),
            Self::InexactNumber => write!(f, "a stored number has no exact value in the floating-point type of this program"),
            Self::AlteredField { name } if name.is_empty() => write!(f, "this program would round or drop a part of the stored value"),
            Self::AlteredField { name } => write!(f, "this program would round or drop a part of the stored field `{name}`"),
            Self::ExtraElements => write!(f, "a stored tuple or collection has more elements than this program reads"),
            Self::Mismatch { message } => write!(f, "the stored value does not match the type in this program: {message}"),
            Self::Unverifiable { message } => write!(f, "the decoded value cannot be checked for dropped fields: {message}"),
            Self::TooDeep => write!(f, "the stored value is nested more than {MAX_DEPTH} levels deep"),
            Self::Truncated => write!(f, "the data ends inside a value"),
            Self::TrailingBytes => write!(f, "the data continues after the value"),
            Self::Malformed { byte } => write!(f, "the data is malformed: unexpected byte {byte:#04x}"),
            Self::InvalidUtf8 => write!(f, "a stored string is not UTF-8"),
            Self::Io { message, .. } => write!(f, "reading the value failed: {message}"),
        }
    }
}

impl std::error::Error for EncodeError {}
impl std::error::Error for DecodeError {}

// Serde passes errors through every level of a value. Boxing keeps its results and stack frames small.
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

impl From<rmp_serde::encode::Error> for EncodeError {
    fn from(error: rmp_serde::encode::Error) -> Self {
        match error {
            rmp_serde::encode::Error::InvalidValueWrite(error) => io::Error::from(error).into(),
            other => Self::Serialize { message: other.to_string() },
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
