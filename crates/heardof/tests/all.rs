//! The tests of the language as its users write it.

#![allow(unreachable_pub, reason = "a program exports nothing")]

#[path = "pass/ben_or.rs"]
mod ben_or;
mod components;
mod control;
mod describe;
mod drafts;
#[path = "pass/flood_min.rs"]
mod flood_min;
mod guesses;
mod items;
#[path = "pass/k_set.rs"]
mod k_set;
#[path = "pass/last_voting.rs"]
mod last_voting;
#[path = "pass/lattice.rs"]
mod lattice;
mod names;
#[path = "pass/one_third_rule.rs"]
mod one_third_rule;
mod ordinary_rust;
mod signatures;
#[path = "pass/signed.rs"]
mod signed;
mod standard;
#[path = "pass/surface.rs"]
mod surface;
#[path = "pass/thresholds.rs"]
mod thresholds;
mod twin;
#[path = "pass/two_phase_commit.rs"]
mod two_phase_commit;
mod widths;
