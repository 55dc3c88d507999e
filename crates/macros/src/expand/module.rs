//! `#[pure] mod name { .. }`: writes `#[pure]` on the items that the algorithms in it use.
//!
//! A macro resolves no names, so an item counts as used if a used item calls its name. For
//! example, `majority(k)` in a round marks `fn majority`, and a `fn main` stays ordinary Rust. rustc
//! still resolves each call, and an item that lacks the attribute is an error.

use heardof_syntax::items::{self, Claims, Members, Pure};
use heardof_syntax::lower::Lowered;
use heardof_syntax::lower::imports;
use heardof_syntax::parse::attrs::{is, is_conditional};
use heardof_syntax::{Errors, aliases};
use proc_macro2::{Ident, TokenStream, TokenTree};
use quote::{ToTokens, quote};
use std::collections::BTreeSet;
use syn::ext::IdentExt;
use syn::{Attribute, ImplItem, Item, ItemImpl, ItemMod, Meta, Type, Visibility, parse_quote};

const ATTRIBUTES: [&str; 5] = ["process", "round", "spec", "problem", "pure"];

/// The expansion.
pub(crate) fn expand(mut module: ItemMod) -> TokenStream {
    if let Some((_, items)) = &mut module.content {
        let mut usage = Usage::default();
        usage.survey(items);
        loop {
            let before = usage.callees.len();
            usage.mark(items);
            if usage.callees.len() == before {
                break;
            }
        }
        usage.offer_types(items);
    }
    module.into_token_stream()
}

/// Splits the arguments of `#[process]` into those of the user, and the function that
/// [`expand`] has passed.
pub(crate) fn take_local_types(args: TokenStream) -> (TokenStream, Option<TokenStream>) {
    match syn::parse2::<syn::ImplItemFn>(args.clone()) {
        Ok(function) if function.sig.ident == "declare_local_types" => {
            (TokenStream::new(), Some(args))
        }
        _ => (args, None),
    }
}

#[derive(Default)]
struct Usage {
    /// All names in the marked items.
    names: BTreeSet<String>,
    /// What their translations call: `majority`, `LIMIT`, `Entry::new`, and methods as `.is_newer`.
    callees: BTreeSet<String>,
    /// The types that derive `Data` or `State`.
    values: BTreeSet<String>,
    /// The names in the arguments of `#[spec(..)]`.
    problems: BTreeSet<String>,
    /// Without a process, a round, a specification or a problem, every item counts as used.
    has_algorithm: bool,
}

impl Usage {
    fn survey(&mut self, items: &[Item]) {
        for item in items {
            for attr in attributes(item) {
                self.has_algorithm |= is_of_language(attr) && !is(attr, "pure");
                if is(attr, "spec") {
                    add_names(attr.to_token_stream(), &mut self.problems);
                }
            }
            self.values.extend(value_type(item).map(|(name, ..)| name.unraw().to_string()));
            if let Item::Mod(ItemMod { content: Some((_, inner)), .. }) = item {
                self.survey(inner);
            }
        }
    }

    fn uses(&self, name: &Ident) -> bool {
        !self.has_algorithm || self.names.contains(&name.unraw().to_string())
    }

    fn calls(&self, prefix: &str, name: &Ident) -> bool {
        !self.has_algorithm || self.callees.contains(&format!("{prefix}{}", name.unraw()))
    }

    /// Marks the items that are known to be called, and adds what they call.
    fn mark(&mut self, items: &mut Vec<Item>) {
        let mut blocks = vec![];
        for item in items.iter_mut().filter(|item| !is_marked(item)) {
            let attrs = match item {
                Item::Fn(item) if self.calls("", &item.sig.ident) => &mut item.attrs,
                Item::Const(item) if item.ident != "_" && self.calls("", &item.ident) => {
                    &mut item.attrs
                }
                Item::Use(item) if succeeds(|errors| drop(items::comparisons(item, errors))) => {
                    &mut item.attrs
                }
                Item::Impl(item) if item.trait_.is_none() => {
                    blocks.extend(self.take_members(item));
                    continue;
                }
                Item::Impl(item) if self.uses_trait(item) => &mut item.attrs,
                _ => continue,
            };
            attrs.insert(0, pure());
        }
        blocks.into_iter().for_each(|block| merge(block, items));

        let aliases: Vec<_> = items
            .iter()
            .filter_map(|item| match item {
                Item::Type(alias) if !alias.attrs.iter().any(is_conditional) => Some(alias.clone()),
                _ => None,
            })
            .collect();
        let enums = imports::enums(items);
        for item in items {
            match item {
                Item::Mod(ItemMod { content: Some((_, inner)), .. }) => self.mark(inner),
                _ if is_marked(item) => {
                    aliases::expand(item, &aliases);
                    imports::name_variants(item, &enums);
                    add_names(item.to_token_stream(), &mut self.names);
                    translations(item)
                        .iter()
                        .for_each(|function| add_callees(&function.text, &mut self.callees));
                }
                _ => {}
            }
        }
    }

