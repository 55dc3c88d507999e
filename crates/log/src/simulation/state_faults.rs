//! Errors from the methods of a state, stalled receivers, and states on disk that differ. Each
//! scenario begins with a whole cluster, and checks which replicas stop.

use super::defects::{Defects, Deviation, PlannedError};
use super::ledger::{Command, Program};
use super::operator::state_fault;
use super::world::{Crash, World};
use super::{MS, TIMEOUT};
use crate::OperationError;
use crate::error::ReplicaError;
use crate::operation::Action;
use crate::platform::environment::lock;
use crate::state::fault::{StateFault, StorageStep};

/// Enough for a comparison of the contents and for the heartbeats that follow.
pub(super) const COMPARISON_TIME: u64 = 1200 * MS;
const PATIENCE: u64 = 20_000 * MS;

fn failed_step(error: &ReplicaError) -> Option<StorageStep> {
    if let StateFault::Storage(step, _) = state_fault(error)? { Some(*step) } else { None }
}

impl World {
    /// Runs one of the scenarios for stores. `is_spare`: the cluster survives the loss of the host.
    pub(super) fn strike_store(&mut self, host: usize, is_spare: bool) {
        self.settle_members();
        let load = self.load.replace(100 * MS);
        self.clear_defects();
        match self.random.below(8) {
            0 | 1 if is_spare => self.deviate_alone(host),
            2 => self.deviate_without_majority(host),
            3 => self.stall_receiver(),
            4 | 5 => self.fail_optional_method(host),
            _ => self.fail_required_method(host, is_spare),
        }
        self.clear_defects();
        self.load = load;
    }

    /// Waits until all joiners are members, so that no new epoch interrupts a scenario.
    fn settle_members(&mut self) {
        self.recover("the members do not settle", |world| {
            let oracle = world.oracle.borrow();
            let has_joined = |host| world.members().contains(host) || oracle.removed.contains(host);
            world.is_whole() && oracle.joiners.keys().all(has_joined)
        });
    }

    fn defects(&self, host: usize) -> Defects {
        lock(&self.hosts[host].volume).defects.clone()
    }

    fn clear_defects(&self) {
        self.hosts.iter().for_each(|host| lock(&host.volume).defects = Defects::default());
    }

    /// Makes a method fail so often, from one of its next calls on.
    fn plan_error(&mut self, host: usize, step: StorageStep, count: u64) {
        let is_frequent = matches!(step, StorageStep::Apply | StorageStep::Commit);
        let first = self.random.below(if is_frequent { 16 } else { 3 });
        let error =
            PlannedError { step, points: first..first + count, panics: self.random.one_in(3) };
        self.trace(format_args!("host {host} gets {error:?}"));
        lock(&self.hosts[host].volume).defects.error = Some(error);
    }

    fn assert_running(&self, hosts: &[usize], what: &str) {
        let are_running = hosts.iter().all(|host| self.hosts[*host].is_running());
        assert!(are_running, "{what} stops a replica:\n{}", self.describe());
    }

    fn restart_hosts(&mut self, hosts: &[usize]) {
        hosts.iter().for_each(|host| self.crash(*host, Crash::Process));
        hosts.iter().for_each(|host| self.start(*host));
    }

    /// Makes these members drop their logs, so that a replica that is behind needs their state.
    fn truncate_logs(&mut self, hosts: &[usize]) {
        self.write_more(2);
        for host in hosts {
            let call = self.call(*host, Action::Snapshot);
            self.finish(call, PATIENCE);
        }
        self.restart_hosts(hosts);
    }

    /// The same at all members. Waits until none of them needs the state of another one.
    fn truncate_all_logs(&mut self) {
        let members = self.members();
        self.truncate_logs(&members);
        self.make_whole();

        let applied = |world: &World, host: &usize| world.hosts[*host].view().applied;
        let furthest = members.iter().map(|host| applied(self, host)).max();
        self.recover("a member does not catch up", |world| {
            members.iter().map(|host| applied(world, host)).min() > furthest
        });
    }

    pub(super) fn add_learner(&mut self) -> usize {
        let host = self.add_host(true);
        self.hosts[host].is_learner = true;
        host
    }

    /// Starts a learner. It may first call a host that does not answer.
    fn start_learner(&mut self, host: usize) {
        self.recover("a learner does not start", |world| world.hosts[host].is_running());
    }

    fn await_state(&mut self, learner: usize, obstacle: &str) {
        let has_state = self.run_until(PATIENCE, |world| world.hosts[learner].view().applied > 0);
        assert!(has_state, "{obstacle} keeps the state from a learner:\n{}", self.describe());
    }

    fn drop_learner(&mut self, host: usize) {
        self.crash(host, Crash::Process);
        self.retire(host);
    }

