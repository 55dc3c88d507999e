//! Scripts about changes of the program, and about commands that panic. For example, a repaired
//! program must not execute a command whose client was told of a panic.

use crate::injected_bug::Bug;
use crate::operation::Action;
use crate::platform::environment::lock;
use crate::simulation::TIMEOUT;
use crate::simulation::ledger::{CANARY_UNTIL, Command, Form, Ledger, Program};
use crate::simulation::operator::state_fault;
use crate::simulation::script::{
    HEARTBEAT_TIME, LOST, after_one_write, assert_no_error, await_outcome, check_writes, detects,
    increment, launch_with, mend_links, new_increment, propose, restart, settle, stall_connections,
    unstarted,
};
use crate::simulation::world::{Crash, Shape, World};
use crate::state::fault::StateFault;

/// A single replica can get no copy of the state, so it depends on its journal.
const ALONE: Shape = Shape { replicas: 1, ..Shape::TYPED };
/// Every command adds one more than with the other programs.
const REVISED: Program = Program::Revised { below: u32::MAX, form: Form::Same };

/// Kills the replica of `host`, and starts it with `program`.
fn deploy(world: &mut World, host: usize, program: Program) {
    world.hosts[host].program = program;
    restart(world, host, Crash::Process);
}

/// The same for a member of three, which then has the state of the others.
fn roll_out(world: &mut World, host: usize, program: Program) {
    deploy(world, host, program);
    settle(world);
}

fn await_reference(world: &mut World, program: Program) {
    world.reach("the new program is the reference", |world| {
        world.hosts.iter().all(|host| host.view().reference == Some(program.id()))
    });
}

/// Runs until the replica of `host` has opened, and asserts that it has not stopped instead.
fn await_handle(world: &mut World, host: usize) {
    world.reach("the replica has opened or stopped", |world| {
        !world.hosts[host].is_running() || world.handle(host).is_some()
    });
    assert_no_error(world);
}

/// Runs until host 0 serves or has stopped. Returns the fault that has stopped it.
fn await_start(world: &mut World) -> Option<&StateFault> {
    world.reach("host 0 is ready or has stopped", |world| {
        !world.hosts[0].is_running() || world.hosts[0].view().is_ready && world.handle(0).is_some()
    });
    let error = world.hosts[0].error.as_ref()?;
    Some(state_fault(error).unwrap_or_else(|| panic!("host 0 has stopped: {error}")))
}

/// Asserts that a linearizable read of the counter 0 returns `sum`.
#[track_caller]
fn assert_sum(world: &mut World, host: usize, sum: u32) {
    let found = world.read_ledger(host).answer(0).sum;
    assert!(found == sum, "host {host} reads {found} instead of {sum}");
}

/// A program that starts with the counter 0 at 100, for example because of a setting.
fn pass_other_initial_state(world: &mut World) {
    launch_with(world, |launch| launch.typed(Ledger::initial(Program::OtherInitial)));
}

/// Executes a command on which only [`Program::Repaired`] does not panic.
fn write_poisoned(world: &mut World, host: usize) {
    let mut order = world.order(0, 1);
    order.command.is_poisoned = true;
    world.execute(host, &order);
}

/// A cluster of [`Program::Repaired`] after one write.
fn repaired(shape: Shape) -> World {
    let mut world = unstarted(shape);
    world.hosts.iter_mut().for_each(|host| host.program = Program::Repaired);
    after_one_write(world)
}

#[test]
fn a_restart_replays_the_log_from_the_founding_state() {
    detects(Bug::FoundingUnstored, "host 0 reads 101 instead of 1", || {
        let mut world = after_one_write(unstarted(ALONE));
        world.crash(0, Crash::Process);
        let names = lock(&world.hosts[0].volume).names();
        let has_snapshot = names.iter().any(|name| name.starts_with("snapshot"));
        world.assert_reached("the replay begins at slot 0", !has_snapshot);

        pass_other_initial_state(&mut world);
        world.start(0);
        assert_sum(&mut world, 0, 1);
    });
}

