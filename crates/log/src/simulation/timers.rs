//! A state with timers. Each command sets an alarm, which must ring once, at the same index and
//! time at all replicas, never early, and soon after the faults have ended.

#[cfg(test)]
mod tests;

use super::application::{HasLedger, Launch, Started};
use super::ledger::{Answer, Command, Ledger, PROGRAM, Program};
use super::oracle::Coverage;
use super::orderings::orderings_named;
use super::world::{Crash, Guest, Shape, World};
use super::{MS, TIMEOUT};
use crate::error::ReplicaError;
use crate::{Answers, Entry, State};
use heardof_sim::platform::Random;
use serde::{Deserialize, Serialize};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

const SECOND: u64 = 1000 * MS;
/// The delays of the alarms in a storm, in milliseconds, by the id of the command.
const DELAYS: [u64; 5] = [0, 7, 90, 400, 2500];

/// Runs the faults of this seed, and panics if something is wrong.
pub fn run_timers(seed: u64, is_traced: bool) -> Coverage {
    let mut random = Random::new(seed);
    let size_divisor = random.pick(&[1 << 10, 1 << 13]);
    let mut world = cluster(random.number(), random.pick(&[1, 3, 3, 5]), size_divisor);
    world.is_traced = is_traced;
    if random.one_in(4) {
        world.use_orderings(orderings_named("raft"));
    }

    match seed % 8 {
        1 => world.outlast(Defect::Panics),
        2 => {
            world.await_handles();
            world.load = Some(100 * MS);
            world.deploy(Program::Extended { added: Some(7) });
        }
        5 => world.outlast(Defect::StaysDue),
        _ => world.storm(),
    }
    world.check();

    // A repaired program may execute a void command in a state that it then discards.
    let executed = BTreeSet::from_iter(world.read_ledger(world.members()[0]).executed);
    WITNESS.with_borrow_mut(|witness| witness.set.retain(|id, _| executed.contains(id)));
    world.await_alarms(10 * SECOND);
    world.expect_rest();
    world.oracle.borrow().coverage.clone()
}

/// What a step does in [`Program::Defective`].
#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Defect {
    #[default]
    None,
    StaysDue,
    Panics,
}

/// What the replicas have done. A deserialized state has no other way to it.
#[derive(Default)]
struct Witness {
    /// The deadline of each alarm, by the id of its command.
    set: BTreeMap<u32, Duration>,
    rung: BTreeMap<u32, BTreeSet<(u64, Duration)>>,
    /// The indices at which `on_timer` was called.
    steps: BTreeSet<u64>,
    needless_steps: u64,
}

thread_local! {
    static WITNESS: RefCell<Witness> = RefCell::default();
    static DEFECT: Cell<Defect> = Cell::default();
    /// The delay of all alarms, in place of [`DELAYS`].
    static DELAY: Cell<Option<u64>> = Cell::default();
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Alarms {
    ledger: Ledger,
    pending: BTreeSet<(Duration, u32)>,
    /// It makes the digests of replicas differ if their steps do.
    rung: Vec<(u32, u64)>,
}

impl State for Alarms {
    type Command = Command;
    type Answer = Answer;
    const RETIRED_FIELDS: &'static [&'static str] = Ledger::RETIRED_FIELDS;
    const ANSWERS: Answers<Answer> = Ledger::ANSWERS;

    fn apply(&mut self, command: Command, entry: &Entry) -> Answer {
        let answer = self.ledger.apply(command, entry);
        // The higher ids are those of a foreign cluster.
        if (1..1 << 30).contains(&command.id) {
            let delay = DELAY.get().unwrap_or(DELAYS[command.id as usize % DELAYS.len()]);
            let deadline = entry.time + Duration::from_millis(delay);
            self.pending.insert((deadline, command.id));
            WITNESS.with_borrow_mut(|witness| witness.set.insert(command.id, deadline));
        }
        answer
    }

    fn due(&self) -> Option<Duration> {
        self.pending.first().map(|(deadline, _)| *deadline)
    }

    fn on_timer(&mut self, entry: &Entry) {
        WITNESS.with_borrow_mut(|witness| {
            witness.steps.insert(entry.index);
            witness.needless_steps += u64::from(self.due().is_none_or(|due| due > entry.time));
        });

        let defect = if PROGRAM.get() == Program::Defective { DEFECT.get() } else { Defect::None };
        if defect == Defect::StaysDue {
            return;
        }
        let later = self.pending.split_off(&(entry.time, u32::MAX));
        let due = std::mem::replace(&mut self.pending, later);
        if defect == Defect::Panics {
            std::panic::resume_unwind(Box::new("a defect"));
        }

        for (_, id) in due {
            self.rung.push((id, entry.index));
            let place = (entry.index, entry.time);
            WITNESS.with_borrow_mut(|witness| witness.rung.entry(id).or_default().insert(place));
        }
    }
}

