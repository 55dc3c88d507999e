//! What an operator changes in running replicas: the leader, the snapshot and the certificates.
//! Also replicas behind forwarded ports.

use crate::cluster::{
    Cluster, PATIENCE, STORE, answer, fails, folder, members, metric, now, spawned, succeeds,
};
use crate::cluster::{takes_part, under_load, write_secret};
use heardof_linear::broken;
use heardof_net::{Access, Channel, Protection, reserve_addresses};
use heardof_test_support::wait_until;
use std::fs;
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::process::Command;

fn request(option: &str, address: SocketAddr) -> Command {
    let mut command = Command::new(STORE);
    command.args([option, &address.to_string()]);
    command
}

#[test]
fn the_leader_is_transferred_while_clients_go_on() {
    let mut cluster = Cluster::new(3);
    // On a busy machine no other leader may be elected between the transfer and the check.
    cluster.options = ["--timeout=2s".into()].into();
    let cluster = cluster.started();
    let addresses = &cluster.client_addresses;
    assert!(addresses.iter().all(|address| takes_part(*address)));
    let transfer = |name: &str| {
        let mut command = request("--members", addresses[1]);
        command.args(["--transfer-leader", name]);
        command
    };
    let history = under_load(addresses, now(), || {
        for id in [2, 1, 1, 0] {
            succeeds(&mut transfer(&cluster.peers[id].to_string()));
            wait_until("it leads", || metric(addresses[id], "leads") == Some(1));
        }
    });
    assert_eq!(broken(&history), None, "a counter whose history is not linearizable");
    assert!(
        history.iter().all(|operation| operation.returned.is_some()),
        "no connection was closed"
    );
    assert!(fails(&mut transfer("nobody")).contains("nobody"));
}

#[test]
fn a_snapshot_is_written_on_demand() {
    let directory = folder("snapshot on demand");
    let mut cluster = Cluster::with(1, Some(directory.clone()));
    let address = cluster.client_addresses[0];
    let snapshots = || -> Vec<_> {
        let names = fs::read_dir(directory.join("0"))
            .expect("it exists")
            .map(|entry| entry.expect("it is readable").file_name());
        names.filter(|name| name.to_string_lossy().starts_with("snapshot.")).collect()
    };
    assert_eq!(answer(address, "INCR count"), ":1");
    let (before, applied) = (snapshots(), metric(address, "slots_applied_total"));
    let printed = succeeds(&mut request("--snapshot", address));
    assert!(
        printed.trim().rsplit(' ').next().and_then(|slot| slot.parse().ok()) >= applied,
        "{printed}"
    );
    assert!(
        snapshots().iter().any(|name| !before.contains(name)),
        "there is a new one besides {before:?}"
    );
    cluster.kill(0);
    cluster.replicas[0] = cluster.replica(0);
    assert_eq!(answer(address, "INCR count"), ":2");
}

#[test]
fn a_request_fails_without_the_password_or_with_nothing_to_act_on() {
    let directory = folder("refused requests");
    let (password, file) = (directory.join("password"), directory.join("backup"));
    write_secret(&password, "sesame\n");
    let mut cluster = Cluster::new(1);
    cluster.options = ["--password".into(), password.display().to_string()].into();
    let cluster = cluster.started();
    let address = cluster.client_addresses[0];
    assert!(takes_part(address));
    fails(request("--backup", address).arg("--to").arg(&file));
    assert!(!file.exists());
    succeeds(request("--backup", address).arg("--to").arg(&file).args(&cluster.options));
    // It has neither a folder nor certificates.
    for option in ["--snapshot", "--reload-certificates"] {
        fails(request(option, address).args(&cluster.options));
    }
}

