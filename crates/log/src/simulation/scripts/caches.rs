//! Scripts about deployments after which no member has the state of the reference program. For
//! example, all members crash and get a new program.

use crate::OperationError;
use crate::injected_bug::Bug;
use crate::machine::programs::{ProgramReport, Rank};
use crate::operation::Action;
use crate::simulation::TIMEOUT;
use crate::simulation::ledger::{Form, Program};
use crate::simulation::operator::RECOVERY_TIME;
use crate::simulation::script::{SHORT, assert_executed_once, detects, reach_report, write_padded};
use crate::simulation::world::{Crash, Shape, World};

/// Three members that have executed a command, and whose operator accepts replays.
fn with_consent(shape: Shape) -> World {
    let mut world = World::whole(shape);
    world.accepts_replays = true;
    world.await_handles();
    write_padded(&mut world, 0, SHORT);
    world
}

#[track_caller]
fn reach_program(
    world: &mut World,
    host: usize,
    situation: &str,
    holds: fn(ProgramReport) -> bool,
) {
    reach_report(world, host, situation, |beat| beat.program.is_some_and(holds));
}

/// Two members get different programs, so the third has no majority to hand over to.
#[test]
#[ignore = "slow"]
fn caches_without_disks_refuse_a_backup_and_recover() {
    let mut world = with_consent(Shape { has_disks: false, ..Shape::TYPED });
    let programs = [Program::Repaired, Program::Revised { below: 0, form: Form::Same }];
    for (host, program) in (1..).zip(programs) {
        world.hosts[host].program = program;
        world.lose_data(host);
        world.await_handles();
    }
    write_padded(&mut world, 0, SHORT);
    for host in [1, 2] {
        reach_program(&mut world, host, "the state is a cache", |it| it.rank < Rank::Predecessor);
    }

    world.crash(0, Crash::Process);
    let call = world.call(1, Action::StreamBackup);
    let (answer, _) = world.finish(call, 100 * TIMEOUT);
    let Some(Err(OperationError::CopyFailed(why))) = answer else {
        panic!("the backup ends with {answer:?}")
    };
    assert!(why.contains("only a cache"), "{why}");

    world.hosts[0].program = Program::Repaired;
    world.await_handles();
    write_padded(&mut world, 0, SHORT);
    assert_executed_once(&mut world, 0);
}

/// The new program has another initial state, so the empty member cannot replay the log. That state
/// counts as exact, but its member waits for a copy itself.
#[test]
#[ignore = "slow"]
fn an_empty_member_does_not_hold_up_a_replay_with_consent() {
    detects(Bug::EmptySourceAwaited, "no member adopts its replayed state", || {
        let mut world = with_consent(Shape::TYPED);
        write_padded(&mut world, 0, SHORT);
        world.hosts.iter_mut().for_each(|host| host.program = Program::OtherInitial);
        (0..3).for_each(|host| world.crash(host, Crash::Process));
        (0..2).for_each(|host| world.start(host));
        for host in [0, 1] {
            reach_program(&mut world, host, "the log is replayed", |it| it.rank == Rank::Replayed);
        }

        world.lose_data(2);
        reach_program(&mut world, 2, "the empty member seems to have an exact state", |it| {
            it.term == 0 && it.rank >= Rank::Exact
        });

        let has_adopted =
            |world: &World| world.hosts[0].view().reference == Some(Program::OtherInitial.id());
        let has_adopted = world.run_until(RECOVERY_TIME / 2, has_adopted);
        assert!(has_adopted, "no member adopts its replayed state");
        assert_executed_once(&mut world, 2);
    });
}
