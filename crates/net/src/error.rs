//! Errors of a process. All are caused by the environment or the user: exit code 2.

use heardof_core::Pid;
use heardof_node::storage::Refusal;
use heardof_node::{ProposeError, RecoverError, StartError};
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

/// Why a process does not run. One line each.
#[derive(Debug, thiserror::Error)]
pub enum NetError {
    /// The cluster file is wrong.
    #[error("{file}{}: {problem}", line.map_or(String::new(), |line| format!(":{line}")))]
    Cluster {
        /// The file.
        file: String,
        /// The line, from 1, if it is known.
        line: Option<usize>,
        /// What was expected and what was found.
        problem: String,
    },
    /// A file cannot be read or written.
    #[error("{path}: {error}")]
    File {
        /// The file.
        path: PathBuf,
        /// Why.
        #[source]
        error: io::Error,
    },
    /// A certificate or a key is invalid or cannot be created.
    #[error("{path}: {why}")]
    Certificate {
        /// The file.
        path: PathBuf,
        /// Why.
        why: String,
    },
    /// The durable state cannot be read, written or synced.
    #[error(
        "{path}: {process} cannot persist its state: {error}; the process has stopped, and \
         recovers from its disk when restarted"
    )]
    Storage {
        /// The process that owns the disk.
        process: Pid,
        /// The file or folder.
        path: PathBuf,
        /// Why.
        #[source]
        error: io::Error,
    },
    /// Another process uses the log.
    #[error("{path}: another process is already running and uses this log")]
    Locked {
        /// The log.
        path: PathBuf,
        /// The process that owns it.
        process: Pid,
    },
    /// The log cannot be trusted: a process that used it could contradict its earlier messages.
    #[error("{path}: {refusal}")]
    Refused {
        /// The log.
        path: PathBuf,
        /// Why.
        #[source]
        refusal: Refusal,
    },
    /// An instance cannot be recovered.
    #[error("{0}")]
    Recover(#[source] RecoverError),
    /// The operating system's event queue for sockets cannot be set up or polled, for example
    /// because too many files are open.
    #[error("cannot set up or poll the event queue for sockets: {0}")]
    Network(#[source] io::Error),
    /// The process cannot listen at its address.
    #[error("{me} cannot listen at {address}: {}", listen_cause(*me, error))]
    Listen {
        /// The process.
        me: Pid,
        /// The address.
        address: SocketAddr,
        /// Why.
        #[source]
        error: io::Error,
    },
    /// No other process was heard in time.
    #[error(
        "no other process was heard within {waited:?}: expected at least one of {}",
        list(peers)
    )]
    Alone {
        /// How long the process waited.
        waited: Duration,
        /// The processes and where they should be.
        peers: Vec<(Pid, SocketAddr)>,
    },
    /// The node does not start.
    #[error("{0}")]
    Start(#[source] StartError),
    /// The instance does not start.
    #[error("{0}")]
    Propose(#[source] ProposeError),
}

fn listen_cause(me: Pid, error: &io::Error) -> String {
    if error.kind() == io::ErrorKind::AddrInUse {
        format!("the port is in use; is {me} running already?")
    } else {
        error.to_string()
    }
}

fn list(peers: &[(Pid, SocketAddr)]) -> String {
    peers.iter().map(|(q, address)| format!("{q} at {address}")).collect::<Vec<_>>().join(", ")
}

/// Whether a call found nothing to do, now.
pub(crate) fn would_block(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::WouldBlock
}
