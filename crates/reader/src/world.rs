//! The modules that a file consists of, and those that it uses, read when they are needed.

use crate::file::{self, File};
use crate::items::{Child, Content, Entry, Import, Items};
use crate::{Diagnostic, Load, Read, Reading, brackets};
use heardof_syntax::Errors;
use proc_macro2::{Ident, Span};
use quote::ToTokens;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// The number of the text that comes with the language, which is none of the user's files.
pub const LANGUAGE: usize = usize::MAX;

/// The modules `heardof`, `heardof::prelude` and `heardof::problems`.
pub const HEARDOF: usize = 0;
const PRELUDE: usize = 1;
const PROBLEMS: usize = 2;
const OF_WORDS: usize = 3;

/// What `heardof::prelude` has besides the problems.
pub const WORDS: [&str; 33] = [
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
    "heardof",
];

/// A module.
pub struct Module {
    /// The number of its file.
    pub file: usize,
    /// What stands in it.
    pub items: Items,
    /// Where it is.
    home: Home,
    /// The folder of the files of its `mod name;`.
    folder: PathBuf,
    /// Whether it stands for a folder without a file of its own. Then every file in the folder is a module of it.
    is_folder: bool,
    /// Its modules, as far as they are read; `None` is one that cannot be.
    children: RefCell<BTreeMap<String, Option<usize>>>,
}

/// The module around a module.
#[derive(Clone, Debug)]
enum Home {
    /// It is this.
    Inside(usize),
    /// It is that of this folder, which is read on demand.
    Folder(PathBuf),
    /// There is none.
    Root,
}

/// A number of a module and of an item in it.
pub type Id = (usize, usize);

/// What names are looked for: rustc keeps them apart.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Space {
    /// Types, traits and modules.
    Type,
    /// Functions and constants.
    Value,
    /// Attributes and derives.
    Attribute,
}

/// What a name means.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Found {
    /// An item.
    Item(Id),
    /// A name of the language.
    Word,
    /// A module.
    Module(usize),
    /// Something of another crate.
    Foreign,
}

/// Everything that was read.
pub struct World<'l> {
    load: Load<'l>,
    files: RefCell<Vec<File>>,
    modules: RefCell<Vec<Rc<Module>>>,
    /// The modules of files, and of folders without one.
    known: RefCell<BTreeMap<PathBuf, usize>>,
    errors: RefCell<Vec<Diagnostic>>,
    /// The names that are being looked for: a circle of imports ends here.
    pub(crate) seeking: RefCell<Vec<(usize, String)>>,
    /// The names resolved so far.
    pub(crate) meanings: RefCell<BTreeMap<(usize, Space, String), Option<Found>>>,
    /// The types that are being read: one that contains itself ends here.
    pub(crate) inside: RefCell<Vec<(usize, usize)>>,
    /// The outermost of them as it is written, and the module where.
    pub(crate) asked: RefCell<Option<(usize, syn::Path)>>,
}

