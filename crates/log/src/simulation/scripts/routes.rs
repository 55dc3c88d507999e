//! Scripts about commands that go through a relay, a delegate or the requests of other members.
//! Each is executed once, and few copies of it are sent.

use crate::injected_bug::Bug;
use crate::replica::{Access, MOST};
use crate::simulation::TIMEOUT;
use crate::simulation::failing_node::{Failure, Flaw};
use crate::simulation::script::{
    SHORT, assert_executed_once, await_command, break_links, detects, limit_all, limit_one,
    mend_links, metered, pause_for, reach_outlook, resume, route, total, traffic, write_padded,
};
use crate::simulation::traffic::Route;
use crate::simulation::world::{Crash, World};
use heardof_core::Pid;
use heardof_node::lineage::SILENT;
use heardof_node::meter::BULK;
use heardof_sim::platform::Limits;

/// A command that stands out in the traffic, and is no bulk.
const LENGTH: u64 = BULK as u64 / 4;

fn slow_disk(sync: u64) -> Limits {
    Limits { sync, ..Limits::default() }
}

/// Host 4 of five reaches only host 3.
fn make_spoke(world: &World) {
    break_links(world, 4, &[0, 1, 2]);
}

fn is_spoke(world: &World) -> bool {
    route(world, 4).access == Access::Spoke(Pid::new(3))
}

/// Writes at host 1 until `host` has noticed that its own disk is slow.
#[track_caller]
fn reach_delegate(world: &mut World, host: usize) {
    let has_delegate = |world: &World| route(world, host).delegate.is_some();
    for _ in 0..100 {
        write_padded(world, 1, SHORT);
        if world.run_until(2 * TIMEOUT, has_delegate) {
            break;
        }
    }
    world.assert_reached("the slow member has a delegate", has_delegate(world));
}

/// The command has several pieces. Without the third member, the others cannot replace the leader.
#[test]
#[ignore = "slow"]
fn a_long_command_that_a_paused_leader_has_dropped_is_executed_once() {
    let mut world = metered("slots", 3);
    world.crash(2, Crash::Process);
    pause_for(&world, 0, SILENT + 10 * TIMEOUT);
    let command = world.propose_padded(1, MOST as u64 + LENGTH);
    reach_outlook(&mut world, 0, "the leader has dropped the command", |it| it.drops > 0);

    await_command(&mut world, &command);
    assert_executed_once(&mut world, 1);
}

/// Without the third member, the slow one stays the leader.
#[test]
#[ignore = "slow"]
fn a_leader_whose_syncs_last_as_long_as_a_pause_keeps_forwarded_commands() {
    detects(Bug::SlowSyncIsPause, "the leader drops a command", || {
        let mut world = metered("slots", 3);
        world.crash(2, Crash::Process);
        limit_one(&mut world, 0, slow_disk(SILENT + 2 * TIMEOUT));
        write_padded(&mut world, 0, SHORT);

        let first = world.propose_padded(0, SHORT);
        world.reach("the leader begins a long sync", |world| {
            world.hosts[0].machine.blocked_until.get() > world.now() + SILENT
        });
        world.assert_reached("host 1 forwards to the leader", route(&world, 1).forwards_to == 0);
        let second = world.propose_padded(1, LENGTH);
        [first, second].iter().for_each(|command| await_command(&mut world, command));

        let forwarded = traffic(&world, 1).forwarded_bytes;
        assert!(forwarded < 2 * LENGTH, "the leader drops a command: {forwarded} bytes are sent");
    });
}

#[test]
#[ignore = "slow"]
fn a_slow_member_keeps_its_delegate_when_its_first_choice_returns() {
    detects(Bug::DelegateForgotten, "changes its delegate", || {
        let mut world = metered("stable_log", 5);
        world.crash(0, Crash::Process);
        limit_one(&mut world, 4, slow_disk(3 * TIMEOUT));
        reach_delegate(&mut world, 4);
        world.assert_reached("host 1 is the delegate", route(&world, 4).delegate == Some(1));

        world.start(0);
        let has_changed = |world: &World| route(world, 4).delegate.is_some_and(|it| it != 1);
        for _ in 0..8 {
            write_padded(&mut world, 1, SHORT);
            assert!(!world.run_until(2 * TIMEOUT, has_changed), "host 4 changes its delegate");
        }
        reach_outlook(&mut world, 4, "host 4 reaches host 0 again", |it| it.lost.is_empty());
        world.assert_reached("host 4 is still slow", route(&world, 4).delegate.is_some());
    });
}

#[test]
#[ignore = "slow"]
fn a_member_so_slow_that_all_others_have_lost_it_writes_through_a_delegate() {
    let mut world = metered("stable_log", 3);
    limit_one(&mut world, 2, slow_disk(20 * TIMEOUT));
    reach_delegate(&mut world, 2);

    let command = world.propose_padded(2, LENGTH);
    for host in [0, 1] {
        reach_outlook(&mut world, host, "the slow member is lost", |it| it.lost == [2]);
    }
    await_command(&mut world, &command);
    assert!(traffic(&world, 2).forwarded_bytes >= LENGTH, "no delegate has got the command");
    assert_executed_once(&mut world, 2);
}

