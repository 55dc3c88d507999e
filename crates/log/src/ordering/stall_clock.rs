//! Decides when an algorithm has stalled: it leaves a request open although nothing else explains
//! that. For example, the clock begins again after a member was down.

use crate::elapsed::Elapsed;

/// The algorithm has stalled if a batch is open for so many time-outs although all members answer.
pub(crate) const STALL_TIMEOUTS: u64 = 200;
/// The clock runs so many times slower while a member transfers much. It does not stop, because a
/// stalled algorithm may repeat a long request for ever.
const TRANSFER_SLOWDOWN: u64 = 16;
/// A longer gap between two readings is a suspension of the process; in nanoseconds.
const MAX_GAP: u64 = 250_000_000;

/// What the algorithm has to work with.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Conditions {
    /// A member is missing, its frames do not arrive, or its disk is full.
    Degraded,
    /// A member has long messages on their way, or is catching up.
    Transferring,
    Healthy,
}

#[derive(Default)]
pub(crate) struct StallClock {
    /// The number of the oldest own batch that is not committed.
    request: Option<u64>,
    elapsed: Elapsed,
    read_at: u64,
}

impl StallClock {
    /// The time-out changes with the load, so each interval is measured in its own.
    pub(crate) fn advance(
        &mut self,
        now: u64,
        request: Option<u64>,
        conditions: Conditions,
        timeout: u64,
    ) {
        let gap = (now - std::mem::replace(&mut self.read_at, now)).min(MAX_GAP);
        let is_same = std::mem::replace(&mut self.request, request) == request;

        match conditions {
            _ if !is_same || request.is_none() => self.elapsed = Elapsed::default(),
            Conditions::Degraded => self.elapsed = Elapsed::default(),
            Conditions::Transferring => self.elapsed.add(gap / TRANSFER_SLOWDOWN, timeout),
            Conditions::Healthy => self.elapsed.add(gap, timeout),
        }
    }

    pub(crate) fn has_stalled(&self) -> bool {
        self.elapsed.exceeds(STALL_TIMEOUTS)
    }
}

#[cfg(test)]
mod tests {
    use super::Conditions::{Degraded, Healthy, Transferring};
    use super::*;

    #[test]
    fn only_time_without_another_explanation_counts_in_full() {
        const TIMEOUT: u64 = 1_000_000;
        // Each period has a request, the conditions, and its length in time-outs.
        for (periods, has_stalled) in [
            (&[(Some(1), Healthy, 199)][..], false),
            (&[(Some(1), Healthy, 203)], true),
            (&[(None, Healthy, 999)], false),
            (&[(Some(1), Healthy, 150), (Some(2), Healthy, 150)], false),
            (&[(Some(1), Healthy, 150), (Some(1), Degraded, 1), (Some(1), Healthy, 150)], false),
            (&[(Some(1), Healthy, 150), (Some(1), Transferring, 9), (Some(1), Healthy, 60)], true),
            (&[(Some(1), Transferring, 3000)], false),
            (&[(Some(1), Transferring, 3300)], true),
        ] {
            let mut clock = StallClock::default();
            let mut now = 0;
            for (request, conditions, length) in periods {
                for _ in 0..*length {
                    now += TIMEOUT;
                    clock.advance(now, *request, *conditions, TIMEOUT);
                }
            }
            assert_eq!(clock.has_stalled(), has_stalled, "{periods:?}");
        }
    }
}
