//! The end of a run with single decisions. For example, p1 certifies its ten decisions, releases
//! the first four, and loses power. Cut off from its peers, it then refuses these and has the other
//! six.

use super::program::Task;
use super::world::{Crash, SECOND, World, poll};
use heardof_log::internal::lock;
use heardof_sim::platform::Cut;

/// A start or a certificate may take this long.
const PATIENCE: u64 = 30 * SECOND;

/// Call it after the faults have ended.
pub(super) fn certify_and_release(world: &mut World, host: usize) {
    let reported = world.oracle.reported(host);
    if reported.is_empty() {
        return;
    }

    for instance in &reported {
        world.count("certificates");
        let certify = world.handle(host).and_then(|handle| handle.certify(*instance));
        let signers = complete(world, certify, PATIENCE).and_then(Result::ok).unwrap_or_default();
        let liars = usize::from(world.oracle.has_liar);
        assert!(signers.len() > liars, "p{host} certifies instance {instance} with {signers:?}");
    }

    let below = world.random.pick(&reported) + world.random.below(2);
    world.network.borrow_mut().weather.cut = Some((u64::MAX, Cut::Isolate(host)));
    release(world, host, below);
    world.crash(host, Crash::Power, 0);
    await_start(world, host);

    for instance in reported {
        let id = world.request(host, 10, instance, PATIENCE).expect("it has started");
        let is_answered = world.run_until(SECOND, |world| !world.has_open_requests());
        assert!(is_answered, "p{host} starts instance {instance} again after a release");
        let has_result = world.latencies.contains_key(&id);
        assert_eq!(has_result, instance >= below, "p{host} and instance {instance}, below {below}");
    }
    world.network.borrow_mut().weather.cut = None;
}

/// Repeats a release until it is acknowledged. The process may die in each attempt.
fn release(world: &mut World, host: usize, below: u64) {
    world.count("releases");
    world.hosts[host].death = (Crash::Power, 0);
    let volume = world.hosts[host].machine.volume.clone();
    for changes_left in [Some(world.random.below(8)), None] {
        await_start(world, host);
        lock(&volume).changes_left = changes_left;
        let release = world.handle(host).and_then(|handle| handle.release(below));
        if complete(world, release, SECOND) == Some(Ok(())) {
            return;
        }
    }
    panic!("p{host} does not release the instances below {below}");
}

fn await_start(world: &mut World, host: usize) {
    let has_started = world.run_until(PATIENCE, |world| world.hosts[host].is_started());
    assert!(has_started, "p{host} does not restart around a release");
}

fn complete<T>(world: &mut World, task: Option<Task<T>>, within: u64) -> Option<T> {
    let mut task = task.expect("a member that reports decisions runs instances");
    let mut result = None;
    world.run_until(within, |_| {
        result = poll(&mut task);
        result.is_some()
    });
    result
}
