//! Divides the budget of a search between three kinds of jobs, which run side by side.
//!
//! Each lane has a clock: its work, divided by its pace. Results are recorded in the order of these
//! clocks, so the order does not depend on the threads.
//!
//! Example: Raft spends up to about half of its budget on the safety of n = 3, a sixth on the other
//! levels, and the rest on walks. What the first lane cannot use goes to the others.

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Lane {
    /// The levels that the deep lane does not take, cheapest first.
    Broad,
    /// The levels of the deep track.
    Deep,
    /// Episodes of the sampler.
    Samples,
}

/// The percentages of the budget for the deep lane: while it is shallow, and from [`MANY_PHASES`].
const DEEP_PERCENT: (u64, u64) = (55, 25);
pub(super) const MANY_PHASES: usize = 6;

/// The least percentage for the broad lane.
const BROAD_PERCENT: u64 = 15;

/// The percentage up to which the broad lane takes over what the deep lane leaves.
const EXHAUSTIVE_PERCENT: u64 = 60;

/// In place of these three, while the deep track of an algorithm with handlers is shallow.
const HANDLER_PERCENTS: (u64, u64, u64) = (10, 8, 18);

/// The work of each lane.
pub(super) struct Lanes {
    budget: u64,
    spent: [u64; 3],
    /// The most that the unrecorded jobs may take.
    reserved: [u64; 3],
    /// The most that the deep lane may spend; `None` if it has no level to run.
    deep_limit: Option<u64>,
    has_handlers: bool,
    /// The deep track has fewer than [`MANY_PHASES`].
    is_shallow: bool,
    /// The threads of the samples. Each but the first adds the budget once more, for them alone.
    threads: u64,
}

impl Lanes {
    pub(super) fn new(budget: u64, has_handlers: bool, threads: usize) -> Lanes {
        Lanes {
            budget,
            spent: [0; 3],
            reserved: [0; 3],
            deep_limit: None,
            has_handlers,
            is_shallow: true,
            threads: threads as u64,
        }
    }

    pub(super) fn has_handlers(&self) -> bool {
        self.has_handlers
    }

    pub(super) fn spent(&self) -> u64 {
        self.spent.iter().sum()
    }

    pub(super) fn spent_by(&self, lane: Lane) -> u64 {
        self.spent[lane as usize]
    }

    /// Lowers the budget to what is spent and `work` more.
    pub(super) fn end_after(&mut self, work: u64) {
        self.budget = self.budget.min(self.spent() + work);
        self.threads = 1;
    }

    /// Keeps a share for the deep track, which has finished so many phases; `None` releases it.
    pub(super) fn set_deep(&mut self, phases: Option<usize>) {
        self.is_shallow = phases.map_or(self.is_shallow, |phases| phases < MANY_PHASES);
        self.deep_limit = phases.map(|_| self.part(self.percents().0));
    }

    /// The most work for a further job of `lane`.
    pub(super) fn available(&self, lane: Lane) -> u64 {
        let deep = self.taken(Lane::Deep).max(self.deep_limit.unwrap_or(0));
        let (_, broad, exhaustive) = self.percents();
        let broad_limit = self.part(exhaustive).saturating_sub(deep).max(self.part(broad));
        let total = self.budget.saturating_mul(self.threads);
        let limit = match lane {
            Lane::Deep => deep,
            Lane::Broad => broad_limit,
            // The share of the broad lane is free once no level is running or planned.
            Lane::Samples if self.reserved[..Lane::Samples as usize] == [0, 0] => total,
            Lane::Samples => total.saturating_sub(deep + broad_limit),
        };

        let taken: u64 = self.spent.iter().chain(&self.reserved).sum();
        limit.saturating_sub(self.taken(lane)).min(total.saturating_sub(taken))
    }

    /// Reserves `cap` for a job, and returns the time on the lane's clock at which it should end.
    pub(super) fn start(&mut self, lane: Lane, estimate: u64, cap: u64) -> u64 {
        let pace = match lane {
            Lane::Broad => 1,
            Lane::Deep => 2,
            Lane::Samples => self.threads,
        };
        let due = (self.taken(lane) + estimate) / pace;
        self.reserved[lane as usize] += cap;
        due
    }

    /// Replaces the reservation of a job by its cost.
    pub(super) fn finish(&mut self, lane: Lane, cap: u64, cost: u64) {
        self.reserved[lane as usize] -= cap;
        self.spent[lane as usize] += cost;
    }

    fn taken(&self, lane: Lane) -> u64 {
        self.spent[lane as usize] + self.reserved[lane as usize]
    }

    /// Those of the deep lane, the least of the broad lane, and the most of both.
    fn percents(&self) -> (u64, u64, u64) {
        match (self.is_shallow, self.has_handlers) {
            (true, true) => HANDLER_PERCENTS,
            (true, false) => (DEEP_PERCENT.0, BROAD_PERCENT, EXHAUSTIVE_PERCENT),
            (false, _) => (DEEP_PERCENT.1, BROAD_PERCENT, EXHAUSTIVE_PERCENT),
        }
    }

    fn part(&self, percent: u64) -> u64 {
        self.budget / 100 * percent
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_lane_leaves_goes_to_the_others() {
        let mut lanes = Lanes::new(100, false, 1);
        let available =
            |lanes: &Lanes| [Lane::Deep, Lane::Broad, Lane::Samples].map(|k| lanes.available(k));

        lanes.set_deep(Some(3));
        lanes.start(Lane::Deep, 5, 20);
        assert_eq!(available(&lanes), [35, 15, 30]);

        lanes.finish(Lane::Deep, 20, 10);
        lanes.set_deep(None);
        lanes.start(Lane::Broad, 1, 7);
        assert_eq!(available(&lanes), [0, 43, 40]);

        lanes.finish(Lane::Broad, 7, 5);
        assert_eq!(lanes.available(Lane::Samples), 85);
    }

    #[test]
    fn samples_get_what_shallow_levels_of_handlers_cannot_use_and_all_further_threads() {
        let mut lanes = Lanes::new(100, true, 3);
        let available =
            |lanes: &Lanes| [Lane::Deep, Lane::Broad, Lane::Samples].map(|k| lanes.available(k));

        lanes.set_deep(Some(3));
        lanes.start(Lane::Deep, 1, 1);
        assert_eq!(available(&lanes), [9, 8, 282]);

        lanes.set_deep(Some(MANY_PHASES));
        assert_eq!(available(&lanes), [24, 35, 240]);
    }
}
