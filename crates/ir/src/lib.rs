//! The tools' representation of an algorithm, and its static analyses.
//! This crate is internal, and has no stable API.
//!
//! [`describe`] assembles the registered texts, [`sorts`] infers their types, and [`typed`] builds
//! the program that every tool reads. This code runs once for each algorithm, not in each round.
//! The tools import it through `heardof-core`.

pub mod adversary;
pub mod calls;
pub mod components;
pub mod describe;
pub mod explain;
pub mod growth;
pub mod inflow;
#[cfg(not(feature = "canaries"))]
mod injected_bug;
#[cfg(feature = "canaries")]
pub mod injected_bug;
pub mod lifetime;
pub mod objects;
pub mod schedule;
pub mod size_limits;
pub mod sorts;
pub mod transfer;
pub mod typed;

#[cfg(test)]
#[path = "../../model/src/ir/sample.rs"]
mod sample;
