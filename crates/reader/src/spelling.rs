//! The text of a function interprets names by their spelling. These checks resolve each name, and
//! report it where the two differ.
//!
//! Worked example: after `use Level::High as Some;` the pattern `Some(x)` is not that of `Option`,
//! and after `const limit: u8 = 3;` the pattern `limit` binds nothing.

use crate::attributes::meant;
use crate::items::{Content, Entry};
use crate::names::{everything, last, name_of, path_of};
use crate::paths::{last_name, owner};
use crate::types::{Scope, arguments, named};
use crate::view::Definition;
use crate::world::{Found, Id, Space, World};
use crate::{ascriptions, globs, imported};
use heardof_core::Sort;
use heardof_core::ir::Algorithm;
use heardof_syntax::lower::types::{CONTAINERS, INTEGERS};
use heardof_syntax::mentions::{Constructor, Mentions};
use std::collections::{BTreeMap, BTreeSet};
use syn::ext::IdentExt;
use syn::{FnArg, Path, Signature};

const RENAMED: &str = "write the name that it is declared with: the tools know it by that name";

/// Checks the attributes of an item and the names in its functions.
pub(crate) fn check(world: &World<'_>, module: usize, entry: &Entry) {
    entry.attributes.iter().for_each(|path| of_language(world, module, path, Space::Attribute));
    match &entry.content {
        Content::Process(process) => process
            .item
            .trait_
            .iter()
            .for_each(|(path, _)| of_language(world, module, path, Space::Type)),
        Content::Round(round) => of_language(world, module, &round.path, Space::Type),
        _ => {}
    }
    let mentions = &entry.mentions;
    private_fields(world, module, mentions);
    imported::check(world, module, mentions);
    mistaken_items(world, module, mentions);
    let mut bare_patterns: Vec<&syn::Ident> = mentions.bare_patterns.iter().collect();
    for globbed in &mentions.globbed {
        let (path, meaning) = globs::resolved(world, module, globbed);
        let is_of_module = matches!(meaning, Constructor::Struct(_));
        bare_patterns.extend((globbed.is_bare_pattern && is_of_module).then_some(&globbed.name));
        globbed.fields.iter().for_each(|count| has_all_fields(world, module, &path, *count));
    }
    mentions.globs.iter().for_each(|glob| globs::check(world, module, glob));
    for name in bare_patterns {
        if world.find(module, &name.unraw().to_string(), Space::Value).is_none()
            && world.resolve(module, &name.clone().into(), Space::Type).is_some()
        {
            world.report(
                module,
                name,
                format!("`{name}` is a new variable here"),
                format!("write `{name} {{ .. }}`, or a name in lower case"),
            );
        }
    }
    for (name, is_refutable) in mentions
        .refutable_bindings
        .iter()
        .map(|b| (b, true))
        .chain(mentions.other_bindings.iter().map(|b| (b, false)))
    {
        let is_constant = match world.find(module, &name.unraw().to_string(), Space::Value) {
            Some(Found::Item(id)) if world.entry(id).is_pure_constant => true,
            Some(Found::Item(id)) => !matches!(
                world.entry(id).content,
                Content::Helper(_) | Content::Function | Content::Other
            ),
            Some(Found::Standard(path)) => {
                path.rsplit("::").next().is_some_and(|last| last.starts_with(char::is_uppercase))
            }
            // It may be a function. If it is a constant, rustc accepts the pattern only where it
            // may fail.
            Some(Found::Foreign) => is_refutable,
            found => matches!(found, Some(Found::Variant(..) | Found::Associated)),
        };
        if is_constant {
            let message = format!(
                "`{name}` is also an item in scope, so this pattern may compare instead of binding"
            );
            world.report(module, name, message, "give the variable another name");
        }
    }
    globs::constructors(world, module, mentions)
        .iter()
        .for_each(|(path, meaning)| constructor(world, module, mentions, path, meaning));
    mentions
        .complete_patterns
        .iter()
        .for_each(|(path, count)| has_all_fields(world, module, path, *count));
    for path in mentions
        .types
        .iter()
        .chain(&mentions.defaulted)
        .filter(|path| !is_parameter(mentions, path))
    {
        ascriptions::check(world, module, path);
    }
    for path in mentions.closure_types.iter().filter(|path| !is_parameter(mentions, path)) {
        let name = last_name(path);
        let is_built_in = INTEGERS
            .iter()
            .chain(&CONTAINERS)
            .chain(&["bool", "String", "Pid", "Phase"])
            .any(|known| *known == name);
        if is_built_in && world.built_in_name(module, path).as_ref() != Some(&name) {
            world.report(
                module,
                path,
                format!("`{name}` is not the built-in type here"),
                "give yours another name, or delete this type",
            );
        }
    }
    for suffix in &mentions.suffixes {
        if world.built_in_name(module, &suffix.clone().into()).is_none_or(|name| *suffix != name) {
            world.report(
                module,
                suffix,
                format!("`{suffix}` is not the built-in type here"),
                "give yours another name",
            );
        }
    }
}

