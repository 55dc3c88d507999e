//! Methods with the names of std, for [`Set`](crate::Set) and [`Mailbox`](crate::Mailbox).
//!
//! Both dereference to a type of this module, and rustc searches that type last. For example,
//! `mailbox.get(q)` calls [`Messages::get`], unless a trait of the user gives a mailbox a `get`.

use crate::Pid;
use std::borrow::Borrow;
use std::fmt;
use std::iter::{Chain, Enumerate, FilterMap, FlatMap, Rev, Skip, Sum, Take, Zip};
use std::slice::Iter;
use std::vec::IntoIter;

/// The messages of a mailbox, in the order of their senders.
#[derive(Clone)]
pub struct Messages<M>(pub(crate) Vec<(Pid, M)>);

impl<M: fmt::Debug> fmt::Debug for Messages<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<M> Messages<M> {
    /// The message of `sender`, if it was heard.
    pub fn get(&self, sender: impl Borrow<Pid>) -> Option<&M> {
        let place = self.0.binary_search_by_key(sender.borrow(), |(q, _)| *q).ok()?;
        Some(&self.0[place].1)
    }
    /// Whether `sender` was heard.
    pub fn contains_key(&self, sender: impl Borrow<Pid>) -> bool {
        self.get(sender).is_some()
    }
}

/// The elements of a set, in order. `Map::keys` and `Set::union` return a set where std returns an
/// iterator, so a set has methods of iterators.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Elements<T>(pub(crate) Vec<T>);

impl<T: Clone> Elements<T> {
    /// The elements by value. The iterator may outlive the set.
    pub fn cloned(&self) -> IntoIter<T> {
        self.0.clone().into_iter()
    }
    /// The same as `cloned`.
    pub fn copied(&self) -> IntoIter<T> {
        self.cloned()
    }
    /// `iter().cloned().collect()`
    pub fn collect<C: FromIterator<T>>(&self) -> C {
        self.0.iter().cloned().collect()
    }
}

impl<T> Elements<T> {
    /// The smallest element. The set does not advance.
    pub fn next(&self) -> Option<&T> {
        self.0.first()
    }
    /// `iter().chain(other)`
    pub fn chain<'a, I: IntoIterator<Item = &'a T>>(
        &'a self,
        other: I,
    ) -> Chain<Iter<'a, T>, I::IntoIter> {
        self.0.iter().chain(other)
    }
    /// `iter().enumerate()`
    pub fn enumerate(&self) -> Enumerate<Iter<'_, T>> {
        self.0.iter().enumerate()
    }
    /// `iter().filter_map(f)`
    pub fn filter_map<'a, U, F: FnMut(&'a T) -> Option<U>>(
        &'a self,
        f: F,
    ) -> FilterMap<Iter<'a, T>, F> {
        self.0.iter().filter_map(f)
    }
    /// `iter().find(test)`
    pub fn find(&self, test: impl FnMut(&&T) -> bool) -> Option<&T> {
        self.0.iter().find(test)
    }
    /// `iter().find_map(f)`
    pub fn find_map<'a, U>(&'a self, f: impl FnMut(&'a T) -> Option<U>) -> Option<U> {
        self.0.iter().find_map(f)
    }
    /// `iter().flat_map(f)`
    pub fn flat_map<'a, U: IntoIterator, F: FnMut(&'a T) -> U>(
        &'a self,
        f: F,
    ) -> FlatMap<Iter<'a, T>, U, F> {
        self.0.iter().flat_map(f)
    }
    /// `iter().fold(first, f)`
    pub fn fold<'a, U>(&'a self, first: U, f: impl FnMut(U, &'a T) -> U) -> U {
        self.0.iter().fold(first, f)
    }
    /// `iter().max_by_key(key)`
    pub fn max_by_key<'a, K: Ord>(&'a self, key: impl FnMut(&&'a T) -> K) -> Option<&'a T> {
        self.0.iter().max_by_key(key)
    }
    /// `iter().min_by_key(key)`
    pub fn min_by_key<'a, K: Ord>(&'a self, key: impl FnMut(&&'a T) -> K) -> Option<&'a T> {
        self.0.iter().min_by_key(key)
    }
    /// `iter().position(test)`
    pub fn position(&self, test: impl FnMut(&T) -> bool) -> Option<usize> {
        self.0.iter().position(test)
    }
    /// `iter().rev()`
    pub fn rev(&self) -> Rev<Iter<'_, T>> {
        self.0.iter().rev()
    }
    /// `iter().skip(count)`
    pub fn skip(&self, count: usize) -> Skip<Iter<'_, T>> {
        self.0.iter().skip(count)
    }
    /// `iter().sum()`
    pub fn sum<'a, S: Sum<&'a T>>(&'a self) -> S {
        self.0.iter().sum()
    }
    /// `iter().take(count)`
    pub fn take(&self, count: usize) -> Take<Iter<'_, T>> {
        self.0.iter().take(count)
    }
    /// `iter().zip(other)`
    pub fn zip<I: IntoIterator>(&self, other: I) -> Zip<Iter<'_, T>, I::IntoIter> {
        self.0.iter().zip(other)
    }
}
