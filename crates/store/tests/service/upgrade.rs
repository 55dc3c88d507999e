//! A rolling upgrade under load. `HEARDOF_EARLIER` names the program of an earlier release, which `cargo run -p xtask -- earlier` builds.

use crate::cluster::{Cluster, answer, eventually, folder, members, metric, now, spawned, takes_part, under_load};
use heardof_linear::broken;
use heardof_test_support::not_tested;

#[test]
fn replicas_of_an_earlier_release_are_replaced_one_by_one() {
    let Some(earlier) = std::env::var("HEARDOF_EARLIER").ok().filter(|path| !path.is_empty()) else {
        return not_tested("it needs HEARDOF_EARLIER=$(cargo run -p xtask -- earlier)");
    };
    let mut cluster = Cluster::new(3);
    cluster.storage = Some(folder("upgrade"));
    cluster.replicas = (0..3).map(|id| spawned(&mut cluster.command(id, &earlier))).collect();
    cluster.options = ["--compare", "1"].map(String::from).into();
    let client_addresses = cluster.client_addresses.clone();
    assert!(client_addresses.iter().all(|address| takes_part(*address)));
    assert_eq!(answer(client_addresses[0], "SADD before a b c"), ":3");
    let history = under_load(&client_addresses, now(), || {
        for id in 0..3 {
            cluster.signal(id, "-TERM");
            assert!(cluster.replicas[id].wait().expect("it ends").success());
            cluster.replicas[id] = cluster.replica(id);
            assert!(takes_part(client_addresses[id]), "replica {id} votes again");
            assert!(client_addresses.iter().all(|address| answer(*address, "SCARD before") == ":3"), "both releases answer");
            eventually("the rest is listed", || members(client_addresses[id]).matches("earlier-release").count() == 2 - id);
        }
        eventually("the states are equal", || client_addresses.iter().all(|address| metric(*address, "verified_slot") > Some(0)));
    });
    assert_eq!(broken(&history), None, "a counter whose history is not linearizable");
    eventually("new commands are accepted", || answer(client_addresses[1], "ZADD after 1 a") == ":1");
}
