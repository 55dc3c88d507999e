//! The `#[pure]` functions, constants and members that a text calls.
//!
//! Worked example: `Entry::new(t)` is found by its path. `e.is_newer(f)` may be the method
//! `is_newer` of any type: inference selects.

use crate::attributes::meant;
use crate::items::{Content, Entry, is_called};
use crate::names::{
    everything, item_at, item_of, last, members, members_called, name_of, signature,
};
use crate::paths::{last_name, owner};
use crate::types::Scope;
use crate::world::{Found, Id, Space, World};
use crate::{durations, imported};
use heardof_core::Sort;
use heardof_syntax::items::is_sequential;
use heardof_syntax::lower::{builtins, visible_path};
use std::collections::BTreeSet;
use syn::ext::IdentExt;
use syn::{ImplItem, ItemImpl, Path};

/// What [`helper`] finds for each member of std's `Duration`.
pub(crate) const DURATION: &str = "time::Duration::*";

/// The name of a helper in the text: `majority`, `Entry::new`.
pub(crate) fn text_name(entry: &Entry) -> String {
    let name = signature(entry).map(|sig| sig.ident.unraw().to_string()).unwrap_or_default();
    entry.owner.iter().map(|ty| format!("{}::", last(ty))).collect::<String>() + &name
}

/// Whether a member is called without the name of its type: a method, or `default`.
pub(crate) fn is_offered(entry: &Entry) -> bool {
    signature(entry).is_some_and(|sig| sig.receiver().is_some() || sig.ident == "default")
}

/// The path in front of the last name, if it is written like a type.
pub(crate) fn type_before(path: &Path) -> Option<Path> {
    owner(path).filter(|owner| last_name(owner).starts_with(char::is_uppercase))
}

/// The path of the function whose text a path to its hidden twin asks for, and its item.
pub(crate) fn helper(world: &World<'_>, module: usize, hidden: &Path) -> (Path, Option<Found>) {
    let path = visible_path(hidden);
    let found = match type_before(&path) {
        _ if durations::is_member(world, module, &path) => Some(Found::Standard(DURATION)),
        Some(ty) => {
            let (ty, name) = (item_at(world, module, &ty), last_name(&path));
            members_called(world, &|member| *member == name)
                .into_iter()
                .find(|(_, of, _)| Some(*of) == ty)
                .map(|(id, ..)| Found::Item(id))
        }
        None => world.resolve(module, &path, Space::Value),
    };
    (path, found)
}

/// The helpers that the functions of an item call by a path, and the methods and defaults that they
/// may call.
pub(crate) fn callees(world: &World<'_>, id: Id) -> Vec<Id> {
    let entry = world.entry(id);
    let functions = entry.content.functions();
    let by_path = functions.iter().flat_map(|f| &f.helpers).filter_map(|path| {
        match helper(world, id.0, path) {
            (_, Some(Found::Item(callee))) => Some(callee),
            _ => None,
        }
    });
    let methods: BTreeSet<String> =
        entry.mentions.methods.iter().map(|(name, _)| name.unraw().to_string()).collect();
    let by_name =
        members_called(world, &|name| methods.contains(name) || name == "default").into_iter();
    by_path
        .chain(
            by_name.map(|(member, ..)| member).filter(|member| is_offered(&world.entry(*member))),
        )
        .collect()
}

/// Reports a function or a constant that is not there, or has no text.
pub(crate) fn check_call(world: &World<'_>, module: usize, hidden: &Path) {
    let (path, found) = helper(world, module, hidden);
    let name = last_name(&path);
    let fault = match (type_before(&path), found) {
        // `durations::check` reports these.
        (_, Some(Found::Standard(DURATION))) => None,
        (Some(ty), _)
            if last_name(&ty) == "Duration"
                && world.resolve(module, &ty, Space::Type).is_none() =>
        {
            return world.missing(module, &ty, "Duration", &[]);
        }
        (Some(ty), _) => of_member(world, module, &ty, &name, found),
        (None, Some(Found::Item(id))) => of_item(world, id, &name),
        (None, Some(Found::Standard(found)))
            if found.strip_prefix("cmp::") == Some(&name)
                && matches!(name.as_str(), "min" | "max") =>
        {
            None
        }
        (None, Some(Found::Variant(of, _))) => Some((
            format!("`{name}` is written like a constant"),
            format!("write `{}::{name}`", name_of(world, of)),
        )),
        (None, _) => Some(missing(world, &name)),
    };
    if let Some((message, help)) = fault {
        world.report(
            module,
            path.segments
                .last()
                .filter(|_| type_before(&path).is_some())
                .map_or(path.clone(), |last| last.clone().into()),
            message,
            help,
        );
    }
}

fn of_item(world: &World<'_>, id: Id, name: &str) -> Option<(String, String)> {
    let declared = name_of(world, id);
    if declared != name {
        let help = format!("import it without `as`, or write the path to `{declared}`");
        return Some((
            format!("`{name}` is another name for `{declared}`, which the tools cannot follow"),
            help,
        ));
    }
    let help = match world.entry(id).content {
        Content::Helper(_) | Content::Other => return None,
        Content::Constant(Some(_)) => format!("write `#[pure]` above `const {name}`"),
        Content::Constant(None) => {
            format!("write `#[pure] const {name}`, or make it a field of the parameters")
        }
        Content::Type(_) => "write the name of a struct in camel case".to_string(),
        _ => format!("write `#[pure]` above `fn {name}`"),
    };
    Some((format!("the tools cannot read `{name}`"), help))
}

