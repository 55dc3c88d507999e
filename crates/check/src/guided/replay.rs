//! Executes a sampled run again on the plain round, without caches and with the histories of late
//! messages. Only such a run leaves the sampler.
//!
//! Example: the late vote in the turn of its receiver becomes a choice in the request of its sender.

use super::claims::Breach;
use super::point::Point;
use super::system::{System, Violated, active};
use super::turn::Turn;
use crate::predicate::set_of;
use heardof_core::history::{Calls, History};
use heardof_core::ir::Speaks;
use heardof_core::machine::{Machine, Stuck, Subject};
use heardof_core::round::{Act, Round, Run};
use heardof_core::system::SystemData;
use heardof_core::{Datum, Pid};
use std::collections::BTreeMap;
use std::rc::Rc;

/// The run that leads to `last`; `None` if it has other states than the sampled one.
pub(super) fn replayed(system: &mut System<'_>, last: &Rc<Point>) -> Option<Run> {
    let mut run = Run::default();
    run.inputs.clone_from(&last.start.inputs);
    run.states.push(last.start.system.clone());

    for point in last.path() {
        let Some(edge) = &point.edge else { continue };
        let before = run.states.last()?;
        let round = Round::after(system.setup.machine, before).ok()?;
        let mut acts = acts(system, &edge.before, &edge.chosen);
        let now = round.execute(&mut acts, &set_of(active(&edge.before.locals))).ok()?;

        for (state, sampled) in now.iter().zip(&point.locals) {
            system.locals.local(state.clone()).ok().filter(|local| local.state == sampled.state)?;
        }
        run.states.push(SystemData { now, ..point.system() });
        run.acts.push(acts);
    }
    Some(run)
}

/// The run of a violation; `None` unless it has that violation.
pub(super) fn confirmed(system: &mut System<'_>, found: &Violated) -> Option<Run> {
    let run = replayed(system, &found.last)?;
    let machine = system.setup.machine;
    let last = run.states.last()?;
    let verdict = |spec| verdict(machine, spec, &run);

    let is_confirmed = match &found.breach {
        Breach::Claim(spec) if machine.algorithm().linearizable() == Some(*spec) => {
            let object = system.locals.object.as_ref()?;
            let calls = Calls::of_run(object, machine, &run).ok()?;
            !History::of_run(object, last.now.len(), &calls).ok()?.is_linearizable()
                || verdict(*spec) == Ok(false)
        }
        Breach::Claim(spec) => verdict(*spec) == Ok(false),
        Breach::Undefined(spec, why) => verdict(*spec).as_ref() == Err(why),
        Breach::Panic(_, why, _) => {
            let mut acts = acts(system, &found.last, found.failing.as_ref()?);
            let active = set_of(active(&found.last.locals));
            Round::after(machine, last).ok()?.execute(&mut acts, &active).as_ref() == Err(why)
        }
    };
    is_confirmed.then_some(run)
}

/// The run to `last`; `None` unless it satisfies the `#[sometimes]` function `spec`.
pub(super) fn witness(system: &mut System<'_>, spec: usize, last: &Rc<Point>) -> Option<Run> {
    replayed(system, last).filter(|run| verdict(system.setup.machine, spec, run) == Ok(true))
}

/// The value of a function on the last state or the last step of a run.
fn verdict(machine: &dyn Machine, spec: usize, run: &Run) -> Result<bool, Stuck> {
    match (machine.algorithm().specs[spec].speaks, &run.states[..]) {
        (Speaks::Step, [.., old, new]) => machine.holds(spec, Subject::Step(old, new)),
        (_, [.., last]) => machine.holds(spec, Subject::State(last)),
        (_, []) => unreachable!("a run has a first state"),
    }
}

fn acts(system: &System<'_>, at: &Point, chosen: &[Turn]) -> Vec<Act> {
    let mut late: Vec<BTreeMap<Pid, Datum>> = vec![BTreeMap::new(); chosen.len()];
    for (receiver, turn) in Pid::all(chosen.len()).zip(chosen) {
        for (sender, message) in &turn.late {
            late[sender.index()].insert(receiver, message.value.clone());
        }
    }

    let active = active(&at.locals);
    let act = |(p, (turn, late)): (usize, (&Turn, _))| {
        let mut act = system.locals.act(turn, at.depth % system.rounds(), late);
        act.heard = set_of((active >> p & 1) * (active & !turn.lost));
        act
    };
    chosen.iter().zip(late).enumerate().map(act).collect()
}
