//! The lock that keeps a second process out of stored data.

use std::fs::{File, OpenOptions, TryLockError};
use std::io;
use std::path::Path;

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
pub(crate) struct FileLock(File);

impl FileLock {
    /// Creates the file, with mode 0600 on Unix, and locks it. Returns `None` if it is locked
    /// already.
    ///
    /// # Errors
    /// If the file cannot be created, or its file system has no locks.
    pub(crate) fn acquire(path: &Path) -> io::Result<Option<FileLock>> {
        let file = owner_only().write(true).create(true).truncate(true).open(path)?;
        match file.try_lock() {
            Ok(()) => Ok(Some(FileLock(file))),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }
}

impl Drop for FileLock {
    fn drop(&mut self) {
        // Closing is not enough: a child process that another thread is starting has a copy of the
        // descriptor until its `exec`.
        let _ = self.0.unlock();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_ends_although_a_copy_of_its_descriptor_is_open() {
        let path = std::env::temp_dir().join(format!("heardof-lock-{}", std::process::id()));
        let acquire = || FileLock::acquire(&path).expect("the file can be created");
        let lock = acquire().expect("it is free");
        let _inherited = lock.0.try_clone().expect("a copy");
        assert!(acquire().is_none());
        drop(lock);
        assert!(acquire().is_some());
        std::fs::remove_file(&path).expect("it is there");
    }
}
