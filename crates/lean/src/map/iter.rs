//! The iterators of a [`SortedMap`], for example [`Keys`] for `map.keys()`.
//!
//! They do without adapters such as `flatten`, which would instantiate several functions each.

use super::{Place, SortedMap};
use std::{slice, vec};

/// Some consecutive entries.
pub struct Iter<'a, K, V> {
    map: &'a SortedMap<K, V>,
    front: Place,
    /// The place after the last entry.
    back: Place,
}

/// The keys.
pub struct Keys<'a, K, V>(pub(super) Iter<'a, K, V>);

/// The values, in the order of their keys.
pub struct Values<'a, K, V>(pub(super) Iter<'a, K, V>);

/// The entries, with mutable values.
pub struct IterMut<'a, K, V> {
    entries: &'a mut [(K, V)],
    later: slice::IterMut<'a, Vec<(K, V)>>,
}

/// The entries, by value.
pub struct IntoIter<K, V> {
    entries: vec::IntoIter<(K, V)>,
    later: vec::IntoIter<Vec<(K, V)>>,
}

impl<'a, K, V> Iter<'a, K, V> {
    pub(super) fn new(map: &'a SortedMap<K, V>, front: Place, back: Place) -> Self {
        Iter { map, front, back }
    }
}

impl<'a, K, V> IterMut<'a, K, V> {
    pub(super) fn new(chunks: &'a mut [Vec<(K, V)>]) -> Self {
        IterMut { entries: &mut [], later: chunks.iter_mut() }
    }
}

impl<K, V> IntoIter<K, V> {
    pub(super) fn new(chunks: Vec<Vec<(K, V)>>) -> Self {
        IntoIter { entries: Vec::new().into_iter(), later: chunks.into_iter() }
    }
}

impl<'a, K, V> Iterator for Iter<'a, K, V> {
    type Item = (&'a K, &'a V);

    fn next(&mut self) -> Option<Self::Item> {
        if self.front == self.back {
            return None;
        }
        let (key, value) = self.map.at(self.front);
        self.front = self.map.after(self.front);
        Some((key, value))
    }

    fn last(mut self) -> Option<Self::Item> {
        self.next_back()
    }
}

impl<K, V> DoubleEndedIterator for Iter<'_, K, V> {
    fn next_back(&mut self) -> Option<Self::Item> {
        if self.front == self.back {
            return None;
        }
        self.back = self.map.before(self.back);
        let (key, value) = self.map.at(self.back);
        Some((key, value))
    }
}

impl<'a, K, V> Iterator for Keys<'a, K, V> {
    type Item = &'a K;

    fn next(&mut self) -> Option<&'a K> {
        let (key, _) = self.0.next()?;
        Some(key)
    }

    fn last(mut self) -> Option<&'a K> {
        self.next_back()
    }
}

impl<K, V> DoubleEndedIterator for Keys<'_, K, V> {
    fn next_back(&mut self) -> Option<Self::Item> {
        self.0.next_back().map(|(key, _)| key)
    }
}

impl<'a, K, V> Iterator for Values<'a, K, V> {
    type Item = &'a V;

    fn next(&mut self) -> Option<&'a V> {
        let (_, value) = self.0.next()?;
        Some(value)
    }

    fn last(mut self) -> Option<&'a V> {
        self.next_back()
    }
}

impl<K, V> DoubleEndedIterator for Values<'_, K, V> {
    fn next_back(&mut self) -> Option<Self::Item> {
        self.0.next_back().map(|(_, value)| value)
    }
}

impl<'a, K, V> Iterator for IterMut<'a, K, V> {
    type Item = (&'a K, &'a mut V);

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            if let [(key, value), rest @ ..] = std::mem::take(&mut self.entries) {
                self.entries = rest;
                return Some((key, value));
            }
            self.entries = self.later.next()?;
        }
    }
}

impl<K, V> Iterator for IntoIter<K, V> {
    type Item = (K, V);

    fn next(&mut self) -> Option<(K, V)> {
        loop {
            if let Some(entry) = self.entries.next() {
                return Some(entry);
            }
            self.entries = self.later.next()?.into_iter();
        }
    }
}

impl<K, V> Clone for Iter<'_, K, V> {
    fn clone(&self) -> Self {
        Iter { ..*self }
    }
}

impl<K, V> Clone for Keys<'_, K, V> {
    fn clone(&self) -> Self {
        Keys(self.0.clone())
    }
}

impl<K, V> Clone for Values<'_, K, V> {
    fn clone(&self) -> Self {
        Values(self.0.clone())
    }
}
