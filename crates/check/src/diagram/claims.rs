//! Evaluates functions of one state on a set of states: properties, invariants, `#[sometimes]`, and
//! the limits on late messages and restarts.
//!
//! Example: agreement is evaluated on the pairs of decisions that two processes have in some state.

use super::effort::{self, Stop};
use super::lens::Lens;
use super::moves::Tools;
use super::set::{Diagram, Keep};
use crate::footprint::Fields;
use crate::formula::Reads;
use crate::judge::evaluated;
use heardof_core::ir::adversary::{Extension, is_hidden};
use heardof_core::machine::Stuck;
use std::collections::BTreeMap;

/// The states before one round.
pub(crate) struct Layer {
    pub set: Diagram,
    pub round: usize,
    /// For each process, the words that it has in some state.
    pub words: Vec<Vec<u32>>,
}

/// The lenses of one exploration.
#[derive(Default)]
pub(crate) struct Claims {
    by_spec: BTreeMap<usize, Lens>,
    of_limits: Option<Lens>,
}

/// A test of a row.
type Test<'a> = &'a dyn Fn(&mut Tools<'_, '_, '_>, &[u32]) -> Result<bool, Stuck>;

impl Claims {
    /// A row of the layer in which a property or an invariant is false, or panics.
    pub(crate) fn violation(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        layer: &Layer,
        spec: usize,
    ) -> Result<Option<Vec<u32>>, Stop> {
        let fails = |tools: &mut Tools<'_, '_, '_>, row: &[u32]| {
            let holds = tools.judge.claim_holds(tools.stepper, spec, (row, None), &tools.firsts);
            holds.map(|holds| !holds)
        };
        let found = match tools.judge.is_whole(spec) {
            true => self.find(tools, layer, spec, &fails)?,
            false => violation_by_pairs(tools, layer, spec)?,
        };
        confirmed(tools, found, &fails)
    }

    /// A row of the layer that satisfies a `#[sometimes]` function.
    pub(crate) fn example(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        layer: &Layer,
        spec: usize,
    ) -> Result<Option<Vec<u32>>, Stop> {
        let holds = |tools: &mut Tools<'_, '_, '_>, row: &[u32]| {
            evaluated(tools.stepper, spec, (row, None), &tools.firsts)
        };
        let found = self.find(tools, layer, spec, &holds)?;
        confirmed(tools, found, &holds)
    }

    /// A row that passes a test which reads only what the function `spec` reads.
    fn find(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        layer: &Layer,
        spec: usize,
        test: Test<'_>,
    ) -> Result<Option<Vec<u32>>, Stop> {
        let lens =
            self.by_spec.entry(spec).or_insert_with(|| Lens::new(tools, &[spec], Fields::NONE));
        let classes = lens.classes(tools, &layer.words, layer.round)?;
        let projected = layer.set.map(&|p, word| Some(classes.of(p, word)), &mut tools.effort)?;

        let Some(found) = first_row(tools, &projected, layer.round, test)? else { return Ok(None) };
        real_row(tools, layer, &|p, word| classes.of(p, word) == found[p]).map(Some)
    }

    /// The states of `set`, which is before `round`, that are within the limits of the adversary.
    pub(crate) fn admitted(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        set: Diagram,
        round: usize,
    ) -> Result<Diagram, Stop> {
        let a = tools.stepper.set.machine.algorithm();
        let Some(extension) = Extension::of(a).filter(|_| tools.stepper.has_limits()) else {
            return Ok(set);
        };
        // The stepper counts late messages and restarts in hidden fields.
        let is_mark =
            |name: &str| is_hidden(name) && extension.histories().iter().all(|it| it != name);
        let marks = Fields::of(a.fields.iter().map(|field| is_mark(field.name)));
        let lens =
            self.of_limits.get_or_insert_with(|| Lens::new(tools, extension.limits(), marks));
        let classes = lens.classes(tools, &set.words(), round)?;
        let projected = set.map(&|p, word| Some(classes.of(p, word)), &mut tools.effort)?;

        let n = tools.stepper.set.n;
        let mut admitted = vec![];
        projected.any(&mut tools.row(&[], round), &mut |row| {
            tools.effort.spend(effort::ROW)?;
            tools.effort.hold(admitted.len())?;
            if tools.stepper.admits(row, &tools.firsts).map_err(|_| Stop::NeedsRows)? {
                admitted.extend(&row[..n]);
            }
            Ok(false)
        })?;

        let admitted = Diagram::of_rows(&admitted, n, &mut tools.effort)?;
        set.select(Keep::Members, &admitted, &|p, word| classes.of(p, word), &mut tools.effort)
    }
}

