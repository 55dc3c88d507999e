//! The storage of a replica: journals, and a snapshot of the state before them. `files` lists what
//! a data directory contains.
//!
//! The next journal is prepared while the current one is in use, with a size that follows the use
//! (`sizes`). When the journals have grown long, or slow to replay (`replay_time`), a snapshot for
//! the start of the next journal is written in the background; it makes the older files obsolete.
//! Replicas that started together stagger their snapshots.
//!
//! Once the disk has filled up, the log saves space: it prepares and reuses no files, and writes
//! snapshots often enough that journals take a quarter of the space that the log had. If the
//! journals have taken the last byte, deleting the file `reserve` makes space for the snapshot that
//! replaces them.

mod contents;
mod copies;
mod files;
mod journal_file;
mod load;
mod loss;
mod offline;
mod overlap;
mod replay_time;
mod sizes;
mod snapshots;
mod start;

pub(crate) use contents::{Contents, ReadLock, StoredSnapshot, has_unfinalized_log};
pub(crate) use copies::StateCopy;
pub(crate) use offline::{NewDirectory, Purpose};

use crate::cluster::directory::Location;
use crate::cluster::witness::{Confirmation, Extent};
use crate::error::ReplicaError;
use crate::injected_bug::{Bug, injected};
use crate::journal::{Journal, RoundEntry, Seat, StoredRounds, Write};
use crate::machine::InnerMachine;
use crate::ordering::Orderings;
use crate::ordering::ending::StoredVote;
use crate::ordering::life::Stored;
use crate::platform::environment::{Environment, Job};
use crate::platform::fs::Lock;
use crate::replica::{CommitTimer, Past, Replica, Vote};
use files::{Files, RESERVE, is_full};
use heardof_net::NetError;
use heardof_node::InstanceId;
use heardof_node::storage::Owner;
use journal_file::{GROWTH_BYTES, JournalFile, NextJournal, Unsynced};
use load::{Loaded, Loader, Restoring, load};
use overlap::{Overlap, Syncer};
use sizes::JOURNAL_BYTES;
use snapshots::Snapshots;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// The pause before a write to a full disk is tried again, and before the next attempt to free
/// space, in nanoseconds.
const RETRY_WRITE: u64 = 100_000_000;
const RETRY_COMPACTION: u64 = 1_000_000_000;

/// The instances whose votes have become durable, and the rounds that they enter.
type Resumed = Vec<(InstanceId, u64)>;

/// An open disk.
pub struct Disk {
    files: Files,
    owner: Owner,
    /// What is written to; none before [`begin`](Disk::begin).
    current: Option<(Journal, JournalFile)>,
    /// The last journals that end in filler. The next one gets the number at the end of this range.
    filled: Range<u64>,
    /// What that range was before this start, while the start may still be withdrawn.
    before_start: Option<Range<u64>>,
    next: Option<NextJournal>,
    /// How many temporary files have been named.
    temporaries: u64,
    /// How many bytes of journals there are since the last snapshot, without the current one.
    older_bytes: u64,
    /// Votes of the last incarnation.
    votes: BTreeMap<u64, Vote>,
    rounds: StoredRounds,
    /// How many bytes of them the current journal has begun with. No snapshot would free these.
    carried_bytes: u64,
    /// A write for which there was no space, and when it is tried again.
    stuck: Option<(Write, u64)>,
    pub(crate) overlap: Overlap,
    snapshots: Snapshots,
    commit_timer: CommitTimer,
    /// Set once the disk has been full.
    scarcity: Option<Scarcity>,
    /// A new directory begins with a journal of the full size.
    pub(crate) starts_large: bool,
    /// The replica is about to exit.
    pub(crate) is_closing: bool,
    /// Applied slots are written without waiting for a vote.
    pub(crate) is_flushing: bool,
    /// The number of this process, what it has found, and how many slots are durable.
    run: u64,
    found: Extent,
    stored_slots: u64,
    /// The journal was synced since the server has last reset this.
    pub(crate) has_synced: bool,
    /// How often the disk was full.
    pub full: u64,
    lock: Lock,
    is_lost: bool,
}

