//! A run with faults: a storm of crashes, full disks and cuts under load, and then a calm in which
//! the cluster has to recover. For example, all hosts lose power right after an acknowledgement.

use super::program::Algorithm;
use super::releases::certify_and_release;
use super::world::{Coverage, Crash, SECOND, World};
use heardof_log::internal::lock;
use heardof_sim::platform::{Cut, MS, Random, Weather};

/// Each step of a storm has some requests, perhaps a fault, and a pause.
const STEPS: u64 = 30;
/// After the storm, the start of all processes and each request may take this long.
pub(super) const RECOVERY_TIME: u64 = 30 * SECOND;

#[derive(Clone, Copy, Debug)]
enum Fault {
    Crash,
    /// A crash at one of the next file operations.
    Death,
    /// A crash, and another one while the next process opens its file.
    DeathAtStart,
    /// A loss of power at the moment of the next answer.
    AfterAnswer,
    Blackout,
    Close,
    FullDisk,
    Cut,
    Loss,
}

const FAULTS: [Fault; 9] = [
    Fault::Crash,
    Fault::Death,
    Fault::DeathAtStart,
    Fault::AfterAnswer,
    Fault::Blackout,
    Fault::Close,
    Fault::FullDisk,
    Fault::Cut,
    Fault::Loss,
];

pub(super) fn run(seed: u64, traces: bool) -> Coverage {
    let mut random = Random::new(seed);
    let logs = [Algorithm::StableLog, Algorithm::Raft];
    let algorithm = if random.one_in(5) { Algorithm::LastVoting } else { random.pick(&logs) };
    let n = random.pick(&[1, 2, 3, 3, 3, 3, 5]);
    // With these, a file is compacted at 1, 4 or 16 KiB.
    let size_divisor = random.pick(&[1 << 14, 1 << 12, 1 << 10]);
    let mut world = World::new(random, algorithm, n, size_divisor, traces);

    storm(&mut world, |_| ());
    recover(&mut world);
    let host = world.any_host();
    certify_and_release(&mut world, host);
    world.coverage()
}

/// Requests and faults. `disturb` begins each step.
pub(super) fn storm(world: &mut World, disturb: fn(&mut World)) {
    // Each run has only some kinds of faults, so that they do not hide each other.
    let mut faults = vec![world.random.pick(&FAULTS)];
    faults.extend(FAULTS.into_iter().filter(|_| world.random.one_in(2)));
    if !world.random.one_in(4) {
        world.run_until(RECOVERY_TIME, World::are_all_started);
    }

    for step in 0..STEPS {
        disturb(world);
        (0..world.random.below(4)).for_each(|_| request(world, step));
        let delay = world.random.below(4 * MS);
        world.run_for(delay);

        if world.random.one_in(3) {
            let fault = world.random.pick(&faults);
            strike(world, fault, step);
        } else if world.random.one_in(4) {
            relent(world);
        }
        let pause = duration(&mut world.random, 300 * MS);
        world.run_for(pause);
    }
}

/// Mostly a small part of `longest`.
pub(super) fn duration(random: &mut Random, longest: u64) -> u64 {
    let bound = longest >> (2 * random.below(4));
    random.below(bound)
}

fn request(world: &mut World, step: u64) {
    let host = world.any_host();
    let random = &mut world.random;
    // The longest ones are announced, and are not repeated blindly.
    let longest = if random.one_in(100) { 400_000 } else { random.pick(&[20, 200, 2000]) };
    let bytes = random.below(longest);
    let instance = step + random.below(3);
    let timeout = random.pick(&[100 * MS, SECOND, RECOVERY_TIME]);
    world.request(host, bytes, instance, timeout);
}

fn strike(world: &mut World, fault: Fault, step: u64) {
    let host = world.any_host();
    let volume = world.hosts[host].machine.volume.clone();
    let crash = world.random.pick(&[Crash::Kill, Crash::Power, Crash::Power]);
    let lasts = duration(&mut world.random, 4 * SECOND);
    world.trace(format_args!("{fault:?} at p{host}, for {} ms", lasts / MS));

    match fault {
        Fault::Crash => world.crash(host, crash, lasts),
        Fault::Death | Fault::DeathAtStart => {
            if matches!(fault, Fault::DeathAtStart) {
                world.crash(host, Crash::Kill, 0);
            }
            world.hosts[host].death = (crash, lasts);
            lock(&volume).changes_left = Some(world.random.below(16));
        }
        Fault::AfterAnswer => {
            let answers = world.latencies.len();
            request(world, step);
            if world.run_until(300 * MS, |world| world.latencies.len() > answers) {
                world.crash(world.last_answerer, Crash::Power, lasts);
            }
        }
        Fault::Blackout => {
            for host in 0..world.hosts.len() {
                let down_for = world.random.below(lasts);
                world.crash(host, Crash::Power, down_for);
            }
        }
        Fault::Close => world.close(host),
        Fault::FullDisk => {
            world.count("full disks");
            let mut content = lock(&volume);
            content.is_full = true;
            content.room = world.random.below(300) as usize;
        }
        Fault::Cut => {
            world.count("cuts");
            let other = world.any_host();
            let part = world.random.number();
            let cut = world.random.pick(&[
                Cut::Split(part),
                Cut::Bridge(part, host),
                Cut::Isolate(host),
                Cut::OneWay(host, other),
                Cut::Deaf(host),
                Cut::Flap(host),
                Cut::Clog(host),
            ]);
            let until = world.now() + lasts;
            world.trace(format_args!("{cut:?}"));
            world.network.borrow_mut().weather.cut = Some((until, cut));
        }
        Fault::Loss => {
            world.count("periods of loss");
            world.network.borrow_mut().weather.loss = world.random.below(40);
        }
    }
}

/// Ends the faults that have no end of their own.
fn relent(world: &mut World) {
    world.trace(format_args!("disks have room, and no frame is lost"));
    world.network.borrow_mut().weather.loss = 0;
    world.hosts.iter().for_each(|host| lock(&host.machine.volume).is_full = false);
}

/// Ends all faults. Every process has to start.
pub(super) fn calm(world: &mut World) {
    relent(world);
    world.network.borrow_mut().weather = Weather::calm();
    world.hosts.iter().for_each(|host| lock(&host.machine.volume).changes_left = None);
    let have_started = world.run_until(RECOVERY_TIME, World::are_all_started);
    assert!(have_started, "a process does not start after the faults");
}

/// Ends all faults. Every process has to start, to answer, and to have every result.
pub(super) fn recover(world: &mut World) {
    calm(world);

    // A log ignores the instance. Each decided instance has to give its decision again.
    let mut instances = world.oracle.decided();
    instances.push(2 * STEPS);
    let mut ids = vec![];
    let hosts: Vec<usize> = world.correct().map(|host| host.machine.host).collect();
    for host in hosts {
        for instance in &instances {
            ids.push(world.request(host, 10, *instance, RECOVERY_TIME).expect("all have started"));
        }
    }

    world.run_until(RECOVERY_TIME + SECOND, |world| !world.has_open_requests());
    assert!(!world.has_open_requests(), "a request has no answer after its time-out");
    let failed = ids.iter().find(|id| !world.latencies.contains_key(id));
    assert_eq!(failed, None, "a request fails after the faults");
    let has_converged = world.run_until(RECOVERY_TIME, World::has_converged);
    assert!(has_converged, "a process lacks committed commands after the faults");
}
