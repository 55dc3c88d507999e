//! Finds the commit of Heardof that a package is built from, and the files that change with it.
//!
//! For example, in a checkout on `main` these are `.git/HEAD` and `.git/refs/heads/main`. The files
//! are read directly, because `cargo install --git` works without the program `git`. A repository
//! in the binary format reftable has no file for its branch, so its commit is unknown.

use std::fs;
use std::path::{Path, PathBuf};

/// The length of a SHA-1 hash in hexadecimal digits. A SHA-256 hash is longer.
const MIN_HASH_DIGITS: usize = 40;

pub(crate) struct Commit {
    /// Has at least [`MIN_HASH_DIGITS`] hexadecimal digits.
    pub(crate) hash: String,
    /// Existing files, one of which changes or disappears when another commit is checked out.
    pub(crate) tracked: Vec<PathBuf>,
}

/// The commit of the package in `package`, whose directory in Heardof's repository is `location`.
pub(crate) fn find(package: &Path, location: &str) -> Option<Commit> {
    let vcs_info = package.join(".cargo_vcs_info.json");
    let commit = if vcs_info.is_file() {
        of_packaged_crate(vcs_info, location)
    } else {
        of_checkout(package, location)
    }?;

    let is_hexadecimal = commit.hash.bytes().all(|byte| byte.is_ascii_hexdigit());
    (is_hexadecimal && commit.hash.len() >= MIN_HASH_DIGITS).then_some(commit)
}

/// Reads what `cargo package` has recorded.
fn of_packaged_crate(vcs_info: PathBuf, location: &str) -> Option<Commit> {
    let json = read(&vcs_info)?;
    let field = |name: &str| json.split_once(&format!("\"{name}\":"))?.1.split('"').nth(1);

    // Another path means that the crate was packaged from a copy in another repository.
    let hash = field("sha1").filter(|_| field("path_in_vcs") == Some(location))?;
    Some(Commit { hash: hash.into(), tracked: vec![vcs_info] })
}

fn of_checkout(package: &Path, location: &str) -> Option<Commit> {
    // Only a repository at the root of the sources is Heardof's. One above it contains a copy.
    let root = package.ancestors().nth(Path::new(location).components().count())?;
    if !package.ends_with(location) || !root.join("crates/bundle").is_dir() {
        return None;
    }

    // In a linked worktree or a submodule, `.git` is a file that names the directory.
    let git = match read(&root.join(".git")) {
        Some(link) => root.join(link.strip_prefix("gitdir: ")?),
        None => root.join(".git"),
    };
    let common = git.join(read(&git.join("commondir")).unwrap_or_default());

    let head = git.join("HEAD");
    let content = read(&head)?;
    let mut commit = match content.strip_prefix("ref: ") {
        Some(branch) => of_branch(&common, branch)?,
        None => Commit { hash: content, tracked: vec![] },
    };
    commit.tracked.push(head);
    Some(commit)
}

fn of_branch(common: &Path, branch: &str) -> Option<Commit> {
    let loose = common.join(branch);
    if let Some(hash) = read(&loose) {
        return Some(Commit { hash, tracked: vec![loose] });
    }

    // The next commit creates the loose file, and rustc cannot track a file that is missing. It
    // also extends the reflog. Without a reflog, no commit is better than a stale one.
    let reflog = Some(common.join("logs").join(branch)).filter(|reflog| reflog.is_file())?;
    let packed = read(&common.join("packed-refs"))?;
    let hash = packed.lines().find_map(|line| line.strip_suffix(branch)?.strip_suffix(' '))?;
    Some(Commit { hash: hash.into(), tracked: vec![reflog] })
}

fn read(file: &Path) -> Option<String> {
    Some(fs::read_to_string(file).ok()?.trim().into())
}
