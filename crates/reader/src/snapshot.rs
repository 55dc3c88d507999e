//! The files that were read, as a crate for rustc.
//!
//! Each text keeps its bytes and its place relative to the others, so rustc resolves modules and
//! names by itself. Code is only added, at the ends of modules. For example, the first algorithm
//! gets `impl ::heardof::Entry<0> for crate::HeardofHarness`, through which a program reaches it
//! even in a private module.

mod items;
mod layout;

use crate::diagnostic::position;
use crate::items::Content;
use crate::names::{everything, item_of};
use crate::objects::Object;
use crate::types::Scope;
use crate::view::promised;
use crate::world::{ALGORITHMS, World};
use crate::{Load, Read, with_stack};
use heardof_core::describe::snake_case;
use heardof_core::ir::objects::claims::is_timed;
use heardof_core::ir::{Algorithm, Pos};
use heardof_syntax::items::bounds;
use items::Outline;
use quote::{ToTokens, quote};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Component, Path, PathBuf};
use syn::spanned::Spanned;

pub use items::HARNESS;

/// A crate. Its paths are the absolute ones without their root, and have no `..`.
#[derive(Clone, Debug, Default)]
pub struct Snapshot {
    /// The algorithms, in the order of their entries.
    pub algorithms: Vec<Algorithm>,
    /// The root module.
    pub root: PathBuf,
    /// The root of the crate `heardof_algorithms`, if modules of it were read.
    pub catalogue: Option<PathBuf>,
    /// The text of each file.
    pub files: BTreeMap<PathBuf, String>,
    /// The directories that paths to the files lead through.
    pub directories: BTreeSet<PathBuf>,
}

/// What [`Snapshot::leave_out`] has found in a file.
#[derive(Debug)]
pub struct LeftOut {
    /// The first line of each item that was removed.
    pub lines: Vec<u32>,
    /// Whether the file has a part of an algorithm.
    pub has_language: bool,
    pervasive: Vec<u32>,
}

impl LeftOut {
    /// The lines of the items without which an algorithm may mean something else. For example, an
    /// imported trait can give `Vec` another `contains`.
    pub fn pervasive(&self) -> &[u32] {
        &self.pervasive
    }
}

impl Snapshot {
    /// Reads a file as [`read`](crate::read) does.
    ///
    /// # Errors
    /// If the reader refuses it, or its modules cannot be copied to another directory.
    pub fn read(path: &Path, load: Load<'_>, problems: &str) -> io::Result<Snapshot> {
        with_stack(|| {
            let snapshot = RefCell::new(None);
            let reading = World::read(path, load, problems, &|world, root| {
                let algorithms = crate::algorithms(world, root);
                snapshot.replace(Some(Snapshot::new(world, root, &algorithms)));
                algorithms
            })?;
            let accepted = snapshot.into_inner().filter(|_| reading.errors.is_empty());
            accepted.ok_or_else(|| io::Error::other("the reader refuses the file"))?
        })
    }

    /// Blanks the items of ordinary Rust at these places of a file. Items with an attribute of the
    /// language stay.
    ///
    /// # Errors
    /// If there is no such file.
    pub fn leave_out(&mut self, file: &Path, places: &[Pos]) -> io::Result<LeftOut> {
        let is_imported = self.imports_ordinary_files();
        let text = self.files.get_mut(file).ok_or(io::ErrorKind::NotFound)?;
        let Outline { mut ordinary, mut pervasive, has_language, .. } =
            with_stack(|| Outline::of(text))?;
        ordinary.retain(|item| places.iter().any(|place| item.contains(place)));
        *text = items::blanked(text, &ordinary);

        let is_removed = |start: &Pos| ordinary.iter().any(|item| item.start == *start);
        pervasive.retain(|start| (has_language || is_imported) && is_removed(start));
        Ok(LeftOut {
            lines: ordinary.iter().map(|item| item.start.line).collect(),
            has_language,
            pervasive: pervasive.iter().map(|start| start.line).collect(),
        })
    }

    /// Whether an algorithm may get the imports of a file without one, as through `use super::*`.
    fn imports_ordinary_files(&self) -> bool {
        let mut modules = vec![];
        let mut globs = vec![];
        for (path, text) in &self.files {
            if let Ok(outline) = with_stack(|| Outline::of(text))
                && outline.has_language
            {
                modules.extend(path.file_stem());
                globs.extend(outline.globs);
            }
        }
        globs.iter().any(|glob| !modules.iter().any(|module| *module == glob.as_str()))
    }

    /// The path in the snapshot of a file on disk.
    ///
    /// # Errors
    /// If it leads above the root of the file system.
    pub fn locate(&mut self, path: &Path) -> io::Result<PathBuf> {
        let mut located = PathBuf::new();
        for component in std::path::absolute(path)?.components() {
            self.directories.insert(located.clone());
            match component {
                Component::Normal(name) => located.push(name),
                Component::ParentDir if !located.pop() => {
                    return Err(io::Error::other(format!(
                        "`{}` has too many `..`",
                        path.display()
                    )));
                }
                _ => {}
            }
        }
        Ok(located)
    }

