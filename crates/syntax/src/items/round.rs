//! `#[round] impl Round<P> for R`: `send`, `update` and `ready`, and whether a node may have to
//! wait in this round without limit.

use super::component::{self, Form};
use super::{Read, lower_impl, wrong_item};
use crate::errors::Errors;
use crate::lower::{Item as Place, Lowered, Rules};
use crate::parse::attrs::{NoCfg, doc, take_native};
use crate::valid;
use crate::visit::Visit;
use proc_macro2::{TokenStream, TokenTree};
use quote::ToTokens;
use syn::ext::IdentExt;
use syn::{ImplItem, Item, ItemImpl, Path};

const HELP: &str = "write it above `impl Round<State> for Name { .. }`";

/// A round.
pub struct Round {
    /// The item, without `#[native]`.
    pub item: ItemImpl,
    /// `Round<P>`
    pub path: Path,
    /// The functions that are written.
    pub functions: Vec<Lowered>,
    /// Its documentation.
    pub doc: String,
    /// False where the text shows that `ready` never answers `Block` or `Sync`.
    pub may_block: bool,
}

/// Reads the item below `#[round]`.
pub fn round(args: &TokenStream, item: Item, errors: &mut Errors) -> Read<Round> {
    valid::no_arguments("round", args, errors);
    let Item::Impl(mut item) = item else {
        wrong_item("round", &item, HELP, errors);
        return Err(Box::new(item));
    };
    let native = take_native(&mut item.attrs, errors);
    NoCfg(errors).visit_item_impl(&item);
    let form = Form::of(&item);
    let functions = lower_impl(
        &mut item,
        if form == Form::Round { &["send", "update", "ready"] } else { &component::FUNCTIONS },
        native.as_deref(),
        &Rules::of(Place::Round),
        errors,
    );
    let Some(path) = valid::implements(&item, form.name(), HELP, errors).cloned() else {
        return Err(Box::new(Item::Impl(item)));
    };
    if form != Form::Round {
        component::check(&item, errors);
    }

    let doc = doc(&item.attrs);
    let may_block = form != Form::Round || native.is_some() || may_block(&item, &functions);
    Ok(Round { item, path, functions, doc, may_block })
}

/// Whether `ready` could answer `Block` or `Sync`: it names one of them, calls a helper that might,
/// or has no text. Also if the user says it himself.
fn may_block(item: &ItemImpl, functions: &[Lowered]) -> bool {
    let said = item.items.iter().any(|part| matches!(part, ImplItem::Const(_)));
    let ready = item.items.iter().find_map(|part| match part {
        ImplItem::Fn(f) if f.sig.ident.unraw() == "ready" => Some(&f.block),
        _ => None,
    });
    let Some(ready) = ready else { return said };
    let unread = |f: &Lowered| {
        f.text.starts_with("(native ready")
            || f.text.starts_with("(fn ready")
                && (!f.helpers.is_empty() || f.text.contains("::ready "))
    };
    said || names_waiting(ready.to_token_stream()) || functions.iter().any(unread)
}

fn names_waiting(tokens: TokenStream) -> bool {
    tokens.into_iter().any(|token| match token {
        TokenTree::Ident(ident) => ident == "Block" || ident == "Sync",
        TokenTree::Group(group) => names_waiting(group.stream()),
        _ => false,
    })
}
