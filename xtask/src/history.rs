//! The last release, and its sources from the Git history. `earlier` builds its programs, and
//! `documented` checks those in its documents.

use crate::Fallible;
use crate::files::empty_directory;
use crate::production::finish;
use std::path::Path;
use std::process::{Command, Stdio};

/// A rolling upgrade must work from this release, and its documented programs must keep working.
pub(crate) const LAST_RELEASE: Release = Release { name: "0.2.0", commit: "42038c73" };

/// A version that users may run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Release {
    /// The version number.
    pub name: &'static str,
    /// The abbreviated hash of its Git commit.
    pub commit: &'static str,
}

/// Replaces `directory` by the sources of `release`.
///
/// # Errors
/// If the clone does not contain its commit.
pub(crate) fn extract(root: &Path, release: Release, directory: &Path) -> Fallible<()> {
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
        )
        .into());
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_commit_is_an_error() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let directory = root.join("target/missing-commit");
        let release = Release { name: "0.0.0", commit: "1111111111111111111111111111111111111111" };
        let error =
            extract(&root, release, &directory).expect_err("no commit has this hash").to_string();
        assert!(error.contains("is not in this clone") || error.starts_with("git: "), "{error}");
        assert!(!directory.exists());
    }
}
