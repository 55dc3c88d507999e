//! Faults that need a snapshot transfer or a state on disk, and the recovery of a cluster from one
//! data directory.

use super::ledger::Program;
use super::volume::{Commits, Volume};
use super::world::{Crash, Shape, World};
use super::{MS, TIMEOUT};
use crate::error::ReplicaError;
use crate::platform::environment::lock;
use crate::state::fault::StateFault;

/// Whether a start has failed because the store does not belong to the data directory.
fn is_refusal(error: &ReplicaError) -> bool {
    match error {
        ReplicaError::At(_, error) => is_refusal(error),
        ReplicaError::Machine(_, Some(fault)) => {
            matches!(fault.downcast_ref(), Some(StateFault::StorageBehind { .. }))
        }
        error => matches!(
            error,
            ReplicaError::StateWithoutLog
                | ReplicaError::ForeignState(_)
                | ReplicaError::OtherCluster(_)
        ),
    }
}

impl World {
    /// Runs under load until so many more writes are answered.
    pub(super) fn write_more(&mut self, count: u64) {
        let writes =
            |world: &World| world.oracle.borrow().coverage.get("writes").copied().unwrap_or(0);
        let (end, load) = (writes(self) + count, self.load.replace(5 * MS));
        assert!(
            self.run_until(30_000 * MS, |world| writes(world) >= end),
            "no write is answered:\n{}",
            self.describe()
        );
        self.load = load;
    }

    /// Stops one of three or more members of a whole cluster. The others write and restart, so that
    /// it needs a snapshot when it returns.
    pub(super) fn leave_behind(&mut self, host: usize, crash: Crash) {
        self.crash(host, crash);
        let others: Vec<usize> =
            self.members().into_iter().filter(|other| *other != host).collect();
        let restart = |world: &mut World| {
            others.iter().for_each(|other| world.crash(*other, Crash::Process));
            others.iter().for_each(|other| world.start(*other));
        };
        self.write_more(4);
        let load = self.load.take();
        // After a restart the log begins at the last commit of a store, or at the snapshot that the
        // restart before has made due.
        if self.shape.has_store {
            self.run_for(5 * TIMEOUT);
        } else {
            let last_snapshot = |world: &World, host: usize| {
                let names = lock(&world.hosts[host].volume).names();
                names
                    .iter()
                    .filter_map(|name| name.strip_prefix("snapshot.")?.parse::<u64>().ok())
                    .max()
            };
            restart(self);
            let before: Vec<_> = others.iter().map(|other| last_snapshot(self, *other)).collect();
            self.run_until(100 * TIMEOUT, |world| {
                others.iter().zip(&before).all(|(other, last)| last_snapshot(world, *other) > *last)
            });
        }
        restart(self);
        self.load = load;
    }

    /// Makes a replica install a snapshot in its store, and crash within the next few disk
    /// operations.
    pub(super) fn crash_after_install(&mut self, host: usize) {
        self.leave_behind(host, Crash::Power);
        self.start(host);
        lock(&self.hosts[host].volume).changes_after_install =
            Some(self.random.pick(&[0, 0, 1, 4, 16]));
        self.run_until(40 * TIMEOUT, |world| !world.hosts[host].is_running());
        if !self.hosts[host].is_running() {
            self.count("crashes after the installation of a snapshot");
        }
        let mut content = lock(&self.hosts[host].volume);
        (content.changes_after_install, content.changes_left) = (None, None);
    }

    /// Lets a learner follow a whole cluster for a while. It has no journal, so after a crash it
    /// goes on from its store alone.
    pub(super) fn follow(&mut self) {
        self.count("learners with a store");
        let (host, load) = (self.add_host(true), self.load.replace(20 * MS));
        self.hosts[host].is_learner = true;
        for _ in 0..3 {
            self.recover("a learner answers no client", |world| {
                world.hosts[host].clients.answers > 3
            });
            let (lifetime, crash) =
                (self.random.below(5 * TIMEOUT), self.random.pick(&[Crash::Process, Crash::Power]));
            self.run_for(lifetime);
            self.crash(host, crash);
        }
        self.load = load;
        self.retire(host);
    }

    /// A host that is not a member is never started again.
    pub(super) fn retire(&mut self, host: usize) {
        self.oracle.borrow_mut().removed.insert(host);
        self.hosts[host].error = Some(ReplicaError::Removed);
    }

