//! `use Kind::*` inside a function. The text lists the enums that may provide a name.
//!
//! Example: `Kind|Leader` is `Kind::Leader` if that variant exists, and otherwise the module's
//! `Leader`.

use crate::items::Content;
use crate::names::name_of;
use crate::paths::last_name;
use crate::world::{Found, Space, World};
use heardof_syntax::lower::imports::Glob;
use heardof_syntax::mentions::{Constructor, Globbed, Mentions};
use syn::Path;
use syn::ext::IdentExt;

/// The enums outside the user's code whose variants the translation knows.
const KNOWN: [&str; 7] = [
    "cmp::Ordering",
    "collections::Bound",
    "ops::Bound",
    "option::Option",
    "result::Result",
    "Faults",
    "Progress",
];

/// Whether the path is an enum of the user with this variant.
fn has_variant(world: &World<'_>, module: usize, of: &Path, name: &str) -> bool {
    let Some(Found::Item(id)) = world.resolve(module, of, Space::Type) else { return false };
    matches!(&world.entry(id).content, Content::Type(item) if item.variants.iter().any(|own| own == name))
}

/// The path of the name in its module, and what the text takes it for.
pub(crate) fn resolved(world: &World<'_>, module: usize, globbed: &Globbed) -> (Path, Constructor) {
    let name = globbed.name.unraw().to_string();
    let Some(of) = globbed.enums.iter().find(|of| has_variant(world, module, of, &name)) else {
        return (globbed.name.clone().into(), Constructor::Struct(name));
    };

    let mut path = of.clone();
    path.segments.push(globbed.name.clone().into());
    (path, Constructor::Variant(last_name(of), name))
}

/// All paths of structs and variants in the functions of an item.
pub(crate) fn constructors(
    world: &World<'_>,
    module: usize,
    mentions: &Mentions,
) -> Vec<(Path, Constructor)> {
    let globbed = mentions.globbed.iter().map(|globbed| resolved(world, module, globbed));
    mentions.constructors.iter().cloned().chain(globbed).collect()
}

/// The same as [`resolved`] for a name in a text, such as `a/Kind|Leader`.
pub(crate) fn in_text(world: &World<'_>, module: usize, text: &str) -> String {
    let mut parts: Vec<&str> = text.split('|').collect();
    let name = parts.pop().unwrap_or_default();
    let provides = |of: &&&str| {
        let segment = |word| {
            let is_keyword = matches!(word, "self" | "super" | "crate");
            if is_keyword { word.to_string() } else { format!("r#{word}") }
        };
        let path = Vec::from_iter(of.split('/').map(segment)).join("::");
        syn::parse_str(&path).is_ok_and(|path| has_variant(world, module, &path, name))
    };
    match parts.iter().find(provides).and_then(|of| of.rsplit('/').next()) {
        Some(of) => format!("{of}::{name}"),
        None => name.to_string(),
    }
}

/// Reports a glob of something that is no enum, and a variant that the text takes for another thing.
pub(crate) fn check(world: &World<'_>, module: usize, Glob { of, other_names, .. }: &Glob) {
    let name = last_name(of);
    let is_enum = match world.resolve(module, of, Space::Type) {
        Some(Found::Item(id)) => {
            matches!(&world.entry(id).content, Content::Type(item) if !item.variants.is_empty())
                && name_of(world, id) == name
        }
        Some(Found::Standard(found) | Found::Word(found)) => {
            KNOWN.contains(&found) && found.rsplit("::").next() == Some(&name)
        }
        None => matches!(name.as_str(), "Option" | "Result"),
        Some(_) => false,
    };
    if !is_enum || of.leading_colon.is_some() {
        let help = "write the name that the enum is declared with, or import its variants by name";
        world.report(module, of, format!("the tools cannot tell what `{name}::*` imports"), help);
    }

    for other in other_names {
        if has_variant(world, module, of, &other.unraw().to_string()) {
            let message =
                format!("`{name}::*` gives `{other}` a meaning that the tools cannot follow");
            world.report(module, other, message, format!("write `use {name}::{other};`"));
        }
    }
}
