//! A replicated key-value store for Redis clients: a state machine ([`Store`]) and a protocol
//! ([`Resp`]) on [`heardof_log`].

mod encoding;
mod program;
pub mod resp;
pub mod store;

pub use program::main;
#[doc(hidden)]
pub use program::main_with_version;
pub use resp::Resp;
pub use store::Store;
