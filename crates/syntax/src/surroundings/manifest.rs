//! The files that a package may compile as the root of a crate. For example, `path = "src/server.rs"`
//! in `Cargo.toml` names one, and Cargo finds `src/bin/tool.rs` by itself.
//!
//! The list may be too long, because a root counts only if it declares the algorithm's file. So the
//! manifest needs no parser: every quoted text in it is a candidate.

use std::fs;
use std::path::{Path, PathBuf};

const DEFAULT_ROOTS: [&str; 2] = ["src/lib.rs", "src/main.rs"];
/// Cargo takes each `NAME.rs` and `NAME/main.rs` in these directories for a program.
const PROGRAM_DIRECTORIES: [&str; 2] = ["src/bin", "examples"];

/// The possible roots of the package around `file`. Some of them may not exist.
pub(super) fn possible_roots(file: &Path, load: impl Fn(&Path) -> Option<String>) -> Vec<PathBuf> {
    let with_manifest = |package| Some((package, load(&Path::join(package, "Cargo.toml"))?));
    let Some((package, manifest)) = file.ancestors().skip(1).find_map(with_manifest) else {
        return vec![];
    };

    let mut roots = Vec::from(DEFAULT_ROOTS.map(|root| package.join(root)));
    let quoted = manifest.split(['"', '\'']).filter(|text| !text.contains('\n'));
    for text in quoted.flat_map(|text| [text.to_string(), unescaped(text)]) {
        roots.push(package.join(text.replace('\\', "/")));
    }

    for directory in PROGRAM_DIRECTORIES {
        for entry in fs::read_dir(package.join(directory)).into_iter().flatten().flatten() {
            roots.extend([entry.path().join("main.rs"), entry.path()]);
        }
    }
    roots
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
