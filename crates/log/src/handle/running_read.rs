//! The read that runs on this thread. A long one polls [`is_read_abandoned`], for example in the
//! progress handler of a database.

use crate::Error;
use crate::activity::Activity;
use crate::request::claim::Claim;
use std::cell::RefCell;
use std::sync::Arc;

thread_local! {
    static RUNNING: RefCell<Option<Running>> = const { RefCell::new(None) };
}

/// Whether nobody waits any more for the [read](crate::Log::read) that calls this: its result was
/// dropped, its [deadline](crate::Pending::timeout) has passed, or it keeps the replica from
/// [closing](crate::Log::close). The read should then return anything; the log discards that.
///
/// It is false outside of a read, so it cannot make a command non-deterministic. A call reads the
/// clock.
pub fn is_read_abandoned() -> bool {
    RUNNING.with_borrow_mut(|running| {
        let Some(running) = running else { return false };
        if running.claim.is_withdrawn() {
            running.abandoned = Some(Error::Unknown);
        } else if running.activity.has_blocking_read() {
            running.abandoned = Some(Error::Closed);
        }
        running.abandoned.is_some()
    })
}

struct Running {
    claim: Claim,
    activity: Arc<Activity>,
    /// The answer, once the read has been told to stop.
    abandoned: Option<Error>,
}

/// Runs a read, which must not panic.
#[inline]
pub(super) fn run<T>(
    claim: Claim,
    activity: &Arc<Activity>,
    read: impl FnOnce() -> Result<T, Error>,
) -> Result<T, Error> {
    let outer =
        RUNNING.replace(Some(Running { claim, activity: activity.clone(), abandoned: None }));
    let answer = read();
    RUNNING.replace(outer).and_then(|running| running.abandoned).map_or(answer, Err)
}

/// Runs a part of the read that may take any time without being a [hang](crate::Hang).
pub(super) fn unwatched<T>(work: impl FnOnce() -> T) -> T {
    let activity = RUNNING.with_borrow(|running| running.as_ref().map(|it| it.activity.clone()));
    let Some(activity) = activity else { return work() };

    let outer = activity.suspend();
    let result = work();
    activity.resume(outer);
    result
}
