//! The macros of the standard library. The message of a panic is dropped: it is evaluated only
//! after the panic is certain.
//!
//! Example: `assert!(c, "why")` is `(if c (unit) (call $assertion))`.

use super::names::segments;
use super::text::{call, choice, op, unit};
use super::{Lower, reject};
use proc_macro2::{Delimiter, Group, Span, TokenStream};
use quote::ToTokens;
use syn::parse::ParseStream;
use syn::punctuated::Punctuated;
use syn::spanned::Spanned;
use syn::{Expr, ExprMatch, Macro, Pat, Token};

impl Lower<'_> {
    pub(super) fn macro_call(&mut self, mac: &Macro) -> String {
        let (words, at) = (segments(&mac.path), mac.path.span());
        let name = match words.as_slice() {
            [name] => name.as_str(),
            [library, name] if matches!(library.as_str(), "std" | "core" | "alloc") => {
                name.as_str()
            }
            _ => "",
        };
        let text = match name {
            "panic" | "unreachable" => Ok(call(at, "$panic", &[])),
            "vec" => {
                syn::parse2(Group::new(Delimiter::Bracket, mac.tokens.clone()).into_token_stream())
                    .map(|e: Expr| self.array(&e, at))
            }
            "matches" => mac
                .parse_body_with(|input: ParseStream<'_>| matching(input, at))
                .map(|e| self.matching(&e)),
            "assert" | "debug_assert" => self.assertion(mac, None),
            "assert_eq" | "debug_assert_eq" => self.assertion(mac, Some("==")),
            "assert_ne" | "debug_assert_ne" => self.assertion(mac, Some("!=")),
            _ => {
                let (message, help) = reject::macro_call(mac);
                return self.refuse(mac, message, help);
            }
        };
        text.unwrap_or_else(|error| {
            self.refuse(mac, format!("these are not the arguments of `{name}!`"), error.to_string())
        })
    }

    fn assertion(&mut self, mac: &Macro, comparison: Option<&str>) -> syn::Result<String> {
        let at = mac.path.span();
        let arguments = mac.parse_body_with(Punctuated::<Expr, Token![,]>::parse_terminated)?;
        let translate = |lower: &mut Self| match (comparison, arguments.first(), arguments.get(1)) {
            (None, Some(condition), _) => Ok(lower.value(condition)),
            (Some(symbol), Some(left), Some(right)) => {
                Ok(op(at, symbol, &lower.read(left), &lower.read(right)))
            }
            _ => Err(syn::Error::new(at, "write what is asserted")),
        };
        // A release build skips a debug assertion, so it must not change anything.
        let is_optional = segments(&mac.path).iter().any(|word| word.starts_with("debug_"));
        let condition = if is_optional { self.frozen(translate) } else { translate(self) }?;
        Ok(choice(at, &condition, &unit(at), &call(at, "$assertion", &[])))
    }
}

/// The `match` that `matches!` with these arguments stands for.
fn matching(input: ParseStream<'_>, at: Span) -> syn::Result<ExprMatch> {
    let value: Expr = input.parse()?;
    input.parse::<Token![,]>()?;
    let pattern = Pat::parse_multi_with_leading_vert(input)?;
    let guard = match input.parse::<Option<Token![if]>>()? {
        Some(word) => input.parse::<Expr>().map(|guard| quote::quote!(#word #guard))?,
        None => TokenStream::new(),
    };
    input.parse::<Option<Token![,]>>()?;
    syn::parse2(quote::quote_spanned!(at=> match (#value) { #pattern #guard => true, _ => false }))
}
