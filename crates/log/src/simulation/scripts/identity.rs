//! Scripts about which directory, process and cluster a member is. For example, an older copy of a
//! data directory forms no majority with a member that has missed a write.

use crate::error::ReplicaError;
use crate::injected_bug::Bug;
use crate::platform::environment::lock;
use crate::simulation::TIMEOUT;
use crate::simulation::runbook::Runbook;
use crate::simulation::script::{
    Client, HEARTBEAT_TIME, OBSERVATION_TIME, STALE, applied, assert_ledger, assert_no_stale_read,
    await_ready, copy_of, detects, restart, settle, swap_volume, with_first_command, write,
};
use crate::simulation::volume::Volume;
use crate::simulation::world::{Crash, World};
use std::collections::BTreeMap;

/// Hosts 0 and 1 acknowledge the second write without host 2. Then no host runs.
fn write_without_host_2(world: &mut World) {
    world.crash(2, Crash::Process);
    write(world, 0, [2]);
    (0..2).for_each(|host| world.crash(host, Crash::Process));

    // A heartbeat that is still under way would tell host 2 of the write.
    world.run_for(TIMEOUT);
}

/// Host 2 has missed the second write, and must wait for host 0, which has it.
fn assert_second_write_is_awaited(world: &mut World) {
    assert_no_stale_read(world, 2, 2);

    world.start(0);
    assert_ledger(world, 2, 1..=2);
}

/// A copy of the directory of host 1, of which the others have heard a later state.
fn outdated_copy(world: &mut World) -> Volume {
    let copy = copy_of(&world.hosts[1].volume);

    // A start begins another journal, which a witness records on its disk.
    for _ in 0..2 {
        restart(world, 1, Crash::Process);
        await_ready(world, 1);
    }
    world.run_for(HEARTBEAT_TIME);
    copy
}

/// Adds a host with the name of host 1 at another address, and with a copy of its directory.
fn add_clone(world: &mut World) -> usize {
    let clone = Runbook { world }.add_namesakes(&[1])[0];
    world.hosts[clone].volume = copy_of(&world.hosts[1].volume);
    clone
}

#[test]
#[ignore = "slow"]
fn a_replaced_directory_has_no_vote() {
    detects(Bug::HolderUnrecorded, STALE, || {
        let mut world = with_first_command();
        let replaced = swap_volume(&mut world, 1, Volume::default());
        settle(&mut world);
        write_without_host_2(&mut world);

        swap_volume(&mut world, 1, replaced);
        world.start(2);
        assert_second_write_is_awaited(&mut world);
    });
}

#[test]
#[ignore = "slow"]
fn an_older_copy_has_no_vote_beside_a_witness() {
    detects(Bug::OlderCopyVotes, STALE, || {
        let mut world = with_first_command();
        let copy = outdated_copy(&mut world);
        write_without_host_2(&mut world);

        swap_volume(&mut world, 1, copy);
        world.start(2);
        assert_second_write_is_awaited(&mut world);
    });
}

#[test]
#[ignore = "slow"]
fn a_witness_remembers_a_directory_after_another_one_has_run() {
    detects(Bug::WitnessForgets, STALE, || {
        let mut world = with_first_command();
        let copy = outdated_copy(&mut world);
        write_without_host_2(&mut world);

        // The copy gives up its vote, and runs on as a directory with another number.
        swap_volume(&mut world, 1, copy_of(&copy));
        world.start(2);
        world.reach("the copy has no vote", |world| world.hosts[1].view().votes_from.is_none());
        world.run_for(HEARTBEAT_TIME);

        swap_volume(&mut world, 1, copy);
        assert_second_write_is_awaited(&mut world);
    });
}

#[test]
#[ignore = "slow"]
fn a_directory_at_a_new_address_waits_for_a_majority_of_the_others() {
    detects(Bug::MovedVotes, STALE, || {
        let mut world = with_first_command();
        // Host 2 hears of no later state than that of the copy, so it is no witness.
        world.crash(2, Crash::Process);
        let moved = add_clone(&mut world);
        write_without_host_2(&mut world);

        [moved, 2].into_iter().for_each(|host| world.start(host));
        assert_second_write_is_awaited(&mut world);
    });
}

#[test]
#[ignore = "slow"]
fn a_clone_of_a_running_member_is_ignored_and_stops() {
    detects(Bug::RivalAccepted, "a member loses its vote to its clone", || {
        let mut world = with_first_command();
        let clone = add_clone(&mut world);
        world.start(clone);

        Client::writing(&world, clone, 100);
        world.run_until(OBSERVATION_TIME, |world| !world.hosts[clone].is_running());
        let votes_from = world.hosts[1].view().votes_from;
        assert_eq!(votes_from, Some(0), "a member loses its vote to its clone");
        assert_ledger(&mut world, 0, [1]);

        let has_stopped = matches!(world.hosts[clone].error, Some(ReplicaError::Copied));
        assert!(has_stopped, "the clone goes on:\n{}", world.describe());
    });
}

#[test]
#[ignore = "slow"]
fn a_link_to_another_process_is_dialled_again() {
    detects(Bug::WrongCalleeKept, "host 0 does not answer", || {
        let mut world = with_first_command();
        (0..3).for_each(|host| world.crash(host, Crash::Process));

        // All names lead to a process that accepts connections, and never answers.
        let stranger = world.add_host(false);
        world.network.borrow_mut().listen(stranger);
        for host in 0..3 {
            let owners = (0..3).map(|member| (member, stranger)).collect();
            world.hosts[host].machine.stale_names.replace(owners);
            world.start(host);
        }
        let client = Client::writing(&world, 0, 2);
        let answer = client.answer_within(&mut world, HEARTBEAT_TIME);
        let is_called = !world.network.borrow().ports[&stranger].inbox.is_empty();
        world.assert_reached("the members reach only the stranger", is_called && answer.is_none());

        world.hosts.iter().for_each(|host| _ = host.machine.stale_names.take());
        client.await_answer(&mut world);
        assert_ledger(&mut world, 2, 1..=2);
    });
}

#[test]
#[ignore = "slow"]
fn members_whose_directories_are_deleted_acknowledge_no_write() {
    detects(Bug::LostDirectoryUnnoticed, "a write is acknowledged", || {
        let mut world = with_first_command();
        let slots = applied(&world, 0);
        world.hosts.iter().for_each(|host| lock(&host.volume).replace_directory(BTreeMap::new()));
        world.run_until(OBSERVATION_TIME, |world| world.hosts.iter().all(|it| !it.view().is_ready));

        let answer = Client::writing(&world, 0, 2).answer_within(&mut world, OBSERVATION_TIME);
        assert_eq!(answer, None, "a write is acknowledged that no restart would find");
        assert_eq!(applied(&world, 0), slots, "the replica keeps the last copy of the state");
    });
}
