//! Who gets data: nobody without the password, and no removed member.

use crate::cluster::{Client, Cluster, PATIENCE, STORE, fails, folder, now, spawned, succeeds};
use crate::cluster::{takes_part, write_secret};
use heardof_log::Location;
use heardof_test_support::{wait_for, wait_until};
use std::fs;
use std::io::Read;
use std::net::TcpListener;
use std::path::Path;
use std::process::Command;

fn password(directory: &Path, secret: &str) -> Vec<String> {
    write_secret(&directory.join(secret), secret);
    vec!["--password".into(), directory.join(secret).display().to_string()]
}

#[test]
fn each_refusal_names_the_next_step() {
    let directory = folder("exposed");
    fs::write(directory.join("open"), "sesame").unwrap();
    let mode = std::os::unix::fs::PermissionsExt::from_mode(0o644);
    fs::set_permissions(directory.join("open"), mode).unwrap();

    // No replica gets as far as its sockets.
    for (options, remedy) in [
        ("", "heardof-store --certify"),
        ("--certificates keys", "the same --password"),
        ("--certificates keys --password open", "chmod o-rwx"),
    ] {
        let mut command = Command::new(STORE);
        command.args("--id 0 --peers 192.0.2.1:1 --clients 192.0.2.1:2 --storage data".split(' '));
        let message = fails(command.args(options.split_whitespace()).current_dir(&directory));
        assert!(message.contains(remedy) && message.contains("--insecure"), "{message}");
    }
    assert!(!directory.join("data").exists());
}

#[test]
fn a_service_that_closes_the_connection_does_not_get_the_password() {
    let mut cluster = Cluster::new(2);
    cluster.storage = Some(folder("mistyped"));
    cluster.options = password(&folder("mistyped password"), "sesame");
    let other = TcpListener::bind(cluster.client_addresses[1]).unwrap();
    let hear = || {
        let mut bytes = [0; 200];
        let count = other.accept().unwrap().0.read(&mut bytes).unwrap();
        assert!(!String::from_utf8_lossy(&bytes[..count]).contains("sesame"));
    };

    let mut tool = Command::new(STORE);
    tool.args(["--members", &cluster.client_addresses[1].to_string()]).args(&cluster.options);
    cluster.replicas = vec![cluster.replica(0), tool.spawn().unwrap()];
    (0..8).for_each(|_| hear());
}

#[test]
#[ignore = "slow"]
fn a_member_without_the_password_gets_no_data() {
    let storage = folder("without password");
    let mut cluster = Cluster::new(3);
    (cluster.storage, cluster.options) = (Some(storage.clone()), password(&storage, "sesame"));
    let mut cluster = cluster.started();
    assert!(cluster.client_addresses.iter().all(|address| takes_part(*address)));

    cluster.kill(2);
    cluster.options.clear();
    cluster.replicas[2] = cluster.replica(2);
    let mut client = Client::new(cluster.client_addresses[0], now() + PATIENCE).unwrap();
    assert_eq!(client.ask("AUTH sesame").as_deref(), Some("+OK"));
    for _ in 0..100 {
        assert_eq!(client.ask("SET k confidential").as_deref(), Some("+OK"));
    }
    cluster.wait_for_event(0, "secret_refused");

    cluster.kill(2);
    let has_value = |id: &str| {
        let files = fs::read_dir(storage.join(id)).unwrap();
        let mut contents = files.flat_map(|file| fs::read(file.unwrap().path()));
        contents.any(|bytes| bytes.windows(12).any(|part| part == b"confidential"))
    };
    assert_eq!(["0", "2"].map(has_value), [true, false]);
}

#[test]
#[ignore = "slow"]
fn a_removed_name_is_refused_and_its_replica_exits() {
    let directory = folder("removed name");
    let (keys, retired) = (directory.join("keys"), folder("retired"));
    let mut cluster = Cluster::new(3);
    succeeds(cluster.command(0, STORE).arg("--certify").arg(&keys));
    cluster.storage = Some(directory.clone());
    cluster.options = password(&directory, "sesame");
    cluster.options.extend(["--certificates".into(), keys.display().to_string()]);
    let mut cluster = cluster.started();
    (0..3).for_each(|id| cluster.wait_for_event(id, "cluster"));

    // The tool tries this member's key first.
    let holder = |id: usize| {
        let names =
            Location::plain(cluster.peers[id], cluster.client_addresses[id]).certificate_names();
        names[0].replace(".heardof-store", "")
    };
    let gone = (0..3).min_by_key(|id| holder(*id) + ".key").unwrap();
    for file in ["ca.pem".into(), holder(gone) + ".pem", holder(gone) + ".key"] {
        fs::copy(keys.join(&file), retired.join(&file)).unwrap();
    }
    let (name, other) = (cluster.peers[gone].to_string(), (gone + 1) % 3);
    let (contact, options) = (cluster.client_addresses[other].to_string(), cluster.options.clone());
    let tool = |keys: &Path, option: &str| {
        let mut command = Command::new(STORE);
        command.args(&options).arg("--certificates").arg(keys).args([option, &contact]);
        command
    };

    cluster.kill(gone);
    succeeds(tool(&keys, "--members").args(["--remove", &name]));
    let backup = |keys: &Path| {
        let mut command = tool(keys, "--backup");
        command.arg("--to").arg(directory.join("backup"));
        command
    };
    wait_until("the next key is used", || {
        !backup(&retired).output().unwrap().status.success()
            && backup(&keys).output().unwrap().status.success()
    });

    let mut removal = tool(&retired, "--members");
    removal.args(["--remove", &cluster.peers[other].to_string()]);
    let mut join = tool(&retired, "--join");
    join.args(["--peers", &name, "--clients", &cluster.client_addresses[gone].to_string()]);
    join.arg("--storage").arg(directory.join("new"));
    for mut command in [backup(&retired), removal, join] {
        let message = fails(&mut command);
        assert!(message.contains("that of a removed member"), "{message}");
    }

    cluster.replicas[gone] = spawned(&mut cluster.command(gone, STORE));
    cluster.wait_for_event(gone, "not_a_member");
    assert!(wait_for("it exits", || cluster.replicas[gone].try_wait().unwrap()).success());
}
