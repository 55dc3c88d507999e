//! A search for violations that starts in a given state instead of the initial ones.
//!
//! Example: after three terms of Raft that a user has played, an exhaustive search of two more
//! finds the error of Figure 8.

use super::batch::{Batch, Worker};
use super::cases::Size;
use super::shown::show_found;
use super::{Monitor, Violation, facts, too_large};
use crate::explore::{Halt, Reach, explore};
use crate::fault::signed::{Forger, knowledge};
use crate::fault::with_byzantine;
use crate::guided::{Due, Guide, Policy, Starts};
use crate::options::{CheckError, Options, Values, requests};
use crate::random::Random;
use crate::step::Setting;
use crate::work::{Meter, PER_SECOND};
use heardof_core::Datum;
use heardof_core::history::Calls;
use heardof_core::machine::{Interpreted, Machine};
use heardof_core::system::SystemData;

/// The most work for the random walks of one search.
const WORK_FOR_WALKS: u64 = 5 * PER_SECOND;

/// How a search visits states.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Method {
    /// Every state, breadth first.
    Exhaustive,
    /// Random walks, for a few seconds or until the monitor interrupts them.
    Walks,
}

/// What [`search_from`] found.
#[derive(Clone, Debug)]
pub struct Onward {
    /// The first violation. Its run starts in the given state, and has no inputs.
    pub violation: Option<Violation>,
    /// Whether every state that is reachable in any number of rounds was visited.
    pub is_complete: bool,
}

/// Searches the runs that continue `state` for `phases` phases, of which the current one is the
/// first. It evaluates properties, invariants and lemmas, but not liveness. Of the `options` it
/// reads the values and the limit on states. If the coordinator is arbitrary, `machine` is that of
/// [`scheduled`](crate::coordinators::scheduled), and the search keeps the schedule in the
/// parameters of `state`. The history of a `Linearizable` algorithm is judged only if `earlier` has
/// the calls of each round so far.
///
/// # Errors
/// As [`assess`](super::assess). An interrupt or a limit ends the search with
/// [`CheckError::TooLarge`].
pub fn search_from(
    machine: &dyn Machine,
    (earlier, state): (&[Vec<Calls>], &SystemData),
    (method, phases): (Method, usize),
    options: &Options,
    monitor: Monitor<'_>,
) -> Result<Onward, CheckError> {
    let (a, n) = (machine.algorithm(), state.now.len());
    let current = state.round / a.rounds.len();
    let options =
        &Options { n: Some(n..=n), phases: Some(current + phases.max(1)), ..options.clone() };
    options.validate()?;
    let facts = facts(machine, options);
    let text = Interpreted::of(machine);
    facts.offer_all_choices()?;
    let bounds = options.bounds(n, options.phases(a, n));
    let byzantine = state.byzantine.iter().fold(0, |mask, p| mask | 1 << p.index());
    let (fault, requests) = (
        with_byzantine(machine, &facts, &state.parameters, &bounds, byzantine)?,
        requests(a, &facts, &bounds)?,
    );
    let size = Size {
        n,
        parameters: state.parameters.clone(),
        phases: bounds.phases,
        fault,
        bounds,
        requests,
    };
    let batch = Batch::new(machine, &text, &facts, options, monitor.signals);
    let is_whole = earlier.len() == state.round && (state.round > 0 || state.now == state.first);
    let origin = (is_whole.then_some(earlier), state);
    let onward = match method {
        Method::Exhaustive => exhausted(batch, &size, origin),
        Method::Walks => sampled(batch, &size, origin),
    };

    // After a signal, steps are cut short, and the result means nothing.
    monitor.signals.limit().map_or(onward, |limit| Err(too_large(a, n, Halt::Interrupted(limit))))
}

/// A state, and the calls of all rounds before it if they are known.
type Origin<'a> = (Option<&'a [Vec<Calls>]>, &'a SystemData);

fn exhausted(
    batch: Batch<'_>,
    size: &Size,
    (earlier, state): Origin<'_>,
) -> Result<Onward, CheckError> {
    let a = batch.machine.algorithm();
    let Worker { mut stepper, mut judge, phases: rules } = batch.worker(size, batch.facts)?;
    stepper.set.origin = Some(state);
    if let Some((clients, earlier)) = stepper.clients.as_mut().zip(earlier) {
        clients.resume(size.n, earlier);
    }

    let rounds = size.phases * a.rounds.len();
    let depth = rounds - state.round;
    let reach = Reach {
        rounds,
        depth: Some(depth as u32),
        states: batch.options.limit_states,
        hurry: true,
        goals_only: false,
        budget: None,
    };
    let explored = explore(&mut stepper, &mut judge, &rules.any, &[], reach);
    let Some(explored) = explored.map_err(|halt| too_large(a, size.n, halt))? else {
        return Ok(Onward { violation: None, is_complete: false });
    };

    let show = |found| show_found(a, &mut stepper, &rules, &explored, found);
    let violation = explored.found.first().map(show).transpose()?;
    Ok(Onward { is_complete: violation.is_none() && explored.depth < depth, violation })
}

fn sampled(
    batch: Batch<'_>,
    size: &Size,
    (earlier, state): Origin<'_>,
) -> Result<Onward, CheckError> {
    let meter = Meter::new(u64::MAX);
    let random = &mut Random::new(size.phases as u64);
    let setting = Setting { origin: Some(state), ..batch.setting(size) };
    let (due, starts) = (Due::of(batch.text, false), Starts::Origin(earlier));
    let mut guide =
        Guide::new((setting, &meter, batch.signals), &due, starts, Policy::Rare, random)?;

    let found = guide.search(WORK_FOR_WALKS, random);
    let mut violation = found.and_then(|(it, run)| Violation::of_sample(batch.machine, it, &run));

    // The schedule of the coordinators also covers the phases before this run.
    for system in violation.iter_mut().flat_map(|it| &mut it.run.path.states) {
        system.parameters = state.parameters.clone();
    }
    Ok(Onward { violation, is_complete: false })
}

/// The messages with valid signatures that the adversary can forge in the round after `state`,
/// within the bounds of a check with so many `values`. The list is empty if they are too many to
/// enumerate.
pub fn forgeable(machine: &dyn Machine, state: &SystemData, values: Values) -> Vec<Datum> {
    let rounds = &machine.algorithm().rounds;
    let bounds = &Options { values, ..Options::default() }
        .bounds(state.now.len(), state.round / rounds.len() + 1);
    let knowledge = knowledge(machine, &state.parameters, &state.now, &state.byzantine);
    Forger { knowledge, byzantine: &state.byzantine, bounds }
        .values(&rounds[state.round % rounds.len()].message)
        .unwrap_or_default()
}
