//! How long the turns of a process take, in which it answers no peer. For example, if each sync
//! takes 300 ms, so does a turn, and a round may wait for several of them.

use crate::injected_bug::{Bug, injected};
use std::collections::VecDeque;

/// A slow turn counts until so many later turns have worked.
const REMEMBERED_TURNS: u64 = 8;
/// A turn is slow if it takes the configured time-out divided by this.
const SLOW_DIVISOR: u64 = 8;
/// No turn counts for more nanoseconds.
pub(crate) const MAX_STALL: u64 = 10_000_000_000;
/// A longer turn was a suspension of the process, which says nothing about its next turn.
const SUSPENSION: u64 = 6 * MAX_STALL;

#[derive(Clone, Debug)]
pub(crate) struct Stalls {
    threshold: u64,
    /// The slow ones among the last turns: the number of each, and its duration.
    slow: VecDeque<(u64, u64)>,
    turns: u64,
    /// The second longest of them. A single slow turn may be an accident, and must not delay a
    /// failover hours later.
    sustained: u64,
    /// The longest recent turn, and until when it counts by itself.
    last: u64,
    last_until: u64,
}

impl Stalls {
    pub(crate) fn new(round_timeout: u64) -> Stalls {
        Stalls {
            threshold: (round_timeout / SLOW_DIVISOR).max(1),
            slow: VecDeque::new(),
            turns: 0,
            sustained: 0,
            last: 0,
            last_until: 0,
        }
    }

    /// Notes a turn. A quick one shows that the process is fast only if it `has_worked`. Returns
    /// whether the turn was slow.
    #[inline]
    pub(crate) fn note(&mut self, began: u64, ended: u64, has_worked: bool) -> bool {
        let duration = ended.saturating_sub(began);
        let is_slow =
            (self.threshold..SUSPENSION).contains(&duration) && !injected(Bug::StallsIgnored);
        if is_slow || has_worked && !self.slow.is_empty() {
            self.count(is_slow.then_some(duration.min(MAX_STALL)), ended);
        }
        is_slow
    }

    #[cold]
    fn count(&mut self, slow: Option<u64>, ended: u64) {
        self.turns += 1;
        self.slow.pop_front_if(|(turn, _)| *turn + REMEMBERED_TURNS <= self.turns);
        if let Some(duration) = slow {
            self.slow.push_back((self.turns, duration));
            if duration >= self.recent(ended) {
                self.last = duration;
                self.last_until = ended.saturating_add(3 * duration);
            }
        }

        if self.slow.is_empty() {
            self.last_until = 0;
        }

        let mut longest = 0;
        self.sustained = 0;
        for (_, duration) in &self.slow {
            self.sustained = self.sustained.max(longest.min(*duration));
            longest = longest.max(*duration);
        }
    }

    #[inline]
    fn recent(&self, now: u64) -> u64 {
        if now < self.last_until { self.last } else { 0 }
    }

    /// How long the next turn may take; 0 if turns are quick.
    #[inline]
    pub(crate) fn estimate(&self, now: u64) -> u64 {
        self.sustained.max(self.recent(now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The estimate just after these turns, and long after. A negative one has not worked.
    fn estimates(turns: &[i64]) -> [u64; 2] {
        let mut stalls = Stalls::new(80);
        let mut now = 0;
        for turn in turns {
            stalls.note(now, now + turn.unsigned_abs(), *turn > 0);
            now += turn.unsigned_abs();
        }
        [stalls.estimate(now), stalls.estimate(now + 10_000)]
    }

    #[test]
    fn only_repeated_stalls_last_and_only_work_ends_them() {
        assert_eq!(estimates(&[9, 9, 9]), [0, 0]);
        assert_eq!(estimates(&[1, 300]), [300, 0]);
        assert_eq!(estimates(&[300, 1, 1, 300]), [300, 300]);
        assert_eq!(estimates(&[&[300, 300][..], &[-1; 100]].concat()), [300, 300]);
        assert_eq!(estimates(&[&[300, 300][..], &[1; 7]].concat()), [300, 0]);
        assert_eq!(estimates(&[&[300, 300][..], &[1; 8]].concat()), [0, 0]);
    }

    #[test]
    fn a_suspension_is_no_stall() {
        let mut stalls = Stalls::new(50_000_000);
        assert!(!stalls.note(0, SUSPENSION, true));
        assert_eq!(stalls.estimate(SUSPENSION), 0);
    }
}
