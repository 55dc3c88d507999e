//! The log under changing conditions, for the schedule and the judge of `heardof-sim`. For example,
//! the peer ports are blocked while heartbeats still pass through the client ports.

use super::TIMEOUT;
use super::application::poll;
use super::ledger::{Answer, Command};
use super::oracle::{Coverage, View};
use super::world::{Crash, Shape, World};
use crate::ordering::Orderings;
use crate::replica::WINDOW;
use crate::{Ordering, Pending};
use heardof_sim::platform::availability::{self, Cluster, Death, Outcome, Routing};
use heardof_sim::platform::{Delays, Limits, Network, Random};
use std::cell::{Ref, RefCell};
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::task::Poll;

/// Files are small, but the retained log holds all commands of a run.
const SIZE_DIVISOR: u64 = 64;
/// One in so many seeds has an odd member, and the others have stalls and deaths.
const SEEDS_PER_ODD_RUN: u64 = 2;

/// The run of this seed, with one of these orderings if there are any.
pub(super) fn run_episodes(seed: u64, orderings: Vec<Ordering>, is_traced: bool) -> Coverage {
    let mut random = Random::new(seed);
    let is_odd = seed % SEEDS_PER_ODD_RUN == 1;
    let replicas = random.pick(if is_odd { &[3, 5] } else { &[3, 3, 3, 5] });
    let shape = Shape {
        replicas,
        has_disks: true,
        is_typed: true,
        has_store: false,
        size_divisor: SIZE_DIVISOR,
    };
    let mut world = World::new(random.number(), shape);
    world.is_traced = is_traced;
    // With limits, frames keep their order, as on a connection.
    world.network.borrow_mut().limits = vec![Limits::default(); replicas];

    world.use_orderings(orderings);
    let segment_bytes = random.pick(&[20_000, Orderings::default().segment_bytes / SIZE_DIVISOR]);
    for host in &world.hosts {
        host.machine.orderings.borrow_mut().segment_bytes = segment_bytes;
    }
    world.await_preferred_ordering();
    world.await_handles();

    let run = if is_odd { availability::run_beside_odd_member } else { availability::run };
    run(&mut Replicas { world: &mut world, open: BTreeMap::new(), election_end: 0 }, random);
    world.check();
    world.oracle.borrow().coverage.clone()
}

struct Replicas<'a> {
    world: &'a mut World,
    /// The oracle's operation and the answer of each write, by the id of its command.
    open: BTreeMap<u64, (usize, Pending<Answer>)>,
    /// Terms that begin before this slot were decided before the last counted one has begun.
    election_end: u64,
}

impl Replicas<'_> {
    fn furthest_voter(&self) -> Option<Ref<'_, View>> {
        let views = self.world.hosts.iter().map(|host| host.machine.view.borrow());
        views.filter(|view| view.votes).max_by_key(|view| view.applied)
    }
}

impl Cluster for Replicas<'_> {
    fn size(&self) -> usize {
        self.world.hosts.len()
    }

    fn timeout(&self) -> u64 {
        TIMEOUT
    }

    fn routing(&self) -> Routing {
        Routing::Forwarded
    }

    fn network(&self) -> &RefCell<Network> {
        &self.world.network
    }

    fn run_for(&mut self, duration: u64) {
        self.world.run_for(duration);

        let has_no_error = self.world.hosts.iter().all(|host| host.error.is_none());
        assert!(has_no_error, "a replica has stopped:\n{}", self.world.describe());
    }

    fn delays(&self, member: usize) -> Arc<Delays> {
        self.world.hosts[member].machine.delays.clone()
    }

    fn set_limits(&mut self, member: usize, limits: Limits) {
        self.world.hosts[member].machine.limits.set(limits);
    }

    fn busy_until(&self, member: usize) -> u64 {
        self.world.hosts[member].machine.blocked_until.get()
    }

    fn kill(&mut self, member: usize, death: Death) {
        let crash = if death == Death::Silent { Crash::Power } else { Crash::Process };
        self.world.crash(member, crash);
    }

    fn restart(&mut self, member: usize) {
        self.world.start(member);
    }

    fn write(&mut self, member: usize, bytes: u64) -> Option<u64> {
        let handle = self.world.handle(member)?;
        let (operation, command) =
            self.world.oracle.borrow_mut().call(self.world.now(), 0, 1, false);
        let answer = handle.propose(Command { padding: bytes as u32, ..command });
        self.world.wake(member);

        self.open.insert(command.id.into(), (operation, answer));
        Some(command.id.into())
    }

    fn take_outcome(&mut self, id: u64) -> Option<Outcome> {
        let Poll::Ready(result) = poll(&mut self.open.get_mut(&id)?.1) else { return None };
        let (operation, _) = self.open.remove(&id)?;

        let mut oracle = self.world.oracle.borrow_mut();
        match &result {
            Ok(answer) => oracle.answer(self.world.now(), operation, false, *answer),
            Err(error) if error.is_not_executed() => oracle.refuse(operation),
            Err(_) => oracle.count("unknown outcomes"),
        }
        Some(if result.is_ok() { Outcome::Answered } else { Outcome::Failed })
    }

    fn is_ready(&self, member: usize) -> bool {
        self.world.handle(member).is_some_and(|handle| handle.is_ready())
    }

    fn leader(&self) -> Option<usize> {
        let furthest = self.furthest_voter()?;
        (!furthest.segment.ordering.is_algorithm()).then_some(furthest.leader)
    }

    fn is_same_election(&mut self) -> bool {
        let term_start = self.furthest_voter().map_or(0, |view| view.term_start);
        let is_same = term_start < self.election_end;
        if !is_same {
            self.election_end = term_start + WINDOW;
        }
        is_same
    }

    fn written_bytes(&self) -> u64 {
        self.world.hosts.iter().map(|host| host.written_bytes).sum()
    }

    fn trace(&self, event: fmt::Arguments<'_>) {
        self.world.trace(event);
    }

    fn count(&mut self, event: &'static str) {
        self.world.oracle.borrow_mut().count(event);
    }
}
