//! Logs and a runtime of release 0.1.7, each with three members. All but `closed` were killed under
//! load. The file `acknowledged` has a line `CLIENT NUMBER ANSWER` for each answer.

use super::cluster::{self, Cluster, close_all, expect_final_formats};
use super::turnstile::{Op, Turnstile};
use super::{Events, copy, runtimes, wait, wait_all};
use crate::database::Rusqlite;
use crate::http::PATIENCE;
use heardof_algorithms::Replicated;
use heardof_log::sqlite::{Rejection, Tables};
use heardof_log::{Answers, Copies, Entry, Log, RequestId, State};
use heardof_runtime::{Event, Runtime};
use heardof_test_support::Sample;
use rusqlite::Connection;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::Duration;

/// The answer to each client and number.
type Answered = BTreeMap<(String, u64), String>;

const MAJORITIES: [&[usize]; 4] = [&[0, 1, 2], &[0, 1], &[0, 2], &[1, 2]];
const FIFTY_YEARS: Duration = Duration::from_hours(50 * 365 * 24);

/// The program `second` has replaced `first`, both with the price 1. Only `stopped.state` has the
/// results for a program with another price.
#[test]
#[ignore = "slow"]
fn a_closed_log_of_0_1_7_keeps_its_results_for_a_changed_apply() {
    let sample = Sample::unpack("0.1.7", "closed");
    let expected = answered(&sample.join("acknowledged"));

    let (logs, events) = open::<1>(&fresh(&sample), "second", &[0, 1, 2]);
    assert_bills(&logs, &expected);
    assert!(!events.took_any(&["results_changed", "answers_differ"]));

    for majority in MAJORITIES {
        let (logs, events) = open::<3>(&fresh(&sample), "third", majority);
        assert_bills(&logs, &expected);
        assert!(!events.took_any(&["results_changed"]), "{majority:?}");
    }

    for id in 0..3 {
        let cluster = fresh(&sample);
        cluster.builder(id).program("second").recover(Cellar::<1>::default()).unwrap();
        assert_bills(&open::<1>(&cluster, "second", &[id]).0, &expected);
    }
    assert_backup(&sample);
}

/// `second` has the price 2. The journals of `a` and `c` have its takeover, and `b` a snapshot.
#[test]
#[ignore = "slow"]
fn a_killed_log_of_0_1_7_keeps_its_takeover_and_refuses_a_changed_apply() {
    let sample = Sample::unpack("0.1.7", "killed");
    let expected = answered(&sample.join("acknowledged"));
    fresh(&sample).assert_undecided_votes(&[0, 1, 2]);

    for majority in MAJORITIES {
        let (logs, events) = open::<2>(&fresh(&sample), "second", majority);
        assert_bills(&logs, &expected);
        assert!(!events.took_any(&["results_changed"]), "{majority:?}");
    }

    // Only `progress` shows that another price changes the results of the journals.
    let cluster = fresh(&sample);
    let changed = |id| cluster.builder(id).program("third").open(Cellar::<3>::default());
    for log in Vec::from_iter((0..3).map(changed)).into_iter().flat_map(|it| it.wait()) {
        assert!(log.read(|_| ()).timeout(Duration::from_secs(20)).wait().is_err());
        // A replica that has failed reports that again.
        let _ = log.close().wait();
    }

    // The usual upgrade is another program with the same `apply`. Then it restarts.
    for _ in 0..2 {
        assert_bills(&open::<2>(&cluster, "upgraded", &[0, 1, 2]).0, &expected);
    }

    let cluster = fresh(&sample);
    let copies = Copies::new([cluster.path("c/log")]);
    cluster.builder(0).program("second").recover_with(copies, Cellar::<2>::default()).unwrap();
    assert_bills(&open::<2>(&cluster, "second", &[0]).0, &expected);
    assert_backup(&sample);
}

