//! Follows single runs of good phases far beyond the explored ones, to find one that is stuck.
//!
//! With a term or a counter that can grow for ever, the states never close. Those of a stuck
//! run often repeat all the same, which proves a violation. Any other such run is only shown.
//!
//! Example: a restarted server waits for the answer to a call that it has forgotten.

use super::batch::{Batch, Outcome, Worker};
use super::cases::Size;
use super::period::period;
use super::shown::{endless, show_good_rounds};
use super::{Violation, too_large};
use crate::counterexample::Counterexample;
use crate::explore::{Explored, Reach, explore};
use crate::hash::States;
use crate::live::Phases;
use crate::options::CheckError;
use crate::requirement::{Reason, Requirement, Status};
use heardof_core::Datum;

/// A run counts as stuck after so many consecutive good phases.
const GOOD_PHASES: usize = 24;

/// The most states that one search enters.
const MAX_STATES: usize = 5_000;

pub(super) enum Stall {
    /// The run has a loop.
    Endless(Violation),
    /// It may terminate later.
    Long(Counterexample),
}

/// Searches for a run from `inputs` that does not reach `termination`.
pub(super) fn find(
    batch: &Batch<'_>,
    size: &Size,
    inputs: &[Datum],
    termination: usize,
) -> Result<Option<Stall>, CheckError> {
    let a = batch.machine.algorithm();
    let longer = Size { phases: size.phases + GOOD_PHASES, ..size.clone() };
    let mut worker = batch.worker(&longer, batch.facts)?;
    let reach = Reach {
        rounds: size.phases * a.rounds.len(),
        depth: None,
        states: batch.options.limit_states,
        hurry: false,
        goals_only: true,
        budget: batch.budget,
    };
    let explored =
        explore(&mut worker.stepper, &mut worker.judge, &worker.phases.any, inputs, reach);
    let Some(explored) = explored.map_err(|halt| too_large(a, size.n, halt))? else {
        return Ok(None);
    };

    let period = batch.text.program().ok().and_then(|program| period(program.typed(), size.n));
    let done = States::new(worker.stepper.width());
    let mut search =
        Search { worker, explored: &explored, termination, period, done, path: vec![] };
    let Some(start) = (0..explored.states.len()).find(|state| search.begins_at(*state)) else {
        return Ok(None);
    };

    let Search { worker: Worker { mut stepper, phases, .. }, path, .. } = search;
    let (mut run, rows) = show_good_rounds(&mut stepper, &phases, &explored, start, &path[1..])?;
    let found = period.and_then(|period| first_loop(&rows, a.rounds.len(), period, &phases));
    let Some((first, end)) = found else { return Ok(Some(Stall::Long(run))) };

    let stem = run.rounds.len() - (path.len() - 1);
    run.truncate(stem + end);
    Ok(Some(Stall::Endless(endless(a, termination, run, stem + first))))
}

/// Gives each termination that the bounds leave unknown its stuck run with the fewest processes.
pub(super) fn attach(rows: &[Outcome], requirements: &mut [Requirement]) {
    for open in requirements.iter_mut().filter(|it| it.status == Status::Unknown(Reason::Bounded)) {
        open.stall = rows.iter().find_map(|row| row.stalls.get(&open.name)).cloned();
    }
}

/// The first two of `rows` that are a multiple of `period` phases apart, begin good phases of the
/// last stage, and differ only in their round number.
fn first_loop(
    rows: &[Vec<u32>],
    rounds: usize,
    period: usize,
    phases: &Phases,
) -> Option<(usize, usize)> {
    let n = rows.first()?.len() - 2;
    let timeless = |k: usize| (&rows[k][..n], rows[k][n + 1]);
    let boundaries = |end: usize| ((phases.good.len() - 1) * rounds..end).step_by(rounds);

    let mut pairs = boundaries(rows.len()).flat_map(|end| boundaries(end).map(move |k| (k, end)));
    pairs.find(|(first, end)| {
        (end - first).is_multiple_of(period * rounds) && timeless(*first) == timeless(*end)
    })
}

/// A depth-first search. It claims nothing, so a step without a result only ends its run.
struct Search<'s> {
    worker: Worker<'s>,
    explored: &'s Explored,
    termination: usize,
    /// The phases after which the algorithm repeats its behaviour.
    period: Option<usize>,
    /// The states that were entered.
    done: States,
    /// The first state, and the state after each good round.
    path: Vec<Vec<u32>>,
}

impl Search<'_> {
    fn begins_at(&mut self, state: usize) -> bool {
        let row = self.explored.states.row(state);
        self.path = vec![row.to_vec()];
        let stepper = &self.worker.stepper;
        stepper.round(row).is_multiple_of(stepper.rounds) && self.stays_stuck(row)
    }

    fn stays_stuck(&mut self, row: &[u32]) -> bool {
        let Worker { stepper, judge, phases } = &mut self.worker;
        let firsts = &self.explored.firsts;
        let phase = (self.path.len() - 1) / stepper.rounds;
        let k = (self.path.len() - 1) % stepper.rounds;
        if self.done.len() >= MAX_STATES
            || k == 0 && judge.holds(stepper, self.termination, row, firsts) != Ok(false)
        {
            return false;
        }

        // These rows are renamed, so a loop of the real processes may need a further lap.
        let first_lap =
            self.period.and_then(|it| first_loop(&self.path, stepper.rounds, it, phases));
        let has_two_laps = first_lap.is_some_and(|(first, end)| self.path.len() > 2 * end - first);
        if phase == GOOD_PHASES || k == 0 && has_two_laps {
            return true;
        }

        let rule = &phases.consecutive(phase)[k];
        let mut rows = vec![];
        let mut keep = |_: &[u32], next: &[u32]| rows.push(next.to_vec());
        if !self.done.insert(row).1 || stepper.successors(row, firsts, rule, &mut keep).is_err() {
            return false;
        }

        // Local states are numbered as they appear, and old ones are likely to close a loop.
        rows.sort_by_key(|next| next.iter().copied().map(u64::from).sum::<u64>());
        for next in rows {
            self.path.push(next.clone());
            if self.stays_stuck(&next) {
                return true;
            }
            self.path.pop();
        }
        false
    }
}
