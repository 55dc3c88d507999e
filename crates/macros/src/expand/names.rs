//! Statements that have no effect, and that rustc rejects if a name does not mean what the text assumes. The error is at the name.

use heardof_syntax::Errors;
use heardof_syntax::lower::{Lowered, builtins};
use heardof_syntax::mentions::{Constructor, Mentions, Owner};
use heardof_syntax::parse::attrs::is_inert;
use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, quote, quote_spanned};
use std::collections::BTreeSet;
use syn::ext::IdentExt;
use syn::{ImplItem, ImplItemFn, ItemImpl, Path, PathArguments};

/// An item with the checks for the functions of `item`. It is empty if there are errors, so that one mistake shows once.
pub fn checks<'a>(item: Owner<'_>, texts: impl IntoIterator<Item = &'a Lowered>, errors: &Errors) -> TokenStream {
    if !errors.is_empty() {
        return TokenStream::new();
    }
    let mentions = Mentions::of(item, texts);
    // `name @ ..` is always a binding, and a binding cannot have the name of a constant.
    let bindings = mentions.refutable_bindings.iter().map(|name| quote!(match () { #name @ () => #name }));
    let constructors = mentions.constructors.iter().filter_map(|(path, meaning)| constructor(path, meaning));
    let mut seen = BTreeSet::new();
    let checks = bindings.chain(constructors).chain(mentions.built_in_types().map(built_in_type));
    let checks: Vec<TokenStream> = checks.filter(|check| seen.insert(check.to_string())).collect();
    if checks.is_empty() { TokenStream::new() } else { quote!(const _: () = { #(#checks;)* };) }
}

/// Checks that the methods which a specification calls, and which are neither built in nor its own, are those of its only problem.
pub fn methods_are_of_problem<'a>(problem: &Path, item: &ItemImpl, texts: impl IntoIterator<Item = &'a Lowered>) -> TokenStream {
    let is_own = |name: &Ident| item.items.iter().any(|member| matches!(member, ImplItem::Fn(f) if f.sig.ident.unraw() == name.unraw()));
    let is_built_in = |name: &str| builtins::method(name).is_some() || builtins::ERASED.contains(&name);
    let mut seen = BTreeSet::new();
    let methods = Mentions::of(Owner::Impl(item), texts).methods.into_iter().map(|(name, _)| name);
    let methods = methods.filter(|name| !is_own(name) && !is_built_in(&name.unraw().to_string()) && seen.insert(name.to_string()));
    methods.map(|name| is_of_problem(problem, &name)).collect()
}

/// Checks that the state has no inherent function that hides this function of a problem.
pub fn is_of_problem(problem: &Path, name: &Ident) -> TokenStream {
    quote_spanned!(name.span()=> ::heardof::__private::same(<Self as #problem>::#name, Self::#name);)
}

/// Adds the provided methods that `item` does not have, if a macro in it may write members. The text assumes that they are not
/// overridden, and a macro that writes one now causes a duplicate definition.
pub fn reserve_provided(item: &mut ItemImpl, provided: impl IntoIterator<Item = ImplItemFn>) {
    let may_expand = |member: &ImplItem| match member {
        ImplItem::Fn(f) => !f.attrs.iter().all(is_inert),
        other => matches!(other, ImplItem::Macro(_)),
    };
    if item.attrs.iter().all(is_inert) && !item.items.iter().any(may_expand) {
        return;
    }
    for method in provided {
        if !item.items.iter().any(|member| matches!(member, ImplItem::Fn(f) if f.sig.ident.unraw() == method.sig.ident)) {
            item.items.push(ImplItem::Fn(method));
        }
    }
}

fn constructor(path: &Path, meaning: &Constructor) -> Option<TokenStream> {
    let mut path = path.clone();
    path.segments.iter_mut().for_each(|segment| segment.arguments = PathArguments::None);
    let option = quote!(::heardof::__private::std::option::Option);
    match meaning {
        Constructor::Some => Some(quote!(match #option::Some(()) { #path(()) | #option::None => () })),
        Constructor::None => Some(quote!(match #option::Some(()) { #path | #option::Some(()) => () })),
        Constructor::Variant(owner, variant) if builtins::variants(owner).contains(&variant.as_str()) => {
            let ours = Ident::new(owner, Span::call_site());
            let (start, segments) = (path.leading_colon, path.segments.iter().take(path.segments.len() - 1));
            Some(same_type(&quote!(::heardof::__private::#ours), &quote!(#start #(#segments)::*), path.segments.last()?.ident.span()))
        }
        _ => None,
    }
}

fn built_in_type(written: &Ident) -> TokenStream {
    let (private, name) = (quote!(::heardof::__private), Ident::new(&written.unraw().to_string(), Span::call_site()));
    let (ours, arguments) = match name.to_string().as_str() {
        "Option" => (quote!(#private::std::option::Option), quote!(<()>)),
        "Set" => (quote!(#private::Set), quote!(<()>)),
        "Map" => (quote!(#private::Map), quote!(<(), ()>)),
        _ => (quote!(#private::std::primitive::#name), quote!()),
    };
    same_type(&quote!(#ours #arguments), &quote!(#written #arguments), written.span())
}

fn same_type(ours: &TokenStream, written: &dyn ToTokens, at: Span) -> TokenStream {
    let at = Span::call_site().located_at(at);
    let marker = quote_spanned!(at=> ::heardof::__private::std::marker::PhantomData);
    quote_spanned!(at=> let _: #marker<#ours> = #marker::<#written>)
}

/// A statement that has no effect and is an error of rustc, at the call, if `path` is a function of the user with the same name as one
/// of the language: the text would say something else than the code. `each` is generic in a way that cannot be spelled out.
pub fn is_ours(path: &Path, name: &str) -> Option<TokenStream> {
    let span = path.segments.last()?.ident.span();
    let owner: TokenStream = path.segments.pairs().take(path.segments.len() - 1).map(|pair| pair.to_token_stream()).collect();
    let start = path.leading_colon;
    let (written, ours) = match name {
        "each" => return None,
        "implies" | "Phase::new" => (quote!(#path), name.parse::<TokenStream>().ok()?),
        "Set::new" | "Set::of" => (quote_spanned!(span=> #start #owner<()>::new), quote!(Set::<()>::new)),
        "Map::new" | "Map::on" => (quote_spanned!(span=> #start #owner<(), ()>::new), quote!(Map::<(), ()>::new)),
        function => {
            let function = Ident::new(function, span);
            (quote_spanned!(span=> #path::<()>), quote!(#function::<()>))
        }
    };
    Some(quote_spanned!(span=> ::heardof::__private::same(::heardof::__private::#ours, #written);))
}
