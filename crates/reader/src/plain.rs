//! Ordinary Rust beside an algorithm: what in it could reach into the algorithm. An `impl` applies to the whole crate, even from inside a
//! function, so the bodies are searched as well.

use crate::attributes::is_reader;
use crate::paths::last_name;
use heardof_syntax::Errors;
use heardof_syntax::parse::attrs::{is_mark, misplaced_mark};
use proc_macro2::{Ident, TokenStream, TokenTree};
use syn::visit::{self, Visit};
use syn::{Attribute, Block, Item, ItemImpl, ItemMacro, ItemTrait, Macro, Path, Stmt, Type, UseTree};

/// What the items without an attribute of the language contain, at any depth.
#[derive(Default)]
pub struct Plain {
    /// The `impl` blocks.
    pub impls: Vec<ItemImpl>,
    /// The traits.
    pub traits: Vec<ItemTrait>,
    /// The `macro_rules!` definitions: the name, and whether the rules contain an `impl`.
    pub macros: Vec<(Ident, bool)>,
    /// The macros that are called, and whether the call itself may bring an `impl`.
    pub calls: Vec<(Path, bool)>,
}

impl Plain {
    /// Adds what an item contains. Marks and attributes of the language in it are errors: no tool would see them.
    pub fn add(&mut self, item: &Item, errors: &mut Errors) {
        Collector { plain: self, errors }.visit_item(item);
    }
}

struct Collector<'a> {
    plain: &'a mut Plain,
    errors: &'a mut Errors,
}

impl<'ast> Visit<'ast> for Collector<'_> {
    fn visit_item(&mut self, item: &'ast Item) {
        let attrs = match item {
            Item::Impl(item) => &item.attrs[..],
            Item::Trait(item) => &item.attrs,
            _ => &[],
        };
        // Conditions on nested items are not evaluated: the item counts as present.
        if let Some(attr) = attrs.iter().find(|attr| is_reader(attr)) {
            return self.visit_attribute(attr);
        }
        match item {
            Item::Impl(item) => self.plain.impls.push(item.clone()),
            Item::Trait(item) => self.plain.traits.push(item.clone()),
            Item::Macro(ItemMacro { ident: Some(name), mac, .. }) => {
                return self.plain.macros.push((name.clone(), has_impl(mac.tokens.clone())));
            }
            Item::Mod(module) if module.content.is_none() => {
                self.errors.add(&module.ident, "the tools do not read the file of a module inside a function", "move the `mod` item out");
            }
            _ => {}
        }
        visit::visit_item(self, item);
    }

    fn visit_block(&mut self, block: &'ast Block) {
        let first = self.plain.impls.len();
        visit::visit_block(self, block);
        // The type of an `impl` is later resolved in the module, where the names of this block are not in scope.
        for item in &self.plain.impls[first..] {
            if let Type::Path(ty) = &*item.self_ty
                && let Some(name) = ty.path.segments.first().map(|segment| &segment.ident)
                && block.stmts.iter().any(|statement| declares_alias(statement, name))
            {
                let message = format!("the tools cannot tell which type the local name `{name}` stands for");
                self.errors.add(name, message, "move the `impl` out of the function");
            }
        }
    }

    fn visit_macro(&mut self, call: &'ast Macro) {
        self.plain.calls.push((call.path.clone(), last_name(&call.path) == "include" || has_impl(call.tokens.clone())));
    }

    fn visit_attribute(&mut self, attr: &'ast Attribute) {
        if is_mark(attr) {
            misplaced_mark(attr, self.errors);
        } else if is_reader(attr) {
            self.errors.add(attr, "the tools read this attribute only on an item of a module", "move the item out of the enclosing one");
        } else if heardof_syntax::parse::attrs::is_conditional(attr) {
            let mut inner = vec![attr.clone()];
            let mut undecided = Errors::default();
            crate::cfg::configure(&mut inner, &mut undecided);
            inner.iter().filter(|attr| is_mark(attr)).for_each(|attr| misplaced_mark(attr, self.errors));
            // An undecided `cfg_attr` might hide a mark.
            if !attr.path().is_ident("cfg") {
                undecided.into_iter().for_each(|error| self.errors.push(error));
            }
        }
    }
}

/// Whether `statement` is a `use` or a `type` that introduces `name`.
fn declares_alias(statement: &Stmt, name: &Ident) -> bool {
    fn imports(tree: &UseTree, name: &Ident) -> bool {
        match tree {
            UseTree::Path(path) => imports(&path.tree, name),
            UseTree::Name(import) => import.ident == *name,
            UseTree::Rename(import) => import.rename == *name,
            UseTree::Group(group) => group.items.iter().any(|tree| imports(tree, name)),
            UseTree::Glob(_) => false,
        }
    }
    match statement {
        Stmt::Item(Item::Type(alias)) => alias.ident == *name,
        Stmt::Item(Item::Use(import)) => imports(&import.tree, name),
        _ => false,
    }
}

fn has_impl(tokens: TokenStream) -> bool {
    tokens.into_iter().any(|token| match token {
        TokenTree::Ident(ident) => ident == "impl",
        TokenTree::Group(group) => has_impl(group.stream()),
        _ => false,
    })
}
