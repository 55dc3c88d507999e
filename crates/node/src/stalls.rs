//! How long the turns of a process take at present. It answers no peer during one. For example, if
//! each sync takes 300 ms, so does a turn, and a round may wait for several of them.
//!
//! A past turn must not delay a failover. So a slow sync counts only until a *probe*, a fresh sync
//! in the background, is quicker. Slow commands cannot be probed, and count for a fixed time.

use crate::detector::MAX_TURN;
use crate::injected_bug::{Bug, injected};
use std::collections::VecDeque;

/// A slow turn counts until so many later turns have worked.
const REMEMBERED_TURNS: u64 = 8;
/// A turn is slow if it takes the configured time-out divided by this.
const SLOW_DIVISOR: u64 = 8;
/// Slow commands count for so many configured time-outs after the last slow turn.
const COMMAND_TIMEOUTS: u64 = 20;
/// A sync is worth a probe if it takes the configured time-out divided by this.
const PROBE_DIVISOR: u64 = 4;
/// One probe follows a sync of so many configured time-outs even if nobody waits.
const STALL_TIMEOUTS: u64 = 4;

/// The times of one turn, on the node's clock.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct TurnTimes {
    /// When the process woke.
    pub began: u64,
    /// When its last sync ended.
    pub ended: u64,
    /// How much of that time it has waited for the disk. The rest is work, such as commands.
    pub sync: u64,
    /// The application's sync had work.
    pub has_synced: bool,
    /// The duration of a probe that has ended since the last turn.
    pub probe: Option<u64>,
}

#[derive(Clone, Debug)]
struct SlowTurn {
    number: u64,
    /// The time outside its syncs, and in them.
    work: u64,
    sync: u64,
}

#[derive(Clone, Debug)]
pub(crate) struct Stalls {
    configured: u64,
    /// The slow ones among the last turns.
    slow: VecDeque<SlowTurn>,
    turns: u64,
    work_counts_until: u64,
    /// When the disk was last found slow.
    measured_at: u64,
    is_doubted: bool,
}

impl Stalls {
    pub(crate) fn new(round_timeout: u64) -> Stalls {
        Stalls {
            configured: round_timeout,
            slow: VecDeque::new(),
            turns: 0,
            work_counts_until: 0,
            measured_at: 0,
            is_doubted: false,
        }
    }

    #[inline]
    fn is_slow(&self, duration: u64) -> bool {
        duration > self.configured / SLOW_DIVISOR
    }

    /// Notes a turn. A quick one shows that the process is fast only if it `has_worked`. Returns
    /// whether the turn was slow.
    #[inline]
    pub(crate) fn note(&mut self, times: TurnTimes, has_worked: bool) -> bool {
        let is_slow =
            self.is_slow(times.ended.saturating_sub(times.began)) && !injected(Bug::StallsIgnored);
        if is_slow || has_worked && !self.slow.is_empty() {
            self.turns += 1;
            self.slow.pop_front_if(|turn| turn.number + REMEMBERED_TURNS <= self.turns);
        }

        if is_slow {
            self.remember(times);
        }
        is_slow
    }

    #[cold]
    fn remember(&mut self, TurnTimes { began, ended, sync, .. }: TurnTimes) {
        if began >= self.work_counts_until {
            self.slow.iter_mut().for_each(|turn| turn.work = 0);
        }
        self.work_counts_until =
            ended.saturating_add(self.configured.saturating_mul(COMMAND_TIMEOUTS));

        let work = (ended - began).saturating_sub(sync);
        self.slow.push_back(SlowTurn { number: self.turns, work, sync });
        if sync >= self.sync() / 2 {
            self.measured_at = ended;
            self.is_doubted = sync / STALL_TIMEOUTS >= self.configured;
        }
    }

    /// Some member waits for longer than the configured time-out, perhaps because of this estimate.
    pub(crate) fn doubt(&mut self) {
        self.is_doubted = !self.slow.is_empty();
    }

