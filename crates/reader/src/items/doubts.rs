//! Errors in ordinary Rust that matter only to an algorithm that uses the item. For example, the
//! reader cannot evaluate `#[cfg(unix)] fn socket()`, and need not unless `socket` is mentioned.
//!
//! Until then such an item counts as present, so it can only cause further errors.

use crate::attributes;
use crate::paths::last_name;
use heardof_syntax::Errors;
use heardof_syntax::visit::{self, Visit};
use proc_macro2::{Ident, TokenStream, TokenTree};
use std::collections::BTreeSet;
use syn::ext::IdentExt;
use syn::{Item, Type, UseTree};

/// What an algorithm has to use for an error to count.
#[derive(Clone)]
pub(crate) enum Subject {
    /// One of these names.
    Names(Vec<String>),
    /// This module: by its name, or because it has a part of an algorithm.
    Module(String),
}

/// The errors of one item.
#[derive(Clone)]
pub(crate) struct Doubt {
    pub subject: Subject,
    pub errors: Vec<syn::Error>,
}

/// The doubts about the items of a module, and the names that decide whether they count.
#[derive(Clone, Default)]
pub(crate) struct Doubts {
    pub all: Vec<Doubt>,
    /// The names in the items that are part of an algorithm.
    pub mentioned: Names,
    /// The names in each alias and constant, after its own.
    pub definitions: Vec<(String, Names)>,
}

impl Doubts {
    /// Keeps `found` for later, or adds it to `errors` if no name would show that it matters.
    pub(crate) fn defer(&mut self, subject: Option<Subject>, found: Errors, errors: &mut Errors) {
        match subject {
            _ if found.is_empty() => {}
            Some(subject) => self.all.push(Doubt { subject, errors: found.into_iter().collect() }),
            None => found.into_iter().for_each(|error| errors.push(error)),
        }
    }

    /// Whether an item of this name is in doubt.
    pub(crate) fn concern(&self, name: &str) -> bool {
        self.all.iter().any(|doubt| match &doubt.subject {
            Subject::Names(names) => names.iter().any(|own| own == name),
            Subject::Module(own) => own == name,
        })
    }

    /// Notes an item through which one name leads to others.
    pub(crate) fn define(&mut self, item: &Item) {
        if let Item::Type(syn::ItemType { ident, .. }) | Item::Const(syn::ItemConst { ident, .. }) =
            item
        {
            let mut names = Names::default();
            names.visit_item(item);
            self.definitions.push((text(ident), names));
        }
    }
}

impl Subject {
    /// `None` for a part of an algorithm, and for an item that acts without being named.
    pub(crate) fn of(item: &mut Item) -> Option<Subject> {
        if attributes::of(item)?.iter().any(attributes::is_of_language) {
            return None;
        }

        let name = match &*item {
            Item::Mod(item) => return Some(Subject::Module(text(&item.ident))),
            Item::Use(item) => return imported_names(&item.tree, None).map(Subject::Names),
            Item::Macro(item) if last_name(&item.mac.path) == "thread_local" => {
                return Some(Subject::Names(vec![]));
            }
            Item::Macro(item) => text(item.ident.as_ref()?),
            Item::Impl(item) => match &*item.self_ty {
                Type::Path(ty) if item.generics.type_params().next().is_none() => {
                    last_name(&ty.path)
                }
                _ => return None,
            },
            Item::Fn(item) => text(&item.sig.ident),
            Item::Const(syn::ItemConst { ident, .. })
            | Item::Enum(syn::ItemEnum { ident, .. })
            | Item::Static(syn::ItemStatic { ident, .. })
            | Item::Struct(syn::ItemStruct { ident, .. })
            | Item::Trait(syn::ItemTrait { ident, .. })
            | Item::Type(syn::ItemType { ident, .. })
            | Item::Union(syn::ItemUnion { ident, .. }) => text(ident),
            _ => return None,
        };
        Some(Subject::Names(vec![name]))
    }
}

/// `None` if it has a glob. `outer` is the name before the tree.
fn imported_names(tree: &UseTree, outer: Option<&Ident>) -> Option<Vec<String>> {
    Some(match tree {
        UseTree::Path(path) => imported_names(&path.tree, Some(&path.ident))?,
        UseTree::Name(name) if name.ident == "self" => vec![text(outer?)],
        UseTree::Name(name) => vec![text(&name.ident)],
        UseTree::Rename(name) => vec![text(&name.rename)],
        UseTree::Glob(_) => return None,
        UseTree::Group(group) => {
            let all = group.items.iter().map(|tree| imported_names(tree, outer));
            all.collect::<Option<Vec<_>>>()?.concat()
        }
    })
}

fn text(name: &Ident) -> String {
    name.unraw().to_string()
}

/// Every identifier in what it has visited, also in macros and attributes.
#[derive(Clone, Default)]
pub(crate) struct Names(pub BTreeSet<String>);

impl Names {
    fn add_tokens(&mut self, tokens: TokenStream) {
        for token in tokens {
            match token {
                TokenTree::Ident(name) => self.visit_ident(&name),
                TokenTree::Group(group) => self.add_tokens(group.stream()),
                _ => {}
            }
        }
    }
}

impl Visit<'_> for Names {
    fn visit_ident(&mut self, name: &Ident) {
        self.0.insert(text(name));
    }

    fn visit_macro(&mut self, call: &syn::Macro) {
        visit::visit_macro(self, call);
        self.add_tokens(call.tokens.clone());
    }

    fn visit_meta_list(&mut self, list: &syn::MetaList) {
        visit::visit_meta_list(self, list);
        self.add_tokens(list.tokens.clone());
    }
}
