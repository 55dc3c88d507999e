//! The service of `heardof new --service`. Its one file is the program, the subject of the proof,
//! and the model by which `judge` decides the history of its clients.

use super::cluster::{Cluster, JSON, ask};
use crate::http::Stop;
use heardof_service::Client;
use heardof_test_support::{deliberate_delay, wait_until};
use serde_json::{Value, json};
use std::process::Command;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

const LOCKS: &str = env!("CARGO_BIN_EXE_locks");
/// It reads its proof record from the file `record`.
const NEXT: &str = env!("CARGO_BIN_EXE_locks-next");
const SOURCE: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/cli/template/service/src/main.rs");
const RECORD: &str = include_str!("../../../crates/cli/template/service/src/main.proof");
const NEXT_RECORD: &str = include_str!("locks_next.proof");

const CLIENTS: u64 = 4;

/// The calls and the answers, in the order in which they happened.
#[derive(Default)]
struct History(Mutex<Vec<Value>>);

impl History {
    /// The client retries until it has the answer, so every outcome is known.
    fn call(&self, client: &Client<Value, Value>, process: u64, operation: Value) -> Value {
        let record = |event| self.0.lock().expect("no client panics").push(event);
        record(json!({"process": process, "type": "invoke", "value": operation}));
        let reply = client.command(&operation).wait().expect("a majority runs");
        record(
            json!({"process": process, "type": "ok", "value": reply.answer, "log_time": reply.time}),
        );
        reply.answer
    }

    /// Waits until the clients have acquired some more locks.
    fn await_progress(&self) {
        let acquired = || {
            let events = self.0.lock().expect("no client panics");
            events.iter().filter_map(|event| event["value"]["token"].as_u64()).max().unwrap_or(0)
        };
        let before = acquired();
        wait_until("the clients make progress", || acquired() >= before + 10);
    }
}

/// Competes for two locks. It renews some leases, releases some, and lets the others expire.
fn compete(client: &Client<Value, Value>, process: u64, history: &History, stop: &AtomicBool) {
    for turn in (process..).take_while(|_| !stop.load(Relaxed)) {
        let lock = ["a", "b"][turn as usize % 2];
        let lease = history.call(client, process, json!({"Acquire": {"lock": lock, "ttl": 150}}));
        deliberate_delay(Duration::from_millis(10));

        let Some(token) = lease["token"].as_u64() else { continue };
        if token % 3 == 0 {
            let renew = json!({"Renew": {"lock": lock, "token": token, "ttl": 50}});
            history.call(client, process, renew);
        }
        if token % 4 != 0 {
            history.call(client, process, json!({"Release": {"lock": lock, "token": token}}));
        }
    }
}

/// Returns the exit code and the report. Every program with `heardof::cli!` has the command.
fn judge(cluster: &Cluster, events: &[Value]) -> (Option<i32>, String) {
    let file = cluster.directory().join("history.jsonl");
    let lines = String::from_iter(events.iter().map(|event| format!("{event}\n")));
    std::fs::write(&file, lines).expect("it is writable");

    let output =
        Command::new(env!("CARGO_BIN_EXE_token")).args(["judge", SOURCE]).arg(file).output();
    let output = output.expect("it starts");
    (output.status.code(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into())
}

fn write_record(cluster: &Cluster, record: &str) {
    std::fs::write(cluster.directory().join("record"), record).expect("it is writable");
}

#[test]
fn a_lock_is_refused_until_its_lease_has_expired() {
    let cluster = Cluster::founded(LOCKS, 1);
    let post = |path: &str, body: &str| {
        let (status, answer) =
            ask(cluster.http(0), &format!("POST {path}"), JSON, body).expect("it answers");
        (status, serde_json::from_str::<Value>(&answer).expect("it is JSON"))
    };

    let acquire = r#"{"Acquire":{"lock":"a","ttl":600000}}"#;
    let (_, first) = post("/commands", acquire);
    let expires = first["time"].as_u64().expect("it has the time") + 600_000;
    assert_eq!(first["answer"], json!({"token": 1, "expires": expires}));
    assert_eq!(post("/commands", acquire).1["answer"], Value::Null);
    assert_eq!(post("/commands", r#"{"Acquire":{"lock":"b","ttl":1,"owner":1}}"#).0, 400);

    post("/commands", r#"{"Renew":{"lock":"a","token":1,"ttl":100}}"#);
    wait_until("the timer has fired", || post("/queries/expires", "\"a\"").1["answer"].is_null());
    assert_eq!(post("/commands", acquire).1["answer"]["token"], 2);
}

#[test]
fn an_edit_without_a_proof_does_not_start() {
    let cluster = Cluster::new(NEXT, 1);
    for record in [RECORD, ""] {
        write_record(&cluster, record);
        for task in ["--new-cluster", "--restore backup", "--recover data0"] {
            cluster.expect(&format!("{} {task}", cluster.options(0)), 2, "--record");
        }
    }
    assert!(!cluster.directory().join("data0").exists());
}

#[test]
#[ignore = "slow"]
fn the_history_is_linearizable_under_kills_pauses_a_new_member_and_a_rolling_change() {
    let mut cluster = Cluster::founded(LOCKS, 3);
    let (history, stop) = (History::default(), AtomicBool::new(false));

    std::thread::scope(|scope| {
        let _stop = Stop(&stop);
        for process in 0..CLIENTS {
            let (client, history, stop) = (cluster.client(), &history, &stop);
            scope.spawn(move || compete(&client, process, history, stop));
        }

        for id in 0..3 {
            history.await_progress();
            cluster.stop(id, "KILL");
            history.await_progress();
            cluster.start(id, "");
            cluster.await_ready(id);
        }
        for id in 0..3 {
            cluster.signal(id, "STOP");
            deliberate_delay(Duration::from_secs(1));
            history.await_progress();
            cluster.signal(id, "CONT");
            cluster.await_ready(id);
        }

        cluster.start(3, "");
        cluster.await_ready(3);

        cluster.program = NEXT;
        write_record(&cluster, NEXT_RECORD);
        for id in 0..4 {
            assert_eq!(cluster.stop(id, "TERM"), Some(0));
            cluster.start(id, "");
            cluster.await_ready(id);
            history.await_progress();
        }
    });

    let show = cluster.client().command(&json!({"Show": {"lock": "c"}})).wait();
    assert_eq!(show.expect("the new version runs").answer, Value::Null);

    let mut events = history.0.into_inner().expect("no client panics");
    let (code, report) = judge(&cluster, &events);
    println!("{report}");
    assert_eq!(code, Some(0));

    // The verdict depends on the answers: a token that was given out before is found.
    let is_later = |event: &Value| event["type"] == "ok" && event["value"]["token"] == 5;
    let later = events.iter().position(is_later).expect("five locks were acquired");
    events.truncate(later + 1);
    events[later]["value"]["token"] = 1.into();
    let (code, report) = judge(&cluster, &events);
    assert!(code == Some(1) && report.contains("NOT LINEARIZABLE"), "{code:?}: {report}");
}
