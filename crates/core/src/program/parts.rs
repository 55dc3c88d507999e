//! Typed views of an [`AnyValue`]. Inference guarantees the type; a mismatch makes the step stuck.

use super::step::{Step, wrong};
use super::value::{AnyValue, Bare};
use crate::semantics::Stuck;
use crate::{Datum, Phase, Pid};

#[inline]
pub(super) fn pid(value: &AnyValue) -> Step<Pid> {
    if let Bare::Pid(p) = value.bare { Ok(p) } else { wrong("not a process id") }
}

pub(super) fn phase(value: &AnyValue) -> Step<Phase> {
    if let Bare::Phase(phase) = value.bare { Ok(phase) } else { wrong("not a phase") }
}

#[inline]
pub(super) fn nat(value: &AnyValue) -> Step<u64> {
    if let Bare::Nat(k) = value.bare { Ok(k) } else { wrong("not a number") }
}

pub(super) fn usize(value: &AnyValue) -> Step<usize> {
    nat(value).map(narrow)
}

/// A position in a collection. One beyond the target's `usize` is beyond every collection.
pub(super) fn position(value: &AnyValue) -> Step<usize> {
    Ok(usize::try_from(nat(value)?).unwrap_or(usize::MAX))
}

/// An algorithm's `usize` has 64 bits. A target with fewer gives up, because a truncated number or
/// a stuck step would change the verdict.
#[inline]
pub(super) fn narrow(k: u64) -> usize {
    usize::try_from(k).unwrap_or_else(|_| panic!("the count {k} needs a 64-bit target"))
}

#[inline]
pub(super) fn fields(value: &AnyValue) -> Step<&[AnyValue]> {
    if let Bare::Fields(fields) = &value.bare {
        Ok(fields)
    } else {
        wrong("only structs and tuples have fields")
    }
}

#[inline]
pub(super) fn elements(value: &AnyValue) -> Step<&[AnyValue]> {
    if let Bare::Set(elements) = &value.bare { Ok(elements) } else { wrong("not a set") }
}

pub(super) fn entries(value: &AnyValue) -> Step<&[(AnyValue, AnyValue)]> {
    if let Bare::Map(entries) = &value.bare { Ok(entries) } else { wrong("not a map") }
}

/// A number of any integer type.
pub(super) fn integer(value: &AnyValue) -> Step<i128> {
    match value.bare {
        Bare::Nat(k) => Ok(k.into()),
        Bare::Int(k) => Ok(k.into()),
        _ => wrong("not a number"),
    }
}

/// The value of a number that a sort has computed.
pub(super) fn number(number: Datum) -> AnyValue {
    AnyValue::bare(match number {
        Datum::Nat(k) => Bare::Nat(k),
        Datum::Int(k) => Bare::Int(k),
        _ => Bare::Unit,
    })
}

/// The most elements of a sequence that a step builds.
const MAX_SEQUENCE_LEN: usize = 1 << 20;

/// `len`, if a sequence may be so long.
pub(super) fn sequence_len(len: usize) -> Step<usize> {
    if len <= MAX_SEQUENCE_LEN { Ok(len) } else { wrong(super::step::TOO_LONG) }
}

/// The union of two sets.
pub(super) fn union(a: &AnyValue, b: &AnyValue) -> Step<AnyValue> {
    Ok(AnyValue::set([elements(a)?, elements(b)?].concat()))
}

/// The modulus of a rotation.
pub(super) fn ring_size(n: usize) -> Step<usize> {
    if n == 0 { Err(Box::new(Stuck::DivisionByZero)) } else { Ok(n) }
}
