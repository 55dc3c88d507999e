//! When a replica that serves becomes ready, so that the next member may go. For example, after a
//! restart it reaches slot 900, which the others have reported, and is ready when that is durable.
//!
//! It catches up once after each interruption. A later lag is mere overload, and leaves it ready.

use crate::injected_bug::{Bug, injected};
use crate::machine::Standstill;
use crate::obstacle::Obstacle;

/// How long a replica that has started waits for the first report of each member, in nanoseconds.
/// Those that answer first may lag themselves.
const REPORT_TIMEOUT: u64 = 300_000_000;

pub(super) struct WarmUp {
    stage: Stage,
    report_timeout: u64,
    /// It has applied slots, and a recovery would find none.
    lacks_first_slot: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Behind,
    /// It has caught up with so many slots.
    Storing(u64),
    Done,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Facts {
    pub(super) applied: u64,
    /// The most slots that a replica which answers has reported.
    pub(super) furthest: u64,
    /// How much longer than usual the first report of a member has been under way.
    pub(super) report_wait: Option<u64>,
    /// How many slots a restart would find; `None` if it would lack the state.
    pub(super) durable: Option<u64>,
    pub(super) standstill: Option<Standstill>,
}

impl WarmUp {
    pub(super) fn after_start() -> WarmUp {
        WarmUp { stage: Stage::Behind, report_timeout: REPORT_TIMEOUT, lacks_first_slot: false }
    }

    /// All members begin an epoch at once, so one without power must not keep them waiting.
    pub(super) fn after_change_of_members() -> WarmUp {
        WarmUp { report_timeout: 0, ..WarmUp::after_start() }
    }

    /// Something else keeps the replica from being ready, and the others may go on without it.
    pub(super) fn interrupt(&mut self) {
        self.stage = Stage::Behind;
        self.lacks_first_slot = false;
    }

    /// The replica serves. Returns why it is not ready.
    pub(super) fn review(&mut self, facts: Facts) -> Option<Obstacle> {
        let durable = if injected(Bug::ReadyUnstored) { Some(u64::MAX) } else { facts.durable };
        let Some(durable) = durable else {
            self.interrupt();
            return Some(Obstacle::State);
        };

        // A program that cannot replay the log must not let a rollout go on.
        let is_suspect = self.stage != Stage::Done && facts.standstill.is_some();
        if is_suspect || facts.standstill == Some(Standstill::Long) {
            self.interrupt();
            return Some(Obstacle::Verdict);
        }

        self.lacks_first_slot = durable == 0 && facts.applied > 0;
        let has_reports = facts.report_wait.is_none_or(|wait| wait >= self.report_timeout);
        let is_level = has_reports && facts.applied >= facts.furthest || injected(Bug::ReadyBehind);
        if self.stage == Stage::Behind && is_level {
            self.stage = Stage::Storing(facts.applied);
        }

        match self.stage {
            Stage::Behind => Some(Obstacle::Lag),
            Stage::Storing(slots) if durable < slots => Some(Obstacle::State),
            Stage::Storing(_) | Stage::Done => {
                self.stage = Stage::Done;
                None
            }
        }
    }

    /// Whether it waits for a write. A journal records decisions only with the next vote.
    #[inline]
    pub(super) fn needs_write(&self) -> bool {
        matches!(self.stage, Stage::Storing(_)) || self.lacks_first_slot
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LEVEL: Facts =
        Facts { applied: 9, furthest: 9, report_wait: None, durable: Some(9), standstill: None };

    #[test]
    fn a_replica_is_ready_once_it_has_caught_up_durably() {
        let mut warm_up = WarmUp::after_start();
        for (applied, furthest, durable, obstacle) in [
            (300, 900, Some(300), Some(Obstacle::Lag)),
            (900, 900, Some(800), Some(Obstacle::State)),
            (950, 990, Some(900), None),
            (950, 5000, Some(900), None),
            (5000, 5000, None, Some(Obstacle::State)),
            (5000, 6000, Some(5000), Some(Obstacle::Lag)),
            (6000, 6000, Some(6000), None),
        ] {
            let facts = Facts { applied, furthest, durable, ..LEVEL };
            assert_eq!(warm_up.review(facts), obstacle, "{facts:?}");
        }
    }

    #[test]
    fn the_first_slots_of_a_new_cluster_are_written_without_a_vote() {
        let mut warm_up = WarmUp::after_start();
        for (applied, durable, needs_write) in [(0, 0, false), (2, 0, true), (5, 2, false)] {
            let facts = Facts { applied, furthest: 0, durable: Some(durable), ..LEVEL };
            assert_eq!((warm_up.review(facts), warm_up.needs_write()), (None, needs_write));
        }
    }

    #[test]
    fn a_replica_that_has_started_waits_briefly_for_all_reports() {
        for (mut warm_up, wait, obstacle) in [
            (WarmUp::after_start(), REPORT_TIMEOUT - 1, Some(Obstacle::Lag)),
            (WarmUp::after_start(), REPORT_TIMEOUT, None),
            (WarmUp::after_change_of_members(), 0, None),
        ] {
            assert_eq!(warm_up.review(Facts { report_wait: Some(wait), ..LEVEL }), obstacle);
        }
    }

    #[test]
    fn only_a_ready_replica_stays_ready_during_a_brief_standstill() {
        let mut warm_up = WarmUp::after_start();
        for (standstill, is_ready) in [
            (Some(Standstill::Brief), false),
            (None, true),
            (Some(Standstill::Brief), true),
            (Some(Standstill::Long), false),
        ] {
            let facts = Facts { standstill, ..LEVEL };
            assert_eq!(warm_up.review(facts).is_none(), is_ready, "{standstill:?}");
        }
    }
}
