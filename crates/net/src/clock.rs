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

/// Nanoseconds since the boot, by a clock that no time service slews. It measures leases.
#[cfg(target_os = "linux")]
pub fn steady_time() -> u64 {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::MonotonicRaw);
    time.tv_sec as u64 * 1_000_000_000 + time.tv_nsec as u64
}

/// Nanoseconds since the first call, by the monotonic clock. It measures leases.
#[cfg(not(target_os = "linux"))]
pub fn steady_time() -> u64 {
    static START: std::sync::LazyLock<Instant> = std::sync::LazyLock::new(now);
    now().duration_since(*START).as_nanos() as u64
}

/// A number that two processes share only if they have the same [`steady_time`]; `None` where the
/// system does not tell.
pub fn boot_id() -> Option<u64> {
    if !cfg!(target_os = "linux") {
        return None;
    }

    let mut id = std::fs::read("/proc/sys/kernel/random/boot_id").ok()?;
    // A time namespace shifts the clock.
    id.extend(std::fs::read("/proc/self/timens_offsets").unwrap_or_default());
    Some(heardof_core::value::digest_bytes(&id))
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
