//! Distinguishes the errors of a command from those of one replica's storage. For example,
//! `SQLITE_CONSTRAINT` is an answer, and `SQLITE_IOERR` never is.

use crate::{Damaged, StorageError};
use serde::{Deserialize, Serialize};

/// Why a command has changed nothing. It is the same on all replicas.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
#[non_exhaustive]
pub struct Rejection {
    /// The [extended result code](https://sqlite.org/rescode.html) of SQLite.
    pub code: i32,
    /// For example, `FOREIGN KEY constraint failed`.
    pub message: String,
}

impl<T, E: From<Rejection>> From<Rejection> for Result<T, E> {
    fn from(rejection: Rejection) -> Result<T, E> {
        Err(rejection.into())
    }
}

impl From<Rejection> for String {
    fn from(rejection: Rejection) -> String {
        rejection.message
    }
}

/// Any error of SQLite or its driver.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SqlError {
    /// The extended result code.
    pub code: i32,
    /// Without the text of the statement.
    pub message: String,
}

pub(super) const ERROR: i32 = 1;
pub(super) const ABORT: i32 = 4;
pub(super) const BUSY: i32 = 5;
const LOCKED: i32 = 6;
pub(super) const INTERRUPT: i32 = 9;
pub(super) const IOERR: i32 = 10;
pub(super) const CORRUPT: i32 = 11;
pub(super) const FULL: i32 = 13;
pub(super) const TOOBIG: i32 = 18;
pub(super) const CONSTRAINT: i32 = 19;
const MISMATCH: i32 = 20;
const MISUSE: i32 = 21;
pub(super) const AUTH: i32 = 23;
const RANGE: i32 = 25;
const NOTADB: i32 = 26;
/// A command causes this if it deletes from a full-text index what is not there. A damaged page
/// has the plain code.
const CORRUPT_VTAB: i32 = CORRUPT | 1 << 8;

impl SqlError {
    pub(super) fn new(code: i32, message: impl Into<String>) -> SqlError {
        SqlError { code, message: message.into() }
    }

    pub(super) fn primary_code(&self) -> i32 {
        self.code & 0xff
    }

    /// Whether the command and the contents of the database determine this error.
    #[must_use]
    pub fn is_deterministic(&self) -> bool {
        let codes = [ERROR, ABORT, LOCKED, TOOBIG, CONSTRAINT, MISMATCH, MISUSE, AUTH, RANGE];
        codes.contains(&self.primary_code()) || self.code == CORRUPT_VTAB
    }

    pub(super) fn into_rejection(self) -> Rejection {
        Rejection { code: self.code, message: self.message }
    }
}

impl From<SqlError> for StorageError {
    fn from(error: SqlError) -> StorageError {
        let message = format!("{} (SQLite code {})", error.message, error.code);
        match error.primary_code() {
            CORRUPT | NOTADB => Damaged::new(message).into(),
            _ => message.into(),
        }
    }
}

impl From<std::io::Error> for SqlError {
    fn from(error: std::io::Error) -> SqlError {
        SqlError::new(IOERR, error.to_string())
    }
}
