//! Time for processes that wait for nothing else. How much they need depends on what else the
//! machine does.

use std::time::Duration;

/// What is tried; the last one is far above what any machine needs.
const TIMES: [Duration; 4] = [
    Duration::from_millis(500),
    Duration::from_secs(2),
    Duration::from_secs(10),
    Duration::from_secs(60),
];

/// Gives an attempt more and more time until it was enough. What came of the last one, for the test
/// to judge.
pub fn with_enough_time<T>(attempt: impl Fn(Duration) -> T, is_enough: impl Fn(&T) -> bool) -> T {
    let (last, before) = TIMES.split_last().expect("there are some");
    before.iter().map(|time| attempt(*time)).find(is_enough).unwrap_or_else(|| attempt(*last))
}
