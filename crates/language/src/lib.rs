//! The part of the crate `heardof` that an algorithm imports. It links only `heardof-model`.
//! This crate is internal, and has no stable API.
//!
//! An algorithm file compiles against this crate alone, under the name `heardof`:
//!
//! ```text
//! rustc --edition 2024 --crate-type lib --extern heardof=libheardof_language.rlib -L DEPS raft.rs
//! ```

// The attributes write paths that start with `::heardof`; this makes them work here too.
extern crate self as heardof;

// Hidden, so that the errors of rustc name the prelude.
#[doc(hidden)]
pub mod language;
pub mod prelude;
pub mod problems;
pub mod roles;
pub mod signatures;

pub use heardof_model::components;
pub use problems::objects;

#[doc(hidden)]
pub mod __private;

/// The source of [`problems`], for the tools that read algorithm files.
pub const PROBLEMS: &str = include_str!("problems.rs");
