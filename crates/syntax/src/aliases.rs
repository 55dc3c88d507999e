//! Expands type aliases at the start of paths, because the translation knows a path by its spelling.
//!
//! Example: beside `type Ids = Set<Pid>;`, `Ids::new()` becomes `Set::<Pid>::new()`. The alias has to
//! be in the module of the item, so that its right side means the same in both places.
//!
//! An alias of a `Result` is also expanded after `->`, because that type decides what `?` means.

use crate::lower::names::path_of;
use crate::lower::types::has_name;
use crate::visit::{self, Visit};
use proc_macro2::{Delimiter, Group, Ident, Spacing, Span, TokenStream, TokenTree};
use quote::ToTokens;
use syn::ext::IdentExt;
use syn::{Item, ItemType, PathArguments, Type, UseTree};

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
        self.has_items |= !matches!(item, Item::Const(_) | Item::Use(_));
        visit::visit_item(self, item);
    }

    fn visit_use_tree(&mut self, tree: &UseTree) {
        match tree {
            UseTree::Name(leaf) => self.parameters.push(leaf.ident.unraw().to_string()),
            UseTree::Rename(leaf) => self.parameters.push(leaf.rename.unraw().to_string()),
            // `use a::{self}` declares `a`.
            UseTree::Path(path)
                if matches!(*path.tree, UseTree::Group(_))
                    && has_name(path.tree.to_token_stream(), &["self"]) =>
            {
                self.parameters.push(path.ident.unraw().to_string());
            }
            UseTree::Path(_) | UseTree::Glob(_) | UseTree::Group(_) => {}
        }
        visit::visit_use_tree(self, tree);
    }
}

/// The tokens after one step of expansion; `None` if they stay the same.
fn expanded(tokens: TokenStream, aliases: &[&ItemType]) -> Option<TokenStream> {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    let mut result = TokenStream::new();
    let mut has_changed = false;
    let mut remaining = tokens.iter().enumerate();
    while let Some((k, token)) = remaining.next() {
        let replacement = match token {
            TokenTree::Ident(word)
                if word == "use" && !tokens.get(k + 1).is_some_and(|next| is_sign(next, '<')) =>
            {
                // An import keeps its paths: they need not start in the module.
                let import = remaining.by_ref().map(|(_, token)| token.clone());
                let rest = import.take_while(|token| !is_sign(token, ';'));
                result.extend([token.clone()].into_iter().chain(rest));
                result.extend(quote::quote!(;));
                continue;
            }
            TokenTree::Ident(name)
                if let Some((ty, length)) =
                    returned(&tokens[..k], name, &tokens[k + 1..], aliases) =>
            {
                remaining.by_ref().take(length).for_each(drop);
                Some(ty)
            }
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

fn is_sign(token: &TokenTree, sign: char) -> bool {
    matches!(token, TokenTree::Punct(punct) if punct.as_char() == sign)
}

/// The type that a name between these tokens stands for, if it is an alias of a `Result` after `->`,
/// and how many of the tokens `after` it are its arguments.
fn returned(
    before: &[TokenTree],
    name: &Ident,
    after: &[TokenTree],
    aliases: &[&ItemType],
) -> Option<(TokenStream, usize)> {
    let [minus, greater] = before.last_chunk()?;
    let is_returned = is_sign(minus, '-') && is_sign(greater, '>');
    let find = |name: &Ident| aliases.iter().find(|alias| alias.ident.unraw() == name.unraw());
    let alias = find(name).filter(|_| is_returned && name != "Result")?;

    let last = |alias: &ItemType| Some(path_of(&alias.ty)?.segments.last()?.ident.clone());
    let chain = std::iter::successors(last(alias), |name| last(find(name)?));
    if after.first().is_some_and(|next| is_sign(next, ':'))
        || !chain.take(MAX_CHAIN).any(|name| name == "Result")
    {
        return None;
    }

    let (given, length) = type_arguments(after);
    let parameters: Vec<&Ident> = alias.generics.type_params().map(|p| &p.ident).collect();
    let argument = |word: &Ident| Some(given[parameters.iter().position(|p| *p == word)?].clone());
    (parameters.len() == given.len() && alias.generics.params.len() == given.len())
        .then(|| (substituted(alias.ty.to_token_stream(), &argument, name.span()), length))
}

/// The list `<A, B>` at the start of these tokens, and its number of tokens.
fn type_arguments(tokens: &[TokenTree]) -> (Vec<TokenStream>, usize) {
    let mut arguments = vec![TokenStream::new()];
    let mut depth = 0;
    for (k, token) in tokens.iter().enumerate() {
        depth += i32::from(is_sign(token, '<')) - i32::from(is_sign(token, '>'));
        match (k, depth) {
            (0, ..=0) => break,
            (0, _) => {}
            (_, 0) => return (arguments, k + 1),
            (_, 1) if is_sign(token, ',') => arguments.push(TokenStream::new()),
            _ => arguments.last_mut().expect("there is a first one").extend([token.clone()]),
        }
    }
    (vec![], 0)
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
    let is_parameter =
        |name: &Ident| alias.generics.type_params().any(|p| p.ident.unraw() == name.unraw());
    let placeholder =
        |name: &Ident| is_parameter(name).then(|| Ident::new("_", at).into_token_stream());
    Some(substituted(path.into_token_stream(), &placeholder, at))
}

/// The tokens at the position `at`, with what `argument` gives for a name.
fn substituted(
    tokens: TokenStream,
    argument: &dyn Fn(&Ident) -> Option<TokenStream>,
    at: Span,
) -> TokenStream {
    let one = |mut token: TokenTree| match &token {
        TokenTree::Ident(name) if let Some(given) = argument(name) => given,
        TokenTree::Group(group) => {
            regrouped(group.delimiter(), substituted(group.stream(), argument, at), at).into()
        }
        _ => {
            token.set_span(at);
            token.into()
        }
    };
    tokens.into_iter().map(one).collect()
}

fn regrouped(delimiter: Delimiter, tokens: TokenStream, at: Span) -> TokenTree {
    let mut group = Group::new(delimiter, tokens);
    group.set_span(at);
    group.into()
}
