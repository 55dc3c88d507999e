//! Steps for the scripts that number their writes, and compare the ledgers with those numbers. For
//! example, `write(world, 0, 1..=2)` is followed by a fault and `assert_ledger(world, 2, 1..=2)`.

use crate::operation::Action;
use crate::platform::environment::lock;
use crate::simulation::TIMEOUT;
use crate::simulation::ledger::{Command, REPLY, parse_reply, request};
use crate::simulation::operations::name_of;
use crate::simulation::operator::RECOVERY_TIME;
use crate::simulation::volume::Volume;
use crate::simulation::world::{Crash, World};
use heardof_sim::platform::End;
use std::ops::RangeInclusive;

/// How long a client waits for an answer that is due.
const PATIENCE: u64 = 100 * TIMEOUT;
/// All members exchange heartbeats within this time.
pub const HEARTBEAT_TIME: u64 = 10 * TIMEOUT;
/// How long a script waits for an event that must not happen.
pub const OBSERVATION_TIME: u64 = 40 * TIMEOUT;

/// One connection to a bare replica, and so one session. It has one request at a time.
pub struct Client {
    host: usize,
    end: End,
}

impl Client {
    pub fn connect(world: &World, host: usize) -> Client {
        Client { host, end: world.network.borrow_mut().connect(None, host) }
    }

    /// A new client that has sent a write.
    pub fn writing(world: &World, host: usize, id: u32) -> Client {
        let client = Client::connect(world, host);
        client.send_write(world, id);
        client
    }

    /// A new client that has sent a read.
    pub fn reading(world: &World, host: usize) -> Client {
        let client = Client::connect(world, host);
        world.network.borrow_mut().send(client.end, request(true, Command::default()));
        client
    }

    /// Sends a write, and waits for its answer.
    pub fn write(&self, world: &mut World, id: u32) {
        self.send_write(world, id);
        self.await_answer(world);
    }

    /// Runs until the answer has arrived, at most for `duration`. Returns how many commands the
    /// answer has seen.
    pub fn answer_within(&self, world: &mut World, duration: u64) -> Option<u32> {
        let has_answer =
            |world: &World| world.network.borrow().sockets[self.end].received.len() >= REPLY;
        world.run_until(duration, has_answer);

        let reply = std::mem::take(&mut world.network.borrow_mut().sockets[self.end].received);
        reply.first_chunk().map(|reply| parse_reply(reply).count)
    }

    /// The same for an answer that is due.
    pub fn await_answer(&self, world: &mut World) -> u32 {
        let count = self.answer_within(world, PATIENCE);
        count.unwrap_or_else(|| panic!("host {} does not answer:\n{}", self.host, world.describe()))
    }

    fn send_write(&self, world: &World, id: u32) {
        let command = Command { id, amount: 1, ..Command::default() };
        world.network.borrow_mut().send(self.end, request(false, command));
    }
}

/// Writes the commands with these ids, each in a slot of its own.
pub fn write(world: &mut World, host: usize, ids: RangeInclusive<u32>) {
    let client = Client::connect(world, host);
    ids.for_each(|id| client.write(world, id));
}

/// Asserts that a host has executed exactly these commands when it has answered a read.
pub fn assert_ledger(world: &mut World, host: usize, ids: RangeInclusive<u32>) {
    Client::reading(world, host).await_answer(world);
    assert_executed(world, host, ids);
}

/// The same for what the host has applied so far.
pub fn assert_executed(world: &mut World, host: usize, ids: RangeInclusive<u32>) {
    let executed = world.read_ledger(host).executed;

    for id in ids.clone() {
        let count = executed.iter().filter(|other| **other == id).count();
        assert!(count > 0, "host {host} has lost an acknowledged write: {id} in {executed:?}");
        assert!(count < 2, "host {host} has executed a command twice: {id} in {executed:?}");
    }
    assert_eq!(executed, Vec::from_iter(ids), "host {host} has executed other commands");
}

/// Asserts that a read at a host waits, or sees so many writes.
pub fn assert_no_stale_read(world: &mut World, host: usize, writes: u32) {
    let seen = Client::reading(world, host).answer_within(world, OBSERVATION_TIME);
    assert!(seen.is_none_or(|seen| seen >= writes), "a read misses an acknowledged write");
}

