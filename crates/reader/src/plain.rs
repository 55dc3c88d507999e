//! Ordinary Rust beside an algorithm: what in it could reach into the algorithm. An `impl` applies
//! to the whole crate, even from inside a function, so the bodies are searched as well.

use crate::attributes::is_reader;
use crate::paths::last_name;
use heardof_syntax::Errors;
use heardof_syntax::parse::attrs::{is_conditional, is_mark, misplaced_mark};
use heardof_syntax::visit::{self, Visit};
use proc_macro2::{Ident, Spacing, TokenStream, TokenTree};
use syn::ext::IdentExt;
use syn::{
    Attribute, Block, Item, ItemEnum, ItemImpl, ItemMacro, ItemMod, ItemStruct, ItemTrait,
    ItemType, Macro, Path, Stmt, Type, TypeParen, TypeReference, UseTree,
};

/// What the items without an attribute of the language contain, at any depth.
#[derive(Clone, Default)]
pub(crate) struct Plain {
    /// The `impl` blocks.
    pub impls: Vec<ItemImpl>,
    /// The traits.
    pub traits: Vec<ItemTrait>,
    /// The `macro_rules!` definitions: the name, and whether the rules contain an `impl`.
    pub macros: Vec<(Ident, bool)>,
    /// The macros that are called, and whether the call itself may bring an `impl`.
    pub calls: Vec<(Path, bool)>,
    /// The macros that are called in the scope of a local `impl`. They may declare its names.
    pub beside_impls: Vec<Path>,
}

impl Plain {
    /// Adds what an item contains. Marks and attributes of the language in it are errors: no tool
    /// would see them.
    pub(crate) fn add(&mut self, item: &Item, errors: &mut Errors) {
        Collector { plain: self, errors, checks_attributes: true }.visit_item(item);
    }

    /// Adds what is nested in an item with an attribute of the language. Its native functions,
    /// lengths of arrays and messages of panics are ordinary Rust.
    pub(crate) fn add_nested(&mut self, item: &Item, errors: &mut Errors) {
        visit::visit_item(&mut Collector { plain: self, errors, checks_attributes: false }, item);
    }
}

struct Collector<'a> {
    plain: &'a mut Plain,
    errors: &'a mut Errors,
    checks_attributes: bool,
}

/// What has items of its own inside a function.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LocalScope {
    Block,
    Module,
}

