//! One episode of random walks: a size, parameters, faulty processes and a number of phases, with
//! several initial configurations.
//!
//! Example: an episode of Tendermint walks with n = 7, f = 2, p1 and p4 Byzantine, for at most
//! three phases.

use super::level::foldable;
use super::weights;
use crate::counterexample::Counterexample;
use crate::explore::Halt;
use crate::limits::Signals;
use crate::options::{CheckError, Options};
use crate::quorums::boundaries;
use crate::run::batch::{Batch, Worker};
use crate::run::cases::{Size, admissible, input_values, systems};
use crate::run::period::folded_facts;
use crate::run::shown::show_found;
use crate::run::too_large;
use crate::violation::Violation;
use crate::walk::{Prices, Random, Regime, Walker, inputs};
use crate::work::{Meter, Metered, PER_SECOND};
use heardof_core::ir::schedule;
use heardof_core::{Pid, Program};

/// So many inputs are drawn before a system counts as one without runs.
const MAX_DRAWS: usize = 32;

/// One of so many systems has any sizes of the roles. The others fill the roles best.
const ANY_ROLES: usize = 6;

/// The work for preparing the stepper and the judge of a system.
const WORK_PER_SYSTEM: u64 = PER_SECOND / 5_000;

/// The work for listing one value of the parameters, or one choice of faulty processes.
const WORK_PER_CANDIDATE: u64 = 3_000;

/// Runs with few deviations get so many times the phases if states need no round number. Then a
/// further phase adds only the states that are really new.
const TIMELESS_FACTOR: usize = 4;

/// What an episode did.
#[derive(Default)]
pub(super) struct Episode {
    /// Its runs; with [`Style::Deviating`], its states.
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
    /// Many short ones, which continue each other from rare states.
    Branching,
    /// The same with other numbers in the parameters.
    Weighted,
    /// The same with long stretches in which the adversary keeps its behaviour.
    Steady,
    /// Those of the guided sampler, which computes only the steps that it takes.
    Guided,
    /// The same with few, long-lasting decisions.
    Decisions,
    /// One long one.
    Enduring(Regime),
    /// Those with the fewest deviations from a fault-free run.
    Deviating(Prices),
}

impl Style {
    pub(super) fn is_guided(self) -> bool {
        matches!(self, Style::Guided | Style::Decisions)
    }
}

/// Walks with `n` processes for at most `phases`, and spends about `quota`. `None`: this size has
/// no system that can be built.
pub(super) fn episode(
    batch: Batch<'_>,
    n: usize,
    phases: usize,
    quota: u64,
    style: Style,
    random: &mut Random,
) -> Result<Option<Episode>, CheckError> {
    let is_deviating = matches!(style, Style::Deviating(_));
    // Long runs repeat the same steps, which are cached only if their round numbers are equal.
    let is_long = is_deviating || matches!(style, Style::Steady);
    let period = is_long.then(|| foldable(batch, n)).flatten();
    let folded = period.map(|period| folded_facts(batch.facts, period));
    let facts = folded.as_ref().unwrap_or(batch.facts);
    let batch = Batch { facts, period: period.unwrap_or(batch.period), ..batch };
    let phases = if is_deviating && !facts.uses_round { TIMELESS_FACTOR * phases } else { phases };

    // An `#[initial]` function may exclude some parameters or faulty processes.
    let mut work = 0;
    loop {
        let Some(episode) = in_one_system(batch, n, phases, quota - work, style, random)? else {
            return Ok(None);
        };
        work += episode.work;

        let is_done = episode.walks > 0 || !episode.violations.is_empty() || work >= quota;
        if is_done || matches!(style, Style::Enduring(_)) || batch.signals.stopped() {
            return Ok(Some(Episode { work, ..episode }));
        }
    }
}

