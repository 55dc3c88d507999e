//! Deployments of another program, and the way back. For example, all members restart at once with
//! an `apply` that panics on old commands, and later with the earlier program.
//!
//! The operator sees readiness and exits, and repairs nothing but the program. The clients' history
//! is the judge.

use super::TIMEOUT;
use super::ledger::{Form, Program};
use super::operator::{RECOVERY_TIME, state_fault};
use super::oracle::Coverage;
use super::orderings::orderings_named;
use super::world::{Crash, Shape, World};
use crate::Error;
use crate::machine::programs::Rank;
use crate::operation::Action;
use crate::progress::Heartbeat;
use crate::replica::RETAINED;
use crate::state::fault::StateFault;
use heardof_sim::platform::{Limits, MS, Random};

/// How long a rollout waits for a member, and the longest time until the rollback.
const PATIENCE: u64 = 7000 * MS;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Change {
    /// The next `VERSION`.
    Version,
    InitialState,
    /// `apply` panics on acknowledged commands, or on new ones, too.
    OldPanics,
    AllPanics,
    /// Acknowledged commands have other results, and the state may have another form.
    Results,
    /// New commands have other results, too. Only a minority gets this program.
    AllResults,
    /// A replay would change the state, and no answer would show that in time.
    Latent,
    /// The state has another form, and all answers are the same.
    Types,
    /// A command that has panicked everywhere no longer does.
    Repair,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Spread {
    One,
    InTurn,
    AtOnce,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Proposer {
    Level,
    /// It needs a state before it reaches its command.
    Behind,
}

struct Deployment {
    world: World,
    change: Change,
    spread: Spread,
    /// Where the proposer is, if a command panics before the deployment.
    proposer: Proposer,
}

/// Runs the deployment of this seed, and panics if a client sees something wrong.
pub fn run_deployment(seed: u64, is_traced: bool) -> Coverage {
    use Change::*;

    let mut random = Random::new(seed);
    let defects = [OldPanics, AllPanics, Results, Results, AllResults, Latent];
    let change = random.pick(&[&defects[..], &[Version, InitialState, Types, Repair]].concat());
    let spread = random.pick(&[Spread::One, Spread::InTurn, Spread::AtOnce]);
    let replicas = random.pick(&[1, 3, 3, 3, 3, 5]);

    // Only a member with the earlier program can protect against these two.
    let (spread, replicas) = match change {
        AllResults => (Spread::One, replicas.max(3)),
        Latent => (Spread::InTurn, replicas.max(3)),
        _ => (spread, replicas),
    };
    let shape = Shape {
        replicas,
        has_disks: true,
        is_typed: true,
        // A store replays only what a crash has lost, and has no digest for that.
        has_store: matches!(change, InitialState | OldPanics | AllPanics) && random.one_in(3),
        size_divisor: random.pick(&[1 << 8, 1 << 8, 1 << 12]),
    };

    let mut world = World::new(random.number(), shape);
    world.is_traced = is_traced;
    world.trace(format_args!("{shape:?}, {change:?}, {spread:?}"));
    world.use_orderings(orderings_named(random.pick(&["slots", "slots", "slots", "stable_log"])));

    let proposer = random.pick(&[Proposer::Level, Proposer::Behind]);
    let mut deployment = Deployment { world, change, spread, proposer };
    deployment.run();
    deployment.world.oracle.borrow().coverage.clone()
}

impl Change {
    /// Whether both programs may run, in any mixture.
    fn is_harmless(self) -> bool {
        matches!(self, Change::Version | Change::InitialState | Change::Types | Change::Repair)
    }
}

/// A host proposes a poisoned command, and then hears nothing until the others have dropped that
/// part of the log. They can copy no state for it before their verdict.
fn poison_from_behind(world: &mut World, host: usize) {
    world.await_handles();
    let others = Vec::from_iter(world.members().into_iter().filter(|other| *other != host));
    let ways = Vec::from_iter(others.iter().map(|other| (*other, host)));
    world.network.borrow_mut().break_links(&ways);
    // Links with limits keep the order of their frames, which long messages need.
    world.network.borrow_mut().limits = vec![Limits::default(); world.hosts.len()];

    world.enter(host);
    let poisoned = world.hosts[host].clients.poison(world.now(), &mut world.oracle.borrow_mut());
    let (_, answer) = poisoned.expect("the replica is open");
    world.wake(host);

    let retained = RETAINED as u64 / world.shape.size_divisor;
    let mut answers = vec![];
    for _ in 0..40 {
        world.run_for(TIMEOUT);
        answers.push(world.propose_padded(others[0], retained / 8));
    }

    let mut network = world.network.borrow_mut();
    others.iter().for_each(|other| network.reset_connections(host, *other));
    network.break_links(&[]);
    drop(network);

    match world.wait_for(host, answer, RECOVERY_TIME) {
        Some(Err(Error::Unknown)) => world.count("panics whose proposer is behind"),
        Some(Err(Error::Panicked(_))) => {}
        other => panic!("a poisoned command has the outcome {other:?}:\n{}", world.describe()),
    }
}

/// A command panics under load, and a minority is lost at about that moment. The others go on.
fn poison_beside_loss(world: &mut World) {
    world.await_handles();
    world.load = Some(5 * MS);
    world.run_for(10 * TIMEOUT);

    let mut survivors = world.members();
    let proposer = world.random.pick(&survivors);
    world.enter(proposer);
    let poisoned =
        world.hosts[proposer].clients.poison(world.now(), &mut world.oracle.borrow_mut());
    world.wake(proposer);
    let pause = world.random.below(12 * MS);
    world.run_for(pause);

    for _ in 0..=world.random.below(survivors.len() as u64 / 2) {
        let lost = survivors.remove(world.random.below(survivors.len() as u64) as usize);
        let crash = world.random.pick(&[Crash::Process, Crash::Power]);
        world.crash(lost, crash);
    }
    drop(poisoned);

    world.count("panics beside a loss");
    world.load = Some(50 * MS);
    world.run_for(20 * TIMEOUT);
    let serve = |world: &World| survivors.iter().all(|host| world.hosts[*host].view().is_ready);
    let goes_on = world.run_until(PATIENCE, serve);
    assert!(goes_on, "the loss of a minority stops the others:\n{}", world.describe());
    world.write_more(5);
    world.make_whole();
}

impl Deployment {
    fn run(&mut self) {
        self.prepare();
        let program = self.draw_program();
        let deployed = self.roll_out(program);

        self.disturb(&deployed);
        let duration = self.world.random.pick(&[TIMEOUT, 30 * TIMEOUT, PATIENCE]);
        self.world.run_for(duration);
        self.judge_exits(&deployed);

        // Once all members have the next version, the log has commands of it.
        let is_final = self.change == Change::Version && deployed == self.world.members();
        if !is_final && (!self.change.is_harmless() || self.world.random.one_in(2)) {
            self.roll_back(&deployed);
        }
        self.world.check();
        if !self.world.shape.has_store {
            self.await_last_term();
        }
    }

    /// The takeovers end, and all members with the reference program become authorities.
    fn await_last_term(&mut self) {
        let world = &mut self.world;
        let reports = |world: &mut World| {
            let members = world.members();
            let report = |host| Heartbeat::parse(&world.ask(host, "heartbeat 1\n")?)?.program;
            Vec::from_iter(members.into_iter().flat_map(report))
        };

        let mut before = reports(world);
        for _ in 0..RECOVERY_TIME / (20 * TIMEOUT) {
            world.run_for(20 * TIMEOUT);
            let after = reports(world);
            let reference = after.iter().find(|it| it.rank == Rank::Authority).map(|it| it.id);
            let mut followers = after.iter().filter(|it| reference.is_none_or(|id| id == it.id));
            if after == before && followers.all(|it| it.rank == Rank::Authority) {
                return;
            }
            before = after;
        }
        panic!("the members do not settle on a program: {before:?}");
    }

    /// Acknowledges writes, before or after the first snapshot.
    fn prepare(&mut self) {
        let world = &mut self.world;
        world.make_whole();
        world.write_more(5);
        if self.change == Change::Repair {
            let host = world.random.pick(&world.members());
            if self.proposer == Proposer::Behind && world.members().len() >= 3 {
                poison_from_behind(world, host);
            } else {
                assert!(world.poison(host), "a command that panics everywhere needs an operator");
            }
            world.write_more(5);
        } else if world.members().len() >= 3 && !world.shape.has_store && world.random.one_in(4) {
            poison_beside_loss(world);
        }

        if world.random.one_in(3) {
            world.count("deployments after a snapshot");
            for host in world.members() {
                let call = world.call(host, Action::Snapshot);
                world.finish(call, RECOVERY_TIME);
            }
            world.write_more(5);
        }
        world.load = world.random.pick(&[None, Some(50 * MS), Some(500 * MS)]);
        let pause = world.random.below(20 * TIMEOUT);
        world.run_for(pause);
    }

    fn draw_program(&mut self) -> Program {
        let oracle = self.world.oracle.borrow();
        let next_id = oracle.first_id + oracle.operations() as u32;
        drop(oracle);

        match self.change {
            Change::Version => Program::Later,
            Change::InitialState => Program::OtherInitial,
            Change::OldPanics => Program::Strict { below: next_id },
            Change::AllPanics => Program::Strict { below: u32::MAX },
            Change::Repair => Program::Repaired,
            Change::Results => {
                if self.spread == Spread::AtOnce || self.world.members().len() == 1 {
                    // No replica can know the answers of the last moment before all are killed.
                    self.world.check();
                    self.world.run_for(10 * TIMEOUT);
                }
                let form = self.world.random.pick(&[Form::Same, Form::Optional]);
                Program::Revised { below: next_id, form }
            }
            Change::AllResults => Program::Revised { below: u32::MAX, form: Form::Same },
            Change::Latent => {
                let load = self.world.load;
                self.world.check();
                self.world.oracle.borrow_mut().retries.clear();
                self.world.load = load;
                Program::Latent { below: next_id }
            }
            Change::Types => {
                let form = self.world.random.pick(&[Form::Optional, Form::Text, Form::Counting]);
                Program::Revised { below: 0, form }
            }
        }
    }

    /// Returns the hosts that have got the program.
    fn roll_out(&mut self, program: Program) -> Vec<usize> {
        let mut hosts = self.world.members();
        if self.spread == Spread::One {
            hosts = vec![self.world.random.pick(&hosts)];
        }
        if self.spread == Spread::AtOnce {
            self.switch(&hosts, program);
            return hosts;
        }

        for (position, host) in hosts.iter().enumerate() {
            self.switch(&[*host], program);
            let has_outcome = |world: &World| {
                !world.hosts[*host].is_running() || world.hosts[*host].view().is_ready
            };
            self.world.run_until(PATIENCE, has_outcome);

            if !self.world.hosts[*host].view().is_ready {
                assert!(!self.change.is_harmless(), "it is not ready:\n{}", self.world.describe());
                self.world.count("rollouts that end at a member that is not ready");
                return hosts[..=position].into();
            }
        }
        hosts
    }

    /// Stops these hosts, and then starts them with a program.
    fn switch(&mut self, hosts: &[usize], program: Program) {
        let crash = self.draw_crash(hosts);
        let world = &mut self.world;
        let is_orderly = world.random.one_in(4);

        for host in hosts {
            if is_orderly { world.terminate(*host) } else { world.crash(*host, crash) }
        }
        for host in hosts {
            world.hosts[*host].program = program;
            world.start(*host);
        }
    }

    /// The record of the answers is not synced. If all members lose it, and none keeps the earlier
    /// program, no replica can notice other results.
    fn draw_crash(&mut self, hosts: &[usize]) -> Crash {
        let needs_record = self.change == Change::Results && hosts == self.world.members();
        let crash = self.world.random.pick(&[Crash::Process, Crash::Process, Crash::Power]);
        if needs_record { Crash::Process } else { crash }
    }

    /// A crash, a new disk or a new member meets the new program.
    fn disturb(&mut self, deployed: &[usize]) {
        let crash = self.draw_crash(deployed);
        let world = &mut self.world;
        let host = world.random.pick(deployed);
        let pause = world.random.below(40 * TIMEOUT);
        world.run_for(pause);

        let is_spare = self.change.is_harmless() && world.members().len() >= 3;
        match world.random.below(4) {
            0 | 1 if is_spare => {
                world.count("new disks under a new program");
                world.recover("not all members become ready", |world| {
                    world.members().iter().all(|host| world.hosts[*host].view().is_ready)
                });
                world.lose_data(host);
            }
            2 => {
                world.count("crashes under a new program");
                let hosts = if world.random.one_in(2) { vec![host] } else { world.members() };
                hosts.iter().for_each(|host| world.crash(*host, crash));
                hosts.iter().for_each(|host| world.start(*host));
            }
            _ => {}
        }
    }

    /// Only a defective program stops, and says why.
    fn judge_exits(&mut self, deployed: &[usize]) {
        for host in self.world.members() {
            let Some(error) = &self.world.hosts[host].error else { continue };
            let is_defective = deployed.contains(&host) && !self.change.is_harmless();

            let event = match state_fault(error) {
                Some(StateFault::PanicsHere(_)) if is_defective => "stops at an executed command",
                Some(StateFault::MayBeAnswered { .. }) if is_defective => "stops without a verdict",
                Some(StateFault::OtherResults { .. }) if is_defective => "stops at other results",
                Some(StateFault::Storage(..)) if is_defective => "stops at an error of a store",
                _ => panic!("host {host} has stopped: {error}"),
            };
            self.world.count(event);
        }
    }

    fn roll_back(&mut self, deployed: &[usize]) {
        self.world.count("rollbacks");
        if self.spread == Spread::InTurn && self.change.is_harmless() {
            deployed.iter().for_each(|host| self.switch(&[*host], Program::Defective));
        } else {
            self.switch(deployed, Program::Defective);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::sample::assert_covered;
    use super::*;

    #[test]
    fn a_verdict_does_not_wait_for_a_proposer_that_waits_for_a_state() {
        let shape = Shape {
            replicas: 3,
            has_disks: true,
            is_typed: true,
            has_store: false,
            size_divisor: 1 << 12,
        };
        let mut world = World::new(0, shape);
        world.use_orderings(orderings_named("slots"));
        world.make_whole();
        world.write_more(5);

        let follower = (world.hosts[0].view().leader + 1) % 3;
        poison_from_behind(&mut world, follower);
        world.write_more(5);
        world.check();
        assert!(world.oracle.borrow().coverage.contains_key("panics whose proposer is behind"));
    }

    #[test]
    fn a_program_that_was_refused_is_refused_after_a_power_failure() {
        let shape = Shape {
            replicas: 1,
            has_disks: true,
            is_typed: true,
            has_store: false,
            size_divisor: 1 << 8,
        };

        for seed in 0..10 {
            let mut world = World::new(seed, shape);
            world.use_orderings(orderings_named("slots"));
            world.make_whole();
            world.write_more(5);
            world.run_for(10 * TIMEOUT);

            world.hosts[0].program = Program::Revised { below: u32::MAX, form: Form::Same };
            for crash in [Crash::Process, Crash::Power] {
                world.crash(0, crash);
                world.start(0);
                world.run_for(10 * TIMEOUT);

                let fault = world.hosts[0].error.as_ref().and_then(state_fault);
                let is_refused = matches!(fault, Some(StateFault::OtherResults { .. }));
                assert!(is_refused, "seed {seed}, after {crash:?}: {fault:?}");
            }
        }
    }

    #[test]
    #[ignore = "slow"]
    fn no_deployment_changes_an_acknowledged_result() {
        let events = [
            "rollbacks",
            "deployments after a snapshot",
            "new disks under a new program",
            "crashes under a new program",
            "stops at an executed command",
            "stops without a verdict",
            "stops at other results",
            "panics beside a loss",
        ];
        assert_covered(&events, (12, 200), |seed| {
            let again = format!("to repeat: log-canaries deployment {seed}");
            std::panic::catch_unwind(|| run_deployment(seed, false)).expect(&again)
        });
    }
}
