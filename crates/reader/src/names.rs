//! Small questions about types and items.

use crate::items::{Content, Entry};
use crate::paths::last_name;
use crate::world::{Found, Id, MAX_NESTING, Space, World};
use syn::ext::IdentExt;
use syn::{Path, Signature, Type};

/// The last name of a type's path.
pub(crate) fn last(ty: &Type) -> String {
    path_of(ty).map(last_name).unwrap_or_default()
}

/// The item that a type means.
pub(crate) fn item_of(world: &World<'_>, module: usize, ty: &Type) -> Option<Id> {
    item_at(world, module, path_of(ty)?)
}

/// The type that a path means, behind all aliases.
pub(crate) fn item_at(world: &World<'_>, module: usize, path: &Path) -> Option<Id> {
    let (mut module, mut path) = (module, path.clone());
    for _ in 0..MAX_NESTING {
        let Found::Item(id) = world.resolve(module, &path, Space::Type)? else { return None };
        let Content::Alias(alias) = &world.entry(id).content else { return Some(id) };
        (module, path) = (id.0, path_of(&alias.ty)?.clone());
        // `type Same<T> = T;` is not the item called `T`.
        if starts_with_parameter(alias, &path) {
            return None;
        }
    }
    None
}

/// Whether a type may be a struct or an enum that [`item_of`] does not find: a macro, a projection,
/// or an alias of these or of its own parameter.
pub(crate) fn is_hidden_type(world: &World<'_>, module: usize, ty: &Type) -> bool {
    path_of(ty).map_or(is_computed(ty), |path| is_hidden_path(world, module, path))
}

/// As [`is_hidden_type`], for a path.
pub(crate) fn is_hidden_path(world: &World<'_>, mut module: usize, path: &Path) -> bool {
    let mut path = path.clone();
    for _ in 0..MAX_NESTING {
        let Some(Found::Item(id)) = world.resolve(module, &path, Space::Type) else { return false };
        let Content::Alias(alias) = &world.entry(id).content else { return false };
        let Some(target) = path_of(&alias.ty) else { return is_computed(&alias.ty) };
        if starts_with_parameter(alias, target) {
            break;
        }
        module = id.0;
        path = target.clone();
    }
    true
}

fn starts_with_parameter(alias: &syn::ItemType, path: &Path) -> bool {
    alias
        .generics
        .type_params()
        .any(|parameter| path.segments[0].ident.unraw() == parameter.ident.unraw())
}

fn is_computed(ty: &Type) -> bool {
    match bare(ty) {
        Type::Path(path) => path.qself.is_some(),
        other => matches!(other, Type::Macro(_)),
    }
}

/// The path of a type.
pub(crate) fn path_of(ty: &Type) -> Option<&Path> {
    if let Type::Path(path) = bare(ty)
        && path.qself.is_none()
    {
        Some(&path.path)
    } else {
        None
    }
}

/// All items that are read so far.
pub(crate) fn everything<'w>(world: &'w World<'_>) -> impl Iterator<Item = Id> + 'w {
    (0..world.len()).flat_map(|m| (0..world.module(m).items.entries.len()).map(move |k| (m, k)))
}

/// The name of an item.
pub(crate) fn name_of(world: &World<'_>, id: Id) -> String {
    world.entry(id).name.as_ref().map(|n| n.unraw().to_string()).unwrap_or_default()
}

/// The head of a helper.
pub(crate) fn signature(entry: &Entry) -> Option<&Signature> {
    if let Content::Helper(helper) = &entry.content { Some(&helper.item.sig) } else { None }
}

/// The members of all `#[pure] impl` blocks that are read so far, each with its type and its name.
pub(crate) fn members(world: &World<'_>) -> Vec<(Id, Id, String)> {
    members_called(world, &|_| true)
}

/// Those of the [`members`] whose name is wanted.
pub(crate) fn members_called(
    world: &World<'_>,
    is_wanted: &dyn Fn(&str) -> bool,
) -> Vec<(Id, Id, String)> {
    let member = |id: Id| {
        let entry = world.entry(id);
        let owner = entry.owner.as_ref()?;
        let ident = &signature(&entry)?.ident;
        let name = Some(ident.unraw().to_string()).filter(|name| is_wanted(name))?;
        Some(((id.0, ident.span().start()), (id, item_of(world, id.0, owner)?, name)))
    };

    // Unmarked members are entered as they are found, and must mean the same as marked ones.
    let mut members: Vec<_> = everything(world).filter_map(member).collect();
    members.sort_by_key(|(place, _)| *place);
    members.into_iter().map(|(_, member)| member).collect()
}

/// The type without references and parentheses.
pub(crate) fn bare(ty: &Type) -> &Type {
    match ty {
        Type::Reference(ty) => bare(&ty.elem),
        Type::Paren(ty) => bare(&ty.elem),
        Type::Group(ty) => bare(&ty.elem),
        other => other,
    }
}
