//! When a snapshot replaces the journals, and the background job that writes it.

use super::Disk;
use super::copies::StateCopy;
use super::files::is_full;
use super::replay_time::ReplayTime;
use super::sizes::{JOURNAL_BYTES, SWITCH_BYTES};
use crate::error::{MachineStep, ReplicaError};
use crate::injected_bug::{Bug, injected};
use crate::journal::write_snapshot_file;
use crate::machine::{FaultCell, InnerMachine};
use crate::platform::environment::{Environment, Job};
use crate::platform::fs::Mode;
use crate::replica::Replica;
use heardof_net::NetError;
use std::io;

/// A snapshot is due when the journals have this multiple of the length of the last one, within
/// these bounds, but not before they are as long as it. The lower bound is nearly two journals.
const JOURNAL_BYTES_PER_SNAPSHOT_BYTE: u64 = 64;
const MIN_BYTES_BEFORE_SNAPSHOT: u64 = 2 * JOURNAL_BYTES - 5 * SWITCH_BYTES / 2;
const MAX_BYTES_BEFORE_SNAPSHOT: u64 = 256 << 20;
/// The lower bound less the longest [rest of a segment](Disk::rest_of_segment).
const MIN_JOURNAL_LIMIT: u64 = MIN_BYTES_BEFORE_SNAPSHOT - JOURNAL_BYTES / 3;

#[derive(Default)]
pub(super) struct Snapshots {
    /// The job that writes one, and returns its length; `None` if it has failed without
    /// changing the directory.
    pub(super) job: Option<Job<io::Result<Option<u64>>>>,
    /// Why the last job has failed in that way.
    pub(super) fault: FaultCell,
    /// How many have, and the last reason.
    pub(super) failures: (u64, String),
    /// The last job has found the disk full.
    pub(super) lacks_space: bool,
    /// The length of the last one.
    pub(super) bytes: u64,
    /// The journals are to be replaced whatever their length, as those of earlier incarnations are.
    pub(super) is_due: bool,
    pub(super) replay_time: ReplayTime,
    /// The state of another replica, which is to become the next one.
    pub(super) copy: Option<StateCopy>,
    /// The own state is not that of the reference program.
    pub(super) takes_only_copies: bool,
    /// None is to be started now, if it can wait.
    pub(super) is_postponed: bool,
    /// None may be started now.
    pub(super) is_barred: bool,
    /// The job needs the space of the reserve, so the journal must not grow.
    pub(super) uses_reserve: bool,
    /// The replica has taken the state of another one, which no snapshot on this disk has yet.
    pub(super) is_missing: bool,
    /// The journals lack decisions before this slot, for example after a full disk.
    pub(super) gap_end: Option<u64>,
    /// Neither the directory nor the configuration lists the members.
    pub(super) lacks_members: bool,
    /// How many slots are applied in the one that the job writes, in the last durable one of this
    /// run, and in one that an operator waits for.
    pub(super) job_slot: u64,
    pub(super) slot: Option<u64>,
    pub(super) requested_slot: Option<u64>,
}

impl Snapshots {
    pub(super) fn may_start(&self) -> bool {
        self.job.is_none() && !self.is_barred
    }

    /// A state on disk bounds its replay by its own commits.
    #[inline]
    pub(super) fn review_replay<S: InnerMachine>(&mut self, replica: &Replica<S>) {
        let is_long = self.replay_time.is_long(replica.activity().command_ticks(), self.bytes);
        if is_long && !replica.has_own_storage() {
            self.is_due = true;
        }
    }

    /// Whether only a further snapshot lets a restart reach the slots of the current journal.
    pub(super) fn has_gap(&self) -> bool {
        self.is_missing || self.gap_end > self.slot
    }
}

/// How many bytes of journals follow a snapshot of this length, if there is enough space.
pub(super) fn journal_limit(env: &Environment, snapshot_bytes: u64) -> u64 {
    (JOURNAL_BYTES_PER_SNAPSHOT_BYTE * snapshot_bytes)
        .clamp(env.scaled(MIN_BYTES_BEFORE_SNAPSHOT), env.scaled(MAX_BYTES_BEFORE_SNAPSHOT))
        .max(snapshot_bytes)
}

/// What the disk has free, besides the space that the log needs until its next snapshot is written.
#[derive(Clone, Copy)]
pub(crate) struct SpareSpace {
    /// Negative if even that does not fit.
    pub(crate) bytes: i64,
    /// The journals may also grow to twice their usual length.
    pub(crate) allows_postponement: bool,
}

