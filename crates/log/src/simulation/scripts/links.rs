//! Scripts about links that break, or are long or narrow. For example, a member that has lost the
//! leader writes through another one, and stands for no election.

use crate::injected_bug::Bug;
use crate::message::HELLO;
use crate::progress::Heartbeat;
use crate::replica::Access;
use crate::simulation::TIMEOUT;
use crate::simulation::ledger::{Command, request};
use crate::simulation::script::{
    NARROW, SHORT, assert_executed_once, await_command, break_links, detects, heartbeat, limit_all,
    limit_one, metered, pause_for, reach_outlook, reach_report, route, total, traffic,
    write_padded,
};
use crate::simulation::world::{Shape, World};
use heardof_core::Pid;
use heardof_sim::platform::Limits;

#[test]
#[ignore = "slow"]
fn one_broken_link_deposes_no_leader() {
    detects(Bug::StandsAlone, "the leader is deposed", || {
        let mut world = metered("slots", 3);
        let term_start = world.hosts[2].view().term_start;

        break_links(&world, 1, &[0]);
        let command = world.propose_padded(1, SHORT);
        reach_outlook(&mut world, 1, "host 1 has lost the leader", |it| it.lost == [0]);
        await_command(&mut world, &command);

        let has_new_term = |world: &World| world.hosts[2].view().term_start != term_start;
        assert!(!world.run_until(4 * TIMEOUT, has_new_term), "the leader is deposed");
    });
}

#[test]
#[ignore = "slow"]
fn a_member_without_the_leader_writes_through_a_relay_without_a_time_out() {
    detects(Bug::RelayUnused, "waits for a time-out", || {
        let mut world = metered("slots", 3);
        break_links(&world, 1, &[0]);
        reach_outlook(&mut world, 1, "host 1 has lost the leader", |it| it.lost == [0]);

        let slowest = (0..3).map(|_| write_padded(&mut world, 1, SHORT)).max();
        assert!(slowest < Some(TIMEOUT), "a write waits for a time-out: {slowest:?} ns");
        assert_eq!(world.leader_at(2), 0);
        assert_executed_once(&mut world, 1);
    });
}

#[test]
#[ignore = "slow"]
fn a_distant_leader_hands_over_to_a_near_majority() {
    // The followers would miss a leader that is further away, and replace it for that reason.
    const DISTANCE: u64 = 2 * TIMEOUT;

    detects(Bug::DistanceIgnored, "still cross the long link", || {
        let mut world = metered("slots", 3);
        limit_one(&mut world, 0, Limits { round_trip: DISTANCE, ..Limits::default() });
        let is_distant = |it: &Option<u64>| it.is_some_and(|nearest| nearest > TIMEOUT);
        reach_outlook(&mut world, 0, "the leader is distant", |it| is_distant(&it.nearest));
        world.assert_reached("host 0 still leads", world.leader_at(1) == 0);

        let deadline = world.now() + 60 * TIMEOUT;
        while write_padded(&mut world, 1, SHORT) >= TIMEOUT {
            assert!(
                world.now() < deadline,
                "the writes of a near majority still cross the long link"
            );
        }
        assert_ne!(world.leader_at(1), 0);
    });
}

/// The members measure the new round trip one after the other, and miss each other until then.
#[test]
#[ignore = "slow"]
fn no_command_is_copied_when_all_links_become_longer() {
    const FAR: u64 = 6 * TIMEOUT;
    const LENGTH: u64 = 1000;

    let mut world = metered("stable_log", 5);
    limit_all(&mut world, Limits { round_trip: FAR, ..Limits::default() });
    let commands = [0, 1, 2, 3, 4].map(|host| world.propose_padded(host, LENGTH));
    let is_cut_off = |world: &World, host| route(world, host).access == Access::CutOff;
    world.reach("a member misses a majority", |world| (0..5).any(|host| is_cut_off(world, host)));

    let has_delegate = |world: &World| (0..5).any(|host| route(world, host).delegate.is_some());
    assert!(!world.run_until(4 * FAR, has_delegate), "a member changes its route");
    commands.iter().for_each(|command| await_command(&mut world, command));

    let copied = total(&world, |it| it.forwarded_bytes + it.relayed_bytes);
    assert!(copied < LENGTH, "{copied} bytes are copied");
}

