//! Why the program exits with code 2.

use super::Failure;
use heardof_log::{Address, BackupError, OperationError, UnknownRelease};
use heardof_net::NetError;
use std::io;
use std::path::PathBuf;

#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    #[error("{0} is missing; --help shows an example")]
    Missing(&'static str),
    #[error(
        "--storage is missing: a member needs a folder for its data. To lose all data whenever a \
         majority stops, give --in-memory instead"
    )]
    NoStorage,
    #[error("{option} {value}: expected {expected}")]
    Value { option: &'static str, value: String, expected: String },
    /// `problem` begins with the value.
    #[error("{option} {problem}")]
    Address { option: &'static str, problem: String },
    #[error("--hold-formats {value}: {source}")]
    Release { value: String, source: UnknownRelease },
    #[error("--peers, --clients: {0}")]
    Replicas(String),
    #[error("{option}: expected {expected}")]
    Combination { option: &'static str, expected: &'static str },
    #[error("{0} and {1} are different commands: expected one of them")]
    Conflict(&'static str, &'static str),
    #[error("{}: {source}", path.display())]
    ReadConfig { path: PathBuf, source: io::Error },
    #[error("{}:{line}: {problem}", path.display())]
    ParseConfig { path: PathBuf, line: usize, problem: String },
    #[error("--password {path}: {source}")]
    ReadPassword { path: String, source: io::Error },
    #[error("--password: expected a password in the file, found nothing")]
    EmptyPassword,
    #[error("cannot install a signal handler: {0}")]
    Signal(io::Error),
    #[error("{address}: {source}")]
    Request { address: Address, source: RequestError },
    #[error(transparent)]
    Backup(#[from] BackupError),
    #[error(transparent)]
    Program(#[from] Failure),
    #[error(transparent)]
    Replica(#[from] NetError),
}

/// Why a request to a running replica failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RequestError {
    #[error(transparent)]
    Membership(#[from] io::Error),
    #[error(transparent)]
    Operation(#[from] OperationError),
}