#[derive(Clone, Copy)]
struct Scarcity {
    /// After this many bytes of journals another snapshot is written.
    max_journal_bytes: u64,
    /// The earliest time for that.
    retry_at: u64,
}

impl Disk {
    /// Opens or creates the folder, and returns what it has stored.
    ///
    /// # Errors
    /// If it cannot be read or written, another process uses it, or it cannot be trusted: then the
    /// replica must not take part.
    pub fn open(folder: &Path, owner: Owner) -> Result<(Disk, Past), NetError> {
        let mut snapshot = None;
        let opened = Disk::load(&Environment::os(), folder, owner, Purpose::Run, &mut snapshot);
        let (disk, Loaded { past, .. }) =
            opened.map_err(|error| error.into_public(folder.display()))?;
        Ok((disk, Past { snapshot, ..past }))
    }

    pub(crate) fn directory(&self) -> &Path {
        &self.files.directory
    }

    pub(crate) fn lock_file(&self) -> std::path::PathBuf {
        self.files.lock_file()
    }

    /// Opens or creates the directory, and restores a new replica from it.
    pub(crate) fn restore<S: InnerMachine>(
        env: &Environment,
        directory: &Path,
        own: &Location,
        purpose: Purpose,
        orderings: &Orderings,
        replica: &mut Replica<S>,
    ) -> Result<Disk, ReplicaError> {
        replica.resume_storage();
        replica.take_failure().map_or(Ok(()), Err)?;
        if purpose == Purpose::Recover && Disk::stored_fork(env, directory, replica)?.is_some() {
            // The state on disk has begun the new history, so it needs no journal of the old one.
            return Ok(Disk::load(env, directory, own.owner(), purpose, &mut None)?.0);
        }

        let stored = replica.applied();
        let blame =
            |error: ReplicaError| if stored > 0 { error.blame_state(directory) } else { error };
        let (disk, Loaded { mut past, standing, journaled, .. }) =
            Disk::load(env, directory, own.owner(), purpose, &mut Restoring { replica, orderings })
                .map_err(blame)?;
        if stored > 0 && disk.is_new() {
            return Err(ReplicaError::StateWithoutLog.at(directory));
        }
        if stored > journaled {
            past.votes_from = past
                .votes_from
                .filter(|from| replica.keeps_place(own.identity(), &standing, *from, journaled));
        }
        replica.resume_from(past, standing);
        replica.take_failure().map_or(Ok(disk), |failure| Err(blame(failure.at(directory))))
    }

    fn load(
        env: &Environment,
        directory: &Path,
        owner: Owner,
        purpose: Purpose,
        loader: &mut dyn Loader,
    ) -> Result<(Disk, Loaded), ReplicaError> {
        let files = Files::new(env, directory);
        let lock = files.lock(owner.process)?;
        files.check_unfinished(&owner, purpose).map_err(|error| files.error(error))?;
        let mut loaded = load(&files, &owner, loader)?;
        // What a crash has left: files that were not finished, and those that the snapshot has
        // replaced. The name of the snapshot may not be durable yet if only the process has died.
        env.files.sync_directory(directory).map_err(|error| NetError::Storage {
            process: owner.process,
            path: directory.into(),
            error,
        })?;
        ["new", "next"].into_iter().for_each(|name| files.discard_all(name, u64::MAX));
        ["snapshot", "journal"].into_iter().for_each(|name| files.discard_all(name, loaded.first));
        let disk = Disk {
            files,
            owner,
            current: None,
            filled: loaded.filled.clone(),
            before_start: None,
            next: None,
            temporaries: 0,
            older_bytes: 0,
            votes: loaded.past.votes.clone(),
            rounds: std::mem::take(&mut loaded.rounds),
            carried_bytes: 0,
            stuck: None,
            overlap: Overlap::default(),
            snapshots: Snapshots { bytes: loaded.snapshot_bytes, ..Snapshots::default() },
            commit_timer: CommitTimer::default(),
            scarcity: None,
            starts_large: false,
            is_closing: false,
            is_flushing: false,
            run: 0,
            found: Extent::default(),
            stored_slots: 0,
            has_synced: false,
            full: 0,
            lock,
            is_lost: false,
        };
        Ok((disk, loaded))
    }

