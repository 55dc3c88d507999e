//! The functions that are due before a round, or of a step by it, and those among them that the
//! round cannot have changed.
//!
//! Example: in Paxos only the last round assigns `decision`. If agreement holds in all states before
//! another round, it holds in all states after it, and is not looked up there.

use super::recent::Recent;
use super::{Judge, place};
use crate::footprint::{Fields, Footprint};
use crate::formula::Reads;
use crate::step::Stepper;
use heardof_core::typed::Effects;
use std::cell::RefCell;

/// Functions that are due together, so that one table answers for all their conjuncts on one
/// process, and one for those on two.
pub(crate) struct Together {
    /// The functions.
    pub specs: Vec<usize>,
    /// The tables of the conjuncts on one process, on one and the coordinator, and on two, if there
    /// are such conjuncts.
    pub(super) tables: [Option<(usize, Footprint)>; 3],
    /// The function and the conjunct, if only one conjunct is on two processes. Its own table is
    /// smaller than a joint one.
    pub(super) only_pair: Option<(usize, usize)>,
    /// The functions with conjuncts that read more.
    pub(super) whole: Vec<usize>,
    pub(super) recent: RefCell<Recent>,
}

/// The properties of a step by one round.
pub(crate) struct Steps {
    /// The functions.
    pub specs: Vec<usize>,
    /// All of them speak of each process by itself: then a step needs a look only if some process
    /// does something that no other step from the same state has shown.
    pub are_local: bool,
    pub(super) recent: [Recent; 2],
}

impl Together {
    /// Whether nothing has to be looked up.
    #[inline]
    pub(crate) fn is_settled(&self) -> bool {
        self.tables.iter().all(Option::is_none) && self.only_pair.is_none() && self.whole.is_empty()
    }
}

impl Judge<'_> {
    /// These functions, due before round `k`, taken together. There is one set of functions for
    /// each round.
    pub(crate) fn together(&self, k: usize, specs: Vec<usize>) -> Together {
        let after_all = self.tables[self.parts.len()] + 1;
        let table = |n: usize| {
            let parts = specs
                .iter()
                .flat_map(|spec| &self.parts[*spec])
                .filter(|part| place(part.reads) == Some(n));
            Some((
                after_all + 3 * k + n,
                parts.map(|part| part.footprint).reduce(Footprint::union)?,
            ))
        };
        let parts = specs
            .iter()
            .flat_map(|spec| (0..self.parts[*spec].len()).map(move |part| (*spec, part)));
        let pairs: Vec<_> =
            parts.filter(|(spec, part)| self.parts[*spec][*part].reads == Reads::Two).collect();
        let only_pair = if let [only] = pairs[..] { Some(only) } else { None };
        let two = table(2)
            .filter(|_| only_pair.is_none())
            .map(|(table, footprint)| (table, footprint.both_ways()));
        let tables = [table(0), table(1), two];
        let whole = specs.iter().copied().filter(|spec| self.is_whole(*spec)).collect();
        Together { specs, tables, only_pair, whole, recent: RefCell::default() }
    }

    /// What remains of `due`, before round `k`, in the successors of states that satisfy `before`.
    pub(crate) fn after(
        &self,
        stepper: &Stepper<'_>,
        k: usize,
        before: &Together,
        due: &Together,
    ) -> Together {
        let is_open = |spec: &usize| {
            !before.specs.contains(spec) || self.may_change_before(stepper, *spec, k)
        };

        let has_shape = |spec: &&usize, shape| {
            self.parts[**spec].iter().any(|part| place(part.reads) == Some(shape))
        };
        let table = |shape: usize| {
            let mut specs = due.specs.iter().filter(|spec| has_shape(spec, shape));
            due.tables[shape].filter(|_| specs.any(is_open))
        };
        Together {
            specs: due.specs.clone(),
            tables: [0, 1, 2].map(table),
            only_pair: due.only_pair.filter(|(spec, _)| is_open(spec)),
            whole: due.whole.iter().copied().filter(is_open).collect(),
            recent: RefCell::default(),
        }
    }

    /// These properties of a step, taken together.
    pub(crate) fn steps(&self, specs: Vec<usize>) -> Steps {
        let are_local = specs.iter().all(|spec| self.steps[*spec].is_some());
        Steps { specs, are_local, recent: Default::default() }
    }

    /// What remains of `due`, for round `k`, after steps that satisfy `before`. If neither round
    /// changes what a property reads, it sees the same pair of equal states again.
    pub(crate) fn steps_after(
        &self,
        stepper: &Stepper<'_>,
        k: usize,
        before: &Steps,
        due: &Steps,
    ) -> Steps {
        let written = stepper.written_before(k).union(stepper.written_before(k + 1));
        let is_open = |spec: &usize| {
            !before.specs.contains(spec)
                || self.may_change(stepper, *spec, written, PHASE.union(ROUND))
        };
        self.steps(due.specs.iter().copied().filter(is_open).collect())
    }

    /// Whether the round before round `k` may change the verdict on a function of one state.
    pub(crate) fn may_change_before(&self, stepper: &Stepper<'_>, spec: usize, k: usize) -> bool {
        let time = if k == 0 { PHASE.union(ROUND) } else { ROUND };
        self.may_change(stepper, spec, stepper.written_before(k), time)
    }

    /// Whether the verdict on a function may change with these fields and these parts of the time.
    fn may_change(
        &self,
        stepper: &Stepper<'_>,
        spec: usize,
        fields: Fields,
        time: Effects,
    ) -> bool {
        let Ok(program) = stepper.set.text.program() else { return true };
        !stepper.set.facts.shares_results
            || self.algorithm.linearizable() == Some(spec)
            || self.footprints[spec] == Footprint::EVERYTHING
            || self.footprints[spec].fields[0].intersects(fields)
            || program.typed().specs[spec].function.effects().intersects(time)
    }
}

/// What changes from round to round.
const ROUND: Effects = Effects::ROUND.union(Effects::PAST_KERNEL);

/// What changes from phase to phase.
const PHASE: Effects = Effects::PHASE.union(Effects::COORDINATOR);
