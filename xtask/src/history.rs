//! The sources of earlier releases, extracted from the Git history. `earlier` builds them, and
//! `semver` compares their API with ours.

use crate::production::finish;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

/// The earliest release from which a rolling upgrade must work.
pub const EARLIEST_RELEASE: &str = "4b19c3d";
/// The release whose public API must stay compatible. It is the first one with typed logs that a
/// rolling upgrade must support.
pub const BASELINE_RELEASE: &str = "3ca6a6a";

/// Replaces `directory` by the sources of `commit`, without their Cargo profiles.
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
    let in_directory = |error| format!("{}: {error}", directory.display());
    if directory.exists() {
        fs::remove_dir_all(directory).map_err(in_directory)?;
    }
    fs::create_dir_all(directory).map_err(in_directory)?;
    finish(
        Command::new("git")
            .args(["archive", commit, "--output"])
            .arg(directory.join("sources.tar"))
            .current_dir(root),
    )?;
    // `-m` gives the files the current time. With the time of their commit, Cargo would take the
    // artifacts of another release in the same target directory for up to date.
    finish(Command::new("tar").args(["-xmf", "sources.tar"]).current_dir(directory))?;

    // Without the release's own profiles, Cargo optimises nothing, and all releases share the
    // artifacts of their dependencies.
    let path = directory.join("Cargo.toml");
    let manifest = fs::read_to_string(&path).map_err(in_directory)?;
    let mut manifest: toml::Table =
        manifest.parse().map_err(|error| format!("{}: {error}", path.display()))?;
    manifest.remove("profile");
    fs::write(&path, manifest.to_string()).map_err(in_directory)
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
