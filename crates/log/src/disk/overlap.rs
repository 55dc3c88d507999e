//! Syncs a long write of the journal on a worker, so that the replica encodes and applies commands
//! meanwhile.
//!
//! ```text
//!   replica   write 1 │ receive, apply, propose │ write 2 │ ..
//!   worker            │ sync 1 ················ │         │ sync 2 ..
//! ```
//!
//! The instances of a write resume only when it has [ended](Overlap::end), as after any sync. No
//! write begins before that, so a crash still tears only the last one.

use super::journal_file::Unsynced;
use crate::injected_bug::{Bug, injected};
use crate::journal::Write;
use crate::platform::environment::{Environment, Worker, lock};
use heardof_net::Waker;
use std::io;
use std::sync::{Arc, Mutex};

/// A shorter write has too little work around it to pay for two wake-ups.
const MIN_BYTES: u64 = 16 << 10;
/// The replica waits for a sync that has taken longer, in nanoseconds. The time-outs follow its
/// turns, which would otherwise hide a slow disk.
const MAX_TIME: u64 = 5_000_000;

/// The result of a sync, and its duration in nanoseconds.
type Outcome = Arc<Mutex<Option<(io::Result<()>, u64)>>>;

/// The thread that syncs a write.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Syncer {
    Replica,
    Worker,
}

#[derive(Default)]
pub(crate) struct Overlap {
    waker: Option<Waker>,
    /// How many slots the replica could work on during a sync.
    open_slots: usize,
    worker: Option<Box<dyn Worker>>,
    outcome: Outcome,
    running: Option<Running>,
    duration: Option<u64>,
}

struct Running {
    write: Write,
    began: u64,
}

impl Overlap {
    /// Each server of a replica has its own.
    pub(crate) fn set_waker(&mut self, waker: Waker) {
        self.waker = Some(waker);
    }

    /// So many slots are undecided, and a turn or its sync takes so many nanoseconds. After a sync
    /// on the worker, a vote would wait for a slow turn.
    #[inline]
    pub(crate) fn note_load(&mut self, open_slots: usize, turn: u64) {
        self.open_slots = if turn < MAX_TIME { open_slots } else { 0 };
    }

    /// Whether the worker has a write, or may get the next one.
    #[inline]
    pub(super) fn is_in_question(&self) -> bool {
        self.open_slots > 1 || self.is_running()
    }

    /// Where a write is best synced. `is_delaying`: a sync in this turn would delay the instances of
    /// the last write.
    pub(super) fn place(&self, env: &Environment, write: &Write, is_delaying: bool) -> Syncer {
        // If all open slots wait for this write, their clients leave the replica nothing to do.
        let has_other_work = self.open_slots > write.instances();
        let is_long = write.bytes.len() as u64 >= env.scaled(MIN_BYTES);
        if has_other_work && (is_long || is_delaying) && self.waker.is_some() {
            Syncer::Worker
        } else {
            Syncer::Replica
        }
    }

    #[inline]
    pub(crate) fn is_running(&self) -> bool {
        self.running.is_some()
    }

    /// The duration of the last sync, once.
    #[inline]
    pub(crate) fn take_duration(&mut self) -> Option<u64> {
        self.duration.take()
    }

    /// The write whose sync has not been reported.
    #[inline]
    pub(super) fn write(&self) -> Option<&Write> {
        self.running.as_ref().map(|running| &running.write)
    }

    pub(super) fn begin(&mut self, env: &Environment, write: Write, file: Unsynced, now: u64) {
        assert!(self.running.is_none(), "a journal has one write at a time");
        self.running = Some(Running { write, began: now });

        let (system, outcome, waker) =
            (env.system.clone(), self.outcome.clone(), self.waker.clone());
        self.worker.get_or_insert_with(|| env.system.sync_worker()).submit(Box::new(move || {
            let began = system.steady_time();
            let result = file.sync();
            *lock(&outcome) = Some((result, system.steady_time().saturating_sub(began)));
            waker.inspect(Waker::wake);
        }));
    }

    /// Whether the replica should go on without the result of the sync.
    #[inline]
    pub(super) fn is_busy(&self, now: u64) -> bool {
        // The clock starts again in each epoch.
        self.running.as_ref().is_some_and(|running| now.abs_diff(running.began) < MAX_TIME)
            && lock(&self.outcome).is_none()
            && !injected(Bug::VoteUnsynced)
    }

    /// Waits for the sync, if there is one. Returns its write, which is durable.
    #[inline]
    pub(super) fn end(&mut self) -> io::Result<Option<Write>> {
        let Some(Running { write, .. }) = self.running.take() else { return Ok(None) };
        if injected(Bug::VoteUnsynced) {
            return Ok(Some(write));
        }
        if lock(&self.outcome).is_none() {
            self.worker.iter().for_each(|worker| worker.drain());
        }

        let outcome = lock(&self.outcome).take();
        let (result, duration) = outcome.ok_or_else(|| io::Error::other("a sync has panicked"))?;
        self.duration = Some(duration);
        result.map(|()| Some(write))
    }
}
