//! The tests of the prover that know it from outside.

mod conditions;
#[cfg(unix)]
mod killed;
#[path = "support/not_tested.rs"]
mod not_tested;
mod refutation;
mod several;
mod soundness;
mod texts;
mod unrefuted;
mod vacuity;
mod widths;
