//! Finds instances whose rounds have stopped. Even where the specification promises no decision,
//! faulty members must not be able to stop the rounds of the correct processes for good.
//!
//! Example: Byzantine Ben-Or decides only with lucky coins. But a process that waits for ever for a
//! lost message never tosses another.

use super::{QUIET, World};

/// An instance is live if each of its undecided processes executes this many more phases.
const LIVE_PHASES: usize = 2;

/// The search ends without a result after this many node events.
const MOST_EVENTS: u64 = 200_000;

impl World<'_> {
    /// Continues a calm in which the survivors need not decide. The excuse does not cover those
    /// that execute no more rounds.
    pub(super) fn look_for_stalls(&mut self, rounds_per_phase: usize) {
        let (alive, slots) = (self.alive(), self.plan.slots as usize);
        let has_crashed = (0..self.plan.n).any(|p| !alive[p] && !self.is_faulty(p));
        if self.outcome.excuse.is_none() || has_crashed || self.plan.remembers < self.plan.slots {
            return;
        }
        self.most_events = self.outcome.events + MOST_EVENTS;
        let rounds = |world: &Self, (p, instance): (usize, usize)| {
            world.machines[p].recordings[instance].rounds.len()
        };
        // A process may need the messages of one that has halted, which is the algorithm's choice.
        let is_open = |world: &Self, (p, instance): (usize, usize)| {
            !world.machines[p].member.decided()[instance]
                && !world.machines.iter().any(|m| m.member.has_halted(instance as u64))
        };
        let mut suspects: Vec<(usize, usize)> = (0..self.plan.n)
            .filter(|p| alive[*p])
            .flat_map(|p| (0..slots).map(move |i| (p, i)))
            .collect();
        // In the first period a suspect may still execute the rounds that lead into the stall.
        for wanted in [LIVE_PHASES * rounds_per_phase, 1] {
            let goals: Vec<_> = suspects
                .iter()
                .map(|suspect| (*suspect, rounds(self, *suspect) + wanted))
                .collect();
            let is_behind = |world: &Self, (suspect, goal): &((usize, usize), usize)| {
                rounds(world, *suspect) < *goal && is_open(world, *suspect)
            };
            let end = self.now.max(self.news) + QUIET * self.plan.timeout;
            self.until(end, &|world| !goals.iter().any(|goal| is_behind(world, goal)));
            if self.now < end {
                return;
            }
            suspects = goals
                .iter()
                .filter(|goal| is_behind(self, goal))
                .map(|(suspect, _)| *suspect)
                .collect();
        }
        if !suspects.is_empty() && self.alive() == alive {
            (self.stalled, self.outcome.excuse) = (suspects, None);
        }
    }
}