    /// Starts a member of a whole cluster with a store that is not its own. It has to refuse that,
    /// or to go on correctly with it.
    pub(super) fn replace_store(&mut self, host: usize) {
        let store_of = |world: &World, host: usize| lock(&world.hosts[host].volume).store.clone();
        let event = self.random.pick(&[
            "deleted stores",
            "old copies of stores",
            "stores of other members",
            "stores of other clusters",
        ]);
        let old = store_of(self, host);
        let writes = self.random.pick(&[1, 10, 30]);
        self.write_more(writes);
        if self.random.one_in(2) {
            self.crash(host, Crash::Process);
            self.start(host);
            self.run_for(4 * TIMEOUT);
        }
        self.crash(host, Crash::Process);
        let wrong = match event {
            "deleted stores" => Commits::default(),
            "old copies of stores" => old,
            "stores of other members" => {
                self.run_for(4 * TIMEOUT);
                let other = self.random.pick(&self.members());
                store_of(self, other)
            }
            _ => {
                let mut other =
                    World::new(self.random.number(), Shape { replicas: 1, ..self.shape });
                other.oracle.borrow_mut().first_id = 1 << 30;
                other.make_whole();
                other.write_more(self.random.pick(&[5, 100]));
                other.terminate(0);
                store_of(&other, 0)
            }
        };
        self.count(event);
        let own = std::mem::replace(&mut lock(&self.hosts[host].volume).store, wrong.clone());
        // A copy has no writes that a loss of power could take.
        lock(&self.hosts[host].volume).store.sync();
        self.start(host);
        if self.hosts[host].error.take_if(|error| is_refusal(error)).is_some() {
            self.count("refused stores");
            let refused = std::mem::replace(&mut lock(&self.hosts[host].volume).store, own);
            assert!(refused.last() == wrong.last(), "host {host} changes a store that it refuses");
        } else {
            assert!(
                event != "stores of other clusters",
                "host {host} starts with the store of another cluster"
            );
            self.count("stores that are completed from the log");
        }
    }

    /// Starts a member of a whole cluster with its store and an old copy of its data directory,
    /// which lacks votes. It has to refuse that.
    pub(super) fn roll_back_log(&mut self, host: usize) {
        let mut old = lock(&self.hosts[host].volume).clone();
        let applied = self.hosts[host].view().applied;
        let load = self.load.replace(5 * MS);
        assert!(
            self.run_until(30_000 * MS, |world| world.hosts[host].view().applied > applied + 4),
            "host {host} does not apply"
        );

        // Only the store shows that the copy is old, and it commits late after a full disk.
        let stored = |world: &World| lock(&world.hosts[host].volume).store.last();
        let before = stored(self);
        let has_committed = |world: &World| stored(world) != before;
        assert!(self.run_until(30_000 * MS, has_committed), "host {host} does not commit");

        self.load = None;
        self.run_for(10 * TIMEOUT);
        self.load = load;
        self.crash(host, Crash::Process);
        self.count("old copies of data directories beside a store");
        old.store = lock(&self.hosts[host].volume).store.clone();
        old.detach();
        let own = std::mem::replace(&mut self.hosts[host].volume, Volume::new(old.into()));
        self.start(host);
        let error = self.hosts[host].error.take().map(|error| error.to_string());
        assert!(
            error.as_ref().is_some_and(|error| error.contains("its journals end")),
            "host {host} starts with old journals: {error:?}"
        );
        self.hosts[host].volume = own;
    }

    /// Starts a replica with its store and an empty data directory. It has to refuse that, also at
    /// the second attempt.
    pub(super) fn lose_log(&mut self, host: usize) {
        self.crash(host, Crash::Process);
        let is_blank = self.open_store(host).is_blank();
        let own = std::mem::take(&mut self.hosts[host].volume);
        let store = lock(&own).store.clone();
        if !is_blank {
            self.count("stores without their data directory");
            lock(&self.hosts[host].volume).store = store;
            for _ in 0..2 {
                self.start(host);
                let error = self.hosts[host].error.take();
                assert!(
                    error.as_ref().is_some_and(is_refusal),
                    "host {host} starts with a store and no log: {error:?}"
                );
            }
        }
        self.hosts[host].volume = own;
    }

    /// Makes a command panic in the middle of a batch, which stops the replicas. The repaired
    /// program executes it once.
    pub(super) fn repair_store_panic(&mut self, host: usize) {
        if self.hosts[host].program == Program::Repaired {
            return;
        }
        assert!(!self.poison(host), "a state on disk cannot undo a command");
        for host in 0..self.hosts.len() {
            if self.hosts[host]
                .error
                .take_if(|error| matches!(error, ReplicaError::Machine(..)))
                .is_some()
            {
                self.count("stores that stop at a panic");
            }
            self.crash(host, Crash::Process);
            self.hosts[host].program = Program::Repaired;
        }
    }

    /// Loses two of three replicas under load, recovers the third, and adds new ones. That one has
    /// voted for every acknowledged write.
    pub(super) fn recover_alone(&mut self) {
        self.count("recoveries from one data directory");
        self.oracle.borrow_mut().recordings = None;
        self.make_whole();
        self.write_more(10);
        self.crash(2, Crash::Process);
        let writes = 10 + self.random.below(50);
        self.load = Some(5 * MS);
        self.write_more(writes);
        (0..2).for_each(|host| self.crash(host, Crash::Power));
        self.recover_with_kills();
        self.continue_alone();
    }
}
