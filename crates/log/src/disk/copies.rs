//! A state of another replica becomes a snapshot as it has arrived, byte for byte. So a replica with
//! another program never stores a state that it has computed or serialized.
//!
//! The copy may be some slots old. The journal that belongs to it then begins with those slots.

use super::Disk;
use super::files::Files;
use crate::journal::{SnapshotFile, visit_snapshot};
use crate::machine::{FaultCell, SnapshotWriter};
use crate::platform::fs::{File, Mode};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

/// A temporary file with the state before this slot. It is removed when this is dropped.
pub(crate) struct StateCopy {
    pub(super) slot: u64,
    pub(super) path: PathBuf,
    pub(super) length: u64,
    files: Files,
    /// `None` once it is durable.
    writing: Option<(Box<dyn File>, SnapshotFile)>,
}

impl StateCopy {
    /// Takes the next bytes, in a background job.
    pub(crate) fn put(&mut self, bytes: &[u8], is_last: bool) -> io::Result<()> {
        let Some((file, format)) = &mut self.writing else { return Ok(()) };
        self.length += bytes.len() as u64;
        // Gigabytes in one sync would hold up the votes.
        format.put(bytes, &mut |part| file.write_all(part).and_then(|()| file.sync_data()))?;

        if let Some((mut file, format)) = self.writing.take_if(|_| is_last) {
            format.finish(&mut |part| file.write_all(part))?;
            file.sync_all()?;
        }
        Ok(())
    }
}

impl Drop for StateCopy {
    fn drop(&mut self) {
        self.files.discard(&self.path);
    }
}

impl Disk {
    /// `None` if the file cannot be created.
    pub(crate) fn begin_copy(&mut self, slot: u64) -> Option<StateCopy> {
        let path = self.temporary_path();
        let writing =
            Some((self.files.open(&path, Mode::Create).ok()?, SnapshotFile::new(&self.owner)));
        Some(StateCopy { slot, path, length: 0, files: self.files.clone(), writing })
    }

    pub(crate) fn store_copy(&mut self, copy: StateCopy) {
        // An earlier state may lack slots that only the last snapshot has.
        if Some(copy.slot) >= self.snapshots.slot.max(Some(self.snapshots.job_slot)) {
            self.snapshots.copy = Some(copy);
        }
    }

    pub(crate) fn take_only_copies(&mut self, is_dependent: bool) {
        self.snapshots.takes_only_copies = is_dependent;
    }

    /// Whether it waits for a copy in order to write a snapshot.
    pub(crate) fn lacks_copy(&self) -> bool {
        let snapshots = &self.snapshots;
        let is_idle = snapshots.job.is_none() && snapshots.copy.is_none();
        snapshots.takes_only_copies && is_idle && self.wants_snapshot()
    }

    pub(crate) fn is_storing(&self) -> bool {
        self.snapshots.job.is_some() || self.snapshots.copy.is_some() || self.snapshots.has_gap()
    }

    /// Reads the last snapshot.
    pub(crate) fn snapshot_writer(&self, fault: &FaultCell) -> SnapshotWriter {
        let (files, owner, fault) = (self.files.clone(), self.owner, fault.clone());
        Arc::new(move |take| {
            let mut is_wanted = true;
            let read = files.numbers("snapshot").and_then(|mut numbers| {
                let path = files.path("snapshot", numbers.pop().unwrap_or_default());
                let visit = |part: &[u8]| is_wanted = is_wanted && take(part);
                let visited = visit_snapshot(&owner, &mut *files.open(&path, Mode::Read)?, visit)?;
                visited.map_err(|_| io::Error::other("the snapshot is damaged, or was replaced"))
            });
            read.map_err(|error| fault.set(error)).is_ok() && is_wanted
        })
    }
}
