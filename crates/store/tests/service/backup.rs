//! Backups under load, and the clusters that are restored from them.
//!
//! `BACKUPS=20 BACKUP_MB=200 cargo test --release -p heardof-store --test service backup --
//! --include-ignored --nocapture` restores twenty backups of 200 MB.

use crate::cluster::{
    Client, Cluster, Ends, PATIENCE, STORE, answer, fails, folder, members, metric, now, spawned,
};
use crate::cluster::{succeeds, takes_part};
use heardof_test_support::wait_until;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

const FILLER_BYTES: usize = 16 << 10;

fn setting(name: &str, default: usize) -> usize {
    std::env::var(name)
        .map_or(default, |text| text.parse().unwrap_or_else(|_| panic!("{name} is a number")))
}

fn connect(address: SocketAddr) -> Client {
    Client::new(address, now() + PATIENCE).expect("it accepts clients")
}

fn filler(key: usize) -> String {
    format!("{key:08}").repeat(FILLER_BYTES / 8)
}

/// Appends 1, 2, 3, .. to the writer's list, and publishes the last number that was acknowledged.
fn write(address: SocketAddr, writer: usize, acknowledged: &AtomicU64, stop: &AtomicBool) {
    let mut client = connect(address);
    for number in (1..).take_while(|_| !stop.load(Ordering::Relaxed)) {
        assert_eq!(
            client.ask(&format!("RPUSH list{writer} {number:012}")),
            Some(format!(":{number}"))
        );
        acknowledged.store(number, Ordering::SeqCst);
    }
}

/// Asserts that each list is 1, 2, 3, .. at least up to the acknowledged number, and that all
/// filler is there.
fn assert_has(address: SocketAddr, acknowledged: &[u64], fillers: usize) {
    let mut client = connect(address);
    for (writer, least) in acknowledged.iter().enumerate() {
        let head = client.ask(&format!("LRANGE list{writer} 0 -1")).expect("it answers");
        let length: u64 = head[1..].parse().expect("the length of an array");
        assert!(
            length >= *least,
            "writer {writer}: {least} writes were acknowledged before the backup, which has \
             {length}"
        );
        for number in 1..=length {
            assert_eq!(
                [client.line(), client.line()],
                [Some("$12".into()), Some(format!("{number:012}"))],
                "writer {writer}"
            );
        }
    }
    for key in 0..fillers {
        assert!(
            client
                .text(&format!("GET filler{key}"))
                .is_some_and(|value| value.trim_end() == filler(key)),
            "filler {key}"
        );
    }
}

/// The options of a replica that lists only itself.
fn alone(cluster: &Cluster, id: usize, storage: &Path) -> Command {
    let mut command = Command::new(STORE);
    command.args([
        "--peers",
        &cluster.peers[id].to_string(),
        "--clients",
        &cluster.client_addresses[id].to_string(),
    ]);
    command.arg("--storage").arg(storage);
    command
}

fn back_up(address: SocketAddr, file: &Path) -> String {
    succeeds(Command::new(STORE).args(["--backup", &address.to_string(), "--to"]).arg(file))
}

/// Restores the file as replica 0 of the cluster, and starts that.
fn restore(cluster: &Cluster, file: &Path, storage: &Path) -> std::process::Child {
    assert!(
        succeeds(alone(cluster, 0, storage).arg("--restore").arg(file))
            .contains("restored as the new cluster ")
    );
    spawned(alone(cluster, 0, storage).args(["--id", "0"]))
}

/// Restores the file to three replicas, and stops the first: the other two have the state from it.
fn restored_cluster(file: &Path, folder: &Path) -> Cluster {
    let mut cluster = Cluster::new(3);
    cluster.replicas.push(restore(&cluster, file, &folder.join("0")));
    let first = cluster.client_addresses[0];
    assert!(takes_part(first), "the restored replica is ready");
    for id in 1..3 {
        cluster.replicas.push(spawned(
            alone(&cluster, id, &folder.join(id.to_string())).args(["--join", &first.to_string()]),
        ));
        assert!(takes_part(cluster.client_addresses[id]), "replica {id} has joined");
    }
    wait_until("all know of three", || {
        cluster.client_addresses.iter().all(|address| metric(*address, "replicas") == Some(3))
    });
    cluster.kill(0);
    cluster
}

#[test]
#[ignore = "slow"]
fn a_backup_under_load_has_every_acknowledged_write() {
    let (backups, fillers) =
        (setting("BACKUPS", 1), (setting("BACKUP_MB", 1) << 20) / FILLER_BYTES);
    let directory = folder("backup");
    let old = Cluster::with(3, Some(directory.clone()));
    assert!(old.client_addresses.iter().all(|address| takes_part(*address)));
    let mut client = connect(old.client_addresses[0]);
    (0..fillers).for_each(|key| {
        assert_eq!(client.ask(&format!("SET filler{key} {}", filler(key))).as_deref(), Some("+OK"))
    });

    let (acknowledged, stop) = (<[AtomicU64; 6]>::default(), AtomicBool::new(false));
    let counts = || acknowledged.each_ref().map(|count| count.load(Ordering::SeqCst));
    std::thread::scope(|scope| {
        let _ends = Ends(&stop);
        for (writer, count) in acknowledged.iter().enumerate() {
            let (address, stop) = (old.client_addresses[writer % 3], &stop);
            scope.spawn(move || write(address, writer, count, stop));
        }
        for round in 0..backups {
            let earlier = counts();
            wait_until("all writers go on", || {
                counts().iter().zip(earlier).all(|(count, earlier)| *count >= earlier + 10)
            });
            let (directory, source) = (folder("backup restored"), (old.leader() + 1 + round) % 3);
            let (file, begun, before) = (directory.join("backup"), now(), counts());
            let printed = back_up(old.client_addresses[source], &file);
            let (took, during) =
                (begun.elapsed(), counts().iter().sum::<u64>() - before.iter().sum::<u64>());
            assert_eq!(succeeds(Command::new(STORE).arg("--verify-backup").arg(&file)), printed);
            let new = restored_cluster(&file, &directory);
            assert_has(new.client_addresses[2], &before, fillers);
            assert_eq!(answer(new.client_addresses[1], "INCR restored"), ":1");
            println!(
                "{} writes before, {during} during {took:.2?} at replica {source}: {}",
                before.iter().sum::<u64>(),
                printed.trim()
            );
        }
    });
    assert_eq!(answer(old.client_addresses[1], "EXISTS restored"), ":0");
}