/// Reports the names that the text takes for something else than rustc does.
fn mistaken_items(world: &World<'_>, module: usize, mentions: &Mentions) {
    // The text gives these names to the parameters that are patterns.
    let is_reserved = |name: &&syn::Ident| name.unraw().to_string().starts_with("__argument");
    for name in mentions.other_bindings.iter().filter(is_reserved) {
        world.report(module, name, format!("`{name}` is reserved"), "choose another name");
    }
    for name in &mentions.constant_patterns {
        if let Some(Found::Item(id)) = world.find(module, &name.unraw().to_string(), Space::Value)
            && matches!(world.entry(id).content, Content::Helper(_))
            && !world.entry(id).is_pure_constant
        {
            let message = format!("`{name}` is a function, so this pattern is a new variable");
            world.report(module, name, message, format!("write `#[pure] const {name}`"));
        }
    }
    for path in mentions.defaulted.iter().filter(|path| !is_parameter(mentions, path)) {
        let is_other = match crate::names::item_at(world, module, path) {
            Some(id) => {
                !matches!(&world.entry(id).content, Content::Type(item) if item.shape().is_some())
            }
            None => matches!(world.resolve(module, path, Space::Type), Some(Found::Module(_))),
        };
        if is_other {
            let message = format!("`{}` is not a value of the language", last_name(path));
            world.report(
                module,
                path,
                message,
                "write `#[derive(Data)]` on it, or call a `#[pure] fn`",
            );
        }
    }
    for path in &mentions.generic_paths {
        let message = format!(
            "`{}` is a generic parameter here, which the tools cannot read",
            path.segments[0].ident
        );
        world.report(module, path, message, "pass the value as an argument");
    }
}

/// Reports a pattern without `..` that leaves out fields.
fn has_all_fields(world: &World<'_>, module: usize, path: &Path, count: usize) {
    let (id, variant) = match world.resolve(module, path, Space::Type) {
        Some(Found::Item(id)) => (id, 0),
        Some(Found::Variant(id, k)) => (id, k),
        _ => return,
    };
    if let Content::Type(item) = &world.entry(id).content
        && item
            .shape()
            .and_then(|shape| shape.variants.get(variant))
            .is_some_and(|variant| count < variant.fields.len())
    {
        world.report(
            module,
            path,
            format!("this pattern leaves out fields of `{}`", last_name(path)),
            "write them, or `..` for the rest",
        );
    }
}

