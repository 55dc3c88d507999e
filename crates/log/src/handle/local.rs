//! A replica in the event loop of the application.

use crate::request::blocking::NoBlocking;
use heardof_net::{PolledNode, Scheduler};
use std::time::Duration;
use std::{fmt, io};

/// A replica without a thread, from [`Builder::open_local`](crate::Builder::open_local). The
/// application runs it on the thread that serves its clients, so no request and no answer has to
/// wake another thread. Its [`Log`](crate::Log) still works in every thread.
///
/// Call [`turn`](LocalReplica::turn) when the replica's file descriptor is readable, and when the
/// time that the last call returned has passed. This function does that in Tokio's `LocalSet`:
///
/// ```no_run
/// # #[cfg(unix)] mod drive {
#[doc = include_str!("../../examples/harness/drive.rs")]
/// # }
/// ```
///
/// Other work on that thread delays the replica, and a leader that is late by half its [time-out](crate::Config::timeout) is replaced.
/// `wait` panics there instead of blocking, and a full [queue](crate::MAX_QUEUED) refuses requests at once.
///
/// Dropping it stops the replica as a crash would. For a hand-over, [close](crate::Log::close) the log and go on until `turn` returns `None`.
#[must_use = "the replica runs only in calls of `turn`"]
#[non_exhaustive]
pub struct LocalReplica {
    // Dropped in this order: the data directory is closed before handles learn of the end.
    node: PolledNode,
    running: Option<Running>,
}

/// Tells the handles if the replica is dropped before it has ended.
pub(crate) struct Running {
    on_abort: Option<Box<dyn FnOnce()>>,
    _thread: NoBlocking,
}

impl Running {
    pub(crate) fn new(on_abort: impl FnOnce() + 'static) -> Running {
        Running { on_abort: Some(Box::new(on_abort)), _thread: NoBlocking::enter() }
    }

    /// The replica has ended, and has told its handles why.
    pub(crate) fn finish(mut self) {
        self.on_abort = None;
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if let Some(on_abort) = self.on_abort.take() {
            on_abort();
        }
    }
}

impl LocalReplica {
    pub(crate) fn new(
        replica: impl AsyncFnOnce(Scheduler) + 'static,
        running: Running,
    ) -> io::Result<LocalReplica> {
        Ok(LocalReplica { node: PolledNode::new(replica)?, running: Some(running) })
    }

    /// Handles the messages and requests that have come. It does not wait for the network, but it
    /// applies commands and syncs the journal, and the first call reads the data directory. A call
    /// that comes early does no harm.
    ///
    /// Returns the longest time until the next call, at most 1 ms on systems without file
    /// descriptors. `None`: the replica has ended, and its handles say why.
    pub fn turn(&mut self) -> Option<Duration> {
        let idle = self.node.turn();
        if let Some(running) = self.running.take_if(|_| idle.is_none()) {
            running.finish();
        }
        idle
    }
}

#[cfg(unix)]
impl std::os::fd::AsFd for LocalReplica {
    fn as_fd(&self) -> std::os::fd::BorrowedFd<'_> {
        self.node.as_fd()
    }
}

#[cfg(unix)]
impl std::os::fd::AsRawFd for LocalReplica {
    fn as_raw_fd(&self) -> std::os::fd::RawFd {
        std::os::fd::AsFd::as_fd(self).as_raw_fd()
    }
}

impl fmt::Debug for LocalReplica {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LocalReplica")
            .field("has_ended", &self.running.is_none())
            .finish_non_exhaustive()
    }
}
