//! Each rollback repeats the open batch, so a burst of them must not stay in one batch.

use crate::database::Rusqlite;
use crate::http::PATIENCE;
use heardof_log::sqlite::{Rejection, Sqlite, Tables};
use heardof_log::{Builder, Config, Entry, OnDisk};
use rusqlite::Connection;
use std::sync::atomic::{AtomicU32, Ordering};

static EXECUTIONS: AtomicU32 = AtomicU32::new(0);

struct Notes;

impl Tables for Notes {
    type Driver = Rusqlite;
    type Command = (u32, String);
    type Answer = Result<usize, Rejection>;
    const SCHEMA: &'static str = "CREATE TABLE notes (id INTEGER PRIMARY KEY, text)";

    fn execute(db: &Connection, note: (u32, String), _: &Entry) -> rusqlite::Result<Self::Answer> {
        EXECUTIONS.fetch_add(1, Ordering::Relaxed);
        db.execute("INSERT OR ROLLBACK INTO notes VALUES (?, ?)", note).map(Ok)
    }
}

#[test]
#[ignore = "slow"]
fn the_repetitions_do_not_grow_with_the_commands_in_flight() {
    const COMMANDS: u32 = 1000;

    let directory = tempfile::tempdir().unwrap();
    let addresses = heardof_net::reserve_addresses(2).unwrap().leak();
    let mut config = Config::new(0, vec![addresses[0]], vec![addresses[1]]);
    config.storage = Some(directory.path().join("log"));
    let state = OnDisk::new(Sqlite::<Notes>::open(&directory.path().join("sqlite")).unwrap());
    let log = Builder::new(config).new_cluster().open(state).timeout(PATIENCE).wait().unwrap();

    let answers: Vec<_> = (0..COMMANDS).map(|k| log.propose((k / 2, "x".repeat(1000)))).collect();
    for (k, answer) in answers.into_iter().enumerate() {
        assert_eq!(answer.timeout(PATIENCE).wait().unwrap().is_ok(), k % 2 == 0);
    }
    log.close().wait().unwrap();

    // One batch would take 125 executions for each command.
    let executions = EXECUTIONS.load(Ordering::Relaxed);
    assert!(executions < 20 * COMMANDS, "{executions} executions");
}
