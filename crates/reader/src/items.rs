//! The items of a module, each read by the attribute that stands above it.

mod doubts;
mod unmarked;

pub(crate) use doubts::Subject;
pub(crate) use unmarked::is_called;

use crate::plain::Plain;
use crate::{attributes, cfg};
use doubts::Doubts;
use heardof_syntax::items::{
    self, Claim, Claims, Helper, Marked, Members, Methods, Problem, Process, Pure, Round, Shape,
    Spec, State,
};
use heardof_syntax::lower::Lowered;
use heardof_syntax::mentions::{Mentions, Owner};
use heardof_syntax::parse::attrs::NoCfg;
use heardof_syntax::valid::no_arguments;
use heardof_syntax::visit::Visit;
use heardof_syntax::{Errors, aliases};
use proc_macro2::{Ident, TokenStream};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::rc::Rc;
use syn::ext::IdentExt;
use syn::{
    Attribute, DeriveInput, Expr, Fields, ForeignItem, Generics, Item, ItemImpl, ItemMacro,
    ItemType, Lit, Meta, Path, UseTree, Visibility,
};

/// An item with a name, or an `impl`.
pub(crate) struct Entry {
    /// Its name; none for an `impl`.
    pub name: Option<Ident>,
    /// Who sees the name.
    pub visibility: Visibility,
    /// What it is.
    pub content: Content,
    /// The attributes and derives on it that are taken for the language's.
    pub attributes: Vec<Path>,
    /// The names that its functions use.
    pub mentions: Mentions,
    /// The type of a member of a `#[pure] impl`.
    pub owner: Option<syn::Type>,
    /// The marked functions, if it is the `#[spec]` of an object. Its content is that of members.
    pub claims: Option<Vec<Claim>>,
    /// Whether it is a `#[pure] const`, whose content is that of a function.
    pub is_pure_constant: bool,
    /// The source of an item that is translated on demand, until it is.
    source: Option<Box<Item>>,
}

/// What an item is to the language.
pub(crate) enum Content {
    /// A struct or an enum.
    Type(Type),
    /// `type Name = ..;`
    Alias(ItemType),
    /// `#[problem]`
    Problem(Problem),
    /// Another trait.
    Trait,
    /// `#[pure] fn`, `#[pure] const`, or a member of a `#[pure] impl`
    Helper(Helper),
    /// Another function.
    Function,
    /// `#[process]`
    Process(Process),
    /// `#[round]`
    Round(Round),
    /// `#[spec]`
    Spec(Spec),
    /// `#[pure] impl` of a problem
    Methods(Methods),
    /// `#[pure] impl` of a type or of `Default`. Its members are entries of their own.
    Members(ItemImpl),
    /// `#[pure]` on an import or a module, which only a compiled crate needs.
    Redundant,
    /// Another `impl`.
    Impl(ItemImpl),
    /// A name of the language.
    Word,
    /// A constant with its value, or a static.
    Constant(Option<Expr>),
    /// An item with an error.
    Other,
}

/// A struct or an enum.
pub(crate) struct Type {
    /// Its generics.
    pub generics: Generics,
    /// What it derives.
    pub derived: Derived,
    /// The names of its variants.
    pub variants: Vec<String>,
    /// The names of its fields, or their numbers, and who sees each.
    pub fields: Vec<(String, Visibility)>,
    /// Whether it is a tuple struct or a unit struct, whose name is also a value.
    pub is_constructor: bool,
    /// The text of its `default`, if that is derived.
    pub default: Option<String>,
    /// The fields that the tools fill, with their marks.
    pub filled: Vec<(String, items::Filling)>,
}

/// What a type derives of the language.
pub(crate) enum Derived {
    /// `Data`
    Data(Shape),
    /// `State`
    State(Box<State>),
    /// Nothing, or there is an error.
    Nothing,
}

impl Type {
    /// Its shape, if it is a value.
    pub(crate) fn shape(&self) -> Option<&Shape> {
        match &self.derived {
            Derived::Data(shape) => Some(shape),
            Derived::State(state) => Some(&state.shape),
            Derived::Nothing => None,
        }
    }
    /// The same as a state.
    pub(crate) fn state(&self) -> Option<&State> {
        if let Derived::State(state) = &self.derived { Some(state) } else { None }
    }
}

