//! Attributes and derives: which are ours, which belong to rustc, and which are misspelt.

use heardof_syntax::Errors;
use heardof_syntax::lower::builtins::nearest;
use heardof_syntax::parse::attrs::is;
use proc_macro2::TokenStream;
use quote::ToTokens;
use syn::punctuated::Punctuated;
use syn::{Attribute, Data, DeriveInput, Fields, ImplItem, Item, Macro, Meta, Path, Token, TraitItem};

/// Those that read an item.
const READERS: [&str; 5] = ["process", "round", "spec", "problem", "pure"];
/// Those of rustc that may stand on an item of an algorithm.
const RUSTC: [&str; 22] = [
    "doc",
    "allow",
    "warn",
    "deny",
    "forbid",
    "expect",
    "inline",
    "must_use",
    "deprecated",
    "cfg",
    "cfg_attr",
    "cold",
    "track_caller",
    "derive",
    "automatically_derived",
    "non_exhaustive",
    "repr",
    "path",
    "test",
    "macro_use",
    "macro_export",
    "rustfmt",
];
/// The derives of rustc, and whether `Data` writes the same.
const DERIVES: [(&str, bool); 9] = [
    ("Clone", true),
    ("PartialEq", true),
    ("Eq", true),
    ("Hash", true),
    ("Debug", true),
    ("PartialOrd", true),
    ("Ord", true),
    ("Copy", false),
    ("Default", false),
];

/// `did you mean ..?`, or what there is.
pub fn meant(name: &str, known: &[&str], otherwise: &str) -> String {
    match nearest(name, known.iter().copied()) {
        Some(near) => format!("did you mean `{near}`?"),
        None => otherwise.to_string(),
    }
}

/// The attributes of an item.
pub fn of(item: &mut Item) -> Option<&mut Vec<Attribute>> {
    Some(match item {
        Item::Const(item) => &mut item.attrs,
        Item::Enum(item) => &mut item.attrs,
        Item::Fn(item) => &mut item.attrs,
        Item::Impl(item) => &mut item.attrs,
        Item::Macro(item) => &mut item.attrs,
        Item::Mod(item) => &mut item.attrs,
        Item::Static(item) => &mut item.attrs,
        Item::Struct(item) => &mut item.attrs,
        Item::Trait(item) => &mut item.attrs,
        Item::Type(item) => &mut item.attrs,
        Item::Union(item) => &mut item.attrs,
        Item::Use(item) => &mut item.attrs,
        _ => return None,
    })
}

/// Takes the first attribute that reads an item: its name and its arguments.
pub fn take(attrs: &mut Vec<Attribute>) -> Option<(String, TokenStream)> {
    let k = attrs.iter().position(|attr| READERS.iter().any(|reader| is(attr, reader)))?;
    let attr = attrs.remove(k);
    let name = attr.path().segments.last()?.ident.to_string();
    let args = match attr.meta {
        Meta::List(list) => list.tokens,
        Meta::NameValue(meta) => meta.value.into_token_stream(),
        Meta::Path(_) => TokenStream::new(),
    };
    Some((name, args))
}

/// Whether an item is there in an ordinary build. Tests are not; of other conditions nothing is known.
pub fn compiled(attrs: &[Attribute], errors: &mut Errors) -> bool {
    for attr in attrs.iter().filter(|attr| attr.path().is_ident("cfg")) {
        let condition = attr.meta.require_list().map(|list| list.tokens.to_string().replace(' ', "")).unwrap_or_default();
        match condition.as_str() {
            "test" => return false,
            "not(test)" => {}
            _ => {
                let help = "delete it, or move the code that depends on it to a file that is compiled";
                errors.add(attr, "only a build can evaluate this condition, and this file is read without a build", help);
            }
        }
    }
    true
}

