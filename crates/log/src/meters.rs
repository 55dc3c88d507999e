//! What the clients of one replica have seen since its start, such as the number of errors. The
//! numbers outlive a change of members, which replaces the server.

mod histogram;
mod stopwatch;

pub use histogram::Histogram;
pub(crate) use histogram::seconds;
pub(crate) use stopwatch::{RequestKind, Stopwatch};

use histogram::Durations;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

#[derive(Debug, Default)]
pub(crate) struct Meters {
    pub(crate) commands: Durations,
    pub(crate) reads: Durations,
    pub(crate) syncs: Durations,
    /// Requests that have ended with an error.
    pub(crate) errors: Counter,
    /// Those of them whose command may have been executed.
    pub(crate) unknown: Counter,
    /// Requests that were dropped because their callers had gone.
    pub(crate) abandoned: Counter,
}

#[derive(Debug, Default)]
pub(crate) struct Counter(AtomicU64);

impl Counter {
    #[inline]
    pub(crate) fn add(&self, count: u64) {
        if count > 0 {
            self.0.fetch_add(count, Relaxed);
        }
    }

    pub(crate) fn get(&self) -> u64 {
        self.0.load(Relaxed)
    }
}
