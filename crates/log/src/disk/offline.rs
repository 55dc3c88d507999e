//! Restores and recoveries, which rewrite a data directory and a state on disk in several steps.
//!
//! A marker file is durable before the first step, and is removed after the last one. No replica
//! starts while it exists.
//!
//! ```text
//!   restore    `restoring`  ─► read and install ──► journal ─► commit the state ─► snapshot
//!   recovery   `recovering` ──────────────────────► journal ─► commit the state ─► snapshot
//! ```
//!
//! A restore is repeated from its backup. A recovery has no other copy of the data, so it continues
//! from whatever an interrupted one has left.

use super::Disk;
use super::files::{Files, RECOVERING, RESTORING};
use crate::cluster::Fork;
use crate::error::ReplicaError;
use crate::injected_bug::{Bug, injected};
use crate::journal::Reading;
use crate::machine::InnerMachine;
use crate::platform::environment::Environment;
use crate::platform::fs::{Lock, Mode};
use crate::replica::Replica;
use heardof_net::NetError;
use heardof_node::storage::Owner;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// Why a data directory is opened.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    Run,
    Restore,
    Recover,
}

#[derive(Debug, thiserror::Error)]
enum Obstacle {
    #[error(
        "the restore of a backup has not finished (or an import, which counts as one); remove the \
         data directory and any state on disk, and restore again"
    )]
    Restore,
    #[error(
        "the recovery has not finished; keep the data directory and any state on disk, and \
         recover again"
    )]
    Recovery,
    #[error(
        "the file `{RECOVERING}` is damaged or of a later release; finish the recovery with the \
         release that has begun it, or recover an earlier copy of the data directory"
    )]
    UnknownRecovery,
    #[error("another process has used the data directory meanwhile")]
    Used,
    #[error(
        "this is the data directory of a runtime (`{0}`), so a log would start without its \
         commands; import them into another directory: see `heardof manual carry-over`"
    )]
    Runtime(String),
}

impl Files {
    pub(super) fn error(&self, error: io::Error) -> NetError {
        NetError::File { path: self.directory.clone(), error }
    }

    /// Refuses a directory of a runtime or with an unfinished operation, or prepares the repetition
    /// of a recovery. The directory must be locked.
    pub(super) fn check_unfinished(&self, owner: &Owner, purpose: Purpose) -> io::Result<()> {
        match purpose {
            Purpose::Run => self.refuse_unfinished(),
            Purpose::Restore => self.refuse_runtime(),
            Purpose::Recover => {
                self.refuse_restore()?;
                self.unfinished_fork()?.map_or(Ok(()), |fork| self.remove_journal_of(&fork, owner))
            }
        }
    }

    pub(super) fn refuse_unfinished(&self) -> io::Result<()> {
        self.refuse_restore()?;
        self.refuse_runtime()?;
        match self.unfinished_fork()? {
            Some(_) if !injected(Bug::RecoveryUnmarked) => {
                Err(io::Error::other(Obstacle::Recovery))
            }
            _ => Ok(()),
        }
    }

    fn is_restoring(&self) -> io::Result<bool> {
        Ok(self.env.files.read(&self.directory.join(RESTORING))?.is_some())
    }

    fn refuse_restore(&self) -> io::Result<()> {
        if self.is_restoring()? { Err(io::Error::other(Obstacle::Restore)) } else { Ok(()) }
    }

    fn refuse_runtime(&self) -> io::Result<()> {
        match self.file_of_runtime()? {
            Some(file) if self.numbers("journal")?.is_empty() => {
                Err(io::Error::other(Obstacle::Runtime(file)))
            }
            _ => Ok(()),
        }
    }

    /// A file such as `p0.log`. Without `p0.length` or `p0.lock` it could be the output of a program.
    fn file_of_runtime(&self) -> io::Result<Option<String>> {
        let names = self.env.files.list(&self.directory)?;
        let is_of_runtime = |name: &&String| {
            let id = name.strip_prefix('p').and_then(|rest| rest.strip_suffix(".log"));
            id.and_then(|id| id.parse::<usize>().ok()).is_some_and(|id| {
                ["length", "lock"].iter().any(|kind| names.contains(&format!("p{id}.{kind}")))
            })
        };
        Ok(names.iter().filter(is_of_runtime).min().cloned())
    }

    fn unfinished_fork(&self) -> io::Result<Option<Fork>> {
        let Some(bytes) = self.env.files.read(&self.directory.join(RECOVERING))? else {
            return Ok(None);
        };
        let fork = Fork::parse(&encoding_rs::UTF_8.decode(&bytes).0);
        fork.map(Some).ok_or_else(|| io::Error::other(Obstacle::UnknownRecovery))
    }

