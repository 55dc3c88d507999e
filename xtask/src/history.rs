//! The sources of earlier releases, extracted from the Git history. `earlier` builds them, and
//! `semver` compares their API with ours.

use crate::files::{at, empty_directory, write};
use crate::production::finish;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

/// The earliest release from which a rolling upgrade must work.
pub const EARLIEST_RELEASE: &str = "4b19c3d";
/// The releases whose public API must stay compatible, and from which a rolling upgrade of a typed
/// log must work.
pub const BASELINE_RELEASES: [&str; 2] = ["3ca6a6a", "af242cfa"];

/// Replaces `directory` by the sources of `commit`.
///
/// # Errors
/// If the clone does not contain the commit.
pub fn extract(root: &Path, commit: &str, directory: &Path) -> Result<(), String> {
    let mut lookup = Command::new("git");
    lookup
        .args(["cat-file", "-e", &format!("{commit}^{{commit}}")])
        .stderr(Stdio::null())
        .current_dir(root);
    if !lookup.status().map_err(|error| format!("git: {error}"))?.success() {
        return Err(format!(
            "commit {commit} is not in this clone; `git fetch --unshallow` fetches the history of \
             a shallow clone"
        ));
    }

    empty_directory(directory)?;
    finish(
        Command::new("git")
            .args(["archive", commit, "--output"])
            .arg(directory.join("sources.tar"))
            .current_dir(root),
    )?;
    // `-m` gives the files the current time. With the time of their commit, Cargo would take the
    // artifacts of another release in the same target directory for up to date.
    finish(Command::new("tar").args(["-xmf", "sources.tar"]).current_dir(directory))
}

/// Returns a Cargo command for a disposable copy of the sources, whose profiles it removes. Cargo
/// then optimises nothing, and all copies share the artifacts of their dependencies in `target`.
pub fn cargo(sources: &Path, target: &Path) -> Result<Command, String> {
    let path = sources.join("Cargo.toml");
    let manifest = fs::read_to_string(&path).map_err(at(&path))?;
    let mut manifest: toml::Table = manifest.parse().map_err(at(&path))?;
    manifest.remove("profile");
    write(&path, manifest.to_string())?;

    let mut cargo = Command::new(env!("CARGO"));
    cargo.current_dir(sources).env("CARGO_TARGET_DIR", target);
    cargo.env("CARGO_PROFILE_DEV_DEBUG", "false").env("CARGO_INCREMENTAL", "0");
    Ok(cargo)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_commit_is_an_error() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let directory = root.join("target/missing-commit");
        let error =
            extract(&root, &"1".repeat(40), &directory).expect_err("no commit has this name");
        assert!(error.contains("is not in this clone") || error.starts_with("git: "), "{error}");
        assert!(!directory.exists());
    }
}
