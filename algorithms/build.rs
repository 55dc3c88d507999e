//! Writes a wrong variant for each patch, as a module with the original's text changed, and a table
//! of all texts.
//!
//! A patch is what `diff -U1` prints. In the variant the type is called like the patch:
//! `last_voting_no_majority.patch` makes `LastVotingNoMajority` of `LastVoting`. The lines above
//! the patch are items, such as `WHY`, that the module has besides that text. A wrong algorithm
//! whose right version is not in the catalogue is a Rust file in the same folder.

use std::path::{Path, PathBuf};
use std::{env, fs};

const IS_MINIMAL: bool = cfg!(all(feature = "minimal", not(feature = "all")));

fn main() {
    println!("cargo:rerun-if-changed=src");
    println!("cargo:rustc-check-cfg=cfg(minimal)");
    if IS_MINIMAL {
        println!("cargo:rustc-cfg=minimal");
    }

    let source =
        PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("cargo says where the package is"))
            .join("src");
    let target = PathBuf::from(env::var_os("OUT_DIR").expect("cargo says where to write"));
    let mut texts = files(&source, "rs");
    texts.retain(|(name, _)| name != "lib" && !source.join(name).is_dir());
    for folder in ["newcomer", "published"] {
        let mut modules = String::new();
        for (name, path) in files(&source.join(folder), "rs") {
            modules += &declaration(&name, &path);
            texts.push((format!("{folder}/{name}"), path));
        }
        for (name, patch) in files(&source.join(folder), "patch") {
            let content = read(&patch);
            let (items, changes) = content.split_at(content.find("--- ").unwrap_or(0));
            let text = variant(&source, &name, changes)
                .unwrap_or_else(|why| panic!("{}: {why}", patch.display()));
            let path = target.join(format!("{name}.rs"));
            write(&path, &text);
            let module = target.join(format!("{name}.module.rs"));
            write(&module, &format!("{text}\n{items}"));
            modules += &declaration(&name, &module);
            texts.push((format!("{folder}/{name}"), path));
        }
        write(&target.join(format!("{folder}.rs")), &modules);
    }
    let rows: String = texts
        .iter()
        .map(|(name, path)| format!("    ({name:?}, include_str!({path:?})),\n"))
        .collect();
    write(
        &target.join("texts.rs"),
        &format!(
            "/// The name of each file of algorithms, and its text.\npub const TEXTS: &[(&str, \
             &str)] = &[\n{rows}];\n"
        ),
    );
}

/// Declares the module of a wrong variant. A minimal build has only its constant `WHY`.
fn declaration(name: &str, path: &Path) -> String {
    if !IS_MINIMAL {
        let algorithm = type_of(name);
        return format!("#[path = {path:?}]\npub mod {name};\npub use {name}::{algorithm};\n");
    }

    let text = read(path);
    let (why, _) = text
        .split_once("pub const WHY")
        .and_then(|(_, rest)| rest.split_once("\";"))
        .unwrap_or_else(|| panic!("{name}: expected `pub const WHY: &str = \"..\";`"));
    format!(
        "/// A wrong variant.\npub mod {name} {{\n/// What is wrong.\npub const WHY{why}\"; }}\n"
    )
}

/// The text of the variant `name`.
fn variant(source: &Path, name: &str, patch: &str) -> Result<String, String> {
    let original = patch
        .lines()
        .next()
        .and_then(|line| line.strip_prefix("--- "))
        .ok_or("no line names the original")?;
    let patch = diffy::Patch::from_str(patch).map_err(|error| error.to_string())?;
    let text = diffy::apply(&read(&source.join(original)), &patch)
        .map_err(|error| format!("does not fit {original} any more: {error}"))?;
    let file = original.rsplit('/').next().unwrap_or(original);
    Ok(renamed(&text, &type_of(file.trim_end_matches(".rs")), &type_of(name)))
}

/// The text with another name for its type. Comments keep the old name, and what stands behind `::`
/// is something else that has it.
fn renamed(text: &str, from: &str, to: &str) -> String {
    let no_name = |c: char| !c.is_alphanumeric() && c != '_';
    let mut new = String::new();
    for line in text.split_inclusive('\n') {
        if line.trim_start().starts_with("//") {
            new += line;
            continue;
        }
        for word in line.split_inclusive(no_name) {
            match word.strip_prefix(from) {
                Some(end) if end.chars().all(no_name) && !new.ends_with(':') => {
                    new.extend([to, end])
                }
                _ => new += word,
            }
        }
    }
    new
}

/// `LastVoting`, for `last_voting`.
fn type_of(file: &str) -> String {
    file.split('_')
        .flat_map(|word| word[..1].chars().map(|c| c.to_ascii_uppercase()).chain(word[1..].chars()))
        .collect()
}

/// Names and paths of the files in a folder that end so, sorted.
fn files(folder: &Path, end: &str) -> Vec<(String, PathBuf)> {
    let entries =
        fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let paths = entries
        .map(|entry| entry.expect("a folder that can be read").path())
        .filter(|path| path.extension().is_some_and(|e| e == end));
    let mut files: Vec<(String, PathBuf)> = paths
        .map(|path| (path.file_stem().expect("it has an end").to_string_lossy().into_owned(), path))
        .collect();
    files.sort();
    files
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn write(path: &Path, text: &str) {
    fs::write(path, text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
}
