//! Spends the budget of a search: exhaustive levels, cheapest first, and random walks between them.
//!
//! Example: for Raft the order may be n = 1..4 with two phases, n = 3 with three and four, walks,
//! n = 5 with two, walks, n = 3 with five.

use super::ladder::{Depth, GROWTH, Ladder, Plan};
use super::level::{Level, foldable, level};
use super::walks::{Style, episode};
use super::{End, Event, Origin, Search, Walked};
use crate::limits::Cause;
use crate::options::{CheckError, Options};
use crate::run::batch::Batch;
use crate::run::{Monitor, Sweep, Violation, smallest_of_each};
use crate::scope::Scope;
use crate::walk::Random;
use crate::work::PER_SECOND;

/// Walks get one part of the work for so many parts of exhaustive checks.
const EXHAUSTIVE_PARTS: u64 = 2;

/// The exhaustive work before the first walk. A shallow bug gets a shortest counterexample.
const WORK_BEFORE_WALKS: u64 = PER_SECOND / 5;

/// The least work after which a level is given up, unless the budget is small.
const MIN_CAP: u64 = PER_SECOND / 10;

/// A level is expensive if its estimate exceeds this part of the budget.
const EXPENSIVE: u64 = 6;

/// The least and the most work of an episode of walks.
const QUOTA: (u64, u64) = (PER_SECOND / 100, PER_SECOND);

/// The part of the budget for each of: larger sizes after a fixpoint, the rest of a level with a
/// violation, a smaller counterexample.
const TAIL: u64 = 20;

/// What is known about one number of processes.
pub(super) struct Track {
    pub(super) n: usize,
    /// Whether a check without a search includes this size.
    pub(super) is_default: bool,
    /// The relative work for its walks; 0: it has none.
    pub(super) walk_weight: u64,
    pub(super) ladder: Ladder,
    /// The deepest level that was finished.
    pub(super) best: Option<Sweep>,
    /// Why its base level cannot be finished with any budget.
    pub(super) too_large: Option<CheckError>,
    pub(super) walked: Walked,
    pub(super) walk_work: u64,
}

pub(super) struct Schedule<'a> {
    pub(super) batch: Batch<'a>,
    pub(super) monitor: Monitor<'a>,
    pub(super) search: Search<'a>,
    /// Sorted by size.
    pub(super) tracks: Vec<Track>,
    pub(super) random: Random,
    pub(super) violations: Vec<Violation>,
    pub(super) origin: Origin,
}