    fn storage_error(&self, error: io::Error) -> NetError {
        NetError::Storage { process: self.owner.process, path: self.files.directory.clone(), error }
    }

    /// Whether no replica has run in this directory.
    pub(crate) fn is_new(&self) -> bool {
        self.filled.end == 0
    }

    /// Whether a replica has run in this directory, without creating it.
    pub(crate) fn exists(env: &Environment, directory: &Path) -> bool {
        Files::new(env, directory).numbers("journal").is_ok_and(|journals| !journals.is_empty())
    }

    /// How many slots a restart would find, if it would find the members of the replica, and a state
    /// that is at most a few slots behind.
    pub(crate) fn durable_slots<S: InnerMachine>(&self, replica: &Replica<S>) -> Option<u64> {
        let (journal, _) = self.current.as_ref()?;
        let synced = self.synced_slots()?;
        // A state that was installed since the last sync is not yet known to be missing.
        let is_whole = journal.noted() >= replica.first_retained()
            && journal.sealed_epoch() == replica.members().epoch
            && self.has_slots_before(synced);
        is_whole.then_some(synced)
    }

    /// What the directory with this number can confirm to the other members.
    pub(crate) fn confirmation(&self, life: u64) -> Confirmation {
        let stored = Extent { journals: self.filled.end, slots: self.stored_slots };
        Confirmation { life, run: self.run, found: self.found, stored }
    }

    /// The next confirmations include what is durable now.
    pub(crate) fn confirm<S: InnerMachine>(&mut self, replica: &Replica<S>) {
        if !replica.has_failed() {
            self.stored_slots = self.durable_slots(replica).unwrap_or(0).max(self.stored_slots);
        }
    }

    /// Only a snapshot has the first members. The state counts as durable when one is written.
    pub(crate) fn require_members(&mut self) {
        self.snapshots.lacks_members = true;
    }

    /// Whether a restart would find all slots before this one.
    pub(crate) fn has_slots_before(&self, slot: u64) -> bool {
        self.synced_slots() >= Some(slot) && !self.snapshots.has_gap() && self.stuck.is_none()
    }

    /// The synced writes have recorded the decisions before this slot, unless one waits for space.
    fn synced_slots(&self) -> Option<u64> {
        let (journal, _) = self.current.as_ref()?;
        Some(self.overlap.write().map_or(journal.sealed(), |write| write.follows))
    }

    /// What it has for the segment with this first slot.
    pub(crate) fn stored(&self, first: u64) -> Stored {
        Stored {
            has_seal: self.has_slots_before(first),
            rounds_of: self.rounds.first(),
            vote: self.rounds.vote().filter(|stored| stored.vote.segment == first),
            is_synced: self.has_written_rounds(),
        }
    }

    pub(crate) fn rounds(&self) -> &StoredRounds {
        &self.rounds
    }

    /// Adds an entry to the next write. The first one of a segment deletes those of the last.
    pub(crate) fn store_round(&mut self, seat: &Seat, entry: RoundEntry) {
        self.current.iter_mut().for_each(|(journal, _)| journal.put_round(seat, &entry));
        self.rounds.push(seat, entry);
    }

    /// Adds a vote in a forced seal to the next write, which also has all applied slots.
    pub(crate) fn store_vote(&mut self, vote: StoredVote) {
        self.current.iter_mut().for_each(|(journal, _)| journal.put_vote(&vote));
        self.rounds.set_vote(vote);
    }

    /// Whether all [stored rounds](Disk::store_round) and that vote are durable.
    pub(crate) fn has_written_rounds(&self) -> bool {
        self.current.as_ref().is_some_and(|(journal, _)| !journal.has_new_rounds())
            && self.stuck.is_none()
    }

    /// The length of the last snapshot.
    pub(crate) fn snapshot_bytes(&self) -> u64 {
        self.snapshots.bytes
    }

