//! What server and client agree on: paths, headers, and the JSON of answers and errors.
//!
//! For example, a command is answered with `{"answer":3,"index":17,"time":1799418000123}`.

use serde::{Deserialize, Serialize};

pub(crate) const COMMANDS: &str = "/commands";
/// The name of a query follows.
pub(crate) const QUERIES: &str = "/queries/";
pub(crate) const KEY: &str = "idempotency-key";
pub(crate) const SEQUENCE: &str = "idempotency-sequence";
pub(crate) const JSON: &str = "application/json";

/// The answer to a command, and its place in the log. A retry with the same idempotency
/// key gets all of it unchanged.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Reply<A> {
    /// What the command has returned.
    pub answer: A,
    /// The index of the command. It grows with every command that the log executes.
    pub index: u64,
    /// The log's time that the command has seen, in milliseconds since 1970.
    pub time: u64,
}

/// The body of the answer to a query.
#[derive(Serialize, Deserialize)]
pub(crate) struct QueryReply<A> {
    pub(crate) answer: A,
}

/// The body of every error.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Problem {
    pub(crate) error: String,
    pub(crate) outcome: Outcome,
}

/// What a request without an answer has done to the state.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Outcome {
    /// This attempt has changed nothing, and never will.
    NotExecuted,
    Unknown,
    Executed,
}

/// Whether a query can have this name, which is a part of its path.
pub(crate) fn is_query_name(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|it| it.is_ascii_alphanumeric() || b"-_".contains(&it))
}
