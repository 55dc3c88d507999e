//! Name resolution, by the rules of rustc: in each namespace, the items and named imports of a
//! module shadow its glob imports. A glob imports what is visible from the importing module, and a
//! name with two meanings is an error where it is used.
//!
//! Worked example: with `use heardof::prelude::*;` and an own `pub struct Set;`, `Set` is the own
//! struct, and `Map` is the language's.

use crate::items::{Content, Declared, Import};
use crate::paths::last_name;
use crate::world::{ALGORITHMS, Found, HEARDOF, Space, World};
use heardof_core::datum::interned;
use heardof_syntax::Errors;
use heardof_syntax::lower::builtins;
use heardof_syntax::lower::types::{INTEGERS, OTHER_NUMBERS};
use proc_macro2::Ident;
use std::collections::{BTreeMap, BTreeSet};
use syn::ext::IdentExt;
use syn::{Path, Visibility};

/// How many imports may refer to each other in a chain.
const MAX_IMPORT_CHAIN: usize = 256;

/// What has been resolved.
#[derive(Default)]
pub(crate) struct Cache {
    /// By module, number of the import and namespace. An import that is being resolved has `None`,
    /// which ends a cycle.
    imports: BTreeMap<(usize, usize, Space), Option<Meaning>>,
    /// How many are being resolved.
    depth: usize,
    /// The keys of `imports` that were found to have no meaning, in that order.
    failed: Vec<(usize, usize, Space)>,
}

/// What a name resolves to, and why rustc would refuse it.
#[derive(Clone, Copy)]
struct Meaning {
    found: Found,
    fault: Option<Fault>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Fault {
    Private,
    Ambiguous,
}

impl From<Found> for Meaning {
    fn from(found: Found) -> Meaning {
        Meaning { found, fault: None }
    }
}

/// Whether an item has a name in this space.
fn is_in(content: &Content, name: &str, space: Space) -> bool {
    match (content, space) {
        (Content::Word, Space::Type) => name.starts_with(char::is_uppercase) && name != "Data",
        (Content::Word, Space::Value) => builtins::function(name).is_some(),
        (Content::Word, Space::Attribute) => {
            matches!(name, "Data" | "State")
                || name.starts_with(char::is_lowercase) && builtins::function(name).is_none()
        }
        (
            Content::Type(_) | Content::Alias(_) | Content::Problem(_) | Content::Trait,
            Space::Type,
        ) => true,
        (Content::Type(item), Space::Value) => item.is_constructor,
        (Content::Helper(_) | Content::Function | Content::Constant(_), Space::Value) => true,
        (Content::Other, _) => space != Space::Attribute,
        _ => false,
    }
}

/// Whether a glob of this module or enum of std imports a name that the subset knows.
fn is_in_standard(outer: &str, name: &str, space: Space) -> bool {
    match (outer, name) {
        ("collections", "BTreeSet" | "BTreeMap" | "Bound")
        | ("time", "Duration")
        | ("ops", "Bound") => space == Space::Type,
        ("ops::Bound" | "collections::Bound", "Included" | "Excluded" | "Unbounded") => {
            space != Space::Attribute
        }
        _ => false,
    }
}

impl World<'_> {
    /// What `name` means in a module.
    pub(crate) fn find(&self, module: usize, name: &str, space: Space) -> Option<Found> {
        self.lookup(module, module, name, space).map(|meaning| meaning.found)
    }

    /// What a path means. A private or ambiguous name in it is reported.
    pub(crate) fn resolve(&self, module: usize, path: &Path, space: Space) -> Option<Found> {
        let segments: Vec<Ident> = path.segments.iter().map(|s| s.ident.clone()).collect();
        let meaning = self.follow(module, path.leading_colon.is_some(), &segments, space)?;
        self.report_fault(module, path, &last_name(path), meaning.fault);
        Some(meaning.found)
    }

