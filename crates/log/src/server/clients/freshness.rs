//! Whether the commands of a replica that has called are recent. For example, a broken link holds
//! them back for a minute, and then delivers them together with the heartbeat of that time.
//!
//! A caller sends several heartbeats in each second. So bytes after a long silence are stale until a
//! heartbeat shows that the caller's clock has advanced as well. Stale commands are ignored, and
//! their sender repeats those that are still wanted.
//!
//! While its heartbeats wait behind an upload, a replica gets [receipts](heardof_node::redial).

use heardof_node::lineage::SILENT;
use heardof_node::redial::RECEIPT_INTERVAL;

/// Times are nanoseconds.
#[derive(Clone, Copy, Default)]
pub(crate) struct Freshness {
    heard_at: Option<u64>,
    /// The caller's time in its last fresh heartbeat.
    their_time: u64,
    /// The length of the silence before stale bytes; 0 if the bytes are fresh.
    gap: u64,
    /// From when on bytes get a receipt; `None` for an operator, which expects none.
    receipt_at: Option<u64>,
}

impl Freshness {
    /// `awake` does not count the pauses of this process, during which it has read nothing.
    #[inline]
    pub(crate) fn note_bytes(&mut self, awake: u64) {
        let silence = self.heard_at.replace(awake).map_or(0, |heard_at| awake - heard_at);
        if silence > SILENT {
            self.gap += silence;
        }
    }

    /// Half of the gap leaves a margin for clocks that drift. The report of a conflict has no time.
    pub(crate) fn note_heartbeat(&mut self, their_time: Option<u64>) {
        if their_time.is_none_or(|time| time.wrapping_sub(self.their_time) >= self.gap / 2) {
            self.their_time = their_time.unwrap_or(0);
            self.gap = 0;
        }
    }

    /// A heartbeat of a replica is answered.
    pub(crate) fn note_answer(&mut self, now: u64) {
        self.receipt_at = Some(now + RECEIPT_INTERVAL);
    }

    /// Whether the bytes that have just arrived need a receipt.
    #[inline]
    pub(crate) fn take_receipt(&mut self, now: u64) -> bool {
        let is_due = self.receipt_at.is_some_and(|at| now >= at);
        if is_due {
            self.note_answer(now);
        }
        is_due
    }

    #[inline]
    pub(crate) fn is_stale(&self) -> bool {
        self.gap > 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_after_a_silence_count_when_the_caller_has_been_silent_too() {
        const SECOND: u64 = SILENT / 2;
        let mut freshness = Freshness::default();
        for (awake, their_time, is_stale) in [
            (50, Some(7), false),
            (52, None, false),
            (80, None, true),
            (80, Some(10), true),
            (81, Some(37), false),
            (99, Some(55), false),
        ] {
            freshness.note_bytes(awake * SECOND);
            their_time.inspect(|time| freshness.note_heartbeat(Some(time * SECOND)));
            assert_eq!(freshness.is_stale(), is_stale, "at {awake}");
        }
    }
}
