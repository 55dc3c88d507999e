//! Scripts in which a second cluster or a second history may arise. For example, three members
//! start before their volumes are mounted, and found no empty cluster.

use crate::cluster::Mismatch;
use crate::error::ReplicaError;
use crate::injected_bug::Bug;
use crate::platform::environment::lock;
use crate::replica::WINDOW;
use crate::simulation::TIMEOUT;
use crate::simulation::script::{
    Client, HEARTBEAT_TIME, OBSERVATION_TIME, SHORT, STALE, applied, assert_ledger,
    assert_no_stale_read, await_ready, copy_of, detects, grow, isolate, live_instances, mend_links,
    settle, snapshot, stall_connections, swap_volume, with_first_command, write, write_padded,
};
use crate::simulation::volume::Volume;
use crate::simulation::world::{Consent, Crash, Shape, World};
use heardof_node::lineage::SILENT;
use heardof_sim::platform::DeadPorts;

/// Hosts 0 and 1 write one history. Host 0 keeps it, and is cut off. An older copy of host 1 and
/// host 2, which has missed that history, write another one. Hosts 0 and 2 never restart.
fn with_two_histories() -> World {
    let mut world = with_first_command();
    let copy = copy_of(&world.hosts[1].volume);

    // No heartbeat of host 1 arrives any more, so host 2 is no witness against the copy.
    world.network.borrow_mut().kill_connections(&[1], DeadPorts::Clients);
    isolate(&world, 2);
    write(&mut world, 0, 2..=4);

    isolate(&world, 0);
    swap_volume(&mut world, 1, copy);
    world.network.borrow_mut().reset_connections(2, 1);
    write(&mut world, 2, [100]);

    let executed = world.read_ledger(2).executed;
    world.assert_reached("the second history lacks writes of the first", executed == [1, 100]);
    world
}

fn assert_all_stop_for_conflict(world: &mut World) {
    let have_stopped = world.run_until(OBSERVATION_TIME, |world| {
        world.hosts.iter().all(|host| matches!(host.error, Some(ReplicaError::Conflict { .. })))
    });
    assert!(have_stopped, "two histories go unnoticed:\n{}", world.describe());
}

/// The hosts of a new cluster, whose first member is to get the address of the leader, host 0.
fn plan_neighbour(world: &mut World) -> [usize; 3] {
    world.consent = Consent::Kept;
    [0, world.add_host(false), world.add_host(false)]
}

fn start_neighbour(world: &mut World, hosts: &[usize; 3], me: usize) {
    world.start_neighbour(hosts, me, &[None, None, None]);
}

#[test]
#[ignore = "slow"]
fn empty_directories_found_no_cluster_without_consent() {
    detects(Bug::FoundsUnasked, STALE, || {
        let mut world = with_first_command();
        (0..3).for_each(|host| world.crash(host, Crash::Power));
        world.run_for(TIMEOUT);
        world.assert_reached("no command line consents", world.consent == Consent::Withdrawn);

        let own = [0, 1, 2].map(|host| swap_volume(&mut world, host, Volume::default()));
        assert_no_stale_read(&mut world, 0, 1);

        (0..3).zip(own).for_each(|(host, volume)| _ = swap_volume(&mut world, host, volume));
        assert_ledger(&mut world, 0, [1]);
    });
}

#[test]
#[ignore = "slow"]
fn a_founder_without_its_data_waits_for_the_calls_of_its_cluster() {
    detects(Bug::FoundsAtOnce, STALE, || {
        let mut world = World::whole(Shape { replicas: 1, ..Shape::BARE });
        (0..2).for_each(|_| _ = grow(&mut world));
        write(&mut world, 0, [1]);
        world.assert_reached("the founder still consents", world.consent == Consent::Kept);
        world.suspend_oracle();

        // The first calls of the others are late.
        stall_connections(&world, 2 * TIMEOUT);
        swap_volume(&mut world, 0, Volume::default());
        assert_no_stale_read(&mut world, 0, 1);

        await_ready(&mut world, 0);
        assert_ledger(&mut world, 0, [1]);
    });
}

#[test]
#[ignore = "slow"]
fn a_directory_of_another_cluster_stops_only_its_own_replica() {
    detects(Bug::IdentityUnchecked, "host 0 does not answer", || {
        let mut world = with_first_command();
        let mut other = World::new(1, Shape::BARE);
        other.make_whole();
        write(&mut other, 0, 100..=102);
        settle(&mut other);
        let are_different = other.hosts[1].view().cluster != world.hosts[1].view().cluster;
        world.assert_reached("the clusters have different identities", are_different);

        swap_volume(&mut world, 1, copy_of(&other.hosts[1].volume));
        world.run_until(OBSERVATION_TIME, |world| !world.hosts[1].is_running());
        write(&mut world, 0, [2]);
        assert_ledger(&mut world, 2, 1..=2);

        let error = &world.hosts[1].error;
        assert!(matches!(error, Some(ReplicaError::OtherCluster(_))), "host 1 has {error:?}");
    });
}

