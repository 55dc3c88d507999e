//! The events of a run that do not depend on what the nodes do: starts, proposals, clock jumps and
//! crashes.
//!
//! Example: with the fault `blackout`, every process crashes at the same moment and restarts within
//! four time-outs.

use super::{Event, World};
use crate::chance::Chance;
use crate::faults::{FaultKind, MS, Window};
use crate::machine::Crash;
use crate::plan::Plan;

/// What a few rounds take where nothing goes wrong, in nanoseconds.
const FEW_ROUNDS: u64 = 10 * MS;

impl World<'_> {
    /// Everything that will happen whatever the nodes do.
    pub(super) fn schedule(&mut self) {
        let plan = self.plan;
        for p in 0..plan.n {
            self.agenda.put(0, p, Event::Start);
            for at in self.machines[p].clock.jumps() {
                self.agenda.put(at, p, Event::Jump);
            }
            let mut chance = Chance::of(plan.seed, 7000 + p as u64);
            if chance.permille(plan.weather.share(FaultKind::Crash)) {
                let (at, frames) = (self.moment(&mut chance, p), how_far(&mut chance));
                self.agenda.put(at, p, Event::Crash(Crash { frames, back: None }));
            }
        }
        if plan.durable {
            self.schedule_restarts(plan.seed, 0);
        }
        let mut chance = Chance::of(plan.seed, 8000);
        for (first, end, at) in self.starts.clone() {
            let one = chance.below(plan.n as u64) as usize;
            for p in (0..plan.n).filter(|p| plan.hostile || *p == one) {
                self.agenda.put(at + chance.below(2 * plan.timeout), p, Event::Propose(first, end));
            }
        }
    }

    /// Crashes of which processes come back, in the period that begins at `start`. The windows are
    /// relative to that time.
    pub(super) fn schedule_restarts(&mut self, seed: u64, start: u64) {
        let plan = self.plan;
        let crash = |world: &mut Self,
                     kind: FaultKind,
                     chance: &mut Chance,
                     p: usize,
                     at: u64,
                     away: u64| {
            world.outcome.fired.count(kind);
            let (frames, back) = (how_far(chance), Some(1 + chance.below(away)));
            world.agenda.put(start + at, p, Event::Crash(Crash { frames, back }));
        };
        for p in 0..plan.n {
            let mut chance = Chance::of(seed, 7500 + p as u64);
            while chance.permille(plan.weather.share(FaultKind::Restart)) {
                let at = self.moment(&mut chance, p);
                crash(self, FaultKind::Restart, &mut chance, p, at, 10 * plan.timeout);
            }
        }
        let mut chance = Chance::of(seed, 7900);
        if chance.permille(plan.weather.share(FaultKind::Blackout)) {
            let at = self.moment(&mut chance, 0);
            (0..plan.n).for_each(|p| {
                crash(self, FaultKind::Blackout, &mut chance, p, at, 4 * plan.timeout)
            });
        }
        let storms: Vec<Window> =
            self.windows.iter().filter(|w| w.kind == FaultKind::RestartStorm).cloned().collect();
        for storm in storms {
            let mut at = storm.from;
            while at < storm.until {
                crash(self, FaultKind::RestartStorm, &mut chance, storm.pair[0], at, plan.timeout);
                at += chance.between(plan.timeout, 4 * plan.timeout);
            }
        }
    }

    /// When a process crashes: at any time, or while something else is wrong with it, or while an
    /// instance has just begun. Trouble seldom comes alone, and the crash of a process that has
    /// nothing to do shows nothing.
    fn moment(&self, chance: &mut Chance, p: usize) -> u64 {
        let wrong: Vec<&Window> = self.windows.iter().filter(|w| w.pair[0] == p).collect();
        match chance.below(3) {
            0 if !wrong.is_empty() => {
                let window = chance.of_these(&wrong);
                chance.between(window.from, window.until)
            }
            1 if !self.starts.is_empty() => (chance.of_these(&self.starts).2
                + chance.below(FEW_ROUNDS))
            .min(self.plan.stormy - 1),
            _ => chance.below(self.plan.stormy),
        }
    }
}

/// Which instances begin together, and when.
pub(super) fn starts(plan: &Plan) -> Vec<(u64, u64, u64)> {
    let (mut chance, mut first, mut starts) = (Chance::of(plan.seed, 8001), 0, vec![]);
    while first < plan.slots {
        let end = (first + chance.between(1, plan.burst + 1)).min(plan.slots);
        starts.push((first, end, chance.below(plan.stormy)));
        first = end;
    }
    starts
}

/// How far a process gets in the event in which it crashes.
fn how_far(chance: &mut Chance) -> Option<u64> {
    if chance.permille(300) { None } else { Some(chance.below(4)) }
}
