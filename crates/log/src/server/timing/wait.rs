//! How long a replica has waited for the next slot, and when it asks the others for new evidence.
//! For example, with a time-out of 50 ms it sends heartbeats after 25, 50, 100 and 200 ms.

use crate::elapsed::Elapsed;
use heardof_node::lineage::SILENT;

/// The log is stuck after so many time-outs, and twice the time in which a lost majority is noticed.
const STUCK_TIMEOUTS: u64 = 20;

/// A leader that answers is suspected after so many time-outs without a slot.
const STALL_TIMEOUTS: u64 = 4;

#[derive(Default)]
pub(super) struct Wait {
    applied: u64,
    since: u64,
    duration: u64,
    elapsed: Elapsed,
    /// The duration at the last heartbeats.
    asked_after: u64,
}

impl Wait {
    /// `awaited`: the next slot, if anything waits for it.
    #[inline]
    pub(super) fn update(&mut self, now: u64, awaited: Option<u64>, timeout: u64) {
        if awaited != Some(self.applied) {
            *self = Wait { applied: awaited.unwrap_or(u64::MAX), since: now, ..Wait::default() };
        }

        // A longer gap was a turn of this replica, which the time-out does not cover yet.
        let earlier = std::mem::replace(&mut self.duration, now - self.since);
        self.elapsed.add(timeout.min(self.duration - earlier), timeout);
    }

    /// Whether it has lasted longer than a silent leader may take.
    pub(super) fn is_stalled(&self, silence_limit: u64, timeout: u64) -> bool {
        self.duration > silence_limit.max(timeout).saturating_mul(2)
            && self.elapsed.exceeds(STALL_TIMEOUTS)
    }

    pub(super) fn is_stuck(&self) -> bool {
        self.duration > 2 * SILENT && self.elapsed.exceeds(STUCK_TIMEOUTS)
    }

    #[inline]
    pub(super) fn duration(&self) -> u64 {
        self.duration
    }

    /// Whether heartbeats are due: after `first`, and whenever the duration has doubled.
    #[inline]
    pub(super) fn asks(&mut self, first: u64) -> bool {
        let is_due = self.duration >= first.max(2 * self.asked_after);
        if is_due {
            self.asked_after = self.duration;
        }
        is_due
    }
}