/// The clients are `held` with the rules 4, and then others with the rules 5. The clocks were set
/// back twice, and the snapshot of `b` is in between. The database of `a` is from before all commands.
#[test]
#[ignore = "slow"]
fn commands_of_0_1_7_keep_their_rules_and_the_offset_of_their_clock() {
    let sample = Sample::unpack("0.1.7", "sql");
    let expected = answered(&sample.join("acknowledged"));
    let stored = Cluster::<Labels>::new(&sample, 3, |builder| builder);
    stored.assert_undecided_votes(&[0, 1, 2]);

    // Only a majority has all of the load.
    let before_load =
        |all: Answered| Answered::from_iter(all.into_iter().filter(|(id, _)| !is_load(&id.0)));
    for id in 0..3 {
        let log = stored.recovered(id);
        assert_eq!(before_load(labels(&log)), before_load(expected.clone()), "replica {id}");
        wait(log.close());
    }

    for majority in MAJORITIES {
        let cluster = stored.copied();
        let logs = wait_all(majority.iter().map(|&id| cluster.builder(id).open(cluster.state(id))));
        assert_labels(&logs, &expected);
    }
    assert_labels(&[stored.restored()], &answered(&sample.join("backup.acknowledged")));
}

/// The credit was 250. Each of six clients may have had an open passage, which can take effect at
/// any later time. The sample depends on the sources of `Replicated` and `stable_log`.
#[test]
#[ignore = "slow"]
fn an_object_of_0_1_7_keeps_its_calls_and_accepts_its_record() {
    type Gate = Runtime<Replicated<Turnstile, Op, Option<u64>>>;
    let sample = Sample::unpack("0.1.7", "object");
    let record = fs::read_to_string(sample.join("turnstile.proof")).unwrap();
    let answers = answered(&sample.join("acknowledged"));
    let last = answers.values().map(|number| number.parse::<u64>().unwrap()).max().unwrap();

    let cluster = runtimes::cluster("cellar", 3, "");
    let (sender, events) = std::sync::mpsc::channel();
    let start = |id: usize, record: &str| {
        let sender = sender.clone();
        let report = move |event: &Event| _ = sender.send(event.clone());
        let (name, storage) = (cluster::NAMES[id], sample.join(id.to_string()));
        copy(&sample.join(name), &storage);
        Gate::builder(cluster.clone(), id).storage(storage).on_event(report).proof(record).start(())
    };
    for majority in MAJORITIES {
        let gates = wait_all(majority.iter().map(|&id| start(id, &record)));
        assert!(!gates[0].health().is_unproved);

        let next = wait(gates[0].call(Op::Pass)).unwrap();
        assert!(events.try_iter().any(|event| matches!(event, Event::OutdatedProof(_))));
        assert!((last + 1..=last + 7).contains(&next), "passage {next} after {last}");
        let credit = wait(gates[1].call(Op::Pay(0))).unwrap();
        assert!((250 - last - 7..=250 - next).contains(&credit), "the credit is {credit}");
        wait_all(gates.iter().map(Runtime::close));
    }

    let digests = record.lines().find(|line| line.starts_with("surroundings 3 ")).unwrap();
    assert!(start(0, &record.replace(digests, "surroundings 3")).wait().is_err());
}

/// Programs with different prices give different results for the same commands.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Cellar<const PRICE: u64> {
    worth: u64,
    bills: Answered,
}

#[derive(Serialize, Deserialize)]
enum Order {
    Buy { client: String, number: u64 },
}

impl<const PRICE: u64> State for Cellar<PRICE> {
    type Command = Order;
    type Answer = String;
    const ANSWERS: Answers<String> = Answers::kept_for(FIFTY_YEARS);

    fn apply(&mut self, Order::Buy { client, number }: Order, entry: &Entry) -> String {
        self.worth += PRICE;
        let bill = format!("{} at {}", self.worth, entry.time.as_millis());
        self.bills.insert((client, number), bill.clone());
        bill
    }
}

struct Labels;

impl Tables for Labels {
    type Driver = Rusqlite;
    type Command = (String, i64, String);
    type Answer = Result<String, Rejection>;
    const ANSWERS: Answers<Self::Answer> = Answers::kept_for(FIFTY_YEARS);
    const SCHEMA: &str = "
        CREATE TABLE labels (client, number, body, value);
        CREATE INDEX by_day ON labels (CASE WHEN json_valid(body) THEN date(body ->> 'at') END)";

    /// The rules 4 reject a body without JSON, and the rules 5 respect the guard of the index.
    fn execute(db: &Connection, row: Self::Command, _: &Entry) -> rusqlite::Result<Self::Answer> {
        let sql = "INSERT INTO labels VALUES (?1, ?2, ?3,
            date('now') || ' ' || time('now', 'subsec') || ' ' || random()) RETURNING value";
        db.query_row(sql, row, |row| row.get(0)).map(Ok)
    }
}

