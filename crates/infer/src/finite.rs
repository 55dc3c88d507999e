//! Systems with few processes and small numbers, as propositional formulas.
//!
//! Their answers only guide the search. What holds here may fail for more processes or larger
//! numbers, and the prover decides that.
//!
//! Example: with n = 3, `∀i. x(i) ≤ x(j)` is a conjunction of three comparisons, each of two
//! numbers from 0 to 3.

mod circuit;
mod ground;
mod instance;
mod linear;
mod messages;
mod number;
mod ranges;
mod sample;
mod sat;
mod smt;

pub(crate) use instance::{Instance, Layout, MessageVariable, Outcome, Question, Side, Stage};
pub(crate) use ranges::{Dimension, Dimensions, Size, subterms};
pub(crate) use sample::Walker;
