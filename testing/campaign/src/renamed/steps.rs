//! Tests the claim behind the renaming without the checker: in a random run, each step of the
//! renamed system is the renamed step.
//!
//! A wrong symmetry rarely changes a verdict, but it shows in the first step that depends on ids.
//!
//! Example: with p0 and p1 exchanged, `mailbox.senders().first()` is p0 again, not p1.

use crate::dice::Dice;
use heardof_core::machine::{Machine, Moment, Stuck};
use heardof_core::mailbox::{Mailbox, Tape};
use heardof_core::{Bounds, Datum, Phase, Pid};
use std::cell::Cell;
use std::collections::BTreeSet;

const BOUNDS: Bounds = Bounds { n: 3, values: 2, phases: 1, nat: 1 };
const RUNS: usize = 4;
const ROUNDS: usize = 4;

/// The new number of each process.
type Renaming = [usize; BOUNDS.n];

/// One step of one process.
struct Step {
    id: Pid,
    round: usize,
    coordinator: Pid,
    parameters: Datum,
    coin: bool,
    state: Datum,
    heard: Vec<(Pid, Datum)>,
}

/// Compares the steps of some runs with their renamings.
///
/// # Errors
/// The first step that differs.
pub(super) fn commute_with(machine: &dyn Machine, renamings: &[Renaming]) -> Result<(), String> {
    let (a, dice) = (machine.algorithm(), &mut Dice::new(0));
    let inputs = a.input.enumerate(&BOUNDS);
    let parameters = a.parameters.enumerate(&BOUNDS);
    let stuck = |why: Stuck| why.to_string();

    for _ in 0..RUNS {
        let parameters = dice.one_of(&parameters);
        let mut steps = vec![];
        for id in Pid::all(BOUNDS.n) {
            let mut step = Step::first(id, parameters.clone());
            step.state = machine.init(dice.one_of(&inputs), &step.moment()).map_err(stuck)?;
            steps.push(step);
        }

        for round in 0..ROUNDS {
            let coordinator = Pid::new(dice.below(BOUNDS.n));
            let mut outboxes = vec![];
            for step in &mut steps {
                (step.round, step.coordinator, step.coin) = (round, coordinator, dice.percent(50));
                let outbox = machine.send(round % a.rounds.len(), &step.state, &step.moment());
                outboxes.push((step.id, outbox.map_err(stuck)?));
            }

            for step in &mut steps {
                let sent = outboxes.iter().filter(|_| dice.percent(80));
                let to_it =
                    sent.filter_map(|(q, sent)| Some((*q, sent.message_to(step.id)?.clone())));
                step.heard = to_it.collect();
                let next = Vec::from_iter(step.compared(machine, renamings)?.into_iter().flatten());
                if !next.is_empty() {
                    step.state = dice.one_of(&next).clone();
                }
            }
        }
    }
    Ok(())
}

impl Step {
    fn first(id: Pid, parameters: Datum) -> Step {
        let coordinator = Pid::new(0);
        Step {
            id,
            round: 0,
            coordinator,
            parameters,
            coin: false,
            state: Datum::Unit,
            heard: vec![],
        }
    }

    fn moment(&self) -> Moment<'_> {
        Moment {
            id: self.id,
            n: BOUNDS.n,
            round: self.round,
            // The algorithms of this campaign do not read the phase.
            phase: Phase::new(0),
            coordinator: self.coordinator,
            parameters: &self.parameters,
            coin: self.coin,
            request: None,
            drew: Cell::new(false),
        }
    }

    /// The [`Step::outcomes`], if they commute with `renamings`.
    fn compared(
        &self,
        machine: &dyn Machine,
        renamings: &[Renaming],
    ) -> Result<BTreeSet<Option<Datum>>, String> {
        let outcomes = self.outcomes(machine);
        for names in renamings {
            let to = |p: Pid| Pid::new(names[p.index()]);
            let renamed = outcomes.iter().map(|next| next.as_ref().map(|next| next.rename(&to)));
            if self.renamed(&to).outcomes(machine) != renamed.collect() {
                let Step { id, round, state, .. } = self;
                return Err(format!(
                    "the step of {id} from {state} in round {round} depends on ids"
                ));
            }
        }
        Ok(outcomes)
    }

    fn renamed(&self, to: &dyn Fn(Pid) -> Pid) -> Step {
        Step {
            id: to(self.id),
            coordinator: to(self.coordinator),
            parameters: self.parameters.rename(to),
            state: self.state.rename(to),
            heard: self.heard.iter().map(|(q, message)| (to(*q), message.rename(to))).collect(),
            ..*self
        }
    }

    /// The next state for each way to break ties; `None` for a panic.
    fn outcomes(&self, machine: &dyn Machine) -> BTreeSet<Option<Datum>> {
        let position = self.round % machine.algorithm().rounds.len();
        let mut outcomes = BTreeSet::new();
        let mut script = Some(vec![]);
        while let Some(choices) = script {
            let tape = Tape::new(choices);
            let mailbox = Mailbox::from_iter(self.heard.iter().cloned()).with_ties(tape.clone());
            outcomes.insert(machine.update(position, &self.state, &mailbox, &self.moment()).ok());
            script = tape.next_script();
        }
        outcomes
    }
}
