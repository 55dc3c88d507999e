//! Stores phases by rank, if [only their order matters](crate::phase_order).
//!
//! Before each phase, the stored phases of each state become 0, 1, 2, .. The current phase keeps its
//! number, so it stays above them. A state that an earlier phase had is dropped, since all its runs
//! are explored from there. If no state remains, the search has covered any number of phases.
//!
//! Example: the timestamps 3, 7, 7 before phase 8 become 0, 1, 1. If p2 leads that phase, the state is
//! dropped when 1, 0, 1 occurred before a phase of p0.

use super::effort::{self, Stop};
use super::moves::Tools;
use super::set::{Diagram, Keep, Parts};
use crate::domain::{number_of, replaced, visit};
use crate::hash::{FastMap, members};
use crate::injected_bug::{Bug, injected};
use crate::phase_order::PhaseOrder;
use crate::step::{Stepper, distinct};
use heardof_core::{Datum, Phase, Sort};
use std::collections::BTreeMap;

/// The bit of the phase that has just ended, in a mask of phases. The lower bits are the ranks.
const ENDED: usize = 63;

/// The ranks of one exploration.
pub(crate) struct Ranks {
    order: PhaseOrder,
    /// The states before each phase that has been compared with earlier ones, by its place in the period.
    seen: BTreeMap<usize, Diagram>,
    /// By phase: the states before it, until they were renamed.
    arrivals: BTreeMap<usize, Arrivals>,
}

/// The successors of the last round of a phase.
struct Arrivals {
    /// By the mask of the phases that a state stores.
    parts: Parts,
    /// By mask and word: the word with ranks.
    renamed: FastMap<(u64, u32), u32>,
}

/// The stored phases of a state before they were renamed, in the order of their ranks.
pub(crate) struct Renaming(Vec<usize>);

impl Ranks {
    /// `None` if this system keeps the numbers of its phases.
    pub(crate) fn new(stepper: &Stepper<'_>) -> Option<Ranks> {
        let facts = stepper.set.facts;
        let order = facts.phase_order.filter(|_| facts.uses_round)?;
        Some(Ranks { order, seen: BTreeMap::new(), arrivals: BTreeMap::new() })
    }

    /// The states of `set`, which is before `phase`, with ranks and without those of earlier phases.
    /// Phases come in their order. After an error, the call can be repeated.
    pub(crate) fn reduced(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        mut set: Diagram,
        phase: usize,
    ) -> Result<Diagram, Stop> {
        if let Some(arrivals) = self.arrivals(tools, &set, phase)? {
            let renamed = |mask, word| arrivals.renamed[&(mask, word)];
            set = arrivals.parts.joined(&renamed, &mut tools.effort)?;
            self.arrivals.insert(phase, arrivals);
        }
        if phase < self.order.settled {
            return Ok(set);
        }

        let (n, facts) = (tools.stepper.set.n, tools.stepper.set.facts);
        let PhaseOrder { period, rotates, .. } = self.order;
        let is_symmetric = facts.has_anonymous_processes() || injected(Bug::RotatesNamedProcesses);
        let follows_coordinator = rotates && is_symmetric && period == 1;
        let place = phase % if rotates && !follows_coordinator { period * n } else { period };

        let effort = &mut tools.effort;
        let none = Diagram::of_rows(&[], 1, effort)?;
        let mut seen = self.seen.get(&place).unwrap_or(&none);
        // The next process leads, so each word moves to the next process.
        let mut moved;
        for _ in (1..n).filter(|_| follows_coordinator) {
            moved = seen.rotated_left(effort)?;
            seen = &moved;
        }

        let new = set.select(Keep::Others, seen, &|_, word| word, effort)?;
        let all = seen.union(&new, effort)?;
        self.seen.insert(place, all);
        Ok(new)
    }

    /// The edges that it stores.
    pub(crate) fn size(&self) -> usize {
        let arrivals = self.arrivals.values().map(|arrivals| arrivals.parts.size());
        self.seen.values().map(Diagram::size).chain(arrivals).sum()
    }

    /// Turns `words`, a state before `phase`, into a successor of the round before.
    pub(crate) fn undo(&self, words: &mut [u32], phase: usize) -> Result<Option<Renaming>, Stop> {
        let Some(Arrivals { parts, renamed }) = self.arrivals.get(&phase) else { return Ok(None) };
        let origin = parts.find(&|mask, p, word| renamed[&(mask, word)] == words[p]);
        let (mask, origin) = origin.ok_or(Stop::NeedsRows)?;

        words.copy_from_slice(&origin);
        Ok(Some(Renaming(members(mask).map(|bit| self.phase_of(bit, phase)).collect())))
    }

