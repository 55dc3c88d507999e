//! The errors of requests.

use std::fmt;

/// Why a request has no answer. Each variant says whether the command may have been executed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Error {
    /// The replica did not start, or has ended with an error. The command was not executed, and will not be.
    Failed(String),
    /// The replica was closed. The command was not executed, and will not be.
    Closed,
    /// The command would not be read back unchanged, is longer than [`MAX_PROPOSAL`](crate::MAX_PROPOSAL), or finds
    /// [`MAX_QUEUED`](crate::MAX_QUEUED) bytes waiting in a log that makes no progress. It was not executed.
    Refused(String),
    /// The command may have been executed: the replica stopped before it knew the outcome, or installed a snapshot that includes it.
    Unknown,
    /// [`State::apply`](crate::State::apply) panicked with this message. The state is as it was before the command, and the log records
    /// that, so that a repaired program does not execute it either.
    Panicked(String),
}

impl Error {
    /// Whether the command has certainly changed nothing, so that it can be proposed again.
    pub fn is_not_executed(&self) -> bool {
        !matches!(self, Error::Unknown)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Failed(why) => write!(f, "the replica is not running: {why}"),
            Error::Closed => f.write_str("not executed: the replica was closed"),
            Error::Refused(why) => write!(f, "not executed: {why}"),
            Error::Unknown => f.write_str("unknown whether the command was executed"),
            Error::Panicked(message) => write!(f, "not executed: the state machine panicked: {message}"),
        }
    }
}

impl std::error::Error for Error {}
