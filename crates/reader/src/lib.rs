//! Reads the file of an algorithm without a compiler: `paxos.rs` becomes the [`Algorithm`] that
//! `describe` gives for the compiled text. This crate is internal, and has no stable API.
//!
//! `heardof-syntax` reads the items, as the macros do; this crate adds what rustc contributes
//! there: which code is compiled (`cfg`), which files are modules and which item a name means
//! (`world`), which sort a type is (`types`, `view`), which items make an algorithm (`algorithm`,
//! `texts`), and what is wrong with names, members, attributes, derives (`members`) and types
//! (`heads`, `typing`). All errors of a file are reported at once, each with its place and a way
//! out. Ownership is left to rustc: a file that is read may still be refused there.
//!
//! Code that could change the meaning of an algorithm, and that is not understood, is an error: a
//! name that does not mean what its spelling says (`spelling`), and hand-written `impl`s, traits
//! and macros (`plain`, `impls`). A condition or an unknown attribute on ordinary Rust is one only if
//! an algorithm may use that item (`doubts`).
//!
//! Worked example. Of a file with `use heardof::prelude::*;`, a
//! `#[derive(State)] pub struct Flood<V>`, its `#[process]`, a `#[round]` and a `#[spec]`, [`read`]
//! returns one algorithm called `flood`, with `V` as `u64`, or as the type in
//! `heardof::cli!(Flood<bool>);`. What the file takes from others (`use super::quorum::*;`,
//! `mod quorum;`) is read from the files beside it.

#![forbid(unsafe_code)]

mod algorithm;
mod ascriptions;
mod attributes;
mod brackets;
mod cfg;
mod components;
mod diagnostic;
mod durations;
pub mod expression;
mod file;
mod globs;
mod heads;
mod helpers;
mod identifiers;
mod impls;
mod imported;
mod items;
mod lengths;
mod members;
mod names;
mod objects;
pub mod outline;
mod paths;
mod plain;
pub mod snapshot;
mod spelling;
mod texts;
mod types;
mod typing;
mod unmarked;
mod view;
mod world;

pub use diagnostic::Diagnostic;
pub use file::{File, MAX_BYTES};

use heardof_core::ir::{Algorithm, Pos};
use std::collections::BTreeSet;
use std::io;
use std::path::{Path, absolute};
use world::World;

/// An algorithm, and where its specification stands.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Read {
    /// The same as `describe` gives for the compiled text.
    pub algorithm: Algorithm,
    /// The number of the file with the `#[spec]` block.
    pub file: usize,
    /// Where that block names the algorithm.
    pub at: Pos,
}

/// What a file and those that it uses say.
#[derive(Debug, Default)]
pub struct Reading {
    /// The algorithms of the file, in its order. None if there are errors.
    pub algorithms: Vec<Read>,
    /// Every file that was read, the one asked for first.
    pub files: Vec<File>,
    /// What is wrong, in the order of files and places.
    pub errors: Vec<Diagnostic>,
}

/// Gives the bytes of a file.
pub type Load<'a> = &'a (dyn Fn(&Path) -> io::Result<Vec<u8>> + Sync);

/// The directory in which the reader looks for the modules of the crate `heardof_algorithms`.
pub const CATALOGUE: &str = "heardof_algorithms.builtin";

/// The stack of the thread that reads. Nothing below [`MAX_BYTES`] and within the limits on nesting
/// needs more.
const STACK: usize = 256 << 20;

/// Reads the algorithms of the file at `path`. `problems` is the text of the problems that come
/// with the language (`heardof::problems`).
///
/// # Errors
/// If `load` cannot read the file itself. Everything else is among [`Reading::errors`].
pub fn read(path: &Path, load: Load<'_>, problems: &str) -> io::Result<Reading> {
    with_stack(|| World::read(path, load, problems, &algorithms))
}

/// The [surroundings](heardof_syntax::surroundings) of the algorithms in the files of a reading.
/// `load` gives the files beside them.
///
/// # Errors
/// If there is no working directory, or no thread can be started.
pub fn surroundings(files: &[File], load: Load<'_>) -> io::Result<BTreeSet<String>> {
    listed(files, load, heardof_syntax::surroundings::of_file)
}

/// The [`surroundings`] of the `Sequential` objects in these files.
///
/// # Errors
/// As there.
pub fn surroundings_of_objects(files: &[File], load: Load<'_>) -> io::Result<BTreeSet<String>> {
    listed(files, load, heardof_syntax::surroundings::of_objects)
}

fn listed(
    files: &[File],
    load: Load<'_>,
    list: fn(&Path, heardof_syntax::surroundings::Load<'_>) -> BTreeSet<String>,
) -> io::Result<BTreeSet<String>> {
    let paths = files.iter().map(|file| absolute(&file.path)).collect::<io::Result<Vec<_>>>()?;
    let text = |path: &Path| match paths.iter().position(|known| known == path) {
        Some(index) => Some(files[index].text.clone()),
        None => String::from_utf8(load(path).ok()?).ok(),
    };
    with_stack(|| Ok(paths.iter().flat_map(|path| list(path, &text)).collect()))
}

/// The algorithms of the module `root`. There are none if anything is wrong.
fn algorithms(world: &World<'_>, root: usize) -> Vec<Read> {
    unmarked::resolve(world, root);
    world.report_doubts();
    if world.is_well_formed() { algorithm::all(world, root) } else { vec![] }
}

fn with_stack<T: Send>(work: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
    // WebAssembly has no threads. It traps if its stack overflows.
    if cfg!(target_family = "wasm") {
        return work();
    }

    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(STACK).spawn_scoped(scope, work)?;
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}
