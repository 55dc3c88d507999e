//! What an operator asks of a cluster: snapshots, backups, transfers and joins. For example, after
//! `compact(world, &[0, 1])` host 2 can catch up only with a snapshot.

use super::{applied, await_ready, settle, start_intact, write};
use crate::operation::{Action, Answer};
use crate::simulation::operations::{BACKUP, name_of};
use crate::simulation::operator::RECOVERY_TIME;
use crate::simulation::world::{Crash, World};

/// Runs an operation through the handle of a typed replica, or over a connection to a bare one.
pub(in crate::simulation) fn operate(
    world: &mut World,
    host: usize,
    action: Action,
) -> Option<Answer> {
    let call = if world.shape.is_typed {
        world.reach("the replica is open", |world| world.handle(host).is_some());
        world.call_handle(host, action).expect("the replica is open")
    } else {
        world.call(host, action)
    };
    world.finish(call, RECOVERY_TIME).0
}

/// The same for an operation that must succeed.
fn carry_out(world: &mut World, host: usize, action: Action) {
    let situation = format!("host {host} has carried out {action:?}");
    let answer = operate(world, host, action);
    world.assert_reached(&situation, matches!(answer, Some(Ok(_))));
}

pub(in crate::simulation) fn snapshot(world: &mut World, host: usize) {
    carry_out(world, host, Action::Snapshot);
}

/// Writes a backup to the volume of host 0, and returns the file.
pub(in crate::simulation) fn back_up(world: &mut World) -> Vec<u8> {
    carry_out(world, 0, Action::BackupTo(BACKUP.into()));
    world.content(0).file(BACKUP).expect("the backup is reported").into()
}

/// Restarts these hosts together from new snapshots, so that their logs have no earlier slot.
pub(in crate::simulation) fn compact(world: &mut World, hosts: &[usize]) {
    hosts.iter().for_each(|host| snapshot(world, *host));
    hosts.iter().for_each(|host| world.crash(*host, Crash::Process));
    hosts.iter().for_each(|host| start_intact(world, *host));
    hosts.iter().for_each(|host| await_ready(world, *host));
}

/// Host 2 of three stops. The others acknowledge these writes, which it can get only in a snapshot.
pub(in crate::simulation) fn outrun_host_2(world: &mut World, ids: impl IntoIterator<Item = u32>) {
    world.crash(2, Crash::Process);
    write(world, 0, ids);
    world.reach("host 1 has the writes", |world| applied(world, 1) == applied(world, 0));
    (0..2).for_each(|host| compact(world, &[host]));
}

pub(in crate::simulation) fn transfer_leadership(world: &mut World, host: usize) {
    carry_out(world, host, Action::Transfer(name_of(host)));
    world.reach(&format!("the term of host {host} has begun"), |world| {
        let view = world.hosts[host].view();
        view.leader == host && view.applied >= view.term_start
    });
}

/// Adds a host that joins through host 0, and has to apply that host's slots first. The joiner
/// does not run yet.
pub(in crate::simulation) fn add_joiner(world: &mut World) -> usize {
    let joiner = world.add_host(true);
    let needed = applied(world, 0);
    world.oracle.borrow_mut().joiners.insert(joiner, Some(needed));
    world.contact = Some(0);
    joiner
}

/// Lets a new host join, and waits until all members vote in its epoch.
pub(in crate::simulation) fn grow(world: &mut World) -> usize {
    let joiner = add_joiner(world);
    world.start(joiner);
    world.reach("the joiner votes", |world| world.members().contains(&joiner) && world.is_whole());
    settle(world);
    joiner
}
