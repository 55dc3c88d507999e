//! What rustc would say of names and members: traits without one of their functions, functions that
//! no trait has, calls of what is not there.

use crate::attributes::meant;
use crate::items::{Content, Entry};
use crate::names::{everything, item_at, item_of, last, name_of};
use crate::paths::{last_name, owner};
use crate::types::Scope;
use crate::view::{Definition, promised};
use crate::world::{Found, Id, Space, WORDS, World};
use crate::{helpers, imported, objects, spelling};
use heardof_core::Sort;
use heardof_core::datum::interned;
use heardof_syntax::items::component::Form;
use heardof_syntax::items::{
    Process, Round, Spec, bounds, is_sequential, provided_method, supertraits,
};
use heardof_syntax::lower::Lowered;
use heardof_syntax::lower::builtins::nearest;
use heardof_syntax::lower::types::COLLECTIONS;
use std::collections::BTreeSet;
use std::rc::Rc;
use syn::ext::IdentExt;
use syn::{Generics, Ident, ImplItem, ItemImpl, ItemTrait, Path, TraitItem, TypeParamBound};

/// The members of a trait: those that an `impl` needs, and those that it may have.
struct Members {
    needed: Vec<String>,
    optional: Vec<String>,
}

impl Members {
    fn of(needed: &[&str], optional: &[&str]) -> Members {
        let owned = |names: &[&str]| names.iter().map(|n| n.to_string()).collect();
        Members { needed: owned(needed), optional: owned(optional) }
    }
    fn of_round(form: Form) -> Members {
        match form {
            Form::Round => Members::of(&["Message", "send", "update"], &["ready", "MAY_BLOCK"]),
            Form::Component => Members::of(
                &["Algorithm", "state", "state_mut", "input"],
                &["parameters", "request", "update"],
            ),
            Form::Copies => Members::of(
                &["Key", "Algorithm", "state", "state_mut", "keys", "input"],
                &["parameters", "update"],
            ),
        }
    }
    fn of_problem(item: &ItemTrait) -> Members {
        let name = |part: &TraitItem| match part {
            TraitItem::Fn(f) => f.default.is_none().then(|| f.sig.ident.unraw().to_string()),
            TraitItem::Type(ty) => Some(ty.ident.unraw().to_string()),
            _ => None,
        };
        let optional = Vec::from_iter(provided_method(&item.ident).map(String::from));
        Members { needed: item.items.iter().filter_map(name).collect(), optional }
    }
}

/// Whether the names of the language are in scope where they are used; otherwise that is all that
/// is said of the module.
pub(crate) fn has_language(world: &World<'_>, module: usize) -> bool {
    let here = world.module(module);
    // An attribute with a path needs no import.
    let is_ours =
        |entry: &&Rc<Entry>| entry.attributes.iter().any(|path| path.get_ident().is_some());
    let Some(first) = here.items.entries.iter().find(is_ours) else { return true };
    let is_there = |name: &str| {
        [Space::Type, Space::Attribute]
            .iter()
            .any(|space| world.find(module, name, *space).is_some())
    };
    if WORDS.iter().any(|name| is_there(name)) {
        return true;
    }
    let help = "write `use heardof::prelude::*;` at the top of the module";
    match (&first.name, &first.content) {
        (Some(name), _) => {
            world.report(module, name, "the names of the language are not in scope", help)
        }
        (
            None,
            Content::Process(Process { item, .. })
            | Content::Round(Round { item, .. })
            | Content::Spec(Spec { item, .. }),
        ) => {
            world.report(module, &item.self_ty, "the names of the language are not in scope", help);
        }
        _ => {}
    }
    false
}

