//! The items of a module, each read by the attribute that stands above it.

use crate::attributes;
use heardof_syntax::Errors;
use heardof_syntax::items::{self, Helper, Marked, Methods, Problem, Process, Pure, Round, Shape, Spec, State};
use heardof_syntax::lower::Lowered;
use proc_macro2::{Ident, TokenStream};
use std::path::PathBuf;
use std::rc::Rc;
use syn::ext::IdentExt;
use syn::{Attribute, DeriveInput, Expr, Generics, Item, ItemImpl, ItemType, Lit, Meta, UseTree};

/// An item with a name, or an `impl`.
pub struct Entry {
    /// Its name; none for an `impl`.
    pub name: Option<Ident>,
    /// What it is.
    pub content: Content,
}

/// What an item is to the language.
pub enum Content {
    /// A struct or an enum.
    Type(Type),
    /// `type Name = ..;`
    Alias(ItemType),
    /// `#[problem]`
    Problem(Problem),
    /// Another trait.
    Trait,
    /// `#[pure] fn`
    Helper(Helper),
    /// Another function.
    Function,
    /// `#[process]`
    Process(Process),
    /// `#[round]`
    Round(Round),
    /// `#[spec]`
    Spec(Spec),
    /// `#[pure] impl`
    Methods(Methods),
    /// Another `impl`.
    Impl(ItemImpl),
    /// A name of the language.
    Word,
    /// A constant, a static, or an item with an error.
    Other,
}

/// A struct or an enum.
pub struct Type {
    /// Its generics.
    pub generics: Generics,
    /// What it derives.
    pub derived: Derived,
}

/// What a type derives of the language.
pub enum Derived {
    /// `Data`
    Data(Shape),
    /// `State`
    State(Box<State>),
    /// Nothing, or there is an error.
    Nothing,
}

impl Type {
    /// Its shape, if it is a value.
    pub fn shape(&self) -> Option<&Shape> {
        match &self.derived {
            Derived::Data(shape) => Some(shape),
            Derived::State(state) => Some(&state.shape),
            Derived::Nothing => None,
        }
    }
    /// The same as a state.
    pub fn state(&self) -> Option<&State> {
        if let Derived::State(state) = &self.derived { Some(state) } else { None }
    }
}

/// `use a::b as c;`
pub struct Import {
    /// `a::b`; for a glob what stands before `*`.
    pub path: Vec<Ident>,
    /// `c`; none for a glob.
    pub name: Option<Ident>,
}

/// `mod name;` or `mod name { .. }`
pub struct Child {
    /// Its name.
    pub name: Ident,
    /// Its items, if they are written here.
    pub items: Option<Vec<Item>>,
    /// `#[path = ".."]`
    pub path: Option<PathBuf>,
}

/// What stands in a module.
#[derive(Default)]
pub struct Items {
    /// Items with a name, and `impl`s.
    pub entries: Vec<Rc<Entry>>,
    /// What is imported.
    pub imports: Vec<Import>,
    /// Modules inside.
    pub children: Vec<Child>,
    /// The algorithms in `heardof::cli!(..)`.
    pub programs: Vec<syn::Type>,
    /// Macros that may generate items. The reader does not expand them.
    pub macros: Vec<String>,
}

impl Items {
    /// Reads these items; what is wrong with one of them goes to `errors`.
    pub fn read(items: Vec<Item>, errors: &mut Errors) -> Items {
        let mut out = Items::default();
        for mut item in items {
            if let Some(attrs) = attributes::of(&mut item) {
                if !attributes::compiled(attrs, errors) {
                    continue;
                }
                attrs.retain(|attr| !attr.path().is_ident("cfg"));
            }
            out.item(item, errors);
        }
        out
    }

    fn item(&mut self, mut item: Item, errors: &mut Errors) {
        attributes::check(&item, errors);
        if let Some((name, args)) = attributes::of(&mut item).and_then(attributes::take) {
            let entry = marked(&name, &args, item, errors);
            self.entries.push(Rc::new(entry));
            return;
        }
        let (name, content) = match item {
            Item::Use(item) => return imports(&item.tree, &mut vec![], &mut self.imports),
            Item::Mod(item) => {
                let path = item.attrs.iter().find_map(path_of);
                return self.children.push(Child { name: item.ident, items: item.content.map(|(_, items)| items), path });
            }
            Item::Macro(item) => {
                let name = item.mac.path.segments.last().map(|s| s.ident.to_string()).unwrap_or_default();
                match item.ident {
                    None if name == "cli" => self.programs.extend(attributes::programs(&item.mac, errors)),
                    None => self.macros.push(name),
                    Some(_) => {}
                }
                return;
            }
            Item::Struct(item) => (Some(item.ident.clone()), of_type(item.into(), errors)),
            Item::Enum(item) => (Some(item.ident.clone()), of_type(item.into(), errors)),
            Item::Union(item) => (Some(item.ident.clone()), of_type(item.into(), errors)),
            Item::Type(item) => (Some(item.ident.clone()), Content::Alias(item)),
            Item::Trait(item) => (Some(item.ident), Content::Trait),
            Item::Fn(item) => (Some(item.sig.ident), Content::Function),
            Item::Const(item) => (Some(item.ident), Content::Other),
            Item::Static(item) => (Some(item.ident), Content::Other),
            Item::Impl(item) => (None, Content::Impl(item)),
            _ => return,
        };
        self.entries.push(Rc::new(Entry { name, content }));
    }
}

