//! The tests of the prover that know it from outside.

#![allow(unreachable_pub, reason = "a program exports nothing")]

mod chains;
mod collections;
mod conditions;
mod crosscheck;
mod expressions;
mod forged;
#[cfg(unix)]
mod killed;
mod loops;
mod operations;
mod refutation;
mod rewrites;
mod several;
mod shortcuts;
mod signatures;
mod soundness;
mod steps;
mod sums;
mod texts;
mod translation;
mod unrefuted;
mod vacuity;
mod widths;
mod witness;
