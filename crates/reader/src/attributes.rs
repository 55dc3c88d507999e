//! Attributes and derives: which are ours, which belong to rustc, and which are misspelt.

use crate::paths::last_name;
use heardof_syntax::Errors;
use heardof_syntax::lower::builtins::nearest;
use heardof_syntax::parse::attrs::{is, is_conditional, is_inert, is_mark};
use proc_macro2::TokenStream;
use quote::ToTokens;
use std::collections::BTreeSet;
use syn::punctuated::Punctuated;
use syn::{Attribute, Data, DeriveInput, ImplItem, Item, Macro, Meta, Path, Token, TraitItem};

/// Those that read an item.
const READERS: [&str; 5] = ["process", "round", "spec", "problem", "pure"];
/// Those of rustc that may stand on an item, besides the inert ones.
const RUSTC: [&str; 6] = ["derive", "non_exhaustive", "repr", "path", "macro_use", "macro_export"];
/// The attribute that serde's derives read. It changes no item.
const SERDE: &str = "serde";
/// Those of rustc that may stand at the top of a file, besides the inert ones.
const OF_FILES: [&str; 8] = [
    "crate_name",
    "crate_type",
    "macro_use",
    "no_main",
    "no_std",
    "recursion_limit",
    "type_length_limit",
    "windows_subsystem",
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
pub(crate) fn meant(name: &str, known: &[&str], otherwise: &str) -> String {
    match nearest(name, known.iter().copied()) {
        Some(near) => format!("did you mean `{near}`?"),
        None => otherwise.to_string(),
    }
}

/// The attributes of an item.
pub(crate) fn of(item: &mut Item) -> Option<&mut Vec<Attribute>> {
    Some(match item {
        Item::Const(item) => &mut item.attrs,
        Item::Enum(item) => &mut item.attrs,
        Item::ExternCrate(item) => &mut item.attrs,
        Item::ForeignMod(item) => &mut item.attrs,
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

/// Whether this is an attribute that reads an item.
pub(crate) fn is_reader(attr: &Attribute) -> bool {
    READERS.iter().any(|reader| is(attr, reader))
}

/// Whether this is an attribute that reads an item, or a derive of `Data` or `State`.
pub(crate) fn is_of_language(attr: &Attribute) -> bool {
    let is_ours = |path: &Path| ["Data", "State"].contains(&last_name(path).as_str());
    let derives = || attr.parse_args_with(Punctuated::<Path, Token![,]>::parse_terminated);
    is_reader(attr)
        || attr.path().is_ident("derive") && derives().is_ok_and(|all| all.iter().any(is_ours))
}

/// Takes the first attribute that reads an item: its path and its arguments.
pub(crate) fn take(attrs: &mut Vec<Attribute>) -> Option<(Path, TokenStream)> {
    let k = attrs.iter().position(is_reader)?;
    let attr = attrs.remove(k);
    let path = attr.path().clone();
    let args = match attr.meta {
        Meta::List(list) => list.tokens,
        Meta::NameValue(meta) => meta.value.into_token_stream(),
        Meta::Path(_) => TokenStream::new(),
    };
    Some((path, args))
}

/// Whether an algorithm means the same with and without this attribute.
pub(crate) fn is_harmless(attr: &Attribute) -> bool {
    if attr.path().is_ident("derive") {
        let is_ours = |path: &Path| {
            path.segments.last().is_some_and(|last| {
                ["Data", "State", "Deref"].iter().any(|name| last.ident == name)
            })
        };
        return attr
            .parse_args_with(Punctuated::<Path, Token![,]>::parse_terminated)
            .is_ok_and(|paths| !paths.iter().any(is_ours));
    }
    is_inert(attr)
        || ["non_exhaustive", "repr", SERDE]
            .iter()
            .chain(&OF_FILES)
            .any(|name| attr.path().is_ident(name))
}

/// Whether this is an attribute of another crate, which may be a macro.
fn is_foreign(attr: &Attribute) -> bool {
    let segments = &attr.path().segments;
    segments.len() > 1 && segments.first().is_some_and(|s| s.ident != "heardof") && !is_inert(attr)
}

fn rewrites(attr: &Attribute, errors: &mut Errors) {
    errors.add(
        attr.path(),
        "the tools cannot tell how this attribute changes the item",
        "delete it, or compile the file as a crate",
    );
}

/// Reports the attributes that are neither among `ours` nor rustc's. Marks are reported with the
/// rest of the ordinary code.
fn known(attrs: &[Attribute], ours: &[&str], otherwise: &str, errors: &mut Errors) {
    for attr in attrs.iter().filter(|attr| {
        !is_inert(attr) && !is_conditional(attr) && !is_foreign(attr) && !is_mark(attr)
    }) {
        let name = attr.path().segments.last().map(|s| s.ident.to_string()).unwrap_or_default();
        // Only macros have paths.
        let is_named = attr.path().get_ident().is_some() || name == "native";
        if !is_named
            || !ours.contains(&name.as_str()) && !RUSTC.contains(&name.as_str()) && name != SERDE
        {
            errors.add(
                attr.path(),
                format!("there is no attribute `{name}` here"),
                meant(&name, ours, otherwise),
            );
        }
    }
}

/// Reports unknown attributes at the top of a file.
pub(crate) fn of_file(attrs: &[Attribute], errors: &mut Errors) {
    for attr in attrs
        .iter()
        .filter(|attr| !is_inert(attr) && !OF_FILES.iter().any(|name| attr.path().is_ident(name)))
    {
        rewrites(attr, errors);
    }
}

/// Reports unknown attributes on an item that no attribute of the language reads, and on its
/// functions.
pub(crate) fn check(item: &Item, errors: &mut Errors) {
    let on_items = "the attributes are `#[process]`, `#[round]`, `#[spec]`, `#[problem]`, \
                    `#[pure]` and `#[native(\"why\")]`";
    let items = [&READERS[..], &["native"]].concat();
    match item {
        Item::Struct(item) => {
            let on_state = "a state may have `#[parameters(Q)]` and `#[requests(C)]`";
            known(
                &item.attrs,
                &[&items[..], &["parameters", "requests"]].concat(),
                on_state,
                errors,
            );
        }
        Item::Impl(item) => {
            known(&item.attrs, &items, on_items, errors);
            let functions = item
                .items
                .iter()
                .filter_map(|part| if let ImplItem::Fn(f) = part { Some(&f.attrs) } else { None });
            functions.for_each(|attrs| {
                known(attrs, &["native"], "marks belong in the `#[spec]` block", errors)
            });
        }
        Item::Trait(item) => {
            known(&item.attrs, &items, on_items, errors);
            let types = item.items.iter().filter_map(|part| {
                if let TraitItem::Type(t) = part { Some(&t.attrs) } else { None }
            });
            types.for_each(|attrs| known(attrs, &[], "delete it", errors));
        }
        Item::Enum(syn::ItemEnum { attrs, .. }) | Item::Fn(syn::ItemFn { attrs, .. }) => {
            known(attrs, &items, on_items, errors)
        }
        // These decide what the names in an algorithm mean.
        Item::Mod(syn::ItemMod { attrs, .. })
        | Item::Use(syn::ItemUse { attrs, .. })
        | Item::Type(syn::ItemType { attrs, .. }) => {
            known(attrs, &[], "delete it", errors);
            attrs
                .iter()
                .filter(|attr| is_foreign(attr) || is_mark(attr))
                .for_each(|attr| rewrites(attr, errors));
        }
        _ => {}
    }
}

/// Reports unknown attributes on the fields and variants of a type.
pub(crate) fn of_members(input: &DeriveInput, ours: Option<Ours>, errors: &mut Errors) {
    let of_state: &[&str] =
        if ours == Some(Ours::Data) { &[] } else { &["output", "ghost", "sent", "restarts"] };
    let mut fields = |fields: &syn::Fields, ours: &[&str]| {
        for field in fields {
            known(
                &field.attrs,
                ours,
                "a field of the state may have `#[output]`, `#[ghost]`, `#[sent(..)]` or `#[restarts]`",
                errors,
            );
            field
                .attrs
                .iter()
                .filter(|attr| is_foreign(attr))
                .for_each(|attr| rewrites(attr, errors));
        }
    };
    match &input.data {
        Data::Struct(data) => fields(&data.fields, of_state),
        Data::Enum(data) => {
            data.variants.iter().for_each(|v| fields(&v.fields, &[]));
            data.variants.iter().for_each(|v| known(&v.attrs, &["default"], "delete it", errors));
        }
        Data::Union(_) => {}
    }
}

/// The derives of the language.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ours {
    /// `Data`
    Data,
    /// `State`, which has all of `Data`
    State,
}

/// Whether `Data` implements the standard trait of this name.
pub(crate) fn is_derived(name: &str) -> bool {
    DERIVES.contains(&(name, true))
}

/// Whether a type derives the `Default` of the standard library.
pub(crate) fn derives_default(input: &DeriveInput) -> bool {
    let derives = input.attrs.iter().filter(|attr| attr.path().is_ident("derive"));
    let mut paths = derives
        .filter_map(|attr| {
            attr.parse_args_with(Punctuated::<Path, Token![,]>::parse_terminated).ok()
        })
        .flatten();
    paths.any(|path| path.is_ident("Default"))
}

/// Which of ours a type derives, and by which path. Derives that are neither known nor `imported`,
/// and those that `Data` writes too, are errors.
pub(crate) fn derived(
    input: &DeriveInput,
    imported: &BTreeSet<String>,
    errors: &mut Errors,
) -> Option<(Ours, Path)> {
    let mut paths: Vec<Path> = vec![];
    for attr in input.attrs.iter().filter(|attr| attr.path().is_ident("derive")) {
        match attr.parse_args_with(Punctuated::<Path, Token![,]>::parse_terminated) {
            Ok(found) => paths.extend(found),
            Err(error) => errors.push(error),
        }
    }
    let last = |path: &Path| path.segments.last().map(|s| s.ident.to_string()).unwrap_or_default();
    let has = |name: &str| paths.iter().any(|p| last(p) == name);
    let derived =
        [("State", Ours::State), ("Data", Ours::Data)].into_iter().find(|(name, _)| has(name));
    let known: Vec<&str> =
        ["Data", "State"].into_iter().chain(DERIVES.iter().map(|(name, _)| *name)).collect();
    for path in &paths {
        let name = last(path);
        match (DERIVES.iter().find(|(n, _)| *n == name), derived) {
            (Some((_, true)), Some((ours, _))) => {
                errors.add(path, format!("`{name}` is derived twice: `{ours}` has it"), "delete it")
            }
            (None, Some(_)) if name == "Deref" => errors.add(
                path,
                "`Deref` for a value is outside the subset",
                "delete it, and name the field",
            ),
            (None, _) if imported.contains(&name) => {}
            (None, _) if path.segments.len() == 1 && !known.contains(&name.as_str()) => {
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
        errors.add(
            &input.ident,
            "`Data` and `State` on one type",
            "delete `Data`: `State` includes it",
        );
    }
    if !has("State") {
        for attr in input
            .attrs
            .iter()
            .filter(|attr| attr.path().is_ident("parameters") || attr.path().is_ident("requests"))
        {
            errors.add(
                attr,
                "this belongs on the state of a process",
                "write `#[derive(State)]` above it",
            );
        }
    }
    if derived.is_some() {
        input.attrs.iter().filter(|attr| is_foreign(attr)).for_each(|attr| rewrites(attr, errors));
    }
    derived.and_then(|(name, ours)| {
        Some((ours, paths.iter().find(|path| last(path) == name)?.clone()))
    })
}

/// The types in `heardof::cli!(A<u64>, B);`.
pub(crate) fn programs(mac: &Macro, errors: &mut Errors) -> Vec<syn::Type> {
    match mac.parse_body_with(Punctuated::<syn::Type, Token![,]>::parse_terminated) {
        Ok(types) => types.into_iter().collect(),
        Err(error) => {
            errors.push(error);
            vec![]
        }
    }
}
