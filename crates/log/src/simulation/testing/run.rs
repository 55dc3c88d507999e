//! The faults of one seed, and the replays that tell a snapshot that loses something from an
//! `apply` that is not deterministic.

use super::failure::{Cause, Failure};
use super::recorder::{self, Draw, Observer, Recorder};
use crate::error::{MachineStep, ReplicaError};
use crate::platform::environment::Environment;
use crate::simulation::application::{Launch, Started};
use crate::simulation::lockstep::Recordings;
use crate::simulation::world::{Crash, Guest, Shape, World};
use crate::simulation::{MS, TIMEOUT};
use crate::{Entry, Ordering};
use heardof_sim::platform::Cut;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

const REPLICAS: usize = 3;
/// So many copies have to agree before a difference is blamed on a snapshot. Two elements of a hash
/// map have one order in half of them.
const WITNESSES: usize = 24;

/// What a run has exercised.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Summary {
    /// How many seeds have run.
    pub seeds: u64,
    /// How many commands they had. Every replica executes each, and some do so again after a
    /// restart.
    pub commands: u64,
    /// How often one replica has crashed and restarted.
    pub crashes: u64,
    /// How often all replicas have lost power at once.
    pub power_failures: u64,
    /// How often a replica was cut off.
    pub partitions: u64,
    /// How often a replica has installed the snapshot of another one.
    pub transfers: u64,
    /// How many segments an [algorithm](super::Kit::ordered_by) has run.
    pub segments: u64,
    /// How many commands a state on disk has executed just after it was
    /// [opened again](super::Kit::compare_reopened).
    pub reopenings: u64,
}

/// A kind of state, with the user's function that makes one.
pub(super) trait Subject {
    fn has_store(&self) -> bool {
        false
    }
    fn is_typed(&self) -> bool {
        true
    }
    fn launch(&self, launch: Launch) -> Started;
    /// Executes the recorded commands on a new copy, outside of a replica.
    fn replay(&self, entries: &[Entry], replay: Replay);
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Replay {
    Plain,
    /// Between the commands the copy is replaced by a restored one.
    Restoring,
}

#[derive(Clone, Copy)]
enum Fault {
    Crash,
    PowerFailure,
    Partition,
    Outage,
    Replacement,
}

pub(super) struct Plan {
    pub(super) subject: Rc<dyn Subject>,
    pub(super) observer: Observer,
    pub(super) draw: Draw,
    pub(super) commands_per_seed: usize,
    pub(super) ordering: Option<Ordering>,
}

impl Guest for Rc<dyn Subject> {
    fn launch(&self, mut launch: Launch) -> Started {
        launch.settings.events.set_callback(Arc::new(|event| {
            // A replica survives these failures, but the state has a defect.
            let cause = match event.event {
                "has_snapshot" => return recorder::count_transfer(),
                "snapshot_failed" | "copy_failed" | "waits_for_state" => Cause::Snapshot,
                "digest_failed" | "state_damaged" => Cause::Storage,
                "states_differ" => Cause::Cluster,
                _ => return,
            };
            recorder::report(cause, None, format!("a replica warns: {event}"));
        }));
        Subject::launch(&**self, launch)
    }

    fn inspect(&self, error: Option<&ReplicaError>) {
        error.inspect(|error| {
            recorder::report(cause_of(error), None, format!("a replica has stopped: {error}"))
        });
        recorder::check();
    }
}

fn cause_of(error: &ReplicaError) -> Cause {
    match error {
        ReplicaError::At(_, error) => cause_of(error),
        ReplicaError::Machine(MachineStep::ReadSnapshot | MachineStep::WriteSnapshot, _) => {
            Cause::Snapshot
        }
        ReplicaError::Machine(MachineStep::Commit, _) => Cause::Storage,
        _ => Cause::Cluster,
    }
}

/// Returns when the wall clock shows a later second than at `since`, so that a state that reads
/// whole seconds gets another one.
fn await_next_second(since: u64) {
    let system = Environment::os().system;
    let rest = (since + 1).next_multiple_of(1000).saturating_sub(system.unix_time());
    system.pause(Duration::from_millis(rest.min(1000)));
}

fn now() -> u64 {
    Environment::os().system.unix_time()
}

impl Plan {
    pub(super) fn run(&self, seeds: Range<u64>) -> Result<Summary, Failure> {
        let (mut summary, mut first, mut has_state_changed) = (Summary::default(), None, false);
        for seed in seeds {
            let recorder = self.run_seed(seed, &mut summary)?;
            summary.seeds += 1;
            has_state_changed |= recorder.has_state_changed();
            first.get_or_insert((recorder, now()));
        }
        let (first, ended_at) = first.ok_or_else(|| Failure::vacuous("there are no seeds"))?;
        await_next_second(ended_at);
        let late = self.replay(first, Replay::Plain, 1).1;
        // A new copy has agreed with this recording before, so the cause is not a copy that was
        // restored.
        let cause = |failure: &Failure| {
            if failure.commands.is_empty() { Cause::InitialState } else { Cause::NonDeterministic }
        };
        late.map_err(|failure| Failure { cause: cause(&failure), ..failure })?;
        match summary.transfers {
            _ if !has_state_changed => {
                Err(Failure::vacuous("no command has changed the state, or what is observed of it"))
            }
            0 => Err(Failure::vacuous("no replica has installed a snapshot")),
            _ if summary.segments == 0
                && self.ordering.as_ref().is_some_and(Ordering::is_algorithm) =>
            {
                Err(Failure::vacuous(
                    "the `#[resilience]` or `#[initial]` of the algorithm excludes three members",
                ))
            }
            _ => Ok(summary),
        }
    }