impl HasLedger for Alarms {
    fn ledger(&self) -> &Ledger {
        &self.ledger
    }
}

impl Guest for Alarms {
    fn launch(&self, launch: Launch) -> Started {
        launch.typed(self.clone())
    }

    fn inspect(&self, _: Option<&ReplicaError>) {}
}

fn cluster(seed: u64, replicas: usize, size_divisor: u64) -> World {
    WITNESS.take();
    DEFECT.take();
    DELAY.take();

    let shape = Shape { replicas, has_disks: true, is_typed: true, has_store: false, size_divisor };
    let mut world = World::new(seed, shape);
    world.guest = Some(Rc::new(Alarms::default()));
    world
}

impl World {
    fn slots(&self) -> u64 {
        self.members().iter().map(|host| self.hosts[*host].view().applied).max().unwrap_or(0)
    }

    /// Waits for all alarms, and returns how late the latest one was, in milliseconds.
    fn await_alarms(&mut self, patience: u64) -> u128 {
        let have_rung =
            |_: &World| WITNESS.with_borrow(|it| it.set.keys().all(|id| it.rung.contains_key(id)));
        assert!(self.run_until(patience, have_rung), "an alarm does not ring");

        WITNESS.with_borrow(|Witness { set, rung, needless_steps, .. }| {
            assert_eq!(*needless_steps, 0, "a step comes only when the state is due");
            let lateness = set.iter().map(|(id, deadline)| {
                let places = &rung[id];
                // A repaired program also rings in its cache, which it then discards.
                let is_once = places.len() == 1 || DEFECT.get() != Defect::None;
                assert!(is_once, "alarm {id} rings once: {places:?}");
                (places.first().expect("it has one").1 - *deadline).as_millis()
            });
            lateness.max().expect("an alarm was set")
        })
    }

    /// Replaces the program of each member in turn.
    fn deploy(&mut self, program: Program) {
        for host in self.members() {
            self.run_for(10 * TIMEOUT);
            self.terminate(host);
            self.hosts[host].program = program;
            self.await_handles();
        }
    }

    /// Members crash while the steps have this defect, until a repaired program comes.
    fn outlast(&mut self, defect: Defect) {
        DEFECT.set(defect);
        self.await_handles();
        for _ in 0..4 {
            let order = self.order(1, 1);
            self.execute(0, &order);
            let pause = self.random.below(2 * SECOND);
            self.run_for(pause);

            let members = self.members();
            let one = self.random.pick(&members);
            let hosts = if self.random.one_in(3) { members } else { vec![one] };
            let crash = self.random.pick(&[Crash::Process, Crash::Power]);
            hosts.into_iter().for_each(|host| self.crash(host, crash));
            self.await_handles();
        }
        self.deploy(Program::Repaired);
    }

    fn expect_rest(&mut self) {
        self.run_for(40 * TIMEOUT);
        let before = self.slots();
        self.run_for(40 * TIMEOUT);
        assert_eq!(self.slots(), before, "a cluster without timers is idle");
    }
}
