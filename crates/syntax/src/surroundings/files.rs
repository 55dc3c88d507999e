//! The files of a crate's modules. For example, `super` in `src/order/types.rs` is `src/order/mod.rs`
//! or `src/order.rs`.

use super::manifest::{Reason, possible_roots};
use super::tokens::{self, Item, Token, items};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

/// Gives the text of a file.
pub type Load<'a> = &'a dyn Fn(&Path) -> Option<String>;

/// The most files of a crate. It ends a circle of links.
const MAX_CRATE_FILES: usize = 10_000;
const ROOTS: [&str; 2] = ["lib.rs", "main.rs"];

/// The path without `.` and `..`.
pub fn normalised(path: &Path) -> PathBuf {
    let mut result = PathBuf::new();
    for component in path.components() {
        match component {
            Component::ParentDir if result.file_name().is_some() => _ = result.pop(),
            Component::CurDir => {}
            other => result.push(other),
        }
    }
    result
}

/// The directory with the modules of this file. `roots` may have any names.
fn directory_of(file: &Path, roots: &[PathBuf]) -> PathBuf {
    let is_index = ROOTS.iter().chain(&["mod.rs"]).any(|name| file.ends_with(name))
        || roots.iter().any(|root| root == file);
    if is_index { file.with_file_name("") } else { file.with_extension("") }
}

fn files_of(directory: &Path) -> [PathBuf; 2] {
    [directory.with_extension("rs"), directory.join("mod.rs")]
}

/// The nearest `lib.rs` and `main.rs`.
fn usual_roots(file: &Path, load: Load<'_>) -> Vec<PathBuf> {
    for directory in file.ancestors().skip(1) {
        let mut found = Vec::from(ROOTS.map(|name| directory.join(name)));
        found.retain(|root| load(root).is_some());
        if !found.is_empty() || load(&directory.join("Cargo.toml")).is_some() {
            return found;
        }
    }
    vec![]
}

/// The files in which a `path` that is written in `file` ends, or goes on by an import. `roots`
/// count besides the usual ones.
pub(super) fn reached_by(
    path: &[&str],
    file: &Path,
    roots: &[PathBuf],
    load: Load<'_>,
) -> Vec<PathBuf> {
    let mut reached = vec![file.to_path_buf()];
    for segment in path.iter().filter(|segment| **segment != "self") {
        let directory = directory_of(&reached[0], roots).components().collect::<PathBuf>();
        let mut next = match (*segment, directory.parent()) {
            ("crate", _) => [roots, &usual_roots(file, load)].concat(),
            ("super", Some(outer)) => {
                let beside = roots.iter().filter(|root| root.parent() == Some(outer)).cloned();
                beside.chain(files_of(outer)).chain(ROOTS.map(|name| outer.join(name))).collect()
            }
            (name, _) => files_of(&directory.join(name)).into(),
        };

        next.retain(|file| load(file).is_some());
        if next.is_empty() {
            break;
        }
        reached = next;
    }
    reached
}

/// The modules that rustc may compile together with a file, under any condition.
#[derive(Default)]
pub(super) struct Crates {
    /// By file. They include the modules of the file itself, also if no root declares it.
    pub(super) texts: BTreeMap<PathBuf, String>,
    /// The files that the nearest `lib.rs` or `main.rs` has, if it declares the file.
    pub(super) usual: BTreeSet<PathBuf>,
    /// The other roots that declare the file, and in which its paths are resolved.
    pub(super) other_roots: Vec<PathBuf>,
}