    /// Whether a probe is to begin, unless one is under way.
    #[inline]
    pub(crate) fn needs_probe(&self, now: u64) -> bool {
        self.is_doubted
            && now.saturating_sub(self.measured_at) >= self.configured
            && self.sync() >= self.configured / PROBE_DIVISOR
            && !injected(Bug::NeverProbes)
    }

    /// A probe has taken so long. A turn may have two syncs.
    #[cold]
    pub(crate) fn note_probe(&mut self, now: u64, duration: u64) {
        self.slow.iter_mut().for_each(|turn| turn.sync = turn.sync.min(2 * duration));
        self.measured_at = now;
        self.is_doubted = false;
    }

    /// How long the syncs of the next turn may take.
    pub(crate) fn sync(&self) -> u64 {
        self.estimate(u64::MAX)
    }

    /// How long the next turn may take; 0 if turns are quick.
    #[inline]
    pub(crate) fn estimate(&self, now: u64) -> u64 {
        if self.slow.is_empty() { 0 } else { self.longest(now) }
    }

    #[cold]
    fn longest(&self, now: u64) -> u64 {
        let work_counts = now < self.work_counts_until;
        let duration = |turn: &SlowTurn| turn.sync + if work_counts { turn.work } else { 0 };
        let longest = self.slow.iter().map(duration).max();
        longest.filter(|longest| self.is_slow(*longest)).unwrap_or(0).min(MAX_TURN)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Step::{Command, Doubt, Idle, Probe, Sync};

    #[derive(Clone, Copy, Debug)]
    enum Step {
        Command(u64),
        Sync(u64),
        Idle(u64),
        Probe(u64),
        Doubt,
    }

    /// The estimate after these steps, and whether a probe is due.
    fn after(steps: &[Step]) -> (u64, bool) {
        let mut stalls = Stalls::new(80);
        let mut now = 0;
        for step in steps {
            let began = now;
            if let Command(time) | Sync(time) | Idle(time) | Probe(time) = step {
                now += time;
            }

            let times = TurnTimes { began, ended: now, sync: 0, has_synced: false, probe: None };
            match step {
                Command(_) => _ = stalls.note(times, true),
                Sync(time) => _ = stalls.note(TurnTimes { sync: *time, ..times }, true),
                Idle(_) => _ = stalls.note(TurnTimes { began: now, ..times }, false),
                Probe(time) => stalls.note_probe(now, *time),
                Doubt => stalls.doubt(),
            }
        }
        (stalls.estimate(now), stalls.needs_probe(now))
    }

    #[test]
    fn a_slow_turn_counts_only_while_nothing_newer_is_known() {
        for (steps, expected) in [
            (&[Sync(9), Idle(100), Doubt][..], (0, false)),
            (&[Sync(300), Idle(9000)], (300, false)),
            (&[Sync(300), Doubt], (300, false)),
            (&[Sync(300), Idle(100), Doubt], (300, true)),
            (&[Sync(300), Idle(100), Doubt, Probe(300), Idle(100)], (300, false)),
            (&[Sync(9000), Sync(1), Idle(100)], (9000, true)),
            (&[Sync(9000), Sync(9000), Probe(1)], (0, false)),
            (&[Sync(9000), Probe(100)], (200, false)),
            (&[Command(9000), Idle(1500), Doubt], (9000, false)),
            (&[Command(9000), Idle(1600)], (0, false)),
            (&[Command(9000), Idle(1600), Sync(30)], (30, false)),
            (&[&[Sync(300)][..], &[Sync(1); 7]].concat(), (300, false)),
            (&[&[Sync(300)][..], &[Sync(1); 8]].concat(), (0, false)),
            (&[Sync(2 * MAX_TURN)], (MAX_TURN, false)),
        ] {
            assert_eq!(after(steps), expected, "{steps:?}");
        }
    }
}
