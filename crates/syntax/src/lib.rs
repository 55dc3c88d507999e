//! The items of an algorithm as plain structs: what `#[process]`, `#[round]`, `#[spec]`,
//! `#[problem]`, `#[pure]` and the derives read. This crate is internal, and has no stable API.
//!
//! There is one reader of the Rust subset. The macros quote these structs beside the item;
//! `heardof-reader` makes an algorithm of them without a compiler. Both report the same errors at
//! the same places.
//!
//! The passes, each in a module of its own: [`parse`] (attributes and marks), [`valid`] (the shape
//! of an item), [`lower`] (from Rust to the text of the IR, fail closed), and [`items`], which runs
//! them for each attribute. [`mentions`] lists the names whose meaning the text assumes. Errors are
//! collected in all passes ([`Errors`]).
//!
//! Worked example. Of
//!
//! ```text
//! #[round]
//! impl<V: Value> Round<Flood<V>> for Exchange {
//!     type Message = V;
//!     fn send(p: &Flood<V>, _ctx: &Context) -> Outbox<V> { broadcast(p.x.clone()) }
//!     fn update(p: &mut Flood<V>, mailbox: &Mailbox<V>, _ctx: &Context) { if let Some(v) = mailbox.min() { p.x = v.clone(); } }
//! }
//! ```
//!
//! [`items::Round`] has the item itself and the functions (without the positions that every list
//! carries)
//!
//! ```text
//! (fn send (p _ctx) (call broadcast (field p x)))
//! (fn update (p mailbox _ctx) (if (letc (pv Some ((0 v))) (method min mailbox)) (set (field p x) v) (unit)))
//! ```

#![forbid(unsafe_code)]

pub mod aliases;
mod errors;
mod inert;
#[cfg(not(feature = "canaries"))]
mod injected_bug;
#[cfg(feature = "canaries")]
pub mod injected_bug;
pub mod items;
pub mod lower;
pub mod mentions;
pub mod parse;
mod sexp;
pub mod surroundings;
pub mod valid;
pub mod visit;

pub use errors::Errors;
