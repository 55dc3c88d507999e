//! The items that make an algorithm: its state, its process, its rounds, its specification, and
//! what these call.

use crate::items::Content;
use crate::names::{everything, item_of, last, name_of, path_of};
use crate::objects::Object;
use crate::paths::last_name;
use crate::types::{Scope, arguments};
use crate::view::{Definition, usual};
use crate::world::{Id, World};
use crate::{Read, components, impls, members, typing};
use heardof_core::Sort;
use heardof_syntax::items::component::Form;
use std::collections::BTreeSet;
use syn::{ImplItem, ItemImpl, Path, Type};

const FORMS: &str = "write rounds in a tuple, a `Component` in `RoundsOf<..>` and `Copies` in \
                     `CopiesOf<..>`, and join them: `Chain<(A,), RoundsOf<B>>`";

/// The algorithms of a file. There are none if anything is wrong.
pub(crate) fn all(world: &World<'_>, root: usize) -> Vec<Read> {
    let modules = world.in_file(root);
    let before = world.errors();
    modules.iter().for_each(|m| world.check_imports(*m));
    world.descendants(root).into_iter().for_each(|m| members::macros(world, m));
    if world.errors() > before || !modules.iter().all(|m| members::has_language(world, *m)) {
        return vec![];
    }
    let processes = Processes::of(world, root);
    modules.iter().for_each(|m| members::check(world, *m));
    let definitions = processes.definitions(world, &|_, _| {});
    let objects = Vec::from_iter(definitions.iter().filter_map(|it| it.object));
    for object in &objects {
        let block = object.block(world, object.implementation);
        members::of_sequential(world, object.implementation.0, &block);
        object.check(world);
    }
    definitions.iter().flat_map(typing::bodies).for_each(|body| body.check(world));
    modules.iter().for_each(|m| typing::check_helpers(world, *m));
    // Checking a module can cause further files to be read.
    for module in (0..)
        .take_while(|m| *m < world.len())
        .filter(|m| world.is_users(*m) && !modules.contains(m))
    {
        if world.module(module).items.has_language() {
            world.check_imports(module);
            members::macros(world, module);
            members::check(world, module);
            typing::check_helpers(world, module);
        }
    }
    impls::check(world);
    if processes.found.is_empty() && objects.is_empty() && world.errors() == 0 {
        let help = "an algorithm is a struct with `#[derive(State)]`, `#[process] impl Process \
                    for` it, its rounds, and a `#[spec]`; an object is a type with \
                    `#[derive(Data)]` and `impl Sequential<Op, Answer> for` it";
        world.report_at(crate::Diagnostic {
            file: 0,
            ..crate::file::at(1, 1, "there is no algorithm in this file", help)
        });
    }
    twice(world, &processes.found, &objects);
    let read: Vec<Read> = if world.errors() > 0 {
        vec![]
    } else {
        definitions.iter().filter_map(Definition::read).collect()
    };
    // No algorithm is left out without a word.
    if read.len() < processes.found.len() + objects.len() && world.errors() == 0 {
        world.report_at(crate::file::at(
            1,
            1,
            "an algorithm of this file cannot be read",
            "compile the file as a crate to see why",
        ));
    }
    read
}

/// Called with the specification and the state of an algorithm, before the `impl`s of its problems
/// are looked up.
pub(crate) type BeforeProblems<'a> = &'a dyn Fn(Id, Id);

/// The processes of a file, and those that its `cli!` names.
pub(crate) struct Processes {
    root: usize,
    found: Vec<Id>,
    /// The states in `cli!`, with their type arguments.
    named: Vec<(Id, Vec<Sort>)>,
}

impl Processes {
    /// Those of the file of the module `root`.
    pub(crate) fn of(world: &World<'_>, root: usize) -> Processes {
        let modules = world.in_file(root);
        let named: Vec<(Id, Vec<Sort>)> =
            modules.iter().flat_map(|m| programs(world, *m)).collect();
        let processes = |module: usize| {
            let entries = &world.module(module).items.entries;
            (0..entries.len())
                .filter(|k| matches!(entries[*k].content, Content::Process(_)))
                .map(|k| (module, k))
                .collect::<Vec<_>>()
        };
        let mut found: Vec<Id> = modules.iter().flat_map(|m| processes(*m)).collect();
        let states: Vec<Option<Id>> =
            found.iter().map(|process| state_of(world, *process)).collect();
        // What `cli!` names may be in other files.
        for (state, _) in named.iter().filter(|(state, _)| !states.contains(&Some(*state))) {
            let before = found.len();
            found.extend(
                (0..world.len())
                    .flat_map(processes)
                    .filter(|process| state_of(world, *process) == Some(*state)),
            );
            if found.len() == before {
                let message = format!(
                    "`{}` has no `#[process]` that the tools can read",
                    name_of(world, *state)
                );
                world.report(
                    state.0,
                    &world.entry(*state).name,
                    message,
                    "write `#[process] impl Process for` it, or remove it from `cli!`",
                );
            }
        }
        Processes { root, found, named }
    }

