//! Transfers of the leadership, snapshots on demand and backups, through a handle or a connection,
//! while anything goes wrong.

use super::digest::Digested;
use super::system::Process;
use super::volume::{Mount, Volume};
use super::world::{Crash, SECRET, World, address};
use super::{MS, PEER_PORT, TIMEOUT};
use crate::admin::read_answers;
use crate::backup::{self, Writer};
use crate::message::Message;
use crate::operation::{Action, Answer, Outcome};
use crate::platform::environment::{Environment, lock};
use crate::{Operation, OperationError};
use heardof_sim::platform::{Cut, End};
use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;

/// The name of a backup, on the volume of a host or of the operator.
pub(super) const BACKUP: &str = "backup";
/// How long an operator waits during a storm.
const PATIENCE: u64 = 20 * TIMEOUT;

/// An operation that is under way at a host.
pub(super) enum Call {
    Handle(usize, Operation<Outcome>),
    Connection(End),
}

pub(super) fn name_of(host: usize) -> String {
    address(PEER_PORT, host).to_string()
}

impl World {
    /// A process that works on a volume, and is no replica.
    pub(super) fn tool(&mut self, volume: &Volume) -> Environment {
        let system = Arc::new(Process::new(self.random.number()));
        Environment {
            system,
            files: Arc::new(Digested(Mount::new(volume))),
            size_divisor: self.shape.size_divisor,
        }
    }

    /// Asks through the handle of a host, if it has one.
    pub(super) fn call_handle(&mut self, host: usize, action: Action) -> Option<Call> {
        let call = Call::Handle(host, self.handle(host)?.operate(action));
        self.wake(host);
        Some(call)
    }

    /// Asks through a handle or a connection.
    pub(super) fn call(&mut self, host: usize, action: Action) -> Call {
        let of_handle = if action == Action::StreamBackup {
            Action::BackupTo(BACKUP.into())
        } else {
            action.clone()
        };
        if let Some(call) =
            self.random.one_in(2).then(|| self.call_handle(host, of_handle)).flatten()
        {
            return call;
        }
        let mut request = crate::secret::disclosure(SECRET);
        Message::Text(&action.request().expect("a connection can ask for it")).encode(&mut request);
        let end = self.network.borrow_mut().connect(None, host);
        self.network.borrow_mut().send(end, request);
        Call::Connection(end)
    }

    /// The answer if it comes in time, and the volume on which a backup would be.
    pub(super) fn finish(&mut self, call: Call, duration: u64) -> (Option<Answer>, Volume) {
        let end = match call {
            Call::Handle(host, operation) => {
                return (self.wait_for(host, operation, duration), self.hosts[host].volume.clone());
            }
            Call::Connection(end) => end,
        };
        let deadline = self.now() + duration;
        loop {
            let volume = Volume::default();
            let writer = Writer::create(&self.tool(&volume), Path::new(BACKUP))
                .expect("the volume is empty");
            let answer = read_answers(
                &self.network.borrow().sockets[end].received[..],
                Some(writer),
                &mut |_| (),
            );
            let is_open = matches!(&answer, Err(OperationError::Connection(error)) if error.kind() == ErrorKind::UnexpectedEof);
            let (length, is_broken) = self.received(end);
            if !is_open
                || is_broken
                || !self.run_until(deadline - self.now(), |world| {
                    world.received(end) != (length, false)
                })
            {
                self.network.borrow_mut().close(end);
                return ((!is_open).then_some(answer), volume);
            }
        }
    }

    fn received(&self, end: End) -> (usize, bool) {
        let socket = &self.network.borrow().sockets[end];
        (socket.received.len(), socket.is_broken)
    }

    /// Sometimes lets the disk of a host fill up, or its process die, during an operation.
    fn disturb(&mut self, host: usize) {
        match self.random.below(6) {
            _ if !self.shape.has_disks => {}
            0 => lock(&self.hosts[host].volume).changes_left = Some(self.random.below(32)),
            1 => lock(&self.hosts[host].volume).is_full = true,
            _ => {}
        }
    }

    pub(super) fn hand_over_to(&mut self, successor: usize) {
        let call = self.call(successor, Action::Transfer(name_of(successor)));
        self.finish(call, PATIENCE);
    }