/// The restored replica has the name and the addresses of an old member, so the other old members
/// call it.
#[test]
#[ignore = "slow"]
fn old_members_cannot_join_a_restored_cluster() {
    let directory = folder("backup and old members");
    let (mut cluster, file) = (Cluster::with(3, Some(directory.clone())), directory.join("backup"));
    let addresses = cluster.client_addresses.clone();
    assert!(addresses.iter().all(|address| takes_part(*address)));
    assert_eq!(answer(addresses[0], "SET before 1"), "+OK");
    back_up(addresses[1], &file);
    assert_eq!(answer(addresses[0], "SET after 1"), "+OK");
    (0..3).for_each(|id| cluster.kill(id));
    cluster.replicas[0] = restore(&cluster, &file, &directory.join("restored"));
    assert!(takes_part(addresses[0]));

    let refusal =
        fails(alone(&cluster, 1, &directory.join("1")).args(["--join", &addresses[0].to_string()]));
    assert!(refusal.contains("cluster"), "{refusal}");
    for id in 1..3 {
        cluster.replicas[id] = cluster.replica(id);
    }
    cluster.wait_for_event(0, "other_cluster");
    // The old majority is still a cluster of its own. No write crosses in either direction.
    assert_eq!(
        [answer(addresses[1], "SET old 1"), answer(addresses[0], "SET new 1")],
        ["+OK", "+OK"]
    );
    let exist = |address| {
        ["before", "after", "old", "new"].map(|key| answer(address, &format!("EXISTS {key}")))
    };
    assert_eq!(exist(addresses[0]), [":1", ":0", ":0", ":1"]);
    assert_eq!(exist(addresses[2]), [":1", ":1", ":1", ":0"]);
    assert_eq!(members(addresses[0]).lines().count(), 2, "the epoch and one member");
}

#[test]
fn a_restore_refuses_a_damaged_backup_a_used_folder_and_several_members() {
    let directory = folder("backup mistakes");
    let (mut cluster, file) = (Cluster::with(1, Some(directory.clone())), directory.join("backup"));
    let address = cluster.client_addresses[0];
    assert_eq!(answer(address, "SET greeting hello"), "+OK");
    back_up(address, &file);
    assert_eq!(answer(address, "SET greeting later"), "+OK");
    cluster.kill(0);

    let (whole, damaged, empty) = (
        std::fs::read(&file).expect("it was written"),
        directory.join("damaged"),
        directory.join("empty"),
    );
    let mut flipped = whole.clone();
    flipped[whole.len() / 2] ^= 1;
    for bytes in [&whole[..whole.len() - 1], &flipped, &[], b"REDIS0011"] {
        std::fs::write(&damaged, bytes).expect("there is room");
        fails(Command::new(STORE).arg("--verify-backup").arg(&damaged));
        fails(alone(&cluster, 0, &empty).arg("--restore").arg(&damaged));
    }
    fails(
        Cluster::new(3).command(0, STORE).arg("--storage").arg(&empty).arg("--restore").arg(&file),
    );
    fails(cluster.command(0, STORE).arg("--restore").arg(&file));

    for (replica, expected) in [(None, "later"), (Some(&empty), "hello")] {
        cluster.replicas[0] =
            replica.map_or_else(|| cluster.replica(0), |storage| restore(&cluster, &file, storage));
        assert_eq!(
            connect(address).text("GET greeting").as_deref().map(str::trim_end),
            Some(expected),
            "no failure changed a folder"
        );
        cluster.kill(0);
    }
}

#[test]
#[ignore = "slow"]
fn no_fencing_token_is_granted_again_after_restores_and_a_recovery() {
    let directory = folder("tokens");
    let mut cluster = Cluster::with(1, Some(directory.clone()));
    let address = cluster.client_addresses[0];
    let mut tokens = vec![];
    let mut grant = || {
        assert!(takes_part(address));
        assert_eq!(answer(address, "LEASE owner 600000"), "+OK");
        let reply = answer(address, &format!("LOCK lock{} owner", tokens.len()));
        tokens.push(reply[1..].parse::<u64>().expect("it is a number"));
    };

    let file = directory.join("backup");
    grant();
    back_up(address, &file);
    grant();
    for name in ["first", "second"] {
        cluster.kill(0);
        cluster.replicas[0] = restore(&cluster, &file, &directory.join(name));
        grant();
    }

    // This directory knows of neither restore.
    cluster.kill(0);
    succeeds(cluster.command(0, STORE).arg("--recover").arg(directory.join("0")));
    for _ in 0..2 {
        cluster.replicas[0] = cluster.replica(0);
        grant();
        cluster.kill(0);
    }
    assert!(tokens.is_sorted_by(|one, next| one < next && *next < 1 << 53), "{tokens:?}");
}
