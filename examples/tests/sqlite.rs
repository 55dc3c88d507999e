//! The SQLite service while its processes are killed. `MEGABYTES=2000 KILLS=50` and `LEADERS=100`
//! make campaigns of these tests.

use crate::http::{Servers, Stop, ask, ask_with, await_start, now};
use crate::{database, tables};
use heardof_linear::{Object, Operation, broken};
use heardof_log::admin::{Access, Admin};
use heardof_log::testing::Kit;
use heardof_net::reserve_addresses;
use heardof_test_support::{poll_for, setting, wait_for, wait_until};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicUsize, Ordering::Relaxed};
use std::time::{Duration, Instant};

const CLIENTS: usize = 4;
const DOCUMENT_BYTES: usize = 250_000;
const MAX_MEMORY_MB: u64 = 300;
/// How many operations of a client use the same counter. The search for a linearization is
/// exponential in the unanswered ones.
const OPERATIONS_PER_KEY: usize = 40;

#[test]
#[ignore = "slow"]
fn the_database_passes_the_test_kit() {
    const NAMES: [&str; 3] = ["a", "b", "c"];
    let rows = |db: &rusqlite::Connection| {
        NAMES.map(|name| (tables::document(db, name), tables::counter(db, name)))
    };
    Kit::on_disk(database::Database::open, move |database| rows(&database.connection))
        .generate(|random| match random.pick(&NAMES).into() {
            name if random.one_in(2) => {
                tables::Command::Put { name, text: random.below(100).to_string() }
            }
            name => tables::Command::Add { name, amount: random.pick(&[1, -7, i64::MAX]) },
        })
        .seeds(0..1)
        .run()
        .unwrap();
}

/// Three servers. The fourth set of addresses is for one that replaces the first, at its HTTP
/// address.
struct Cluster {
    servers: Servers,
    http: &'static [SocketAddr],
    peers: &'static [SocketAddr],
    clients: &'static [SocketAddr],
    is_replaced: bool,
    /// The largest resident set of any server, in MB.
    memory: u64,
    data: tempfile::TempDir,
}

impl Cluster {
    fn start() -> Cluster {
        let addresses =
            &*reserve_addresses(11).expect("there are free ports").leak().to_vec().leak();
        let data =
            tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("the directory is writable");
        let (http, peers, clients) = (&addresses[..3], &addresses[3..7], &addresses[7..]);
        let mut cluster = Cluster {
            servers: Servers(vec![]),
            http,
            peers,
            clients,
            is_replaced: false,
            memory: 0,
            data,
        };
        cluster.servers.0 = (0..3).map(|id| cluster.spawn(id)).collect();
        cluster.servers.0.iter_mut().for_each(await_start);
        cluster
    }

    fn spawn(&self, id: usize) -> Child {
        let list =
            |of: &[SocketAddr]| of.iter().map(SocketAddr::to_string).collect::<Vec<_>>().join(",");
        let words = match id {
            0 if self.is_replaced => {
                vec![
                    "3".into(),
                    "0".into(),
                    list(&self.peers[3..]),
                    list(&self.clients[3..]),
                    list(&self.clients[1..2]),
                ]
            }
            _ => vec![
                id.to_string(),
                id.to_string(),
                list(&self.peers[..3]),
                list(&self.clients[..3]),
            ],
        };
        let mut command = Command::new(env!("CARGO_BIN_EXE_sqlite"));
        let events =
            if std::env::var_os("EVENTS").is_some() { Stdio::inherit() } else { Stdio::null() };
        command
            .env("HEARDOF_NEW_CLUSTER", "1")
            .arg(self.http[id].to_string())
            .args(words)
            .current_dir(&self.data)
            .stdout(Stdio::piped())
            .stderr(events);
        command.spawn().expect("it starts")
    }

    fn kill(&mut self, id: usize) {
        let server = &mut self.servers.0[id];
        assert_eq!(
            server.try_wait().expect("it has a status"),
            None,
            "server {id} has stopped; `EVENTS=1` shows why"
        );
        if cfg!(target_os = "linux") {
            let status =
                std::fs::read_to_string(format!("/proc/{}/status", server.id())).expect("it runs");
            let peak = status.lines().find_map(|line| {
                line.strip_prefix("VmHWM:")?.split_whitespace().next()?.parse::<u64>().ok()
            });
            self.memory = self.memory.max(peak.expect("Linux reports it") * 1024 / 1_000_000);
        }
        server.kill().expect("it runs");
        server.wait().expect("it ends");
    }

