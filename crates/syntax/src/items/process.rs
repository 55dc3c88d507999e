//! `#[process] impl Process for P`: its functions, `LATE_MESSAGES`, and the type parameters.

use super::{Read, lower_impl, wrong_item};
use crate::errors::Errors;
use crate::lower::{Item as Place, Lowered, Rules};
use crate::parse::attrs::{NoCfg, take_native};
use crate::sexp::tidy;
use crate::valid;
use crate::visit::Visit;
use proc_macro2::{Ident, TokenStream};
use quote::ToTokens;
use syn::ext::IdentExt;
use syn::{
    Expr, ExprLit, Generics, ImplItem, Item, ItemImpl, Lit, Type, TypeParam, TypeParamBound,
    WherePredicate,
};

const HELP: &str = "write it above `impl Process for State { .. }`";

/// A process.
pub struct Process {
    /// The item, without `#[native]`.
    pub item: ItemImpl,
    /// The functions that are written.
    pub functions: Vec<Lowered>,
    /// The type parameters that stand for values.
    pub parameters: Vec<TypeParameter>,
}

/// A type parameter that stands for values.
pub struct TypeParameter {
    /// Its name in the item.
    pub ident: Ident,
    /// The same as text.
    pub name: String,
    /// Its bounds as written: `Value + Ord`.
    pub bounds: String,
}

/// Reads the item below `#[process]`.
pub fn process(args: &TokenStream, item: Item, errors: &mut Errors) -> Read<Process> {
    valid::no_arguments("process", args, errors);
    let Item::Impl(mut item) = item else {
        wrong_item("process", &item, HELP, errors);
        return Err(Box::new(item));
    };
    let native = take_native(&mut item.attrs, errors);
    NoCfg(errors).visit_item_impl(&item);
    let wanted = ["init", "coordinator", "halted", "faults", "restart"];
    let mut functions =
        lower_impl(&mut item, &wanted, native.as_deref(), &Rules::of(Place::Process), errors);
    functions.extend(late_messages(&item, errors));
    if valid::implements(&item, "Process", HELP, errors).is_none() {
        return Err(Box::new(Item::Impl(item)));
    }
    let parameters = type_parameters(&item.generics);
    Ok(Process { item, functions, parameters })
}

/// The text that stands for `const LATE_MESSAGES: bool = true`.
fn late_messages(item: &ItemImpl, errors: &mut Errors) -> Option<Lowered> {
    let value = item.items.iter().find_map(|member| match member {
        ImplItem::Const(constant) if constant.ident.unraw() == "LATE_MESSAGES" => {
            Some(&constant.expr)
        }
        _ => None,
    })?;
    let Expr::Lit(ExprLit { lit: Lit::Bool(is_late), .. }) = value else {
        errors.add(value, "`LATE_MESSAGES` must be a literal", "write `true` or `false`");
        return None;
    };

    let text = "(fn LATE_MESSAGES () true)".into();
    is_late.value.then(|| Lowered { text, ..Lowered::default() })
}

/// The bounds of a type parameter, those behind `where` too.
pub fn bounds<'a>(generics: &'a Generics, param: &'a TypeParam) -> Vec<&'a TypeParamBound> {
    let mut bounds: Vec<&TypeParamBound> = param.bounds.iter().collect();
    for predicate in generics.where_clause.iter().flat_map(|w| &w.predicates) {
        if let WherePredicate::Type(predicate) = predicate
            && matches!(&predicate.bounded_ty, Type::Path(path) if path.path.is_ident(&param.ident))
        {
            bounds.extend(&predicate.bounds);
        }
    }
    bounds
}

/// Those that stand for values; a parameter that stands for a round (`R: Round<A>`) does not.
fn type_parameters(generics: &Generics) -> Vec<TypeParameter> {
    let mut out = vec![];
    for param in generics.type_params() {
        let bounds = bounds(generics, param);
        let is_round = |b: &&TypeParamBound| matches!(b, TypeParamBound::Trait(t) if t.path.segments.last().is_some_and(|s| s.ident == "Round"));
        if bounds.iter().any(is_round) {
            continue;
        }
        let written: Vec<String> = bounds.iter().map(|b| tidy(b.to_token_stream())).collect();
        out.push(TypeParameter {
            ident: param.ident.clone(),
            name: param.ident.unraw().to_string(),
            bounds: written.join(" + "),
        });
    }
    out
}