    pub(super) fn transfer_leadership(&mut self, host: usize) {
        let successor = self.random.pick(&self.members());
        let call = self.call(host, Action::Transfer(name_of(successor)));
        let is_immediate = matches!(call, Call::Handle(..));
        match self.finish(call, PATIENCE).0 {
            Some(Ok(_)) => {
                assert!(
                    !is_immediate || self.hosts[host].view().leader == successor,
                    "host {successor} is reported to lead"
                );
                self.count("transfers of the leadership");
            }
            Some(Err(OperationError::NotAMember(_))) => {
                assert!(!self.members().contains(&successor), "host {successor} is a member")
            }
            Some(Err(OperationError::NotOffered(_))) if !self.orderings.is_empty() => {
                self.count("transfers that an algorithm does not offer")
            }
            None | Some(Err(OperationError::NotReady(_) | OperationError::Stopped)) => {}
            Some(Err(error)) => panic!("a transfer at host {host} fails: {error}"),
        }
    }

    /// Asks for a snapshot, and cuts the power as soon as it is reported to be durable.
    pub(super) fn take_snapshot(&mut self, host: usize) {
        let applied = self.hosts[host].view().applied;
        let call = self.call(host, Action::Snapshot);
        self.disturb(host);
        match self.finish(call, PATIENCE).0 {
            Some(Ok(Outcome::Slot(slot))) => {
                self.count("snapshots on demand");
                assert!(slot >= applied, "a snapshot at host {host} has {slot} of {applied} slots");
                self.crash(host, Crash::Power);
                assert!(
                    lock(&self.hosts[host].volume)
                        .names()
                        .iter()
                        .any(|name| name.starts_with("snapshot.")),
                    "a snapshot is lost"
                );
                self.start(host);
                assert!(
                    !self.hosts[host].is_running() || self.hosts[host].view().applied >= slot,
                    "the slots of a snapshot are lost"
                );
            }
            Some(Err(OperationError::DiskFull)) => self.count("snapshots refused on a full disk"),
            None | Some(Err(OperationError::Stopped)) => {}
            Some(answer) => panic!("a snapshot at host {host} ends with {answer:?}"),
        }
    }

    /// The most commands that any client has seen, and their hash.
    pub(super) fn last_seen(&self) -> (u32, u64) {
        let oracle = self.oracle.borrow();
        oracle.hashes.last_key_value().map_or((0, 0), |(count, hash)| (*count, *hash))
    }

