//! A cluster without clients whose leader is gone. What needs the log to advance must cause the
//! election that no command causes.

use crate::cluster::{add, configs, open};
use crate::members::{folder, with_disks};
use heardof_log::admin::{Access, Admin};
use heardof_log::{Config, Log};
use heardof_test_support::wait_until;

/// Stopped replicas whose folders have one command, the leader first. It stops last, so it cannot
/// hand over.
fn stopped(name: &str, n: usize) -> Vec<Config> {
    let folder = folder(name);
    let mut configs = with_disks(n, &folder);
    let mut logs = open(&configs);
    assert_eq!(add(&logs[0], "a", 1), Ok(1));
    let leader = logs.iter().position(|log| log.status().leads).unwrap_or(0);
    logs.swap(0, leader);
    configs.swap(0, leader);
    logs.iter().rev().for_each(|log| log.close().wait().expect("it ends"));
    configs
}

#[test]
#[ignore = "slow"]
fn a_replica_that_has_lost_its_folder_takes_part_again() {
    for (case, n, lost, started) in [("lost-leader", 3, 0, 0..3), ("lost-follower", 5, 4, 1..5)] {
        let configs = stopped(case, n);
        std::fs::remove_dir_all(configs[lost].storage.as_ref().expect("it has a folder"))
            .expect("it was there");
        let opening = std::thread::spawn(move || open(&configs[started]));
        wait_until(case, || opening.is_finished());
        assert_eq!(add(&opening.join().expect("all take part")[0], "a", 1), Ok(2), "{case}");
    }
}

#[test]
#[ignore = "slow"]
fn a_replica_can_be_removed() {
    // In the second case the stopped leader also leads the next epoch.
    for (case, n, removed) in [("removed-leader", 3, 0), ("removed-follower", 4, 3)] {
        let configs = stopped(case, n);
        let logs = open(&configs[1..]);
        let admin =
            Admin::new(&Access::default(), configs[1].client_addresses[configs[1].me].clone());
        let members =
            admin.remove(&configs[0].peer_addresses[configs[removed].me].to_string()).expect(case);
        assert_eq!((members.list.len(), add(&logs[0], "a", 1)), (n - 1, Ok(2)), "{case}");
    }
}

/// Two of four are no majority: no leader is elected before the new replica runs.
#[test]
#[ignore = "slow"]
fn a_replica_can_join_and_restart() {
    let members = stopped("joined", 3);
    let _running = open(&members[1..]);
    let new = Config { storage: Some(folder("joining")), ..configs(1).remove(0) };
    for sum in [2, 3] {
        let joined = Log::join(new.clone(), members[1].client_addresses[members[1].me].clone())
            .wait()
            .expect("it is let in");
        assert_eq!(add(&joined, "a", 1), Ok(sum));
        joined.close().wait().expect("it ends");
    }
}