/// The steps of the book for a new authority.
#[test]
fn certificates_are_replaced_without_a_restart() {
    let (live, new) = (folder("live certificates"), folder("new certificates"));
    let mut cluster = Cluster::new(3);
    for folder in [&live, &new] {
        succeeds(cluster.command(0, STORE).arg("--certify").arg(folder));
    }
    cluster.options = ["--certificates".into(), live.display().to_string()].into();
    let mut cluster = cluster.started();
    let (addresses, options) = (cluster.client_addresses.clone(), cluster.options.clone());
    let [old_client, new_client] = [&live, &new]
        .map(|folder| Access::all(folder, Protection::Required).expect("they were made").remove(0));
    let writes = |client: &Access, id: usize| {
        let address = addresses[id].into();
        let answer = Channel::open(&address, Some(client), PATIENCE)
            .and_then(|mut channel| channel.ask(b"SET a b\r\n", |answer| answer.ends_with(b"\n")));
        answer.is_ok_and(|answer| answer == b"+OK\r\n")
    };
    wait_until("they find each other", || (0..3).all(|id| writes(&old_client, id)));

    let authorities =
        [&live, &new].map(|folder| fs::read(folder.join("ca.pem")).expect("it was made"));
    fs::write(live.join("ca.pem"), authorities.concat()).expect("there is room");
    addresses.iter().for_each(|address| {
        drop(succeeds(request("--reload-certificates", *address).args(&options)))
    });
    assert!(!writes(&new_client, 0), "the replica still has its old certificate");
    let names = fs::read_dir(&new)
        .expect("it exists")
        .map(|entry| entry.expect("it is readable").file_name());
    for name in names.filter(|name| name.to_string_lossy().starts_with("replica-")) {
        fs::copy(new.join(&name), live.join(&name)).expect("there is room");
    }
    for id in 0..3 {
        cluster.signal(id, "-HUP");
        wait_until("it has the new certificate", || writes(&new_client, id));
        assert!(!writes(&old_client, id));
    }

    // A replica that trusts only the new authority connects to the two that have never restarted.
    fs::write(live.join("ca.pem"), &authorities[1]).expect("there is room");
    cluster.kill(2);
    cluster.replicas[2] = cluster.replica(2);
    wait_until("it is back", || writes(&new_client, 2));

    fs::write(live.join("ca.pem"), "damaged").expect("there is room");
    assert!(
        fails(request("--reload-certificates", addresses[0]).arg("--certificates").arg(&new))
            .contains("ca.pem")
    );
    cluster.signal(1, "-HUP");
    cluster.wait_for_event(1, "certificates_refused");
    assert!(
        writes(&new_client, 0) && writes(&new_client, 1),
        "the earlier certificates stay in use"
    );
}

/// Forwards connections until the tests end, as the published port of a container does.
fn forward(from: SocketAddr, to: SocketAddr) {
    let listener = TcpListener::bind(from).expect("the port is reserved");
    let copy = |source: &TcpStream, sink: &TcpStream| {
        let [mut source, mut sink] =
            [source, sink].map(|stream| stream.try_clone().expect("a socket"));
        std::thread::spawn(move || {
            // Either side may close at any time.
            let _ = sink.set_nodelay(true).and_then(|()| std::io::copy(&mut source, &mut sink));
            let _ = sink.shutdown(Shutdown::Both);
        });
    };
    std::thread::spawn(move || {
        for outer in listener.incoming().flatten() {
            let Ok(inner) = TcpStream::connect(to) else { continue };
            copy(&outer, &inner);
            copy(&inner, &outer);
        }
    });
}

#[test]
fn replicas_listen_at_other_addresses_than_they_advertise() {
    let (mut cluster, directory) = (Cluster::new(3), folder("listen"));
    let inner = reserve_addresses(6).expect("there are free ports").leak();
    for id in 0..3 {
        let (peers, clients) = (inner[id], inner[3 + id]);
        forward(cluster.peers[id], peers);
        forward(cluster.client_addresses[id], clients);
        let file = directory.join(format!("{id}.toml"));
        fs::write(&file, format!("listen_clients = \"{clients}\"\nreplica = []\n"))
            .expect("there is room");
        cluster.replicas.push(spawned(
            cluster
                .command(id, STORE)
                .arg("--config")
                .arg(file)
                .args(["--listen-peers", &peers.to_string()]),
        ));
    }
    assert!(cluster.client_addresses.iter().all(|address| takes_part(*address)));
    for (count, address) in (1..).zip(&cluster.client_addresses) {
        assert_eq!(answer(*address, "INCR count"), format!(":{count}"));
    }
    let listed = members(inner[3]);
    assert!(
        (0..3).all(|id| listed
            .contains(&format!("{} {} ", cluster.peers[id], cluster.client_addresses[id]))),
        "{listed}"
    );
}

#[test]
#[ignore = "slow"]
fn a_removed_replica_can_exit_without_a_failure() {
    let mut cluster = Cluster::with(3, Some(folder("removed-exit")));
    assert!(cluster.client_addresses.iter().all(|address| takes_part(*address)));
    let name = cluster.peers[2].to_string();
    succeeds(request("--members", cluster.client_addresses[0]).args(["--remove", &name]));
    assert!(cluster.replicas[2].wait().expect("it ends by itself").success());

    assert!(fails(&mut cluster.command(2, STORE)).contains("was removed"));
    let log = succeeds(cluster.command(2, STORE).arg("--exit-zero-if-removed"));
    assert!(log.contains("event=not_a_member"), "{log}");
}
