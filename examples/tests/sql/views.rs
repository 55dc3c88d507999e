//! Reads on a snapshot.

use super::{Database, apply, bytes, commit, install, open, run};
use crate::http::PATIENCE;
use heardof_log::{Config, DiskState, Log, OnDisk, ViewOnDisk};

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
    let addresses = heardof_net::reserve_addresses(2).unwrap().leak();
    let mut config = Config::new(0, vec![addresses[0]], vec![addresses[1]]);
    config.storage = Some(directory.path().join("log"));
    let log = Log::open_with(config, OnDisk::new(database)).timeout(PATIENCE).wait().unwrap();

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
