//! The tree of modules, and the files that rustc would read for it.
//!
//! The file that was asked for may be the root of a crate or a module of one. `mod quorum;` in
//! `algo.rs` is `quorum.rs` in the first case and `algo/quorum.rs` in the second. Either is read;
//! if both exist, that is an error.

use crate::file::{self, File};
use crate::items::{Child, Items};
use crate::world::{HEARDOF, Home, LANGUAGE, Module, World};
use crate::{Diagnostic, attributes, brackets, cfg, identifiers};
use heardof_syntax::Errors;
use heardof_syntax::surroundings::{named_roots, normalised};
use std::path::{Path, PathBuf, absolute};
use syn::ext::IdentExt;

/// How many files are read for one algorithm.
const MAX_FILES: usize = 1024;

/// How a file came to be read.
#[derive(Clone, Copy)]
pub(super) enum Origin {
    /// It was asked for, or it is the module of an enclosing directory.
    Undeclared,
    /// The manifest makes it the root of a crate.
    Root,
    /// `mod name;` in this module.
    Named(usize),
    /// `#[path = ".."] mod name;` in this module.
    Path(usize),
}

impl World<'_> {
    /// The module of a file, empty if the file has an error.
    pub(super) fn file(&self, path: &Path, bytes: Vec<u8>, origin: Origin) -> usize {
        self.once(|| self.add_file(path, bytes, origin))
    }

    fn add_file(&self, path: &Path, bytes: Vec<u8>, origin: Origin) -> usize {
        let file = self.files.borrow().len();
        let (text, parsed) = parsed(bytes);
        let is_ascii = text.is_ascii();
        self.files.borrow_mut().push(File { path: path.to_path_buf(), text });
        let mut errors = Errors::default();
        let items = match parsed {
            Ok(mut parsed) => {
                if !is_ascii {
                    identifiers::check(&parsed, &mut errors);
                }
                let is_compiled = cfg::configure(&mut parsed.attrs, &mut errors);
                attributes::of_file(&parsed.attrs, &mut errors);
                if is_compiled { parsed.items } else { vec![] }
            }
            Err(found) => {
                found.into_iter().for_each(|error| self.report_at(Diagnostic { file, ..error }));
                vec![]
            }
        };
        self.report_all(file, errors);
        let (beside, stem) = (
            folder_of(path),
            path.file_stem().map(|s| s.to_string_lossy().into_owned()).unwrap_or_default(),
        );
        let below = beside.join(&stem);
        let (folders, home) = match (origin, stem.as_str()) {
            (Origin::Path(parent), _) | (Origin::Named(parent), "mod") => {
                (vec![beside.clone()], Home::Inside(parent))
            }
            (Origin::Named(parent), _) => (vec![below], Home::Inside(parent)),
            (Origin::Root, _) | (Origin::Undeclared, "lib" | "main") => {
                (vec![beside.clone()], Home::Root)
            }
            (Origin::Undeclared, "mod") => (vec![beside.clone()], Home::Folder(above(&beside))),
            (Origin::Undeclared, _) if file == 0 => {
                (vec![beside.clone(), below], Home::Folder(beside.clone()))
            }
            (Origin::Undeclared, _) => (vec![below], Home::Folder(beside.clone())),
        };
        let module = self.of_items(file, items, home, folders, vec![beside]);
        if matches!(origin, Origin::Undeclared | Origin::Root) {
            self.known.borrow_mut().insert(path.to_path_buf(), module);
        }
        module
    }

    /// A module of these items, and the modules written inside it. `#[path]` in it is relative to
    /// `bases`.
    fn of_items(
        &self,
        file: usize,
        items: Vec<syn::Item>,
        home: Home,
        folders: Vec<PathBuf>,
        bases: Vec<PathBuf>,
    ) -> usize {
        let mut errors = Errors::default();
        let mut items = Items::read(items, &mut errors);
        self.report_all(file, errors);
        let mut inline = vec![];
        for child in &mut items.children {
            let name = child.name.unraw().to_string();
            let inside: Vec<PathBuf> = match &child.path {
                Some(path) => bases.iter().map(|base| base.join(path)).collect(),
                None => folders.iter().map(|folder| folder.join(&name)).collect(),
            };
            inline.extend(child.items.take().map(|items| (name, items, inside)));
        }
        let module = self.add(Module { folders, bases, ..Module::new(file, items, home) });
        for (name, items, inside) in inline {
            let child = self.of_items(file, items, Home::Inside(module), inside.clone(), inside);
            self.module(module).children.borrow_mut().insert(name, Some(child));
        }
        module
    }

    /// The module called `name` inside this one.
    pub(crate) fn child(&self, module: usize, name: &str) -> Option<usize> {
        if module == HEARDOF {
            self.read_library(name);
        }

        let parent = self.module(module);
        if let Some(known) = parent.children.borrow().get(name) {
            return *known;
        }
        let declared = parent.items.children.iter().find(|c| c.name.unraw() == name);
        if declared.is_none() && !parent.is_folder {
            return None;
        }
        let (candidates, origin): (Vec<PathBuf>, _) = match declared.and_then(|c| c.path.as_ref()) {
            Some(path) => {
                (parent.bases.iter().map(|base| base.join(path)).collect(), Origin::Path(module))
            }
            None => {
                let files = parent
                    .folders
                    .iter()
                    .flat_map(|f| [f.join(format!("{name}.rs")), f.join(name).join("mod.rs")]);
                (files.collect(), Origin::Named(module))
            }
        };
        let found = match self.choose(module, &candidates) {
            Ok((path, bytes)) => {
                // A file that was read before its parent is this module.
                let known = self
                    .known
                    .borrow()
                    .get(path)
                    .copied()
                    .filter(|known| matches!(self.module(*known).home, Home::Folder(_)));
                Some(known.unwrap_or_else(|| self.file(path, bytes, origin)))
            }
            Err(fault) => {
                self.once(|| self.no_file(module, declared, name, &candidates, &fault));
                None
            }
        };
        parent.children.borrow_mut().insert(name.to_string(), found);
        found
    }

    /// The one of `candidates` that exists.
    fn choose<'p>(
        &self,
        parent: usize,
        candidates: &'p [PathBuf],
    ) -> Result<(&'p Path, Vec<u8>), NoFile> {
        if self.files.borrow().len() >= MAX_FILES {
            return Err(NoFile::TooMany);
        }
        let enclosing: Vec<PathBuf> =
            self.ancestors(parent).filter_map(|m| self.path(self.module(m).file)).collect();
        // A file does not contain itself: `mod algo;` in `algo.rs` can only be `algo/algo.rs`.
        let possible = candidates.iter().filter(|path| !enclosing.contains(path));
        let mut existing =
            possible.filter_map(|path| Some((path.as_path(), (self.load)(path).ok()?)));
        match (existing.next(), existing.next()) {
            (Some(only), None) => Ok(only),
            (Some((first, _)), Some((second, _))) => {
                Err(NoFile::Two(first.to_path_buf(), second.to_path_buf()))
            }
            (None, _) => Err(NoFile::Missing),
        }
    }

    fn no_file(
        &self,
        module: usize,
        declared: Option<&Child>,
        name: &str,
        candidates: &[PathBuf],
        fault: &NoFile,
    ) {
        let (message, help) = match fault {
            NoFile::Missing if declared.is_none() => return,
            NoFile::Missing => (
                format!("the file of the module `{name}` cannot be read"),
                format!(
                    "write it to `{}`",
                    candidates.first().cloned().unwrap_or_default().display()
                ),
            ),
            NoFile::Two(first, second) => (
                format!(
                    "the module `{name}` could be `{}` or `{}`",
                    first.display(),
                    second.display()
                ),
                "name the file with `#[path = \"..\"]`, or give the root of the crate as the \
                 argument"
                    .to_string(),
            ),
            NoFile::TooMany => (
                format!("at most {MAX_FILES} files are read"),
                "look for modules that contain each other".to_string(),
            ),
        };
        match declared {
            Some(child) => self.report(module, &child.name, message, help),
            None => self.report_at(file::at(1, 1, message, help)),
        }
    }

    /// The module around this one.
    pub(crate) fn parent(&self, module: usize) -> Option<usize> {
        let folder = match &self.module(module).home {
            Home::Inside(parent) => return Some(*parent),
            Home::Root => return None,
            Home::Folder(folder) => folder.clone(),
        };
        if let Some(known) = self.known.borrow().get(&folder) {
            return Some(*known);
        }
        let own = ["mod.rs", "lib.rs", "main.rs"].map(|name| folder.join(name));
        let beside = folder
            .file_name()
            .map(|name| folder.with_file_name(format!("{}.rs", name.to_string_lossy())));
        let usual = own.into_iter().chain(beside).map(|path| (path, Origin::Undeclared));
        let named = self.named_root(&folder).map(|path| (path, Origin::Root));
        let mut candidates =
            named.into_iter().chain(usual).filter(|_| self.files.borrow().len() < MAX_FILES);
        let found = candidates
            .find_map(|(path, origin)| Some(self.file(&path, (self.load)(&path).ok()?, origin)));
        let parent = found.unwrap_or_else(|| {
            self.add(Module {
                folders: vec![folder.clone()],
                is_folder: true,
                ..Module::new(LANGUAGE, Items::default(), Home::Root)
            })
        });
        self.known.borrow_mut().insert(folder, parent);
        Some(parent)
    }

    /// The root in `folder` of the file that was asked for, unless that is a `lib.rs` or a `main.rs`.
    fn named_root(&self, folder: &Path) -> Option<PathBuf> {
        let located = |path: &Path| Some(normalised(&absolute(Path::new(".").join(path)).ok()?));
        let asked = located(&self.path(0)?)?;
        let directory = located(folder)?;

        let load = |path: &Path| String::from_utf8((self.load)(path).ok()?).ok();
        let root = named_roots(&asked, &load)
            .into_iter()
            .find(|root| *root != asked && root.parent() == Some(&directory))?;
        Some(folder.join(root.file_name()?))
    }

    /// This module and those around it, as far as they have been read.
    pub(crate) fn ancestors(&self, module: usize) -> impl Iterator<Item = usize> {
        let parent = |module: usize| match &self.module(module).home {
            Home::Inside(parent) => Some(*parent),
            Home::Folder(folder) => self.known.borrow().get(folder).copied(),
            Home::Root => None,
        };

        // `successors` would look up each parent before it is asked for.
        let mut current = Some(module);
        let further = std::iter::from_fn(move || {
            current = parent(current?);
            current
        });
        std::iter::once(module).chain(further)
    }

    /// The module that `crate` means in front of `name`. The file that was asked for is the root if
    /// no module around it declares it, and if it has a `main` or declares `name` itself.
    pub(crate) fn root(&self, module: usize, name: Option<&str>) -> usize {
        let mut root = module;
        while let Some(parent) = self.parent(root) {
            let here = self.module(root);
            if here.file == 0
                && matches!(here.home, Home::Folder(_))
                && !self.declares(parent, root)
                && here.items.may_be_root(name)
            {
                break;
            }
            root = parent;
        }
        root
    }

    /// Whether `parent` has a `mod` item for the file of `module`.
    pub(crate) fn declares(&self, parent: usize, module: usize) -> bool {
        let Some(path) = self.path(self.module(module).file) else { return false };
        let stem = if path.ends_with("mod.rs") {
            path.parent().and_then(Path::file_name)
        } else {
            path.file_stem()
        };
        let is_it = |child: &Child| match &child.path {
            Some(written) => path.ends_with(written),
            None => stem.is_some_and(|stem| child.name.unraw() == stem.to_string_lossy()),
        };
        self.module(parent).items.children.iter().any(is_it)
    }

    /// This module and all that it declares, at any depth. Their files are read.
    pub(crate) fn descendants(&self, module: usize) -> Vec<usize> {
        let (mut found, mut next) = (vec![module], 0);
        while let Some(&parent) = found.get(next) {
            let here = self.module(parent);
            let names: std::collections::BTreeSet<String> =
                here.items.children.iter().map(|c| c.name.unraw().to_string()).collect();
            found.extend(
                names
                    .iter()
                    .filter_map(|name| self.child(parent, name))
                    .filter(|child| *child > parent),
            );
            next += 1;
        }
        found
    }

    /// This module and those that are written inside its file.
    pub(crate) fn in_file(&self, module: usize) -> Vec<usize> {
        let inner: Vec<usize> =
            self.module(module).children.borrow().values().flatten().copied().collect();
        let file = self.module(module).file;
        let inner = inner
            .into_iter()
            .filter(|k| self.module(*k).file == file)
            .flat_map(|k| self.in_file(k));
        std::iter::once(module).chain(inner).collect()
    }

    /// The path of a file, if so many were read.
    pub(crate) fn path(&self, file: usize) -> Option<PathBuf> {
        self.files.borrow().get(file).map(|f| f.path.clone())
    }
}

/// Why a module has no file.
enum NoFile {
    Missing,
    Two(PathBuf, PathBuf),
    TooMany,
}

/// The text of a file and its syntax tree, or what is wrong with it.
fn parsed(bytes: Vec<u8>) -> (String, Result<syn::File, Vec<Diagnostic>>) {
    let text = match file::decode(bytes) {
        Ok(text) => text,
        Err(error) => return (String::new(), Err(vec![error])),
    };
    let parsed = match brackets::check(&text) {
        Ok(()) => syn::parse_file(&text).map_err(|error| Diagnostic::of(0, error).collect()),
        Err(error) => Err(vec![error]),
    };
    (text, parsed)
}

fn folder_of(path: &Path) -> PathBuf {
    path.parent().map(Path::to_path_buf).unwrap_or_default()
}

/// The directory that contains this one, which may be the current one.
fn above(folder: &Path) -> PathBuf {
    if folder.file_name().is_some() { folder_of(folder) } else { folder.join("..") }
}
