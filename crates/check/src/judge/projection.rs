//! Numbers for local states restricted to some fields: two states get the same number if and only
//! if they agree on these fields.

use crate::footprint::Fields;
use crate::hash::Interner;
use crate::step::Stepper;
use heardof_core::Datum;

const UNKNOWN: u32 = u32::MAX;

/// The projections of the local states of one [`Stepper`].
#[derive(Default)]
pub struct Projections(Vec<Projection>);

struct Projection {
    fields: Fields,
    values: Interner<Vec<Datum>>,
    /// For each process number, the number of its values, or [`UNKNOWN`].
    numbers: Vec<u32>,
}

impl Projections {
    /// The number of the values that `fields` have in the current state of the process number
    /// `proc`.
    #[inline]
    pub fn number(&mut self, stepper: &Stepper<'_>, fields: Fields, proc: u32) -> u32 {
        if fields == Fields::ALL {
            return proc;
        }
        let known = self
            .0
            .iter()
            .find(|projection| projection.fields == fields)
            .and_then(|found| found.numbers.get(proc as usize));
        known
            .copied()
            .filter(|number| *number != UNKNOWN)
            .unwrap_or_else(|| self.project(stepper, fields, proc))
    }

    /// Replaces each process number of `words` in the same way.
    #[inline]
    pub fn replace(&mut self, stepper: &Stepper<'_>, fields: Fields, words: &mut [u32]) {
        if fields == Fields::ALL {
            return;
        }
        let position = self.0.iter().position(|projection| projection.fields == fields);
        for word in words {
            let known = position
                .and_then(|k| self.0[k].numbers.get(*word as usize))
                .copied()
                .filter(|number| *number != UNKNOWN);
            *word = known.unwrap_or_else(|| self.project(stepper, fields, *word));
        }
    }

    #[cold]
    fn project(&mut self, stepper: &Stepper<'_>, fields: Fields, proc: u32) -> u32 {
        let position =
            self.0.iter().position(|projection| projection.fields == fields).unwrap_or_else(|| {
                self.0.push(Projection { fields, values: Interner::default(), numbers: vec![] });
                self.0.len() - 1
            });
        let Projection { values, numbers, .. } = &mut self.0[position];
        let number = values.number(match stepper.locals.value(stepper.now(proc)) {
            Datum::Struct(_, _, all) => all
                .iter()
                .enumerate()
                .filter(|(k, _)| fields.contains(*k))
                .map(|(_, v)| v.clone())
                .collect(),
            other => vec![other.clone()],
        });
        if numbers.len() <= proc as usize {
            numbers.resize(proc as usize + 1, UNKNOWN);
        }
        numbers[proc as usize] = number;
        number
    }
}
