//! The tests of the search for invariants.

#![allow(unreachable_pub, reason = "a program exports nothing")]

mod long_runs;
mod one_third_rule;
mod pasted;
