//! Exhaustive safety on sets of states. Each layer of the search is a decision diagram with one level
//! for each process, so the product of the processes' outcomes is never written out.
//!
//! * `set`: the diagrams; `image`: the successors or predecessors of a set; `moves`: the outcomes of
//!   single processes, which come from the stepper
//! * `lens`: the local states that a formula cannot tell apart; `claims`: formulas on a set;
//!   `steps`: formulas on its steps
//! * `layers`: the search; `ranks`: its reduction of stored phases; `effort`: its work;
//!   `delegate`: its second thread
//!
//! This module decides between that search and the one that stores [a row](crate::explore) for each
//! state. The rows begin, and the diagrams take over while they need much less work for the same
//! layers. Whatever the diagrams cannot decide is left to the rows.
//!
//! Example: Redlock with five servers and two clients has 147 million states after four phases, in a
//! diagram of a few thousand nodes.

mod claims;
mod delegate;
mod effort;
mod image;
mod layers;
mod lens;
mod moves;
mod ranks;
mod set;
mod steps;

pub(crate) use layers::{Task, states_by_layer};

use crate::explore::{Explored, Halt, Reach, explore_beside};
use crate::joint::Numbered;
use crate::judge::Judge;
use crate::predicate::Disturbance;
use crate::step::Stepper;
use crate::text::Engine;
use crate::work::{self, PER_SECOND};
use delegate::{Delegate, Judged, NewWorker};
use effort::Stop;
use heardof_core::Datum;
use heardof_core::ir::Speaks;
use layers::Layers;
use ranks::Ranks;

/// The work of the rows before the diagrams begin. Small systems need no diagrams.
const HEAD_START: u64 = PER_SECOND / 25;

/// With so many phases the rows get no head start if the diagrams store ranks. Only these can find that
/// further phases add nothing.
const MANY_PHASES: usize = 6;

/// The diagrams go on while they need less than the estimated work of the rows divided by this.
const ADVANTAGE: u64 = 2;

/// Otherwise they get the work of the rows divided by this, because they often gain with the depth.
const SHARE: u64 = 16;

/// The rows work so many times as long before the diagrams get another turn.
const GROWTH: u64 = 4;

/// Whether the diagrams can decide everything that an exploration under these rules has to. All that
/// is not listed here needs rows.
pub(crate) fn is_eligible(stepper: &Stepper<'_>, judge: &Judge<'_>, rules: &[Numbered]) -> bool {
    let set = stepper.set;
    let is_of_single_processes = |Numbered { rule, .. }: &Numbered| {
        rule.is_local() && !rule.reads_state && rule.disturbance == Disturbance::Any
    };
    let has_local_steps = |k: usize| judge.steps(judge.step_properties(k, true)).are_local;
    let mut examples = set.machine.algorithm().sometimes();

    set.fault.is_benign()
        && set.origin.is_none()
        && set.facts.shares_results
        && !set.facts.uses_kernel
        && stepper.clients.is_none()
        && rules.iter().all(is_of_single_processes)
        // The limits of the adversary apply to whole successors, which an image of classes lacks.
        && (!stepper.has_limits() || (0..stepper.rounds).all(has_local_steps))
        && examples.all(|(_, example)| example.speaks == Speaks::State)
}

/// As [`explore`](crate::explore::explore), with this engine. If the result has a
/// [summary](Explored::summary), it does not list all states.
pub(crate) fn explore(
    engine: Engine,
    stepper: &mut Stepper<'_>,
    judge: &mut Judge<'_>,
    rules: &[Numbered],
    inputs: &[Datum],
    reach: Reach<'_>,
) -> Result<Option<Explored>, Halt> {
    race(engine, stepper, judge, Task { rules, inputs, reach }, None)
}

/// The same with a second thread. `None` if the result has to come from one thread and a new stepper,
/// as every violation has.
pub(crate) fn explore_on_two_threads(
    engine: Engine,
    stepper: &mut Stepper<'_>,
    judge: &mut Judge<'_>,
    task: Task<'_>,
    new_worker: NewWorker<'_>,
) -> Option<Result<Option<Explored>, Halt>> {
    // Counted work must be spent in one order.
    let is_counted = stepper.signals.meter.is_some() || task.reach.budget.is_some();
    let has_diagrams = engine != Engine::Rows && is_eligible(stepper, judge, task.rules);
    if is_counted || !has_diagrams || cfg!(target_family = "wasm") {
        return Some(race(engine, stepper, judge, task, None));
    }

    let mut result = Ok(None);
    let search = |delegate: &mut _| result = race(engine, stepper, judge, task, Some(delegate));
    match (Delegate::beside(new_worker, task.reach, search), &mut result) {
        (Judged::Nothing, _) => {}
        (Judged::Confirmed(work), Ok(Some(explored))) if explored.found.is_empty() => {
            explored.generated += explored.summary.as_ref().map_or(0, |_| work / effort::SUCCESSOR);
        }
        (Judged::Confirmed(_), Err(Halt::States(_) | Halt::Successors)) => {}
        _ => return Halt::poll(stepper).err().map(Err),
    }
    Some(result)
}

