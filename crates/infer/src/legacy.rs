//! The parts of a search by templates. Nothing in the project calls them; they remain because they
//! are public API. Their functions are `#[inline]`, so that only a caller compiles them.

pub mod arena;
mod build;
pub mod candidate;
pub mod houdini;
pub mod select;
pub mod surface;
pub mod templates;
pub mod vocabulary;

/// The largest n whose reachable states are explored.
pub const LARGEST_EXPLORED: usize = 3;
/// States of one first configuration: with more, this n and larger ones are not explored.
pub const MOST_STATES: u64 = 100_000;
/// Phases explored where the text tells phases apart.
pub const PHASES: usize = 2;
/// The largest n of finite counterexamples to begin with; the prover may ask for one more.
pub const LARGEST_SEARCHED: u32 = 3;