/// The batch that the spoke has offered before its links broke is never committed.
#[test]
#[ignore = "slow"]
fn a_spoke_drops_its_batch_when_the_hub_has_committed_its_command() {
    detects(Bug::ExecutedRelayed, "an executed command stays open", || {
        let mut world = metered("stable_log", 5);
        make_spoke(&world);
        let command = world.propose_padded(4, LENGTH);
        world.reach("host 4 offers its command", |world| route(world, 4).offered_bytes >= LENGTH);
        world.reach("host 4 is a spoke", is_spoke);
        await_command(&mut world, &command);
        world.assert_reached(
            "the hub has the command",
            traffic(&world, 4).forwarded_bytes >= LENGTH,
        );

        let offered = route(&world, 4).offered_bytes;
        assert!(offered < LENGTH, "an executed command stays open, and would be relayed");
        assert_executed_once(&mut world, 4);
    });
}

/// The algorithm commits nothing meanwhile, so the first batch stays open.
#[test]
#[ignore = "slow"]
fn a_route_that_returns_offers_no_copy() {
    detects(Bug::OfferRepeated, "is offered twice", || {
        let mut world = metered("raft", 5);
        let stall = Flaw { failure: Failure::Stall, events_left: 0 };
        world.hosts.iter().for_each(|host| host.machine.flaw.set(Some(stall)));
        let command = world.propose_padded(4, LENGTH);
        world.reach("host 4 offers its command", |world| route(world, 4).offered_bytes >= LENGTH);

        make_spoke(&world);
        world.reach("the hub has the command", |world| traffic(world, 4).forwarded_bytes >= LENGTH);
        mend_links(&world);
        world.reach("the route has returned", |world| {
            matches!(route(world, 4), Route { access: Access::Direct, forwards_to: 4, .. })
        });

        let has_copy = |world: &World| route(world, 4).offered_bytes >= 2 * LENGTH;
        assert!(!world.run_until(2 * TIMEOUT, has_copy), "a command is offered twice");
        world.hosts.iter().for_each(|host| host.machine.flaw.set(None));
        await_command(&mut world, &command);
        assert_executed_once(&mut world, 4);
    });
}

/// Raft reads a request only at the candidate of a term, which takes several syncs. The members
/// notice that with their first commands, and the second ones count.
#[test]
#[ignore = "slow"]
fn writers_do_not_wait_for_each_others_terms() {
    const SYNC: u64 = 2 * TIMEOUT;
    const SYNCS_PER_TERM: u64 = 5;

    detects(Bug::PassedOverWaits, "wait for each other's terms", || {
        let mut world = metered("raft", 5);
        limit_all(&mut world, slow_disk(SYNC));
        let [_, duration] = [(); 2].map(|()| {
            let began = world.now();
            let commands = [0, 1, 2, 3, 4].map(|host| world.propose_padded(host, SHORT));
            world.reach("all members offer a request", |world| {
                (0..5).all(|host| route(world, host).offered_bytes > 0)
            });
            commands.iter().for_each(|command| await_command(&mut world, command));
            world.now() - began
        });

        let syncs = duration / SYNC;
        assert!(
            syncs < 5 * SYNCS_PER_TERM,
            "five writers wait for each other's terms, for {syncs} syncs"
        );
    });
}

/// A detour outlasts the loss of the leader. Host 1 is busy while host 2 misses the leader, so it
/// finds no reason to give up that relay.
#[test]
#[ignore = "slow"]
fn no_command_goes_round_in_a_circle_of_relays() {
    detects(Bug::RelaysCircle, "goes round in a circle", || {
        let mut world = metered("slots", 3);
        let has_relay = |world: &World, host, relay| {
            route(world, host).access == Access::Detour(Pid::new(relay))
        };
        let miss_leader = |world: &mut World, host, relay| {
            world.network.borrow_mut().reset_connections(host, 0);
            world.reach("a member takes a detour", |world| has_relay(world, host, relay));
            reach_outlook(world, host, "the leader is back", |it| it.lost.is_empty());
            world.run_for(TIMEOUT / 10);
        };

        // Host 1 reads its newest connection last, and so the latest report of host 2.
        world.network.borrow_mut().reset_connections(1, 2);
        reach_outlook(&mut world, 1, "the link to host 2 has ended", |it| it.lost == [2]);
        reach_outlook(&mut world, 1, "host 2 is back", |it| it.lost.is_empty());
        world.run_for(4 * TIMEOUT);

        miss_leader(&mut world, 1, 2);
        pause_for(&world, 1, 100 * TIMEOUT);
        miss_leader(&mut world, 2, 1);
        resume(&world, 1);
        world.run_for(TIMEOUT / 10);
        let is_circle = has_relay(&world, 1, 2) && has_relay(&world, 2, 1);
        world.assert_reached("each follower is the relay of the other", is_circle);

        // The command goes to host 2, back to host 1, and to the leader.
        let command = world.propose_padded(1, LENGTH);
        let circles = |world: &World| total(world, |it| it.forwarded_bytes) >= 4 * LENGTH;
        world.reach("the command has left", |world| command.is_answered() || circles(world));
        assert!(!circles(&world), "a command goes round in a circle");
        assert_executed_once(&mut world, 1);
    });
}
