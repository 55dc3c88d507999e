//! Plans the parts of a search that are not exhaustive: which style and size come next, for how
//! many phases and how much work.
//!
//! Example: for Raft, the order may be a broad episode with n = 3, a deep one with n = 3, a broad one
//! with n = 4, and a steady one with n = 3.

use super::episode::{Episode, Style, has_events, has_handlers};
use super::track::Track;
use super::{Search, Strategies, Walked, weights};
use crate::counterexample::Counterexample;
use crate::guided::Prices;
use crate::quorums::tightest;
use crate::random::Random;
use crate::run::batch::Batch;
use crate::work::PER_SECOND;
use heardof_core::ir::adversary::Extension;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// The least and the most work of a broad episode.
pub(super) const MIN_QUOTA: u64 = PER_SECOND / 100;
const MAX_QUOTA: u64 = PER_SECOND / 2;

/// The same for a deep one, which gets further with each second until its archive is full.
const DEEP_QUOTAS: RangeInclusive<u64> = PER_SECOND / 10..=30 * PER_SECOND;

/// The work of an episode with few decisions. A longer one only widens its levels.
const DECISIONS_QUOTA: u64 = 2 * PER_SECOND / 5;

/// A search with more work has enough for the smallest sizes.
const LONG_SEARCH: u64 = 60 * PER_SECOND;

/// The rounds of a deep run, or the phases if that is more.
const DEEP_LENGTHS: [(usize, usize); 3] = [(56, 8), (60, 12), (64, 16)];

/// The most work for one value of the weights.
const MAX_WEIGHTED_QUOTA: u64 = PER_SECOND / 50;

/// The phases of steady walks, unless the constants of the algorithm suggest others.
const STEADY_PHASES: [usize; 8] = [8, 8, 16, 16, 16, 32, 64, 300];

/// The ticks of a timeout that short walks rarely reach, and that long ones can.
const LONG_TIMEOUTS: RangeInclusive<i128> = 16..=1_000;

/// An episode that has not been run.
#[derive(Clone, Copy)]
pub(super) struct Sample {
    pub(super) n: usize,
    pub(super) phases: usize,
    pub(super) quota: u64,
    pub(super) style: Style,
    pub(super) seed: u64,
}

/// A style at one size.
struct Site {
    n: usize,
    style: Style,
    /// Its relative share of the work.
    weight: u64,
    /// The work of its episodes so far, including the quotas of those that are planned.
    planned: u64,
}

pub(super) struct Sampler {
    sites: Vec<Site>,
    /// The rounds of a phase.
    rounds: usize,
    /// The numbers of ticks after which something may expire.
    timeouts: Vec<usize>,
    pub(super) random: Random,
    /// The walks of each size, sorted by size.
    pub(super) walked: Vec<Walked>,
    /// The states of all runs with few deviations.
    pub(super) deviating_states: u64,
    /// The smallest sampled run that satisfies each `#[sometimes]` function, by its index.
    pub(super) witnesses: BTreeMap<usize, Counterexample>,
}

impl Sampler {
    pub(super) fn new(batch: Batch<'_>, search: Search<'_>, tracks: &[Track]) -> Sampler {
        let sizes = || tracks.iter().filter(|track| track.is_full()).map(|track| track.n);
        let deep = tracks.iter().rfind(|track| track.is_deep).map(|track| track.n);
        let tight = tightest(batch.machine);
        let weighted = weights::importance(batch);
        let timeouts = batch.facts.constants.quotients(&LONG_TIMEOUTS);
        let is_disturbed = Extension::of(batch.machine.algorithm()).is_some();
        let has_handlers = has_handlers(batch);

        let mut sites = vec![];
        let roles = &batch.facts.sizes;
        for n in sizes().filter(|_| search.strategies != Strategies::Levels) {
            let mut add = |style, weight| sites.push(Site { n, style, weight, planned: 0 });
            let is_typical = n > 1 && [roles.least(), roles.contended()].contains(&n);
            // Most deep bugs show with three to five processes.
            let usual = match n {
                _ if n < roles.least() => 1,
                _ if is_typical => 8,
                1 | 2 => 1,
                3..=5 => 8,
                _ if Some(n) == tight => 8,
                _ => 3,
            };
            let Some(deep) = deep else {
                add(Style::Broad, usual);
                continue;
            };

            let focus = match n.checked_sub(deep) {
                _ if is_typical => 16,
                Some(0) => 16,
                Some(1) => 3,
                Some(2) => 1,
                _ => 0,
            };
            let broad = if n < deep && !is_typical { usual + 2 } else { 3 * usual + 4 * focus };
            if has_handlers {
                // Two more processes tolerate one more fault, and take far longer to sample.
                let size = match n.checked_sub(deep) {
                    Some(0) => 32,
                    // A controller or a client often comes on top of three replicas.
                    Some(1) if roles.least() > 1 => 32,
                    Some(2) if search.work > LONG_SEARCH => 64,
                    Some(2) => 16,
                    Some(_) if is_typical => 16,
                    Some(1) => 1,
                    _ => u64::from((2..deep).contains(&n)),
                };
                let scale = if timeouts.is_empty() { 128 } else { 32 };
                add(Style::Deep, size * scale);
                add(Style::Decisions, if n == deep { 16 * scale } else { 0 });
                add(Style::Broad, usual);
            } else {
                add(Style::Deep, focus * if has_events(batch) { 8 } else { 3 });
                add(
                    Style::Deviations(Prices::FEW_EVENTS),
                    focus * if has_events(batch) { 6 } else { 1 },
                );
                add(
                    Style::Deviations(Prices::FEW_NUMBERS),
                    if is_disturbed { 12 * focus } else { 0 },
                );
                add(Style::Broad, broad);
            }
            add(Style::Steady, 2 + focus * if timeouts.is_empty() { 2 } else { 8 });
            add(Style::Weighted, weighted * focus.min(8));
        }
        sites.retain(|site| site.weight > 0);

        let walked = sizes().map(|n| Walked { n, runs: 0, phases: 0 }).collect();
        let rounds = batch.machine.algorithm().rounds.len();
        Sampler {
            sites,
            rounds,
            timeouts,
            random: Random::new(search.seed),
            walked,
            deviating_states: 0,
            witnesses: BTreeMap::new(),
        }
    }