    /// How many slots are applied in the last snapshot that this run has made durable.
    pub(crate) fn snapshot_slot(&self) -> Option<u64> {
        self.snapshots.slot
    }

    /// How many snapshots have failed for another reason than a full disk, and the last reason.
    pub(crate) fn failed_snapshots(&self) -> &(u64, String) {
        &self.snapshots.failures
    }

    /// Writes a snapshot as soon as possible, unless one has so many applied slots. A failure
    /// cancels the request.
    pub(crate) fn request_snapshot(&mut self, slot: u64) {
        self.snapshots.requested_slot = Some(slot);
    }

    /// Makes every later start from this directory fail with this reason.
    pub(crate) fn condemn(&self, why: &str) -> io::Result<()> {
        self.files.condemn(why)
    }

    /// Says whether a snapshot should wait, if it can.
    pub(crate) fn postpone(&mut self, is_postponed: bool) {
        self.snapshots.is_postponed = is_postponed;
    }

    /// The name of a file that keeps a directory from being new. With `is_shared`, only the files
    /// of a log count. The mark of a restore that has written nothing else does not.
    pub(crate) fn first_file(
        env: &Environment,
        directory: &Path,
        is_shared: bool,
    ) -> io::Result<Option<String>> {
        Files::new(env, directory).first_file(is_shared)
    }

    /// Replaces the content of the directory by the state of a replica that does not run, and waits
    /// until that is durable.
    pub(crate) fn replace<S: InnerMachine>(
        &mut self,
        replica: &mut Replica<S>,
    ) -> Result<(), ReplicaError> {
        self.begin(replica)?;
        if self.stuck.is_some() {
            return Err(self.storage_error(ErrorKind::StorageFull.into()).into());
        }
        self.snapshots.is_missing = true;
        self.start_snapshot(replica);
        let job = self.snapshots.job.take().expect("it was just started");
        self.end_snapshot(job, replica).map_err(|error| self.storage_error(error))?;
        replica.take_failure().map_or(Ok(()), Err)
    }

    /// Makes new entries durable and returns the instances that waited for them. `now` is in
    /// nanoseconds since any fixed moment.
    ///
    /// # Errors
    /// If the disk can no longer be trusted, or the state machine has failed: the replica must
    /// stop, and restarts with what is readable.
    pub fn sync<S: InnerMachine>(
        &mut self,
        replica: &mut Replica<S>,
        now: u64,
    ) -> Result<Vec<(InstanceId, u64)>, NetError> {
        let resumed = self.persist(replica, now)?;
        replica.failure().map_or(Ok(resumed), |failure| {
            Err(self.storage_error(io::Error::other(failure.to_string())))
        })
    }

    /// Like [`sync`](Disk::sync), but leaves a failure of the state machine in the replica.
    pub(crate) fn persist<S: InnerMachine>(
        &mut self,
        replica: &mut Replica<S>,
        now: u64,
    ) -> Result<Resumed, NetError> {
        self.write_and_compact(replica, now).or_else(|error| {
            // A lost directory explains the error, and is no reason to exit.
            if self.notice_loss() { Ok(vec![]) } else { Err(self.storage_error(error)) }
        })
    }

