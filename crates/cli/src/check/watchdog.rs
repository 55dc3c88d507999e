//! Enforces the time and memory limits of a check: a thread reads the clock and the memory of the
//! process, and interrupts the checker.
//!
//! Example: under `ulimit -v 4194304` the default memory limit is 1 GB, so a check stops before an
//! allocation fails.

use crate::procfs::{number_after, resident_bytes_of};
use crate::show::now;
use heardof_check::{Interrupt, Limit};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

/// How often the limits are compared. A check allocates some tens of megabytes in this time.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// What new threads may add to the resident memory, although they allocate no more than was freed.
const SLACK_BYTES: u64 = 4 << 20;

/// The limits of one check; `None`: unlimited.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    pub time: Option<Duration>,
    /// Resident memory of the process, in bytes.
    pub memory: Option<u64>,
}

impl Limits {
    /// The limits for more work after the memory limit was reached. The allocator keeps freed
    /// memory resident, and uses it again.
    pub(crate) fn reusing_memory(self) -> Limits {
        Limits {
            memory: self.memory.map(|limit| limit.max(resident_bytes().unwrap_or(0) + SLACK_BYTES)),
            ..self
        }
    }

    /// Runs `work`, and raises its interrupt when a limit is reached.
    pub(crate) fn enforce<T>(self, work: impl FnOnce(&Interrupt) -> T) -> T {
        let (interrupt, start) = (&Interrupt::new(), now());
        std::thread::scope(|scope| {
            let (running, ended) = mpsc::channel::<()>();
            scope.spawn(move || {
                // The loop ends when `running` is dropped.
                while ended.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                    if self
                        .memory
                        .is_some_and(|limit| resident_bytes().is_some_and(|used| used > limit))
                    {
                        interrupt.raise(Limit::Memory);
                    } else if self.time.is_some_and(|limit| start.elapsed() >= limit) {
                        interrupt.raise(Limit::Time);
                    }
                }
            });
            let result = work(interrupt);
            drop(running);
            result
        })
    }
}

/// Half of the memory of the machine or its container, and a quarter of the address space: a
/// growing table briefly needs three times its size. `None` where the operating system does not
/// report memory through `/proc`.
pub(crate) fn default_memory_limit() -> Option<u64> {
    let machine = number_after("/proc/meminfo", "MemTotal:").map(|kilobytes| kilobytes * 1024 / 2);
    let container = number_after("/sys/fs/cgroup/memory.max", "").map(|bytes| bytes / 2);
    let address_space =
        number_after("/proc/self/limits", "Max address space").map(|bytes| bytes / 4);
    [machine, container, address_space].into_iter().flatten().min()
}

/// The resident memory of this process, where the operating system reports it through `/proc`.
pub(crate) fn resident_bytes() -> Option<u64> {
    resident_bytes_of("self")
}
