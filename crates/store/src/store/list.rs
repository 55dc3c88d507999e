//! The elements of a list, with their [footprint](super::footprint). For example, `LPOP` is
//! `list.pop(true)`.

use super::footprint::Footprint;
use std::collections::VecDeque;
use std::ops::{Deref, Range};

type Bytes = Vec<u8>;

/// A list keeps room for so many elements, however short it becomes.
const MIN_CAPACITY: usize = 16;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct List {
    elements: VecDeque<Bytes>,
    bytes: usize,
}

impl List {
    pub(super) fn push(&mut self, left: bool, element: Bytes) {
        self.bytes += element.footprint();
        if left { self.elements.push_front(element) } else { self.elements.push_back(element) }
    }

    pub(super) fn pop(&mut self, left: bool) -> Option<Bytes> {
        let element = if left { self.elements.pop_front() } else { self.elements.pop_back() }?;
        self.bytes -= element.footprint();
        self.release_room();
        Some(element)
    }

    pub(super) fn insert(&mut self, at: usize, element: Bytes) {
        self.bytes += element.footprint();
        self.elements.insert(at, element);
    }

    pub(super) fn replace(&mut self, at: usize, element: Bytes) {
        self.bytes += element.footprint();
        self.bytes -= std::mem::replace(&mut self.elements[at], element).footprint();
    }

    /// Keeps only these positions.
    pub(super) fn trim(&mut self, kept: Range<usize>) {
        self.remove_range(kept.end..self.len());
        self.remove_range(0..kept.start);
    }

    /// Removes the `most` elements with this value that are nearest to one end, and returns their
    /// number. It visits no element beyond the last of them.
    pub(super) fn remove_equal(&mut self, value: &[u8], left: bool, most: usize) -> usize {
        let length = self.len();
        let position = |k: usize| if left { k } else { length - 1 - k };

        // The others move towards that end, so the removed ones gather behind them.
        let (mut kept, mut removed) = (0, 0);
        while kept + removed < length && removed < most {
            let at = position(kept + removed);
            if self.elements[at] == value {
                removed += 1;
            } else {
                self.elements.swap(position(kept), at);
                kept += 1;
            }
        }

        let start = if left { kept } else { length - kept - removed };
        self.remove_range(start..start + removed);
        removed
    }

    fn remove_range(&mut self, range: Range<usize>) {
        self.bytes -= self.elements.drain(range).map(|it| it.footprint()).sum::<usize>();
        self.release_room();
    }

    fn release_room(&mut self) {
        if self.elements.capacity() > MIN_CAPACITY.max(4 * self.len()) {
            self.elements.shrink_to(2 * self.len());
        }
    }
}

impl Deref for List {
    type Target = VecDeque<Bytes>;

    fn deref(&self) -> &VecDeque<Bytes> {
        &self.elements
    }
}

impl FromIterator<Bytes> for List {
    fn from_iter<I: IntoIterator<Item = Bytes>>(elements: I) -> List {
        let elements = VecDeque::from_iter(elements);
        List { bytes: elements.iter().map(Footprint::footprint).sum(), elements }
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
}
