//! Executes a sampled run again on the plain round, without caches and with the histories of late
//! messages. Only such a run leaves the sampler.
//!
//! Example: the late vote in the turn of its receiver becomes a choice in the request of its sender.

use super::local::ready;
use super::point::Point;
use super::system::{System, Violated};
use super::turn::Turn;
use crate::predicate::set_of;
use crate::violation::Breach;
use heardof_core::history::Calls;
use heardof_core::ir::Speaks;
use heardof_core::machine::{Machine, Stuck, Subject};
use heardof_core::round::{Act, Round, Run};
use heardof_core::system::SystemData;
use heardof_core::{Datum, Pid};
use std::collections::BTreeMap;
use std::rc::Rc;

/// The work for the step of one process.
const WORK_PER_STEP: u64 = 3_000;

/// The run that leads to `last`; `None` if it has other states than the sampled one.
pub(super) fn replayed(system: &mut System<'_>, last: &Rc<Point>) -> Option<Run> {
    let mut run = Run::default();
    run.inputs.clone_from(&last.start.inputs);
    run.states.push(last.start.system.clone());

    for point in last.path() {
        let Some(edge) = &point.edge else { continue };
        let before = run.states.last()?;
        let round = Round::after(system.setting.machine, before).ok()?;
        system.meter.spend(WORK_PER_STEP * before.now.len() as u64);
        let mut acts = acts(system, &edge.before, &edge.chosen);
        let now = round.execute(&mut acts, &set_of(edge.before.active())).ok()?;

        for (state, sampled) in now.iter().zip(&point.locals) {
            if system.locals.local(state.clone(), None).state != sampled.state {
                return None;
            }
        }
        run.states.push(SystemData { now, ..point.system() });
        run.acts.push(acts);
    }
    Some(run)
}

/// The run of a violation; `None` unless it has that violation.
pub(super) fn confirmed(system: &mut System<'_>, found: &Violated) -> Option<Run> {
    let run = replayed(system, &found.last)?;
    let machine = system.setting.machine;
    let last = run.states.last()?;
    let verdict = |spec| verdict(machine, spec, &run);

    let is_confirmed = match &found.breach {
        Breach::Claim(spec) if machine.algorithm().linearizable() == Some(*spec) => {
            let object = system.locals.object.as_ref()?;
            let calls = Calls::of_run(object, machine, &run).ok()?;
            let first = found.last.path()[0].history.as_ref().map(|history| history.0.clone());
            let history = first.and_then(|first| {
                calls.iter().try_fold(first, |it, calls| it.after(object, calls)).ok()
            });
            history.is_some_and(|it| !it.is_linearizable()) || verdict(*spec) == Ok(false)
        }
        Breach::Claim(spec) => verdict(*spec) == Ok(false),
        Breach::Undefined(spec, why) => verdict(*spec).as_ref() == Err(why),
        Breach::Panic(p, why, _) => {
            let mut acts = acts(system, &found.last, found.failing.as_ref()?);
            let round = Round::after(machine, last).ok()?;
            let waiting =
                round.mailbox(*p, &acts).and_then(|it| ready(round, (*p, &acts[p.index()]), &it));
            let stepping =
                round.active(&last.byzantine).and_then(|active| round.execute(&mut acts, &active));
            [waiting, stepping.map(drop)].iter().any(|result| result.as_ref() == Err(why))
        }
    };
    is_confirmed.then_some(run)
}

/// The run to `last`; `None` unless it satisfies the `#[sometimes]` function `spec`.
pub(super) fn witness(system: &mut System<'_>, spec: usize, last: &Rc<Point>) -> Option<Run> {
    replayed(system, last).filter(|run| verdict(system.setting.machine, spec, run) == Ok(true))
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

    let active = at.active();
    let act = |(p, (turn, late)): (usize, (&Turn, _))| {
        let mut act = system.locals.act(turn, at.depth % system.rounds(), late);
        act.heard = set_of((active >> p & 1) * turn.hearing(active).heard);
        act.forged = turn.forged.iter().map(|(q, message)| (*q, message.value.clone())).collect();
        act
    };
    chosen.iter().zip(late).enumerate().map(act).collect()
}
