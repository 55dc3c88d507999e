//! `'now'` and random numbers in commands. The time of these tests is 2001-09-09 01:46:40.

use super::{ENTRY, apply, apply_replayed, apply_seeded, apply_unguarded};
use super::{bytes, commit, dump, open, run};
use heardof_log::{DiskState, Entry};
use rusqlite::Connection;
use std::collections::BTreeSet;
use std::time::Duration;

/// The output, and the command.
const ACCEPTED: &str = "
2001-09-09 1000000000 1000000000: SELECT date(), unixepoch('NOW'), strftime('%s')
2001-08-10 01:46:40 2001-09-16: SELECT datetime('now', '-30 days'), date('now', '+1 day', 'weekday 0')
01:46:40.000 1: SELECT time('subsec'), julianday(x'6e6f770078') = julianday(CURRENT_TIMESTAMP)
+0000-00-01 01:46:40.000: SELECT timediff('now', '2001-09-08')
2001-09-09: SELECT date(b) FROM t0
1 1 1 33: SELECT length(randomblob(0)), length(randomblob(-1)), length(randomblob(NULL)), length(randomblob('33'))
1000000000 32: CREATE TABLE c (a DEFAULT (unixepoch()), b DEFAULT (hex(randomblob(16)))) | INSERT INTO c DEFAULT VALUES RETURNING a, length(b)
01:46:40: CREATE TRIGGER g INSERT ON t1 BEGIN UPDATE t0 SET b = time('now'); END | INSERT INTO t1 VALUES (1, 1) | SELECT b FROM t0
integer: CREATE VIEW v AS SELECT typeof(random()) | SELECT * FROM v";

#[test]
fn commands_get_the_time_and_random_numbers_only_under_the_latest_rules() {
    let (_directory, mut database) = open();
    for (output, script) in ACCEPTED.trim().lines().map(|line| line.split_once(": ").unwrap()) {
        let rejection = apply_replayed(&mut database, script).expect_err(script);
        assert!(rejection.message.contains("not deterministic"), "{script}: {rejection}");
        database.apply(script.into(), &ENTRY).unwrap().expect_err(script);

        assert_eq!(apply(&mut database, script).as_deref(), Ok(output), "{script}");
    }

    let entry = Entry::new(Duration::from_millis(1_000_000_000_057), 1);
    let script = "SELECT strftime('%f', 'now')".into();
    let answer = database.apply(script, &entry.stamped(database.stamp(), [0, 0])).unwrap();
    assert_eq!(answer.as_deref(), Ok("40.057"));
}

/// Stored commands depend on these values.
#[test]
fn random_numbers_are_those_of_the_format() {
    let (_directory, mut database) = open();
    let answer = apply_seeded(&mut database, "SELECT random(), substr(hex(randomblob(34)), 61)", 1);
    assert_eq!(answer.as_deref(), Ok("-8026448315854473473 532A4B53"));
}

#[test]
fn random_numbers_differ_between_calls_and_commands_but_survive_a_repetition() {
    let (_directory, mut database) = open();
    let insert =
        "INSERT INTO t1 (a) VALUES (random()), (random()), (hex(randomblob(8))) RETURNING a";
    let answers = (0..20).map(|number| apply_seeded(&mut database, insert, number).unwrap());
    let values = Vec::from_iter(answers).join(" ");
    assert_eq!(BTreeSet::from_iter(values.split(' ')).len(), 60);

    // The adapter executes the batch again.
    apply(&mut database, "INSERT OR ROLLBACK INTO t0 VALUES (1, 1)").unwrap_err();
    assert_eq!(run(&database.connection, "SELECT a FROM t1").unwrap(), values);

    let too_long = apply(&mut database, "SELECT randomblob(1e9)").unwrap_err();
    assert!(too_long.message.contains("at most"), "{too_long}");
}

#[test]
fn now_is_kept_out_of_what_sqlite_has_to_compute_again() {
    let definitions = [
        "CREATE TABLE c (a, b) | CREATE INDEX i ON c (date(b))",
        "CREATE TABLE C (a, b) | CREATE INDEX i ON c (a) WHERE \"DATE\" (lower(b)) > '2000'",
        "CREATE TABLE c (a, b, d AS (date(b)) STORED)",
        "CREATE TABLE c (a, b, d AS (date(b))) | CREATE UNIQUE INDEX i ON c (d, a)",
        "CREATE TABLE c (a, b CHECK (date(b) > '2000'))",
        "CREATE TABLE c (a PRIMARY KEY, b) WITHOUT ROWID | CREATE INDEX i ON c (date(b))",
        "CREATE TABLE c (a, b, _rowid_) | CREATE INDEX i ON c (date(b))",
        "CREATE TABLE x (a, b) | CREATE INDEX i ON x (date(b)) | ALTER TABLE x RENAME TO c",
    ];
    let commands = [
        (true, "INSERT INTO c (a, b) VALUES (1, date('now'))"),
        (false, "INSERT INTO c (a, b) VALUES (2, 'now')"),
        (false, "UPDATE c SET b = 'Now'"),
        (false, "INSERT INTO c (a, b) SELECT 3, b FROM t0"),
        (true, "UPDATE c SET a = 4 WHERE date(b) <= date('now')"),
    ];

    for definition in definitions {
        let (_directory, mut database) = open();
        let plain = Connection::open_in_memory().unwrap();
        run(&plain, &format!("CREATE TABLE t0 AS SELECT 'now' AS b | {definition}")).unwrap();
        apply(&mut database, definition).unwrap();

        for (is_accepted, script) in commands {
            let before = dump(&database.connection);
            assert_eq!(run(&plain, script).is_ok(), is_accepted, "plain {definition}: {script}");
            assert_eq!(apply(&mut database, script).is_ok(), is_accepted, "{definition}: {script}");
            assert_eq!(dump(&database.connection) != before, is_accepted, "{definition}: {script}");
        }

        // A snapshot has to pass the integrity check, at the time of this machine.
        commit(&mut database).unwrap();
        bytes(database.snapshot().unwrap()).expect(definition);
    }
}

