//! The clock. Attempts are limited by work ([`crate::effort`]); the clock is their outer limit, and
//! this is the only module of the prover that reads it.

use std::time::{Duration, Instant};

/// Measures from its start.
#[derive(Clone, Copy, Debug)]
pub struct Stopwatch(Instant);

impl Stopwatch {
    /// Starts now.
    #[expect(clippy::disallowed_methods, reason = "the outer limit of a proof attempt")]
    pub fn start() -> Stopwatch {
        Stopwatch(Instant::now())
    }
    /// The time since the start.
    pub fn elapsed(&self) -> Duration {
        self.0.elapsed()
    }
}
