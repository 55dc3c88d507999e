//! Plans the search for the steps of a test suite: all runs of few phases first, then random walks
//! that grow longer. The result depends on the budget, and not on the clock.
//!
//! Example: for Raft it shows every step of three phases with three processes, and samples longer
//! runs with up to five.

pub use crate::survey::{Collector, Interest, LocalSetup, LocalStep};

use super::episode::guide;
use super::systems::{Numbers, system};
use crate::coordinators::explored_machine;
use crate::counterexample::Counterexample;
use crate::domain::Widened;
use crate::explore::Halt;
use crate::guided::{Due, Policy, Variety};
use crate::limits::Signals;
use crate::options::{CheckError, Options, Values};
use crate::random::Random;
use crate::run::batch::{Batch, Worker};
use crate::run::cases::{Size, admissible, cases};
use crate::run::{facts, too_large};
use crate::survey::{SEQUEL_PHASES, Stage, Surveyor};
use crate::violation::Violation;
use crate::work::{Meter, Metered, PER_SECOND};
use heardof_core::machine::{Interpreted, Machine};
use std::time::Duration;

/// The most phases of the exhaustive part, unless the options give a number.
const MAX_EXHAUSTED_PHASES: usize = 8;

/// The phases of the episodes of walks. Short runs make better tests, so they come first.
const EPISODES: [usize; 16] = [2, 3, 3, 4, 4, 5, 6, 6, 8, 8, 10, 12, 16, 24, 48, 160];

/// The rounds of a sampled run, or the phases if that is more.
const SAMPLED_LENGTH: (usize, usize) = (32, 6);

/// So often the sampled runs of a system double.
const MAX_DOUBLINGS: u64 = 8;

/// The work for preparing a system or its first state.
const WORK_PER_START: u64 = PER_SECOND / 20_000;

/// What to search.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Sizes, parameters, values and phases. Without a number, the search chooses the phases.
    pub options: Options,
    /// Whether some walks take more values than the options say.
    pub adds_values: bool,
    /// The work, as the time that it takes in a release build.
    pub budget: Duration,
}

/// What was searched with one number of processes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Extent {
    /// The number of processes.
    pub n: usize,
    /// Every step of every run of so many phases was shown.
    pub exhausted: usize,
    /// The phases of the longest random walk.
    pub sampled: usize,
}

/// Shows `collector` steps of `machine`, and returns the extent of each admitted size.
///
/// # Errors
/// If the checker refuses the algorithm or the options, or if an error prevents every step.
pub fn survey(
    machine: &dyn Machine,
    plan: &Plan,
    collector: &mut dyn Collector,
) -> Result<Vec<Extent>, CheckError> {
    if let Some(explored) = explored_machine(machine)? {
        return survey(&explored, plan, collector);
    }
    let options = &plan.options;
    options.validate()?;

    let mut facts = facts(machine, options);
    facts.forbid_renaming("an implementation may treat processes differently");
    let text = Interpreted::of(machine);
    let batch = Batch::new(machine, &text, &facts, options, Signals::default());

    let sizes = weighted_sizes(batch)?;
    let total: u64 = sizes.iter().map(|(_, weight)| weight).sum();
    let unit = u64::try_from(plan.budget.as_nanos()).unwrap_or(u64::MAX) / total;
    let mut search = Survey { surveyor: Surveyor::new(collector), obstacle: None };

    let mut extents = vec![];
    for (n, weight) in sizes {
        let share = weight as f64 / total as f64;
        search.surveyor.allow(share / 3.0);
        let exhausted = search.deepen(batch, n, unit * weight / 3);
        let quota = unit * weight / 3 * 2 / EPISODES.len() as u64;
        let sampled = search.walk(batch, n, (quota, share * 2.0 / 3.0), plan.adds_values);
        extents.push(Extent { n, exhausted, sampled });
    }
    extents.sort_by_key(|extent| extent.n);

    match search.obstacle {
        Some(error) if search.surveyor.steps() == 0 => Err(error),
        _ => Ok(extents),
    }
}

