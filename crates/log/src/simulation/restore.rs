//! Restores backups: into a world of their own to see their content, and among the members of the
//! old cluster.

pub(super) mod forks;
#[cfg(test)]
mod kills;
mod merges;
#[cfg(test)]
mod skips;

use super::ledger::{Command, Ledger, PROGRAM, Program, REPLY, extend_hash, request};
use super::operations::BACKUP;
use super::operator::RECOVERY_TIME;
use super::oracle::Oracle;
use super::volume::Volume;
use super::world::{Crash, Shape, World, address};
use super::{CLIENT_PORT, MS, PEER_PORT, TIMEOUT};
use crate::erased::BoxedMachine;
use crate::error::ReplicaError;
use crate::handle::with_machine;
use crate::platform::environment::Environment;
use crate::progress::Heartbeat;
use crate::run::restore;
use crate::{Address, Config, Replicated, RestoreError, Restored};
use std::convert::Infallible;
use std::io::Read;
use std::path::Path;

/// The commands after a restore have ids from this one on.
const FIRST_NEW_ID: u32 = 1 << 30;

/// The old members are out of reach, so only the start of the replica can notice them.
fn ask_nobody(_: &Config, _: &[Address]) -> Vec<Heartbeat> {
    vec![]
}

fn restore_typed<S: Replicated>(
    env: &Environment,
    config: &Config,
    file: (impl Read, &Path),
    state: S,
) -> Result<Restored, RestoreError> {
    let restored = with_machine(&config.clone().into(), state, |machine| {
        Ok::<_, Infallible>(restore(env, config, file, &ask_nobody, BoxedMachine::new(machine)))
    });
    restored.expect("it does not panic")
}

fn alone(host: usize) -> Config {
    let config = Config::new(0, vec![address(PEER_PORT, host)], vec![address(CLIENT_PORT, host)]);
    Config { storage: Some("data".into()), ..config }
}

impl World {
    /// Restores a backup onto the volume of a stopped host.
    pub(super) fn restore(
        &mut self,
        host: usize,
        file: impl Read,
    ) -> Result<Restored, RestoreError> {
        let (env, file) = (self.tool(&self.hosts[host].volume.clone()), (file, Path::new(BACKUP)));
        let config = alone(host);
        PROGRAM.set(Program::Repaired);
        match self.shape {
            Shape { has_store: true, .. } => {
                restore_typed(&env, &config, file, self.open_store(host))
            }
            Shape { is_typed: true, .. } => restore_typed(&env, &config, file, Ledger::default()),
            _ => restore(&env, &config, file, &ask_nobody, BoxedMachine::new(Ledger::default())),
        }
    }

    /// Imports the commands with these ids into a typed state on the stopped host 0.
    #[cfg(test)]
    fn import(&mut self, ids: &[u32]) -> Result<u64, RestoreError> {
        let env = self.tool(&self.hosts[0].volume.clone());
        let command = |&id| Ok::<_, Infallible>(Command { id, amount: 1, ..Command::default() });
        let builder = crate::Builder::new(alone(0));
        if self.shape.has_store {
            builder.import_in(&env, self.open_store(0), ids.iter().map(command))
        } else {
            builder.import_in(&env, Ledger::default(), ids.iter().map(command))
        }
    }

    /// The commands in a backup.
    pub(super) fn content_of(&mut self, file: &[u8]) -> Vec<u32> {
        let mut other =
            World::new(self.random.number(), Shape { replicas: 1, has_disks: true, ..self.shape });
        other.oracle.borrow_mut().is_suspended = true;
        other.restore(0, file).unwrap_or_else(|error| panic!("{error}"));
        other.crash(0, Crash::Power);
        other.start(0);
        other.read_ledger(0).executed
    }

    /// Checks that a backup begins with so many commands of this hash.
    pub(super) fn check_backup(&mut self, file: &[u8], (count, hash): (u32, u64)) {
        // Only the replicas of a guest can read its state.
        if self.guest.is_none() {
            let executed = self.content_of(file);
            let found = executed
                .get(..count as usize)
                .map(|ids| ids.iter().fold(0, |hash, id| extend_hash(hash, *id)));
            assert_eq!(
                found,
                Some(hash),
                "a backup lacks one of the {count} commands that were acknowledged before it began"
            );
        }
    }

