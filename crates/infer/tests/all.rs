//! The tests of the search for invariants.

mod long_runs;
mod one_third_rule;
mod pasted;
