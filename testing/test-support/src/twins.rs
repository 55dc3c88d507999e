//! Algorithms of the test data that are stored as patches, such as the wrong twins of a design.
//!
//! `raft_old_ack_bug.patch` stands for `raft_old_ack_bug.rs`. It is what `diff -U2` prints, and its
//! first line names the original relative to the patch. Callers name every algorithm by its Rust
//! file, relative to the repository, and need not know how it is stored.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

/// The Rust file `name`. If a patch stands for it, this writes it to `target/twins/NAME`.
///
/// # Errors
/// If neither the file nor its patch exists, or if the patch does not apply.
pub fn file(name: &str) -> Result<PathBuf, String> {
    let root = root();
    let stored = root.join(name);
    let patch = match (stored.exists(), stored.with_extension("patch").canonicalize()) {
        (true, Err(_)) => return Ok(stored),
        (false, Ok(patch)) => patch,
        (true, Ok(_)) => return Err(format!("{name} exists both as a file and as a patch")),
        (false, Err(_)) => return Err(format!("{name} exists neither as a file nor as a patch")),
    };

    let relative = patch.strip_prefix(&root).map_err(at(&patch))?;
    let twin = root.join("target/twins").join(relative).with_extension("rs");
    write(&twin, &applied(&patch)?).map_err(at(&twin))?;
    Ok(twin)
}

/// The source in [`file()`].
///
/// # Panics
/// Where that function fails.
#[must_use]
#[track_caller]
pub fn source(name: &str) -> String {
    let source = file(name).and_then(|path| fs::read_to_string(&path).map_err(at(&path)));
    source.unwrap_or_else(|error| panic!("{error}"))
}

/// The names of all Rust files below `directory`, with those that patches stand for, sorted.
///
/// # Errors
/// If a directory cannot be read.
pub fn names(directory: &str) -> Result<Vec<String>, String> {
    let path = root().join(directory);
    let mut found = vec![];
    for entry in fs::read_dir(&path).map_err(at(&path))? {
        let entry = entry.map_err(at(&path))?;
        let name = format!("{directory}/{}", entry.file_name().display());
        if entry.path().is_dir() {
            found.extend(names(&name)?);
        } else if let Some((stem, "rs" | "patch")) = name.rsplit_once('.') {
            found.push(format!("{stem}.rs"));
        }
    }

    found.sort_by(|a, b| Path::new(a).cmp(Path::new(b)));
    Ok(found)
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().expect("this crate is in it")
}

/// The text of the original after the patch.
fn applied(path: &Path) -> Result<String, String> {
    let text = fs::read_to_string(path).map_err(at(path))?;
    let patch = diffy::Patch::from_str(&text).map_err(at(path))?;
    let name = patch.original().ok_or("no line names the original").map_err(at(path))?;

    let original = path.with_file_name(name);
    let original = fs::read_to_string(&original).map_err(at(&original)).map_err(at(path))?;
    diffy::apply(&original, &patch)
        .map_err(|error| format!("{} does not apply to {name}: {error}", path.display()))
}

/// Replaces the file atomically, because concurrent tests read and write the same twin.
fn write(path: &Path, text: &str) -> io::Result<()> {
    static WRITES: AtomicU64 = AtomicU64::new(0);
    let number = WRITES.fetch_add(1, Ordering::Relaxed);
    let temporary = path.with_extension(format!("{}.{number}.tmp", std::process::id()));

    fs::create_dir_all(path.parent().expect("it is below `target`"))?;
    fs::write(&temporary, text)?;
    fs::rename(temporary, path)
}

fn at<E: std::fmt::Display>(path: &Path) -> impl Fn(E) -> String {
    move |error| format!("{}: {error}", path.display())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_patch_applies() {
        let all = [names("testdata").unwrap(), names("site/testdata").unwrap()].concat();
        let twins = all.iter().filter(|name| file(name).unwrap() != root().join(name));
        assert!(twins.count() >= 50);
    }

    #[test]
    fn a_patch_that_does_not_apply_names_both_files() {
        let directory = format!("target/twins-test-{}", std::process::id());
        let path = |name: &str| root().join(&directory).join(name);
        write(&path("a.rs"), "other\n").unwrap();
        write(&path("b.patch"), "--- a.rs\n+++ b.rs\n@@ -1 +1 @@\n-old\n+new\n").unwrap();

        let error = file(&format!("{directory}/b.rs")).unwrap_err();
        assert!(error.contains("b.patch does not apply to a.rs"), "{error}");
        assert!(file(&format!("{directory}/c.rs")).unwrap_err().contains("exists neither"));
        fs::remove_dir_all(path("")).unwrap();
    }
}
