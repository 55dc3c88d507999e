//! States from which no good phase can come any more, because too many processes have halted.
//!
//! A halted process neither receives nor sends. So a predicate that counts all processes, such as
//! `ho.min_len() == ho.n()`, can hold only until the first one halts. The remaining processes then
//! wait forever, unless the halted ones pass on their outputs.
//!
//! Worked example: a process that hears all processes decides and halts. If one of two decides a
//! round earlier, the other never hears two.

use super::{Phases, advance, all_hold, has_room};
use crate::explore::{Explored, Halt};
use crate::hash::States;
use crate::joint::Numbered;
use crate::judge::Judge;
use crate::step::Stepper;
use heardof_core::ir::transfer::forwarding_terminates;

/// The most states that are searched for a good phase from one state.
const MAX_SEARCHED_STATES: usize = 10_000;

/// The result of [`left_waiting`].
#[derive(Default)]
pub(super) struct LeftWaiting {
    pub(super) states: Vec<usize>,
    /// Whether some search exceeded [`MAX_SEARCHED_STATES`].
    pub(super) gave_up: bool,
}

/// The states of `open`, which have not terminated, that admit no further good phase while one
/// process waits and another has halted; `last` is the last round to explore.
pub(super) fn left_waiting(
    stepper: &mut Stepper<'_>,
    judge: &mut Judge<'_>,
    phases: &Phases,
    explored: &Explored,
    open: &[usize],
    terminations: &[usize],
    last: usize,
) -> Result<LeftWaiting, Halt> {
    let mut waiting = LeftWaiting::default();
    if stepper.set.machine.algorithm().halted.is_none() {
        return Ok(waiting);
    }
    for state in open {
        let row = explored.states.row(*state).to_vec();
        if some_halted(stepper, &row)? {
            match comes(stepper, judge, phases, explored, &row, terminations, last)? {
                Some(true) => {}
                Some(false) => waiting.states.push(*state),
                None => waiting.gave_up = true,
            }
        }
    }
    Ok(waiting)
}

fn some_halted(stepper: &mut Stepper<'_>, row: &[u32]) -> Result<bool, Halt> {
    let following = stepper.set.n as u32 - stepper.set.fault.byzantine.count_ones();
    Ok(stepper.active(row).map_err(|why| Halt::Function("halted", why))?.count_ones() < following)
}

/// Whether those that have halted in this state have outputs to pass on, and do.
pub(crate) fn passed_on(stepper: &mut Stepper<'_>, row: &[u32]) -> Result<bool, Halt> {
    let a = stepper.set.machine.algorithm();
    let active = stepper.active(row).map_err(|why| Halt::Function("halted", why))?;
    let settled = |p: usize| {
        let state = stepper.locals.value(stepper.now(row[p]));
        let mut outputs =
            a.fields.iter().filter(|f| f.output).map(|f| state.field(f.name)).peekable();
        outputs.peek().is_some()
            && outputs.all(|value| matches!(value, Some(heardof_core::Datum::Option(Some(_)))))
    };
    let halted =
        (0..stepper.set.n).filter(|p| (active | stepper.set.fault.byzantine) >> p & 1 == 0);
    let helps =
        stepper.set.text.program().is_ok_and(|program| forwarding_terminates(program.typed()));
    Ok(helps && halted.into_iter().any(settled))
}

/// Whether some good phase may still come after `row`, or none is needed: all runs from it
/// terminate, or end where nothing is admitted. `None` if the search is too large.
fn comes(
    stepper: &mut Stepper<'_>,
    judge: &mut Judge<'_>,
    phases: &Phases,
    explored: &Explored,
    row: &[u32],
    terminations: &[usize],
    last: usize,
) -> Result<Option<bool>, Halt> {
    let (mut seen, mut now) = (States::new(stepper.width()), States::new(stepper.width()));
    now.insert(row);
    seen.insert(row);
    let mut passed = 0;
    while now.len() > 0 {
        let room = has_room(stepper, now.row(0), last);
        // So many phases in a row come to some state again.
        if !room || passed > seen.len() {
            return Ok(Some(false));
        }
        let mut next = States::new(stepper.width());
        for k in 0..now.len() {
            for good in &phases.good {
                if after_phase(stepper, good, explored, now.row(k))?.len() > 0 {
                    return Ok(Some(true));
                }
            }
            let later = after_phase(stepper, &phases.any, explored, now.row(k))?;
            for k in 0..later.len() {
                if !all_hold(stepper, judge, terminations, later.row(k), &explored.firsts)? {
                    next.insert(later.row(k));
                    seen.insert(later.row(k));
                }
            }
        }
        if seen.len() > MAX_SEARCHED_STATES {
            return Ok(None);
        }
        (now, passed) = (next, passed + 1);
    }
    Ok(Some(true))
}

/// The rows one phase after `row`.
pub(crate) fn after_phase(
    stepper: &mut Stepper<'_>,
    rules: &[Numbered],
    explored: &Explored,
    row: &[u32],
) -> Result<States, Halt> {
    let mut rows = States::new(stepper.width());
    rows.insert(row);
    for rule in rules {
        rows = advance(stepper, &rows, &explored.firsts, rule)?.rows;
    }
    Ok(rows)
}
