//! The files that may be compiled as the root of a crate. For example, `path = "src/server.rs"` in
//! `Cargo.toml` names one, and Cargo finds `tests/faults.rs` by itself.
//!
//! The list may be too long, because a root counts only if it declares the algorithm's file. So the
//! manifest needs no parser: every quoted text in it is a candidate. And a root that no manifest
//! around the file names is still found: `mod` leads only downwards, so every source above the file
//! is a candidate too.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// Why a file may be a root. The stronger reasons come first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reason {
    /// It is a library or a program of the nearest package, or that manifest names it.
    Program,
    /// It is another target of a package around the file.
    Target,
    /// It is in a directory above the file.
    Position,
}

const DEFAULT_ROOTS: [(Reason, &str); 3] = [
    (Reason::Program, "src/lib.rs"),
    (Reason::Program, "src/main.rs"),
    (Reason::Target, "build.rs"),
];
/// Cargo takes each `NAME.rs` and `NAME/main.rs` in these directories for a root.
const TARGET_DIRECTORIES: [(Reason, &str); 4] = [
    (Reason::Program, "src/bin"),
    (Reason::Program, "examples"),
    (Reason::Target, "tests"),
    (Reason::Target, "benches"),
];

/// The possible roots of a crate with `file`. Some of them may not exist.
pub(super) fn possible_roots(
    file: &Path,
    load: impl Fn(&Path) -> Option<String>,
) -> BTreeSet<(Reason, PathBuf)> {
    let with_manifest = |package| Some((package, load(&Path::join(package, "Cargo.toml"))?));
    let packages = Vec::from_iter(file.ancestors().skip(1).filter_map(with_manifest));

    let mut roots = BTreeSet::new();
    for (distance, (package, manifest)) in packages.iter().enumerate() {
        let strongest = if distance == 0 { Reason::Program } else { Reason::Target };
        roots.extend(targets(package, manifest).map(|(why, root)| (why.max(strongest), root)));
    }

    for directory in file.ancestors().skip(1) {
        let sources = Vec::from_iter(entries(directory).filter(|path| is_source(path)));
        // The project ends at its outermost manifest, or else where its sources end.
        if packages.last().map_or(sources.is_empty(), |(top, _)| !directory.starts_with(top)) {
            break;
        }
        roots.extend(sources.into_iter().map(|source| (Reason::Position, source)));
    }
    roots
}

/// The possible roots of one package.
fn targets(package: &Path, manifest: &str) -> impl Iterator<Item = (Reason, PathBuf)> {
    let mut roots = Vec::from(DEFAULT_ROOTS.map(|(why, root)| (why, package.join(root))));
    let quoted = manifest.split(['"', '\'']).map(str::trim).filter(|text| !text.contains('\n'));
    for text in quoted.flat_map(|text| [text.to_string(), unescaped(text)]) {
        roots.push((Reason::Program, package.join(text.replace('\\', "/"))));
    }

    for (why, directory) in TARGET_DIRECTORIES {
        let found = entries(&package.join(directory)).flat_map(|it| [it.join("main.rs"), it]);
        roots.extend(found.filter(|path| is_source(path)).map(|root| (why, root)));
    }
    roots.into_iter()
}

fn entries(directory: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path())
}

fn is_source(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "rs") && path.is_file()
}

/// A text with characters in the place of TOML's escapes of code points, such as `\u00e9`.
fn unescaped(text: &str) -> String {
    let decoded = |part: &str| {
        let digits =
            [("x", 2), ("u", 4), ("U", 8)].into_iter().find(|it| part.starts_with(it.0))?.1;
        let number = u32::from_str_radix(part.get(1..=digits)?, 16).ok()?;
        Some(format!("{}{}", char::from_u32(number)?, &part[digits + 1..]))
    };

    let mut parts = text.split('\\');
    let first = parts.next().unwrap_or_default().to_string();
    parts.fold(first, |done, part| done + &decoded(part).unwrap_or_else(|| format!("\\{part}")))
}
