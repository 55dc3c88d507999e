//! The items that make an algorithm: its state, its process, its rounds, its specification, and what these call.

use crate::items::Content;
use crate::names::{everything, item_of, last, name_of, path_of};
use crate::types::{Scope, arguments};
use crate::view::{Definition, usual};
use crate::world::{Found, Id, Space, World};
use crate::{Read, members, typing};
use heardof_core::Sort;
use std::collections::BTreeSet;
use syn::{ImplItem, ItemImpl, Path, Type};

/// The algorithms of a file. There are none if anything is wrong.
pub fn all(world: &World<'_>, root: usize) -> Vec<Read> {
    let modules = world.in_file(root);
    let before = world.errors();
    modules.iter().for_each(|m| world.check_imports(*m));
    if world.errors() > before || !modules.iter().all(|m| members::has_language(world, *m)) {
        return vec![];
    }
    let named: Vec<(Id, Vec<Sort>)> = modules.iter().flat_map(|m| programs(world, *m)).collect();
    let processes = |module: usize| {
        let entries = &world.module(module).items.entries;
        (0..entries.len()).filter(|k| matches!(entries[*k].content, Content::Process(_))).map(|k| (module, k)).collect::<Vec<_>>()
    };
    let mut found: Vec<Id> = modules.iter().flat_map(|m| processes(*m)).collect();
    let states: Vec<Option<Id>> = found.iter().map(|process| state_of(world, *process)).collect();
    // What `cli!` names may be in other files.
    for (state, _) in named.iter().filter(|(state, _)| !states.contains(&Some(*state))) {
        found.extend(processes(state.0).into_iter().filter(|process| state_of(world, *process) == Some(*state)));
    }
    modules.iter().for_each(|m| members::check(world, *m));
    let definitions: Vec<Definition<'_, '_>> = found.iter().filter_map(|process| Definition::new(world, *process, &named)).collect();
    definitions.iter().for_each(typing::check);
    modules.iter().for_each(|m| typing::of_helpers(world, *m));
    if found.is_empty() && world.errors() == 0 {
        let help = "an algorithm is a struct with `#[derive(State)]`, `#[process] impl Process for` it, its rounds, and a `#[spec]`";
        world.report_at(crate::Diagnostic { file: 0, ..crate::file::at(1, 1, "there is no algorithm in this file", help) });
    }
    twice(world, &found);
    if world.errors() > 0 { vec![] } else { definitions.iter().filter_map(Definition::read).collect() }
}

/// Reports two algorithms of one name.
fn twice(world: &World<'_>, processes: &[Id]) {
    let mut names = BTreeSet::new();
    for process in processes {
        let entry = world.entry(*process);
        let Content::Process(item) = &entry.content else { continue };
        let name = last(&item.item.self_ty);
        if !names.insert(name.clone()) {
            world.report(process.0, &item.item.self_ty, format!("two algorithms are called `{name}`"), "give one of them another name");
        }
    }
}

/// The states and type arguments in `heardof::cli!(..)`.
fn programs(world: &World<'_>, module: usize) -> Vec<(Id, Vec<Sort>)> {
    let scope = Scope { module, ..Scope::default() };
    let one = |ty: &Type| {
        let Type::Path(path) = ty else { return None };
        match world.resolve(module, &path.path, Space::Type) {
            Some(Found::Item(id)) => Some((id, world.given(id, &path.path, &scope)?)),
            _ => {
                world.missing(module, &path.path, &last(ty), &[]);
                None
            }
        }
    };
    world.module(module).items.programs.iter().filter_map(one).collect()
}

fn state_of(world: &World<'_>, process: Id) -> Option<Id> {
    match &world.entry(process).content {
        Content::Process(item) => item_of(world, process.0, &item.item.self_ty),
        _ => None,
    }
}