    /// Removes the empty journal that an interrupted recovery has written, unless its snapshot
    /// exists. Without that snapshot the files of the old history are all there.
    fn remove_journal_of(&self, fork: &Fork, owner: &Owner) -> io::Result<()> {
        let Some(last) = self.numbers("journal")?.pop() else { return Ok(()) };
        if self.numbers("snapshot")?.contains(&last) {
            return Ok(());
        }

        let path = self.path("journal", last);
        let mut reading = Reading::default();
        let is_intact = reading.journal(owner, Some(last), self.open(&path, Mode::Read)?)?.is_ok();
        let is_empty = is_intact && reading.batches().next().is_none();
        let slot = reading.applied();
        if !is_empty || !fork.begins_at(slot, reading.end().1.charter.as_ref()) {
            return Ok(());
        }

        // In the other order, a crash would leave a directory that seems to have lost a journal.
        if let Some(begun) = self.marker()? {
            self.set_marker(&(begun.start.min(last)..begun.end.min(last)))?;
        }
        self.remove_durably(&path)
    }

    fn remove_durably(&self, path: &Path) -> io::Result<()> {
        self.env.files.remove(path)?;
        self.env.files.sync_directory(&self.directory)
    }
}

/// A new data directory during a restore. If this is dropped, its mark stays.
pub(crate) struct NewDirectory {
    disk: Disk,
    /// An interrupted restore has left the mark.
    was_marked: bool,
    /// The directories that were created for it, from the inside out.
    created: Vec<PathBuf>,
}

impl NewDirectory {
    /// Creates a directory, and locks it.
    pub(crate) fn open(
        env: &Environment,
        directory: &Path,
        owner: Owner,
    ) -> Result<NewDirectory, ReplicaError> {
        let is_missing = |path: &&Path| {
            !path.as_os_str().is_empty()
                && env.files.list(path).is_err_and(|error| error.kind() == ErrorKind::NotFound)
        };
        let created = directory.ancestors().take_while(is_missing).map(PathBuf::from).collect();

        let (disk, _) = Disk::load(env, directory, owner, Purpose::Restore, &mut None)?;
        if !disk.is_new() {
            return Err(disk.files.error(io::Error::other(Obstacle::Used)).into());
        }
        let was_marked = disk.files.is_restoring().map_err(|error| disk.files.error(error))?;
        Ok(NewDirectory { disk, was_marked, created })
    }

    /// Keeps every replica from starting in the directory.
    pub(crate) fn mark(&self) -> Result<(), NetError> {
        let files = &self.disk.files;
        files
            .open(&files.directory.join(RESTORING), Mode::Create)
            .and_then(|mut marker| marker.sync_all())
            .and_then(|()| files.env.files.sync_directory(&files.directory))
            .map_err(|error| files.error(error))
    }

    /// Stores the state of `replica`, and then removes the mark.
    pub(crate) fn finish<S: InnerMachine>(
        mut self,
        replica: &mut Replica<S>,
    ) -> Result<(), ReplicaError> {
        self.disk.replace(replica)?;
        Ok(self.unmark()?)
    }

    /// Leaves everything as it was before [`open`](NewDirectory::open).
    pub(crate) fn withdraw(self) -> Result<(), NetError> {
        if !self.was_marked {
            self.unmark()?;
        }
        if !self.created.is_empty() {
            // The lock is still held, so no replica has started here. A directory stays if it has
            // got other files.
            self.disk.files.discard(&self.disk.files.directory.join("lock"));
            let _ = self.created.iter().try_for_each(std::fs::remove_dir);
        }
        Ok(())
    }

    fn unmark(&self) -> Result<(), NetError> {
        let files = &self.disk.files;
        files.remove_durably(&files.directory.join(RESTORING)).map_err(|error| files.error(error))
    }
}

impl Disk {
    /// Locks a directory, and makes its journals readable after an interrupted recovery. Returns
    /// the fork of that one.
    pub(crate) fn prepare_recovery(
        env: &Environment,
        directory: &Path,
        owner: &Owner,
    ) -> Result<(Lock, Option<Fork>), NetError> {
        let files = Files::new(env, directory);
        let lock = files.lock(owner.process)?;
        let fork =
            files.check_unfinished(owner, Purpose::Recover).and_then(|()| files.unfinished_fork());
        Ok((lock, fork.map_err(|error| files.error(error))?))
    }

    /// The fork of an interrupted recovery, if that has stored the state that `replica` has.
    pub(crate) fn stored_fork<S: InnerMachine>(
        env: &Environment,
        directory: &Path,
        replica: &Replica<S>,
    ) -> Result<Option<Fork>, NetError> {
        let files = Files::new(env, directory);
        let fork = files.unfinished_fork().map_err(|error| files.error(error))?;
        Ok(fork.filter(|fork| fork.begins_at(replica.applied(), replica.charter())))
    }

    /// Replaces the old history by the one that `replica` has begun with this fork.
    pub(crate) fn recover<S: InnerMachine>(
        mut self,
        replica: &mut Replica<S>,
        fork: &Fork,
    ) -> Result<(), ReplicaError> {
        let files = self.files.clone();
        let marker = files.directory.join(RECOVERING);
        files
            .env
            .files
            .replace(&marker, fork.to_string().as_bytes())
            .map_err(|error| files.error(error))?;

        self.votes.clear();
        self.rounds = Default::default();
        self.replace(replica)?;
        Ok(files.remove_durably(&marker).map_err(|error| files.error(error))?)
    }
}