    /// The algorithms that have all their parts, after those of objects. The others are reported.
    pub(crate) fn definitions<'w, 'l>(
        &self,
        world: &'w World<'l>,
        before_problems: BeforeProblems<'_>,
    ) -> Vec<Definition<'w, 'l>> {
        let define = |process: &Id| Definition::new(world, *process, &self.named, before_problems);
        let algorithms = Vec::from_iter(self.found.iter().filter_map(define));

        let arguments = Vec::from_iter(algorithms.iter().map(|it| it.args.as_slice()));
        let objects = Object::all(world, self.root, &arguments).into_iter();
        objects.map(|object| Definition::of_object(world, object)).chain(algorithms).collect()
    }
}

/// Reports two algorithms of one name.
fn twice(world: &World<'_>, processes: &[Id], objects: &[Object]) {
    let mut names = BTreeSet::new();
    for object in objects.iter().filter(|object| !names.insert(name_of(world, object.ty))) {
        let (module, ty) = object.place(world);
        let message = format!("two objects are called `{}`", last(&ty));
        world.report(module, ty, message, "give one of them another name");
    }
    for process in processes {
        let entry = world.entry(*process);
        let Content::Process(item) = &entry.content else { continue };
        let name = state_of(world, *process)
            .map_or_else(|| last(&item.item.self_ty), |state| name_of(world, state));
        if !names.insert(name.clone()) {
            world.report(
                process.0,
                &item.item.self_ty,
                format!("two algorithms are called `{name}`"),
                "give one of them another name",
            );
        }
    }
}

/// The states and type arguments in `heardof::cli!(..)`.
fn programs(world: &World<'_>, module: usize) -> Vec<(Id, Vec<Sort>)> {
    let scope = Scope { module, ..Scope::default() };
    world.module(module).items.programs.iter().filter_map(|ty| world.applied(ty, &scope)).collect()
}

fn state_of(world: &World<'_>, process: Id) -> Option<Id> {
    match &world.entry(process).content {
        Content::Process(item) => item_of(world, process.0, &item.item.self_ty),
        _ => None,
    }
}

impl<'w, 'l> Definition<'w, 'l> {
    /// The algorithm of a process. `None` if something of it is missing, which is reported.
    fn new(
        world: &'w World<'l>,
        process: Id,
        named: &[(Id, Vec<Sort>)],
        before_problems: BeforeProblems<'_>,
    ) -> Option<Self> {
        let entry = world.entry(process);
        let Content::Process(item) = &entry.content else { return None };
        let ty = &item.item.self_ty;
        let state = item_of(world, process.0, ty);
        let Some(state) = state.filter(
            |id| matches!(&world.entry(*id).content, Content::Type(t) if t.state().is_some()),
        ) else {
            let name = last(ty);
            match state {
                Some(_) => world.report(
                    process.0,
                    ty,
                    format!("`{name}` is not the state of a process"),
                    "write `#[derive(State)]` on it",
                ),
                None => not_found(world, process.0, ty),
            }
            return None;
        };
        let mut instances = named.iter().filter(|(id, _)| *id == state);
        let args = match instances.next() {
            Some((_, args)) if instances.any(|(_, other)| other != args) => {
                world.report(
                    process.0,
                    ty,
                    format!("`cli!` names `{}` with different type arguments", last(ty)),
                    "keep one of them",
                );
                return None;
            }
            Some((_, args)) => args.clone(),
            None => usual(world, process.0, item)?,
        };
        let rounds = rounds(world, process.0, &item.item, state);
        let spec = specification(world, state, ty, process.0);
        let (rounds, spec) = (rounds?, spec?);
        before_problems(spec, state);
        let problems = members::problems(world, spec, state)?;
        let mut definition = Definition {
            world,
            process,
            state,
            args,
            rounds,
            spec,
            problems,
            components: vec![],
            called: vec![],
            object: None,
        };

        let define = |components::Instance { process, state, args }| {
            Definition::new(world, process, &[(state, args)], before_problems)
        };
        let all = |instances: Vec<_>| instances.into_iter().map(define).collect::<Option<_>>();
        definition.components = all(components::declared(&definition)?)?;
        definition.called = all(components::called(&definition)?)?;
        components::check_calls(&definition);
        Some(definition)
    }
}

/// Reports a type that is no struct or enum of the user.
fn not_found(world: &World<'_>, module: usize, ty: &Type) {
    match path_of(ty) {
        Some(path) => world.missing(module, path, &last(ty), &[]),
        None => world.report(
            module,
            ty,
            "the tools cannot tell which type this is",
            "write the name of the struct",
        ),
    }
}

