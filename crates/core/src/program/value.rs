//! Values of a running text.
//!
//! The layers of `Some` around a value are counted, not built, so that an option of a number is as
//! cheap as the number.
//!
//! Worked example: `Some(Some(3))` is the number 3 below two layers, `Some(None)` is `None` below
//! one, and `None` is `None` below none. The order of two values of one sort is the derived order
//! of the Rust type: fewer layers come first, for where they end there is `None`.

use crate::{Phase, Pid, Set};
use std::cmp::Ordering;
use std::sync::Arc;

/// A value of any sort. The code that handles it knows the sort.
#[derive(Clone, Eq, Hash, Debug)]
#[expect(clippy::derived_hash_with_manual_eq, reason = "`eq` is the derived one with shortcuts")]
pub struct AnyValue {
    /// How many layers of `Some` are around it.
    pub(super) layers: u32,
    pub(super) bare: Bare,
}

/// What is below the layers of `Some`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) enum Bare {
    None,
    Unit,
    Bool(bool),
    /// `usize` and unsigned words; also what `ready` answers, see [`super::answer`].
    Nat(u64),
    /// Signed words.
    Int(i64),
    Pid(Pid),
    Phase(Phase),
    Text(Arc<str>),
    /// The fields of a struct, or the items of a tuple.
    Fields(Arc<[AnyValue]>),
    /// The number of the variant, and its fields.
    Variant(u32, Arc<[AnyValue]>),
    /// The elements in order.
    Set(Arc<[AnyValue]>),
    /// The entries in the order of keys.
    Map(Arc<[(AnyValue, AnyValue)]>),
    /// Only during a step: a mailbox or an outbox that the text has made, by its number.
    Made(u32),
}

impl PartialEq for AnyValue {
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        self.layers == other.layers
            && match (&self.bare, &other.bare) {
                (Bare::Nat(a), Bare::Nat(b)) => a == b,
                (Bare::Pid(a), Bare::Pid(b)) => a == b,
                (Bare::Phase(a), Bare::Phase(b)) => a == b,
                (Bare::Bool(a), Bare::Bool(b)) => a == b,
                // Equal values mostly share their parts, and `Arc` does not use that for slices.
                (Bare::Fields(a), Bare::Fields(b)) | (Bare::Set(a), Bare::Set(b))
                    if Arc::ptr_eq(a, b) =>
                {
                    true
                }
                (Bare::Map(a), Bare::Map(b)) if Arc::ptr_eq(a, b) => true,
                (a, b) => a == b,
            }
    }
}

impl PartialOrd for AnyValue {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for AnyValue {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        match (&self.bare, &other.bare) {
            _ if self.layers != other.layers => self.layers.cmp(&other.layers),
            // Most are numbers.
            (Bare::Nat(a), Bare::Nat(b)) => a.cmp(b),
            (a, b) => a.compared(b),
        }
    }
}

impl Bare {
    /// The derived order. It is recursive, and would keep its callers from being inlined.
    #[inline(never)]
    fn compared(&self, other: &Bare) -> Ordering {
        self.cmp(other)
    }
}

impl AnyValue {
    pub(super) const UNIT: AnyValue = AnyValue::bare(Bare::Unit);
    pub(super) const NONE: AnyValue = AnyValue::bare(Bare::None);

    pub(super) const fn bare(bare: Bare) -> AnyValue {
        AnyValue { layers: 0, bare }
    }
    #[inline]
    pub(super) fn nat(k: u64) -> AnyValue {
        AnyValue::bare(Bare::Nat(k))
    }
    #[inline]
    pub(super) fn bool(b: bool) -> AnyValue {
        AnyValue::bare(Bare::Bool(b))
    }
    #[inline]
    pub(super) fn pid(p: Pid) -> AnyValue {
        AnyValue::bare(Bare::Pid(p))
    }
    pub(super) fn phase(p: Phase) -> AnyValue {
        AnyValue::bare(Bare::Phase(p))
    }
    pub(super) fn fields(fields: Vec<AnyValue>) -> AnyValue {
        AnyValue::bare(Bare::Fields(fields.into()))
    }
    /// The set of these elements.
    pub(super) fn set(mut elements: Vec<AnyValue>) -> AnyValue {
        if !elements.is_sorted_by(|a, b| a < b) {
            elements.sort();
            elements.dedup();
        }
        AnyValue::bare(Bare::Set(elements.into()))
    }
    pub(super) fn pids(pids: &Set<Pid>) -> AnyValue {
        AnyValue::bare(Bare::Set(pids.iter().map(|p| AnyValue::pid(*p)).collect()))
    }
    /// `Some(self)`
    #[inline]
    pub(super) fn some(mut self) -> AnyValue {
        self.layers += 1;
        self
    }
    pub(super) fn option(value: Option<AnyValue>) -> AnyValue {
        value.map_or(AnyValue::NONE, AnyValue::some)
    }
    /// Whether it is an option and `Some`.
    #[inline]
    pub(super) fn is_some(&self) -> bool {
        self.layers > 0
    }
    /// What is inside of `Some`.
    #[inline]
    pub(super) fn inside(mut self) -> Option<AnyValue> {
        self.layers = self.layers.checked_sub(1)?;
        Some(self)
    }
}
