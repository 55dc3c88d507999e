//! Statements that have no effect, and that rustc rejects if a name does not mean what the text
//! assumes. The error is at the name.

use heardof_syntax::Errors;
use heardof_syntax::lower::imports::Glob;
use heardof_syntax::lower::{Lowered, builtins};
use heardof_syntax::mentions::{Constructor, Globbed, Mentions, Owner};
use heardof_syntax::parse::attrs::is_inert;
use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, quote, quote_spanned};
use std::collections::BTreeSet;
use syn::ext::IdentExt;
use syn::{ImplItem, ItemImpl, Path, PathArguments};

/// An item with the checks for the functions of `item`. It is empty if there are errors, so that
/// one mistake shows once.
pub(crate) fn checks<'a>(
    item: Owner<'_>,
    texts: impl IntoIterator<Item = &'a Lowered>,
    errors: &Errors,
) -> TokenStream {
    if !errors.is_empty() {
        return TokenStream::new();
    }
    let mentions = Mentions::of(item, texts);
    // `name @ ..` is always a binding, and a binding cannot have the name of a constant.
    let bindings =
        mentions.refutable_bindings.iter().map(|name| quote!(match () { #name @ () => #name }));
    let constructors =
        mentions.constructors.iter().filter_map(|(path, meaning)| constructor(path, meaning));
    let mut seen = BTreeSet::new();
    // Without a variant of its name in scope, such a pattern would be a variable.
    let variants = mentions
        .bare_patterns
        .iter()
        .map(|name| quote!({ #[allow(unused_imports)] use #name as _; }));
    let collections = mentions.collections().map(|(path, name)| collection(path, name));
    let standard = mentions.standard.iter().map(|(path, name)| standard(path, name));
    let checks = bindings
        .chain(constructors)
        .chain(mentions.built_in_types().map(built_in_type))
        .chain(variants)
        .chain(collections);
    let checks = checks.chain(standard).chain(mentions.macros.iter().filter_map(standard_macro));
    let checks = checks.chain(imported(&mentions));
    let checks: Vec<TokenStream> = checks.filter(|check| seen.insert(check.to_string())).collect();
    if checks.is_empty() { TokenStream::new() } else { quote!(const _: () = { #(#checks;)* };) }
}

/// The checks of `Ok`, `Err` and the globs inside functions. The reader resolves these names and
/// accepts more, so they are arguments of `helpers!`, which the comparison with rustc drops.
fn imported(mentions: &Mentions) -> Option<TokenStream> {
    let result = quote!(::heardof::__private::std::result::Result::<(), ()>);
    let results = mentions.results.iter().map(|name| {
        let other = if name.unraw() == "Ok" { quote!(Err) } else { quote!(Ok) };
        quote!(match #result::Ok(()) { #name(()) | #result::#other(()) => () })
    });

    // rustc finds a name ambiguous if the enum has it too.
    let globs = mentions.globs.iter().map(|Glob { of, other_names, .. }| {
        quote!({
            mod __names { #(pub fn #other_names() {})* }
            use __names::*;
            use #of::*;
            #(let _ = #other_names;)*
        })
    });

    // Without a variant of its name in scope, a pattern would be a variable.
    let patterns = mentions.globbed.iter().filter(|globbed| globbed.is_bare_pattern);
    let patterns = patterns.map(|Globbed { enums, name, .. }| {
        enums.iter().fold(quote!({ use #name as _; }), |inner, of| quote!({ use #of::*; #inner }))
    });

    let checks: Vec<TokenStream> = results.chain(globs).chain(patterns).collect();
    (!checks.is_empty()).then(|| {
        quote! {
            #[allow(unused, nonstandard_style, clippy::all)]
            let _ = || -> ::heardof::__private::std::vec::Vec<fn()> {
                ::heardof::__private::helpers![|| { #(#checks;)* }]
            }
        }
    })
}

/// Checks that the state has no inherent function that hides this function of a problem.
pub(crate) fn is_of_problem(problem: &Path, name: &Ident) -> TokenStream {
    quote_spanned!(name.span()=> ::heardof::__private::same(<Self as #problem>::#name, Self::#name);)
}

/// Adds the provided methods that `item` does not have, if a macro in it may write members. The
/// text assumes that they are not overridden, and a macro that writes one now causes a duplicate
/// definition.
pub(crate) fn reserve_provided(item: &mut ItemImpl, provided: impl IntoIterator<Item = ImplItem>) {
    let may_expand = |member: &ImplItem| match member {
        ImplItem::Fn(f) => !f.attrs.iter().all(is_inert),
        ImplItem::Const(constant) => !constant.attrs.iter().all(is_inert),
        other => matches!(other, ImplItem::Macro(_)),
    };
    if item.attrs.iter().all(is_inert) && !item.items.iter().any(may_expand) {
        return;
    }

    let name = |member: &ImplItem| match member {
        ImplItem::Fn(f) => Some(f.sig.ident.unraw()),
        ImplItem::Const(constant) => Some(constant.ident.unraw()),
        _ => None,
    };
    for member in provided {
        if item.items.iter().all(|written| name(written) != name(&member)) {
            item.items.push(member);
        }
    }
}

fn constructor(path: &Path, meaning: &Constructor) -> Option<TokenStream> {
    let mut path = path.clone();
    path.segments.iter_mut().for_each(|segment| segment.arguments = PathArguments::None);
    let option = quote!(::heardof::__private::std::option::Option);
    match meaning {
        Constructor::Some => {
            Some(quote!(match #option::Some(()) { #path(()) | #option::None => () }))
        }
        Constructor::None => {
            Some(quote!(match #option::Some(()) { #path | #option::Some(()) => () }))
        }
        Constructor::Variant(owner, variant)
            if builtins::variants(owner).contains(&variant.as_str()) =>
        {
            let ours = Ident::new(owner, Span::call_site());
            let (start, segments) =
                (path.leading_colon, path.segments.iter().take(path.segments.len() - 1));
            Some(same_type(
                &quote!(::heardof::__private::#ours),
                &quote!(#start #(#segments)::*),
                path.segments.last()?.ident.span(),
            ))
        }
        _ => None,
    }
}

fn built_in_type(written: &Ident) -> TokenStream {
    let (private, name) =
        (quote!(::heardof::__private), Ident::new(&written.unraw().to_string(), Span::call_site()));
    let (ours, arguments) = match name.to_string().as_str() {
        "Option" => (quote!(#private::std::option::Option), quote!(<()>)),
        "Set" => (quote!(#private::Set), quote!(<()>)),
        "Map" => (quote!(#private::Map), quote!(<(), ()>)),
        _ => (quote!(#private::std::primitive::#name), quote!()),
    };
    same_type(&quote!(#ours #arguments), &quote!(#written #arguments), written.span())
}

/// Checks that a type which is spelled like a collection of the standard library is one.
fn collection(written: &Path, name: &str) -> TokenStream {
    let mut written = written.clone();
    written.segments.iter_mut().for_each(|segment| segment.arguments = PathArguments::None);
    let (ours, arguments) = match name {
        "Vec" => (quote!(vec::Vec), quote!(<()>)),
        "BTreeSet" => (quote!(collections::BTreeSet), quote!(<()>)),
        _ => (quote!(collections::BTreeMap), quote!(<(), ()>)),
    };
    let at = written.segments.last().map_or_else(Span::call_site, |last| last.ident.span());
    same_type(
        &quote!(::heardof::__private::std::#ours #arguments),
        &quote!(#written #arguments),
        at,
    )
}

/// Checks that `written` is the function of the standard library with the path `name`.
fn standard(written: &Path, name: &str) -> TokenStream {
    let (private, ours) =
        (quote!(::heardof::__private), name.parse::<TokenStream>().unwrap_or_default());
    match name {
        "default::Default::default" => {
            quote!(let _ = || #private::same(<() as #private::std::default::Default>::default, #written))
        }
        _ => quote!(let _ = || #private::same(#private::std::#ours::<()>, #written::<()>)),
    }
}

/// Checks that a macro is that of the standard library: rustc finds a name ambiguous if a glob
/// import hides another macro.
fn standard_macro(written: &Path) -> Option<TokenStream> {
    let name = written.get_ident()?;
    Some(quote!(#[allow(unused_imports)] { use ::heardof::__private::macros::*; use #name as _; }))
}

fn same_type(ours: &TokenStream, written: &dyn ToTokens, at: Span) -> TokenStream {
    let at = Span::call_site().located_at(at);
    let marker = quote_spanned!(at=> ::heardof::__private::std::marker::PhantomData);
    quote_spanned!(at=> let _: #marker<#ours> = #marker::<#written>)
}

/// A statement that has no effect and is an error of rustc, at the call, if `path` is a function of
/// the user with the same name as one of the language: the text would say something else than the
/// code. `each` is generic in a way that cannot be spelled out.
pub(crate) fn is_ours(path: &Path, name: &str) -> Option<TokenStream> {
    let span = path.segments.last()?.ident.span();
    let owner: TokenStream = path
        .segments
        .pairs()
        .take(path.segments.len() - 1)
        .map(|pair| pair.to_token_stream())
        .collect();
    let start = path.leading_colon;
    let (written, ours) = match name {
        "each" => return None,
        "implies" | "Phase::new" | "Pid::new" => (quote!(#path), name.parse::<TokenStream>().ok()?),
        "Set::new" | "Set::of" | "Set::from" => {
            (quote_spanned!(span=> #start #owner<()>::new), quote!(Set::<()>::new))
        }
        "Map::new" | "Map::on" | "Map::from" => {
            (quote_spanned!(span=> #start #owner<(), ()>::new), quote!(Map::<(), ()>::new))
        }
        function if function.contains("::") => {
            let owner = Path {
                leading_colon: start,
                segments: path.segments.iter().take(path.segments.len() - 1).cloned().collect(),
            };
            let check = collection(&owner, function.split("::").next()?);
            return Some(quote!(#check;));
        }
        function => {
            let function = Ident::new(function, span);
            (quote_spanned!(span=> #path::<()>), quote!(#function::<()>))
        }
    };
    Some(quote_spanned!(span=> ::heardof::__private::same(::heardof::__private::#ours, #written);))
}