    fn run_seed(&self, seed: u64, summary: &mut Summary) -> Result<Recorder, Failure> {
        let recorder = Recorder::new(seed, self.draw.clone(), self.observer.clone());
        let (mut recorder, mut result) = recorder.record(|| self.simulate(seed, summary));
        summary.commands += recorder.entries().len() as u64;
        summary.transfers += recorder.transfers;
        for replay in [Replay::Plain, Replay::Restoring] {
            if result.is_ok() {
                (recorder, result) = self.replay(recorder, replay, 1);
            }
        }
        match result {
            Ok(()) => Ok(recorder),
            Err(failure) => Err(self.diagnose(recorder, failure)),
        }
    }

    fn replay(
        &self,
        recorder: Recorder,
        replay: Replay,
        times: usize,
    ) -> (Recorder, Result<(), Failure>) {
        let entries = recorder.entries();
        recorder.record(|| (0..times).for_each(|_| self.subject.replay(&entries, replay)))
    }

    /// A restored copy that differs shows either defect, and often long after its cause. Replays
    /// find the earliest command, and the cause.
    fn diagnose(&self, mut recorder: Recorder, failure: Failure) -> Failure {
        if matches!(failure.cause, Cause::InitialState | Cause::Command) {
            return failure;
        }
        recorder.forget_executions();
        let (recorder, plain) = self.replay(recorder, Replay::Plain, WITNESSES);
        if plain.is_err() || failure.cause == Cause::NonDeterministic {
            return plain.err().unwrap_or(failure);
        }
        let (recorder, restoring) = self.replay(recorder, Replay::Restoring, 1);
        if restoring.is_ok() {
            await_next_second(now());
        }
        // The clock may have moved on meanwhile.
        self.replay(recorder, Replay::Plain, 1).1.and(restoring).err().unwrap_or(failure)
    }

    /// Every seed has every fault, in an order of its own.
    fn simulate(&self, seed: u64, summary: &mut Summary) {
        let (is_typed, has_store) = (self.subject.is_typed(), self.subject.has_store());
        let mut world = World::new(
            seed,
            Shape {
                replicas: REPLICAS,
                has_disks: true,
                is_typed,
                has_store,
                size_divisor: 1 << 13,
            },
        );
        world.guest = Some(Rc::new(self.subject.clone()));
        if let Some(ordering) = &self.ordering {
            world.oracle.borrow_mut().recordings = Some(Recordings::default());
            world.use_orderings(vec![ordering.clone()]);
            world.await_preferred_ordering();
        }
        let mut faults = [
            Fault::Crash,
            Fault::PowerFailure,
            Fault::Partition,
            Fault::Outage,
            Fault::Replacement,
        ];
        faults.sort_by_cached_key(|_| world.random.number());
        for (fault, done) in faults.into_iter().zip(1..) {
            world.make_whole();
            while recorder::length() < self.commands_per_seed * done / faults.len() {
                world.write_more(1);
            }
            world.load = Some(100 * MS);
            strike(&mut world, fault, summary);
        }
        world.check();
        summary.segments +=
            world.oracle.borrow().recordings.as_ref().map_or(0, |all| all.segments.count());
        recorder::check();
    }
}

fn strike(world: &mut World, fault: Fault, summary: &mut Summary) {
    let host = world.random.below(REPLICAS as u64) as usize;
    match fault {
        Fault::Crash => {
            summary.crashes += 1;
            world.crash(host, Crash::Process);
            world.write_more(4);
        }
        Fault::PowerFailure => {
            summary.power_failures += 1;
            (0..REPLICAS).for_each(|host| world.crash(host, Crash::Power));
        }
        Fault::Partition => {
            summary.partitions += 1;
            world.network.borrow_mut().weather.cut =
                Some((world.now() + 6 * TIMEOUT, Cut::Isolate(host)));
            world.run_for(6 * TIMEOUT);
        }
        Fault::Outage | Fault::Replacement => {
            world.leave_behind(host, Crash::Power);
            if matches!(fault, Fault::Replacement) {
                world.lose_data(host);
            }
        }
    }
    world.await_answers();
}
