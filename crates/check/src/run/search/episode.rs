//! One episode of the sampler: a size, parameters, faulty processes and a number of phases.
//!
//! Example: an episode of Raft with n = 3, for at most 48 rounds and three seconds of work.

use super::systems::{Numbers, system};
use crate::counterexample::Counterexample;
use crate::guided::{Due, Guide, Policy, Prices, Regime, Starts};
use crate::limits::Signals;
use crate::options::CheckError;
use crate::random::Random;
use crate::run::batch::Batch;
use crate::run::cases::{Size, input_values};
use crate::violation::Violation;
use crate::work::Meter;
use heardof_core::ir::adversary::Extension;

/// What an episode did.
#[derive(Default)]
pub(super) struct Episode {
    /// Its runs; with [`Style::Deviations`], its states.
    pub(super) walks: u64,
    /// The rounds of its longest run.
    pub(super) depth: usize,
    pub(super) work: u64,
    pub(super) violations: Vec<Violation>,
    /// Runs that satisfy `#[sometimes]` functions, each with the index of its function.
    pub(super) witnesses: Vec<(usize, Counterexample)>,
}

/// Which runs an episode takes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Style {
    /// Short episodes in many systems, mostly for a few phases more than the levels have finished.
    Broad,
    /// The same with other numbers in the parameters.
    Weighted,
    /// Long episodes, in which runs continue each other for many phases.
    Deep,
    /// See [`Policy::Decisions`].
    Decisions,
    /// See [`Policy::Deviations`].
    Deviations(Prices),
    /// See [`Policy::Steady`].
    Steady,
    /// See [`Policy::Enduring`].
    Enduring(Regime),
}

impl Style {
    fn policy(self) -> Policy {
        match self {
            Style::Broad | Style::Weighted | Style::Deep => Policy::Rare,
            Style::Decisions => Policy::Decisions,
            Style::Deviations(prices) => Policy::Deviations(prices),
            Style::Steady => Policy::Steady,
            Style::Enduring(regime) => Policy::Enduring(regime),
        }
    }
}

/// Whether the algorithm has requests, restarts or late messages, and no forged ones.
pub(super) fn has_events(batch: Batch<'_>) -> bool {
    let algorithm = batch.machine.algorithm();
    algorithm.faults.is_none() && (batch.facts.asks || Extension::of(algorithm).is_some())
}

/// Whether any event may happen in any round, and the states have no end. Each further round then
/// multiplies the states many times, and exhaustive levels rarely finish more than a few.
pub(super) fn has_handlers(batch: Batch<'_>) -> bool {
    has_events(batch) && batch.facts.uses_round && batch.machine.algorithm().rounds.len() == 1
}

/// Samples with `n` processes for at most `phases`, and spends about `quota`. `None`: this size has
/// no system that can be built.
pub(super) fn episode(
    batch: Batch<'_>,
    (n, phases): (usize, usize),
    style: Style,
    quota: u64,
    random: &mut Random,
) -> Result<Option<Episode>, CheckError> {
    let meter = Meter::new(u64::MAX);
    let metered = Batch { signals: Signals { meter: Some(&meter), ..batch.signals }, ..batch };
    let due = Due::of(batch.text, batch.options.goals_only);
    let numbers = if style == Style::Weighted { Numbers::Varied } else { Numbers::Enumerated };

    loop {
        let Some(size) = system(metered, n, phases, numbers, random)? else { return Ok(None) };
        let Some(mut guide) = guide(&batch, (&size, &due, &meter), style.policy(), random)? else {
            return Ok(None);
        };
        let found = guide.search(quota, random);
        let (walks, depth) = guide.extent();

        // An `#[initial]` function may exclude some parameters or faulty processes.
        let is_done = walks > 0 || found.is_some() || meter.spent() >= quota;
        if is_done || matches!(style, Style::Enduring(_)) || batch.signals.stopped() {
            let shown = |(spec, run)| Some((spec, Violation::of_run(batch.machine, "", &run)?.run));
            let violation =
                found.and_then(|(it, run)| Violation::of_sample(batch.machine, it, &run));
            return Ok(Some(Episode {
                walks,
                depth,
                work: meter.spent(),
                violations: violation.into_iter().collect(),
                witnesses: guide.into_witnesses().into_iter().filter_map(shown).collect(),
            }));
        }
    }
}

/// A sampler of this system; `None` if it has too many inputs.
pub(super) fn guide<'a>(
    batch: &'a Batch<'_>,
    (size, due, meter): (&'a Size, &Due, &'a Meter),
    policy: Policy,
    random: &mut Random,
) -> Result<Option<Guide<'a>>, CheckError> {
    let starts = match input_values(batch.machine, batch.facts, &size.bounds) {
        Err(CheckError::TooLarge { .. }) => return Ok(None),
        values => Starts::Inputs(values?),
    };
    Guide::new((batch.setting(size), meter, batch.signals), due, starts, policy, random).map(Some)
}
