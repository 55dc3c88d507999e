//! Members of a sorted set in the order of their scores, and of their bytes where these are the
//! same.
//!
//! They lie in parts of a few hundred: so a place is found, and a member put in, without touching
//! the others.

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
    len: usize,
}

/// Scores are numbers: what is none is refused before.
pub(super) fn compare(a: (f64, &[u8]), b: (f64, &[u8])) -> Ordering {
    a.0.partial_cmp(&b.0).unwrap_or(Ordering::Equal).then_with(|| a.1.cmp(b.1))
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
        self.parts[..part].iter().map(|part| part.len()).sum::<usize>() + at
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
        }
        let found = Arc::make_mut(&mut self.parts[part]);
        found.insert(at, (score, member.into()));
        self.len += 1;
        if found.len() >= 2 * PART {
            let half = found.split_off(PART);
            self.parts.insert(part + 1, half.into());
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
        }
    }

    /// Those in these places, from either end.
    pub(super) fn range(&self, range: Range<usize>) -> impl DoubleEndedIterator<Item = &Entry> {
        let place = |rank: usize| {
            let (mut part, mut at) = (0, rank);
            while let Some(found) = self.parts.get(part).filter(|found| found.len() <= at) {
                (part, at) = (part + 1, at - found.len());
            }
            (part, at)
        };
        let ((first, from), (last, to)) = (place(range.start), place(range.end.max(range.start)));
        let parts = first..(last + 1).min(self.parts.len());
        parts.flat_map(move |k| {
            let part = &self.parts[k];
            part[if k == first { from } else { 0 }..if k == last { to } else { part.len() }].iter()
        })
    }
}
