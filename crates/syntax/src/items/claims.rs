//! `#[spec] impl Object { .. }`: the claims about a `Sequential` object. All functions of the block
//! are read as members of the type, and the marked ones are also claims.
//!
//! Example: `#[property] fn rising(old: &Lock, new: &Lock) -> bool` is the helper `Lock::rising`, and
//! a claim with two references.

use super::Members;
use crate::errors::Errors;
use crate::parse::attrs::{MARKS, doc};
use crate::parse::marks::{Mark, MarkKind, Taken, take_mark};
use crate::valid::speaks_of;
use proc_macro2::TokenStream;
use quote::ToTokens;
use syn::{FnArg, Ident, ImplItem, ImplItemFn, ItemImpl, Signature, Type};

/// The most references of a claim: two objects, an operation and an answer.
const MAX_REFERENCES: usize = 4;

/// The specification of an object.
#[non_exhaustive]
pub struct Claims {
    /// The block without its marks.
    pub members: Members,
    /// The marked functions.
    pub claims: Vec<Claim>,
}

/// A marked function.
#[derive(Clone)]
#[non_exhaustive]
pub struct Claim {
    /// Its name.
    pub name: Ident,
    /// `Invariant`, `Property` or `Sometimes`.
    pub kind: MarkKind,
    /// How many of `old`, `new`, `operation` and `answer` it takes. One is the state.
    pub references: usize,
    /// Whether the time follows these.
    pub reads_time: bool,
    /// Its documentation.
    pub doc: String,
}

impl Claims {
    /// Whether the block below `#[spec]` is about an object: its marked functions take no system.
    pub fn are(item: &ItemImpl) -> bool {
        let name = match &*item.self_ty {
            Type::Path(ty) => ty.path.segments.last().map(|last| &last.ident),
            _ => None,
        };
        let is_object = |input: &FnArg| {
            let FnArg::Typed(typed) = input else { return true };
            let ty = if let Type::Reference(it) = &*typed.ty { &it.elem } else { &typed.ty };
            let Type::Path(ty) = &**ty else { return false };
            ty.path.segments.last().is_some_and(|it| it.ident == "Self" || Some(&it.ident) == name)
        };
        let is_of_system = |input: &FnArg| matches!(&*speaks_of(input), "System" | "HeardOf");

        let marked = || functions(item).filter(|function| is_marked(function));
        item.trait_.is_none()
            && marked().any(|function| function.sig.inputs.first().is_some_and(is_object))
            && !marked().any(|function| function.sig.inputs.iter().any(is_of_system))
    }

    /// Whether the block has no marked function, so that it may belong to an algorithm or an object.
    pub fn are_absent(args: &TokenStream, item: &ItemImpl) -> bool {
        args.is_empty() && item.trait_.is_none() && !functions(item).any(is_marked)
    }

    /// Reads such a block. `None` if its type has no name, which is reported.
    pub fn read(args: &TokenStream, mut item: ItemImpl, errors: &mut Errors) -> Option<Claims> {
        if !args.is_empty() {
            errors.add(args, "an object solves no problem", "write `#[spec]`");
        }
        if !item.generics.params.is_empty() {
            let help = "give the object concrete types, such as `u64` or `String`";
            errors.add(&item.generics, "a generic object cannot have claims", help);
        }

        let mut claims = vec![];
        for member in &mut item.items {
            let ImplItem::Fn(function) = member else { continue };
            let mark = take_mark(&mut function.attrs, errors);
            if let Some(receiver) = function.sig.receiver() {
                let help = "write `s: &Self`, or move the method into a `#[pure] impl`";
                errors.add(receiver, "a function of this block takes no `self`", help);
            } else if let Taken::Mark(mark) = mark {
                claims.extend(claim(mark, &function.sig, doc(&function.attrs), errors));
            }
        }
        Some(Claims { members: Members::read(item, errors)?, claims })
    }
}

fn functions(item: &ItemImpl) -> impl Iterator<Item = &ImplItemFn> {
    item.items.iter().filter_map(|it| if let ImplItem::Fn(f) = it { Some(f) } else { None })
}

fn is_marked(function: &ImplItemFn) -> bool {
    function.attrs.iter().any(|attr| MARKS.iter().any(|mark| attr.path().is_ident(mark)))
}

fn claim(mark: Mark, sig: &Signature, doc: String, errors: &mut Errors) -> Option<Claim> {
    let (kind, most, wanted) = match mark.kind {
        MarkKind::Invariant | MarkKind::Always => (MarkKind::Invariant, 1, "`(s: &Self)`"),
        kind @ (MarkKind::Property | MarkKind::Sometimes) => (
            kind,
            MAX_REFERENCES,
            "`(s: &Self)`, `(old: &Self, new: &Self)` or `(old: &Self, new: &Self, operation: &Op, \
             answer: &Answer)`",
        ),
        _ => {
            let help = "write `#[invariant]`, `#[property]` or `#[sometimes]`";
            errors.add(&mark.name, "this mark does not apply to an object", help);
            return None;
        }
    };

    let is_reference =
        |input: &&FnArg| matches!(input, FnArg::Typed(it) if matches!(*it.ty, Type::Reference(_)));
    let references = sig.inputs.iter().take_while(is_reference).count();
    let reads_time = sig.inputs.len() == references + 1;
    if !(1..=most).contains(&references) || sig.inputs.len() > references + 1 {
        let place = match sig.inputs.is_empty() {
            true => sig.ident.to_token_stream(),
            false => sig.inputs.to_token_stream(),
        };
        let message = format!("these are not the arguments of `#[{}]`", mark.name);
        errors.add(place, message, format!("write {wanted}; `now: u64` may follow"));
        return None;
    }
    Some(Claim { name: sig.ident.clone(), kind, references, reads_time, doc })
}
