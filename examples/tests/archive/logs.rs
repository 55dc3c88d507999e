//! SQLite replicas of release 0.1.4. In the clusters of three, no replica was closed: `a` replays all
//! commands from its journal, `b` has a snapshot, and `c` has none.

use super::notebook::Notebook;
use super::{wait, wait_all};
use crate::database::Rusqlite;
use crate::http::PATIENCE;
use heardof_log::sqlite::{Rejection, Sqlite, Tables};
use heardof_log::{Answers, Batches, Builder, Config, Copies, Entry, Formats, OnDisk, Ordering};
use heardof_log::{Release, RequestId};
use heardof_net::reserve_addresses;
use heardof_test_support::{Sample, wait_until};
use rusqlite::Connection;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, process};

type Log = heardof_log::Log<OnDisk<Sqlite<Archive>>>;

const NAMES: [&str; 3] = ["a", "b", "c"];
const HELD: Formats = Formats::Held(Release::V0_1_3);

#[test]
#[ignore = "slow"]
fn a_hold_that_0_1_4_stored_lasts_until_it_is_finalised() {
    let sample = Sample::unpack("0.1.4", "held");
    let cluster = Cluster::new(&sample, 3, |builder| builder);
    for id in 0..3 {
        let log = cluster.recovered(id);
        assert_eq!(letters(&log), "long explain", "replica {id}");
        expect_formats(&log, HELD);
        wait(log.close());
    }

    let log = cluster.restored();
    assert_eq!(letters(&log), "long explain");
    wait(log.close());

    let logs = cluster.open();
    logs.iter().for_each(|log| expect_formats(log, HELD));
    wait_until("the finalisation succeeds", || logs[0].finalize_formats().wait().is_ok());
    logs.iter().for_each(|log| expect_formats(log, Formats::Final));

    // Only a command with a stamp may use this pragma.
    wait(logs[2].propose(format!("PRAGMA heardof_vacuum; {}", letter("new")))).unwrap();
    assert_eq!(letters(&logs[0]), "long explain new");
    close_all(&logs);
}

/// The same five requests were submitted during a hold, and again with stamps after it.
#[test]
#[ignore = "slow"]
fn commands_of_0_1_4_keep_the_outcome_of_their_stamps() {
    let assert_content = |log: &Log| {
        let expected = "long explain rebuild vacuum large in group";
        assert_eq!(letters(log), expected);
        expect_formats(log, Formats::Final);

        retry_requests(log);
        assert_eq!(letters(log), expected, "after the retries");
    };

    // Final formats ignore a hold.
    let sample = Sample::unpack("0.1.4", "stamps");
    let holding = Cluster::new(&sample, 3, |builder| builder.hold_formats(Release::V0_1_3));
    for id in 0..3 {
        let log = holding.recovered(id);
        assert_content(&log);
        wait(log.close());
    }

    let cluster = Cluster::new(&sample, 3, |builder| builder);
    let log = cluster.restored();
    assert_content(&log);
    wait(log.close());

    let logs = cluster.open();
    logs.iter().for_each(assert_content);

    let slot = logs[1].status().applied;
    for log in &logs {
        wait_until("the states are equal", || {
            wait(log.propose(String::new())).unwrap();
            log.status().health.verified > Some(slot)
        });
    }
    close_all(&logs);
}

#[test]
#[ignore = "slow"]
fn an_algorithm_that_0_1_4_abandoned_stays_so_until_a_retry() {
    let sample = Sample::unpack("0.1.4", "abandoned");
    let cluster = Cluster::new(&sample, 3, |builder| builder.ordering(notebook()));
    let expected = Vec::from_iter((0..20).map(|k| k.to_string())).join(" ");
    let assert_alone = |log: Log| {
        assert_eq!(letters(&log), expected);
        expect_ordering(&log, "slots", Some("halt"));
        wait(log.close());
    };
    (0..3).for_each(|id| assert_alone(cluster.recovered(id)));
    assert_alone(cluster.restored());

    let logs = cluster.open();
    logs.iter().for_each(|log| expect_ordering(log, "slots", Some("halt")));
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

struct Cluster {
    directory: PathBuf,
    peers: Vec<SocketAddr>,
    clients: Vec<SocketAddr>,
    settings: fn(Builder) -> Builder,
}

impl Cluster {
    fn new(directory: &Path, members: usize, settings: fn(Builder) -> Builder) -> Cluster {
        let mut peers = reserve_addresses(2 * members).unwrap().leak();
        let clients = peers.split_off(members);
        Cluster { directory: directory.into(), peers, clients, settings }
    }

    fn builder(&self, id: usize) -> Builder {
        let peers = NAMES.iter().zip(&self.peers).map(|(name, peer)| format!("{name}={peer}"));
        let peers = Vec::from_iter(peers).join(",");
        let clients = Vec::from_iter(self.clients.iter().map(SocketAddr::to_string)).join(",");

        let mut config = Config::parse(id, &peers, &clients).unwrap();
        config.storage = Some(self.directory.join(NAMES[id]).join("log"));
        config.timeout = Duration::from_millis(200);
        config.compare_every = Duration::from_secs(1);
        (self.settings)(Builder::new(config))
    }

    fn state(&self, id: usize) -> OnDisk<Sqlite<Archive>> {
        OnDisk::new(Sqlite::open(&self.directory.join(NAMES[id]).join("db")).unwrap())
    }

    fn open(&self) -> Vec<Log> {
        wait_all((0..self.peers.len()).map(|id| self.builder(id).open(self.state(id))))
    }

    /// A copy of one member, as a cluster of its own.
    fn recovered(&self, id: usize) -> Log {
        let alone = Cluster::new(&self.directory.join("alone"), self.peers.len(), self.settings);
        fs::create_dir_all(&alone.directory).unwrap();

        let mut copy = process::Command::new("cp");
        copy.arg("-R").arg(self.directory.join(NAMES[id])).arg(&alone.directory);
        assert!(copy.status().unwrap().success());

        alone.builder(id).recover(alone.state(id)).unwrap();
        wait(alone.builder(id).open(alone.state(id)))
    }

    fn restored(&self) -> Log {
        let new = Cluster::new(&self.directory.join("restored"), 1, self.settings);
        new.builder(0).restore(self.directory.join("backup"), new.state(0)).unwrap();
        new.open().remove(0)
    }
}

/// The last leader finds no successor, and waits ten time-outs. They are long on a busy machine.
fn close_all(logs: &[Log]) {
    for closing in Vec::from_iter(logs.iter().map(Log::close)) {
        closing.timeout(5 * PATIENCE).wait().unwrap();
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
fn expect_formats(log: &Log, formats: Formats) {
    wait_until(&format!("the formats are {formats:?}"), || {
        let health = log.status().health;
        health.formats() == formats && health.is_ready && health.cluster.is_some()
    });
}

#[track_caller]
fn expect_ordering(log: &Log, name: &str, abandoned: Option<&str>) {
    wait_until(&format!("the ordering is {name}, and the cause {abandoned:?}"), || {
        let health = log.status().health;
        health.is_ready && health.ordering() == name && health.ordering_abandoned() == abandoned
    });
}
