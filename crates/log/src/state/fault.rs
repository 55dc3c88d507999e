//! Why a typed state cannot go on.

use super::command::CommandId;
use super::disk_state::StorageError;
use crate::encoding::{DecodeError, EncodeError};
use crate::program_id::ProgramId;
use crate::remedies::{ACCEPT_CHANGED_RESULTS, ASSUME_UNANSWERED, Gap};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The run after an abort [leaves the command out](crate::deployment::aborted), whatever its
/// program.
const AFTER_ABORT: &str = if cfg!(panic = "abort") {
    " (after an abort, the first start stops with this error, and the second one goes on)"
} else {
    ""
};

#[derive(Debug, thiserror::Error)]
pub(crate) enum StateFault {
    #[error(
        "the log has commands of version {found}, but this program supports only versions up to \
         {known}: upgrade it"
    )]
    Version { found: u16, known: u16 },
    #[error("the log has a record of a later release, or of another state machine")]
    UnknownRecord,
    #[error(
        "the log has a command with a request id, but this program keeps no answers: set \
         `ANSWERS` to `Answers::KEPT`"
    )]
    AnswersNotKept,
    #[error("this program cannot decode a command of version {version}: {error}")]
    Command { version: u16, error: DecodeError },
    #[error("it is of a later release, or of another state machine")]
    UnknownSnapshotFormat,
    #[error("this program cannot decode the state: {0}")]
    Snapshot(DecodeError),
    #[error("this program does not read the state to its end")]
    SnapshotTooLong,
    #[error("the state cannot be serialized: {0}")]
    Unserializable(EncodeError),
    #[error("the state is serialized so that it cannot be read back ({0})")]
    Unreadable(Box<StateFault>),
    #[error("the state is serialized so that it would be read back with another value")]
    Altered,
    #[error("serializing or deserializing the state has panicked: {0}")]
    Panicked(String),
    #[error(
        "{0} panics here, but another replica has executed it: run the program of that \
         replica{AFTER_ABORT}"
    )]
    PanicsHere(CommandId),
    #[error(
        "{0} has panicked at other replicas and does not count, but was executed here: restart \
         this replica. If that fails too, move its data directory aside, and start it with an \
         empty one"
    )]
    ExecutedHere(CommandId),
    #[error(
        "the command at index {index} panics here, but an earlier run of some replica may have \
         answered it: start all members with the program that they had before{AFTER_ABORT}. If \
         it panics in that one too, set {ASSUME_UNANSWERED}={index}, or add \
         `Builder::assume_unanswered({index})`"
    )]
    MayBeAnswered { index: u64 },
    #[error(
        "the process has died repeatedly in the command at index {index}, without a panic, as it \
         does for lack of memory. The next start tries it again: give the replicas more memory, or \
         a repaired program. {}", if *is_on_disk {
            "Otherwise skip it in a recovery".into()
        } else {
            format!(
                "If no client has had its answer, start all replicas with \
                 {ASSUME_UNANSWERED}={index} to leave it out"
            )
        }
    )]
    Fatal { index: u64, is_on_disk: bool },
    #[error("this replica's state is not that of the cluster's program")]
    WrongState,
    #[error("a command has panicked, and the replicas have not agreed yet whether it counts")]
    AwaitsVerdict,
    #[error(
        "the commands up to index {index} give another state or other answers than in the last run \
         of this replica, so acknowledged results would change: start the program that it had \
         before. If the change is intended, or undoes that of the last run, set \
         {ACCEPT_CHANGED_RESULTS}={program}"
    )]
    OtherResults { index: u64, program: ProgramId },
    #[error("{0}")]
    Unreplayable(Gap),
    #[error(
        "the log has begun with another initial state or `SCHEMA` than this program has, and \
         this replica has no copy of it: start it with the earlier one, or move its data \
         directory and any state on disk aside, so that it takes the state of the others"
    )]
    OtherFounding,
    #[error(
        "the file `founding` is damaged: move the data directory aside, so that the replica takes \
         the state of the others. If the program passes the state with which the cluster has \
         begun, delete only that file"
    )]
    FoundingDamaged,
    #[error("the file `founding` has the initial state of the cluster, and {0}")]
    FoundingUnreadable(Box<StateFault>),
    #[error("`{step}` of the state on disk has failed: {1}", step = .0.name())]
    Storage(StorageStep, StorageError),
    #[error("the file `unfinished` cannot be removed from the data directory: {0}")]
    StaleUnfinished(std::io::Error),
    #[error("the record {0:?} of the state on disk is missing, damaged, or of a later release")]
    Record(String),
    #[error(
        "the state on disk is at slot {stored}, but it was durable up to slot {needed}, and the \
         journals before that are gone; was it deleted or replaced by an older copy? Put it back, \
         or replace this replica"
    )]
    StorageBehind { stored: u64, needed: u64 },
    #[error(
        "the installed state has the records of slot {found}, but the snapshot is of slot \
         {expected}: a snapshot must hold the state and the records as of the last commit"
    )]
    WrongSnapshot { found: u64, expected: u64 },
    #[error(
        "`sync` of the state on disk reports the durable index {found}, but the last commit had \
         {expected}"
    )]
    NotDurable { found: u64, expected: u64 },
}

/// A method of [`DiskState`](crate::DiskState).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum StorageStep {
    Apply,
    Commit,
    Sync,
    Records,
    Snapshot,
    Receive,
    Install,
    Contents,
}

impl StorageStep {
    fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }
}

/// Calls a state on disk, and turns its errors and panics into faults.
pub(crate) fn call<T>(
    step: StorageStep,
    work: impl FnOnce() -> Result<T, StorageError>,
) -> Result<T, StateFault> {
    let result = catch_unwind(AssertUnwindSafe(work))
        .unwrap_or_else(|panic| Err(format!("it has panicked: {}", message(&*panic)).into()));
    result.map_err(|error| StateFault::Storage(step, error))
}

/// The message of a panic.
pub(crate) fn message(panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(ToString::to_string);
    text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_else(|| "no message".into())
}
