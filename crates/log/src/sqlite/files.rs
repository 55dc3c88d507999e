//! The directory of a database.
//!
//! The database is `state.N`. A snapshot of another replica is installed as `state.N+1`: under the
//! same name it could meet the write-ahead log of the old database. So is a compacted copy. The
//! empty file `vacuum` says that one is due. The name of the empty file `schema.DIGEST` identifies
//! the `SCHEMA` of the first program.

use crate::StorageError;
use heardof_net::files::create_directory;
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use tempfile::NamedTempFile;

const VACUUM: &str = "vacuum";
const SCHEMA_PREFIX: &str = "schema.";

pub(super) struct Directory {
    /// It is absolute, so SQLite does not take it for a URI.
    path: PathBuf,
    generation: u64,
    lock: File,
}

impl Directory {
    pub(super) fn open(path: &Path) -> Result<Directory, StorageError> {
        Directory::lock(path)
            .map_err(|error| format!("cannot open {}: {error}", path.display()).into())
    }

    fn lock(path: &Path) -> io::Result<Directory> {
        let path = std::path::absolute(path)?;
        let missing = path.ancestors().take_while(|each| !each.exists()).count();
        create_directory(&path, |_| Ok(()))?;

        let lock = private().create(true).open(path.join("lock"))?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => io::Error::other("another process uses it"),
            TryLockError::Error(error) => error,
        })?;

        // New directories become durable, and so does an installation that a crash has cut short.
        for directory in path.ancestors().take(missing + 1) {
            File::open(directory)?.sync_all()?;
        }

        // A crash has left these snapshots.
        let names = names(&path)?;
        for name in names.iter().filter(|name| name.starts_with(".tmp")) {
            // The job of a closed replica may have removed it.
            let _ = fs::remove_file(path.join(name));
        }

        let generation = names.iter().filter_map(|name| generation(name)).max().unwrap_or(0);
        let directory = Directory { path, generation, lock };

        // SQLite gives its other files the permissions of the database. Closing a file that exists
        // would release the locks that a connection of this process has on it.
        if !directory.database().exists() {
            private().create_new(true).open(directory.database())?;
        }
        for name in names.iter().filter(|name| name.starts_with("state.")) {
            restrict(&directory.path.join(name));
        }
        Ok(directory)
    }

    /// Whether the first program had another schema. That only leads to a warning, so a full disk
    /// does not prevent a start.
    pub(super) fn compare_schema(&self, digest: u64) -> bool {
        let own = format!("{SCHEMA_PREFIX}{digest:016x}");
        let names = names(&self.path).unwrap_or_default();
        let first = names.into_iter().find(|name| name.starts_with(SCHEMA_PREFIX));
        if first.is_none() {
            let _ = private().create(true).open(self.path.join(&own));
        }
        first.is_some_and(|first| first != own)
    }

    /// Remembers across a crash that the database is to be compacted.
    pub(super) fn schedule_vacuum(&self) -> io::Result<()> {
        private().create(true).open(self.path.join(VACUUM))?;
        File::open(&self.path)?.sync_all()
    }

    pub(super) fn is_vacuum_due(&self) -> bool {
        self.path.join(VACUUM).exists()
    }

    pub(super) fn end_vacuum(&self) -> io::Result<()> {
        fs::remove_file(self.path.join(VACUUM))
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn database(&self) -> PathBuf {
        self.file(self.generation)
    }

    /// Makes a file the database, atomically and durably.
    pub(super) fn install(&mut self, file: NamedTempFile) -> io::Result<()> {
        file.as_file().sync_all()?;
        file.persist(self.file(self.generation + 1))?;

        self.generation += 1;
        File::open(&self.path)?.sync_all()
    }

    pub(super) fn remove_old_generations(&self) -> io::Result<()> {
        for name in names(&self.path)? {
            let database = name.trim_end_matches("-wal").trim_end_matches("-shm");
            if generation(database).is_some_and(|found| found < self.generation) {
                // A snapshot that closes its connection may have removed it.
                let _ = fs::remove_file(self.path.join(name));
            }
        }
        Ok(())
    }

    fn file(&self, generation: u64) -> PathBuf {
        self.path.join(format!("state.{generation}"))
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        // Closing is not enough while another thread starts a process, which shares the file.
        let _ = self.lock.unlock();
    }
}

/// The options for a file that only its owner can read.
fn private() -> fs::OpenOptions {
    let mut options = File::options();
    options.write(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options
}

/// Earlier releases let everybody read the database. Some file systems have no permissions.
#[cfg(unix)]
fn restrict(path: &Path) {
    let _ = fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o600));
}

#[cfg(not(unix))]
fn restrict(_: &Path) {}

fn generation(name: &str) -> Option<u64> {
    name.strip_prefix("state.")?.parse().ok()
}

fn names(directory: &Path) -> io::Result<Vec<String>> {
    fs::read_dir(directory)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into())).collect()
}
