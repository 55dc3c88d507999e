//! Steps that the scripts about stored data share. Their commands are plain numbers, and a script
//! compares the executed ones itself: `write(&mut world, 0, [1, 2])`.

use crate::operation::{Action, Answer};
use crate::simulation::operations::BACKUP;
use crate::simulation::operator::RECOVERY_TIME;
use crate::simulation::world::{Crash, Shape, World};

/// The symptom of [`assert_kept`].
pub(in super::super) const LOST: &str = "has lost an acknowledged write";
/// The symptom of a replica that refuses its own data directory.
pub(in super::super) const REFUSED: &str = "refuses its data directory";

/// A whole cluster whose oracle expects no particular commands.
pub(in super::super) fn cluster(shape: Shape) -> World {
    let world = World::whole(shape);
    world.suspend_oracle();
    world
}

/// The same with one member, so that no other replica can make up for a loss.
pub(in super::super) fn single(shape: Shape) -> World {
    cluster(Shape { replicas: 1, ..shape })
}

/// Executes the commands with these ids, one after the other.
pub(in super::super) fn write(world: &mut World, host: usize, ids: impl IntoIterator<Item = u32>) {
    ids.into_iter().for_each(|id| world.write_directly(host, id));
}

/// Runs an operation through the handle of a host.
pub(in super::super) fn operate(world: &mut World, host: usize, action: Action) -> Option<Answer> {
    world.reach("the replica is open", |world| world.handle(host).is_some());
    let call = world.call_handle(host, action).expect("the replica is open");
    world.finish(call, RECOVERY_TIME).0
}

pub(in super::super) fn snapshot(world: &mut World, host: usize) {
    let answer = operate(world, host, Action::Snapshot);
    world.assert_reached("a snapshot replaces the journals", matches!(answer, Some(Ok(_))));
}

/// Writes a backup to the volume of host 0, and returns the file.
pub(in super::super) fn back_up(world: &mut World) -> Vec<u8> {
    let answer = operate(world, 0, Action::BackupTo(BACKUP.into()));
    world.assert_reached("a backup is reported", matches!(answer, Some(Ok(_))));
    world.content(0).file(BACKUP).expect("the backup is reported").into()
}

/// Starts a host whose data directory is intact, and waits until it votes.
pub(in super::super) fn start(world: &mut World, host: usize) {
    world.start(host);
    let error = world.hosts[host].error.as_ref().map(ToString::to_string);
    assert_eq!(error, None, "host {host} {REFUSED}");
    world.reach("the replica votes", |world| world.hosts[host].view().votes);
}

/// Restarts these hosts from snapshots, so that a replica that is behind needs their state.
pub(in super::super) fn truncate_logs(world: &mut World, hosts: &[usize]) {
    hosts.iter().for_each(|host| snapshot(world, *host));
    hosts.iter().for_each(|host| world.crash(*host, Crash::Process));
    hosts.iter().for_each(|host| start(world, *host));
}

/// Asserts that a host executes a further command, and has just the `acknowledged` ones before it.
pub(in super::super) fn assert_kept(world: &mut World, host: usize, acknowledged: &[u32]) {
    const FURTHER: u32 = u32::MAX;

    world.reach("the replica votes", |world| world.hosts[host].view().votes);
    world.write_directly(host, FURTHER);
    let mut executed = world.read_ledger(host).executed;
    executed.retain(|id| *id != FURTHER);

    let has_all = acknowledged.iter().all(|id| executed.contains(id));
    assert!(has_all, "host {host} {LOST}: it has {executed:?} of {acknowledged:?}");
    assert_eq!(executed, acknowledged, "host {host} has other commands than were acknowledged");
}

/// Asserts that host 0 refuses to start for this `reason`. A replica that starts is first asked for
/// the `acknowledged` commands, so that the failure shows the harm.
pub(in super::super) fn assert_refused(world: &mut World, reason: &str, acknowledged: &[u32]) {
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
