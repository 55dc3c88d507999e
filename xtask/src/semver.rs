//! `semver`: checks that no published library breaks the public API of an earlier release.
//!
//! For example, a changed type of an argument fails, and so does a new variant of an exhaustive enum.
//! A new function, a deprecation and an item that moves to another crate and is re-exported pass.
//!
//! One `cargo doc` describes all crates of a release as JSON. The check [merges](merge) these files,
//! follows all [paths](exports), and compares the [facts](listing) of both releases.

mod exports;
mod listing;
mod merge;
mod signature;
#[cfg(test)]
mod tests;

use crate::cache::{Cache, lock};
use crate::files::{at, copy, empty_directory, output, write};
use crate::history::{Release, cargo, extract};
use crate::production::finish;
use exports::Exports;
use listing::{Break, Listing};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

/// The optional features with a stable API. Others stay off, so an item cannot move behind one.
const STABLE_FEATURES: [&str; 3] = ["cli", "sqlite", "testing"];
/// Reveals what is stable but left out of the documentation. Hidden items are not checked.
const INTERNALS_FEATURE: &str = "doc-internals";
const RUSTDOC_FLAGS: &str =
    "-Z unstable-options --output-format=json --document-hidden-items --cap-lints=allow";

/// Returns the names of the `releases` whose API the working tree breaks, and prints why.
pub fn run(root: &Path, releases: &[Release]) -> Result<Vec<&'static str>, String> {
    let directory = root.join("target/semver");
    let _lock = lock(&directory, "semver")?;
    let cache = Cache::open(root)?;

    // The digest covers this program too.
    let files = working_tree(root)?;
    let code: Vec<_> = files.iter().filter(|(name, _)| !name.ends_with(".md")).collect();
    let digest = cache.key((code, releases));
    let last_passed = directory.join("passed");
    if fs::read_to_string(&last_passed).is_ok_and(|passed| passed == digest) {
        return Ok(vec![]);
    }

    let sources = directory.join("sources");
    let target = directory.join("target");
    let mut baselines = vec![];
    for &release in releases {
        let inputs = (release.commit, RUSTDOC_FLAGS, STABLE_FEATURES);
        baselines.push(cache.entry(&format!("rustdoc-{}", release.name), inputs, |entry| {
            eprintln!("semver: documenting {}", release.name);
            extract(root, release, &sources)?;
            document(&sources, &target, entry)
        })?);
    }

    // A copy of the working tree is built like a release, and shares the dependencies with them.
    eprintln!("semver: documenting the working tree");
    let crates = directory.join("crates");
    empty_directory(&sources)?;
    files.iter().try_for_each(|(name, content)| write(&sources.join(name), content))?;
    document(&sources, &target, &crates)?;
    let current = Exports::new(merge::files(&crates)?);

    let mut broken = vec![];
    for (&Release { name, .. }, crates) in releases.iter().zip(baselines) {
        let (facts, breaks) = compare(Exports::new(merge::files(&crates)?), &current);
        breaks.iter().for_each(|found| println!("{found}"));
        eprintln!("semver: {} breaks in the {facts} facts of {name}", breaks.len());
        broken.extend((!breaks.is_empty()).then_some(name));
    }

    if broken.is_empty() {
        write(&last_passed, digest)?;
    }
    Ok(broken)
}

/// The content of every file that Git does not ignore, by its relative path.
fn working_tree(root: &Path) -> Result<BTreeMap<String, Vec<u8>>, String> {
    let list = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
    let mut files = BTreeMap::new();
    for name in output(Command::new("git").args(list).current_dir(root))?.split('\0') {
        // Git lists a deleted file until the deletion is staged. A copy of Cargo's wrapper would
        // not be executable.
        let path = root.join(name);
        if path.is_file() && !name.starts_with(".cargo/") {
            files.insert(name.to_string(), fs::read(&path).map_err(at(&path))?);
        }
    }
    Ok(files)
}

/// Returns how many facts hold of the `baseline`, and which of them `current` breaks.
fn compare(mut baseline: Exports, current: &Exports) -> (usize, Vec<Break>) {
    baseline.name_like(current);
    let promised = Listing::new(&baseline);
    (promised.size(), promised.breaks(&Listing::new(current)))
}

/// Replaces the directory `crates` by the rustdoc JSON of the published libraries in `sources`.
fn document(sources: &Path, target: &Path, crates: &Path) -> Result<(), String> {
    let metadata = ["metadata", "--no-deps", "--format-version=1"];
    let metadata = output(cargo(sources, target)?.args(metadata))?;
    let metadata: Value = serde_json::from_str(&metadata).map_err(at(sources))?;

    let mut doc = cargo(sources, target)?;
    doc.args(["doc", "--quiet", "--locked", "--no-deps", "--lib"]);
    let mut files = vec![];
    for package in metadata["packages"].as_array().into_iter().flatten() {
        let Some((name, library)) = package["name"].as_str().zip(published_library(package)) else {
            continue;
        };
        let wanted = STABLE_FEATURES.iter().chain([&INTERNALS_FEATURE]);
        let features = wanted.filter(|name| package["features"][name].is_array());
        doc.args(["-p", name]).args(features.map(|feature| format!("-F{name}/{feature}")));
        files.push(format!("{library}.json"));
    }

    // rustdoc's JSON is unstable. `RUSTC_BOOTSTRAP` enables it on a stable toolchain.
    let written = target.join("doc");
    empty_directory(&written)?;
    finish(doc.env("RUSTC_BOOTSTRAP", "1").env("RUSTDOCFLAGS", RUSTDOC_FLAGS))?;

    empty_directory(crates)?;
    files.iter().try_for_each(|file| copy(file, &written, crates))
}

/// The name of the library of a package in `cargo metadata`, unless it has `publish = false`.
fn published_library(package: &Value) -> Option<&str> {
    if package["publish"].as_array().is_some_and(Vec::is_empty) {
        return None;
    }
    let is_library = |target: &&Value| {
        let kind = target["kind"][0].as_str().unwrap_or_default();
        kind.ends_with("lib") || kind == "proc-macro"
    };
    package["targets"].as_array()?.iter().find(is_library)?["name"].as_str()
}
