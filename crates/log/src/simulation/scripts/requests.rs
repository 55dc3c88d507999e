//! Scripts about the requests of a handle: cancellations, retries and subscriptions. For example,
//! an attempt that has waited for hours at a paused member must not repeat its command.

use crate::injected_bug::Bug;
use crate::simulation::absence::{HOUR, Order};
use crate::simulation::ledger::{Command, ID_LIFETIME, Program};
use crate::simulation::operator::RECOVERY_TIME;
use crate::simulation::script::{
    TWICE, await_voter, compact, detects, increment, pause, single, unjudged, unstarted, write,
};
use crate::simulation::world::{Shape, World};
use crate::simulation::{MS, TIMEOUT};
use crate::state::command::FORGOTTEN;
use crate::{RequestError, SubscriptionError};
use heardof_sim::platform::Cut;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// The member that is paused.
const AWAY: usize = 2;

#[test]
fn a_cancelled_request_is_not_executed() {
    detects(Bug::CancelIgnored, "a cancelled request is executed", || {
        let mut world = single(Shape::TYPED);
        write(&mut world, 0, [1]);

        let command = Command { id: 2, amount: 1, ..Command::default() };
        let outcome = world.handle(0).expect("host 0 has answered").submit(None, command).cancel();
        world.assert_reached("the request is cancelled", outcome == Err(RequestError::Cancelled));

        write(&mut world, 0, [3]);
        assert_eq!(world.read_ledger(0).executed, [1, 3], "a cancelled request is executed");
    });
}

#[test]
#[ignore = "slow"]
fn a_read_does_not_run_after_its_caller_has_given_up() {
    detects(Bug::ExpiredReadRuns, "an expired read has run", || {
        let mut world = unjudged(Shape::TYPED);
        write(&mut world, 2, [1]);
        world.cut(RECOVERY_TIME, Cut::Isolate(2));

        let has_run = Arc::new(AtomicBool::new(false));
        let log = world.handle(2).expect("host 2 has answered");
        let read = log.read_unless_dropped(0, has_run.clone());
        let outcome = world.wait_for(2, read, TIMEOUT);
        world.assert_reached("the caller gives up while the read waits", outcome.is_none());

        world.calm();
        assert_eq!(world.read_ledger(2).executed, [1]);
        assert!(!has_run.load(Ordering::Relaxed), "an expired read has run");
    });
}

/// A cluster whose log has a time, which the first slot starts.
fn with_running_clock() -> World {
    let mut world = World::whole(Shape::TYPED);
    world.await_handles();
    increment(&mut world, AWAY);
    world
}

/// Lets the time of the log advance by more than `duration`, without the paused member.
fn pass_log_time(world: &mut World, duration: u64) {
    let log_time = |world: &World| world.hosts[0].view().applied_clock.0 * MS;
    let end = log_time(world) + duration;

    // The second slot ends the grace period of what the first one finds expired.
    for downtime in [duration + HOUR, HOUR] {
        world.freeze(downtime);
        increment(world, 0);
    }
    world.assert_reached("the time of the log has advanced", log_time(world) > end);
}

/// Resumes the paused member, and asserts that the command with this id stays executed once.
fn assert_once_after_return(world: &mut World, id: u32) {
    world.calm();
    increment(world, AWAY);

    let executed = world.read_ledger(AWAY).executed;
    let count = executed.iter().filter(|found| **found == id).count();
    assert_ne!(count, 0, "command {id} is lost: {executed:?}");
    assert_eq!(count, 1, "host {AWAY} {TWICE}: {executed:?}");
}

#[test]
#[ignore = "slow"]
fn an_attempt_that_outlives_its_id_is_not_executed_again() {
    detects(Bug::LateAttemptRuns, TWICE, || {
        let mut world = with_running_clock();
        pause(&world, AWAY);
        let order = world.order(0, 1);
        let late = world.attempt(AWAY, &order);
        let first = world.execute(0, &order);

        pass_log_time(&mut world, ID_LIFETIME.as_nanos() as u64);
        assert_once_after_return(&mut world, order.command.id);

        let outcome = world.wait_for(AWAY, late, RECOVERY_TIME).expect("a late attempt ends");
        let allowed = [Ok(first), Err(RequestError::TooOld), Err(RequestError::Unknown)];
        assert!(allowed.contains(&outcome), "a late attempt ends with {outcome:?}");
    });
}

#[test]
#[ignore = "slow"]
fn a_program_that_the_log_has_forgotten_does_not_submit_again() {
    detects(Bug::ForgottenResubmitted, TWICE, || {
        let mut world = with_running_clock();

        // The others execute a command of a member that does not hear of it.
        world.cut(RECOVERY_TIME, Cut::Deaf(AWAY));
        let command = world.order(0, 1).command;
        let open = world.handle(AWAY).expect("the member has answered").propose(command);
        let outcome = world.wait_for(AWAY, open, TIMEOUT);
        pause(&world, AWAY);
        let is_executed = world.read_ledger(0).executed.contains(&command.id);
        world.assert_reached("an executed command is open", is_executed && outcome.is_none());
        pass_log_time(&mut world, 2 * FORGOTTEN * MS);

        // Within an epoch, the session of a replica would keep a second copy out.
        let joiner = world.add_host(true);
        world.oracle.borrow_mut().joiners.insert(joiner, None);
        world.contact = Some(0);
        world.start(joiner);
        await_voter(&mut world, joiner);
        compact(&mut world, &[0, 1, joiner]);

        assert_once_after_return(&mut world, command.id);
    });
}

#[test]
fn a_reused_id_is_noticed_although_the_commands_have_the_same_values() {
    detects(Bug::CommandsByPosition, "a command gets the answer of another one", || {
        // This program leaves zeros out, so only the name of a field tells the two commands apart.
        let mut world = unstarted(Shape { replicas: 1, ..Shape::TYPED });
        world.hosts[0].program = Program::Extended { added: None };
        world.await_handles();
        let order = world.order(0, 1);
        world.execute(0, &order);

        let other = Order { command: Command { key: 1, amount: 0, ..order.command }, ..order };
        let outcome = world.outcome(0, &other);
        assert_eq!(
            outcome,
            Err(RequestError::IdReused),
            "a command gets the answer of another one"
        );
    });
}

#[test]
fn a_subscriber_is_told_of_the_entries_that_a_snapshot_has_replaced() {
    detects(Bug::GapUnreported, "a subscriber misses a command unawares", || {
        let mut world = single(Shape::TYPED);
        world.kept_entries = Some(usize::MAX);
        write(&mut world, 0, [1]);
        let position = world.last_position().expect("host 0 has answered");
        write(&mut world, 0, [2]);
        compact(&mut world, &[0]);
        write(&mut world, 0, [3]);

        let mut feed = world.handle(0).expect("host 0 has answered").subscribe(position);
        // Entries are released once the replica has answered a read.
        world.read_ledger(0);
        let next = feed();
        let is_told = matches!(next, Err(SubscriptionError::Lagged { .. }));
        assert!(is_told, "a subscriber misses a command unawares: {next:?}");
    });
}
