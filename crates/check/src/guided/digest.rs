//! Digests of values, and of how two values compare.
//!
//! Example: `[1, 2]` relates to `[1, 2, 2]` as `[4]` does to `[4, 4]`: it is a proper prefix with
//! the same last item.

use heardof_core::Datum;
use heardof_core::context::Coin;
use std::cmp::Ordering;
use std::hash::{Hash, Hasher};

/// A hash that is the same on every run, and good enough to stand for its value.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Digest(u64);

impl Digest {
    pub(super) fn of(value: &impl Hash) -> Digest {
        Digest::default().and(value)
    }

    /// The digest of this one's value, followed by `value`.
    #[inline]
    pub(super) fn and(mut self, value: impl Hash) -> Digest {
        value.hash(&mut self);
        self
    }

    /// The digest of a multiset.
    pub(super) fn sum(items: impl Iterator<Item = Digest>) -> Digest {
        Digest(Coin::scramble(items.fold(0, |sum, item| item.0.wrapping_add(sum))))
    }
}

impl Hasher for Digest {
    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.write_u8(*byte));
    }

    #[inline]
    fn write_u8(&mut self, word: u8) {
        self.write_u64(word.into());
    }

    #[inline]
    fn write_u32(&mut self, word: u32) {
        self.write_u64(word.into());
    }

    #[inline]
    fn write_usize(&mut self, word: usize) {
        self.write_u64(word as u64);
    }

    #[inline]
    fn write_u64(&mut self, word: u64) {
        // One folded multiplication, with digits of pi and of the golden ratio.
        let product = u128::from(self.0 ^ word ^ 0x243f_6a88_85a3_08d3) * 0x9e37_79b9_7f4a_7c15;
        self.0 = product as u64 ^ (product >> 64) as u64;
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

/// How two values of one type compare. It has few results, however large the values grow.
pub(super) fn relation(a: &Datum, b: &Datum) -> Digest {
    if let Some((a, b)) = a.as_sequence().zip(b.as_sequence()) {
        let is_nested = a.starts_with(b) || b.starts_with(a);
        return collections(a.len().cmp(&b.len()), a.last().cmp(&b.last()), is_nested);
    }

    match (a, b) {
        (Datum::Set(a), Datum::Set(b)) => {
            let is_nested = a.is_subset(b) || b.is_subset(a);
            collections(a.len().cmp(&b.len()), Ordering::Equal, is_nested)
        }
        (Datum::Map(a), Datum::Map(b)) => {
            let mut shared =
                a.iter().filter_map(|(key, value)| Some((key, value.cmp(b.get(key)?))));
            let difference = shared.find(|(_, order)| order.is_ne());

            // The first process in a map is arbitrary.
            let order = difference.filter(|(key, _)| !matches!(key, Datum::Pid(_)));
            let order = order.map_or(Ordering::Equal, |(_, order)| order);
            collections(a.len().cmp(&b.len()), order, difference.is_none())
                .and((a.is_empty(), b.is_empty()))
        }
        _ => Digest::of(&(a.cmp(b), variant(a), variant(b))),
    }
}

/// Which alternative of its type a value is.
pub(super) fn variant(value: &Datum) -> u32 {
    match value {
        Datum::Variant(number, ..) => *number,
        Datum::Option(inner) => inner.is_some().into(),
        Datum::Bool(value) => (*value).into(),
        _ => 0,
    }
}

/// The variants and truth values that occur in a value, as a mask of their hashes.
pub(super) fn alternatives(value: &Datum) -> u64 {
    let of_all = |parts: &mut dyn Iterator<Item = &Datum>| {
        parts.fold(0, |all, part| all | alternatives(part))
    };
    match value {
        Datum::Tuple(parts) => of_all(&mut parts.iter()),
        Datum::Set(parts) => of_all(&mut parts.iter()),
        Datum::Map(entries) => of_all(&mut entries.values()),
        Datum::Struct(_, _, fields) => {
            let each = fields.iter().enumerate();
            each.fold(0, |all, (k, field)| all | alternatives(field).rotate_left(7 * k as u32))
        }
        Datum::Variant(number, _, _, parts) => {
            (1 | of_all(&mut parts.iter()) << 1).rotate_left(5 * number)
        }
        Datum::Option(Some(inner)) => 2 | alternatives(inner).rotate_left(2),
        Datum::Option(None) | Datum::Bool(_) => 1 << variant(value),
        _ => 0,
    }
}

fn collections(lengths: Ordering, items: Ordering, is_nested: bool) -> Digest {
    Digest::of(&(lengths, items, is_nested))
}
