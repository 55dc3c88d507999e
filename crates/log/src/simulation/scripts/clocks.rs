//! Scripts about the clock of the log, which must not gain on true time. For example, all members
//! restart after their wall clocks were set forward. The [oracle](crate::simulation::true_time)
//! takes each write for the grant of a lease, and judges it by the time of the later ones.

use crate::injected_bug::Bug;
use crate::journal::AHEAD;
use crate::simulation::script::{
    Client, HEARTBEAT_TIME, after_one_write, detects, drop_messages_of, find_frame, increment,
    new_increment, pause, resume, settle, unstarted,
};
use crate::simulation::system::START;
use crate::simulation::world::{Crash, Shape, World};
use crate::simulation::{MS, TIMEOUT};

const ENDS_EARLY: &str = "a lease ends early";
/// What a fault could add to a clock. No script needs that much time otherwise.
const GAP: u64 = 1000 * TIMEOUT;

/// Whether the clock of the log at `host` includes the [`GAP`]. `None` while it does not run.
fn counts_gap(world: &World, host: usize) -> Option<bool> {
    let time = world.hosts[host].view().log_time?;
    Some(time + GAP / 2 / MS > START + world.now() / MS)
}

/// A client that has sent an increment.
fn incrementing(world: &World, host: usize) -> Client {
    Client::writing(world, host, new_increment(world).id)
}

/// A cluster whose journals have a timed slot. Without one, a restart takes the time from the wall
/// clocks. That needs two writes, because a decision is stored only with a later vote.
fn with_stored_time(shape: Shape) -> World {
    let mut world = after_one_write(unstarted(shape));
    increment(&mut world, 0);
    settle(&mut world);
    world
}

/// Host 2 is paused while the others have no power for [`GAP`]. They cannot measure that time, so
/// the clock of host 2 is ahead of theirs. Host 2 stays paused, with readings of their old clocks.
///
/// The state is bare. A handle would read through the log, and so set the clock of host 2 back.
fn with_host_2_ahead() -> World {
    let mut world = with_stored_time(Shape::BARE);
    world.run_for(HEARTBEAT_TIME);

    pause(&world, 2);
    (0..2).for_each(|host| world.crash(host, Crash::Power));
    world.run_for(GAP);

    (0..2).for_each(|host| world.start(host));
    world.reach("hosts 0 and 1 serve, and leave the downtime out", |world| {
        (0..2)
            .all(|host| world.hosts[host].view().is_ready && counts_gap(world, host) == Some(false))
    });
    world
}

/// Asks for a transfer to `successor`, and runs until the next term has begun there.
fn transfer_to(world: &mut World, successor: usize) {
    let term_start = world.hosts[successor].view().term_start;
    world.hand_over_to(successor);
    world.reach("another term has begun", |world| {
        let view = world.hosts[successor].view();
        let has_begun = view.term_start > term_start && view.applied >= view.term_start;
        has_begun && view.live_instances == 0
    });
}

/// Runs for `duration`, in which all messages of `slot` are lost.
fn run_without(world: &mut World, slot: u64, duration: u64) {
    world.run_until(duration, |world| {
        drop_messages_of(world, slot);
        false
    });
}

/// Host 2 resumes, applies all that host 0 has, and then times a write.
fn write_under_host_2(world: &mut World) {
    let applied = world.hosts[0].view().applied;
    resume(world, 2);
    world.reach("host 2 has caught up", |world| {
        let view = world.hosts[2].view();
        view.is_ready && view.applied >= applied
    });

    transfer_to(world, 2);
    world.assert_reached("host 2 leads", world.leader_at(2) == 2);
    increment(world, 2);
}

#[test]
#[ignore = "slow"]
fn wall_clocks_that_are_set_during_a_downtime_end_no_lease() {
    detects(Bug::DowntimeByWall, ENDS_EARLY, || {
        let mut world = with_stored_time(Shape::TYPED);
        for host in 0..3 {
            world.crash(host, Crash::Process);
            world.hosts[host].skew = GAP / MS;
        }

        world.await_handles();
        increment(&mut world, 0);
    });
}

