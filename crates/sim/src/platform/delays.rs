//! What holds one machine up for a while: a stalled disk, a paused process, slow commands. For
//! example, a sync that begins during a stall makes no progress before [`Delays::stalled_until`].

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard};

/// The passing delays of a machine, in nanoseconds of virtual time. The default delays nothing.
/// It is `Sync` because the callbacks of an application hold it.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Delays {
    stalled_until: AtomicU64,
    paused_until: AtomicU64,
    /// How long each slow command takes, by its id.
    costs: Mutex<BTreeMap<u64, u64>>,
    /// The time of executed commands that has not begun to pass.
    uncharged: AtomicU64,
    applies_until: AtomicU64,
}

impl Delays {
    /// The disk makes no progress before this time.
    pub fn stalled_until(&self) -> u64 {
        self.stalled_until.load(Relaxed)
    }

    /// No thread of the process runs before this time.
    pub fn paused_until(&self) -> u64 {
        self.paused_until.load(Relaxed)
    }

    /// The application has executed the command with this id.
    pub fn note_executed(&self, id: u64) {
        if let Some(cost) = self.costs().get(&id) {
            self.uncharged.fetch_add(*cost, Relaxed);
        }
    }

    /// Takes the time of the slow commands since the last call. The caller spends it from `now` on.
    pub fn take_command_time(&self, now: u64) -> u64 {
        let time = self.uncharged.swap(0, Relaxed);
        if time > 0 {
            self.applies_until.store(now + time, Relaxed);
        }
        time
    }

    /// When the last slow command that the process has begun ends.
    pub(super) fn applies_until(&self) -> u64 {
        self.applies_until.load(Relaxed)
    }

    pub(super) fn stall(&self, until: u64) {
        self.stalled_until.fetch_max(until, Relaxed);
    }

    pub(super) fn pause(&self, until: u64) {
        self.paused_until.fetch_max(until, Relaxed);
    }

    pub(super) fn set_cost(&self, id: u64, cost: u64) {
        self.costs().insert(id, cost);
    }

    /// A new process inherits only the stall of the disk.
    pub(super) fn reset_process(&self) {
        for time in [&self.paused_until, &self.uncharged, &self.applies_until] {
            time.store(0, Relaxed);
        }
    }

    fn costs(&self) -> MutexGuard<'_, BTreeMap<u64, u64>> {
        self.costs.lock().expect("no holder of the lock panics")
    }
}