    fn new(world: &World<'_>, root: usize, algorithms: &[Read]) -> io::Result<Snapshot> {
        let mut snapshot = Snapshot::default();
        let mut paths = vec![];
        while let Some(original) = world.path(paths.len()) {
            let path = snapshot.locate(&original)?;
            let text = world.text(paths.len());
            // With symbolic links, `a/../b.rs` need not be `b.rs`.
            if snapshot.files.insert(path.clone(), text.clone()).is_some_and(|other| other != text)
            {
                return Err(io::Error::other(format!(
                    "`{}` leads through a link",
                    original.display()
                )));
            }
            paths.push(path);
        }

        let mut additions = vec![];
        for (index, read) in algorithms.iter().enumerate() {
            let instance = instance(world, root, read);
            let Instance { module, at, ty, aliases } = instance.ok_or(io::ErrorKind::NotFound)?;
            let code = format!(
                "const _: () = {{ {aliases} impl ::heardof::Entry<{index}> for crate::{HARNESS} \
                 {{ fn serve() {{ ::heardof::serve::<{}>() }} }} }};",
                ty.to_token_stream()
            );
            additions.push((&paths[world.module(module).file], at, code));
            snapshot.algorithms.push(read.algorithm.clone());
        }

        // An addition moves only what follows its position.
        additions.sort();
        for (path, at, code) in additions.into_iter().rev() {
            items::add_to_module(snapshot.files.entry(path.clone()).or_default(), at, &code)?;
        }

        let declarations = catalogue_root(world);
        if !declarations.is_empty() {
            let root = snapshot.locate(&Path::new(crate::CATALOGUE).join("lib.rs"))?;
            snapshot
                .files
                .insert(root.clone(), declarations + "extern crate self as heardof_algorithms;");
            snapshot.catalogue = Some(root);
        }

        let (root, declarations) = layout::root(world, root, &paths)?;
        let text = snapshot.files.entry(root.clone()).or_default();
        *text += &format!("\n{declarations}pub struct {HARNESS};\n");
        Ok(Snapshot { root, ..snapshot })
    }
}

/// Declares the modules of the catalogue that were read, and exports their algorithms.
fn catalogue_root(world: &World<'_>) -> String {
    let mut text = String::new();
    for (file, module) in world.module(ALGORITHMS).children.borrow().iter() {
        let Some(module) = module else { continue };
        text += &format!("pub mod {file};\n");
        for name in world.module(*module).items.names.keys() {
            if name != file && snake_case(name) == *file {
                text += &format!("pub use {file}::{name};\n");
            }
        }
    }
    text
}

/// The type of an algorithm, as it is written in a module.
struct Instance {
    module: usize,
    /// A place in that module.
    at: Pos,
    ty: syn::Type,
    /// Defines the type parameters in `ty`.
    aliases: String,
}

/// The type that `cli!` names, or else that of `impl Process`. If it is not the one that was read,
/// the declarations differ in the comparison.
fn instance(world: &World<'_>, root: usize, read: &Read) -> Option<Instance> {
    if read.algorithm.is_object() {
        return of_object(world, read);
    }

    let state = everything(world).find_map(|id| {
        let Content::Spec(spec) = &world.entry(id).content else { return None };
        let place = (world.module(id.0).file, position(spec.item.self_ty.span().start()));
        (place == (read.file, read.at)).then(|| item_of(world, id.0, &spec.item.self_ty))?
    })?;

    for module in world.in_file(root) {
        let scope = Scope { module, ..Scope::default() };
        for ty in &world.module(module).items.programs {
            if world.applied(ty, &scope).is_some_and(|(id, _)| id == state) {
                let at = position(ty.span().start());
                return Some(Instance { module, at, ty: ty.clone(), aliases: String::new() });
            }
        }
    }

    everything(world).find_map(|id| {
        let Content::Process(process) = &world.entry(id).content else { return None };
        let syn::ItemImpl { generics, self_ty, .. } = &process.item;
        let alias = |param: &syn::TypeParam| match promised(&bounds(generics, param)).joined {
            true => format!("type {} = ::heardof::prelude::Set<u64>;", param.ident),
            false => format!("type {} = u64;", param.ident),
        };
        let aliases = generics.type_params().map(alias).collect();
        let at = position(self_ty.span().start());
        let instance = Instance { module: id.0, at, ty: (**self_ty).clone(), aliases };
        (item_of(world, id.0, self_ty) == Some(state)).then_some(instance)
    })
}

/// The compiled algorithm of an object, in the module of its `impl Sequential`.
fn of_object(world: &World<'_>, read: &Read) -> Option<Instance> {
    let is_read = |object: &Object| {
        let (module, ty) = object.place(world);
        (world.module(module).file, position(ty.span().start())) == (read.file, read.at)
    };
    let found = crate::objects::implemented(world).into_iter().find(is_read)?;

    let [object, operation, answer] = found.types(world)?;
    let state = if is_timed(&read.algorithm) { quote!(Timed) } else { quote!(Untimed) };
    Some(Instance {
        module: found.implementation.0,
        at: position(object.span().start()),
        ty: syn::parse_quote!(::heardof::__private::alone::#state<#object, #operation, #answer>),
        aliases: String::new(),
    })
}
