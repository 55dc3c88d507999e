//! The seeded generator of samples.
//!
//! Example: `Random::new(7).below(6)` is the same number on every machine.

use heardof_core::context::Coin;

/// SplitMix64 of a counter.
pub(crate) struct Random(u64);

impl Random {
    pub(crate) fn new(seed: u64) -> Random {
        Random(Coin::scramble(seed))
    }

    /// A number in `0..end`, where `end` is positive.
    pub(crate) fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_add(1);
        ((u128::from(Coin::scramble(self.0)) * end as u128) >> 64) as usize
    }

    pub(crate) fn one_in(&mut self, times: usize) -> bool {
        self.below(times) == 0
    }

    /// One of `items`, which are not empty.
    pub(crate) fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len())]
    }

    /// A subset of `mask` with `size` elements, or all of it.
    pub(crate) fn subset(&mut self, mask: u64, size: usize) -> u64 {
        let (mut chosen, mut rest) = (0u64, mask);
        for left in (1..=mask.count_ones() as usize).rev() {
            let lowest = 1 << rest.trailing_zeros();
            rest &= !lowest;
            if self.below(left) + (chosen.count_ones() as usize) < size {
                chosen |= lowest;
            }
        }
        chosen
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn every_subset_of_the_size_is_drawn_and_no_other() {
        let mut random = Random::new(0);
        for (size, count) in [(0, 1), (1, 4), (2, 6), (4, 1), (9, 1)] {
            let drawn: BTreeSet<u64> = (0..200).map(|_| random.subset(0b101101, size)).collect();
            assert!(
                drawn
                    .iter()
                    .all(|set| set & !0b101101 == 0 && set.count_ones() as usize == size.min(4)),
                "{drawn:?}"
            );
            assert_eq!(drawn.len(), count);
        }
    }
}
