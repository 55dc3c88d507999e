//! `earlier`: builds the programs of earlier releases that the rolling-upgrade tests start.
//!
//! ```text
//! HEARDOF_EARLIER=$(cargo run -p xtask -- earlier) cargo test -p heardof-store -p heardof-upgrade upgrade
//! ```

use crate::history::{BASELINE_RELEASE, EARLIEST_RELEASE, extract};
use crate::production::finish;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Returns a directory with `heardof-store-COMMIT` for both releases, and `typed-replica-COMMIT`
/// for the baseline.
pub fn run(root: &Path) -> Result<PathBuf, String> {
    let earlier = root.join("target/earlier");
    let (target, programs) = (earlier.join("target"), earlier.join("bin"));
    let build = |commit: &str, package: &str, names: &[&str]| {
        let mut cargo = Command::new(env!("CARGO"));
        // The default feature is an allocator written in C, which only adds build time here.
        cargo
            .args([
                "build",
                "--quiet",
                "--locked",
                "--no-default-features",
                "--bins",
                "-p",
                package,
                "--target-dir",
            ])
            .arg(&target);
        finish(
            cargo
                .env("CARGO_PROFILE_DEV_DEBUG", "false")
                .env("CARGO_INCREMENTAL", "0")
                .current_dir(earlier.join(commit)),
        )?;
        names.iter().try_for_each(|name| {
            copy(&target.join("debug").join(name), &programs.join(format!("{name}-{commit}")))
        })
    };

    extract(root, EARLIEST_RELEASE, &earlier.join(EARLIEST_RELEASE))?;
    build(EARLIEST_RELEASE, "heardof-smr", &["heardof-store"])?;

    let baseline = earlier.join(BASELINE_RELEASE);
    extract(root, BASELINE_RELEASE, &baseline)?;
    // The package of the store already depends on `heardof-log` and `serde`, so the release's lock
    // file stays valid.
    copy(
        &root.join("testing/upgrade/src/main.rs"),
        &baseline.join("crates/store/src/bin/typed-replica.rs"),
    )?;
    build(BASELINE_RELEASE, "heardof-store", &["heardof-store", "typed-replica"])?;
    Ok(programs)
}

/// Copies a file, and creates the directory of the copy.
fn copy(from: &Path, to: &Path) -> Result<(), String> {
    let copied = to.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::copy(from, to));
    copied
        .map(drop)
        .map_err(|error| format!("cannot copy {} to {}: {error}", from.display(), to.display()))
}
