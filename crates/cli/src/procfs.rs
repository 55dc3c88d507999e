//! Reads figures that Linux reports in files, such as `VmRSS` in `/proc/self/status`.

use std::fs::read_to_string;

/// The resident memory of the process with this id.
pub(crate) fn resident_bytes_of(process: impl std::fmt::Display) -> Option<u64> {
    number_after(&format!("/proc/{process}/status"), "VmRSS:").map(|kilobytes| kilobytes * 1024)
}

/// The number after `label` at the start of a line of the file; `None` for a word such as
/// `unlimited`.
pub(crate) fn number_after(path: &str, label: &str) -> Option<u64> {
    read_to_string(path)
        .ok()?
        .lines()
        .find_map(|line| line.strip_prefix(label))?
        .split_whitespace()
        .next()?
        .parse()
        .ok()
}
