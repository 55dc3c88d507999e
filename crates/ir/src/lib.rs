//! The tools' representation of an algorithm, and its static analyses.
//!
//! [`describe`] assembles the registered texts, [`sorts`] infers their types, and the hidden module
//! `typed` builds the program that every tool reads. This code runs once for each algorithm, not in
//! each round. The stable paths of these items are in `heardof-core`.

#[doc(hidden)]
pub mod adversary;
#[doc(hidden)]
pub mod calls;
#[doc(hidden)]
pub mod components;
pub mod describe;
pub mod explain;
pub mod growth;
#[cfg(not(feature = "canaries"))]
mod injected_bug;
#[cfg(feature = "canaries")]
pub mod injected_bug;
pub mod lifetime;
#[doc(hidden)]
pub mod objects;
#[doc(hidden)]
pub mod schedule;
pub mod sorts;
pub mod transfer;
#[doc(hidden)]
pub mod typed;
pub mod widths;

#[cfg(test)]
#[path = "../../model/src/ir/sample.rs"]
mod sample;