#[test]
#[ignore = "slow"]
fn a_replica_without_data_does_not_replay_the_log_from_another_initial_state() {
    detects(Bug::FoundingUnshared, "the state differs from that of a majority", || {
        let mut world = after_one_write(unstarted(Shape::TYPED));

        pass_other_initial_state(&mut world);
        world.lose_data(2);
        await_handle(&mut world, 2);

        // The heartbeats compare the states.
        world.run_for(HEARTBEAT_TIME);
        assert_no_error(&world);
        assert_sum(&mut world, 2, 1);
    });
}

#[test]
fn a_program_that_cannot_decode_an_acknowledged_command_stops() {
    detects(Bug::UndecodableSkipped, LOST, || {
        let mut world = after_one_write(unstarted(ALONE));
        world.accepts_replays = true;

        deploy(&mut world, 0, Program::OtherCommands);
        let is_refused = matches!(await_start(&mut world), Some(StateFault::Command { .. }));
        if is_refused {
            deploy(&mut world, 0, Program::Defective);
        }
        check_writes(&mut world, 0);
        world.assert_reached("the new program has met the command", is_refused);
    });
}

#[test]
fn a_program_does_not_replay_the_commands_of_another_one_without_consent() {
    detects(Bug::ReplayUnchecked, "host 0 reads 2 instead of 1", || {
        let mut world = after_one_write(unstarted(ALONE));

        deploy(&mut world, 0, REVISED);
        let is_refused = matches!(await_start(&mut world), Some(StateFault::Unreplayable(_)));
        if is_refused {
            deploy(&mut world, 0, Program::Defective);
        }
        assert_sum(&mut world, 0, 1);
        world.assert_reached("the new program has found no stored state", is_refused);
    });
}

#[test]
fn a_repaired_program_leaves_out_a_command_that_has_panicked() {
    detects(Bug::PanicUnrecorded, "host 0 reads 3 instead of 2", || {
        let mut world = after_one_write(unstarted(ALONE));
        let has_panicked = world.poison(0);
        world.assert_reached("the client is told of the panic", has_panicked);
        increment(&mut world, 0);

        world.accepts_replays = true;
        deploy(&mut world, 0, Program::Repaired);
        assert_sum(&mut world, 0, 2);
    });
}

#[test]
fn a_replay_does_not_leave_out_a_command_that_an_earlier_run_has_answered() {
    detects(Bug::SuspectsIgnored, LOST, || {
        let mut world = repaired(ALONE);
        write_poisoned(&mut world, 0);

        world.accepts_replays = true;
        deploy(&mut world, 0, Program::Defective);
        world.reach("host 0 has stopped, or its program is the reference", |world| {
            let host = &world.hosts[0];
            !host.is_running() || host.view().reference == Some(Program::Defective.id())
        });
        let is_refused = matches!(await_start(&mut world), Some(StateFault::MayBeAnswered { .. }));
        if is_refused {
            deploy(&mut world, 0, Program::Repaired);
        }
        check_writes(&mut world, 0);
        world.assert_reached("the command has panicked in the replay", is_refused);
    });
}

#[test]
#[ignore = "slow"]
fn no_snapshot_lacks_a_command_that_waits_for_its_verdict() {
    detects(Bug::DoubtfulStateCopied, "panics here, but another replica has executed it", || {
        let mut world = repaired(Shape::TYPED);

        // The command panics at host 2 alone, as for lack of a resource. No member hears that.
        world.hosts[2].program = Program::Defective;
        world.network.borrow_mut().break_links(&[(2, 0), (2, 1)]);
        write_poisoned(&mut world, 0);
        world.reach("the command has panicked at host 2", |world| {
            let metrics = world.handle(2).map(|log| log.metrics());
            metrics.and_then(|metrics| metrics.get("commands_panicked_total")) == Some(1)
        });

        let call = world.call_handle(2, Action::Snapshot).expect("host 2 is open");
        world.finish(call, 4 * TIMEOUT);
        deploy(&mut world, 2, Program::Repaired);
        mend_links(&world);

        await_handle(&mut world, 2);

        // A read waits for the verdict.
        let read = world.handle(2).expect("host 2 is open").read(0);
        if await_outcome(&mut world, 2, read).is_err() {
            world.reach("host 2 has stopped", |world| !world.hosts[2].is_running());
        }
        assert_no_error(&world);
        check_writes(&mut world, 2);
    });
}