    /// Whether this is the `impl` of a problem that is solved, of an object, or of a default that
    /// may be called.
    fn uses_trait(&self, item: &ItemImpl) -> bool {
        if Members::are(item) {
            let is_called =
                self.callees.contains("$default") || self.callees.contains(".unwrap_or_default");
            // The algorithm that calls `apply` is usually in another crate.
            let is_object =
                item.trait_.as_ref().is_some_and(|(path, _)| items::is_sequential(path));
            return (is_called || is_object || !self.has_algorithm)
                && self.is_of_value(item)
                && is_in_subset(item);
        }
        let name = item.trait_.as_ref().and_then(|(path, _)| path.segments.last());
        name.is_some_and(|name| self.problems.contains(&name.ident.unraw().to_string()))
    }

    fn is_of_value(&self, item: &ItemImpl) -> bool {
        type_name(item).is_some_and(|name| self.values.contains(&name.unraw().to_string()))
    }

    /// Moves the used members of an inherent `impl` to a block of their own. A call of a method does
    /// not name its type, so a method outside the subset stays; a call of it is reported later.
    fn take_members(&self, item: &mut ItemImpl) -> Option<ItemImpl> {
        let is_of_value = self.is_of_value(item);
        let owner = format!("{}::", type_name(item)?.unraw());
        let empty = ItemImpl { items: vec![], ..item.clone() };
        let is_used = |member: &mut ImplItem| match &*member {
            ImplItem::Fn(f) if self.calls(&owner, &f.sig.ident) => true,
            ImplItem::Fn(f) => {
                is_of_value
                    && f.sig.receiver().is_some()
                    && self.calls(".", &f.sig.ident)
                    && is_in_subset(&ItemImpl { items: vec![member.clone()], ..empty.clone() })
            }
            ImplItem::Const(constant) => self.calls(&owner, &constant.ident),
            _ => false,
        };

        let used: Vec<ImplItem> = item.items.extract_if(.., is_used).collect();
        (!used.is_empty()).then_some(ItemImpl { items: used, ..empty })
    }

