//! Machine words: which numbers a sort has. `usize` has 64 bits, on every machine.

use crate::datum::{Datum, Sort};
use crate::standard::{NANOS_PER_SECOND, NANOSECONDS};
use std::ops::RangeInclusive;

/// The words other than `usize` that values can have.
pub const WORDS: [&str; 6] = ["u8", "u16", "u32", "u64", "i32", "i64"];

fn numbers<T: Into<i128>>(least: T, most: T) -> RangeInclusive<i128> {
    least.into()..=most.into()
}

impl Sort {
    /// The numbers of this sort; none where its values are no numbers.
    pub fn range(&self) -> Option<RangeInclusive<i128>> {
        Some(match self {
            Sort::Nat | Sort::Word("u64") => numbers(u64::MIN, u64::MAX),
            Sort::Word("u8") => numbers(u8::MIN, u8::MAX),
            Sort::Word("u16") => numbers(u16::MIN, u16::MAX),
            Sort::Word("u32") => numbers(u32::MIN, u32::MAX),
            Sort::Word(NANOSECONDS) => numbers(0, NANOS_PER_SECOND - 1),
            Sort::Word("i32") => numbers(i32::MIN, i32::MAX),
            Sort::Word("i64") => numbers(i64::MIN, i64::MAX),
            _ => return None,
        })
    }

    /// A number as a value of this sort; none where it is out of range.
    pub fn number(&self, k: i128) -> Option<Datum> {
        let range = self.range()?;
        if !range.contains(&k) {
            return None;
        }
        if *range.start() < 0 {
            i64::try_from(k).ok().map(Datum::Int)
        } else {
            u64::try_from(k).ok().map(Datum::Nat)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_word_has_numbers() {
        assert!(WORDS.iter().all(|name| Sort::Word(name).range().is_some()));
        assert_eq!((Sort::Bool.range(), Sort::Word("u128").range()), (None, None));
    }
}
