//! Judges the clock of the log by true time. Every command may grant a lease of any length. For
//! example, 10 s after a client has sent one, the log is at most 10.02 s past the time of that command.

use super::MS;
use crate::cluster::ClusterId;
use std::cell::RefCell;
use std::collections::BTreeMap;

/// The clock of the log may be faster than true time by one part in so many.
const DRIFT: u64 = 500;
/// Times in the log are whole milliseconds.
const RESOLUTION: u64 = MS;

thread_local! {
    /// The id and the time of each command that the running process has executed in this step.
    pub(super) static TIMED: RefCell<Vec<(u32, u64)>> = RefCell::default();
}

#[derive(Clone, Copy)]
pub(super) struct Lease {
    pub(super) id: u32,
    /// The true time at which its client has sent it, in nanoseconds.
    pub(super) sent_at: u64,
    /// The time of the log at which it was executed, in milliseconds.
    pub(super) time: u64,
}

#[derive(Default)]
pub(super) struct Leases {
    /// For each cluster, the lease that the log may least run ahead of.
    strictest: BTreeMap<ClusterId, Lease>,
    /// The members can keep their clocks together. Under an algorithm, no bound holds otherwise.
    pub(super) are_links_quick: bool,
}

impl Lease {
    /// The latest time that the log may have at this true time, in nanoseconds.
    fn limit(self, now: u64) -> u64 {
        let age = now - self.sent_at;
        self.time * MS + age + age / DRIFT + RESOLUTION
    }
}

impl Leases {
    pub(super) fn grant(&mut self, cluster: ClusterId, lease: Lease, now: u64) {
        let is_stricter = |known: &Lease| lease.limit(now) < known.limit(now);
        if self.strictest.get(&cluster).is_none_or(is_stricter) {
            self.strictest.insert(cluster, lease);
        }
    }

    /// `slack`: by how many nanoseconds any lease may be shorter.
    pub(super) fn judge(
        &mut self,
        host: usize,
        cluster: ClusterId,
        time: u64,
        now: u64,
        slack: u64,
    ) {
        // A restore or a recovery has the leases of the first cluster.
        if let (1, Some(first)) = (self.strictest.len(), self.strictest.values().next().copied())
            && !self.strictest.contains_key(&cluster)
        {
            self.strictest.insert(cluster, first);
        }

        let Some(lease) = self.strictest.get(&cluster) else { return };
        assert!(
            time * MS <= lease.limit(now) + slack,
            "a lease ends early: {} ms after command {} was sent, {} ms have passed in the log of \
             host {host}",
            (now - lease.sent_at) / MS,
            lease.id,
            time - lease.time
        );
    }
}
