//! A library on three SQLite replicas of release 0.1.3, once with the slots and once ordered by
//! `stable_log`.
//!
//! Each round has a command in several parts, 50 grouped commands, and the [`requests`] with ids.
//! The snapshots, the backup and the database of `a` lack the last round, so `a` replays it. No
//! replica was closed, and each last journal is a reused file with sectors of its earlier use.

use super::cluster::{self, close_all, expect_equal_states};
use super::wait;
use crate::database::Rusqlite;
use crate::http::PATIENCE;
use heardof_algorithms::{Raft, StableLog};
use heardof_log::sqlite::{Rejection, Tables};
use heardof_log::{Answers, Backup, Batches, Builder, Entry, Ordering};
use heardof_log::{RequestError, RequestId, Start};
use heardof_test_support::{Sample, wait_until};
use rusqlite::{Connection, ffi};
use serde::{Deserialize, Serialize};
use std::fs;
use std::time::Duration;

type Cluster = cluster::Cluster<Library>;
type Log = cluster::Log<Library>;

const ROUNDS: i64 = 4;

#[test]
#[ignore = "slow"]
fn the_libraries_and_backups_of_0_1_3_reopen() {
    let sample = Sample::unpack("0.1.3", "library");
    reopen(&sample, "slots", |builder| builder.segment_bytes(64 << 10));
    reopen(&sample, "stable_log", |builder| {
        let builder = builder.segment_bytes(64 << 10).ordered_by::<StableLog<Batches>>();
        builder.accepting(Ordering::of::<Raft<Batches>>())
    });
}

fn reopen(sample: &Sample, ordering: &str, settings: fn(Builder) -> Builder) {
    let cluster = Cluster::new(&sample.join(ordering), 3, settings).with_secret("log");
    let read = |name| fs::read_to_string(cluster.path(name)).unwrap();
    let expected = read("expected.json");
    let expect_ordering = |log: &Log| {
        wait_until("it has the ordering", || log.status().health.ordering() == ordering)
    };

    let alone = cluster.recovered(0);
    assert_content(&alone, ROUNDS, &expected);
    wait(alone.close());

    let mut logs = cluster.open();
    logs.iter().for_each(expect_ordering);
    logs.iter().for_each(|log| assert_content(log, ROUNDS, &expected));
    expect_equal_states(&logs, || Command::Script(String::new()));

    logs.push(wait(
        cluster.builder(3).start(Start::Join(cluster.contact())).open(cluster.state(3)),
    ));
    assert_content(&logs[3], ROUNDS, &expected);
    assert_eq!(wait(logs[3].propose(Command::Buy { title: "new".into() })), Ok(205));
    close_all(&logs);

    Backup::verify(cluster.path("backup")).unwrap();
    let restored = cluster.restored();
    expect_ordering(&restored);
    assert_content(&restored, ROUNDS - 1, &read("backup.json"));
    wait(restored.close());
}

/// Retries the requests of all rounds, and compares a summary of the tables.
#[track_caller]
fn assert_content(log: &Log, rounds: i64, expected: &str) {
    let submit = |round, number, command| {
        let id = RequestId::new(format!("desk {round}"), number);
        log.submit_once(&id, command).timeout(PATIENCE).wait()
    };
    for round in 1..=rounds {
        for (number, (command, stored)) in (0..).zip(requests(round)) {
            let answer = submit(round, number, command).unwrap().map_err(|error| error.code);
            assert_eq!(answer, stored, "request {number} of round {round}");
        }
    }
    assert_eq!(submit(1, 0, Command::Lend(9)), Err(RequestError::IdReused));

    let sql = "SELECT json_object(
        'books', count(*), 'lengths', sum(id * length(title)), 'times', sum(unixepoch(at)),
        'loans', (SELECT json_group_object('' || book, millis) FROM loans),
        'found', (SELECT count(*) FROM titles('volume')),
        'version', (SELECT user_version FROM pragma_user_version)) FROM books";
    let summary = wait(log.read_snapshot()).query_row(sql, [], |row| row.get::<_, String>(0));
    assert_eq!(summary.unwrap(), expected);
}

/// The commands of a round that have ids, with their answers or result codes. A release that allows
/// one of the forbidden statements must still reject it in a stored entry, or the loans are lost.
fn requests(round: i64) -> [(Command, Result<i64, i32>); 9] {
    let migration = format!("ALTER TABLE books ADD c{round}; PRAGMA user_version = {round}");
    let forbidden =
        |sql| (Command::Script(format!("{sql}; DELETE FROM loans")), Err(ffi::SQLITE_AUTH));
    [
        (Command::Lend(round), Ok(round)),
        (Command::Lend(round), Err(ffi::SQLITE_CONSTRAINT_UNIQUE)),
        (Command::Lend(-1), Err(ffi::SQLITE_CONSTRAINT_FOREIGNKEY)),
        (Command::Script(migration), Ok(0)),
        forbidden("SELECT random()"),
        forbidden("SELECT datetime('now')"),
        forbidden("PRAGMA foreign_keys = OFF"),
        forbidden("CREATE TEMP TABLE scratch (x)"),
        forbidden("ANALYZE"),
    ]
}

struct Library;

#[derive(Clone, Serialize, Deserialize)]
enum Command {
    Buy { title: String },
    Lend(i64),
    Script(String),
}

impl Tables for Library {
    type Driver = Rusqlite;
    type Command = Command;
    type Answer = Result<i64, Rejection>;
    const VERSION: u16 = 2;
    const ANSWERS: Answers<Self::Answer> = Answers::kept_for(Duration::from_hours(50 * 365 * 24));
    const SCHEMA: &str = "
        CREATE TABLE books (id INTEGER PRIMARY KEY AUTOINCREMENT, title, at DEFAULT CURRENT_TIMESTAMP);
        CREATE TABLE loans (book UNIQUE REFERENCES books DEFERRABLE INITIALLY DEFERRED, millis);
        CREATE VIRTUAL TABLE titles USING fts5(title);
        CREATE TRIGGER bought AFTER INSERT ON books BEGIN INSERT INTO titles VALUES (new.title); END";

    fn execute(db: &Connection, command: Command, entry: &Entry) -> rusqlite::Result<Self::Answer> {
        let millis = entry.time.as_millis() as i64;
        match command {
            Command::Buy { title } => db.execute("INSERT INTO books (title) VALUES (?)", [title]),
            Command::Lend(id) => {
                db.execute("INSERT OR ROLLBACK INTO loans VALUES (?, ?)", [id, millis])
            }
            Command::Script(sql) => db.execute_batch(&sql).map(|()| 0),
        }?;
        Ok(Ok(db.last_insert_rowid()))
    }
}