impl Crates {
    pub(super) fn of(file: &Path, load: Load<'_>) -> Crates {
        let file = normalised(file);
        let usual = usual_roots(&file, load);
        let mut possible = possible_roots(&file, load);
        possible.extend(usual.iter().map(|root| (Reason::Program, root.clone())));
        let candidates =
            BTreeSet::from_iter(possible.iter().map(|(why, it)| (*why, normalised(it))));

        let mut crates = Crates::default();
        let mut tried = BTreeSet::new();
        let mut has_program = false;
        for (reason, root) in candidates {
            // Every root adds its modules, in which a function may hide. But the record of a
            // program does not depend on the imports of a test that includes the same file.
            let resolves_paths = match reason {
                Reason::Program => true,
                Reason::Target => !has_program,
                Reason::Position => false,
            };
            if !tried.insert(root.clone()) || !resolves_paths && crates.texts.contains_key(&root) {
                continue;
            }

            let tree = tree(root.clone(), load);
            if !tree.contains_key(&file) {
                continue;
            }

            has_program |= reason == Reason::Program;
            if usual.contains(&root) {
                crates.usual.extend(tree.keys().cloned());
            } else if resolves_paths {
                crates.other_roots.push(root);
            }
            crates.texts.extend(tree);
        }

        if crates.texts.is_empty() {
            crates.texts = tree(file, load);
        }
        crates
    }
}

/// The roots that declare `file`, if the nearest `lib.rs` and `main.rs` do not.
pub fn named_roots(file: &Path, load: Load<'_>) -> Vec<PathBuf> {
    let crates = Crates::of(file, load);
    if crates.usual.is_empty() { crates.other_roots } else { vec![] }
}

fn tree(root: PathBuf, load: Load<'_>) -> BTreeMap<PathBuf, String> {
    let mut texts = BTreeMap::new();
    let mut pending = vec![root];
    while let Some(file) = pending.pop().filter(|_| texts.len() < MAX_CRATE_FILES) {
        let file = normalised(&file);
        let Some(text) = load(&file).filter(|_| !texts.contains_key(&file)) else { continue };

        // Most files declare none, and tokens are expensive in a macro.
        let has_keyword = |(at, keyword): (usize, &str)| {
            !text[at + keyword.len()..].starts_with(|c: char| c.is_alphanumeric() || c == '_')
        };
        if text.match_indices("mod").any(has_keyword) || text.contains("include!") {
            let base = file.with_file_name("");
            // A file that `#[path]` names has its modules beside it.
            for directory in [directory_of(&file, &[]), base.clone()] {
                declared(&tokens::of_text(&text), &directory, &base, &mut pending);
            }
        }
        texts.insert(file, text);
    }
    texts
}

/// Adds the files that the tokens may mean, under any condition and in any macro: by `mod`, by
/// an attribute with `path = ".."` or by `include!`. The last two are relative to `base` or to `directory`.
fn declared(tokens: &[Token], directory: &Path, base: &Path, files: &mut Vec<PathBuf>) {
    for (position, token) in tokens.iter().enumerate() {
        let before = |distance| position.checked_sub(distance).map_or("", |k| tokens[k].word());
        let given = |literal: &str| {
            let path = literal.trim_start_matches(['r', '#']).trim_matches(['"', '#']);
            [base.join(path), directory.join(path)]
        };

        match (before(2), before(1), token) {
            ("mod", name, Token::Word(end)) if end == ";" => {
                files.extend(files_of(&directory.join(name)));
            }
            ("mod", name, Token::Group(_, body)) => {
                let item = items(&tokens[..=position]).pop();
                let attributes = item.into_iter().flat_map(Item::attributes);
                let paths = attributes.flat_map(|words| path_literals(&words)).flat_map(given);
                for inner in BTreeSet::from_iter(paths.chain([directory.join(name)])) {
                    declared(body, &inner, base, files);
                }
            }
            ("include", "!", Token::Group(_, inner)) => {
                files.extend(inner.iter().map(Token::word).flat_map(given));
            }
            (.., Token::Group(_, inner)) => declared(inner, directory, base, files),
            (.., Token::Attribute(inner)) => {
                files.extend(path_literals(&tokens::words(inner)).into_iter().flat_map(given));
            }
            _ => {}
        }
    }
}

/// What follows each `path =` in an attribute, which may be a `cfg_attr`.
fn path_literals<'a>(words: &[&'a str]) -> Vec<&'a str> {
    words.windows(3).filter(|it| it[..2] == ["path", "="]).map(|it| it[2]).collect()
}

/// The text of `#[path = ".."]`.
pub(super) fn given_path(item: Item<'_>) -> Option<&str> {
    let given = item.attributes().find(|words| matches!(words[..], ["path", "=", _]))?;
    Some(given[2].trim_matches('"'))
}
