//! Hand-written `impl`s, traits and macros that would change what the text of an algorithm means.
//!
//! Worked example: the text erases `w.clone()`. With `impl W { fn clone(&self) -> W { .. } }` rustc
//! calls that method instead, so [`declarations`] records it, and inference refuses `clone` on a
//! `W`.

mod provided;

use crate::attributes::is_derived;
use crate::items::Content;
use crate::names::{
    self, bare, everything, is_hidden_path, is_hidden_type, item_at, item_of, last, name_of,
    path_of,
};
use crate::paths::last_name;
use crate::types::arguments;
use crate::world::{Found, Id, Space, World};
use heardof_core::declarations::Declarations;
use heardof_syntax::items::Filling;
use heardof_syntax::items::{Methods, Spec};
use heardof_syntax::lower::builtins;
use std::collections::{BTreeMap, BTreeSet};
use syn::ext::IdentExt;
use syn::{ImplItem, ItemImpl, Path, Signature, TraitItem, Type};

/// The methods and associated functions that the texts call, by name and number of arguments.
#[derive(Default)]
struct Called {
    methods: BTreeSet<(String, usize)>,
    /// Without those that only problems call: there `Self` is generic, so no inherent method
    /// applies.
    on_concrete_types: BTreeSet<(String, usize)>,
    /// `Self::name(..)` in the methods of a problem.
    associated: BTreeSet<String>,
    /// The members of built-in types that are named by a path, with any number of arguments.
    by_path: BTreeSet<String>,
    /// The types in `T::default()`.
    defaulted: BTreeSet<Id>,
    /// Whether a call of `default` may be one on any type.
    has_indirect_default: bool,
    /// The names of the members of `#[pure] impl` blocks.
    members: BTreeSet<String>,
    /// The names of the functions of problems and specifications, which the text knows without
    /// their type.
    of_states: BTreeSet<String>,
}

/// The types that a method is implemented for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Receiver {
    /// Only structs and enums of the user.
    OwnValue,
    /// Possibly built-in types.
    Any,
}

impl Receiver {
    /// Whether the tools could take a call of this method for another one. Most built-in methods do
    /// not apply to the user's types, so a call of one on such a type is a type error.
    fn is_confusable(self, sig: &Signature, called: &Called) -> bool {
        let name = sig.ident.unraw().to_string();
        let is_users = called.members.contains(&name) || called.of_states.contains(&name);
        self == Receiver::Any
            || is_users
            || builtins::method(&name).is_none()
            || is_method_of_ord(sig)
    }
}

/// Checks the ordinary Rust of all modules that were read.
pub(crate) fn check(world: &World<'_>) {
    let mut called = Called {
        members: names::members(world).into_iter().map(|(.., name)| name).collect(),
        ..Called::default()
    };
    for (module, entry) in
        everything(world).filter(|id| world.is_users(id.0)).map(|id| (id.0, world.entry(id)))
    {
        called.defaulted.extend(
            entry.mentions.defaulted.iter().filter_map(|path| item_at(world, module, path)),
        );
        called.has_indirect_default |= entry.mentions.has_indirect_default
            || entry.mentions.defaulted.iter().any(|path| is_hidden_path(world, module, path));
        let methods = entry
            .mentions
            .methods
            .iter()
            .map(|(name, arguments)| (name.unraw().to_string(), *arguments));
        called.methods.extend(methods.clone());
        called.by_path.extend(entry.mentions.built_in_members.iter().map(last_name));
        if !matches!(entry.content, Content::Problem(_)) {
            called.on_concrete_types.extend(methods);
        }
        if let Content::Methods(Methods { item, .. }) | Content::Spec(Spec { item, .. }) =
            &entry.content
        {
            let name = |member: &ImplItem| {
                if let ImplItem::Fn(f) = member {
                    Some(f.sig.ident.unraw().to_string())
                } else {
                    None
                }
            };
            called.of_states.extend(item.items.iter().filter_map(name));
        }
        if matches!(entry.content, Content::Methods(_)) {
            called
                .associated
                .extend(entry.mentions.associated.iter().map(|name| name.unraw().to_string()));
        }
    }
    everything(world).filter(|id| world.is_users(id.0)).for_each(|id| macro_members(world, id));
    let modules: Vec<_> =
        (0..world.len()).filter(|m| world.is_users(*m)).map(|m| (m, world.module(m))).collect();
    provided::check(world);
    let mut implemented: BTreeMap<String, Receiver> = BTreeMap::new();
    for (module, item) in
        modules.iter().flat_map(|(k, m)| m.items.plain.impls.iter().map(move |item| (*k, item)))
    {
        let is_blanket = item
            .generics
            .type_params()
            .any(|parameter| parameter.ident.unraw() == last(&item.self_ty));
        if is_blanket || may_be_value(world, module, &item.self_ty) {
            if let Some((path, _)) = &item.trait_ {
                let is_own_value = !is_blanket && item_of(world, module, &item.self_ty).is_some();
                let receiver = if is_own_value { Receiver::OwnValue } else { Receiver::Any };
                implemented
                    .entry(trait_name(world, module, path).0)
                    .and_modify(|known| *known = receiver.max(*known))
                    .or_insert(receiver);
            }
            of_impl(world, module, item, &called);
        }
    }
    for (module, item) in
        modules.iter().flat_map(|(k, m)| m.items.plain.traits.iter().map(move |item| (*k, item)))
    {
        let Some(receiver) = implemented.get(&item.ident.unraw().to_string()) else { continue };
        for member in &item.items {
            match member {
                TraitItem::Fn(f)
                    if receiver.is_confusable(&f.sig, &called)
                        && is_among(&f.sig, &called.methods) =>
                {
                    hides(world, module, &f.sig)
                }
                TraitItem::Fn(f)
                    if *receiver == Receiver::Any
                        && called.by_path.contains(&f.sig.ident.unraw().to_string()) =>
                {
                    hides(world, module, &f.sig)
                }
                TraitItem::Fn(f)
                    if f.sig.ident.unraw() == "default" && called.has_indirect_default =>
                {
                    hides(world, module, &f.sig)
                }
                TraitItem::Macro(call) => world.unexpanded(module, &call.mac.path),
                _ => {}
            }
        }
    }
    macro_calls(world);
}

