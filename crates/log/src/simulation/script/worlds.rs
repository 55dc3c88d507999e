//! The clusters with which scripts begin. For example, `single(Shape::TYPED)` is one idle replica.

use super::{SHORT, applied, increment, limit_all, write, write_padded};
use crate::ordering::Orderings;
use crate::simulation::orderings::orderings_named;
use crate::simulation::traffic::Traffic;
use crate::simulation::world::{Shape, World};
use heardof_sim::platform::Limits;

/// A cluster that has not started, so that a script can change its programs.
pub(in crate::simulation) fn unstarted(shape: Shape) -> World {
    let mut world = World::new(0, shape);
    world.is_traced = std::env::var_os("HEARDOF_TRACE").is_some();
    world
}

/// An idle cluster whose oracle is suspended, so the script numbers and checks its own commands.
pub(in crate::simulation) fn unjudged(shape: Shape) -> World {
    let world = World::whole(shape);
    world.suspend_oracle();
    world
}

/// The same with one member, so that no other replica can make up for a loss.
pub(in crate::simulation) fn single(shape: Shape) -> World {
    unjudged(Shape { replicas: 1, ..shape })
}

/// Three idle members with a bare state that have executed the command 1. The oracle is suspended,
/// so a script may mount directories that repeat rounds.
pub(in crate::simulation) fn with_first_command() -> World {
    let mut world = unjudged(Shape::BARE);
    write(&mut world, 0, [1]);
    settle(&mut world);
    world
}

/// Starts a cluster, and runs until all members have applied one write. The counter 0 is then 1.
pub(in crate::simulation) fn after_one_write(mut world: World) -> World {
    world.make_whole();
    world.await_preferred_ordering();
    settle(&mut world);

    increment(&mut world, 0);
    settle(&mut world);
    world
}

/// Idle members with a typed state, each of which has written. No segment becomes full, host 0
/// leads the slots, and the traffic counts from now on.
pub(in crate::simulation) fn metered(ordering: &str, replicas: usize) -> World {
    let mut world = unstarted(Shape { replicas, size_divisor: 16, ..Shape::TYPED });
    // With limits, frames keep their order, as on a connection.
    limit_all(&mut world, Limits::default());
    prefer_ordering(&mut world, ordering);

    world.await_preferred_ordering();
    world.await_handles();
    (0..replicas).for_each(|host| _ = write_padded(&mut world, host, SHORT));
    world.assert_reached("host 0 leads", ordering != "slots" || world.leader_at(0) == 0);

    world.hosts.iter().for_each(|host| host.machine.traffic.set(Some(Traffic::default())));
    world
}

/// Gives all hosts a program with this ordering before they start. No segment becomes full.
pub(in crate::simulation) fn prefer_ordering(world: &mut World, ordering: &str) {
    world.use_orderings(orderings_named(ordering));
    for host in &world.hosts {
        host.machine.orderings.borrow_mut().segment_bytes = Orderings::default().segment_bytes;
    }
}

/// Runs until all members are open and ready, have applied the same slots, and run no other slot.
#[track_caller]
pub(in crate::simulation) fn settle(world: &mut World) {
    world.reach("the members are ready and idle", |world| {
        let members = world.members();
        let first = applied(world, members[0]);
        members.into_iter().all(|host| {
            let view = world.hosts[host].view();
            let is_open = !world.shape.is_typed || world.handle(host).is_some();
            let is_idle = view.live_instances == 0 || view.segment.ordering.is_algorithm();
            view.is_ready && view.applied == first && is_open && is_idle
        })
    });
}
