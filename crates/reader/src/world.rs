//! The modules that a file consists of, and those that it uses, read when they are needed.

mod doubts;
mod modules;
mod resolve;

use crate::file::File;
use crate::items::{Content, Entry, Import, Items};
use crate::{Diagnostic, Load, Read, Reading};
use heardof_core::Sort;
use heardof_syntax::Errors;
use modules::Origin;
use proc_macro2::{Ident, Span, TokenTree};
use quote::ToTokens;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// The number of the text that comes with the language, which is none of the user's files.
pub(crate) const LANGUAGE: usize = usize::MAX;

/// How deep a type may nest, through its fields and aliases. The tools follow types by recursion.
pub(crate) const MAX_NESTING: usize = 64;
/// How many parts a type may have when all of its fields are written out.
pub(crate) const MAX_PARTS: usize = 10_000;

/// The modules `heardof`, `heardof::prelude`, `heardof::problems`, `heardof::language`,
/// `heardof::signatures`, `heardof::components`, `heardof::roles`, `heardof_algorithms` and
/// `heardof::objects`.
pub(crate) const HEARDOF: usize = 0;
const PRELUDE: usize = 1;
const PROBLEMS: usize = 2;
const OF_WORDS: usize = 3;
const SIGNATURES: usize = 4;
const COMPONENTS: usize = 5;
const ROLES: usize = 6;
pub(crate) const ALGORITHMS: usize = 7;
const OBJECTS: usize = 8;

/// What `heardof::prelude` has besides the problems.
pub(crate) const WORDS: [&str; 32] = [
    "Context",
    "Data",
    "Faults",
    "HeardOf",
    "JoinSemilattice",
    "Mailbox",
    "Map",
    "OptionExt",
    "Outbox",
    "Phase",
    "Pid",
    "Process",
    "Progress",
    "Round",
    "Set",
    "State",
    "System",
    "Then",
    "Value",
    "broadcast",
    "broadcast_some",
    "each",
    "implies",
    "native",
    "problem",
    "process",
    "pure",
    "round",
    "silent",
    "spec",
    "to",
    "to_all",
];

/// A module.
#[derive(Clone)]
pub(crate) struct Module {
    /// The number of its file.
    pub file: usize,
    /// What stands in it.
    pub items: Items,
    /// Where it is.
    pub home: Home,
    /// The directories that may have the files of its `mod name;`.
    pub folders: Vec<PathBuf>,
    /// The directories that a `#[path]` in it may be relative to.
    pub bases: Vec<PathBuf>,
    /// Whether it stands for a folder without a file of its own. Then every file in the folder is a
    /// module of it.
    pub is_folder: bool,
    /// Its modules, as far as they are read; `None` is one that cannot be.
    pub children: RefCell<BTreeMap<String, Option<usize>>>,
}

impl Module {
    /// A module that has no files below it.
    pub(crate) fn new(file: usize, items: Items, home: Home) -> Module {
        Module {
            file,
            items,
            home,
            folders: vec![],
            bases: vec![],
            is_folder: false,
            children: RefCell::default(),
        }
    }
}

/// The module around a module.
#[derive(Clone, Debug)]
pub(crate) enum Home {
    /// It is this.
    Inside(usize),
    /// It is that of this folder, which is read on demand.
    Folder(PathBuf),
    /// There is none.
    Root,
}

/// A number of a module and of an item in it.
pub(crate) type Id = (usize, usize);

/// What names are looked for: rustc keeps them apart.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Space {
    /// Types, traits and modules.
    Type,
    /// Functions and constants.
    Value,
    /// Attributes and derives.
    Attribute,
}

/// What a name means.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Found {
    /// An item.
    Item(Id),
    /// A variant of an enum, by its number.
    Variant(Id, usize),
    /// Another member of a type or a trait.
    Associated,
    /// A name of the language.
    Word(&'static str),
    /// Something of the standard library, by its path below `std`.
    Standard(&'static str),
    /// A module.
    Module(usize),
    /// Something of another crate.
    Foreign,
}

/// The sorts of a struct or an enum, each with its type arguments.
type Instances = BTreeMap<Sort, Vec<Sort>>;

/// Everything that was read.
pub(crate) struct World<'l> {
    load: Load<'l>,
    files: RefCell<Vec<File>>,
    modules: RefCell<Vec<Rc<Module>>>,
    /// The modules of directories, and of the files that were read without a `mod` item.
    known: RefCell<BTreeMap<PathBuf, usize>>,
    errors: RefCell<Vec<Diagnostic>>,
    /// The errors of work that is done only once, such as parsing a file or translating an item.
    /// [`World::quietly`] keeps these, because nothing would report them again.
    lasting_errors: RefCell<Vec<Diagnostic>>,
    /// Whether [`World::quietly`] is running, so that a hint is not worth computing.
    pub(crate) is_quiet: Cell<bool>,
    /// The imports resolved so far.
    resolved: RefCell<resolve::Cache>,
    /// The sorts that each struct and enum has been used with.
    pub(crate) instances: RefCell<BTreeMap<Id, Instances>>,
    /// The types that are being read: one that contains itself ends here.
    pub(crate) inside: RefCell<Vec<(usize, usize)>>,
    /// How many structs, enums and aliases have been entered for the outermost of them.
    pub(crate) expanded: Cell<usize>,
    /// Whether a type has been reported as too large. No further type is expanded then.
    pub(crate) is_too_large: Cell<bool>,
    /// The outermost of them as it is written, and the module where.
    pub(crate) asked: RefCell<Option<(usize, syn::Path)>>,
}

