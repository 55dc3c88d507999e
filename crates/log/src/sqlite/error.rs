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

/// Who is responsible for an error during a command.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Cause {
    /// The command and the contents of the database determine it.
    Command,
    /// The command or this machine. It is the command's if it recurs without any write to a disk,
    /// with enough memory and on a sound database.
    Either,
    Machine,
}

pub(super) const ERROR: i32 = 1;
const PERM: i32 = 3;
pub(super) const ABORT: i32 = 4;
pub(super) const BUSY: i32 = 5;
const LOCKED: i32 = 6;
pub(super) const NOMEM: i32 = 7;
const READONLY: i32 = 8;
pub(super) const INTERRUPT: i32 = 9;
pub(super) const IOERR: i32 = 10;
pub(super) const CORRUPT: i32 = 11;
pub(super) const FULL: i32 = 13;
const CANTOPEN: i32 = 14;
const PROTOCOL: i32 = 15;
pub(super) const TOOBIG: i32 = 18;
pub(super) const CONSTRAINT: i32 = 19;
const MISMATCH: i32 = 20;
const MISUSE: i32 = 21;
const NOLFS: i32 = 22;
pub(super) const AUTH: i32 = 23;
const RANGE: i32 = 25;
const NOTADB: i32 = 26;
const WARNING: i32 = 28;
const ROW: i32 = 100;
const DONE: i32 = 101;
pub(super) const CONSTRAINT_FOREIGNKEY: i32 = CONSTRAINT | 3 << 8;
/// A command causes this if it deletes from a full-text index what is not there. A damaged page
/// has the plain code.
const CORRUPT_VTAB: i32 = CORRUPT | 1 << 8;
const CORRUPT_SEQUENCE: i32 = CORRUPT | 2 << 8;
const CORRUPT_INDEX: i32 = CORRUPT | 3 << 8;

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
        self.cause() == Cause::Command
    }

    /// Covers <https://sqlite.org/rescode.html>. A command runs while the connection has the write
    /// lock.
    pub(super) fn cause(&self) -> Cause {
        match (self.primary_code(), self.code) {
            (
                ERROR | ABORT | LOCKED | TOOBIG | CONSTRAINT | MISMATCH | MISUSE | AUTH | RANGE,
                _,
            )
            | (_, CORRUPT_VTAB) => Cause::Command,
            (PERM | INTERRUPT | IOERR | CANTOPEN | PROTOCOL | NOLFS | NOTADB, _) => Cause::Machine,
            // In this order: a savepoint while a statement writes; an allocation above 2 GiB; a
            // write to a read-only blob; a schema that SQLite cannot load again; an exhausted
            // `AUTOINCREMENT`. The other extended codes of these concern locks and files.
            (_, BUSY | NOMEM | READONLY | CORRUPT | CORRUPT_SEQUENCE | CORRUPT_INDEX | FULL) => {
                Cause::Either
            }
            // `INTERNAL`, `NOTFOUND`, `SCHEMA`, and codes that are unused or no errors.
            (_, 0..=WARNING | ROW | DONE) => Cause::Either,
            _ => Cause::Machine,
        }
    }

    pub(super) fn into_rejection(self) -> Rejection {
        Rejection { code: self.code, message: self.message }
    }
}

/// `None` for an error that all replicas meet alike.
pub(super) fn tolerate<T>(result: Result<T, SqlError>) -> Result<Option<T>, SqlError> {
    match result {
        Err(error) if error.is_deterministic() => Ok(None),
        other => other.map(Some),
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
