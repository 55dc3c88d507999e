//! SQLite replicas of release 0.1.4. In the clusters of three, no replica was closed: `a` replays all
//! commands from its journal, `b` has a snapshot, and `c` has none.

use super::cluster::restart_with_undecided_votes;
use super::cluster::{self, assert_hold_is_refused, close_all, expect_equal_states};
use super::notebook::Notebook;
use super::wait;
use crate::database::Rusqlite;
use crate::http::PATIENCE;
use heardof_log::sqlite::{Rejection, Tables};
use heardof_log::{Answers, Batches, Copies, Entry, Ordering, RequestId};
use heardof_test_support::{Sample, wait_until};
use rusqlite::Connection;
use std::fs;
use std::path::PathBuf;
use std::time::Duration;

type Cluster = cluster::Cluster<Archive>;
type Log = cluster::Log<Archive>;

/// The commands that have succeeded under the hold, and until after the finalisation.
const HELD_LETTERS: &str = "long explain";
const FINAL_LETTERS: &str = "long explain rebuild vacuum large in group";

#[test]
#[ignore = "slow"]
fn members_of_0_1_4_with_undecided_votes_restart_together() {
    let sample = Sample::unpack("0.1.4", "undecided");
    for (name, expected) in [("held", HELD_LETTERS), ("final", FINAL_LETTERS)] {
        restart_with_undecided_votes(&sample.join(name), |log| assert_eq!(letters(log), expected));
    }
}

#[test]
#[ignore = "slow"]
fn a_hold_that_0_1_4_stored_ends_at_a_start_without_the_setting() {
    let sample = Sample::unpack("0.1.4", "held");
    let cluster = Cluster::new(&sample, 3, |builder| builder);
    assert_hold_is_refused(&sample, &cluster, "0.1.3");
    let logs = cluster.open_every_way(|log| assert_eq!(letters(log), HELD_LETTERS));

    // Only a command with a stamp may use this pragma.
    wait(logs[2].propose(format!("PRAGMA heardof_vacuum; {}", letter("new")))).unwrap();
    assert_eq!(letters(&logs[0]), "long explain new");
    close_all(&logs);
}

/// The same five requests were submitted during a hold, and again with stamps after it.
#[test]
#[ignore = "slow"]
fn commands_of_0_1_4_keep_the_outcome_of_their_stamps() {
    let sample = Sample::unpack("0.1.4", "stamps");
    let logs = Cluster::new(&sample, 3, |builder| builder).open_every_way(|log| {
        assert_eq!(letters(log), FINAL_LETTERS);
        retry_requests(log);
        assert_eq!(letters(log), FINAL_LETTERS, "after the retries");
    });

    expect_equal_states(&logs, String::new);
    close_all(&logs);
}

#[test]
#[ignore = "slow"]
fn an_algorithm_that_0_1_4_abandoned_stays_so_until_a_retry() {
    let sample = Sample::unpack("0.1.4", "abandoned");
    let cluster = Cluster::new(&sample, 3, |builder| builder.ordering(notebook()));
    let expected = Vec::from_iter((0..20).map(|k| k.to_string())).join(" ");
    let logs = cluster.open_every_way(|log| {
        assert_eq!(letters(log), expected);
        expect_ordering(log, "slots", Some("halt"));
    });

    wait_until("the retry succeeds", || logs[0].retry_ordering().wait().is_ok());
    logs.iter().for_each(|log| expect_ordering(log, "notebook", None));

    wait(logs[1].propose(letter("new"))).unwrap();
    assert_eq!(letters(&logs[2]), expected + " new");
    close_all(&logs);
}

#[test]
#[ignore = "slow"]
fn a_recovery_skips_the_command_at_which_0_1_4_failed() {
    let sample = Sample::unpack("0.1.4", "unfinished");
    let cluster = Cluster::new(&sample, 1, |builder| builder);
    let index = fs::read_to_string(sample.join("index")).unwrap().parse().unwrap();
    let copies = Copies::new(Vec::<PathBuf>::new()).skip_command(index);
    cluster.builder(0).recover_with(copies, cluster.state(0)).unwrap();

    let log = cluster.open().remove(0);
    wait(log.propose(letter("after"))).unwrap();
    assert_eq!(letters(&log), "before after");
    wait(log.close());
}