#[test]
#[ignore = "slow"]
fn a_new_version_is_not_proposed_while_a_member_lacks_it() {
    detects(Bug::NewestVersionProposed, "the log has commands of version 2", || {
        let mut world = after_one_write(unstarted(Shape::TYPED));
        roll_out(&mut world, 2, Program::Later);
        roll_out(&mut world, 1, Program::Later);
        await_reference(&mut world, Program::Later);

        increment(&mut world, 1);
        let applied = world.hosts[1].view().applied;
        world.reach("the old program has met the command", |world| {
            !world.hosts[0].is_running() || world.hosts[0].view().applied >= applied
        });
        assert_no_error(&world);
        check_writes(&mut world, 0);
    });
}

#[test]
#[ignore = "slow"]
fn the_cache_of_a_canary_does_not_become_the_reference_state() {
    detects(Bug::CachePromoted, "host 2 has the state of the canary", || {
        let mut world = after_one_write(unstarted(Shape::TYPED));
        CANARY_UNTIL.set(u32::MAX);
        roll_out(&mut world, 2, Program::Lossy);

        increment(&mut world, 0);
        let is_damaged = world.read_ledger(2).is_damaged;
        world.assert_reached("the canary has damaged its cache", is_damaged);

        CANARY_UNTIL.set(0);
        roll_out(&mut world, 1, Program::Lossy);
        await_reference(&mut world, Program::Lossy);
        increment(&mut world, 2);
        for host in [2, 1, 0] {
            assert!(!world.read_ledger(host).is_damaged, "host {host} has the state of the canary");
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_read_sees_a_cache_only_as_far_as_an_authority_has_confirmed_it() {
    detects(Bug::AnswersUnconfirmed, "the canary reads 3 instead of 2", || {
        let mut world = after_one_write(unstarted(Shape::TYPED));
        roll_out(&mut world, 2, REVISED);

        // The decision arrives in a frame, and so overtakes the comparison of the answers.
        stall_connections(&world, 10 * TIMEOUT);
        increment(&mut world, 0);
        let applied = world.hosts[0].view().applied;
        world.reach("the canary has the write", |world| world.hosts[2].view().applied >= applied);
        let is_uncompared = world.hosts[2].view().differences == 0;
        world.assert_reached("the answers are not compared yet", is_uncompared);

        let read = world.handle(2).expect("host 2 is open").read_stale();
        match await_outcome(&mut world, 2, read).map(|stale| stale.value.sum) {
            Ok(found) => assert!(found == 2, "the canary reads {found} instead of 2"),
            Err(error) => assert_eq!(error, crate::Error::Unknown),
        }
        world.reach("the answers differ", |world| world.hosts[2].view().differences > 0);
        assert_sum(&mut world, 2, 2);
    });
}

#[test]
#[ignore = "slow"]
fn a_command_that_only_a_canary_can_decode_stops_no_member() {
    detects(Bug::CommandsUnpassed, "cannot decode a command", || {
        let mut world = after_one_write(unstarted(Shape::TYPED));
        roll_out(&mut world, 2, Program::Wide);

        let command = std::iter::repeat_with(|| new_increment(&world)).find(Command::is_wide);
        let request = propose(&world, 2, command.expect("the ids do not end"));
        let answer = world.wait_for(2, request, 20 * TIMEOUT);
        assert_no_error(&world);
        assert!(
            matches!(answer, Some(Err(crate::Error::Refused(_)))),
            "the write ends with {answer:?}"
        );

        increment(&mut world, 0);
        assert_sum(&mut world, 2, 2);
    });
}
