//! A file by which an operator answers a waiting replica, without a change of its command line. For
//! example, `touch data/new-cluster` lets it found a cluster.

use super::fs::{FileSystem, Mode};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub(crate) struct FlagFile {
    files: Arc<dyn FileSystem>,
    path: PathBuf,
}

impl FlagFile {
    pub(crate) fn new(files: &Arc<dyn FileSystem>, directory: &Path, name: &str) -> FlagFile {
        FlagFile { files: files.clone(), path: directory.join(name) }
    }

    /// Deletes the file, so that the answer counts once. Returns whether it was there.
    pub(crate) fn take(&self) -> bool {
        // The file may belong to another user, and be unreadable.
        let opened = self.files.open(&self.path, Mode::Read).map(drop);
        !opened.is_err_and(|error| error.kind() == ErrorKind::NotFound)
            && self.files.remove(&self.path).is_ok()
    }

    /// The path for a message, whose reader may be in another working directory.
    pub(crate) fn absolute_path(&self) -> Arc<Path> {
        std::path::absolute(&self.path).unwrap_or_else(|_| self.path.clone()).into()
    }
}
