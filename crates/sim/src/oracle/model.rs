//! The execution of the model that a run is a part of.
//!
//! Properties compare all processes after the same number of rounds. But the recording of a process
//! ends early if it crashed or adopted forwarded outputs, and its last state together with the
//! others' later states is not a state of the model. So if a property fails on these states, the
//! oracle completes the run and evaluates it again. An absent process executes the remaining rounds
//! and hears some processes, but the recorded processes do not hear it.
//!
//! Example: every process is done after the first round. p2 crashes in it, so p2 is not done when
//! p0 and p1 are. In the model p2 hears the same messages, and is done as well.
//!
//! This is for benign faults. The module `faulty` completes the other runs.

use super::{Oracle, Recording, is_true};
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::{Boundary, SpecKind};
use heardof_core::lockstep::{Choice, step_seeded};
use heardof_core::process::{Process, Rounds};
use heardof_core::spec::{Spec, Specified};
use heardof_core::trace::NO_DIGEST;
use heardof_core::value::digest;
use heardof_core::{HeardOf, Pid, Set, System, Value};
use std::panic::{AssertUnwindSafe, catch_unwind};

impl<P: Specified> Oracle<P> {
    /// The properties that do not hold in the completed execution, with the first round after
    /// which; of so many rounds.
    pub(super) fn broken_in_model(
        &self,
        start: System<P>,
        recordings: &[Recording],
        rounds: usize,
    ) -> Vec<(&'static str, usize)> {
        let (mut system, mut before, mut broken) = (start, None, vec![]);
        self.properties_of(None, &system, &mut broken);
        for round in 0..rounds {
            let gone: Set<Pid> = Pid::all(recordings.len())
                .filter(|p| recordings[p.index()].rounds.len() <= round)
                .collect();
            let Some((choice, heard)) = self.completed(&system, recordings, &gone, before.as_ref())
            else {
                return broken;
            };
            before = Some(heard);
            // The algorithm panics there, which is not a violation of a property.
            let Some(next) = self.complete(&system, &choice, recordings) else { return broken };
            self.properties_of(Some(&system), &next, &mut broken);
            system = next;
        }
        broken
    }

    /// The next state, with the recorded choices; or `None` if the algorithm panics: no node has
    /// executed this step before.
    fn complete(
        &self,
        system: &System<P>,
        choice: &Choice<P>,
        recordings: &[Recording],
    ) -> Option<System<P>> {
        let next = |choice: &Choice<P>, seeds: &[u8]| {
            catch_unwind(AssertUnwindSafe(|| step_seeded(system, choice, seeds))).ok()
        };
        let seed = |p: Pid| {
            let record = recordings[p.index()]
                .rounds
                .get(system.round())
                .filter(|record| self.chooses && record.state != NO_DIGEST)?;
            let alone = choice.clone().with_acting(Set::of([p]));
            (0..=u8::MAX).find(|seed| {
                next(&alone, &vec![*seed; system.n()])
                    .is_some_and(|after| digest(&after[p]) == record.state)
            })
        };
        next(choice, &Pid::all(system.n()).map(|p| seed(p).unwrap_or(0)).collect::<Vec<u8>>())
    }

    /// Adds the properties that do not hold of a state, and of the step that led to it.
    pub(super) fn properties_of(
        &self,
        old: Option<&System<P>>,
        now: &System<P>,
        broken: &mut Vec<(&'static str, usize)>,
    ) {
        for property in
            self.properties.iter().filter(|property| is_due::<P>(&property.kind, now.round()))
        {
            let holds = is_true(|| property.run.of_state(old, now).unwrap_or(true));
            if !holds && broken.iter().all(|(name, _)| *name != property.name) {
                broken.push((property.name, now.round()));
            }
        }
    }

    /// A round in which the absent processes hear all processes, or the same as another process,
    /// whichever the safety predicates allow. `None` if they allow neither.
    fn completed(
        &self,
        system: &System<P>,
        recordings: &[Recording],
        gone: &Set<Pid>,
        before: Option<&HeardOf<P>>,
    ) -> Option<(Choice<P>, HeardOf<P>)> {
        let choice = recorded(system, recordings);
        let others = Pid::all(system.n())
            .filter(|p| !gone.contains(p))
            .map(|p| choice.heard[p.index()].clone());
        let sets = std::iter::once(Pid::all(system.n()).collect()).chain(others);
        sets.map(|set: Set<Pid>| {
            let mut choice = choice.clone();
            gone.iter().for_each(|p| choice.heard[p.index()] = set.clone());
            let heard = heard_of(system, &choice);
            (choice, heard)
        })
        .find(|(_, heard)| {
            self.safety.iter().all(|predicate| is_true(|| allows(predicate, system, before, heard)))
        })
    }
}

/// Whether a claim has to hold after so many rounds.
fn is_due<P: Process>(kind: &SpecKind, rounds: usize) -> bool {
    match kind {
        SpecKind::Invariant(Boundary::Phase) => rounds.is_multiple_of(P::Rounds::len()),
        SpecKind::Invariant(Boundary::Before(names)) => {
            names.iter().any(|name| name == P::Rounds::names()[rounds % P::Rounds::len()])
        }
        _ => true,
    }
}

/// What was heard in the round to come, as far as it was recorded.
fn recorded<P: Process>(system: &System<P>, recordings: &[Recording]) -> Choice<P> {
    let round = system.round();
    let heard = |recording: &Recording| {
        recording.rounds.get(round).map_or_else(Set::new, |record| {
            record.heard.iter().map(|(q, _)| *q).collect::<Set<Pid>>()
        })
    };
    Choice::new(recordings.iter().map(heard).collect())
        .with_coins(recordings.iter().map(|recording| recording.coin(round)).collect())
        .with_requests(recordings.iter().map(|recording| recording.request(round)).collect())
}

fn heard_of<P: Process>(system: &System<P>, choice: &Choice<P>) -> HeardOf<P> {
    let active = system.set(|p| !system[p].halted());
    let heard: Vec<Set<Pid>> = Pid::all(system.n())
        .map(|p| {
            if active.contains(&p) {
                choice.heard[p.index()].intersection(&active)
            } else {
                Set::new()
            }
        })
        .collect();
    let data = HeardOfData {
        coins: choice.coins.clone(),
        active,
        kernel_before: system.kernel().clone(),
        ..HeardOfData::benign(heard, system.round(), system.parameters().to_datum())
    };
    HeardOf::from_data(data).expect("parameters written by `to_datum` are read by `from_datum`")
}

fn allows<P: Process>(
    predicate: &Spec<P>,
    system: &System<P>,
    before: Option<&HeardOf<P>>,
    heard: &HeardOf<P>,
) -> bool {
    predicate.run.of_round(Some(system), before, heard).unwrap_or(true)
}