#[test]
#[ignore = "slow"]
fn a_batch_is_timed_after_its_commands_have_arrived() {
    detects(Bug::StaleStamp, ENDS_EARLY, || {
        let mut world = after_one_write(unstarted(Shape::BARE));

        // Heartbeats make the leader read its clock, so its last reading has another age each time.
        for _ in 0..10 {
            world.run_for(HEARTBEAT_TIME / 10);
            increment(&mut world, 0);
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_reading_that_arrives_during_a_stall_does_not_count_the_stall_again() {
    detects(Bug::StallCountsTwice, ENDS_EARLY, || {
        let mut world = after_one_write(unstarted(Shape::BARE));

        // The leader asks host 1 before its stall, and host 1 reads its clock at the end of that.
        pause(&world, 1);
        world.run_for(HEARTBEAT_TIME);
        pause(&world, 0);
        world.run_for(HEARTBEAT_TIME);
        resume(&world, 1);
        world.run_for(TIMEOUT);

        resume(&world, 0);
        settle(&mut world);
        increment(&mut world, 0);
    });
}

#[test]
#[ignore = "slow"]
fn the_clock_of_a_follower_goes_back_to_the_commands_that_it_applies() {
    detects(Bug::FollowerKeepsGain, ENDS_EARLY, || {
        let mut world = with_host_2_ahead();
        increment(&mut world, 0);
        write_under_host_2(&mut world);
    });
}

#[test]
#[ignore = "slow"]
fn a_reading_from_before_the_last_command_is_not_followed() {
    detects(Bug::OldReadingFollowed, ENDS_EARLY, || {
        let mut world = with_host_2_ahead();
        increment(&mut world, 0);

        // Host 2 keeps the reading that host 1 has sent before the power failure.
        world.crash(1, Crash::Process);
        write_under_host_2(&mut world);
    });
}

#[test]
#[ignore = "slow"]
fn a_new_leader_times_no_batch_before_it_has_applied_those_of_the_last_one() {
    detects(Bug::TimedBeforeApplied, ENDS_EARLY, || {
        let mut world = with_host_2_ahead();

        // In the slots that it has reserved before its restart, a leader may not propose at once.
        let reserved = world.hosts[2].view().applied + AHEAD;
        while world.hosts[0].view().applied <= reserved {
            let follower = 1 - world.leader_at(0);
            transfer_to(&mut world, follower);
            world.run_for(2 * TIMEOUT);
        }
        let leader = world.leader_at(0);
        let follower = 1 - leader;
        let election = world.hosts[leader].view().applied;
        let grant = election + 1;

        // The leader proposes in two slots and dies. Only its second proposal gets a vote.
        incrementing(&world, leader);
        world.reach("the first proposal is lost", |world| drop_messages_of(world, election));
        incrementing(&world, leader);
        world.reach("the second proposal arrives", |world| {
            drop_messages_of(world, election);
            find_frame(world, |frame| frame.to == follower && frame.is_about(grant)).is_some()
        });
        world.crash(leader, Crash::Process);
        run_without(&mut world, election, TIMEOUT / 10);

        // Whichever member is elected, its clock is ahead, and it lacks the second slot.
        resume(&world, 2);
        world.reach("the follower has the clock of host 2", |world| {
            drop_messages_of(world, grant);
            [follower, 2].into_iter().all(|host| counts_gap(world, host) == Some(true))
        });
        let clients = [follower, 2].map(|host| incrementing(&world, host));
        world.reach("the first slot elects another leader", |world| {
            drop_messages_of(world, grant);
            let views = [follower, 2].map(|host| world.hosts[host].view());
            views.iter().all(|view| view.applied == grant && view.leader != leader)
        });
        run_without(&mut world, grant, TIMEOUT / 5);

        let counts = clients.map(|client| client.await_answer(&mut world));
        let is_executed = matches!(counts, [4, 5] | [5, 4]);
        world.assert_reached("the second proposal precedes these writes", is_executed);
    });
}
