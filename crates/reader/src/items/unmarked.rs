//! Translates an item of ordinary Rust in place, as if it had `#[pure]`.
//!
//! Example: of `impl Log { fn last(&self) .. fn print(&self) .. }`, `last` moves to a translated
//! block of its own, and `print` stays ordinary Rust. Entries keep their numbers.

use super::{Content, Entry, Items};
use crate::attributes;
use heardof_syntax::Errors;
use std::rc::Rc;
use syn::ext::IdentExt;
use syn::{ImplItem, Item, ItemImpl};

impl Items {
    /// Translates entry `k` if it is a function, a constant or an `impl` without an attribute, or
    /// a problem of the language.
    pub(crate) fn translate(&mut self, k: usize, errors: &mut Errors) {
        let entry = self.entries[k].clone();
        let mut item = match (&entry.source, entry.unmarked_impl()) {
            (Some(source), _) => (**source).clone(),
            (None, Some(block)) => {
                self.plain.impls.retain(|other| !is_same_block(other, block));
                Item::Impl(block.clone())
            }
            (None, None) => return,
        };

        let mark = attributes::of(&mut item).and_then(attributes::take);
        self.entries[k] = self.translated(mark, item, errors);
    }

    /// Translates the members called `name` of the `impl` in entry `k`. The `impl` of a trait is
    /// translated whole.
    pub(crate) fn translate_member(&mut self, k: usize, name: &str, errors: &mut Errors) {
        let Some(mut rest) = self.entries[k].unmarked_impl().cloned() else { return };
        if rest.trait_.is_some() {
            return self.translate(k, errors);
        }

        let members = std::mem::take(&mut rest.items);
        let mut block = rest.clone();
        (block.items, rest.items) = members.into_iter().partition(|member| is_called(member, name));

        if let Some(plain) = self.plain.impls.iter_mut().find(|other| is_same_block(other, &rest)) {
            plain.items.retain(|member| !is_called(member, name));
        }
        let visibility = self.entries[k].visibility.clone();
        self.entries[k] = Rc::new(Entry::new(None, visibility, Content::Impl(rest)));

        let entry = self.translated(None, Item::Impl(block), errors);
        self.entries.push(entry);
    }
}

impl Entry {
    /// Whether it is a problem of the language that is not translated yet.
    pub(crate) fn is_deferred_problem(&self) -> bool {
        matches!(self.source.as_deref(), Some(Item::Trait(_)))
    }

    /// Its `impl`, if that has no attribute and is not translated.
    pub(crate) fn unmarked_impl(&self) -> Option<&ItemImpl> {
        match &self.content {
            Content::Impl(block) if self.attributes.is_empty() => Some(block),
            _ => None,
        }
    }
}

/// Whether this is a function or a constant of that name.
pub(crate) fn is_called(member: &ImplItem, name: &str) -> bool {
    match member {
        ImplItem::Fn(function) => function.sig.ident.unraw() == name,
        ImplItem::Const(constant) => constant.ident.unraw() == name,
        _ => false,
    }
}

fn is_same_block(a: &ItemImpl, b: &ItemImpl) -> bool {
    a.impl_token.span.start() == b.impl_token.span.start()
}
