//! Notices that a restart would not find what the replica writes. For example, a clean-up job
//! deletes the directory, and syncs of the open journal still succeed.
//!
//! From then on nothing becomes durable, so no vote leaves. The replica keeps running, because its
//! memory may have the last copy of the data.

use super::Disk;
use super::overlap::Overlap;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::replica::Replica;

impl Disk {
    /// A lost directory stays so, even if it comes back: it lacks what has happened meanwhile.
    #[inline]
    pub(crate) fn is_lost(&self) -> bool {
        self.is_lost
    }

    /// Looks at the directory, and returns whether it is lost.
    pub(crate) fn notice_loss(&mut self) -> bool {
        if !self.is_lost
            && (!self.lock.is_in_place() || self.lacks_files())
            && !injected(Bug::LostDirectoryUnnoticed)
        {
            self.is_lost = true;
            self.current = None;
            self.stuck = None;
            self.overlap = Overlap::default();
            self.files.close();
        }
        self.is_lost
    }

    /// Frees what the replica keeps for a journal that is never written.
    #[cold]
    pub(crate) fn drop_entries<S: InnerMachine>(&self, replica: &mut Replica<S>) {
        drop(replica.votes_to_store());
        replica.note_journaled();
    }

    /// Whether a journal since the last snapshot is missing. Without a snapshot, all are needed.
    fn lacks_files(&self) -> bool {
        // A listing may miss both a new snapshot and the files that its job removes.
        if self.snapshots.job.is_some() {
            return false;
        }

        // An error, such as a lack of descriptors, shows no loss.
        let numbers = ["snapshot", "journal"].map(|name| self.files.numbers(name));
        let [Ok(snapshots), Ok(journals)] = numbers else { return false };
        let first = snapshots.last().copied().unwrap_or(0);
        (first..self.filled.end).any(|number| journals.binary_search(&number).is_err())
    }
}
