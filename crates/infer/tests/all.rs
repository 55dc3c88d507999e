//! The tests of the search for invariants.

mod one_third_rule;
mod pasted;
