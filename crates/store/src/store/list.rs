//! The elements of a list, with their [footprint](super::footprint). For example, `LPOP` is
//! `list.pop(true)`.
//!
//! A list shares its chunks with its copies, so a write beside a snapshot copies only one chunk.

use super::footprint::Footprint;
use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

type Bytes = Vec<u8>;

/// In elements. Tests reach several chunks with short lists.
const CHUNK_LENGTH: usize = if cfg!(test) { 8 } else { 512 };
/// A chunk keeps room for so many elements, however short it becomes.
const MIN_CAPACITY: usize = 16;

#[derive(Clone, Debug, Default)]
pub(super) struct List {
    /// None is empty, and all but the first and the last are full.
    chunks: VecDeque<Arc<VecDeque<Bytes>>>,
    length: usize,
    bytes: usize,
}

impl List {
    pub(super) fn len(&self) -> usize {
        self.length
    }

    pub(super) fn is_empty(&self) -> bool {
        self.length == 0
    }

    pub(super) fn get(&self, at: usize) -> Option<&Bytes> {
        let (chunk, offset) = self.locate(at);
        self.chunks.get(chunk)?.get(offset)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Bytes> {
        self.chunks.iter().flat_map(|chunk| chunk.iter())
    }

    pub(super) fn range(&self, range: Range<usize>) -> impl Iterator<Item = &Bytes> {
        range.map_while(|at| self.get(at))
    }

    pub(super) fn push(&mut self, left: bool, element: Bytes) {
        self.length += 1;
        self.bytes += element.footprint();

        let end = if left { self.chunks.front_mut() } else { self.chunks.back_mut() };
        match end.filter(|chunk| chunk.len() < CHUNK_LENGTH).map(Arc::make_mut) {
            Some(chunk) if left => chunk.push_front(element),
            Some(chunk) => chunk.push_back(element),
            None if left => self.chunks.push_front(Arc::new([element].into())),
            None => self.chunks.push_back(Arc::new([element].into())),
        }
    }

    pub(super) fn pop(&mut self, left: bool) -> Option<Bytes> {
        let end = if left { 0 } else { self.chunks.len().checked_sub(1)? };
        let chunk = Arc::make_mut(self.chunks.get_mut(end)?);
        let element = if left { chunk.pop_front() } else { chunk.pop_back() }?;
        self.length -= 1;
        self.bytes -= element.footprint();

        if chunk.is_empty() {
            self.chunks.remove(end);
        } else if chunk.capacity() > MIN_CAPACITY.max(4 * chunk.len()) {
            chunk.shrink_to(2 * chunk.len());
        }
        Some(element)
    }

    pub(super) fn insert(&mut self, at: usize, element: Bytes) {
        let left = at < self.length / 2;
        let count = if left { at } else { self.length - at };
        let outer = Vec::from_iter((0..count).filter_map(|_| self.pop(left)));

        self.push(left, element);
        self.put_back(left, outer);
    }

    pub(super) fn replace(&mut self, at: usize, element: Bytes) {
        let (chunk, offset) = self.locate(at);
        let place = &mut Arc::make_mut(&mut self.chunks[chunk])[offset];
        self.bytes += element.footprint();
        self.bytes -= std::mem::replace(place, element).footprint();
    }

    /// Keeps only these positions.
    pub(super) fn trim(&mut self, kept: Range<usize>) {
        (kept.end..self.length).for_each(|_| _ = self.pop(false));
        (0..kept.start).for_each(|_| _ = self.pop(true));
    }

    /// Removes the `most` elements with this value that are nearest to one end, and returns their
    /// number. It visits no element beyond the last of them.
    pub(super) fn remove_equal(&mut self, value: &[u8], left: bool, most: usize) -> usize {
        let (mut kept, mut removed) = (vec![], 0);
        while removed < most
            && let Some(element) = self.pop(left)
        {
            if element == value {
                removed += 1;
            } else {
                kept.push(element);
            }
        }

        self.put_back(left, kept);
        removed
    }

    /// Returns elements that were popped in this order.
    fn put_back(&mut self, left: bool, popped: Vec<Bytes>) {
        popped.into_iter().rev().for_each(|element| self.push(left, element));
    }

    /// The chunk of a position, and its offset there.
    fn locate(&self, at: usize) -> (usize, usize) {
        match at.checked_sub(self.chunks.front().map_or(0, |first| first.len())) {
            Some(rest) => (1 + rest / CHUNK_LENGTH, rest % CHUNK_LENGTH),
            None => (0, at),
        }
    }
}

/// Equal lists may have other chunks.
impl PartialEq for List {
    fn eq(&self, other: &List) -> bool {
        self.iter().eq(other.iter())
    }
}

impl Eq for List {}

impl FromIterator<Bytes> for List {
    fn from_iter<I: IntoIterator<Item = Bytes>>(elements: I) -> List {
        let mut list = List::default();
        elements.into_iter().for_each(|element| list.push(false, element));
        list
    }
}

impl Footprint for List {
    fn footprint(&self) -> usize {
        self.bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_elements_are_removed_from_either_end() {
        let list = |text: &str| List::from_iter(text.bytes().map(|byte| vec![byte]));
        for (left, most, expected) in [
            (true, 1, "abxcxd"),
            (true, 2, "abcxd"),
            (false, 1, "axbxcd"),
            (false, 2, "axbcd"),
            (false, 9, "abcd"),
        ] {
            let mut found = list("axbxcxd");
            assert_eq!(found.remove_equal(b"x", left, most), 7 - expected.len());
            assert_eq!(found, list(expected), "{left}, {most}");
        }
    }

    #[test]
    fn it_acts_like_one_deque_and_leaves_its_copies_alone() {
        let (mut list, mut plain) = (List::default(), VecDeque::new());
        for k in 0..200 * CHUNK_LENGTH {
            let (copy, before) = (list.clone(), plain.clone());
            let (element, at) = (vec![k as u8], k * 7919 % (plain.len() + 1));
            match k % 11 {
                0..3 => {
                    list.push(true, element.clone());
                    plain.push_front(element);
                }
                3..6 => {
                    list.push(false, element.clone());
                    plain.push_back(element);
                }
                6 => assert_eq!(list.pop(true), plain.pop_front()),
                7 => assert_eq!(list.pop(false), plain.pop_back()),
                8 => {
                    list.insert(at, element.clone());
                    plain.insert(at, element);
                }
                9 if at < plain.len() => {
                    list.replace(at, element.clone());
                    plain[at] = element;
                }
                _ if k % 97 == 0 => {
                    list.trim(at / 2..at);
                    plain = plain.drain(at / 2..at).collect();
                }
                _ => {}
            }

            assert!(copy.iter().eq(&before) && list.range(0..list.len()).eq(&plain), "step {k}");
            assert_eq!(list.footprint(), plain.iter().map(Footprint::footprint).sum::<usize>());
            assert_eq!(list.get(plain.len()), None);
        }
    }
}