fn of_member(
    world: &World<'_>,
    module: usize,
    path: &Path,
    name: &str,
    found: Option<Found>,
) -> Option<(String, String)> {
    let (ty, written) = (item_at(world, module, path), last_name(path));
    let Some(ty) = ty.filter(|ty| matches!(world.entry(*ty).content, Content::Type(_))) else {
        let help = match world.quietly(|| world.named(path, &Scope { module, ..Scope::default() }))
        {
            Some(sort @ (Sort::Nat | Sort::Word(_))) => format!("write `{sort}::{name}`"),
            _ => "write the name of the type itself, or a `#[pure] fn`".to_string(),
        };
        return Some((format!("`{written}` is not a struct or an enum of yours"), help));
    };
    let declared = name_of(world, ty);
    let is_variant = matches!(&world.entry(ty).content, Content::Type(item) if item.variants.iter().any(|variant| variant == name));
    Some(match found {
        _ if declared != written => (
            format!("`{written}` is another name for `{declared}`"),
            format!("write `{declared}::{name}`"),
        ),
        _ if is_variant => (
            format!("the variant `{name}` is not written like one"),
            "give it a name in camel case".to_string(),
        ),
        Some(Found::Item(id)) if world.is_visible(&world.entry(id).visibility, id.0, module) => {
            return None;
        }
        Some(_) => (format!("`{name}` is private here"), "write `pub` on it".to_string()),
        None => {
            let known: Vec<String> = members(world)
                .into_iter()
                .filter(|(_, of, _)| *of == ty)
                .map(|(.., name)| name)
                .collect();
            let known: Vec<&str> = known.iter().map(String::as_str).collect();
            (
                format!("`{written}` has no `{name}`"),
                meant(name, &known, &format!("write it into a `#[pure] impl {written}`")),
            )
        }
    })
}

fn missing(world: &World<'_>, name: &str) -> (String, String) {
    let helpers =
        everything(world).filter(|id| matches!(world.entry(*id).content, Content::Helper(_)));
    let helpers: Vec<String> = helpers.map(|id| name_of(world, id)).collect();
    let known: Vec<&str> = helpers
        .iter()
        .map(String::as_str)
        .chain(builtins::FUNCTIONS.iter().map(|(name, _)| *name))
        .collect();
    let (kind, item) = if name.contains(char::is_lowercase) {
        ("function", format!("fn {name}(..)"))
    } else {
        ("constant", format!("const {name}"))
    };
    (
        format!("there is no {kind} `{name}` here"),
        meant(name, &known, &format!("write a `#[pure] {item}`, or import it")),
    )
}

/// Checks the block `id`, which is a `#[pure] impl` of a type, of `Default` or of `Sequential`.
pub(crate) fn check_block(world: &World<'_>, id: Id, item: &ItemImpl) {
    let (module, written) = (id.0, last(&item.self_ty));
    let report = |message: String, help: &str| world.report(module, &item.self_ty, message, help);
    let Some(ty) = item_of(world, module, &item.self_ty) else {
        return report(
            format!("`{written}` is not a struct or an enum of yours"),
            "write a `#[pure] fn`",
        );
    };
    let entry = world.entry(ty);
    let Content::Type(declared) = &entry.content else { return };
    let has_methods = |item: &ItemImpl| {
        let is_method = |it: &ImplItem| matches!(it, ImplItem::Fn(f) if f.sig.receiver().is_some());
        item.trait_.is_none() && item.items.iter().any(is_method)
    };
    let is_object = item.trait_.as_ref().is_some_and(|(path, _)| is_sequential(path));
    let is_marked = |block: Id| !world.entry(block).attributes.is_empty();
    let is_earlier = |other: Id| match &world.entry(other).content {
        Content::Members(block) => {
            other < id
                && is_marked(id)
                && is_marked(other)
                && has_methods(block)
                && item_of(world, other.0, &block.self_ty) == Some(ty)
        }
        _ => false,
    };
    if name_of(world, ty) != written {
        report(
            format!("`{written}` is another name for `{}`", name_of(world, ty)),
            "write the name that it is declared with",
        );
    } else if (has_methods(item) || item.trait_.is_some()) && declared.shape().is_none() {
        report(
            format!("`{written}` is not a value of the language"),
            "write `#[derive(Data)]` on it",
        );
    } else if has_methods(item) && everything(world).any(is_earlier) {
        report(
            format!("`{written}` has two `#[pure] impl` blocks with methods"),
            "move the methods into one of them",
        );
    } else if item.trait_.is_some() && !is_object && declared.default.is_some() {
        report(
            format!("`Default` is implemented twice for `{written}`"),
            "delete the derive, or this `impl`",
        );
    }
    if let Some((path, _)) = item.trait_.as_ref().filter(|_| !is_object) {
        imported::is_standard(world, module, path, "default::Default", Space::Type);
    }
    let mut seen = BTreeSet::new();
    let is_here = |name: &str| item.items.iter().any(|member| is_called(member, name));
    let namesakes = members_called(world, &is_here).into_iter();
    for (member, _, name) in
        namesakes.filter(|(_, of, name)| *of == ty && !seen.insert(name.clone()))
    {
        let place = signature(&world.entry(member)).map(|sig| sig.ident.clone());
        world.report(
            member.0,
            place,
            format!("`{name}` appears twice"),
            "delete one of the two, or give it another name",
        );
    }
}
