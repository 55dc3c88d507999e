//! `check --late`: late messages for an algorithm that need not declare them.

use crate::args;
use crate::brief;
use crate::registry::Entry;
use heardof_core::ir::adversary::has_late_messages;
use heardof_explorer::scenario::adversary::unchecked_claims;

/// The entry to check, if the arguments change it. Names the claims that it has lost.
pub(crate) fn entry(written: &Entry, args: &args::Check) -> Option<Entry> {
    let algorithm = written.machine.algorithm();
    let count = args.late.filter(|count| *count > 0 || has_late_messages(algorithm))?;
    let entry = written.with_late_messages(count);

    let unchecked = unchecked_claims(algorithm, entry.machine.algorithm());
    if let Some(unchecked) = unchecked.filter(|_| !args.json) {
        brief::print(&format!("note: {unchecked}"));
    }
    Some(entry)
}
