//! The clock of a process, which may be skewed, drift and jump relative to virtual time.

use crate::chance::Chance;
use crate::faults::{FaultKind, FaultPlan, Fired, MS};

const HOUR: u64 = 3_600_000 * MS;

/// Maps virtual time to what a process reads, and back. Never below zero: at virtual time 0 a clock
/// shows at least two hours.
#[derive(Clone, Debug)]
pub(crate) struct Clock {
    /// How many thousandths of a second it counts in a second.
    rate: u64,
    base: u64,
    /// When it jumps, and by how much, in the order of time.
    jumps: Vec<(u64, i64)>,
    /// Timers fire at multiples of this only.
    grain: u64,
}

impl Clock {
    /// The clock of process `p`; whatever happens to it happens before `end`.
    pub(crate) fn of(
        seed: u64,
        p: usize,
        weather: &FaultPlan,
        end: u64,
        fired: &mut Fired,
    ) -> Clock {
        let mut clock = Clock { rate: 1000, base: 2 * HOUR, jumps: vec![], grain: 1 };
        for kind in [
            FaultKind::Skew,
            FaultKind::Drift,
            FaultKind::JumpForward,
            FaultKind::JumpBack,
            FaultKind::Coalesce,
        ] {
            let mut chance = Chance::of(seed, 2000 + 32 * p as u64 + kind as u64);
            if weather.share(kind) == 0 || !chance.permille(weather.share(kind)) {
                continue;
            }
            fired.count(kind);
            let (at, by) = (chance.below(end), chance.below(HOUR) as i64);
            match kind {
                FaultKind::Skew => clock.base += by as u64,
                FaultKind::Drift => clock.rate = chance.between(800, 1201),
                FaultKind::JumpForward => clock.jumps.push((at, by)),
                FaultKind::JumpBack => clock.jumps.push((at, -by)),
                _ => clock.grain = 20 * MS,
            }
        }
        clock.jumps.sort_unstable();
        clock
    }

    /// What it shows at this virtual time.
    pub(crate) fn shows(&self, now: u64) -> u64 {
        self.counted(now).saturating_add_signed(self.jumped(now))
    }
    fn jumped(&self, now: u64) -> i64 {
        self.jumps.iter().take_while(|(at, _)| *at <= now).map(|(_, by)| by).sum()
    }
    /// What it would show without jumps.
    fn counted(&self, now: u64) -> u64 {
        self.base + now / 1000 * self.rate + now % 1000 * self.rate / 1000
    }

    /// The virtual time at which a timer fires that is set now for when the clock shows `wanted`,
    /// if it does not jump before. Timers do not drift with the clock: where it does, they come
    /// early or late.
    pub(crate) fn reaches(&self, now: u64, wanted: u64) -> u64 {
        let missing = wanted.saturating_sub(self.shows(now));
        now.saturating_add(missing).div_ceil(self.grain) * self.grain
    }

    /// It jumps no more after `now`.
    pub(crate) fn heal(&mut self, now: u64) {
        self.jumps.retain(|(at, _)| *at <= now);
    }

    /// When it jumps.
    pub(crate) fn jumps(&self) -> impl Iterator<Item = u64> + '_ {
        self.jumps.iter().map(|(at, _)| *at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(kind: FaultKind) -> (Clock, Fired) {
        let mut fired = Fired::default();
        (Clock::of(11, 2, &FaultPlan::default().with(kind, 1000), 1000 * MS, &mut fired), fired)
    }

    #[test]
    fn each_kind_does_what_it_says_and_is_counted() {
        let calm = Clock::of(11, 2, &FaultPlan::default(), 1000 * MS, &mut Fired::default());
        assert_eq!(calm.shows(5 * MS) - calm.shows(0), 5 * MS);
        assert_eq!(calm.reaches(3, calm.shows(77)), 77);
        let ahead = |clock: &Clock, now: u64| clock.shows(now) as i64 - calm.shows(now) as i64;
        let (skew, fired) = with(FaultKind::Skew);
        assert!(
            ahead(&skew, 0) > 0
                && ahead(&skew, 0) == ahead(&skew, 500 * MS)
                && fired.times(FaultKind::Skew) == 1
        );
        let (drift, _) = with(FaultKind::Drift);
        assert!(
            ahead(&drift, 0) == 0
                && ahead(&drift, 1000 * MS) == 2 * ahead(&drift, 500 * MS)
                && ahead(&drift, 1000 * MS) != 0
        );
        let (forward, _) = with(FaultKind::JumpForward);
        let mut healed = forward.clone();
        healed.heal(0);
        assert_eq!(ahead(&healed, 1000 * MS), 0);
        let (back, _) = with(FaultKind::JumpBack);
        assert!(ahead(&forward, 0) == 0 && ahead(&forward, 1000 * MS) > 0);
        assert!(ahead(&back, 0) == 0 && ahead(&back, 1000 * MS) < 0);
        let (coarse, _) = with(FaultKind::Coalesce);
        assert_eq!(coarse.reaches(0, coarse.shows(21 * MS)), 40 * MS);
    }

    #[test]
    fn a_timer_is_exact_where_the_clock_does_not_drift() {
        for rate in [800, 1000, 1200] {
            let clock = Clock { rate, base: 17, jumps: vec![], grain: 1 };
            for (now, after) in [(0, MS), (777_000, 50 * MS)] {
                let wanted = clock.shows(now) + after;
                let at = clock.reaches(now, wanted);
                assert_eq!(
                    (at, clock.shows(at).cmp(&wanted)),
                    (now + after, rate.cmp(&1000)),
                    "{rate} {now} {after}"
                );
            }
            assert_eq!(clock.reaches(777, 3), 777, "what is past is now");
        }
    }
}
