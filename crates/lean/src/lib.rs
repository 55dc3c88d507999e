//! Maps, sets and sorting that compile to little code. **No stable API.**
//!
//! The standard library instantiates some hundred functions for each type of B-tree, and its whole
//! sort for each closure. Code that no public signature shows uses [`SortedMap`] and [`SortedSet`]
//! instead. The methods of the traits give the standard results from shared code. They are slower
//! on long inputs, so inner loops use the standard ones.

#[doc(hidden)]
pub mod map;
#[doc(hidden)]
pub mod set;

#[doc(hidden)]
pub use {map::SortedMap, set::SortedSet};

use std::cmp::Ordering;

/// Collects by insertion.
pub trait LeanCollect: Iterator + Sized {
    /// Like `collect` into a `BTreeMap` or `BTreeSet`. Of equal keys, the first is kept, with the
    /// last value.
    fn lean_collect<C: Default + Extend<Self::Item>>(self) -> C {
        let mut collection = C::default();
        collection.extend(self);
        collection
    }
}

impl<I: Iterator> LeanCollect for I {}

/// Stable sorts.
pub trait LeanSort<T> {
    /// Like [`slice::sort_by`].
    fn lean_sort_by(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    /// Like [`slice::sort_by_key`].
    fn lean_sort_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.lean_sort_by(|a, b| key(a).cmp(&key(b)));
    }

    /// Like [`slice::sort`].
    fn lean_sort(&mut self)
    where
        T: Ord,
    {
        self.lean_sort_by(T::cmp);
    }
}

impl<T> LeanSort<T> for [T] {
    fn lean_sort_by(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        for (a, b) in sorting_swaps(self.len(), &mut |a, b| compare(&self[a], &self[b])) {
            self.swap(a, b);
        }
    }
}

/// The swaps that sort a slice. `compare` takes the original indices of two items.
fn sorting_swaps(
    length: usize,
    compare: &mut dyn FnMut(usize, usize) -> Ordering,
) -> Vec<(usize, usize)> {
    let mut sources: Vec<usize> = (0..length).collect();
    sources.sort_by(|a, b| compare(*a, *b));

    // Follows each cycle of the permutation once: a finished position becomes its own source.
    let mut swaps = vec![];
    for start in 0..length {
        let mut position = start;
        loop {
            let source = std::mem::replace(&mut sources[position], position);
            if source == start {
                break;
            }
            swaps.push((position, source));
            position = source;
        }
    }
    swaps
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    /// All lists of up to five keys out of five. Each key is paired with its position.
    fn lists() -> impl Iterator<Item = Vec<(u32, u32)>> {
        (0..=5).flat_map(|length| {
            (0..5_u32.pow(length))
                .map(move |digits| (0..length).map(|k| (digits / 5_u32.pow(k) % 5, k)).collect())
        })
    }

    #[test]
    fn sorts_like_the_standard_library() {
        for mut list in lists() {
            let mut expected = list.clone();
            expected.sort_by_key(|(key, _)| *key);

            list.lean_sort_by_key(|(key, _)| *key);
            assert_eq!(list, expected);
        }
    }

    #[test]
    fn collects_like_the_standard_library() {
        for list in lists() {
            let map: BTreeMap<u32, u32> = list.iter().copied().lean_collect();
            assert_eq!(map, BTreeMap::from_iter(list));
        }
    }
}
