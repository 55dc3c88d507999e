//! `#[pure] impl T { .. }`, `#[pure] impl Default for T`, `#[pure] const` and
//! `#[pure] use std::cmp::min`. Each member and each constant is a helper.
//!
//! Worked example: in `#[pure] impl<V> Slot<V>`, `fn empty() -> Self { Self::Empty }` is read as
//! the helper `fn empty<V>() -> Slot<V> { Slot::Empty }`, whose name in the text is `Slot::empty`.
//! `const MAX: u8 = 3;` is `fn MAX() -> u8 { 3 }`.

use super::Helper;
use crate::errors::Errors;
use crate::lower::{self, Item as Place, Outer, Rules, names};
use crate::parse::attrs::{NoCfg, take_native};
use crate::sexp::{list, named};
use crate::valid;
use crate::visit::Visit;
use proc_macro2::{Delimiter, Group, TokenStream, TokenTree};
use quote::{ToTokens, quote, quote_spanned};
use std::collections::BTreeSet;
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{
    Data, DeriveInput, Expr, GenericParam, Ident, ImplItem, Item, ItemConst, ItemFn, ItemImpl,
    ItemUse, Path, PathArguments, Type, UseTree,
};

/// The functions and constants of a struct or an enum.
#[non_exhaustive]
pub struct Members {
    /// The item, without `#[native]`.
    pub item: ItemImpl,
    /// The path of the type, without arguments.
    pub owner: Path,
    /// Each member as a function that has the generics of the block, and does not mention `Self`.
    pub helpers: Vec<Helper>,
}

impl Members {
    /// Whether `#[pure]` on this block declares members, and not the methods of a problem.
    pub fn are(item: &ItemImpl) -> bool {
        item.trait_.as_ref().is_none_or(|(path, _)| {
            path.segments.last().is_some_and(|last| last.ident == "Default") || is_sequential(path)
        })
    }

