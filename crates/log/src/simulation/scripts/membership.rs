//! Scripts about readiness, joins and removals. For example, a member is not removed while the
//! only other copy of the state is still in memory.

use crate::cluster::members::Change;
use crate::injected_bug::Bug;
use crate::simulation::operator::RECOVERY_TIME;
use crate::simulation::script::{
    OBSERVATION_TIME, add_joiner, applied, assert_ledger, await_ready, compact, detects, grow,
    isolate, lose_unsynced_writes, mend_links, outrun_host_2, restart, settle, write,
};
use crate::simulation::world::{Crash, Shape, World, address};
use crate::simulation::{PEER_PORT, TIMEOUT};
use heardof_sim::platform::Limits;

/// Host 2 has just started, needs a snapshot, and is slow to store it. Returns the slots that the
/// others have, too.
fn with_slow_receiver() -> (World, u64) {
    let mut world = World::whole(Shape::BARE);
    outrun_host_2(&mut world, 1..=3);
    let decided = applied(&world, 0);

    world.hosts[2].machine.task_time.set(4 * TIMEOUT);
    world.start(2);
    world.assert_reached("host 2 lacks the writes", applied(&world, 2) < decided);
    (world, decided)
}

/// The slots that a host finds after a power failure.
fn stored_slots(world: &mut World, host: usize) -> u64 {
    lose_unsynced_writes(world, host);
    isolate(world, host);
    world.start(host);

    let stored = applied(world, host);
    mend_links(world);
    stored
}

/// Asks the leader to remove a member, until it has done so.
fn remove(world: &mut World, host: usize) {
    let request = Change::Remove(address(PEER_PORT, host)).request();
    let is_removed = |world: &World| !world.members().contains(&host);
    let deadline = world.now() + RECOVERY_TIME;

    while !is_removed(world) && world.now() < deadline {
        world.ask(world.leader_at(0), &request);
        world.run_until(TIMEOUT / 2, is_removed);
    }
    world.assert_reached(&format!("host {host} is removed"), is_removed(world));
}

/// Starts a joiner, and kills it when the members have added it and before it has learned that.
fn kill_joiner_when_added(world: &mut World) -> usize {
    settle(world);
    let joiner = add_joiner(world);
    world.start(joiner);

    world.reach("the joiner is added", |world| world.members().contains(&joiner));
    world.assert_reached("the joiner lacks that slot", applied(world, joiner) < applied(world, 0));
    world.crash(joiner, Crash::Process);

    world.reach("host 0 has begun the next epoch", |world| world.hosts[0].view().epoch == 1);
    joiner
}

#[test]
#[ignore = "slow"]
fn a_member_is_ready_only_with_its_state_on_disk() {
    detects(Bug::ReadyUnstored, "a ready member loses its state", || {
        let (mut world, decided) = with_slow_receiver();
        await_ready(&mut world, 2);

        assert!(stored_slots(&mut world, 2) >= decided, "a ready member loses its state");
    });
}

#[test]
#[ignore = "slow"]
fn a_removal_waits_until_a_majority_of_the_rest_has_stored_the_state() {
    detects(Bug::RemovalCountsAll, "a removal leaves one copy", || {
        let (mut world, decided) = with_slow_receiver();
        world.reach("host 2 votes, and is not ready", |world| {
            let view = world.hosts[2].view();
            view.votes && !view.is_ready
        });
        remove(&mut world, 1);

        assert!(stored_slots(&mut world, 2) >= decided, "a removal leaves one copy of the state");
    });
}

#[test]
#[ignore = "slow"]
fn a_member_is_ready_only_when_it_has_caught_up() {
    detects(Bug::ReadyBehind, "is ready before it has caught up", || {
        let mut world = World::whole(Shape::BARE);
        world.crash(2, Crash::Process);
        write(&mut world, 0, 1..=20);
        let decided = applied(&world, 0);

        // The log arrives well after the first heartbeats.
        let narrow = Limits { byte_time: TIMEOUT / 1000, ..Limits::default() };
        world.network.borrow_mut().limits = vec![Limits::default(), Limits::default(), narrow];
        world.start(2);
        world.assert_reached("host 2 lacks the writes", applied(&world, 2) < decided);

        await_ready(&mut world, 2);
        assert!(applied(&world, 2) >= decided, "host 2 is ready before it has caught up");
    });
}

#[test]
#[ignore = "slow"]
fn a_joiner_is_added_only_when_it_has_the_state() {
    detects(Bug::JoinerUnprepared, "is added before it has caught up", || {
        let mut world = World::whole(Shape { replicas: 1, ..Shape::BARE });
        write(&mut world, 0, 1..=3);
        compact(&mut world, &[0]);

        // The copy of the state takes longer than a change of the members.
        world.hosts[0].machine.task_time.set(2 * TIMEOUT);
        let joiner = grow(&mut world);
        assert_ledger(&mut world, joiner, 1..=3);
    });
}

#[test]
#[ignore = "slow"]
fn a_new_member_votes_only_when_it_has_applied_its_addition() {
    detects(Bug::JoinsEarly, "votes in the slots of an earlier epoch", || {
        let mut world = World::whole(Shape::BARE);
        let joiner = kill_joiner_when_added(&mut world);
        let epoch_start = applied(&world, 0);

        isolate(&world, joiner);
        world.start(joiner);
        world.run_for(TIMEOUT);
        let view = world.hosts[joiner].view();
        let is_early = view.epoch == 1 && view.applied < epoch_start;
        world.assert_reached("the joiner knows the members only from its contact", is_early);
        assert!(!view.votes, "the joiner votes in the slots of an earlier epoch");

        mend_links(&world);
        world.reach("the joiner votes", World::is_whole);
    });
}

/// Without the joiner, two members have no majority that could admit it again.
#[test]
#[ignore = "slow"]
fn a_joiner_keeps_its_vote_after_a_crash() {
    detects(Bug::TicketLost, "host 0 does not answer", || {
        let mut world = World::whole(Shape { replicas: 1, ..Shape::BARE });
        let joiner = kill_joiner_when_added(&mut world);

        world.start(joiner);
        write(&mut world, 0, [1]);
        assert_ledger(&mut world, joiner, [1]);
    });
}

#[test]
#[ignore = "slow"]
fn a_removed_joiner_stays_out_after_a_restart() {
    detects(Bug::RemovedRejoins, "was removed, and is added again", || {
        let mut world = World::whole(Shape { replicas: 2, ..Shape::BARE });
        let joiner = grow(&mut world);
        remove(&mut world, joiner);
        world.reach("the removed replica has stopped", |world| !world.hosts[joiner].is_running());
        world.reach("the others vote", World::is_whole);

        restart(&mut world, joiner, Crash::Process);
        let has_stopped = world.run_until(OBSERVATION_TIME, |it| !it.hosts[joiner].is_running());
        assert!(has_stopped, "a removed replica keeps running:\n{}", world.describe());
        assert_eq!(world.members(), [0, 1]);
    });
}
