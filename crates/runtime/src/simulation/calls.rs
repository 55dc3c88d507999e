//! A run in which clients [call](crate::Runtime::call) the register `abd` during a storm. For example,
//! a process is suspended while others write, and gets a read before it has heard of them.

use super::faults::{self, RECOVERY_TIME};
use super::program::Algorithm;
use super::world::{Coverage, SECOND, World};
use heardof_sim::platform::Random;

/// `abd` abandons an operation that misses a majority, as it may while a process catches up.
const ATTEMPTS: usize = 3;

pub(super) fn run(seed: u64, traces: bool) -> Coverage {
    let mut random = Random::new(seed);
    let n = random.pick(&[1, 2, 3, 3, 3, 3, 5]);
    let size_divisor = random.pick(&[1 << 14, 1 << 12, 1 << 10]);
    let mut world = World::new(random, Algorithm::Abd, n, size_divisor, traces);

    faults::storm(&mut world, suspend_sometimes);
    faults::calm(&mut world);
    for host in 0..n {
        let is_answered = (0..ATTEMPTS).any(|_| reads(&mut world, host));
        assert!(is_answered, "p{host} answers no call after the faults");
    }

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

fn reads(world: &mut World, host: usize) -> bool {
    let id = world.request(host, 0, 0, RECOVERY_TIME).expect("all have started");
    let has_ended = world.run_until(RECOVERY_TIME + SECOND, |world| !world.is_open(id));
    assert!(has_ended, "a call has no answer after its time-out");
    world.latencies.contains_key(&id)
}
