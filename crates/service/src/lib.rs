//! Makes a replicated state a service: one call gives it a command line, a configuration file, the
//! operator's commands, probes and metrics, and an interface of JSON over HTTP.
//!
//! ```no_run
//! use heardof_log::{Entry, State};
//! use heardof_service::Service;
//!
//! #[derive(Clone, Default, serde::Serialize, serde::Deserialize)]
//! struct Counter(u64);
//!
//! impl State for Counter {
//!     type Command = u64;
//!     type Answer = u64;
//!     fn apply(&mut self, amount: u64, _: &Entry) -> u64 {
//!         self.0 = self.0.saturating_add(amount);
//!         self.0
//!     }
//! }
//!
//! fn main() -> std::process::ExitCode {
//!     Service::new(Counter::default()).query("total", |counter, ()| counter.0).run()
//! }
//! ```
//!
//! | to | use |
//! |---|---|
//! | serve a state | `Service::new` |
//! | serve a proved object from its own file | `proved` |
//! | call a service from Rust | `Client` |
//! | run your own protocol with the same command line | [`shell`] |
//!
//! All but the last need the default feature `http`.

#[cfg(feature = "http")]
mod backend;
#[cfg(feature = "http")]
mod client;
#[cfg(feature = "http")]
mod http;
#[cfg(feature = "http")]
mod service;
pub mod shell;
#[cfg(feature = "http")]
mod wire;

#[cfg(feature = "http")]
pub use {
    client::{Call, Client, ClientConfig, ClientError},
    heardof_log::Named,
    service::{Service, proved},
    wire::Reply,
};
