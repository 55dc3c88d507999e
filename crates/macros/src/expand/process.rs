//! `#[process] impl Process for P`: the text of its functions, its generic parameters, and its
//! surroundings.

use super::{module, names, source, with_item};
use heardof_syntax::items::component::{DirectCall, direct_calls};
use heardof_syntax::items::{self, TypeParameter};
use heardof_syntax::mentions::Owner;
use heardof_syntax::surroundings;
use proc_macro2::{Span, TokenStream};
use quote::quote;
use syn::parse_quote;

/// The expansion.
pub(crate) fn expand(args: TokenStream, tokens: TokenStream) -> TokenStream {
    let (args, local_types) = module::take_local_types(args);
    with_item(tokens, |item, errors| {
        let items::Process { mut item, functions, parameters } =
            items::process(&args, item, errors)?;
        if errors.is_empty() {
            names::reserve_provided(&mut item, provided());
        }
        let parameters = parameters
            .iter()
            .map(|TypeParameter { ident, name, bounds }| quote!((#name, #bounds, <#ident as ::heardof::__private::Value>::sort())));
        let (generics, _, bounds) = item.generics.split_for_impl();
        let ty = &item.self_ty;
        let checks = names::checks(Owner::Impl(&item), &functions, errors);
        let source = source(&functions, errors);
        let called = errors.is_empty().then(|| visit_called(direct_calls(&item, &functions)));
        let surroundings = surroundings(item.impl_token.span)
            .map(|lines| quote!(#[inline] fn heardof_surroundings() -> &'static str { #lines }));
        Ok(quote! {
            #item
            #checks
            #[automatically_derived]
            impl #generics ::heardof::__private::ProcessText for #ty #bounds {
                #[inline]
                fn source() -> ::heardof::__private::Source { #source }
                #local_types
                #called
                #surroundings
                #[inline]
                fn generics() -> ::heardof::__private::std::vec::Vec<(&'static str, &'static str, ::heardof::__private::Sort)> {
                    ::heardof::__private::std::vec![#(#parameters),*]
                }
            }
        })
    })
}

/// Reads the file of the `impl` at this place. rustc tracks it and its modules anyway.
pub(super) fn surroundings(at: Span) -> Option<String> {
    let file = std::path::absolute(at.local_file()?).ok()?;
    let found =
        surroundings::of_process(&file, at.start(), &|path| std::fs::read_to_string(path).ok())?;

    Some(Vec::from_iter(found).join("\n"))
}

/// Names the algorithms whose `init` is called. A field supplies the type arguments.
fn visit_called(calls: Vec<DirectCall>) -> Option<TokenStream> {
    let visit = |DirectCall { owner, field, .. }: &DirectCall| match field {
        Some(field) => quote!(_visitor.called_field(|__state: &Self| &__state.#field)),
        None => quote!(_visitor.called::<#owner>()),
    };
    let visits = Vec::from_iter(calls.iter().filter(|call| call.function == "init").map(visit));

    (!visits.is_empty()).then(|| {
        quote! {
            fn visit_called<__V: ::heardof::__private::ComponentVisitor>(_visitor: &mut __V) {
                let _: ::heardof::__private::std::vec::Vec<()> =
                    ::heardof::__private::helpers![#(#visits),*];
            }
        }
    })
}

fn provided() -> [syn::ImplItem; 5] {
    let private = quote!(::heardof::__private);
    let (primitive, parameters) =
        (quote!(#private::std::primitive), quote!(<Self as #private::State>::Parameters));
    let context = quote!(#private::Context<#parameters, <Self as #private::State>::Request>);
    [
        parse_quote!(const LATE_MESSAGES: #primitive::bool = false;),
        parse_quote!(fn restart(_: &mut Self, _: &#context) {}),
        parse_quote!(fn halted(&self) -> #primitive::bool { #private::provided::HALTED }),
        parse_quote!(fn faults(_: &#parameters) -> #private::Faults { #private::provided::FAULTS }),
        parse_quote!(fn coordinator(__phase: #private::Phase, __n: #primitive::usize, _: &#parameters) -> #private::Pid {
            #private::provided::coordinator(__phase, __n)
        }),
    ]
}
