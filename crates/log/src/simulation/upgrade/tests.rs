//! This release beside earlier ones, and with a hold that it cannot keep.

use super::*;
use crate::Release;
use crate::cluster::formats::Outdated;
use crate::disk::has_unfinalized_log;
use crate::error::ReplicaError;
use crate::platform::environment::Environment;
use crate::simulation::world::Shape;
use std::sync::Arc;

const PROTOCOL_7: [&str; 2] = ["\nprotocol 8 ", "\nprotocol 7 "];
const HOLDING: [&str; 2] = ["\nformats 8 - ", "\nformats 7 7 "];
const PENDING: [&str; 2] = ["\nformats 8 - ", "\nformats 7 - "];

/// Three members under load.
fn world(seed: u64) -> World {
    let shape =
        Shape { replicas: 3, has_disks: true, is_typed: false, has_store: false, size_divisor: 64 };
    let mut world = World::new(seed, shape);
    world.make_whole();
    world.load = Some(5 * MS);
    world.run_for(10 * TIMEOUT);
    world
}

impl World {
    /// Host 0 has an old directory, and starts beside two members that seem to run another release.
    fn start_beside(&mut self, disguise: [&'static str; 2]) {
        self.crash(0, Crash::Process);
        self.backdate(0, (Some(7), Some(7)));
        self.hosts[1..].iter().for_each(|host| host.machine.disguise.set(Some(disguise)));
        self.run_for(10 * TIMEOUT);
        self.start(0);
    }

    fn is_unfinalized(&self, host: usize) -> bool {
        let owner = Location::plain(address(PEER_PORT, host), address(CLIENT_PORT, host)).owner();
        let files = Arc::new(Mount::new(&self.hosts[host].volume));
        has_unfinalized_log(&Environment { files, ..Environment::os() }, "".as_ref(), &owner)
    }

    fn end_disguises(&mut self) {
        self.hosts.iter().for_each(|host| host.machine.disguise.set(None));
    }
}

#[test]
#[ignore = "slow"]
fn killed_members_restart_together_from_old_directories() {
    for (seed, formats) in (0..).zip(OLD_FORMATS) {
        let mut world = world(seed);
        (0..3).for_each(|host| world.crash(host, Crash::Process));
        (0..3).for_each(|host| world.backdate(host, formats));

        // One member alone cannot know what the others run.
        world.start(0);
        world.run_for(4000 * MS);
        assert!(world.is_unfinalized(0), "{formats:?}");

        world.start(1);
        world.expect_final(&[0, 1]);
        world.start(2);
        world.expect_final(&[2]);
        world.check();
    }
}

#[test]
#[ignore = "slow"]
fn an_old_directory_does_not_start_beside_outdated_members() {
    for (disguise, expected) in [(PROTOCOL_7, Outdated::Release), (HOLDING, Outdated::Hold)] {
        let mut world = world(1);
        world.start_beside(disguise);
        world.run_for(4000 * MS);

        let error = world.hosts[0].error.take();
        let is_refused = matches!(error, Some(ReplicaError::Outdated(_, why)) if why == expected);
        assert!(is_refused, "{error:?}");
        assert!(world.is_unfinalized(0) && world.hosts[1..].iter().all(|host| host.is_running()));

        world.end_disguises();
        world.check();
    }
}

#[test]
#[ignore = "slow"]
fn members_without_a_hold_need_not_be_final() {
    let mut world = world(1);
    world.start_beside(PENDING);
    world.expect_final(&[0]);
    world.check();
}

#[test]
#[ignore = "slow"]
fn a_final_cluster_leaves_out_a_member_of_an_earlier_release() {
    let mut world = world(1);
    world.crash(2, Crash::Process);
    world.run_for(10 * TIMEOUT);
    world.hosts[2].machine.disguise.set(Some(PROTOCOL_7));
    world.start(2);
    world.run_for(4000 * MS);

    let before = [0, 2].map(|host| world.hosts[host].view().applied);
    world.run_for(1000 * MS);
    assert!(world.hosts[0].view().applied > before[0], "the majority goes on");
    assert_eq!(world.hosts[2].view().applied, before[1]);

    world.end_disguises();
    world.check();
}

#[test]
#[ignore = "slow"]
fn only_an_old_directory_refuses_an_impossible_hold() {
    let mut world = world(1);
    for formats in OLD_FORMATS {
        world.crash(0, Crash::Process);
        world.backdate(0, formats);
        let before = lock(&world.hosts[0].volume).files();
        world.hosts[0].machine.hold.set(Some(Release::V0_1_6));
        world.start(0);

        let error = world.hosts[0].error.take().expect("it is refused").to_string();
        assert!(error.contains("cannot hold the formats of 0.1.6"), "{error}");
        assert!(lock(&world.hosts[0].volume).files() == before, "{formats:?}");

        // The formats of 0.1.7 are those of this release.
        world.hosts[0].machine.hold.set(Some(Release::V0_1_7));
        world.start(0);
        world.expect_final(&[0]);
    }

    // A final directory starts with the setting, and so does an empty one.
    world.hosts.iter().for_each(|host| host.machine.hold.set(Some(Release::V0_1_6)));
    world.crash(0, Crash::Power);
    world.make_whole();
    world.lose_data(1);
    world.check();
}