    /// The name of the built-in type that a path means: a primitive type, `Option`, `String`, a
    /// collection, or a type of the language.
    pub(crate) fn built_in_name(&self, module: usize, path: &Path) -> Option<String> {
        let is_primitive = |name: &str| {
            name == "bool" || INTEGERS.contains(&name) || OTHER_NUMBERS.contains(&name)
        };
        let (name, is_single) =
            (last_name(path), path.leading_colon.is_none() && path.segments.len() == 1);
        match self.resolve(module, path, Space::Type) {
            Some(Found::Word(word)) => Some(word.to_string()),
            Some(Found::Standard("option::Option")) => Some("Option".to_string()),
            Some(Found::Standard("result::Result")) => Some("Result".to_string()),
            Some(Found::Standard("time::Duration")) => Some("Duration".to_string()),
            Some(Found::Standard("string::String")) => Some("String".to_string()),
            Some(Found::Standard("vec::Vec")) => Some("Vec".to_string()),
            Some(Found::Standard("collections::BTreeSet" | "collections::btree_set::BTreeSet")) => {
                Some("BTreeSet".to_string())
            }
            Some(Found::Standard("collections::BTreeMap" | "collections::btree_map::BTreeMap")) => {
                Some("BTreeMap".to_string())
            }
            Some(Found::Standard(found)) if is_single && found == name => {
                is_primitive(found).then_some(name)
            }
            Some(Found::Standard(found)) => found
                .strip_prefix("primitive::")
                .filter(|name| is_primitive(name))
                .map(str::to_string),
            // A module does not shadow a primitive type.
            Some(Found::Module(_)) => (is_single && is_primitive(&name)).then_some(name),
            None => (is_single
                && (is_primitive(&name)
                    || matches!(name.as_str(), "Option" | "Result" | "String" | "Vec")))
            .then_some(name),
            Some(_) => None,
        }
    }

    /// Reports imports of a module that rustc would refuse, and names that it declares twice.
    pub(crate) fn check_imports(&self, module: usize) {
        const SPACES: [Space; 3] = [Space::Type, Space::Value, Space::Attribute];
        let here = self.module(module);
        let is_doubted = |name: &Ident| here.items.doubts.concern(&name.unraw().to_string());
        for import in here.items.imports.iter().filter(|it| !it.name.iter().any(is_doubted)) {
            let Some(last) = import.path.last() else { continue };
            let spaces = if import.name.is_some() { &SPACES[..] } else { &SPACES[..1] };
            let meanings = spaces
                .iter()
                .filter_map(|space| self.follow(module, import.is_absolute, &import.path, *space));
            match meanings.min_by_key(|meaning| meaning.fault.is_some()) {
                None => {
                    let help = "look for a misspelt name; a file uses what is in its module tree, \
                                `mod name;`, and files beside it, `use super::name::*;`";
                    self.report(module, last, format!("cannot find `{last}` to import"), help);
                }
                Some(Meaning { found: Found::Foreign, .. })
                    if import.name.is_none() && here.items.has_language() =>
                {
                    let message =
                        "the tools cannot tell which names this imports from another crate";
                    self.report(module, last, message, "import each name by itself");
                }
                Some(meaning) => self.report_fault(module, last, &last.to_string(), meaning.fault),
            }
        }

        let repeated = here.items.names.iter().filter(|(_, declarations)| declarations.len() > 1);
        for (name, declarations) in repeated.filter(|(name, _)| !here.items.doubts.concern(name)) {
            for space in SPACES {
                let is_own = |declared: &&Declared| {
                    let found = self
                        .meaning_of(module, **declared, name, space)
                        .map(|meaning| meaning.found);
                    found.is_some_and(|found| {
                        !matches!(found, Found::Standard(_) | Found::Foreign)
                            && !self.has_error(found)
                    })
                };
                if let Some(second) = declarations.iter().filter(is_own).nth(1) {
                    self.report(
                        module,
                        here.items.ident(*second),
                        format!("`{name}` appears twice"),
                        "give one of the two another name",
                    );
                }
            }
        }
    }

    fn has_error(&self, found: Found) -> bool {
        matches!(found, Found::Item(id) if matches!(self.entry(id).content, Content::Other))
    }

    fn report_fault(
        &self,
        module: usize,
        place: impl quote::ToTokens,
        name: &str,
        fault: Option<Fault>,
    ) {
        match fault {
            Some(Fault::Private) => self.report(
                module,
                place,
                format!("`{name}` is private here"),
                "write `pub` on it and on its modules",
            ),
            Some(Fault::Ambiguous) => self.report(
                module,
                place,
                format!("`{name}` is ambiguous"),
                "import the one that you mean by name",
            ),
            None => {}
        }
    }

