//! `twins`: writes the algorithms that the test data stores as patches, and prints their paths.
//!
//! For example, `heardof check $(cargo run -q -p xtask -- twins raft_old_vote)` checks one of them.

use crate::Fallible;
use heardof_test_support::twins;
use std::path::Path;
use std::process::ExitCode;

/// Without `texts` it writes all twins, and otherwise those whose path contains one of them.
pub(crate) fn run(root: &Path, texts: &[String]) -> Fallible<ExitCode> {
    let mut names = [twins::names("testdata")?, twins::names("site/testdata")?].concat();
    names.retain(|name| !root.join(name).exists());
    if let Some(text) = texts.iter().find(|text| !names.iter().any(|name| name.contains(*text))) {
        return Err(format!("no patch of the test data has `{text}` in its path").into());
    }

    names.retain(|name| texts.is_empty() || texts.iter().any(|text| name.contains(text)));
    for name in names {
        println!("{}", twins::file(&name)?.display());
    }
    Ok(ExitCode::SUCCESS)
}