    /// Passes each `#[process]` the types of its module that may be local types.
    fn offer_types(&self, items: &mut [Item]) {
        let types = self.types(items, &quote!());
        let function = quote! {
            fn declare_local_types(__declarations: &mut ::heardof::__private::Declarations) {
                #(::heardof::__private::declare_local_type::<self::#types>(__declarations);)*
            }
        };

        for item in items {
            match item {
                Item::Mod(ItemMod { content: Some((_, inner)), .. }) => self.offer_types(inner),
                // The expansion of an alias may have removed its only use.
                Item::Type(alias) => alias.attrs.push(parse_quote!(#[allow(dead_code)])),
                Item::Impl(item) => {
                    for attr in item.attrs.iter_mut().filter(|attr| is(attr, "process")) {
                        if let Meta::Path(path) = &attr.meta {
                            attr.meta = parse_quote!(#path(#function));
                        }
                    }
                }
                _ => {}
            }
        }
    }

    /// The paths of the used value types without parameters, in the module at `prefix` and below.
    fn types(&self, items: &[Item], prefix: &TokenStream) -> Vec<TokenStream> {
        let is_visible =
            |vis: &Visibility| prefix.is_empty() || matches!(vis, Visibility::Public(_));
        let mut types = vec![];
        for item in items.iter().filter(|item| !attributes(item).iter().any(is_conditional)) {
            if let Item::Mod(ItemMod { ident, vis, content: Some((_, inner)), .. }) = item
                && is_visible(vis)
            {
                types.extend(self.types(inner, &quote!(#prefix #ident::)));
            }

            let Some((name, vis, generics)) = value_type(item) else { continue };
            let has_used_variant = matches!(item, Item::Enum(item) if item.variants.iter().any(|v| self.uses(&v.ident)));
            if is_visible(vis)
                && generics.params.is_empty()
                && (self.uses(name) || has_used_variant)
            {
                types.push(quote!(#prefix #name));
            }
        }
        types
    }
}

/// Adds members to the `#[pure] impl` of their type, because all methods must be in one block.
fn merge(mut block: ItemImpl, items: &mut Vec<Item>) {
    for item in items.iter_mut() {
        if let Item::Impl(other) = item
            && other.trait_.is_none()
            && (&other.self_ty, &other.generics) == (&block.self_ty, &block.generics)
            && other.attrs.iter().any(|attr| is(attr, "pure"))
            && !other
                .attrs
                .iter()
                .chain(&block.attrs)
                .any(|attr| is_conditional(attr) || is(attr, "native"))
        {
            return other.items.append(&mut block.items);
        }
    }
    block.attrs.insert(0, pure());
    items.push(Item::Impl(block));
}

fn pure() -> Attribute {
    parse_quote!(#[::heardof::__private::pure])
}

fn succeeds(read: impl FnOnce(&mut Errors)) -> bool {
    let mut errors = Errors::default();
    read(&mut errors);
    errors.is_empty()
}

fn is_in_subset(block: &ItemImpl) -> bool {
    succeeds(|errors| drop(Members::read(block.clone(), errors)))
}

fn is_of_language(attr: &Attribute) -> bool {
    ATTRIBUTES.iter().any(|name| is(attr, name))
}

fn is_marked(item: &Item) -> bool {
    attributes(item).iter().any(is_of_language)
}

fn attributes(item: &Item) -> &[Attribute] {
    match item {
        Item::Const(item) => &item.attrs,
        Item::Enum(item) => &item.attrs,
        Item::Fn(item) => &item.attrs,
        Item::Impl(item) => &item.attrs,
        Item::Mod(item) => &item.attrs,
        Item::Struct(item) => &item.attrs,
        Item::Trait(item) => &item.attrs,
        Item::Use(item) => &item.attrs,
        _ => &[],
    }
}

fn type_name(item: &ItemImpl) -> Option<&Ident> {
    let Type::Path(ty) = &*item.self_ty else { return None };
    Some(&ty.path.segments.last()?.ident)
}

/// The head of a struct or an enum that derives `Data` or `State`.
fn value_type(item: &Item) -> Option<(&Ident, &Visibility, &syn::Generics)> {
    let mut derives = BTreeSet::new();
    for attr in attributes(item).iter().filter(|attr| attr.path().is_ident("derive")) {
        add_names(attr.to_token_stream(), &mut derives);
    }
    match item {
        _ if !derives.contains("Data") && !derives.contains("State") => None,
        Item::Struct(item) => Some((&item.ident, &item.vis, &item.generics)),
        Item::Enum(item) => Some((&item.ident, &item.vis, &item.generics)),
        _ => None,
    }
}

fn add_names(tokens: TokenStream, names: &mut BTreeSet<String>) {
    for token in tokens {
        match token {
            TokenTree::Ident(name) => drop(names.insert(name.unraw().to_string())),
            TokenTree::Group(group) => add_names(group.stream(), names),
            _ => {}
        }
    }
}

/// The functions of a marked item. Its own attribute reports the errors in them.
fn translations(item: &Item) -> Vec<Lowered> {
    let has = |name| attributes(item).iter().any(|attr| is(attr, name));
    let args = &TokenStream::new();
    let errors = &mut Errors::default();
    let texts = |marked: Vec<items::Marked>| marked.into_iter().map(|marked| marked.text);

    let functions = match item.clone() {
        item if has("process") => {
            items::process(args, item, errors).ok().map(|read| read.functions)
        }
        item if has("round") => items::round(args, item, errors).ok().map(|read| read.functions),
        Item::Impl(item) if has("spec") && Claims::are(&item) => Claims::read(args, item, errors)
            .map(|read| read.members.helpers.into_iter().map(|helper| helper.function).collect()),
        item if has("spec") => items::spec(args, item, errors)
            .ok()
            .map(|read| texts(read.marked).chain(read.helpers).collect()),
        item if has("problem") => {
            items::problem(args, item, errors).ok().map(|read| texts(read.marked).collect())
        }
        Item::Const(mut item) => items::constant(&mut item, errors).map(|read| vec![read.function]),
        Item::Impl(item) if Members::are(&item) => Members::read(item, errors)
            .map(|read| read.helpers.into_iter().map(|helper| helper.function).collect()),
        item => match items::pure(args, item, errors) {
            Ok(Pure::Helper(helper)) => Some(vec![helper.function]),
            Ok(Pure::Methods(methods)) => Some(methods.functions),
            _ => None,
        },
    };
    functions.unwrap_or_default()
}

/// Adds the names in the lists `(call name ..)` and `(method name ..)` of a text.
fn add_callees(text: &str, callees: &mut BTreeSet<String>) {
    for list in text.split('(') {
        let mut words = list.split([' ', ')']);
        let prefix = match words.next().and_then(|head| head.split('@').next()) {
            Some("call") => "",
            Some("method") => ".",
            _ => continue,
        };
        callees.extend(words.next().map(|name| format!("{prefix}{name}")));
    }
}
