//! The earlier releases, and their sources from the Git history. `earlier` builds them, and
//! `documented` checks the programs in their documents.

use crate::files::{at, empty_directory, write};
use crate::production::finish;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

/// Every earlier release, oldest first. A rolling upgrade of the store must work from each. The
/// manifests of the first four all state version 0.1.0.
pub const RELEASES: [Release; 7] = [
    Release { name: "0.1.0", commit: "4b19c3d" },
    Release { name: "0.1.1", commit: "3ca6a6a" },
    Release { name: "0.1.2", commit: "af242cfa" },
    Release { name: "0.1.3", commit: "34c9075a" },
    Release { name: "0.1.4", commit: "1e65c751" },
    Release { name: "0.1.5", commit: "750653b9" },
    Release { name: "0.1.6", commit: "127b3652" },
];
/// The release whose documented programs must keep working.
pub const LAST_RELEASE: Release = Release { name: "0.1.7", commit: "74fcab55" };

/// A version that users may run.
#[derive(Clone, Copy, Hash, Debug)]
pub struct Release {
    /// The version number, which messages, tests and file names use.
    pub name: &'static str,
    /// The abbreviated hash of its Git commit.
    pub commit: &'static str,
}

/// Replaces `directory` by the sources of `release`.
///
/// # Errors
/// If the clone does not contain its commit.
pub fn extract(root: &Path, release: Release, directory: &Path) -> Result<(), String> {
    let Release { name, commit } = release;
    let mut lookup = Command::new("git");
    lookup
        .args(["cat-file", "-e", &format!("{commit}^{{commit}}")])
        .stderr(Stdio::null())
        .current_dir(root);
    if !lookup.status().map_err(|error| format!("git: {error}"))?.success() {
        return Err(format!(
            "release {name} (commit {commit}) is not in this clone; `git fetch --unshallow` \
             fetches the history of a shallow clone"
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
    finish(Command::new("tar").args(["-xmf", "sources.tar"]).current_dir(directory))?;
    share_libc(root, directory)
}

/// Locks the `libc` of the working tree. Another patch version would compile `ring`, `rustls` and
/// every other dependent once more.
fn share_libc(root: &Path, sources: &Path) -> Result<(), String> {
    let read = |directory: &Path| {
        let path = directory.join("Cargo.lock");
        let lock = fs::read_to_string(&path).map_err(at(&path))?;
        let libc = lock.split("\n\n").find(|entry| entry.contains("\nname = \"libc\"\n"));
        let libc = libc.ok_or("libc is not locked").map_err(at(&path))?.to_string();
        Ok::<_, String>((lock, libc))
    };
    let (_, ours) = read(root)?;
    let (lock, theirs) = read(sources)?;
    write(&sources.join("Cargo.lock"), lock.replace(&theirs, &ours))
}

/// Returns a Cargo command for a disposable copy of the sources, whose profiles it removes. Cargo
/// then optimises nothing, and all copies share the artifacts of their dependencies in `target`.
pub fn cargo(sources: &Path, target: &Path) -> Result<Command, String> {
    edit_manifest(sources, |manifest| _ = manifest.remove("profile"))?;

    let mut cargo = Command::new(env!("CARGO"));
    cargo.current_dir(sources).env("CARGO_TARGET_DIR", target);
    cargo.env("CARGO_PROFILE_DEV_DEBUG", "false").env("CARGO_INCREMENTAL", "0");
    Ok(cargo)
}

/// Rewrites the `Cargo.toml` in `directory`, which loses its comments.
pub fn edit_manifest(directory: &Path, edit: impl FnOnce(&mut toml::Table)) -> Result<(), String> {
    let path = directory.join("Cargo.toml");
    let manifest = fs::read_to_string(&path).map_err(at(&path))?;
    let mut manifest: toml::Table = manifest.parse().map_err(at(&path))?;
    edit(&mut manifest);
    write(&path, manifest.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_commit_is_an_error() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let directory = root.join("target/missing-commit");
        let release = Release { name: "0.0.0", commit: "1111111111111111111111111111111111111111" };
        let error = extract(&root, release, &directory).expect_err("no commit has this hash");
        assert!(error.contains("is not in this clone") || error.starts_with("git: "), "{error}");
        assert!(!directory.exists());
    }
}