    /// The next episode, unless too little work is `available` or no size can have a violation.
    pub(super) fn next(&mut self, tracks: &[Track], available: u64) -> Option<Sample> {
        let of_size = |n| tracks.iter().filter(move |track| track.n == n);
        let is_open = |n| !of_size(n).any(|track| track.is_full() && track.ladder.is_closed());
        let open = || self.sites.iter().filter(|site| is_open(site.n));
        let total: u64 = open().map(|site| site.weight).sum();
        let planned: u64 = open().map(|site| site.planned).sum();
        let open = self.sites.iter_mut().filter(|site| available >= MIN_QUOTA && is_open(site.n));
        let site =
            open.min_by_key(|site| (site.planned + site.quota().min(MAX_QUOTA) / 2) / site.weight)?;

        // A long episode must leave the other sites their shares. It takes all of its own if the rest
        // would be too little for another one, because each episode starts anew.
        let mut quota = site.quota().min(available);
        if matches!(site.style, Style::Deep | Style::Deviations(_)) {
            let share = (u128::from(available + planned) * u128::from(site.weight)
                / u128::from(total)) as u64;
            let left = share
                .saturating_sub(site.planned)
                .max(site.planned / 4)
                .clamp(MIN_QUOTA, available);
            quota = if left < 2 * quota { left } else { quota };
        }
        site.planned += quota;

        let exhausted = of_size(site.n).find(|track| track.is_full())?.ladder.phases();
        let long = 2 * site.n + 2;
        let phases = match (site.style, self.random.below(10)) {
            (Style::Steady, k @ 2..) if !self.timeouts.is_empty() => {
                // A clock ticks in each round or in each phase, and a run may need several timeouts.
                let ticks = *self.random.pick(&self.timeouts);
                let phases = if k.is_multiple_of(2) { ticks.div_ceil(self.rounds) } else { ticks };
                long + phases * if k < 8 { 5 } else { 12 } / 4
            }
            (Style::Steady, _) => exhausted + self.random.pick(&STEADY_PHASES),
            (Style::Deep | Style::Decisions | Style::Deviations(_), _) => {
                let (rounds, phases) = *self.random.pick(&DEEP_LENGTHS);
                exhausted + phases.max(rounds / self.rounds)
            }
            // Exhaustive levels have not seen these parameters.
            (Style::Weighted, k) => [1, 2, 2, 3, long][k / 2],
            (_, 0..=4) => exhausted + 1 + self.random.below(3),
            (_, 5..=8) => exhausted + long,
            _ => exhausted + 8 * long,
        };
        Some(Sample { n: site.n, phases, quota, style: site.style, seed: self.seed() })
    }

    pub(super) fn seed(&mut self) -> u64 {
        self.random.below(u32::MAX as usize) as u64
    }

    pub(super) fn record(&mut self, sample: Sample, episode: &Episode) {
        // A single round or run may exceed the quota by far.
        let is_its = |site: &&mut Site| site.n == sample.n && site.style == sample.style;
        if let Some(site) = self.sites.iter_mut().find(is_its) {
            site.planned += episode.work.saturating_sub(sample.quota);
        }

        let size = |run: &Counterexample| (run.n, run.rounds.len());
        for (spec, run) in &episode.witnesses {
            if self.witnesses.get(spec).is_none_or(|known| size(run) < size(known)) {
                self.witnesses.insert(*spec, run.clone());
            }
        }

        if let Style::Deviations(_) = sample.style {
            self.deviating_states += episode.walks;
        } else if let Some(walked) = self.walked.iter_mut().find(|walked| walked.n == sample.n) {
            walked.runs += episode.walks;
            walked.phases = walked.phases.max(episode.depth.div_ceil(self.rounds));
        }
    }
}

impl Site {
    /// The work for its next episode.
    fn quota(&self) -> u64 {
        match self.style {
            Style::Weighted => (self.planned / 8).clamp(MIN_QUOTA, MAX_WEIGHTED_QUOTA),
            Style::Steady => (self.planned / 16).clamp(2 * MIN_QUOTA, MAX_QUOTA),
            Style::Decisions => DECISIONS_QUOTA,
            Style::Deep | Style::Deviations(_) => {
                (8 * self.planned).clamp(*DEEP_QUOTAS.start(), *DEEP_QUOTAS.end())
            }
            Style::Broad | Style::Enduring(_) => (self.planned / 2).clamp(MIN_QUOTA, MAX_QUOTA),
        }
    }
}
