//! A state with timers. Each command sets an alarm, which must ring once, at the same index and
//! time at all replicas, never early, and soon after the faults have ended.

use super::application::{HasLedger, Launch, Started};
use super::ledger::{Answer, Command, Ledger, PROGRAM, Program};
use super::orderings::orderings_named;
use super::world::{Crash, Guest, Shape, World};
use super::{MS, TIMEOUT};
use crate::error::ReplicaError;
use crate::{Answers, Entry, State};
use heardof_sim::platform::Random;
use heardof_test_support::by_tier;
use serde::{Deserialize, Serialize};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

const SECOND: u64 = 1000 * MS;
/// The delays of the alarms in a storm, in milliseconds, by the id of the command.
const DELAYS: [u64; 5] = [0, 7, 90, 400, 2500];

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

/// An idle cluster in which one alarm was just set, with this delay.
fn cluster_with_alarm(seed: u64, replicas: usize, delay: u64, defect: Defect) -> World {
    let mut world = cluster(seed, replicas, 1 << 6);
    DELAY.set(Some(delay));
    DEFECT.set(defect);
    world.await_handles();
    world.run_for(2 * SECOND);

    let order = world.order(1, 1);
    world.execute(0, &order);
    world
}

fn steps() -> usize {
    WITNESS.with_borrow(|witness| witness.steps.len())
}

impl World {
    fn slots(&self) -> u64 {
        self.members().iter().map(|host| self.hosts[*host].view().applied).max().unwrap_or(0)
    }

    /// Waits for all alarms, and returns how late the latest one was, in milliseconds.
    fn await_alarms(&mut self, patience: u64) -> u128 {
        let have_rung = |_: &World| WITNESS.with_borrow(|it| it.rung.len() == it.set.len());
        assert!(self.run_until(patience, have_rung), "an alarm does not ring");

        WITNESS.with_borrow(|Witness { set, rung, needless_steps, .. }| {
            assert_eq!(*needless_steps, 0, "a step comes only when the state is due");
            let lateness = rung.iter().map(|(id, places)| {
                assert_eq!(places.len(), 1, "alarm {id} rings once: {places:?}");
                (places.first().expect("it has one").1 - set[id]).as_millis()
            });
            lateness.max().expect("an alarm was set")
        })
    }

    fn expect_rest(&mut self) {
        self.run_for(40 * TIMEOUT);
        let before = self.slots();
        self.run_for(40 * TIMEOUT);
        assert_eq!(self.slots(), before, "a cluster without timers is idle");
    }
}

#[test]
#[ignore = "slow"]
fn each_alarm_rings_once_in_a_storm() {
    for seed in 0..by_tier(12, 400) {
        println!("seed {seed}");
        let mut random = Random::new(seed);
        let size_divisor = random.pick(&[1 << 10, 1 << 13]);
        let mut world = cluster(random.number(), random.pick(&[1, 3, 3, 5]), size_divisor);
        if random.one_in(4) {
            world.use_orderings(orderings_named("raft"));
        }

        world.storm();
        world.await_alarms(10 * SECOND);
        world.check();
    }
}

#[test]
fn an_idle_cluster_takes_one_prompt_step_and_rests_again() {
    for (seed, replicas, delay) in [(0, 1, 30), (1, 3, 30), (2, 3, 1500), (3, 3, 0)] {
        let mut world = cluster_with_alarm(seed, replicas, delay, Defect::None);
        let before = world.slots();

        assert!(world.await_alarms(2 * SECOND) <= 25, "seed {seed}");
        world.expect_rest();
        assert!(steps() == 1 && world.slots() <= before + 1, "seed {seed}");
    }
}

#[test]
fn an_alarm_outlives_the_leader_and_all_members() {
    let mut world = cluster_with_alarm(0, 3, 500, Defect::None);
    world.crash(world.hosts[0].view().leader, Crash::Power);
    assert!(world.await_alarms(3 * SECOND) <= 1000);

    let mut world = cluster_with_alarm(1, 3, 500, Defect::None);
    (0..3).for_each(|host| world.crash(host, Crash::Process));
    world.run_for(SECOND);
    (0..2).for_each(|host| world.start(host));
    world.await_alarms(5 * SECOND);

    world.start(2);
    world.expect_rest();
    assert_eq!(steps(), 1);
}

#[test]
fn a_defective_timer_does_not_flood_the_log_and_a_repaired_program_ends_it() {
    for (defect, expected) in [(Defect::StaysDue, 8..=14), (Defect::Panics, 3..=4)] {
        let mut world = cluster_with_alarm(0, 3, 0, defect);
        world.run_for(8 * SECOND);
        assert!(expected.contains(&steps()), "{} steps", steps());

        // The members still serve, and have undone what a step did before its panic.
        let order = world.order(1, 1);
        world.execute(1, &order);

        for host in 0..3 {
            world.terminate(host);
            world.hosts[host].program = Program::Repaired;
            world.await_handles();
        }
        world.await_alarms(5 * SECOND);
        world.expect_rest();
        world.check();
    }
}

#[test]
fn alarms_ring_once_during_a_deployment() {
    let mut world = cluster(0, 3, 1 << 10);
    world.await_handles();
    world.load = Some(100 * MS);

    for host in 0..3 {
        world.run_for(10 * TIMEOUT);
        world.terminate(host);
        world.hosts[host].program = Program::Extended { added: Some(7) };
        world.await_handles();
    }
    world.check();
    world.await_alarms(4 * SECOND);
    world.expect_rest();
}