    /// A method without which the state is unknown fails once. Only that replica stops, and a
    /// restart repairs it.
    fn fail_required_method(&mut self, host: usize, is_spare: bool) {
        use StorageStep::{Apply, Commit, Install, Records, Sync};
        let step = self.random.pick(&[Apply, Commit, Sync, Records, Install]);
        let others: Vec<_> = self.members().into_iter().filter(|other| *other != host).collect();
        if matches!(step, Records | Install) || self.random.one_in(3) {
            self.crash(host, Crash::Power);
            if is_spare {
                self.truncate_logs(&others);
            }
        }

        self.plan_error(host, step, 1);
        self.start(host);
        let call = self.call(host, Action::Snapshot);
        self.finish(call, 10 * TIMEOUT);
        self.run_until(15 * TIMEOUT, |world| world.defects(host).errors > 0);
        if self.defects(host).errors > 0 {
            self.run_until(PATIENCE, |world| !world.hosts[host].is_running());
            let error = self.hosts[host].error.take();
            assert_eq!(error.as_ref().and_then(failed_step), Some(step), "host {host}: {error:?}");
            self.count("stops at an error of a store");
        }
        self.assert_running(&others, "the error of another store");
    }

    /// A method for copies or digests fails at all members, or at all but one, while a learner and
    /// a backup need the state.
    fn fail_optional_method(&mut self, host: usize) {
        use StorageStep::{Contents, Receive, Snapshot};
        let step = self.random.pick(&[Snapshot, Snapshot, Receive, Contents]);
        let mut hosts = self.members();
        self.truncate_all_logs();

        let healthy = (step == Snapshot && self.random.one_in(2)).then(|| self.random.pick(&hosts));
        let learner = self.add_learner();
        hosts.push(learner);
        for failing in hosts.iter().filter(|host| Some(**host) != healthy) {
            let count = self.random.pick(&[1, 1 << 32, 1 << 32]);
            self.plan_error(*failing, step, count);
        }
        self.start_learner(learner);
        self.copy_or_fail(host, Action::StreamBackup);
        self.run_for(COMPARISON_TIME / 2);
        self.assert_running(&hosts, "a failed copy or digest");
        if hosts.iter().any(|host| self.defects(*host).errors > 0) {
            self.count("failed copies and digests of stores");
        }

        if healthy.is_none() {
            self.clear_defects();
        }
        self.await_state(learner, "a failed copy");
        self.drop_learner(learner);
    }

    /// Returns whether the state could not be copied.
    fn copy_or_fail(&mut self, host: usize, action: Action) -> bool {
        let mut attempts = (0..3).map(|_| {
            let call = self.call(host, action.clone());
            self.finish(call, PATIENCE).0
        });

        // A job that has met a full disk may end after that fault.
        match attempts
            .find(|answer| !matches!(answer, Some(Err(OperationError::DiskFull))))
            .flatten()
        {
            Some(Ok(_)) => false,
            Some(Err(OperationError::CopyFailed(_))) => true,
            answer => panic!("a copy at host {host} ends with {answer:?}:\n{}", self.describe()),
        }
    }

    /// A state in memory can no longer be serialized. That fails a backup or a snapshot.
    pub(super) fn fail_serialization(&mut self, host: usize) {
        self.settle_members();
        self.write_more(2);
        if self.shape.has_disks {
            // A state that the replica has taken from another one needs a snapshot first.
            self.copy_or_fail(host, Action::StreamBackup);
            self.copy_or_fail(host, Action::Snapshot);
            self.write_more(2);
        }

        let program = std::mem::replace(&mut self.hosts[host].program, Program::Unwritable);
        if self.copy_or_fail(host, Action::StreamBackup) {
            self.count("failed copies of states in memory");
        }
        if self.shape.has_disks {
            self.copy_or_fail(host, Action::Snapshot);
        }
        self.hosts[host].program = program;
        self.write_more(2);
        self.run_for(TIMEOUT);
        self.assert_running(&[host], "a state that cannot be serialized");
    }

    /// A learner hangs while it receives the state, and another one asks for it.
    fn stall_receiver(&mut self) {
        let members = self.members();
        self.truncate_all_logs();
        self.clear_defects();
        let views = |world: &World| -> u64 {
            members.iter().map(|host| world.defects(*host).written_views).sum()
        };

        let stalled = self.add_learner();
        self.start_learner(stalled);
        self.run_until(10 * TIMEOUT, |world| views(world) > 0);
        let held = views(self);
        let other = self.add_learner();
        self.hosts[stalled].machine.blocked_until.set(u64::MAX);
        while !self.hosts[other].is_running() {
            self.start(other);
            self.hosts[other].error.take_if(|error| matches!(error, ReplicaError::Contact(..)));
            assert!(self.hosts[other].error.is_none(), "{}", self.describe());
        }
        self.await_state(other, "a stalled receiver");
        if self.defects(other).installs > 0 {
            // A simulated job cannot block, but a real writer holds its view while it waits.
            assert!(views(self) > held, "a learner needs the view that a stalled receiver holds");
            self.count("stalled receivers");
        }

        self.calm();
        self.await_state(stalled, "its own stall");
        self.drop_learner(stalled);
        self.drop_learner(other);
    }

