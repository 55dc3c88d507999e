//! Groups the visited states by shape, so that walks continue from rare kinds of states as often as
//! from common ones.
//!
//! A shape ignores names and numbers. It keeps the round of the phase and, for each field of each
//! process, its flags, variants and lengths, and how many processes have the same value.
//!
//! Example: "one leader, whose log of two entries nobody shares" is one shape, whatever the terms
//! of the entries are.
//!
//! Source: A. Ecoffet, J. Huizinga, J. Lehman, K. Stanley, J. Clune: First return, then explore.
//! Nature 590, 2021.

use super::random::Random;
use crate::hash::{Fast, FastMap};
use crate::step::Stepper;
use heardof_core::Datum;
use heardof_core::context::Coin;
use std::hash::{BuildHasher, BuildHasherDefault};

/// Longer collections and larger counters look alike.
const MAX_LENGTH: u64 = 3;

#[derive(Default)]
pub(super) struct Shapes {
    numbers: FastMap<u64, usize>,
    cells: Vec<Cell>,
    /// For each local state and each of its fields: a hash of the value, and its outline.
    fields: FastMap<u32, Vec<(u64, u64)>>,
    /// A later state never replaces an earlier one. Long walks would leave only late states.
    keeps_earliest: bool,
}

/// The states of one shape.
struct Cell {
    /// The one from which walks start.
    state: usize,
    depth: usize,
    /// How many states had this shape, and how many walks started here.
    visits: u32,
}

impl Shapes {
    pub(super) fn new(keeps_earliest: bool) -> Shapes {
        Shapes { keeps_earliest, ..Shapes::default() }
    }

    /// Records state number `state`, which is `depth` rounds from the start.
    pub(super) fn add(
        &mut self,
        stepper: &mut Stepper<'_>,
        row: &[u32],
        state: usize,
        depth: usize,
        random: &mut Random,
    ) {
        let shape = self.shape(stepper, row);
        let number = *self.numbers.entry(shape).or_insert(self.cells.len());
        match self.cells.get_mut(number) {
            None => self.cells.push(Cell { state, depth, visits: 0 }),
            Some(cell) => {
                cell.visits = cell.visits.saturating_add(1);
                if self.keeps_earliest && depth > cell.depth {
                    return;
                }
                // An early state leaves more rounds to the walks from it.
                if depth < cell.depth || random.one_in(if depth == cell.depth { 2 } else { 16 }) {
                    (cell.state, cell.depth) = (state, depth);
                }
            }
        }
    }

    /// A state of a shape with few visits.
    pub(super) fn rare(&mut self, random: &mut Random) -> Option<usize> {
        let count = Some(self.cells.len()).filter(|count| *count > 0)?;
        let number =
            (0..3).map(|_| random.below(count)).min_by_key(|number| self.cells[*number].visits)?;
        let cell = &mut self.cells[number];
        cell.visits = cell.visits.saturating_add(1);
        Some(cell.state)
    }

    fn shape(&mut self, stepper: &mut Stepper<'_>, row: &[u32]) -> u64 {
        let (n, round) = (stepper.set.n, stepper.round(row));
        for local in row[..n].iter().map(|proc| stepper.now(*proc)) {
            self.fields.entry(local).or_insert_with(|| fields(stepper.locals.value(local)));
        }
        let coordinator = stepper
            .coordinator(round)
            .ok()
            .filter(|_| stepper.set.facts.uses_coordinator)
            .map(|p| p.index());
        let states: Vec<&Vec<(u64, u64)>> =
            row[..n].iter().map(|proc| &self.fields[&stepper.now(*proc)]).collect();
        let of_process = |p: usize| {
            let sharing = |k: usize, value: u64| {
                states.iter().filter(|other| other[k].0 == value).count() as u64
            };
            let fields = states[p]
                .iter()
                .enumerate()
                .map(|(k, (value, outline))| outline.wrapping_add(sharing(k, *value)));
            fields.fold(u64::from(coordinator == Some(p)), mix)
        };
        // A sum does not depend on the order of the processes.
        (0..n).map(of_process).fold((round % stepper.rounds) as u64, u64::wrapping_add)
    }
}

/// The processes whose flags, variants and lengths are those of `p`, as a mask. They probably have
/// the same role.
pub(super) fn alike(stepper: &Stepper<'_>, row: &[u32], p: usize) -> u64 {
    let of = |q: usize| outline(stepper.locals.value(stepper.now(row[q])));
    (0..stepper.set.n).filter(|q| of(*q) == of(p)).map(|q| 1 << q).sum()
}

fn fields(state: &Datum) -> Vec<(u64, u64)> {
    let of = |value: &Datum| {
        (BuildHasherDefault::<Fast>::default().hash_one(value), Coin::scramble(outline(value)))
    };
    match state {
        Datum::Struct(_, _, fields) => fields.iter().map(of).collect(),
        other => vec![of(other)],
    }
}

/// The flags, variants and lengths in a value.
fn outline(value: &Datum) -> u64 {
    match value {
        Datum::Bool(flag) => u64::from(*flag),
        Datum::Nat(number) => MAX_LENGTH.min(*number),
        Datum::Option(item) => item.as_ref().map_or(0, |item| mix(1, outline(item))),
        Datum::Struct(_, _, items) if value.as_sequence().is_some() => {
            MAX_LENGTH.min(items.len() as u64)
        }
        Datum::Tuple(items) | Datum::Struct(_, _, items) => items.iter().map(outline).fold(0, mix),
        Datum::Variant(number, _, _, items) => {
            items.iter().map(outline).fold(u64::from(*number), mix)
        }
        Datum::Set(items) => MAX_LENGTH.min(items.len() as u64),
        Datum::Map(items) => MAX_LENGTH.min(items.len() as u64),
        _ => 0,
    }
}

fn mix(hash: u64, word: u64) -> u64 {
    Coin::scramble(Coin::scramble(hash) ^ word)
}
