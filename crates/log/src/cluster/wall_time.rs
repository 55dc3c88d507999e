//! The time by the wall clocks of a majority. For example, if three members show 12:00, 12:00 and
//! 14:00, it is 12:00. If only the last two answer, it is between 12:00 and 14:00.
//!
//! The clock of the log follows no wall clock that is set. If it differs from this time, the log
//! records that *offset*, by which states translate absolute times. Durations, and so
//! leases, do not depend on the offset.

use heardof_node::lineage::is_majority;

/// Clocks that differ by at most so many milliseconds agree.
pub(crate) const TOLERANCE: u64 = 2000;
/// So many milliseconds pass before an error counts. A process that is paused between two readings
/// sees one until the next heartbeat.
const CONFIRMATION: u64 = 1000;

/// What is known of a time, in milliseconds since 1970.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct WallTime {
    earliest: u64,
    latest: u64,
}

/// Tells a wrong clock from a wrong reading.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct LastingError {
    since: Option<u64>,
}

impl LastingError {
    /// Returns the error if it has exceeded the tolerance for some time. `now` is in milliseconds.
    pub(crate) fn confirm(&mut self, error: i64, now: u64) -> Option<i64> {
        self.since = (error.unsigned_abs() > TOLERANCE).then(|| self.since.unwrap_or(now));
        self.since.filter(|since| now >= since + CONFIRMATION).map(|_| error)
    }
}

impl WallTime {
    pub(crate) fn exact(time: u64) -> WallTime {
        WallTime { earliest: time, latest: time }
    }

    /// A clock has shown `time` at most so many milliseconds ago.
    pub(crate) fn recent(time: u64, max_age: u64) -> WallTime {
        WallTime { earliest: time, latest: time.saturating_add(max_age) }
    }

    /// Takes the clocks of some of `n` members. A majority has reached the earliest time of the
    /// result, and a majority has not passed the latest.
    pub(crate) fn of_majority(clocks: &mut [WallTime], n: usize) -> Option<WallTime> {
        let majority = (1..=clocks.len()).find(|count| is_majority(*count, n))?;

        clocks.sort_unstable_by_key(|clock| clock.earliest);
        let earliest = clocks[clocks.len() - majority].earliest;

        clocks.sort_unstable_by_key(|clock| clock.latest);
        Some(WallTime { earliest, latest: clocks[majority - 1].latest })
    }

    pub(crate) fn earliest(self) -> u64 {
        self.earliest
    }

    pub(crate) fn is_disputed(self) -> bool {
        self.latest.saturating_sub(self.earliest) > TOLERANCE
    }

    pub(crate) fn shifted(self, by: i64) -> WallTime {
        WallTime {
            earliest: self.earliest.saturating_add_signed(by),
            latest: self.latest.saturating_add_signed(by),
        }
    }

    /// The possible time that is nearest to this one.
    fn nearest(self, time: u64) -> u64 {
        time.max(self.earliest).min(self.latest)
    }

    /// How far a clock that shows `time` is certainly ahead. It is negative for one that is behind.
    pub(crate) fn error_of(self, time: u64) -> i64 {
        time.wrapping_sub(self.nearest(time)).cast_signed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_minority_of_clocks_moves_no_time() {
        for (clocks, n, expected) in [
            (&[12][..], 1, Some((12, 12))),
            (&[14], 3, None),
            (&[12, 14], 3, Some((12, 14))),
            (&[14, 12, 12], 3, Some((12, 12))),
            (&[12, 12, 0], 3, Some((12, 12))),
            (&[12, 12, 14, 14], 4, Some((12, 14))),
            (&[0, 12, 12, 12, 14], 5, Some((12, 12))),
            (&[12, 14, 14, 12], 5, Some((12, 14))),
        ] {
            let mut readings: Vec<_> = clocks.iter().copied().map(WallTime::exact).collect();
            let found = WallTime::of_majority(&mut readings, n);
            assert_eq!(found.map(|time| (time.earliest, time.latest)), expected, "{clocks:?}");
        }
    }

    #[test]
    fn only_a_lasting_error_counts() {
        let mut lasting = LastingError::default();
        let readings = [(5000, 0), (2000, 900), (5000, 1000), (5000, 1999), (-7000, 2000)];

        let found = readings.map(|(error, now)| lasting.confirm(error, now));
        assert_eq!(found, [None, None, None, None, Some(-7000)]);
    }

    #[test]
    fn a_slow_answer_shows_no_error() {
        let errors = [9, 10, 15, 17].map(|time| WallTime::recent(10, 5).error_of(time));
        assert_eq!(errors, [-1, 0, 0, 2]);
    }
}