/// Each calls `date(b ->> 'at')` only if `b` is JSON.
const GUARDED: &str = "
CREATE TABLE c (a, b, d AS (CASE WHEN json_valid(b) THEN date(b ->> 'at') END))
CREATE TABLE c (a, b, d GENERATED ALWAYS AS (iif(json_valid(b), date(b ->> 'at'), /* ) */ ',)')) STORED)
CREATE TABLE c (a, b CHECK (NOT json_valid(b) OR date(c.b ->> 'at') > '2000'))
CREATE TABLE c (a, b, CONSTRAINT k CHECK (nullif(json_valid(b), 0) IS NULL OR date(b ->> 'at')), CHECK (a > 0))
CREATE TABLE c (a, b) | CREATE INDEX i ON c (a, date(b ->> 'at') COLLATE NOCASE DESC) WHERE json_valid(b) -- )
CREATE TABLE c (a, b) | CREATE INDEX \"(\" ON c (a) WHERE json_valid(b) AND date(b ->> 'at') > '2000'
CREATE TABLE c (a, b, desc) | CREATE INDEX i ON c (iif(json_valid(b), date(b ->> 'at'), 0) || desc, a ASC)
CREATE TABLE c (a PRIMARY KEY, b) WITHOUT ROWID | CREATE INDEX i ON c (date(b ->> 'at')) WHERE json_valid(b)";

#[test]
fn now_is_accepted_beside_a_guarded_call_unless_it_reaches_that() {
    const BESIDE: &str = "INSERT INTO c (a, b) VALUES (unixepoch(date('now')), 'no JSON')";
    let commands = [
        (true, BESIDE),
        (true, "INSERT INTO c (a, b) VALUES (1, json_object('at', date('now')))"),
        (true, "INSERT INTO t0 (b) VALUES (date('now'))"),
        (false, "INSERT INTO c (a, b) VALUES (2, 'no JSON'), (3, json_object('at', 'now'))"),
        (false, "UPDATE c SET b = json_object('at', 'now') WHERE a > 1"),
    ];

    for definition in GUARDED.trim().lines() {
        let (_directory, mut database) = open();
        let plain = Connection::open_in_memory().unwrap();
        run(&plain, &format!("CREATE TABLE t0 (b) | {definition}")).unwrap();
        apply(&mut database, definition).unwrap();

        // A stored command keeps its outcome.
        let rejection = apply_unguarded(&mut database, BESIDE).expect_err(definition);
        assert!(rejection.message.ends_with("of c is not deterministic with 'now'"), "{rejection}");

        for (is_accepted, script) in commands {
            assert_eq!(run(&plain, script).is_ok(), is_accepted, "plain {definition}: {script}");
            assert_eq!(apply(&mut database, script).is_ok(), is_accepted, "{definition}: {script}");
        }

        commit(&mut database).unwrap();
        bytes(database.snapshot().unwrap()).expect(definition);
    }
}

#[test]
fn a_trigger_that_would_fail_every_write_is_refused() {
    let (_directory, mut database) = open();
    let trigger =
        |value| format!("CREATE TRIGGER g AFTER INSERT ON t1 BEGIN UPDATE t0 SET b = {value}; END");

    for value in ["datetime('now', 'localtime')", "date(new.a, 'UTC')", "sqlite_version()"] {
        let rejection = apply(&mut database, &trigger(value)).expect_err(value);
        assert!(rejection.message.contains("the trigger g always fails"), "{rejection}");

        // A database that has one can still be migrated.
        apply_replayed(&mut database, &trigger(value)).unwrap();
        apply(&mut database, "CREATE TABLE c (a) | DROP TABLE c").unwrap();
        apply(&mut database, "DROP TRIGGER g").unwrap();
    }
    apply(&mut database, &trigger("date(new.a, iif(new.b = 'utc', '+1 day', '+2 days'))")).unwrap();
}