/// `use a::b as c;`
#[derive(Clone)]
pub(crate) struct Import {
    /// `a::b`; for a glob what stands before `*`.
    pub path: Vec<Ident>,
    /// Whether the path begins with `::`.
    pub is_absolute: bool,
    /// `c`; none for a glob.
    pub name: Option<Ident>,
    /// Who sees what it imports.
    pub visibility: Visibility,
}

/// `mod name;` or `mod name { .. }`
#[derive(Clone)]
pub(crate) struct Child {
    /// Its name.
    pub name: Ident,
    /// Who sees the name.
    pub visibility: Visibility,
    /// Its items, if they are written here and have not been read yet.
    pub items: Option<Vec<Item>>,
    /// `#[path = ".."]`
    pub path: Option<PathBuf>,
}

/// What declares a name in a module, by its number in [`Items`].
#[derive(Clone, Copy)]
pub(crate) enum Declared {
    /// An item.
    Entry(usize),
    /// A module.
    Child(usize),
    /// A named import.
    Import(usize),
}

/// What stands in a module.
#[derive(Clone, Default)]
pub(crate) struct Items {
    /// Items with a name, and `impl`s.
    pub entries: Vec<Rc<Entry>>,
    /// What is imported.
    pub imports: Vec<Import>,
    /// Modules inside.
    pub children: Vec<Child>,
    /// The algorithms in `heardof::cli!(..)`.
    pub programs: Vec<syn::Type>,
    /// Macros that may generate items. The reader does not expand them.
    pub macros: Vec<Path>,
    /// The calls of `cli!` and `thread_local!`, which declare nothing that an algorithm could use.
    pub known_macros: Vec<Path>,
    /// What the ordinary Rust in it contains.
    pub plain: Plain,
    /// What declares each name.
    pub names: BTreeMap<String, Vec<Declared>>,
    /// The numbers of the glob imports.
    pub globs: Vec<usize>,
    /// The errors that count only if an algorithm uses their item.
    pub doubts: Doubts,
    /// What it imports under its own name, such as the derive of another crate.
    imported: BTreeSet<String>,
    /// The aliases, which are expanded in every item that is translated.
    aliases: Vec<ItemType>,
    /// The enums, whose variants a function may import by a glob.
    enums: Vec<syn::ItemEnum>,
}

impl Items {
    /// Reads these items; what is wrong with one of them goes to `errors`.
    pub(crate) fn read(mut items: Vec<Item>, errors: &mut Errors) -> Items {
        let mut doubts = Doubts::default();
        items.retain_mut(|item| {
            let mut found = Errors::default();
            let stays = attributes::of(item).is_none_or(|attrs| cfg::configure(attrs, &mut found));
            doubts.defer(Subject::of(item), found, errors);
            stays
        });

        let alias =
            |item: &Item| if let Item::Type(alias) = item { Some(alias.clone()) } else { None };
        let mut out = Items {
            aliases: items.iter().filter_map(alias).collect(),
            enums: heardof_syntax::lower::imports::enums(&items),
            imported: imported_as_themselves(&items),
            doubts,
            ..Items::default()
        };

        for mut item in items {
            match attributes::of(&mut item).and_then(attributes::take) {
                Some(mark) => {
                    let entry = out.translated(Some(mark), item, errors);
                    out.entries.push(entry);
                }
                None => out.item(item, errors),
            }
        }
        out.indexed()
    }

    /// The problems of the language. Few are used, so each is translated when its name is resolved.
    pub(crate) fn of_problems(items: Vec<Item>) -> Items {
        let is_trait = |item: &Item| matches!(item, Item::Trait(_));
        let (problems, others): (Vec<Item>, _) = items.into_iter().partition(is_trait);
        let mut out = Items::read(others, &mut Errors::default());

        for problem in problems {
            let Item::Trait(item) = &problem else { continue };
            let entry = Entry::new(Some(item.ident.clone()), item.vis.clone(), Content::Trait);
            out.entries.push(Rc::new(Entry { source: Some(Box::new(problem)), ..entry }));
        }
        out.indexed()
    }

    /// A module of the language, which has only these entries and imports.
    pub(crate) fn built_in(entries: Vec<Rc<Entry>>, imports: Vec<Import>) -> Items {
        Items { entries, imports, ..Items::default() }.indexed()
    }