    /// Starts servers, and returns the time until each has answered a read.
    fn restart(&mut self, ids: std::ops::Range<usize>) -> Duration {
        let began = now();
        ids.clone().for_each(|id| self.servers.0[id] = self.spawn(id));
        self.servers.0[ids.clone()].iter_mut().for_each(await_start);
        ids.for_each(|id| _ = self.counter(id, "none"));
        began.elapsed()
    }

    fn counter(&self, id: usize, name: &str) -> i64 {
        wait_for("a server answers", || {
            number(ask(self.http[id], "GET", &format!("/counters/{name}"), ""))
        })
    }

    fn leader(&self) -> usize {
        let leads = |id: &usize| {
            ask(self.http[*id], "GET", "/metrics", "")
                .is_some_and(|(_, text)| text.contains("\nheardof_leads 1\n"))
        };
        wait_for("a server leads", || (0..3).find(leads))
    }

    /// Replaces the first server by one that has no data.
    fn replace_first(&mut self) -> Duration {
        self.kill(0);
        std::fs::remove_dir_all(self.data.path().join("0")).expect("it has data");
        let admin = Admin::new(
            &Access::of("", None).expect("no certificate is needed"),
            self.clients[1].into(),
        );
        admin.remove(&self.peers[0].to_string()).expect("the others agree");
        // After a snapshot and a restart, their log does not go back to the beginning.
        for id in 1..3 {
            let admin = Admin::new(
                &Access::of("", None).expect("no certificate is needed"),
                self.clients[id].into(),
            );
            wait_for("it writes a snapshot", || admin.snapshot().ok());
            self.kill(id);
            self.restart(id..id + 1);
        }
        self.is_replaced = true;
        let time = self.restart(0..1);
        assert!(
            !self.data.path().join("3/sqlite/state.0").exists(),
            "the new replica has installed a snapshot"
        );
        time
    }
}

/// `None`: it is unknown what came of the request.
fn number(response: Option<(u16, String)>) -> Option<i64> {
    match response? {
        (200, body) => Some(body.parse().unwrap_or_else(|_| panic!("{body}"))),
        (503, _) => None,
        other => panic!("{other:?}"),
    }
}

fn document(k: usize) -> String {
    format!("{k:10}").repeat(DOCUMENT_BYTES / 10)
}

/// Adds, or reads if the amount is 0.
#[derive(Debug)]
struct Counter;

impl Object for Counter {
    type Input = i64;
    type Output = i64;
    type State = i64;
    fn step(sum: &i64, amount: &i64) -> (i64, i64) {
        (sum + amount, sum + amount)
    }
}

fn call(server: SocketAddr, key: usize, amount: i64, start: Instant) -> Operation<Counter> {
    let (method, path) = if amount == 0 {
        ("GET", format!("/counters/{key}"))
    } else {
        ("POST", format!("/counters/{key}/{amount}"))
    };
    let called = start.elapsed().as_nanos() as u64;
    let returned =
        number(ask(server, method, &path, "")).map(|sum| (start.elapsed().as_nanos() as u64, sum));
    Operation { key: key as u64, input: amount, called, returned }
}

/// A client changes its server with each counter, and when one does not answer. It then only reads
/// until one does.
fn client(
    http: &[SocketAddr],
    me: usize,
    start: Instant,
    stop: &AtomicBool,
) -> Vec<Operation<Counter>> {
    let (mut history, mut k, mut failures, mut has_failed) = (vec![], 0, 0, false);
    while !stop.load(Relaxed) {
        let key = k / OPERATIONS_PER_KEY;
        let amount = if has_failed || (k + me).is_multiple_of(3) {
            0
        } else {
            (1 + k * CLIENTS + me) as i64
        };
        let operation = call(http[(me + key + failures) % 3], key, amount, start);
        has_failed = operation.returned.is_none();
        (k, failures) = (k + usize::from(!has_failed), failures + usize::from(has_failed));
        history.extend(Some(operation).filter(|_| !has_failed || amount != 0));
    }
    history
}