    fn write_and_compact<S: InnerMachine>(
        &mut self,
        replica: &mut Replica<S>,
        now: u64,
    ) -> io::Result<Resumed> {
        if self.snapshots.lacks_members && replica.applied() > 0 {
            self.snapshots.lacks_members = false;
            self.snapshots.gap_end = Some(replica.applied());
        }

        // A snapshot would keep a command out that may count, also after a rollback.
        let is_doubtful =
            replica.machine().standstill().is_some() && !injected(Bug::DoubtfulStateCopied);
        // A wrong state is not written, and the failure of this snapshot would stop the replica.
        let would_fail = self.snapshots.is_missing
            && replica.deployment().is_some_and(|deployment| deployment.may_have_wrong_state());
        self.snapshots.copy.take_if(|copy| replica.log_from(copy.slot).is_none());
        self.snapshots.is_barred = (is_doubtful || would_fail || self.snapshots.takes_only_copies)
            && self.snapshots.copy.is_none();

        self.snapshots.review_replay(replica);

        // The journal that ends for a snapshot first gets all decisions: the snapshot may fail.
        let may_end = self.needs_snapshot();
        let Some((journal, _)) = &mut self.current else { return Ok(vec![]) };
        let is_continuous = journal.note(replica, &mut self.rounds);
        replica.note_journaled();
        let had_rounds = journal.has_new_rounds();
        let is_last = self.is_closing && replica.snapshot_slot() < replica.applied();
        let commits = is_continuous
            && (is_last || self.commit_timer.is_due(replica, now, self.files.env.size_divisor));
        let needs_all =
            commits || may_end || self.is_closing || self.is_flushing || replica.has_failed();

        // Whatever else is stored is durable at the end of its turn.
        let may_overlap = self.overlap.is_in_question()
            && is_continuous
            && !needs_all
            && !journal.has_more_than_slots(replica);
        if may_overlap && self.overlap.is_busy(now) {
            return Ok(vec![]);
        }
        let ended = self.overlap.end()?;

        let Some((journal, _)) = &mut self.current else { return Ok(vec![]) };
        let write = match self.stuck.take() {
            // The clock starts again in each epoch.
            Some((write, retry_at)) if now < retry_at && retry_at <= now + RETRY_WRITE => {
                self.stuck = Some((write, retry_at));
                None
            }
            Some((write, _)) => Some(write),
            None if self.snapshots.uses_reserve => None,
            None if needs_all => journal.write_last(replica),
            None => journal.write(replica),
        };
        let syncer = write.as_ref().filter(|_| may_overlap).map_or(Syncer::Replica, |write| {
            self.overlap.place(&self.files.env, write, ended.is_some())
        });
        // Reservations only grow, so the earlier write is reported first.
        let earlier = ended.map(|write| write.done(replica));
        let mut resumed = write.map_or(Ok(vec![]), |it| self.write(it, syncer, replica, now))?;
        let has_votes = !resumed.is_empty() || self.overlap.is_running();
        if let Some(earlier) = earlier {
            resumed.splice(..0, earlier);
        }
        if commits
            && self.stuck.is_none()
            && self
                .current
                .as_ref()
                .is_some_and(|(journal, _)| journal.sealed() == replica.applied())
        {
            replica.commit_storage();
        }
        if let Some(job) = self.snapshots.job.take_if(|job| job.is_finished()) {
            if self.notice_loss() {
                return Ok(vec![]);
            }
            let ended = self.end_snapshot(job, replica);
            self.snapshots.lacks_space = ended.as_ref().is_err_and(is_full);
            match ended {
                // The older files are still there, and the next snapshot may find space.
                Err(error) if is_full(&error) => self.save_space(now),
                result => result?,
            }
        }
        self.snapshots.is_missing |= !is_continuous;
        if replica.has_failed() {
            // Its state may be incomplete, and must not replace the journals.
            return Ok(resumed);
        }
        let needs_snapshot = (may_end || !is_continuous) && self.needs_snapshot();
        if self.scarcity.is_none() || self.next.is_some() {
            let has_written =
                is_continuous && (has_votes || had_rounds && self.has_written_rounds());
            resumed.extend(self.rotate(replica, now, has_written, needs_snapshot)?);
        } else if needs_snapshot || self.stuck.is_some() && self.snapshots.may_start() {
            resumed.extend(self.free_space(replica, now)?);
        }
        Ok(resumed)
    }

    /// Whether a write, or a snapshot that it needs, waits for space.
    pub(crate) fn is_full(&self) -> bool {
        self.stuck.is_some() || self.snapshots.lacks_space && self.snapshots.has_gap()
    }

    /// How many bytes a segment is expected to take, if several fit into a journal.
    fn segment_bytes(&self) -> u64 {
        self.rounds.expected_size(self.files.env.scaled(JOURNAL_BYTES / 3))
    }