    /// Reads such a block. `None` if its type has no name, which is reported.
    pub fn read(mut item: ItemImpl, errors: &mut Errors) -> Option<Members> {
        let native = take_native(&mut item.attrs, errors);
        NoCfg(errors).visit_item_impl(&item);
        let Some(owner) = names::path_of(&item.self_ty).filter(names::is_type) else {
            errors.add(
                &item.self_ty,
                "the tools cannot tell which type this is",
                "write the name of a struct or an enum, in camel case",
            );
            return None;
        };
        for parameter in item
            .generics
            .params
            .iter()
            .filter(|parameter| !matches!(parameter, GenericParam::Type(_)))
        {
            errors.add(
                parameter,
                "a `#[pure] impl` has type parameters only",
                "write a generic `#[pure] fn`",
            );
        }
        if !is_for_every_argument(&item) {
            let help = "give each argument a type parameter of its own: `impl<V: Value> Name<V>`";
            errors.add(
                &item.self_ty,
                "the tools know a function by the name of its type, without the type arguments",
                help,
            );
        }
        let (mut functions, mut with_text) = (vec![], vec![]);
        for member in &mut item.items {
            match member {
                ImplItem::Fn(f) => {
                    let own = take_native(&mut f.attrs, errors).or(native.clone());
                    with_text.extend(own.is_none().then(|| f.sig.ident.clone()));
                    if item.trait_.is_none() {
                        valid::member_name(&f.sig, errors);
                    }
                    functions.push((
                        f.vis.clone(),
                        f.sig.to_token_stream(),
                        f.block.to_token_stream(),
                        own,
                    ));
                }
                ImplItem::Const(c) => {
                    let own = take_native(&mut c.attrs, errors).or(native.clone());
                    with_text.extend(own.is_none().then(|| c.ident.clone()));
                    if names::camel(&c.ident.to_string()) && names::constant(&c.ident.to_string()) {
                        errors.add(
                            &c.ident,
                            "a constant with one letter is written like a variant",
                            "give it a longer name",
                        );
                    }
                    let (sig, body) = as_function(&c.ident, &c.ty, &c.expr, errors);
                    functions.push((c.vis.clone(), sig, body, own));
                }
                _ => {}
            }
        }
        valid::members(&item, Place::Methods, with_text, errors);
        let (path, ty) = (owner.to_token_stream(), item.self_ty.to_token_stream());
        let helper = |(visibility, sig, body, native): (
            syn::Visibility,
            TokenStream,
            TokenStream,
            Option<String>,
        )| {
            let (sig, body) = (without_self(sig, &ty, &ty), without_self(body, &path, &ty));
            let mut function: ItemFn = syn::parse2(quote!(#visibility #sig #body))
                .map_err(|error| errors.push(error))
                .ok()?;
            let generics = &mut function.sig.generics;
            generics.params.extend(item.generics.params.iter().cloned());
            generics.make_where_clause().predicates.extend(
                item.generics.where_clause.iter().flat_map(|w| w.predicates.iter().cloned()),
            );
            let outer = Outer { generics: &item.generics, ty: Some(&item.self_ty) };
            let text = lower::member(
                outer,
                &function.sig,
                &function.block,
                native.as_deref(),
                &Rules::of(Place::Helper),
                errors,
            );
            Some(Helper { item: function, function: text })
        };
        let helpers = functions.into_iter().filter_map(helper).collect();
        Some(Members { item, owner, helpers })
    }
}

/// Whether a path is written like the trait of objects, `Sequential<Op, Answer>`. A problem of that
/// name has no type arguments.
pub fn is_sequential(path: &Path) -> bool {
    path.segments.last().is_some_and(|last| {
        last.ident == "Sequential"
            && matches!(&last.arguments, PathArguments::AngleBracketed(it) if it.args.len() == 2)
    })
}

/// Whether an `impl` has a function of this name.
pub fn overrides(item: &ItemImpl, method: &str) -> bool {
    item.items.iter().any(|it| matches!(it, ImplItem::Fn(f) if f.sig.ident.unraw() == method))
}

/// Whether [`pure`](super::pure) is the function that reads this item.
pub fn is_function_or_problem(item: &Item) -> bool {
    !matches!(item, Item::Const(_) | Item::Use(_))
        && !matches!(item, Item::Impl(item) if Members::are(item))
}

/// Reads the item below `#[pure]`, and takes `#[native]` off it.
pub fn constant(item: &mut ItemConst, errors: &mut Errors) -> Option<Helper> {
    let (sig, body) = as_function(&item.ident, &item.ty, &item.expr, errors);
    let (attrs, visibility) = (&item.attrs, &item.vis);
    let function = syn::parse2(quote!(#(#attrs)* #visibility #sig #body))
        .map_err(|error| errors.push(error))
        .ok()?;
    let helper = super::pure::helper(function, errors);
    item.attrs.clone_from(&helper.item.attrs);
    Some(helper)
}

/// The functions of `std::cmp` that the item below `#[pure]` imports.
pub fn comparisons(item: &ItemUse, errors: &mut Errors) -> Vec<Ident> {
    fn collect(tree: &UseTree, path: &str, found: &mut Vec<Ident>) {
        match tree {
            UseTree::Path(tree) => collect(&tree.tree, &format!("{path}{}::", tree.ident), found),
            UseTree::Group(group) => group.items.iter().for_each(|tree| collect(tree, path, found)),
            UseTree::Name(name)
                if matches!(path, "std::cmp::" | "core::cmp::")
                    && (name.ident == "min" || name.ident == "max") =>
            {
                found.push(name.ident.clone());
            }
            _ => {}
        }
    }
    let mut found = vec![];
    collect(&item.tree, "", &mut found);
    if found.is_empty() {
        errors.add(
            &item.tree,
            "`#[pure]` does not belong on this import",
            "delete it: only `use std::cmp::{max, min};` needs it",
        );
    }
    found
}

/// The text of the function that `#[derive(Default)]` writes for a type; `None` for an enum without
/// a `#[default]` variant.
pub fn derived_default(input: &DeriveInput) -> Option<String> {
    let (name, at) = (input.ident.unraw().to_string(), input.ident.span());
    let body = match &input.data {
        Data::Struct(data) => {
            let field = |(k, field): (usize, &syn::Field)| {
                (
                    field
                        .ident
                        .as_ref()
                        .map_or_else(|| k.to_string(), |name| name.unraw().to_string()),
                    list("call", at, ["$default"]),
                )
            };
            list("struct", at, [name.clone(), named(data.fields.iter().enumerate().map(field))])
        }
        Data::Enum(data) => {
            let variant = data
                .variants
                .iter()
                .find(|variant| variant.attrs.iter().any(|attr| attr.path().is_ident("default")))?;
            list("variant", at, [format!("{name}::{}", variant.ident.unraw()), "()".to_string()])
        }
        Data::Union(_) => return None,
    };
    Some(format!("(fn {name}::default () {body})"))
}

/// Whether the arguments of the type are different type parameters, so that no other block can have
/// a function of the same name.
fn is_for_every_argument(item: &ItemImpl) -> bool {
    let Type::Path(ty) = &*item.self_ty else { return true };
    let Some(PathArguments::AngleBracketed(list)) =
        ty.path.segments.last().map(|last| &last.arguments)
    else {
        return true;
    };
    let mut unused: BTreeSet<String> =
        item.generics.type_params().map(|parameter| parameter.ident.to_string()).collect();
    list.args.iter().all(|argument| unused.remove(&argument.to_token_stream().to_string()))
}

/// The signature and the body of a constant as a function.
fn as_function(
    name: &Ident,
    ty: &Type,
    value: &Expr,
    errors: &mut Errors,
) -> (TokenStream, TokenStream) {
    if !names::constant(&name.unraw().to_string()) {
        errors.add(
            name,
            "the tools know a constant by its name in upper case",
            format!("write `{}`", name.to_string().to_uppercase()),
        );
    }
    // The span of several tokens differs between a macro and the reader.
    let first = value
        .to_token_stream()
        .into_iter()
        .next()
        .map_or_else(|| value.span(), |token| token.span());
    (quote_spanned!(name.span()=> fn #name() -> #ty), quote_spanned!(first=> { #value }))
}

/// The tokens with `path` for each `Self` that begins a path or a constructor, and with `ty` for
/// the others.
fn without_self(tokens: TokenStream, path: &TokenStream, ty: &TokenStream) -> TokenStream {
    let mut tokens = tokens.into_iter().peekable();
    let mut out = TokenStream::new();
    while let Some(token) = tokens.next() {
        match token {
            TokenTree::Ident(word) if word == "Self" => {
                let is_path = match tokens.peek() {
                    Some(TokenTree::Punct(next)) => next.as_char() == ':',
                    Some(TokenTree::Group(next)) => {
                        matches!(next.delimiter(), Delimiter::Brace | Delimiter::Parenthesis)
                    }
                    _ => false,
                };
                for mut token in if is_path { path.clone() } else { ty.clone() } {
                    token.set_span(word.span());
                    out.extend([token]);
                }
            }
            TokenTree::Group(group) if lower::types::has_name(group.stream(), &["Self"]) => {
                let mut replaced =
                    Group::new(group.delimiter(), without_self(group.stream(), path, ty));
                replaced.set_span(group.span());
                out.extend([TokenTree::Group(replaced)]);
            }
            other => out.extend([other]),
        }
    }
    out
}
