//! A duration in time-outs, which change with the load. For example, 20 s under a time-out of 10 s
//! are two, also after the time-out has fallen to 50 ms.

/// Such fractions of a time-out are counted.
const TICKS_PER_TIMEOUT: u64 = 1 << 16;

#[derive(Clone, Copy, Default)]
pub(crate) struct Elapsed {
    ticks: u64,
}

impl Elapsed {
    /// So many nanoseconds have passed under this time-out.
    #[inline]
    pub(crate) fn add(&mut self, duration: u64, timeout: u64) {
        let ticks = duration.saturating_mul(TICKS_PER_TIMEOUT) / timeout.max(1);
        self.ticks = self.ticks.saturating_add(ticks);
    }

    #[inline]
    pub(crate) fn exceeds(self, timeouts: u64) -> bool {
        self.ticks > timeouts * TICKS_PER_TIMEOUT
    }
}