/// The item below an attribute of the language.
fn marked(attribute: &str, args: &TokenStream, item: Item, errors: &mut Errors) -> Entry {
    let name = match &item {
        Item::Fn(item) => Some(item.sig.ident.clone()),
        Item::Trait(item) => Some(item.ident.clone()),
        Item::Struct(item) => Some(item.ident.clone()),
        Item::Enum(item) => Some(item.ident.clone()),
        _ => None,
    };
    let content = match attribute {
        "process" => items::process(args, item, errors).map(Content::Process),
        "round" => items::round(args, item, errors).map(Content::Round),
        "spec" => items::spec(args, item, errors).map(Content::Spec),
        "problem" => items::problem(args, item, errors).map(Content::Problem),
        _ => items::pure(args, item, errors).map(|pure| match pure {
            Pure::Helper(helper) => Content::Helper(*helper),
            Pure::Methods(methods) => Content::Methods(methods),
            Pure::Chain(_) => Content::Other,
        }),
    };
    Entry { name, content: content.unwrap_or(Content::Other) }
}

fn of_type(input: DeriveInput, errors: &mut Errors) -> Content {
    let derived = match attributes::derived(&input, errors) {
        Some(attributes::Ours::State) => items::state(&input, errors).map(|state| Derived::State(Box::new(state))),
        Some(attributes::Ours::Data) => Shape::new(&input, errors).map(Derived::Data),
        None => None,
    };
    Content::Type(Type { generics: input.generics, derived: derived.unwrap_or(Derived::Nothing) })
}

fn path_of(attr: &Attribute) -> Option<PathBuf> {
    match &attr.meta {
        Meta::NameValue(meta) if meta.path.is_ident("path") => match &meta.value {
            Expr::Lit(syn::ExprLit { lit: Lit::Str(path), .. }) => Some(PathBuf::from(path.value())),
            _ => None,
        },
        _ => None,
    }
}

fn imports(tree: &UseTree, path: &mut Vec<Ident>, out: &mut Vec<Import>) {
    let with = |path: &[Ident], last: &Ident| path.iter().chain([last]).cloned().collect::<Vec<_>>();
    match tree {
        UseTree::Path(tree) => {
            path.push(tree.ident.clone());
            imports(&tree.tree, path, out);
            path.pop();
        }
        // `use a::{self, b};`
        UseTree::Name(name) if name.ident == "self" => out.push(Import { name: path.last().cloned(), path: path.clone() }),
        UseTree::Name(name) => out.push(Import { path: with(path, &name.ident), name: Some(name.ident.clone()) }),
        UseTree::Rename(name) => out.push(Import { path: with(path, &name.ident), name: Some(name.rename.clone()) }),
        UseTree::Glob(_) => out.push(Import { path: path.clone(), name: None }),
        UseTree::Group(group) => group.items.iter().for_each(|tree| imports(tree, path, out)),
    }
}

impl Entry {
    /// How many errors there are in its functions.
    pub fn errors(&self) -> usize {
        let sum = |functions: &[Lowered]| functions.iter().map(|f| f.errors).sum();
        let marked = |marked: &[Marked]| marked.iter().map(|m| m.text.errors).sum::<usize>();
        match &self.content {
            Content::Problem(p) => marked(&p.marked),
            Content::Helper(h) => h.function.errors,
            Content::Process(p) => sum(&p.functions),
            Content::Round(r) => sum(&r.functions),
            Content::Methods(m) => sum(&m.functions),
            Content::Spec(s) => marked(&s.marked) + sum(&s.helpers),
            _ => 0,
        }
    }

    /// Whether it is called so.
    pub fn is_called(&self, name: &str) -> bool {
        self.name.as_ref().is_some_and(|n| n.unraw() == name)
    }
}
