//! Replicas with names, at new addresses, and without a vote.

use crate::cluster::{
    Cluster, STORE, answer, folder, members, metric, now, spawned, takes_part, under_load,
};
use heardof_linear::broken;
use heardof_net::reserve_addresses;
use heardof_test_support::wait_until;
use std::process::Command;

/// Starts a replica at the addresses that the cluster has now, by host name.
fn named(cluster: &Cluster, names: &[String], id: usize) -> std::process::Child {
    let peers: Vec<String> = names
        .iter()
        .zip(&cluster.peers)
        .map(|(name, peer)| format!("{name}=localhost:{}", peer.port()))
        .collect();
    spawned(cluster.command(id, STORE).args(["--peers", &peers.join(",")]))
}

#[test]
#[ignore = "slow"]
fn replicas_move_while_clients_go_on() {
    let moves = std::env::var("KILLS").map_or(4, |text| text.parse().expect("KILLS is a number"));
    for storage in [Some(folder("moves")), None] {
        let mut cluster = Cluster::with(3, storage);
        let names: Vec<String> = cluster.peers.iter().map(ToString::to_string).collect();
        let mut free = reserve_addresses(2).expect("there are free ports").leak().to_vec();
        assert!(cluster.client_addresses.iter().all(|address| takes_part(*address)));
        let history =
            under_load(&[&cluster.client_addresses[..], &free[1..]].concat(), now(), || {
                for id in (0..3).cycle().take(moves) {
                    cluster.kill(id);
                    // Each takes the addresses that the one before has left.
                    std::mem::swap(&mut cluster.peers[id], &mut free[0]);
                    std::mem::swap(&mut cluster.client_addresses[id], &mut free[1]);
                    cluster.replicas[id] = named(&cluster, &names, id);
                    assert!(
                        takes_part(cluster.client_addresses[id]),
                        "replica {id} votes at its new address"
                    );
                    let line = format!(
                        "{}=localhost:{} {}",
                        names[id],
                        cluster.peers[id].port(),
                        cluster.client_addresses[id]
                    );
                    wait_until("the others know it", || {
                        members(cluster.client_addresses[(id + 1) % 3]).contains(&line)
                    });
                }
            });
        assert_eq!(broken(&history), None, "a counter whose history is not linearizable");
        println!("{moves} moves, {} operations linearizable", history.len());
    }
}

#[test]
fn all_replicas_swap_their_addresses_at_once() {
    let (mut cluster, names) = (Cluster::new(3), ["a", "b", "c"].map(String::from));
    cluster.storage = Some(folder("swap"));
    for expected in [":1", ":2"] {
        cluster.replicas = (0..3).map(|id| named(&cluster, &names, id)).collect();
        assert!(cluster.client_addresses.iter().all(|address| takes_part(*address)));
        assert_eq!(answer(cluster.client_addresses[1], "INCR starts"), expected);
        (0..3).for_each(|id| cluster.kill(id));
        cluster.peers.rotate_left(1);
        cluster.client_addresses.rotate_left(1);
    }
}

/// Were its answers counted for another replica, a read would have no real majority.
#[test]
fn a_replica_does_not_answer_for_another_one() {
    let mut cluster = Cluster::with(3, Some(folder("mistaken")));
    assert!(cluster.client_addresses.iter().all(|address| takes_part(*address)));
    cluster.kill(0);
    cluster.client_addresses[2] = cluster.client_addresses[1];
    cluster.replicas[0] = cluster.replica(0);
    assert!(takes_part(cluster.client_addresses[0]));
    let up = |id: usize| {
        metric(
            cluster.client_addresses[0],
            &format!("replica_up{{replica=\"{}\"}}", cluster.peers[id]),
        )
    };
    assert_eq!([up(1), up(2)], [Some(1), Some(0)]);
}

#[test]
fn a_learner_serves_clients_and_does_not_vote() {
    let mut cluster = Cluster::start(3);
    assert!(cluster.client_addresses.iter().all(|address| takes_part(*address)));
    let own = reserve_addresses(2).expect("there are free ports").leak();
    let options = format!(
        "--follow {} --peers far={} --clients {}",
        cluster.client_addresses[0], own[0], own[1]
    );
    cluster.replicas.push(spawned(Command::new(STORE).args(options.split(' '))));
    assert!(takes_part(own[1]), "it is ready");
    let history = under_load(&[own[1], cluster.client_addresses[1]], now(), || {
        for count in 1..100 {
            assert_eq!(answer(cluster.client_addresses[2], "RPUSH list x"), format!(":{count}"));
            assert_eq!(
                answer(own[1], "LLEN list"),
                format!(":{count}"),
                "it reads what was written elsewhere"
            );
        }
        wait_until("it is listed", || {
            members(cluster.client_addresses[1])
                .contains(&format!("far={} {} 0 learner", own[0], own[1]))
        });
        cluster.kill(0);
    });
    assert_eq!(broken(&history), None, "a counter whose history is not linearizable");
    cluster.kill(1);
    wait_until("it makes no majority", || {
        [own[1], cluster.client_addresses[2]].map(|address| metric(address, "ready"))
            == [Some(0); 2]
    });
}
