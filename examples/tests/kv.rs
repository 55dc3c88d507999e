//! The key-value service under load, while its processes are killed and restarted: the history is
//! linearizable. `KILLS=100` makes a campaign of it.

use crate::http::{PATIENCE, Servers, Stop, ask, await_start, now};
use heardof_linear::{Object, Operation, broken};
use heardof_net::reserve_addresses;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Instant;

const CLIENTS: u64 = 4;
/// How many operations of a client use the same key. The search for a linearization is exponential
/// in the unanswered ones of a key.
const OPERATIONS_PER_KEY: u64 = 40;

#[derive(Debug)]
struct Register;

#[derive(Clone, PartialEq, Debug)]
enum Request {
    Put(u64),
    Delete,
    Get,
}

impl Object for Register {
    type Input = Request;
    type Output = Option<u64>;
    type State = Option<u64>;
    fn step(value: &Option<u64>, request: &Request) -> (Option<u64>, Option<u64>) {
        match request {
            Request::Put(new) => (Some(*new), None),
            Request::Delete => (None, None),
            Request::Get => (*value, *value),
        }
    }
}

fn call(server: SocketAddr, key: u64, request: Request, start: Instant) -> Operation<Register> {
    let (method, body) = match request {
        Request::Put(value) => ("PUT", value.to_string()),
        Request::Delete => ("DELETE", String::new()),
        Request::Get => ("GET", String::new()),
    };
    let called = start.elapsed().as_nanos() as u64;
    let output =
        ask(server, method, &format!("/{key}"), &body).and_then(|(status, body)| match status {
            200 | 404 => Some(body.parse().ok()),
            503 => None,
            _ => panic!("{status} {body}"),
        });
    Operation {
        key,
        input: request,
        called,
        returned: output.map(|output| (start.elapsed().as_nanos() as u64, output)),
    }
}

/// A client changes its server with each key, and when one does not answer. It then only reads
/// until one does.
fn client(
    http: &[SocketAddr],
    me: u64,
    start: Instant,
    stop: &AtomicBool,
) -> Vec<Operation<Register>> {
    let (mut history, mut k, mut failures, mut has_failed) = (vec![], 0, 0, false);
    while !stop.load(Relaxed) {
        let key = k / OPERATIONS_PER_KEY;
        let request = match (k + me) % 7 {
            _ if has_failed => Request::Get,
            0 | 2 | 4 => Request::Put(k * CLIENTS + me),
            6 => Request::Delete,
            _ => Request::Get,
        };
        let operation = call(http[(me + key + failures) as usize % 3], key, request, start);
        has_failed = operation.returned.is_none();
        (k, failures) = (k + u64::from(!has_failed), failures + u64::from(has_failed));
        history.extend(
            Some(operation).filter(|operation| !has_failed || operation.input != Request::Get),
        );
    }
    history
}

/// Writes the cluster file, and returns the addresses for HTTP.
fn configure(data: &Path) -> Vec<SocketAddr> {
    let addresses = reserve_addresses(6).expect("there are free ports").leak();
    let (http, peers) = addresses.split_at(3);
    let cluster = (0..3).fold(include_str!("../kv/cluster.toml").to_string(), |text, k| {
        text.replace(&format!("\"127.0.0.1:730{k}\""), &format!("\"{}\"", peers[k]))
    });
    std::fs::write(data.join("cluster.toml"), cluster).unwrap();
    http.to_vec()
}

fn spawn(data: &Path, http: &[SocketAddr], id: usize, option: &[&str]) -> Child {
    let words = ["cluster.toml", &id.to_string(), ".", &http[id].to_string()];
    Command::new(env!("CARGO_BIN_EXE_kv"))
        .env("HEARDOF_NEW_CLUSTER", "1")
        .args(words)
        .args(option)
        .current_dir(data)
        .stdout(Stdio::piped())
        .spawn()
        .expect("it starts")
}

fn replay(data: &Path) {
    let mut replay = Command::new(env!("CARGO_BIN_EXE_kv-tools"));
    let replay = replay
        .args(["replay", "p0.trace", "p1.trace", "p2.trace"])
        .current_dir(data)
        .output()
        .expect("it starts");
    let report = [replay.stdout, replay.stderr]
        .map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
        .concat();
    assert!(replay.status.success() && report.contains(" 0 mismatches"), "{report}");
}

