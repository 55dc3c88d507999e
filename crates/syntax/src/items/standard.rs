//! The properties that many problems share. In a problem, `standard!(agreement(decision));` stands
//! for the function `agreement` below.

use crate::errors::Errors;
use syn::parse::ParseStream;
use syn::punctuated::Punctuated;
use syn::{
    Ident, ItemTrait, Token, TraitItem, TraitItemFn, TraitItemMacro, parenthesized,
    parse_quote_spanned,
};

const HELP: &str = "write `agreement(output)`, `validity(output, input)`, \
                    `irrevocability(output)` or `termination(output)`";

fn function(name: &Ident, methods: &[Ident]) -> Option<TraitItemFn> {
    let span = name.span();
    Some(match (name.to_string().as_str(), methods) {
        ("agreement", [output]) => parse_quote_spanned! {span=>
            #[property]
            fn agreement(s: &System<Self>) -> bool {
                s.forall_pairs(|i, j| implies(s[i].#output().is_some() && s[j].#output().is_some(), s[i].#output() == s[j].#output()))
            }
        },
        ("validity", [output, input]) => parse_quote_spanned! {span=>
            #[property]
            fn validity(s: &System<Self>) -> bool {
                s.forall(|i| implies(s[i].#output().is_some(), s.exists(|j| s[i].#output() == Some(s.initially(j).#input()))))
            }
        },
        ("irrevocability", [output]) => parse_quote_spanned! {span=>
            #[property]
            fn irrevocability(old: &System<Self>, new: &System<Self>) -> bool {
                new.forall(|i| implies(old[i].#output().is_some(), new[i].#output() == old[i].#output()))
            }
        },
        ("termination", [output]) => parse_quote_spanned! {span=>
            #[termination]
            fn termination(s: &System<Self>) -> bool {
                s.forall(|i| s[i].#output().is_some())
            }
        },
        _ => return None,
    })
}

/// Replaces each `standard!(..)` of a problem by its function. A wrong one is reported and removed.
pub(super) fn expand(problem: &mut ItemTrait, errors: &mut Errors) {
    let expanded = problem.items.iter().filter_map(|item| match item {
        TraitItem::Macro(call) if call.mac.path.is_ident("standard") => {
            one(call, problem, errors).map(TraitItem::Fn)
        }
        other => Some(other.clone()),
    });
    problem.items = expanded.collect();
}

fn one(call: &TraitItemMacro, problem: &ItemTrait, errors: &mut Errors) -> Option<TraitItemFn> {
    let parsed = call.mac.parse_body_with(arguments).ok();
    let Some((mut function, methods)) =
        parsed.and_then(|(name, methods)| Some((function(&name, &methods)?, methods)))
    else {
        errors.add(&call.mac, "this is not a standard property", HELP);
        return None;
    };
    let is_declared = |method: &Ident| {
        problem.items.iter().any(|item| matches!(item, TraitItem::Fn(f) if f.sig.ident == *method))
    };
    if let Some(method) = methods.iter().find(|method| !is_declared(method)) {
        errors.add(
            method,
            format!("`{}` has no method `{method}`", problem.ident),
            "declare it in the problem",
        );
        return None;
    }
    function.attrs.extend(call.attrs.iter().cloned());
    Some(function)
}

/// `name(method, ..)`
fn arguments(input: ParseStream<'_>) -> syn::Result<(Ident, Vec<Ident>)> {
    let name = input.parse()?;
    let methods;
    parenthesized!(methods in input);
    Ok((name, Punctuated::<Ident, Token![,]>::parse_terminated(&methods)?.into_iter().collect()))
}