    /// A new journal begins with a copy of the current segment. So its rest counts as written, and
    /// journals tend to end where a segment has just begun.
    fn rest_of_segment(&self) -> u64 {
        self.segment_bytes().saturating_sub(self.rounds.size())
    }

    fn journal_bytes(&self) -> u64 {
        self.older_bytes
            + self
                .current
                .as_ref()
                .map_or(0, |(_, file)| file.used.saturating_sub(self.carried_bytes))
    }

    fn temporary_path(&mut self) -> PathBuf {
        self.temporaries += 1;
        self.files.path("next", self.temporaries)
    }

    /// Writes, or waits until there is space.
    fn write<S: InnerMachine>(
        &mut self,
        write: Write,
        syncer: Syncer,
        replica: &mut Replica<S>,
        now: u64,
    ) -> io::Result<Resumed> {
        let Some((_, file)) = &mut self.current else { return Ok(vec![]) };
        match file.append(&self.files, self.filled.end, &write.bytes) {
            // A journal gets its name after its first sync.
            Ok(unsynced) if syncer == Syncer::Worker && file.temporary.is_none() => {
                self.overlap.begin(&self.files.env, write, unsynced, now);
                Ok(vec![])
            }
            Ok(unsynced) => {
                unsynced.sync()?;
                self.has_synced = true;
                self.publish().map(|()| write.done(replica))
            }
            Err(error) if is_full(&error) => {
                self.stuck = Some((write, now + RETRY_WRITE));
                self.save_space(now);
                Ok(vec![])
            }
            Err(error) => Err(error),
        }
    }

    /// Names the current journal after its first write, and then records that it exists. No message
    /// depends on it before that.
    #[inline]
    fn publish(&mut self) -> io::Result<()> {
        let Some(path) = self.current.as_mut().and_then(|(_, file)| file.temporary.take()) else {
            return Ok(());
        };
        let published =
            self.files.rename(&path, &self.files.path("journal", self.filled.end)).and_then(|()| {
                self.filled.end += 1;
                self.files.set_marker(&self.filled)
            });
        // Not to be taken for a full disk, after which the replica would go on.
        published.map_err(|error| io::Error::other(format!("cannot name the new journal: {error}")))
    }

    /// Switches to a new journal, which starts with the votes that may still be needed. Everything
    /// else must already be written, or be in the snapshot that follows. If there is no space for
    /// this, the old journal stays in use.
    fn switch<S: InnerMachine>(
        &mut self,
        replica: &mut Replica<S>,
        mut file: JournalFile,
    ) -> io::Result<Resumed> {
        let Some((old, _)) = &self.current else { return Ok(vec![]) };
        let first_slot = self.snapshots.copy.as_ref().map_or(replica.applied(), |copy| copy.slot);
        let (journal, first) =
            Journal::since(first_slot, &self.owner, replica, old.votes().clone(), &self.rounds);
        let appended = file.append(&self.files, self.filled.end, &first.bytes);
        if let Err(error) = appended.and_then(Unsynced::sync) {
            file.discard(&self.files);
            return Err(error);
        }

        // Only the last journal may end in a torn write.
        let mut resumed = self.overlap.end()?.map_or(vec![], |write| write.done(replica));
        let (mut old, old_file) =
            self.current.replace((journal, file)).expect("there was a journal");
        self.publish()?;
        if old.sealed() < replica.applied() || self.stuck.is_some() {
            self.snapshots.gap_end = Some(replica.applied());
        }
        self.older_bytes += old_file.used;
        self.carried_bytes = self.rounds.size();
        old_file.discard(&self.files);
        resumed.extend(old.take_waits());
        resumed.extend(self.stuck.take().map_or(vec![], |(write, _)| write.done(replica)));
        replica.reserve(first.reserves);
        Ok(resumed)
    }

