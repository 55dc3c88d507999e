//! Rolling upgrades under load, from the release that `cargo run -p xtask -- earlier` builds.

use crate::cluster::{
    Cluster, STORE, answer, folder, members, metric, now, spawned, succeeds, takes_part, under_load,
};
use heardof_linear::broken;
use heardof_test_support::{earlier_program, wait_until};
use std::process::Command;

#[test]
#[ignore = "slow"]
fn replicas_of_the_last_release_are_replaced_one_by_one_and_return() {
    let Some(earlier) = earlier_store() else { return };
    let mut cluster = started(&earlier, "upgrade", &["--compare", "1"]);
    let addresses = cluster.client_addresses.clone();

    let history = under_load(&addresses, now(), || {
        for program in [STORE, &earlier] {
            (0..3).for_each(|id| replace(&mut cluster, id, program));
            wait_until("the states are equal", || {
                addresses.iter().all(|address| metric(*address, "verified_slot") > Some(0))
            });

            // On the way back, the last release reads this snapshot.
            assert_eq!(answer(addresses[1], "ZINCRBY after 1 a"), "$1");
            succeeds(Command::new(STORE).args(["--snapshot", &addresses[1].to_string()]));
        }
    });
    assert_eq!(broken(&history), None, "a counter whose history is not linearizable");
}

#[test]
#[ignore = "slow"]
fn the_last_release_restores_a_backup_of_this_one() {
    let Some(earlier) = earlier_store() else { return };
    let cluster = started(STORE, "upgrade-backup", &[]);
    let storage = folder("upgrade-restored");
    let backup = storage.join("backup");
    let contact = cluster.client_addresses[0].to_string();
    succeeds(Command::new(STORE).args(["--backup", &contact, "--to"]).arg(&backup));

    let mut restored = Cluster::new(1);
    restored.storage = Some(storage);
    succeeds(restored.command(0, &earlier).arg("--restore").arg(&backup));
    restored.replicas = vec![spawned(&mut restored.command(0, &earlier))];
    assert_eq!(answer(restored.client_addresses[0], "SCARD before"), ":3");
}

#[test]
#[ignore = "slow"]
fn the_last_release_keeps_the_limit_and_replays_no_refused_write() {
    let Some(earlier) = earlier_store() else { return };
    let mut cluster = started(STORE, "upgrade-limit", &["--compare", "1"]);
    let addresses = cluster.client_addresses.clone();
    assert_eq!(answer(addresses[0], "CONFIG SET maxmemory 1mb"), "+OK");
    assert!(answer(addresses[0], "SETRANGE refused 2000000 x").starts_with("-OOM"));

    for program in [&earlier, STORE] {
        (0..3).for_each(|id| replace(&mut cluster, id, program));
        assert_eq!(answer(addresses[1], "EXISTS refused"), ":0");
        assert!(answer(addresses[1], "SETRANGE refused 2000000 x").starts_with("-OOM"));
        succeeds(Command::new(STORE).args(["--snapshot", &addresses[1].to_string()]));
    }
}

fn earlier_store() -> Option<String> {
    Some(earlier_program("heardof-store")?.to_str().expect("the path is UTF-8").into())
}

/// Three replicas of this program that have the set `before`.
fn started(program: &str, name: &str, options: &[&str]) -> Cluster {
    let mut cluster = Cluster::new(3);
    cluster.storage = Some(folder(name));
    cluster.options = options.iter().map(|word| word.to_string()).collect();
    cluster.replicas = (0..3).map(|id| spawned(&mut cluster.command(id, program))).collect();

    assert!(cluster.client_addresses.iter().all(|address| takes_part(*address)));
    assert_eq!(answer(cluster.client_addresses[0], "SADD before a b c"), ":3");
    cluster
}

/// Stops a replica in order, and starts `program` on its data directory.
fn replace(cluster: &mut Cluster, id: usize, program: &str) {
    cluster.signal(id, "-TERM");
    assert!(cluster.replicas[id].wait().expect("it ends").success());
    cluster.replicas[id] = spawned(&mut cluster.command(id, program));

    let addresses = &cluster.client_addresses;
    assert!(takes_part(addresses[id]), "replica {id} votes again");
    assert!(
        addresses.iter().all(|address| answer(*address, "SCARD before") == ":3"),
        "both releases answer"
    );
    wait_until("every replica is listed with its role", || {
        let listed = members(addresses[id]);
        listed.matches("leader").count() + listed.matches("follower").count() == 3
    });
}