#[test]
#[ignore = "slow"]
fn kills_and_a_replaced_replica_lose_nothing() {
    let (megabytes, kills) = (setting("MEGABYTES", 2), setting("KILLS", 4));
    let (mut cluster, documents) = (Cluster::start(), megabytes * 1_000_000 / DOCUMENT_BYTES);
    let (http, began, stop) = (cluster.http, now(), &AtomicBool::new(false));
    let put = |k: usize| {
        wait_for("a document is stored", || {
            ask(http[0], "PUT", &format!("/documents/{k}"), &document(k)).filter(|it| it.0 == 200)
        })
    };
    std::thread::scope(|scope| {
        (0..CLIENTS).for_each(|me| {
            _ = scope.spawn(move || (me..documents).step_by(CLIENTS).for_each(|k| _ = put(k)))
        })
    });
    println!("{megabytes} MB are stored after {:.0?}", began.elapsed());
    let mut restarts = vec![];
    let mut history: Vec<_> = std::thread::scope(|scope| {
        let clients: Vec<_> =
            (0..CLIENTS).map(|me| scope.spawn(move || client(http, me, began, stop))).collect();
        let stop = Stop(stop);
        for kill in 0..kills {
            // Every fourth time, all processes are killed.
            let victims = if kill % 4 == 3 { 0..3 } else { kill % 4..kill % 4 + 1 };
            (0..25).for_each(|_| _ = cluster.counter(victims.start, "none"));
            victims.clone().for_each(|id| cluster.kill(id));
            (0..3)
                .filter(|id| !victims.contains(id))
                .for_each(|id| _ = cluster.counter(id, "none"));
            let time = cluster.restart(victims.clone());
            restarts.extend((victims.len() == 1).then_some(time));
            if kill == (kills / 2).max(2) {
                println!("a replica is replaced in {:.1?}", cluster.replace_first());
            }
        }
        drop(stop);
        clients.into_iter().flat_map(|client| client.join().expect("a history")).collect()
    });
    let answered = history.iter().filter(|operation| operation.returned.is_some()).count();
    // A write that a later kill has lost shows only now.
    let keys = history
        .iter()
        .map(|operation| operation.key as usize)
        .max()
        .expect("there were operations");
    let read = |(id, key): (usize, usize)| {
        wait_for("a server answers", || {
            Some(call(http[id], key, 0, began)).filter(|it| it.returned.is_some())
        })
    };
    history.extend((0..3).flat_map(|id| (0..=keys).map(move |key| (id, key))).map(read));
    assert_eq!(broken(&history), None);
    for (id, k) in (0..3).flat_map(|id| (0..documents).map(move |k| (id, k))) {
        let found = wait_for("a server answers", || {
            ask(http[id], "GET", &format!("/documents/{k}"), "").filter(|it| it.0 != 503)
        });
        assert!(found == (200, document(k)), "document {k} at server {id}");
    }
    (0..3).for_each(|id| cluster.kill(id));
    restarts.sort();
    let (median, longest, memory) =
        (restarts[restarts.len() / 2], restarts[restarts.len() - 1], cluster.memory);
    println!(
        "{kills} kills, {answered} operations answered; restart: median {median:.2?}, longest \
         {longest:.2?}; memory: {memory} MB"
    );
    assert!(answered > 10 * kills && memory <= MAX_MEMORY_MB);
}

/// Adds amounts that no other client has, each until it is answered. Returns the sum after each,
/// and counts those that needed a retry.
fn retrying_client(
    http: &[SocketAddr],
    me: usize,
    stop: &AtomicBool,
    retried: &AtomicUsize,
) -> BTreeMap<i64, i64> {
    let mut sums = BTreeMap::new();
    let mut server = me;
    for sequence in (0..).take_while(|_| !stop.load(Relaxed)) {
        let (amount, id) = (
            (1 + sequence * CLIENTS + me) as i64,
            format!("request-id: client{me}/{sequence}\r\n"),
        );
        let mut add = |attempts: &mut usize| {
            (server, *attempts) = (server + 1, *attempts + 1);
            number(ask_with(http[server % 3], "POST", &format!("/counters/sum/{amount}"), &id, ""))
        };
        let mut attempts = 0;
        let sum = wait_for("a retry is answered", || add(&mut attempts));
        retried.fetch_add(usize::from(attempts > 1), Relaxed);
        if sequence % 8 == 0 {
            assert_eq!(
                wait_for("a retry is answered", || add(&mut attempts)),
                sum,
                "a retry gets the first answer"
            );
        }
        sums.insert(amount, sum);
    }
    sums
}