/// Heartbeats and their answers wait behind the command.
#[test]
#[ignore = "slow"]
fn a_full_link_does_not_seem_broken() {
    const LENGTH: u64 = 200_000;

    let mut world = metered("slots", 3);
    limit_all(&mut world, Limits { byte_time: NARROW, ..Limits::default() });
    let command = world.propose_padded(1, LENGTH);
    world.reach("the command waits for its link", |world| {
        world.network.borrow().backlog_time() > LENGTH * NARROW / 2
    });

    let has_detour = |world: &World| route(world, 1).access != Access::Direct;
    world.reach("the wait ends", |world| command.is_answered() || has_detour(world));
    assert!(!has_detour(&world), "a full link seems broken: {:?}", route(&world, 1));
    assert!(traffic(&world, 1).forwarded_bytes < LENGTH + LENGTH / 10, "the command is copied");
}

/// The requests of the follower for the log queue behind its own command.
#[test]
#[ignore = "slow"]
fn a_follower_on_a_narrow_link_gets_each_slot_once() {
    const LENGTH: u64 = 50_000;

    detects(Bug::LogRequestRepeated, "gets the same slots again", || {
        let mut world = metered("slots", 3);
        break_links(&world, 1, &[0]);
        world.reach("host 1 gets the log from host 2", |world| {
            route(world, 1).access == Access::Detour(Pid::new(2))
        });

        limit_one(&mut world, 1, Limits { byte_time: NARROW, ..Limits::default() });
        write_padded(&mut world, 1, LENGTH);
        let served = traffic(&world, 2).served_bytes;
        world.assert_reached("the command has returned in the log", served >= LENGTH);
        assert!(served < 2 * LENGTH, "host 1 gets the same slots again: {served} bytes");
    });
}

/// The time in which a member is busy counts only in part towards the stall of an algorithm.
#[test]
#[ignore = "slow"]
fn a_member_behind_a_narrow_link_reports_its_transfer() {
    let is_busy = |beat: &Heartbeat| beat.ending.is_some_and(|report| report.is_busy);
    let mut world = metered("stable_log", 3);
    reach_report(&mut world, 2, "host 2 is idle", |beat| beat.ending.is_some() && !is_busy(beat));

    limit_one(&mut world, 2, Limits { byte_time: NARROW, ..Limits::default() });
    let command = world.propose_padded(2, 20 * TIMEOUT / NARROW);
    world.run_for(10 * TIMEOUT);
    world.assert_reached("the command is on its way", !command.is_answered());

    let beat = heartbeat(&mut world, 2).expect("host 2 answers an operator");
    assert!(is_busy(&beat), "the transfer counts as a stall: {:?}", beat.ending);
}

/// The replica learns of the end of a connection that it has closed only in its next turn, after it
/// has given the same place to a new one.
#[test]
#[ignore = "slow"]
fn a_late_end_of_a_connection_leaves_the_read_of_the_next_one() {
    let mut world = World::whole(Shape::BARE);
    let machine = world.hosts[1].machine.clone();
    let first = world.connect(1);
    world.run_for(TIMEOUT);

    pause_for(&world, 1, TIMEOUT);
    let empty_message = [HELLO, 0, 0, 0, 0];
    world.network.borrow_mut().send(first, empty_message.to_vec());
    let turns = machine.turns.get();
    world.reach("a turn has read the malformed message", |_| machine.turns.get() > turns);

    pause_for(&world, 1, TIMEOUT);
    let next = world.connect(1);
    world.network.borrow_mut().send(next, request(true, Command::default()));
    world.run_for(TIMEOUT / 2);
    let is_closed = world.network.borrow().sockets[first].is_broken;
    let has_rested = machine.turns.get() == turns + 1;
    world.assert_reached("the last turn has closed the connection", is_closed && has_rested);

    let is_answered = |world: &World| !world.network.borrow().sockets[next].received.is_empty();
    assert!(world.run_until(20 * TIMEOUT, is_answered), "the read is dropped");
}
