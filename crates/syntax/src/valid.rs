//! Checks on the shape of an item, apart from the bodies: the right kind of item, the right
//! arguments for each mark, names that are free, no cycles among the functions of a block.

use crate::errors::{Errors, with_loops_recipe};
use crate::lower::{Item, builtins};
use crate::parse::attrs::KnownAttributes;
use crate::parse::marks::{Mark, MarkKind};
use crate::visit::Visit;
use proc_macro2::TokenStream;
use quote::ToTokens;
use std::collections::BTreeMap;
use syn::ext::IdentExt;
use syn::{FnArg, Ident, ImplItem, ItemImpl, Path, Signature, Type};

/// The trait of `impl Trait for ..` if its last segment is `name`; otherwise an error that says
/// where the attribute belongs.
pub fn implements<'a>(
    item: &'a ItemImpl,
    name: &str,
    help: &str,
    errors: &mut Errors,
) -> Option<&'a Path> {
    match &item.trait_ {
        Some((path, _)) if path.segments.last().is_some_and(|s| s.ident == name) => Some(path),
        Some((path, _)) => {
            errors.add(path, format!("this is not an implementation of `{name}`"), help);
            None
        }
        None => {
            errors.add(&item.self_ty, format!("this is not an implementation of `{name}`"), help);
            None
        }
    }
}

/// Reports the members of an `impl` that the tools cannot read, and the attributes that remain
/// after those of the language were taken off. A macro call is accepted unless it could override a
/// marked function of a problem.
pub(crate) fn members(item: &ItemImpl, place: Item, with_text: Vec<Ident>, errors: &mut Errors) {
    KnownAttributes::new(with_text, errors).visit_item_impl(item);
    for member in &item.items {
        match member {
            ImplItem::Fn(_) | ImplItem::Type(_) | ImplItem::Const(_) => {}
            ImplItem::Macro(call) if call.mac.path.is_ident("standard") => {
                let help =
                    "move it into a `#[problem]` trait, or write the property as a marked function";
                errors.add(&call.mac, "`standard!` belongs in a problem", help);
            }
            ImplItem::Macro(_) if place != Item::Methods => {}
            other => errors.add(
                other,
                "the tools cannot read this member of the `impl`",
                "write the code that it expands to",
            ),
        }
    }
}

/// An attribute that takes nothing was given nothing.
pub fn no_arguments(name: &str, args: &TokenStream, errors: &mut Errors) {
    if !args.is_empty() {
        errors.add(args, format!("`#[{name}]` takes no arguments"), format!("write `#[{name}]`"));
    }
}

/// What an argument of a specification function speaks of, by the last segment of its type.
pub fn speaks_of(input: &FnArg) -> String {
    let FnArg::Typed(typed) = input else { return "self".to_string() };
    let (by_reference, mut ty) = (matches!(*typed.ty, Type::Reference(_)), &*typed.ty);
    loop {
        ty = match ty {
            Type::Reference(inner) => &inner.elem,
            Type::Paren(inner) => &inner.elem,
            Type::Group(inner) => &inner.elem,
            _ => break,
        };
    }
    match ty {
        Type::Path(path) => match path.path.segments.last().map(|s| s.ident.to_string()).as_deref()
        {
            Some(known @ ("System" | "HeardOf")) => known.to_string(),
            Some("usize") if !by_reference => "usize".to_string(),
            Some("Pid") if !by_reference => "Pid".to_string(),
            _ if by_reference => "&".to_string(),
            _ => "?".to_string(),
        },
        _ if by_reference => "&".to_string(),
        _ => "?".to_string(),
    }
}

/// Whether the last argument of a marked function is a process.
pub fn takes_process(sig: &Signature) -> bool {
    sig.inputs.last().is_some_and(|last| speaks_of(last) == "Pid")
}