/// Looks at every item of a module.
pub(crate) fn check(world: &World<'_>, module: usize) {
    let here = world.module(module);
    for (k, entry) in here.items.entries.iter().enumerate() {
        let content = &entry.content;
        match content {
            Content::Type(item) => {
                let mut scope = itself(world, module, &item.generics, false);
                // `Data` asks for an order only where a value is used; `State` asks at once.
                scope.bounds.values_mut().for_each(|b| b.ordered |= item.state().is_none());
                for field in
                    item.shape().into_iter().flat_map(|s| &s.variants).flat_map(|v| &v.fields)
                {
                    world.sort(&field.ty, &scope);
                }
            }
            Content::Process(p) => {
                let members = Members::of(
                    &["Input", "Rounds", "init"],
                    &[
                        "halted",
                        "coordinator",
                        "faults",
                        "restart",
                        "TRANSFERABLE",
                        "LATE_MESSAGES",
                    ],
                );
                of_impl(world, module, &p.item, &members);
                calls(world, module, &p.functions);
            }
            Content::Round(r) => {
                of_impl(world, module, &r.item, &Members::of_round(Form::of(&r.item)));
                calls(world, module, &r.functions);
            }
            Content::Methods(m) => {
                if let Some(problem) = problem(world, module, &m.problem)
                    && let Content::Problem(p) = &world.entry(problem).content
                {
                    of_impl(world, module, &m.item, &Members::of_problem(&p.item));
                }
                calls(world, module, &m.functions);
            }
            Content::Spec(s) => {
                itself(world, module, &s.item.generics, true);
                has_process(world, module, s);
                calls(world, module, s.marked.iter().map(|m| &m.text).chain(&s.helpers));
                repeated(
                    world,
                    module,
                    s.item.items.iter().filter_map(|part| {
                        if let ImplItem::Fn(f) = part { Some(&f.sig.ident) } else { None }
                    }),
                );
            }
            Content::Helper(h) => {
                itself(world, module, &h.item.sig.generics, false);
                calls(world, module, [&h.function]);
            }
            Content::Members(item) => {
                helpers::check_block(world, (module, k), item);
                if entry.claims.is_some() {
                    objects::check_claims(world, (module, k), item);
                }
                if let Some((path, _)) = item.trait_.as_ref().filter(|it| is_sequential(&it.0)) {
                    spelling::of_language(world, module, path, Space::Type);
                }
            }
            Content::Problem(p) => calls(world, module, p.marked.iter().map(|m| &m.text)),
            _ => {}
        }
        spelling::check(world, module, entry);
    }
}

/// Reports a specification that belongs to no algorithm, whose marks no tool would see.
fn has_process(world: &World<'_>, module: usize, spec: &Spec) {
    let ty = &*spec.item.self_ty;
    let state = item_of(world, module, ty);
    let is_its_process = |id: Id| matches!(&world.entry(id).content, Content::Process(p) if item_of(world, id.0, &p.item.self_ty) == state);
    if state.is_some() && everything(world).any(is_its_process) {
        return;
    }

    let name = last(ty);
    if objects::is_object(world, state) {
        if !spec.marked.is_empty() || !spec.problems.is_empty() {
            let message = format!("`{name}` is an object, and this specifies an algorithm");
            let help = "write `#[spec]`, and claims that take `s: &Self` in place of a system";
            world.report(module, ty, message, help);
        }
    } else {
        world.report(
            module,
            ty,
            format!("`{name}` has a specification, but no `#[process]`"),
            format!("write `#[process] impl Process for {name}`"),
        );
    }
}

/// Reports the macros in item position, unless they are those that the reader knows.
pub(crate) fn macros(world: &World<'_>, module: usize) {
    let here = world.module(module);
    let is_redefined = |name: &str| {
        (0..world.len())
            .any(|m| world.module(m).items.plain.macros.iter().any(|(own, _)| own.unraw() == name))
    };
    let is_known = |call: &&Path| match world.resolve(module, call, Space::Attribute) {
        Some(Found::Word(name)) => {
            name == last_name(call) && (call.segments.len() > 1 || !is_redefined(name))
        }
        Some(_) => false,
        None => !is_redefined(&last_name(call)),
    };
    let unknown = here.items.known_macros.iter().filter(|call| !is_known(call));
    here.items.macros.iter().chain(unknown).for_each(|call| world.unexpanded(module, call));
}