    /// Gives the rows of a run their real phases. Each row comes with the renaming that was applied to
    /// it before the next step.
    pub(crate) fn restore<'r>(
        &self,
        stepper: &mut Stepper<'_>,
        run: impl Iterator<Item = (&'r mut Vec<u32>, Option<Renaming>)>,
    ) {
        // By rank. A number that is no rank is a real phase.
        let mut phases: Vec<usize> = vec![];
        for (row, renaming) in run {
            let real = |number: usize| {
                let rank = number.checked_sub(self.order.pinned);
                rank.and_then(|rank| phases.get(rank)).copied().unwrap_or(number)
            };
            for word in &mut row[..stepper.set.n] {
                *word = with_phases(stepper, *word, &real);
            }
            if let Some(Renaming(stored)) = renaming {
                phases = stored.into_iter().map(real).collect();
            }
        }
    }

    /// Splits `set` by the phases that its states store; `None` if they are too many for a mask.
    fn arrivals(
        &self,
        tools: &mut Tools<'_, '_, '_>,
        set: &Diagram,
        phase: usize,
    ) -> Result<Option<Arrivals>, Stop> {
        let mut masks = FastMap::default();
        for word in distinct(set.words().concat()) {
            tools.effort.spend(effort::RENAMING)?;
            let Some(mask) = self.mask(tools.stepper, word, phase) else { return Ok(None) };
            masks.insert(word, mask);
        }
        let parts = set.split(&|word| masks[&word], &mut tools.effort)?;

        // A word is renamed once for each choice of ranks for its own phases.
        let mut by_ranks = FastMap::default();
        let mut renamed = FastMap::default();
        for (mask, word) in parts.words() {
            tools.effort.spend(effort::EDGE)?;
            let rank = |bit: usize| (mask & ((1 << bit) - 1)).count_ones() as usize;
            let ranks: u64 = members(masks[&word]).map(|bit| 1 << rank(bit)).sum();
            let ranked = |number: usize| match self.bit_of(number, phase) {
                Some(bit) => self.order.pinned + rank(bit),
                None => number,
            };

            let is_unchanged = ranks == masks[&word] && ranks >> ENDED == 0;
            let new = by_ranks.entry((ranks, word)).or_insert_with(|| match is_unchanged {
                true => word,
                false => with_phases(tools.stepper, word, &ranked),
            });
            renamed.insert((mask, word), *new);
        }
        Ok(Some(Arrivals { parts, renamed }))
    }

    /// The phases that `word` stores before `phase`, except the pinned ones.
    fn mask(&self, stepper: &Stepper<'_>, word: u32, phase: usize) -> Option<u64> {
        let mut mask = Some(0);
        let sort = &stepper.set.machine.algorithm().state;
        visit(stepper.locals.value(stepper.now(word)), sort, &mut |value, sort| {
            let Some(number) = phase_number(value, sort) else { return };
            if let Some(bit) = self.bit_of(number, phase) {
                let fits = bit < ENDED || number + 1 == phase;
                mask = mask.filter(|_| fits).map(|mask| mask | 1 << bit);
            }
        });
        mask
    }

    /// The bit of a stored phase in a mask before `phase`; `None` if it is pinned.
    fn bit_of(&self, number: usize, phase: usize) -> Option<usize> {
        let rank = number.checked_sub(self.order.pinned)?;
        Some(if number + 1 == phase { ENDED } else { rank })
    }

    fn phase_of(&self, bit: usize, phase: usize) -> usize {
        if bit == ENDED { phase - 1 } else { self.order.pinned + bit }
    }
}

fn phase_number(value: &Datum, sort: &Sort) -> Option<usize> {
    number_of(value).filter(|_| matches!(sort, Sort::Phase)).map(|number| number as usize)
}

/// The word whose current state has other phases. `rename` keeps their order.
fn with_phases(stepper: &mut Stepper<'_>, word: u32, rename: &dyn Fn(usize) -> usize) -> u32 {
    let (local, sort) = (stepper.now(word), &stepper.set.machine.algorithm().state);
    let state = replaced(stepper.locals.value(local), sort, &mut |value, sort| {
        phase_number(value, sort).map(|number| Datum::Phase(Phase::new(rename(number))))
    });

    let local = stepper.locals.number_near(Some(local), state);
    stepper.moved(word, local)
}
