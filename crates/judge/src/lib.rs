//! Judges a real system against a model, without I/O.
//! This crate is internal, and has no stable API.
//!
//! Example: a client writes 1, and another one then reads 0. No order of the two calls explains that.
//!
//! | module | job |
//! |---|---|
//! | `input`, `records`, `edn` | read a file, and find its records |
//! | `gaps` | what a verdict does not cover |
//! | `repeated` | keys that occur twice in a JSON object |
//! | `outcomes` | the states that explain what a process has reported |
//! | [`history`] | whether the calls and answers of clients are linearizable |
//! | [`logs`] | whether a run of the model explains what each process has logged |
//! | [`conform`] | whether a program answers the calls of a test as the model does |

pub mod conform;
mod edn;
mod gaps;
pub mod history;
mod input;
pub mod logs;
mod outcomes;
mod records;
mod repeated;

pub use gaps::{Gap, Gaps, Omission};
pub use input::{File, Line, Malformed, Problem};
pub use outcomes::Difference;
