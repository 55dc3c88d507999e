//! The error of a command, such as a cluster file that cannot be read.

use std::fmt;

/// A command that could not do its work: exit code 2, one line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Failure {
    /// What was found and what was expected.
    pub message: String,
}

impl Failure {
    /// A failure with this message.
    pub fn usage(message: impl Into<String>) -> Failure {
        Failure { message: message.into() }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Failure {}
