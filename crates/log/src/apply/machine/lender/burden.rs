//! Whether a call of a state could keep its replica from voting. For example, a state whose last
//! copy took 40 ms is heavy at the default time-out of 50 ms.
//!
//! Building a state takes about as long as copying it, or longer. So the last copy and the commands
//! since then bound the next copy.

use std::time::Duration;

/// After a slow call, a state counts as heavy for so many milliseconds.
const SLOW_CALL_MEMORY: u64 = 60_000;

/// All times are in milliseconds.
pub(super) struct Burden {
    timeout: u64,
    /// That bound.
    next_copy: u64,
    slow_until: u64,
}

impl Burden {
    pub(super) fn new(timeout: Duration) -> Burden {
        let timeout = timeout.as_millis().try_into().unwrap_or(u64::MAX);
        Burden { timeout: timeout.max(8), next_copy: 0, slow_until: 0 }
    }

    pub(super) fn note_copy(&mut self, time: u64) {
        self.next_copy = time;
    }

    /// The state has executed commands for this long, without a pause.
    #[inline]
    pub(super) fn note_work(&mut self, time: u64, now: u64) {
        self.next_copy += time;
        if time >= self.timeout / 2 {
            self.slow_until = now + SLOW_CALL_MEMORY;
        }
    }

    #[inline]
    pub(super) fn is_heavy(&self, now: u64) -> bool {
        self.next_copy >= self.timeout / 4 || now < self.slow_until
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_state_is_heavy_while_a_copy_or_a_call_may_be_slow() {
        let mut burden = Burden::new(Duration::from_millis(50));
        for (now, copy, work, is_heavy) in [
            (0, Some(0), 0, false),
            (10, None, 6, false),
            (20, None, 6, true),
            (30, Some(1), 0, false),
            (40, Some(40), 0, true),
            (1_000_000, None, 0, true),
            (1_000_000, Some(0), 30, true),
            (1_001_000, Some(0), 0, true),
            (1_060_000, None, 0, false),
        ] {
            copy.inspect(|time| burden.note_copy(*time));
            burden.note_work(work, now);
            assert_eq!(burden.is_heavy(now), is_heavy, "at {now}");
        }
    }
}
