//! Passes a stored scalar to a serde visitor. For example, `Head::Negative(0)` becomes
//! `visit_i64(-1)`.

use super::error::{DecodeError, fail};
use super::input::Result;
use super::wire::Head;
use serde::de::Visitor;

/// Serde's visitors for integers check the range.
#[cfg_attr(not(debug_assertions), inline(always))]
pub(super) fn visit_scalar<'de, V: Visitor<'de>>(head: Head, visitor: V) -> Result<V::Value> {
    match head {
        Head::Unsigned(n) => visitor.visit_u64(n),
        Head::Negative(n) => match i64::try_from(n) {
            Ok(n) => visitor.visit_i64(!n),
            Err(_) => visitor.visit_i128(!i128::from(n)),
        },
        Head::BigUnsigned(n) => visitor.visit_u128(u128::from_be_bytes(n)),
        Head::BigNegative(n) => match i128::from_be_bytes(n) {
            n @ 0.. => visitor.visit_i128(!n),
            _ => fail(DecodeError::Malformed { byte: n[0] }),
        },
        Head::F32(number) => visitor.visit_f32(number),
        Head::F64(number) => visitor.visit_f64(number),
        Head::Bool(value) => visitor.visit_bool(value),
        Head::None => visitor.visit_none(),
        Head::Unit => visitor.visit_unit(),
        Head::Some | Head::Text(_) | Head::Bytes(_) | Head::Array(_) | Head::Map(_) => {
            unreachable!("the caller handles longer items")
        }
    }
}
