//! Which calls the runs of a `Linearizable` algorithm have served. Without answers, every history is
//! linearizable, and so are unconnected copies unless one process follows the answer of another.
//!
//! Example: p0 answers `Put` in round 1, and p1 starts `Get` in round 2 and answers it in round 3.

use super::End;
use super::calls::Calls;
use crate::{Datum, Sort};
use std::collections::BTreeSet;

/// The kind of an operation whose type is no enum.
pub const ANY_KIND: &str = "";

/// The kinds of the operations of this sort: the variants of an enum.
pub fn kinds(request: &Sort) -> Vec<&'static str> {
    match request {
        Sort::Enum(_, variants) => variants.iter().map(|(name, _)| *name).collect(),
        _ => vec![ANY_KIND],
    }
}

/// What the runs that lead to one state have in their past, as masks of processes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Past {
    has_answered: u64,
    /// The pending operation has started after the answer of another process.
    is_following: u64,
}

impl Past {
    /// That of the runs of both. Each bit speaks of some run, so no information is lost.
    #[must_use]
    pub fn or(self, other: Past) -> Past {
        Past {
            has_answered: self.has_answered | other.has_answered,
            is_following: self.is_following | other.is_following,
        }
    }
}

/// What some runs have served.
#[derive(Clone, Debug, Default)]
pub struct Service {
    /// Masks of the processes that have started, refused and served an operation.
    callers: u64,
    refusers: u64,
    servers: u64,
    kinds: BTreeSet<&'static str>,
    has_succession: bool,
}

impl Service {
    /// Records a round with the `calls` of each process, and returns the past after it. Only the
    /// first 64 processes count.
    pub fn record<'a>(&mut self, before: Past, calls: impl IntoIterator<Item = &'a Calls>) -> Past {
        let mut after = before;
        for (own, calls) in (0..u64::BITS).map(|p| 1 << p).zip(calls) {
            if let Some(operation) = &calls.served {
                self.kinds.insert(if let Datum::Variant(_, name, ..) = operation {
                    name
                } else {
                    ANY_KIND
                });
                self.has_succession |= before.is_following & own != 0;
                self.servers |= own;
                after.has_answered |= own;
            } else if matches!(calls.change.end, Some(End::Answered(_))) {
                self.refusers |= own;
            }

            if calls.change.end.is_some() || calls.is_lost {
                after.is_following &= !own;
            }
            if calls.has_start() {
                self.callers |= own;
                if before.has_answered & !own != 0 && !calls.is_lost {
                    after.is_following |= own;
                }
            }
        }
        after
    }

    /// Whether an operation of this kind was answered.
    pub fn has_answered(&self, kind: &str) -> bool {
        self.kinds.contains(kind)
    }

    /// Whether operations have started at more than one process. One that only refuses them, as a
    /// follower may, does not count.
    pub fn has_several_callers(&self) -> bool {
        (self.callers & (self.servers | !self.refusers)).count_ones() > 1
    }

    /// Whether an operation was answered that has started after the answer of another process.
    pub fn has_succession(&self) -> bool {
        self.has_succession
    }
}