impl<'w, 'l> Definition<'w, 'l> {
    /// The algorithm of a process. `None` if something of it is missing, which is reported.
    fn new(world: &'w World<'l>, process: Id, named: &[(Id, Vec<Sort>)]) -> Option<Self> {
        let entry = world.entry(process);
        let Content::Process(item) = &entry.content else { return None };
        let ty = &item.item.self_ty;
        let state = item_of(world, process.0, ty);
        let Some(state) = state.filter(|id| matches!(&world.entry(*id).content, Content::Type(t) if t.state().is_some())) else {
            let name = last(ty);
            match state {
                Some(_) => world.report(process.0, ty, format!("`{name}` is not the state of a process"), "write `#[derive(State)]` on it"),
                None => world.missing(process.0, path_of(ty)?, &name, &[]),
            }
            return None;
        };
        let args = match named.iter().find(|(id, _)| *id == state) {
            Some((_, args)) => args.clone(),
            None => usual(world, process.0, item)?,
        };
        let rounds = rounds(world, process.0, &item.item, state);
        let spec = specification(world, state, ty, process.0);
        let (rounds, spec) = (rounds?, spec?);
        let problems = members::problems(world, spec, state)?;
        Some(Definition { world, process, state, args, rounds, spec, problems })
    }
}

/// The items of `type Rounds = (A, B);`.
fn rounds(world: &World<'_>, module: usize, process: &ItemImpl, state: Id) -> Option<Vec<Id>> {
    let written = process.items.iter().find_map(|part| match part {
        ImplItem::Type(ty) if ty.ident == "Rounds" => Some(&ty.ty),
        _ => None,
    })?;
    let tuple = match written {
        Type::Tuple(tuple) if (1..=8).contains(&tuple.elems.len()) => tuple,
        other => {
            world.report(
                module,
                other,
                "the rounds of a phase are a tuple of one to eight types",
                "write `type Rounds = (Collect, Propose);`, or `(Exchange,)` for one",
            );
            return None;
        }
    };
    tuple.elems.iter().map(|ty| round(world, module, ty, state)).collect()
}

/// The item below `#[round]` that makes this type a round of `state`.
fn round(world: &World<'_>, module: usize, ty: &Type, state: Id) -> Option<Id> {
    let Some(round) = item_of(world, module, ty) else {
        world.missing(module, path_of(ty)?, &last(ty), &[]);
        return None;
    };
    let is_it = |m: usize, item: &ItemImpl, path: &Path| {
        item_of(world, m, &item.self_ty) == Some(round) && arguments(path).first().and_then(|p| item_of(world, m, p)) == Some(state)
    };
    let found = everything(world).find(|(m, k)| matches!(&world.entry((*m, *k)).content, Content::Round(r) if is_it(*m, &r.item, &r.path)));
    if found.is_some() {
        return found;
    }
    let (name, of) = (last(ty), name_of(world, state));
    let unread = everything(world).any(|(m, k)| match &world.entry((m, k)).content {
        Content::Impl(item) => item.trait_.as_ref().is_some_and(|(path, _)| is_it(m, item, path)),
        _ => false,
    });
    if unread {
        let help = "write `#[round]` above it, and `#[native(\"why\")]` as well if it is outside the subset";
        world.report(module, ty, format!("the tools cannot read `impl Round<{of}> for {name}`"), help);
    } else {
        world.report(module, ty, format!("`{name}` is not a round of `{of}`"), format!("write `#[round] impl Round<{of}> for {name}`"));
    }
    None
}

/// The item below `#[spec]` of a state.
fn specification(world: &World<'_>, state: Id, ty: &Type, module: usize) -> Option<Id> {
    let blocks: Vec<Id> = everything(world)
        .filter(|(m, k)| matches!(&world.entry((*m, *k)).content, Content::Spec(s) if item_of(world, *m, &s.item.self_ty) == Some(state)))
        .collect();
    let name = name_of(world, state);
    if let Some(second) = blocks.get(1)
        && let Content::Spec(spec) = &world.entry(*second).content
    {
        let help = "put everything into one `#[spec]` block";
        world.report(second.0, &spec.item.self_ty, format!("`{name}` has two specifications"), help);
    }
    if blocks.is_empty() {
        world.report(
            module,
            ty,
            format!("`{name}` has no specification"),
            format!("write `#[spec] impl {name} {{ .. }}`, with the problems solved: `#[spec(Consensus)]`"),
        );
    }
    blocks.first().copied()
}