fn answered(file: &Path) -> Answered {
    let parse = |line: &str| {
        let [client, number, answer] = Vec::from_iter(line.splitn(3, ' ')).try_into().unwrap();
        ((client.into(), number.parse().unwrap()), answer.into())
    };
    fs::read_to_string(file).unwrap().lines().map(parse).collect()
}

/// Whether this client was sending requests when the members were killed.
fn is_load(client: &str) -> bool {
    client.starts_with("load")
}

/// Each answered request has its effect. Of the others, only the next one of the load may have it,
/// and those of the client `new`, which is this test. `retry` gives the first answers again.
fn assert_answers(found: &Answered, expected: &Answered, retry: impl Fn(&str, u64) -> String) {
    for (id @ (client, number), answer) in expected {
        assert_eq!(found.get(id), Some(answer), "{id:?}");
        if !expected.contains_key(&(client.clone(), number + 3)) {
            assert_eq!(&retry(client, *number), answer, "a retry of {id:?}");
        }
    }

    for id @ (client, number) in found.keys().filter(|id| !expected.contains_key(id)) {
        let is_next = expected.contains_key(&(client.clone(), number.saturating_sub(1)));
        assert!(is_next && is_load(client) || client == "new", "{id:?} was never sent");
    }
}

fn fresh(sample: &Path) -> Cluster {
    Cluster::new(sample, 3, |builder| builder).copied()
}

fn open<const PRICE: u64>(
    cluster: &Cluster,
    program: &str,
    ids: &[usize],
) -> (Vec<Log<Cellar<PRICE>>>, Events) {
    let events = Events::default();
    let builders = ids.iter().map(|&id| events.watch(cluster.builder(id).program(program)));
    (wait_all(builders.map(|builder| builder.open(Cellar::default()))), events)
}

/// Also pays the price of this program for a new order, and closes the logs.
fn assert_bills<const PRICE: u64>(logs: &[Log<Cellar<PRICE>>], expected: &Answered) {
    let order = |client: &str, number| Order::Buy { client: client.into(), number };
    for log in logs {
        assert_answers(&wait(log.read(|it| it.bills.clone())), expected, |client, number| {
            let retry = log.submit_once(&RequestId::new(client, number), order(client, number));
            retry.timeout(PATIENCE).wait().unwrap()
        });
    }

    let worth = wait(logs[0].read(|it| it.worth));
    let bill = wait(logs[0].propose(order("new", 0)));
    assert!(bill.starts_with(&format!("{} ", worth + PRICE)), "{bill} after {worth}");
    close_all(logs);
}

fn assert_backup(sample: &Path) {
    let new = Cluster::new(&sample.join("restored"), 1, |builder| builder.program("third"));
    new.builder(0).restore(sample.join("backup"), Cellar::<3>::default()).unwrap();
    assert_bills(&open::<3>(&new, "third", &[0]).0, &answered(&sample.join("backup.acknowledged")));
}

fn labels(log: &cluster::Log<Labels>) -> Answered {
    let snapshot = wait(log.read_snapshot());
    let mut query = snapshot.prepare("SELECT client, number, value FROM labels").unwrap();
    let rows =
        query.query_map([], |it| Ok(((it.get(0)?, it.get::<_, u32>(1)?.into()), it.get(2)?)));
    rows.unwrap().map(Result::unwrap).collect()
}

/// Submits or retries a row. Its number chooses the body.
fn label(log: &cluster::Log<Labels>, client: &str, number: u64) -> Result<String, Rejection> {
    let bodies = [r#"{"at": "2020-02-02"}"#, "no JSON", r#"{"at": "now"}"#];
    let body = bodies[number as usize % if is_load(client) { 2 } else { 3 }];
    let row = (client.into(), number as i64, body.into());
    log.submit_once(&RequestId::new(client, number), row).timeout(PATIENCE).wait().unwrap()
}

/// A rejected request stays rejected, and a new one gets the rules 5. Closes the logs.
fn assert_labels(logs: &[cluster::Log<Labels>], expected: &Answered) {
    for log in logs {
        expect_final_formats(log);
        assert_answers(&labels(log), expected, |client, number| {
            label(log, client, number).unwrap()
        });

        for client in ["held", "final", "new"] {
            let accepted = [0, 1, 2].map(|number| label(log, client, number).is_ok());
            assert_eq!(accepted, [true, client != "held", false], "{client}");
        }
    }
    close_all(logs);
}