#[test]
#[ignore = "slow"]
fn all_members_stop_when_two_histories_meet() {
    detects(Bug::ConflictIgnored, "two histories go unnoticed", || {
        let mut world = with_two_histories();
        mend_links(&world);
        assert_all_stop_for_conflict(&mut world);
    });
}

#[test]
#[ignore = "slow"]
fn frames_count_only_after_a_comparison_of_the_logs() {
    detects(Bug::HistoryUnchecked, "appends a slot of another history", || {
        let mut world = with_two_histories();
        let length = applied(&world, 0);
        // A comparison from before the cut is outdated only after a long silence.
        world.run_for(SILENT + HEARTBEAT_TIME);

        // Host 0 proposes in its next slot, and host 2 has a decision for that. Their frames
        // overtake the heartbeats.
        world.assert_reached("the second history is longer", applied(&world, 2) > length);
        let stalled_until = stall_connections(&world, 8 * TIMEOUT);
        mend_links(&world);
        Client::writing(&world, 0, 5);
        world.reach("host 0 proposes", |world| live_instances(world, 0) > 0);
        world.run_for(4 * TIMEOUT);

        world.assert_reached("no heartbeat has arrived", world.now() < stalled_until);
        assert_eq!(applied(&world, 0), length, "host 0 appends a slot of another history");
        assert_all_stop_for_conflict(&mut world);
    });
}

#[test]
#[ignore = "slow"]
fn a_new_cluster_ignores_the_calls_for_the_earlier_owner_of_an_address() {
    detects(Bug::NeighbourAdopted, "adopts the identity of its neighbour", || {
        let mut world = with_first_command();
        let new = plan_neighbour(&mut world);
        start_neighbour(&mut world, &new, 0);

        // An election and a write make the old members call.
        write(&mut world, 1, [2]);
        world.run_for(HEARTBEAT_TIME);
        let cluster = world.hosts[0].view().cluster;
        assert_eq!(cluster, None, "a new replica adopts the identity of its neighbour");

        (1..3).for_each(|me| start_neighbour(&mut world, &new, me));
        write(&mut world, 0, [100]);
        assert_ledger(&mut world, new[1], [100]);
        assert_ledger(&mut world, 1, 1..=2);
    });
}

#[test]
#[ignore = "slow"]
fn a_new_replica_forwards_no_command_to_the_earlier_owner_of_an_address() {
    detects(Bug::ForwardsToNeighbour, "host 0 has other commands than were acknowledged", || {
        let mut world = with_first_command();
        let new = plan_neighbour(&mut world);
        start_neighbour(&mut world, &new, 1);

        let client = Client::writing(&world, new[1], 100);
        let answer = client.answer_within(&mut world, OBSERVATION_TIME);
        assert_ledger(&mut world, 0, [1]);
        world.assert_reached("the command waits for its cluster", answer.is_none());

        [0, 2].into_iter().for_each(|me| start_neighbour(&mut world, &new, me));
        client.await_answer(&mut world);
        assert_ledger(&mut world, 0, [100]);
    });
}

/// The other store is from before the charter of its cluster, and the own snapshot is later.
#[test]
#[ignore = "slow"]
fn a_foreign_store_without_an_identity_is_not_taken_for_a_second_history() {
    // The first leader proposes the charter in vain, and the next one waits for all founders.
    let mut other = World::new(1, Shape::STORE);
    other.network.borrow_mut().weather.loss = 100;
    other.supervise();
    other.reach("all founders vote", |other| other.hosts.iter().all(|host| host.view().votes));
    other.crash(0, Crash::Process);
    other.calm();

    other.reach("host 1 is open", |other| other.handle(1).is_some());
    write_padded(&mut other, 1, SHORT);
    let foreign = other.hosts[1].view();
    other.assert_reached("a command precedes the charter", !foreign.has_identity);
    other.terminate(1);

    let mut world = World::whole(Shape::STORE);
    world.await_handles();
    while world.hosts[0].view().applied <= foreign.applied + WINDOW {
        write_padded(&mut world, 0, SHORT);
    }
    snapshot(&mut world, 0);

    world.crash(0, Crash::Process);
    lock(&world.hosts[0].volume).store = lock(&other.hosts[1].volume).store.clone();
    world.start(0);
    let Some(ReplicaError::At(_, error)) = &world.hosts[0].error else {
        panic!("the start is not refused:\n{}", world.describe())
    };
    assert!(matches!(**error, ReplicaError::ForeignState(Mismatch::Commands)), "{error:?}");
}