/// Passes sampled runs to `test` until it returns false. It is also called without a run, so that
/// it can end a search that finds none. With forged messages, nothing is sampled.
///
/// # Errors
/// If the checker refuses the algorithm or the options.
pub fn sample(
    machine: &dyn Machine,
    options: &Options,
    test: &mut dyn FnMut(Option<&Counterexample>) -> bool,
) -> Result<(), CheckError> {
    if let Some(explored) = explored_machine(machine)? {
        return sample(&explored, options, test);
    }
    let facts = facts(machine, options);
    let text = Interpreted::of(machine);
    let batch = Batch::new(machine, &text, &facts, options, Signals::default());
    if machine.algorithm().faults.is_some() {
        return Ok(());
    }

    let (rounds, phases) = SAMPLED_LENGTH;
    let phases = options.phases.unwrap_or(phases.max(rounds / machine.algorithm().rounds.len()));
    let sizes = weighted_sizes(batch)?;
    let random = &mut Random::new(0);
    let mut variety = Variety::default();

    // Each cycle has twice the runs of the one before, so a longer test gets to rarer states.
    for cycle in 2..u64::MAX {
        for (n, weight) in &sizes {
            let runs = weight << cycle.min(MAX_DOUBLINGS);
            let Some(size) = system(batch, *n, phases, Numbers::Enumerated, random)? else {
                continue;
            };
            let parts = (&size, &Due::default(), &Meter::new(u64::MAX));
            let Some(mut guide) = guide(&batch, parts, Policy::Rare, random)? else { continue };

            for _ in 0..runs {
                let run = variety.run(&mut guide, random);
                let shown = run.and_then(|run| Violation::of_run(machine, "", &run));
                if !test(shown.map(|it| it.run).as_ref()) {
                    return Ok(());
                }
            }
        }
        if !test(None) {
            break;
        }
    }
    Ok(())
}

/// The admitted sizes with their shares of the budget. The first is the smallest that has a
/// majority, every role and every fault, so that it gets most of the tests.
fn weighted_sizes(batch: Batch<'_>) -> Result<Vec<(usize, u64)>, CheckError> {
    let Batch { machine, facts, options, .. } = batch;
    let range = options.sizes(machine, facts, false)?;
    let typical =
        options.first_faulty(machine, facts)?.unwrap_or(0).max(facts.sizes.least()).max(3);

    let mut sizes = vec![];
    for n in range.clone() {
        match admissible(machine, facts, options, n) {
            Ok(all) => sizes.extend(all.first().map(|_| n)),
            Err(CheckError::TooLarge { .. }) if options.n.is_none() && !sizes.is_empty() => {}
            Err(error) => return Err(error),
        }
    }
    sizes.sort_by_key(|n| (*n < typical, n.abs_diff(typical)));

    let first = *sizes.first().ok_or(CheckError::NoParameters { n: *range.end() })?;
    let weight = |n: usize| match n {
        _ if n == first => 12,
        _ if n > first => 4,
        _ => 1,
    };
    Ok(sizes.into_iter().map(|n| (n, weight(n))).collect())
}

struct Survey<'c> {
    surveyor: Surveyor<'c>,
    /// The first reason, other than its budget, for which a part of the search ended.
    obstacle: Option<CheckError>,
}