/// Reports the fields that are private in every value type that has them, and tuple structs with a
/// private field.
fn private_fields(world: &World<'_>, module: usize, mentions: &Mentions) {
    const HELP: &str = "write `pub` on the field";
    let fields_of = |id: Id| match &world.entry(id).content {
        Content::Type(item) if item.shape().is_some() => item
            .fields
            .iter()
            .map(|(name, visibility)| (name.clone(), world.is_visible(visibility, id.0, module)))
            .collect(),
        _ => vec![],
    };
    let mut is_visible: BTreeMap<String, bool> = BTreeMap::new();
    if !mentions.fields.is_empty() {
        everything(world)
            .flat_map(fields_of)
            .for_each(|(name, visible)| *is_visible.entry(name).or_default() |= visible);
    }
    // `Faults` has a field as well.
    for field in mentions.fields.iter().filter(|field| {
        is_visible.get(&field.unraw().to_string()) == Some(&false) && *field != "at_most"
    }) {
        world.report(module, field, format!("the field `{field}` is private here"), HELP);
    }
    for (path, _) in globs::constructors(world, module, mentions)
        .iter()
        .filter(|(_, meaning)| matches!(meaning, Constructor::Struct(_)))
    {
        if let Some(Found::Item(id)) = world.resolve(module, path, Space::Value)
            && fields_of(id).iter().any(|(_, is_visible)| !is_visible)
        {
            world.report(
                module,
                path,
                format!("a field of `{}` is private here", last_name(path)),
                HELP,
            );
        }
    }
}

/// Reports a path that is not the language's item of that name.
pub(crate) fn of_language(world: &World<'_>, module: usize, path: &Path, space: Space) {
    let name = last_name(path);
    match world.resolve(module, path, space) {
        Some(Found::Word(word)) if word == name => {}
        None if name == "Component" || name == "Copies" => {
            let help = "write `use heardof::components::*;` at the top of the module";
            world.report(module, path, format!("`{name}` is not in scope"), help);
        }
        None if name == "Sequential" => {
            let help = "write `use heardof::objects::*;` at the top of the module";
            world.report(module, path, format!("`{name}` is not in scope"), help);
        }
        None => world.report(
            module,
            path,
            format!("`{name}` is not in scope"),
            "write `use heardof::prelude::*;` at the top of the module",
        ),
        Some(_) => {
            let message =
                format!("`{name}` is a name of the language, and means something else here");
            world.report(
                module,
                path,
                message,
                "give yours another name: the tools cannot distinguish them",
            );
        }
    }
}

/// Whether the path begins with `Self` or a type parameter.
fn is_parameter(mentions: &Mentions, path: &Path) -> bool {
    let first = path
        .segments
        .first()
        .filter(|_| path.leading_colon.is_none())
        .map(|s| s.ident.unraw().to_string())
        .unwrap_or_default();
    first == "Self" || mentions.type_parameters.contains(&first)
}

fn constructor(
    world: &World<'_>,
    module: usize,
    mentions: &Mentions,
    path: &Path,
    meaning: &Constructor,
) {
    let name = last_name(path);
    let is_right = match meaning {
        Constructor::Struct(name) if name == "Self" => true,
        _ if is_parameter(mentions, path) => false,
        Constructor::Some | Constructor::None => {
            match (world.resolve(module, path, Space::Value), owner(path)) {
                (Some(Found::Standard(found)), _) => {
                    found.strip_prefix("option::Option::") == Some(&name)
                }
                (_, Some(owner)) => {
                    world.built_in_name(module, &owner).is_some_and(|owner| owner == "Option")
                }
                (found, None) => {
                    found.is_none() && world.resolve(module, path, Space::Type).is_none()
                }
            }
        }
        Constructor::Struct(name)
            if path.segments.len() == 1 && imported::is_of_result(world, module, name) =>
        {
            true
        }
        Constructor::Variant(of, _)
            if of == "Result" && is_of_standard_result(world, module, path) =>
        {
            matches!(name.as_str(), "Ok" | "Err")
        }
        Constructor::Variant(of, _) if of == "Progress" || of == "Faults" => {
            let variants = heardof_syntax::lower::builtins::variants(of);
            if !variants.contains(&name.as_str()) {
                world.report(
                    module,
                    path,
                    format!("`{of}` has no variant `{name}`"),
                    meant(&name, variants, "write one of the language's"),
                );
            }
            return owner(path)
                .iter()
                .for_each(|owner| of_language(world, module, owner, Space::Type));
        }
        Constructor::Variant(of, _) | Constructor::Struct(of) => {
            match declaration(world, module, path, meaning) {
                Some(Found::Item(id))
                    if matches!(world.entry(id).content, Content::Type(_))
                        && name_of(world, id) == *of =>
                {
                    true
                }
                Some(Found::Variant(id, _)) if matches!(meaning, Constructor::Struct(_)) => {
                    return imported_variant(world, module, path, id);
                }
                None => return missing(world, module, path, of),
                Some(Found::Standard(found))
                    if is_of_cmp(of) && found.strip_prefix("cmp::") == Some(of) =>
                {
                    true
                }
                Some(Found::Standard(_) | Found::Foreign) => {
                    let help = match name.as_str() {
                        "Less" | "Equal" | "Greater" => {
                            format!("write `std::cmp::Ordering::{name}`")
                        }
                        _ => "declare a type of your own with `#[derive(Data)]`".into(),
                    };
                    return world.report(
                        module,
                        path,
                        format!("`{of}` of another crate is outside the subset"),
                        help,
                    );
                }
                Some(_) => false,
            }
        }
        _ => false,
    };
    if !is_right {
        world.report(module, path, format!("`{name}` is not what its spelling says here"), RENAMED);
    }
}

