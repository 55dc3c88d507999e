//! `#[pure]`: on a free function, a helper that every body may call; on `impl Problem for P`, the methods that the problem asks for.

use super::{names, problem_marker, source, with_item};
use heardof_syntax::Errors;
use heardof_syntax::items::{self, Helper, Methods, Pure};
use heardof_syntax::lower::hidden_name;
use heardof_syntax::mentions::Owner;
use proc_macro2::TokenStream;
use quote::{ToTokens, quote};
use syn::ImplItem;
use syn::ext::IdentExt;

/// The expansion.
pub fn expand(args: TokenStream, tokens: TokenStream) -> TokenStream {
    with_item(tokens, |item, errors| {
        Ok(match items::pure(&args, item, errors)? {
            Pure::Helper(helper) => of_helper(&helper, errors),
            Pure::Methods(methods) => of_methods(&methods, errors),
            Pure::Chain(item) => item.into_token_stream(),
        })
    })
}

fn of_helper(Helper { item, function }: &Helper, errors: &Errors) -> TokenStream {
    let checks = names::checks(Owner::Function(item), [function], errors);
    let source = source([function], errors);
    let (hidden, name) = (hidden_name(&item.sig.ident), item.sig.ident.unraw().to_string());
    let doc = format!("The text of `{name}`.");
    quote! {
        #item
        #[doc = #doc]
        #[doc(hidden)]
        pub fn #hidden() -> ::heardof::__private::Source { #checks #source }
    }
}

fn of_methods(Methods { item, problem, functions }: &Methods, errors: &Errors) -> TokenStream {
    let marker = problem_marker(problem);
    let (generics, _, bounds) = item.generics.split_for_impl();
    let ty = &item.self_ty;
    let checks = names::checks(Owner::Impl(item), functions, errors);
    let source = source(functions, errors);
    let called = functions.iter().filter(|_| errors.is_empty()).flat_map(|f| &f.calls);
    let own = item.items.iter().filter_map(|member| if let ImplItem::Fn(f) = member { Some(&f.sig.ident) } else { None });
    let of_problem = own.filter(|name| called.clone().any(|call| name.unraw() == call)).map(|name| names::is_of_problem(problem, name));
    quote! {
        #item
        #checks
        #[automatically_derived]
        impl #generics ::heardof::__private::MethodsOf<#marker> for #ty #bounds {
            fn source() -> ::heardof::__private::Source { #(#of_problem)* #source }
        }
    }
}
