//! Scripts about votes, the log and snapshots. For example, a write survives the power failure of
//! both members that have voted for it.

use crate::injected_bug::Bug;
use crate::platform::environment::lock;
use crate::replica::WINDOW;
use crate::simulation::TIMEOUT;
use crate::simulation::lockstep::Recordings;
use crate::simulation::script::{
    Client, HEARTBEAT_TIME, LOST, OBSERVATION_TIME, STALE, TWICE, applied, assert_executed,
    assert_ledger, assert_no_stale_read, compact, detects, isolate, live_instances,
    lose_unsynced_writes, mend_links, outrun_host_2, restart, settle, snapshot, stall_connections,
    transfer_leadership, unstarted, write,
};
use crate::simulation::world::{Crash, Shape, World};
use heardof_sim::platform::{Limits, SyncFault};

/// Three idle members, of which host 0 leads.
fn idle(shape: Shape) -> World {
    let mut world = World::whole(shape);
    finish_start(&mut world);
    world
}

/// A replica holds its first requests back until it knows that it is not behind.
fn finish_start(world: &mut World) {
    world.run_for(HEARTBEAT_TIME);
    (0..3).for_each(|host| _ = Client::reading(world, host).await_answer(world));

    settle(world);
    world.assert_reached("host 0 leads", world.leader_at(0) == 0);
}

/// Waits until a host has written its next vote.
fn await_vote(world: &mut World, host: usize) {
    let syncs = |world: &World| lock(&world.hosts[host].volume).syncs;
    let before = syncs(world);
    world.reach(&format!("host {host} has voted"), |world| {
        live_instances(world, host) > 0 && syncs(world) > before
    });
}

/// Hosts 0 and 1 lose power. Host 1 goes on with host 2, which has missed the last writes.
fn continue_from_votes_of_host_1(world: &mut World) {
    (0..2).for_each(|host| lose_unsynced_writes(world, host));
    (1..3).for_each(|host| world.start(host));
}

#[test]
#[ignore = "slow"]
fn a_vote_survives_a_power_failure() {
    detects(Bug::VoteUnkept, LOST, || {
        let mut world = idle(Shape::BARE);
        world.suspend_oracle();
        world.crash(2, Crash::Process);

        write(&mut world, 0, [1]);
        world.assert_reached(
            "only host 0 has the decision",
            applied(&world, 1) < applied(&world, 0),
        );
        continue_from_votes_of_host_1(&mut world);

        write(&mut world, 2, [2]);
        assert_ledger(&mut world, 2, 1..=2);
    });
}

#[test]
#[ignore = "slow"]
fn a_vote_waits_for_the_sync_on_the_worker() {
    detects(Bug::VoteUnsynced, LOST, || {
        // At this scale, the write of one vote is long enough for the worker.
        let mut world = idle(Shape { size_divisor: 1 << 9, ..Shape::BARE });
        world.suspend_oracle();
        world.crash(2, Crash::Process);

        // A worker syncs a vote only while another slot is open, so the messages take some time.
        let delay = TIMEOUT / 10;
        world.network.borrow_mut().weather.min_delay = delay;
        Client::writing(&world, 0, 1);
        world.run_for(delay / 2);
        let second = Client::writing(&world, 0, 2);

        await_vote(&mut world, 1);
        world.hosts[1].machine.limits.set(Limits { sync: 2 * TIMEOUT, ..Limits::default() });
        world
            .reach("a worker syncs the second vote", |world| world.hosts[1].process().is_syncing());
        second.await_answer(&mut world);

        continue_from_votes_of_host_1(&mut world);
        world.calm();
        write(&mut world, 2, [3]);
        assert_ledger(&mut world, 2, 1..=3);
    });
}

