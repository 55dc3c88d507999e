//! `#[problem] pub trait Consensus: Process { .. }`: a specification stated once. Marked functions
//! have bodies and are taken over by `#[spec(Consensus)]`; the others are methods that each
//! algorithm gives by `#[pure] impl Consensus for ..`.

use super::spec::register;
use super::{Undocumented, names, problem_marker, with_item, with_supertraits};
use heardof_syntax::items;
use heardof_syntax::mentions::Owner;
use proc_macro2::TokenStream;
use quote::{ToTokens, quote, quote_spanned};
use syn::ext::IdentExt;
use syn::{ItemTrait, Path, TraitItem, parse_quote};

/// The expansion.
pub(crate) fn expand(args: TokenStream, tokens: TokenStream) -> TokenStream {
    with_item(tokens, |item, errors| {
        let items::Problem { mut item, marked } = items::problem(&args, item, errors)?;
        let checks = names::checks(Owner::Trait(&item), marked.iter().map(|m| &m.text), errors);
        let (ident, name) = (item.ident.clone(), item.ident.unraw().to_string());
        let registered: Vec<TokenStream> = marked
            .iter()
            .map(|m| {
                let function = &m.sig.ident;
                register(
                    m,
                    Some(&name),
                    &quote_spanned!(function.span()=> <Self as #ident>::#function),
                    errors,
                )
            })
            .collect();
        item.items.push(parse_quote! {
            #Undocumented
            fn __heardof_specs() -> ::heardof::__private::std::vec::Vec<::heardof::__private::Spec<Self>>
            where
                Self: ::heardof::__private::std::marker::Sized,
            {
                ::heardof::__private::std::vec![#(#registered),*]
            }
        });
        // Generic parameters have been reported.
        item.items.extend(item.generics.params.is_empty().then(|| inherited(&item)));
        let marker = problem_marker(&ident.into()).to_token_stream();
        let (visibility, about) =
            (&item.vis, format!("Stands for the problem `{name}` in `MethodsOf`."));
        Ok(quote! {
            #item
            #checks
            #[doc = #about]
            #Undocumented
            #visibility struct #marker;
        })
    })
}

/// The function that returns the specification functions of a problem and of its supertraits.
///
/// A macro cannot tell which supertraits are problems. A function of a bound takes precedence over
/// one of another trait in scope, so a local trait supplies an empty list for the others.
fn inherited(problem: &ItemTrait) -> TraitItem {
    let (ident, own) = (&problem.ident, with_supertraits(&Path::from(problem.ident.clone())));
    let specs = |of: TokenStream| quote!(::heardof::__private::std::vec::Vec<::heardof::__private::Spec<#of>>);
    let (of_self, sized) = (specs(quote!(Self)), quote!(::heardof::__private::std::marker::Sized));
    let lists = items::supertraits(problem).into_iter().map(|supertrait| {
        match with_supertraits(supertrait) {
            function if function == own => quote!(<Self as #supertrait>::#function()),
            function => quote!({
                #[allow(dead_code, non_snake_case)]
                trait __NoProblem: ::heardof::__private::Process {
                    fn #function() -> #of_self { ::heardof::__private::std::vec![] }
                }
                impl<__P: ::heardof::__private::Process> __NoProblem for __P {}
                Self::#function()
            }),
        }
    });
    parse_quote! {
        #Undocumented
        #[allow(non_snake_case)]
        fn #own() -> #of_self where Self: #sized {
            ::heardof::__private::concatenated([<Self as #ident>::__heardof_specs(), #(#lists),*])
        }
    }
}
