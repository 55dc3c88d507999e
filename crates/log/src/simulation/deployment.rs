//! Deployments of another program, and the way back. For example, a canary damages its state
//! without showing that in an answer, and the rollout goes on.
//!
//! The operator sees readiness and exits, and repairs nothing but the program. The clients' history
//! is the judge. A member that stops or stays unready without need is a failure, too.

use super::TIMEOUT;
use super::ledger::{CANARY_UNTIL, Form, Program};
use super::operator::{RECOVERY_TIME, state_fault};
use super::oracle::Coverage;
use super::orderings::orderings_named;
use super::world::{Crash, Shape, World};
use crate::Error;
use crate::machine::programs::Rank;
use crate::operation::Action;
use crate::program_id::ProgramId;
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
    /// New commands damage the state of a canary, and no answer shows that.
    Silent,
    /// The earlier program cannot read some of the new commands.
    Wide,
    /// Some answers differ, on purpose.
    Reworded,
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
    /// The operator has stopped the last member of a program before its state was safe.
    may_lack_state: bool,
    /// The program of the deployment.
    program: Program,
}

/// Runs the deployment of this seed, and panics if a client sees something wrong.
pub fn run_deployment(seed: u64, is_traced: bool) -> Coverage {
    use Change::*;

    let mut random = Random::new(seed);
    let defects = [OldPanics, AllPanics, Results, AllResults, Latent, Silent, Silent];
    let intended = [Version, InitialState, Types, Types, Repair, Wide, Reworded];
    let change = random.pick([defects, intended].as_flattened());
    let spread = random.pick(&[Spread::One, Spread::InTurn, Spread::AtOnce]);
    let replicas = random.pick(&[1, 3, 3, 3, 3, 5]);

    // A defect is real once its program is the reference.
    let (spread, replicas) = match change {
        AllResults => (Spread::One, replicas.max(3)),
        Silent if spread == Spread::AtOnce => (Spread::InTurn, replicas.max(3)),
        Silent => (spread, replicas.max(3)),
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
    let program = Program::Defective;
    let mut deployment =
        Deployment { world, change, spread, proposer, may_lack_state: false, program };
    deployment.run();
    deployment.world.oracle.borrow().coverage.clone()
}

impl Change {
    /// Whether the new program may stay.
    fn is_intended(self) -> bool {
        use Change::{InitialState, Repair, Reworded, Types, Version, Wide};
        matches!(self, Version | InitialState | Types | Repair | Wide | Reworded)
    }
}

/// The program that an error asks for.
fn missing_program(world: &World, host: usize) -> Option<ProgramId> {
    match state_fault(world.hosts[host].error.as_ref()?)? {
        StateFault::Unreplayable(gap) => Some(gap.program),
        _ => None,
    }
}

fn are_ready(world: &World) -> bool {
    world.members().iter().all(|host| world.hosts[*host].view().is_ready)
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
        self.program = self.draw_program();
        let (deployed, is_abandoned) = self.roll_out();

        if !is_abandoned {
            self.disturb(&deployed);
            let duration = self.world.random.pick(&[TIMEOUT, 30 * TIMEOUT, PATIENCE]);
            self.world.run_for(duration);
            self.judge_exits(&deployed);
        }

        // Once all members have the next version, the log has commands of it.
        let is_final = self.change == Change::Version && deployed == self.world.members();
        let stays = self.change.is_intended() && !is_abandoned && self.world.random.one_in(2);
        if !is_final && !stays {
            self.roll_back(&deployed);
        }
        self.world.check();
        if !self.world.shape.has_store {
            self.await_last_term();
            self.crash_again();
        }
    }

    /// A crash of all members without a deployment changes nothing that a client can read.
    fn crash_again(&mut self) {
        let world = &mut self.world;
        let members = world.members();
        let program = world.hosts[0].program;
        // The other programs read that field, but do not store it.
        let has_field = matches!(
            program,
            Program::Latent { .. } | Program::Revised { form: Form::Counting, .. }
        );
        let is_uniform = has_field && members.iter().all(|it| world.hosts[*it].program == program);
        let seen = world.read_ledger(0).seen;

        members.iter().for_each(|host| world.crash(*host, Crash::Process));
        world.make_whole();
        for host in members {
            let ledger = world.read_ledger(host);
            assert!(!ledger.is_damaged, "host {host} has the state of a canary");
            assert!(!is_uniform || ledger.seen == seen, "a crash changes a result at host {host}");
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
            let reference =
                after.iter().find(|it| it.rank == Rank::Authority).map(|it| it.status.id);
            let mut followers =
                after.iter().filter(|it| reference.is_none_or(|id| id == it.status.id));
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

    /// Lets all operations end. Returns the id of the next command.
    fn settle(&mut self) -> u32 {
        let load = self.world.load;
        self.world.check();
        self.world.load = load;

        let mut oracle = self.world.oracle.borrow_mut();
        oracle.retries.clear();
        oracle.first_id + oracle.operations() as u32
    }

    fn draw_program(&mut self) -> Program {
        CANARY_UNTIL.set(u32::MAX);
        match self.change {
            Change::Version => Program::Later,
            Change::InitialState => Program::OtherInitial,
            Change::OldPanics => Program::Strict { below: self.settle() },
            Change::AllPanics => Program::Strict { below: u32::MAX },
            Change::Repair => Program::Repaired,
            Change::Results => {
                let form = self.world.random.pick(&[Form::Same, Form::Optional]);
                Program::Revised { below: self.settle(), form }
            }
            Change::AllResults => Program::Revised { below: u32::MAX, form: Form::Same },
            Change::Latent => Program::Latent { below: self.settle() },
            Change::Silent => Program::Lossy,
            Change::Wide => {
                self.world.oracle.borrow_mut().has_wide_commands = true;
                Program::Wide
            }
            Change::Reworded => Program::Reworded,
            Change::Types => {
                let forms = [Form::Optional, Form::Text, Form::Counting, Form::Counting];
                Program::Revised { below: 0, form: self.world.random.pick(&forms) }
            }
        }
    }

    /// Returns the hosts that have got the program, and whether the operator has given up before
    /// the last of them was ready.
    fn roll_out(&mut self) -> (Vec<usize>, bool) {
        let mut hosts = self.world.members();
        if self.spread == Spread::One {
            hosts = vec![self.world.random.pick(&hosts)];
        }
        if self.spread == Spread::AtOnce {
            self.switch(&hosts, self.program);
            self.await_ready(&hosts, self.program);
            return (hosts, false);
        }

        for (position, host) in hosts.iter().enumerate() {
            if self.change == Change::Silent && position == hosts.len() / 2 && position > 0 {
                self.world.write_more(3);
                CANARY_UNTIL.set(self.settle());
            }
            self.switch(&[*host], self.program);

            if hosts.len() >= 3 && self.change != Change::Version && self.world.random.one_in(8) {
                self.world.count("rollbacks in the middle of a step");
                let pause = self.world.random.below(8 * TIMEOUT);
                self.world.run_for(pause);
                // Another member with the old program may have had a command under way.
                self.may_lack_state |= hosts.len() > 3 && self.world.load.is_some();
                return (hosts[..=position].into(), true);
            }
            if !self.await_ready(&[*host], self.program) {
                self.world.count("rollouts that end at a member that is not ready");
                return (hosts[..=position].into(), false);
            }
        }
        (hosts, false)
    }

    /// Only a defective store may stay unready. If an error asks for the earlier program, all
    /// members get that once more, and are closed in order.
    fn await_ready(&mut self, hosts: &[usize], program: Program) -> bool {
        let members = self.world.members();
        let missing = |world: &World| members.iter().find_map(|it| missing_program(world, *it));
        let is_ready = |world: &World| hosts.iter().all(|it| world.hosts[*it].view().is_ready);
        let has_stopped = |world: &World| hosts.iter().any(|it| !world.hosts[*it].is_running());
        self.world.run_until(2 * PATIENCE, |it| is_ready(it) || has_stopped(it));

        if let Some(id) = missing(&self.world) {
            assert!(self.may_lack_state, "a false alarm:\n{}", self.world.describe());
            self.world.count("errors that ask for the earlier program");
            let earlier = [Program::Defective, self.program].into_iter().find(|it| it.id() == id);

            members.iter().for_each(|host| self.world.crash(*host, Crash::Process));
            self.start(&members, earlier.expect("the error names a program that has run"));
            self.world.recover("the earlier program does not help", are_ready);
            self.close_all();
            self.start(&members, program);
            self.world.recover("the members do not go on from their stored states", are_ready);
        }

        let may_fail = self.world.shape.has_store && !self.change.is_intended();
        let is_ready = is_ready(&self.world);
        assert!(is_ready || may_fail, "{hosts:?} are not ready:\n{}", self.world.describe());
        is_ready
    }

    /// No member stores its state before the verdict on a panic, so such clients have to pause.
    fn close_all(&mut self) {
        let world = &mut self.world;
        let load = world.load;
        if self.change == Change::AllPanics {
            world.load = None;
            world.run_until(30 * TIMEOUT, |world| {
                world.oracle.borrow_mut().retries.clear();
                false
            });
        }

        world.members().into_iter().for_each(|host| world.terminate(host));
        world.load = load;
    }

    /// Stops these hosts, and then starts them with a program.
    fn switch(&mut self, hosts: &[usize], program: Program) {
        let world = &mut self.world;
        let crash = world.random.pick(&[Crash::Process, Crash::Process, Crash::Power]);
        let is_orderly = world.random.one_in(3);

        if hosts == world.members() && (!is_orderly || self.change == Change::AllPanics) {
            let is_idle = world.load.is_none();
            world.run_for(if is_idle { 30 * TIMEOUT } else { 0 });
            self.may_lack_state |= !is_idle;
        }
        for host in hosts {
            if is_orderly { world.terminate(*host) } else { world.crash(*host, crash) }
        }
        self.start(hosts, program);
    }

    fn start(&mut self, hosts: &[usize], program: Program) {
        for host in hosts {
            self.world.hosts[*host].program = program;
            self.world.start(*host);
        }
    }

    /// A crash or a new disk meets the new program.
    fn disturb(&mut self, deployed: &[usize]) {
        let world = &mut self.world;
        let crash = world.random.pick(&[Crash::Process, Crash::Process, Crash::Power]);
        let host = world.random.pick(&world.members());
        let pause = world.random.below(40 * TIMEOUT);
        world.run_for(pause);

        let is_sound = self.change.is_intended() || !world.shape.has_store;
        match world.random.below(5) {
            0 | 1 if is_sound && world.members().len() >= 3 => {
                world.count("new disks under a new program");
                world.recover("not all members become ready", are_ready);
                world.lose_data(host);
            }
            2 => {
                world.count("crashes under a new program");
                let hosts = if world.random.one_in(2) { vec![host] } else { world.members() };
                hosts.iter().for_each(|host| world.crash(*host, crash));
                hosts.iter().for_each(|host| world.start(*host));
            }
            3 if is_sound => {
                world.count("snapshots and backups under a new program");
                let action = world.random.pick(&[Action::Snapshot, Action::StreamBackup]);
                let call = world.call(deployed[0], action);
                let (answer, _) = world.finish(call, RECOVERY_TIME);
                let may_fail = self.change == Change::AllPanics;
                assert!(may_fail || matches!(answer, Some(Ok(_))), "a copy ends with {answer:?}");
            }
            _ => {}
        }
    }

    /// Only a defective store stops, and says why.
    fn judge_exits(&mut self, deployed: &[usize]) {
        for host in self.world.members() {
            let Some(error) = &self.world.hosts[host].error else { continue };
            let is_defective = deployed.contains(&host) && !self.change.is_intended();
            let is_of_store = matches!(state_fault(error), Some(StateFault::Storage(..)));
            assert!(is_defective && is_of_store, "host {host} has stopped: {error}");
            self.world.count("stops at an error of a store");
        }
    }

    fn roll_back(&mut self, deployed: &[usize]) {
        self.world.count("rollbacks");
        if self.spread != Spread::InTurn || self.world.shape.has_store {
            self.switch(deployed, Program::Defective);
            self.await_ready(deployed, Program::Defective);
            return;
        }

        for (step, host) in deployed.iter().rev().enumerate() {
            if step > 0 || self.world.hosts[*host].view().is_ready {
                self.world.recover("not all members become ready", are_ready);
            }
            self.switch(&[*host], Program::Defective);
            self.await_ready(&[*host], Program::Defective);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::sample::assert_covered;
    use super::super::world::Host;
    use super::*;
    use crate::replica::WINDOW;
    use std::cell::Cell;

    const THREE_MEMBERS: Shape = Shape {
        replicas: 3,
        has_disks: true,
        is_typed: true,
        has_store: false,
        size_divisor: 1 << 12,
    };

    #[test]
    fn a_verdict_does_not_wait_for_a_proposer_that_waits_for_a_state() {
        let mut world = World::new(0, THREE_MEMBERS);
        world.use_orderings(orderings_named("slots"));
        world.make_whole();
        world.write_more(5);

        let follower = (world.hosts[0].view().leader + 1) % 3;
        poison_from_behind(&mut world, follower);
        world.write_more(5);
        world.check();
        assert!(world.oracle.borrow().coverage.contains_key("panics whose proposer is behind"));
    }

    /// An idle cluster in which host 0 has a new program, and host 1 has just started with it.
    fn before_a_hand_over(ordering: &str) -> World {
        let mut world = World::new(0, THREE_MEMBERS);
        world.use_orderings(orderings_named(ordering));
        world.make_whole();
        world.write_more(5);
        world.check();

        for host in [0, 1] {
            world.recover("not all members become ready", are_ready);
            world.terminate(host);
            world.hosts[host].program = Program::Repaired;
            world.start(host);
        }
        world
    }

    /// How many events the simulation needs until a member has applied the hand-over.
    fn events_until_hand_over(ordering: &str) -> u64 {
        let mut world = before_a_hand_over(ordering);
        let is_handed_over = |host: &Host| host.view().reference == Some(Program::Repaired.id());

        let events = Cell::new(0);
        let has_happened = world.run_until(PATIENCE, |world| {
            events.update(|count| count + 1);
            world.hosts.iter().any(is_handed_over)
        });
        assert!(has_happened, "no member hands over:\n{}", world.describe());
        events.get() - 1
    }

    /// Hosts 1 and 0 get the earlier program after so many events, and clients write at once.
    fn roll_back_after(events: u64, ordering: &str, crash: Option<Crash>) {
        let mut world = before_a_hand_over(ordering);
        let left = Cell::new(events);
        world.run_until(PATIENCE, |_| left.replace(left.get().saturating_sub(1)) == 0);

        for host in [1, 0] {
            match crash {
                Some(crash) => world.crash(host, crash),
                None => world.terminate(host),
            }
            world.hosts[host].program = Program::Defective;
            world.start(host);
        }
        world.load = Some(MS);
        world.check();
    }

    /// The new program has answered nothing, so no member may stop and ask for it.
    #[test]
    #[ignore = "slow"]
    fn no_command_follows_a_hand_over_that_a_rollback_has_overtaken() {
        for ordering in ["slots", "stable_log"] {
            let events = events_until_hand_over(ordering);
            for crash in [None, Some(Crash::Process), Some(Crash::Power)] {
                for lead in [5, 12, 20] {
                    roll_back_after(events - lead, ordering, crash);
                }
            }
        }
    }

    /// The others copy no state during an inquiry, and their inquiries wait for a member that answers.
    #[test]
    #[ignore = "slow"]
    fn a_member_that_is_refused_a_copy_still_gets_the_log() {
        let mut world = World::new(0, Shape { size_divisor: 1 << 8, ..THREE_MEMBERS });
        world.use_orderings(orderings_named("stable_log"));
        world.hosts.iter_mut().for_each(|host| host.program = Program::Strict { below: u32::MAX });
        world.make_whole();
        world.await_handles();
        world.load = Some(MS);
        world.run_for(2 * TIMEOUT);

        world.crash(2, Crash::Process);
        world.hosts[2].program = Program::Defective;
        world.start(2);
        world.run_for(TIMEOUT);

        // It misses more slots than one answer has.
        world.network.borrow_mut().break_links(&[(0, 2), (1, 2)]);
        let end = world.hosts[2].view().applied + 3 * WINDOW;
        assert!(world.run_until(PATIENCE, |world| world.hosts[0].view().applied > end));
        world.network.borrow_mut().break_links(&[]);
        (0..2).for_each(|other| world.network.borrow_mut().reset_connections(2, other));

        let has_log = world.run_until(10 * TIMEOUT, |world| world.hosts[2].view().applied > end);
        assert!(has_log, "host 2 stays before slot {end}:\n{}", world.describe());
        assert!(world.run_until(PATIENCE, are_ready), "{}", world.describe());
    }

    #[test]
    fn the_last_read_is_repeated_if_it_finds_that_a_cache_differs() {
        let mut world = World::new(0, THREE_MEMBERS);
        world.use_orderings(orderings_named("slots"));
        world.make_whole();
        world.write_more(5);
        world.check();

        world.terminate(2);
        world.hosts[2].program = Program::Reworded;
        world.start(2);
        world.recover("not all members become ready", are_ready);

        for _ in 0..20 {
            world.write_more(1);
            world.load = None;
            world.read_ledger(2);
        }
        assert!(
            world.oracle.borrow().coverage.contains_key("last reads from a cache that differs")
        );
    }

    #[test]
    #[ignore = "slow"]
    fn no_deployment_changes_an_acknowledged_result() {
        let events = [
            "rollbacks",
            "deployments after a snapshot",
            "new disks under a new program",
            "crashes under a new program",
            "rollbacks in the middle of a step",
            "snapshots and backups under a new program",
            "errors that ask for the earlier program",
            "panics beside a loss",
        ];
        assert_covered(&events, (12, 200), |seed| {
            let again = format!("to repeat: log-canaries deployment {seed}");
            std::panic::catch_unwind(|| run_deployment(seed, false)).expect(&again)
        });
    }
}