/// Two votes of one phase would be a tie, which the order of the voters breaks. So both are tried.
#[test]
#[ignore = "slow"]
fn a_restarted_leader_proposes_in_a_later_phase() {
    detects(Bug::SamePhase, "applies another value", || {
        for (first_voter, second_voter) in [(1, 2), (2, 1)] {
            let mut world = idle(Shape::BARE);
            let slot = applied(&world, 0);

            // One member gets the proposal. The leader loses power before its vote is durable.
            world.network.borrow_mut().break_links(&[(0, second_voter), (first_voter, 0)]);
            lock(&world.hosts[0].volume).sync_fault = Some(SyncFault::Lost);
            Client::writing(&world, 0, 1);
            await_vote(&mut world, first_voter);
            let is_unsynced = lock(&world.hosts[0].volume).sync_fault.is_none();
            world.assert_reached("the vote of the leader is not durable", is_unsynced);
            lose_unsynced_writes(&mut world, 0);
            world.crash(first_voter, Crash::Process);
            mend_links(&world);

            world.start(0);
            Client::writing(&world, 0, 2);
            world.reach("the slot is decided without the first vote", |world| {
                applied(world, 0).max(applied(world, second_voter)) > slot
            });
            [0, second_voter].into_iter().for_each(|host| world.crash(host, Crash::Process));

            (1..3).for_each(|host| world.start(host));
            write(&mut world, first_voter, [3]);
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_member_without_its_data_votes_beyond_its_forgotten_votes() {
    detects(Bug::PlaceGuessed, "has two votes in slot", || {
        let mut world = idle(Shape::BARE);
        write(&mut world, 2, 1..=2);

        world.lose_data(2);
        world.make_whole();
        let is_checked =
            world.oracle.borrow().coverage.contains_key("places beyond forgotten votes");
        world.assert_reached("the oracle has compared the old and the new votes", is_checked);
        assert_ledger(&mut world, 2, 1..=2);
    });
}

#[test]
#[ignore = "slow"]
fn a_member_joins_no_slot_whose_leader_it_cannot_know() {
    detects(Bug::WindowIgnored, "leads it, for others", || {
        let mut world = unstarted(Shape::BARE);
        world.oracle.borrow_mut().recordings = Some(Recordings::default());
        world.make_whole();
        finish_start(&mut world);

        isolate(&world, 2);
        transfer_leadership(&mut world, 1);

        // The proposal of the new leader overtakes the log that has its election.
        stall_connections(&world, 4 * TIMEOUT);
        mend_links(&world);
        write(&mut world, 1, [1]);
        world.run_for(TIMEOUT);
        let is_beyond = applied(&world, 1) > applied(&world, 2) + WINDOW;
        world.assert_reached("host 2 hears of a slot beyond its window", is_beyond);

        world.reach("host 2 has caught up", |world| applied(world, 2) == applied(world, 1));
        world.oracle.borrow_mut().check_history(&[]);
    });
}

#[test]
#[ignore = "slow"]
fn an_instance_ends_when_its_slot_is_learned_from_another_member() {
    detects(Bug::PlacesKept, "runs an instance of an applied slot", || {
        let mut world = idle(Shape::BARE);
        let client = Client::writing(&world, 0, 1);
        await_vote(&mut world, 2);
        isolate(&world, 2);
        client.await_answer(&mut world);
        world.assert_reached("host 2 misses the decision", applied(&world, 2) < applied(&world, 0));

        // After a restart, the nodes of the others no longer answer for that slot.
        world.reach("host 1 has the decision", |world| applied(world, 1) == applied(world, 0));
        (0..2).for_each(|host| compact(&mut world, &[host]));
        mend_links(&world);
        world.reach("host 2 learns the slot", |world| applied(world, 2) == applied(world, 0));

        let has_ended = world.run_until(OBSERVATION_TIME, |world| live_instances(world, 2) == 0);
        assert!(has_ended, "host 2 runs an instance of an applied slot");
    });
}

#[test]
#[ignore = "slow"]
fn a_read_waits_for_a_majority() {
    detects(Bug::ReadAtOnce, STALE, || {
        let mut world = idle(Shape::BARE);
        isolate(&world, 2);
        write(&mut world, 0, [1]);
        world.assert_reached("host 2 lacks the write", applied(&world, 2) < applied(&world, 0));

        assert_no_stale_read(&mut world, 2, 1);
        mend_links(&world);
        assert_ledger(&mut world, 2, [1]);
    });
}

#[test]
#[ignore = "slow"]
fn a_command_in_two_slots_is_executed_once() {
    detects(Bug::Twice, TWICE, || {
        let mut world = idle(Shape::BARE);
        world.network.borrow_mut().weather.loss = 100;
        Client::writing(&world, 2, 1);
        world.reach("the leader proposes the command", |world| live_instances(world, 0) == 1);

        // Host 2 cannot know whether the command has arrived, and forwards it again.
        world.network.borrow_mut().reset_connections(2, 0);
        world.reach("the leader proposes it again", |world| live_instances(world, 0) > 1);

        // Each majority now includes the leader, so both proposals are decided.
        world.crash(2, Crash::Process);
        world.calm();
        world.reach("the slots are decided", |world| live_instances(world, 0) == 0);
        assert_executed(&mut world, 0, [1]);
    });
}

#[test]
#[ignore = "slow"]
fn a_session_continues_after_a_snapshot() {
    detects(Bug::SessionsLost, LOST, || {
        let mut world = idle(Shape::BARE);
        let client = Client::connect(&world, 0);
        client.write(&mut world, 1);
        settle(&mut world);

        compact(&mut world, &[2]);
        client.write(&mut world, 2);
        assert_ledger(&mut world, 2, 1..=2);
    });
}

#[test]
#[ignore = "slow"]
fn a_snapshot_resumes_after_its_last_slot() {
    detects(Bug::SnapshotBehind, "Conflict { slot", || {
        let mut world = idle(Shape::BARE);
        write(&mut world, 0, 1..=3);
        settle(&mut world);

        snapshot(&mut world, 2);
        restart(&mut world, 2, Crash::Process);
        write(&mut world, 2, [4]);
        assert_ledger(&mut world, 2, 1..=4);
    });
}

#[test]
#[ignore = "slow"]
fn a_member_that_is_behind_gets_each_missing_slot() {
    detects(Bug::LogShifted, "Conflict { slot", || {
        let mut world = idle(Shape::BARE);
        world.suspend_oracle();
        isolate(&world, 2);
        write(&mut world, 0, 1..=3);
        world.assert_reached("host 2 lacks the writes", applied(&world, 2) < applied(&world, 0));

        // Without frames, only the log of another member can supply the slots.
        let before = applied(&world, 2);
        world.network.borrow_mut().weather.loss = 100;
        mend_links(&world);
        world.reach("host 2 learns slots", |world| applied(world, 2) > before);

        world.calm();
        assert_ledger(&mut world, 2, 1..=3);
    });
}

#[test]
#[ignore = "slow"]
fn a_member_that_is_behind_the_retained_log_gets_a_snapshot() {
    detects(Bug::Truncated, "Conflict { slot", || {
        let mut world = idle(Shape::BARE);
        world.suspend_oracle();
        outrun_host_2(&mut world, 1..=3);
        write(&mut world, 0, 4..=6);

        world.start(2);
        assert_ledger(&mut world, 2, 1..=6);
    });
}
