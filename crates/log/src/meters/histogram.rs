//! Counts durations in fixed buckets. For example, a command of 3 ms counts in the bucket
//! `le="0.005"` and in all later ones.

use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// The upper bounds of the buckets, in microseconds. A further bucket has no bound.
const BOUNDS: [u64; 16] = [
    100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000,
    1_000_000, 2_500_000, 5_000_000, 10_000_000,
];

/// The distribution of a duration since the replica has started. It is displayed in the text format
/// of Prometheus.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Histogram {
    /// Its name, without the prefix `heardof_`.
    pub name: &'static str,
    /// What it measures.
    pub help: &'static str,
    /// Ascending bounds, each with the number of durations up to it.
    pub buckets: Vec<(Duration, u64)>,
    /// The number of all durations, including those beyond the last bound.
    pub count: u64,
    /// Their sum.
    pub sum: Duration,
}

impl fmt::Display for Histogram {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Histogram { name, help, buckets, count, sum } = self;
        writeln!(f, "# HELP heardof_{name} {help}\n# TYPE heardof_{name} histogram")?;

        for (bound, count) in buckets {
            writeln!(f, "heardof_{name}_bucket{{le=\"{}\"}} {count}", seconds(*bound))?;
        }
        writeln!(f, "heardof_{name}_bucket{{le=\"+Inf\"}} {count}")?;
        writeln!(f, "heardof_{name}_sum {}\nheardof_{name}_count {count}", seconds(*sum))
    }
}

/// With a single rounding, so that a bound prints as it is written.
pub(crate) fn seconds(duration: Duration) -> f64 {
    duration.as_micros() as f64 / 1e6
}

/// A histogram that the replica's thread fills while any thread reads it.
#[derive(Debug, Default)]
pub(crate) struct Durations {
    counts: [AtomicU64; BOUNDS.len() + 1],
    /// In nanoseconds, the sum of a busy replica would overflow within weeks.
    sum_microseconds: AtomicU64,
}

impl Durations {
    /// Counts so many durations of the same length.
    pub(crate) fn observe(&self, nanoseconds: u64, count: u64) {
        let bucket = BOUNDS.partition_point(|bound| bound * 1000 < nanoseconds);
        self.counts[bucket].fetch_add(count, Relaxed);
        self.sum_microseconds.fetch_add(nanoseconds.saturating_mul(count) / 1000, Relaxed);
    }

    pub(crate) fn read(&self, name: &'static str, help: &'static str) -> Histogram {
        let mut count = 0;
        let totals = self.counts.each_ref().map(|bucket| {
            count += bucket.load(Relaxed);
            count
        });

        let buckets = BOUNDS.into_iter().map(Duration::from_micros).zip(totals).collect();
        let sum = Duration::from_micros(self.sum_microseconds.load(Relaxed));
        Histogram { name, help, buckets, count, sum }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buckets_are_cumulative_and_include_their_bounds() {
        let durations = Durations::default();
        durations.observe(100_000, 2);
        durations.observe(2_500_001, 1);
        durations.observe(60_000_000_000, 1);

        let text = durations.read("x_seconds", "Help.").to_string();
        for line in [
            "# TYPE heardof_x_seconds histogram",
            "heardof_x_seconds_bucket{le=\"0.0001\"} 2",
            "heardof_x_seconds_bucket{le=\"0.0025\"} 2",
            "heardof_x_seconds_bucket{le=\"0.005\"} 3",
            "heardof_x_seconds_bucket{le=\"10\"} 3",
            "heardof_x_seconds_bucket{le=\"+Inf\"} 4",
            "heardof_x_seconds_sum 60.0027",
            "heardof_x_seconds_count 4",
        ] {
            assert!(text.lines().any(|found| found == line), "{line} is not in\n{text}");
        }
    }
}
