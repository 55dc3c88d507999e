//! Runtimes with roles of release 0.1.6: a barrier of one clerk, and a proof record.

use super::desk::Desk;
use super::notice::Notice;
use super::{wait, wait_all};
use crate::http::PATIENCE;
use heardof_net::reserve_addresses;
use heardof_runtime::{Cluster, Runtime};
use heardof_test_support::Sample;
use std::fs;

/// Four members were not closed. The clerk has added the numbers from 1 to 80.
#[test]
#[ignore = "slow"]
fn a_clerk_of_0_1_6_keeps_its_barrier_and_serves_without_its_clients() {
    let sample = Sample::unpack("0.1.6", "barrier");
    let cluster = cluster(&["Clerk", "Client", "Client", "Client"]);
    let start = |id: usize, barrier: Option<&str>| {
        let cluster = barrier.into_iter().fold(cluster.clone(), |it, role| it.with_barrier([role]));
        let builder = Runtime::<Desk>::builder(cluster, id).storage(sample.join(id.to_string()));
        builder.keep_ghost_state().on_event(|_| ()).start(())
    };
    for other in [None, Some("Client")] {
        assert!(start(0, other).wait().is_err(), "the barrier {other:?} is refused");
    }

    let clerk = wait(start(0, Some("Clerk"))).with_timeout(PATIENCE);
    assert_eq!(wait(clerk.read(|p| p.added.clone())), Vec::from_iter(1..=80));
    assert_eq!(wait(clerk.call(1)), Some(3241), "it has heard no other process");

    let client = wait(start(2, Some("Clerk"))).with_timeout(PATIENCE);
    assert_eq!(wait(client.call(7)), None, "a client refuses");
    assert_eq!(wait(clerk.call(1)), Some(3242));
    wait_all([clerk.close(), client.close()]);
}

#[test]
#[ignore = "slow"]
fn a_proof_record_of_0_1_6_is_accepted_only_with_its_surroundings() {
    let sample = Sample::unpack("0.1.6", "record");
    let record = fs::read_to_string(sample.join("notice.proof")).unwrap();
    let start = |record: &str| {
        let builder = Runtime::<Notice>::builder(cluster(&["Clerk"]), 0).storage(sample.join("a"));
        builder.new_cluster().on_event(|_| ()).proof(record).start(())
    };

    let service = wait(start(&record));
    assert!(!service.health().is_unproved);
    wait(service.close());

    let digests = record.lines().find(|line| line.starts_with("surroundings 2 ")).unwrap();
    assert!(start(&record.replace(digests, "surroundings 2")).wait().is_err());
}

fn cluster(roles: &[&str]) -> Cluster {
    let addresses = reserve_addresses(roles.len()).unwrap().leak();
    let mut text = "cluster = 'registry'\ntransport = 'tcp'\nrecovery = 'disk'\n".to_string();
    for (id, (role, address)) in roles.iter().zip(addresses).enumerate() {
        text += &format!("[[process]]\nid = {id}\nrole = '{role}'\naddress = '{address}'\n");
    }
    Cluster::parse("cluster.toml", &text).unwrap()
}