/// Whether the path names a member of std's `Result`.
fn is_of_standard_result(world: &World<'_>, module: usize, path: &Path) -> bool {
    owner(path).and_then(|of| world.built_in_name(module, &of)).is_some_and(|of| of == "Result")
}

/// Whether inference takes this name for a type of `std::cmp`, unless the algorithm has it.
fn is_of_cmp(name: &str) -> bool {
    matches!(name, "Ordering" | "Reverse")
}

/// Reports an `Ordering`, a `Reverse` or a `Result` of the user that inference takes for that of
/// std, and the converse. `known` has the types of the algorithm.
fn confusion_with_std(
    world: &World<'_>,
    module: usize,
    path: &Path,
    meaning: &Constructor,
    known: &BTreeMap<&str, &Sort>,
) {
    let (name, is_standard) = match declaration(world, module, path, meaning) {
        _ if is_of_standard_result(world, module, path) => ("Result".to_string(), true),
        Some(Found::Item(id) | Found::Variant(id, _)) => (name_of(world, id), false),
        Some(Found::Standard(found)) => (found.trim_start_matches("cmp::").to_string(), true),
        _ => return,
    };
    let has_variant = |sort: &&Sort| matches!(sort, Sort::Enum(_, variants) if variants.iter().any(|(own, _)| *own == name));

    let is_taken = known.contains_key(name.as_str())
        || is_standard && is_of_cmp(&name) && known.values().any(has_variant);
    if (is_of_cmp(&name) || name == "Result") && is_taken == is_standard {
        let message = format!("the tools cannot distinguish your `{name}` from that of std");
        world.report(module, path, message, "give yours another name");
    }
}

/// Reports a variant that is imported under another name, or through a module.
fn imported_variant(world: &World<'_>, module: usize, path: &Path, of: Id) {
    if path.segments.len() > 1 || imported::enum_of(world, module, &last_name(path)).is_none() {
        let help = format!(
            "write the name of the enum before the declared name of the variant: `{}::..`",
            name_of(world, of)
        );
        world.report(
            module,
            path,
            format!("`{}` is not what its spelling says here", last_name(path)),
            help,
        );
    }
}

/// Reports a struct or an enum that is not there.
fn missing(world: &World<'_>, module: usize, path: &Path, name: &str) {
    let has_it = |id: &Id| matches!(&world.entry(*id).content, Content::Type(item) if item.variants.iter().any(|variant| variant == name));
    match everything(world)
        .find(has_it)
        .filter(|_| path.segments.len() == 1)
        .map(|id| name_of(world, id))
    {
        Some(of) => world.report(
            module,
            path,
            format!("`{name}` is not in scope"),
            format!("write `{of}::{name}`, or `use {of}::*;`"),
        ),
        None => world.missing(module, path, name, &[]),
    }
}

