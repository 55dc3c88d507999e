//! Assertions on the commands that a replica has executed. For example, `write(world, 0, 1..=2)` is
//! followed by a fault and `assert_ledger(world, 2, 1..=2)`.

use super::{Client, OBSERVATION_TIME, await_voter, write};
use crate::simulation::world::World;

/// The symptoms of a ledger that lacks a command, of one that repeats it, and of an old read.
pub(in crate::simulation) const LOST: &str = "has lost an acknowledged write";
pub(in crate::simulation) const TWICE: &str = "has executed a command twice";
pub(in crate::simulation) const STALE: &str = "a read misses an acknowledged write";

fn assert_same_commands(host: usize, executed: &[u32], acknowledged: &[u32]) {
    for id in acknowledged {
        let count = executed.iter().filter(|other| *other == id).count();
        assert!(count > 0, "host {host} {LOST}: {id} in {executed:?}");
        assert!(count < 2, "host {host} {TWICE}: {id} in {executed:?}");
    }
    assert_eq!(executed, acknowledged, "host {host} has other commands than were acknowledged");
}

/// Asserts that a host has applied exactly these commands so far.
pub(in crate::simulation) fn assert_executed(
    world: &mut World,
    host: usize,
    ids: impl IntoIterator<Item = u32>,
) {
    assert_same_commands(host, &world.read_ledger(host).executed, &Vec::from_iter(ids));
}

/// The same for a bare replica, once it has answered a read.
pub(in crate::simulation) fn assert_ledger(
    world: &mut World,
    host: usize,
    ids: impl IntoIterator<Item = u32>,
) {
    Client::reading(world, host).await_answer(world);
    assert_executed(world, host, ids);
}

/// Asserts that a host executes a further command, and has just the `acknowledged` ones before it.
pub(in crate::simulation) fn assert_kept(world: &mut World, host: usize, acknowledged: &[u32]) {
    const FURTHER: u32 = u32::MAX;

    await_voter(world, host);
    write(world, host, [FURTHER]);
    let mut executed = world.read_ledger(host).executed;
    executed.retain(|id| *id != FURTHER);
    assert_same_commands(host, &executed, acknowledged);
}

/// Asserts that a host has executed every command that the oracle knows once, in any order.
pub(in crate::simulation) fn assert_executed_once(world: &mut World, host: usize) {
    let mut executed = world.read_ledger(host).executed;
    executed.sort_unstable();

    let proposed = Vec::from_iter(1..=world.oracle.borrow().operations() as u32);
    assert_same_commands(host, &executed, &proposed);
}

/// Asserts that a read at `host` sees all acknowledged writes, and no refused one.
pub(in crate::simulation) fn check_writes(world: &mut World, host: usize) {
    let executed = world.read_ledger(host).executed;
    world.oracle.borrow().check_commands(host, &executed);
}

/// Asserts that a read at a host waits, or sees so many writes.
pub(in crate::simulation) fn assert_no_stale_read(world: &mut World, host: usize, writes: u32) {
    let seen = Client::reading(world, host).answer_within(world, OBSERVATION_TIME);
    assert!(seen.is_none_or(|seen| seen >= writes), "{STALE}");
}

/// Asserts that host 0 refuses to start for this `reason`. A replica that starts is first asked for
/// the `acknowledged` commands, so that the failure shows the harm.
pub(in crate::simulation) fn assert_refused(world: &mut World, reason: &str, acknowledged: &[u32]) {
    world.start(0);
    if world.hosts[0].is_running() {
        assert_kept(world, 0, acknowledged);
    }

    let error = world.hosts[0].error.take().map(|error| error.to_string());
    assert!(
        error.as_ref().is_some_and(|error| error.contains(reason)),
        "the start must fail with `{reason}`: {error:?}"
    );
}
