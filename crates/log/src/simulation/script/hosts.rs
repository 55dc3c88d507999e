//! Starts, pauses and disks of single hosts, and what their replicas report. For example,
//! `lose_unsynced_writes(world, 1)` is the worst power failure of host 1.

use crate::error::ReplicaError;
use crate::platform::environment::lock;
use crate::progress::{Heartbeat, Outlook};
use crate::simulation::TIMEOUT;
use crate::simulation::application::{Launch, Started};
use crate::simulation::operator::RECOVERY_TIME;
use crate::simulation::volume::Volume;
use crate::simulation::world::{Crash, Guest, World};
use std::rc::Rc;

/// The symptom of a replica that refuses its own data directory.
pub(in crate::simulation) const REFUSED: &str = "refuses its data directory";

pub(in crate::simulation) fn applied(world: &World, host: usize) -> u64 {
    world.hosts[host].view().applied
}

pub(in crate::simulation) fn live_instances(world: &World, host: usize) -> usize {
    world.hosts[host].view().live_instances
}

pub(in crate::simulation) fn await_ready(world: &mut World, host: usize) {
    world.reach(&format!("host {host} is ready"), |world| world.hosts[host].view().is_ready);
}

pub(in crate::simulation) fn await_voter(world: &mut World, host: usize) {
    world.reach(&format!("host {host} votes"), |world| world.hosts[host].view().votes);
}

/// Asserts that no replica has stopped with an error.
#[track_caller]
pub(in crate::simulation) fn assert_no_error(world: &World) {
    for (host, error) in world.hosts.iter().map(|host| &host.error).enumerate() {
        if let Some(error) = error {
            panic!("host {host} has stopped: {error}");
        }
    }
}

/// Starts a host whose data directory is intact, and waits until it votes.
pub(in crate::simulation) fn start_intact(world: &mut World, host: usize) {
    world.start(host);
    let error = world.hosts[host].error.as_ref().map(ToString::to_string);
    assert_eq!(error, None, "host {host} {REFUSED}");
    await_voter(world, host);
}

pub(in crate::simulation) fn restart(world: &mut World, host: usize, crash: Crash) {
    world.crash(host, crash);
    world.start(host);
}

/// Later processes are started by `launch`, under the id of their host's program.
pub(in crate::simulation) fn launch_with(
    world: &mut World,
    launch: impl Fn(Launch) -> Started + 'static,
) {
    struct Launcher<F>(F);

    impl<F: Fn(Launch) -> Started> Guest for Launcher<F> {
        fn launch(&self, launch: Launch) -> Started {
            self.0(launch)
        }

        fn inspect(&self, _: Option<&ReplicaError>) {}
    }

    world.guest = Some(Rc::new(Launcher(launch)));
}

/// Stops the event loop of a host for `duration`, or until [`World::calm`].
pub(in crate::simulation) fn pause_for(world: &World, host: usize, duration: u64) {
    world.hosts[host].machine.blocked_until.set(world.now() + duration);
}

pub(in crate::simulation) fn pause(world: &World, host: usize) {
    pause_for(world, host, u64::MAX / 2);
}

pub(in crate::simulation) fn resume(world: &World, host: usize) {
    pause_for(world, host, 0);
}

/// Starts a host with this volume, and returns the one that it had.
pub(in crate::simulation) fn swap_volume(world: &mut World, host: usize, volume: Volume) -> Volume {
    world.crash(host, Crash::Process);
    let earlier = std::mem::replace(&mut world.hosts[host].volume, volume);
    world.start(host);
    earlier
}

pub(in crate::simulation) fn copy_of(volume: &Volume) -> Volume {
    let mut content = lock(volume).clone();
    content.detach();
    Volume::new(content.into())
}

/// Cuts the power of a host. The disk loses all that is not synced, and not a random part.
pub(in crate::simulation) fn lose_unsynced_writes(world: &mut World, host: usize) {
    world.crash(host, Crash::Process);
    let mut content = lock(&world.hosts[host].volume);
    content.names().iter().for_each(|name| content.tear(name, 0));
    drop(content);
    world.crash(host, Crash::Power);
}

/// What a host tells an operator, unless it is busy for long.
pub(in crate::simulation) fn heartbeat(world: &mut World, host: usize) -> Option<Heartbeat> {
    Heartbeat::parse(&world.ask(host, &Heartbeat::default().to_string())?)
}

/// Like [`World::reach`], for a situation that only the heartbeats of a host show.
#[track_caller]
pub(in crate::simulation) fn reach_report(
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
pub(in crate::simulation) fn reach_outlook(
    world: &mut World,
    host: usize,
    situation: &str,
    holds: impl Fn(&Outlook) -> bool,
) -> Outlook {
    let beat = reach_report(world, host, situation, |it| it.outlook.as_ref().is_some_and(&holds));
    beat.outlook.expect("the condition has seen it")
}
