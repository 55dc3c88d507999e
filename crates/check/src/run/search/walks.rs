//! One episode of random walks: a size, parameters, faulty processes and a number of phases, with
//! several initial configurations.
//!
//! Example: an episode of Tendermint walks with n = 7, f = 2, p1 and p4 Byzantine, for at most
//! three phases.

use crate::explore::Halt;
use crate::limits::Signals;
use crate::options::{CheckError, Options};
use crate::quorums::boundaries;
use crate::run::batch::{Batch, Worker};
use crate::run::cases::{Size, admissible, input_values, systems};
use crate::run::shown::show_found;
use crate::run::{Violation, too_large};
use crate::walk::{Random, Regime, Walker, inputs};
use crate::work::{Meter, Metered};
use heardof_core::Pid;
use heardof_core::ir::schedule;

/// How many inputs are drawn for one long run.
const MAX_DRAWS: usize = 32;

/// What an episode did.
#[derive(Default)]
pub(super) struct Episode {
    pub(super) walks: u64,
    /// The rounds of its longest run.
    pub(super) depth: usize,
    pub(super) work: u64,
    pub(super) violations: Vec<Violation>,
}

/// Which runs an episode takes.
#[derive(Clone, Copy)]
pub(super) enum Style {
    /// Many short ones, which continue each other from rare states.
    Branching,
    /// One long one.
    Enduring(Regime),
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
    // The limit only ends a single round that is too large. Shrinking may exceed the quota.
    let meter = Meter::new(quota.saturating_mul(2).saturating_add(crate::work::PER_SECOND));
    let machine = &Metered::new(batch.machine, batch.text, n, &meter);
    let (a, metered) = (
        batch.machine.algorithm(),
        Batch { machine, signals: Signals { meter: Some(&meter), ..batch.signals }, ..batch },
    );
    let Some(size) = system(metered, n, phases, random)? else { return Ok(None) };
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
    // Some bugs need rare inputs, and others many walks from the same inputs.
    let share = if values.len() == 1 { quota } else { quota >> random.below(9) };
    let mut found = Ok(None);
    let mut draws = 0;
    while meter.spent() < quota && matches!(found, Ok(None)) {
        draws += 1;
        let inputs = inputs(&values, n, size.fault.byzantine, &quorums, random);
        found = match style {
            Style::Branching => walker.explore(&inputs, random, quota.min(meter.spent() + share)),
            // Inputs that violate an `#[initial]` have no run.
            Style::Enduring(_) if walker.walks > 0 || draws > MAX_DRAWS => break,
            Style::Enduring(regime) => walker.endure(&inputs, regime, random, quota),
        };
    }
    let mut episode = Episode {
        walks: walker.walks,
        depth: walker.depth,
        work: meter.spent(),
        violations: vec![],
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
        Err(halt @ (Halt::Spec(..) | Halt::Function(..))) if !metered.signals.stopped() => {
            return Err(too_large(a, n, halt));
        }
        Ok(None) | Err(_) => {}
    }
    Ok(Some(episode))
}

/// A random system. It has fewer phases if its parameters or forged messages, which may contain
/// phases, are too many.
fn system(
    batch: Batch<'_>,
    n: usize,
    phases: usize,
    random: &mut Random,
) -> Result<Option<Size>, CheckError> {
    for phases in std::iter::successors(Some(phases), |phases| Some(phases * 2 / 3))
        .take_while(|phases| *phases > 0)
    {
        let options = &Options { phases: Some(phases), ..batch.options.clone() };
        let drawn = admissible(batch.machine, batch.facts, options, n).and_then(|all| {
            let Some(mut parameters) = late_one(all, random) else { return Ok(vec![]) };
            if schedule::is_scheduled(batch.machine.algorithm()) {
                parameters = schedule::with_schedule(
                    schedule::given(&parameters),
                    &coordinators(n, phases, random),
                );
            }
            systems(batch.machine, batch.facts, options, n, &parameters)
        });
        match drawn {
            Ok(all) => return Ok(late_one(all, random)),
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
