//! Logs and a runtime of the releases 0.1.7 and 0.2.0, each with three members. All but `closed`,
//! `idle` and `disputed` were killed under load.

use super::answers::{Answered, answered, assert_answers, is_load};
use super::cluster::{self, Cluster, MAJORITIES, close_all, expect_final_formats, fresh};
use super::turnstile::{Op, Turnstile};
use super::{Events, copy, runtimes, wait, wait_all};
use crate::database::Rusqlite;
use crate::http::PATIENCE;
use heardof_algorithms::Replicated;
use heardof_log::sqlite::{Rejection, Tables};
use heardof_log::{Answers, Copies, Entry, Log, RequestId, State};
use heardof_runtime::{Event, Runtime};
use heardof_test_support::{Sample, wait_until};
use rusqlite::Connection;
use serde::{Deserialize, Serialize};
use std::fs;
use std::path::Path;
use std::time::Duration;

const FIFTY_YEARS: Duration = Duration::from_hours(50 * 365 * 24);

/// The program `second` has replaced `first`, both with the price 1. Only `stopped.state` has the
/// results for a program with another price.
#[test]
#[ignore = "slow"]
fn a_closed_log_of_0_1_7_keeps_its_results_for_a_changed_apply() {
    reopen_closed(&Sample::unpack("0.1.7", "closed"));
}

/// The programs are those of the test above, but request ids had a lifetime of one second. Most had
/// expired before the snapshots and the backup, so only `retained 1` has their answers.
#[test]
#[ignore = "slow"]
fn a_closed_log_of_0_2_0_keeps_its_results_and_its_expired_request_ids() {
    reopen_closed(&Sample::unpack("0.2.0", "closed"));
}

/// The members were idle for 30 seconds before they were closed, which only `log-clock` shows. Their
/// machine has booted since, so the downtime does not count.
#[test]
#[ignore = "slow"]
fn the_clock_of_0_2_0_continues_from_its_last_reading() {
    let sample = Sample::unpack("0.2.0", "idle");
    let time = |bill: &str| bill.rsplit(' ').next().unwrap().parse::<u64>().unwrap();
    let last = time(&answered(&sample.join("acknowledged")).pop_last().unwrap().1);

    let (logs, _) = open::<1>(&fresh(&sample), "first", &[0, 1, 2]);
    let passed = time(&wait(logs[0].propose(order("new", 0)))) - last;
    assert!((29_000..600_000).contains(&passed), "{passed} ms have passed");
    close_all(&logs);
}

/// `second` has the price 2. The journals of `a` and `c` have its takeover, and `b` a snapshot.
#[test]
#[ignore = "slow"]
fn a_killed_log_of_0_1_7_keeps_its_takeover_and_refuses_a_changed_apply() {
    // The usual upgrade is another program with the same `apply`. Then it restarts.
    reopen_killed(&Sample::unpack("0.1.7", "killed"), ["upgraded", "upgraded"]);
}

/// `second` has the price 2, and has replaced `first` member by member.
#[test]
#[ignore = "slow"]
fn a_killed_log_of_0_2_0_keeps_its_takeover_and_needs_its_program_once_more() {
    reopen_killed(&Sample::unpack("0.2.0", "killed"), ["second", "upgraded"]);
}

/// The members have had different prices under one name of the program. The file `NAME.acknowledged`
/// has the results of that member.
#[test]
#[ignore = "slow"]
fn members_that_0_2_0_left_in_dispute_serve_nothing_until_a_recovery() {
    let sample = Sample::unpack("0.2.0", "disputed");
    recover_disputed::<1>(&sample, 0);
    recover_disputed::<2>(&sample, 1);
    recover_disputed::<3>(&sample, 2);
}

/// The clients are `held` with the rules 4, and then others with the rules 5. The clocks were set
/// back twice, and the snapshot of `b` is in between. The database of `a` is from before all commands.
#[test]
#[ignore = "slow"]
fn commands_of_0_1_7_keep_their_rules_and_the_offset_of_their_clock() {
    reopen_labels(&Sample::unpack("0.1.7", "sql"), &["held", "final", "new"]);
}

