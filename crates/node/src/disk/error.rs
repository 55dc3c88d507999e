//! Why a process cannot use its log, for example because another process has locked it.

use crate::storage::Refusal;
use heardof_core::Pid;
use std::path::PathBuf;
use std::{fmt, io};

/// An error of a [`Disk`](super::Disk). The process has to stop.
#[derive(Debug)]
pub enum DiskError {
    /// A file or directory cannot be read, written or synced.
    Storage {
        /// The owner of the log.
        process: Pid,
        /// The file or directory.
        path: PathBuf,
        /// What the system has reported.
        error: io::Error,
    },
    /// Another process uses the log.
    Locked {
        /// The file or directory.
        path: PathBuf,
        /// The owner of the log.
        process: Pid,
    },
    /// The log cannot be trusted.
    Refused {
        /// The file or directory.
        path: PathBuf,
        /// What is wrong with it.
        refusal: Refusal,
    },
}

impl fmt::Display for DiskError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DiskError::Storage { path, error, .. } => write!(f, "{}: {error}", path.display()),
            DiskError::Locked { path, .. } => write!(f, "{}: locked", path.display()),
            DiskError::Refused { path, refusal } => write!(f, "{}: {refusal}", path.display()),
        }
    }
}

impl std::error::Error for DiskError {}