/// The struct or the enum of a constructor.
fn declaration(
    world: &World<'_>,
    module: usize,
    path: &Path,
    meaning: &Constructor,
) -> Option<Found> {
    if matches!(meaning, Constructor::Variant(..)) {
        return world.resolve(module, &owner(path)?, Space::Type);
    }
    let (as_type, as_value) =
        (world.resolve(module, path, Space::Type), world.resolve(module, path, Space::Value));
    // A function or a constant can have the name of a struct.
    if as_value.is_some() && as_value != as_type { Some(Found::Associated) } else { as_type }
}

/// The path of the type of each constructor.
fn constructed_types(constructors: &[(Path, Constructor)]) -> impl Iterator<Item = Path> {
    constructors.iter().filter_map(|(path, meaning)| match meaning {
        Constructor::Variant(..) => owner(path),
        _ => Some(path.clone()),
    })
}

/// The user's structs and enums that the functions of an item build or match, unless their type
/// arguments are left to inference.
pub(crate) fn constructed(world: &World<'_>, id: Id) -> BTreeSet<Sort> {
    let (entry, scope) = (world.entry(id), Scope { module: id.0, ..Scope::default() });
    let constructors = globs::constructors(world, id.0, &entry.mentions);
    let paths = constructed_types(&constructors).chain(entry.mentions.defaulted.iter().cloned());
    let paths = paths.filter(|path| !is_parameter(&entry.mentions, path));
    let variants = constructors.iter().filter_map(|(path, _)| {
        imported::enum_of(world, id.0, &path.get_ident()?.unraw().to_string())
    });
    let enums: Vec<Sort> = variants.filter_map(|of| world.plain_sort(of)).collect();
    let is_users =
        |path: &Path| matches!(world.resolve(id.0, path, Space::Type), Some(Found::Item(_)));
    paths
        .filter(is_users)
        .filter_map(|path| world.quietly(|| world.named(&path, &scope)))
        .chain(enums)
        .collect()
}

/// Checks that the structs and enums which the functions name are those that the algorithm knows by
/// these names.
pub(crate) fn check_types(definition: &Definition<'_, '_>, algorithm: &Algorithm) {
    let world = definition.world;
    let mut known = BTreeMap::new();
    algorithm.declared_sorts().into_iter().for_each(|sort| named(sort, &mut known));
    let is_other = |name: &str, id: Id| {
        known.get(name).is_some_and(|sort| world.arguments_of(id, sort).is_none())
    };
    let report = |module: usize, path: &Path, name: &str| {
        let message = format!(
            "this is not the `{name}` of the algorithm's state, messages, input or parameters"
        );
        world.report(
            module,
            path,
            message,
            "give each type its own name, and use a generic type with one list of arguments only",
        );
    };
    let parts = definition.parts_of(algorithm);
    for (module, entry) in
        parts.iter().copied().filter(|id| world.is_users(id.0)).map(|id| (id.0, world.entry(id)))
    {
        let mentions = &entry.mentions;
        let constructors = globs::constructors(world, module, mentions);
        for (path, meaning) in &constructors {
            confusion_with_std(world, module, path, meaning, &known);
            if let Some(Found::Item(id) | Found::Variant(id, _)) =
                declaration(world, module, path, meaning)
                && is_other(&name_of(world, id), id)
            {
                report(module, path, &name_of(world, id));
            }
        }
        for path in mentions
            .types
            .iter()
            .chain(&mentions.defaulted)
            .cloned()
            .chain(constructed_types(&constructors))
            .filter(|path| !is_parameter(mentions, path))
        {
            let scope = Scope { module, ..Scope::default() };
            let Some(sort) = world.quietly(|| world.named(&path, &scope)) else {
                // A type with `_` or a type parameter has no sort here. Its other arguments must be
                // those that the algorithm has.
                if let Some(Found::Item(id)) = world.resolve(module, &path, Space::Type)
                    && let Some(given) = known
                        .get(name_of(world, id).as_str())
                        .and_then(|sort| world.arguments_of(id, sort))
                    && arguments(&path).into_iter().zip(given).any(|(ty, given)| {
                        world.quietly(|| world.sort(ty, &scope)).is_some_and(|s| s != given)
                    })
                {
                    report(module, &path, &name_of(world, id));
                }
                continue;
            };
            let mut written = BTreeMap::new();
            named(&sort, &mut written);
            let spelled = last_name(&path);
            if mentions.closure_types.contains(&path)
                && known.get(spelled.as_str()).is_some_and(|other| **other != sort)
            {
                report(module, &path, &spelled);
            } else if let Some((name, _)) = written
                .iter()
                .find(|(name, sort)| known.get(*name).is_some_and(|other| other != *sort))
            {
                report(module, &path, name);
            }
        }
    }
    type_parameters(definition, algorithm, &parts);
}