    /// Executes commands that change nothing, for so long or until the host stops.
    pub(super) fn probe(&mut self, host: usize, duration: u64) {
        let end = self.now() + duration;
        while self.now() < end && self.hosts[host].is_running() {
            let command = Command::default();
            if let Some(answer) = self.handle(host).map(|log| log.propose(command)) {
                self.wait_for(host, answer, PATIENCE);
            }
            self.run_for(2 * TIMEOUT);
        }
    }

    fn draw_deviation(&mut self) -> Deviation {
        let noise = self.random.number();
        self.random.pick(&[
            Deviation::Answers(noise),
            Deviation::Contents(noise),
            Deviation::Damage,
        ])
    }

    /// One store differs from the majority, so its replica has to stop.
    fn deviate_alone(&mut self, host: usize) {
        let deviation = self.draw_deviation();
        lock(&self.hosts[host].volume).defects.deviation = Some(deviation);
        self.probe(host, PATIENCE);
        let error = self.hosts[host].error.take();
        assert!(
            matches!(error, Some(ReplicaError::Diverged { .. })),
            "{deviation:?} goes unnoticed at host {host}: {error:?}"
        );

        self.count("stores that diverge");
        self.lose_data(host);
    }

    /// One store has another layout, or no two stores agree. No replica may exit, and one that
    /// knows of a difference is not ready.
    fn deviate_without_majority(&mut self, host: usize) {
        let members = self.members();
        let is_migrated = self.random.one_in(2);
        let changed = if is_migrated { &[host][..] } else { &members };
        let deviation = self.draw_deviation();
        // Running replicas would change at different slots, and some would still agree.
        changed.iter().for_each(|host| self.crash(*host, Crash::Process));
        for host in changed {
            let defects = &mut lock(&self.hosts[*host].volume).defects;
            match deviation {
                _ if is_migrated => defects.layout = 1,
                Deviation::Answers(_) => {
                    defects.deviation = Some(Deviation::Answers(self.random.number()))
                }
                _ if self.random.one_in(2) => defects.deviation = Some(Deviation::Damage),
                _ => defects.deviation = Some(Deviation::Contents(self.random.number())),
            }
        }
        self.make_whole();

        self.probe(host, COMPARISON_TIME);
        self.assert_running(&members, "a difference without a majority");
        for disputed in members.iter().filter(|host| self.hosts[**host].view().is_disputed) {
            assert!(!is_migrated, "another layout is taken for a difference");
            assert!(
                !self.hosts[*disputed].view().is_ready,
                "host {disputed} differs, and is ready"
            );
            self.count("replicas that serve nothing");
        }
        self.count("stores that differ without a majority");
        changed.iter().for_each(|host| self.crash(*host, Crash::Process));

        // The repaired stores need no client to find that out.
        self.clear_defects();
        let load = self.load.take();
        self.recover("a dispute does not end", |world| {
            world.is_whole() && world.hosts.iter().all(|host| !host.view().is_disputed)
        });
        self.load = load;
    }
}

#[cfg(test)]
mod tests {
    use super::super::world::Shape;
    use super::*;

    fn run(seed: u64, has_store: bool, scenario: fn(&mut World)) -> World {
        let shape = Shape {
            replicas: 3,
            has_disks: true,
            is_typed: true,
            has_store,
            size_divisor: 1 << 12,
        };
        let mut world = World::new(seed, shape);
        world.make_whole();
        world.load = Some(100 * MS);
        scenario(&mut world);
        world.clear_defects();
        world.check();
        world
    }

    /// Runs a scenario with so many seeds, of which some must reach the event.
    fn reach(event: &str, seeds: u64, has_store: bool, scenario: fn(&mut World)) {
        let reaches = |seed: &u64| {
            run(*seed, has_store, scenario).oracle.borrow().coverage.contains_key(event)
        };
        assert_ne!((0..seeds).filter(reaches).count(), 0, "{event}");
    }

    #[test]
    #[ignore = "slow"]
    fn a_failed_optional_job_stops_no_replica() {
        reach("failed copies and digests of stores", 8, true, |world| {
            world.fail_optional_method(0)
        });
        reach("failed copies of states in memory", 2, false, |world| world.fail_serialization(1));
    }

    #[test]
    #[ignore = "slow"]
    fn any_other_error_stops_only_its_replica() {
        reach("stops at an error of a store", 10, true, |world| {
            world.fail_required_method(0, true)
        });
    }

    #[test]
    #[ignore = "slow"]
    fn a_majority_decides_which_store_stops() {
        reach("stores that diverge", 6, true, |world| world.deviate_alone(0));
        reach("replicas that serve nothing", 20, true, |world| world.deviate_without_majority(1));
    }
}
