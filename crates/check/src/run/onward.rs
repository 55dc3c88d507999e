//! A search for violations that starts in a given state instead of the initial ones.
//!
//! Example: after three terms of Raft that a user has played, an exhaustive search of two more
//! finds the error of Figure 8.

use super::batch::{Batch, Worker};
use super::cases::Size;
use super::shown::show_found;
use super::{Monitor, Violation, facts, too_large};
use crate::explore::{Reach, explore};
use crate::fault::signed::{Forger, knowledge};
use crate::fault::with_byzantine;
use crate::options::{CheckError, Options, Values, requests};
use crate::quorums::boundaries;
use crate::walk::{Random, Walker};
use crate::work::Meter;
use heardof_core::Datum;
use heardof_core::history::Calls;
use heardof_core::machine::{Interpreted, Machine};
use heardof_core::system::SystemData;

/// How a search visits states.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Method {
    /// Every state, breadth first.
    Exhaustive,
    /// Random walks, until the monitor interrupts them or they find no new state.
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
    let (current, place) = (state.round / a.rounds.len(), state.round % a.rounds.len());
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
    let Worker { mut stepper, mut judge, phases: rules } = batch.worker(&size, &facts)?;
    stepper.set.origin = Some(state);
    let is_whole = earlier.len() == state.round && (state.round > 0 || state.now == state.first);
    if let Some(clients) = stepper.clients.as_mut().filter(|_| is_whole) {
        clients.resume(n, earlier);
    }
    let depth = phases.max(1) * a.rounds.len() - place;
    let explored = match method {
        Method::Exhaustive => {
            let (rounds, states) = (state.round + depth, options.limit_states);
            let reach = Reach {
                rounds,
                depth: Some(depth as u32),
                states,
                hurry: true,
                goals_only: false,
                budget: None,
            };
            explore(&mut stepper, &mut judge, &rules.any, &[], reach)
        }
        Method::Walks => {
            let meter = Meter::new(u64::MAX);
            let mut walker = Walker::new(
                (&mut stepper, &mut judge, &rules.any),
                &meter,
                boundaries(&text, n),
                false,
            );
            walker.explore(&[], &mut Random::new(phases as u64), u64::MAX)
        }
    };
    let explored = explored.map_err(|halt| too_large(a, n, halt));
    let shown = explored.and_then(|explored| {
        let Some(explored) = explored else {
            return Ok(Onward { violation: None, is_complete: false });
        };
        let violation = explored
            .found
            .first()
            .map(|found| show_found(a, &mut stepper, &rules, &explored, found))
            .transpose()?;
        Ok(Onward {
            is_complete: violation.is_none()
                && method == Method::Exhaustive
                && explored.depth < depth,
            violation,
        })
    });
    // After a signal, steps are cut short, and the result means nothing.
    monitor
        .signals
        .limit()
        .map_or(shown, |limit| Err(too_large(a, n, crate::explore::Halt::Interrupted(limit))))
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
