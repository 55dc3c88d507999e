//! The run of a fair loop, and what keeps it fair.
//!
//! Example: "`compacted` need not hold in a fair run: it repeats for ever from round 2, with
//! `reads_end(p1)` in round 2, `reads_end(p2)` in round 3".

use super::region::Lasso;
use super::system::{Goal, Kind, Path, State, System};
use crate::counterexample::Counterexample;
use crate::explore::Halt;
use crate::predicate::set_of;
use crate::scope::ranges;
use crate::violation::{Violation, ViolationKind};
use heardof_core::Pid;
use heardof_core::ir::SpecKind;
use heardof_core::machine::Stuck;

/// The violation of `goal` by `lasso`.
pub(super) fn violation(
    system: &mut System<'_>,
    goal: &Goal,
    lasso: &Lasso,
) -> Result<Violation, Halt> {
    let (set, start) = (system.stepper.set, system.reached()[0]);
    let first = system.stepper.system(system.states.row(start), &system.firsts).now;
    let system_size = (set.n, set.parameters.clone(), set_of(set.fault.byzantine));
    let run = Counterexample::starting(system_size, system.inputs.clone(), first);

    let prefix = system.run_to(lasso.start);
    let mut walk = Walk { system, run, at: start };
    walk.rounds(Kind::Any, &prefix)?;
    walk.phases(&lasso.stem)?;

    // The first laps may add to the old messages, which the loop does not use.
    let loop_start = loop {
        let (before, first) = (walk.at, walk.run.rounds.len());
        walk.phases(&lasso.lap)?;
        if lasso.grows || walk.at == before {
            break first;
        }
    };

    let Walk { system, run, .. } = walk;
    run.replay(set.machine).map_err(|why| defect(&why.to_string()))?;
    let property = set.machine.algorithm().specs[goal.spec].name.clone();
    let explanation = format!(
        "`{property}{}` need not hold in a fair run: it repeats for ever from round {loop_start}{}{}",
        goal.process.map_or(String::new(), |p| format!("({})", Pid::new(p))),
        if lasso.grows { ", each time with larger numbers" } else { "" },
        fairness(system, &lasso.lap, loop_start)
    );
    Ok(Violation {
        loop_start: Some(loop_start),
        loop_grows: lasso.grows,
        ..Violation::new(property, ViolationKind::Liveness, explanation, run)
    })
}

/// Each event with the rounds in which it happens, if `lap` begins with the round `first`. Empty if
/// every phase has every event.
fn fairness(system: &System<'_>, lap: &Path, first: usize) -> String {
    let length = system.stepper.rounds;
    let events = system.events.iter().enumerate().filter_map(|(k, event)| {
        let start = first + length * lap.iter().position(|(kind, _)| *kind == Kind::Event(k))?;
        let noun = if event.rounds().count() == 1 { "round" } else { "rounds" };
        let rounds = ranges(event.rounds().map(|round| (start + round) as i128)).join(" and ");
        (!event.is_certain()).then(|| format!("{} in {noun} {rounds}", event.name))
    });

    let events = Vec::from_iter(events);
    if events.is_empty() { String::new() } else { format!(", with {}", events.join(", ")) }
}

fn defect(what: &str) -> Halt {
    Halt::Function("a run", Stuck::Sort(format!("{what}; this is a defect of the checker")))
}

/// A run that is being built, with all its old messages.
struct Walk<'w, 'a> {
    system: &'w mut System<'a>,
    run: Counterexample,
    at: State,
}

impl Walk<'_, '_> {
    fn phases(&mut self, path: &Path) -> Result<(), Halt> {
        for (kind, target) in path.iter().copied() {
            let rounds =
                self.system.rounds_to(kind, self.at, &|it, end| it.settling(end) == target)?;
            self.rounds(kind, &rounds.ok_or_else(|| defect("a phase of a loop is missing"))?)?;
        }
        Ok(())
    }

    fn rounds(&mut self, kind: Kind, states: &[State]) -> Result<(), Halt> {
        let specs = &self.system.stepper.set.machine.algorithm().specs;
        let has_predicate = specs.iter().any(|it| matches!(it.kind, SpecKind::Liveness { .. }));
        let mut good = self.system.events.iter().enumerate().filter(|(_, it)| it.is_good_phase);
        let is_good = has_predicate
            && good.any(|(k, event)| {
                kind == Kind::Event(k) || kind != Kind::Any && event.is_certain()
            });

        for state in states {
            let target = self.system.states.row(*state).to_vec();
            let concrete = self.system.with_rule(kind, self.at, |stepper, row, firsts, rule| {
                stepper.concrete(row, firsts, rule, &target, true, is_good)
            });
            let concrete = concrete.map_err(|why| Halt::Function("a run", why))?;
            let concrete = concrete.ok_or_else(|| defect("a round could not be made concrete"))?;
            self.run.push(concrete.round);
            self.at = *state;
        }
        Ok(())
    }
}