/// Reports the calls of macros that may write an `impl`, or decide what it is for.
fn macro_calls(world: &World<'_>) {
    let modules: Vec<_> =
        (0..world.len()).filter(|m| world.is_users(*m)).map(|m| (m, world.module(m))).collect();
    // One of the user's macros can call another, so a call of any is suspect if any has an `impl`.
    let macros = || modules.iter().flat_map(|(_, m)| &m.items.plain.macros);
    let any_has_impl = macros().any(|(_, has_impl)| *has_impl);
    let imports = modules.iter().flat_map(|(_, m)| &m.items.imports);
    let renamed = imports
        .filter_map(|import| import.name.as_ref().filter(|name| import.path.last() != Some(name)));
    let names: BTreeSet<String> = macros()
        .map(|(name, _)| name)
        .chain(renamed)
        .map(|name| name.unraw().to_string())
        .collect();
    for (module, here) in modules.iter().filter(|(k, m)| {
        m.items.has_language() || world.ancestors(*k).any(|a| world.module(a).file == 0)
    }) {
        for call in
            here.items.plain.beside_impls.iter().filter(|call| names.contains(&last_name(call)))
        {
            world.unexpanded(*module, call);
        }
        for (call, has_impl) in &here.items.plain.calls {
            if *has_impl || any_has_impl && names.contains(&last_name(call)) {
                world.unexpanded(*module, call);
            }
        }
    }
}

/// What inference needs to know of the user's value types beyond their sorts.
pub(crate) fn declarations(world: &World<'_>) -> Declarations {
    let mut declarations = Declarations::default();
    for id in everything(world) {
        let entry = world.entry(id);
        let Content::Type(item) = &entry.content else { continue };
        for (field, written) in item.shape().iter().flat_map(|shape| shape.generic_fields()) {
            declarations.generic_field(&name_of(world, id), &field, &written);
        }
        for (field, filling) in &item.filled {
            let of = name_of(world, id);
            match filling {
                Filling::Sent(round) => declarations.history_field(&of, field, round),
                Filling::Restarts => declarations.counter_field(&of, field),
            }
        }
    }
    for module in (0..world.len()).filter(|m| world.is_users(*m)) {
        for item in &world.module(module).items.plain.impls {
            let Some(id) = item_of(world, module, &item.self_ty).filter(|id| is_value(world, *id))
            else {
                continue;
            };
            let name = name_of(world, id);
            if item.trait_.as_ref().is_some_and(|(path, _)| {
                trait_name(world, module, path) == ("Deref".to_string(), false)
            }) {
                declarations.own_operation(&name, "*");
            }
            for member in &item.items {
                if let ImplItem::Fn(f) = member
                    && is_checked_by_type(&f.sig)
                {
                    declarations.own_operation(&name, &f.sig.ident.unraw().to_string());
                }
            }
        }
    }
    declarations
}

