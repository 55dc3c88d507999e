//! Rolling upgrades under load, from the releases that `cargo run -p xtask -- earlier` builds.

use crate::cluster::{
    Cluster, STORE, answer, fails, folder, members, metric, now, spawned, succeeds, takes_part,
    under_load,
};
use heardof_linear::broken;
use heardof_test_support::earlier_program;
use heardof_test_support::wait_until;
use std::path::Path;
use std::process::Command;

/// From 0.1.4 on, a joiner sees this in the first heartbeat, before it asks to be added.
const LATER_FORMATS: &str = "the cluster has finalised the formats of a later release";

#[test]
#[ignore = "slow"]
fn replicas_of_0_1_6_are_replaced_one_by_one() {
    upgrade_from("0.1.6", true);
}

#[test]
#[ignore = "slow"]
fn release_0_1_6_restores_a_held_cluster_and_cannot_join_a_finalised_one() {
    hold_and_finalize("0.1.6", LATER_FORMATS);
}

/// CI leaves these to `cargo run -p xtask -- deep releases`.
mod older_releases {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn replicas_of_0_1_0_are_replaced_one_by_one() {
        upgrade_from("0.1.0", false);
    }

    #[test]
    #[ignore = "slow"]
    fn replicas_of_0_1_1_are_replaced_one_by_one() {
        upgrade_from("0.1.1", true);
    }

    #[test]
    #[ignore = "slow"]
    fn replicas_of_0_1_2_are_replaced_one_by_one() {
        upgrade_from("0.1.2", true);
    }

    #[test]
    #[ignore = "slow"]
    fn replicas_of_0_1_3_are_replaced_one_by_one() {
        upgrade_from("0.1.3", true);
    }

    #[test]
    #[ignore = "slow"]
    fn release_0_1_3_restores_a_held_cluster_and_cannot_join_a_finalised_one() {
        hold_and_finalize("0.1.3", "runs an earlier release than this cluster");
    }

    #[test]
    #[ignore = "slow"]
    fn replicas_of_0_1_4_are_replaced_one_by_one() {
        upgrade_from("0.1.4", true);
    }

    #[test]
    #[ignore = "slow"]
    fn release_0_1_4_restores_a_held_cluster_and_cannot_join_a_finalised_one() {
        hold_and_finalize("0.1.4", LATER_FORMATS);
    }

    #[test]
    #[ignore = "slow"]
    fn replicas_of_0_1_5_are_replaced_one_by_one() {
        upgrade_from("0.1.5", true);
    }

    #[test]
    #[ignore = "slow"]
    fn release_0_1_5_restores_a_held_cluster_and_cannot_join_a_finalised_one() {
        hold_and_finalize("0.1.5", LATER_FORMATS);
    }
}

/// One replica that was started with `--hold-formats`, and has the set `before`.
fn holding(release: &str, storage: &Path) -> Cluster {
    let mut cluster = Cluster::new(1);
    cluster.storage = Some(storage.into());
    cluster.options = ["--hold-formats", release].map(String::from).into();

    let cluster = cluster.started();
    assert_eq!(answer(cluster.client_addresses[0], "SADD before a b c"), ":3");
    cluster
}

/// `testing/upgrade` rolls a cluster back under load.
fn hold_and_finalize(release: &str, refusal: &str) {
    let Some(earlier) = earlier_program(&format!("heardof-store-{release}")) else { return };
    let earlier = earlier.to_str().expect("the path is UTF-8");
    let storage = folder(&format!("held-{release}"));
    let cluster = holding(release, &storage);
    let address = cluster.client_addresses[0];
    let contact = address.to_string();
    wait_until("the formats are held", || metric(address, "formats_held") == Some(1));

    assert_restores(earlier, &contact, &storage);

    succeeds(Command::new(STORE).args(["--finalize-formats", &contact]));
    wait_until("the formats are final", || metric(address, "formats_final") == Some(1));
    let mut joiner = Cluster::new(1);
    joiner.storage = Some(storage.join("joiner"));
    let error = fails(joiner.command(0, earlier).args(["--join", &contact]));
    assert!(error.contains(refusal), "{error}");
    assert_eq!(metric(address, "replicas"), Some(1));
}

/// The earlier program restores a backup from `contact`, and finds the set `before` in it.
fn assert_restores(earlier: &str, contact: &str, storage: &Path) {
    let backup = storage.join("backup");
    succeeds(Command::new(STORE).args(["--backup", contact, "--to"]).arg(&backup));

    let mut restored = Cluster::new(1);
    restored.storage = Some(storage.join("restored"));
    succeeds(restored.command(0, earlier).arg("--restore").arg(&backup));
    restored.replicas = vec![spawned(&mut restored.command(0, earlier))];
    assert_eq!(answer(restored.client_addresses[0], "SCARD before"), ":3");
}

/// `reports_role` says whether the heartbeats of that release contain a role. If not, `--members`
/// lists a replica as `earlier-release`.
fn upgrade_from(release: &str, reports_role: bool) {
    let Some(earlier) = earlier_program(&format!("heardof-store-{release}")) else { return };
    let earlier = earlier.to_str().expect("the path is UTF-8");
    let mut cluster = Cluster::new(3);
    cluster.storage = Some(folder(&format!("upgrade-{release}")));
    let compare_often = ["--compare", "1"].map(String::from);
    // The release without roles has no comparison of states either.
    cluster.options = if reports_role { compare_often.to_vec() } else { vec![] };
    cluster.replicas = (0..3).map(|id| spawned(&mut cluster.command(id, earlier))).collect();
    cluster.options = compare_often.into();
    let client_addresses = cluster.client_addresses.clone();
    assert!(client_addresses.iter().all(|address| takes_part(*address)));
    assert_eq!(answer(client_addresses[0], "SADD before a b c"), ":3");
    let history = under_load(&client_addresses, now(), || {
        for id in 0..3 {
            cluster.signal(id, "-TERM");
            assert!(cluster.replicas[id].wait().expect("it ends").success());
            cluster.replicas[id] = cluster.replica(id);
            assert!(takes_part(client_addresses[id]), "replica {id} votes again");
            assert!(
                client_addresses.iter().all(|address| answer(*address, "SCARD before") == ":3"),
                "both releases answer"
            );
            let without_role = if reports_role { 0 } else { 2 - id };
            wait_until("every replica is listed with its role", || {
                let listed = members(client_addresses[id]);
                let count = |role: &str| listed.matches(role).count();
                count("earlier-release") == without_role
                    && count("leader") + count("follower") == 3 - without_role
            });
        }
        wait_until("the states are equal", || {
            client_addresses.iter().all(|address| metric(*address, "verified_slot") > Some(0))
        });
    });
    assert_eq!(broken(&history), None, "a counter whose history is not linearizable");
    wait_until("new commands are accepted", || {
        answer(client_addresses[1], "ZADD after 1 a") == ":1"
    });
}