impl<'l> World<'l> {
    /// Reads a file, and passes its root module to `algorithms`.
    pub fn read(path: &Path, load: Load<'l>, problems: &str, algorithms: fn(&World<'_>, usize) -> Vec<Read>) -> io::Result<Reading> {
        let world = World {
            load,
            files: RefCell::default(),
            modules: RefCell::default(),
            known: RefCell::default(),
            errors: RefCell::default(),
            seeking: RefCell::default(),
            meanings: RefCell::default(),
            inside: RefCell::default(),
            asked: RefCell::default(),
        };
        let bytes = load(path)?;
        world.language(problems);
        let root = world.file(path, bytes, None);
        // Errors inside of functions leave everything else as it is; others would only be repeated.
        let inside: usize = (0..world.len()).map(|m| world.module(m).items.entries.iter().map(|e| e.errors()).sum::<usize>()).sum();
        let algorithms = if world.errors() == inside { algorithms(&world, root) } else { vec![] };
        let mut errors = world.errors.into_inner();
        errors.sort();
        errors.dedup();
        let algorithms = if errors.is_empty() { algorithms } else { vec![] };
        Ok(Reading { algorithms, files: world.files.into_inner(), errors })
    }

    /// Makes the modules of the language.
    fn language(&self, problems: &str) {
        let ident = |name: &str| Ident::new(name, Span::call_site());
        let words = WORDS.iter().map(|name| Rc::new(Entry { name: Some(ident(name)), content: Content::Word })).collect();
        let words = Items { entries: words, ..Items::default() };
        let imports = ["language", "problems"].map(|name| Import { path: vec![ident("crate"), ident(name)], name: None });
        let prelude = Items { imports: imports.into(), ..Items::default() };
        let mut errors = Errors::default();
        let problems = syn::parse_file(problems).map(|file| Items::read(file.items, &mut errors)).unwrap_or_default();
        let inside = [prelude, problems, words].map(|items| (items, Home::Inside(HEARDOF)));
        for (items, home) in [(Items::default(), Home::Root)].into_iter().chain(inside) {
            self.add(Module { file: LANGUAGE, items, home, folder: PathBuf::new(), is_folder: false, children: RefCell::default() });
        }
        let children = [("prelude", PRELUDE), ("problems", PROBLEMS), ("language", OF_WORDS)].map(|(name, k)| (name.to_string(), Some(k)));
        self.module(HEARDOF).children.borrow_mut().extend(children);
    }

    /// The module with this number.
    pub fn module(&self, k: usize) -> Rc<Module> {
        self.modules.borrow()[k].clone()
    }

    /// The item with this number.
    pub fn entry(&self, id: Id) -> Rc<Entry> {
        self.modules.borrow()[id.0].items.entries[id.1].clone()
    }

    /// How many modules there are so far.
    pub fn len(&self) -> usize {
        self.modules.borrow().len()
    }

    /// Reports an error at tokens of a module.
    pub fn report(&self, module: usize, tokens: impl ToTokens, message: impl AsRef<str>, help: impl AsRef<str>) {
        let mut errors = Errors::default();
        errors.add(tokens, message, help);
        self.report_all(self.module(module).file, errors);
    }

    /// Reports errors of a file.
    pub fn report_all(&self, file: usize, errors: Errors) {
        self.errors.borrow_mut().extend(errors.into_iter().flat_map(|error| Diagnostic::of(file, error)));
    }

    /// Reports an error.
    pub fn report_at(&self, error: Diagnostic) {
        self.errors.borrow_mut().push(error);
    }

    /// How many errors there are so far.
    pub fn errors(&self) -> usize {
        self.errors.borrow().len()
    }

    /// The text of a file.
    pub fn text(&self, file: usize) -> String {
        self.files.borrow().get(file).map(|f| f.text.clone()).unwrap_or_default()
    }

    fn add(&self, module: Module) -> usize {
        let mut modules = self.modules.borrow_mut();
        modules.push(Rc::new(module));
        modules.len() - 1
    }

    /// The module of a file, empty if the file has an error. Without a parent it is the module of a folder, or has one in its folder.
    fn file(&self, path: &Path, bytes: Vec<u8>, parent: Option<usize>) -> usize {
        let file = self.files.borrow().len();
        let (text, items) = parsed(bytes);
        self.files.borrow_mut().push(File { path: path.to_path_buf(), text });
        let items = items.unwrap_or_else(|errors| {
            self.errors.borrow_mut().extend(errors.into_iter().map(|error| Diagnostic { file, ..error }));
            vec![]
        });
        let stem = path.file_stem().map(|s| s.to_string_lossy().into_owned()).unwrap_or_default();
        let (own, around) = match stem.as_str() {
            "lib" | "main" => (folder_of(path), Home::Root),
            "mod" => (folder_of(path), Home::Folder(folder_of(&folder_of(path)))),
            _ => (folder_of(path).join(&stem), Home::Folder(folder_of(path))),
        };
        let module = self.of_items(file, items, parent.map_or(around, Home::Inside), own);
        self.known.borrow_mut().insert(path.to_path_buf(), module);
        module
    }

    /// A module of these items, and the modules written inside it.
    fn of_items(&self, file: usize, items: Vec<syn::Item>, home: Home, folder: PathBuf) -> usize {
        let mut errors = Errors::default();
        let mut items = Items::read(items, &mut errors);
        self.report_all(file, errors);
        let (inline, files): (Vec<Child>, Vec<Child>) = std::mem::take(&mut items.children).into_iter().partition(|c| c.items.is_some());
        items.children = files;
        let module = self.add(Module { file, items, home, folder: folder.clone(), is_folder: false, children: RefCell::default() });
        for Child { name, items, .. } in inline {
            let child = self.of_items(file, items.unwrap_or_default(), Home::Inside(module), folder.join(name.to_string()));
            self.module(module).children.borrow_mut().insert(name.to_string(), Some(child));
        }
        module
    }

    /// The module called `name` inside this one.
    pub fn child(&self, module: usize, name: &str) -> Option<usize> {
        let parent = self.module(module);
        if let Some(known) = parent.children.borrow().get(name) {
            return *known;
        }
        let declared = parent.items.children.iter().find(|c| c.name == name);
        let of_file = self.files.borrow().get(parent.file).map(|f| folder_of(&f.path)).unwrap_or_default();
        // The file asked for may be the root of a crate, whose modules are beside it.
        let beside = (parent.file == 0).then(|| of_file.clone());
        let folders = beside.into_iter().chain([parent.folder.clone()]);
        let candidates: Vec<PathBuf> = match declared.and_then(|c| c.path.as_ref()) {
            Some(path) => vec![of_file.join(path)],
            None => folders.flat_map(|f| [f.join(format!("{name}.rs")), f.join(name).join("mod.rs")]).collect(),
        };
        let there = declared.is_some() || parent.is_folder;
        let found = candidates.iter().filter(|_| there).find_map(|path| self.at(path, Some(module)));
        if let (None, Some(child)) = (found, declared) {
            let message = format!("the file of the module `{name}` cannot be read");
            self.report(module, &child.name, message, format!("write it to `{}`", candidates[0].display()));
        }
        parent.children.borrow_mut().insert(name.to_string(), found);
        found
    }

    /// The module around this one.
    pub fn parent(&self, module: usize) -> Option<usize> {
        let folder = match &self.module(module).home {
            Home::Inside(parent) => return Some(*parent),
            Home::Root => return None,
            Home::Folder(folder) => folder.clone(),
        };
        if let Some(known) = self.known.borrow().get(&folder) {
            return Some(*known);
        }
        let own = ["mod.rs", "lib.rs", "main.rs"].map(|name| folder.join(name));
        let beside = folder.file_name().map(|name| folder.with_file_name(format!("{}.rs", name.to_string_lossy())));
        let found = own.into_iter().chain(beside).find_map(|path| self.at(&path, None));
        let parent = found.unwrap_or_else(|| {
            let (items, folder) = (Items::default(), folder.clone());
            self.add(Module { file: LANGUAGE, items, home: Home::Root, folder, is_folder: true, children: RefCell::default() })
        });
        self.known.borrow_mut().insert(folder, parent);
        Some(parent)
    }

    /// The module of the file at `path`, if there is one.
    fn at(&self, path: &Path, parent: Option<usize>) -> Option<usize> {
        let known = self.known.borrow().get(path).copied();
        known.or_else(|| Some(self.file(path, (self.load)(path).ok()?, parent)))
    }

    /// The module that `crate` means.
    pub fn root(&self, module: usize) -> usize {
        let mut root = module;
        while let Some(parent) = self.parent(root) {
            root = parent;
        }
        root
    }

    /// This module and those that are written inside its file.
    pub fn in_file(&self, module: usize) -> Vec<usize> {
        let inner: Vec<usize> = self.module(module).children.borrow().values().flatten().copied().collect();
        let file = self.module(module).file;
        let inner = inner.into_iter().filter(|k| self.module(*k).file == file).flat_map(|k| self.in_file(k));
        std::iter::once(module).chain(inner).collect()
    }
}

/// The text of a file and its items, or what is wrong with it.
fn parsed(bytes: Vec<u8>) -> (String, Result<Vec<syn::Item>, Vec<Diagnostic>>) {
    let text = match file::decode(bytes) {
        Ok(text) => text,
        Err(error) => return (String::new(), Err(vec![error])),
    };
    let items = match brackets::check(&text) {
        Ok(()) => syn::parse_file(&text).map(|file| file.items).map_err(|error| Diagnostic::of(0, error).collect()),
        Err(error) => Err(vec![error]),
    };
    (text, items)
}

fn folder_of(path: &Path) -> PathBuf {
    path.parent().map(Path::to_path_buf).unwrap_or_default()
}
