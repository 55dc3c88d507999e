//! Reads on a snapshot.

use super::{Database, apply, bytes, commit, install, open, run};
use crate::http::PATIENCE;
use heardof_log::{Builder, Config, DiskState, Log, OnDisk, ViewOnDisk};
use heardof_test_support::wait_until;
use std::path::Path;
use std::time::Duration;

/// It adds 17 MiB to the write-ahead log, whose limit is 64 MiB.
const LARGE_WRITE: &str = "INSERT INTO t1 (a) VALUES (zeroblob(17 << 20))";

fn wal_bytes(directory: &Path) -> u64 {
    std::fs::metadata(directory.join("state.0-wal")).unwrap().len()
}

fn open_log(directory: &Path, database: Database) -> Log<OnDisk<Database>> {
    let addresses = heardof_net::reserve_addresses(2).unwrap().leak();
    let mut config = Config::new(0, vec![addresses[0]], vec![addresses[1]]);
    config.storage = Some(directory.join("log"));
    Builder::new(config).new_cluster().open(OnDisk::new(database)).timeout(PATIENCE).wait().unwrap()
}

#[test]
fn a_view_keeps_its_state_and_cannot_write() {
    let (directory, mut database) = open();
    let count = "SELECT count(*) FROM t0";
    let view = database.open_view().unwrap();
    run(&view, "DELETE FROM t0").unwrap_err();

    for script in ["INSERT INTO t0 (b) VALUES (1)", "PRAGMA heardof_vacuum"] {
        apply(&mut database, script).unwrap();
        commit(&mut database).unwrap();
    }
    let later = database.open_view().unwrap();
    let snapshot = bytes(database.snapshot().unwrap()).unwrap();
    install(&mut database, &snapshot).unwrap();

    drop(database);
    let mut database = Database::open(directory.path()).unwrap();
    apply(&mut database, "DROP TABLE t0").unwrap();
    commit(&mut database).unwrap();
    assert_eq!([&view, &later].map(|view| run(view, count).unwrap()), ["1", "2"]);
}

#[test]
fn a_snapshot_has_the_commands_of_the_open_batch() {
    let (directory, database) = open();
    let log = open_log(directory.path(), database);

    let rounds = [(); 3].map(|()| {
        let insert = log.propose("INSERT INTO t1 (a) VALUES (random()) RETURNING a".into());
        let value = insert.timeout(PATIENCE).wait().unwrap().unwrap();
        (value, log.read_snapshot().timeout(PATIENCE).wait().unwrap())
    });
    log.close().wait().unwrap();

    assert_ne!(rounds[0].0, rounds[1].0);
    for (value, view) in rounds {
        assert_eq!(run(&view, "SELECT a FROM t1 ORDER BY rowid DESC LIMIT 1").unwrap(), value);
    }
}

#[test]
#[ignore = "slow"]
fn new_views_pause_while_the_write_ahead_log_is_too_long() {
    let (directory, mut database) = open();
    let admits = |database: &Database, second| database.admits_view(Duration::from_secs(second));
    let write = |database: &mut Database, count| {
        for _ in 0..count {
            apply(database, LARGE_WRITE).unwrap();
            commit(database).unwrap();
        }
    };

    let view = database.open_view().unwrap();
    write(&mut database, 3);
    assert!(admits(&database, 0), "the log is below its limit");

    write(&mut database, 1);
    assert_eq!([10, 11, 12, 13].map(|it| admits(&database, it)), [false, false, true, true]);

    // The log has doubled, and so does the pause.
    write(&mut database, 5);
    assert_eq!([20, 23].map(|it| admits(&database, it)), [false, false]);
    assert_eq!(run(&view, "SELECT count(*) FROM t1").unwrap(), "0");

    drop(view);
    assert!(admits(&database, 23));
    assert_eq!(wal_bytes(directory.path()), 0);
    assert_eq!(run(&database.open_view().unwrap(), "SELECT count(*) FROM t1").unwrap(), "9");
}

#[test]
#[ignore = "slow"]
fn overlapping_views_let_the_write_ahead_log_restart() {
    let (directory, database) = open();
    let log = open_log(directory.path(), database);
    let mut view = log.read_snapshot().timeout(PATIENCE).wait().unwrap();

    let mut lengths = vec![];
    for rows in 1..=9 {
        log.propose(LARGE_WRITE.into()).timeout(PATIENCE).wait().unwrap().unwrap();
        let next = log.read_snapshot().timeout(PATIENCE);

        // A read after the commit shows that the replica has opened or postponed the next view.
        wait_until("the write is committed", || {
            let database = rusqlite::Connection::open(directory.path().join("state.0")).unwrap();
            run(&database, "SELECT count(*) FROM t1") == Ok(rows.to_string())
        });
        log.read(|_| ()).timeout(PATIENCE).wait().unwrap();

        drop(view);
        view = next.wait().unwrap();
        assert_eq!(run(&view, "SELECT count(*) FROM t1").unwrap(), rows.to_string());
        lengths.push(wal_bytes(directory.path()));
    }
    log.close().wait().unwrap();

    assert!(lengths.contains(&0), "{lengths:?}");
}
