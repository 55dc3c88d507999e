//! Time limits for work that cannot be interrupted, such as one call of the evaluator.
//!
//! For example, comparing two vectors of a million vectors takes hours. [`detach`] lets a command
//! stop waiting for it.

use crate::show::now;
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};

/// The evaluator and the prover follow expressions by recursion.
const STACK_BYTES: usize = 64 << 20;
/// How often a child process or a lock is examined.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(10);

#[derive(Clone, Copy)]
pub(crate) struct Deadline {
    start: Instant,
    limit: Duration,
}

impl Deadline {
    pub(crate) fn after(limit: Duration) -> Deadline {
        Deadline { start: now(), limit }
    }

    pub(crate) fn has_passed(self) -> bool {
        self.start.elapsed() >= self.limit
    }

    /// Waits for one interval of polling. Returns whether time is left.
    #[expect(
        clippy::disallowed_methods,
        reason = "`std` cannot wait for a process or a lock with a timeout"
    )]
    pub(crate) fn pause(self) -> bool {
        std::thread::sleep(POLL_INTERVAL);
        !self.has_passed()
    }
}

/// Runs `work` in a thread that may last until the process exits. The channel is closed without a
/// result if the thread panics or cannot start.
pub(crate) fn detach<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Receiver<T> {
    let (sender, result) = mpsc::channel();
    let _ =
        std::thread::Builder::new().stack_size(STACK_BYTES).spawn(move || _ = sender.send(work()));
    result
}
