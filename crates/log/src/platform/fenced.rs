//! A file system that changes a locked directory only while its lock is in place. For example, a
//! late mount covers the data directory with another one, whose journals must stay as they are.

use super::environment::lock;
use super::fs::{File, FileSystem, HeldLock, Lock, Mode};
use crate::injected_bug::{Bug, injected};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, Weak};

pub(crate) struct Fenced {
    files: Arc<dyn FileSystem>,
    /// The locked directories.
    locks: Mutex<Vec<(PathBuf, Weak<dyn HeldLock>)>>,
}

impl Fenced {
    pub(crate) fn new(files: Arc<dyn FileSystem>) -> Fenced {
        Fenced { files, locks: Mutex::default() }
    }

    fn allow_change(&self, file: &Path) -> io::Result<()> {
        let locks = lock(&self.locks);
        let of_directory = locks.iter().filter(|(directory, _)| file.parent() == Some(directory));
        let held = of_directory.filter_map(|(_, held)| held.upgrade()).next();
        // A slow file system must not hold up the other threads.
        drop(locks);

        if held.is_some_and(|held| !held.is_in_place()) && !injected(Bug::LostDirectoryUnnoticed) {
            return Err(io::Error::new(ErrorKind::NotFound, "the data directory is lost"));
        }
        Ok(())
    }
}

impl FileSystem for Fenced {
    fn create_directory(&self, path: &Path) -> io::Result<()> {
        self.files.create_directory(path)
    }

    fn sync_directory(&self, path: &Path) -> io::Result<()> {
        self.files.sync_directory(path)
    }

    fn list(&self, path: &Path) -> io::Result<Vec<String>> {
        self.files.list(path)
    }

    fn lock(&self, path: &Path) -> io::Result<Option<Lock>> {
        let held = self.files.lock(path)?;
        let mut locks = lock(&self.locks);
        locks.retain(|(_, earlier)| earlier.strong_count() > 0);
        locks.extend(path.parent().map(Path::to_path_buf).zip(held.as_ref().map(Arc::downgrade)));
        Ok(held)
    }

    fn open(&self, path: &Path, mode: Mode) -> io::Result<Box<dyn File>> {
        if mode != Mode::Read {
            self.allow_change(path)?;
        }
        self.files.open(path, mode)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.allow_change(to)?;
        self.files.rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.allow_change(path)?;
        self.files.remove(path)
    }

    fn is_special(&self, path: &Path) -> bool {
        self.files.is_special(path)
    }
}