    /// What a path without arguments means.
    fn follow(
        &self,
        module: usize,
        is_absolute: bool,
        path: &[Ident],
        space: Space,
    ) -> Option<Meaning> {
        let names: Vec<String> = path.iter().map(|name| name.unraw().to_string()).collect();
        let (first, rest) = names.split_first()?;
        let mut meaning: Meaning = match first.as_str() {
            "crate" => Found::Module(self.root(module, rest.first().map(String::as_str))).into(),
            "self" => Found::Module(module).into(),
            "super" => Found::Module(self.parent(module)?).into(),
            name => {
                let local = (!is_absolute).then(|| {
                    self.lookup(
                        module,
                        module,
                        name,
                        if rest.is_empty() { space } else { Space::Type },
                    )
                });
                match (local.flatten(), name) {
                    (Some(meaning), _) => meaning,
                    (None, _) if rest.is_empty() && space != Space::Type => return None,
                    (None, "heardof") => Found::Module(HEARDOF).into(),
                    (None, "heardof_algorithms") if !rest.is_empty() => {
                        Found::Module(ALGORITHMS).into()
                    }
                    (None, "std" | "core" | "alloc") => Found::Standard("").into(),
                    (None, "Option") if !rest.is_empty() => {
                        Found::Standard("option::Option").into()
                    }
                    (None, "Result") if !rest.is_empty() => {
                        Found::Standard("result::Result").into()
                    }
                    (None, _) if rest.is_empty() && !is_absolute => return None,
                    (None, _) => Found::Foreign.into(),
                }
            }
        };
        for (k, name) in rest.iter().enumerate() {
            let space = if k + 1 == rest.len() { space } else { Space::Type };
            let next = match meaning.found {
                Found::Module(inside) if name == "super" => {
                    Found::Module(self.parent(inside)?).into()
                }
                Found::Module(HEARDOF)
                    if name == "core" || name == "cli" && space == Space::Type =>
                {
                    Found::Foreign.into()
                }
                Found::Module(ALGORITHMS) => self.in_catalogue(module, name, space)?,
                Found::Module(inside) => self.lookup(module, inside, name, space)?,
                // The standard library has no attribute that is named like one of the language.
                Found::Standard(_) if space == Space::Attribute => return None,
                Found::Standard("") => Found::Standard(interned(name)).into(),
                Found::Standard(outer) => {
                    Found::Standard(interned(&format!("{outer}::{name}"))).into()
                }
                Found::Foreign => Found::Foreign.into(),
                _ if space == Space::Attribute => return None,
                owner => self.variant(owner, name).unwrap_or(Found::Associated).into(),
            };
            meaning = Meaning { found: next.found, fault: meaning.fault.or(next.fault) };
        }
        Some(meaning)
    }

    /// A module of the catalogue, or the algorithm that its root exports from that module.
    fn in_catalogue(&self, viewer: usize, name: &str, space: Space) -> Option<Meaning> {
        let file = heardof_core::describe::snake_case(name);
        match self.child(ALGORITHMS, &file) {
            None => Some(Found::Foreign.into()),
            Some(module) if file != name => self.lookup(viewer, module, name, space),
            Some(module) => (space == Space::Type).then(|| Found::Module(module).into()),
        }
    }

    fn variant(&self, owner: Found, name: &str) -> Option<Found> {
        let Found::Item(id) = owner else { return None };
        let Content::Type(item) = &self.entry(id).content else { return None };
        item.variants.iter().position(|variant| variant == name).map(|k| Found::Variant(id, k))
    }

    /// What `name` means in `module`, seen from the module `viewer`.
    fn lookup(&self, viewer: usize, module: usize, name: &str, space: Space) -> Option<Meaning> {
        if let Some((meaning, is_visible)) = self.declared(viewer, module, name, space) {
            return Some(if is_visible {
                meaning
            } else {
                Meaning { fault: Some(Fault::Private), ..meaning }
            });
        }
        // A name that passes through several globs must be visible from every module on the way,
        // and so from their common ancestor.
        let (mut pending, mut seen) = (vec![(viewer, module)], BTreeSet::new());
        let mut found: Vec<Meaning> = vec![];
        while let Some((viewer, module)) = pending.pop() {
            if !seen.insert((viewer, module)) {
                continue;
            }
            let here = self.module(module);
            // A macro could declare the name.
            here.items.macros.iter().for_each(|call| self.unexpanded(module, call));
            for &k in
                here.items.globs.iter().filter(|k| {
                    self.is_visible(&here.items.imports[**k].visibility, module, viewer)
                })
            {
                match self.imported(module, k, Space::Type).map(|meaning| meaning.found) {
                    Some(Found::Module(inside)) => {
                        let viewer = self.common_ancestor(viewer, module);
                        match self.declared(viewer, inside, name, space) {
                            Some((meaning, is_visible)) => {
                                found.extend(is_visible.then_some(meaning))
                            }
                            None => pending.push((viewer, inside)),
                        }
                    }
                    Some(Found::Standard(outer)) if is_in_standard(outer, name, space) => {
                        found.push(Found::Standard(interned(&format!("{outer}::{name}"))).into());
                    }
                    Some(owner) if space != Space::Attribute => {
                        found.extend(self.variant(owner, name).map(Meaning::from))
                    }
                    _ => {}
                }
            }
        }
        let first = *found.first()?;
        Some(if found.iter().all(|other| other.found == first.found) {
            first
        } else {
            Meaning { fault: Some(Fault::Ambiguous), ..first }
        })
    }

