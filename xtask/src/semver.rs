//! `semver`: checks with cargo-semver-checks that no published library breaks the public API of the
//! baseline release.
//!
//! For example, a new variant of an exhaustive public enum fails, and a new public function passes.
//! Left to itself, the tool builds each crate in a project of its own, with the newest
//! dependencies. Here one `cargo doc --locked` describes all crates of a release.

use crate::history::{BASELINE_RELEASE, extract};
use crate::production::finish;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// This version must understand the rustdoc JSON of the toolchain in `rust-toolchain.toml`.
const TOOL_VERSION: &str = "0.51.0";
/// The members of the baseline's workspace that have `publish = false`. Newer crates have no
/// baseline, and are not compared.
const UNPUBLISHED: [&str; 4] =
    ["heardof-campaign", "heardof-examples", "heardof-stripped", "xtask"];
const RUSTDOC_FLAGS: &str = "-Z unstable-options --output-format=json --document-private-items \
                             --document-hidden-items --cap-lints=allow";

/// Returns the crates that fail the check. The tool prints the reasons.
pub fn run(root: &Path) -> Result<Vec<String>, String> {
    let directory = root.join("target/semver");
    let sources = directory.join(BASELINE_RELEASE);
    extract(root, BASELINE_RELEASE, &sources)?;
    let tool = install(&directory)?;
    // Each side has its own target directory, because Cargo does not tell equal packages of two
    // workspaces apart.
    let baseline = document(&sources, &directory.join("baseline"))?;
    let current = document(root, &directory.join("current"))?;

    let files = fs::read_dir(&baseline)
        .and_then(|files| files.map(|file| Ok(file?.file_name())).collect::<Result<Vec<_>, _>>());
    let files = files.map_err(|error| format!("{}: {error}", baseline.display()))?;
    let mut crates: Vec<&str> =
        files.iter().filter_map(|file| file.to_str()?.strip_suffix(".json")).collect();
    crates.sort_unstable();
    if crates.is_empty() {
        return Err(format!("rustdoc wrote no JSON into {}", baseline.display()));
    }
    let mut failed = vec![];
    for name in crates {
        // The tool does not name the crate when it is given JSON files.
        eprintln!("semver: {name}");
        let file = format!("{name}.json");
        let mut check = Command::new(&tool);
        // Both sides have the same version number. A minor release may add to the API, and may
        // break nothing.
        check.args(["semver-checks", "--release-type", "minor"]);
        check
            .arg("--baseline-rustdoc")
            .arg(baseline.join(&file))
            .arg("--current-rustdoc")
            .arg(current.join(&file));
        if !check.status().map_err(|error| format!("{check:?}: {error}"))?.success() {
            failed.push(name.to_string());
        }
    }
    Ok(failed)
}

/// Returns the tool from the `PATH` if it has the pinned version, and otherwise builds it below
/// `directory`, once.
fn install(directory: &Path) -> Result<PathBuf, String> {
    let own = directory.join("bin/cargo-semver-checks");
    let is_pinned = |program: &PathBuf| {
        let output = Command::new(program).arg("--version").output();
        output.is_ok_and(|output| {
            String::from_utf8_lossy(&output.stdout)
                .split_whitespace()
                .any(|word| word == TOOL_VERSION)
        })
    };
    if let Some(tool) = ["cargo-semver-checks".into(), own.clone()].into_iter().find(is_pinned) {
        return Ok(tool);
    }
    println!("semver: building cargo-semver-checks {TOOL_VERSION} (takes minutes)");
    let mut cargo = Command::new(env!("CARGO"));
    cargo
        .args([
            "install",
            "--quiet",
            "--locked",
            "--force",
            "cargo-semver-checks",
            "--version",
            TOOL_VERSION,
            "--root",
        ])
        .arg(directory);
    // Optimising the tool takes longer than it saves in one run.
    finish(
        cargo.env("CARGO_PROFILE_RELEASE_OPT_LEVEL", "0").env("CARGO_PROFILE_RELEASE_LTO", "off"),
    )?;
    Ok(own)
}

/// Writes the rustdoc JSON of the libraries of a workspace, and returns its directory.
fn document(workspace: &Path, target: &Path) -> Result<PathBuf, String> {
    let output = target.join("doc");
    // A file from an earlier run would hide that its crate was removed.
    if output.exists() {
        fs::remove_dir_all(&output).map_err(|error| format!("{}: {error}", output.display()))?;
    }
    let mut cargo = Command::new(env!("CARGO"));
    cargo
        .args(["doc", "--quiet", "--locked", "--no-deps", "--lib", "--workspace", "--target-dir"])
        .arg(target);
    cargo.args(UNPUBLISHED.iter().flat_map(|name| ["--exclude", name]));
    // rustdoc's JSON is unstable. `RUSTC_BOOTSTRAP` enables it on a stable toolchain, as
    // cargo-semver-checks itself does.
    cargo
        .env("RUSTC_BOOTSTRAP", "1")
        .env("RUSTDOCFLAGS", RUSTDOC_FLAGS)
        .env("CARGO_PROFILE_DEV_DEBUG", "false");
    finish(cargo.current_dir(workspace))?;
    Ok(output)
}
