//! `#[pure]`: on a function, a constant or the `impl` of a type, helpers that every body may call;
//! on `impl Problem for P`, the methods that the problem asks for.

use super::{Undocumented, members, module, names, problem_marker, source, with_item};
use heardof_syntax::Errors;
use heardof_syntax::items::{self, Helper, Members, Methods, Pure};
use heardof_syntax::lower::hidden_name;
use heardof_syntax::mentions::Owner;
use heardof_syntax::valid::no_arguments;
use proc_macro2::{Ident, TokenStream};
use quote::{ToTokens, quote};
use syn::ext::IdentExt;
use syn::{ImplItem, Item};

/// The expansion.
pub(crate) fn expand(args: TokenStream, tokens: TokenStream) -> TokenStream {
    with_item(tokens, |item, errors| {
        if !items::is_function_or_problem(&item) {
            no_arguments("pure", &args, errors);
        }
        Ok(match item {
            Item::Mod(item) => {
                no_arguments("pure", &args, errors);
                module::expand(item)
            }
            Item::Const(mut item) => {
                let twin = items::constant(&mut item, errors).map(|helper| twin(&helper, errors));
                quote!(#item #twin)
            }
            Item::Use(item) => {
                let twins: TokenStream =
                    items::comparisons(&item, errors).iter().map(of_comparison).collect();
                quote!(#item #twins)
            }
            Item::Impl(item) if Members::are(&item) => match Members::read(item.clone(), errors) {
                Some(read) => members::expand(&read, errors),
                None => item.into_token_stream(),
            },
            other => match items::pure(&args, other, errors)? {
                Pure::Helper(helper) => {
                    [helper.item.to_token_stream(), twin(&helper, errors)].into_iter().collect()
                }
                Pure::Methods(methods) => of_methods(&methods, errors),
                Pure::Chain(item) => item.into_token_stream(),
            },
        })
    })
}

/// The hidden function that knows the text of a helper.
fn twin(Helper { item, function }: &Helper, errors: &Errors) -> TokenStream {
    let checks = names::checks(Owner::Function(item), [function], errors);
    let source = source([function], errors);
    let (hidden, name) = (hidden_name(&item.sig.ident), item.sig.ident.unraw().to_string());
    let doc = format!("The text of `{name}`.");
    quote! {
        #[doc = #doc]
        #Undocumented
        #[allow(non_snake_case)]
        #[inline]
        pub fn #hidden() -> ::heardof::__private::Source { #checks #source }
    }
}

/// The twin of `std::cmp::min` or `max`. Assembly replaces each call of a native function without a
/// reason by the method.
fn of_comparison(name: &Ident) -> TokenStream {
    let (hidden, text) = (hidden_name(name), format!("(native {name} (a b) \"\")"));
    quote!(#Undocumented pub fn #hidden() -> ::heardof::__private::Source { ::heardof::__private::text(#text) })
}

fn of_methods(Methods { item, problem, functions }: &Methods, errors: &Errors) -> TokenStream {
    let marker = problem_marker(problem);
    let (generics, _, bounds) = item.generics.split_for_impl();
    let ty = &item.self_ty;
    let checks = names::checks(Owner::Impl(item), functions, errors);
    let source = source(functions, errors);
    let called = functions.iter().filter(|_| errors.is_empty()).flat_map(|f| &f.calls);
    let own = item
        .items
        .iter()
        .filter_map(|member| if let ImplItem::Fn(f) = member { Some(&f.sig.ident) } else { None });
    let hiding = members::hiding(item, &own.clone().collect::<Vec<_>>());
    let of_problem = own
        .filter(|name| called.clone().any(|call| name.unraw() == call))
        .map(|name| names::is_of_problem(problem, name));
    quote! {
        #item
        #checks
        #[automatically_derived]
        impl #generics ::heardof::__private::MethodsOf<#marker> for #ty #bounds {
            #[inline]
            fn source() -> ::heardof::__private::Source { #(#of_problem)* ::heardof::__private::with_helpers(#source, #hiding) }
        }
    }
}
