//! The layout of format 2, which is well-formed CBOR (RFC 8949). For example,
//! `Point { x: Some(1) }` is `BF 61 78 CE 01 FF`.
//!
//! | serde | CBOR |
//! |---|---|
//! | integer | integer; a bignum of 16 bytes beyond 64 bits |
//! | `f32`, `f64` | float of the same width |
//! | `None`; unit, unit struct | null; undefined |
//! | `Some(x)` | tag 14, then `x` |
//! | newtype struct | its content |
//! | struct; tuple | map with field names; array; both of indefinite length |
//! | map; sequence | map; array; of definite length, or tag 15 and indefinite length |
//! | unit variant; other variant | its name; a map of length 1 from its name to its content |
//!
//! The form of the length distinguishes a struct or tuple from a collection, because `(0,)` is an
//! empty value and `vec![0]` is not. Tags 14 and 15 are private to this format.

/// The deepest nesting, in levels. A collection, struct, tuple, newtype, `Some` or variant with
/// content is one level, so a struct or tuple variant is two. In an unoptimised build, the types in
/// the tests need up to 3 KB of stack per level.
pub(super) const MAX_DEPTH: usize = 256;

// Major types, in the top three bits of an initial byte (section 3.1).
pub(super) const UNSIGNED: u8 = 0x00;
pub(super) const NEGATIVE: u8 = 0x20;
pub(super) const BYTES: u8 = 0x40;
pub(super) const TEXT: u8 = 0x60;
pub(super) const ARRAY: u8 = 0x80;
pub(super) const MAP: u8 = 0xA0;

// Complete initial bytes.
pub(super) const INDEFINITE_ARRAY: u8 = 0x9F;
pub(super) const INDEFINITE_MAP: u8 = 0xBF;
pub(super) const BIG_UNSIGNED: u8 = 0xC2;
pub(super) const BIG_NEGATIVE: u8 = 0xC3;
pub(super) const SOME: u8 = 0xCE;
pub(super) const UNKNOWN_LENGTH: u8 = 0xCF;
pub(super) const FALSE: u8 = 0xF4;
pub(super) const TRUE: u8 = 0xF5;
pub(super) const NONE: u8 = 0xF6;
pub(super) const UNIT: u8 = 0xF7;
pub(super) const F32: u8 = 0xFA;
pub(super) const F64: u8 = 0xFB;
pub(super) const BREAK: u8 = 0xFF;
pub(super) const SIXTEEN_BYTES: u8 = BYTES | 16;

/// A scalar, or the beginning of a longer item.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Head {
    Unsigned(u64),
    /// The number `-1 - n`.
    Negative(u64),
    /// Big-endian.
    BigUnsigned([u8; 16]),
    BigNegative([u8; 16]),
    F32(f32),
    F64(f64),
    Bool(bool),
    None,
    Unit,
    Some,
    /// With the length in bytes.
    Text(u64),
    Bytes(u64),
    Array(Length),
    Map(Length),
}

/// The length of an array in elements, or of a map in entries.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Length {
    Known(u64),
    /// A struct or tuple, which ends with [`BREAK`].
    Record,
    /// A collection or a struct with flattened fields, which ends with [`BREAK`].
    Unknown,
}

impl Head {
    /// Whether this is a complete item that is `None`, unit, `false`, zero or an empty string.
    pub(super) fn is_empty_scalar(self) -> bool {
        match self {
            Head::F32(number) => number.to_bits() == 0,
            Head::F64(number) => number.to_bits() == 0,
            _ => matches!(
                self,
                Head::Unsigned(0)
                    | Head::Bool(false)
                    | Head::None
                    | Head::Unit
                    | Head::Text(0)
                    | Head::Bytes(0)
            ),
        }
    }

    /// The number as an `f64`, if this is a number and the conversion is exact.
    pub(super) fn exact_f64(self) -> Option<f64> {
        let exact = |magnitude: u128| {
            let significant_bits =
                u128::BITS.saturating_sub(magnitude.leading_zeros() + magnitude.trailing_zeros());
            (significant_bits <= f64::MANTISSA_DIGITS).then_some(magnitude as f64)
        };
        match self {
            Head::F32(number) => Some(number.into()),
            Head::F64(number) => Some(number),
            Head::Unsigned(n) => exact(n.into()),
            Head::Negative(n) => Some(-exact(u128::from(n) + 1)?),
            Head::BigUnsigned(n) => exact(u128::from_be_bytes(n)),
            Head::BigNegative(n) => Some(-exact(u128::from_be_bytes(n).checked_add(1)?)?),
            _ => None,
        }
    }

    /// The number as an `f32`, if this is a number and the conversion is exact.
    pub(super) fn exact_f32(self) -> Option<f32> {
        match self {
            Head::F32(number) => Some(number),
            _ => self
                .exact_f64()
                .filter(|&wide| f64::from(wide as f32).to_bits() == wide.to_bits())
                .map(|wide| wide as f32),
        }
    }

    pub(super) fn is_number(self) -> bool {
        matches!(
            self,
            Head::Unsigned(_)
                | Head::Negative(_)
                | Head::BigUnsigned(_)
                | Head::BigNegative(_)
                | Head::F32(_)
                | Head::F64(_)
        )
    }
}
