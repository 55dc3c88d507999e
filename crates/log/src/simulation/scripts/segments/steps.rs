//! Steps that several scripts share: single writes and reads, and access to the frames that a host
//! has yet to read. For example, `take_frames(&world, |it| it.to == 1)` drops those of host 1.

use crate::error::ReplicaError;
use crate::simulation::application::{Launch, Started};
use crate::simulation::ledger::{Answer, Command};
use crate::simulation::operator::RECOVERY_TIME;
use crate::simulation::world::{Guest, Shape, World};
use crate::{Error, Pending};
use heardof_node::lineage::SILENT;
use heardof_node::wire::{self, Section};
use heardof_sim::platform::{Input, Sender};
use std::ops::Range;
use std::rc::Rc;

/// In this time each member gets a new answer to its heartbeats, and none is taken for silent.
pub(in crate::simulation) const HEARTBEAT_WAIT: u64 = SILENT / 4;

/// A cluster that has not started, so that a script can change its programs.
pub(in crate::simulation) fn unstarted(shape: Shape) -> World {
    let mut world = World::new(0, shape);
    world.is_traced = std::env::var_os("HEARDOF_TRACE").is_some();
    world
}

/// Starts a cluster, and runs until all members have applied one write. The counter 0 is then 1.
pub(in crate::simulation) fn after_one_write(mut world: World) -> World {
    world.make_whole();
    world.await_preferred_ordering();
    settle(&mut world);

    write(&mut world, 0);
    settle(&mut world);
    world
}

/// Runs until all members are ready, and have applied the same slots.
#[track_caller]
pub(in crate::simulation) fn settle(world: &mut World) {
    world.reach("all members are ready and level", |world| {
        let applied = world.hosts[0].view().applied;
        world.members().into_iter().all(|host| {
            let view = world.hosts[host].view();
            let is_open = !world.shape.is_typed || world.handle(host).is_some();
            view.is_ready && view.applied == applied && is_open
        })
    });
}

/// Adds 1 to the counter 0, and waits for the answer.
pub(in crate::simulation) fn write(world: &mut World, host: usize) {
    let order = world.order(0, 1);
    if world.shape.is_typed {
        world.execute(host, &order);
    } else {
        world.write_directly(host, order.command.id);
    }
}

/// A command that adds 1 to the counter 0, and that the oracle knows.
pub(in crate::simulation) fn increment(world: &World) -> Command {
    world.order(0, 1).command
}

/// Proposes a command without waiting for its answer.
pub(in crate::simulation) fn propose(
    world: &World,
    host: usize,
    command: Command,
) -> Pending<Answer> {
    world.wake(host);
    world.handle(host).expect("the script has waited for the handle").propose(command)
}

#[track_caller]
pub(in crate::simulation) fn outcome<T>(
    world: &mut World,
    host: usize,
    request: Pending<T>,
) -> Result<T, Error> {
    let outcome = world.wait_for(host, request, RECOVERY_TIME);
    outcome.unwrap_or_else(|| panic!("host {host} does not answer:\n{}", world.describe()))
}

/// Asserts that a write succeeds, and that no replica stops meanwhile.
#[track_caller]
pub(in crate::simulation) fn await_success(world: &mut World, host: usize, write: Pending<Answer>) {
    let answer = world.wait_for(host, write, RECOVERY_TIME);
    assert_no_error(world);
    assert!(matches!(answer, Some(Ok(_))), "a write at host {host} ends with {answer:?}");
}

/// Asserts that a read at `host` sees all acknowledged writes, and no refused one.
pub(in crate::simulation) fn check_writes(world: &mut World, host: usize) {
    let executed = world.read_ledger(host).executed;
    world.oracle.borrow().check_commands(host, &executed);
}

/// Asserts that no replica has stopped with an error.
#[track_caller]
pub(in crate::simulation) fn assert_no_error(world: &World) {
    for (host, error) in world.hosts.iter().map(|host| &host.error).enumerate() {
        if let Some(error) = error {
            panic!("host {host} has stopped: {error}");
        }
    }
}

