//! A run with limited resources. For example, all disks take 300 ms to sync while clients submit a
//! dozen commands. Then the limits end, and the cluster has to survive a killed member quickly.

use super::program::Algorithm;
use super::world::{Coverage, Crash, SECOND, World, poll};
use heardof_log::MAX_PROPOSAL;
use heardof_sim::platform::{Conditions, Limits, MS, Random, Usage};

/// How many commands are judged.
const COMMANDS: usize = 12;
/// How many commands follow the end of the limits before a member is killed, and the pause after
/// each.
const COMMANDS_TO_ADAPT: usize = 12;
const PAUSE: u64 = 100 * MS;
/// The length of a command besides its padding, at most.
const COMMAND_OVERHEAD: u64 = 32;
/// The length of the commands that are not the longest, at most.
const SHORT_BYTES: u64 = 500;
/// A command of more bytes is submitted only once, to bound the work of a run.
const REPEATED_BYTES: u64 = 1_000_000;
/// How long the survivors of a killed member may take for a command, without limits.
const FAILOVER_TIME: u64 = SECOND;
/// Clients wait for so long that only the conditions decide what is too slow.
pub(super) const NO_TIMEOUT: u64 = 1_000_000 * SECOND;

pub(super) fn run(seed: u64, traces: bool) -> Coverage {
    let mut random = Random::new(!seed);
    let algorithm = random.pick(&[Algorithm::StableLog, Algorithm::Raft]);
    let n = random.pick(&[3, 3, 3, 5]);
    let conditions = Conditions::draw(&mut random, n, MAX_PROPOSAL as u64 - COMMAND_OVERHEAD);
    let mut world = World::new(random, algorithm, n, 1, traces);
    world.trace(format_args!("{conditions:?}"));

    // The limits hold from the first start on, or strike a cluster that has been fast.
    if world.random.one_in(2) {
        set_limits(&world, &conditions.limits);
    }
    let have_started = world.run_until(conditions.longest_latency(0), World::are_all_started);
    assert!(have_started, "{algorithm:?} does not start under {conditions:?}");
    if world.random.one_in(2) {
        commit(&mut world, 0, conditions.longest_latency(0), "as the first one");
    }
    set_limits(&world, &conditions.limits);

    let usage = load(&mut world, &conditions);
    world.trace(format_args!("{usage:?}"));
    conditions.judge(&usage);

    // What is queued on the links still takes its time.
    set_limits(&world, &vec![Limits::default(); n]);
    world.trace(format_args!("the limits end"));
    let allowed = conditions.longest_latency(usage.open_bytes);
    commit(&mut world, 0, allowed, "after the limits");
    let has_converged = world.run_until(allowed, World::has_converged);
    assert!(has_converged, "a member of {algorithm:?} lacks commands after {conditions:?}");
    world.run_for(conditions.aftermath());
    for host in (0..n).cycle().take(COMMANDS_TO_ADAPT) {
        commit(&mut world, host, allowed, "after the limits");
        world.run_for(PAUSE);
    }

    fail_over(&mut world);
    world.coverage()
}

fn set_limits(world: &World, limits: &[Limits]) {
    world.network.borrow_mut().limits = limits.to_vec();
    world.hosts.iter().zip(limits).for_each(|(host, limits)| host.machine.limits.set(*limits));
}

/// Submits the commands, a few at a time and at any members.
fn load(world: &mut World, conditions: &Conditions) -> Usage {
    let mut lengths: Vec<u64> = (0..COMMANDS).map(|_| world.random.below(SHORT_BYTES)).collect();
    for _ in 0..if conditions.command_bytes > REPEATED_BYTES { 1 } else { 2 } {
        lengths[world.random.below(COMMANDS as u64) as usize] = conditions.command_bytes;
    }

    let began_at = world.now();
    let sent_before = world.network.borrow().sent_bytes;
    let written_before = world.written_bytes();
    let mut usage = Usage::default();
    while !lengths.is_empty() {
        let count = 1 + world.random.below(3) as usize;
        let wave = lengths.split_off(lengths.len().saturating_sub(count));
        let bytes: u64 = wave.iter().sum();
        usage.command_bytes += bytes;
        usage.open_bytes = usage.open_bytes.max(bytes);

        let mut ids = vec![];
        for length in wave {
            let host = world.any_host();
            ids.push(world.request(host, length, 0, NO_TIMEOUT).expect("all have started"));
        }
        let allowed = conditions.longest_latency(usage.open_bytes);
        assert!(
            world.run_until(allowed, |world| !world.has_open_requests()),
            "{:?} takes over {} ms for a command under {conditions:?}",
            world.algorithm,
            allowed / MS
        );
        let latency = |id| *world.latencies.get(id).expect("no command fails without a fault");
        usage.latencies.extend(ids.iter().map(latency));
    }

    usage.duration = world.now() - began_at;
    usage.sent_bytes = world.network.borrow().sent_bytes - sent_before;
    usage.written_bytes = world.written_bytes() - written_before;
    usage
}

/// Submits a short command, which may take the time `allowed`.
fn commit(world: &mut World, host: usize, allowed: u64, when: &str) {
    let id = world.request(host, 10, 0, NO_TIMEOUT).expect("the member has started");
    let is_committed = world.run_until(allowed, |world| world.latencies.contains_key(&id));
    let algorithm = world.algorithm;
    assert!(is_committed, "{algorithm:?} takes over {} ms for a command {when}", allowed / MS);
}

/// Kills a member, mostly the leader or else the last to commit, and submits at another one.
fn fail_over(world: &mut World) {
    let mut read = world.handle(0).expect("all have started").leader();
    let mut leader = None;
    let is_read = world.run_until(FAILOVER_TIME, |_| {
        leader = poll(&mut read);
        leader.is_some()
    });
    assert!(is_read, "a member cannot be read after the limits");

    let leader = leader.flatten().map_or(world.last_answerer, |leader| leader.index());
    let victim = if world.random.one_in(3) { world.any_host() } else { leader };
    world.count(if victim == leader { "killed leaders" } else { "killed followers" });
    world.crash(victim, Crash::Kill, u64::MAX);

    let n = world.hosts.len();
    let survivor = (victim + 1 + world.random.below(n as u64 - 1) as usize) % n;
    commit(world, survivor, FAILOVER_TIME, "after a kill");
}
