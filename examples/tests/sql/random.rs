//! Random SQL against a plain database that runs each command in a transaction of its own.
//! `SQL_SEED=1 SQL_SEEDS=20 SQL_COMMANDS=5000` makes campaigns of the slow tests.

use super::{
    Database, Scripts, apply, bytes, commit, contents, dump, generate, install, open, run,
};
use crate::http::{PATIENCE, Servers};
use heardof_log::sqlite::{Rejection, Tables};
use heardof_log::testing::Kit;
use heardof_log::{Config, DiskState, Log, OnDisk, RequestId};
use heardof_test_support::{setting, wait_for};
use rusqlite::{Connection, Error};
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// Makes the test program a replica: `ID PEERS CLIENTS`.
const REPLICA: &str = "SQL_REPLICA";
const REPLY: &str = "reply: ";
/// Only the adapter rejects a `DROP TABLE` for this.
const LOSS: &str = "would delete or change rows";
const COMMANDS_PER_KILL: u64 = 60;

struct Plain {
    db: Connection,
    accepted: usize,
    rollbacks: usize,
    failed_commits: usize,
}

impl Plain {
    fn new() -> Plain {
        let db = Connection::open_in_memory().unwrap();
        db.execute_batch("PRAGMA foreign_keys = ON; CREATE TEMP TABLE reset (a)").unwrap();
        db.execute_batch(<Scripts>::SCHEMA).unwrap();
        Plain { db, accepted: 0, rollbacks: 0, failed_commits: 0 }
    }

    fn apply(&mut self, script: &str) -> Result<String, String> {
        // `last_insert_rowid()` and `changes()` begin at 0.
        run(&self.db, "REPLACE INTO reset (rowid) VALUES (0) | DELETE FROM reset WHERE a").unwrap();
        self.db.execute_batch("BEGIN").unwrap();

        let result = self.transact(script);
        if !self.db.is_autocommit() {
            self.db.execute_batch("ROLLBACK").unwrap();
        }
        result
    }

    fn transact(&mut self, script: &str) -> Result<String, String> {
        let message = |error| match error {
            Error::SqlInputError { msg, .. } => msg,
            other => other.to_string(),
        };

        let mut output = vec![];
        for statement in script.split(" | ") {
            let before = self.beside_dropped(statement);
            let result = run(&self.db, statement).map_err(message);
            if self.db.is_autocommit() {
                self.rollbacks += 1;
                return result.and(Err("a statement has rolled back the transaction".into()));
            }
            if before != self.beside_dropped(statement) {
                return Err(LOSS.into());
            }
            output.extend(Some(result?).filter(|values| !values.is_empty()));
        }

        run(&self.db, "COMMIT").map_err(message).inspect_err(|_| self.failed_commits += 1)?;
        self.accepted += 1;
        Ok(output.join(" "))
    }

    /// For a `DROP TABLE`, the rows of all other tables.
    fn beside_dropped(&self, statement: &str) -> Option<Vec<String>> {
        let (_, dropped) = statement.split_once("DROP TABLE ")?;
        let others = ["t0", "t1", "t2", "t3"].into_iter().filter(|table| *table != dropped);
        Some(others.flat_map(|table| run(&self.db, &format!("SELECT * FROM {table}"))).collect())
    }

    fn summarize(&self, seed: u64) {
        let Plain { accepted, rollbacks, failed_commits, .. } = *self;
        println!(
            "seed {seed}: {accepted} accepted, {rollbacks} rollbacks, {failed_commits} deferred keys"
        );
        assert!(accepted > 0 && rollbacks > 0 && failed_commits > 0);
    }
}

pub fn seeds() -> impl Iterator<Item = u64> {
    (setting("SQL_SEED", 0) as u64..).take(setting("SQL_SEEDS", 1))
}

fn text(answer: Result<String, Rejection>) -> Result<String, String> {
    answer.map_err(|it| if it.message.contains(LOSS) { LOSS.into() } else { it.message })
}

/// Two copies commit, read, restart and install snapshots at different moments.
fn compare_copies(seed: u64, commands: usize) {
    let mut random = heardof_log::testing::Random::new(seed);
    let mut plain = Plain::new();
    let mut copies = [open(), open()];

    for k in 0..commands {
        let script = generate::command(&mut random);
        let expected = plain.apply(&script);
        let place = format!("SQL_SEED={seed}, command {k}: {script}");

        copies = copies.map(|(directory, mut database)| {
            assert_eq!(text(apply(&mut database, &script)), expected, "{place}");
            match random.below(100) {
                0 => {
                    commit(&mut database).unwrap();
                    drop(database);
                    database = Database::open(directory.path()).unwrap();
                }
                1 => {
                    commit(&mut database).unwrap();
                    let snapshot = database.snapshot().unwrap();
                    let _ = apply(&mut database, &script);
                    install(&mut database, &bytes(snapshot).expect(&place)).unwrap();
                }
                2..6 => commit(&mut database).unwrap(),
                6..16 => assert_eq!(dump(&database.connection), dump(&plain.db), "{place}"),
                _ => {}
            }
            (directory, database)
        });
    }

    let [first, second] = copies.map(|(_directory, mut database)| {
        commit(&mut database).unwrap();
        assert_eq!(dump(&database.connection), dump(&plain.db), "SQL_SEED={seed}");
        contents(&database).unwrap()
    });
    assert_eq!(first, second, "SQL_SEED={seed}");
    plain.summarize(seed);
}