/// On a closure parameter, the IR takes the name of a type parameter for that of the process.
fn type_parameters(definition: &Definition<'_, '_>, algorithm: &Algorithm, parts: &[Id]) {
    let world = definition.world;
    for &id in parts {
        let entry = world.entry(id);
        let (item, state) = match &entry.content {
            Content::Spec(spec) => (&spec.item, Some(&*spec.item.self_ty)),
            Content::Methods(methods) => (&methods.item, Some(&*methods.item.self_ty)),
            Content::Round(round) => (&round.item, arguments(&round.path).first().copied()),
            Content::Helper(helper) => {
                type_parameters_of_helper(definition, algorithm, id, &helper.item.sig);
                continue;
            }
            _ => continue,
        };
        let Some(view) = state.and_then(|state| definition.view(id.0, &item.generics, state, true))
        else {
            continue;
        };
        for path in &entry.mentions.closure_types {
            let Some((name, _, sort)) =
                algorithm.generics.iter().find(|(name, ..)| path.is_ident(name))
            else {
                continue;
            };
            if view
                .scope
                .generics
                .get(name)
                .cloned()
                .or_else(|| world.quietly(|| world.named(path, &view.scope)))
                .as_ref()
                != Some(sort)
            {
                let help = "give the type parameters the names that they have in `impl Process`";
                world.report(
                    id.0,
                    path,
                    format!("`{name}` is another type in `impl Process`"),
                    help,
                );
            }
        }
    }
}

/// The same for a helper that takes a system, whose state shows what the helper's type parameters
/// are.
fn type_parameters_of_helper(
    definition: &Definition<'_, '_>,
    algorithm: &Algorithm,
    id: Id,
    sig: &Signature,
) {
    let system = sig.inputs.iter().find_map(|input| match input {
        FnArg::Typed(typed) => path_of(&typed.ty).filter(|path| last_name(path) == "System"),
        FnArg::Receiver(_) => None,
    });
    let Some(state) = system.and_then(|system| path_of(arguments(system).first().copied()?)) else {
        return;
    };
    let written: Vec<String> = arguments(state).into_iter().map(last).collect();
    let entry = definition.world.entry(id);
    for path in
        entry.mentions.closure_types.iter().filter(|path| is_parameter(&entry.mentions, path))
    {
        let Some((name, _, sort)) =
            algorithm.generics.iter().find(|(name, ..)| path.is_ident(name))
        else {
            continue;
        };
        // A helper that is generic in the whole state has no arguments to compare.
        if !written.is_empty()
            && !written
                .iter()
                .zip(&definition.args)
                .any(|(argument, given)| argument == name && given == sort)
        {
            let help = "give the type parameters the names that they have in `impl Process`";
            definition.world.report(
                id.0,
                path,
                format!("`{name}` is another type in `impl Process`"),
                help,
            );
        }
    }
}