#[test]
#[ignore = "slow"]
fn the_data_of_0_1_2_opens_and_is_carried_over() {
    let data = heardof_test_support::Sample::unpack("0.1.2", "kv");
    let http = configure(&data);
    let mut servers = Servers((0..3).map(|id| spawn(&data, &http, id, &[])).collect());
    servers.0.iter_mut().for_each(await_start);

    let assert_has = |count: usize| {
        for k in 0..count {
            let answer = ask(http[k % 3], "GET", &format!("/key{k}"), "");
            assert_eq!(answer, Some((200, format!("value {k}"))));
        }
    };
    let put = |id: usize, k: usize| {
        ask(http[id], "PUT", &format!("/key{k}"), &format!("value {k}")).map(|(status, _)| status)
    };
    let mut restart = |id: usize, option: &[&str]| {
        servers.0[id].kill().expect("it runs");
        servers.0[id].wait().expect("it ends");
        servers.0[id] = spawn(&data, &http, id, option);
        await_start(&mut servers.0[id]);
    };
    assert_has(3);
    assert_eq!(put(2, 3), Some(200));

    restart(1, &["--carry-over"]);
    assert_eq!([put(0, 4), put(1, 4)], [Some(503), Some(200)]);
    restart(0, &["--join", "1"]);
    restart(2, &["--join", "1"]);
    assert_has(5);

    // Neither a forgotten option nor the earlier files bring the earlier data back.
    restart(1, &["--carry-over"]);
    restart(0, &[]);
    assert_has(5);
    replay(&data);
}

#[test]
#[ignore = "slow"]
fn kills_and_restarts_lose_nothing() {
    let kills: usize =
        std::env::var("KILLS").map_or(4, |kills| kills.parse().expect("KILLS is a number"));
    let data =
        PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(format!("kv-{}", std::process::id()));
    std::fs::create_dir_all(&data).unwrap();
    let http = &configure(&data);
    let start = |id| spawn(&data, http, id, &[]);
    let mut servers = Servers((0..3).map(start).collect());
    servers.0.iter_mut().for_each(await_start);
    let (began, stop) = (now(), &AtomicBool::new(false));
    let serves = |id: usize| {
        (0..25).for_each(|_| {
            assert_eq!(ask(http[id], "GET", "/none", "").map(|(status, _)| status), Some(404))
        })
    };
    let mut history: Vec<Operation<Register>> = std::thread::scope(|scope| {
        let clients: Vec<_> =
            (0..CLIENTS).map(|me| scope.spawn(move || client(http, me, began, stop))).collect();
        let stop = Stop(stop);
        for kill in 0..kills {
            // Every fourth time, all processes are killed.
            let victims = if kill % 4 == 3 { 0..3 } else { kill % 4..kill % 4 + 1 };
            serves(victims.start);
            servers.0[victims.clone()]
                .iter_mut()
                .for_each(|server| server.kill().expect("it runs"));
            servers.0[victims.clone()]
                .iter_mut()
                .for_each(|server| _ = server.wait().expect("it ends"));
            (0..3).filter(|id| !victims.contains(id)).for_each(serves);
            victims.clone().for_each(|id| servers.0[id] = start(id));
            servers.0[victims].iter_mut().for_each(await_start);
        }
        (0..3).for_each(serves);
        drop(stop);
        clients.into_iter().flat_map(|client| client.join().expect("a history")).collect()
    });
    // A write that a later kill has lost shows only now.
    let keys = history.iter().map(|operation| operation.key).max().expect("there were operations");
    history.extend((0..=keys).map(|key| call(http[key as usize % 3], key, Request::Get, began)));
    drop(servers);
    let answered = history.iter().filter(|operation| operation.returned.is_some()).count();
    assert!(
        answered > 25 * kills && began.elapsed() < PATIENCE * kills as u32,
        "{answered} answers"
    );
    assert_eq!(broken(&history), None);

    println!("{kills} kills, {answered} of {} operations answered", history.len());
    std::fs::remove_dir_all(data).unwrap();
}
