//! The texts of a type's own functions, and how the algorithm finds them.
//!
//! A call such as `Entry::new(..)` names a hidden twin, as that of a helper does. A call of a
//! method does not name its type. So the derive asks the type for its methods and its `default`: a
//! `#[pure] impl` answers with an inherent function, which hides the provided one of the trait
//! `NoMembers`. Hidden functions are declared for the type argument `Universal`, so that a path to
//! them needs no arguments.

use super::{Undocumented, names, process, source};
use heardof_syntax::Errors;
use heardof_syntax::items::{Helper, Members, Shape, derived_default, is_sequential, overrides};
use heardof_syntax::lower::hidden_member;
use heardof_syntax::mentions::Owner;
use proc_macro2::{Group, Ident, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote, quote_spanned};
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{Data, DeriveInput, Generics, ItemImpl, TypeParamBound};

/// rustc shows this name if a type has two blocks with methods.
const METHODS: &str = "__heardof_put_all_methods_into_one_pure_impl";

/// What stands beside a `#[pure] impl` of a type, of `Default` or of `Sequential`.
pub(crate) fn expand(
    Members { item, owner, helpers, .. }: &Members,
    errors: &Errors,
) -> TokenStream {
    let (private, ty) =
        (quote!(::heardof::__private), universal(item.self_ty.to_token_stream(), &item.generics));
    let Some(of) = owner.segments.last().map(|last| &last.ident) else {
        return item.to_token_stream();
    };
    let twins = helpers.iter().map(|Helper { item, function }| {
        let (twin, checks) = (
            hidden_member(of, &item.sig.ident),
            names::checks(Owner::Function(item), [function], errors),
        );
        let source = source([function], errors);
        quote!(#Undocumented pub fn #twin() -> #private::Source { #checks #source })
    });
    let names = helpers
        .iter()
        .map(|helper| &helper.item.sig)
        .filter(|sig| sig.receiver().is_some() || item.trait_.is_some());
    let names: Vec<&Ident> = names.map(|sig| &sig.ident).collect();
    let offers = names.iter().map(|name| {
        let (twin, of, name) =
            (hidden_member(of, name), of.unraw().to_string(), name.unraw().to_string());
        quote!(__declarations.compiled_member(#of, #name, || #private::texts(Self::#twin()));)
    });
    // Generic code calls the functions of `JoinSemilattice`, and the tools would take them for
    // these.
    let lattice = names.iter().filter(|name| **name == "join" || **name == "leq");
    let lattice =
        lattice.map(|name| quote_spanned!(name.span()=> <Self as ::heardof::__private::RenameThisMethodOfTheSemilattice<_>>::check();));
    let answer = match &item.trait_ {
        None => METHODS,
        Some((path, _)) if is_sequential(path) => "__heardof_sequential",
        Some(_) => "__heardof_default",
    };
    let is_object = item.trait_.as_ref().is_some_and(|(path, _)| is_sequential(path));
    let object = is_object.then(|| declare_implementation(of, item));
    let answer = Ident::new(answer, item.self_ty.span());
    let answer = (!names.is_empty()).then(|| {
        let body = quote!(#(#lattice)* #private::std::option::Option::Some(|__declarations| { #(#offers)* #object }));
        quote_spanned!(item.self_ty.span()=> #Undocumented pub fn #answer<__T>(_: __T) -> ::heardof::__private::Offer { #body })
    });
    quote! {
        #item
        #[allow(non_snake_case, dead_code)]
        impl #ty { #(#twins)* #answer }
    }
}

/// The statement that declares `impl Sequential` for the type `of`.
fn declare_implementation(of: &Ident, item: &ItemImpl) -> TokenStream {
    let name = of.unraw().to_string();
    let [has_advance, has_due] = ["advance", "due"].map(|method| overrides(item, method));
    let surroundings = process::surroundings(item.impl_token.span).unwrap_or_default();
    quote! {
        __declarations.object(#name, ::heardof::__private::object::Implementation {
            has_advance: #has_advance,
            has_due: #has_due,
            surroundings: #surroundings,
        });
    }
}

/// The statements with which the derive declares the methods and the `default` of a type.
pub(crate) fn declare(shape: &Shape, input: &DeriveInput) -> TokenStream {
    let (private, ident, methods) =
        (quote!(::heardof::__private), &shape.ident, Ident::new(METHODS, Span::call_site()));
    let (name, this) =
        (ident.unraw().to_string(), quote!(#private::std::marker::PhantomData::<Self>));
    let derived = derived(shape, input).unwrap_or_else(|| quote!(#private::std::vec![]));
    quote! {
        #[allow(unused_imports)]
        use #private::{NoMembers as _, Unknown as _};
        #private::declare_members(__declarations, #name, #ident::#methods(#this), #ident::__heardof_default(#this), || #derived);
        #private::declare_offer(__declarations, #ident::__heardof_sequential(#this));
        #private::declare_offer(__declarations, #ident::__heardof_claims(#this));
    }
}

/// The text of a derived `Default`, as a `Vec<String>`. A derive does not see the derives beside
/// it, so this tests at run time whether the type's default is what the text says.
fn derived(shape: &Shape, input: &DeriveInput) -> Option<TokenStream> {
    let (private, ident, text) =
        (quote!(::heardof::__private), &shape.ident, derived_default(input)?);
    let arguments = shape.generics.split_for_impl().1;
    let ty = if admits_universal(&shape.generics) {
        universal(quote!(#ident #arguments), &shape.generics)
    } else {
        quote!(Self)
    };
    let agrees = match &input.data {
        Data::Enum(data) => {
            let variant = &data
                .variants
                .iter()
                .find(|v| v.attrs.iter().any(|attr| attr.path().is_ident("default")))?
                .ident;
            quote!(#private::std::matches!(__value, #ident::#variant { .. }))
        }
        _ => {
            let fields = shape
                .variants
                .iter()
                .flat_map(|variant| &variant.fields)
                .map(|field| &field.member);
            quote!(true #(&& #private::Probe::of(&__value.#fields).is_default(&__value.#fields))*)
        }
    };
    Some(
        quote!(#private::text_if(#private::Probe::<#ty>::default_value().is_some_and(|__value| #agrees), #text)),
    )
}

/// An expression for the helpers of a `#[pure] impl` of a problem: a note for each of its functions
/// that an inherent function hides.
///
/// The trait of the problem is not in scope in the inner module, so a name finds the inherent
/// function there, or else a constant.
pub(crate) fn hiding(item: &ItemImpl, names: &[&Ident]) -> TokenStream {
    let private = quote!(::heardof::__private);
    if !admits_universal(&item.generics)
        || item.generics.type_params().count() < item.generics.params.len()
    {
        return quote!(#private::std::vec![]);
    }
    let ty = universal(item.self_ty.to_token_stream(), &item.generics);
    let notes = names.iter().map(|name| format!("(native Self::{} () \"\")", name.unraw()));
    quote!({
        #[allow(dead_code, deprecated, non_upper_case_globals)]
        mod __probe {
            pub(super) trait Of { type State; }
            trait Absent { #(const #names: () = ();)* }
            impl<T> Absent for T {}
            pub(super) fn notes() -> #private::std::vec::Vec<fn() -> #private::Source> {
                #private::concatenated([#(#private::note_unless_unit(<<() as Of>::State>::#names, || #private::text(#notes))),*])
            }
        }
        impl __probe::Of for () { type State = #ty; }
        __probe::notes()
    })
}

/// Whether `Universal` meets the bounds of all type parameters.
fn admits_universal(generics: &Generics) -> bool {
    const KNOWN: [&str; 14] = [
        "Value",
        "JoinSemilattice",
        "Clone",
        "Copy",
        "Debug",
        "Default",
        "Eq",
        "Hash",
        "Ord",
        "PartialEq",
        "PartialOrd",
        "Send",
        "Sized",
        "Sync",
    ];
    let is_known = |bound: &&TypeParamBound| match bound {
        TypeParamBound::Trait(bound) => bound
            .path
            .segments
            .last()
            .is_some_and(|last| KNOWN.iter().any(|known| last.ident == known)),
        _ => true,
    };
    let is_on_parameter = |predicate: &syn::WherePredicate| {
        let syn::WherePredicate::Type(syn::PredicateType {
            bounded_ty: syn::Type::Path(ty), ..
        }) = predicate
        else {
            return false;
        };
        generics.type_params().any(|parameter| ty.path.is_ident(&parameter.ident))
    };
    generics.where_clause.iter().flat_map(|clause| &clause.predicates).all(is_on_parameter)
        && generics.type_params().all(|parameter| {
            heardof_syntax::items::bounds(generics, parameter).iter().all(is_known)
        })
}

/// The type with `Universal` for each type parameter.
fn universal(ty: TokenStream, generics: &Generics) -> TokenStream {
    let replace = |token: TokenTree| match token {
        TokenTree::Ident(name) if generics.type_params().any(|p| p.ident == name) => {
            quote!(::heardof::__private::Universal)
        }
        TokenTree::Group(group) => {
            Group::new(group.delimiter(), universal(group.stream(), generics)).into_token_stream()
        }
        other => other.into(),
    };
    ty.into_iter().flat_map(replace).collect()
}