impl Survey<'_> {
    /// Exhausts more and more phases within `quota`, and returns the most that it has finished.
    fn deepen(&mut self, batch: Batch<'_>, n: usize, quota: u64) -> usize {
        let meter = Meter::new(quota);
        let most = batch.options.phases.unwrap_or(MAX_EXHAUSTED_PHASES);

        let is_finished = |phases: &usize| {
            let options = &Options { phases: Some(*phases), ..batch.options.clone() };
            let result = self.level(Batch { options, ..batch }, n, &meter);
            self.record(result, &meter).unwrap_or(false)
        };
        (1..=most).take_while(is_finished).count()
    }

    /// Returns whether the level has a run.
    fn level(&mut self, batch: Batch<'_>, n: usize, meter: &Meter) -> Result<bool, CheckError> {
        let Batch { machine, facts, options, .. } = batch;
        let mut has_run = false;

        // Later parameters and systems usually have more faults, and the budget may end early.
        for parameters in admissible(machine, facts, options, n)?.iter().rev() {
            for case in cases(machine, facts, options, n, parameters)?.iter().rev() {
                with_stage(batch, (&case.size, Policy::Rare), meter, &mut |stage| {
                    for inputs in case.inputs.iter() {
                        if meter.spend(WORK_PER_START) {
                            return Err(Halt::States(0));
                        }
                        has_run |= self.surveyor.exhaust(stage, &inputs)?;
                    }
                    Ok(())
                })?;
            }
        }
        Ok(has_run)
    }

    /// Runs the episodes with `quota` each, in this `share` of the time. Returns the phases of the
    /// longest walk.
    fn walk(
        &mut self,
        batch: Batch<'_>,
        n: usize,
        (quota, share): (u64, f64),
        adds_values: bool,
    ) -> usize {
        let known = batch.options.values.count(n);
        let widened = batch.facts.with_widened(Widened::Constants);
        let mut rounds = 0;

        for (index, phases) in EPISODES.into_iter().enumerate() {
            self.surveyor.allow(share / EPISODES.len() as f64);

            // An `#[initial]` function may ask for unique inputs, or for certain constants.
            let is_wide = adds_values && index > 0 && (index % 3 == 2 || rounds == 0);
            let (values, facts) = match (is_wide, index % 2) {
                (false, _) => (known, batch.facts),
                (true, 0) => (known.max(n) + 1, batch.facts),
                (true, _) => (known, &widened),
            };
            let options = &Options { values: Values::Fixed(values), ..batch.options.clone() };
            let phases = options
                .phases
                .map_or(phases, |most| most.min(phases.max(most * (index + 1) / EPISODES.len())));

            // The limit only ends a single walk that takes too long.
            let meter = Meter::new(quota.saturating_mul(4));
            let wider = Batch { options, facts, ..batch };
            let result = self.episode(wider, (n, phases), (&meter, quota), &mut rounds);
            self.record(result, &meter);
        }
        rounds.div_ceil(batch.machine.algorithm().rounds.len())
    }

    /// Walks in one random system, and raises `rounds` to the length of the longest walk.
    fn episode(
        &mut self,
        batch: Batch<'_>,
        (n, phases): (usize, usize),
        (meter, quota): (&Meter, u64),
        rounds: &mut usize,
    ) -> Result<(), CheckError> {
        let size = system(batch, n, phases, Numbers::Enumerated, &mut self.surveyor.random)?;
        let Some(size) = size else { return Ok(()) };
        let policy = if phases > MAX_EXHAUSTED_PHASES { Policy::Steady } else { Policy::Rare };
        with_stage(batch, (&size, policy), meter, &mut |stage| {
            self.surveyor.sample(stage, quota, rounds)
        })
    }

    /// The result of a part of the search, unless it has ended early.
    fn record<T>(&mut self, result: Result<T, CheckError>, meter: &Meter) -> Option<T> {
        if meter.is_exceeded() {
            return None;
        }
        result.map_err(|error| self.obstacle.get_or_insert(error)).ok()
    }
}

fn with_stage(
    batch: Batch<'_>,
    (size, policy): (&Size, Policy),
    meter: &Meter,
    work: &mut dyn FnMut(&mut Stage<'_, '_, '_>) -> Result<(), Halt>,
) -> Result<(), CheckError> {
    let machine = &Metered::new(batch.machine, batch.text, size.n, meter);
    let signals = Signals { meter: Some(meter), ..batch.signals };
    let metered = Batch { machine, signals, ..batch };
    meter.spend(WORK_PER_START);

    let Worker { mut stepper, mut judge, phases } = metered.worker(size, batch.facts)?;
    // The sampler counts its own work.
    let (unmetered, longer) =
        (Batch { signals, ..batch }, Size { phases: size.phases + SEQUEL_PHASES, ..size.clone() });
    let guide = guide(&unmetered, (&longer, &Due::default(), meter), policy, &mut Random::new(0))?;
    let Some(guide) = guide else { return Ok(()) };

    let mut stage =
        Stage { stepper: &mut stepper, judge: &mut judge, rules: &phases.any, meter, guide };
    work(&mut stage).map_err(|halt| too_large(machine.algorithm(), size.n, halt))
}
