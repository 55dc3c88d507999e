//! Logs, runtimes and a proof record that release 0.1.4 stored. These types wrote the data: if they
//! no longer compile, repair the library and not the test.
//!
//! Each test first reads every member alone, so that no peer can make up for what it misreads.

mod logs;
mod minutes;
mod notebook;
mod runtimes;

use crate::http::PATIENCE;
use heardof_log::Pending;

#[track_caller]
fn wait<T>(pending: Pending<T>) -> T {
    pending.timeout(PATIENCE).wait().unwrap()
}

/// Starts all operations before it waits for the first.
fn wait_all<T>(pending: impl IntoIterator<Item = Pending<T>>) -> Vec<T> {
    Vec::from_iter(pending).into_iter().map(wait).collect()
}
