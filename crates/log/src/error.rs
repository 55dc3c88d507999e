//! Why a replica does not start, or stops.

use crate::cluster::formats::{Outdated, Release};
use crate::cluster::probation::RunningCluster;
use crate::cluster::{ClusterId, Mismatch};
use crate::machine::Fault;
use crate::ordering::segment::{OrderingId, Segment};
use heardof_net::NetError;
use std::io;
use std::path::{Path, PathBuf};

/// A replica cannot know whether its directory is the last copy of some writes, so no message
/// advises deleting it.
const REBUILD: &str = "move this data directory and any state on disk aside, keep them \
                       until you have checked the cluster's data, and start the replica \
                       with an empty one";

/// The public functions return these as a [`NetError`] with the same message.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReplicaError {
    /// An error of sockets, certificates or files.
    #[error(transparent)]
    Environment(#[from] NetError),
    #[error("configuration: {0}")]
    Config(String),
    #[error(
        "a member needs a data directory: set `Config::storage`. To lose all data whenever a \
         majority stops, call `Builder::in_memory` instead"
    )]
    NoStorage,
    #[error(
        "this member has voted with a data directory, so it does not vote without one; start it \
         with that directory, or with an empty one"
    )]
    StorageDropped,
    #[error("{0}")]
    ClusterRuns(RunningCluster),
    /// The replica through which this one joins or follows does not answer, or its answer is of no
    /// use.
    #[error("{0}: {1}")]
    Contact(String, io::Error),
    /// The state machine cannot go on, with its reason if it gives one.
    #[error("{step}: {cause}; the stored data is intact", step = .0, cause = machine_cause(*.0, .1.as_ref()))]
    Machine(MachineStep, Option<Fault>),
    /// A slot has decided something that this release cannot read.
    #[error("slot {slot} of the log was written by a later release: upgrade this replica")]
    UnknownEntry { slot: u64 },
    #[error(
        "the cluster has finalised the formats of a later release: upgrade this replica; the \
         stored data is intact"
    )]
    LaterFormats,
    /// The formats of this replica are not final, and the replica with this name would not follow.
    #[error("{0} {1}")]
    Outdated(String, Outdated),
    #[error(
        "this release cannot hold the formats of {0}; to keep that way back, run 0.1.7. To give it \
         up, remove the hold from the settings: the formats then become final. The data directory \
         is unchanged"
    )]
    ImpossibleHold(Release),
    /// The data of this replica belongs to another cluster than the other members.
    #[error(
        "the data of this replica belongs to another cluster ({0}); check its addresses, and \
         which of the two clusters has your data. Keep this data directory: it may be the last copy"
    )]
    OtherCluster(Mismatch),
    /// This member of a new cluster has another initial state.
    #[error(
        "{0} has another initial state or `SCHEMA` than this replica; start all members of a new \
         cluster with the same one"
    )]
    OtherFounder(String),
    /// This replica has created a cluster although it is a member of this older one.
    #[error(
        "this replica has created a new cluster although it is a member of cluster {0}, which \
         lacks the writes since; {REBUILD}, as a joiner (`--join`)"
    )]
    SplitFrom(ClusterId),
    #[error(
        "this replica was removed from the cluster; to add it again, move its data directory \
         aside, and join with an empty one"
    )]
    Removed,
    #[error(
        "another data directory has replaced this one as this member, so this one never votes \
         again; start the member with that directory. If that is lost, {REBUILD}"
    )]
    Superseded,
    #[error(
        "this data directory is a copy of that of a running member, and would replace it at its \
         next restart, so it does not start again. For a separate cluster, delete its file \
         `diverged` and recover it. If this is the member, stop the other process, and delete that \
         file"
    )]
    Copied,
    /// The replica has begun to join, and was started without a contact.
    #[error(
        "this replica has not finished joining; start it again with the address of a member to \
         join"
    )]
    NotJoined,
    /// The leader has refused to add this replica, for this reason.
    #[error("the leader refuses to add this replica: {0}")]
    JoinRefused(String),
    #[error(
        "this replica was not added in time; is a majority of the members up? Start it again to \
         retry"
    )]
    JoinTimedOut,
    #[error("expected a storage folder with a log to recover, found none")]
    NothingToRecover,
    #[error("expected a data directory with a log, found no journal")]
    NoLog,
    /// The own storage of the state machine has applied slots, but the data directory is new.
    #[error(
        "the state on disk belongs to a log, but this data directory has none; start the replica \
         with the data directory of that state, or move the state aside: it may be the last copy"
    )]
    StateWithoutLog,
    #[error(
        "the state on disk belongs to another cluster than this data directory ({0}); start the \
         replica with the two that belong together"
    )]
    ForeignState(Mismatch),
    /// A majority has another state after the same log.
    #[error("the state differs from that of a majority at slot {slot}; to take theirs, {REBUILD}")]
    Diverged { slot: u64 },
    /// Another replica has applied a different log before this slot.
    #[error(
        "another replica has decided a different log before slot {slot}. Is the algorithm that \
         orders the log wrong, or was a data directory restored from a copy? \
         Both histories are kept: see \"Two histories\" in `heardof manual recovery`"
    )]
    Conflict { slot: u64 },
    /// This replica is needed in a segment whose algorithm it does not have.
    #[error(
        "the log is ordered by {0}, which this program lacks; start the program that has it, or \
         link it with `Builder::accepting`. A recovery needs it, too. In a rolling restart, wait \
         until each member is ready before you stop the next. The stored data is intact"
    )]
    UnknownOrdering(OrderingId),
    #[error(
        "the state of {0} holds uncommitted requests of several members. A lost member may have \
         acknowledged them, in an order that only the algorithm knows. Recover with the \
         directories of all members. If one is lost, use `Ordering::with_log`: return the \
         algorithm's log from its first entry on, or nothing to give up these requests. If the \
         logs of the directories differ, add `Copies::with_term`. The stored data is intact"
    )]
    UnorderedRequests(OrderingId),
    #[error("the algorithm of {segment} has failed: {why}; the stored data is intact")]
    Ordering { segment: Segment, why: String },
    /// An error that concerns this file or directory.
    #[error("{0}: {1}")]
    At(PathBuf, Box<ReplicaError>),
}

