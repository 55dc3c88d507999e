//! The tests of the search for invariants.

#![allow(deprecated, reason = "the template modules remain public API")]

mod long_runs;
mod one_third_rule;
mod pasted;