/// Whether inference knows the type of the receiver wherever a text calls a method like this one.
fn is_checked_by_type(sig: &Signature) -> bool {
    let is_erased =
        builtins::ERASED.iter().any(|name| sig.ident.unraw() == name) && sig.inputs.len() == 1;
    sig.receiver().is_some() && (is_erased || is_method_of_ord(sig))
}

/// Reports the macro calls among the members of an item with an attribute. In a compiled crate
/// rustc checks what they write.
fn macro_members(world: &World<'_>, id: Id) {
    let entry = world.entry(id);
    let members = match &entry.content {
        Content::Process(process) => &process.item.items,
        Content::Round(round) => &round.item.items,
        Content::Spec(spec) => &spec.item.items,
        Content::Problem(problem) => {
            let calls = problem.item.items.iter().filter_map(|member| {
                if let TraitItem::Macro(call) = member { Some(call) } else { None }
            });
            return calls.for_each(|call| world.unexpanded(id.0, &call.mac.path));
        }
        _ => return,
    };
    let calls = members.iter().filter_map(|member| {
        if let ImplItem::Macro(call) = member { Some(&call.mac.path) } else { None }
    });
    // `standard!` has its own message.
    calls.filter(|path| !path.is_ident("standard")).for_each(|path| world.unexpanded(id.0, path));
}

fn of_impl(world: &World<'_>, module: usize, item: &ItemImpl, called: &Called) {
    if is_hidden_type(world, module, &item.self_ty) {
        let message = "the tools cannot tell which type this is";
        return world.report(module, &item.self_ty, message, "write the name of the type itself");
    }

    let value = item_of(world, module, &item.self_ty).filter(|id| is_value(world, *id));
    if let Some((path, _)) = &item.trait_ {
        let (name, is_own) = trait_name(world, module, path);
        // The members of an own trait are checked where it declares them. Processes and rounds
        // without attribute are reported where needed.
        if is_own || name == "Process" || name == "Round" {
            return;
        }
        // A type parameter, a projection or a generic alias may be the type itself, or a reference
        // to it.
        let is_parameter = |ty: &Type| {
            item.generics.type_params().any(|parameter| parameter.ident.unraw() == last(ty))
        };
        let is_other_type = |ty: &Type| match (item_of(world, module, ty), path_of(ty)) {
            _ if is_parameter(ty) => false,
            (Some(id), _) => Some(id) != value,
            (None, Some(path)) => world.built_in_name(module, path).is_some(),
            (None, None) => !matches!(bare(ty), Type::Path(_) | Type::Macro(_)),
        };
        let is_with_itself = arguments(path).first().is_none_or(|other| !is_other_type(other));
        // `heardof_log::State` is another trait, with the same name.
        let is_ours = |name| world.resolve(module, path, Space::Type) == Some(Found::Word(name));
        if value.is_some()
            && is_with_itself
            && (is_derived(&name) || name == "Value" || is_ours("State"))
        {
            let message = format!(
                "`{name}` is implemented twice for `{}`: its derive has it",
                last(&item.self_ty)
            );
            return world.report(
                module,
                path,
                message,
                "delete this `impl`, and write a `#[pure] fn` for what it does",
            );
        }
        // The text calls these without naming them, and cannot tell `T` from `&T`.
        let is_direct = matches!(&*item.self_ty, Type::Path(ty) if value.is_some() && world.resolve(module, &ty.path, Space::Type) == value.map(Found::Item));
        let is_implicit = |name: &str| match name {
            "index" | "index_mut" => value.is_none() && last(&item.self_ty) != "Vec",
            "from_iter" => value.is_none(),
            "default" => !is_direct || value.is_some_and(|id| derives_default(world, id)),
            "borrow" => is_with_itself,
            _ => false,
        };
        for member in &item.items {
            if let ImplItem::Fn(f) = member
                && is_implicit(&f.sig.ident.unraw().to_string())
            {
                let message = format!(
                    "rustc may call this `{}` where the tools assume the standard one",
                    f.sig.ident
                );
                let help = "delete this `impl`, and write a `#[pure] fn` for what it does";
                return world.report(module, &f.sig.ident, message, help);
            }
        }

        if value.is_some() && name == "Drop" {
            let help = "delete this `impl`: the tools run no code when a value is dropped";
            return world.report(module, path, "`Drop` for a value is outside the subset", help);
        }
        if name == "Deref" && value.is_none() {
            let help = "delete this `impl`, and name the field: the tools treat `*x` as `x`";
            return world.report(module, path, "`Deref` for a value is outside the subset", help);
        }
    }
    of_members(world, module, item, value, called);
}