/// What a state machine has failed to do.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum MachineStep {
    #[error("stopped at slot {slot} of the log")]
    Apply { slot: u64 },
    #[error("cannot read the snapshot")]
    ReadSnapshot,
    #[error("cannot write a snapshot")]
    WriteSnapshot,
    #[error("cannot store the state")]
    Commit,
}

impl ReplicaError {
    pub(crate) fn at(self, path: impl Into<PathBuf>) -> ReplicaError {
        ReplicaError::At(path.into(), self.into())
    }

    /// For an error in opening `directory` beside a state on disk that has executed commands.
    pub(crate) fn blame_state(self, directory: &Path) -> ReplicaError {
        match self {
            ReplicaError::At(path, error) => match *error {
                ReplicaError::OtherCluster(mismatch) => {
                    ReplicaError::ForeignState(mismatch).at(directory)
                }
                // A state from before the charter has no identity, and no other replica is involved.
                ReplicaError::Conflict { .. } => {
                    ReplicaError::ForeignState(Mismatch::Commands).at(directory)
                }
                error => error.at(path),
            },
            error => error,
        }
    }

    /// Whether the data directory may hold a history that the cluster does not have, so that no
    /// replica may start from it again.
    pub(crate) fn condemns_directory(&self) -> bool {
        matches!(
            self,
            ReplicaError::Diverged { .. }
                | ReplicaError::Conflict { .. }
                | ReplicaError::SplitFrom(_)
                | ReplicaError::Copied
        )
    }

    /// Converts it for the public interface. `replica` is the name of this replica.
    pub(crate) fn into_public(self, replica: impl ToString) -> NetError {
        match self {
            ReplicaError::Environment(error) => error,
            ReplicaError::At(path, error) => {
                NetError::File { path, error: io::Error::other(error.to_string()) }
            }
            ReplicaError::Config(problem) => {
                NetError::Cluster { file: "configuration".into(), line: None, problem }
            }
            ReplicaError::Contact(file, error) => {
                NetError::Cluster { file, line: None, problem: error.to_string() }
            }
            other => NetError::Cluster {
                file: replica.to_string(),
                line: None,
                problem: other.to_string(),
            },
        }
    }
}

fn machine_cause(step: MachineStep, fault: Option<&Fault>) -> String {
    match (fault, step) {
        (Some(fault), _) => fault.to_string(),
        (None, MachineStep::ReadSnapshot) => "it belongs to another state machine".into(),
        (None, _) => "the state machine has given up".into(),
    }
}
