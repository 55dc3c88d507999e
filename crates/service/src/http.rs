//! Serves a replica to clients outside the cluster, on one thread beside that of the replica.
//!
//! ```text
//!   connection ──► `listener` ──► `routes` ──► `guard` ──► [`Backend`] ──► the log
//! ```
//!
//! Only the backend knows the type of the state, so the rest is compiled once.

mod connections;
mod guard;
mod listener;
mod memory;
mod rejection;
mod routes;

pub(crate) use listener::Listener;
pub(crate) use rejection::Rejection;

use heardof_log::{Metrics, RequestId, Status};
use std::pin::Pin;

/// The JSON of an answer that is still to come.
pub(crate) type Answer = Pin<Box<dyn Future<Output = Result<Vec<u8>, Rejection>>>>;

/// A running replica, whose requests and answers are JSON.
pub(crate) trait Backend {
    fn command(&self, id: Option<&RequestId>, json: &[u8]) -> Result<Answer, Rejection>;
    fn query(&self, name: &str, json: &[u8]) -> Result<Answer, Rejection>;
    fn status(&self) -> Status;
    fn metrics(&self) -> Metrics;
}