/// Reports unknown attributes on the item and on its parts.
pub fn check(item: &Item, errors: &mut Errors) {
    let on_items = "the attributes are `#[process]`, `#[round]`, `#[spec]`, `#[problem]`, `#[pure]` and `#[native(\"why\")]`";
    let items = [&READERS[..], &["native"]].concat();
    let known = |attrs: &[Attribute], ours: &[&str], otherwise: &str, errors: &mut Errors| {
        for attr in attrs {
            let segments = &attr.path().segments;
            let name = segments.last().map(|s| s.ident.to_string()).unwrap_or_default();
            let foreign = segments.len() > 1 && segments.first().is_some_and(|s| s.ident != "heardof");
            if !foreign && !ours.contains(&name.as_str()) && !RUSTC.contains(&name.as_str()) {
                errors.add(attr.path(), format!("there is no attribute `{name}` here"), meant(&name, ours, otherwise));
            }
        }
    };
    match item {
        Item::Struct(item) => {
            let on_state = "a state may have `#[parameters(Q)]` and `#[requests(C)]`";
            known(&item.attrs, &[&items[..], &["parameters", "requests"]].concat(), on_state, errors);
            let fields = match &item.fields {
                Fields::Named(fields) => fields.named.iter().collect::<Vec<_>>(),
                other => other.iter().collect(),
            };
            let on_fields = "a field may have `#[output]` or `#[ghost]`";
            fields.iter().for_each(|f| known(&f.attrs, &["output", "ghost"], on_fields, errors));
        }
        Item::Enum(item) => {
            known(&item.attrs, &items, on_items, errors);
            item.variants.iter().for_each(|v| known(&v.attrs, &["default"], "delete it", errors));
        }
        Item::Impl(item) => {
            known(&item.attrs, &items, on_items, errors);
            // Marks of a specification have errors of their own.
            if item.trait_.is_some() {
                let functions = item.items.iter().filter_map(|part| if let ImplItem::Fn(f) = part { Some(&f.attrs) } else { None });
                functions.for_each(|attrs| known(attrs, &["native"], "this item may have `#[native(\"why\")]`", errors));
            }
        }
        Item::Trait(item) => {
            known(&item.attrs, &items, on_items, errors);
            let types = item.items.iter().filter_map(|part| if let TraitItem::Type(t) = part { Some(&t.attrs) } else { None });
            types.for_each(|attrs| known(attrs, &[], "delete it", errors));
        }
        Item::Fn(item) => known(&item.attrs, &items, on_items, errors),
        _ => {}
    }
}

/// The derives of the language.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Ours {
    /// `Data`
    Data,
    /// `State`, which has all of `Data`
    State,
}

/// Which of ours a type derives. Unknown derives, and those that `Data` writes too, are errors.
pub fn derived(input: &DeriveInput, errors: &mut Errors) -> Option<Ours> {
    let mut paths: Vec<Path> = vec![];
    for attr in input.attrs.iter().filter(|attr| attr.path().is_ident("derive")) {
        match attr.parse_args_with(Punctuated::<Path, Token![,]>::parse_terminated) {
            Ok(found) => paths.extend(found),
            Err(error) => errors.push(error),
        }
    }
    let last = |path: &Path| path.segments.last().map(|s| s.ident.to_string()).unwrap_or_default();
    let has = |name: &str| paths.iter().any(|p| last(p) == name);
    let derived = [("State", Ours::State), ("Data", Ours::Data)].into_iter().find(|(name, _)| has(name));
    let known: Vec<&str> = ["Data", "State"].into_iter().chain(DERIVES.iter().map(|(name, _)| *name)).collect();
    for path in paths.iter().filter(|path| path.segments.len() == 1) {
        let name = last(path);
        match (DERIVES.iter().find(|(n, _)| *n == name), derived) {
            (Some((_, true)), Some((ours, _))) => errors.add(path, format!("`{name}` is derived twice: `{ours}` has it"), "delete it"),
            (None, _) if !known.contains(&name.as_str()) => {
                errors.add(
                    path,
                    format!("there is no derive `{name}`"),
                    meant(&name, &known, "values derive `Data`, states derive `State`"),
                );
            }
            _ => {}
        }
    }
    if has("State") && has("Data") {
        errors.add(&input.ident, "`Data` and `State` on one type", "delete `Data`: `State` includes it");
    }
    if !has("State") && matches!(input.data, Data::Struct(_)) {
        for attr in input.attrs.iter().filter(|attr| attr.path().is_ident("parameters") || attr.path().is_ident("requests")) {
            errors.add(attr, "this belongs on the state of a process", "write `#[derive(State)]` above it");
        }
    }
    derived.map(|(_, ours)| ours)
}

/// The types in `heardof::cli!(A<u64>, B);`.
pub fn programs(mac: &Macro, errors: &mut Errors) -> Vec<syn::Type> {
    match mac.parse_body_with(Punctuated::<syn::Type, Token![,]>::parse_terminated) {
        Ok(types) => types.into_iter().collect(),
        Err(error) => {
            errors.push(error);
            vec![]
        }
    }
}