/// With another digest, every service that has a record would need a new proof before it starts.
#[test]
fn a_proof_record_of_0_1_4_is_accepted() {
    assert!(notebook().unproved().is_some(), "the algorithm needs a record");

    let sample = Sample::unpack("0.1.4", "record");
    let cluster = Cluster::new(&sample, 1, |builder| builder.ordering(notebook()));
    let record = fs::read(sample.join("notebook.proof")).unwrap();
    let log = wait(cluster.builder(0).proof(record).open(cluster.state(0)));
    assert!(!log.status().health.is_unproved());
    wait(log.close());
}

struct Archive;

impl Tables for Archive {
    type Driver = Rusqlite;
    type Command = String;
    type Answer = Result<(), Rejection>;
    /// The samples were written with 400 000. So only its stamp rejects `long` in a replay.
    const MAX_STEPS: u64 = 1_000_000_000;
    const ANSWERS: Answers<Self::Answer> = Answers::kept_for(Duration::from_hours(50 * 365 * 24));
    const SCHEMA: &str = "
        CREATE TABLE boxes (id INTEGER PRIMARY KEY, label);
        CREATE TABLE letters (box DEFAULT 1 REFERENCES boxes ON DELETE CASCADE, text);
        CREATE VIEW filed AS SELECT letters.rowid AS id, text FROM letters, boxes ON box = boxes.id;
        INSERT INTO boxes VALUES (1, 'first')";

    fn execute(db: &Connection, sql: String, _: &Entry) -> rusqlite::Result<Self::Answer> {
        assert!(sql != "panic", "this command always fails");
        match sql.strip_prefix("ask ").and_then(|rest| rest.split_once(';')) {
            Some((query, rest)) => {
                db.query_row(query, [], |_| Ok(())).and_then(|()| db.execute_batch(rest))
            }
            None => db.execute_batch(&sql),
        }
        .map(Ok)
    }
}

fn notebook() -> Ordering {
    Ordering::of::<Notebook<Batches>>()
}

fn letter(text: &str) -> String {
    format!("INSERT INTO letters (text) VALUES ('{text}')")
}

fn letters(log: &Log) -> String {
    let sql = "SELECT coalesce(group_concat(text, ' ' ORDER BY id), '') FROM filed";
    wait(log.read(move |db| db.connection.query_row(sql, [], |row| row.get(0)))).unwrap()
}

/// Each request has a stored result code of SQLite without a stamp, and another one with a stamp.
fn retry_requests(log: &Log) {
    let long = "ask WITH RECURSIVE k(i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM k LIMIT 500000)
        SELECT sum(i) FROM k";
    let rebuild = "PRAGMA foreign_keys = OFF; PRAGMA legacy_alter_table = ON;
        CREATE TABLE next (id INTEGER PRIMARY KEY, label NOT NULL);
        INSERT INTO next SELECT * FROM boxes; DROP TABLE boxes; ALTER TABLE next RENAME TO boxes";
    let commands = [
        ("long", long, [Ok(()), Err(9)]),
        ("explain", "ask EXPLAIN SELECT 1", [Ok(()), Err(23)]),
        ("rebuild", rebuild, [Err(23), Ok(())]),
        ("orphans", "PRAGMA foreign_keys = OFF; DELETE FROM boxes", [Err(23), Err(787)]),
        ("vacuum", "PRAGMA heardof_vacuum", [Err(23), Ok(())]),
    ];

    for (name, sql, outcomes) in commands {
        for (sequence, expected) in (0..).zip(outcomes) {
            let id = RequestId::new(name, sequence);
            let request = log.submit_once(&id, format!("{sql}; {}", letter(name)));
            let answer = request.timeout(PATIENCE).wait().unwrap();
            assert_eq!(answer.map_err(|rejection| rejection.code), expected, "{id}");
        }
    }
}

#[track_caller]
fn expect_ordering(log: &Log, name: &str, abandoned: Option<&str>) {
    wait_until(&format!("the ordering is {name}, and the cause {abandoned:?}"), || {
        let health = log.status().health;
        health.is_ready && health.ordering() == name && health.ordering_abandoned() == abandoned
    });
}
