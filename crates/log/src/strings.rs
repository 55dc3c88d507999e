//! A queue of byte strings in one buffer, each with a value. A command passes three such queues,
//! and would need an allocation in each.

use std::collections::VecDeque;
use std::ops::Range;

/// An empty queue keeps so many bytes of memory.
const KEPT: usize = 1 << 20;

pub(crate) struct Strings<T> {
    bytes: Vec<u8>,
    /// How many bytes were removed from the front of the buffer. Ranges count them, too.
    removed: u64,
    entries: VecDeque<(Range<u64>, T)>,
}

impl<T> Default for Strings<T> {
    fn default() -> Strings<T> {
        Strings { bytes: vec![], removed: 0, entries: VecDeque::new() }
    }
}

impl<T> Strings<T> {
    /// Room for so many strings of this length.
    pub(crate) fn with_capacity(count: usize, length: usize) -> Strings<T> {
        let entries = VecDeque::with_capacity(count);
        Strings { bytes: Vec::with_capacity(count * length), removed: 0, entries }
    }

    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    /// How many bytes the buffer has.
    pub(crate) fn size(&self) -> usize {
        self.bytes.len()
    }

    /// The total length of the strings.
    #[inline]
    pub(crate) fn total_length(&self) -> usize {
        self.entries
            .front()
            .map_or(0, |(first, _)| self.bytes.len() - (first.start - self.removed) as usize)
    }

    /// Adds the string that `write` appends.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn push(&mut self, value: T, write: impl FnOnce(&mut Vec<u8>)) {
        let start = self.removed + self.bytes.len() as u64;
        write(&mut self.bytes);
        self.entries.push_back((start..self.removed + self.bytes.len() as u64, value));
    }

    fn string(&self, range: &Range<u64>) -> &[u8] {
        &self.bytes[(range.start - self.removed) as usize..(range.end - self.removed) as usize]
    }

    #[inline]
    pub(crate) fn get(&self, k: usize) -> Option<(&[u8], &T)> {
        self.entries.get(k).map(|(range, value)| (self.string(range), value))
    }

    /// All but the first `count`.
    #[inline]
    pub(crate) fn skip(&self, count: usize) -> impl Iterator<Item = (&[u8], &T)> {
        self.entries.range(count..).map(|(range, value)| (self.string(range), value))
    }

    /// How many values at the front satisfy `is_before`, which holds for a prefix.
    pub(crate) fn partition_point(&self, is_before: impl Fn(&T) -> bool) -> usize {
        self.entries.partition_point(|(_, value)| is_before(value))
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn pop_front_if(&mut self, is_wanted: impl FnOnce(&T) -> bool) -> Option<T> {
        let (range, value) = self.entries.pop_front_if(|(_, value)| is_wanted(value))?;
        let unused = (range.end - self.removed) as usize;
        if self.entries.is_empty() {
            self.clear();
        } else if unused > (KEPT / 4).max(self.bytes.len() / 2) {
            self.bytes.drain(..unused);
            self.removed = range.end;
        }
        Some(value)
    }

    /// Removes all, in order.
    pub(crate) fn drain(&mut self, mut take: impl FnMut(&[u8], T)) {
        let mut rest = &self.bytes[self.bytes.len() - self.total_length()..];
        for (range, value) in self.entries.drain(..) {
            let (string, later) = rest.split_at((range.end - range.start) as usize);
            rest = later;
            take(string, value);
        }
        self.clear();
    }

    /// Moves all strings to the end of `other`, with one copy or none.
    #[inline]
    pub(crate) fn move_to<U>(&mut self, other: &mut Strings<U>, mut convert: impl FnMut(T) -> U) {
        let start = self.bytes.len() - self.total_length();
        let mut end = other.removed + other.bytes.len() as u64;
        while let Some((range, value)) = self.entries.pop_front() {
            let first = end;
            end += range.end - range.start;
            other.entries.push_back((first..end, convert(value)));
        }

        if other.bytes.is_empty() && start == 0 {
            std::mem::swap(&mut self.bytes, &mut other.bytes);
        } else {
            other.bytes.extend_from_slice(&self.bytes[start..]);
        }
        self.clear();
    }

    pub(crate) fn clear(&mut self) {
        self.entries.clear();
        self.bytes.clear();
        self.bytes.shrink_to(KEPT);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn moved_strings_follow_those_that_are_there() {
        let string = |k: usize| vec![k as u8; k % 5];
        let (mut from, mut to) = (Strings::default(), Strings::default());
        let (mut next, mut expected) = (0, VecDeque::new());
        for (pushed, skipped, popped) in [(3, 0, 1), (4, 2, 4), (0, 0, 0), (5, 1, 0), (2, 0, 6)] {
            (next..next + pushed).for_each(|k| from.push(k, |out| out.extend(string(k))));
            (0..skipped).for_each(|_| _ = from.pop_front_if(|_| true));
            expected.extend(next + skipped..next + pushed);
            next += pushed;

            from.move_to(&mut to, |k| 2 * k);
            let found = to.skip(0).map(|(bytes, value)| (bytes.to_vec(), *value));
            assert!(found.eq(expected.iter().map(|k| (string(*k), 2 * k))));
            assert_eq!((from.len(), from.size()), (0, 0));

            expected.drain(..popped);
            (0..popped).for_each(|_| _ = to.pop_front_if(|_| true));
        }
    }

    #[test]
    fn a_queue_that_is_never_empty_does_not_grow() {
        let (mut strings, string) = (Strings::default(), |k: usize| vec![k as u8; k * 7919 % 5000]);
        for k in 0..3000 {
            strings.push(k, |out| out.extend(string(k)));
            if let Some(first) = k.checked_sub(10) {
                assert_eq!(strings.get(0), Some((&string(first)[..], &first)));
                assert_eq!(
                    (strings.pop_front_if(|_| false), strings.pop_front_if(|_| true)),
                    (None, Some(first))
                );
            }
            assert!(strings.size() < KEPT);
        }
        strings.drain(|bytes, k| assert_eq!(bytes, string(k)));
        assert_eq!((strings.len(), strings.size()), (0, 0));
    }
}
