//! Logs, runtimes and proof records that releases 0.1.4 and 0.1.5 stored. These types wrote the
//! data: if they no longer compile, repair the library and not the test.
//!
//! Each test first reads every member alone, so that no peer can make up for what it misreads.

mod cluster;
mod diary;
mod logs;
mod minutes;
mod notebook;
mod objects;
mod runtimes;
mod till;
mod vault;
mod versions;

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