/// Reports the members of an `impl` that a text may call. `value` is its type, if that is the user's.
fn of_members(
    world: &World<'_>,
    module: usize,
    item: &ItemImpl,
    value: Option<Id>,
    called: &Called,
) {
    let is_blanket =
        item.generics.type_params().any(|parameter| parameter.ident.unraw() == last(&item.self_ty));
    let receiver = if value.is_some() && !is_blanket { Receiver::OwnValue } else { Receiver::Any };
    for member in &item.items {
        match member {
            ImplItem::Fn(f) if value.is_some() && is_checked_by_type(&f.sig) => {}
            ImplItem::Fn(f) if item.trait_.is_some() && !receiver.is_confusable(&f.sig, called) => {
            }
            ImplItem::Fn(f) if item.trait_.is_some() && is_among(&f.sig, &called.methods) => {
                hides(world, module, &f.sig)
            }
            ImplItem::Fn(f)
                if item.trait_.is_none()
                    && f.sig.ident.unraw() == "default"
                    && value.is_some_and(|id| {
                        called.has_indirect_default || called.defaulted.contains(&id)
                    }) =>
            {
                hides(world, module, &f.sig);
            }
            ImplItem::Fn(f)
                if item.trait_.is_none() && inherent_method_is_called(&f.sig, called) =>
            {
                hides(world, module, &f.sig)
            }
            ImplItem::Macro(call) => world.unexpanded(module, &call.mac.path),
            _ => {}
        }
    }
}

/// Whether a call in a text could reach this inherent function, and pass for something else.
fn inherent_method_is_called(sig: &Signature, called: &Called) -> bool {
    let name = sig.ident.unraw().to_string();
    called.associated.contains(&name)
        || (called.of_states.contains(&name) || is_method_of_ord(sig))
            && is_among(sig, &called.on_concrete_types)
}

/// Whether the function is named like a method that `Ord` or `Clone` gives to every value.
fn is_method_of_ord(sig: &Signature) -> bool {
    [("min", 2), ("max", 2), ("clamp", 3), ("cmp", 2), ("clone_from", 2)]
        .iter()
        .any(|(name, arity)| sig.ident.unraw() == name && sig.inputs.len() == *arity)
}

fn is_among(sig: &Signature, methods: &BTreeSet<(String, usize)>) -> bool {
    sig.receiver().is_some()
        && methods.contains(&(sig.ident.unraw().to_string(), sig.inputs.len() - 1))
}

fn hides(world: &World<'_>, module: usize, sig: &Signature) {
    let message = format!(
        "the algorithm calls a method `{}`, and rustc may take it for this one, which the tools \
         cannot read",
        sig.ident
    );
    world.report(
        module,
        &sig.ident,
        message,
        "give this one another name; if the algorithm needs it, make it a `#[pure] fn`",
    );
}

/// The name that a trait is declared with, and whether the user declares it.
fn trait_name(world: &World<'_>, module: usize, path: &Path) -> (String, bool) {
    match world.resolve(module, path, Space::Type) {
        Some(Found::Item(id)) => (name_of(world, id), true),
        Some(Found::Word(name)) => (name.to_string(), false),
        Some(Found::Standard(path)) => {
            (path.rsplit("::").next().unwrap_or(path).to_string(), false)
        }
        _ => (last_name(path), false),
    }
}

fn derives_default(world: &World<'_>, id: Id) -> bool {
    matches!(&world.entry(id).content, Content::Type(item) if item.default.is_some())
}

fn is_value(world: &World<'_>, id: Id) -> bool {
    matches!(&world.entry(id).content, Content::Type(item) if item.shape().is_some())
}

/// False only for the user's structs and enums that derive neither `Data` nor `State`.
fn may_be_value(world: &World<'_>, module: usize, ty: &Type) -> bool {
    item_of(world, module, ty).is_none_or(|id| is_value(world, id))
}
