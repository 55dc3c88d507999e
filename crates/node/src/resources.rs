//! The part of a node that adapts to its disk and its links. For example, a sync of 300 ms is
//! noted here as a stall, and the rounds that follow wait longer.

use crate::flow::Flow;
use crate::stalls::Stalls;
use heardof_core::Pid;

#[derive(Debug)]
pub(crate) struct Resources {
    pub(crate) stalls: Stalls,
    pub(crate) slow_turns: u64,
    pub(crate) flow: Flow,
    /// How many rounds had ended before the current turn.
    rounds: u64,
}

impl Resources {
    pub(crate) fn new(me: Pid, n: usize, round_timeout: u64, phase_rounds: usize) -> Resources {
        Resources {
            stalls: Stalls::new(round_timeout),
            slow_turns: 0,
            flow: Flow::new(me, n, round_timeout, phase_rounds),
            rounds: 0,
        }
    }

    /// A turn has lasted from `began` to `ended`. By then the node had ended so many rounds in all.
    #[inline]
    pub(crate) fn note_turn(&mut self, began: u64, ended: u64, rounds: u64) {
        let has_worked = std::mem::replace(&mut self.rounds, rounds) < rounds;
        self.slow_turns += u64::from(self.stalls.note(began, ended, has_worked));
    }
}
