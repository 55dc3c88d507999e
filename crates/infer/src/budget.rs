//! The work of one inference, and its progress reports.
//!
//! Work is counted, and given as the time that an idle machine needs for it. So the result does not
//! depend on the load. The clock is only the outer limit of [`heardof_prove::effort`].

use heardof_prove::effort::{Effort, Meter};
use std::cell::Cell;
use std::time::Duration;

/// A search counts its work in propagations of the SAT solver, each of which takes about this long.
const PROPAGATION_NANOS: u64 = 100;
/// The work between two reports of a loop.
const REPORT_INTERVAL: Duration = Duration::from_millis(200);
/// An inference that takes more work than this asks whether it should go on.
const QUICK: Duration = Duration::from_secs(5);
/// By how much the last proofs may exceed the budget.
const OVERDRAFT: Duration = Duration::from_secs(15);
/// Keeps the clock from ending a small budget on a busy machine.
const ALLOWANCE: Duration = Duration::from_secs(30);

/// Work in the unit of a search.
pub(crate) fn propagations(work: Duration) -> u64 {
    work.as_nanos() as u64 / PROPAGATION_NANOS
}

pub(crate) struct Budget<'a> {
    total: Cell<Duration>,
    meter: Meter,
    is_hopeless: &'a dyn Fn() -> bool,
    has_asked: Cell<bool>,
    pub progress: &'a (dyn Fn(String) + Sync),
    reported: Cell<Duration>,
}

impl<'a> Budget<'a> {
    /// `is_hopeless` is asked at most once, and ends the inference.
    pub(crate) fn start(
        total: Duration,
        progress: &'a (dyn Fn(String) + Sync),
        is_hopeless: &'a dyn Fn() -> bool,
    ) -> Self {
        Budget {
            total: Cell::new(total),
            meter: Effort::default().allowing(ALLOWANCE).meter(),
            is_hopeless,
            has_asked: Cell::new(false),
            progress,
            reported: Cell::default(),
        }
    }

    pub(crate) fn spend(&self, work: Duration) {
        self.meter.add(work);
    }
    pub(crate) fn left(&self) -> Duration {
        self.meter.left(self.total.get())
    }
    /// The same for the prover, which may finish a conjecture that the search has found in time.
    pub(crate) fn left_for_proofs(&self) -> Duration {
        self.meter.left(self.total.get().saturating_add(OVERDRAFT))
    }

    pub(crate) fn is_spent(&self) -> bool {
        self.left().is_zero()
    }

    /// Ends the inference if the caller knows that it cannot succeed.
    pub(crate) fn ask_caller(&self) {
        if !self.has_asked.replace(true) && (self.is_hopeless)() {
            self.total.set(Duration::ZERO);
        }
    }

    /// Whether a search may take another step. Its state is reported now and then. A fifth of the
    /// work is left to the prover.
    pub(crate) fn goes_on(&self, state: impl FnOnce() -> String) -> bool {
        let work = self.meter.work();
        if work > self.reported.get() + REPORT_INTERVAL {
            self.reported.set(work);
            (self.progress)(state());
        }
        if work > QUICK {
            self.ask_caller();
        }
        self.left() > self.total.get() / 5
    }

    /// For a search that counts its own work.
    pub(crate) fn account(&self) -> Account<'_> {
        Account { budget: self, charged: Cell::new(0) }
    }
}

/// Charges the work of one search to the budget.
pub(crate) struct Account<'a> {
    budget: &'a Budget<'a>,
    charged: Cell<u64>,
}

impl Account<'_> {
    /// As [`Budget::goes_on`], for a search that has done `work` propagations in all.
    pub(crate) fn goes_on(&self, work: u64, state: impl FnOnce() -> String) -> bool {
        let new = work.saturating_sub(self.charged.replace(work));
        self.budget.spend(Duration::from_nanos(new.saturating_mul(PROPAGATION_NANOS)));
        self.budget.goes_on(state)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_counted_work_ends_a_search() {
        let budget = Budget::start(Duration::from_micros(100), &|_| {}, &|| false);
        let account = budget.account();
        assert!((0..100_000).all(|_| account.goes_on(799, String::new)));
        assert!(!account.goes_on(800, String::new));
        assert_eq!(budget.left(), Duration::from_micros(20));
    }

    #[test]
    fn the_caller_is_asked_once() {
        let questions = Cell::new(0);
        let is_hopeless = || questions.replace(questions.get() + 1) == 0;
        let budget = Budget::start(QUICK * 10, &|_| {}, &is_hopeless);
        assert!(budget.goes_on(String::new));

        budget.spend(QUICK * 2);
        assert!(!budget.goes_on(String::new));
        budget.ask_caller();
        assert_eq!(questions.get(), 1);
    }
}
