//! The cache of the combinations of outcomes that rules admit. `joint/shapes.rs` explains and fills
//! it.

use crate::hash::{FastMap, Interner, States};
use std::rc::Rc;

/// What a rule admits for given shapes.
pub(crate) struct Combinations {
    /// For each process the position of its outcome, then the kernel.
    pub rows: States,
    /// The heard-of assignments that they cover.
    pub assignments: u128,
    /// Their number, before equal ones were merged.
    pub products: u128,
}

/// The shapes and combinations that one stepper has seen.
#[derive(Default)]
pub(crate) struct Shapes {
    /// Numbers the shapes.
    pub shapes: Interner<Vec<u64>>,
    /// By rule, round, active processes, kernel and shapes.
    pub combinations: FastMap<Vec<u32>, Rc<Combinations>>,
    /// The size of `combinations`.
    pub cached_words: usize,
}