    /// The item, module or named import called `name` in `module`, and whether `viewer` sees it.
    fn declared(
        &self,
        viewer: usize,
        module: usize,
        name: &str,
        space: Space,
    ) -> Option<(Meaning, bool)> {
        let here = self.module(module);
        let Some(declarations) = here.items.names.get(name) else {
            // Modules of the language and files of a directory have no `mod` item.
            let child = (space == Space::Type && !self.is_users(module))
                .then(|| self.child(module, name))
                .flatten();
            return child.map(|child| (Found::Module(child).into(), true));
        };
        let meanings = declarations.iter().filter_map(|declared| {
            Some((self.meaning_of(module, *declared, name, space)?, *declared))
        });
        // The namespace of an item of another crate is not known, so an item that is certainly in
        // this one comes first.
        let (meaning, declared) = meanings.min_by_key(|(meaning, _)| {
            matches!(meaning.found, Found::Standard(_) | Found::Foreign)
        })?;
        Some((meaning, self.is_visible(here.items.visibility(declared), module, viewer)))
    }

    fn meaning_of(
        &self,
        module: usize,
        declared: Declared,
        name: &str,
        space: Space,
    ) -> Option<Meaning> {
        match declared {
            Declared::Entry(k) => {
                if self.entry((module, k)).is_deferred_problem() {
                    self.edit(module, |items, _| items.translate(k, &mut Errors::default()));
                }

                let content = &self.entry((module, k)).content;
                let found = if matches!(content, Content::Word) {
                    Found::Word(interned(name))
                } else {
                    Found::Item((module, k))
                };
                is_in(content, name, space).then(|| found.into())
            }
            Declared::Child(_) if space == Space::Type => {
                self.child(module, name).map(|child| Found::Module(child).into())
            }
            Declared::Child(_) => None,
            Declared::Import(k) => self
                .imported(module, k, space)
                .filter(|meaning| meaning.fault != Some(Fault::Private)),
        }
    }

    /// What the path of an import means.
    fn imported(&self, module: usize, k: usize, space: Space) -> Option<Meaning> {
        let key = (module, k, space);
        if let Some(known) = self.resolved.borrow().imports.get(&key) {
            return *known;
        }
        let here = self.module(module);
        let Import { path, is_absolute, .. } = &here.items.imports[k];
        if self.resolved.borrow().depth == MAX_IMPORT_CHAIN {
            let message = format!("more than {MAX_IMPORT_CHAIN} imports depend on each other");
            let help = "import from the module that declares the item";
            self.once(|| self.report(module, path.last(), message, help));
            self.resolved.borrow_mut().imports.insert(key, None);
            return None;
        }
        self.resolved.borrow_mut().imports.insert(key, None);
        self.resolved.borrow_mut().depth += 1;
        let mark = self.resolved.borrow().failed.len();
        let meaning = self.once(|| self.follow(module, *is_absolute, path, space));
        let mut resolved = self.resolved.borrow_mut();
        resolved.depth -= 1;
        resolved.imports.insert(key, meaning);
        if meaning.is_none() {
            resolved.failed.push(key);
        } else {
            // An import that failed in the meantime may depend on this one, which had no meaning
            // yet.
            for stale in resolved.failed.split_off(mark) {
                resolved.imports.remove(&stale);
            }
        }
        meaning
    }

    /// Whether `viewer` sees what `module` declares with this visibility.
    pub(crate) fn is_visible(&self, visibility: &Visibility, module: usize, viewer: usize) -> bool {
        let scope = match visibility {
            Visibility::Public(_) => None,
            Visibility::Inherited => Some(module),
            Visibility::Restricted(restricted) if restricted.path.is_ident("crate") => None,
            // A module that has not been read contains all that have.
            Visibility::Restricted(restricted) if restricted.path.is_ident("super") => {
                self.ancestors(module).nth(1)
            }
            Visibility::Restricted(restricted) => {
                let path: Vec<Ident> =
                    restricted.path.segments.iter().map(|s| s.ident.clone()).collect();
                Some(self.enclosing(module, &path).unwrap_or(module))
            }
        };
        scope.is_none_or(|scope| self.ancestors(viewer).any(|around| around == scope))
    }

    /// The module in `pub(in path)`. Such a path names modules directly, and no imports.
    fn enclosing(&self, module: usize, path: &[Ident]) -> Option<usize> {
        let names: Vec<String> = path.iter().map(|name| name.unraw().to_string()).collect();
        names.iter().try_fold(module, |current, name| match name.as_str() {
            "crate" => Some(self.root(module, names.get(1).map(String::as_str))),
            "self" => Some(current),
            "super" => self.parent(current),
            name => self.child(current, name),
        })
    }

    /// The innermost module that contains both; `a` if they are in different crates, where only
    /// `pub` counts.
    fn common_ancestor(&self, a: usize, b: usize) -> usize {
        let is_around_b = |module: &usize| self.ancestors(b).any(|around| around == *module);
        self.ancestors(a).find(is_around_b).unwrap_or(a)
    }
}