pub(in crate::simulation) fn pause(world: &World, host: usize) {
    world.hosts[host].machine.blocked_until.set(u64::MAX / 2);
}

pub(in crate::simulation) fn resume(world: &World, host: usize) {
    world.hosts[host].machine.blocked_until.set(world.now());
}

/// Later processes are started by `launch`, under the id of their host's program.
pub(in crate::simulation) fn launch_with(
    world: &mut World,
    launch: impl Fn(Launch) -> Started + 'static,
) {
    struct Launcher<F>(F);

    impl<F: Fn(Launch) -> Started> Guest for Launcher<F> {
        fn launch(&self, launch: Launch) -> Started {
            self.0(launch)
        }

        fn inspect(&self, _: Option<&ReplicaError>) {}
    }

    world.guest = Some(Rc::new(Launcher(launch)));
}

/// A frame that has arrived at a host.
#[derive(Clone)]
pub(in crate::simulation) struct Frame {
    pub(in crate::simulation) from: Sender,
    pub(in crate::simulation) to: usize,
    pub(in crate::simulation) bytes: Vec<u8>,
}

impl Frame {
    /// Whether it has a message of this slot. The slots must order the log.
    pub(in crate::simulation) fn is_about(&self, slot: u64) -> bool {
        wire::sections(&self.bytes).any(|section| slots_of(&section).contains(&slot))
    }

    /// Lets it arrive once more.
    pub(in crate::simulation) fn deliver(self, world: &World) {
        let mut network = world.network.borrow_mut();
        let ports = network.ports.get_mut(&self.to).expect("the receiver runs");
        ports.inbox.push(Input::Frame(self.from, self.bytes));
        drop(network);
        world.wake(self.to);
    }
}

fn slots_of(section: &Section<'_>) -> Range<u64> {
    section.instance..section.instance + u64::from(section.count)
}

/// Lets `keep` change each frame that has arrived and is not read yet, and drops those for which it
/// returns false. The condition of a [`World::reach`] runs after each arrival, so it misses none.
fn edit_frames(world: &World, mut keep: impl FnMut(&mut Frame) -> bool) {
    for (host, ports) in &mut world.network.borrow_mut().ports {
        ports.inbox.retain_mut(|input| {
            let Input::Frame(from, bytes) = input else { return true };
            let mut frame = Frame { from: *from, to: *host, bytes: std::mem::take(bytes) };
            let is_kept = keep(&mut frame);
            *bytes = frame.bytes;
            is_kept
        });
    }
}

/// A copy of an unread frame that `matches`.
pub(in crate::simulation) fn find_frame(
    world: &World,
    matches: impl Fn(&Frame) -> bool,
) -> Option<Frame> {
    let mut found = None;
    edit_frames(world, |frame| {
        if matches(frame) {
            found = Some(frame.clone());
        }
        true
    });
    found
}

/// Takes the unread frames that match away from their receivers.
pub(in crate::simulation) fn take_frames(
    world: &World,
    matches: impl Fn(&Frame) -> bool,
) -> Vec<Frame> {
    let mut taken = vec![];
    edit_frames(world, |frame| {
        let is_taken = matches(frame);
        taken.extend(is_taken.then(|| frame.clone()));
        !is_taken
    });
    taken
}

/// Removes the messages of one slot from all unread frames. Returns whether there was any.
pub(in crate::simulation) fn drop_messages_of(world: &World, slot: u64) -> bool {
    let mut has_dropped = false;
    edit_frames(world, |frame| {
        if !frame.is_about(slot) {
            return true;
        }

        let decoded = wire::decode(&frame.bytes).expect("a calm network damages no frame");
        let mut kept = vec![];
        for section in decoded.sections {
            for instance in slots_of(&section).filter(|instance| *instance != slot) {
                wire::put_section(&mut kept, &Section { instance, count: 1, ..section });
            }
        }
        frame.bytes = wire::frame(&decoded.header, &kept);
        has_dropped = true;
        !kept.is_empty()
    });
    has_dropped
}