pub fn applied(world: &World, host: usize) -> u64 {
    world.hosts[host].view().applied
}

pub fn live_instances(world: &World, host: usize) -> usize {
    world.hosts[host].view().live_instances
}

pub fn await_ready(world: &mut World, host: usize) {
    world.reach(&format!("host {host} is ready"), |world| world.hosts[host].view().is_ready);
}

/// Waits until all members are ready and have applied the same slots, and no slot is open.
pub fn settle(world: &mut World) {
    world.reach("the members are ready and idle", |world| {
        let views = Vec::from_iter(world.members().into_iter().map(|it| world.hosts[it].view()));
        views
            .iter()
            .all(|it| it.is_ready && it.live_instances == 0 && it.applied == views[0].applied)
    });
}

pub fn restart(world: &mut World, host: usize, crash: Crash) {
    world.crash(host, crash);
    world.start(host);
}

/// Starts a host with this volume, and returns the one that it had.
pub fn mount(world: &mut World, host: usize, volume: Volume) -> Volume {
    world.crash(host, Crash::Process);
    let earlier = std::mem::replace(&mut world.hosts[host].volume, volume);
    world.start(host);
    earlier
}

pub fn copy_of(volume: &Volume) -> Volume {
    let mut content = lock(volume).clone();
    content.detach();
    Volume::new(content.into())
}

/// Cuts the power of a host. Its disk loses all that is not synced, and not a random part.
pub fn lose_unsynced_writes(world: &mut World, host: usize) {
    world.crash(host, Crash::Process);
    let mut content = lock(&world.hosts[host].volume);
    content.names().iter().for_each(|name| content.tear(name, 0));
    drop(content);
    world.crash(host, Crash::Power);
}

/// Breaks the links between `host` and all other hosts, until [`mend_links`].
pub fn isolate(world: &World, host: usize) {
    let others = (0..world.hosts.len()).filter(|other| *other != host);
    let ways = Vec::from_iter(others.flat_map(|other| [(host, other), (other, host)]));
    world.network.borrow_mut().break_links(&ways);
}

pub fn mend_links(world: &World) {
    world.network.borrow_mut().break_links(&[]);
}

pub fn snapshot(world: &mut World, host: usize) {
    operate(world, host, Action::Snapshot);
}

/// Restarts a host from a new snapshot, so that its log has no earlier slot.
pub fn compact(world: &mut World, host: usize) {
    snapshot(world, host);
    restart(world, host, Crash::Process);
    await_ready(world, host);
}

pub fn transfer_leadership(world: &mut World, host: usize) {
    operate(world, host, Action::Transfer(name_of(host)));
    world.reach(&format!("the term of host {host} has begun"), |world| {
        let view = world.hosts[host].view();
        view.leader == host && view.applied >= view.term_start
    });
}

/// Host 2 of three stops. The others acknowledge these writes, which it can get only in a snapshot.
pub fn outrun_host_2(world: &mut World, ids: RangeInclusive<u32>) {
    world.crash(2, Crash::Process);
    write(world, 0, ids);
    world.reach("host 1 has the writes", |world| applied(world, 1) == applied(world, 0));
    (0..2).for_each(|host| compact(world, host));
}

/// Adds a host that joins through host 0, and has to apply that host's slots first. It does not
/// run yet.
pub fn add_joiner(world: &mut World) -> usize {
    let joiner = world.add_host(true);
    let needed = applied(world, 0);
    world.oracle.borrow_mut().joiners.insert(joiner, Some(needed));
    world.contact = Some(0);
    joiner
}

/// Lets a new host join, and waits until all members vote in its epoch.
pub fn grow(world: &mut World) -> usize {
    let joiner = add_joiner(world);
    world.start(joiner);
    world.reach("the joiner votes", |world| world.members().contains(&joiner) && world.is_whole());
    settle(world);
    joiner
}

fn operate(world: &mut World, host: usize, action: Action) {
    let situation = format!("host {host} has carried out {action:?}");
    let call = world.call(host, action);
    let (answer, _) = world.finish(call, RECOVERY_TIME);
    world.assert_reached(&situation, matches!(answer, Some(Ok(_))));
}