    /// The same with `names` and `globs`.
    fn indexed(mut self) -> Items {
        self.names.clear();
        let entries = self
            .entries
            .iter()
            .enumerate()
            .filter_map(|(k, entry)| Some((entry.name.as_ref()?, Declared::Entry(k))));
        let children =
            self.children.iter().enumerate().map(|(k, child)| (&child.name, Declared::Child(k)));
        let imports = self
            .imports
            .iter()
            .enumerate()
            .filter_map(|(k, import)| Some((import.name.as_ref()?, Declared::Import(k))));
        for (name, declared) in
            entries.chain(children).chain(imports).filter(|(name, _)| *name != "_")
        {
            self.names.entry(name.unraw().to_string()).or_default().push(declared);
        }
        self.globs = (0..self.imports.len()).filter(|k| self.imports[*k].name.is_none()).collect();
        self
    }

    /// The name that a declaration introduces.
    pub(crate) fn ident(&self, declared: Declared) -> Option<&Ident> {
        match declared {
            Declared::Entry(k) => self.entries[k].name.as_ref(),
            Declared::Child(k) => Some(&self.children[k].name),
            Declared::Import(k) => self.imports[k].name.as_ref(),
        }
    }

    /// Who sees it.
    pub(crate) fn visibility(&self, declared: Declared) -> &Visibility {
        match declared {
            Declared::Entry(k) => &self.entries[k].visibility,
            Declared::Child(k) => &self.children[k].visibility,
            Declared::Import(k) => &self.imports[k].visibility,
        }
    }

    /// Whether an item has an attribute or a derive of the language, or is translated without one.
    pub(crate) fn has_language(&self) -> bool {
        self.entries
            .iter()
            .any(|entry| !entry.attributes.is_empty() || !entry.content.functions().is_empty())
    }

    /// Whether these items are a program, or declare the `name` that follows `crate::`.
    pub(crate) fn may_be_root(&self, name: Option<&str>) -> bool {
        let is_own = |declared: &Declared| !matches!(declared, Declared::Import(_));
        let declares = |name: &str| {
            self.names.get(name).is_some_and(|declarations| declarations.iter().any(is_own))
        };
        !self.programs.is_empty() || declares("main") || name.is_none_or(declares)
    }

    fn item(&mut self, mut item: Item, errors: &mut Errors) {
        // An attribute macro on these could declare any name.
        let is_route = matches!(item, Item::Mod(_) | Item::Use(_) | Item::Type(_));
        let subject = Subject::of(&mut item).filter(|_| !is_route);
        let mut found = Errors::default();
        attributes::check(&item, &mut found);
        self.doubts.defer(subject.clone(), found, errors);
        self.doubts.define(&item);

        if !matches!(item, Item::Mod(_)) {
            self.plain.add(&item, errors);
        }
        let source = matches!(item, Item::Fn(_) | Item::Const(_)).then(|| Box::new(item.clone()));
        let (name, visibility, content) = match item {
            Item::Use(item) => {
                let start = Import {
                    path: vec![],
                    is_absolute: item.leading_colon.is_some(),
                    name: None,
                    visibility: item.vis,
                };
                return imports(&item.tree, &start, &mut self.imports);
            }
            Item::ExternCrate(item) => {
                // Unlike an import, this name would apply in every module.
                if let Some((_, name)) = &item.rename
                    && ["std", "core", "alloc"].iter().any(|known| name.unraw() == known)
                {
                    errors.add(name, "this hides the standard library", "give it another name");
                }
                let name = Some(item.rename.map_or_else(|| item.ident.clone(), |(_, name)| name));
                let path = vec![if item.ident == "self" {
                    Ident::new("crate", item.ident.span())
                } else {
                    item.ident
                }];
                return self.imports.push(Import {
                    path,
                    is_absolute: true,
                    name,
                    visibility: item.vis,
                });
            }
            Item::Mod(item) => {
                let (path, items) =
                    (item.attrs.iter().find_map(path_of), item.content.map(|(_, items)| items));
                return self.children.push(Child {
                    name: item.ident,
                    visibility: item.vis,
                    items,
                    path,
                });
            }
            Item::Macro(item) => return self.macro_item(item, errors),
            Item::Struct(item) => return self.type_item(item.into(), subject, errors),
            Item::Enum(item) => return self.type_item(item.into(), subject, errors),
            Item::Union(item) => return self.type_item(item.into(), subject, errors),
            Item::ForeignMod(block) => {
                return block.items.into_iter().for_each(|item| self.foreign_item(item, errors));
            }
            Item::Type(item) => {
                NoCfg(errors).visit_generics(&item.generics);
                (Some(item.ident.clone()), item.vis.clone(), Content::Alias(item))
            }
            Item::Trait(item) => (Some(item.ident), item.vis, Content::Trait),
            Item::Fn(item) => (Some(item.sig.ident), item.vis, Content::Function),
            Item::Const(item) => (Some(item.ident), item.vis, Content::Constant(Some(*item.expr))),
            Item::Static(item) => (Some(item.ident), item.vis, Content::Constant(None)),
            Item::Impl(item) => (None, Visibility::Inherited, Content::Impl(item)),
            other => {
                return errors.add(
                    other,
                    UNKNOWN_ITEM,
                    "delete it, or compile the file as a crate",
                );
            }
        };
        self.entries.push(Rc::new(Entry { source, ..Entry::new(name, visibility, content) }));
    }