impl Disk {
    /// `None` if the file system does not tell.
    pub(crate) fn spare_space(&self) -> Option<SpareSpace> {
        let env = &self.files.env;
        let free = env.system.free_bytes(&self.files.directory)?;
        let limit = journal_limit(env, self.snapshots.bytes);

        // Two journals are prepared, and the state may grow by as much as it has.
        let growth = limit.saturating_sub(self.journal_bytes()) + 2 * env.scaled(JOURNAL_BYTES);
        let needed = growth + 2 * self.snapshots.bytes;
        let bytes = i64::try_from(free).unwrap_or(i64::MAX).saturating_sub_unsigned(needed);
        Some(SpareSpace { bytes, allows_postponement: free > needed + limit })
    }

    /// Each turn asks this.
    #[inline]
    pub(super) fn needs_snapshot(&self) -> bool {
        self.wants_snapshot() && self.snapshots.may_start()
    }

    #[inline]
    pub(super) fn wants_snapshot(&self) -> bool {
        let Snapshots { is_due, is_postponed, requested_slot, slot, .. } = &self.snapshots;
        let used = self.journal_bytes();
        let is_short = self.scarcity.is_none() && used < self.files.env.scaled(MIN_JOURNAL_LIMIT);

        !is_short && self.exceeds_limit(used)
            || *is_due && !*is_postponed
            || self.snapshots.has_gap()
            || self.snapshots.copy.is_some()
            || requested_slot > slot
    }

    fn exceeds_limit(&self, used: u64) -> bool {
        let limit = self.scarcity.map_or_else(
            || journal_limit(&self.files.env, self.snapshots.bytes) - self.rest_of_segment(),
            |scarcity| scarcity.max_journal_bytes,
        );
        used > if self.snapshots.is_postponed { 2 * limit } else { limit }
    }

    /// Writes a snapshot of the present state, which belongs to the journal that has just begun.
    pub(super) fn start_snapshot<S: InnerMachine>(&mut self, replica: &mut Replica<S>) {
        self.snapshots.fault = FaultCell::default();
        self.snapshots.replay_time.reset(replica.activity().command_ticks());
        let fault = self.snapshots.fault.clone();
        let copy = self.snapshots.copy.take();
        let slot = copy.as_ref().map_or(replica.applied(), |copy| copy.slot);
        self.snapshots.gap_end = self.snapshots.gap_end.min(Some(slot));
        let state = copy.ok_or_else(|| replica.checkpoint_writer(&fault));
        let owner = self.owner;
        let files = self.files.clone();
        let (number, keeps_spares) = (self.filled.end - 1, self.scarcity.is_none());
        (self.older_bytes, self.snapshots.is_due, self.snapshots.job_slot) = (0, false, slot);
        self.snapshots.job = Some(self.files.env.spawn(move || {
            let [new, path] = ["new", "snapshot"].map(|name| files.path(name, number));
            let written = match state {
                Ok(copy) => files.env.files.rename(&copy.path, &new).map(|()| Some(copy.length)),
                Err(state) => files.open(&new, Mode::Create).and_then(|mut file| {
                    let length = write_snapshot_file(
                        &owner,
                        &|take| state(take) || injected(Bug::WriteUnchecked),
                        |part| files.write_slowly(&mut *file, part),
                    )?;
                    file.sync_all().map(|()| length)
                }),
            };
            let Ok(Some(length)) = written else {
                files.discard(&new);
                return match written {
                    Err(error) if !is_full(&error) => {
                        fault.set(NetError::File { path: new, error });
                        Ok(None)
                    }
                    other => other,
                };
            };
            files.rename(&new, &path)?;
            // With fewer files than the journals until the next snapshot take, some would be filled.
            let usable = files.env.scaled(JOURNAL_BYTES - SWITCH_BYTES);
            let spares = journal_limit(&files.env, length).div_ceil(usable) + 1;
            files.remove_obsolete(number, if keeps_spares { spares } else { 0 })?;
            files.create_reserve().map(|()| Some(length))
        }));
    }

    pub(super) fn end_snapshot<S: InnerMachine>(
        &mut self,
        job: Job<io::Result<Option<u64>>>,
        replica: &mut Replica<S>,
    ) -> io::Result<()> {
        self.snapshots.uses_reserve = false;
        match job.join() {
            Ok(Ok(Some(length))) => {
                (self.snapshots.bytes, self.snapshots.is_missing) = (length, false);
                self.snapshots.slot = Some(self.snapshots.job_slot);
            }
            Ok(Err(error)) => return Err(error),
            // The journals have a gap that only this snapshot would have closed.
            _ if self.snapshots.is_missing || injected(Bug::FailedSnapshotStops) => {
                let fault = self.snapshots.fault.get().or(replica.machine().fault()).cloned();
                replica.fail(ReplicaError::Machine(MachineStep::WriteSnapshot, fault));
            }
            // The journals still have everything. The next attempt follows when they have grown.
            Ok(Ok(None)) | Err(_) => {
                let Snapshots { fault, failures, requested_slot, .. } = &mut self.snapshots;
                *failures = (failures.0 + 1, fault.reason());
                *requested_slot = None;
            }
        }
        Ok(())
    }
}
