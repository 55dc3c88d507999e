//! How long a replica has run. For example, turns at 0.6 and 1.7 ms of the monotonic clock are one
//! millisecond apart, and the remaining 0.1 ms count towards the next one.

const NANOS_PER_MILLI: u64 = 1_000_000;

/// A reading of the monotonic clock, in nanoseconds. That clock begins anew in each epoch.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(in crate::replica) struct Monotonic(pub(in crate::replica) u64);

/// A moment as the milliseconds since the start of the replica, through all epochs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(super) struct Age(u64);

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Uptime {
    age: Age,
    /// The age includes the time up to this reading.
    counted_to: Option<Monotonic>,
}

impl Monotonic {
    #[inline]
    pub(super) fn plus_millis(self, millis: u64) -> Monotonic {
        Monotonic(self.0.saturating_add(millis * NANOS_PER_MILLI))
    }
}

impl Age {
    pub(super) fn millis(self) -> u64 {
        self.0
    }

    #[inline]
    pub(super) fn plus_millis(self, millis: u64) -> Age {
        Age(self.0 + millis)
    }
}

impl Uptime {
    #[inline]
    pub(super) fn age(&self) -> Age {
        self.age
    }

    /// Returns how many milliseconds have passed since the last call.
    #[inline]
    pub(super) fn pass(&mut self, now: Monotonic) -> u64 {
        let counted_to = self.counted_to.get_or_insert(now);
        let passed = now.0.saturating_sub(counted_to.0) / NANOS_PER_MILLI;

        counted_to.0 += passed * NANOS_PER_MILLI;
        self.age.0 += passed;
        passed
    }

    pub(super) fn next_epoch(self) -> Uptime {
        Uptime { counted_to: None, ..self }
    }
}
