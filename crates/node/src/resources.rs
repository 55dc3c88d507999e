//! The part of a node that adapts to its disk and its links. For example, a sync of 300 ms is
//! noted here as a stall, and the rounds that follow wait longer.

use crate::flow::Flow;
use crate::stalls::{Stalls, TurnTimes};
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

    /// By the end of this turn, the node has ended so many rounds in all. Returns whether the turn
    /// or a probe was about as slow as expected.
    #[inline]
    pub(crate) fn note_turn(&mut self, times: TurnTimes, rounds: u64) -> bool {
        // The probe has begun before this turn, so it must not overrule it.
        if let Some(duration) = times.probe {
            self.stalls.note_probe(times.ended, duration);
        }

        let has_worked = std::mem::replace(&mut self.rounds, rounds) < rounds;
        self.slow_turns += u64::from(self.stalls.note(times, has_worked));

        let longest = times.probe.unwrap_or(0).max(times.ended - times.began);
        (1..=4 * longest).contains(&self.stalls.estimate(times.ended))
    }
}