    fn foreign_item(&mut self, item: ForeignItem, errors: &mut Errors) {
        let entry = match item {
            ForeignItem::Fn(item) => Entry::new(Some(item.sig.ident), item.vis, Content::Function),
            ForeignItem::Static(item) => {
                Entry::new(Some(item.ident), item.vis, Content::Constant(None))
            }
            other => {
                return errors.add(
                    other,
                    UNKNOWN_ITEM,
                    "delete it, or compile the file as a crate",
                );
            }
        };
        self.entries.push(Rc::new(entry));
    }

    fn macro_item(&mut self, item: ItemMacro, errors: &mut Errors) {
        match item.mac.path.segments.last().map(|s| s.ident.to_string()).as_deref() {
            _ if item.ident.is_some() => {}
            Some("cli") => {
                self.doubts.mentioned.visit_macro(&item.mac);
                self.programs.extend(attributes::programs(&item.mac, errors));
                self.known_macros.push(item.mac.path);
            }
            Some("thread_local") => self.known_macros.push(item.mac.path),
            _ => self.macros.push(item.mac.path),
        }
    }

    /// The entry of an item below an attribute of the language. Without one, it is that of
    /// `#[pure]`. The members of an `impl` are added as entries of their own.
    fn translated(
        &mut self,
        mark: Option<(Path, TokenStream)>,
        mut item: Item,
        errors: &mut Errors,
    ) -> Rc<Entry> {
        let (attribute, args) = mark.unzip();
        let args = &args.unwrap_or_default();

        // What a `#[pure]` module contains is read by itself.
        if !matches!(item, Item::Mod(_)) {
            self.doubts.mentioned.visit_item(&item);
        }

        aliases::expand(&mut item, &self.aliases);
        heardof_syntax::lower::imports::name_variants(&mut item, &self.enums);
        if !matches!(item, Item::Mod(_)) {
            self.plain.add_nested(&item, errors);
        }
        let is_pure_constant = matches!(item, Item::Const(_));
        let (name, visibility) = match &item {
            Item::Fn(item) => (Some(item.sig.ident.clone()), item.vis.clone()),
            Item::Trait(item) => (Some(item.ident.clone()), item.vis.clone()),
            Item::Struct(item) => (Some(item.ident.clone()), item.vis.clone()),
            Item::Enum(item) => (Some(item.ident.clone()), item.vis.clone()),
            Item::Const(item) => (Some(item.ident.clone()), item.vis.clone()),
            _ => (None, Visibility::Inherited),
        };
        let mut claims = None;
        let content = match attribute.as_ref().map(crate::paths::last_name).as_deref() {
            Some("process") => items::process(args, item, errors).map(Content::Process),
            Some("round") => items::round(args, item, errors).map(Content::Round),
            Some("spec")
                if let Item::Impl(block) = &item
                    && Claims::are(block) =>
            {
                Ok(Claims::read(args, block.clone(), errors).map_or(Content::Other, |read| {
                    claims = Some(read.claims);
                    self.members(read.members)
                }))
            }
            Some("spec") => items::spec(args, item, errors).map(Content::Spec),
            Some("problem") => items::problem(args, item, errors).map(Content::Problem),
            _ => Ok(self.pure(args, item, errors).unwrap_or(Content::Other)),
        };
        let entry = Entry::new(name, visibility, content.unwrap_or(Content::Other));
        Rc::new(Entry {
            attributes: attribute.into_iter().collect(),
            claims,
            is_pure_constant,
            ..entry
        })
    }

