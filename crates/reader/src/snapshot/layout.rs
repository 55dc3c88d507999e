//! Finds the root of the crate in which the reader has placed a file.
//!
//! For example, `paxos.rs` is its own root. With `use super::quorum::*;` it is a module of the
//! `lib.rs` beside it, or else of a new root that declares both files.

use crate::world::{Home, World};
use proc_macro2::{TokenStream, TokenTree};
use std::io;
use std::path::{Path, PathBuf};

/// The root for a directory that has none. No module can have this name.
const NEW_ROOT: &str = "heardof-root.rs";

/// The root file, and the `mod` items that it lacks. `paths` are those of the files in the snapshot.
pub(super) fn root(
    world: &World<'_>,
    asked: usize,
    paths: &[PathBuf],
) -> io::Result<(PathBuf, String)> {
    for module in (0..world.len()).map(|module| world.module(module)) {
        // rustc would read the original, which may have changed.
        if module
            .items
            .children
            .iter()
            .any(|child| child.path.as_deref().is_some_and(Path::has_root))
        {
            return Err(io::Error::other("a `#[path]` is absolute; make it relative"));
        }
    }

    let ancestors = Vec::from_iter(world.ancestors(asked));
    let declared = ancestors.windows(2).take_while(|pair| world.declares(pair[1], pair[0])).count();
    let top = world.module(ancestors[declared]);
    let path = &paths[top.file];

    let is_below = |other: &PathBuf| other != path && other.starts_with(path.with_extension(""));
    let has_own_directory =
        !matches!(top.home, Home::Root)
            && paths.iter().any(is_below)
            && !top.items.children.iter().any(|child| {
                path.file_stem().is_some_and(|stem| child.name == stem.to_string_lossy())
            });
    let parent = ancestors.get(declared + 1).map(|parent| world.module(*parent));
    if parent.is_none() && !has_own_directory || declared == 0 && is_named_crate(world, asked) {
        return Ok((path.clone(), String::new()));
    }

    let unit = if path.ends_with("mod.rs") { path.parent().unwrap_or(path) } else { path };
    let mut root = unit.with_file_name(NEW_ROOT);
    let mut name = unit.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    let mut declarations = String::new();
    match parent {
        Some(parent) if parent.is_folder => {
            for (other, module) in parent.children.borrow().iter() {
                if module.is_some() && *other != name {
                    declarations += &format!("pub mod r#{other};\n");
                }
            }
        }
        Some(parent) => root.clone_from(&paths[parent.file]),
        None => {}
    }

    // With `#[path]`, the modules of a file are beside it.
    if !has_own_directory {
        let relative = root.parent().and_then(|directory| path.strip_prefix(directory).ok());
        declarations += &format!("#[path = {:?}] ", relative.unwrap_or(path).to_string_lossy());
    }
    if syn::parse_str::<syn::Ident>(&name).is_err() {
        name = "heardof_algorithm".into();
    }
    Ok((root, format!("{declarations}pub mod {name};\n")))
}

/// Whether some `crate::name` in the module or below it means the module itself.
fn is_named_crate(world: &World<'_>, module: usize) -> bool {
    let mut words = vec![];
    for descendant in world.descendants(module) {
        flatten(world.text(world.module(descendant).file).parse().unwrap_or_default(), &mut words);
    }
    let items = &world.module(module).items;
    words.windows(4).any(|words| {
        words[..3] == ["crate", ":", ":"]
            && items.may_be_root(Some(words[3].as_str()).filter(|name| *name != "*"))
    })
}

fn flatten(tokens: TokenStream, words: &mut Vec<String>) {
    for token in tokens {
        match token {
            TokenTree::Group(group) => flatten(group.stream(), words),
            other => words.push(other.to_string()),
        }
    }
}
