//! One function for each attribute: from the item below it to a plain struct. `Err` is the item as
//! it was, and what is wrong with it is among the errors.

mod claims;
pub mod component;
mod members;
mod process;
mod pure;
mod round;
mod shape;
mod spec;
mod standard;
mod state;

pub use claims::{Claim, Claims};
pub use members::{
    Members, comparisons, constant, derived_default, is_function_or_problem, is_sequential,
    overrides,
};
pub use process::{Process, TypeParameter, bounds, process};
pub use pure::{Helper, Methods, Pure, pure};
pub use round::{Round, round};
pub use shape::{Field, Shape, Variant};
pub use spec::{Marked, Problem, Spec, problem, provided_method, spec, supertraits};
pub use state::{Filling, State, StateField, filled_fields, state};

use crate::errors::Errors;
use crate::lower::{self, Lowered, Outer, Rules};
use crate::parse::attrs::take_native;
use crate::valid;
use quote::ToTokens;
use syn::ext::IdentExt;
use syn::{ImplItem, Item, ItemImpl};

/// The struct of an item, or the item itself if it is not what the attribute belongs on.
pub type Read<T> = Result<T, Box<Item>>;

/// Reports that an attribute stands on the wrong kind of item, at the name of the item.
fn wrong_item(name: &str, item: &Item, help: &str, errors: &mut Errors) {
    let place = match item {
        Item::Struct(item) => item.ident.to_token_stream(),
        Item::Enum(item) => item.ident.to_token_stream(),
        Item::Fn(item) => item.sig.ident.to_token_stream(),
        Item::Trait(item) => item.ident.to_token_stream(),
        Item::Impl(item) => item.self_ty.to_token_stream(),
        other => other.to_token_stream(),
    };
    errors.add(place, format!("`#[{name}]` does not belong here"), help);
}

/// Lowers the functions of an `impl` that `wanted` names, all of them if it is empty, and takes
/// `#[native]` off them.
fn lower_impl(
    item: &mut ItemImpl,
    wanted: &[&str],
    native: Option<&str>,
    rules: &Rules,
    errors: &mut Errors,
) -> Vec<Lowered> {
    let (mut lowered, mut with_text) = (vec![], vec![]);
    for part in &mut item.items {
        let ImplItem::Fn(f) = part else { continue };
        let own = take_native(&mut f.attrs, errors);
        if wanted.is_empty() || wanted.iter().any(|w| f.sig.ident.unraw() == w) {
            with_text.extend((own.is_none() && native.is_none()).then(|| f.sig.ident.clone()));
            let outer = Outer { generics: &item.generics, ty: Some(&item.self_ty) };
            lowered.push(lower::member(
                outer,
                &f.sig,
                &f.block,
                own.as_deref().or(native),
                rules,
                errors,
            ));
        }
    }
    valid::members(item, rules.item, with_text, errors);
    lowered
}