fn race<'a>(
    engine: Engine,
    stepper: &mut Stepper<'_>,
    judge: &mut Judge<'_>,
    task @ Task { rules, inputs, reach }: Task<'a>,
    delegate: Option<&'a mut Delegate>,
) -> Result<Option<Explored>, Halt> {
    let turn_at = match engine {
        Engine::Faster if is_eligible(stepper, judge, rules) => {
            let has_ranks = Ranks::new(stepper).is_some();
            Some(if has_ranks && reach.rounds >= MANY_PHASES * stepper.rounds {
                0
            } else {
                HEAD_START
            })
        }
        Engine::Diagrams | Engine::Closing if is_eligible(stepper, judge, rules) => Some(0),
        _ => None,
    };
    let mut race = Race { engine, task, turn_at, delegate, layers: None };
    let mut take_turn = |stepper: &mut Stepper<'_>, judge: &mut Judge<'_>, rows: &Explored| {
        race.take_turn(stepper, judge, rows)
    };

    let result = explore_beside(stepper, judge, rules, inputs, reach, &mut take_turn);
    let are_rows_too_many = match result {
        Err(Halt::States(_)) => race.layers.is_some(),
        Err(Halt::Successors) => race.turn_at.is_some(),
        _ => false,
    };
    if !are_rows_too_many {
        return result;
    }
    race.run(stepper, judge, &|_| u64::MAX)?.map_or(result, |explored| Ok(Some(explored)))
}

/// The diagrams of one exploration, beside its rows.
struct Race<'a> {
    engine: Engine,
    task: Task<'a>,
    /// The work of the rows at which the diagrams continue; `None`: never.
    turn_at: Option<u64>,
    /// The second thread, until the diagrams begin.
    delegate: Option<&'a mut Delegate>,
    layers: Option<Layers<'a>>,
}

impl Race<'_> {
    /// The result of the diagrams, if it is their turn and they finish in it.
    #[inline]
    fn take_turn(
        &mut self,
        stepper: &mut Stepper<'_>,
        judge: &mut Judge<'_>,
        rows: &Explored,
    ) -> Result<Option<Explored>, Halt> {
        if self.engine == Engine::Closing && self.turn_at.is_none() {
            return Err(Halt::States(0));
        }

        let renamed = if stepper.renames_ids() { stepper.set.n } else { 0 };
        let spent = work::of_rows(rows.generated, rows.expanded, renamed);
        let Some(turn_at) = self.turn_at.as_mut().filter(|at| spent >= **at) else {
            return Ok(None);
        };
        *turn_at = spent.saturating_mul(GROWTH);

        let least = match self.engine {
            Engine::Diagrams | Engine::Closing => u64::MAX,
            Engine::Faster | Engine::Rows => HEAD_START.max(spent / SHARE),
        };
        let allowance =
            |counts: &[u128]| least.max(estimated_work(rows, spent, counts) / ADVANTAGE);
        let mut explored = self.run(stepper, judge, &allowance)?;
        explored.iter_mut().for_each(|explored| explored.take_over_from(rows));
        Ok(explored)
    }

    /// Continues the diagrams. `allowance` is the work that they may have done when they have
    /// expanded layers with so many states.
    fn run(
        &mut self,
        stepper: &mut Stepper<'_>,
        judge: &mut Judge<'_>,
        allowance: &dyn Fn(&[u128]) -> u64,
    ) -> Result<Option<Explored>, Halt> {
        let layers = match &mut self.layers {
            Some(layers) => layers,
            none => none.insert(Layers::new(stepper, self.task, self.delegate.take())?),
        };

        match layers.finish(stepper, judge, allowance) {
            Ok(mut explored) => {
                let summary = explored.summary.as_deref_mut().filter(|it| it.is_closed);
                if let Some(summary) = summary.filter(|_| self.engine == Engine::Closing) {
                    layers.list(stepper, &mut summary.sample)?;
                }
                Ok(Some(explored))
            }
            Err(Stop::Allowance) => Ok(None),
            Err(Stop::Halt(halt)) => Err(halt),
            Err(Stop::NeedsRows) => {
                self.turn_at = None;
                self.layers = None;
                Halt::poll(stepper).map(|()| None)
            }
        }
    }
}

/// The work with which the rows would expand layers that have so many states without symmetry. They
/// have `spent` so much until now.
fn estimated_work(rows: &Explored, spent: u64, counts: &[u128]) -> u64 {
    // The deepest layer that both have shows what symmetry saves.
    let both = counts.iter().zip(&rows.layer_sizes).next_back();
    let saving = both.map_or(1.0, |(all, stored)| *all as f64 / *stored as f64);

    let states: f64 = counts.iter().map(|count| *count as f64).sum();
    let work_per_state = spent as f64 / rows.expanded.max(1) as f64;
    (states / saving * work_per_state) as u64
}
