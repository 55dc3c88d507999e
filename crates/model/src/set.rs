//! Finite sets, as the logic has them.

use crate::fallback::Elements;
use std::cmp::Ordering;
use std::fmt;

/// Puts `items` in order; equal ones stay as they were.
///
/// Most come in order, and cost a comparison each. The others are sorted as places in the list, by
/// code that is compiled once: the sorting of `std`, once for every type and every iterator that a
/// set is made of, was a tenth of the code of an algorithm.
pub fn sort<T>(items: &mut Vec<T>, compare: impl Fn(&T, &T) -> Ordering) {
    if items.is_sorted_by(|a, b| compare(a, b).is_le()) {
        return;
    }
    let order = sorted_places(items.len(), &|a, b| compare(&items[a], &items[b]));
    let mut taken: Vec<Option<T>> = std::mem::take(items).into_iter().map(Some).collect();
    items.extend(order.iter().filter_map(|place| taken[*place].take()));
}

fn sorted_places(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut places: Vec<usize> = (0..len).collect();
    places.sort_by(|a, b| compare(*a, *b));
    places
}

/// The elements of both ordered lists in order; of equal ones that of `first`.
pub fn merged<T: Clone>(first: &[T], second: &[T], compare: impl Fn(&T, &T) -> Ordering) -> Vec<T> {
    let mut all = Vec::with_capacity(first.len() + second.len());
    let mut rest = second;
    for item in first {
        while let [next, behind @ ..] = rest
            && compare(next, item).is_le()
        {
            if compare(next, item).is_lt() {
                all.push(next.clone());
            }
            rest = behind;
        }
        all.push(item.clone());
    }
    all.extend_from_slice(rest);
    all
}

/// A finite set. Kept sorted, so equal sets have equal representations and iteration is in order.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Set<T>(pub(crate) Elements<T>);

impl<T> std::ops::Deref for Set<T> {
    type Target = Elements<T>;
    fn deref(&self) -> &Elements<T> {
        &self.0
    }
}

impl<T: Ord, const N: usize> From<[T; N]> for Set<T> {
    fn from(elements: [T; N]) -> Self {
        Set::of_list(elements.into())
    }
}

impl<T> Default for Set<T> {
    fn default() -> Self {
        Set(Elements(Vec::new()))
    }
}

impl<T: fmt::Debug> fmt::Debug for Set<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(&self.0.0).finish()
    }
}

impl<T: Ord> FromIterator<T> for Set<T> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        Set::of_list(items.into_iter().collect())
    }
}

impl<T: Ord> Set<T> {
    /// Apart from `from_iter`, which is compiled for every iterator.
    pub(crate) fn of_list(mut items: Vec<T>) -> Self {
        sort(&mut items, T::cmp);
        items.dedup();
        Set(Elements(items))
    }
}

impl<T> Set<T> {
    /// The empty set.
    pub fn new() -> Self {
        Self::default()
    }
    /// The number of elements.
    pub fn len(&self) -> usize {
        self.0.0.len()
    }
    /// Whether there is no element.
    pub fn is_empty(&self) -> bool {
        self.0.0.is_empty()
    }
    /// The elements in order.
    pub fn iter(&self) -> std::slice::Iter<'_, T> {
        self.0.0.iter()
    }
    /// Whether some element satisfies `test`.
    pub fn any(&self, test: impl Fn(&T) -> bool) -> bool {
        self.0.0.iter().any(test)
    }
    /// Whether every element satisfies `test`.
    pub fn all(&self, test: impl Fn(&T) -> bool) -> bool {
        self.0.0.iter().all(test)
    }
    /// How many elements satisfy `test`.
    pub fn count(&self, test: impl Fn(&T) -> bool) -> usize {
        self.0.0.iter().filter(|t| test(t)).count()
    }
    /// The smallest element. (Not called `min`: `Ord::min` would shadow it.)
    pub fn first(&self) -> Option<&T> {
        self.0.0.first()
    }
    /// The largest element.
    pub fn last(&self) -> Option<&T> {
        self.0.0.last()
    }
    /// Takes all elements away.
    pub fn clear(&mut self) {
        self.0.0.clear();
    }
}

impl<T: Ord> Set<T> {
    /// Becomes the set of these elements, in the memory that it has.
    pub fn refill(&mut self, elements: impl IntoIterator<Item = T>) {
        self.0.0.clear();
        self.0.0.extend(elements);
        if !self.0.0.is_sorted_by(|a, b| a < b) {
            sort(&mut self.0.0, T::cmp);
            self.0.0.dedup();
        }
    }
    /// Takes the elements away that do not satisfy `test`.
    pub fn retain(&mut self, test: impl FnMut(&T) -> bool) {
        self.0.0.retain(test);
    }
}

impl<T: Ord + Clone> Set<T> {
    /// The set of the listed elements.
    pub fn of<const N: usize>(elements: [T; N]) -> Self {
        elements.into_iter().collect()
    }
    /// Whether `t` is an element.
    pub fn contains(&self, t: &T) -> bool {
        self.0.0.binary_search(t).is_ok()
    }
    /// Adds an element.
    pub fn insert(&mut self, t: T) {
        if let Err(place) = self.0.0.binary_search(&t) {
            self.0.0.insert(place, t);
        }
    }
    /// Takes an element away.
    pub fn remove(&mut self, t: &T) {
        if let Ok(place) = self.0.0.binary_search(t) {
            self.0.0.remove(place);
        }
    }
    /// self ∪ other
    pub fn union(&self, other: &Self) -> Self {
        Set(Elements(merged(&self.0.0, &other.0.0, T::cmp)))
    }
    /// self ∩ other
    pub fn intersection(&self, other: &Self) -> Self {
        self.filter(|t| other.contains(t))
    }
    /// self ∖ other
    pub fn difference(&self, other: &Self) -> Self {
        self.filter(|t| !other.contains(t))
    }
    /// self ⊆ other
    pub fn is_subset(&self, other: &Self) -> bool {
        self.all(|t| other.contains(t))
    }
    /// self ⊇ other
    pub fn is_superset(&self, other: &Self) -> bool {
        other.is_subset(self)
    }
    /// Whether no element is in both.
    pub fn is_disjoint(&self, other: &Self) -> bool {
        !self.any(|t| other.contains(t))
    }
    /// The elements that satisfy `test`.
    pub fn filter(&self, test: impl Fn(&T) -> bool) -> Self {
        Set(Elements(self.0.0.iter().filter(|t| test(t)).cloned().collect()))
    }
    /// The image under `f`.
    pub fn map<U: Ord>(&self, f: impl Fn(&T) -> U) -> Set<U> {
        self.0.0.iter().map(f).collect()
    }
}

impl<T> IntoIterator for Set<T> {
    type Item = T;
    type IntoIter = std::vec::IntoIter<T>;
    fn into_iter(self) -> Self::IntoIter {
        self.0.0.into_iter()
    }
}

impl<'a, T> IntoIterator for &'a Set<T> {
    type Item = &'a T;
    type IntoIter = std::slice::Iter<'a, T>;
    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<T: Ord> Extend<T> for Set<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, elements: I) {
        self.0.0.extend(elements);
        *self = Set::of_list(std::mem::take(&mut self.0.0));
    }
}

impl<'a, T: Ord + Copy + 'a> Extend<&'a T> for Set<T> {
    fn extend<I: IntoIterator<Item = &'a T>>(&mut self, elements: I) {
        self.extend(elements.into_iter().copied());
    }
}
