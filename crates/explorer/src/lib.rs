//! Pictures of runs, scenarios, reports, and the explorer.
//! This crate is internal, and has no stable API.
//!
//! This crate turns values into text. It opens no file or socket and reads no clock: an
//! [`explore::Host`] does that for it.

#![allow(missing_docs, reason = "the items are public only for `heardof-cli`")]

pub mod arguments;
pub mod checking;
pub mod diagnosis;
pub mod explore;
mod expression;
mod extent;
pub mod object;
pub mod page;
pub mod parameters;
pub mod repetition;
pub mod report;
pub mod scenario;
mod verdict;
pub mod warnings;

pub use verdict::Verdict;
