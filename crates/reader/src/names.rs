//! Which item a name means: the module's own items, what it imports by name, what it imports by a glob, in this order.
//!
//! Worked example: with `use heardof::prelude::*;` and an own `pub struct Set;`, `Set` is the own struct, and `Map` is the language's.

use crate::items::{Content, Import};
use crate::world::{Found, HEARDOF, Id, Space, World};
use heardof_syntax::lower::builtins;
use proc_macro2::Ident;
use syn::ext::IdentExt;
use syn::{Path, Type};

/// Whether an item has a name in this space.
fn is_in(content: &Content, name: &str, space: Space) -> bool {
    match (content, space) {
        (Content::Word, Space::Type) => name.starts_with(char::is_uppercase) && name != "Data",
        (Content::Word, Space::Value) => builtins::function(name).is_some(),
        (Content::Word, Space::Attribute) => matches!(name, "Data" | "State") || builtins::function(name).is_none(),
        (Content::Type(_) | Content::Alias(_) | Content::Problem(_) | Content::Trait, Space::Type) => true,
        (Content::Helper(_) | Content::Function | Content::Type(_), Space::Value) => true,
        (Content::Other, _) => space != Space::Attribute,
        _ => false,
    }
}

impl World<'_> {
    /// What `name` means in a module.
    pub fn find(&self, module: usize, name: &str, space: Space) -> Option<Found> {
        let asked = (module, space, name.to_string());
        if let Some(known) = self.meanings.borrow().get(&asked) {
            return *known;
        }
        if self.seeking.borrow().iter().any(|(m, n)| *m == module && n == name) {
            return None;
        }
        self.seeking.borrow_mut().push((module, name.to_string()));
        let found = self.look(module, name, space);
        self.seeking.borrow_mut().pop();
        // Inside of a search a circle may have ended before it came to the item.
        if self.seeking.borrow().is_empty() {
            self.meanings.borrow_mut().insert(asked, found);
        }
        found
    }

    fn look(&self, module: usize, name: &str, space: Space) -> Option<Found> {
        let here = self.module(module);
        if let Some(k) = here.items.entries.iter().position(|e| e.is_called(name) && is_in(&e.content, name, space)) {
            return Some(if matches!(here.items.entries[k].content, Content::Word) { Found::Word } else { Found::Item((module, k)) });
        }
        let child = || self.child(module, name).filter(|_| space == Space::Type).map(Found::Module);
        let imported = |i: &Import| i.name.as_ref().filter(|n| n.unraw() == name).and_then(|_| self.follow(module, &i.path, space));
        let globbed = |i: &Import| match i.name.is_none().then(|| self.follow(module, &i.path, Space::Type)).flatten()? {
            Found::Module(inside) => self.find(inside, name, space),
            _ => None,
        };
        child().or_else(|| here.items.imports.iter().find_map(imported)).or_else(|| here.items.imports.iter().find_map(globbed))
    }

    /// What a path means.
    pub fn resolve(&self, module: usize, path: &Path, space: Space) -> Option<Found> {
        let segments: Vec<Ident> = path.segments.iter().map(|s| s.ident.clone()).collect();
        self.follow(module, &segments, space)
    }

    /// What a path without arguments means.
    pub fn follow(&self, module: usize, path: &[Ident], space: Space) -> Option<Found> {
        let (first, mut rest) = path.split_first()?;
        let first = first.unraw().to_string();
        let mut found = match first.as_str() {
            "crate" => Found::Module(self.root(module)),
            "self" => Found::Module(module),
            "super" => Found::Module(self.parent(module)?),
            name => match self.find(module, name, if rest.is_empty() { space } else { Space::Type }) {
                Some(found) => found,
                None if name == "heardof" => Found::Module(HEARDOF),
                None if rest.is_empty() => return None,
                None => return Some(Found::Foreign),
            },
        };
        while let Some((next, behind)) = rest.split_first() {
            let name = next.unraw().to_string();
            found = match found {
                Found::Module(inside) if name == "super" => Found::Module(self.parent(inside)?),
                Found::Module(inside) => self.find(inside, &name, if behind.is_empty() { space } else { Space::Type })?,
                Found::Foreign => Found::Foreign,
                // `Kind::Variant`, `Self::f`: the type is what was asked for.
                other => return Some(other),
            };
            rest = behind;
        }
        Some(found)
    }

    /// Reports imports of a module that lead nowhere.
    pub fn check_imports(&self, module: usize) {
        for import in &self.module(module).items.imports {
            let last = import.path.last();
            let spaces = [Space::Type, Space::Value, Space::Attribute];
            let (false, Some(last)) = (spaces.iter().any(|space| self.follow(module, &import.path, *space).is_some()), last) else {
                continue;
            };
            let help =
                "look for a misspelt name; a file uses what is in its module tree, `mod name;`, and files beside it, `use super::name::*;`";
            self.report(module, last, format!("cannot find `{last}` to import"), help);
        }
    }
}

/// The last name of a type's path.
pub fn last(ty: &Type) -> String {
    match bare(ty) {
        Type::Path(path) => path.path.segments.last().map(|s| s.ident.unraw().to_string()).unwrap_or_default(),
        _ => String::new(),
    }
}

/// The item that a type means.
pub fn item_of(world: &World<'_>, module: usize, ty: &Type) -> Option<Id> {
    item_at(world, module, path_of(ty)?)
}

/// The type that a path means, behind all aliases.
pub fn item_at(world: &World<'_>, module: usize, path: &Path) -> Option<Id> {
    let Found::Item(id) = world.resolve(module, path, Space::Type)? else { return None };
    match &world.entry(id).content {
        Content::Alias(alias) => item_of(world, id.0, &alias.ty),
        _ => Some(id),
    }
}

/// The path of a type.
pub fn path_of(ty: &Type) -> Option<&Path> {
    if let Type::Path(path) = bare(ty) { Some(&path.path) } else { None }
}

/// All items that are read so far.
pub fn everything<'w>(world: &'w World<'_>) -> impl Iterator<Item = Id> + 'w {
    (0..world.len()).flat_map(|m| (0..world.module(m).items.entries.len()).map(move |k| (m, k)))
}

/// The name of an item.
pub fn name_of(world: &World<'_>, id: Id) -> String {
    world.entry(id).name.as_ref().map(|n| n.unraw().to_string()).unwrap_or_default()
}

/// The name of the function whose text a path to its hidden twin asks for, and its item.
pub fn helper(world: &World<'_>, module: usize, hidden: &Path) -> (Path, Option<Found>) {
    let mut path = hidden.clone();
    if let Some(segment) = path.segments.last_mut() {
        let name = segment.ident.to_string();
        let name = name.strip_prefix("__heardof_pure_").unwrap_or(&name);
        let raw = syn::parse_str::<syn::Ident>(name).is_err();
        segment.ident = if raw { syn::Ident::new_raw(name, segment.ident.span()) } else { syn::Ident::new(name, segment.ident.span()) };
    }
    let found = world.resolve(module, &path, Space::Value);
    (path, found)
}

/// The type without references and parentheses.
pub fn bare(ty: &Type) -> &Type {
    match ty {
        Type::Reference(ty) => bare(&ty.elem),
        Type::Paren(ty) => bare(&ty.elem),
        Type::Group(ty) => bare(&ty.elem),
        other => other,
    }
}
