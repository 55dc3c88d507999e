//! The code of the commands that runs in an event loop.
//! This crate is internal, and has no stable API.
//!
//! Node and simulator are generic over the algorithm. [`typed`] erases that type, and [`text`]
//! instantiates them once for all algorithms that are read from source. Release builds optimise this
//! crate, and not the commands above it.

mod failure;
pub mod generator;
pub mod json_values;
pub mod terminal;
pub mod text;
pub mod typed;

pub use failure::Failure;
