//! A replica votes and leads while its state is busy with a clone or a command.

use crate::cluster::{configs, open_log, open_with};
use heardof_log::{Entry, Error, Log, Pending, State};
use heardof_test_support::{deliberate_delay, wait_until};
use serde::{Deserialize, Serialize};
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// A state that takes as long to copy as a large one.
#[derive(Default, Serialize, Deserialize)]
struct Heavy {
    count: u64,
    #[serde(skip)]
    gates: Arc<Gates>,
}

/// Those of one replica.
#[derive(Default)]
struct Gates {
    clone: Gate,
    command: Gate,
}

/// Holds up a call while it is locked.
#[derive(Default)]
struct Gate {
    lock: Mutex<()>,
    is_reached: AtomicBool,
}

impl Gate {
    fn pass(&self) {
        self.is_reached.store(true, SeqCst);
        drop(self.lock.lock());
    }
}

impl Clone for Heavy {
    fn clone(&self) -> Heavy {
        self.gates.clone.pass();
        deliberate_delay(Duration::from_millis(60));
        Heavy { count: self.count, gates: Arc::clone(&self.gates) }
    }
}

#[derive(Serialize, Deserialize)]
enum Command {
    Add,
    PassGate,
    Panic,
}

impl State for Heavy {
    type Command = Command;
    type Answer = u64;

    fn apply(&mut self, command: Command, _: &Entry) -> u64 {
        match command {
            Command::Add => self.count += 1,
            Command::PassGate => self.gates.command.pass(),
            Command::Panic => panic!("it was asked to"),
        }
        self.count
    }
}

/// Stops the state of the leader at the gate to which `begin` leads, while a follower writes.
fn writes_go_on_during<T>(
    gate: fn(&Gates) -> &Gate,
    begin: impl FnOnce(&Log<Heavy>) -> Pending<T>,
) -> T {
    let open = |config| {
        let state = Heavy::default();
        (Arc::clone(&state.gates), open_with(config, state))
    };
    let opening = Vec::from_iter(configs(3).into_iter().map(open));
    let mut members =
        Vec::from_iter(opening.into_iter().map(|(gates, log)| (log.wait().unwrap(), gates)));
    wait_until("all are ready", || members.iter().all(|(log, _)| log.status().health.is_ready));

    members.sort_by_key(|(log, _)| !log.status().leads);
    let [(leader, gates), (follower, _), _] = &members[..] else { unreachable!() };
    let gate = gate(gates);
    let first_leader = follower.status().leader;

    let closed = gate.lock.lock().unwrap();
    gate.is_reached.store(false, SeqCst);
    let call = begin(leader);
    wait_until("the state is busy", || gate.is_reached.load(SeqCst));

    // They take more than a window of slots.
    for count in 1..=200 {
        assert_eq!(follower.propose(Command::Add).wait(), Ok(count));
    }
    assert_eq!(follower.status().leader, first_leader);

    // The leader has decided these slots, and its read waits until its state has them.
    let read = leader.read(|state| state.count);
    drop(closed);
    assert_eq!(read.wait(), Ok(200));
    call.wait().unwrap()
}

#[test]
fn the_leader_stays_during_the_clone_for_a_read() {
    // A clone that the replica makes for itself may reach the gate before that of the read.
    let copy = writes_go_on_during(|gates| &gates.clone, Log::<Heavy>::read_snapshot);
    assert!(copy.count <= 200);
}

#[test]
#[ignore = "slow"]
fn the_clone_for_a_read_is_no_hang() {
    let state = Heavy::default();
    let gates = Arc::clone(&state.gates);
    let log = open_with(configs(1).remove(0), state).wait().unwrap();
    // After this read, the replica has made the clones that it needs for its start.
    log.read(|_| ()).wait().unwrap();

    let closed = gates.clone.lock.lock().unwrap();
    let copy = log.read_snapshot();
    wait_until("it is not ready", || !log.status().health.is_ready);
    assert_eq!(log.status().health.hang(), None);

    drop(closed);
    assert_eq!(copy.wait().unwrap().count, 0);
}

#[test]
fn the_leader_stays_during_a_slow_command() {
    let count = writes_go_on_during(|gates| &gates.command, |log| log.propose(Command::PassGate));
    assert_eq!(count, 0);
}

#[test]
fn a_large_state_is_rebuilt_after_a_panic() {
    let log = open_log::<Heavy>(configs(1).remove(0)).wait().unwrap();
    let answers = log.propose_all([Command::Add, Command::Panic, Command::Add]);
    let answers = Vec::from_iter(answers.into_iter().map(|answer| answer.wait()));

    assert_eq!(answers, [Ok(1), Err(Error::Panicked("it was asked to".into())), Ok(2)]);
    log.close().wait().unwrap();
}
