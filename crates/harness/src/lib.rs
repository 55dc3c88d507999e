//! Serves calls of a compiled algorithm to another process. This crate is internal, and has no
//! stable API.
//!
//! `prove` links this crate with the user's file, so it depends on the model alone. For example,
//! the command sends a [`Scene`] and a [`Call`] of `update`, and [`serve`] returns the new state as
//! an [`Answer`].

mod answer;
mod outline;
mod scene;
mod server;
mod wire;

pub use answer::{Answer, Outcome};
pub use outline::Outline;
pub use scene::{Actor, Call, Scene};
pub use server::serve;
pub use wire::Client;
