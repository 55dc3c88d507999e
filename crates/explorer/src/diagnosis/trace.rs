//! A counterexample as the specification sees it: a system after each round, and its heard-of sets.
//!
//! Example: a property of steps is judged on the last two systems.

use heardof_check::Counterexample;
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::Speaks;
use heardof_core::machine::{Machine, Stuck, Subject};
use heardof_core::round::Round;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Map, Pid, Set};

pub(crate) struct Trace {
    /// One more than the run has rounds.
    pub(crate) systems: Vec<SystemData>,
    pub(crate) sets: Vec<HeardOfData>,
}

impl Trace {
    pub(crate) fn of(machine: &dyn Machine, run: &Counterexample) -> Result<Trace, Stuck> {
        let mut last = SystemData {
            now: run.before.clone(),
            first: run.initially.clone(),
            round: run.rounds.first().map_or(0, |round| round.number),
            parameters: run.parameters.clone(),
            kernel: Pid::all(run.n).collect(),
            byzantine: run.byzantine.clone(),
        };

        let mut trace = Trace { systems: vec![], sets: vec![] };
        for round in &run.rounds {
            let safe = |(heard, forged): (&Set<Pid>, &Map<Pid, Datum>)| {
                heard.filter(|q| forged.get(q).is_none())
            };
            let sets = HeardOfData {
                heard: round.heard.clone(),
                safe: round.heard.iter().zip(&round.forged).map(safe).collect(),
                coins: round.coins.iter().map(|coin| *coin == Some(true)).collect(),
                active: Round::after(machine, &last)?.active(&run.byzantine)?,
                byzantine: run.byzantine.clone(),
                round: last.round,
                kernel_before: last.kernel.clone(),
                parameters: run.parameters.clone(),
            };
            let next = SystemData {
                now: round.after.clone(),
                round: last.round + 1,
                kernel: last.kernel.intersection(&sets.kernel()),
                ..last.clone()
            };

            trace.systems.push(std::mem::replace(&mut last, next));
            trace.sets.push(sets);
        }
        trace.systems.push(last);
        Ok(trace)
    }

    /// The last state or the last step.
    pub(crate) fn last(&self, speaks: Speaks) -> Option<Subject<'_>> {
        match (speaks, &self.systems[..]) {
            (Speaks::State, [.., last]) => Some(Subject::State(last)),
            (Speaks::Step, [.., old, new]) => Some(Subject::Step(old, new)),
            _ => None,
        }
    }
}

/// The round with index `k` in `run`, on other `states`.
pub(crate) fn round_on<'a>(
    machine: &'a dyn Machine,
    run: &'a Counterexample,
    k: usize,
    states: &'a [Datum],
) -> Result<Round<'a>, Stuck> {
    Round::new(machine, &run.parameters, run.rounds[k].number, states)
}

/// The states before the round with index `k`, with another one for `p`.
pub(crate) fn states_with(run: &Counterexample, k: usize, p: Pid, state: Datum) -> Vec<Datum> {
    let mut states = run.states_before(k).to_vec();
    states[p.index()] = state;
    states
}

/// `state` with the value that `field` has in `source`.
pub(crate) fn with_field_of(state: &Datum, field: &str, source: &Datum) -> Datum {
    let changed = source.field(field).and_then(|it| state.clone().with_field(field, it.clone()));
    changed.unwrap_or_else(|| state.clone())
}
