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
use crate::footprint::Fields;
use crate::hash::Interner;
use crate::step::{STUCK, Stepper};

/// The rows before and after a step from `layer` of which the property `spec` is false, or panics.
pub(crate) fn violation(
    tools: &mut Tools<'_, '_, '_>,
    moves: &mut Moves<'_>,
    layer: &Layer,
    spec: usize,
) -> Result<Option<[Vec<u32>; 2]>, Stop> {
    let fields = tools.judge.fields(spec);
    let mut pairs = Pairs::default();
    let image = labelled(tools, moves, &layer.set, &mut |stepper, _, step| {
        Some(pairs.0.number(classes(stepper, fields, step)?))
    })?;

    let mut words = vec![0; tools.stepper.set.n];
    let mut rows = [layer.round, tools.stepper.next_round(layer.round)].map(|it| tools.row(&[], it));
    let fails = image.any(&mut words, &mut |words| {
        tools.effort.spend(effort::ROW)?;
        pairs.write(words, &mut rows);
        let step = (&rows[0][..], Some(&rows[1][..]));
        let holds = tools.judge.claim_holds(tools.stepper, spec, step, &tools.firsts);
        holds.map(|holds| !holds).map_err(|_| Stop::NeedsRows)
    })?;
    if !fails {
        return Ok(None);
    }

    // The representatives need not form a step, so a third image has the real words of these classes.
    let wanted = Vec::from_iter(words.iter().map(|pair| *pairs.0.value(*pair)));
    let steps = labelled(tools, moves, &layer.set, &mut |stepper, p, step @ [old, new]| {
        (classes(stepper, fields, step)? == wanted[p]).then(|| pairs.0.number([old, new & !VIOLATES]))
    })?;
    pairs.write(&steps.find(&|_, _| true).ok_or(Stop::NeedsRows)?, &mut rows);
    Ok(Some(rows))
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
