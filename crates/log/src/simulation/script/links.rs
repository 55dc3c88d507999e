//! Faults and limits of the links, and the traffic on them. For example, after
//! `break_links(&world, 1, &[0])` the [`route`] of host 1 becomes a detour.

use crate::simulation::traffic::{Route, Traffic};
use crate::simulation::world::World;
use heardof_sim::platform::Limits;

/// The `byte_time` of the narrowest link that the log supports.
pub(in crate::simulation) const NARROW: u64 = 1_000_000_000 / heardof_node::meter::ASSUMED_RATE;

/// Lets nothing pass between `host` and the `others`, and mends all other links.
pub(in crate::simulation) fn break_links(world: &World, host: usize, others: &[usize]) {
    let ways = others.iter().flat_map(|other| [(host, *other), (*other, host)]);
    world.network.borrow_mut().break_links(&Vec::from_iter(ways));
}

/// Breaks the links between `host` and all other hosts, until [`mend_links`].
pub(in crate::simulation) fn isolate(world: &World, host: usize) {
    let others = Vec::from_iter((0..world.hosts.len()).filter(|other| *other != host));
    break_links(world, host, &others);
}

pub(in crate::simulation) fn mend_links(world: &World) {
    world.network.borrow_mut().break_links(&[]);
}

/// Delays what the connections carry for `duration`, so that frames overtake it. Returns the end.
pub(in crate::simulation) fn stall_connections(world: &World, duration: u64) -> u64 {
    let end = world.now() + duration;
    world.network.borrow_mut().stalled_until = end;
    end
}

/// Gives one host these limits, and lifts those of the others.
pub(in crate::simulation) fn limit_one(world: &mut World, host: usize, limits: Limits) {
    let mut all = vec![Limits::default(); world.hosts.len()];
    all[host] = limits;
    world.impose(&all);
}

pub(in crate::simulation) fn limit_all(world: &mut World, limits: Limits) {
    world.impose(&vec![limits; world.hosts.len()]);
}

pub(in crate::simulation) fn route(world: &World, host: usize) -> Route {
    world.hosts[host].machine.view.borrow().route
}

pub(in crate::simulation) fn traffic(world: &World, host: usize) -> Traffic {
    world.hosts[host].machine.traffic.get().expect("`metered` has begun the count")
}

/// The sum of a part of the traffic over all hosts.
pub(in crate::simulation) fn total(world: &World, part: fn(Traffic) -> u64) -> u64 {
    (0..world.hosts.len()).map(|host| part(traffic(world, host))).sum()
}
