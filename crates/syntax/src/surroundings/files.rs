//! The files of a crate's modules. For example, `super` in `src/order/types.rs` is `src/order/mod.rs`
//! or `src/order.rs`.

use super::tokens::{self, Item, Token, items};
use std::collections::BTreeMap;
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

/// The directory with the modules of this file.
fn directory_of(file: &Path) -> PathBuf {
    let is_index = ROOTS.iter().chain(&["mod.rs"]).any(|name| file.ends_with(name));
    if is_index { file.with_file_name("") } else { file.with_extension("") }
}

fn files_of(directory: &Path) -> [PathBuf; 2] {
    [directory.with_extension("rs"), directory.join("mod.rs")]
}

/// The roots of the crates that may contain this file.
fn roots(file: &Path, load: Load<'_>) -> Vec<PathBuf> {
    for directory in file.ancestors().skip(1) {
        let mut found = Vec::from(ROOTS.map(|name| directory.join(name)));
        found.retain(|root| load(root).is_some());
        if !found.is_empty() || load(&directory.join("Cargo.toml")).is_some() {
            return found;
        }
    }
    vec![]
}

/// The files in which a `path` that is written in `file` ends, or goes on by an import.
pub(super) fn reached_by(path: &[&str], file: &Path, load: Load<'_>) -> Vec<PathBuf> {
    let mut reached = vec![file.to_path_buf()];
    for segment in path.iter().filter(|segment| **segment != "self") {
        let directory = directory_of(&reached[0]).components().collect::<PathBuf>();
        let mut next = match (*segment, directory.parent()) {
            ("crate", _) => roots(file, load),
            ("super", Some(outer)) => {
                files_of(outer).into_iter().chain(ROOTS.map(|name| outer.join(name))).collect()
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

/// The texts of all modules of the crates that contain `file`. There are none if no root declares it.
pub(super) fn of_crate(file: &Path, load: Load<'_>) -> BTreeMap<PathBuf, String> {
    let file = normalised(file);
    let trees = roots(&file, load).into_iter().map(|root| tree(root, load));
    trees.filter(|tree| tree.contains_key(&file)).flatten().collect()
}

fn tree(root: PathBuf, load: Load<'_>) -> BTreeMap<PathBuf, String> {
    let mut texts = BTreeMap::new();
    let mut pending = vec![root];
    while let Some(file) = pending.pop().filter(|_| texts.len() < MAX_CRATE_FILES) {
        let file = normalised(&file);
        let Some(text) = load(&file).filter(|_| !texts.contains_key(&file)) else { continue };

        // Most files declare none, and tokens are expensive in a macro.
        let is_declaration =
            |statement: &str| statement.split_whitespace().nth_back(1) == Some("mod");
        if text.split(';').any(is_declaration) || text.contains("include!") {
            let base = file.with_file_name("");
            // A file that `#[path]` names has its modules beside it.
            for directory in [directory_of(&file), base.clone()] {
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
                let given = item.and_then(given_path).map(|path| base.join(path));
                let inner = given.unwrap_or_else(|| directory.join(name));
                declared(body, &inner, base, files);
            }
            ("include", "!", Token::Group(_, inner)) => {
                files.extend(inner.iter().map(Token::word).flat_map(given));
            }
            (.., Token::Group(_, inner)) => declared(inner, directory, base, files),
            (.., Token::Attribute(inner)) => {
                let words = tokens::words(inner);
                let paths = words.windows(3).filter(|it| it[..2] == ["path", "="]);
                files.extend(paths.flat_map(|it| given(it[2])));
            }
            _ => {}
        }
    }
}

/// The text of `#[path = ".."]`.
pub(super) fn given_path(item: Item<'_>) -> Option<&str> {
    let given = item.attributes().find(|words| matches!(words[..], ["path", "=", _]))?;
    Some(given[2].trim_matches('"'))
}