    /// Executes a command outside of the history that the oracle knows.
    pub(super) fn write_directly(&mut self, host: usize, id: u32) {
        let command = Command { id, amount: 1, ..Command::default() };
        let is_answered = if self.shape.is_typed {
            self.run_until(RECOVERY_TIME, |world| world.handle(host).is_some());
            let answer = self.handle(host).map(|log| log.propose(command));
            answer
                .and_then(|answer| self.wait_for(host, answer, RECOVERY_TIME))
                .is_some_and(|answer| answer.is_ok())
        } else {
            let end = self.network.borrow_mut().connect(None, host);
            self.network.borrow_mut().send(end, request(false, command));
            self.run_until(RECOVERY_TIME, |world| {
                world.network.borrow().sockets[end].received.len() == REPLY
            })
        };
        assert!(is_answered, "host {host} does not answer:\n{}", self.describe());
    }

    /// Stops a host and starts it with another volume. Returns the one that it had.
    fn start_with(&mut self, host: usize, volume: Volume, is_joiner: bool) -> Volume {
        self.crash(host, Crash::Process);
        self.hosts[host].is_joiner = is_joiner;
        // No joiner is told to contact an old member.
        self.hosts[host].machine.is_foreign.set(!is_joiner);
        let before = std::mem::replace(&mut self.hosts[host].volume, volume);
        self.start(host);
        before
    }

    /// Restores host 0 of three stopped hosts, which then has to refuse its start.
    fn restore_beside_majority(&mut self, file: Vec<u8>) {
        // The old majority goes on, and calls the restored replica at the address of its lost
        // member.
        (1..3).for_each(|host| self.hosts[host].machine.is_foreign.set(true));
        (1..3).for_each(|host| self.start(host));
        self.write_directly(1, FIRST_NEW_ID - 2);
        self.fork_with_kills(&forks::Source::Backup(file));
        self.run_until(RECOVERY_TIME, |world| {
            !world.hosts[0].is_running() || world.hosts[0].view().votes
        });
        let error = self.hosts[0].error.take();
        assert!(matches!(error, Some(ReplicaError::ClusterRuns(_))), "two clusters run: {error:?}");
    }

    /// Replaces a cluster of three by a restored one, with the same addresses and secret, while its
    /// old members keep coming back.
    pub(super) fn restore_among_old_members(&mut self) {
        self.count("restores among old members");
        self.make_whole();
        self.load = Some(5 * MS);
        let file = loop {
            let host = self.random.below(3) as usize;
            let file = self.take_backup(host);
            self.make_whole();
            if let Some(file) = file {
                break file;
            }
        };
        self.check();
        let mut expected = self.content_of(&file);
        (0..3).for_each(|host| self.crash(host, Crash::Process));
        let coverage = std::mem::take(&mut self.oracle.borrow_mut().coverage);
        let mut oracle = Oracle::default();
        (oracle.is_suspended, oracle.coverage) = (true, coverage);
        self.oracle.replace(oracle);
        let mut write = |world: &mut World, host| {
            let id = FIRST_NEW_ID + expected.len() as u32;
            world.write_directly(host, id);
            expected.push(id);
        };

        self.restore_beside_majority(file);

        // It starts beside a minority. The rest of the old majority returns afterwards.
        self.crash(2, Crash::Process);
        self.run_for(10 * TIMEOUT);
        self.start(0);
        write(self, 0);
        self.start(2);
        self.run_for(10 * TIMEOUT);
        self.write_directly(1, FIRST_NEW_ID - 1);
        write(self, 0);

        let mut volumes = vec![];
        for host in 1..3 {
            let old = self.hosts[host].volume.clone();
            self.start_with(host, old.clone(), true);
            assert!(
                matches!(self.hosts[host].error, Some(ReplicaError::OtherCluster(_))),
                "an old member joins:\n{}",
                self.describe()
            );
            self.start_with(host, Volume::default(), true);
            assert!(
                self.run_until(RECOVERY_TIME, |world| world.hosts[..=host]
                    .iter()
                    .all(|host| host.view().votes)),
                "{}",
                self.describe()
            );
            self.run_for(4 * TIMEOUT);
            write(self, host);
            volumes.push(old);
        }

        // The old members take the places of the new majority for a while.
        for is_new in [false, true] {
            volumes = (1..3)
                .zip(volumes)
                .map(|(host, volume)| self.start_with(host, volume, is_new))
                .collect();
            self.run_for(20 * TIMEOUT);
            assert!(
                self.hosts[0].is_running(),
                "old members stop a new one: {:?}",
                self.hosts[0].error
            );
        }
        write(self, 0);
        self.run_for(10 * TIMEOUT);
        for host in 0..3 {
            assert_eq!(
                self.read_ledger(host).executed,
                expected,
                "the commands at host {host} of the restored cluster"
            );
        }
    }
}
