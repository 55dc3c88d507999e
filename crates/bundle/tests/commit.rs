//! The commit in `--version`, in repositories that `git` creates. A crate of macros can export no
//! function, so the module is compiled here.

#[path = "../src/commit.rs"]
mod commit;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const LOCATION: &str = "crates/store";
const COMMIT: &str = "commit --allow-empty --message next";

fn directory(name: &str) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("commit").join(name);
    // It exists only if the test ran before.
    let _ = fs::remove_dir_all(&directory);
    fs::create_dir_all(&directory).expect("the target directory is writable");
    directory
}

/// Creates the directories of Heardof's sources in `root`, and returns that of the package.
fn sources(root: &Path) -> PathBuf {
    for package in ["crates/bundle", LOCATION] {
        fs::create_dir_all(root.join(package)).expect("the target directory is writable");
    }
    root.join(LOCATION)
}

fn git(directory: &Path, line: &str) -> String {
    let mut git = Command::new("git");
    // A hook of git sets variables that name the project's own repository.
    git.env_clear().envs(std::env::var_os("PATH").map(|path| ("PATH", path)));
    git.args(["-c", "user.name=Test", "-c", "user.email=test@example.org"]);
    let output = git.args(line.split(' ')).current_dir(directory).output().expect("git runs");

    assert!(output.status.success(), "git {line}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).trim().into()
}

fn hash(package: &Path) -> Option<String> {
    commit::find(package, LOCATION).map(|commit| commit.hash)
}

/// Asserts that the commit is found before and after `change`, which alters a tracked file.
#[track_caller]
fn assert_follows(root: &Path, change: &str) {
    let package = sources(root);
    let before = commit::find(&package, LOCATION).expect("the commit is known");
    let contents = || Vec::from_iter(before.tracked.iter().map(|file| fs::read(file).ok()));
    let old_contents = contents();
    assert_eq!(before.hash, git(root, "rev-parse HEAD"));
    assert!(!old_contents.contains(&None), "rustc can track only files that exist");

    git(root, change);
    assert_ne!(contents(), old_contents, "`git {change}` causes no rebuild");
    assert_eq!(hash(&package), Some(git(root, "rev-parse HEAD")));
}

#[test]
fn a_checkout_has_its_current_commit() {
    let cases: [(&[&str], &str); 5] = [
        (&[], COMMIT),
        (&[COMMIT], "checkout -b other HEAD~"),
        (&["checkout --detach"], COMMIT),
        (&["pack-refs --all"], COMMIT),
        (&[COMMIT, "pack-refs --all"], "reset --soft HEAD~"),
    ];
    for (preparation, change) in cases {
        let root = directory("checkout");
        for line in ["init", COMMIT].iter().chain(preparation) {
            git(&root, line);
        }
        assert_follows(&root, change);
    }
}

#[test]
fn a_linked_worktree_has_its_own_commit() {
    let root = directory("worktree");
    for line in ["init", COMMIT, "worktree add linked", "commit --allow-empty --message main"] {
        git(&root, line);
    }
    assert_follows(&root.join("linked"), COMMIT);
}

#[test]
fn a_commit_that_could_become_stale_is_unknown() {
    let root = directory("no_reflog");
    for line in ["init", "config core.logAllRefUpdates false", COMMIT, "pack-refs --all"] {
        git(&root, line);
    }
    assert_eq!(hash(&sources(&root)), None);
}

#[test]
fn a_copy_in_another_repository_has_no_commit() {
    let root = directory("copy");
    for line in ["init", COMMIT] {
        git(&root, line);
    }

    assert_eq!(hash(&sources(&root.join("vendor/heardof"))), None, "all sources");
    assert_eq!(hash(&root.join(LOCATION)), None, "one package");
}

#[test]
fn a_packaged_crate_has_the_recorded_commit() {
    let package = directory("packaged");
    let sha1 = "0123456789abcdef0123456789abcdef01234567";
    let cases =
        [(sha1, LOCATION, Some(sha1)), (sha1, "vendor/crates/store", None), ("0", LOCATION, None)];

    for (sha1, path, expected) in cases {
        let json = format!(r#"{{ "git": {{ "sha1": "{sha1}" }}, "path_in_vcs": "{path}" }}"#);
        fs::write(package.join(".cargo_vcs_info.json"), &json).expect("it is writable");
        assert_eq!(hash(&package).as_deref(), expected, "{json}");
    }
}
