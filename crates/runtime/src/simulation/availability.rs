//! Runtimes with `stable_log` under changing conditions, for the schedule and the judge of
//! `heardof-sim`. For example, two members are paused in a sync, and then have to answer soon.

use super::faults::recover;
use super::program::Algorithm;
use super::resources::NO_TIMEOUT;
use super::world::{Coverage, Crash, World};
use heardof_sim::platform::availability::{self, Cluster, Death, Outcome, Routing};
use heardof_sim::platform::{Delays, Limits, MS, Network, Random};
use std::cell::RefCell;
use std::fmt;
use std::sync::Arc;

/// The default `round_timeout` of a cluster.
const TIMEOUT: u64 = 50 * MS;

pub(super) fn run(seed: u64, traces: bool) -> Coverage {
    let mut random = Random::new(seed);
    let n = random.pick(&[3, 3, 3, 5]);
    let mut world = World::new(Random::new(random.number()), Algorithm::StableLog, n, 1, traces);
    assert!(world.run_until(100 * TIMEOUT, World::are_all_started), "a process does not start");

    availability::run(&mut world, random);
    recover(&mut world);
    world.coverage()
}

impl Cluster for World {
    fn size(&self) -> usize {
        self.hosts.len()
    }

    fn timeout(&self) -> u64 {
        TIMEOUT
    }

    fn routing(&self) -> Routing {
        Routing::Local
    }

    fn network(&self) -> &RefCell<Network> {
        &self.network
    }

    fn run_for(&mut self, duration: u64) {
        World::run_for(self, duration);
    }

    fn delays(&self, member: usize) -> Arc<Delays> {
        self.hosts[member].machine.delays.clone()
    }

    fn set_limits(&mut self, member: usize, limits: Limits) {
        self.hosts[member].machine.limits.set(limits);
    }

    fn busy_until(&self, member: usize) -> u64 {
        self.hosts[member].machine.blocked_until()
    }

    fn kill(&mut self, member: usize, death: Death) {
        let crash = if death == Death::Silent { Crash::Power } else { Crash::Kill };
        self.crash(member, crash, u64::MAX);
    }

    fn restart(&mut self, member: usize) {
        self.hosts[member].starts_at = self.now();
    }

    fn write(&mut self, member: usize, bytes: u64) -> Option<u64> {
        self.request(member, bytes, 0, NO_TIMEOUT)
    }

    fn take_outcome(&mut self, id: u64) -> Option<Outcome> {
        if self.latencies.contains_key(&id) {
            return Some(Outcome::Answered);
        }
        (!self.is_open(id)).then_some(Outcome::Failed)
    }

    fn is_ready(&self, member: usize) -> bool {
        self.hosts[member].is_ready()
    }

    fn leader(&self) -> Option<usize> {
        None
    }

    fn written_bytes(&self) -> u64 {
        World::written_bytes(self)
    }

    fn trace(&self, event: fmt::Arguments<'_>) {
        World::trace(self, event);
    }

    fn count(&mut self, event: &'static str) {
        World::count(self, event);
    }
}
