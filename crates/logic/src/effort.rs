//! A measure of work that is the same on a busy and on an idle machine.
//!
//! An attempt at a proof ends after an amount of work, so that its outcome does not depend on what
//! else the machine does. The solver reports the resources that each of its answers took, and the
//! ground engine counts the instances that it evaluates. Both are given as the time that they take
//! on an idle machine. The clock is the outer limit: [`SLACK`] times that time.
//!
//! Worked example: a budget of 10 s is used up after 10 s on an idle machine, after 20 s beside a
//! process that takes half of the core, and after 30 s in any case.

use crate::clock::Stopwatch;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// How many times as long as on an idle machine an attempt may take.
pub const SLACK: u32 = 3;

/// The work done so far by all users of this counter, in nanoseconds of an idle machine.
#[derive(Clone, Debug, Default)]
pub struct Effort {
    done: Arc<AtomicU64>,
    /// How much longer than [`SLACK`] times its budget an attempt may take on the clock.
    allowance: Duration,
}

impl Effort {
    /// The same counter, for attempts that may take `allowance` longer on the clock. Without it a
    /// short attempt ends by the clock whenever the machine is busy for a moment.
    pub fn allowing(&self, allowance: Duration) -> Effort {
        Effort { allowance, ..self.clone() }
    }
    /// The outer limit of an attempt with this budget.
    pub fn clock_limit(&self, budget: Duration) -> Duration {
        budget.saturating_mul(SLACK).saturating_add(self.allowance)
    }
    /// Adds what was done.
    pub fn add(&self, work: Duration) {
        self.done.fetch_add(u64::try_from(work.as_nanos()).unwrap_or(u64::MAX), Ordering::Relaxed);
    }
    /// Measures from now on.
    pub fn meter(&self) -> Meter {
        Meter {
            from: self.done.load(Ordering::Relaxed),
            effort: self.clone(),
            clock: Stopwatch::start(),
        }
    }
}

/// Measures from its start.
#[derive(Clone, Debug)]
pub struct Meter {
    effort: Effort,
    from: u64,
    clock: Stopwatch,
}

impl Meter {
    /// Adds what was done.
    pub fn add(&self, work: Duration) {
        self.effort.add(work);
    }
    /// The work since the start.
    pub fn work(&self) -> Duration {
        Duration::from_nanos(self.effort.done.load(Ordering::Relaxed).saturating_sub(self.from))
    }
    /// What is left of a budget; nothing, if the clock has reached the outer limit.
    pub fn left(&self, budget: Duration) -> Duration {
        let late = self.clock.elapsed() >= self.effort.clock_limit(budget);
        if late { Duration::ZERO } else { budget.saturating_sub(self.work()) }
    }
    /// Whether a budget is used up.
    pub fn exceeds(&self, budget: Duration) -> bool {
        self.left(budget).is_zero()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_budget_is_used_up_by_work_and_at_the_latest_by_the_clock() {
        let (second, effort) = (Duration::from_secs(1), Effort::default());
        effort.add(second);
        let meter = effort.meter();
        assert_eq!(meter.left(second), second, "what was done before does not count");
        effort.clone().add(second / 4);
        assert_eq!(meter.left(second), second * 3 / 4);
        effort.add(second);
        assert!(meter.exceeds(second) && !meter.exceeds(second * 2));
        assert!(meter.exceeds(Duration::ZERO), "nothing is left of nothing");
    }

    #[test]
    fn an_allowance_keeps_the_clock_from_ending_a_short_attempt() {
        let (budget, effort) = (Duration::from_micros(1), Effort::default());
        let (strict, patient) =
            (effort.meter(), effort.allowing(Duration::from_secs(3600)).meter());
        while !strict.exceeds(budget) {}
        assert_eq!(patient.left(budget), budget);
        effort.add(budget);
        assert!(patient.exceeds(budget), "work still ends it");
    }
}