    /// Prepares the next journal, and switches to it if this one is used up or a snapshot is
    /// needed.
    fn rotate<S: InnerMachine>(
        &mut self,
        replica: &mut Replica<S>,
        now: u64,
        has_written: bool,
        needs_snapshot: bool,
    ) -> io::Result<Resumed> {
        let Some((_, JournalFile { used, capacity, .. })) = self.current else { return Ok(vec![]) };
        // A journal that was being prepared when the disk filled up is finished at once.
        let needs_snapshot =
            needs_snapshot || self.scarcity.is_some() && self.snapshots.may_start();
        let quarter = capacity / 4;
        if used <= quarter && !needs_snapshot && self.next.is_none() {
            return Ok(vec![]);
        }
        let next = self.next.take().unwrap_or_else(|| {
            let path = self.temporary_path();
            let size = sizes::next(&self.files.env, used, capacity);
            NextJournal::start(&self.files, path, size)
        });
        let size = next.size;
        let margin = sizes::margin(&self.files.env, capacity);
        // Preparing starts after a quarter of the current journal, and ends shortly before that is
        // used up.
        let due = size * (used + self.segment_bytes()).saturating_sub(quarter)
            / (capacity - quarter).saturating_sub(2 * margin).max(1);
        let next = next.request(if needs_snapshot { size } else { due });
        // A large segment must not be copied from journal to journal without progress in between.
        let is_used_up = has_written
            && used + self.rest_of_segment() + margin > capacity
            && used > 2 * self.carried_bytes;
        if !(is_used_up || needs_snapshot) || !next.is_ready() {
            self.next = Some(next);
            return Ok(vec![]);
        }
        match next.finish().and_then(|file| self.switch(replica, file)) {
            Ok(resumed) => {
                if needs_snapshot {
                    self.start_snapshot(replica);
                }
                Ok(resumed)
            }
            Err(error) if is_full(&error) => {
                self.save_space(now);
                Ok(vec![])
            }
            Err(error) => Err(error),
        }
    }

    /// There was no space for something: from now on the log takes less.
    fn save_space(&mut self, now: u64) {
        self.full += 1;
        self.snapshots.requested_slot = None;
        if self.next.is_none() {
            self.files.discard_all("spare", u64::MAX);
        }
        let quarter = (self.journal_bytes() + self.snapshots.bytes) / 4;
        let Scarcity { max_journal_bytes, retry_at } =
            self.scarcity.unwrap_or(Scarcity { max_journal_bytes: quarter, retry_at: now });
        let max_journal_bytes =
            max_journal_bytes.min(quarter).max(self.files.env.scaled(GROWTH_BYTES));
        self.scarcity = Some(Scarcity { max_journal_bytes, retry_at });
    }

    /// On a small disk: begins a journal without filling it, and a snapshot that replaces those
    /// before.
    fn free_space<S: InnerMachine>(
        &mut self,
        replica: &mut Replica<S>,
        now: u64,
    ) -> io::Result<Resumed> {
        let Some(Scarcity { retry_at, .. }) = &mut self.scarcity else { return Ok(vec![]) };
        if now < *retry_at && *retry_at <= now + RETRY_COMPACTION {
            return Ok(vec![]);
        }
        *retry_at = now + RETRY_COMPACTION;
        let uses_reserve = self.stuck.is_some()
            && self.files.env.files.remove(&self.files.directory.join(RESERVE)).is_ok();
        let path = self.temporary_path();
        match JournalFile::create(&self.files, path, None)
            .and_then(|file| self.switch(replica, file))
        {
            Ok(resumed) => {
                self.start_snapshot(replica);
                self.snapshots.uses_reserve = uses_reserve;
                Ok(resumed)
            }
            Err(error) if is_full(&error) => Ok(vec![]),
            Err(error) => Err(error),
        }
    }
}

/// Stops the background jobs before the lock is released: they would remove files under the next
/// replica in this directory.
impl Drop for Disk {
    fn drop(&mut self) {
        self.snapshots.copy = None;
        self.files.close();
        self.withdraw_journal();
        if let Some(Ok(unused)) = self.next.take().map(NextJournal::finish) {
            unused.discard(&self.files);
        }
        // An unfinished snapshot has replaced nothing.
        let _ = self.snapshots.job.take().map(Job::join);
    }
}

impl std::fmt::Debug for Disk {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Disk({}, {} journals begun)", self.files.directory.display(), self.filled.end)
    }
}