/// A scope in which type parameters stand for themselves. Unknown bounds are reported; with
/// `values` also parameters that are no values.
pub(crate) fn itself(world: &World<'_>, module: usize, generics: &Generics, values: bool) -> Scope {
    let mut scope = Scope { module, ..Scope::default() };
    for param in generics.type_params() {
        let (name, written) = (param.ident.unraw().to_string(), bounds(generics, param));
        let traits: Vec<&Path> = written
            .iter()
            .filter_map(|b| if let TypeParamBound::Trait(t) = b { Some(&t.path) } else { None })
            .collect();
        const STANDARD: [&str; 12] = [
            "Clone",
            "Copy",
            "Debug",
            "Default",
            "Eq",
            "Hash",
            "Ord",
            "PartialEq",
            "PartialOrd",
            "Send",
            "Sized",
            "Sync",
        ];
        let last =
            |path: &Path| path.segments.last().map(|s| s.ident.to_string()).unwrap_or_default();
        for path in &traits {
            if !STANDARD.contains(&last(path).as_str()) {
                of_trait(world, module, path);
            }
        }
        if values && traits.iter().all(|path| STANDARD.contains(&last(path).as_str())) {
            world.report(
                module,
                param,
                format!("`{name}` is not a value of the language"),
                format!("write `{name}: Value`"),
            );
        }
        scope.bounds.insert(name.clone(), promised(&written));
        scope.generics.insert(name.clone(), Sort::Struct(interned(&name), vec![]));
    }
    scope
}

/// Reports a bound that is no trait.
fn of_trait(world: &World<'_>, module: usize, path: &Path) {
    const TRAITS: [&str; 8] = [
        "JoinSemilattice",
        "OptionExt",
        "Process",
        "Round",
        "Sequential",
        "State",
        "Then",
        "Value",
    ];
    let name = path.segments.last().map(|s| s.ident.to_string()).unwrap_or_default();
    let is_trait = match world.resolve(module, path, Space::Type) {
        Some(Found::Item((m, k))) => matches!(
            world.entry((m, k)).content,
            Content::Problem(_) | Content::Trait | Content::Other
        ),
        Some(Found::Word(word)) => TRAITS.contains(&word),
        Some(Found::Foreign | Found::Standard(_)) => true,
        Some(Found::Module(_) | Found::Variant(..) | Found::Associated) => false,
        None => return world.missing(module, path, &name, &[]),
    };
    if !is_trait {
        world.report(
            module,
            path,
            format!("`{name}` is not a trait"),
            "a type parameter is a `Value`, `Value + Ord`, or a `JoinSemilattice`",
        );
    }
}

/// Reports the missing and superfluous members in the `impl Sequential` of an object.
pub(crate) fn of_sequential(world: &World<'_>, module: usize, item: &ItemImpl) {
    let (needed, optional) = objects::METHODS.split_at(1);
    of_impl(world, module, item, &Members::of(needed, optional));
}

/// Members that are missing, superfluous or there twice.
fn of_impl(world: &World<'_>, module: usize, item: &ItemImpl, members: &Members) {
    itself(world, module, &item.generics, true);
    let Some((path, _)) = &item.trait_ else { return };
    let of = path.segments.last().map(|s| s.ident.to_string()).unwrap_or_default();
    let name = |part: &ImplItem| match part {
        ImplItem::Fn(f) => Some(f.sig.ident.clone()),
        ImplItem::Type(ty) => Some(ty.ident.clone()),
        ImplItem::Const(c) => Some(c.ident.clone()),
        _ => None,
    };
    let names: Vec<Ident> = item.items.iter().filter_map(name).collect();
    let known: Vec<&str> =
        members.needed.iter().chain(&members.optional).map(String::as_str).collect();
    let written = |needed: &&String| names.iter().any(|n| n.unraw() == needed.as_str());
    let mut missing: Vec<&String> =
        members.needed.iter().filter(|needed| !written(needed)).collect();
    for ident in &names {
        // The reader finds the members of the language's traits by their plain names.
        let name =
            if members.optional.is_empty() { ident.unraw().to_string() } else { ident.to_string() };
        if !known.contains(&name.as_str()) {
            let absent: Vec<&str> = missing.iter().map(|m| m.as_str()).collect();
            let help = meant(
                &name,
                if absent.is_empty() { &known } else { &absent },
                "move it into the `#[spec]` block, or write a `#[pure] fn`",
            );
            world.report(module, ident, format!("`{of}` has no `{name}`"), help);
            // It is there under this name.
            let near = nearest(&name, absent).map(str::to_string);
            missing.retain(|m| near.as_ref() != Some(m));
        }
    }
    repeated(world, module, &names);
    for part in &item.items {
        if let ImplItem::Const(c) = part
            && known.contains(&c.ident.to_string().as_str())
            && last(&c.ty) != "bool"
        {
            world.report(
                module,
                &c.ty,
                format!("`{}` must be a `bool`", c.ident),
                format!("write `const {}: bool`", c.ident),
            );
        }
    }
    if !missing.is_empty() {
        let names = missing.iter().map(|m| format!("`{m}`")).collect::<Vec<_>>().join(", ");
        world.report(
            module,
            path,
            format!("this `{of}` lacks {names}"),
            format!("write {names} into the block"),
        );
    }
}

