//! Members of a sorted set in the order of their scores, and of their bytes where these are the
//! same.
//!
//! They lie in parts of a few hundred: so a place is found, and a member put in, without touching
//! the others. A Fenwick tree of their lengths converts between places and ranks.

use std::cmp::Ordering;
use std::ops::Range;
use std::sync::Arc;

/// A part that has become twice as long is cut in two.
const PART: usize = 256;

pub(super) type Entry = (f64, Box<[u8]>);

/// The members. A copy shares the parts until they change.
#[derive(Clone, PartialEq, Debug, Default)]
pub(super) struct Ranked {
    parts: Vec<Arc<Vec<Entry>>>,
    /// Entry `k - 1` has the total length of the `lowest_bit(k)` parts before part `k`.
    sums: Vec<usize>,
    len: usize,
}

/// Scores are numbers: what is none is refused before.
pub(super) fn compare(a: (f64, &[u8]), b: (f64, &[u8])) -> Ordering {
    a.0.partial_cmp(&b.0).unwrap_or(Ordering::Equal).then_with(|| a.1.cmp(b.1))
}

fn lowest_bit(number: usize) -> usize {
    number & number.wrapping_neg()
}

impl Ranked {
    pub(super) fn len(&self) -> usize {
        self.len
    }

    /// The part and the place in it before which `is_before` holds for all.
    fn place(&self, is_before: impl Fn(&Entry) -> bool) -> (usize, usize) {
        let part = self.parts.partition_point(|part| part.last().is_some_and(&is_before));
        (part, self.parts.get(part).map_or(0, |part| part.partition_point(is_before)))
    }

    /// For how many this holds: for all up to some place, and for none behind.
    pub(super) fn count(&self, is_before: impl Fn(&Entry) -> bool) -> usize {
        let (part, at) = self.place(is_before);
        let covering = std::iter::successors(Some(part), |k| Some(k - lowest_bit(*k)));
        covering.take_while(|k| *k > 0).map(|k| self.sums[k - 1]).sum::<usize>() + at
    }

    pub(super) fn rank(&self, score: f64, member: &[u8]) -> usize {
        self.count(|(s, m)| compare((*s, m), (score, member)).is_lt())
    }

    pub(super) fn insert(&mut self, score: f64, member: &[u8]) {
        let (mut part, mut at) = self.place(|(s, m)| compare((*s, m), (score, member)).is_lt());
        if part == self.parts.len() {
            // Behind all others.
            part = part.saturating_sub(1);
            at = self.parts.get(part).map_or(0, |part| part.len());
        }
        if self.parts.is_empty() {
            self.parts.push(Arc::default());
            self.sum_lengths();
        }
        let found = Arc::make_mut(&mut self.parts[part]);
        found.insert(at, (score, member.into()));
        self.len += 1;
        if found.len() >= 2 * PART {
            let half = found.split_off(PART);
            self.parts.insert(part + 1, half.into());
            self.sum_lengths();
        } else {
            self.add_length(part, 1);
        }
    }

    /// The member is there.
    pub(super) fn remove(&mut self, score: f64, member: &[u8]) {
        let (part, at) = self.place(|(s, m)| compare((*s, m), (score, member)).is_lt());
        let found = Arc::make_mut(&mut self.parts[part]);
        found.remove(at);
        self.len -= 1;
        if found.is_empty() {
            self.parts.remove(part);
            self.sum_lengths();
        } else {
            self.add_length(part, -1);
        }
    }

    fn add_length(&mut self, part: usize, change: isize) {
        let mut k = part + 1;
        while let Some(sum) = self.sums.get_mut(k - 1) {
            *sum = sum.wrapping_add_signed(change);
            k += lowest_bit(k);
        }
    }

    /// A part has come or gone, which takes hundreds of changes.
    fn sum_lengths(&mut self) {
        self.sums = self.parts.iter().map(|part| part.len()).collect();
        for k in 1..=self.sums.len() {
            if k + lowest_bit(k) <= self.sums.len() {
                self.sums[k + lowest_bit(k) - 1] += self.sums[k - 1];
            }
        }
    }

    /// The part that has this rank, and the place in it.
    fn locate(&self, rank: usize) -> (usize, usize) {
        let (mut part, mut at) = (0, rank);
        for step in (0..=self.sums.len().max(1).ilog2()).rev().map(|bit| 1 << bit) {
            if let Some(sum) = self.sums.get(part + step - 1).filter(|sum| **sum <= at) {
                part += step;
                at -= sum;
            }
        }
        (part, at)
    }

    /// Those in these places, from either end.
    pub(super) fn range(&self, range: Range<usize>) -> impl DoubleEndedIterator<Item = &Entry> {
        let (first, from) = self.locate(range.start);
        let (last, to) = self.locate(range.end.max(range.start));
        let parts = first..(last + 1).min(self.parts.len());
        parts.flat_map(move |k| {
            let part = &self.parts[k];
            part[if k == first { from } else { 0 }..if k == last { to } else { part.len() }].iter()
        })
    }
}
