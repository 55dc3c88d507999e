//! Evaluates a property of steps that relates several processes, on all steps from a set of states.
//!
//! The property sees a process through the fields that it reads, before and after the step. So it is
//! evaluated on an image whose words are such pairs of classes.
//!
//! Example: `new.exists(|i| new[i].term == old[i].term)` is evaluated once for each combination of
//! old and new terms, whatever the logs are.

use super::claims::Layer;
use super::effort::{self, Stop};
use super::image::labelled;
use super::moves::{Moves, Tools, VIOLATES};
use super::set::Diagram;
use crate::footprint::Fields;
use crate::hash::Interner;
use crate::step::{STUCK, Stepper};

/// The steps from a layer, as one property sees them.
pub(crate) struct Steps {
    /// Its words are numbers of `pairs`.
    image: Diagram,
    pairs: Pairs,
    round: usize,
}

/// For each process, its words before and after a step.
type Step = Vec<[u32; 2]>;

impl Steps {
    pub(crate) fn of(
        tools: &mut Tools<'_, '_, '_>,
        moves: &mut Moves<'_>,
        layer: &Layer,
        spec: usize,
    ) -> Result<Steps, Stop> {
        let fields = tools.judge.fields(spec);
        let mut pairs = Pairs::default();
        let image = labelled(tools, moves, &layer.set, &mut |stepper, _, step| {
            Some(pairs.0.number(classes(stepper, fields, step)?))
        })?;
        Ok(Steps { image, pairs, round: layer.round })
    }

    /// The representatives of a step of which the property `spec` is false, or panics.
    pub(crate) fn failing_classes(
        &self,
        tools: &mut Tools<'_, '_, '_>,
        spec: usize,
    ) -> Result<Option<Step>, Stop> {
        let mut numbers = vec![0; tools.stepper.set.n];
        let mut rows = rows_around(tools, self.round);
        let fails = self.image.any(&mut numbers, &mut |numbers| {
            tools.effort.spend(effort::ROW)?;
            self.pairs.write(numbers, &mut rows);
            let step = (&rows[0][..], Some(&rows[1][..]));
            let holds = tools.judge.claim_holds(tools.stepper, spec, step, &tools.firsts);
            holds.map(|holds| !holds).map_err(|_| Stop::NeedsRows)
        })?;
        Ok(fails.then(|| numbers.iter().map(|number| *self.pairs.0.value(*number)).collect()))
    }
}

/// The rows before and after a step from `layer` that has the [`Steps::failing_classes`] of `spec`.
/// The representatives themselves need not form a step.
pub(crate) fn real_step(
    tools: &mut Tools<'_, '_, '_>,
    moves: &mut Moves<'_>,
    layer: &Layer,
    (spec, failing): (usize, &Step),
) -> Result<[Vec<u32>; 2], Stop> {
    let fields = tools.judge.fields(spec);
    let mut pairs = Pairs::default();
    let steps = labelled(tools, moves, &layer.set, &mut |stepper, p, step @ [old, new]| {
        (classes(stepper, fields, step)? == failing[p])
            .then(|| pairs.0.number([old, new & !VIOLATES]))
    })?;

    let mut rows = rows_around(tools, layer.round);
    pairs.write(&steps.find(&|_, _| true).ok_or(Stop::NeedsRows)?, &mut rows);
    Ok(rows)
}

fn rows_around(tools: &Tools<'_, '_, '_>, round: usize) -> [Vec<u32>; 2] {
    [round, tools.stepper.next_round(round)].map(|round| tools.row(&[], round))
}

/// Numbers for the words of a process before and after a step.
#[derive(Default)]
struct Pairs(Interner<[u32; 2]>);

impl Pairs {
    /// Writes the steps with these numbers into the rows before and after them.
    fn write(&self, numbers: &[u32], [old, new]: &mut [Vec<u32>; 2]) {
        for (p, number) in numbers.iter().enumerate() {
            [old[p], new[p]] = *self.0.value(*number);
        }
    }
}

/// The representatives of both words of a step, unless it is stuck.
fn classes(stepper: &mut Stepper<'_>, fields: Fields, step: [u32; 2]) -> Option<[u32; 2]> {
    (step[1] != STUCK).then(|| {
        step.map(|word| word & !VIOLATES).map(|word| {
            let local = stepper.locals.representative(fields, stepper.now(word));
            stepper.moved(word, local)
        })
    })
}
