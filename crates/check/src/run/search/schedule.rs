//! Spends the budget of a search: plans the jobs of its lanes, and records their results.
//!
//! Only the calling thread plans and records, in an order that follows from counted work. Other
//! threads merely run planned jobs early.
//!
//! Example: for Raft the order may be n = 1..3 with two phases, the safety of n = 3 with one to five
//! phases, walks, n = 4 with two phases, walks, the safety of n = 3 with six.

use super::episode::{Episode, Style, has_events, has_handlers};
use super::job::{Attempt, Done, Job, run_sample};
use super::ladder::{Depth, GROWTH, Plan};
use super::lanes::{Lane, Lanes, MANY_PHASES};
use super::level::{Level, foldable};
use super::pool::{Pool, Ticket, with_pool};
use super::sampler::{MIN_QUOTA, Sample, Sampler};
use super::track::{Extent, Track, tracks};
use super::{End, Event, Origin, Search, Strategies};
use crate::limits::{Cause, Signals};
use crate::options::CheckError;
use crate::run::batch::Batch;
use crate::run::closure::closing_facts;
use crate::run::{Monitor, smallest_of_each};
use crate::scope::Scope;
use crate::violation::Violation;
use crate::work::PER_SECOND;
use std::sync::atomic::AtomicBool;

/// The work of the broad lane before the others begin. A shallow bug gets a shortest
/// counterexample, and a small algorithm needs no other lane.
const HEAD_START: u64 = PER_SECOND / 5;

/// The least work after which a level is given up, unless the budget is small.
const MIN_CAP: u64 = PER_SECOND / 10;

/// A level is given up after so many times its estimate: in general, and the next one of the deep
/// track.
const CAP_FACTOR: u64 = 4;
const DEEP_CAP_FACTOR: u64 = 12;

/// A level is expensive if its estimate exceeds this part of the budget.
const EXPENSIVE: u64 = 6;

/// The part of the budget for each of: larger sizes after a fixpoint, the rest of a level with a
/// violation, a smaller counterexample.
const TAIL: u64 = 20;

/// The part of the budget for each size with an empty role, once the broad lane has ended.
const EMPTY_ROLE: u64 = 200;

/// The most episodes that are planned ahead for each sampler. Each lane of levels has one job at a
/// time.
const PENDING_SAMPLES: usize = 6;

pub(super) struct Schedule<'a> {
    pub(super) batch: Batch<'a>,
    pub(super) monitor: Monitor<'a>,
    pub(super) search: Search<'a>,
    /// The full tracks by size, and then the narrower ones.
    pub(super) tracks: Vec<Track>,
    pub(super) sampler: Sampler,
    pub(super) violations: Vec<Violation>,
    pub(super) origin: Origin,
    lanes: Lanes,
    pending: Vec<Pending>,
    /// The head start is over.
    uses_all_lanes: bool,
    /// Why the search ends if it finds nothing and is not interrupted.
    end: End,
}

/// A job whose result has not been recorded.
struct Pending {
    job: Job,
    lane: Lane,
    ticket: Ticket,
    /// Its place in the order of recording.
    due: u64,
    reserved: u64,
}

type Jobs<'p> = Pool<'p, Job, Result<Done, CheckError>>;

