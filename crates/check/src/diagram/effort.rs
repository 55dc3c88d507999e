//! The work of a search on diagrams, in the units of [`crate::work`].
//!
//! It does not depend on the caches of the stepper, so every thread chooses the same engine.

use crate::explore::{Halt, Reach};
use crate::limits::Signals;

/// Combining one way of a process with one result of the processes after it.
pub(crate) const COMBINATION: u64 = 60;

/// Sorting or copying one edge.
pub(crate) const EDGE: u64 = 15;

/// Finding or making one node.
pub(crate) const NODE: u64 = 100;

/// Judging one combination of classes, if its verdict is cached.
pub(crate) const ROW: u64 = 150;

/// Listing and renaming the phases in the state of one process.
pub(crate) const RENAMING: u64 = 2_000;

/// What counts as one successor in a [budget](crate::explore::Budget).
pub(crate) const SUCCESSOR: u64 = 500;

/// Claims may take so many times the work that the images may. Beyond that, a second thread gives up.
const CLAIMS_PER_IMAGE: u64 = 3;

/// The work between two looks at the signals.
const POLL_INTERVAL: u64 = 100 * SUCCESSOR;

/// So many edges take about as much memory as a state that has a row.
const EDGES_PER_STATE: u64 = 2;

/// Why the diagrams do not go on.
#[derive(Debug)]
pub(crate) enum Stop {
    /// They have had their work. They can continue with more.
    Allowance,
    /// They cannot decide the exploration.
    NeedsRows,
    /// The exploration ends.
    Halt(Halt),
}

/// Counts work, and enforces the limits on it.
pub(crate) struct Effort<'a> {
    signals: Signals<'a>,
    reach: Reach<'a>,
    spent: u64,
    /// The part of it that the signals and the budget have been told.
    reported: u64,
    allowance: u64,
}

impl<'a> Effort<'a> {
    /// Continues from the work that was `spent`.
    pub(crate) fn new(signals: Signals<'a>, reach: Reach<'a>, spent: u64) -> Effort<'a> {
        Effort { signals, reach, spent, reported: spent, allowance: u64::MAX }
    }

    /// Sets the most work, including that so far.
    pub(crate) fn allow(&mut self, allowance: u64) {
        self.allowance = allowance.max(self.spent);
    }

    /// The most work for claims, if this is the account of the images.
    pub(crate) fn allowance_for_claims(&self) -> u64 {
        self.allowance.saturating_mul(CLAIMS_PER_IMAGE)
    }

    /// The account of the claims, which continues from the work that was `spent` on them.
    pub(crate) fn for_claims(&self, spent: u64) -> Effort<'a> {
        let mut other = Effort::new(self.signals, self.reach, spent);
        other.allow(self.allowance_for_claims());
        other
    }

    /// The work so far. A step that exceeds the allowance counts exactly up to it.
    pub(crate) fn spent(&self) -> u64 {
        self.spent.min(self.allowance)
    }

    #[inline]
    pub(crate) fn spend(&mut self, work: u64) -> Result<(), Stop> {
        self.spent += work;
        if self.spent > self.allowance {
            Err(Stop::Allowance)
        } else if self.spent - self.reported >= POLL_INTERVAL {
            self.report()
        } else {
            Ok(())
        }
    }

    /// Fails if so many edges take more memory than the limit on states allows.
    #[inline]
    pub(crate) fn hold(&self, edges: usize) -> Result<(), Stop> {
        if edges as u64 / EDGES_PER_STATE > self.reach.states {
            return Err(Stop::NeedsRows);
        }
        Ok(())
    }

    #[cold]
    fn report(&mut self) -> Result<(), Stop> {
        let work = self.spent - std::mem::replace(&mut self.reported, self.spent);
        self.signals.spend(work);
        if let Some(limit) = self.signals.limit() {
            return Err(Stop::Halt(Halt::Interrupted(limit)));
        }

        let Some(budget) = self.reach.budget else { return Ok(()) };
        budget.spend(work / SUCCESSOR);
        if budget.overspent() {
            return Err(Stop::Halt(Halt::States(self.spent / SUCCESSOR)));
        }
        Ok(())
    }
}
