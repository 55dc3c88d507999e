//! The lock that keeps a second process out of stored data.

use heardof_node::disk::HeldLock;
use std::fs::{File, Metadata, OpenOptions, TryLockError};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// Options that create a file with mode 0600 on Unix. Another user who could open a lock file could
/// also hold its lock.
pub(crate) fn owner_only() -> OpenOptions {
    #[cfg_attr(not(unix), expect(unused_mut, reason = "only Unix has modes"))]
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options
}

/// An exclusive lock on a file, held until this is dropped.
#[derive(Debug)]
pub(crate) struct FileLock {
    file: File,
    path: PathBuf,
}

impl FileLock {
    /// Creates the file, with mode 0600 on Unix, and locks it. Returns `None` if it is locked
    /// already.
    ///
    /// # Errors
    /// If the file cannot be created, or its file system has no locks.
    pub(crate) fn acquire(path: &Path) -> io::Result<Option<FileLock>> {
        let file = owner_only().write(true).create(true).truncate(true).open(path)?;
        match file.try_lock() {
            Ok(()) => Ok(Some(FileLock { file, path: path.into() })),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }
}

impl HeldLock for FileLock {
    fn is_in_place(&self) -> bool {
        match (self.path.metadata(), self.file.metadata()) {
            (Ok(found), Ok(own)) => is_same_file(&found, &own),
            // Other errors, such as a lack of memory, may pass.
            (Err(error), _) | (_, Err(error)) => !matches!(
                error.kind(),
                ErrorKind::NotFound | ErrorKind::NotADirectory | ErrorKind::StaleNetworkFileHandle
            ),
        }
    }
}

/// No other file gets the number of one that is open.
#[cfg(unix)]
fn is_same_file(a: &Metadata, b: &Metadata) -> bool {
    use std::os::unix::fs::MetadataExt;
    (a.dev(), a.ino()) == (b.dev(), b.ino())
}

#[cfg(not(unix))]
fn is_same_file(_: &Metadata, _: &Metadata) -> bool {
    true
}

impl Drop for FileLock {
    fn drop(&mut self) {
        // Closing is not enough: a child process that another thread is starting has a copy of the
        // descriptor until its `exec`.
        let _ = self.file.unlock();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg(unix)]
    fn a_lock_is_not_in_place_once_its_file_is_deleted_or_replaced() {
        let path = std::env::temp_dir().join(format!("heardof-lost-lock-{}", std::process::id()));
        let acquire = || FileLock::acquire(&path).expect("it can be created").expect("it is free");
        let first = acquire();
        assert!(first.is_in_place());

        std::fs::remove_file(&path).expect("it is there");
        assert!(!first.is_in_place());
        assert!(acquire().is_in_place() && !first.is_in_place());
        std::fs::remove_file(&path).expect("it is there");
    }

    #[test]
    fn a_lock_ends_although_a_copy_of_its_descriptor_is_open() {
        let path = std::env::temp_dir().join(format!("heardof-lock-{}", std::process::id()));
        let acquire = || FileLock::acquire(&path).expect("the file can be created");
        let lock = acquire().expect("it is free");
        let _inherited = lock.file.try_clone().expect("a copy");
        assert!(acquire().is_none());
        drop(lock);
        assert!(acquire().is_some());
        std::fs::remove_file(&path).expect("it is there");
    }
}
