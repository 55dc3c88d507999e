//! Reads the data directory of any replica without changing it. For example, a recovery reads the
//! copies from other members with `Contents::read(env, path)`.

use super::files::{DIVERGED, Files};
use super::load::{Loaded, Loader, Restoring, load};
use crate::activity::{Position, Unfinished};
use crate::cluster::standing::Standing;
use crate::error::ReplicaError;
use crate::journal::{Reading, SECTOR, StoredRounds, visit_snapshot};
use crate::machine::InnerMachine;
use crate::ordering::Orderings;
use crate::platform::environment::Environment;
use crate::platform::fs::{File, Mode};
use crate::replica::{HeadSplitter, Past, Replica};
use heardof_core::Pid;
use heardof_net::NetError;
use heardof_node::storage::{self, Owner, Refusal};
use std::fs::TryLockError;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

/// The magic number and the version, which precede the owner in the header of a file.
const HEADER_PREFIX_BYTES: usize = 5;

/// What a data directory holds, without the state of the machine.
pub(crate) struct Contents {
    pub(crate) owner: Owner,
    pub(crate) snapshot: Option<StoredSnapshot>,
    /// All decisions and votes in the journals.
    pub(crate) past: Past,
    pub(crate) standing: Standing,
    pub(crate) rounds: StoredRounds,
    /// The journals know of no slot from this one on that was applied.
    pub(crate) journaled: u64,
    /// Why no replica may start from it.
    pub(crate) diverged: Option<String>,
    /// The command at which its replica hangs or has failed.
    pub(crate) unfinished: Option<Position>,
}

/// A snapshot file whose checksums are right.
pub(crate) struct StoredSnapshot {
    pub(crate) head: Vec<u8>,
    files: Files,
    owner: Owner,
    number: u64,
}

/// Keeps a replica from starting in a directory. It writes nothing, so it also works on a read-only
/// mount.
pub(crate) struct ReadLock(Option<std::fs::File>);

impl Contents {
    /// Reads a directory in which no restore or recovery is unfinished.
    pub(crate) fn read(env: &Environment, directory: &Path) -> Result<Contents, ReplicaError> {
        let files = Files::new(env, directory);
        files.refuse_unfinished().map_err(|error| files.error(error))?;
        Contents::read_unchecked(env, directory)
    }

    /// Reads a directory that was [prepared](super::Disk::prepare_recovery) for a recovery.
    pub(crate) fn read_unchecked(
        env: &Environment,
        directory: &Path,
    ) -> Result<Contents, ReplicaError> {
        let files = Files::new(env, directory);
        let owner = find_owner(&files).map_err(|error| files.error(error))?;
        let mut head = HeadLoader(None);
        let Loaded { past, standing, rounds, journaled, first, filled, .. } =
            load(&files, &owner, &mut head)?;
        if filled.end == 0 {
            return Err(ReplicaError::NoLog.at(directory));
        }

        let diverged = env.files.read(&directory.join(DIVERGED));
        let diverged = diverged.map_err(|error| files.error(error))?;
        let unfinished = Unfinished::read(&*env.files, directory);
        let unfinished = unfinished.map_err(|error| files.error(error))?;
        let snapshot = head.0.map(|head| StoredSnapshot {
            head: head.bytes().into(),
            files,
            owner,
            number: first,
        });
        Ok(Contents {
            owner,
            snapshot,
            past,
            standing,
            rounds,
            journaled,
            diverged: diverged.map(|why| String::from_utf8_lossy(&why).into()),
            unfinished,
        })
    }
}

impl StoredSnapshot {
    /// Gives a replica that is behind the state in this file.
    pub(crate) fn install<S: InnerMachine>(
        &self,
        replica: &mut Replica<S>,
    ) -> Result<(), ReplicaError> {
        let path = self.files.path("snapshot", self.number);
        let mut loader = Restoring { replica, orderings: &Orderings::default() };
        self.files
            .open(&path, Mode::Read)
            .and_then(|mut file| loader.snapshot(&self.owner, &mut *file))
            .map_err(|error| self.files.error(error))?
            .map_err(|refusal| NetError::Refused { path: path.clone(), refusal })?;
        loader.rejection().map_or(Ok(()), |failure| Err(failure.at(path)))
    }
}

impl ReadLock {
    pub(crate) fn acquire(directory: &Path) -> Result<ReadLock, NetError> {
        let fail = |error| NetError::File { path: directory.into(), error };
        let file = match std::fs::File::open(directory.join("lock")) {
            // A copy may lack the file, and then no replica runs in it.
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(ReadLock(None)),
            file => file.map_err(fail)?,
        };

        match file.try_lock_shared() {
            Ok(()) => Ok(ReadLock(Some(file))),
            Err(TryLockError::WouldBlock) => {
                Err(fail(io::Error::other("a replica runs in this directory; stop it first")))
            }
            Err(TryLockError::Error(error)) => Err(fail(error)),
        }
    }
}

impl Drop for ReadLock {
    fn drop(&mut self) {
        // Closing is not enough while another thread starts a process, which shares the file.
        let _ = self.0.as_ref().map(std::fs::File::unlock);
    }
}

/// Keeps the head of the snapshot.
struct HeadLoader(Option<HeadSplitter>);

impl Loader for HeadLoader {
    fn snapshot(&mut self, owner: &Owner, file: &mut dyn File) -> io::Result<Result<u64, Refusal>> {
        let head = self.0.insert(HeadSplitter::default());
        visit_snapshot(owner, file, |part| head.put(part, |_| ()))
    }
}

/// Whether a directory has votes or a hold, and formats that an earlier release can still read. It
/// writes nothing, not even the lock. A start reports the errors.
pub(crate) fn has_unfinalized_log(env: &Environment, directory: &Path, owner: &Owner) -> bool {
    let files = Files::new(env, directory);
    let journals = files.numbers("journal").unwrap_or_default();

    // Each journal begins with the standing, but the first write of the last one may be torn.
    let mut reading = Reading::default();
    for number in &journals[journals.len().saturating_sub(2)..] {
        let file = files.open(&files.path("journal", *number), Mode::Read);
        let tail = file.and_then(|file| reading.journal(owner, Some(*number), file));
        if !matches!(tail, Ok(Ok(_))) {
            return false;
        }
    }

    let (past, Standing { formats, .. }) = reading.end();
    !formats.allows_writes() && (past.votes_from.is_some() || formats.has_outdated_hold())
}

/// The owner that the newest file with a header names. Loading checks it against every file, and
/// reports the damage if there is no header.
fn find_owner(files: &Files) -> io::Result<Owner> {
    let unknown = Owner { cluster: 0, fingerprint: crate::fingerprint(), process: Pid::new(0) };
    let header = storage::create(&unknown).0;

    for name in ["journal", "snapshot"] {
        for number in files.numbers(name)?.into_iter().rev() {
            // A stamped journal has the header in its second sector.
            let mut start = vec![];
            let file = files.open(&files.path(name, number), Mode::Read)?;
            file.take(2 * SECTOR as u64).read_to_end(&mut start)?;

            let found = start.chunks(SECTOR).find_map(|sector| {
                sector.strip_prefix(&header[..HEADER_PREFIX_BYTES])?.first_chunk()
            });
            if let Some(cluster) = found {
                return Ok(Owner { cluster: u64::from_le_bytes(*cluster), ..unknown });
            }
        }
    }
    Ok(unknown)
}
