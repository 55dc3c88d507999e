//! Makes a backup or an imported state the data directory of the only member of a new cluster.
//!
//! Each restore draws a [`Fork`] of its own. Further members join.

use crate::backup::{self, Backup, BackupError};
use crate::cluster::{ClusterId, Fork};
use crate::environment::Environment;
use crate::erased::BoxedMachine;
use crate::error::ReplicaError;
use crate::injected_bug::{Bug, injected};
use crate::{Batch, Config, Disk, Location, Replica, StateMachine};
use heardof_core::Pid;
use std::io::Read;
use std::path::{Path, PathBuf};

/// The result of a [restore](crate::Builder::restore).
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Restored {
    /// The identity of the new cluster.
    pub cluster: ClusterId,
    /// The backup that it begins with.
    pub backup: Backup,
}

/// Why a backup was not restored, or commands were not imported. Only
/// [`Failed`](RestoreError::Failed) may have changed the data directory.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RestoreError {
    /// The configuration is invalid, or has no data directory.
    #[error("configuration: {0}")]
    Config(String),
    /// The configuration lists this many replicas instead of one.
    #[error(
        "expected a configuration with this replica alone, found {0} replicas; each restore \
         creates a cluster of its own, so restore one replica, start it, and let the others join \
         it"
    )]
    SeveralMembers(usize),
    /// The data directory has files.
    #[error("{directory}: expected an empty data directory, found the file `{file}`")]
    DirectoryNotEmpty {
        /// The data directory.
        directory: PathBuf,
        /// The name of one of its files.
        file: String,
    },
    /// The [state on disk](crate::DiskState) belongs to a log.
    #[error("expected an empty state on disk, found one that belongs to a log")]
    StateNotEmpty,
    /// The file is no complete and intact backup.
    #[error(transparent)]
    Backup(#[from] BackupError),
    /// The backup is intact, but the state machine does not accept its state. A state on disk may
    /// have installed it first.
    #[error("{path}: {why}")]
    Rejected {
        /// The backup.
        path: PathBuf,
        /// The reason that the state machine gives.
        why: String,
    },
    /// A command of an [import](crate::Builder::import) is unreadable, or has panicked.
    #[error("command {index} cannot be imported: {why}")]
    Command {
        /// How many commands precede it.
        index: u64,
        /// The error or the message of the panic.
        why: String,
    },
    /// The storage has failed, or the state machine has panicked. No replica starts from what was
    /// written.
    #[error("the restore has failed: {0}")]
    Failed(String),
}

fn failed(error: impl ToString) -> RestoreError {
    RestoreError::Failed(error.to_string())
}

/// The only member of a new cluster, and its data directory. Neither that nor the machine's own
/// storage may have any data.
pub(crate) fn vacant_place<'a>(
    env: &Environment,
    config: &'a Config,
    machine: &dyn StateMachine,
) -> Result<(Location, &'a Path), RestoreError> {
    let locations = config.locations().map_err(RestoreError::Config)?;
    let [own]: [Location; 1] =
        locations.try_into().map_err(|all: Vec<_>| RestoreError::SeveralMembers(all.len()))?;
    let directory = config
        .storage
        .as_deref()
        .ok_or_else(|| RestoreError::Config("a restore needs a data directory".into()))?;

    // A state on disk may keep its own files in the data directory.
    let found = Disk::first_file(env, directory, machine.own_storage().is_some());
    if let Some(file) =
        found.map_err(|error| failed(format_args!("{}: {error}", directory.display())))?
    {
        return Err(RestoreError::DirectoryNotEmpty { directory: directory.into(), file });
    }
    if machine.own_storage().is_some_and(|committed| committed.slot > 0) {
        return Err(RestoreError::StateNotEmpty);
    }
    machine.fault().map_or(Ok((own, directory)), |fault| Err(failed(fault)))
}

/// Stores the state of `machine` as the first one of a new cluster, whose clock starts at `time`.
pub(crate) fn found_cluster(
    env: &Environment,
    (own, directory): (Location, &Path),
    machine: BoxedMachine<'_>,
    time: u64,
) -> Result<(), RestoreError> {
    let mut replica = Replica::new(Pid::new(0), 1, env.system.random(), machine);
    replica.replay([(0, Batch::new(0, 0, None, time, &[]))].into());
    let fork = fork_of(env, &mut replica).map_err(failed)?;

    let disk = Disk::begin_restore(env, directory, own.owner()).map_err(failed)?;
    store(disk, &mut replica, &own, &fork)
}

/// Restores the backup in `file`, whose name is `path`.
pub(crate) fn restore(
    env: &Environment,
    config: &Config,
    (file, path): (impl Read, &Path),
    machine: BoxedMachine<'_>,
) -> Result<Restored, RestoreError> {
    let (own, directory) = vacant_place(env, config, &machine)?;
    let mut replica = Replica::new(Pid::new(0), 1, env.system.random(), machine);

    let (mut reader, mut is_readable) = (replica.machine().snapshot_reader(), true);
    let (backup, head) =
        backup::read(file, path, |bytes| is_readable = is_readable && reader.put(bytes))?;

    // A state on disk changes when it installs the backup. One in memory changes no file, so its
    // rejection leaves no directory behind.
    let begin = || Disk::begin_restore(env, directory, own.owner()).map_err(failed);
    let is_marked_first = replica.has_own_storage() && !injected(Bug::RestoreMarkedLate);
    let marked = is_marked_first.then(begin).transpose()?;
    replica.adopt(head.bytes(), reader, is_readable);
    let fork = match fork_of(env, &mut replica) {
        Ok(fork) => fork,
        Err(why) => {
            marked.map(Disk::end_restore).transpose().map_err(failed)?;
            return Err(RestoreError::Rejected { path: path.into(), why });
        }
    };

    store(marked.map_or_else(begin, Ok)?, &mut replica, &own, &fork)?;
    Ok(Restored { cluster: fork.charter.id, backup })
}

/// Writes the beginning of the new history to a marked directory, and then removes the mark.
fn store(
    mut disk: Disk,
    replica: &mut Replica<BoxedMachine<'_>>,
    own: &Location,
    fork: &Fork,
) -> Result<(), RestoreError> {
    replica.begin_history(own.member(0), fork);
    disk.replace(replica).map_err(failed)?;
    disk.end_restore().map_err(failed)
}

/// The fork of a replica that was given a backup, or why it rejects that.
fn fork_of(env: &Environment, replica: &mut Replica<BoxedMachine<'_>>) -> Result<Fork, String> {
    match replica.take_failure() {
        Some(ReplicaError::Machine(_, Some(fault))) => {
            Err(format!("this program cannot use the state in the backup: {fault}"))
        }
        Some(_) => Err("the backup belongs to another state machine".into()),
        None if replica.applied() == 0 => Err("the backup has no state".into()),
        None => {
            Fork::draw(&*env.system, replica.applied(), replica.members().epoch, replica.charter())
                .map_err(|why| why.to_string())
        }
    }
}
