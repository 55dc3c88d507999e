//! How a node treats the coordinators of its instances: whether they take turns as the first, and
//! how long their phases wait. For example, all three rounds of a Tendermint phase whose proposer is
//! down take at most half a time-out together.
//!
//! Such a phase is shortened, not skipped: the other processes still exchange its messages, which
//! the next coordinator may need. Only the first rotations of a single decision have short phases,
//! so it terminates whenever it would without them.
//!
//! Among liars, the late messages of one process do not raise the time-out, so a single distant
//! coordinator would never succeed. Instead, a few of its phases are long.

use crate::InstanceId;
use crate::injected_bug::{Bug, injected};
use crate::limits::TIMER_RESOLUTION;
use heardof_core::context::Coin;
use heardof_core::{Phase, Pid};
use std::collections::BTreeMap;

/// The phase of a coordinator that is down waits for the round time-out divided by this.
const SHORT_PHASE_DIVISOR: u64 = 2;

/// A single decision has short phases only in so many rotations of the coordinators. It may skip the
/// first.
pub(crate) const SHORT_ROTATIONS: usize = 3;

/// One in this many phases of a late coordinator is long,
const LONG_PHASE_PERIOD: u64 = 8;
/// and each of its rounds waits for this many time-outs. So a liar gains three eighths of the time
/// that its own phases could waste anyway.
const LONG_ROUND_TIMEOUTS: u64 = 4;

/// For how many configured time-outs a coordinator counts as late after such a message.
const LATE_TIMEOUTS: u64 = 1024;

#[derive(Debug, Default)]
pub(crate) struct Coordinators {
    /// See [`Node::rotate_first_coordinator`](crate::Node::rotate_first_coordinator).
    pub(crate) rotates: bool,
    /// See [`Node::adapt_to_coordinators`](crate::Node::adapt_to_coordinators).
    pub(crate) adapts: bool,
    down: Vec<Pid>,
    /// Until when a process counts as late.
    late_until: BTreeMap<Pid, u64>,
}

impl Coordinators {
    /// Notes which of `n` processes are down. A process that misses half of them is probably cut
    /// off, and shorter rounds would only take it further from the others.
    pub(crate) fn set_down(&mut self, n: usize, is_down: impl Fn(Pid) -> bool) {
        self.down.clear();
        self.down.extend(Pid::all(n).filter(|q| is_down(*q)));
        if 2 * self.down.len() >= n || injected(Bug::DeadLeaderAwaited) {
            self.down.clear();
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn is_any_down(&self) -> bool {
        !self.down.is_empty()
    }

    pub(crate) fn is_down(&self, q: Pid) -> bool {
        self.down.contains(&q)
    }

    /// Notes that a round of this coordinator has expired before its message arrived.
    pub(crate) fn note_late(&mut self, coordinator: Pid, now: u64, round_timeout: u64) {
        let until = now.saturating_add(round_timeout.saturating_mul(LATE_TIMEOUTS));
        self.late_until.insert(coordinator, until);
    }

    /// Whether a phase is long. All processes choose the same phases, and each coordinator gets its
    /// share of them, however the application numbers its instances.
    pub(crate) fn is_long(&self, now: u64, coordinator: Pid, id: InstanceId, phase: Phase) -> bool {
        let lot = || Coin::scramble(Coin::scramble(id) ^ phase.number() as u64);
        self.late_until.get(&coordinator).is_some_and(|until| now < *until)
            && lot().is_multiple_of(LONG_PHASE_PERIOD)
    }
}

/// The time-out of each round in a short phase. It is 0 if a driver would overshoot it by far: the
/// timers of the announcement and of the deadline each take at least one sleep.
pub(crate) fn short_timeout(timeout: u64, phase_length: usize) -> u64 {
    let share = timeout / (SHORT_PHASE_DIVISOR * phase_length as u64);
    if share < 2 * TIMER_RESOLUTION { 0 } else { share }
}

/// The time-out of each round in a long phase.
pub(crate) fn long_timeout(timeout: u64) -> u64 {
    timeout.saturating_mul(LONG_ROUND_TIMEOUTS)
}
