//! Whether the process has run out of file descriptors. A connection that fails for this reason is
//! tried again in silence, so a service asks here why its peers are missing.

use crate::Deadline;
use std::io;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// `ENFILE` and `EMFILE`, for which the standard library has no kind.
const TOO_MANY_OPEN_FILES: [i32; 2] = [23, 24];
/// A failure counts so long. Every connection is tried again sooner.
const LIFETIME: Duration = Duration::from_secs(5);

/// Like the limit itself, this is shared by the whole process.
static SHORTAGE: Mutex<Option<Deadline>> = Mutex::new(None);

/// Whether a connection has just failed for lack of a descriptor.
pub fn lacks_descriptors() -> bool {
    SHORTAGE.lock().unwrap_or_else(PoisonError::into_inner).and_then(Deadline::remaining).is_some()
}

/// Looks at the error of a `connect` or an `accept`.
pub(crate) fn note_failure(error: &io::Error) {
    if cfg!(unix) && error.raw_os_error().is_some_and(|code| TOO_MANY_OPEN_FILES.contains(&code)) {
        *SHORTAGE.lock().unwrap_or_else(PoisonError::into_inner) = Some(Deadline::after(LIFETIME));
    }
}