    /// Takes a backup, often at a host that has missed writes. If that succeeds, it must restore to
    /// all that any client had seen before.
    pub(super) fn take_backup(&mut self, host: usize) -> Option<Vec<u8>> {
        if self.random.one_in(2) {
            self.load = Some(5 * MS);
            self.network.borrow_mut().weather.cut =
                Some((self.now() + 5 * TIMEOUT, Cut::Isolate(host)));
            self.run_for(4 * TIMEOUT);
        }
        let seen = self.last_seen();
        let call = self.call(host, Action::StreamBackup);
        let is_local = matches!(call, Call::Handle(..));
        self.disturb(host);
        let (answer, volume) = self.finish(call, PATIENCE);
        if !is_local {
            lock(&volume).lose_power(&mut self.random);
        } else if self.shape.has_disks && self.random.one_in(2) {
            self.crash(host, Crash::Power);
            self.start(host);
        }
        // Whatever has happened, a file of that name is complete.
        let file = lock(&volume).files().remove(BACKUP);
        let stored = file.as_ref().map(|file| {
            backup::read(&file[..], Path::new(BACKUP), |_| ())
                .unwrap_or_else(|error| panic!("{error}"))
                .backup
        });
        match answer {
            Some(Ok(Outcome::Backup(backup))) => {
                self.count(if is_local {
                    "backups through a handle"
                } else {
                    "backups over a connection"
                });
                assert!(
                    stored.is_some_and(|stored| is_local || stored == backup),
                    "a backup that was reported is lost"
                );
                file.inspect(|file| self.check_backup(file, seen))
            }
            None | Some(Err(OperationError::Stopped | OperationError::Backup(_))) => {
                self.count("backups that fail");
                None
            }
            // After a careless deployment, the state may be a cache, and no disk has a copy.
            Some(Err(OperationError::CopyFailed(_)))
                if self.accepts_replays && !self.shape.has_disks =>
            {
                self.count("backups that fail");
                None
            }
            Some(answer) => panic!("a backup at host {host} ends with {answer:?}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::orderings::orderings_named;
    use super::super::world::Shape;
    use super::*;

    fn cluster(seed: u64) -> World {
        let mut world = World::new(
            seed,
            Shape {
                replicas: 3,
                has_disks: true,
                is_typed: true,
                has_store: false,
                size_divisor: 1 << 10,
            },
        );
        world.make_whole();
        world.load = Some(20 * MS);
        world.run_for(5 * TIMEOUT);
        world
    }

    fn operate(world: &mut World, host: usize, action: Action) -> Answer {
        let call = if action.request().is_some() {
            world.call(host, action)
        } else {
            world.call_handle(host, action).expect("it is open")
        };
        world.finish(call, 30_000 * MS).0.expect("every operation ends")
    }

    #[test]
    fn any_replica_transfers_the_leadership_to_any_member_that_runs() {
        let mut world = cluster(1);
        for (asked, successor) in [(0, 1), (0, 2), (1, 1), (2, 0), (0, 0)] {
            operate(&mut world, asked, Action::Transfer(name_of(successor))).expect("all run");
            world.run_for(TIMEOUT);
            assert!(
                world.hosts.iter().all(|host| host.view().leader == successor),
                "{}",
                world.describe()
            );
        }
        world.load = None;
        world.run_for(TIMEOUT);
        world.crash(0, Crash::Power);
        assert!(matches!(
            operate(&mut world, 1, Action::Transfer(name_of(0))),
            Err(OperationError::NotReady(_))
        ));
        operate(&mut world, 1, Action::Transfer(name_of(2)))
            .expect("the silent leader of an idle log is replaced");
        assert!(matches!(
            operate(&mut world, 1, Action::Transfer(name_of(7))),
            Err(OperationError::NotAMember(_))
        ));
        world.check();
    }

    /// Its proposal may be lost in each slot that its last incarnation has reserved.
    #[test]
    #[ignore = "slow"]
    fn a_restarted_leader_of_an_idle_log_changes_the_members_soon() {
        for leader in 0..3 {
            let mut world = cluster(0);
            world.load = None;
            operate(&mut world, leader, Action::Transfer(name_of(leader))).expect("all run");
            world.run_for(TIMEOUT);
            world.crash(leader, Crash::Process);
            world.start(leader);
            world.run_for(20 * TIMEOUT);

            let began = world.now();
            let removal = Action::Remove { name: name_of((leader + 1) % 3), was_member: false };
            operate(&mut world, leader, removal).expect("all run");
            let time = world.now() - began;
            assert!(time < 20 * TIMEOUT, "host {leader}: {time} ns");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn without_a_majority_only_a_snapshot_succeeds() {
        let mut world = cluster(2);
        world.load = None;
        (1..3).for_each(|host| world.crash(host, Crash::Process));
        for action in [Action::StreamBackup, Action::Remove { name: name_of(2), was_member: false }]
        {
            assert!(matches!(operate(&mut world, 0, action), Err(OperationError::TimedOut)));
        }
        operate(&mut world, 0, Action::Snapshot).expect("it needs no other replica");
        world.check();
    }

    #[test]
    #[ignore = "slow"]
    fn under_an_algorithm_the_others_remove_a_member_whose_disk_is_full() {
        for full in 0..3 {
            let shape = Shape {
                replicas: 3,
                has_disks: true,
                is_typed: true,
                has_store: false,
                size_divisor: 1 << 12,
            };
            let mut world = World::new(4, shape);
            world.use_orderings(orderings_named("stable_log"));
            world.make_whole();
            world.await_preferred_ordering();
            lock(&world.hosts[full].volume).is_full = true;
            world.write_more(100);
            world.run_for(10 * TIMEOUT);

            let removal = Action::Remove { name: name_of(full), was_member: false };
            operate(&mut world, (full + 2) % 3, removal).expect("two members can write");
            assert!(!world.members().contains(&full), "{}", world.describe());
        }
    }

    #[test]
    fn a_handle_removes_the_leader_and_then_itself() {
        let mut world = cluster(3);
        let remove = |host| Action::Remove { name: name_of(host), was_member: false };
        operate(&mut world, 1, remove(0)).expect("a follower asks the leader");
        assert!(matches!(operate(&mut world, 1, remove(0)), Err(OperationError::NotAMember(_))));
        operate(&mut world, 1, remove(1)).expect("it is answered before it ends");
        assert!(matches!(operate(&mut world, 2, remove(2)), Err(OperationError::Refused(_))));
        assert_eq!(world.members(), [2]);
        world.check();
    }
}
