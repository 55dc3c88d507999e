//! What an operator sees when replicas fail, and the way back when most disks are gone.

use crate::cluster::{
    Cluster, STORE, answer, fails, folder, members, metric, spawned, succeeds, takes_part,
};
use heardof_test_support::wait_until;
use std::process::Command;

#[test]
fn a_follower_that_is_behind_shows() {
    let mut cluster = Cluster::new(3);
    cluster.options = ["--compare", "1"].map(String::from).into();
    let mut cluster = cluster.started();
    let (address, name) = (
        cluster.client_addresses[0],
        format!("replica_slots_behind{{replica=\"{}\"}}", cluster.peers[2]),
    );
    assert!(cluster.client_addresses.iter().all(|address| takes_part(*address)));
    wait_until("it has reported", || metric(address, &name) == Some(0));
    cluster.kill(2);
    (0..20).for_each(|_| assert_eq!(answer(address, "SET a b"), "+OK"));
    wait_until("it is behind", || {
        metric(address, &name) >= Some(20) && members(address).contains(" silent behind=")
    });
    cluster.replicas[2] = cluster.replica(2);
    wait_until("it has caught up", || members(address).matches(" behind=0").count() == 3);
    wait_until("its state is compared", || {
        answer(address, "SET a b") == "+OK"
            && metric(cluster.client_addresses[2], "verified_slot") > Some(20)
    });
}

#[test]
#[ignore = "slow"]
fn one_disk_of_three_is_enough_to_go_on() {
    let folder = folder("rescue");
    let mut cluster = Cluster::with(3, Some(folder.clone()));
    let client_addresses = cluster.client_addresses.clone();
    assert!(client_addresses.iter().all(|address| takes_part(*address)));
    // So the disk of replica 2 has a vote for each write, and for the last one nothing else.
    cluster.kill(1);
    (1..=50).for_each(|count| {
        assert_eq!(answer(client_addresses[0], "INCR count"), format!(":{count}"))
    });
    cluster.kill(0);
    for id in 0..2 {
        std::fs::remove_dir_all(folder.join(id.to_string())).expect("it was there");
        cluster.replicas[id] = cluster.replica(id);
    }
    wait_until("all are connected", || {
        members(client_addresses[2]).matches(" starting ").count() == 2
    });
    assert!(
        client_addresses
            .iter()
            .all(|address| answer(*address, "GET /ready HTTP/1.1\r\n").contains("503")),
        "none can answer"
    );

    let recover = |cluster: &Cluster, name: &str| {
        let mut command = cluster.command(2, STORE);
        command.arg("--recover").arg(folder.join(name));
        command
    };
    let is_refused = |cluster: &Cluster, name: &str, why: &str| {
        let message = fails(&mut recover(cluster, name));
        assert!(message.contains(why), "{message}");
    };

    is_refused(&cluster, "2", "another process is already running");
    (0..3).for_each(|id| cluster.kill(id));
    is_refused(&cluster, "none", "a log to recover, found none");
    // Replica 0 has had no majority since it lost its directory, and so has stored no log.
    is_refused(&cluster, "0", "a log to recover, found none");
    succeeds(&mut recover(&cluster, "2"));

    cluster.replicas[2] = cluster.replica(2);
    assert_eq!(answer(client_addresses[2], "INCR count"), ":51");
    for id in 0..2 {
        let options = format!(
            "--join {} --peers {} --clients {} --storage",
            client_addresses[2], cluster.peers[id], client_addresses[id]
        );
        cluster.replicas[id] = spawned(
            Command::new(STORE).args(options.split(' ')).arg(folder.join(format!("new {id}"))),
        );
        assert!(takes_part(client_addresses[id]), "replica {id} has joined");
    }
    wait_until("all know of three", || {
        client_addresses.iter().all(|address| metric(*address, "replicas") == Some(3))
    });
    cluster.kill(2);
    assert!(takes_part(client_addresses[0]));
    assert_eq!(answer(client_addresses[0], "INCR count"), ":52");
    cluster.replicas[2] = cluster.replica(2);
    assert!(takes_part(client_addresses[2]), "the recovered folder opens again");
}

#[test]
#[ignore = "slow"]
fn a_replica_that_is_behind_is_recovered_with_the_folder_of_another() {
    let folder = folder("rescue-with");
    let mut cluster = Cluster::with(3, Some(folder.clone()));
    let client_addresses = cluster.client_addresses.clone();
    assert!(client_addresses.iter().all(|address| takes_part(*address)));
    cluster.kill(2);
    (1..=20).for_each(|count| {
        assert_eq!(answer(client_addresses[0], "INCR count"), format!(":{count}"))
    });
    (0..2).for_each(|id| cluster.kill(id));

    let mut inspect = cluster.command(2, STORE);
    let output = inspect.arg("--inspect").arg(folder.join("1")).output().expect("it starts");
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.contains(&format!("member: {}\n", cluster.peers[1])), "{output:?}");

    let mut recover = cluster.command(2, STORE);
    recover.arg("--recover").arg(folder.join("2")).arg("--with").arg(folder.join("1"));
    assert!(recover.output().expect("it starts").status.success());
    cluster.replicas[2] = cluster.replica(2);
    assert_eq!(answer(client_addresses[2], "INCR count"), ":21");
}