/// Follows the changes at any server that has them, until they add up to `end`. Returns each amount
/// with the sum after it.
fn subscriber(
    http: &[SocketAddr],
    seen: &AtomicI64,
    end: &AtomicI64,
    has_failed: &AtomicBool,
) -> Vec<(i64, i64)> {
    let (mut sums, mut after, mut sum, mut server) = (vec![], 0, 0, 0);
    // The test sets the deadlines.
    poll_for(Duration::MAX, || {
        server += 1;
        let (_, lines) = ask(http[server % 3], "GET", &format!("/changes/{after}"), "")
            .filter(|it| it.0 == 200)
            .unwrap_or_default();
        for line in lines.lines() {
            let [index, "add", "\"sum\"", amount] = line.split(' ').collect::<Vec<_>>()[..] else {
                panic!("{line}")
            };
            let (index, amount): (u64, i64) =
                (index.parse().expect("an index"), amount.parse().expect("an amount"));
            assert!(index > after, "indices increase");
            (after, sum) = (index, sum + amount);
            sums.push((amount, sum));
        }
        seen.store(sum, Relaxed);
        (sum >= end.load(Relaxed) || has_failed.load(Relaxed)).then_some(())
    });
    sums
}

#[test]
#[ignore = "slow"]
fn killed_leaders_repeat_no_increment_and_no_entry() {
    let (leaders, mut cluster) = (setting("LEADERS", 3), Cluster::start());
    let (http, stop, has_failed) = (cluster.http, &AtomicBool::new(false), &AtomicBool::new(false));
    let (seen, end) = (&AtomicI64::new(0), &AtomicI64::new(i64::MAX));
    let retried = &AtomicUsize::new(0);
    let (answers, entries) = std::thread::scope(|scope| {
        let clients: Vec<_> = (0..CLIENTS)
            .map(|me| scope.spawn(move || retrying_client(http, me, stop, retried)))
            .collect();
        let (subscriber, _guard, stop) =
            (scope.spawn(|| subscriber(http, seen, end, has_failed)), Stop(has_failed), Stop(stop));
        let mut restarted = 0;
        for _ in 0..leaders {
            // A restarted replica has no earlier entries, so the subscriber must not stay behind
            // all restarts.
            let sum = cluster.counter(restarted, "sum");
            wait_until("the subscriber follows", || seen.load(Relaxed) > sum);
            restarted = cluster.leader();
            let earlier = retried.load(Relaxed);
            cluster.kill(restarted);
            cluster.counter((restarted + 1) % 3, "sum");

            // The clients take the servers in turn, so they reach the killed one.
            wait_until("a client retries", || retried.load(Relaxed) > earlier);
            cluster.restart(restarted..restarted + 1);
        }
        drop(stop);
        let answers: Vec<_> =
            clients.into_iter().map(|client| client.join().expect("its answers")).collect();
        let sum = cluster.counter(0, "sum");
        end.store(sum, Relaxed);
        wait_until("the subscriber follows", || seen.load(Relaxed) >= sum);
        (answers, subscriber.join().expect("its entries"))
    });
    let retried = retried.load(Relaxed);
    let mut answered: Vec<(i64, i64)> = answers.into_iter().flatten().collect();
    answered.sort_by_key(|(_, sum)| *sum);
    let total: i64 = answered.iter().map(|(amount, _)| amount).sum();
    assert_eq!(
        [0, 1, 2].map(|id| cluster.counter(id, "sum")),
        [total; 3],
        "every increment is counted once"
    );
    assert!(
        entries == answered,
        "the subscriber has seen {} entries of {}, or another order",
        entries.len(),
        answered.len()
    );
    println!("{leaders} leaders killed, {} increments, {retried} of them retried", answered.len());
}
