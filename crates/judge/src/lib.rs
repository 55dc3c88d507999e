//! Judges what a real system has recorded, without I/O.
//! This crate is internal, and has no stable API.
//!
//! Example: a client writes 1, and another one then reads 0. No order of the two calls explains that.
//!
//! | module | job |
//! |---|---|
//! | `lines` | finds the records among the lines of a file |
//! | [`history`] | whether the calls and answers of clients are linearizable |
//! | [`logs`] | whether a run of the model explains what each process has logged |

pub mod history;
mod lines;
pub mod logs;

pub use lines::{File, Line, Malformed, Problem, Skipped};
