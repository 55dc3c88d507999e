//! The log file of a node on the real file system. For example,
//! `Disk::open(&directory(path), &owner, truncation)` recovers `p0.log` in `path`.

mod edition;

pub(crate) use edition::Edition;
pub(crate) use heardof_node::disk::{Disk, Opened, Truncation};

use crate::NetError;
use crate::files::OsFiles;
use heardof_node::disk::{Directory, DiskError, FULL_DISK_RETRY};
use heardof_node::storage::Owner;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// How long a full disk is left alone before the next try.
pub(crate) const FULL: Duration = Duration::from_nanos(FULL_DISK_RETRY);

/// A data directory of the operating system.
pub fn directory(path: &Path) -> Directory {
    Directory { files: Arc::new(OsFiles), path: path.to_path_buf(), size_divisor: 1 }
}

/// Opens the log of `owner` in the directory `path`, or begins one.
pub(crate) fn open(path: &Path, owner: &Owner, truncation: Truncation) -> Result<Opened, NetError> {
    Ok(Disk::open(&directory(path), owner, truncation)?)
}

impl From<DiskError> for NetError {
    fn from(error: DiskError) -> NetError {
        match error {
            DiskError::Storage { process, path, error } => {
                NetError::Storage { process, path, error }
            }
            DiskError::Locked { path, process } => NetError::Locked { path, process },
            DiskError::Refused { path, refusal } => NetError::Refused { path, refusal },
        }
    }
}

#[cfg(test)]
pub(crate) mod tests;