    /// The item below `#[pure]`.
    fn pure(&mut self, args: &TokenStream, item: Item, errors: &mut Errors) -> Option<Content> {
        if !items::is_function_or_problem(&item) {
            no_arguments("pure", args, errors);
        }
        Some(match item {
            Item::Const(mut item) => Content::Helper(items::constant(&mut item, errors)?),
            Item::Use(item) => {
                items::comparisons(&item, errors);
                self.item(Item::Use(item), errors);
                Content::Redundant
            }
            Item::Mod(_) => {
                no_arguments("pure", args, errors);
                self.item(item, errors);
                Content::Redundant
            }
            Item::Impl(item) if Members::are(&item) => self.members(Members::read(item, errors)?),
            other => match items::pure(args, other, errors).ok()? {
                Pure::Helper(helper) => Content::Helper(*helper),
                Pure::Methods(methods) => Content::Methods(methods),
                Pure::Chain(item) => {
                    self.plain.add(&Item::Impl(item.clone()), errors);
                    Content::Impl(item)
                }
            },
        })
    }

    /// Adds an entry for each member, and returns the content of their block.
    fn members(&mut self, Members { item, helpers, .. }: Members) -> Content {
        for helper in helpers {
            let visibility = if item.trait_.is_some() {
                syn::parse_quote!(pub)
            } else {
                helper.item.vis.clone()
            };
            let entry = Entry::new(None, visibility, Content::Helper(helper));
            self.entries.push(Rc::new(Entry { owner: Some((*item.self_ty).clone()), ..entry }));
        }
        Content::Members(item)
    }

    /// A value has no `subject`.
    fn type_item(&mut self, input: DeriveInput, subject: Option<Subject>, errors: &mut Errors) {
        if subject.is_none() {
            self.doubts.mentioned.visit_derive_input(&input);
        }

        let mut found = Errors::default();
        self.of_type(input, &mut found);
        self.doubts.defer(subject, found, errors);
    }

    fn of_type(&mut self, mut input: DeriveInput, errors: &mut Errors) {
        let ours = attributes::derived(&input, &self.imported, errors);
        // The members of a type that is no value do not matter.
        let mut ignored = Errors::default();
        let of_members = if ours.is_some() { &mut *errors } else { &mut ignored };
        cfg::configure_members(&mut input, of_members);
        NoCfg(of_members).visit_generics(&input.generics);
        attributes::of_members(&input, ours.as_ref().map(|(ours, _)| *ours), errors);
        let derived = match ours {
            Some((attributes::Ours::State, _)) => {
                items::state(&input, errors).map(|state| Derived::State(Box::new(state)))
            }
            Some((attributes::Ours::Data, _)) => Shape::new(&input, errors).map(Derived::Data),
            None => None,
        };
        match &input.data {
            _ if ours.is_none() => {}
            syn::Data::Struct(data) => {
                unique(data.fields.iter().filter_map(|field| field.ident.as_ref()), errors)
            }
            syn::Data::Enum(data) => {
                unique(data.variants.iter().map(|variant| &variant.ident), errors);
                data.variants.iter().for_each(|variant| {
                    unique(variant.fields.iter().filter_map(|field| field.ident.as_ref()), errors)
                });
            }
            syn::Data::Union(_) => {}
        }
        let name = |k: usize, field: &syn::Field| {
            field.ident.as_ref().map_or_else(|| k.to_string(), |name| name.unraw().to_string())
        };
        let fields = match &input.data {
            syn::Data::Struct(data) => data
                .fields
                .iter()
                .enumerate()
                .map(|(k, field)| (name(k, field), field.vis.clone()))
                .collect(),
            syn::Data::Enum(data) => {
                let fields =
                    data.variants.iter().flat_map(|variant| variant.fields.iter().enumerate());
                fields.map(|(k, field)| (name(k, field), syn::parse_quote!(pub))).collect()
            }
            syn::Data::Union(_) => vec![],
        };
        let (variants, is_constructor) = match &input.data {
            syn::Data::Enum(data) => {
                (data.variants.iter().map(|v| v.ident.unraw().to_string()).collect(), false)
            }
            syn::Data::Struct(data) => (vec![], !matches!(data.fields, Fields::Named(_))),
            syn::Data::Union(_) => (vec![], false),
        };
        let default =
            attributes::derives_default(&input).then(|| items::derived_default(&input)).flatten();
        let content = Content::Type(Type {
            default,
            filled: items::filled_fields(&input),
            generics: input.generics,
            derived: derived.unwrap_or(Derived::Nothing),
            variants,
            fields,
            is_constructor,
        });
        let attributes = ours.into_iter().map(|(_, path)| path).collect();
        self.entries.push(Rc::new(Entry {
            attributes,
            ..Entry::new(Some(input.ident), input.vis, content)
        }));
    }
}

