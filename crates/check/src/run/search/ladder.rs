//! Plans the exhaustive checks of one number of processes: which depth comes next, and what it will
//! probably cost.
//!
//! Example: if three phases cost ten times as much as two, four are estimated at ten times three.
//! If they cost less than twice as much, the next check skips some phases, so that the repeated
//! work stays a constant fraction.

/// The most phases of an exhaustive check within a search.
pub(super) const MAX_PHASES: usize = 256;

/// The estimated factor between the costs of neighbouring sizes or depths, until one is measured.
pub(super) const GROWTH: u64 = 8;

/// A probe may cost so many times the level before it.
const PROBE_FACTOR: u64 = 3;

/// The extent of an exhaustive check. A larger one includes a smaller one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Depth {
    Phases(usize),
    /// Until no new state appears.
    Fixpoint,
}

/// An exhaustive check that has not been run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Plan {
    pub(super) depth: Depth,
    pub(super) estimate: u64,
}

/// The checks of one number of processes.
#[derive(Debug)]
pub(super) struct Ladder {
    /// The depth of a check that is given only this size.
    pub(super) base: Depth,
    max_phases: usize,
    /// The phases and the cost of the last bounded check that was finished.
    last: Option<(usize, u64)>,
    bounded: Option<Plan>,
    /// The work for a probe of `bounded`, until it has been tried.
    probe: Option<u64>,
    /// The estimate for the fixpoint, if it is worth a try.
    fixpoint: Option<u64>,
    pub(super) finished: Option<Depth>,
    /// Includes the checks that were given up.
    pub(super) spent: u64,
}

impl Ladder {
    /// A ladder without a plan.
    pub(super) fn new(base: Depth, max_phases: usize) -> Ladder {
        Ladder {
            base,
            max_phases,
            last: None,
            bounded: None,
            probe: None,
            fixpoint: None,
            finished: None,
            spent: 0,
        }
    }

    /// Plans a check, unless one of its kind is planned or it adds nothing.
    pub(super) fn offer(&mut self, plan: Plan) {
        match plan.depth {
            _ if self.finished >= Some(plan.depth) => {}
            Depth::Fixpoint => self.fixpoint = self.fixpoint.or(Some(plan.estimate)),
            Depth::Phases(phases) => {
                self.bounded = self.bounded.or(Some(plan).filter(|_| phases <= self.max_phases))
            }
        }
    }

    pub(super) fn plans(&self) -> impl Iterator<Item = Plan> + use<> {
        self.bounded
            .into_iter()
            .chain(self.fixpoint.map(|estimate| Plan { depth: Depth::Fixpoint, estimate }))
    }

    /// The work for a *probe*: a first try of `plan` that is not expected to finish. It covers the
    /// first rounds of the next phase, or the first initial configurations, at a fraction of the
    /// cost.
    pub(super) fn probe(&self, plan: Plan) -> Option<u64> {
        self.probe
            .filter(|probe| Some(plan) == self.bounded && self.has_base() && *probe < plan.estimate)
    }

    pub(super) fn has_base(&self) -> bool {
        self.finished >= Some(self.base)
    }

    pub(super) fn is_closed(&self) -> bool {
        self.finished == Some(Depth::Fixpoint)
    }

    /// The phases that were finished, for a ladder that is not closed.
    pub(super) fn phases(&self) -> usize {
        self.last.map_or(0, |(phases, _)| phases)
    }

    /// Records a check that was finished at this cost.
    pub(super) fn finish(&mut self, depth: Depth, cost: u64) {
        (self.finished, self.bounded) = (Some(depth), None);
        let Depth::Phases(phases) = depth else { return self.fixpoint = None };
        let (step, factor) =
            match self.last.map(|(before, then)| (phases - before, cost.div_ceil(then.max(1)))) {
                None => (1, GROWTH),
                Some((step, ..=2)) => (2 * step, 3),
                Some((step @ 2.., factor @ GROWTH..)) => (step / 2, factor.isqrt() + 1),
                Some((step, factor)) => (step, factor),
            };
        (self.last, self.probe) = (Some((phases, cost)), Some(cost.saturating_mul(PROBE_FACTOR)));
        let limit = match self.base {
            Depth::Phases(base) if phases < base => base,
            _ => self.max_phases,
        };
        self.offer(Plan {
            depth: Depth::Phases((phases + step).min(limit)),
            estimate: cost.saturating_mul(factor),
        });
    }

    /// Records that a check needs more than `cap`; `None`: it exceeds a limit of the checker,
    /// whatever it may cost.
    pub(super) fn give_up(&mut self, depth: Depth, cap: Option<u64>) {
        let (retry, next) = (cap.map(|cap| cap.saturating_mul(3)), self.phases() + 1);
        let shallower = Plan { depth: Depth::Phases(next), estimate: cap.map_or(0, |cap| cap / 4) };
        match depth {
            Depth::Fixpoint => {
                self.fixpoint = retry;
                if self.base == Depth::Fixpoint && self.last.is_none() {
                    self.offer(shallower);
                }
            }
            Depth::Phases(phases) => {
                self.probe = None;
                self.bounded = if phases > next {
                    Some(shallower)
                } else {
                    retry.map(|estimate| Plan { depth, estimate })
                };
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The depths that a ladder finishes, and its work, if `cost` is the cost of so many phases and
    /// no check may cost more than `cap`.
    fn climb(base: usize, cap: u64, cost: fn(u64) -> u64) -> (Vec<usize>, u64) {
        let (mut ladder, mut finished) = (Ladder::new(Depth::Phases(base), MAX_PHASES), vec![]);
        ladder.offer(Plan { depth: ladder.base, estimate: 1 });
        while let Some(Plan { depth: depth @ Depth::Phases(phases), .. }) =
            ladder.plans().find(|plan| plan.estimate <= 2 * cap)
        {
            ladder.spent += cost(phases as u64).min(cap);
            if cost(phases as u64) > cap {
                ladder.give_up(depth, Some(cap));
            } else {
                ladder.finish(depth, cost(phases as u64));
                finished.push(phases);
            }
        }
        (finished, ladder.spent)
    }

    #[test]
    fn the_steps_follow_the_growth_of_the_cost() {
        assert_eq!(climb(2, 100_000, |phases| 10u64.pow(phases as u32)).0, [2, 3, 4, 5]);
        assert_eq!(climb(4, 100, |phases| 10u64.pow(phases as u32)).0, [1, 2]);
        let (finished, spent) = climb(2, u64::MAX / 8, |phases| 100 * phases);
        assert_eq!(finished.last(), Some(&MAX_PHASES));
        assert!(spent < 4 * 100 * MAX_PHASES as u64, "{finished:?}");
    }
}
