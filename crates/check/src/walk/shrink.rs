//! Shrinks the run of a random walk: removes phases, and lets processes idle, as long as the same
//! function is violated.
//!
//! Example: of eleven phases in which five leaders append entries, the four remain in which the
//! lost entry is written and overwritten.

use super::round::{Act, Move};
use super::{Step, Trail, Walker};
use crate::explore::{Broken, Halt};
use crate::work::PER_SECOND;

/// The most work for shrinking one run.
const MAX_WORK: u64 = PER_SECOND / 2;

impl Walker<'_, '_> {
    pub(super) fn shrink(&mut self, mut best: Trail, firsts: &[u32]) -> Result<Trail, Halt> {
        let (rounds, n, until) =
            (self.stepper.rounds, self.stepper.set.n, self.meter.spent() + MAX_WORK);
        loop {
            let before = best.size();
            // With a rotating coordinator, only the removal of n phases keeps the later
            // coordinators.
            for phases in (1..=(best.moves.len() / rounds).min(2 * n)).rev() {
                let (mut start, length) = (0, phases * rounds);
                while start + length < best.moves.len() && self.meter.spent() < until {
                    let moves = [&best.moves[..start], &best.moves[start + length..]].concat();
                    start += usize::from(!self.improve(&mut best, &moves, firsts)?);
                }
            }
            // First all processes idle, then single ones.
            for idle in std::iter::once(0..n).chain((0..n).map(|p| p..p + 1)) {
                for round in (0..best.moves.len()).rev() {
                    let changes =
                        |rows: &[Vec<u32>]| rows[0][idle.clone()] != rows[1][idle.clone()];
                    if self.meter.spent() >= until
                        || !best.rows.get(round..round + 2).is_some_and(changes)
                    {
                        continue;
                    }
                    // Idling in one round may only postpone a change, so idling until the end is
                    // tried too.
                    for (keeps_hearing, length) in
                        [(false, best.moves.len()), (true, 1), (false, 1)]
                    {
                        let mut moves = best.moves.clone();
                        for (p, k) in idle.clone().flat_map(|p| {
                            (round..best.moves.len()).take(length).map(move |k| (p, k))
                        }) {
                            let (act, local) =
                                (&mut moves[k].acts[p], self.stepper.now(best.rows[round][p]));
                            *act = Act {
                                mask: if keeps_hearing { act.mask } else { 0 },
                                local,
                                ..*act
                            };
                        }
                        if self.improve(&mut best, &moves, firsts)? {
                            break;
                        }
                    }
                }
            }
            if best.size() == before {
                return Ok(best);
            }
        }
    }

    /// Replaces `best` if `moves` lead to the same violation with a smaller run.
    fn improve(&mut self, best: &mut Trail, moves: &[Move], firsts: &[u32]) -> Result<bool, Halt> {
        let is_same = |what: &Broken| {
            *what == best.what
                || matches!((what, &best.what), (Broken::Stuck(..), Broken::Stuck(..)))
        };
        let smaller = self
            .replay(&best.rows[0], moves, firsts)?
            .filter(|trail| is_same(&trail.what) && trail.size() < best.size());
        Ok(smaller.map(|trail| *best = trail).is_some())
    }

    /// The run of `moves` up to its first violation; `None` if it has none, or if a move is
    /// excluded before.
    fn replay(
        &mut self,
        first: &[u32],
        moves: &[Move],
        firsts: &[u32],
    ) -> Result<Option<Trail>, Halt> {
        let mut rows = vec![first.to_vec()];
        for (round, chosen) in moves.iter().enumerate() {
            let (what, of_step, next) = match self.step(&rows[round], firsts, chosen)? {
                Step::Excluded => break,
                Step::To(next) => (self.violated(&next, firsts)?, false, Some(next)),
                Step::Violates(what, next) => (Some(what), next.is_some(), next),
            };
            rows.extend(next);
            if let Some(what) = what {
                return Ok(Some(Trail { what, of_step, rows, moves: moves[..=round].to_vec() }));
            }
        }
        Ok(None)
    }
}

impl Trail {
    /// The rounds, then the changes of local states.
    fn size(&self) -> (usize, usize) {
        let n = self.moves.first().map_or(0, |first| first.acts.len());
        let changes =
            self.rows.windows(2).map(|rows| (0..n).filter(|p| rows[0][*p] != rows[1][*p]).count());
        (self.moves.len(), changes.sum())
    }
}