impl Schedule<'_> {
    /// Searches until something ends it. `is_refuted` tells whether the finished levels together
    /// show a violation.
    pub(super) fn run(&mut self, is_refuted: &dyn Fn(&Self) -> bool) -> Result<End, CheckError> {
        let (mut budget, mut end) = (self.search.work, End::Budget);
        loop {
            if let Some(end) = self.is_over() {
                return Ok(end);
            }
            let defaults = || self.tracks.iter().filter(|track| track.is_default);
            let is_settled = |track: &Track| track.ladder.is_closed() || track.too_large.is_some();
            if end == End::Budget && defaults().all(is_settled) && self.tracks[0].ladder.is_closed()
            {
                (budget, end) = (budget.min(self.spent() + self.search.work / TAIL), End::Fixpoint);
            }
            if defaults().all(|track| track.ladder.has_base()) && is_refuted(self) {
                return Ok(End::Violation);
            }
            let left = budget.saturating_sub(self.spent());
            let exhaustive = self.spent() - self.walk_work();
            // What the walks are still owed stays theirs.
            let available = left.min(
                (budget / (EXHAUSTIVE_PARTS + 1) * EXHAUSTIVE_PARTS).saturating_sub(exhaustive),
            );
            let Some((k, plan)) = self.cheapest(available) else {
                self.walk_until(self.walk_work() + left)?;
                return Ok(self.is_over().unwrap_or(end));
            };
            let is_required = self.is_required(&self.tracks[k]);
            let cap = plan.estimate.saturating_mul(4).max(MIN_CAP.min(self.search.work / 100));
            // A requested size must be finished. After a short try, and one at fewer phases, it
            // gets all threads and the remaining time.
            let (plan, cap) = match self.tracks[k].ladder.base {
                depth if is_required && self.tracks[k].ladder.spent >= 2 * MIN_CAP => {
                    (Plan { depth, estimate: budget / 3 }, None)
                }
                _ if is_required => (plan, Some(MIN_CAP)),
                _ if self.probe(k, plan).is_some() => (
                    Plan { estimate: self.cost(k, plan), ..plan },
                    Some(self.cost(k, plan).min(available)),
                ),
                _ => (plan, Some(if cap > available / 2 { available } else { cap })),
            };
            let planned = exhaustive + plan.estimate.min(available) / 2;
            if planned > WORK_BEFORE_WALKS {
                self.walk_until((planned / EXHAUSTIVE_PARTS).min(self.walk_work() + left))?;
            }
            if self.is_over().is_none() {
                self.check(k, plan.depth, cap)?;
            }
        }
    }

    pub(super) fn is_over(&self) -> Option<End> {
        if self.violations.is_empty() {
            self.batch.signals.limit().map(End::Limit)
        } else {
            Some(End::Violation)
        }
    }

    pub(super) fn spent(&self) -> u64 {
        self.tracks.iter().map(|track| track.ladder.spent + track.walk_work).sum()
    }

    fn walk_work(&self) -> u64 {
        self.tracks.iter().map(|track| track.walk_work).sum()
    }

    /// Whether the caller named this size, and its base level is neither finished nor impossible.
    fn is_required(&self, track: &Track) -> bool {
        let is_named = self.batch.options.n.is_some() && self.search.max_phases.is_none();
        is_named && !self.search.is_probe && !track.ladder.has_base() && track.too_large.is_none()
    }

    /// The work for a probe of `plan`, if the level is so expensive that it might never get its
    /// turn.
    fn probe(&self, k: usize, plan: Plan) -> Option<u64> {
        self.tracks[k].ladder.probe(plan).filter(|_| plan.estimate > self.search.work / EXPENSIVE)
    }

    /// The expected work for the next try of `plan`.
    fn cost(&self, k: usize, plan: Plan) -> u64 {
        self.probe(k, plan).unwrap_or(plan.estimate)
    }

    /// The next level, unless it is hopeless with the work that is `available`.
    fn cheapest(&self, available: u64) -> Option<(usize, Plan)> {
        let plans = || {
            self.tracks
                .iter()
                .enumerate()
                .flat_map(|(k, track)| track.ladder.plans().map(move |plan| (k, plan)))
        };
        let priority = |(k, plan): &(usize, Plan)| {
            let Track { n, is_default, ladder, .. } = &self.tracks[*k];
            let penalty = match n {
                _ if *is_default
                    && !ladder.has_base()
                    && (*n <= 4 || plan.estimate <= 2 * MIN_CAP) =>
                {
                    1
                }
                // Most deep bugs show with three or four processes, and not with fewer.
                1 => 64,
                2 => 16,
                3 | 4 => 2,
                _ => 6,
            };
            // A counter that grows for ever has no fixpoint.
            let is_doubtful = plan.depth == Depth::Fixpoint && ladder.base != Depth::Fixpoint;
            // Many cheap levels add up, but an expensive failure must not block a cheap level.
            let cost = self.cost(*k, *plan);
            ladder
                .spent
                .min(cost.saturating_mul(4))
                .saturating_add(cost)
                .saturating_mul(if is_doubtful { 2 * penalty } else { penalty })
        };
        let required =
            plans().filter(|(k, _)| self.is_required(&self.tracks[*k])).min_by_key(priority);
        // A level that is not finished still finds the violations within the states that it visits.
        required.or(plans()
            .min_by_key(priority)
            .filter(|(k, plan)| available > 0 && self.cost(*k, *plan) / 3 <= available))
    }

    fn level(
        &self,
        k: usize,
        depth: Depth,
        cap: Option<u64>,
        hurry: bool,
    ) -> Result<Level, CheckError> {
        let unfoldable = self.tracks[..=k]
            .iter()
            .flat_map(|track| &track.best)
            .flat_map(|sweep| &sweep.rows)
            .any(|row| row.unfoldable);
        let options = &Options { hurry, ..self.batch.options.clone() };
        level(
            Batch { options, unfoldable, ..self.batch },
            self.monitor,
            self.tracks[k].n,
            depth,
            cap,
        )
    }

    /// Runs one level until its first violation.
    fn check(&mut self, k: usize, depth: Depth, cap: Option<u64>) -> Result<(), CheckError> {
        let mut first = self.level(k, depth, cap, true)?;
        if first.sweep.violations.is_empty() {
            self.record(k, depth, cap, first);
            return Ok(());
        }
        let (mut smallest, tail) = (k, self.search.work / TAIL);
        for smaller in 0..k {
            if self.tracks[smaller].ladder.finished < Some(depth) {
                let level = self.level(smaller, depth, Some(tail / 2), true)?;
                if !level.sweep.violations.is_empty() {
                    self.tracks[k].ladder.spent += first.cost;
                    (smallest, first) = (smaller, level);
                    break;
                }
                self.record(smaller, depth, Some(tail / 2), level);
            }
        }
        // The complete level has the shortest run, and a result for the other functions.
        let mut complete = self.level(smallest, depth, Some(tail), false)?;
        self.violations = smallest_of_each(
            complete.sweep.violations.drain(..).chain(first.sweep.violations).collect(),
        );
        self.origin = self.origin_of(smallest, depth);
        self.record(
            smallest,
            depth,
            Some(tail),
            Level { cost: first.cost + complete.cost, ..complete },
        );
        Ok(())
    }

    /// Keeps a level, and plans those that follow from it.
    fn record(
        &mut self,
        k: usize,
        depth: Depth,
        cap: Option<u64>,
        Level { sweep, cost, cause }: Level,
    ) {
        let n = self.tracks[k].n;
        let track = &mut self.tracks[k];
        track.ladder.spent += cost;
        if let Some(cause) = cause {
            track.ladder.give_up(depth, cap.filter(|_| cause == Cause::Budget));
            if let (Cause::TooLarge(error), true) = (cause, depth <= track.ladder.base) {
                track.too_large = Some(error);
            }
            return;
        }
        let is_first = !track.ladder.has_base();
        track.ladder.finish(depth, cost);
        let states = sweep.rows.iter().map(|row| row.figures.states).sum();
        let values =
            sweep.rows.iter().filter(|row| row.has_runs()).map(|row| row.bounds.values).min();
        track.best = Some(sweep);
        let phases = if let Depth::Phases(phases) = depth { Some(phases) } else { None };
        if let Some(values) = values.filter(|_| self.violations.is_empty()) {
            (self.search.on_event)(Event::Finished {
                scope: Scope { n, values, phases, all_parameters: true },
                states,
                spent: super::duration(self.spent()),
            });
        }
        if let Some(next) =
            self.tracks.get_mut(k + 1).filter(|next| is_first && next.ladder.spent == 0)
        {
            next.ladder
                .offer(Plan { depth: next.ladder.base, estimate: cost.saturating_mul(GROWTH) });
        }
        // A fixpoint is tried only if the next smaller size has one.
        for k in k..self.tracks.len().min(k + 2) {
            let is_next =
                k.checked_sub(1).is_none_or(|smaller| self.tracks[smaller].ladder.is_closed());
            let Track { n, ladder, .. } = &mut self.tracks[k];
            if is_next
                && ladder.has_base()
                && self.search.max_phases.is_none()
                && foldable(self.batch, *n).is_some()
            {
                ladder.offer(Plan { depth: Depth::Fixpoint, estimate: ladder.spent / 4 });
            }
        }
    }

    /// The bounds with which a check shows the violations of a level again.
    fn origin_of(&self, k: usize, depth: Depth) -> Origin {
        match depth {
            _ if depth == self.tracks[k].ladder.base => Origin::Bounds { phases: None },
            Depth::Phases(phases) if self.batch.facts.uses_round => {
                Origin::Bounds { phases: Some(phases) }
            }
            _ => Origin::Search,
        }
    }

    /// Walks until their total work is `target`, or one finds a violation.
    fn walk_until(&mut self, target: u64) -> Result<(), CheckError> {
        while self.walk_work() + QUOTA.0 <= target && self.is_over().is_none() {
            let open = self
                .tracks
                .iter()
                .enumerate()
                .filter(|(_, track)| track.walk_weight > 0 && !track.ladder.is_closed());
            let Some((k, track)) =
                open.min_by_key(|(_, track)| (track.walk_work + QUOTA.0) / track.walk_weight)
            else {
                break;
            };
            let long = 2 * track.n + 2;
            let beyond = match self.random.below(10) {
                0..=4 => 1 + self.random.below(3),
                5..=8 => long,
                _ => 8 * long,
            };
            let quota =
                (track.walk_work / 2).clamp(QUOTA.0, QUOTA.1).min(target - self.walk_work());
            self.walk(k, track.ladder.phases() + beyond, quota)?;
            if !self.violations.is_empty() {
                self.origin = Origin::Walk;
                self.shorten()?;
            }
        }
        Ok(())
    }

    fn walk(&mut self, k: usize, phases: usize, quota: u64) -> Result<(), CheckError> {
        let track = &mut self.tracks[k];
        (self.search.on_event)(Event::Walking { n: track.n, phases });
        let episode =
            episode(self.batch, track.n, phases, quota, Style::Branching, &mut self.random)?
                .unwrap_or_default();
        // An episode without a system costs its quota too, so that the search ends.
        track.walk_work += episode.work.max(quota);
        track.walked.runs += episode.walks;
        track.walked.phases = track
            .walked
            .phases
            .max(episode.depth.div_ceil(self.batch.machine.algorithm().rounds.len()));
        self.violations =
            smallest_of_each(self.violations.drain(..).chain(episode.violations).collect());
        Ok(())
    }

    /// Looks for a violation with fewer processes or fewer phases than the one that a walk has
    /// found.
    fn shorten(&mut self) -> Result<(), CheckError> {
        let (rounds, work) = (self.batch.machine.algorithm().rounds.len(), self.search.work / TAIL);
        let until = self.spent() + work;
        while self.spent() < until && !self.batch.signals.stopped() {
            let run = &self.violations[0].run;
            let found = run.rounds.len().div_ceil(rounds);
            let phases =
                |track: &Track| if track.n == run.n { found.saturating_sub(1) } else { found };
            let is_open = |track: &Track| {
                track.n <= run.n
                    && !track.ladder.is_closed()
                    && phases(track) > track.ladder.phases()
            };
            let smaller: Vec<(usize, usize)> = self
                .tracks
                .iter()
                .enumerate()
                .filter(|(_, track)| is_open(track))
                .map(|(k, track)| (k, phases(track)))
                .collect();
            if smaller.is_empty() {
                break;
            }
            let (k, phases) = *self.random.pick(&smaller);
            self.walk(k, phases, (work / 4).max(QUOTA.0))?;
        }
        Ok(())
    }
}
