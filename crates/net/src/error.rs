//! Errors of a process. All are caused by the environment or the user: exit code 2.

use heardof_core::Pid;
use heardof_node::storage::Refusal;
use heardof_node::{ProposeError, RecoverError, StartError};
use std::fmt;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

/// Why a process does not run. One line each.
#[derive(Debug)]
pub enum NetError {
    /// The cluster file is wrong.
    Cluster {
        /// The file.
        file: String,
        /// The line, from 1, if it is known.
        line: Option<usize>,
        /// What was expected and what was found.
        problem: String,
    },
    /// A file cannot be read or written.
    File {
        /// The file.
        path: PathBuf,
        /// Why.
        error: io::Error,
    },
    /// A certificate or a key is invalid or cannot be created.
    Certificate {
        /// The file.
        path: PathBuf,
        /// Why.
        why: String,
    },
    /// The durable state cannot be read, written or synced.
    Storage {
        /// The process that owns the disk.
        process: Pid,
        /// The file or folder.
        path: PathBuf,
        /// Why.
        error: io::Error,
    },
    /// Another process uses the log.
    Locked {
        /// The log.
        path: PathBuf,
        /// The process that owns it.
        process: Pid,
    },
    /// The log cannot be trusted: a process that used it could contradict its earlier messages.
    Refused {
        /// The log.
        path: PathBuf,
        /// Why.
        refusal: Refusal,
    },
    /// An instance cannot be recovered.
    Recover(RecoverError),
    /// The operating system's event queue for sockets cannot be set up or polled, for example because too many files are open.
    Network(io::Error),
    /// The process cannot listen at its address.
    Listen {
        /// The process.
        me: Pid,
        /// The address.
        address: SocketAddr,
        /// Why.
        error: io::Error,
    },
    /// No other process was heard in time.
    Alone {
        /// How long the process waited.
        waited: Duration,
        /// The processes and where they should be.
        peers: Vec<(Pid, SocketAddr)>,
    },
    /// The node does not start.
    Start(StartError),
    /// The instance does not start.
    Propose(ProposeError),
}

impl fmt::Display for NetError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NetError::Cluster { file, line: Some(line), problem } => write!(f, "{file}:{line}: {problem}"),
            NetError::Cluster { file, line: None, problem } => write!(f, "{file}: {problem}"),
            NetError::File { path, error } => write!(f, "{}: {error}", path.display()),
            NetError::Certificate { path, why } => write!(f, "{}: {why}", path.display()),
            NetError::Storage { process, path, error } => write!(
                f,
                "{}: {process} cannot persist its state: {error}; the process has stopped, and recovers from its disk when restarted",
                path.display()
            ),
            NetError::Locked { path, process } => write!(f, "{}: {process} is already running and uses this log", path.display()),
            NetError::Refused { path, refusal } => write!(f, "{}: {refusal}", path.display()),
            NetError::Recover(error) => write!(f, "{error}"),
            NetError::Network(error) => write!(f, "cannot set up or poll the event queue for sockets: {error}"),
            NetError::Listen { me, address, error } if error.kind() == io::ErrorKind::AddrInUse => {
                write!(f, "{me} cannot listen at {address}: the port is in use; is {me} running already?")
            }
            NetError::Listen { me, address, error } => write!(f, "{me} cannot listen at {address}: {error}"),
            NetError::Alone { waited, peers } => {
                let peers: Vec<String> = peers.iter().map(|(q, address)| format!("{q} at {address}")).collect();
                write!(f, "no other process was heard within {waited:?}: expected at least one of {}", peers.join(", "))
            }
            NetError::Start(error) => write!(f, "{error}"),
            NetError::Propose(error) => write!(f, "{error}"),
        }
    }
}

impl std::error::Error for NetError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            NetError::File { error, .. } | NetError::Storage { error, .. } | NetError::Listen { error, .. } | NetError::Network(error) => {
                Some(error)
            }
            NetError::Refused { refusal, .. } => Some(refusal),
            NetError::Recover(error) => Some(error),
            NetError::Start(error) => Some(error),
            NetError::Propose(error) => Some(error),
            NetError::Cluster { .. } | NetError::Certificate { .. } | NetError::Locked { .. } | NetError::Alone { .. } => None,
        }
    }
}

/// Whether a call found nothing to do, now.
pub(crate) fn would_block(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::WouldBlock
}
