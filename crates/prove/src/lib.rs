//! Proofs for every n: the verification conditions of an algorithm, discharged by an SMT solver.
//! This crate is internal, and has no stable API.
//!
//! | module | has |
//! |---|---|
//! | [`lower`], [`condition`], [`origin`] | the conditions of an algorithm, and where their hypotheses come from |
//! | [`prove`], `portfolio`, [`ways`], [`mod@slice`] | the attempts at each condition, their order, and the hypotheses that they use |
//! | `ranking`, `written` | the events that may lower a rank; ranks and fair functions, evaluated for one process |
//! | [`requirement`] | the verdict on each marked function of the specification |
//! | [`crosscheck`] | the formulas, compared with executions of the algorithm |
//! | [`vacuity`], [`witness`] | whether hypotheses can be true, and runs within the assumptions |
//! | [`minimal`], [`explain`], [`certificate`] | a proof cut down, in words, and as text that another program can check |
//! | [`refutation`] | a counterexample in words |
//! | [`canonical`] | conditions as text to compare |
//!
//! Formulas and solvers are in [`heardof_logic`].

pub mod canonical;
pub mod certificate;
pub mod condition;
pub mod crosscheck;
pub mod explain;
#[cfg(not(feature = "canaries"))]
mod injected_bug;
#[cfg(feature = "canaries")]
pub mod injected_bug;
pub mod lower;
pub mod minimal;
pub mod name;
pub mod notation;
pub mod origin;
mod portfolio;
pub mod prove;
mod ranking;
pub mod refutation;
pub mod requirement;
pub mod slice;
pub mod vacuity;
pub mod ways;
pub mod witness;
mod written;

pub use heardof_logic::{
    clause, clock, effort, finite, ground, keys, limit, sexp, smtlib, solve, solver, term,
};
use heardof_logic::{eliminate, pieces};
