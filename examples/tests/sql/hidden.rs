//! State that SQLite keeps outside the rows: in virtual tables, cursors, programs and page numbers.

use super::{
    Database, apply, apply_replayed, apply_unaudited, apply_unstamped, commit, contents, open,
    reopen, run,
};
use heardof_log::sqlite::{Rejection, Sqlite, Tables};
use heardof_log::{DiskState, Entry};
use rusqlite::Connection;

const SEARCH: &str = "CREATE VIRTUAL TABLE f USING fts5 (a) | INSERT INTO f VALUES ('now') \
    | CREATE VIRTUAL TABLE g USING fts4 (a) | INSERT INTO g VALUES ('now') \
    | CREATE VIRTUAL TABLE v USING fts5vocab (f, row) | CREATE TABLE tag (tag, bytecode)";

fn searchable() -> (tempfile::TempDir, Database) {
    let (directory, mut database) = open();
    apply(&mut database, SEARCH).unwrap();
    (directory, database)
}

/// Compares a replica that reads after each command with one that restarts. Returns the last answer.
fn compare(scripts: &[&str]) -> Result<String, Rejection> {
    let (_directory, mut kept) = open();
    let (directory, mut reopened) = open();
    let mut answer = Ok(String::new());

    for script in scripts {
        answer = apply(&mut kept, script);
        assert_eq!(answer, apply(&mut reopened, script), "{scripts:?}: {script}");
        let _ = run(&kept.connection, "SELECT * FROM f");
        reopened = reopen(&directory, reopened, |_| ());
    }

    commit(&mut kept).unwrap();
    assert!(contents(&kept).unwrap() == contents(&reopened).unwrap(), "{scripts:?}");
    answer
}

#[test]
fn a_command_can_use_the_virtual_table_that_it_creates() {
    for module in ["rtree (id, a, b)", "fts5 (a, b, content='', columnsize=0)", "fts3 (a, b)"] {
        let create = format!(
            "CREATE VIRTUAL TABLE f USING {module} | INSERT INTO f (rowid, a, b) VALUES (1, 2, 3)"
        );
        let rejected = format!("{create} | SELEC");
        let undone = format!("SAVEPOINT s | {create} | ROLLBACK TO s");
        let dropped = format!("{create} | DROP TABLE f");
        let later = "INSERT INTO f (rowid, a, b) VALUES (2, 2, 3) | SELEC";
        let count = "CREATE TABLE c (a) | DROP TABLE c | SELECT count(*) FROM t0";

        let answer = compare(&[&rejected, &undone, &dropped, &create, later, count]);
        assert_eq!(answer.as_deref(), Ok("1"), "{module}");
    }
}

#[test]
fn the_schema_can_fill_an_r_tree() {
    struct Boxes;

    impl Tables for Boxes {
        type Driver = crate::database::Rusqlite;
        type Command = String;
        type Answer = Result<String, Rejection>;
        const SCHEMA: &str =
            "CREATE VIRTUAL TABLE r USING rtree (id, a, b); INSERT INTO r VALUES (1, 2, 3)";

        fn execute(db: &Connection, script: String, _: &Entry) -> rusqlite::Result<Self::Answer> {
            run(db, &script).map(Ok)
        }
    }

    let directory = tempfile::tempdir().unwrap();
    let mut database = Sqlite::<Boxes>::open(directory.path()).unwrap();
    let script = "INSERT INTO r VALUES (2, 2, 3) | SELEC";
    database.apply(script.into(), &super::stamped(None)).unwrap().unwrap_err();
    assert_eq!(run(&database.connection, "SELECT id FROM r").unwrap(), "1");
}

