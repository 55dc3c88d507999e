//! Finds and reads the algorithms that another one contains.
//!
//! Example: `type Algorithm = LastVoting<bool>` leads to the `#[process]` of `LastVoting`, which is
//! read with `V` as `bool`.

use crate::items::Content;
use crate::names::{everything, item_at, item_of, name_of};
use crate::paths::last_name;
use crate::types::{arguments, named, parts};
use crate::view::Definition;
use crate::world::{Id, World};
use heardof_core::Sort;
use heardof_syntax::items::component::{DirectCall, Form, direct_calls};
use std::collections::BTreeMap;
use syn::ext::IdentExt;
use syn::{ImplItem, Path, Signature};

/// An algorithm with its type arguments.
#[derive(PartialEq)]
pub(crate) struct Instance {
    pub process: Id,
    pub state: Id,
    pub args: Vec<Sort>,
}

/// The algorithms of the components, in the order of the phase.
pub(crate) fn declared(outer: &Definition<'_, '_>) -> Option<Vec<Instance>> {
    let mut found = vec![];
    for id in &outer.rounds {
        let entry = outer.world.entry(*id);
        let Content::Round(round) = &entry.content else { continue };
        if Form::of(&round.item) == Form::Round {
            continue;
        }

        let view = outer.inside(id.0, &round.item, arguments(&round.path).first()?, true)?;
        let written = round.item.items.iter().find_map(|member| match member {
            ImplItem::Type(ty) if ty.ident == "Algorithm" => Some(&ty.ty),
            _ => None,
        })?;
        let (state, args) = outer.world.applied(written, &view.scope)?;
        let instance = stored(outer, state).filter(|instance| instance.args == args);
        if instance.is_none() {
            outer.world.report(id.0, written, NOT_STORED, STORE_IT);
        }
        found.push(instance?);
    }
    Some(found)
}

/// The algorithms whose `init` the process calls.
pub(crate) fn called(outer: &Definition<'_, '_>) -> Option<Vec<Instance>> {
    let world = outer.world;
    let module = outer.process.0;
    let mut found = vec![];
    for call in calls(world, outer.process).iter().filter(|call| call.function == "init") {
        let Some(instance) = item_at(world, module, &call.owner).and_then(|id| stored(outer, id))
        else {
            world.report(module, &call.owner, NOT_STORED, STORE_IT);
            return None;
        };
        if !found.contains(&instance) {
            found.push(instance);
        }
    }
    Some(found)
}

/// Reports the direct calls that rustc may resolve to another function than their spelling says.
pub(crate) fn check_calls(outer: &Definition<'_, '_>) {
    let world = outer.world;
    let round_type = |id: &Id| match &world.entry(*id).content {
        Content::Round(round) => item_of(world, id.0, &round.item.self_ty),
        _ => None,
    };
    let mut owners = vec![];
    for inner in &outer.called {
        owners.extend(inner.rounds.iter().filter_map(round_type).chain([inner.state]));
    }

    for id in outer.rounds.iter().chain([&outer.process]) {
        for DirectCall { owner: path, function, .. } in calls(world, *id) {
            let owner = item_at(world, id.0, &path).filter(|owner| owners.contains(owner));
            if !owner.is_some_and(|owner| is_plain(world, owner, &path, &function)) {
                let message = format!(
                    "`{}::{function}` is not a function of an algorithm that `init` starts",
                    last_name(&path)
                );
                let help = "write the declared name of that algorithm or of its round, and give \
                            your own functions other names";
                world.report(id.0, &path, message, help);
            }
        }
    }
}

/// The direct calls in an item.
pub(crate) fn calls(world: &World<'_>, id: Id) -> Vec<DirectCall> {
    match &world.entry(id).content {
        Content::Process(process) => direct_calls(&process.item, &process.functions),
        Content::Round(round) => direct_calls(&round.item, &round.functions),
        _ => vec![],
    }
}

/// The module and the signature of a component's function, such as `Agree::input`.
pub(crate) fn signature(outer: &Definition<'_, '_>, name: &str) -> Option<(usize, Signature)> {
    let world = outer.world;
    let (component, function) = name.split_once("::")?;
    outer.rounds.iter().find_map(|id| {
        let Content::Round(round) = &world.entry(*id).content else { return None };
        let owner = item_of(world, id.0, &round.item.self_ty)?;
        if Form::of(&round.item) == Form::Round || name_of(world, owner) != component {
            return None;
        }

        round.item.items.iter().find_map(|member| match member {
            ImplItem::Fn(f) if f.sig.ident == function => Some((id.0, f.sig.clone())),
            _ => None,
        })
    })
}

const NOT_STORED: &str = "no field of the state holds an algorithm of this type";
const STORE_IT: &str = "add such a field; the type needs `#[derive(State)]` and a `#[process]`";

/// Whether `path` has the declared name of `owner`, which has no inherent `function`.
fn is_plain(world: &World<'_>, owner: Id, path: &Path, function: &str) -> bool {
    let is_it =
        |member: &ImplItem| matches!(member, ImplItem::Fn(f) if f.sig.ident.unraw() == function);
    let hides = |id: Id| match &world.entry(id).content {
        Content::Impl(item)
        | Content::Members(item)
        | Content::Spec(heardof_syntax::items::Spec { item, .. }) => {
            item.trait_.is_none()
                && item.items.iter().any(is_it)
                && item_of(world, id.0, &item.self_ty) == Some(owner)
        }
        _ => false,
    };
    name_of(world, owner) == last_name(path) && !everything(world).any(hides)
}

/// The instance of `state` inside the outer state. Types are finite, so components nest finitely.
fn stored(outer: &Definition<'_, '_>, state: Id) -> Option<Instance> {
    let world = outer.world;
    let entry = world.entry(outer.process);
    let Content::Process(own) = &entry.content else { return None };
    let view = outer.view(outer.process.0, &own.item.generics, &own.item.self_ty, true)?;

    let mut inside = BTreeMap::new();
    parts(&view.state).into_iter().for_each(|field| named(field, &mut inside));
    let args = world.arguments_of(state, inside.get(name_of(world, state).as_str())?)?;

    let process = everything(world).find(|id| match &world.entry(*id).content {
        Content::Process(process) => item_of(world, id.0, &process.item.self_ty) == Some(state),
        _ => false,
    })?;
    (state != outer.state).then_some(Instance { process, state, args })
}
