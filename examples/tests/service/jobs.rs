//! The scheduler `examples/jobs`, which stands for any typed state.

use super::cluster::{Cluster, JSON, ask};
use crate::http::PATIENCE;
use heardof_service::{Client, ClientError};
use heardof_test_support::{wait_for, wait_until};
use serde_json::{Value, json};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;

const JOBS: &str = env!("CARGO_BIN_EXE_jobs");
const PUSH: &str = r#"{"Push":{}}"#;

fn push() -> Value {
    json!({"Push": {}})
}

fn waiting(client: &Client<Value, Value>) -> Value {
    client.query::<Value>("counts", &()).wait().expect("it is answered")["waiting"].clone()
}

#[test]
fn the_scheduler_is_short() {
    assert!(include_str!("../../jobs/src/main.rs").lines().count() <= 140);
}

#[test]
fn bad_requests_are_refused_and_change_nothing() {
    let cluster = Cluster::founded(JOBS, 1);
    let with = |header: &str| format!("{JSON}{header}\r\n");
    let large = format!("{PUSH}{}", " ".repeat(1 << 20));

    for (target, headers, body, status, text) in [
        ("POST /commands", JSON, "", 400, "invalid command: EOF"),
        ("POST /commands", JSON, r#"{"Pop":{}}"#, 400, "unknown variant `Pop`"),
        ("POST /commands", JSON, r#"{"Push":{"urgent":true}}"#, 400, "unknown field `urgent`"),
        ("POST /commands", JSON, r#"{"Push":{}}{}"#, 400, "trailing characters"),
        ("POST /commands", JSON, &large, 413, "at most 1048576 bytes"),
        ("POST /commands", "content-type: text/plain\r\n", PUSH, 415, "application/json"),
        ("POST /commands", &with("origin: http://page.example"), PUSH, 403, "browser"),
        ("POST /commands", &with("host: page.example"), PUSH, 403, "localhost"),
        ("POST /commands", &with("idempotency-key:"), PUSH, 400, "1 to 255 bytes"),
        ("POST /commands", &with("idempotency-sequence: 1"), PUSH, 400, "Idempotency-Key"),
        ("GET /commands", JSON, PUSH, 405, "expected POST"),
        ("GET /queries/share?workers=2", "", "", 400, "in the body"),
        ("GET /queries/share", "", "", 400, "invalid argument"),
        ("GET /queries/none", "", "", 404, "millis_left"),
        ("GET /", "", "", 404, "/commands"),
    ] {
        let (found, answer) = ask(cluster.http(0), target, headers, body).expect("it answers");
        let is_expected = answer.contains(text) && answer.contains(r#""outcome":"not_executed""#);
        assert!(found == status && is_expected, "{target} {headers}: {found} {answer}");
    }

    let counts = ask(cluster.http(0), "GET /queries/counts", "", "");
    assert_eq!(counts, Some((200, "{\"answer\":{\"running\":0,\"waiting\":0}}\n".into())));
    let (_, metrics) = ask(cluster.http(0), "GET /metrics", "", "").expect("it answers");
    assert!(metrics.contains("heardof_reads_total"), "{metrics}");
}

#[test]
fn a_service_has_the_safe_defaults_of_the_store() {
    let mut cluster = Cluster::new(JOBS, 1);
    let exposed = format!("{} --http 0.0.0.0:{}", cluster.options(0), cluster.http(0).port());
    write_password(&cluster);

    cluster.expect("--config service.toml --id 0", 2, "--storage is missing");
    cluster.expect(&exposed, 2, "any client that reaches it");
    cluster.expect(&format!("{exposed} --password password --insecure"), 2, "in clear text");
    assert!(!cluster.directory().join("data0").exists());

    // Without consent it founds no cluster, and says that it is not ready.
    cluster.start(0, "");
    let address = cluster.http(0);
    assert_eq!(wait_for("it listens", || ask(address, "GET /health", "", "")).0, 200);
    assert_eq!(ask(address, "GET /ready", "", "").expect("it answers").0, 503);
    assert_eq!(ask(address, "POST /commands", JSON, PUSH).expect("it answers").0, 503);
    assert_eq!(cluster.stop(0, "TERM"), Some(0));
}

fn write_password(cluster: &Cluster) {
    let file = cluster.directory().join("password");
    std::fs::write(&file, "sesame\n").expect("it is writable");
    std::fs::set_permissions(&file, PermissionsExt::from_mode(0o600)).expect("it is ours");
}

#[test]
fn with_certificates_a_client_needs_tls_and_the_password() {
    let mut cluster = Cluster::new(JOBS, 1);
    write_password(&cluster);
    cluster.expect("--config service.toml --certify keys", 0, ".pem");
    cluster.start(0, "--new-cluster --certificates keys --password password");

    let config = cluster.client_config("https").authority(cluster.directory().join("keys/ca.pem"));
    let send = |config| Client::<Value, Value>::new(config)?.command(&push()).wait();
    assert_eq!(
        send(config.clone().password("sesame")).expect("it is admitted").answer["attempt"],
        0
    );

    for config in [config.clone(), config.password("other")] {
        let error = send(config).expect_err("it lacks the password");
        assert!(matches!(error, ClientError::NotExecuted { status: Some(401), .. }), "{error}");
    }
    assert_eq!(ask(cluster.http(0), "GET /health", "", ""), None);
}

#[test]
#[ignore = "slow"]
fn a_retry_gets_the_first_answer_and_a_lease_expires_without_a_client() {
    let mut cluster = Cluster::founded(JOBS, 3);
    let client = cluster.client();
    let first = client.command_with_key("mail", &push()).wait().expect("it is answered");
    assert_eq!(first.answer["id"], first.index);

    let keyed = format!("{JSON}idempotency-key: mail\r\n");
    let other = ask(cluster.http(1), "POST /commands", &keyed, r#"{"Cancel":{"id":1}}"#);
    assert_eq!(other.expect("it answers").0, 409);

    // Whichever replica the client prefers, it has to fail over.
    for id in 0..3 {
        cluster.stop(id, "KILL");
        assert_eq!(client.command_with_key("mail", &push()).wait().as_ref(), Ok(&first));
        cluster.start(id, "");
        cluster.await_ready(id);
    }

    let lease = client.command(&json!({"Lease": {"millis": 300}})).wait().expect("it is answered");
    assert_eq!(lease.answer, json!({"id": first.index, "attempt": 1}));
    wait_until("the job waits again", || waiting(&client) == 1);
    assert_eq!(client.query("millis_left", &first.index).wait(), Ok(Value::Null));

    // Without a majority, the status never claims more than is certain.
    assert_eq!([0, 1].map(|id| cluster.stop(id, "TERM")), [Some(0); 2]);
    let (status, _) = ask(cluster.http(2), "POST /commands", JSON, PUSH).expect("it answers");
    cluster.start(0, "");
    let found = waiting(&client);
    assert!(status == 504 || (status == 503 && found == 1), "{status}, and {found} jobs");
}

#[test]
#[ignore = "slow"]
fn an_operator_restores_a_backup_and_recovers_a_member() {
    let mut cluster = Cluster::founded(JOBS, 3);
    let client = cluster.client();
    client.command(&push()).wait().expect("it is answered");
    cluster.expect(&format!("--members {}", cluster.operator(0)), 0, "r2");
    cluster.expect(&format!("--backup {} --to copy", cluster.operator(1)), 0, "copy: backup");
    client.command(&push()).wait().expect("it is answered");
    (0..3).for_each(|id| _ = cluster.stop(id, "KILL"));

    cluster.expect("--inspect data0", 0, "r0");
    let recover = "--config service.toml --id 0 --recover data0 --with data1 --with data2";
    cluster.expect(recover, 0, "recovered up to slot");
    cluster.start(0, "");
    assert_eq!(waiting(&client), 2);
    cluster.stop(0, "TERM");

    cluster.expect(
        &format!("{} --restore copy", cluster.alone(3)),
        0,
        "restored as the new cluster",
    );
    cluster.spawn(3, &cluster.alone(3));
    assert_eq!(waiting(&client), 1);
}

#[test]
#[ignore = "slow"]
fn slow_clients_are_disconnected() {
    let cluster = Cluster::founded(JOBS, 1);
    let client = cluster.client();
    let head = format!("POST /commands HTTP/1.1\r\n{JSON}content-length: 11\r\n\r\n{{");

    let slow = ["", "POST /comm", &head].map(|sent| {
        let mut stream = TcpStream::connect(cluster.http(0)).expect("it listens");
        stream.set_read_timeout(Some(PATIENCE)).expect("it is open");
        stream.write_all(sent.as_bytes()).expect("it is open");
        stream
    });
    assert_eq!(waiting(&client), 0);

    for mut stream in slow {
        stream.read_to_end(&mut vec![]).expect("the service closes it");
    }
}
