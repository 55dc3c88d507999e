//! A panic of a tool is a fault of the tool, not the end of a campaign.

use std::panic::{AssertUnwindSafe, catch_unwind, set_hook, take_hook};
use std::sync::{Mutex, PoisonError};

/// What the last panic of any thread said, and where it was.
static LAST: Mutex<Option<String>> = Mutex::new(None);

/// Does some work; an error says what it panicked with. Threads that the work starts are silent,
/// too.
///
/// # Errors
/// If the work panics.
pub(crate) fn guarded<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    let before = take_hook();
    set_hook(Box::new(|info| {
        let mut last = LAST.lock().unwrap_or_else(PoisonError::into_inner);
        // That a thread has panicked is said by a second panic of the one that waits for it.
        last.get_or_insert_with(|| info.to_string().replace('\n', " "));
    }));
    let result = catch_unwind(AssertUnwindSafe(work));
    set_hook(before);
    let said = LAST.lock().unwrap_or_else(PoisonError::into_inner).take();
    result.map_err(|_| said.unwrap_or_else(|| "a panic without a message".into()))
}
