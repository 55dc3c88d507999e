//! The only ways for a test to let time pass.

#![expect(
    clippy::disallowed_methods,
    reason = "tests of real threads and processes take real time"
)]

use std::time::{Duration, Instant};

/// Far above what any step of a test takes, also unoptimised and on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Waits until the condition holds. `what` states it, as in "the replica leads".
///
/// # Panics
/// If it does not hold within two minutes.
#[track_caller]
pub fn wait_until(what: &str, mut condition: impl FnMut() -> bool) {
    wait_for(what, || condition().then_some(()));
}

/// Like [`wait_until`], for an attempt that has a result when it succeeds.
///
/// # Panics
/// If no attempt succeeds within two minutes.
#[track_caller]
pub fn wait_for<T>(what: &str, attempt: impl FnMut() -> Option<T>) -> T {
    let Some(found) = poll_for(TIMEOUT, attempt) else {
        panic!("timed out after {TIMEOUT:?} of waiting until {what}")
    };
    found
}

/// Repeats an attempt until it succeeds, at least once and at most for this time.
pub fn poll_for<T>(timeout: Duration, mut attempt: impl FnMut() -> Option<T>) -> Option<T> {
    let start = Instant::now();
    loop {
        // The last attempt begins after the deadline, in case this thread was not scheduled.
        let is_last = start.elapsed() >= timeout;
        match attempt() {
            None if !is_last => std::thread::sleep(POLL_INTERVAL),
            result => return result,
        }
    }
}

/// A delay whose length is the subject of the test, such as an injected outage or the interval of a
/// measurement. To let something happen, use [`wait_until`].
pub fn deliberate_delay(duration: Duration) {
    std::thread::sleep(duration);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attempts_end_with_a_success_or_at_the_deadline() {
        let mut attempts = 1..;
        assert_eq!(wait_for("the third attempt", || attempts.next().filter(|n| *n == 3)), 3);
        assert_eq!(poll_for(Duration::ZERO, || attempts.next()), Some(4));
        assert_eq!(poll_for(POLL_INTERVAL, || None::<u8>), None);
    }
}
