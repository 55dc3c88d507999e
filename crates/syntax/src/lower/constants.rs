//! Constants that a block declares. Each use is replaced by the value.
//!
//! Example: `{ const LIMIT: u8 = 3; x < LIMIT }` is `(op < x (ascribe "u8" 3))`.

use super::closure::MAX_INLINED_BYTES;
use super::results::Returned;
use super::{Lower, names};
use syn::{Block, ExprPath, Item, Stmt};

pub(super) struct Constant {
    name: String,
    /// `None` while it or an earlier constant of its block is translated.
    text: Option<String>,
}

impl Lower<'_> {
    /// Brings the constants of a block into scope. As in Rust, they are visible in all of it.
    pub(super) fn declare_constants(&mut self, block: &Block) {
        let items = block.stmts.iter().filter_map(|statement| {
            if let Stmt::Item(Item::Const(item)) = statement { Some(item) } else { None }
        });

        let first = self.constants.len();
        for item in items.clone() {
            let name = self.name(&item.ident);
            let is_taken = self.variable(&name).is_some()
                || self.constants[first..].iter().any(|other| other.name == name);
            if is_taken || !names::constant(&name) || !name.starts_with(char::is_uppercase) {
                let message = "a constant in a function needs a name of its own, in upper case";
                self.errors.add(&item.ident, message, "give it another name");
            }
            self.constants.push(Constant { name, text: None });
        }

        for (index, item) in (first..).zip(items) {
            // The value sees no variable of the function.
            let variables = std::mem::take(&mut self.scope);
            let value = self
                .frozen(|lower| lower.returning(Returned::Option, |lower| lower.value(&item.expr)));
            self.scope = variables;
            self.constants[index].text = Some(self.ascribe(&item.ty, item.ident.span(), value));
        }
    }

    /// The value of `e`, if an enclosing block declares it.
    pub(super) fn local_constant(&mut self, e: &ExprPath) -> Option<String> {
        let name = self.name(e.path.get_ident().filter(|_| e.qself.is_none())?);
        let constant = self.constants.iter().rfind(|constant| constant.name == name)?;
        let Some(text) = constant.text.clone() else {
            let message = format!("a constant uses `{name}` before its declaration");
            return Some(self.refuse(e, message, format!("declare `{name}` first")));
        };

        self.flow.inlined += text.len();
        if self.flow.inlined > MAX_INLINED_BYTES {
            let message = "the constants of this function are used too often";
            return Some(self.refuse(e, message, "move them out of the function"));
        }
        Some(text)
    }
}
