//! What monitoring tools and client libraries read: `/metrics`, `INFO` and `CLIENT INFO`.

use crate::cluster::{Client, Cluster, PATIENCE, answer, folder, metric, now, takes_part};
use heardof_core::value::digest_bytes;
use heardof_test_support::{wait_for, wait_until};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::SocketAddr;

/// The whole answer to a pipeline of requests.
fn answers(address: SocketAddr, requests: &[&str]) -> String {
    let mut client = Client::new(address, now() + PATIENCE).expect("it lets clients in");
    let pipeline = requests.join("\r\n") + "\r\nQUIT\r\n";
    client.0.get_mut().write_all(pipeline.as_bytes()).expect("it takes everything");

    let mut text = String::new();
    client.0.read_to_string(&mut text).expect("it answers");
    text
}

#[test]
fn requests_are_answered_as_redis_and_prometheus_document() {
    let cluster = Cluster::start(1);
    let address = cluster.client_addresses[0];

    for (requests, expected) in [
        (&["INFO keyspace"][..], "# Keyspace\r\n\r\n"),
        (&["SET a 1", "SET b 1 EX 9999", "INFO keyspace"], "\r\ndb0:keys=2,expires=1,"),
        (&["MULTI", "DEL b", "INFO", "EXEC"], "\r\ndb0:keys=1,expires=0,"),
        (&["HELLO 3", "MULTI", "INFO", "EXEC"], "\r\nredis_version:7"),
        (&["CLIENT SETNAME till", "CLIENT INFO"], " name=till "),
        (&["HELLO 3", "CLIENT INFO"], " resp=3\n"),
        (&["evalsha 0 1 lock"], "-ERR unknown command 'evalsha': the store runs no scripts"),
        (&["SCRIPT LOAD x"], "LEASE, LOCK and UNLOCK: see `heardof manual store-redis`"),
        (&["GET /metrics?job=a HTTP/1.1"], "\nheardof_timeout_seconds "),
        (&["GET /health? HTTP/1.1"], " 200 OK"),
    ] {
        let text = answers(address, requests);
        assert!(text.contains(expected), "{requests:?}: {text}");
    }
}

#[test]
fn metrics_count_commands_reads_syncs_and_errors() {
    let mut cluster = Cluster::with(2, Some(folder("histograms")));
    let address = cluster.client_addresses[0];
    assert!(takes_part(address));

    answers(address, &["SET a x", "GET a", "INCR a", "SET b 1", "GET b", "NONE"]);
    let counts = ["command_duration_seconds_count", "read_duration_seconds_count"];
    wait_until("all are counted", || counts.map(|name| metric(address, name)) == [Some(3); 2]);
    assert_eq!(metric(address, "request_errors_total"), Some(2));
    assert!(metric(address, "sync_duration_seconds_count") > Some(0));

    assert!(answer(address, "*x").starts_with("-ERR Protocol error"));
    assert_eq!(metric(address, "request_errors_total"), Some(3));

    // Without a majority, a client gives up.
    cluster.kill(1);
    let mut client = Client::new(address, now() + PATIENCE).expect("it lets clients in");
    client.0.get_mut().write_all(b"SET a y\r\n").expect("it takes everything");
    wait_until("it has the command", || metric(address, "commands_open") == Some(1));
    drop(client);
    wait_until("it is counted", || metric(address, "requests_abandoned_total") == Some(1));
}

#[test]
#[ignore = "slow"]
fn a_replica_in_dispute_serves_only_its_monitoring_until_a_comparison() {
    let directory = folder("dispute");
    let mut cluster = Cluster::with(1, Some(directory.clone()));
    let address = cluster.client_addresses[0];
    let mut events =
        BufReader::new(cluster.replicas[0].stdout.take().expect("it is piped")).lines();
    let id = wait_for("the cluster has its identity", || {
        Some(events.next()?.ok()?.split_once("event=cluster id=")?.1.to_owned())
    });
    assert_eq!(answer(address, "SET a 1"), "+OK");
    cluster.kill(0);

    // No command makes two stores differ, so this is the file of a replica that has found that.
    let body = format!("{id} 1");
    let note = format!("disputed 1 {:x}\n{body}", digest_bytes(body.as_bytes()));
    std::fs::write(directory.join("0/disputed"), note).expect("there is room");
    let restart = |cluster: &mut Cluster, period: &str| {
        cluster.options.extend(["--compare".into(), period.into()]);
        cluster.replicas[0] = cluster.replica(0);
    };

    restart(&mut cluster, "100000000000");
    wait_until("it listens", || metric(address, "ready") == Some(0));
    for request in ["GET a", "SET a 2"] {
        assert!(answer(address, request).starts_with("-CLUSTERDOWN the state of this replica"));
    }
    cluster.kill(0);

    restart(&mut cluster, "1");
    wait_until("a majority has its state", || metric(address, "ready") == Some(1));
    assert_eq!(answer(address, "INCR a"), ":2");
    assert!(!directory.join("0/disputed").exists());
}
