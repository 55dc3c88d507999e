//! Items that an algorithm uses, although they have no `#[pure]`.
//!
//! A pass that finds a use of such an item *requests* it, and the next pass reads it as if it had
//! the attribute. For example, the first pass resolves `majority(k)` to a plain `fn majority`, and the
//! second finds the `const LIMIT` in its body. An item that nothing requests stays ordinary Rust.

use crate::items::Content;
use crate::names::{everything, item_of, name_of};
use crate::paths::last_name;
use crate::requested::member_name;
use crate::world::{Found, Id, Space, World};
use syn::Path;
use syn::ext::IdentExt;

impl World<'_> {
    /// Requests a function, a constant, an alias or the `impl` of a trait.
    pub fn request(&self, id: Id) {
        let entry = self.entry(id);
        match (&entry.content, &entry.name) {
            (Content::Impl(item), _) => self.request_at(id.0, item.impl_token.span),
            (_, Some(name)) => self.request_at(id.0, name.span()),
            _ => {}
        }
    }

    /// Requests the type at `path` if it is an alias.
    pub fn request_alias(&self, module: usize, path: &Path) {
        if let Some(Found::Item(id)) = self.resolve(module, path, Space::Type)
            && matches!(self.entry(id).content, Content::Alias(_))
        {
            self.request(id);
        }
    }

    /// Requests the inherent member `name`, or the `impl Default`, of the types that `is_owner` accepts.
    pub fn request_member(&self, name: &str, is_owner: &dyn Fn(Id) -> bool) {
        for id in everything(self) {
            let Content::Impl(item) = &self.entry(id).content else { continue };
            let members = item.items.iter().filter_map(member_name);
            for member in members.filter(|member| member.unraw() == name) {
                match &item.trait_ {
                    _ if !item_of(self, id.0, &item.self_ty).is_some_and(is_owner) => {}
                    None => self.request_at(id.0, member.span()),
                    Some((path, _)) if last_name(path) == "Default" => self.request(id),
                    Some(_) => {}
                }
            }
        }
    }

    /// Requests the method or the default that an error of inference misses. Only inference knows
    /// the type, and its errors have no other field for it than the message.
    pub fn request_missed(&self, message: &str) {
        let missed = match message.split_once(" has no `") {
            Some((owner, rest)) => rest.split('`').next().map(|name| (owner, name)),
            None => message.split_once("the default of ").map(|(_, owner)| (owner, "default")),
        };
        if let Some((owner, name)) = missed {
            self.request_member(name, &|ty| name_of(self, ty) == owner.trim_matches('`'));
        }
    }

    fn request_at(&self, module: usize, span: proc_macro2::Span) {
        if let Some(path) = self.path(self.module(module).file) {
            self.requested.borrow_mut().entry(path).or_default().add(span);
        }
    }
}
