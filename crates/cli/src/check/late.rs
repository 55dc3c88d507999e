//! `check --late`: late messages for an algorithm that need not declare them.

use crate::args;
use crate::brief;
use crate::registry::Entry;
use heardof_core::ir::adversary::has_late_messages;
use heardof_core::ir::{SpecKind, SpecText};

/// The entry to check, if the arguments change it. Names the claims that it has lost.
pub fn entry(written: &Entry, args: &args::Check) -> Option<Entry> {
    let algorithm = written.machine.algorithm();
    let count = args.late.filter(|count| *count > 0 || has_late_messages(algorithm))?;
    let entry = written.with_late_messages(count);

    let is_left_out = |spec: &&SpecText| {
        !matches!(spec.kind, SpecKind::Liveness { .. })
            && !entry.machine.algorithm().specs.contains(spec)
    };
    let left_out = algorithm.specs.iter().filter(is_left_out).map(|spec| spec.name.as_str());
    let left_out = Vec::from_iter(left_out).join(", ");
    if !left_out.is_empty() && !args.json {
        brief::print(&format!(
            "note: not checked, because {} does not declare `LATE_MESSAGES`: {left_out}",
            written.name
        ));
    }
    Some(entry)
}
