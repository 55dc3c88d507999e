//! Each start begins a journal. A replica that fails at every start must not fill its disk with
//! them: a start that fails before its first turn withdraws its journal, and the next start cuts
//! the unused part off one that is left.

use super::Disk;
use super::journal_file::JournalFile;
use super::overlap::Syncer;
use super::sizes::{self, JOURNAL_BYTES, MAX_RESTART_BYTES};
use super::snapshots::journal_limit;
use crate::cluster::witness::Extent;
use crate::journal::{Journal, needed_length};
use crate::machine::InnerMachine;
use crate::platform::fs::Mode;
use crate::replica::Replica;
use heardof_net::NetError;
use std::io;

impl Disk {
    /// Starts writing, for a replica restored from the result of [`open`](Disk::open). The last
    /// write of the previous incarnation may be torn, so a new journal begins. On a full disk the
    /// replica waits for space, and meanwhile sends nothing that must be durable.
    ///
    /// # Errors
    /// If the disk does not work.
    pub fn begin<S: InnerMachine>(&mut self, replica: &mut Replica<S>) -> Result<(), NetError> {
        self.begin_journal(replica).map_err(|error| self.storage_error(error))
    }

    fn begin_journal<S: InnerMachine>(&mut self, replica: &mut Replica<S>) -> io::Result<()> {
        let is_new = self.is_new();
        self.run = replica.incarnation();
        self.found = Extent { journals: self.filled.end, slots: replica.applied() };
        self.stored_slots = replica.applied();

        let last_bytes = if is_new { 0 } else { self.close_last_journal()? };
        self.files.create_reserve()?;
        let path = self.temporary_path();
        let size = if is_new && self.starts_large {
            self.files.env.scaled(JOURNAL_BYTES)
        } else {
            sizes::first(&self.files.env, last_bytes)
        };
        let file = JournalFile::create(&self.files, path, Some(size))?;
        let has_no_space = file.capacity == 0;
        let votes = std::mem::take(&mut self.votes);
        let (journal, first) = Journal::new(&self.owner, replica, votes, &self.rounds);
        self.carried_bytes = self.rounds.size();
        self.current = Some((journal, file));
        if has_no_space {
            self.save_space(0);
        }
        self.write(first, Syncer::Replica, replica, 0)?;
        let (me, n) = replica.place();
        self.older_bytes = journal_limit(&self.files.env, self.snapshots.bytes) / n as u64
            * (me.index() % n) as u64;
        self.snapshots.is_due = !is_new;
        Ok(())
    }

    /// Makes the last journal durable, and frees what it has not used. Returns the length that it had.
    fn close_last_journal(&self) -> io::Result<u64> {
        let path = self.files.path("journal", self.filled.end - 1);
        let mut last = self.files.open(&path, Mode::Write)?;

        // A killed process may have left its last write in the cache. The next journal builds on it.
        last.sync_data()?;
        let length = last.length()?;

        // A larger one is not from a start, and its file is reused.
        if length <= self.files.env.scaled(MAX_RESTART_BYTES)
            && let Some(needed) = needed_length(&self.owner, self.files.open(&path, Mode::Read)?)?
        {
            // If that fails, the journal only takes space.
            let _ = last.set_length(needed);
        }
        Ok(length)
    }

    /// Like [`begin`](Disk::begin), but the journal ends with this value unless it is
    /// [kept](Disk::keep_journal).
    pub(crate) fn begin_provisionally<S: InnerMachine>(
        &mut self,
        replica: &mut Replica<S>,
    ) -> Result<(), NetError> {
        let earlier = (!self.is_new()).then(|| self.filled.clone());
        self.begin(replica)?;

        // On a full disk the journal has no name yet.
        self.before_start = earlier.filter(|earlier| *earlier != self.filled);
        Ok(())
    }

    /// From now on, messages may depend on the journal.
    pub(crate) fn keep_journal(&mut self) {
        self.before_start = None;
    }

    /// The marker changes first, because a start refuses a directory that lacks a marked journal.
    pub(super) fn withdraw_journal(&mut self) {
        if let Some(earlier) = self.before_start.take()
            && self.files.set_marker(&earlier).is_ok()
        {
            self.files.discard(&self.files.path("journal", earlier.end));
        }
    }
}