#[test]
fn a_failed_statement_leaves_no_option_in_a_full_text_table() {
    const CREATE: &str = "CREATE TABLE g_stat (a) | CREATE VIRTUAL TABLE g USING fts3 (a) \
        | CREATE TRIGGER t DELETE ON t0 BEGIN INSERT INTO g (g) VALUES ('automerge=2'); END";

    for failing in [
        "INSERT INTO g (g) VALUES ('automerge=2')",
        "try INSERT INTO main.g ([G]) VALUES ('automerge=2')",
        "try DELETE FROM t0",
    ] {
        // A new connection cannot read the option from `g_stat`.
        compare(&[CREATE, failing, "INSERT INTO g VALUES ('a')"]).expect_err(failing);
    }
}

#[test]
fn a_command_cannot_see_what_differs_between_replicas() {
    let (_directory, mut database) = searchable();
    for script in [
        "INSERT INTO t1 (a) SELECT f FROM f('now')",
        "try SELECT f FROM f('*id')",
        "SELECT x.f FROM f('*reads') AS x",
        "SELECT f FROM f WHERE f MATCH '*id'",
        "SELECT f FROM f WHERE f = 'now'",
        "SELECT a FROM f WHERE a MATCH 'now' AND f + 0 = 1",
        "SELECT bm25(f, f) FROM f('now')",
        "SELECT * FROM v | SELECT f FROM f",
        "SELECT 1 FROM f CROSS JOIN (SELECT 1 AS f) USING (f)",
        "SAVEPOINT s | CREATE VIEW w AS SELECT f FROM f | SELECT * FROM w | ROLLBACK TO s",
        "CREATE VIRTUAL TABLE h USING FTS5 (a) | SELECT h FROM h | DROP TABLE h",
        "ALTER TABLE f RENAME TO h | SELECT h FROM h | ALTER TABLE h RENAME TO f",
        "EXPLAIN SELECT * FROM t0",
        "try /* plan */ explain QUERY PLAN SELECT * FROM t0",
        "SELECT b.rootpage FROM sqlite_master JOIN (SELECT 2 rootpage) b USING (rootpage)",
        "SELECT 1 FROM (SELECT 2 rootpage WHERE 1) NATURAL JOIN main.[SQLITE_SCHEMA]",
        "SELECT 1 FROM (SELECT 1 AS value WHERE 1), 'log_index' USING (\"value\")",
        "SELECT 1 FROM dbstat NATURAL JOIN (SELECT 2 AS pageno)",
        "CREATE VIEW w AS SELECT 1 FROM log_records JOIN (SELECT 'k' AS key) USING (key)",
    ] {
        // The second execution may find its statements in the cache.
        for _ in 0..2 {
            let rejection = apply(&mut database, script).expect_err(script);
            assert!(rejection.message.contains("between replicas"), "{script}: {rejection}");
            let _ = run(&database.connection, script);
        }

        // Release 0.1.3 has accepted it.
        apply_unstamped(&mut database, script).expect(script);
        apply(&mut database, "DROP VIEW IF EXISTS w").unwrap();
        apply(&mut database, script).expect_err(script);
    }

    apply_unstamped(&mut database, "SELECT f FROM f").unwrap();
    apply(&mut database, "columns SELECT f FROM f").unwrap_err();

    for script in ["SELECT bm25(f) FROM f('*id')", "SELECT bm25(a) FROM f('now')"] {
        let rejection = apply(&mut database, script).unwrap_err();
        assert_eq!(apply(&mut database, script), Err(rejection));
    }
}

