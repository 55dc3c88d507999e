//! Names that a text takes from the standard library, and those that a `use` has brought into
//! scope.
//!
//! Worked example: after `use Role::*;` the text `(struct Leader ())` becomes
//! `(variant Role::Leader ())`, and after `use std::cmp::min;` the text `(call min a b)` becomes
//! `(method min a b)`.

use crate::globs;
use crate::items::Content;
use crate::names::name_of;
use crate::paths::last_name;
use crate::world::{Found, Id, Space, World};
use heardof_syntax::mentions::Mentions;
use syn::Path;
use syn::ext::IdentExt;

const OWN: &str = "give yours another name: the tools cannot distinguish them";

/// The enum of the variant that `name` alone means, if it is declared with that name.
pub(crate) fn enum_of(world: &World<'_>, module: usize, name: &str) -> Option<Id> {
    let found = world
        .find(module, name, Space::Value)
        .filter(|found| world.find(module, name, Space::Type) == Some(*found));
    let Some(Found::Variant(id, k)) = found else { return None };
    matches!(&world.entry(id).content, Content::Type(item) if item.variants[k] == name)
        .then_some(id)
}

/// Whether `name` alone means the `Ok` or the `Err` of std, under its own name.
pub(crate) fn is_of_result(world: &World<'_>, module: usize, name: &str) -> bool {
    let is_standard = |space| match world.find(module, name, space) {
        Some(Found::Standard(found)) => found.strip_prefix("result::Result::") == Some(name),
        found => found.is_none(),
    };
    matches!(name, "Ok" | "Err") && is_standard(Space::Value) && is_standard(Space::Type)
}

/// The text with the meaning of each imported name.
pub(crate) fn qualified(world: &World<'_>, module: usize, text: &str) -> String {
    let list = |list: &str| {
        let (head, rest) = list.split_once(' ')?;
        let (kind, place) = head.split_at(head.find('@').unwrap_or(head.len()));
        let (name, tail) = rest.split_once(' ')?;
        match kind {
            "struct" | "ps" | "pv" if !name.contains("::") => {
                let name = globs::in_text(world, module, name);
                let name = match enum_of(world, module, &name) {
                    Some(of) => format!("{}::{name}", name_of(world, of)),
                    None if kind != "pv" && is_of_result(world, module, &name) => {
                        format!("$result::{name}")
                    }
                    None => name,
                };
                let kind = match kind {
                    _ if !name.contains("::") => kind,
                    "struct" => "variant",
                    _ => "pv",
                };
                Some(format!("{kind}{place} {name} {tail}"))
            }
            "call"
                if matches!(name, "min" | "max")
                    && matches!(
                        world.find(module, name, Space::Value),
                        Some(Found::Standard(_))
                    ) =>
            {
                Some(format!("method{place} {rest}"))
            }
            _ => None,
        }
    };
    text.split('(')
        .map(|part| list(part).unwrap_or_else(|| part.to_string()))
        .collect::<Vec<_>>()
        .join("(")
}

/// Reports a path that is not the item `wanted` of the standard library.
pub(crate) fn is_standard(
    world: &World<'_>,
    module: usize,
    path: &Path,
    wanted: &str,
    space: Space,
) {
    let first =
        path.segments.first().map(|first| first.ident.unraw().to_string()).unwrap_or_default();
    match world.resolve(module, path, space) {
        Some(Found::Standard(found))
            if found.replace("collections::Bound", "ops::Bound") == wanted => {}
        // The prelude has `Default`.
        _ if first == "Default" && world.find(module, &first, Space::Type).is_none() => {}
        _ if world.find(module, &first, Space::Type).is_none() => {
            world.report(
                module,
                path,
                format!("`{first}` is not in scope"),
                format!("write `std::{wanted}`"),
            );
        }
        _ => world.report(
            module,
            path,
            format!("`{}` is not that of the standard library here", last_name(path)),
            OWN,
        ),
    }
}

/// Reports a path that is not the built-in type `name`.
pub(crate) fn is_built_in(world: &World<'_>, module: usize, path: &Path, name: &str) {
    match world.resolve(module, path, Space::Type) {
        _ if world.built_in_name(module, path).is_some_and(|found| found == name) => {}
        None => world.missing(module, path, name, &[]),
        Some(_) => {
            world.report(module, path, format!("`{name}` is not the built-in type here"), OWN)
        }
    }
}

/// Checks the functions and macros that an item takes for those of the standard library.
pub(crate) fn check(world: &World<'_>, module: usize, mentions: &Mentions) {
    mentions
        .standard
        .iter()
        .for_each(|(path, wanted)| is_standard(world, module, path, wanted, Space::Value));
    for path in mentions.built_in_members.iter().filter_map(crate::paths::owner) {
        let name = last_name(&path);
        let is_built_in = match world.resolve(module, &path, Space::Type) {
            None => true,
            Some(Found::Word(found) | Found::Standard(found)) => {
                found.rsplit("::").next() == Some(&name)
            }
            Some(_) => false,
        };
        if !is_built_in {
            world.report(module, path, format!("`{name}` is not the built-in type here"), OWN);
        }
    }

    for path in &mentions.macros {
        let name = last_name(path);
        let is_defined = |m: usize| {
            world.module(m).items.plain.macros.iter().any(|(own, _)| own.unraw() == name)
        };
        // Macros are not resolved, so a renaming in any module counts.
        let is_renamed = |m: usize| {
            world.module(m).items.imports.iter().any(|import| {
                import.name.as_ref().is_some_and(|new| new.unraw() == name)
                    && import.path.last().is_some_and(|old| old.unraw() != name)
            })
        };
        let first = world.find(module, &path.segments[0].ident.unraw().to_string(), Space::Type);
        let is_qualified =
            path.segments.len() > 1 && matches!(first, None | Some(Found::Standard(_)));
        if world.resolve(module, path, Space::Attribute).is_some()
            || !is_qualified && (0..world.len()).any(|m| is_defined(m) || is_renamed(m))
        {
            world.report(
                module,
                path,
                format!("`{name}!` may not be the macro of the standard library here"),
                OWN,
            );
        }
    }
}
