//! Translates a moment at this replica into the time of the log. For example, an attempt that was
//! submitted a minute ago is dated a minute before the log's present time.
//!
//! The result errs towards the past: a date that is too early can only get an attempt refused,
//! while one that is too late could get it executed twice. No wall clock is compared with another.

use crate::platform::environment::System;
use std::sync::Arc;

/// The clock of the log may be slower than this replica's by one part in so many. It slews by a
/// thousandth.
const DRIFT: u64 = 500;
/// A log without a slot for so many milliseconds is idle.
const MIN_IDLE: u64 = 1000;

/// A reading of both clocks of this machine, in milliseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Moment {
    monotonic: u64,
    wall: u64,
}

impl Moment {
    pub(crate) fn now(system: &dyn System) -> Moment {
        Moment { monotonic: system.monotonic_time(), wall: system.unix_time() }
    }
}

pub(crate) struct AttemptClock {
    system: Arc<dyn System>,
    pub(crate) started: Moment,
    /// The last time of the log that this replica has applied, and the monotonic time of that.
    log_time: u64,
    applied_at: u64,
    /// No id expires until this time of the log.
    next_expiry: u64,
    /// A slot has been asked for since the log's time last moved.
    has_asked: bool,
}

impl AttemptClock {
    pub(crate) fn new(system: Arc<dyn System>) -> AttemptClock {
        let started = Moment::now(&*system);
        let applied_at = started.monotonic;
        AttemptClock { system, started, log_time: 0, applied_at, next_expiry: 0, has_asked: false }
    }

    pub(crate) fn monotonic_time(&self) -> u64 {
        self.system.monotonic_time()
    }

    pub(crate) fn set_log_time(&mut self, time: u64, next_expiry: u64) {
        self.log_time = time;
        self.applied_at = self.monotonic_time();
        self.next_expiry = next_expiry.max(time);
        self.has_asked = false;
    }

    /// The same while the log has had no request id, without reading a clock. No attempt is dated
    /// later than this time, which precedes every execution of an id.
    #[inline]
    pub(crate) fn note_log_time(&mut self, time: u64) {
        self.log_time = time;
        self.next_expiry = time;
    }

    /// Whether the log has been idle beyond the expiry of an id, so that the next attempt is to
    /// wait for a slot with the present time. It is true once.
    pub(crate) fn asks_for_slot(&mut self) -> bool {
        let idle = self.monotonic_time().saturating_sub(self.applied_at);
        let is_due = idle > MIN_IDLE && self.log_time.saturating_add(idle) > self.next_expiry;
        is_due && !std::mem::replace(&mut self.has_asked, true)
    }

    pub(crate) fn least_age(&self, moment: Moment) -> u64 {
        self.monotonic_time().saturating_sub(moment.monotonic)
    }

    /// The monotonic clock stands still while the machine is suspended, so the wall clock counts,
    /// too.
    pub(crate) fn greatest_age(&self, moment: Moment) -> u64 {
        self.least_age(moment).max(self.system.unix_time().saturating_sub(moment.wall))
    }

    pub(crate) fn log_time_at(&self, moment: Moment) -> u64 {
        let idle = self.monotonic_time().saturating_sub(self.applied_at);
        let now = self.log_time.saturating_add(idle - idle / DRIFT);
        let age = self.greatest_age(moment);

        // Only a slot shows whether the time since the last one was an outage. So an attempt sees
        // every id that this replica has not seen expire.
        now.saturating_sub(age + age / DRIFT).min(self.next_expiry)
    }
}
