//! Which way the commands of a replica take, and the steps of the scripts about that. For example,
//! after `break_links(&world, 1, &[0])` the [`route`] of host 1 becomes a detour.

use super::orderings::orderings_named;
use super::resources::Open;
use super::world::{Shape, World};
use super::{TIMEOUT, operator::RECOVERY_TIME};
use crate::machine::InnerMachine;
use crate::message::{self, Envelope, Message, Side};
use crate::ordering::Orderings;
use crate::progress::{Heartbeat, Outlook};
use crate::replica::{Access, Replica};
use heardof_core::Pid;
use heardof_sim::platform::Limits;

/// The length of a command that costs no bandwidth.
pub(super) const SHORT: u64 = 10;
/// The `byte_time` of the narrowest link that the log supports.
pub(super) const NARROW: u64 = 1_000_000_000 / heardof_node::meter::ASSUMED_RATE;

/// The way of a replica's commands after its last turn. The numbers are process ids.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Route {
    pub(super) access: Access,
    pub(super) forwards_to: usize,
    pub(super) delegate: Option<usize>,
    /// The length of the own batches that its algorithm has yet to commit.
    pub(super) offered_bytes: u64,
}

impl Route {
    pub(super) fn of<S: InnerMachine>(replica: &Replica<S>) -> Route {
        Route {
            access: replica.access(),
            forwards_to: replica.forwards_to().index(),
            delegate: replica.delegate().map(Pid::index),
            offered_bytes: replica.request().map(|batch| batch.bytes().len() as u64).sum(),
        }
    }
}

/// What a host has sent on its connections.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Traffic {
    /// Commands, for another replica to propose or to pass on.
    pub(super) forwarded_bytes: u64,
    /// Batches, for the other members to carry. Each receiver counts.
    pub(super) relayed_bytes: u64,
    /// Slots, for a replica that has asked for the log.
    pub(super) served_bytes: u64,
}

impl Traffic {
    /// Adds what a turn has written to one connection.
    pub(super) fn with(mut self, mut bytes: &[u8]) -> Traffic {
        while let Some((first, rest)) = message::split(bytes) {
            let envelope = Envelope::new(first).filter(|it| it.text().is_none());
            match envelope.and_then(|it| it.decode(Side::Callee)) {
                Some(Message::Forward { records, .. }) => {
                    self.forwarded_bytes += records.len() as u64
                }
                Some(Message::Carry { batches, .. }) => self.relayed_bytes += batches.len() as u64,
                Some(Message::Decided { batch, .. }) => self.served_bytes += batch.len() as u64,
                _ => {}
            }
            bytes = rest;
        }
        self
    }
}

/// Idle members with a typed state, each of which has written. No segment becomes full, host 0
/// leads the slots, and the [`traffic`] counts from now on.
pub(super) fn cluster(ordering: &str, replicas: usize) -> World {
    let mut world = World::new(0, Shape { replicas, size_divisor: 16, ..Shape::TYPED });
    world.is_traced = std::env::var_os("HEARDOF_TRACE").is_some();
    // With limits, frames keep their order, as on a connection.
    world.impose(&vec![Limits::default(); replicas]);
    world.use_orderings(orderings_named(ordering));
    for host in &world.hosts {
        host.machine.orderings.borrow_mut().segment_bytes = Orderings::default().segment_bytes;
    }

    world.await_preferred_ordering();
    world.await_handles();
    (0..replicas).for_each(|host| _ = write(&mut world, host, SHORT));
    world.assert_reached("host 0 leads", ordering != "slots" || world.leader_at(0) == 0);

    world.hosts.iter().for_each(|host| host.machine.traffic.set(Some(Traffic::default())));
    world
}

pub(super) fn route(world: &World, host: usize) -> Route {
    world.hosts[host].machine.view.borrow().route
}

pub(super) fn traffic(world: &World, host: usize) -> Traffic {
    world.hosts[host].machine.traffic.get().expect("`cluster` has begun the count")
}

/// The sum of a part of the traffic over all hosts.
pub(super) fn total(world: &World, part: fn(Traffic) -> u64) -> u64 {
    (0..world.hosts.len()).map(|host| part(traffic(world, host))).sum()
}

/// What a host tells an operator, unless it is busy for long.
pub(super) fn heartbeat(world: &mut World, host: usize) -> Option<Heartbeat> {
    Heartbeat::parse(&world.ask(host, &Heartbeat::default().to_string())?)
}

/// Like [`World::reach`], for a situation that only the heartbeats of a host show.
#[track_caller]
pub(super) fn reach_report(
    world: &mut World,
    host: usize,
    situation: &str,
    holds: impl Fn(&Heartbeat) -> bool,
) -> Heartbeat {
    let deadline = world.now() + RECOVERY_TIME;
    loop {
        if let Some(beat) = heartbeat(world, host).filter(&holds) {
            world.assert_reached(situation, true);
            return beat;
        }
        if world.now() >= deadline {
            world.assert_reached(situation, false);
        }
        world.run_for(TIMEOUT / 4);
    }
}

#[track_caller]
pub(super) fn reach_outlook(
    world: &mut World,
    host: usize,
    situation: &str,
    holds: impl Fn(&Outlook) -> bool,
) -> Outlook {
    let beat = reach_report(world, host, situation, |it| it.outlook.as_ref().is_some_and(&holds));
    beat.outlook.expect("the condition has seen it")
}

/// Lets nothing pass between `host` and the `others`, and mends all other links.
pub(super) fn break_links(world: &World, host: usize, others: &[usize]) {
    let ways = others.iter().flat_map(|other| [(host, *other), (*other, host)]);
    world.network.borrow_mut().break_links(&Vec::from_iter(ways));
}

pub(super) fn mend_links(world: &World) {
    world.network.borrow_mut().break_links(&[]);
}

/// Gives one host these limits, and lifts those of the others.
pub(super) fn limit_one(world: &mut World, host: usize, limits: Limits) {
    let mut all = vec![Limits::default(); world.hosts.len()];
    all[host] = limits;
    world.impose(&all);
}

pub(super) fn limit_all(world: &mut World, limits: Limits) {
    world.impose(&vec![limits; world.hosts.len()]);
}

#[track_caller]
pub(super) fn await_answer(world: &mut World, command: &Open) {
    let is_answered = world.run_until(RECOVERY_TIME, |_| command.is_answered());
    assert!(is_answered, "a command gets no answer:\n{}", world.describe());
}

/// How long a command of this length takes at a host.
#[track_caller]
pub(super) fn write(world: &mut World, host: usize, length: u64) -> u64 {
    let began = world.now();
    let command = world.propose_padded(host, length);
    await_answer(world, &command);
    world.now() - began
}

/// Asserts that a host has executed every command of the script, and none twice.
#[track_caller]
pub(super) fn assert_executed_once(world: &mut World, host: usize) {
    let mut executed = world.read_ledger(host).executed;
    executed.sort_unstable();

    let proposed = Vec::from_iter(1..=world.oracle.borrow().operations() as u32);
    assert_eq!(executed, proposed, "each command is executed once");
}
