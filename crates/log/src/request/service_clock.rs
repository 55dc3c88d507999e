//! The time in service: that of the log without its outages. For example, the clock of the log
//! jumps by an hour after all replicas were down, and this one does not move.
//!
//! An idle log has gaps, too. A gap counts only as far as this replica has served during it, so a
//! replay takes every gap for an outage. That only keeps request ids for longer.

use serde::{Deserialize, Serialize};

/// A pause of at most so many milliseconds is no outage.
const TOLERANCE: u64 = 1000;
/// The clock of the log may be faster than this replica's by one part in so many.
const DRIFT: u64 = 500;

/// Times are milliseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Outages {
    /// The length of all of them.
    total: u64,
    /// The time in service at which the last one has ended.
    resumed_at: u64,
}

/// Measures how long this replica serves between two slots.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Stint {
    /// The monotonic time of the last turn, if the replica has served in it.
    last_turn: Option<u64>,
    served: u64,
}

impl Outages {
    pub(crate) fn service_time(self, log_time: u64) -> u64 {
        log_time.saturating_sub(self.total)
    }

    /// It is too late for a moment before the last outage.
    pub(crate) fn log_time(self, service_time: u64) -> u64 {
        service_time.saturating_add(self.total)
    }

    pub(crate) fn resumed_at(self) -> u64 {
        self.resumed_at
    }

    /// The clock of the log has moved, and this replica has `served` meanwhile. Returns whether
    /// there was an outage.
    #[inline]
    pub(crate) fn note_gap(&mut self, from: u64, to: u64, served: u64) -> bool {
        let missed = (to - from).saturating_sub(served);
        let is_outage = missed > TOLERANCE + served / DRIFT;
        if is_outage {
            self.total += missed;
            self.resumed_at = self.service_time(to);
        }
        is_outage
    }
}

impl Stint {
    /// A long time without a turn is a pause of the process, and does not count.
    #[inline]
    pub(crate) fn note_turn(&mut self, now: u64, is_serving: bool) {
        let last = std::mem::replace(&mut self.last_turn, is_serving.then_some(now));
        let passed = last.filter(|_| is_serving).map_or(0, |last| now.saturating_sub(last));
        if passed <= TOLERANCE {
            self.served += passed;
        }
    }

    /// The time in service since the last call.
    #[inline]
    pub(crate) fn take(&mut self) -> u64 {
        std::mem::take(&mut self.served)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_counts_as_far_as_the_replica_has_served() {
        // The interval between its turns, and whether it serves in them.
        for (interval, is_serving, counted) in
            [(200, true, 60_000), (200, false, 0), (20_000, true, 0)]
        {
            let (mut stint, mut outages) = (Stint::default(), Outages::default());
            (0..=60_000).step_by(interval).for_each(|now| stint.note_turn(now, is_serving));

            assert_eq!(outages.note_gap(5000, 65_000, stint.take()), counted == 0);
            assert_eq!(outages.service_time(65_000), 5000 + counted);
        }
    }
}
