//! Commands and reads that would never end. The limit of these tests is a million steps.

use super::{Database, apply, apply_unstamped, commit, dump, open, run, stamped};
use crate::http::PATIENCE;
use heardof_log::{Builder, Config, DiskState, OnDisk};
use rusqlite::ffi::SQLITE_INTERRUPT;
use std::time::Duration;

const ENDLESS: &str = "WITH n(k) AS (VALUES (1) UNION ALL SELECT k FROM n) SELECT count(*) FROM n";
/// A bit of a stamp that belongs to the build of SQLite.
const OTHER_BUILD: u64 = 1 << 32;

/// It takes about 17 steps for each row.
fn count_to(rows: u32) -> String {
    format!(
        "WITH n(k) AS (VALUES (1) UNION ALL SELECT k + 1 FROM n LIMIT {rows}) SELECT count(*) FROM n"
    )
}

/// A stamp of this build with the least limit, 100 000 steps.
fn tight_stamp(database: &Database) -> u64 {
    database.stamp().unwrap() >> 32 << 32 | 100
}

#[test]
fn an_endless_command_is_rejected_and_takes_no_other_with_it() {
    let (_directory, mut database) = open();
    let stamp = Some(tight_stamp(&database));
    apply(&mut database, &format!("INSERT INTO t0 (b) {}", count_to(10_000))).unwrap();
    let before = dump(&database.connection);

    for script in [
        ENDLESS,
        &format!("try {ENDLESS}"),
        &format!("unwrap {ENDLESS}"),
        &format!("INSERT INTO t0 (b) {ENDLESS}"),
        &format!("CREATE TABLE c AS {ENDLESS}"),
        &format!("PRAGMA foreign_keys = OFF | {ENDLESS}"),
        "forever SELECT 1",
    ] {
        let answer = database.apply(format!("DELETE FROM t0 | {script}"), &stamped(stamp));
        let rejection = answer.unwrap().unwrap_err();
        assert_eq!(rejection.code, SQLITE_INTERRUPT, "{script}");
        assert!(rejection.message.contains("more than 100000 steps"), "{rejection}");
        assert_eq!(dump(&database.connection), before, "{script}");
    }
}

#[test]
fn a_command_that_0_1_3_may_execute_has_no_limit() {
    let (_directory, mut database) = open();
    assert_eq!(apply(&mut database, &count_to(70_000)).unwrap_err().code, SQLITE_INTERRUPT);
    assert_eq!(apply_unstamped(&mut database, &count_to(70_000)).as_deref(), Ok("70000"));
}

#[test]
fn the_limit_is_at_the_same_step_whatever_the_connection_has_done() {
    const WORK: &str = "INSERT INTO f VALUES ('x') | SELECT count(*) FROM f('x'), t0, t0 AS u";
    let (_directory, mut kept) = open();
    let directory = tempfile::tempdir().unwrap();
    let stamp = Some(tight_stamp(&kept));
    let mut is_accepted = |script: String| {
        run(&kept.connection, "SELECT count(*) FROM f").ok();
        let answer = kept.apply(script.clone(), &stamped(stamp)).unwrap();

        let mut database = Database::open(directory.path()).unwrap();
        assert_eq!(database.apply(script, &stamped(stamp)).unwrap(), answer);
        commit(&mut database).unwrap();
        !answer.is_err_and(|rejection| rejection.code == SQLITE_INTERRUPT)
    };
    assert!(is_accepted("CREATE VIRTUAL TABLE f USING fts5 (a)".into()));

    // The search ends at the first number of rows that is rejected.
    let sizes = Vec::from_iter(1..10_000);
    let first = sizes.partition_point(|rows| {
        is_accepted(WORK.into()) && is_accepted(format!("{WORK} | {} | SELEC", count_to(*rows)))
    });
    assert!((1000..9000).contains(&first), "{first}");
}

#[test]
fn another_build_of_sqlite_agrees_or_stops() {
    let outcome = |script: &str| {
        let (_directory, mut database) = open();
        let stamp = tight_stamp(&database) ^ OTHER_BUILD;
        database.apply(script.into(), &stamped(Some(stamp))).map_err(|it| it.to_string())
    };
    let (_directory, mut proposer) = open();
    let stamp = Some(tight_stamp(&proposer));

    for script in [ENDLESS, &count_to(500)] {
        assert_eq!(outcome(script), Ok(proposer.apply(script.into(), &stamped(stamp)).unwrap()));
    }
    for rows in [4000, 8000] {
        assert!(outcome(&count_to(rows)).unwrap_err().contains("another build of SQLite"));
    }
}

#[test]
#[ignore = "slow"]
fn a_log_outlives_endless_reads_and_commands() {
    let (directory, database) = open();
    let addresses = heardof_net::reserve_addresses(2).unwrap().leak();
    let mut config = Config::new(0, vec![addresses[0]], vec![addresses[1]]);
    config.storage = Some(directory.path().join("log"));
    let log = Builder::new(config)
        .new_cluster()
        .open(OnDisk::new(database))
        .timeout(PATIENCE)
        .wait()
        .unwrap();
    let propose = |script: &str| log.propose(script.into()).timeout(PATIENCE).wait().unwrap();

    for script in [ENDLESS, "forever SELECT 1"] {
        propose("INSERT INTO t0 (b) VALUES (0)").unwrap();
        let read = log.read(move |database| run(&database.connection, script));
        read.timeout(Duration::from_millis(300)).wait().unwrap_err();
        assert_eq!(propose(script).unwrap_err().code, SQLITE_INTERRUPT);
    }

    let read = log.read(|database| run(&database.connection, "SELECT count(*) FROM t0").unwrap());
    assert_eq!(read.timeout(PATIENCE).wait().unwrap(), "3");
    log.close().wait().unwrap();
}
