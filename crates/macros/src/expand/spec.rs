//! `#[spec(Consensus)] impl P { .. }`: the specification of an algorithm. Marked functions are
//! registered with their native code and their text; unmarked ones are helpers that the marked ones
//! call as `Self::name(..)`.

use super::{claims, names, problem_marker, source, with_item, with_supertraits};
use heardof_syntax::Errors;
use heardof_syntax::items::{self, Claims, Marked};
use heardof_syntax::mentions::Owner;
use heardof_syntax::parse::marks::{Mark, MarkKind};
use heardof_syntax::valid::{speaks_of, takes_process};
use proc_macro2::TokenStream;
use quote::{format_ident, quote, quote_spanned};
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{Item, Path, parse_quote};

/// The expansion.
pub(crate) fn expand(args: TokenStream, tokens: TokenStream) -> TokenStream {
    with_item(tokens, |item, errors| {
        if let Item::Impl(block) = &item
            && Claims::are(block)
        {
            let read = Claims::read(&args, block.clone(), errors).ok_or(Box::new(item))?;
            return Ok(claims::expand(&read, errors));
        }

        let may_be_object = matches!(&item, Item::Impl(block) if Claims::are_absent(&args, block));
        let items::Spec { item, problems, marked, helpers } = items::spec(&args, item, errors)?;
        let registered = marked.iter().map(|m| {
            let function = &m.sig.ident;
            register(m, None, &quote_spanned!(function.span()=> Self::#function), errors)
        });
        let specs = specs_body(&problems, registered);
        let checks = names::checks(
            Owner::Impl(&item),
            marked.iter().map(|m| &m.text).chain(&helpers),
            errors,
        );
        let helpers = (!helpers.is_empty()).then(|| source(&helpers, errors));
        let methods = problems.iter().map(|problem| {
            let marker = problem_marker(problem);
            quote_spanned!(problem.span()=> <Self as ::heardof::__private::MethodsOf<#marker>>::source())
        });
        let sources = methods.chain(helpers);
        let names =
            problems.iter().filter_map(|p| p.segments.last()).map(|s| s.ident.unraw().to_string());
        let (mut generics, ty) = (item.generics.clone(), &item.self_ty);
        if may_be_object {
            // The unused lifetime makes rustc accept a bound that does not hold.
            let bound = parse_quote!(for<'__any> #ty: ::heardof::__private::Process);
            generics.make_where_clause().predicates.push(bound);
        }
        let (generics, _, bounds) = generics.split_for_impl();
        Ok(quote! {
            #item
            #checks
            #[automatically_derived]
            impl #generics ::heardof::__private::Specified for #ty #bounds {
                #[inline]
                fn specs() -> ::heardof::__private::std::vec::Vec<::heardof::__private::Spec<Self>> { #specs }
                #[inline]
                fn sources() -> ::heardof::__private::std::vec::Vec<::heardof::__private::Source> { ::heardof::__private::helpers![#(#sources),*] }
                #[inline]
                fn problems() -> ::heardof::__private::std::vec::Vec<&'static str> { ::heardof::__private::std::vec![#(#names),*] }
                #[inline]
                fn heardof_text() -> ::heardof::__private::std::option::Option<::heardof::__private::Algorithm> {
                    #[allow(unused_imports)]
                    use ::heardof::__private::NoText as _;
                    ::heardof::__private::TextOf::<Self>::heardof_text()
                }
            }
        })
    })
}

fn specs_body(problems: &[Path], registered: impl Iterator<Item = TokenStream>) -> TokenStream {
    let inherited = problems
        .iter()
        .map(|problem| quote_spanned!(problem.span()=> <Self as #problem>::__heardof_specs()));
    let required = problems.iter().map(|problem| {
        let function = with_supertraits(problem);
        quote_spanned!(problem.span()=> <Self as #problem>::#function())
    });
    let vec = quote!(::heardof::__private::std::vec!);
    quote! {
        ::heardof::__private::specs(#vec[#(#inherited),*], #vec[#(#required),*], #vec[#(#registered),*])
    }
}

/// The expression `Spec { .. }` of one marked function. It has the span of the function, so that
/// `rustc` reports a wrong signature there.
pub(crate) fn register(
    marked: &Marked,
    problem: Option<&str>,
    path: &TokenStream,
    errors: &Errors,
) -> TokenStream {
    let Marked { sig, mark, doc, text } = marked;
    let (name, source) = (sig.ident.unraw().to_string(), source([text], errors));
    let kind = kind(mark, takes_process(sig));
    let path = wrapped(marked, path);
    let problem = match problem {
        Some(problem) => quote!(::heardof::__private::std::option::Option::Some(#problem)),
        None => quote!(::heardof::__private::std::option::Option::None),
    };
    quote_spanned! {sig.ident.span()=>
        ::heardof::__private::Spec {
            name: #name,
            kind: #kind,
            problem: #problem,
            doc: #doc,
            source: #source,
            run: ::heardof::__private::IntoSpec::<Self, _>::into_spec(#path),
        }
    }
}

/// The function at `path` with the signature that its text gets: it quantifies over its process,
/// and computes a rank without returning it.
fn wrapped(Marked { sig, mark, .. }: &Marked, path: &TokenStream) -> TokenStream {
    let (is_for_each, is_rank) = (takes_process(sig), matches!(mark.kind, MarkKind::Rank(_)));
    if !is_for_each && !is_rank {
        return path.clone();
    }

    let subjects = Vec::from_iter(sig.inputs.iter().map(speaks_of).filter(|it| it != "Pid"));
    let types = subjects.iter().map(|subject| format_ident!("{subject}"));
    let names = Vec::from_iter((0..subjects.len()).map(|k| format_ident!("__subject{k}")));
    let process = is_for_each.then(|| quote!(__process));

    let mut body = quote!(#path(#(#names,)* #process));
    if is_rank {
        body = quote!({ let _ = #body; true });
    }
    if is_for_each {
        let domain = &names[subjects.iter().position(|it| it == "HeardOf").unwrap_or(0)];
        body = quote!(#domain.forall(|#process| #body));
    }
    quote!(|#(#names: &::heardof::__private::#types<Self>),*| #body)
}

/// The mark as a value of the core's `SpecKind`.
fn kind(mark: &Mark, is_for_each: bool) -> TokenStream {
    let rounds = |paths: &[Path]| {
        let names = paths.iter().map(|round| quote_spanned!(round.span()=> <#round as ::heardof::__private::Marked<Self, _>>::rounds()));
        quote!(::heardof::__private::concatenated(::heardof::__private::std::vec![#(#names),*]))
    };
    let variant = match &mark.kind {
        MarkKind::Initial => quote!(Initial),
        MarkKind::Resilience => quote!(Resilience),
        MarkKind::Safety => quote!(Safety),
        MarkKind::Sometimes => quote!(Sometimes),
        MarkKind::RestartLimit => quote!(RestartLimit),
        MarkKind::Property => quote!(Property),
        MarkKind::Lemma(paths) => {
            let rounds = rounds(paths);
            quote!(Lemma { rounds: #rounds })
        }
        MarkKind::Fair(paths) => {
            let rounds = rounds(paths);
            quote!(Fair { rounds: #rounds, is_for_each: #is_for_each })
        }
        MarkKind::Rank(goal) => {
            let goal = goal.unraw().to_string();
            quote!(Rank {
                goal: ::heardof::__private::std::convert::From::from(#goal),
                is_for_each: #is_for_each,
            })
        }
        MarkKind::Termination if is_for_each => quote!(TerminationOfEach),
        MarkKind::Termination => quote!(Termination),
        MarkKind::Invariant => quote!(Invariant(::heardof::__private::Boundary::Phase)),
        MarkKind::Always => quote!(Invariant(::heardof::__private::Boundary::Always)),
        MarkKind::Before(paths) => {
            let rounds = rounds(paths);
            quote!(Invariant(::heardof::__private::Boundary::Before(#rounds)))
        }
        MarkKind::Liveness(paths, stage) => {
            let rounds = rounds(paths);
            let stage = match stage {
                Some(k) => quote!(::heardof::__private::std::option::Option::Some(#k)),
                None => quote!(::heardof::__private::std::option::Option::None),
            };
            quote!(Liveness { rounds: #rounds, stage: #stage })
        }
        MarkKind::Progress(stage, paths) => {
            let before = rounds(paths);
            quote!(Progress { stage: #stage, before: #before })
        }
    };
    quote!(::heardof::__private::SpecKind::#variant)
}
