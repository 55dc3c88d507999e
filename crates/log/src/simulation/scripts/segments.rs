//! Scripts about the segments of an algorithm: their seals, forced seals and reads. For example,
//! one follower alone has committed a write when the algorithm fails at the other members.

use crate::injected_bug::Bug;
use crate::ordering::Orderings;
use crate::platform::environment::lock;
use crate::simulation::TIMEOUT;
use crate::simulation::failing_node::{Failure, Flaw};
use crate::simulation::ledger::Command;
use crate::simulation::orderings::orderings_named;
use crate::simulation::script::{
    Frame, HEARTBEAT_TIME, LOST, after_one_write, assert_no_error, await_outcome, await_success,
    check_writes, compact, detects, find_frame, increment, mend_links, new_increment, pause,
    propose, resume, settle, take_frames, unstarted,
};
use crate::simulation::world::{Crash, Shape, World};
use heardof_node::wire;
use std::cell::RefCell;
use std::collections::BTreeSet;

/// The shortest segments, and segments that no script fills.
const SHORTEST: u64 = 1;
const LONG: u64 = 1 << 20;
/// A frame with a padded command is longer than this, and any other frame is shorter.
const PADDING: usize = 2000;
const CONFLICT: &str = "another replica has decided a different log";

/// What a program links that prefers `stable_log`.
fn stable_log(segment_bytes: u64) -> Orderings {
    let preferred = orderings_named("stable_log").remove(0);
    Orderings { preferred, segment_bytes, ..Orderings::default() }
}

/// Who does what in a segment of `stable_log`.
#[derive(Clone, Copy)]
struct Roles {
    leader: usize,
    /// In ascending order.
    followers: [usize; 2],
}

/// Three members that have applied one write in a segment of `stable_log`.
fn ordered(segment_bytes: u64) -> World {
    ordered_as(Shape::TYPED, segment_bytes)
}

fn ordered_as(shape: Shape, segment_bytes: u64) -> World {
    let mut world = unstarted(shape);
    world.orderings = orderings_named("stable_log");
    for host in &world.hosts {
        host.machine.orderings.replace(stable_log(segment_bytes));
    }
    after_one_write(world)
}

/// An algorithm does not show its leader, but only the leader sends a write to both other members.
fn find_roles(world: &mut World) -> Roles {
    let request = propose(world, 0, padded(new_increment(world)));
    let ways = RefCell::new(BTreeSet::new());
    let roles = || {
        (0..3).find_map(|leader| {
            let mut followers = [(leader + 1) % 3, (leader + 2) % 3];
            followers.sort_unstable();
            let has_sent = followers.iter().all(|to| ways.borrow().contains(&(leader, *to)));
            has_sent.then_some(Roles { leader, followers })
        })
    };
    world.reach("one member has sent the write to both others", |world| {
        for to in 0..3 {
            let frame = find_frame(world, |frame| has_padding(frame, to));
            ways.borrow_mut().extend(frame.map(|frame| (frame.from.host, to)));
        }
        roles().is_some()
    });

    await_success(world, 0, request);
    settle(world);
    roles().expect("the situation was reached")
}

fn has_padding(frame: &Frame, receiver: usize) -> bool {
    frame.to == receiver && frame.bytes.len() > PADDING
}

fn padded(command: Command) -> Command {
    Command { padding: PADDING as u32, ..command }
}

/// The slot for which the frame proposes a seal.
fn slot_of_seal(frame: &Frame) -> Option<u64> {
    const MARKER: &[u8] = b"seal 1 ";
    let has_seal = |payload: &[u8]| payload.windows(MARKER.len()).any(|bytes| bytes == MARKER);
    wire::sections(&frame.bytes).find(|it| has_seal(it.payload)).map(|section| section.instance)
}

/// Writes at `host`, and asserts that the log goes on without a conflict.
fn write_without_conflict(world: &mut World, host: usize) {
    let request = propose(world, host, new_increment(world));
    await_success(world, host, request);
}

/// The first slot of the segment of `host`.
fn segment_at(world: &World, host: usize) -> u64 {
    world.hosts[host].view().segment.first
}

/// Writes at host 0 until a [`SHORTEST`] segment has ended there.
fn fill_segment(world: &mut World) {
    let first = segment_at(world, 0);
    let has_ended = (0..20).any(|_| {
        increment(world, 0);
        segment_at(world, 0) > first
    });
    world.assert_reached("the segment has ended", has_ended);
}

