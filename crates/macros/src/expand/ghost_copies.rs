//! The `update` of a component without the copies that it keeps for its specification. For example,
//! `Replicated` has `p.before.push(p.object.clone());`, which would copy the object for each call.
//!
//! The second function skips such a statement if `before` is a ghost field, and empties that field.
//! It is written only if `update` uses the field in no other way. So its effect is that of `update`
//! followed by a change of the field, which an inert ghost field allows.

use proc_macro2::{Delimiter, Group, Ident, TokenStream, TokenTree};
use quote::{ToTokens, format_ident, quote};
use syn::ext::IdentExt;
use syn::{FnArg, ImplItem, ItemImpl, Pat, parse_quote};

/// The tokens of `p.before.push(..);`
const STATEMENT_LENGTH: usize = 7;

/// `heardof_update_without_copies`, if this is a component whose `update` has such a statement.
pub(super) fn update_without(item: &ItemImpl) -> Option<ImplItem> {
    let functions = || {
        item.items.iter().filter_map(|item| match item {
            ImplItem::Fn(function) => Some(function),
            _ => None,
        })
    };
    let mut update = functions().find(|function| function.sig.ident == "update")?.clone();
    // A round has a mailbox, and the copies of a component have keys.
    if update.sig.inputs.len() != 2 || functions().any(|function| function.sig.ident == "keys") {
        return None;
    }
    let Some(FnArg::Typed(first)) = update.sig.inputs.first() else { return None };
    let Pat::Ident(state) = &*first.pat else { return None };

    let mut rewriter =
        Rewriter { state: &state.ident, filled: vec![], used: vec![], is_whole: false };
    let body = rewriter.rewrite(update.block.to_token_stream(), false);
    let Rewriter { state, filled, used, is_whole } = rewriter;
    if filled.is_empty() || is_whole || filled.iter().any(|field| used.contains(field)) {
        return None;
    }

    update.block = parse_quote!({
        let __kept = [#(!::heardof::__private::State::heardof_empty_ghost(#state, #filled)),*];
        #body
    });
    update.sig.ident = format_ident!("heardof_update_without_copies");
    Some(ImplItem::Fn(update))
}

struct Rewriter<'a> {
    state: &'a Ident,
    /// The field of each such statement, and the fields that occur anywhere else.
    filled: Vec<String>,
    used: Vec<String>,
    /// The state occurs without a field: it is passed on, or its name is bound again.
    is_whole: bool,
}

impl Rewriter<'_> {
    fn rewrite(&mut self, tokens: TokenStream, is_block: bool) -> TokenStream {
        let tokens = Vec::from_iter(tokens);
        let mut out = TokenStream::new();
        let mut at = 0;

        while let Some(token) = tokens.get(at) {
            let begins_statement = is_block && tokens[..at].last().is_none_or(ends_statement);
            if let Some(field) = self.filled_field(&tokens[at..]).filter(|_| begins_statement) {
                let (statement, k) = (&tokens[at..at + STATEMENT_LENGTH], self.filled.len());
                out.extend(quote!(if __kept[#k] { #(#statement)* }));
                self.filled.push(field);
                at += STATEMENT_LENGTH;
                continue;
            }

            match token {
                TokenTree::Group(group) => {
                    let inner = self.rewrite(group.stream(), group.delimiter() == Delimiter::Brace);
                    let mut rewritten = Group::new(group.delimiter(), inner);
                    rewritten.set_span(group.span());
                    out.extend([TokenTree::Group(rewritten)]);
                }
                _ => {
                    self.note_use(&tokens[at..]);
                    out.extend([token.clone()]);
                }
            }
            at += 1;
        }
        out
    }

    fn note_use(&mut self, tokens: &[TokenTree]) {
        if !matches!(&tokens[0], TokenTree::Ident(name) if name.unraw() == self.state.unraw()) {
            return;
        }

        let is_method = |rest: &[TokenTree]| match rest.first() {
            Some(TokenTree::Group(group)) => group.delimiter() == Delimiter::Parenthesis,
            next => next.is_some_and(|token| is(token, ":")),
        };
        match self.field(tokens) {
            Some((field, rest)) if !is_method(rest) => self.used.push(field),
            _ => self.is_whole = true,
        }
    }

    /// Splits `p.field` off.
    fn field<'t>(&self, tokens: &'t [TokenTree]) -> Option<(String, &'t [TokenTree])> {
        let [TokenTree::Ident(state), dot, TokenTree::Ident(field), rest @ ..] = tokens else {
            return None;
        };
        (state == self.state && is(dot, ".")).then(|| (field.unraw().to_string(), rest))
    }

    /// The first field, if the tokens begin with `p.first.push(p.second.clone());`
    fn filled_field(&mut self, tokens: &[TokenTree]) -> Option<String> {
        let (filled, [dot, push, TokenTree::Group(argument), end, ..]) = self.field(tokens)? else {
            return None;
        };
        let argument = Vec::from_iter(argument.stream());
        let (copied, [other_dot, clone, call]) = self.field(&argument)? else { return None };

        let found = [dot, push, end, other_dot, clone, call];
        let is_copy = found.into_iter().zip([".", "push", ";", ".", "clone", "()"]);
        is_copy.into_iter().all(|(token, text)| is(token, text)).then(|| {
            self.used.push(copied);
            filled
        })
    }
}

fn is(token: &TokenTree, text: &str) -> bool {
    token.to_string() == text
}

fn ends_statement(token: &TokenTree) -> bool {
    match token {
        TokenTree::Group(group) => group.delimiter() == Delimiter::Brace,
        _ => is(token, ";"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_is_skipped_only_if_the_update_cannot_see_that() {
        let copy = quote!(p.before.push(p.object.clone()););
        for (body, is_written) in [
            (quote!(if p.is_new { #copy p.object.apply(); }), true),
            (quote!(p.count += 1;), false),
            (quote!(p.before.push(p.object.next());), false),
            (quote!(other.p.before.push(p.object.clone());), false),
            (quote!(#copy p.count = p.before.len();), false),
            (quote!(#copy p.count_copies();), false),
            (quote!(#copy count_copies(p);), false),
            (quote!(let p = &mut p.inner; #copy), false),
        ] {
            let item = parse_quote!(impl Component<P> for C {
                fn update(p: &mut P, ctx: &Context) { #body }
            });
            assert_eq!(update_without(&item).is_some(), is_written, "{body}");
        }
    }
}