/// A row in which a conjunct of `spec` fails. Each of them reads at most two processes.
fn violation_by_pairs(
    tools: &mut Tools<'_, '_, '_>,
    layer: &Layer,
    spec: usize,
) -> Result<Option<Vec<u32>>, Stop> {
    let classes = Lens::of_fields(tools, spec).classes(tools, &layer.words, layer.round)?;
    let projected = layer.set.map(&|p, word| Some(classes.of(p, word)), &mut tools.effort)?;

    let n = tools.stepper.set.n;
    let reads = Vec::from_iter(tools.judge.parts[spec].iter().map(|part| part.reads));
    let leader = match reads.contains(&Reads::Leader) {
        true => {
            tools.stepper.coordinator(layer.round).ok().map(|it| it.index()).filter(|it| *it < n)
        }
        false => Some(n),
    };
    let leader = leader.ok_or(Stop::NeedsRows)?;

    for (p, q) in (0..n).flat_map(|p| (p..n).map(move |q| (p, q))) {
        let is_read = |reads: Reads, [own, other]: [usize; 2]| match reads {
            Reads::One => own == other,
            Reads::Leader => other == leader,
            Reads::Two | Reads::Whole => true,
        };
        let parts = reads.iter().enumerate().flat_map(|it| [(it, [p, q]), (it, [q, p])]);
        let parts = Vec::from_iter(parts.filter(|((_, reads), pair)| is_read(**reads, *pair)));
        if parts.is_empty() {
            continue;
        }

        let fails = |tools: &mut Tools<'_, '_, '_>, row: &[u32]| {
            let Tools { stepper, judge, firsts, .. } = tools;
            Ok(parts.iter().any(|&((part, reads), [own, other])| {
                Ok(true)
                    != match reads {
                        Reads::Two => judge.two(stepper, spec, part, row, firsts, own, other),
                        _ => judge.one(stepper, spec, part, row, firsts, own),
                    }
            }))
        };
        let is_other = |r: usize| r != p && r != q;
        let of_pair = |r: usize, word: u32| Some(if is_other(r) { tools.start[r] } else { word });
        let pairs = projected.map(&of_pair, &mut tools.effort)?;
        if let Some(found) = first_row(tools, &pairs, layer.round, &fails)? {
            let matches = |r: usize, word: u32| is_other(r) || classes.of(r, word) == found[r];
            return real_row(tools, layer, &matches).map(Some);
        }
    }
    Ok(None)
}

/// The first row of `set`, which is before `round`, that passes the test.
fn first_row(
    tools: &mut Tools<'_, '_, '_>,
    set: &Diagram,
    round: usize,
    test: Test<'_>,
) -> Result<Option<Vec<u32>>, Stop> {
    let mut row = tools.row(&[], round);
    let is_found = set.any(&mut row, &mut |row| {
        tools.effort.spend(effort::ROW)?;
        test(tools, row).map_err(|_| Stop::NeedsRows)
    })?;
    Ok(is_found.then_some(row))
}

/// A row of the layer whose words match. A row of representatives need not be one.
fn real_row(
    tools: &Tools<'_, '_, '_>,
    layer: &Layer,
    matches: &dyn Fn(usize, u32) -> bool,
) -> Result<Vec<u32>, Stop> {
    let words = layer.set.find(matches).ok_or(Stop::NeedsRows)?;
    Ok(tools.row(&words, layer.round))
}

/// The row that was found, if the whole of it passes the test.
fn confirmed(
    tools: &mut Tools<'_, '_, '_>,
    found: Option<Vec<u32>>,
    test: Test<'_>,
) -> Result<Option<Vec<u32>>, Stop> {
    match found {
        Some(row) if test(tools, &row) != Ok(true) => Err(Stop::NeedsRows),
        found => Ok(found),
    }
}
