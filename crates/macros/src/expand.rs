//! From a parsed item to what stands beside it. One file for each attribute; every expansion
//! re-emits its item, with the marks taken off, and implements the traits of the core crate, with
//! an empty text if there are errors, so that one mistake shows once.
//!
//! Worked example: `#[round] impl<V: Value> Round<X<V>> for Propose { .. }` is re-emitted, and
//! beside it
//!
//! ```text
//! impl<V: Value> ::heardof::__private::RoundText<X<V>> for Propose {
//!     fn source() -> ::heardof::__private::Source {
//!         ::heardof::__private::Source { text: "(fn send (p _ctx) ..)\n(fn update ..)", helpers: vec![] }
//!     }
//!     fn doc() -> &'static str { ".." }
//! }
//! ```
//!
//! Everything is named through `::heardof::__private`, so that a user's own names cannot come in
//! between. Functions that only the tools call are `#[inline]`, so that rustc generates their code
//! only in a crate that uses them.

mod claims;
mod composite;
pub(crate) mod data;
pub(crate) mod derive;
mod members;
mod module;
mod names;
pub(crate) mod native;
pub(crate) mod problem;
pub(crate) mod process;
pub(crate) mod pure;
pub(crate) mod round;
pub(crate) mod spec;
pub(crate) mod state;

use heardof_syntax::Errors;
use heardof_syntax::items::Read;
use heardof_syntax::lower::Lowered;
use heardof_syntax::lower::types::{UNRESOLVED, needs_exact_types};
use proc_macro2::{Span, TokenStream};
use quote::{ToTokens, format_ident, quote, quote_spanned};
use std::collections::BTreeSet;
use syn::{Item, Path, PathArguments};

/// Reads the item of an attribute and writes what stands beside it, with the errors. Tokens that
/// are no item, and an item on which the attribute does not belong, are given back as they were.
fn with_item(
    tokens: TokenStream,
    expand: impl FnOnce(Item, &mut Errors) -> Read<TokenStream>,
) -> TokenStream {
    let mut errors = Errors::default();
    match syn::parse2::<Item>(tokens.clone()) {
        Ok(item) => {
            let expanded =
                expand(item, &mut errors).unwrap_or_else(|item| item.into_token_stream());
            with_errors(expanded, errors)
        }
        Err(error) => {
            errors.push(error);
            with_errors(tokens, errors)
        }
    }
}

/// These tokens, and the errors.
fn with_errors(tokens: TokenStream, errors: Errors) -> TokenStream {
    let errors = errors.into_tokens();
    quote!(#tokens #errors)
}

/// The expression `Source { text, helpers }`; empty if there are errors.
fn source<'a>(functions: impl IntoIterator<Item = &'a Lowered>, errors: &Errors) -> TokenStream {
    let functions: Vec<&Lowered> =
        if errors.is_empty() { functions.into_iter().collect() } else { vec![] };
    let text = functions.iter().map(|f| f.text.as_str()).collect::<Vec<_>>().join("\n");
    let mut helpers: Vec<&Path> = vec![];
    for path in functions.iter().flat_map(|f| &f.helpers) {
        if !helpers.contains(&path) {
            helpers.push(path);
        }
    }
    let is_of_duration =
        |path: &&Path| path.segments.iter().any(|segment| segment.ident == "Duration");
    let durations = helpers.iter().any(is_of_duration).then(|| {
        quote!(
            #[allow(unused_imports)]
            use ::heardof::__private::DurationTwins as _;
        )
    });
    // The span of the call: a helper without `#[pure]` is reported there.
    let helpers = helpers.into_iter().map(|path| {
        let span = path.segments.last().map_or_else(Span::call_site, |s| s.ident.span());
        quote_spanned!(span=> #path as fn() -> ::heardof::__private::Source)
    });
    let text = with_aliases(&text, &functions);
    let source = quote!(::heardof::__private::Source { text: #text, helpers: ::heardof::__private::helpers![#(#helpers),*] });
    let mut builtins: Vec<&(Path, String)> = functions.iter().flat_map(|f| &f.builtins).collect();
    builtins.dedup();
    let checks: Vec<TokenStream> =
        builtins.into_iter().filter_map(|(path, name)| names::is_ours(path, name)).collect();
    if checks.is_empty() && durations.is_none() {
        source
    } else {
        quote!({ #durations #(#checks)* #source })
    }
}

/// The expression for `text`, in which rustc supplies what the plain names of types stand for.
fn with_aliases(text: &str, functions: &[&Lowered]) -> TokenStream {
    const OF_LANGUAGE: [&str; 6] = ["Context", "Faults", "Phase", "Pid", "Progress", "String"];
    let texts = functions.iter().map(|f| &f.text).filter(|text| text.starts_with("(fn "));
    let words = texts.flat_map(|text| text.split(['"', '(', ')', '<', '>', '[', ';', ',', ' ']));
    let names: BTreeSet<&str> = words
        .filter_map(|word| word.strip_suffix(UNRESOLVED))
        .filter(|name| !OF_LANGUAGE.contains(name))
        .collect();
    let probe = |name: &str| {
        let ty = syn::parse_str::<syn::Ident>(name).ok()?;
        Some(quote!((#name, ::heardof::__private::Probe::<#ty>::sort())))
    };
    let probes: Vec<TokenStream> = names.into_iter().filter_map(probe).collect();
    if probes.is_empty() {
        return quote!(#text);
    }
    let is_exact = functions.iter().any(|f| needs_exact_types(&f.text));
    quote!({
        #[allow(unused_imports)]
        use ::heardof::__private::Unknown as _;
        ::heardof::__private::with_aliases(#text, #is_exact, &[#(#probes),*])
    })
}

/// `a::Consensus` → `a::__HeardofProblemConsensus`
fn problem_marker(problem: &Path) -> Path {
    let mut marker = problem.clone();
    if let Some(last) = marker.segments.last_mut() {
        last.ident = format_ident!("__HeardofProblem{}", last.ident, span = last.ident.span());
        last.arguments = PathArguments::None;
    }
    marker
}

/// The hidden function of a problem that returns its specification functions and those of its
/// supertraits.
fn with_supertraits(problem: &Path) -> Option<proc_macro2::Ident> {
    problem.segments.last().map(|last| format_ident!("__heardof_all_of_{}", last.ident))
}

/// The attribute that keeps a generated item out of the documentation of the user's crate.
struct Undocumented;

impl ToTokens for Undocumented {
    fn to_tokens(&self, tokens: &mut TokenStream) {
        tokens.extend(quote!(#[doc(hidden)]));
    }
}