fn repeated<'a>(world: &World<'_>, module: usize, names: impl IntoIterator<Item = &'a Ident>) {
    let mut seen = BTreeSet::new();
    for ident in names {
        if !seen.insert(ident.unraw().to_string()) {
            world.report(
                module,
                ident,
                format!("`{ident}` appears twice"),
                "delete one of the two, or give it another name",
            );
        }
    }
}

/// Functions that are called and not there, have no text, or are others than the language's.
fn calls<'a>(world: &World<'_>, module: usize, functions: impl IntoIterator<Item = &'a Lowered>) {
    // In a function with errors it is not known what is called.
    for function in functions.into_iter().filter(|f| f.errors == 0) {
        for (path, name) in &function.builtins {
            match owner(path).filter(|_| name.contains("::")) {
                Some(owner) if COLLECTIONS.iter().any(|(known, _)| *known == last_name(&owner)) => {
                    imported::is_built_in(world, module, &owner, &last_name(&owner));
                }
                Some(owner) => spelling::of_language(world, module, &owner, Space::Type),
                None => spelling::of_language(world, module, path, Space::Value),
            }
        }
        function.helpers.iter().for_each(|hidden| helpers::check_call(world, module, hidden));
        crate::durations::check(world, module, function);
    }
}

/// Reports a round that a mark names if the phase does not have it.
pub(crate) fn round_of(definition: &Definition<'_, '_>, path: &Path) {
    let (world, module) = (definition.world, definition.spec.0);
    let types = definition.rounds.iter().filter_map(|id| match &world.entry(*id).content {
        Content::Round(round) => {
            Some((item_of(world, id.0, &round.item.self_ty), last(&round.item.self_ty)))
        }
        _ => None,
    });
    let (items, names): (Vec<Option<Id>>, Vec<String>) = types.unzip();
    let named = item_at(world, module, path);
    if named.is_some_and(|round| {
        items
            .iter()
            .flatten()
            .any(|other| *other != round && name_of(world, *other) == name_of(world, round))
    }) {
        let message = format!("two different rounds are called `{}`", last_name(path));
        world.report(module, path, message, "give one of them another name");
    } else if !items.contains(&named) {
        let name = path.segments.last().map(|s| s.ident.unraw().to_string()).unwrap_or_default();
        let known: Vec<&str> = names.iter().map(String::as_str).collect();
        let help = meant(&name, &known, &format!("the rounds are {}", names.join(", ")));
        world.report(module, path, format!("`{name}` is not a round of this algorithm"), help);
    }
}

