//! What a run may contain, for scenarios and for the expressions about them.

use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::{self, has_late_messages, with_late_messages};
use heardof_core::ir::sorts::SortError;

/// The most processes: the diagram draws no more.
pub const MAX_PROCESSES: usize = 16;

/// The extension of `written` for runs with at most `max_late` late messages, or with those that it
/// declares. `None` if it needs none.
pub fn extended(written: &Algorithm, max_late: Option<u8>) -> Result<Option<Algorithm>, SortError> {
    match max_late.filter(|count| *count > 0 || has_late_messages(written)) {
        Some(count) => adversary::extended(&with_late_messages(written, count)),
        None => adversary::extended(written),
    }
}
