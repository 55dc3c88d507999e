//! A library on three SQLite replicas of release 0.1.3, once with the slots and once ordered by
//! `stable_log`. This program wrote the data: if it no longer compiles, repair the library crate.
//!
//! Each round has a command in several parts, 50 grouped commands, and the [`requests`] with ids.
//! The snapshots, the backup and the database of `a` lack the last round, so `a` replays it. No
//! replica was closed, and each last journal is a reused file with sectors of its earlier use.

use crate::database::Rusqlite;
use crate::http::PATIENCE;
use heardof_algorithms::{Raft, StableLog};
use heardof_log::sqlite::{Rejection, Sqlite, Tables};
use heardof_log::{Answers, Backup, Batches, Builder, Config, Entry, OnDisk, Ordering};
use heardof_log::{RequestError, RequestId, Start};
use heardof_test_support::{Sample, wait_until};
use rusqlite::{Connection, ffi};
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;
use std::{fs, process};

type Log = heardof_log::Log<OnDisk<Sqlite<Library>>>;

const NAMES: [&str; 4] = ["a", "b", "c", "d"];
const ROUNDS: i64 = 4;

#[test]
#[ignore = "slow"]
fn the_libraries_and_backups_of_0_1_3_reopen() {
    let sample = Sample::unpack("0.1.3", "library");
    for ordering in ["slots", "stable_log"] {
        println!("ordered by {ordering}");
        let cluster = |name| Cluster::new(sample.join(ordering).join(name), ordering);
        let stored = cluster(".");
        let read = |name| fs::read_to_string(stored.directory.join(name)).unwrap();

        recover_alone(&stored, &cluster("alone"), &read("expected.json"));
        reopen_and_grow(&stored, &read("expected.json"));
        restore(&stored, &cluster("restored"), &read("backup.json"));
    }
}

/// No peer can make up for a journal that is misread here.
fn recover_alone(stored: &Cluster, alone: &Cluster, expected: &str) {
    fs::create_dir(&alone.directory).unwrap();
    let mut copy = process::Command::new("cp");
    copy.arg("-R").arg(stored.directory.join("a")).arg(&alone.directory);
    assert!(copy.status().unwrap().success());

    alone.builder(0, 0..3).recover(alone.state(0)).unwrap();
    let log = alone.builder(0, 0..3).open(alone.state(0)).timeout(PATIENCE).wait().unwrap();
    assert_content(&log, ROUNDS, expected);
    close(&[log]);
}

fn reopen_and_grow(cluster: &Cluster, expected: &str) {
    let mut logs = cluster.open(3);
    let slot = logs[1].status().applied;
    logs.iter().for_each(|log| assert_content(log, ROUNDS, expected));
    for log in &logs {
        wait_until("the states are equal", || {
            log.propose(Command::Script(String::new())).timeout(PATIENCE).wait().unwrap().unwrap();
            log.status().health.verified > Some(slot)
        });
    }

    let joiner = cluster.builder(3, 3..4).start(Start::Join(cluster.clients[0].into()));
    logs.push(joiner.open(cluster.state(3)).timeout(PATIENCE).wait().unwrap());
    assert_content(&logs[3], ROUNDS, expected);
    let book = logs[3].propose(Command::Buy { title: "new".into() });
    assert_eq!(book.timeout(PATIENCE).wait().unwrap(), Ok(205));
    close(&logs);
}

fn restore(stored: &Cluster, restored: &Cluster, expected: &str) {
    let backup = stored.directory.join("backup");
    Backup::verify(&backup).unwrap();
    restored.builder(0, 0..1).restore(&backup, restored.state(0)).unwrap();

    let logs = restored.open(1);
    assert_content(&logs[0], ROUNDS - 1, expected);
    close(&logs);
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
    let summary = log.read(move |db| super::run(&db.connection, sql).unwrap());
    assert_eq!(summary.timeout(PATIENCE).wait().unwrap(), expected);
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

fn close(logs: &[Log]) {
    let closing = Vec::from_iter(logs.iter().map(Log::close));
    closing.into_iter().for_each(|pending| pending.timeout(PATIENCE).wait().unwrap());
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

struct Cluster {
    directory: PathBuf,
    ordering: &'static str,
    peers: Vec<SocketAddr>,
    clients: Vec<SocketAddr>,
}

impl Cluster {
    fn new(directory: PathBuf, ordering: &'static str) -> Cluster {
        let mut peers = heardof_net::reserve_addresses(2 * NAMES.len()).unwrap().leak();
        let clients = peers.split_off(NAMES.len());
        Cluster { directory, ordering, peers, clients }
    }

    /// The settings of the replica `me`, whose configuration names the replicas `all`.
    fn builder(&self, me: usize, all: Range<usize>) -> Builder {
        let peers =
            Vec::from_iter(all.clone().map(|id| format!("{}={}", NAMES[id], self.peers[id])));
        let clients = Vec::from_iter(all.clone().map(|id| self.clients[id].to_string()));
        let mut config =
            Config::parse(me - all.start, &peers.join(","), &clients.join(",")).unwrap();
        config.storage = Some(self.directory.join(NAMES[me]).join("log"));
        config.secret = "sample".into();
        config.timeout = Duration::from_millis(200);
        config.compare_every = Duration::from_millis(200);

        let builder = Builder::new(config).segment_bytes(64 << 10);
        if self.ordering == "slots" {
            return builder;
        }
        builder.ordered_by::<StableLog<Batches>>().accepting(Ordering::of::<Raft<Batches>>())
    }

    fn state(&self, me: usize) -> OnDisk<Sqlite<Library>> {
        OnDisk::new(Sqlite::open(&self.directory.join(NAMES[me]).join("db")).unwrap())
    }

    fn open(&self, count: usize) -> Vec<Log> {
        let open = |me| self.builder(me, 0..count).open(self.state(me)).timeout(PATIENCE);
        let opening = Vec::from_iter((0..count).map(open));
        let logs = Vec::from_iter(opening.into_iter().map(|pending| pending.wait().unwrap()));
        wait_until("every replica has the ordering", || {
            logs.iter().all(|log| log.status().health.ordering() == self.ordering)
        });
        logs
    }
}