/// The algorithm at `host` fails at its next event.
fn fail(world: &World, host: usize, failure: Failure) {
    world.oracle.borrow_mut().seals.allows_failures = true;
    world.hosts[host].machine.flaw.set(Some(Flaw { failure, events_left: 0 }));
}

/// The second follower answers a write that no other member knows to be committed, and is paused.
/// The algorithm at the first follower hears no peer from now on.
fn commit_at_one_follower(world: &mut World) -> Roles {
    let roles @ Roles { leader, followers: [deaf, writer] } = find_roles(world);
    let applied = world.hosts[leader].view().applied;
    fail(world, deaf, Failure::Stall);

    // Of three members, the leader and one follower are a majority, and the follower knows first.
    let order = world.order(0, 1);
    let request = propose(world, writer, padded(order.command));
    world.reach("the leader sends the entry to the writer", |world| {
        find_frame(world, |frame| has_padding(frame, writer)).is_some()
    });
    world.network.borrow_mut().break_links(&[(writer, leader), (writer, deaf)]);
    let answer = await_outcome(world, writer, request).expect("the writer commits the entry");
    world.oracle.borrow_mut().answer(world.now(), order.operation, false, answer);

    pause(world, writer);
    let are_behind = [leader, deaf].iter().all(|host| world.hosts[*host].view().applied == applied);
    world.assert_reached("only the writer has applied its write", are_behind);
    roles
}

/// The leader reads while the writer is silent, and before the algorithm can commit anything.
fn read_without_writer() {
    let mut world = ordered(LONG);
    let Roles { leader, followers: [deaf, _] } = commit_at_one_follower(&mut world);

    let read = world.handle(leader).expect("the leader is open").read_ledger();
    world.wake(leader);
    world.run_for(TIMEOUT);

    world.hosts[deaf].machine.flaw.set(None);
    let ledger = await_outcome(&mut world, leader, read).expect("a majority is up");
    world.oracle.borrow().check_commands(leader, &ledger.executed);
}

#[test]
#[ignore = "slow"]
fn a_read_under_an_algorithm_does_not_rely_on_a_majority() {
    detects(Bug::ReadWithoutMarker, LOST, read_without_writer);
}

#[test]
#[ignore = "slow"]
fn a_read_under_an_algorithm_needs_the_reports_of_all_members_or_a_marker() {
    detects(Bug::ReadOmitsMember, LOST, read_without_writer);
}

#[test]
#[ignore = "slow"]
fn a_forced_seal_waits_for_the_reports_of_all_members() {
    detects(Bug::SealFromMajority, "applies another value in slot", || {
        // A member freezes only if the heartbeats of all others have said that they could, too.
        let mut world = ordered(LONG);
        world.run_for(HEARTBEAT_TIME);
        let Roles { leader, followers: [deaf, writer] } = commit_at_one_follower(&mut world);

        fail(&world, leader, Failure::Panic);
        world.reach("a majority is frozen", |world| {
            [leader, deaf].iter().all(|host| world.hosts[*host].machine.is_frozen.get())
        });
        world.run_for(4 * TIMEOUT);

        mend_links(&world);
        resume(&world, writer);
        world.reach("the members have left the algorithm", |world| {
            world.hosts.iter().all(|host| host.view().has_abandoned)
        });
        check_writes(&mut world, leader);
    });
}

#[test]
#[ignore = "slow"]
fn a_frozen_member_stays_frozen_after_a_restart() {
    detects(Bug::FreezeForgotten, "has forgotten its report for the seal", || {
        let mut world = ordered(LONG);
        let has_left = |world: &World, host: usize| world.hosts[host].view().has_abandoned;

        fail(&world, 0, Failure::Panic);
        (1..3).for_each(|host| fail(&world, host, Failure::Stall));
        world.reach("a member has the seal", |world| (0..3).any(|host| has_left(world, host)));
        let (left, frozen): (Vec<_>, Vec<_>) = (0..3).partition(|host| has_left(&world, *host));
        world.assert_reached("a majority lacks the seal", frozen.len() == 2);

        // That majority has to find the seal in its own votes.
        (0..3).for_each(|host| world.crash(host, Crash::Power));
        for host in &frozen {
            fail(&world, *host, Failure::Stall);
            world.start(*host);
        }
        world.reach("the majority has the seal, or a member has stopped", |world| {
            frozen.iter().all(|host| has_left(world, *host))
                || frozen.iter().any(|host| !world.hosts[*host].is_running())
        });
        assert_no_error(&world);

        world.start(left[0]);
        check_writes(&mut world, left[0]);
    });
}