impl<'a> Schedule<'a> {
    pub(super) fn new(
        batch: Batch<'a>,
        monitor: Monitor<'a>,
        search: Search<'a>,
    ) -> Result<Schedule<'a>, CheckError> {
        let tracks = tracks(batch, search)?;
        let is_fed = has_events(batch) && !search.is_probe;
        let search = Search { samplers: if is_fed { search.samplers } else { 1 }, ..search };
        let has_handlers = search.strategies == Strategies::All && has_handlers(batch);
        Ok(Schedule {
            batch,
            monitor,
            search,
            sampler: Sampler::new(batch, search, &tracks),
            tracks,
            violations: vec![],
            origin: Origin::Bounds { phases: None },
            lanes: Lanes::new(search.work, has_handlers, search.samplers),
            pending: vec![],
            uses_all_lanes: false,
            end: End::Budget,
        })
    }

    /// Searches until something ends it. `is_refuted` tells whether the finished levels together
    /// show a violation.
    pub(super) fn run(&mut self, is_refuted: &dyn Fn(&Self) -> bool) -> Result<End, CheckError> {
        let is_closed = AtomicBool::new(false);
        let signals = Signals { late: Some(&is_closed), ..self.batch.signals };
        let batch = Batch { signals, ..self.batch };
        let sampled = Batch { machine: self.search.sampled.unwrap_or(batch.machine), ..batch };
        let progress = self.monitor.progress;
        let run = |job: Job| job.run(batch, sampled, Monitor::default().on_progress(progress));

        let threads = batch.options.threads.min(self.max_pending_samples() + 2);
        match with_pool(threads, &is_closed, &run, |pool| self.spend(pool, is_refuted))? {
            Some(Done::Level(attempt, level)) => self.refine(attempt, *level)?,
            Some(Done::Sample(sample, episode)) => {
                self.add_episode(sample, episode);
                self.origin = Origin::Walk;
                self.shorten(sample.style)?;
            }
            None => {}
        }
        Ok(self.is_over().unwrap_or(self.end))
    }

    pub(super) fn is_over(&self) -> Option<End> {
        if self.violations.is_empty() && self.end != End::Violation {
            self.batch.signals.limit().map(End::Limit)
        } else {
            Some(End::Violation)
        }
    }

    pub(super) fn spent(&self) -> u64 {
        self.lanes.spent()
    }

    /// The tracks that decide the verdict.
    pub(super) fn full_tracks(&self) -> &[Track] {
        &self.tracks[..self.tracks.partition_point(Track::is_full)]
    }

    /// Runs jobs until one has a violation, which it returns without recording it.
    fn spend(
        &mut self,
        pool: &Jobs<'_>,
        is_refuted: &dyn Fn(&Self) -> bool,
    ) -> Result<Option<Done>, CheckError> {
        loop {
            // After an interrupt the pending jobs end at once, and those that were finished count.
            if self.is_over().is_none() {
                self.plan(pool);
            }
            let Some(next) = (0..self.pending.len()).min_by_key(|k| self.pending[*k].due) else {
                return Ok(None);
            };
            let Pending { job, lane, ticket, reserved, .. } = self.pending.remove(next);
            if let Job::Sample(Sample { n, phases, .. }) = job {
                (self.search.on_event)(Event::Walking { n, phases });
            }

            let done = pool.result(ticket)?;
            let (cost, violations) = match &done {
                Done::Level(_, level) => (level.cost, &level.sweep.violations),
                Done::Sample(_, episode) => (episode.work, &episode.violations),
            };
            self.lanes.finish(lane, reserved, cost);
            if !violations.is_empty() {
                return Ok(Some(done));
            }

            match done {
                Done::Sample(sample, episode) => self.add_episode(sample, episode),
                Done::Level(attempt, level) => {
                    self.record(attempt, *level);
                    if self.defaults().all(|track| track.ladder.has_base()) && is_refuted(self) {
                        self.end = End::Violation;
                        return Ok(None);
                    }
                }
            }
        }
    }

    fn defaults(&self) -> impl Iterator<Item = &Track> {
        self.tracks.iter().filter(|track| track.is_default)
    }

    /// Gives every lane the jobs that it can take.
    fn plan(&mut self, pool: &Jobs<'_>) {
        let is_settled = |track: &Track| track.ladder.is_closed() || track.too_large.is_some();
        if self.end == End::Budget
            && self.defaults().all(is_settled)
            && self.tracks[0].ladder.is_closed()
        {
            self.end = End::Fixpoint;
            self.lanes.end_after(self.search.work / TAIL);
        }

        if !self.uses_all_lanes {
            let spent = self.lanes.spent_by(Lane::Broad);
            let head_start = HEAD_START.min(self.search.work / 5);
            match self.next_broad().filter(|(_, estimate)| spent + estimate / 2 <= head_start) {
                Some((attempt, estimate)) => {
                    return self.submit(pool, Lane::Broad, Job::Level(attempt), estimate);
                }
                None => self.end_head_start(),
            }
        }

        if self.count_pending(Lane::Deep) == 0 {
            self.plan_deep(pool);
        }
        if self.count_pending(Lane::Broad) == 0
            && let Some((attempt, estimate)) =
                self.next_broad().or_else(|| self.next_with_empty_role())
        {
            self.submit(pool, Lane::Broad, Job::Level(attempt), estimate);
        }
        while self.count_pending(Lane::Samples) < self.max_pending_samples()
            && let Some(sample) =
                self.sampler.next(&self.tracks, self.lanes.available(Lane::Samples))
        {
            self.submit(pool, Lane::Samples, Job::Sample(sample), sample.quota);
        }
    }

    /// Gives the deep lane to the first deep track that can use it. All but the last pass it on
    /// once they have many phases. So does the last one while the verdict lacks its first level.
    fn plan_deep(&mut self, pool: &Jobs<'_>) {
        let last =
            self.tracks.iter().rposition(|track| track.is_deep).filter(|_| !self.lacks_verdict());
        for (k, track) in self.tracks.iter().enumerate().filter(|(_, track)| track.is_deep) {
            let phases = track.ladder.phases();
            if self.is_required(track)
                || !self.is_idle(k)
                || phases >= MANY_PHASES && Some(k) != last
            {
                continue;
            }

            self.lanes.set_deep(Some(phases));
            if let Some((attempt, estimate)) = self.next_deep(k) {
                return self.submit(pool, Lane::Deep, Job::Level(attempt), estimate);
            }
        }
        self.lanes.set_deep(None);
    }

    /// Whether the smallest size can still get its default phases. Without them nothing holds.
    fn lacks_verdict(&self) -> bool {
        let first = &self.tracks[0];
        !first.ladder.has_base() && first.too_large.is_none()
    }

    /// Starts the tracks that do not wait for smaller sizes.
    fn end_head_start(&mut self) {
        self.uses_all_lanes = true;
        for track in self.tracks.iter_mut().filter(|track| track.is_deep || !track.is_full()) {
            if track.ladder.spent == 0 {
                track.ladder.offer(Plan { depth: track.ladder.base, estimate: 0 });
            }
        }
    }

    fn max_pending_samples(&self) -> usize {
        PENDING_SAMPLES * self.search.samplers
    }

    fn count_pending(&self, lane: Lane) -> usize {
        self.pending.iter().filter(|pending| pending.lane == lane).count()
    }

    fn submit(&mut self, pool: &Jobs<'_>, lane: Lane, job: Job, estimate: u64) {
        let reserved = match job {
            Job::Level(attempt) => attempt.cap.unwrap_or(estimate),
            Job::Sample(sample) => sample.quota,
        };
        // With handlers, a level without a cap may never end. All samples come before it.
        let is_endless =
            matches!(job, Job::Level(Attempt { cap: None, .. })) && self.lanes.has_handlers();
        let estimate = if is_endless { self.search.work } else { estimate.min(reserved) };
        let due = self.lanes.start(lane, estimate, reserved);
        self.pending.push(Pending { job, lane, ticket: pool.submit(job, estimate), due, reserved });
    }

    /// Whether track `k` has no pending job.
    fn is_idle(&self, k: usize) -> bool {
        !self.pending.iter().any(|it| matches!(it.job, Job::Level(attempt) if attempt.track == k))
    }

    /// Whether the caller named this size, and its base level is neither finished nor impossible.
    fn is_required(&self, track: &Track) -> bool {
        let is_named = self.batch.options.n.is_some() && self.search.max_phases.is_none();
        let is_open = !track.ladder.has_base() && track.too_large.is_none();
        is_named && !self.search.is_probe && track.is_full() && is_open
    }

    /// The plans of track `k`. It has none if a wider track has seen all its states.
    fn plans(&self, k: usize) -> impl Iterator<Item = (usize, Plan)> {
        let Track { n, extent, ladder, .. } = &self.tracks[k];
        let is_wider = |other: &&Track| other.n == *n && other.extent > *extent;
        let is_covered = self.tracks.iter().filter(is_wider).any(|wider| wider.ladder.is_closed());
        ladder.plans().filter(move |_| !is_covered).map(move |plan| (k, plan))
    }

    /// The next level of the broad lane with its estimate, unless it is hopeless.
    fn next_broad(&self) -> Option<(Attempt, u64)> {
        let available = self.lanes.available(Lane::Broad);
        // The deep track is idle only before its lane begins, and after that lane has given it up.
        let plans =
            || (0..self.tracks.len()).filter(|k| self.is_idle(*k)).flat_map(|k| self.plans(k));
        let priority = |(k, plan): &(usize, Plan)| self.priority(*k, *plan);

        let required = plans().filter(|(k, _)| self.is_required(&self.tracks[*k]));
        if let Some((k, plan)) = required.min_by_key(priority) {
            // A requested size must be finished. After a short try, and one at fewer phases, it
            // gets all threads and the remaining time.
            let ladder = &self.tracks[k].ladder;
            return Some(if ladder.spent >= 2 * MIN_CAP {
                (self.attempt(k, ladder.base, None), self.search.work / 4)
            } else {
                (self.attempt(k, plan.depth, Some(MIN_CAP)), plan.estimate)
            });
        }

        // A level that is not finished still finds the violations within the states that it visits.
        // An estimate may be far too high: only the first level tries to fold the round number.
        let is_worth_trying = |(k, plan): &(usize, Plan)| {
            self.cost(*k, *plan) / 3 <= available || *k == 0 && self.lacks_verdict()
        };
        let first = plans().filter(|(k, _)| *k == 0 && self.lacks_verdict()).min_by_key(priority);
        let cheapest = plans().min_by_key(priority)?;

        // Larger sizes must not use up what the verdict needs.
        let is_expensive = self.cost(cheapest.0, cheapest.1) > MIN_CAP;
        let next = first.filter(|_| is_expensive).unwrap_or(cheapest);
        let (k, plan) = Some(next).filter(|it| available > 0 && is_worth_trying(it))?;
        let cap = self
            .probe(k, plan)
            .unwrap_or_else(|| self.cap(plan.estimate.saturating_mul(CAP_FACTOR), available));
        Some((self.attempt(k, plan.depth, Some(cap.min(available))), self.cost(k, plan)))
    }

    /// The same for the sizes with an empty role. They come last, but cost so little that they do
    /// not depend on what the other levels have left.
    fn next_with_empty_role(&self) -> Option<(Attempt, u64)> {
        let least = self.batch.facts.sizes.least();
        let smaller = 0..self.full_tracks().partition_point(|track| track.n < least);

        smaller.filter(|k| self.is_idle(*k)).flat_map(|k| self.plans(k)).find_map(|(k, plan)| {
            let left = (self.search.work / EMPTY_ROLE).checked_sub(self.tracks[k].ladder.spent)?;
            (plan.estimate < left).then(|| (self.attempt(k, plan.depth, Some(left)), plan.estimate))
        })
    }

    /// The same for the deep track `k`.
    fn next_deep(&self, k: usize) -> Option<(Attempt, u64)> {
        let available = Some(self.lanes.available(Lane::Deep)).filter(|work| *work > 0)?;
        let ladder = &self.tracks[k].ladder;
        let affordable = self.plans(k).filter(|(_, plan)| plan.estimate / 2 <= available);
        let Some((_, plan)) = affordable.min_by_key(|(k, plan)| self.priority(*k, *plan)) else {
            let (plan, cap) = self.plans(k).find_map(|(_, p)| Some((p, ladder.probe(p)?)))?;
            return (cap <= available).then(|| (self.attempt(k, plan.depth, Some(cap)), cap));
        };

        // One more phase has no cheaper alternative, so it is given up only if its estimate is far
        // too low.
        let is_next = plan.depth == Depth::Phases(ladder.phases() + 1);
        let factor = if is_next { DEEP_CAP_FACTOR } else { CAP_FACTOR };
        let cap = self.cap(plan.estimate.saturating_mul(factor), available);
        Some((self.attempt(k, plan.depth, Some(cap)), plan.estimate))
    }

    /// The work after which a level is given up: `wanted`, unless a second try would be hopeless.
    fn cap(&self, wanted: u64, available: u64) -> u64 {
        let cap = wanted.max(MIN_CAP.min(self.search.work / 100));
        if cap > available / 2 { available } else { cap }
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

    /// The plan with the least result comes first.
    fn priority(&self, k: usize, plan: Plan) -> u64 {
        let Track { n, extent, is_default, ladder, .. } = &self.tracks[k];
        let least = self.batch.facts.sizes.least();
        let is_small = *n <= least.max(4) || plan.estimate <= 2 * MIN_CAP;
        let penalty = match n {
            _ if *is_default && !ladder.has_base() && is_small => 1,
            // Little happens while a role is empty.
            _ if *n < least => 1024,
            2.. if *n == least && *extent != Extent::OneValue => 2,
            // Most deep bugs show with three or four processes, and not with fewer.
            1 => 64,
            2 => 16,
            _ if *extent == Extent::OneValue => 16,
            3 | 4 => 2,
            _ => 6,
        };
        // A counter that grows for ever has no fixpoint.
        let is_doubtful = plan.depth == Depth::Fixpoint && ladder.base != Depth::Fixpoint;

        // Many cheap levels add up, but an expensive failure must not block a cheap level.
        let cost = self.cost(k, plan);
        let expected = ladder.spent.min(cost.saturating_mul(4)).saturating_add(cost);
        expected.saturating_mul(if is_doubtful { 2 * penalty } else { penalty })
    }

    /// A level of track `k` that ends at its first violation.
    fn attempt(&self, k: usize, depth: Depth, cap: Option<u64>) -> Attempt {
        let Track { n, extent, .. } = self.tracks[k];
        let smaller = self.full_tracks().iter().filter(|track| track.n <= n);
        let mut rows = smaller.flat_map(|track| &track.best).flat_map(|sweep| &sweep.rows);
        let unfoldable = rows.any(|row| row.unfoldable);
        Attempt { track: k, n, extent, depth, cap, hurry: true, unfoldable }
    }

    /// Runs a level on the calling thread.
    fn run_now(&mut self, attempt: Attempt) -> Result<Level, CheckError> {
        let level = attempt.run(self.batch, self.monitor)?;
        self.lanes.finish(Lane::Broad, 0, level.cost);
        Ok(level)
    }

    /// Looks for the violation of a level with fewer processes, and for its shortest run.
    fn refine(&mut self, mut found: Attempt, mut first: Level) -> Result<(), CheckError> {
        let Attempt { n, extent, depth, .. } = found;
        let tail = self.search.work / TAIL;
        for k in 0..self.full_tracks().partition_point(|track| track.n < n) {
            let is_possible = depth != Depth::Fixpoint
                || !self.batch.facts.uses_round
                || foldable(self.batch, self.tracks[k].n).is_some();
            if is_possible && self.tracks[k].ladder.finished < Some(depth) {
                let smaller = Attempt { extent, ..self.attempt(k, depth, Some(tail / 2)) };
                let level = self.run_now(smaller)?;
                if !level.sweep.violations.is_empty() {
                    (found, first) = (smaller, level);
                    break;
                }
                self.record(smaller, level);
            }
        }

        // The complete level has the shortest run, and a result for the other functions.
        let attempt = Attempt { cap: Some(tail), hurry: false, ..found };
        let mut complete = self.run_now(attempt)?;
        let violations = complete.sweep.violations.drain(..).chain(first.sweep.violations);
        self.violations = smallest_of_each(violations.collect());
        // A check with these bounds does not end at a violation, so it may reach a limit first.
        self.origin = if complete.cause.is_none() { self.origin_of(found) } else { Origin::Search };
        self.record(attempt, complete);
        Ok(())
    }

    /// Keeps a level, and plans those that follow from it.
    fn record(&mut self, attempt: Attempt, Level { sweep, cost, depth, cause }: Level) {
        let Attempt { track: k, n, extent, cap, .. } = attempt;
        let track = &mut self.tracks[k];
        // A narrower level must not count for more than it has checked.
        if extent != track.extent {
            return;
        }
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
        let states = sweep.rows.iter().map(|row| row.figures.states).fold(0, u64::saturating_add);
        let values =
            sweep.rows.iter().filter(|row| row.has_runs()).map(|row| row.bounds.values).min();
        let has_diagrams = sweep.rows.iter().any(|row| row.has_diagrams);
        // A level with a violation has no claim to safety.
        track.best = Some(sweep).filter(|_| extent == Extent::Full || self.violations.is_empty());

        let phases = if let Depth::Phases(phases) = depth { Some(phases) } else { None };
        if let Some(values) = values.filter(|_| self.violations.is_empty()) {
            let scope = Scope { n, values, phases, all_parameters: true };
            let spent = super::duration(self.spent());
            (self.search.on_event)(match extent {
                Extent::Full => Event::Finished { scope, states, spent },
                Extent::Safety | Extent::OneValue => Event::FinishedSafety { scope, states, spent },
            });
        }

        let is_next = |next: &&mut Track| next.is_full() && next.ladder.spent == 0;
        if let Some(next) = self.tracks.get_mut(k + 1).filter(|next| is_first && is_next(next)) {
            let base = Plan { depth: next.ladder.base, estimate: cost.saturating_mul(GROWTH) };
            let first_phase = Plan { depth: Depth::Phases(1), estimate: MIN_CAP / GROWTH };

            // The rows give up an expensive base and climb from one phase, and so does every larger
            // size. Diagrams may finish it, at a cost that would keep the next size from its turn.
            let climbs = has_diagrams && base.estimate > MIN_CAP && base.depth != Depth::Fixpoint;
            next.ladder.offer(if climbs { first_phase } else { base });
        }
        self.offer_fixpoint(k);
        if k + 1 < self.full_tracks().len() {
            self.offer_fixpoint(k + 1);
        }
        if extent == Extent::Safety && depth == Depth::Fixpoint {
            self.offer_fixpoint(self.full_tracks().partition_point(|track| track.n < n));
        }
    }

    /// A fixpoint is tried only if the next smaller size has one. One by ranks also waits until safety
    /// alone has one.
    fn offer_fixpoint(&mut self, k: usize) {
        let n = self.tracks[k].n;
        let smaller = self.full_tracks().iter().rfind(|track| track.n < n);
        let is_next = smaller.is_none_or(|smaller| smaller.ladder.is_closed());

        let mut narrower = self.tracks.iter().filter(|it| it.n == n && it.extent == Extent::Safety);
        let has_ranks = self.tracks[k].is_full()
            && narrower.all(|track| track.ladder.is_closed())
            && closing_facts(self.batch.text, self.batch.facts, self.batch.options).is_some();

        let ladder = &mut self.tracks[k].ladder;
        if is_next
            && ladder.has_base()
            && self.search.max_phases.is_none()
            && (has_ranks || foldable(self.batch, n).is_some())
        {
            ladder.offer(Plan { depth: Depth::Fixpoint, estimate: ladder.spent / 4 });
        }
    }

    /// The bounds with which a check shows the violations of a level again.
    fn origin_of(&self, Attempt { n, extent, depth, .. }: Attempt) -> Origin {
        let phases = match depth {
            Depth::Phases(phases) if self.batch.facts.uses_round => Some(phases),
            Depth::Fixpoint if !self.batch.facts.uses_round => None,
            _ => return Origin::Search,
        };
        let default = self.batch.options.phases(self.batch.machine.algorithm(), n);
        let phases = phases.filter(|phases| *phases != default);
        match extent {
            Extent::Full => Origin::Bounds { phases },
            _ => Origin::Safety { phases, has_one_value: extent == Extent::OneValue },
        }
    }

    fn add_episode(&mut self, sample: Sample, episode: Episode) {
        self.sampler.record(sample, &episode);
        self.violations =
            smallest_of_each(self.violations.drain(..).chain(episode.violations).collect());
    }

    /// Looks for a violation with fewer processes or fewer phases than the one that an episode has
    /// found in this `style`.
    fn shorten(&mut self, style: Style) -> Result<(), CheckError> {
        let rounds = self.batch.machine.algorithm().rounds.len();
        let work = self.search.work / TAIL;
        let until = self.spent() + work;
        let (style, parts) = match style {
            Style::Weighted => (style, 32),
            Style::Steady => (style, 4),
            Style::Deep | Style::Decisions => (style, 2),
            Style::Broad | Style::Deviations(_) | Style::Enduring(_) => (Style::Broad, 4),
        };
        while self.spent() < until && !self.batch.signals.stopped() {
            let run = &self.violations[0].run;
            let found = run.rounds.len().div_ceil(rounds);
            let smaller = |track: &Track| {
                let phases = if track.n == run.n { found.saturating_sub(1) } else { found };
                let is_open = !track.ladder.is_closed() && phases > track.ladder.phases();
                (track.n <= run.n && is_open).then_some((track.n, phases))
            };
            let smaller: Vec<_> = self.full_tracks().iter().filter_map(smaller).collect();
            if smaller.is_empty() {
                break;
            }

            let (n, phases) = *self.sampler.random.pick(&smaller);
            let quota = (work / parts).max(MIN_QUOTA);
            let sample = Sample { n, phases, quota, style, seed: self.sampler.seed() };
            (self.search.on_event)(Event::Walking { n, phases });
            let episode = run_sample(self.batch, sample)?;
            self.lanes.finish(Lane::Samples, 0, episode.work);
            self.add_episode(sample, episode);
        }
        Ok(())
    }
}
