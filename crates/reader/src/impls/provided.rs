//! Methods of traits that hide a method of the user, although no `impl` in the file writes them.
//!
//! rustc prefers an inherent method only among those with the same kind of receiver, and the text
//! has no references to tell which one fits first.
//!
//! Worked example: after `impl Iterator for W`, `w.count()` calls `Iterator::count(self)`, and not
//! the user's `count(&self)`.

use super::trait_name;
use crate::items::{Content, Type};
use crate::names::{everything, item_of};
use crate::world::{Id, World};
use syn::ext::IdentExt;
use syn::{ImplItem, ImplItemFn, ReceiverKind, Signature};

/// The name of a method, and its number of arguments after the receiver.
type Method = (&'static str, usize);

/// What references to values have, too. `member_name` refuses the other such names.
const OF_REFERENCES: &[Method] = &[("clone_into", 1), ("type_id", 0), ("hash", 1), ("fmt", 1)];
/// The methods of `Value`, `State` and `Eq`, which take `&self`.
const OF_VALUES: &[Method] = &[
    ("to_datum", 0),
    ("visit", 1),
    ("encode", 1),
    ("is_there", 0),
    ("heardof_sequence", 0),
    ("settled", 0),
    ("heardof_output", 2),
    ("heardof_stream", 0),
    ("assert_receiver_is_total_eq", 0),
];
/// The traits of the standard library that provide further methods, with any receiver.
const OPEN_ENDED: [&str; 9] = [
    "Iterator",
    "Future",
    "Read",
    "Write",
    "Seek",
    "Hasher",
    "BuildHasher",
    "RangeBounds",
    "Error",
];

/// Reports each method of the user that a text calls, and that a trait may hide.
pub(super) fn check(world: &World<'_>) {
    let entries: Vec<Id> = everything(world).filter(|id| world.is_users(id.0)).collect();
    for &id in &entries {
        let entry = world.entry(id);
        let block = match &entry.content {
            Content::Type(item) => {
                private_fields(world, &entries, id, item);
                continue;
            }
            Content::Members(block) => block,
            Content::Spec(spec) => &spec.item,
            Content::Methods(methods) => &methods.item,
            _ => continue,
        };
        let traits = traits_of(world, &entries, item_of(world, id.0, &block.self_ty));

        for member in &block.items {
            let ImplItem::Fn(ImplItemFn { sig, vis, .. }) = member else { continue };

            if sig.receiver().is_none() {
                continue;
            }
            let is_hidden_in = |caller: &Id| {
                let is_visible = block.trait_.is_some() || world.is_visible(vis, id.0, caller.0);
                has_rival(sig, &traits, is_visible)
                    && world
                        .entry(*caller)
                        .mentions
                        .methods
                        .iter()
                        .any(|(name, _)| name.unraw() == sig.ident.unraw())
            };
            if entries.iter().any(is_hidden_in) {
                let message =
                    format!("rustc may call the `{}` of a trait instead of this one", sig.ident);
                let help = "give it another name; if the type implements \
                            `Iterator` or a similar trait, write a `#[pure] fn`";
                world.report(id.0, &sig.ident, message, help);
            }
        }
    }
}

/// Reports a type with `Deref` that has a field which some text cannot see. There rustc takes the
/// field of the target.
fn private_fields(world: &World<'_>, entries: &[Id], id: Id, item: &Type) {
    let is_private = |reader: &Id| {
        reader.0 != id.0
            && !world.entry(*reader).content.functions().is_empty()
            && item.fields.iter().any(|(_, vis)| !world.is_visible(vis, id.0, reader.0))
    };
    if item.shape().is_some()
        && entries.iter().any(is_private)
        && traits_of(world, entries, Some(id)).iter().any(|name| name == "Deref")
    {
        let message = "`Deref` may give the name of a private field another meaning";
        world.report(id.0, &world.entry(id).name, message, "write `pub` on the fields");
    }
}

/// Whether a trait may have such a method. rustc passes over the user's unless it `is_visible`.
fn has_rival(sig: &Signature, traits: &[String], is_visible: bool) -> bool {
    let implements = |name: &str| traits.iter().any(|known| known == name);
    let is_among = |methods: &[Method]| {
        methods
            .iter()
            .any(|(name, arguments)| sig.inputs.len() == arguments + 1 && sig.ident.unraw() == name)
    };
    let takes_shared = sig
        .receiver()
        .is_some_and(|receiver| matches!(receiver.kind, ReceiverKind::Reference(_, _, None)));
    let rival_takes_shared =
        is_among(OF_VALUES) || implements("Process") && is_among(&[("halted", 0)]);

    is_among(OF_REFERENCES) || OPEN_ENDED.into_iter().any(implements) || rival_takes_shared && !(takes_shared && is_visible)
|| implements("Deref") && !is_visible
// A generic helper calls the method of its bound.
|| implements("JoinSemilattice") && is_among(&[("leq", 1)])
}

/// The traits of other crates that the user implements for a type, or for a reference to it.
fn traits_of(world: &World<'_>, entries: &[Id], ty: Option<Id>) -> Vec<String> {
    let mut traits = vec![];
    for module in (0..world.len()).filter(|module| world.is_users(*module)) {
        for item in &world.module(module).items.plain.impls {
            if let Some((path, _)) = &item.trait_
                && item_of(world, module, &item.self_ty) == ty
                && let (name, false) = trait_name(world, module, path)
            {
                traits.push(name);
            }
        }
    }

    let is_its_process = |id: &Id| match &world.entry(*id).content {
        Content::Process(process) => item_of(world, id.0, &process.item.self_ty) == ty,
        _ => false,
    };
    traits.extend(entries.iter().any(is_its_process).then(|| "Process".to_string()));
    traits
}
