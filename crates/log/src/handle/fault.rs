//! Why a typed state cannot go on.

use super::panics::CommandId;
use crate::encoding::{DecodeError, EncodeError};
use std::fmt;

#[derive(Debug)]
pub(crate) enum StateFault {
    /// The log has commands of a later version than this program knows.
    Version {
        found: u16,
        known: u16,
    },
    UnknownRecord,
    Command {
        version: u16,
        error: DecodeError,
    },
    UnknownSnapshotFormat,
    Snapshot(DecodeError),
    SnapshotTooLong,
    Unserializable(EncodeError),
    /// A snapshot that was just written cannot be read.
    Unreadable(Box<StateFault>),
    /// A snapshot that was just written is read as another state.
    Altered,
    /// The state machine has panicked outside of `apply`, with this message.
    Panicked(String),
    /// Another replica has executed this command, but here it panics.
    PanicsHere(CommandId),
    /// This command has panicked at another replica, but was executed here and cannot be undone.
    ExecutedHere(CommandId),
}

impl fmt::Display for StateFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StateFault::Version { found, known } => {
                write!(f, "the log has commands of version {found}, but this program supports only versions up to {known}: upgrade it")
            }
            StateFault::UnknownRecord => f.write_str("the log has a record of a later release, or of another state machine"),
            StateFault::Command { version, error } => write!(f, "this program cannot decode a command of version {version}: {error}"),
            StateFault::UnknownSnapshotFormat => f.write_str("it is of a later release, or of another state machine"),
            StateFault::Snapshot(error) => write!(f, "this program cannot decode the state: {error}"),
            StateFault::SnapshotTooLong => f.write_str("this program does not read the state to its end"),
            StateFault::Unserializable(error) => write!(f, "the state cannot be serialized: {error}"),
            StateFault::Unreadable(fault) => write!(f, "the state is serialized so that it cannot be read back ({fault})"),
            StateFault::Altered => f.write_str("the state is serialized so that it would be read back with another value"),
            StateFault::Panicked(message) => write!(f, "serializing or deserializing the state has panicked: {message}"),
            StateFault::PanicsHere(command) => {
                write!(f, "{command} panics here, but another replica has executed it: run the program of that replica")
            }
            StateFault::ExecutedHere(command) => {
                write!(
                    f,
                    "{command} has panicked at another replica, but was executed here: restart this replica, and if that fails too, empty its data directory"
                )
            }
        }
    }
}

impl std::error::Error for StateFault {}
