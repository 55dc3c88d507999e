//! How a node treats the coordinators of its instances: whether they take turns as the first, and
//! which of them are down. For example, all three rounds of a Tendermint phase whose proposer is down
//! take half a time-out together.
//!
//! Such a phase is shortened, not skipped: the other processes still exchange its messages, which
//! the next coordinator may need. The short time-out is a part of the adaptive one, so it grows with
//! the [patience](crate::clock::patience) of an undecided instance.

use heardof_core::Pid;

/// The phase of a coordinator that is down waits for the round time-out divided by this.
const SHORT_PHASE_DIVISOR: u64 = 2;

#[derive(Debug, Default)]
pub(crate) struct Coordinators {
    /// See [`Node::rotate_first_coordinator`](crate::Node::rotate_first_coordinator).
    pub(crate) rotates: bool,
    /// Whether the phases of those that are down are shortened.
    pub(crate) shortens: bool,
    down: Vec<Pid>,
}

impl Coordinators {
    /// Notes which of `n` processes are down. A process that misses half of them is probably cut
    /// off, and shorter rounds would only take it further from the others.
    pub(crate) fn set_down(&mut self, n: usize, is_down: impl Fn(Pid) -> bool) {
        self.down.clear();
        self.down.extend(Pid::all(n).filter(|q| is_down(*q)));
        if 2 * self.down.len() >= n {
            self.down.clear();
        }
    }

    #[inline(always)]
    pub(crate) fn is_any_down(&self) -> bool {
        !self.down.is_empty()
    }

    /// Whether a phase is short: its coordinator is down, and one of the `later` ones is not.
    pub(crate) fn is_short(&self, coordinator: Pid, mut later: impl Iterator<Item = Pid>) -> bool {
        self.down.contains(&coordinator) && later.any(|q| !self.down.contains(&q))
    }
}

/// The time-out of each round in a short phase.
pub(crate) fn short_timeout(timeout: u64, phase_length: usize) -> u64 {
    (timeout / (SHORT_PHASE_DIVISOR * phase_length as u64)).max(1)
}
