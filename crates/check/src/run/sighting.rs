//! Finds the states and steps of an exploration that satisfy `#[sometimes]` functions.
//!
//! States are numbered breadth first, so the first one that satisfies a function ends a shortest
//! run. Only its initial configuration and its length are kept. `witness` builds the run, once for
//! the whole check.

use super::cases::Size;
use crate::error::is_panic;
use crate::explore::{Explored, Halt};
use crate::joint::Numbered;
use crate::step::Stepper;
use crate::text::Facts;
use heardof_core::Datum;
use heardof_core::ir::Speaks;
use heardof_core::machine::Subject;
use std::collections::BTreeMap;

/// An initial configuration from which a run satisfies a function.
#[derive(Clone)]
pub(super) struct Sighting {
    pub(super) size: Size,
    pub(super) inputs: Vec<Datum>,
    /// How the exploration stored its states: a search may fold the round number modulo `period`.
    pub(super) facts: Facts,
    pub(super) period: usize,
    /// The length of a shortest such run.
    pub(super) rounds: usize,
}

/// The smallest sighting of each function, by its index in the specification.
#[derive(Clone, Default)]
pub(super) struct Sightings(pub(super) BTreeMap<usize, Sighting>);

impl Sightings {
    /// The sightings in one exploration, which ran under `rules`.
    pub(super) fn of(
        size: &Size,
        stepper: &mut Stepper<'_>,
        rules: &[Numbered],
        explored: &Explored,
    ) -> Result<Sightings, Halt> {
        let mut found = BTreeMap::new();
        for (spec, _) in stepper.set.machine.algorithm().sometimes() {
            if let Some(path) = shortest_path(stepper, rules, explored, spec)? {
                let (facts, period) = (stepper.set.facts.clone(), stepper.period);
                found.insert(
                    spec,
                    Sighting {
                        size: size.clone(),
                        inputs: explored.inputs.clone(),
                        facts,
                        period,
                        rounds: path.len() - 1,
                    },
                );
            }
        }
        Ok(Sightings(found))
    }

    /// Keeps the sightings with the fewest processes, then rounds, then Byzantine processes. Of
    /// equal ones the earlier stays.
    pub(super) fn merge(&mut self, later: &Sightings) {
        let cost = |sighting: &Sighting| {
            (sighting.size.n, sighting.rounds, sighting.size.fault.byzantine.count_ones())
        };
        for (spec, sighting) in &later.0 {
            if self.0.get(spec).is_none_or(|known| cost(sighting) < cost(known)) {
                self.0.insert(*spec, sighting.clone());
            }
        }
    }
}

/// The rows of a shortest explored run whose last state or last step satisfies `spec`. The row
/// after such a step has its processes in the order of the row before it; all other rows are
/// canonical.
pub(super) fn shortest_path(
    stepper: &mut Stepper<'_>,
    rules: &[Numbered],
    explored: &Explored,
    spec: usize,
) -> Result<Option<Vec<Vec<u32>>>, Halt> {
    let machine = stepper.set.machine;
    let is_step = machine.algorithm().specs[spec].speaks == Speaks::Step;
    let is_of_object = machine.algorithm().is_of_object(&machine.algorithm().specs[spec]);
    let holds = |subject: Subject<'_>| match machine.holds(spec, subject) {
        // The library tries each operation on the initial object, where it may be impossible.
        Err(why) if is_of_object && is_panic(&why) => Ok(false),
        result => result.map_err(|why| Halt::Spec(spec, why)),
    };
    for state in 0..explored.states.len() {
        Halt::poll(stepper)?;
        let row = explored.states.row(state);
        let system = stepper.system(row, &explored.firsts);
        if !is_step {
            if holds(Subject::State(&system))? {
                return Ok(Some(explored.path(state)));
            }
            continue;
        }
        for next in explored_steps(stepper, rules, explored, row)?.chunks(row.len()) {
            if holds(Subject::Step(&system, &stepper.system(next, &explored.firsts)))? {
                return Ok(Some(explored.path(state).into_iter().chain([next.to_vec()]).collect()));
            }
        }
    }
    Ok(None)
}

/// The successors of `row` within the bounds of the exploration, one after the other, with their
/// processes in the order of `row`.
fn explored_steps(
    stepper: &mut Stepper<'_>,
    rules: &[Numbered],
    explored: &Explored,
    row: &[u32],
) -> Result<Vec<u32>, Halt> {
    let (round, mut steps) = (stepper.round(row), vec![]);
    if stepper.set.facts.uses_round && round >= explored.depth {
        return Ok(steps);
    }
    let result = stepper.successors(
        row,
        &explored.firsts,
        &rules[round % rules.len()],
        &mut |aligned, canonical| {
            if explored.states.get(canonical).is_some() {
                steps.extend_from_slice(aligned);
            }
        },
    );
    // The exploration has reported a stuck step as a violation.
    result.err().map(Halt::unless_stuck).transpose()?;
    Ok(steps)
}