impl Collector<'_> {
    /// Reports a constant or a variant that `T::default()` would call instead of the function.
    fn refuse_default(&mut self, name: &Ident) {
        if name.unraw() == "default" {
            self.errors.add(name, "this hides `Default::default`", "give it another name");
        }
    }

    /// Adds the macros that the arguments of another one call.
    fn inner_calls(&mut self, tokens: TokenStream) {
        let mut previous: Option<Ident> = None;
        for token in tokens {
            match (token, previous.take()) {
                (TokenTree::Ident(name), _) => previous = Some(name),
                (TokenTree::Group(group), _) => self.inner_calls(group.stream()),
                (TokenTree::Punct(sign), Some(name))
                    if sign.as_char() == '!' && sign.spacing() == Spacing::Alone =>
                {
                    let includes = name == "include";
                    self.plain.calls.push((name.into(), includes));
                }
                _ => {}
            }
        }
    }

    /// The type and the trait of an `impl` are later resolved in the enclosing module. Reports
    /// those of the blocks from `first` on that one of these local items may give another meaning.
    fn refuse_local_names(&mut self, first: usize, scope: LocalScope, items: &[&Item]) {
        if self.plain.impls.len() > first {
            let calls = items.iter().filter_map(|item| {
                if let Item::Macro(call) = item { Some(call.mac.path.clone()) } else { None }
            });
            self.plain.beside_impls.extend(calls);
        }
        for item in &self.plain.impls[first..] {
            let paths = path_in(&item.self_ty)
                .into_iter()
                .chain(item.trait_.as_ref().map(|(path, _)| path));
            for name in paths
                .filter(|path| path.leading_colon.is_none())
                .filter_map(|path| Some(&path.segments.first()?.ident))
            {
                let is_relative =
                    scope == LocalScope::Module && (name == "self" || name == "super");
                if is_relative
                    || items.iter().any(|item| may_rebind(item, name))
                        && !items.iter().any(|item| declares_new_type(item, name))
                {
                    let message =
                        format!("the tools cannot tell what the local name `{name}` stands for");
                    self.errors.add(name, message, "move the `impl` out of the function");
                }
            }
        }
    }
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
                self.errors.add(
                    &module.ident,
                    "the tools do not read the file of a module inside a function",
                    "move the `mod` item out",
                );
            }
            _ => {}
        }
        visit::visit_item(self, item);
    }

    fn visit_block(&mut self, block: &'ast Block) {
        let first = self.plain.impls.len();
        visit::visit_block(self, block);
        for statement in &block.stmts {
            if let Stmt::Macro(call) = statement
                && self.plain.impls.len() > first
            {
                self.plain.beside_impls.push(call.mac.path.clone());
            }
        }
        let items = block.stmts.iter().filter_map(|statement| {
            if let Stmt::Item(item) = statement { Some(item) } else { None }
        });
        self.refuse_local_names(first, LocalScope::Block, &items.collect::<Vec<_>>());
    }

    fn visit_item_mod(&mut self, module: &'ast ItemMod) {
        let first = self.plain.impls.len();
        visit::visit_item_mod(self, module);
        self.refuse_local_names(
            first,
            LocalScope::Module,
            &module.content.iter().flat_map(|(_, items)| items).collect::<Vec<_>>(),
        );
    }

    fn visit_impl_item_const(&mut self, constant: &'ast syn::ImplItemConst) {
        self.refuse_default(&constant.ident);
        visit::visit_impl_item_const(self, constant);
    }

    fn visit_trait_item_const(&mut self, constant: &'ast syn::TraitItemConst) {
        self.refuse_default(&constant.ident);
        visit::visit_trait_item_const(self, constant);
    }

    fn visit_variant(&mut self, variant: &'ast syn::Variant) {
        self.refuse_default(&variant.ident);
        visit::visit_variant(self, variant);
    }

    fn visit_macro(&mut self, call: &'ast Macro) {
        self.plain.calls.push((
            call.path.clone(),
            last_name(&call.path) == "include" || has_impl(call.tokens.clone()),
        ));
        self.inner_calls(call.tokens.clone());
    }

    fn visit_attribute(&mut self, attr: &'ast Attribute) {
        if !self.checks_attributes {
            return;
        }
        if is_mark(attr) {
            misplaced_mark(attr, self.errors);
        } else if is_reader(attr) {
            self.errors.add(
                attr,
                "the tools read this attribute only on an item of a module",
                "move the item out of the enclosing one",
            );
        } else if is_conditional(attr) {
            let mut inner = vec![attr.clone()];
            let mut undecided = Errors::default();
            crate::cfg::configure(&mut inner, &mut undecided);
            inner
                .iter()
                .filter(|attr| is_mark(attr))
                .for_each(|attr| misplaced_mark(attr, self.errors));
            // An undecided `cfg_attr` might hide a mark.
            if !attr.path().is_ident("cfg") {
                undecided.into_iter().for_each(|error| self.errors.push(error));
            }
        }
    }
}

/// The path of a type, behind references and parentheses.
fn path_in(ty: &Type) -> Option<&Path> {
    match ty {
        Type::Path(ty) => Some(&ty.path),
        Type::Reference(TypeReference { elem, .. }) | Type::Paren(TypeParen { elem, .. }) => {
            path_in(elem)
        }
        _ => None,
    }
}

fn declares_new_type(item: &Item, name: &Ident) -> bool {
    let (Item::Struct(ItemStruct { ident, attrs, .. }) | Item::Enum(ItemEnum { ident, attrs, .. })) =
        item
    else {
        return false;
    };
    ident == name && !attrs.iter().any(is_conditional)
}

/// Whether `item` may make `name` a way to an item that is declared elsewhere.
fn may_rebind(item: &Item, name: &Ident) -> bool {
    fn imports(tree: &UseTree, name: &Ident) -> bool {
        match tree {
            UseTree::Path(path) => imports(&path.tree, name),
            UseTree::Name(import) => import.ident.unraw() == name.unraw() || import.ident == "self",
            UseTree::Rename(import) => import.rename.unraw() == name.unraw(),
            UseTree::Group(group) => group.items.iter().any(|tree| imports(tree, name)),
            UseTree::Glob(_) => true,
        }
    }
    match item {
        Item::Type(ItemType { ident, .. }) | Item::Mod(ItemMod { ident, .. }) => {
            ident.unraw() == name.unraw()
        }
        Item::ExternCrate(_) => true,
        Item::Use(import) => imports(&import.tree, name),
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
