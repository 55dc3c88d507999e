//! Where the items of a text are, and edits that keep the lines of all others.
//!
//! For example, a blanked `use tokio::net;` is a line of spaces.

use crate::attributes::{self, is_harmless, is_reader};
use crate::cfg;
use crate::diagnostic::position;
use heardof_core::ir::Pos;
use heardof_syntax::Errors;
use quote::ToTokens;
use std::io;
use std::ops::Range;
use syn::spanned::Spanned;
use syn::{Attribute, Item, ItemMod, UseTree};

/// The type in the root module that has the entries of all algorithms.
pub const HARNESS: &str = "HeardofHarness";

#[derive(Default)]
pub(super) struct Outline {
    /// The items without an attribute of the language, and the documentation of the file.
    pub(super) ordinary: Vec<Range<Pos>>,
    /// The starts of those that may change what other code means without being named there, such as
    /// the import of a trait.
    pub(super) pervasive: Vec<Pos>,
    pub(super) has_language: bool,
    /// The modules outside of `heardof` from which it imports everything: `b` for `use a::b::*`.
    pub(super) globs: Vec<String>,
    /// From the opening to the closing brace of each module, inner ones first.
    modules: Vec<Range<Pos>>,
}

impl Outline {
    pub(super) fn of(text: &str) -> io::Result<Outline> {
        let file = syn::parse_file(text).map_err(|error| io::Error::other(error.to_string()))?;
        let documentation = file.attrs.iter().filter(|attr| attr.path().is_ident("doc"));
        let ordinary = documentation.map(|attr| extent(attr)).collect();

        let mut outline = Outline { ordinary, ..Outline::default() };
        outline.add(file.items);
        Ok(outline)
    }

    fn add(&mut self, items: Vec<Item>) {
        let is_ours = |attr: &Attribute| {
            is_reader(attr) || attr.path().is_ident("derive") && !is_harmless(attr)
        };
        for mut item in items {
            let mut attrs = attributes::of(&mut item).cloned().unwrap_or_default();
            cfg::configure(&mut attrs, &mut Errors::default());

            match item {
                Item::Mod(ItemMod { content: Some((braces, items)), .. }) => {
                    self.add(items);
                    let [open, close] = [braces.span.open(), braces.span.close()];
                    self.modules.push(position(open.start())..position(close.start()));
                }
                _ if attrs.iter().any(is_ours) => self.has_language = true,
                Item::Const(entry) if entry.to_token_stream().to_string().contains(HARNESS) => {}
                other => self.add_ordinary(&other),
            }
        }
    }

    fn add_ordinary(&mut self, item: &Item) {
        let only_declares = matches!(
            item,
            Item::Const(_)
                | Item::Enum(_)
                | Item::Fn(_)
                | Item::Static(_)
                | Item::Struct(_)
                | Item::Type(_)
        );
        let is_pervasive = !only_declares && !is_of_service(item);
        self.pervasive.extend(is_pervasive.then(|| extent(item).start));
        self.ordinary.push(extent(item));

        if let Item::Use(import) = item {
            let is_ours = matches!(&import.tree, UseTree::Path(path) if path.ident == "heardof");
            let is_ours = is_ours || is_of_service(item);
            self.globs.extend(globs(&import.tree, "").into_iter().filter(|_| !is_ours));
        }
    }
}

/// Whether this is an import from the crates that serve an object, or the `impl` of one of their
/// traits. They give no method to a built-in type, and the reader checks those of the user's types.
fn is_of_service(item: &Item) -> bool {
    let first = match item {
        Item::Use(syn::ItemUse { tree: UseTree::Path(path), .. }) => &path.ident,
        Item::Impl(syn::ItemImpl { trait_: Some((path, _)), .. }) => &path.segments[0].ident,
        _ => return false,
    };
    first == "heardof_log" || first == "heardof_service"
}

/// The name before each `*` of an import that follows the name `before`.
fn globs(tree: &UseTree, before: &str) -> Vec<String> {
    match tree {
        UseTree::Glob(_) => vec![before.into()],
        UseTree::Path(path) => globs(&path.tree, &path.ident.to_string()),
        UseTree::Group(group) => group.items.iter().flat_map(|item| globs(item, before)).collect(),
        _ => vec![],
    }
}

/// Adds `code` at the end of the innermost module around `at`.
pub(super) fn add_to_module(text: &mut String, at: Pos, code: &str) -> io::Result<()> {
    let module = Outline::of(text)?.modules.into_iter().find(|module| module.contains(&at));
    match module.and_then(|module| characters(text).find(|(.., at)| *at == module.end)) {
        Some((byte, ..)) => text.insert_str(byte, code),
        None => *text += &format!("\n{code}"),
    }
    Ok(())
}

/// `items` are in order.
pub(super) fn blanked(text: &str, items: &[Range<Pos>]) -> String {
    let is_inside = |at: Pos| {
        items.get(items.partition_point(|item| item.end <= at)).is_some_and(|item| item.start <= at)
    };
    characters(text).map(|(_, c, at)| if c != '\n' && is_inside(at) { ' ' } else { c }).collect()
}

fn extent(tokens: &dyn ToTokens) -> Range<Pos> {
    let span = tokens.span();
    position(span.start())..position(span.end())
}

/// Each character with its byte offset and its position.
fn characters(text: &str) -> impl Iterator<Item = (usize, char, Pos)> {
    text.char_indices().scan(Pos { line: 1, column: 1 }, |next, (byte, c)| {
        let at = *next;
        *next = match c {
            '\n' => Pos { line: at.line + 1, column: 1 },
            _ => Pos { column: at.column + 1, ..at },
        };
        Some((byte, c, at))
    })
}
