//! `derive(State)`: all of `Data`, and the trait `State`: the fields with their marks, parameters,
//! requests, documentation.

use super::data;
use super::derive::part;
use heardof_syntax::Errors;
use heardof_syntax::items::{self, Shape, StateField};
use proc_macro2::TokenStream;
use quote::{ToTokens, quote};
use syn::{DeriveInput, parse_quote};

/// The expansion.
pub(crate) fn expand(tokens: TokenStream) -> TokenStream {
    let mut errors = Errors::default();
    let input = match syn::parse2::<DeriveInput>(tokens) {
        Ok(input) => input,
        Err(error) => return error.into_compile_error(),
    };
    let Some(state) = items::state(&input, &mut errors) else { return errors.into_tokens() };
    let items::State { shape, parameters, request, fields, doc } = &state;
    let there = fields.iter().filter(|f| f.output).map(|StateField { ident, ty, .. }| {
        let there = part(ty, "there");
        quote!(#there(&self.#ident))
    });
    let there = if fields.iter().any(|f| f.output) { quote!(#(#there)&&*) } else { quote!(false) };
    let sequences = fields.iter().filter(|f| f.output).map(|StateField { ident, ty, .. }| {
        let sequence = part(ty, "sequence");
        quote!(.or(#sequence(&self.#ident)))
    });
    // Outputs are asked for most often.
    let by_use = fields.iter().filter(|f| f.output).chain(fields.iter().filter(|f| !f.output));
    let outputs = by_use.map(|StateField { name, ident, ty, .. }| {
        let suffix = part(ty, "suffix");
        quote!(#name => #suffix(&self.#ident, _skip),)
    });
    let ghosts = fields.iter().filter(|f| f.ghost).map(|StateField { name, ident, ty, .. }| {
        let shorten = part(ty, "shorten_to");
        quote!(if _field == #name { #shorten(&mut self.#ident, _count) })
    });
    let lists = fields.iter().filter(|f| f.ghost).map(|StateField { name, ident, ty, .. }| {
        let empty = part(ty, "empty_list");
        quote!(_field == #name && #empty(&mut self.#ident))
    });
    let fields = fields.iter().map(|StateField { name, ty, output, ghost, .. }| {
        let sort = part(ty, "its_sort");
        quote!(::heardof::__private::Field { name: #name, sort: #sort(), output: #output, ghost: #ghost })
    });
    let data = data::implement(shape, &input);
    let errors = errors.into_tokens();
    let state = implement(
        shape,
        quote! {
            type Parameters = #parameters;
            type Request = #request;
            fn doc() -> &'static str { #doc }
            #[inline]
            fn fields() -> ::heardof::__private::std::vec::Vec<::heardof::__private::Field> {
                ::heardof::__private::std::vec![#(#fields),*]
            }
            fn settled(&self) -> bool { #there }
            #[inline]
            fn heardof_output(&self, field: &str, _skip: usize) -> ::heardof::__private::std::option::Option<::heardof::__private::Datum> {
                match field {
                    #(#outputs)*
                    _ => ::heardof::__private::std::option::Option::None,
                }
            }
            #[inline]
            fn heardof_shorten_ghost(&mut self, _field: &str, _count: usize) { #(#ghosts)* }
            #[inline]
            fn heardof_empty_ghost(&mut self, _field: &str) -> bool { false #(|| #lists)* }
            fn heardof_stream(&self) -> ::heardof::__private::std::option::Option<&dyn ::heardof::__private::Sequence> {
                ::heardof::__private::std::option::Option::None #(#sequences)*
            }
        },
    );
    quote!(#data #state #errors)
}

/// `impl State`, with the bounds under which the type is a `Value`.
fn implement(shape: &Shape, body: TokenStream) -> TokenStream {
    let mut generics = shape.generics.clone();
    let (ident, types) = (&shape.ident, shape.generics.split_for_impl().1.to_token_stream());
    let params: Vec<_> = generics.type_params().map(|p| p.ident.clone()).collect();
    if !params.is_empty() {
        let clause = generics.make_where_clause();
        for param in &params {
            clause.predicates.push(parse_quote!(#param: ::heardof::__private::Value));
        }
        clause.predicates.push(parse_quote!(#ident #types: ::heardof::__private::Value));
    }
    let (generics, types, bounds) = generics.split_for_impl();
    quote! {
        #[automatically_derived]
        impl #generics ::heardof::__private::State for #ident #types #bounds { #body }
    }
}
