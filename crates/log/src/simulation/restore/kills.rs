//! Kills each operation that has several steps before every one of its disk operations, with and
//! without a loss of power: restore, recovery, backup, the installation of a snapshot, and the
//! upgrade of a data directory.

use super::forks::{Kill, Source};
use crate::Location;
use crate::batch::Batch;
use crate::journal::Journal;
use crate::machine::Plain;
use crate::operation::Action;
use crate::platform::environment::lock;
use crate::platform::fs::FileSystem;
use crate::replica::{Past, Replica};
use crate::simulation::operations::BACKUP;
use crate::simulation::operator::RECOVERY_TIME;
use crate::simulation::volume::{Content, Mount, Volume};
use crate::simulation::world::{Crash, Shape, World, address};
use crate::simulation::{CLIENT_PORT, PEER_PORT, TIMEOUT};
use heardof_core::Pid;

const COMMANDS: [u32; 4] = [1, 2, 3, 4];

/// A bare state machine, a typed state in memory, and one on disk.
fn shapes(replicas: usize) -> [Shape; 3] {
    [(false, false), (true, false), (true, true)].map(|(is_typed, has_store)| Shape {
        replicas,
        has_disks: true,
        is_typed,
        has_store,
        size_divisor: 1 << 12,
    })
}

/// A cluster that has executed [`COMMANDS`] on its first two hosts.
fn cluster(shape: Shape) -> World {
    let mut world = World::new(0, shape);
    world.suspend_oracle();
    world.make_whole();
    (2..shape.replicas).for_each(|host| world.terminate(host));
    COMMANDS.into_iter().for_each(|id| world.write_directly(0, id));
    world
}

/// Runs `attempt` in new worlds with ever later kills, until it returns false: the operation has
/// ended before its kill.
fn for_each_kill(shape: Shape, attempt: impl Fn(&mut World, Kill) -> bool) {
    // The seed 0 would repeat the incarnations of the cluster that has written the data.
    let mut seeds = 1..;
    for steps in 0.. {
        // What a loss of power keeps depends on the seed.
        let deaths = [Crash::Process, Crash::Power, Crash::Power].map(|crash| {
            let mut world = World::new(seeds.next().expect("they are endless"), shape);
            world.suspend_oracle();
            world.death = Some(crash);
            attempt(&mut world, (steps, crash))
        });
        if deaths == [false; 3] {
            assert!(steps > 5, "the operation has several steps");
            return println!("{steps} crash points of {shape:?}");
        }
    }
}

impl World {
    fn stop_all(&mut self, crash: Crash) -> Vec<Content> {
        (0..self.hosts.len()).for_each(|host| self.crash(host, crash));
        (0..self.hosts.len()).map(|host| self.content(host)).collect()
    }

    /// Checks that a host has [`COMMANDS`], and stores one more.
    fn expect_commands(&mut self, host: usize) {
        for id in [5, 6] {
            self.start(host);
            assert!(
                self.run_until(RECOVERY_TIME, |world| world.hosts[host].view().votes),
                "{}",
                self.describe()
            );
            self.write_directly(host, id);
            assert_eq!(self.read_ledger(host).executed, Vec::from_iter(1..=id));
            self.crash(host, Crash::Power);
        }
    }

    /// Starts a host, and runs until it has died or a snapshot has replaced its first journal.
    /// Returns whether it has died.
    fn dies_before_compaction(&mut self, host: usize, steps: u64) -> bool {
        lock(&self.hosts[host].volume).changes_left = Some(steps);
        self.start(host);
        let is_over = |world: &World| {
            let names = lock(&world.hosts[host].volume).names();
            !world.hosts[host].is_running() || !names.contains(&"journal.0".into())
        };
        assert!(self.run_until(RECOVERY_TIME, is_over), "{}", self.describe());
        assert!(self.hosts[host].error.is_none(), "{}", self.describe());
        lock(&self.hosts[host].volume).changes_left = None;
        !self.hosts[host].is_running()
    }
}

fn fork_survives(world: &mut World, source: &Source, kills: &[Kill]) -> bool {
    let deaths = world.fork(source, kills);
    world.expect_commands(0);
    deaths > 0
}

#[test]
#[ignore = "slow"]
fn a_restore_is_killed_at_every_step() {
    for shape in shapes(1) {
        let source = Source::Backup(cluster(shape).back_up().1);
        for_each_kill(shape, |world, kill| fork_survives(world, &source, &[kill]));
    }
}

#[test]
#[ignore = "slow"]
fn an_import_is_killed_at_every_step() {
    for shape in shapes(1).into_iter().filter(|shape| shape.is_typed) {
        let source = Source::Commands(&COMMANDS);
        for_each_kill(shape, |world, kill| fork_survives(world, &source, &[kill]));
    }
}

#[test]
#[ignore = "slow"]
fn a_recovery_and_its_repetition_are_killed_at_every_step() {
    for shape in shapes(3) {
        let source = Source::Directories(cluster(shape).stop_all(Crash::Power)[..1].into());
        for_each_kill(shape, |world, kill| {
            // Each repetition gets one step further, until one completes.
            let kills: Vec<Kill> =
                [kill.0].into_iter().chain(0..64).map(|steps| (steps, kill.1)).collect();
            fork_survives(world, &source, &kills[..1]) && fork_survives(world, &source, &kills)
        });
    }
}

