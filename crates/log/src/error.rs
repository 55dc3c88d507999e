//! Why a replica does not start, or stops.

use crate::cluster::{ClusterId, Mismatch};
use crate::machine::Fault;
use heardof_net::NetError;
use std::fmt;
use std::io;
use std::path::PathBuf;

/// The public functions return these as a [`NetError`] with the same message.
#[derive(Debug)]
pub(crate) enum ReplicaError {
    /// An error of sockets, certificates or files.
    Environment(NetError),
    Config(String),
    /// The replica through which this one joins or follows does not answer, or its answer is of no use.
    Contact(String, io::Error),
    /// The state machine cannot go on, with its reason if it gives one.
    Machine(MachineStep, Option<Fault>),
    /// A slot has decided something that this release cannot read.
    UnknownEntry {
        slot: u64,
    },
    /// The data of this replica belongs to another cluster than the other members.
    OtherCluster(Mismatch),
    /// This replica has created a cluster although it is a member of this older one.
    SplitFrom(ClusterId),
    Removed,
    /// The replica has begun to join, and was started without a contact.
    NotJoined,
    /// The leader has refused to add this replica, for this reason.
    JoinRefused(String),
    JoinTimedOut,
    NothingToRecover,
    /// The own storage of the state machine has applied slots, but the data directory is new.
    StateWithoutLog,
    /// A majority has another state after the same log.
    Diverged {
        slot: u64,
    },
    /// Another replica has applied a different log before this slot.
    Conflict {
        slot: u64,
    },
    /// An error that concerns this file or directory.
    At(PathBuf, Box<ReplicaError>),
}

/// What a state machine has failed to do.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum MachineStep {
    Apply { slot: u64 },
    ReadSnapshot,
    WriteSnapshot,
    Commit,
}

impl ReplicaError {
    pub(crate) fn at(self, path: impl Into<PathBuf>) -> ReplicaError {
        ReplicaError::At(path.into(), self.into())
    }

    /// Whether the data directory holds a history that the cluster does not have, so that no replica may start from it again.
    pub(crate) fn condemns_directory(&self) -> bool {
        matches!(self, ReplicaError::Diverged { .. } | ReplicaError::Conflict { .. } | ReplicaError::SplitFrom(_))
    }

    /// Converts it for the public interface. `replica` is the name of this replica.
    pub(crate) fn into_public(self, replica: impl ToString) -> NetError {
        match self {
            ReplicaError::Environment(error) => error,
            ReplicaError::At(path, error) => NetError::File { path, error: io::Error::other(error.to_string()) },
            ReplicaError::Config(problem) => NetError::Cluster { file: "configuration".into(), line: None, problem },
            ReplicaError::Contact(file, error) => NetError::Cluster { file, line: None, problem: error.to_string() },
            other => NetError::Cluster { file: replica.to_string(), line: None, problem: other.to_string() },
        }
    }
}

impl From<NetError> for ReplicaError {
    fn from(error: NetError) -> ReplicaError {
        ReplicaError::Environment(error)
    }
}

impl fmt::Display for ReplicaError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ReplicaError::Environment(error) => write!(f, "{error}"),
            ReplicaError::Config(why) => write!(f, "configuration: {why}"),
            ReplicaError::Contact(address, error) => write!(f, "{address}: {error}"),
            ReplicaError::Machine(step, fault) => {
                match step {
                    MachineStep::Apply { slot } => write!(f, "stopped at slot {slot} of the log")?,
                    MachineStep::ReadSnapshot => f.write_str("cannot read the snapshot")?,
                    MachineStep::WriteSnapshot => f.write_str("cannot write a snapshot")?,
                    MachineStep::Commit => f.write_str("cannot store the state")?,
                }
                match fault {
                    Some(fault) => write!(f, ": {fault}")?,
                    None if *step == MachineStep::ReadSnapshot => f.write_str(": it belongs to another state machine")?,
                    None => f.write_str(": the state machine has given up")?,
                }
                f.write_str("; the stored data is intact")
            }
            ReplicaError::UnknownEntry { slot } => write!(f, "slot {slot} of the log was written by a later release: upgrade this replica"),
            ReplicaError::OtherCluster(mismatch) => write!(
                f,
                "the data of this replica belongs to another cluster ({mismatch}); start it with its own data directory, or an empty one"
            ),
            ReplicaError::SplitFrom(cluster) => write!(
                f,
                "this replica has created a new cluster although it is a member of cluster {cluster}, which lacks the writes since; \
                 start it with an empty data directory"
            ),
            ReplicaError::Removed => {
                f.write_str("this replica was removed from the cluster; to add it again, join with an empty data directory")
            }
            ReplicaError::NotJoined => {
                f.write_str("this replica has not finished joining; start it again with the address of a member to join")
            }
            ReplicaError::JoinRefused(why) => write!(f, "the leader refuses to add this replica: {why}"),
            ReplicaError::JoinTimedOut => {
                f.write_str("this replica was not added in time; is a majority of the members up? Start it again to retry")
            }
            ReplicaError::NothingToRecover => f.write_str("expected a storage folder with a log to recover, found none"),
            ReplicaError::StateWithoutLog => f.write_str(
                "the state on disk belongs to a log, but this data directory has none; start the replica with the data directory of that \
                 state, or remove the state, too",
            ),
            ReplicaError::Diverged { slot } => {
                write!(f, "the state differs from that of a majority at slot {slot}; start the replica with an empty folder to take theirs")
            }
            ReplicaError::Conflict { slot } => write!(
                f,
                "another replica has decided a different log before slot {slot}; was a data directory restored from a copy? \
                 Both histories are kept: see \"Two histories\" in the manual"
            ),
            ReplicaError::At(path, error) => write!(f, "{}: {error}", path.display()),
        }
    }
}