#[test]
fn a_few_commands_behave_as_in_plain_sqlite() {
    compare_copies(1000, 150);
}

#[test]
#[ignore = "slow"]
fn copies_equal_plain_sqlite() {
    seeds().for_each(|seed| compare_copies(seed, setting("SQL_COMMANDS", 3000)));
}

#[test]
#[ignore = "slow"]
fn the_adapter_passes_the_test_kit() {
    let kit = Kit::on_disk(Database::open, |database| dump(&database.connection));
    kit.generate(generate::command).seeds(0..1).run().unwrap();
}

#[test]
#[ignore = "slow"]
fn killed_replicas_equal_plain_sqlite() {
    match std::env::var(REPLICA) {
        Ok(arguments) => serve(&arguments),
        Err(_) => seeds().for_each(|seed| compare_replicas(seed, setting("SQL_COMMANDS", 500))),
    }
}

/// Kills one, two or all replicas while a command is under way, and retries it with its id.
fn compare_replicas(seed: u64, commands: usize) {
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let reserved = heardof_net::reserve_addresses(6).unwrap().leak();
    let addresses: Vec<_> = reserved.iter().map(ToString::to_string).collect();
    let spawn = |id: usize| {
        Command::new(std::env::current_exe().unwrap())
            .args(["killed_replicas_equal_plain_sqlite", "--ignored", "--nocapture"])
            .env(REPLICA, format!("{id} {} {}", addresses[..3].join(","), addresses[3..].join(",")))
            .env("HEARDOF_NEW_CLUSTER", "1")
            .current_dir(&directory)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap()
    };
    let compare = |servers: &mut Servers, plain: &Plain| {
        for server in &mut servers.0 {
            send(server, "dump");
            assert_eq!(receive(server), format!("{:?}", dump(&plain.db)), "SQL_SEED={seed}");
        }
    };

    let mut servers = Servers((0..3).map(spawn).collect());
    let mut random = heardof_log::testing::Random::new(seed);
    let mut plain = Plain::new();
    let mut kills = 0;
    compare(&mut servers, &plain);

    for k in 0..commands {
        let script = generate::command(&mut random);
        let request = format!("{k} {script}");
        let target = random.below(3) as usize;
        send(&mut servers.0[target], &request);
        let expected = format!("{:?}", plain.apply(&script));

        let is_killing = random.one_in(COMMANDS_PER_KILL);
        let victims: Vec<usize> = (0..3).filter(|_| is_killing && !random.one_in(3)).collect();
        for &id in &victims {
            assert_eq!(servers.0[id].try_wait().unwrap(), None, "SQL_SEED={seed}");
            servers.0[id].kill().unwrap();
        }
        for &id in &victims {
            servers.0[id].wait().unwrap();
            servers.0[id] = spawn(id);
            kills += 1;
        }
        if victims.contains(&target) {
            send(&mut servers.0[target], &request);
        }

        assert_eq!(receive(&mut servers.0[target]), expected, "SQL_SEED={seed}: {request}");
        if is_killing || k + 1 == commands {
            compare(&mut servers, &plain);
        }
    }

    print!("{kills} kills, ");
    plain.summarize(seed);
    assert!(kills > 0);
}

fn send(server: &mut Child, request: &str) {
    writeln!(server.stdin.as_mut().unwrap(), "{request}").expect("the replica runs");
}

/// Nothing follows a reply, so the buffer loses nothing.
fn receive(server: &mut Child) -> String {
    let mut lines = BufReader::new(server.stdout.as_mut().unwrap()).lines();
    lines
        .find_map(|line| Some(line.unwrap().split_once(REPLY)?.1.into()))
        .expect("the replica runs")
}

fn serve(arguments: &str) {
    let words: Vec<_> = arguments.split(' ').collect();
    let mut config = Config::parse(words[0].parse().unwrap(), words[1], words[2]).unwrap();
    config.storage = Some(format!("log{}", words[0]).into());
    config.timeout = Duration::from_millis(250);
    // A false alarm would stop a replica.
    config.compare_every = Duration::from_millis(200);

    let database = Database::open(words[0].as_ref()).unwrap();
    let log = Log::open_with(config, OnDisk::new(database)).timeout(PATIENCE).wait().unwrap();

    for request in std::io::stdin().lines().map(Result::unwrap) {
        let attempt = || match request.split_once(' ') {
            Some((number, script)) => {
                let id = RequestId::new("test", number.parse().unwrap());
                let answer = log.submit_once(&id, script.into()).timeout(PATIENCE).wait();
                answer.map(|answer| format!("{:?}", text(answer)))
            }
            None => log.read(|it| format!("{:?}", dump(&it.connection))).timeout(PATIENCE).wait(),
        };
        let reply = wait_for("the cluster answers", || {
            attempt().inspect_err(|error| assert!(error.is_transient(), "{error}")).ok()
        });
        println!("{REPLY}{reply}");
    }
}