/// The problem that a path means.
fn problem(world: &World<'_>, module: usize, path: &Path) -> Option<Id> {
    match world.resolve(module, path, Space::Type) {
        Some(Found::Item(id)) if matches!(world.entry(id).content, Content::Problem(_)) => Some(id),
        found => {
            let name =
                path.segments.last().map(|s| s.ident.unraw().to_string()).unwrap_or_default();
            match found {
                Some(_) => world.report(
                    module,
                    path,
                    format!("`{name}` is not a problem"),
                    "write `#[problem]` above `pub trait` .., or take one of `heardof::problems`",
                ),
                None => world.missing(module, path, &name, &problems_of_the_language(world)),
            }
            None
        }
    }
}

fn problems_of_the_language(world: &World<'_>) -> Vec<String> {
    let is_problem =
        |entry: &Entry| entry.is_deferred_problem() || matches!(entry.content, Content::Problem(_));
    everything(world)
        .filter(|id| is_problem(&world.entry(*id)))
        .map(|id| name_of(world, id))
        .collect()
}

/// The problems that a specification takes over, each with the item that gives its methods.
pub(crate) fn problems(world: &World<'_>, spec: Id, state: Id) -> Option<Vec<(Id, Id)>> {
    let entry = world.entry(spec);
    let Content::Spec(block) = &entry.content else { return None };
    let one = |path: &Path| {
        let problem = problem(world, spec.0, path)?;
        let is_it = |m: usize, item: &ItemImpl, of: &Path| {
            world.resolve(m, of, Space::Type) == Some(Found::Item(problem))
                && item_of(world, m, &item.self_ty) == Some(state)
        };
        let mut all = everything(world)
            .filter(|(m, k)| matches!(&world.entry((*m, *k)).content, Content::Methods(item) if is_it(*m, &item.item, &item.problem)));
        let methods = all.next();
        if all.next().is_some() {
            world.report(
                spec.0,
                path,
                format!("`{}` is implemented twice for this state", last_name(path)),
                "keep one `impl`",
            );
        }
        if methods.is_none() {
            let (name, of) = (name_of(world, problem), name_of(world, state));
            let help = format!("write `#[pure] impl {name} for {of} {{ .. }}`");
            world.report(
                spec.0,
                path,
                format!("the tools cannot read the methods of `{name}`"),
                help,
            );
        }
        Some((problem, methods?))
    };
    // All of them are looked at, so that all errors are reported.
    let found: Vec<Option<(Id, Id)>> = block.problems.iter().map(one).collect();
    let found: Vec<(Id, Id)> = found.into_iter().collect::<Option<_>>()?;
    for (path, (problem, _)) in block.problems.iter().zip(&found) {
        for missing in inherited(world, *problem)
            .into_iter()
            .filter(|id| found.iter().all(|(listed, _)| listed != id))
        {
            let (name, missing) = (last_name(path), name_of(world, missing));
            let message =
                format!("the problem `{missing}` is a supertrait of `{name}`, and is not listed");
            world.report(spec.0, path, message, format!("write `#[spec({missing}, {name})]`"));
        }
    }
    Some(found)
}

/// The problems among the supertraits of a trait, at any depth.
fn inherited(world: &World<'_>, problem: Id) -> Vec<Id> {
    let (mut pending, mut seen) = (vec![problem], BTreeSet::new());
    while let Some(id) = pending.pop() {
        let (entry, here) = (world.entry(id), world.module(id.0));
        let declared = match &entry.content {
            Content::Problem(problem) => vec![&problem.item],
            _ => here
                .items
                .plain
                .traits
                .iter()
                .filter(|item| Some(&item.ident) == entry.name.as_ref())
                .collect(),
        };
        for path in declared.into_iter().flat_map(supertraits) {
            match world.resolve(id.0, path, Space::Type) {
                Some(Found::Item(supertrait)) => {
                    pending.extend(seen.insert(supertrait).then_some(supertrait))
                }
                Some(Found::Foreign) => {
                    let message = format!(
                        "the tools cannot tell whether `{}` is a problem with properties of its \
                         own",
                        last_name(path)
                    );
                    world.report(
                        id.0,
                        path,
                        message,
                        "delete the supertrait, or compile the file as a crate",
                    );
                }
                _ => {}
            }
        }
    }
    seen.into_iter().filter(|id| matches!(world.entry(*id).content, Content::Problem(_))).collect()
}