/// The directories of a cluster whose host 0 has missed [`COMMANDS`]. A state in memory is only in
/// the snapshot of host 1.
fn with_host_0_behind(shape: Shape) -> Vec<Content> {
    let mut world = World::new(0, shape);
    world.suspend_oracle();
    world.make_whole();
    world.terminate(0);
    for id in COMMANDS {
        world.write_directly(1, id);
        if id == 2 && !shape.has_store {
            let call = world.call(1, Action::Snapshot);
            assert!(matches!(world.finish(call, RECOVERY_TIME).0, Some(Ok(_))));
        }
    }
    world.stop_all(Crash::Power)[..2].into()
}

#[test]
#[ignore = "slow"]
fn a_recovery_from_several_directories_is_killed_at_every_step() {
    for shape in shapes(3) {
        let contents = with_host_0_behind(Shape { size_divisor: 1 << 10, ..shape });
        let own = Source::Directories(contents[..1].into());
        let source = Source::Directories(contents.clone());
        for_each_kill(shape, |world, kill| {
            // A repetition without the copy must not end with fewer commands.
            world.mount(0, &contents[0]);
            lock(&world.hosts[0].volume).changes_left = Some(kill.0);
            let _ = world.attempt_fork(&source);
            world.crash(0, kill.1);
            if world.content(0).file("recovering").is_some() {
                match world.attempt_fork(&own) {
                    Ok(()) => world.expect_commands(0),
                    Err(error) => assert!(error.contains("with the same directories"), "{error}"),
                }
            }
            fork_survives(world, &source, &[kill])
        });
    }
}

#[test]
#[ignore = "slow"]
fn a_backup_over_an_earlier_one_is_killed_at_every_step() {
    for shape in shapes(1).into_iter().filter(|shape| shape.is_typed) {
        let mut original = cluster(shape);
        let earlier = original.back_up().1;
        let files = Mount::new(&original.hosts[0].volume);
        files.replace(BACKUP.as_ref(), &earlier).expect("there is room");
        let content = original.stop_all(Crash::Process).remove(0);

        for_each_kill(shape, |world, (steps, _)| {
            world.mount(0, &content);
            world.start(0);
            world.write_directly(0, 5);
            world.run_for(10 * TIMEOUT);
            let call = world.call_handle(0, Action::BackupTo(BACKUP.into())).expect("it is open");
            lock(&world.hosts[0].volume).changes_left = Some(steps);
            let is_reported = matches!(world.finish(call, RECOVERY_TIME).0, Some(Ok(_)));
            if world.hosts[0].is_running() {
                assert!(is_reported, "a backup fails without a kill");
                world.crash(0, Crash::Power);
            }

            let file = &world.content(0).files()[BACKUP];
            if is_reported || *file != earlier {
                assert_eq!(world.content_of(file), [1, 2, 3, 4, 5], "after {steps} steps");
            }
            world.start(0);
            assert_eq!(world.read_ledger(0).executed, [1, 2, 3, 4, 5], "after {steps} steps");
            !is_reported
        });
    }
}

#[test]
#[ignore = "slow"]
fn the_installation_of_a_snapshot_is_killed_at_every_step() {
    for shape in shapes(3) {
        // After a restart from its snapshot, host 0 lacks the log that host 2 needs.
        let mut original = cluster(shape);
        let call = original.call(0, Action::Snapshot);
        assert!(matches!(original.finish(call, RECOVERY_TIME).0, Some(Ok(_))));
        let contents = original.stop_all(Crash::Process);

        for_each_kill(shape, |world, (steps, _)| {
            [0, 2].into_iter().for_each(|host| world.mount(host, &contents[host]));
            world.start(0);
            let has_died = world.dies_before_compaction(2, steps);
            // Host 1 stays down, so every write needs the vote of host 2.
            world.start(2);
            world.run_for(4 * TIMEOUT);
            world.expect_commands(2);
            has_died
        });
    }
}

/// The log of host 0 as releases without identities store it: one journal without a charter, a
/// standing, filler or a marker.
fn in_earlier_format(content: &Content) -> Content {
    let owner = Location::plain(address(PEER_PORT, 0), address(CLIENT_PORT, 0)).owner();
    let past = Past::read(&owner, None, [&content.files()["journal.0"][..]]).expect("it is whole");
    let mut replica = Replica::new(Pid::new(0), 1, 7, Plain::default());
    let mut rounds = Default::default();
    let (mut journal, first) = Journal::new(&owner, &replica, Default::default(), &rounds);
    for (slot, batch) in (0..).zip(past.decided.into_values().filter(Batch::has_commands)) {
        replica.learn(slot, batch);
    }
    assert!(journal.note(&mut replica, &mut rounds));
    let rest = journal.write_last(&replica).expect("there are commands");

    let volume = Volume::default();
    let bytes = [first.bytes, rest.bytes].concat();
    Mount::new(&volume).replace("journal.0".as_ref(), &bytes).expect("there is room");
    lock(&volume).clone()
}

#[test]
#[ignore = "slow"]
fn the_upgrade_of_a_directory_is_killed_at_every_step() {
    for shape in shapes(1) {
        let mut original = cluster(shape);
        original.terminate(0);
        let earlier = in_earlier_format(&original.content(0));
        for content in [&earlier, &original.content(0)] {
            for_each_kill(shape, |world, (steps, _)| {
                world.mount(0, content);
                let has_died = world.dies_before_compaction(0, steps);
                world.expect_commands(0);
                has_died
            });
        }

        let source = Source::Directories(vec![earlier]);
        for_each_kill(shape, |world, kill| fork_survives(world, &source, &[kill]));
    }
}
