//! The regression tests of the log, by subject. Each builds its situation with the steps of
//! [`script`](super::script).
//!
//! A script is marked `#[ignore = "slow"]` if its cluster has more than one replica, or if it takes
//! more than 0.25 CPU seconds unoptimised. Every run of CI has all scripts, optimised, and selects
//! them by the path of this module. For example, this runs one file:
//!
//! ```text
//! cargo test --profile edit -p heardof-log --lib scripts::membership -- --include-ignored
//! ```
//!
//! With `HEARDOF_TRACE=1` and `--nocapture`, a script prints the events of its replicas.

mod caches;
mod clocks;
mod clusters;
mod deployments;
mod identity;
mod links;
mod membership;
mod recovery;
mod requests;
mod routes;
mod segments;
mod stalls;
mod storage;
mod voting;

use crate::injected_bug::Bug;
use std::fs;
use std::path::Path;

/// The text of all files under `path`, without whitespace and lines of comments.
fn code_under(path: &Path) -> String {
    if path.is_dir() {
        let entries = fs::read_dir(path).expect("the directory is readable");
        return entries
            .map(|entry| code_under(&entry.expect("the entry is readable").path()))
            .collect();
    }

    let text = fs::read_to_string(path).expect("a source file is text");
    let lines = text.lines().filter(|line| !line.trim_start().starts_with("//"));
    lines.flat_map(str::split_whitespace).collect()
}

#[test]
fn every_injected_bug_has_a_script() {
    let code = code_under(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src/simulation/scripts"));
    let has_script = |bug: &Bug| code.contains(&format!("detects(Bug::{bug:?},"));

    let missing = Vec::from_iter(Bug::ALL.iter().filter(|bug| !has_script(bug)));
    assert!(missing.is_empty(), "no script in src/simulation/scripts detects {missing:?}");
}
