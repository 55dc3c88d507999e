//! Finds the items that an algorithm uses although they have no `#[pure]`, and translates them.
//!
//! For example, the call `majority(k)` leads to a plain `fn majority`, and its body to a
//! `const LIMIT`. Name resolution finds what a path means, and type inference what a method call or
//! a default means. An item that nothing uses stays ordinary Rust.
//!
//! This stage reports only the errors of what it translates. The checks that follow treat those
//! items like marked ones, and refuse any use that it has not resolved.

use crate::algorithm::Processes;
use crate::helpers::{helper, type_before};
use crate::items::{Content, is_called};
use crate::names::{everything, item_at, item_of, name_of};
use crate::paths::last_name;
use crate::typing::{self, Body};
use crate::view::Definition;
use crate::world::{Found, Id, Space, World};
use heardof_core::ir::sorts::MissingMember;
use heardof_syntax::items::Members;
use std::collections::BTreeSet;
use syn::{ItemImpl, Path};

/// Translates the unmarked items that the file of the module `root` uses.
pub(crate) fn resolve(world: &World<'_>, root: usize) {
    world.quietly(|| {
        let mut resolver = Resolver { world, followed: BTreeSet::new() };
        world.in_file(root).into_iter().for_each(|module| world.check_imports(module));
        let mut translated = resolver.follow_paths();

        let before_problems = |spec, state| translate_problems(world, spec, state);
        let definitions = Processes::of(world, root).definitions(world, &before_problems);
        translated.extend(resolver.follow_paths());

        if resolver.has_unmarked_members() {
            let mut bodies = resolver.helper_bodies(translated);
            bodies.extend(definitions.iter().flat_map(typing::bodies));
            resolver.follow_methods(bodies);
            resolver.follow_algorithms(&definitions);
        }
    });
}

struct Resolver<'w, 'l> {
    world: &'w World<'l>,
    /// The translated items whose paths have been followed.
    followed: BTreeSet<Id>,
}

impl Resolver<'_, '_> {
    /// Translates all that the translated items name by a path, at any depth. Returns the items that
    /// it has visited for the first time.
    fn follow_paths(&mut self) -> Vec<Id> {
        let world = self.world;
        let mut visited = vec![];

        // A path may lead into a file that was not read before, and so to more marked items.
        loop {
            let is_new = |id: &Id| world.is_users(id.0) && !self.followed.contains(id);
            let is_translated = |id: &Id| !world.entry(*id).content.functions().is_empty();
            let mut pending: Vec<Id> =
                everything(world).filter(is_new).filter(is_translated).collect();
            if pending.is_empty() {
                return visited;
            }

            while let Some(id) = pending.pop() {
                if is_translated(&id) && world.is_users(id.0) && self.followed.insert(id) {
                    pending.extend(self.callees(id));
                    visited.push(id);
                }
            }
        }
    }

    /// Translates and returns the items that the functions of an item name by a path.
    fn callees(&self, id: Id) -> Vec<Id> {
        let entry = self.world.entry(id);
        let functions = entry.content.functions();
        // In a function with errors it is not known what is called.
        let paths = functions.iter().filter(|f| f.errors == 0).flat_map(|f| &f.helpers);
        paths.filter_map(|path| self.callee(id.0, path)).collect()
    }

    fn callee(&self, module: usize, hidden: &Path) -> Option<Id> {
        let world = self.world;
        match helper(world, module, hidden) {
            (_, Some(Found::Item(id))) => {
                world.edit(id.0, |items, errors| items.translate(id.1, errors));
                Some(id)
            }
            (path, None) => {
                let ty = item_at(world, module, &type_before(&path)?)?;
                self.translate_member(&last_name(&path), &|owner| owner == ty);
                let Some(Found::Item(id)) = helper(world, module, hidden).1 else { return None };
                Some(id)
            }
            _ => None,
        }
    }

