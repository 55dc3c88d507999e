//! The algorithms that the log links, so that an application compiles no others.
//! `heardof-algorithms` re-exports them: for example, `heardof_algorithms::Raft` is [`Raft`].
//! This crate is internal, and has no stable API.
//!
//! The files are links to those of the catalogue. A package contains copies.

pub mod raft;
pub mod slot_voting;
pub mod stable_log;

pub use raft::Raft;
pub use slot_voting::SlotVoting;
pub use stable_log::StableLog;

/// The proof records of the proved algorithms. The log and the runtime know them without a setting.
pub const PROOFS: &str = include_str!("catalogue.proof");
