//! Makes a backup or an imported state the data directory of the only member of a new cluster.
//!
//! Each restore draws a [`Fork`] of its own. Further members join.

use super::old_cluster::{Ask, refuse_running};
use crate::backup::{self, Backup, BackupError, Verified};
use crate::batch::Batch;
use crate::cluster::probation::RunningCluster;
use crate::cluster::{ClusterId, Fork};
use crate::disk::{Disk, NewDirectory};
use crate::erased::BoxedMachine;
use crate::error::ReplicaError;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::note::clock::ClockFile;
use crate::platform::environment::Environment;
use crate::replica::{HeadSplitter, Replica};
use crate::{Config, Location};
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
    /// A cluster still runs that has the address of this replica.
    #[error(transparent)]
    ClusterRuns(#[from] RunningCluster),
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
fn vacant_place<'a>(
    env: &Environment,
    config: &'a Config,
    machine: &dyn InnerMachine,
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

/// The data directory of a new cluster while its first state is read. It is marked from the start,
/// so a kill at any later time leaves nothing that a replica would take for a new directory.
pub(crate) struct Founding {
    env: Environment,
    own: Location,
    directory: NewDirectory,
    clock: ClockFile,
}

impl Founding {
    pub(crate) fn begin(
        env: &Environment,
        config: &Config,
        machine: &dyn InnerMachine,
    ) -> Result<Founding, RestoreError> {
        let (own, directory) = vacant_place(env, config, machine)?;
        let clock = ClockFile::new(env, directory);
        let directory = NewDirectory::open(env, directory, own.owner()).map_err(failed)?;
        if !injected(Bug::RestoreMarkedLate) {
            directory.mark().map_err(failed)?;
        }
        Ok(Founding { env: env.clone(), own, directory, clock })
    }

    /// Leaves the directory as it was, and returns the reason.
    pub(crate) fn refuse(self, why: RestoreError) -> RestoreError {
        match self.directory.withdraw() {
            Ok(()) => why,
            Err(error) => failed(format_args!("{why}; then {error}")),
        }
    }

    /// Stores the state of `machine` as the first one of the cluster, whose clock starts at `time`.
    pub(crate) fn finish(self, machine: BoxedMachine<'_>, time: u64) -> Result<(), RestoreError> {
        let mut replica = Replica::new(Pid::new(0), 1, self.env.system.random(), machine);
        replica.replay([(0, Batch::new(0, 0, None, time, &[]))].into());
        let fork = fork_of(&self.env, &mut replica).map_err(failed)?;
        self.store(&mut replica, &fork, true)
    }

    fn store(
        self,
        replica: &mut Replica<BoxedMachine<'_>>,
        fork: &Fork,
        ages_by_wall_clocks: bool,
    ) -> Result<(), RestoreError> {
        if injected(Bug::RestoreMarkedLate) {
            self.directory.mark().map_err(failed)?;
        }
        self.clock.reset(ages_by_wall_clocks).map_err(failed)?;
        replica.begin_history(self.own.member(0), fork, self.env.system.unix_time());
        self.directory.finish(replica).map_err(failed)
    }
}

/// Restores the backup in `file`, whose name is `path`.
pub(crate) fn restore(
    env: &Environment,
    config: &Config,
    (file, path): (impl Read, &Path),
    ask: Ask<'_>,
    machine: BoxedMachine<'_>,
) -> Result<Restored, RestoreError> {
    let founding = Founding::begin(env, config, &machine)?;
    let mut replica = Replica::new(Pid::new(0), 1, env.system.random(), machine);
    let check = |head: &HeadSplitter| refuse_running(ask, config, &locations_in(head));

    match install(env, (file, path), check, &mut replica) {
        Ok((Verified { backup, ages_by_wall_clocks, .. }, fork)) => {
            founding.store(&mut replica, &fork, ages_by_wall_clocks)?;
            Ok(Restored { cluster: fork.charter.id, backup })
        }
        Err(why) => Err(founding.refuse(why)),
    }
}

/// A backup has no host names, and of a member with a name only the client address.
fn locations_in(head: &HeadSplitter) -> Vec<Location> {
    let members = head.members().into_iter().filter(|member| member.door != member.peer);
    members.map(|member| Location::plain(member.peer, member.door)).collect()
}

/// Checks the whole backup, and then gives its state to a new replica.
fn install(
    env: &Environment,
    (file, path): (impl Read, &Path),
    check: impl FnOnce(&HeadSplitter) -> Result<(), RunningCluster>,
    replica: &mut Replica<BoxedMachine<'_>>,
) -> Result<(Verified, Fork), RestoreError> {
    let mut reader = replica.machine().snapshot_reader();
    let mut is_readable = true;
    let verified =
        backup::read(file, path, |bytes| is_readable = is_readable && reader.put(bytes))?;
    check(&verified.head)?;

    replica.adopt(verified.head.bytes(), reader, is_readable);
    let fork = fork_of(env, replica);
    Ok((verified, fork.map_err(|why| RestoreError::Rejected { path: path.into(), why })?))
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
