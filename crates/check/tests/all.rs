//! The integration tests of the checker.

mod brute_force;
mod corrupted;
mod mutants;
mod native;
mod refused;
mod soundness;
mod threads;
mod twin;
