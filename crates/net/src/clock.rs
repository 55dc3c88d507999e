//! The clocks: the only place of this crate that reads them.

use std::time::{Duration, Instant};

/// Now, by the monotonic clock.
#[expect(clippy::disallowed_methods, reason = "the drivers are where time comes from")]
pub(crate) fn now() -> Instant {
    Instant::now()
}

/// The CPU time of this process so far, where the system tells it in nanoseconds.
pub(crate) fn cpu_time() -> Option<Duration> {
    let text = std::fs::read_to_string("/proc/self/schedstat").ok()?;
    text.split_whitespace().next()?.parse().ok().map(Duration::from_nanos)
}

/// Wall-clock milliseconds since 1970. The value may jump, so use it only for times that users
/// specify, such as the expiry of a key.
#[expect(clippy::disallowed_types, reason = "see above")]
pub fn unix_time() -> u64 {
    use std::time::SystemTime;
    SystemTime::now()
        .duration_since(SystemTime::UNIX_EPOCH)
        .map_or(0, |since| since.as_millis() as u64)
}

/// Nanoseconds of a clock that measures leases.
pub fn steady_time() -> u64 {
    static START: std::sync::LazyLock<Instant> = std::sync::LazyLock::new(now);
    now().duration_since(*START).as_nanos() as u64
}

/// A number that two processes share only if they have the same [`steady_time`].
pub fn boot_id() -> Option<u64> {
    None
}

/// A moment of the monotonic clock by which a blocking operation has to end.
#[derive(Clone, Copy, Debug)]
pub struct Deadline(Instant);

impl Deadline {
    /// The moment that is `duration` from now.
    pub fn after(duration: Duration) -> Deadline {
        Deadline(now() + duration)
    }

    /// The time until then; `None` once it has passed.
    pub fn remaining(self) -> Option<Duration> {
        Some(self.0.saturating_duration_since(now())).filter(|remaining| !remaining.is_zero())
    }
}
