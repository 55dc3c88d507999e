//! Replicas that come, go, and come back with what they have on their disks.

use crate::cluster::{Command, Counters, add, configs, open, open_log};
use heardof_log::admin::{Access, Admin};
use heardof_log::{Config, Log, Role};
use heardof_test_support::wait_until;
use std::path::{Path, PathBuf};

pub fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    // It is there only if the test ran before.
    let _ = std::fs::remove_dir_all(&folder);
    folder
}

/// Configurations of so many replicas, each with a subfolder named by its process id.
pub fn with_disks(n: usize, folder: &Path) -> Vec<Config> {
    configs(n)
        .into_iter()
        .map(|config| Config { storage: Some(folder.join(config.me.to_string())), ..config })
        .collect()
}

#[test]
#[ignore = "slow"]
fn a_log_on_disks_outlives_its_program() {
    let folder = folder("outlives");
    let configs = with_disks(3, &folder);
    for life in 1..=3 {
        let logs = open(&configs);
        assert_eq!(add(&logs[life % 3], "lives", 1), Ok(life as u64));
        let ends: Vec<_> = logs.iter().map(Log::close).collect();
        ends.into_iter().for_each(|end| end.wait().expect("it ends"));
    }
}

#[test]
#[ignore = "slow"]
fn a_replica_that_is_far_behind_gets_the_state() {
    let configs = configs(3);
    let logs = open(&configs);
    logs[2].close().wait().expect("it ends");
    // More than the others keep of the log.
    let texts: Vec<_> =
        (0..72).map(|_| logs[1].propose(Command::Text("x".repeat(1 << 20)))).collect();
    texts.into_iter().for_each(|text| _ = text.wait().expect("it is executed"));
    add(&logs[1], "a", 5).expect("it is executed");
    let again: Log<Counters> = open_log(configs[2].clone()).wait().expect("it takes part again");
    let state = |log: &Log<Counters>| log.read(Clone::clone).wait().expect("it answers");
    assert_eq!(state(&again), state(&logs[0]));
    assert_eq!(state(&again).text, 72 << 20);
}

#[test]
#[ignore = "slow"]
fn handles_outlive_changes_of_the_replicas() {
    let folder = folder("members");
    let disk =
        |k: usize, config: Config| Config { storage: Some(folder.join(k.to_string())), ..config };
    let all: Vec<Config> =
        configs(3).into_iter().enumerate().map(|(k, config)| disk(k, config)).collect();
    let logs = open(&all);
    let address = all[0].client_addresses[1].clone();
    let admin = Admin::new(&Access::default(), address.clone());
    let learner: Log<Counters> =
        Log::follow(configs(1).remove(0), address.clone()).wait().expect("it follows");
    std::thread::scope(|scope| {
        let loads: Vec<_> = logs[1..]
            .iter()
            .chain([&learner])
            .map(|log| {
                scope.spawn(move || (0..400).filter(|_| add(log, "load", 1).is_ok()).count())
            })
            .collect();
        let fourth = disk(3, configs(1).remove(0));
        let joined: Log<Counters> = Log::join(fourth, address).wait().expect("it is let in");
        admin.remove(&all[0].peer_addresses[0].to_string()).expect("it is removed");
        let done: usize = loads.into_iter().map(|load| load.join().expect("it ends")).sum();
        assert_eq!(done, 1200, "each command is answered, whoever the replicas are");
        assert_eq!(joined.read(|state| state.counts["load"]).wait(), Ok(1200), "and executed once");
    });
    assert_eq!(admin.members().expect("it answers").list.len(), 3);
}

#[test]
#[ignore = "slow"]
fn a_log_goes_on_from_one_folder() {
    let folder = folder("recovered");
    let configs = with_disks(2, &folder);
    let logs = open(&configs);
    assert_eq!(add(&logs[0], "a", 7), Ok(7));
    logs.iter().rev().for_each(|log| log.close().wait().expect("it ends"));
    Log::recover(&configs[1], Counters::default()).expect("it has a log");
    assert_eq!(add(&open(&configs[1..])[0], "a", 1), Ok(8));
}