fn in_one_system(
    batch: Batch<'_>,
    n: usize,
    phases: usize,
    quota: u64,
    style: Style,
    random: &mut Random,
) -> Result<Option<Episode>, CheckError> {
    // The limit only ends a single round that is too large. Shrinking may exceed the quota.
    let meter = Meter::new(quota.saturating_mul(2).saturating_add(PER_SECOND));
    let machine = &Metered::new(batch.machine, batch.text, n, &meter);
    let (a, metered) = (
        batch.machine.algorithm(),
        Batch { machine, signals: Signals { meter: Some(&meter), ..batch.signals }, ..batch },
    );
    let Some(size) = system(metered, n, phases, style, random)? else { return Ok(None) };
    meter.spend(WORK_PER_SYSTEM);
    let values = match input_values(batch.machine, batch.facts, &size.bounds) {
        Err(CheckError::TooLarge { .. }) => return Ok(None),
        other => other?,
    };
    let Worker { mut stepper, mut judge, phases: rules } = metered.worker(&size, batch.facts)?;
    let quorums = boundaries(batch.text, n);
    let mut walker = Walker::new(
        (&mut stepper, &mut judge, &rules.any),
        &meter,
        quorums.clone(),
        batch.options.goals_only,
    );
    walker.has_steady_walks = matches!(style, Style::Steady);

    // Some bugs need rare inputs, and others many runs from the same inputs.
    let halvings = if matches!(style, Style::Deviating(_) | Style::Steady) { 4 } else { 9 };
    let share = if values.len() == 1 { quota } else { quota >> random.below(halvings) };
    let mut found = Ok(None);
    let mut draws = 0;
    while meter.spent() < quota && matches!(found, Ok(None)) {
        draws += 1;
        let inputs = inputs(&values, n, size.fault.byzantine, &quorums, random);
        let until = quota.min(meter.spent() + share);
        found = match style {
            // Inputs that violate an `#[initial]` have no run.
            _ if walker.walks == 0 && draws > MAX_DRAWS => break,
            Style::Enduring(_) if walker.walks > 0 => break,
            Style::Enduring(regime) => walker.endure(&inputs, regime, random, quota),
            // The same inputs would give the same runs.
            Style::Deviating(_) if draws > 1 && values.len() == 1 => break,
            Style::Deviating(prices) => walker.deviate(&inputs, prices, until),
            Style::Branching
            | Style::Weighted
            | Style::Steady
            | Style::Guided
            | Style::Decisions => walker.explore(&inputs, random, until),
        };
    }
    let mut episode = Episode {
        walks: walker.walks,
        depth: walker.depth,
        work: meter.spent(),
        ..Episode::default()
    };
    // A violation is shown whatever that costs.
    stepper.signals = batch.signals;
    match found {
        Ok(Some(explored)) => {
            let shown: Result<_, _> = explored
                .found
                .iter()
                .map(|found| show_found(a, &mut stepper, &rules, &explored, found))
                .collect();
            if !batch.signals.stopped() {
                episode.violations = shown?;
            }
        }
        // A long run may outgrow the evaluator. A sample claims nothing, so it just ends there.
        Err(Halt::Spec(_, why)) if Program::is_limit(&why) => {}
        Err(halt @ (Halt::Spec(..) | Halt::Function(..))) if !metered.signals.stopped() => {
            return Err(too_large(a, n, halt));
        }
        Ok(None) | Err(_) => {}
    }
    Ok(Some(episode))
}

/// A random system. It has fewer phases if its parameters or forged messages, which may contain
/// phases, are too many.
pub(super) fn system(
    batch: Batch<'_>,
    n: usize,
    phases: usize,
    style: Style,
    random: &mut Random,
) -> Result<Option<Size>, CheckError> {
    for phases in std::iter::successors(Some(phases), |phases| Some(phases * 2 / 3))
        .take_while(|phases| *phases > 0)
    {
        let options = &Options { phases: Some(phases), ..batch.options.clone() };
        let drawn = admissible(batch.machine, batch.facts, options, n).and_then(|all| {
            batch.signals.spend(WORK_PER_CANDIDATE * all.len() as u64);
            let has_roles = batch.machine.algorithm().parameters.has_roles();
            let is_typical = has_roles && !random.one_in(ANY_ROLES);
            let all = if is_typical { batch.facts.sizes.preferred(all) } else { all };
            let Some(mut parameters) = late_one(all, random) else { return Ok(vec![]) };
            if matches!(style, Style::Weighted) {
                parameters = weights::varied(batch, &parameters, n, random).unwrap_or(parameters);
            }
            if schedule::is_scheduled(batch.machine.algorithm()) {
                parameters = schedule::with_schedule(
                    schedule::given(&parameters),
                    &coordinators(n, phases, random),
                );
            }
            systems(batch.machine, batch.facts, options, n, &parameters)
        });
        match drawn {
            Ok(all) => {
                batch.signals.spend(WORK_PER_CANDIDATE * all.len() as u64);
                return Ok(late_one(all, random));
            }
            Err(CheckError::TooLarge { .. }) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(None)
}

/// The coordinators of `phases` and of the phase after them. Many bugs need a stable leader, so
/// most sequences change it rarely.
fn coordinators(n: usize, phases: usize, random: &mut Random) -> Vec<Pid> {
    let (mean_tenure, mut current) = (*random.pick(&[1, 3, 10, 100]), random.below(n));
    let next = |_| {
        if random.below(mean_tenure) == 0 {
            current = random.below(n);
        }
        Pid::new(current)
    };
    (0..=phases).map(next).collect()
}

/// The later of two random items: later parameters and systems usually have more faults.
fn late_one<T>(items: Vec<T>, random: &mut Random) -> Option<T> {
    let count = items.len().max(1);
    items.into_iter().nth(random.below(count).max(random.below(count)))
}
