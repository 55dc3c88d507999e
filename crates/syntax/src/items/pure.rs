//! `#[pure]`: on a free function, a helper that every body may call; on `impl Problem for P`, the
//! methods that the problem asks for.

use super::{Read, lower_impl, wrong_item};
use crate::errors::Errors;
use crate::lower::{self, Item as Place, Lowered, Rules, Sibling};
use crate::parse::attrs::{KnownAttributes, NoCfg, take_native};
use crate::valid;
use crate::visit::Visit;
use proc_macro2::TokenStream;
use std::collections::BTreeMap;
use syn::ext::IdentExt;
use syn::{FnArg, Ident, ImplItem, Item, ItemFn, ItemImpl, Path};

const HELP: &str =
    "write it above a function, a constant, `impl Type { .. }`, or `impl Problem for State { .. }`";

/// What `#[pure]` stands on.
pub enum Pure {
    /// A free function.
    Helper(Box<Helper>),
    /// The methods of a problem.
    Methods(Methods),
    /// `impl Then<Next> for P`. A chain is not part of the text: both of its algorithms are.
    Chain(ItemImpl),
}

/// A free function that every body may call.
pub struct Helper {
    /// The item, without `#[native]`.
    pub item: ItemFn,
    /// Its text.
    pub function: Lowered,
}

/// The methods that a problem asks for.
pub struct Methods {
    /// The item, without `#[native]`.
    pub item: ItemImpl,
    /// The problem.
    pub problem: Path,
    /// The texts of the methods.
    pub functions: Vec<Lowered>,
}

/// Reads the function or the methods of a problem below `#[pure]`. [`Members`](super::Members) has
/// the other items.
pub fn pure(args: &TokenStream, item: Item, errors: &mut Errors) -> Read<Pure> {
    valid::no_arguments("pure", args, errors);
    match item {
        Item::Impl(item) => methods(item, errors),
        Item::Fn(item) => Ok(Pure::Helper(Box::new(helper(item, errors)))),
        other => {
            wrong_item("pure", &other, HELP, errors);
            Err(Box::new(other))
        }
    }
}

pub(super) fn helper(mut item: ItemFn, errors: &mut Errors) -> Helper {
    let native = take_native(&mut item.attrs, errors);
    NoCfg(errors).visit_item_fn(&item);
    if let Some(FnArg::Receiver(receiver)) = item.sig.inputs.first() {
        let help = "write `#[pure]` above the whole `impl`";
        errors.add(receiver, "`#[pure]` is for free functions", help);
    }
    KnownAttributes::new(
        native.is_none().then(|| item.sig.ident.clone()).into_iter().collect(),
        errors,
    )
    .visit_item_fn(&item);
    valid::free_name(&item.sig.ident, false, errors);
    let function = lower::function(
        &item.sig,
        &item.block,
        native.as_deref(),
        &Rules::of(Place::Helper),
        errors,
    );
    Helper { item, function }
}

fn methods(mut item: ItemImpl, errors: &mut Errors) -> Read<Pure> {
    let native = take_native(&mut item.attrs, errors);
    NoCfg(errors).visit_item_impl(&item);
    let Some((problem, _)) = item.trait_.clone() else {
        errors.add(
            &item.self_ty,
            "this is not the `impl` of a problem",
            "write `impl Problem for State`",
        );
        return Err(Box::new(Item::Impl(item)));
    };
    if problem.segments.last().is_some_and(|s| s.ident == "Then") {
        return Ok(Pure::Chain(item));
    }
    let mut rules = Rules { item: Place::Methods, siblings: BTreeMap::new() };
    let mut idents: Vec<Ident> = vec![];
    for part in &item.items {
        let ImplItem::Fn(f) = part else { continue };
        let method = f.sig.receiver().is_some();
        valid::free_name(&f.sig.ident, method, errors);
        rules.siblings.insert(
            f.sig.ident.unraw().to_string(),
            if method { Sibling::Method } else { Sibling::Function },
        );
        idents.push(f.sig.ident.clone());
    }
    let functions = lower_impl(&mut item, &[], native.as_deref(), &rules, errors);
    let calls: Vec<(Ident, Vec<String>)> =
        idents.into_iter().zip(functions.iter().map(|f| f.calls.clone())).collect();
    valid::no_cycles(&calls, errors);
    Ok(Pure::Methods(Methods { item, problem, functions }))
}