#[test]
fn searches_and_joins_keep_working() {
    let (_directory, mut database) = searchable();
    for (output, script) in [
        ("now", "SELECT a FROM f WHERE f MATCH 'now' ORDER BY rank"),
        ("now", "SELECT x.a FROM f AS x WHERE x.f = 'now'"),
        ("now", "SELECT f.a FROM t0, f WHERE f MATCH lower(t0.b) || '*' ORDER BY bm25(f)"),
        ("now", "SELECT a FROM f WHERE f MATCH (SELECT a FROM f)"),
        ("[now] 1", "SELECT highlight(f, 0, '[', ']'), bm25(f) = rank FROM f('now')"),
        ("now", "SELECT snippet(f, 0, '', '', '', 3) FROM f('now')"),
        ("Null 0 0 0 3", "SELECT g, offsets(g) FROM g WHERE g MATCH 'now'"),
        ("now", "bind now in SELECT a FROM f WHERE f = ? ORDER BY bm25(f)"),
        ("now", "bind now in SELECT a FROM f WHERE rowid IN (SELECT rowid FROM f(?1)) OR a = ?1"),
        ("failed", "try bind a AND in SELECT bm25(f) FROM f(?)"),
        ("1", "bind now in UPDATE f SET a = a WHERE f = ? | SELECT changes()"),
        ("1", "UPDATE f SET a = t0.b FROM t0 WHERE f = 'now' | SELECT changes()"),
        ("1 1", "SELECT bm25(x.f) < 0, bm25(y.f) < 0 FROM f('now') AS x, f('now') AS y"),
        ("now", "SELECT term FROM v"),
        ("", "INSERT INTO f (f) VALUES ('optimize') | UPDATE f SET a = a WHERE f MATCH 'now'"),
        ("", "UPDATE f SET a = t0.b FROM t0 | DELETE FROM f WHERE f MATCH 'other'"),
        ("", "SELECT tag, bytecode FROM tag NATURAL JOIN t0 -- , log_index"),
        ("t0", "SELECT name FROM sqlite_schema JOIN (SELECT 't0' AS name) USING (name)"),
        ("no such cursor: 1", "SELECT 'no such cursor: 1' FROM f('now') ORDER BY bm25(f)"),
        ("EXPLAIN", "SELECT 'EXPLAIN'"),
    ] {
        for _ in 0..2 {
            assert_eq!(apply(&mut database, script).as_deref(), Ok(output), "{script}");
        }
    }
}

#[test]
fn no_search_text_shows_the_number_of_a_cursor() {
    const SAVED: &str = "CREATE TRIGGER saved INSERT ON tag BEGIN \
        SELECT highlight(f, 0, '', '') FROM f WHERE f MATCH char(42) || new.tag; END";

    let (_directory, mut database) = searchable();
    apply(&mut database, SAVED).unwrap();
    for script in [
        "why bind *id in SELECT bm25(f) FROM f WHERE f MATCH ?",
        "why bind * READS  in INSERT INTO t1 (a) SELECT bm25(f) FROM f(? || '*')",
        "why INSERT INTO tag (tag) VALUES ('id')",
        "bind 30 in SELECT rowid FROM f WHERE f = ?1 OR a = ?1",
        "SELECT f FROM (SELECT f FROM f) WHERE f MATCH 'now'",
        "bind 30 in DELETE FROM f WHERE f = ?1 OR a = ?1",
        "SELECT x.rowid FROM f AS x, f AS y WHERE y.rowid = 1 AND x.a MATCH y.f",
    ] {
        let rejection = compare(&[SEARCH, SAVED, script, script]).expect_err(script);

        assert_eq!(apply_replayed(&mut database, script).as_ref(), Err(&rejection));

        // Release 0.1.4 has accepted it, and its cached statement is no way around the audit.
        apply_unaudited(&mut database, script).expect(script);
        assert_eq!(apply(&mut database, script), Err(rejection));
    }
}

#[test]
fn an_inexact_value_hides_no_cursor_from_the_audit() {
    const THIRD: &str = "bind 0.3333333333333333 in";

    for script in [
        format!("why {THIRD} SELECT bm25(f) FROM f('*id') WHERE ? = 1.0 / 3"),
        format!(
            "{THIRD} INSERT OR ROLLBACK INTO t0 SELECT 1, 1 WHERE ? <> 1.0 / 3 \
             | bind 30 in SELECT rowid FROM f WHERE f = ?1 OR a = ?1"
        ),
    ] {
        compare(&[SEARCH, &script, &script]).expect_err(&script);
        apply_replayed(&mut searchable().1, &script).expect(&script);
    }
}