#[test]
#[ignore = "slow"]
fn entries_that_an_algorithm_commits_after_a_seal_are_not_applied() {
    detects(Bug::AppliedAfterSeal, CONFLICT, || {
        const FILLING_WRITES: usize = 8;
        let mut world = ordered(LONG);
        let Roles { leader, followers: [sealer, other] } = find_roles(&mut world);

        // One follower takes the segment for full, so its next request ends with a seal.
        let segment_bytes = (FILLING_WRITES * PADDING) as u64;
        world.crash(sealer, Crash::Process);
        world.hosts[sealer].machine.orderings.replace(stable_log(segment_bytes));
        world.start(sealer);
        settle(&mut world);
        for _ in 0..FILLING_WRITES {
            let request = propose(&world, leader, padded(new_increment(&world)));
            await_success(&mut world, leader, request);
        }

        // After these writes, the leader repeats no padded entry for a follower.
        (0..2).for_each(|_| increment(&mut world, leader));
        world.run_for(2 * TIMEOUT);
        let seal = world.hosts[leader].view().applied + 1;

        // The leader needs the reply with that request to end its phase, and has its own request by
        // then. So the next phase appends both, and no time-out is involved.
        let sealing = propose(&world, sealer, padded(new_increment(&world)));
        let delayed = RefCell::new(vec![]);
        let delay_replies = |world: &World| {
            let is_delayed = |frame: &Frame| {
                frame.to == leader && frame.from.host == other || has_padding(frame, leader)
            };
            delayed.borrow_mut().extend(take_frames(world, is_delayed));
        };
        world.reach("the request arrives at the leader", |world| {
            delay_replies(world);
            delayed.borrow().iter().any(|frame| has_padding(frame, leader))
        });
        let late = propose(&world, leader, padded(new_increment(&world)));
        world.run_until(TIMEOUT / 10, |world| {
            delay_replies(world);
            false
        });

        let replies = delayed.take().into_iter().filter(|frame| frame.from.host == sealer);
        replies.for_each(|frame| frame.deliver(&world));
        world.reach("the leader sends both requests at once", |world| {
            find_frame(world, |it| it.to == sealer && it.bytes.len() > 2 * PADDING).is_some()
        });

        await_success(&mut world, sealer, sealing);
        await_success(&mut world, leader, late);
        world.assert_reached("the seal is between them", segment_at(&world, leader) == seal + 1);
        write_without_conflict(&mut world, leader);
    });
}

#[test]
#[ignore = "slow"]
fn slots_that_were_decided_after_a_seal_are_not_applied() {
    detects(Bug::SlotsAfterSeal, CONFLICT, || {
        let world = unstarted(Shape::TYPED);
        (0..2).for_each(|host| _ = world.hosts[host].machine.orderings.replace(stable_log(LONG)));
        let mut world = after_one_write(world);

        // The last member gets the algorithm, so the leader proposes the switch.
        world.terminate(2);
        world.orderings = orderings_named("stable_log");
        world.hosts[2].machine.orderings.replace(stable_log(LONG));
        world.start(2);
        let find_seal = |world: &World| {
            let frame = find_frame(world, |frame| slot_of_seal(frame).is_some());
            frame.as_ref().and_then(slot_of_seal)
        };
        world.reach("the leader proposes the seal", |world| find_seal(world).is_some());
        let seal = find_seal(&world).expect("the situation was reached");

        let delayed = RefCell::new(vec![]);
        let delay_seal = |world: &World| {
            delayed.borrow_mut().extend(take_frames(world, |frame| frame.is_about(seal)));
        };

        // The next slot is decided first.
        let request = propose(&world, 0, new_increment(&world));
        world.reach("a follower has voted in the slot after the seal", |world| {
            delay_seal(world);
            find_frame(world, |frame| frame.to == 0 && frame.is_about(seal + 1)).is_some()
        });
        world.run_until(TIMEOUT / 10, |world| {
            delay_seal(world);
            false
        });
        delayed.take().into_iter().for_each(|frame| frame.deliver(&world));

        world.reach("the algorithm has begun", |world| segment_at(world, 0) > 0);
        world.assert_reached("the first slot has the seal", segment_at(&world, 0) == seal + 1);
        await_success(&mut world, 0, request);
        write_without_conflict(&mut world, 0);
    });
}