#[test]
#[ignore = "slow"]
fn a_recovered_joiner_starts_without_its_contact() {
    let founder = with_disks(1, &folder("recovered-founder"));
    let joiner = with_disks(1, &folder("recovered-joiner")).remove(0);
    let join = || Log::<Counters>::join(joiner.clone(), founder[0].client_addresses[0].clone());

    let mut logs = open(&founder);
    logs.push(join().wait().expect("it is added"));
    assert_eq!(add(&logs[1], "a", 7), Ok(7));
    logs.iter().rev().for_each(|log| log.close().wait().expect("it ends"));

    Log::recover(&joiner, Counters::default()).expect("it has a log");
    assert_eq!(add(&join().wait().expect("it is the only member"), "a", 1), Ok(8));
}

#[test]
fn a_replica_without_a_usable_folder_is_not_added() {
    let folder = folder("unusable");
    let first = Config { storage: Some(folder.clone()), ..configs(1).remove(0) };
    let address = first.client_addresses[0].clone();
    let _running = open(&[first]);
    for (case, storage) in [("in use", folder.clone()), ("below a file", folder.join("lock/data"))]
    {
        let new = Config { storage: Some(storage), ..configs(1).remove(0) };
        assert!(Log::<Counters>::join(new, address.clone()).wait().is_err(), "{case}");
        assert_eq!(
            Admin::new(&Access::default(), address.clone())
                .members()
                .expect("it answers")
                .list
                .len(),
            1,
            "{case}"
        );
    }
}

/// Without the removed replica, no majority would decide the slots that the one with the empty
/// folder waits for.
#[test]
#[ignore = "slow"]
fn a_removal_waits_until_a_majority_of_the_rest_votes() {
    let folder = folder("rest");
    let configs = with_disks(3, &folder);
    let logs = open(&configs);
    logs[2].close().wait().expect("it ends");
    std::fs::remove_dir_all(folder.join("2")).expect("it was there");
    assert_eq!(add(&logs[0], "a", 1), Ok(1));
    let (admin, name) = (
        Admin::new(&Access::default(), configs[0].client_addresses[0].clone()),
        configs[1].peer_addresses[1].to_string(),
    );
    let removal = std::thread::spawn(move || admin.remove(&name));
    let opening = std::thread::spawn(move || open(&configs[2..]));
    wait_until("it takes part again", || opening.is_finished());
    let _again = opening.join().expect("it runs");
    assert_eq!(removal.join().expect("it ends").expect("it is removed").list.len(), 2);
    assert_eq!(add(&logs[0], "a", 1), Ok(2));
}

#[test]
fn a_new_cluster_takes_over_the_address_of_a_dead_member_of_another() {
    let old_configs = configs(3);
    let old = open(&old_configs);
    wait_until("it has an identity", || {
        old.iter().all(|log| log.status().health.cluster.is_some())
    });
    old[2].close().wait().expect("it ends");

    let mut new_configs = configs(3);
    for config in &mut new_configs {
        config.peer_addresses[2] = old_configs[2].peer_addresses[2].clone();
        config.client_addresses[2] = old_configs[2].client_addresses[2].clone();
    }
    let heir = open_log::<Counters>(new_configs[2].clone());
    wait_until("the old cluster has called it", || {
        add(&old[0], "calls", 1).is_ok()
            && old[0].status().health.replicas[2].role == Role::Starting
    });
    let new = open(&new_configs[..2]);
    let heir = heir.wait().expect("it is a member of the new cluster");

    // Every write of the new cluster now needs the vote from the shared address.
    wait_until("it votes", || new[0].status().health.replicas[2].role == Role::Follower);
    new[1].close().wait().expect("it ends");
    for count in 1..=20 {
        assert_eq!([add(&old[0], "a", 1), add(&heir, "a", 2)], [Ok(count), Ok(2 * count)]);
    }
}