    /// Translates the methods that these functions call, and all that those use in turn.
    fn follow_methods(&mut self, mut bodies: Vec<Body>) {
        while let Some(body) = bodies.pop() {
            if self.translate_missing(&body.missing_methods(self.world)) {
                // The result of a method may be the receiver of another one.
                bodies.push(body);
                let translated = self.follow_paths();
                bodies.extend(self.helper_bodies(translated));
            }
        }
    }

    /// Translates the members that only the inference of a whole algorithm finds: defaults, and the
    /// methods whose receiver depends on the caller or on a type argument.
    fn follow_algorithms(&mut self, definitions: &[Definition<'_, '_>]) {
        // Assembly needs the texts of all functions.
        while self.has_unmarked_members() && !self.world.has_lasting_errors() {
            let missing: Vec<_> =
                definitions.iter().flat_map(Definition::missing_members).collect();
            if !self.translate_missing(&missing) {
                return;
            }

            let translated = self.follow_paths();
            self.follow_methods(self.helper_bodies(translated));
        }
    }

    fn helper_bodies(&self, items: Vec<Id>) -> Vec<Body> {
        items.into_iter().filter_map(|id| typing::of_helper(self.world, id)).collect()
    }

    /// Whether any method or `impl Default` is left to be found.
    fn has_unmarked_members(&self) -> bool {
        let has_members = |block: &ItemImpl| Members::are(block) && !block.items.is_empty();
        let mut items = everything(self.world).filter(|id| self.world.is_users(id.0));
        items.any(|id| self.world.entry(id).unmarked_impl().is_some_and(has_members))
    }

    /// Returns whether any of these members existed.
    fn translate_missing(&self, missing: &[MissingMember]) -> bool {
        let mut has_translated = false;
        for MissingMember { owner, name, .. } in missing {
            has_translated |= self.translate_member(name, &|ty| name_of(self.world, ty) == *owner);
        }
        has_translated
    }

    /// Translates the inherent member `name`, or the `impl Default`, of the types that `is_owner`
    /// accepts. Returns whether there was one.
    fn translate_member(&self, name: &str, is_owner: &dyn Fn(Id) -> bool) -> bool {
        let world = self.world;
        let blocks = unmarked_impls(world, &|module, block| {
            Members::are(block)
                && block.items.iter().any(|member| is_called(member, name))
                && item_of(world, module, &block.self_ty).is_some_and(is_owner)
        });

        for &(module, k) in &blocks {
            world.edit(module, |items, errors| items.translate_member(k, name, errors));
        }
        !blocks.is_empty()
    }
}

/// Translates the `impl`s of the problems that the specification of `state` lists.
fn translate_problems(world: &World<'_>, spec: Id, state: Id) {
    let entry = world.entry(spec);
    let Content::Spec(listed) = &entry.content else { return };

    for path in &listed.problems {
        let Some(Found::Item(problem)) = world.resolve(spec.0, path, Space::Type) else { continue };
        if !matches!(world.entry(problem).content, Content::Problem(_)) {
            continue;
        }

        let blocks = unmarked_impls(world, &|module, block| {
            let implemented =
                block.trait_.as_ref().and_then(|(of, _)| world.resolve(module, of, Space::Type));
            implemented == Some(Found::Item(problem))
                && item_of(world, module, &block.self_ty) == Some(state)
        });
        for (module, k) in blocks {
            world.edit(module, |items, errors| items.translate(k, errors));
        }
    }
}

/// The user's `impl`s without an attribute that `is_wanted` accepts in their module.
fn unmarked_impls(world: &World<'_>, is_wanted: &dyn Fn(usize, &ItemImpl) -> bool) -> Vec<Id> {
    let is_it =
        |id: &Id| world.entry(*id).unmarked_impl().is_some_and(|block| is_wanted(id.0, block));
    everything(world).filter(|id| world.is_users(id.0)).filter(is_it).collect()
}
