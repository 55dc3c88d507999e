//! First-order formulas with sets and cardinalities: proofs and finite models by an SMT solver.
//! This crate knows nothing of algorithms. This crate is internal, and has no stable API.
//!
//! | module | has |
//! |---|---|
//! | [`term`] | typed formulas |
//! | [`pieces`], [`eliminate`], [`clause`] | a formula as conjuncts, without needless quantifiers, as clauses |
//! | [`ground`] | the engine that instantiates clauses and counts |
//! | [`keys`] | which numbers are keys of collections |
//! | [`finite`] | models with few elements |
//! | [`solver`], [`sexp`] | the process of an SMT solver, and its syntax |
//! | [`smtlib`], [`solve`] | SMT-LIB files, and their answers |
//! | [`effort`], [`limit`], [`clock`] | the limits of an attempt |

pub mod clause;
pub mod clock;
pub mod effort;
pub mod eliminate;
pub mod finite;
pub mod ground;
#[cfg(not(feature = "canaries"))]
#[allow(unreachable_pub, reason = "the canaries use it")]
mod injected_bug;
#[cfg(feature = "canaries")]
pub mod injected_bug;
pub mod keys;
pub mod limit;
pub mod pieces;
pub mod sexp;
pub mod smtlib;
pub mod solve;
pub mod solver;
pub mod term;
