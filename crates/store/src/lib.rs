//! A replicated key-value store for Redis clients: a state machine ([`Store`]) and a protocol
//! ([`Resp`]) on [`heardof_log`]. This crate is internal, and has no stable API.

mod encoding;
mod program;
mod resp;
mod store;

pub use encoding::put_request;
pub use program::main;
pub use resp::Resp;
pub use store::Store;
