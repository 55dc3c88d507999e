//! When the store commits. For example, an adopted decision is committed at once, because the
//! application waits for that. An own decision is in the log of the node already, and waits for
//! others to share the syncs.

use heardof_node::disk::FULL_DISK_RETRY;
use heardof_node::disk::decisions::Decisions;

/// How long a record may wait, in nanoseconds. Its instance stays in the node meanwhile.
const MAX_DELAY: u64 = 500_000_000;
/// How many records may wait, and how many bytes.
const MAX_RECORDS: usize = 256;
const MAX_BYTES: usize = 256 * 1024;
/// The pause between two commits that only clean, in nanoseconds.
const CLEANING_PAUSE: u64 = 50_000_000;

#[derive(Default)]
pub(super) struct Schedule {
    /// Something waits for the next commit.
    is_urgent: bool,
    /// Since when records wait.
    since: Option<u64>,
    last_commit_at: u64,
    is_disk_full: bool,
}

impl Schedule {
    pub(super) fn hurry(&mut self) {
        self.is_urgent = true;
    }

    pub(super) fn is_disk_full(&self) -> bool {
        self.is_disk_full
    }

    pub(super) fn is_due(&mut self, now: u64, store: &Decisions) -> bool {
        if self.is_disk_full {
            return now >= self.last_commit_at + FULL_DISK_RETRY;
        }

        let (records, bytes) = store.backlog();
        self.since = self.since.or(Some(now)).filter(|_| records > 0);
        self.is_urgent
            || records >= MAX_RECORDS
            || bytes >= MAX_BYTES
            || self.since.is_some_and(|since| now >= since + MAX_DELAY)
            || store.needs_cleaning() && now >= self.last_commit_at + CLEANING_PAUSE
    }

    pub(super) fn note_commit(&mut self, now: u64, is_disk_full: bool) {
        *self = Schedule { is_urgent: false, since: None, last_commit_at: now, is_disk_full };
    }
}
