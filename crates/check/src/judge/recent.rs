//! The last row on which some functions held. Only what differs from it has to be judged again.
//!
//! Example: neighbours in a breadth-first search mostly differ in one process. If only its `vote`
//! differs, an invariant on the logs still holds.

use crate::footprint::Fields;
use crate::hash::members;
use crate::options::MAX_N;
use crate::step::Stepper;

/// A row, and the exploration that it belongs to.
#[derive(Clone, Copy, Default)]
pub(crate) struct Recent {
    exploration: Option<u64>,
    row: [u32; MAX_N + 2],
}

/// How a row differs from a recent one.
pub(crate) struct Changes {
    /// The processes for which nothing is known.
    unknown: u64,
    /// The other processes that differ, and their fields that do.
    changed: u64,
    fields: [Fields; MAX_N],
}

impl Recent {
    /// Makes `row` the recent one.
    #[inline]
    pub(crate) fn set(&mut self, exploration: u64, row: &[u32]) {
        self.exploration = Some(exploration);
        self.row.iter_mut().zip(row).for_each(|(kept, word)| *kept = *word);
    }

    /// What has changed for the processes that follow the text. Nothing is known in another
    /// exploration or round, or with another kernel.
    #[inline]
    pub(crate) fn changes(&self, stepper: &Stepper<'_>, exploration: u64, row: &[u32]) -> Changes {
        let n = stepper.set.n;
        let mut changes = Changes { unknown: 0, changed: 0, fields: [Fields::NONE; MAX_N] };
        if self.exploration != Some(exploration)
            || (self.row[n], self.row[n + 1]) != (row[n], row[n + 1])
            || !stepper.set.facts.shares_results
        {
            changes.unknown = u64::MAX;
            return changes;
        }

        for p in members(stepper.following()).filter(|p| self.row[*p] != row[*p]) {
            changes.changed |= 1 << p;
            changes.fields[p] = stepper.difference(self.row[p], row[p]);
        }
        changes
    }
}

impl Changes {
    /// The processes in which one of `fields` may differ, as a mask.
    #[inline]
    pub(crate) fn touching(&self, fields: Fields) -> u64 {
        let touched = members(self.changed).filter(|p| self.fields[*p].intersects(fields));
        touched.fold(self.unknown, |mask, p| mask | 1 << p)
    }
}
