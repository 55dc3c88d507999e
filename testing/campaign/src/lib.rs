//! Tests Heardof's tools with random algorithms. Where two of them disagree, or one disagrees with
//! rustc, a tool has a defect. This crate is internal, and has no stable API.
//!
//! The first two campaigns use well-typed sources from the table of operations ([`synthesize`],
//! `tree`, [`reduce()`]):
//!
//! * [`compiled`]: the reader and the evaluator against rustc, also on sources with a type error
//!   (`mistake`)
//! * [`rewritten`]: the checker and the prover against themselves, before and after a `rewrite`
//!
//! The third needs claims that are often true, so it uses sources with a theme (`generate`,
//! `sieve`) and mutants of real algorithms (`mutate`), both from [`cases`], and reduces them as
//! text ([`shrink()`]):
//!
//! * [`oracle`]: the prover against the checker, the certificate checker and the simulator
//!
//! The fourth, [`reduced`], compares the checker with and without its reductions, on sources of
//! both kinds. The fifth, [`composed`], compares modular proofs with the checker. The sixth,
//! [`renamed`], compares the checker with and without the renaming of stored process ids. The
//! seventh, [`features`], compares late messages, restarts and roles with explicit encodings. The
//! eighth, [`observed`], compares checker and prover with a naive observer of calls and restarts.
//! The ninth, [`ranked`], compares proofs by ranks with the checker, and that with a plain search. The
//! tenth, [`phases`], compares the checker with and without the ranks of stored phases.
//!
//! Sources with collections, loops and methods come from a grammar ([`ordinary`]). The first, third
//! and fourth campaign also use those.
//!
//! Example: `cargo run --release -p heardof-campaign -- compile --seed 7 --cases 1 --print` shows
//! the source of seed 7 and its outcome.

#![forbid(unsafe_code)]

pub mod cases;
pub mod compiled;
pub mod composed;
pub mod diagrams;
mod dice;
pub mod fair_loops;
pub mod features;
mod generate;
mod grammar;
mod mistake;
mod mutate;
pub mod observed;
pub mod oracle;
pub mod ordinary;
mod panics;
pub mod phases;
mod places;
pub mod ranked;
pub mod reading;
mod reduce;
pub mod reduced;
pub mod renamed;
mod rewrite;
pub mod rewritten;
mod shrink;
mod sieve;
pub mod synthesize;
mod tree;

pub use reduce::reduce;
pub use rewrite::RewriteKind;
pub use shrink::shrink;
pub use tree::Source;
