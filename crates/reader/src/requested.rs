//! The items without an attribute that a pass reads as if they had `#[pure]`.
//!
//! Example: of `impl Log { fn last(&self) .. fn print(&self) .. }`, only `last` may be requested.

use crate::diagnostic::position;
use heardof_core::ir::Pos;
use std::collections::BTreeSet;
use syn::{Ident, ImplItem, Item, ItemImpl, ItemType};

/// The requested items of a file, each by the position of its name, or of its `impl` keyword.
#[derive(Clone, Default, PartialEq)]
pub struct Requested(BTreeSet<Pos>);

impl Requested {
    /// Adds the item at this place.
    pub fn add(&mut self, span: proc_macro2::Span) {
        self.0.insert(position(span.start()));
    }

    fn has(&self, span: proc_macro2::Span) -> bool {
        self.0.contains(&position(span.start()))
    }

    /// The aliases that are to be expanded.
    pub fn aliases(&self, items: &[Item]) -> Vec<ItemType> {
        let requested = |item: &Item| match item {
            Item::Type(alias) if self.has(alias.ident.span()) => Some(alias.clone()),
            _ => None,
        };
        items.iter().filter_map(requested).collect()
    }

    /// Whether the whole item is requested.
    pub fn includes(&self, item: &Item) -> bool {
        match item {
            Item::Fn(item) => self.has(item.sig.ident.span()),
            Item::Const(item) => self.has(item.ident.span()),
            Item::Impl(item) => self.has(item.impl_token.span),
            _ => false,
        }
    }

    /// Moves the requested members of an `impl` to a block of their own.
    pub fn take_members(&self, item: &mut Item) -> Option<Item> {
        let Item::Impl(block) = item else { return None };
        let is_requested =
            |member: &mut ImplItem| member_name(member).is_some_and(|name| self.has(name.span()));
        let items: Vec<ImplItem> = block.items.extract_if(.., is_requested).collect();
        (!items.is_empty()).then(|| Item::Impl(ItemImpl { items, ..block.clone() }))
    }
}

/// The name of a function or a constant.
pub fn member_name(member: &ImplItem) -> Option<&Ident> {
    match member {
        ImplItem::Fn(function) => Some(&function.sig.ident),
        ImplItem::Const(constant) => Some(&constant.ident),
        _ => None,
    }
}