impl<'l> World<'l> {
    /// Reads a file, and passes its root module to `algorithms`.
    pub(crate) fn read(
        path: &Path,
        load: Load<'l>,
        problems: &str,
        algorithms: &dyn Fn(&World<'_>, usize) -> Vec<Read>,
    ) -> io::Result<Reading> {
        let bytes = load(path)?;
        let world = World::new(load);
        world.language(problems);
        let root = world.file(path, bytes, Origin::Undeclared);
        world.descendants(root);
        world.report_doubts();
        let algorithms = if world.is_well_formed() { algorithms(&world, root) } else { vec![] };

        // Each stage may read further files.
        world.report_doubts();
        world.report_unread_impls();

        let mut errors = [world.lasting_errors.take(), world.errors.take()].concat();
        errors.sort();
        errors.dedup();
        let algorithms = if errors.is_empty() { algorithms } else { vec![] };
        Ok(Reading { algorithms, files: world.files.into_inner(), errors })
    }

    fn new(load: Load<'l>) -> Self {
        World {
            load,
            files: RefCell::default(),
            modules: RefCell::default(),
            known: RefCell::default(),
            errors: RefCell::default(),
            lasting_errors: RefCell::default(),
            is_quiet: Cell::new(false),
            resolved: RefCell::default(),
            instances: RefCell::default(),
            inside: RefCell::default(),
            expanded: Cell::new(0),
            is_too_large: Cell::new(false),
            asked: RefCell::default(),
        }
    }

    /// Makes the modules of the language.
    fn language(&self, problems: &str) {
        let ident = |name: &str| Ident::new(name, Span::call_site());
        let word = |name: &&str| {
            Rc::new(Entry::new(Some(ident(name)), syn::parse_quote!(pub), Content::Word))
        };
        let words = |names: &[&str]| Items::built_in(names.iter().map(word).collect(), vec![]);
        let glob = |name| Import {
            path: vec![ident("crate"), ident(name)],
            is_absolute: false,
            name: None,
            visibility: syn::parse_quote!(pub),
        };
        let prelude = Items::built_in(vec![], ["language", "problems"].map(glob).into());
        let mut problems = syn::parse_file(problems).map(|file| file.items).unwrap_or_default();
        let mut objects = Items::of_problems(take_objects(&mut problems));
        objects.entries.push(word(&"Sequential"));
        let objects = Items::built_in(objects.entries, objects.imports);
        let problems = Items::of_problems(problems);
        let (signatures, roles) = (Items::default(), Items::default());
        let components = words(&["Chain", "Component", "Copies", "CopiesOf", "RoundsOf"]);
        let inside = [prelude, problems, words(&WORDS), signatures, components, roles]
            .map(|items| (items, Home::Inside(HEARDOF)));
        for (items, home) in [(words(&["cli"]), Home::Root)].into_iter().chain(inside) {
            self.add(Module::new(LANGUAGE, items, home));
        }
        self.add(Module {
            folders: vec![crate::CATALOGUE.into()],
            is_folder: true,
            ..Module::new(LANGUAGE, Items::default(), Home::Root)
        });
        self.add(Module::new(LANGUAGE, objects, Home::Inside(HEARDOF)));

        let children = [
            ("components", COMPONENTS),
            ("objects", OBJECTS),
            ("prelude", PRELUDE),
            ("problems", PROBLEMS),
            ("language", OF_WORDS),
            ("roles", ROLES),
            ("signatures", SIGNATURES),
        ];
        let children = children.map(|(name, k)| (name.to_string(), Some(k)));
        self.module(HEARDOF).children.borrow_mut().extend(children);
    }

    /// Fills the module `heardof::name` if it is a library, which is empty until a path leads to it.
    fn read_library(&self, name: &str) {
        let (module, source) = match name {
            "roles" => (ROLES, heardof_core::roles::LIBRARY),
            "signatures" => (SIGNATURES, heardof_core::signatures::LIBRARY),
            _ => return,
        };
        if self.module(module).items.entries.is_empty() {
            self.edit(module, |items, _| {
                *items = Items::read(library(source), &mut Errors::default())
            });
        }
    }

    /// The module with this number.
    pub(crate) fn module(&self, k: usize) -> Rc<Module> {
        self.modules.borrow()[k].clone()
    }

    /// The item with this number.
    pub(crate) fn entry(&self, id: Id) -> Rc<Entry> {
        self.modules.borrow()[id.0].items.entries[id.1].clone()
    }

    /// How many modules there are so far.
    pub(crate) fn len(&self) -> usize {
        self.modules.borrow().len()
    }

    /// Reports an error at tokens of a module.
    pub(crate) fn report(
        &self,
        module: usize,
        tokens: impl ToTokens,
        message: impl AsRef<str>,
        help: impl AsRef<str>,
    ) {
        let mut errors = Errors::default();
        errors.add(tokens, message, help);
        self.report_all(self.module(module).file, errors);
    }

    /// Reports errors of a file.
    pub(crate) fn report_all(&self, file: usize, errors: Errors) {
        self.errors
            .borrow_mut()
            .extend(errors.into_iter().flat_map(|error| Diagnostic::of(file, error)));
    }

    /// Reports an error.
    pub(crate) fn report_at(&self, error: Diagnostic) {
        self.errors.borrow_mut().push(error);
    }

    /// Reports the call of a macro that could declare items.
    pub(crate) fn unexpanded(&self, module: usize, call: &syn::Path) {
        let message = format!(
            "the tools cannot read the items that `{}!` writes",
            crate::paths::last_name(call)
        );
        self.report(
            module,
            call,
            message,
            "write the code that it expands to, or compile the file as a crate",
        );
    }

    /// Runs work whose result is kept, so that its errors outlast [`World::quietly`].
    fn once<T>(&self, work: impl FnOnce() -> T) -> T {
        let before = self.errors.borrow().len();
        let result = work();
        self.lasting_errors.borrow_mut().extend(self.errors.borrow_mut().drain(before..));
        result
    }

    /// Changes the items of a module.
    pub(crate) fn edit<T>(
        &self,
        module: usize,
        edit: impl FnOnce(&mut Items, &mut Errors) -> T,
    ) -> T {
        let mut errors = Errors::default();
        let mut modules = self.modules.borrow_mut();
        let here = Rc::make_mut(&mut modules[module]);
        let result = edit(&mut here.items, &mut errors);

        self.once(|| self.report_all(here.file, errors));
        result
    }

    /// Whether all errors so far are inside of functions. Those leave everything else as it is,
    /// whereas the others would only be repeated by further checks.
    pub(crate) fn is_well_formed(&self) -> bool {
        let modules = self.modules.borrow();
        let entries = modules.iter().flat_map(|module| &module.items.entries);
        self.errors() == entries.map(|entry| entry.errors()).sum::<usize>()
    }

    /// Whether a file or a function that was read has an error.
    pub(crate) fn has_lasting_errors(&self) -> bool {
        !self.lasting_errors.borrow().is_empty()
    }

    /// Runs `f` and forgets the errors that it reports, except the lasting ones.
    pub(crate) fn quietly<T>(&self, f: impl FnOnce() -> T) -> T {
        let before = self.errors.borrow().len();
        let was_too_large = self.is_too_large.get();
        let was_quiet = self.is_quiet.replace(true);

        let result = f();

        self.is_quiet.set(was_quiet);
        self.is_too_large.set(was_too_large);
        self.errors.borrow_mut().truncate(before);
        result
    }

    /// Whether the module is in a file of the user.
    pub(crate) fn is_users(&self, module: usize) -> bool {
        self.module(module).file != LANGUAGE
    }

    /// The type arguments with which a struct or an enum has been found to have this sort.
    pub(crate) fn arguments_of(&self, id: Id, sort: &Sort) -> Option<Vec<Sort>> {
        self.instances.borrow().get(&id)?.get(sort).cloned()
    }

    /// How many errors there are so far.
    pub(crate) fn errors(&self) -> usize {
        self.errors.borrow().len() + self.lasting_errors.borrow().len()
    }

    /// The text of a file.
    pub(crate) fn text(&self, file: usize) -> String {
        self.files.borrow().get(file).map(|f| f.text.clone()).unwrap_or_default()
    }

    /// Adds a module and returns its number.
    pub(crate) fn add(&self, module: Module) -> usize {
        let mut modules = self.modules.borrow_mut();
        modules.push(Rc::new(module));
        modules.len() - 1
    }
}

/// The items of a library: the body of the only macro in its file.
fn library(source: &str) -> Vec<syn::Item> {
    let file = syn::parse_file(source).expect("rustc has parsed the library");
    let [syn::Item::Macro(item)] = file.items.as_slice() else {
        unreachable!("the library is one macro")
    };
    let groups =
        item.mac.tokens.clone().into_iter().filter_map(|token| {
            if let TokenTree::Group(group) = token { Some(group) } else { None }
        });
    let body = groups.last().expect("the macro has a body").stream();
    syn::parse2::<syn::File>(body).expect("rustc has parsed the library").items
}

/// Removes the module `objects` from the items of the problems. Returns its problems and imports.
fn take_objects(items: &mut Vec<syn::Item>) -> Vec<syn::Item> {
    let module = items.pop_if(|item| matches!(item, syn::Item::Mod(it) if it.ident == "objects"));
    let Some(syn::Item::Mod(syn::ItemMod { content: Some((_, mut inside)), .. })) = module else {
        return vec![];
    };
    inside.retain(|item| !matches!(item, syn::Item::Trait(it) if it.ident == "Sequential"));
    inside
}