const UNKNOWN_ITEM: &str = "the tools cannot read this kind of item";

/// Reports the names that appear twice.
fn unique<'a>(names: impl Iterator<Item = &'a Ident>, errors: &mut Errors) {
    let mut seen = BTreeSet::new();
    for name in names.filter(|name| !seen.insert(name.unraw().to_string())) {
        errors.add(name, format!("`{name}` appears twice"), "give one of the two another name");
    }
}

fn path_of(attr: &Attribute) -> Option<PathBuf> {
    match &attr.meta {
        Meta::NameValue(meta) if meta.path.is_ident("path") => match &meta.value {
            Expr::Lit(syn::ExprLit { lit: Lit::Str(path), .. }) => {
                Some(PathBuf::from(path.value()))
            }
            _ => None,
        },
        _ => None,
    }
}

/// The names that these items import without renaming them.
fn imported_as_themselves(items: &[Item]) -> BTreeSet<String> {
    let start =
        Import { path: vec![], is_absolute: false, name: None, visibility: Visibility::Inherited };
    let mut all = vec![];
    for item in items {
        if let Item::Use(item) = item {
            imports(&item.tree, &start, &mut all);
        }
    }

    all.retain(|import| import.name.as_ref() == import.path.last());
    all.into_iter().filter_map(|import| Some(import.name?.to_string())).collect()
}

/// Adds the imports of a tree. `outer` has the path in front of it.
fn imports(tree: &UseTree, outer: &Import, out: &mut Vec<Import>) {
    // `use a::{self, b};` imports `a`.
    let with = |last: Option<&Ident>, name: Option<&Ident>| Import {
        path: outer
            .path
            .iter()
            .chain(last.filter(|last| *last != "self" || outer.path.is_empty()))
            .cloned()
            .collect(),
        is_absolute: outer.is_absolute,
        name: name.cloned(),
        visibility: outer.visibility.clone(),
    };
    match tree {
        UseTree::Path(tree) => imports(&tree.tree, &with(Some(&tree.ident), None), out),
        UseTree::Name(name) if name.ident == "self" => out.push(with(None, outer.path.last())),
        UseTree::Name(name) => out.push(with(Some(&name.ident), Some(&name.ident))),
        UseTree::Rename(name) => out.push(with(Some(&name.ident), Some(&name.rename))),
        UseTree::Glob(_) => out.push(with(None, None)),
        UseTree::Group(group) => group.items.iter().for_each(|tree| imports(tree, outer, out)),
    }
}

impl Content {
    /// The texts of its functions.
    pub(crate) fn functions(&self) -> Vec<&Lowered> {
        fn marked(marked: &[Marked]) -> impl Iterator<Item = &Lowered> {
            marked.iter().map(|m| &m.text)
        }
        match self {
            Content::Problem(p) => marked(&p.marked).collect(),
            Content::Helper(h) => vec![&h.function],
            Content::Process(Process { functions, .. })
            | Content::Round(Round { functions, .. })
            | Content::Methods(Methods { functions, .. }) => functions.iter().collect(),
            Content::Spec(s) => marked(&s.marked).chain(&s.helpers).collect(),
            _ => vec![],
        }
    }
}

impl Entry {
    /// An entry without attributes of the language.
    pub(crate) fn new(name: Option<Ident>, visibility: Visibility, content: Content) -> Entry {
        let owner = match &content {
            Content::Problem(problem) => Some(Owner::Trait(&problem.item)),
            Content::Helper(helper) => Some(Owner::Function(&helper.item)),
            Content::Process(Process { item, .. })
            | Content::Round(Round { item, .. })
            | Content::Methods(Methods { item, .. })
            | Content::Spec(Spec { item, .. }) => Some(Owner::Impl(item)),
            _ => None,
        };
        let mentions =
            owner.map(|owner| Mentions::of(owner, content.functions())).unwrap_or_default();
        Entry {
            name,
            visibility,
            content,
            attributes: vec![],
            mentions,
            owner: None,
            claims: None,
            is_pure_constant: false,
            source: None,
        }
    }

    /// How many errors there are in its functions.
    pub(crate) fn errors(&self) -> usize {
        self.content.functions().iter().map(|f| f.errors).sum()
    }
}