/// The request ids had a lifetime of one second. Those of the client `final` had expired before the
/// snapshots and the backup, so only the databases have them, as `retained 1`.
#[test]
#[ignore = "slow"]
fn databases_of_0_2_0_keep_their_rows_and_their_expired_request_ids() {
    reopen_labels(&Sample::unpack("0.2.0", "sql"), &["final", "new"]);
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

fn reopen_closed(sample: &Path) {
    let expected = answered(&sample.join("acknowledged"));

    let (logs, events) = open::<1>(&fresh(sample), "second", &[0, 1, 2]);
    assert_bills(&logs, &expected);
    assert!(!events.took_any(&["results_changed", "answers_differ"]));

    for majority in MAJORITIES {
        let (logs, events) = open::<3>(&fresh(sample), "third", majority);
        assert_bills(&logs, &expected);
        assert!(!events.took_any(&["results_changed"]), "{majority:?}");
    }

    for id in 0..3 {
        let cluster = fresh(sample);
        cluster.builder(id).program("second").recover(Cellar::<1>::default()).unwrap();
        assert_bills(&open::<1>(&cluster, "second", &[id]).0, &expected);
    }
    assert_backup(sample);
}

/// After a changed `apply` was refused, the `programs` open the data one after the other.
fn reopen_killed(sample: &Path, programs: [&str; 2]) {
    let expected = answered(&sample.join("acknowledged"));
    fresh(sample).assert_undecided_votes(&[0, 1, 2]);

    for majority in MAJORITIES {
        let (logs, events) = open::<2>(&fresh(sample), "second", majority);
        assert_bills(&logs, &expected);
        assert!(!events.took_any(&["results_changed"]), "{majority:?}");
    }

    // Another price would change the results of the journals. For 0.1.7, only `progress` shows that.
    let cluster = fresh(sample);
    let changed = |id| cluster.builder(id).program("third").open(Cellar::<3>::default());
    for log in Vec::from_iter((0..3).map(changed)).into_iter().flat_map(|it| it.wait()) {
        assert!(log.read(|_| ()).timeout(Duration::from_secs(20)).wait().is_err());
        // A replica that has failed reports that again.
        let _ = log.close().wait();
    }

    for program in programs {
        assert_bills(&open::<2>(&cluster, program, &[0, 1, 2]).0, &expected);
    }

    let cluster = fresh(sample);
    let copies = Copies::new([cluster.path("c/log")]);
    cluster.builder(0).program("second").recover_with(copies, Cellar::<2>::default()).unwrap();
    assert_bills(&open::<2>(&cluster, "second", &[0]).0, &expected);
    assert_backup(sample);
}

/// The member is alone, so only its file `disputed` shows the difference.
fn recover_disputed<const PRICE: u64>(sample: &Path, id: usize) {
    let cluster = fresh(sample);
    let (logs, _) = open::<PRICE>(&cluster, "first", &[id]);
    wait_until("the member knows of its dispute", || {
        logs[0].status().health.waits_for().is_some_and(|cause| cause.contains("differed"))
    });

    let read = logs[0].read_stale(|_| ()).timeout(PATIENCE).wait();
    assert!(read.as_ref().is_err_and(|error| error.to_string().contains("differed")), "{read:?}");
    close_all(&logs);

    let expected = answered(&sample.join(cluster::NAMES[id]).with_extension("acknowledged"));
    cluster.builder(id).program("first").recover(Cellar::<PRICE>::default()).unwrap();
    assert_bills(&open::<PRICE>(&cluster, "first", &[id]).0, &expected);
}

fn reopen_labels(sample: &Path, clients: &[&str]) {
    let expected = answered(&sample.join("acknowledged"));
    let stored = Cluster::<Labels>::new(sample, 3, |builder| builder);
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
        assert_labels(&logs, &expected, clients);
    }
    assert_labels(&[stored.restored()], &answered(&sample.join("backup.acknowledged")), clients);
}

fn order(client: &str, number: u64) -> Order {
    Order::Buy { client: client.into(), number }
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

/// A rejected request of the `clients` stays rejected, and a new one gets the rules 5. Closes the logs.
fn assert_labels(logs: &[cluster::Log<Labels>], expected: &Answered, clients: &[&str]) {
    for log in logs {
        expect_final_formats(log);
        assert_answers(&labels(log), expected, |client, number| {
            label(log, client, number).unwrap()
        });

        for &client in clients {
            let accepted = [0, 1, 2].map(|number| label(log, client, number).is_ok());
            assert_eq!(accepted, [true, client != "held", false], "{client}");
        }
    }
    close_all(logs);
}
