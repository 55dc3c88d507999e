//! A run in which clients [call](crate::Runtime::call) a register during a storm. For example,
//! a process is suspended while others write, and gets a read before it has heard of them.

use super::faults::{self, RECOVERY_TIME};
use super::program::Algorithm;
use super::world::{Coverage, Crash, SECOND, World};
use heardof_net::cluster::DEFAULT_ROUND_TIMEOUT;
use heardof_sim::platform::{MS, Random};

/// `abd` abandons an operation that misses a majority, as it may while a process catches up.
const ATTEMPTS: usize = 3;

/// So many calls of a distant host are answered in a row.
const DISTANT_CALLS: usize = 4;

pub(super) fn run(seed: u64, traces: bool) -> Coverage {
    let mut random = Random::new(seed);
    let servers = random.pick(&[1, 2, 3, 3, 3, 3, 5]);
    let clients = random.pick(&[0, 0, 0, 1, 2, 4]);
    let n = servers + clients;
    let algorithm = if clients == 0 { Algorithm::Abd } else { Algorithm::ServedRegister(servers) };
    let size_divisor = random.pick(&[1 << 14, 1 << 12, 1 << 10]);
    let mut world = World::new(random, algorithm, n, size_divisor, traces);

    faults::storm(&mut world, suspend_sometimes);
    faults::calm(&mut world);
    for host in 0..n {
        let is_answered = (0..ATTEMPTS).any(|_| read(&mut world, host).is_some());
        assert!(is_answered, "p{host} answers no call after the faults");
    }
    if n >= 3 && world.random.one_in(4) {
        serve_distant_caller(&mut world);
    }
    serve_without_clients(&mut world, servers);

    assert_eq!(world.register.check(), Ok(()));
    world.coverage()
}

fn suspend_sometimes(world: &mut World) {
    if world.random.one_in(4) {
        let host = world.any_host();
        let until = world.now() + faults::duration(&mut world.random, 4 * SECOND);
        world.trace(format_args!("p{host} is suspended until {until} ns"));
        world.hosts[host].machine.suspend(until);
        world.count("suspensions");
    }
}

/// The last host is far away, and the first one never stops calling.
fn serve_distant_caller(world: &mut World) {
    let far = world.hosts.len() - 1;
    let round_trip = world.random.pick(&[20, 40, 80]) * MS;
    world.network.borrow_mut().limits[far].round_trip = round_trip;
    world.count("distant callers");

    // The hosts measure the new round trips, and forget what the storm has taught them.
    world.run_for(10 * SECOND);

    let mut near = None;
    for _ in 0..DISTANT_CALLS {
        let id = world.request(far, 0, 0, RECOVERY_TIME).expect("all have started");
        while world.is_open(id) {
            near = near.filter(|it| world.is_open(*it)).or_else(|| world.request(0, 0, 0, SECOND));
            world.run_for(MS);
        }
        assert!(world.latencies.contains_key(&id), "a call at the distant p{far} has no answer");
    }

    world.run_for(2 * SECOND);
    world.network.borrow_mut().lift_limits();
}

/// Only a bare majority of the servers and the last host stay up.
fn serve_without_clients(world: &mut World, servers: usize) {
    let last = world.hosts.len() - 1;
    let is_up = |host: usize| host == last || (servers.div_ceil(2) - 1..servers).contains(&host);
    for host in (0..last).filter(|host| !is_up(*host)) {
        world.crash(host, Crash::Kill, u64::MAX);
        world.count(if host < servers { "absent servers" } else { "absent clients" });
    }
    world.run_for(10 * SECOND);

    for host in (0..=last).filter(|host| is_up(*host)) {
        assert!(
            world.hosts[host].is_ready(),
            "p{host} is not ready with a majority of the servers"
        );

        // The first calls may show who is missing.
        let latency = (0..=ATTEMPTS).map(|_| read(world, host)).last().flatten();
        let is_quick = latency.is_some_and(|it| u128::from(it) < DEFAULT_ROUND_TIMEOUT.as_nanos());
        assert!(is_quick, "a call at p{host} waits for absent processes: {latency:?} ns");
    }
}

/// Returns the time until the answer, if there is one.
fn read(world: &mut World, host: usize) -> Option<u64> {
    let id = world.request(host, 0, 0, RECOVERY_TIME).expect("all have started");
    let has_ended = world.run_until(RECOVERY_TIME + SECOND, |world| !world.is_open(id));
    assert!(has_ended, "a call has no answer after its time-out");
    world.latencies.get(&id).copied()
}