#[test]
#[ignore = "slow"]
fn a_segment_does_not_start_before_the_state_that_precedes_it_is_durable() {
    detects(Bug::StartedBeforeDurable, "has deleted votes, and lost the entries", || {
        let mut world = ordered(SHORTEST);
        let first = segment_at(&world, 2);
        world.crash(2, Crash::Process);
        fill_segment(&mut world);

        // After a restart from a snapshot, the others can only send their state.
        compact(&mut world, &[0, 1]);

        let snapshots = |world: &World| {
            let names = lock(&world.hosts[2].volume).names();
            Vec::from_iter(names.into_iter().filter(|name| name.starts_with("snapshot.")))
        };
        let before = snapshots(&world);
        world.hosts[2].machine.task_time.set(2 * TIMEOUT);
        world.start(2);
        world.reach("host 2 has entered a later segment", |world| segment_at(world, 2) > first);
        world.run_for(TIMEOUT);
        world.assert_reached("host 2 has not stored that state", snapshots(&world) == before);

        world.crash(2, Crash::Power);
        world.calm();
        world.start(2);
        check_writes(&mut world, 2);
    });
}

#[test]
#[ignore = "slow"]
fn late_frames_of_a_deleted_segment_get_no_answer() {
    detects(Bug::DeletedSegmentVotes, "host 1 votes again in a deleted segment", || {
        /// The injected bug answers only one in 32.
        const COPIES: usize = 1000;
        let mut world = ordered(SHORTEST);
        let deleted = segment_at(&world, 1);
        let is_deleted = |frame: &Frame| {
            wire::names(&frame.bytes).is_some_and(|(_, _, segment)| segment == deleted)
        };

        let _request = propose(&world, 0, new_increment(&world));
        let find_late = |world: &World| find_frame(world, |it| it.to == 1 && is_deleted(it));
        world.reach("host 1 gets a frame", |world| find_late(world).is_some());
        let late = find_late(&world).expect("the situation was reached");
        fill_segment(&mut world);
        increment(&mut world, 1);
        settle(&mut world);
        world.assert_reached("host 1 has left the segment", segment_at(&world, 1) > deleted);

        (0..COPIES).for_each(|_| late.clone().deliver(&world));
        let has_voted = world.run_until(TIMEOUT, |world| {
            find_frame(world, |frame| frame.from.host == 1 && is_deleted(frame)).is_some()
        });
        assert!(!has_voted, "host 1 votes again in a deleted segment");
    });
}

#[test]
#[ignore = "slow"]
fn a_claim_admits_a_restarted_member_without_a_disk() {
    let mut world = ordered_as(Shape { has_disks: false, ..Shape::TYPED }, LONG);
    let voted_in = segment_at(&world, 2);

    world.lose_data(2);
    world.reach("the claim of host 2 is applied", |world| {
        world.oracle.borrow().coverage.contains_key("applied claims of new directories")
    });

    world.reach("host 2 has a place", |world| world.hosts[2].view().votes_from.is_some());
    assert!(world.hosts[2].view().votes_from > Some(voted_in), "host 2 votes in its old segment");
    check_writes(&mut world, 2);
}

#[test]
#[ignore = "slow"]
fn a_member_that_has_lost_its_votes_is_admitted_only_to_a_later_segment() {
    detects(Bug::AnySealAdmits, "host 2 votes again in the segment", || {
        let mut world = ordered(LONG);
        let voted_in = segment_at(&world, 2);

        // The new directory replays the seal with which that segment has begun.
        world.lose_data(2);
        world.reach("host 2 has a place", |world| world.hosts[2].view().votes_from.is_some());
        let votes_from = world.hosts[2].view().votes_from;
        assert!(votes_from > Some(voted_in), "host 2 votes again in the segment {voted_in}");
        check_writes(&mut world, 2);
    });
}
