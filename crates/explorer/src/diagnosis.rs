//! Makes a violation readable: the same for the terminal, `--json`, pages and the explorer.
//!
//! ```text
//!   violation ──scenario::shrink──► violation ──► Reason ──► Outline
//! ```
//!
//! Example: two servers of Raft have committed different entries. The [`Reason`] names them and the
//! index, and the [`Outline`] has the steps that have led to their logs and commit indices.
//!
//! No verdict depends on this module.

mod outboxes;
mod outline;
mod reason;
pub(crate) mod trace;

pub use outboxes::outboxes;
pub use outline::{Outline, Step};
pub use reason::Reason;

#[cfg(test)]
mod tests;