/// Checks the arguments of a marked function; false if they do not fit the mark.
pub fn arguments(mark: &Mark, sig: &Signature, errors: &mut Errors) -> bool {
    let found: Vec<String> = sig.inputs.iter().map(speaks_of).collect();
    let found: Vec<&str> = found.iter().map(String::as_str).collect();
    let (fits, wanted) = match mark.kind {
        MarkKind::Property | MarkKind::Sometimes => (
            matches!(found.as_slice(), ["System"] | ["System", "System"]),
            "`(s: &System<Self>)` or `(old: &System<Self>, new: &System<Self>)`",
        ),
        MarkKind::Lemma(_) => (
            matches!(found.as_slice(), ["System", "System"]),
            "`(old: &System<Self>, new: &System<Self>)`",
        ),
        MarkKind::Safety | MarkKind::Liveness(..) => (
            matches!(
                found.as_slice(),
                ["HeardOf"] | ["System", "HeardOf"] | ["HeardOf", "HeardOf"]
            ),
            "`(ho: &HeardOf<Self>)`, `(s: &System<Self>, ho: &HeardOf<Self>)` or `(before: \
             &HeardOf<Self>, now: &HeardOf<Self>)`",
        ),
        MarkKind::Resilience => {
            (matches!(found.as_slice(), ["usize", "&"]), "`(n: usize, q: &Parameters)`")
        }
        MarkKind::Termination | MarkKind::Rank(_) => (
            matches!(found.as_slice(), ["System"] | ["System", "Pid"]),
            "`(s: &System<Self>)` or `(s: &System<Self>, p: Pid)`",
        ),
        MarkKind::Fair(_) => (
            matches!(
                found.strip_suffix(&["Pid"]).unwrap_or(&found),
                ["HeardOf" | "System"] | ["System", "HeardOf" | "System"]
            ),
            "`(ho: &HeardOf<Self>)`, `(s: &System<Self>)`, `(s, ho)` or `(old, new)`; each may end \
             with `p: Pid`",
        ),
        _ => (matches!(found.as_slice(), ["System"]), "`(s: &System<Self>)`"),
    };
    if !fits {
        let place = if sig.inputs.is_empty() {
            sig.ident.to_token_stream()
        } else {
            sig.inputs.to_token_stream()
        };
        errors.add(
            place,
            format!("these are not the arguments of `#[{}]`", mark.name),
            format!("write {wanted}"),
        );
    }
    fits
}

/// A function of the user must not be called like one of the language, nor a method of a
/// specification like one of the language's own types: the text could not tell them apart.
pub fn free_name(ident: &Ident, method: bool, errors: &mut Errors) {
    let name = ident.unraw().to_string();
    let taken = match method {
        true => builtins::is_reserved_method(&name) || builtins::ERASED.contains(&name.as_str()),
        false => builtins::function(&name).is_some(),
    };
    if taken {
        errors.add(ident, format!("`{name}` is a name of the language"), "choose another name");
    }
}

/// Reports a function of a `#[pure] impl` if a call of it could be taken, by rustc or by the text,
/// for one of a standard trait.
pub(crate) fn member_name(sig: &Signature, errors: &mut Errors) {
    const OF_EVERY_VALUE: [&str; 8] =
        ["min", "max", "clamp", "into", "try_into", "clone_from", "borrow_mut", "expect"];
    const COMPARISONS: [&str; 8] = ["eq", "ne", "lt", "le", "gt", "ge", "cmp", "partial_cmp"];
    let name = sig.ident.unraw().to_string();
    if name == "default" {
        errors.add(
            &sig.ident,
            "`default` is a function of the trait `Default`",
            "move it into `#[pure] impl Default for ..`",
        );
    } else if sig.receiver().is_some()
        && OF_EVERY_VALUE
            .iter()
            .chain(&COMPARISONS)
            .chain(builtins::ERASED)
            .any(|taken| *taken == name)
    {
        errors.add(
            &sig.ident,
            format!("`{name}` is a method of the standard library"),
            "choose another name",
        );
    }
}

/// Reports the functions of a block that call themselves, directly or through others.
pub fn no_cycles(functions: &[(Ident, Vec<String>)], errors: &mut Errors) {
    let calls: BTreeMap<String, &Vec<String>> =
        functions.iter().map(|(name, calls)| (name.unraw().to_string(), calls)).collect();
    for (name, _) in functions {
        let own = name.unraw().to_string();
        let (mut seen, mut next) = (vec![], vec![own.clone()]);
        while let Some(function) = next.pop() {
            for callee in calls.get(&function).into_iter().flat_map(|c| c.iter()) {
                if !seen.contains(callee) {
                    seen.push(callee.clone());
                    next.push(callee.clone());
                }
            }
        }
        if seen.contains(&own) {
            errors.add(
                name,
                "recursion is outside the subset",
                with_loops_recipe("express it with `all`, `any`, `count`, `map` or a quantifier"),
            );
        }
    }
}
