//! The time of one inference, and its progress reports.

use heardof_prove::clock::Stopwatch;
use std::cell::Cell;
use std::time::Duration;

/// The time between two reports of a loop.
const REPORT_INTERVAL: Duration = Duration::from_millis(200);

/// An inference that takes longer than this asks whether it should go on.
const QUICK: Duration = Duration::from_secs(5);

pub(crate) struct Budget<'a> {
    total: Cell<Duration>,
    is_hopeless: &'a dyn Fn() -> bool,
    has_asked: Cell<bool>,
    clock: Stopwatch,
    pub progress: &'a (dyn Fn(String) + Sync),
    reported: Cell<Duration>,
}

impl<'a> Budget<'a> {
    /// `is_hopeless` is asked at most once, and ends the inference.
    pub fn start(
        total: Duration,
        progress: &'a (dyn Fn(String) + Sync),
        is_hopeless: &'a dyn Fn() -> bool,
    ) -> Self {
        let (total, has_asked) = (Cell::new(total), Cell::new(false));
        Budget {
            total,
            is_hopeless,
            has_asked,
            clock: Stopwatch::start(),
            progress,
            reported: Cell::default(),
        }
    }
    pub fn left(&self) -> Duration {
        self.total.get().saturating_sub(self.clock.elapsed())
    }
    pub fn is_spent(&self) -> bool {
        self.left().is_zero()
    }
    /// Whether there is time for another step of a search, whose state is reported now and then. A
    /// fifth of the time is left to the prover.
    pub fn goes_on(&self, state: impl FnOnce() -> String) -> bool {
        let elapsed = self.clock.elapsed();
        if elapsed > self.reported.get() + REPORT_INTERVAL {
            self.reported.set(elapsed);
            (self.progress)(state());
        }
        if elapsed > QUICK && !self.has_asked.replace(true) && (self.is_hopeless)() {
            self.total.set(Duration::ZERO);
        }
        elapsed < self.total.get() / 5 * 4
    }
}
