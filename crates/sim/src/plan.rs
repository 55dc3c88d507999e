//! The plan of a run, which determines it completely.

use crate::chance::Chance;
use crate::faults::{FaultKind, FaultPlan, MS, OF_DISKS};
use std::fmt;

/// One run. Two runs of the same plan are the same.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Plan {
    /// The seed of all random choices.
    pub seed: u64,
    /// How many processes.
    pub n: usize,
    /// How many instances. Those of a [long-lived](heardof_core::ir::lifetime) algorithm run one
    /// after the other, each on new nodes.
    pub slots: u64,
    /// Every process proposes a value of its own for every instance; if not, one process proposes
    /// and the others join. Likewise, every process gets requests, or only one.
    pub hostile: bool,
    /// Every process has a disk and recovers from crashes. Otherwise nothing is durable, and a
    /// crashed process never restarts.
    pub durable: bool,
    /// The faults and their rates.
    pub weather: FaultPlan,
    /// How long faults are injected, in nanoseconds of virtual time. A long-lived algorithm goes
    /// through several such periods.
    pub stormy: u64,
    /// How long a process waits after it sees another process in the next round, in nanoseconds.
    pub grace: u64,
    /// How long a round waits, in nanoseconds.
    pub timeout: u64,
    /// At most so many instances are proposed at the same moment, and a process gets at most so
    /// many requests in a row.
    pub burst: u64,
    /// How long a process lets things come in before it handles them all and sends, in nanoseconds.
    /// 1: it handles each by itself.
    pub turn: u64,
    /// How many finished instances a process remembers. If fewer than all, every peer may have
    /// forgotten a decision, and a straggler has to reach it by itself.
    pub remembers: u64,
}

/// What plans are drawn from.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Swarm {
    /// The numbers of processes.
    pub sizes: Vec<usize>,
    /// How many instances. Large clusters get fewer, to limit the memory for their heard-of sets.
    pub slots: u64,
    /// The faults that there may be.
    pub allowed: Vec<FaultKind>,
    /// Whether the assumed predicates require every round to wait for its deadline.
    pub synchronous: bool,
}

/// How many messages the instances of a run have in a round, at most.
const MOST_HEARD: u64 = 4_000_000;

impl Default for Swarm {
    fn default() -> Swarm {
        // Seldom many: seven processes send fourteen messages for two of three.
        let often = [(1, 1), (2, 3), (3, 17), (4, 7), (5, 3), (7, 1)];
        let sizes =
            often.into_iter().flat_map(|(n, times)| std::iter::repeat_n(n, times)).collect();
        Swarm { sizes, slots: 20, allowed: FaultKind::ALL.to_vec(), synchronous: false }
    }
}

impl Swarm {
    /// The plan of a seed. In most plans every process proposes its own value, and most of those
    /// have heavy loss, because mild runs find no bugs.
    pub fn plan(&self, seed: u64) -> Plan {
        let mut chance = Chance::of(seed, 5000);
        let n = *chance.of_these(&self.sizes);
        let mut weather = FaultPlan::swarm(&mut chance, &self.allowed);
        let (hostile, lossy) = (chance.permille(800), chance.permille(700));
        if hostile && lossy && self.allowed.contains(&FaultKind::Loss) {
            weather = weather.with(FaultKind::Loss, chance.between(200, 600) as u32);
        }
        let durable = chance.permille(700);
        if !durable {
            weather = OF_DISKS.into_iter().fold(weather, |weather, kind| weather.with(kind, 0));
        } else if weather.kinds().any(|kind| OF_DISKS.contains(&kind))
            && self.allowed.contains(&FaultKind::Restart)
        {
            // What happens to a disk shows when its process comes back.
            weather = weather.with(FaultKind::Restart, chance.between(200, 600) as u32);
        }
        // Messages and writes each take up to a millisecond, so the shortest time-out has to adapt.
        // If synchrony is assumed, a round has time for two writes and two messages from the start,
        // and turns are short.
        let timeout = *chance
            .of_these(&[MS / 2, 5 * MS, 10 * MS, 50 * MS][2 * usize::from(self.synchronous)..]);
        let turns = if self.synchronous {
            [10, 10, 10, 20]
        } else {
            [if durable { 4 } else { 2 }, 2, 4, 20]
        };
        if timeout < MS {
            // No time-out can make up for timers a hundred times as coarse.
            weather = weather.with(FaultKind::Coalesce, 0);
        }
        let grace = if self.synchronous { timeout } else { *chance.of_these(&[0, timeout / 4]) };
        let stormy = chance.between(12, 36) * timeout.max(5 * MS);
        let slots = self.slots.min((MOST_HEARD / (n * n) as u64).max(1));
        let remembers = if chance.permille(500) { chance.below(4) } else { slots };
        // Where much happens at once, instances share frames, writes and timers. One run in twenty
        // shares nothing.
        let (burst, turn) = match chance.permille(50) {
            true => (1, 1),
            false => (
                chance.between(2, 2 + if durable { slots } else { 2 * slots }),
                timeout / *chance.of_these(&turns),
            ),
        };
        Plan {
            seed,
            n,
            slots,
            hostile,
            durable,
            weather,
            stormy,
            grace,
            timeout,
            remembers,
            burst,
            turn,
        }
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let who = if self.hostile { "all processes propose" } else { "one process proposes" };
        let durable = if self.durable { "with disks" } else { "without disks" };
        let instances = if self.remembers < self.slots {
            format!("{} instances (finished ones are soon forgotten)", self.slots)
        } else {
            format!("{} instances", self.slots)
        };
        write!(
            f,
            "n = {}, {instances}, {who}, {durable}, faults for {} ms: {}",
            self.n,
            self.stormy / MS,
            self.weather
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn half_of_the_plans_are_hostile_and_lossy() {
        let swarm = Swarm::default();
        let plans: Vec<Plan> = (0..3000).map(|seed| swarm.plan(seed)).collect();
        let bad =
            plans.iter().filter(|p| p.hostile && p.weather.share(FaultKind::Loss) >= 200).count();
        assert!(bad > 1500, "{bad}");
        assert!(swarm.sizes.iter().all(|n| plans.iter().any(|p| p.n == *n)));
        assert_eq!(plans[17], swarm.plan(17));
    }
}