/// The items of `type Rounds = (A, B);`.
fn rounds(world: &World<'_>, module: usize, process: &ItemImpl, state: Id) -> Option<Vec<Id>> {
    let written = process.items.iter().find_map(|part| match part {
        ImplItem::Type(ty) if ty.ident == "Rounds" => Some(&ty.ty),
        _ => None,
    })?;
    listed(world, module, written, state)
}

/// The rounds and components in a tuple, a `Chain`, a `RoundsOf` or a `CopiesOf`.
fn listed(world: &World<'_>, module: usize, ty: &Type, state: Id) -> Option<Vec<Id>> {
    let one = |ty, form| round(world, module, ty, state, form);
    if let Type::Tuple(tuple) = ty
        && (1..=8).contains(&tuple.elems.len())
    {
        return tuple.elems.iter().map(|ty| one(ty, Form::Round)).collect();
    }

    let name = path_of(ty).and_then(|path| world.built_in_name(module, path));
    match (name.as_deref(), path_of(ty).map(arguments).as_deref()) {
        (Some("RoundsOf"), Some([component])) => Some(vec![one(component, Form::Component)?]),
        (Some("CopiesOf"), Some([copies])) => Some(vec![one(copies, Form::Copies)?]),
        (Some("Chain"), Some([first, second])) => {
            let first = listed(world, module, first, state)?;
            Some([first, listed(world, module, second, state)?].concat())
        }
        (Some("Chain"), _) => {
            let help = "for more, write `Chain<A, Chain<B, C>>`";
            world.report(module, ty, "a `Chain` joins two lists of rounds", help);
            None
        }
        (_, Some([_, ..])) => {
            let help = "write `Chain<(A,), RoundsOf<B>>` after `use heardof::components::*;`";
            world.report(module, ty, "this is not a list of rounds", help);
            None
        }
        _ => {
            let message = "the rounds of a phase are a tuple of one to eight types";
            let help = "write `type Rounds = (Collect, Propose);`, or `(Exchange,)` for one";
            world.report(module, ty, message, help);
            None
        }
    }
}

/// The item below `#[round]` that makes this type a round or a component of `state`.
fn round(world: &World<'_>, module: usize, ty: &Type, state: Id, form: Form) -> Option<Id> {
    if let Some(name) = path_of(ty).and_then(|path| world.built_in_name(module, path))
        && matches!(name.as_str(), "Chain" | "RoundsOf" | "CopiesOf")
    {
        world.report(module, ty, format!("a `{name}` is a list of rounds, not one round"), FORMS);
        return None;
    }
    let Some(round) = item_of(world, module, ty) else {
        not_found(world, module, ty);
        return None;
    };
    let is_it = |m: usize, item: &ItemImpl, path: &Path| {
        item_of(world, m, &item.self_ty) == Some(round)
            && arguments(path).first().and_then(|p| item_of(world, m, p)) == Some(state)
    };
    let found: Vec<Id> = everything(world)
        .filter(|(m, k)| matches!(&world.entry((*m, *k)).content, Content::Round(r) if is_it(*m, &r.item, &r.path)))
        .collect();
    let (name, of) = (last(ty), name_of(world, state));
    let unread = everything(world).any(|(m, k)| match &world.entry((m, k)).content {
        Content::Impl(item) => item
            .trait_
            .as_ref()
            .is_some_and(|(path, _)| last_name(path) == form.name() && is_it(m, item, path)),
        _ => false,
    });
    let wanted = form.name();
    if let ([only], false) = (found.as_slice(), unread) {
        if matches!(&world.entry(*only).content, Content::Round(r) if Form::of(&r.item) == form) {
            return Some(*only);
        }
        world.report(module, ty, format!("`{name}` does not implement `{wanted}<{of}>`"), FORMS);
    } else if !found.is_empty() {
        let help = "keep one `impl`; give each round a type of its own";
        world.report(
            module,
            ty,
            format!("`{wanted}<{of}>` is implemented twice for `{name}`"),
            help,
        );
    } else if unread {
        let help = "write `#[round]` above it, and `#[native(\"why\")]` as well if it is outside \
                    the subset";
        world.report(
            module,
            ty,
            format!("the tools cannot read `impl {wanted}<{of}> for {name}`"),
            help,
        );
    } else {
        world.report(
            module,
            ty,
            format!("`{name}` is not a round of `{of}`"),
            format!("write `#[round] impl {wanted}<{of}> for {name}`"),
        );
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
        world.report(
            second.0,
            &spec.item.self_ty,
            format!("`{name}` has two specifications"),
            help,
        );
    }
    if blocks.is_empty() {
        world.report(
            module,
            ty,
            format!("`{name}` has no specification"),
            format!(
                "write `#[spec] impl {name} {{ .. }}`, with the problems solved: \
                 `#[spec(Consensus)]`"
            ),
        );
    }
    blocks.first().copied()
}
