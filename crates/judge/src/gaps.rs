//! What could be wrong in the input, and is not covered by a verdict. A pass has no such gap, unless
//! the user allows its kind.
//!
//! Example: the last record of a file is cut off. It may have been the answer of a stale read.

use crate::input::Line;
use std::collections::BTreeMap;

/// Why something is not covered.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Omission {
    /// It was not read.
    Unread,
    /// It was not compared with the model.
    Uncompared,
    /// It was taken to be right.
    Assumed,
}

/// Something that is not covered.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Gap {
    /// A crash has cut off a record.
    CutOff,
    /// A file has zero bytes, which may stand for lost records.
    Zeros,
    /// A line is no record, but resembles one.
    Suspect,
    /// A file has no record.
    NoRecord,
    /// A process has no log.
    NoLog,
    /// A call has no end, and a later line was skipped.
    EndSkipped,
    /// An answer has no result.
    NoResult,
    /// An answer has a result that the object does not define.
    OtherResult,
    /// A client goes on without the end of its last call.
    EndMissing,
    /// Two keys may mean the same object.
    SimilarKeys,
    /// A message is from after the end of its sender's log.
    Unsent,
    /// A message is new, unless it repeats one whose round is unknown.
    Repeated,
}

/// The gaps of an input.
#[derive(Clone, Default, Debug)]
pub struct Gaps {
    found: BTreeMap<Gap, (usize, Option<Line>)>,
    /// How many lines are about something else. Blank ones do not count.
    pub skipped_lines: usize,
}

impl Gap {
    /// Its kind.
    pub fn omission(self) -> Omission {
        match self {
            Gap::CutOff
            | Gap::Zeros
            | Gap::Suspect
            | Gap::NoRecord
            | Gap::NoLog
            | Gap::EndSkipped => Omission::Unread,
            Gap::NoResult | Gap::OtherResult => Omission::Uncompared,
            Gap::EndMissing | Gap::SimilarKeys | Gap::Unsent | Gap::Repeated => Omission::Assumed,
        }
    }
}

impl Gaps {
    /// Each gap with its number and its first place.
    pub fn all(&self) -> impl Iterator<Item = (Gap, usize, Option<Line>)> {
        self.found.iter().map(|(gap, (count, first))| (*gap, *count, *first))
    }

    /// How often a gap occurs.
    pub fn count(&self, gap: Gap) -> usize {
        self.found.get(&gap).map_or(0, |(count, _)| *count)
    }

    pub(crate) fn add(&mut self, gap: Gap, line: impl Into<Option<Line>>) {
        let line = line.into();
        let (count, first) = self.found.entry(gap).or_insert((0, line));
        *count += 1;
        *first = line.min(*first);
    }
}
