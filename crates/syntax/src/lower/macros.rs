//! The macros of the standard library. The message of a panic is [dropped](super::dropped): it is
//! evaluated only after the panic is certain.
//!
//! Example: `assert!(c, "why")` is `(if c (unit) (call $assertion))`.

use super::call::Arguments;
use super::names::segments;
use super::text::{call, choice, op, unit};
use super::{Lower, reject};
use crate::inert::is_inert;
use crate::injected_bug::{Bug, injected};
use crate::visit::{self, Visit};
use proc_macro2::{Delimiter, Group, Span, TokenStream, TokenTree};
use quote::ToTokens;
use syn::parse::{ParseStream, Parser};
use syn::spanned::Spanned;
use syn::{Attribute, Expr, ExprMatch, Macro, Pat, Token};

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
        if let Some(attribute) =
            active_attribute(mac.tokens.clone()).filter(|_| !injected(Bug::CfgInMacro))
        {
            let help = "delete it: the tools cannot tell how it changes the code";
            return self.refuse(
                attribute,
                "this attribute is outside the subset in the arguments of a macro",
                help,
            );
        }

        let text = match name {
            "panic" | "unreachable" => mac
                .parse_body_with(Arguments::parse_terminated)
                .map(|message| self.failure(at, "$panic", &message, 0)),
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
        let arguments = mac.parse_body_with(Arguments::parse_terminated)?;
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
        let operands = 1 + usize::from(comparison.is_some());
        if is_optional {
            arguments.iter().take(operands).for_each(|e| self.refuse_exit(e, "a debug assertion"));
        }

        Ok(choice(at, &condition, &unit(at), &self.failure(at, "$assertion", &arguments, operands)))
    }

    /// The call of `panic`, whose message follows so many `operands` of the macro.
    fn failure(&mut self, at: Span, panic: &str, arguments: &Arguments, operands: usize) -> String {
        let message: Vec<&Expr> = arguments.iter().skip(operands).collect();
        message.iter().for_each(|e| self.refuse_exit(e, "the message of a panic"));
        self.with_message(at, &message, call(at, panic, &[]))
    }

    fn refuse_exit(&mut self, e: &Expr, place: &str) {
        let mut finder = ExitFinder(false);
        finder.visit_expr(e);
        if finder.0 {
            let message =
                format!("`return`, `?`, `break` and `continue` are outside the subset in {place}");
            self.errors.add(e, message, "bind the value with `let` first");
        }
    }
}

/// Finds the exits outside of closures.
struct ExitFinder(bool);

impl<'ast> Visit<'ast> for ExitFinder {
    fn visit_expr(&mut self, e: &'ast Expr) {
        match e {
            Expr::Return(_) | Expr::Try(_) | Expr::Break(_) | Expr::Continue(_) => self.0 = true,
            Expr::Closure(_) => {}
            _ => visit::visit_expr(self, e),
        }
    }

    fn visit_macro(&mut self, call: &'ast Macro) {
        fn has_exit(tokens: TokenStream) -> bool {
            tokens.into_iter().any(|token| match token {
                TokenTree::Group(group) => has_exit(group.stream()),
                other => {
                    matches!(other.to_string().as_str(), "return" | "?" | "break" | "continue")
                }
            })
        }
        self.0 |= has_exit(call.tokens.clone());
    }
}

/// The brackets of the first attribute that may change the code. The checks of an item do not see
/// the arguments of its macros, which are only tokens.
fn active_attribute(tokens: TokenStream) -> Option<Group> {
    let mut follows_hash = false;
    for token in tokens {
        let found = match &token {
            TokenTree::Group(group) if follows_hash => {
                let parsed = Attribute::parse_outer.parse2(quote::quote!(# #group));
                (!parsed.is_ok_and(|attributes| attributes.iter().all(is_inert)))
                    .then(|| group.clone())
            }
            TokenTree::Group(group) => active_attribute(group.stream()),
            _ => None,
        };
        if found.is_some() {
            return found;
        }
        let is = |sign| matches!(&token, TokenTree::Punct(punct) if punct.as_char() == sign);
        follows_hash = is('#') || follows_hash && is('!');
    }
    None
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
