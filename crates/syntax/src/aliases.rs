//! Expands type aliases at the start of paths, because the translation knows a path by its spelling.
//!
//! Example: beside `type Ids = Set<Pid>;`, `Ids::new()` becomes `Set::<Pid>::new()`. The alias has to
//! be in the module of the item, so that its right side means the same in both places.

use crate::lower::types::has_name;
use proc_macro2::{Delimiter, Group, Ident, Spacing, Span, TokenStream, TokenTree};
use quote::ToTokens;
use syn::ext::IdentExt;
use syn::visit::{self, Visit};
use syn::{Item, ItemType, PathArguments, Type};

/// How many aliases may refer to each other in a chain.
const MAX_CHAIN: usize = 8;

/// Expands these aliases in the item, as far as the item gives no name in them another meaning.
pub fn expand(item: &mut Item, aliases: &[ItemType]) {
    if aliases.is_empty() {
        return;
    }
    let mut declared = Declared::default();
    visit::visit_item(&mut declared, item);
    if declared.has_items {
        return;
    }

    let parameters: Vec<&str> = declared.parameters.iter().map(String::as_str).collect();
    let is_shadowed = |tokens: &dyn ToTokens| has_name(tokens.to_token_stream(), &parameters);
    let aliases: Vec<&ItemType> = aliases
        .iter()
        .filter(|alias| {
            !is_shadowed(&alias.ident) && !is_shadowed(&target(alias, Span::call_site()))
        })
        .collect();

    for _ in 0..MAX_CHAIN {
        let Some(Ok(next)) = expanded(item.to_token_stream(), &aliases).map(syn::parse2) else {
            return;
        };
        *item = next;
    }
}

/// What may declare the name of a type inside an item.
#[derive(Default)]
struct Declared {
    parameters: Vec<String>,
    has_items: bool,
}

impl Visit<'_> for Declared {
    fn visit_type_param(&mut self, parameter: &syn::TypeParam) {
        self.parameters.push(parameter.ident.unraw().to_string());
    }

    fn visit_item(&mut self, item: &Item) {
        self.has_items |= !matches!(item, Item::Const(_));
        visit::visit_item(self, item);
    }
}

/// The tokens after one step of expansion; `None` if they stay the same.
fn expanded(tokens: TokenStream, aliases: &[&ItemType]) -> Option<TokenStream> {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    let mut result = TokenStream::new();
    let mut has_changed = false;
    for (k, token) in tokens.iter().enumerate() {
        let replacement = match token {
            TokenTree::Group(group) => expanded(group.stream(), aliases)
                .map(|inner| regrouped(group.delimiter(), inner, group.span()).into()),
            TokenTree::Ident(name) if starts_path(&tokens[..k], &tokens[k + 1..]) => {
                let alias = aliases.iter().find(|alias| alias.ident.unraw() == name.unraw());
                alias.and_then(|alias| target(alias, name.span()))
            }
            _ => None,
        };
        has_changed |= replacement.is_some();
        result.extend(replacement.unwrap_or_else(|| token.clone().into()));
    }
    has_changed.then_some(result)
}

/// Whether a name between these tokens is the first of several in a path. Inference resolves
/// `Alias::default` without help.
fn starts_path(before: &[TokenTree], after: &[TokenTree]) -> bool {
    let is_separator = |pair: &[TokenTree; 2]| {
        let [TokenTree::Punct(first), TokenTree::Punct(second)] = pair else { return false };
        first.as_char() == ':' && first.spacing() == Spacing::Joint && second.as_char() == ':'
    };
    !before.last_chunk().is_some_and(is_separator)
        && after.first_chunk().is_some_and(is_separator)
        && matches!(after.get(2), Some(TokenTree::Ident(member)) if member != "default")
}

/// The right side of an alias as the start of an expression, at the position `at`.
fn target(alias: &ItemType, at: Span) -> Option<TokenStream> {
    let Type::Path(ty) = &*alias.ty else { return None };
    let mut path = ty.qself.is_none().then(|| ty.path.clone())?;
    if let PathArguments::AngleBracketed(list) = &mut path.segments.last_mut()?.arguments {
        list.colon2_token = Some(Default::default());
    }
    Some(instantiated(path.into_token_stream(), alias, at))
}

/// The tokens at the position `at`, with `_` for the parameters of the alias.
fn instantiated(tokens: TokenStream, alias: &ItemType, at: Span) -> TokenStream {
    let is_parameter =
        |name: &Ident| alias.generics.type_params().any(|p| p.ident.unraw() == name.unraw());
    let one = |mut token: TokenTree| match &token {
        TokenTree::Ident(name) if is_parameter(name) => Ident::new("_", at).into(),
        TokenTree::Group(group) => {
            regrouped(group.delimiter(), instantiated(group.stream(), alias, at), at)
        }
        _ => {
            token.set_span(at);
            token
        }
    };
    tokens.into_iter().map(one).collect()
}

fn regrouped(delimiter: Delimiter, tokens: TokenStream, at: Span) -> TokenTree {
    let mut group = Group::new(delimiter, tokens);
    group.set_span(at);
    group.into()
}
