//! Commands that change the schema.

use super::{
    apply, apply_replayed, apply_unaudited, apply_unstamped, bytes, commit, contents, dump,
    install, open, run,
};
use heardof_log::sqlite::{Rejection, Sqlite, Tables};
use heardof_log::{DiskState, Entry};
use rusqlite::Connection;

const TAGS: &str = "CREATE TABLE tags (a PRIMARY KEY REFERENCES t0 ON DELETE CASCADE) WITHOUT ROWID \
    | INSERT INTO tags VALUES (1)";
const REBUILD: &str = "CREATE TABLE new (a INTEGER PRIMARY KEY, b TEXT UNIQUE) \
    | INSERT INTO new SELECT * FROM t0 | DROP TABLE t0 | ALTER TABLE new RENAME TO t0";

#[test]
fn a_table_is_rebuilt_as_sqlite_documents_it() {
    let (_directory, mut database) = open();
    apply(&mut database, &format!("{TAGS} | CREATE VIEW v AS SELECT b FROM t0")).unwrap();

    let script = format!(
        "PRAGMA foreign_keys = OFF | PRAGMA legacy_alter_table = ON | {REBUILD} \
         | PRAGMA foreign_key_check | PRAGMA foreign_keys = ON"
    );
    apply(&mut database, &script).unwrap();
    // The batch is repeated.
    apply(&mut database, "INSERT OR ROLLBACK INTO t0 VALUES (2, 'now')").unwrap_err();
    assert_eq!(run(&database.connection, "SELECT * FROM tags, v").unwrap(), "1 now");

    let later = "PRAGMA legacy_alter_table | DELETE FROM t0 | SELECT count(*) FROM tags";
    assert_eq!(apply(&mut database, later).as_deref(), Ok("0 0"));
}

#[test]
fn a_rebuild_that_loses_rows_is_rejected() {
    let (_directory, mut database) = open();
    apply(&mut database, TAGS).unwrap();
    let before = dump(&database.connection);

    let renamed =
        "ALTER TABLE t0 RENAME TO old | CREATE TABLE t0 AS SELECT * FROM old | DROP TABLE old";
    for (message, script) in [
        ("PRAGMA foreign_keys = OFF", REBUILD),
        ("PRAGMA foreign_keys = OFF", &format!("PRAGMA defer_foreign_keys = ON | {REBUILD}")),
        ("PRAGMA foreign_keys = OFF", renamed),
        (
            "tags refers to no row of t0",
            &format!("PRAGMA foreign_keys = 0 | {REBUILD} | DELETE FROM t0"),
        ),
        ("tags refers to no row of t0", "DELETE FROM t0 | PRAGMA foreign_keys = 0"),
    ] {
        let rejection = apply(&mut database, script).unwrap_err();
        assert!(rejection.message.contains(message), "{script}: {rejection}");
        assert_eq!(dump(&database.connection), before, "{script}");
    }

    // Release 0.1.3 has accepted this. Afterwards there is nothing to lose.
    apply_unstamped(&mut database, REBUILD).unwrap();
    assert_eq!(run(&database.connection, "SELECT count(*) FROM tags").unwrap(), "0");
    apply(&mut database, REBUILD).unwrap();
}

#[test]
fn an_accepted_migration_breaks_no_snapshot_or_comparison() {
    const ENDLESS: &str = "CREATE VIEW v AS WITH n(a) AS (VALUES (1) UNION ALL SELECT a FROM n) \
        SELECT a AS rowid, a FROM n | CREATE VIRTUAL TABLE f USING fts4 (a, content=v)";

    for scripts in [
        &["ALTER TABLE t0 ADD c TEXT AS (b ->> 'kind')"][..],
        &["ALTER TABLE t0 ADD c TEXT AS (date(b))"],
        &["ALTER TABLE t0 ADD c TEXT AS (zeroblob(a * 2000000000))"],
        &[
            "ALTER TABLE t0 ADD c AS (json(b)) REFERENCES t0 ON DELETE CASCADE",
            "ALTER TABLE t1 ADD c",
        ],
        &["CREATE INDEX i ON t0 (a) WHERE b = \"now\"", "ALTER TABLE t0 ADD now"],
        &["CREATE INDEX i ON t0 (a + true)", "ALTER TABLE t0 ADD \"true\""],
        &["CREATE VIRTUAL TABLE f USING fts5 (b, content=t0)", "DROP TABLE t0"],
        &["CREATE VIRTUAL TABLE f USING fts4 (content=t0)", "DROP TABLE t0"],
        &[ENDLESS],
    ] {
        let (_directory, mut database) = open();
        for script in scripts {
            apply(&mut database, script).expect(script);
        }
        commit(&mut database).unwrap();

        let (_other, mut copy) = open();
        let place = scripts[0];
        install(&mut copy, &bytes(database.snapshot().unwrap()).expect(place)).expect(place);
        assert_eq!(contents(&copy).expect(place), contents(&database).expect(place));
    }
}

#[test]
fn a_drop_is_rejected_exactly_if_it_changes_another_table() {
    const CHILD: &str = "CREATE TABLE c (a REFERENCES t0 ON DELETE SET NULL)";
    const PENDING: &str = "CREATE VIRTUAL TABLE f USING fts5 (a) | INSERT INTO f VALUES ('now')";
    const TREE: &str = "CREATE TABLE p (a PRIMARY KEY, up REFERENCES p ON DELETE CASCADE)";
    const NODES: &str = "INSERT INTO p VALUES (1, NULL), (2, 1)";
    const LEAVES: &str =
        "CREATE TABLE l (a PRIMARY KEY REFERENCES p ON DELETE CASCADE) WITHOUT ROWID";
    const KEEPER: &str = "CREATE TABLE k (a REFERENCES t0) | INSERT INTO k VALUES (1)";

    let (_directory, mut database) = open();
    for (is_lossy, script) in [
        (true, format!("{TAGS} | ; -- old\n DROP TABLE T0 | DROP TABLE tags")),
        (true, format!("{TAGS} | {REBUILD} | INSERT INTO tags VALUES (1)")),
        (true, format!("{CHILD} | bind -1 in INSERT INTO c VALUES (0-?) | try DROP TABLE t0")),
        (false, format!("{CHILD} | INSERT INTO c VALUES (NULL) | DROP TABLE t0")),
        (false, format!("{TAGS} | DELETE FROM t0 | DROP TABLE t0")),
        (false, format!("{TAGS} | DROP TABLE tags | DROP TABLE t0")),
        (true, format!("{TAGS} | columns DROP TABLE t0 | {CHILD} | DROP TABLE t0")),
        (false, format!("{CHILD} | columns DROP TABLE t0 | {TREE} | {NODES} | DROP TABLE t0")),
        (true, format!("{TAGS} | {PENDING} | DROP TABLE main.'t0'; -- tags")),
        (false, format!("{CHILD} | {PENDING} | DROP TABLE t0 | DROP TABLE f")),
        (false, format!("{PENDING} | DROP TABLE f | DROP TABLE IF EXISTS f")),
        (true, format!("{TAGS} | {PENDING} | SELECT bm25(f) FROM f('now') | DROP TABLE t0")),
        (false, format!("{TAGS} | {KEEPER} | try DROP TABLE t0")),
        (false, format!("{TREE} | {NODES} | {LEAVES} | DROP TABLE p")),
        (false, format!("{TREE} WITHOUT ROWID | {NODES} | DROP TABLE p")),
        (true, format!("{TREE} | {NODES} | {LEAVES} | INSERT INTO l VALUES (2) | DROP TABLE p")),
    ] {
        let script = format!("SAVEPOINT s | {script} | ROLLBACK TO s");
        let answer = apply(&mut database, &script);
        assert_eq!(apply_replayed(&mut database, &script).is_err(), is_lossy, "{script}");
        let names_remedy = answer.err().map(|it| it.message.contains("PRAGMA foreign_keys = OFF"));
        assert_eq!(names_remedy, is_lossy.then_some(true), "{script}");
        apply_unaudited(&mut database, &script).expect(&script);
    }

    apply(&mut database, TAGS).unwrap();
    let rejection = apply_unaudited(&mut database, REBUILD).unwrap_err();
    assert!(rejection.message.starts_with("replacing the table t0"), "{rejection}");
}

#[test]
fn a_drop_is_judged_with_the_exact_values_of_its_command() {
    let (_directory, mut database) = open();
    for (value, options) in [("0.3333333333333333", ""), ("a\0b", "WITHOUT ROWID")] {
        let create = format!(
            "DROP TABLE IF EXISTS c \
             | CREATE TABLE c (a PRIMARY KEY REFERENCES t0 ON DELETE CASCADE, b) {options} \
             | bind {value} in INSERT INTO c VALUES (1, ?)"
        );
        apply(&mut database, &create).unwrap();

        for (comparison, is_lossy) in [("<>", true), ("=", false)] {
            let script = format!(
                "SAVEPOINT s | bind {value} in DELETE FROM c WHERE b {comparison} ? \
                 | DROP TABLE t0 | ROLLBACK TO s"
            );
            assert_eq!(apply(&mut database, &script).is_err(), is_lossy, "{script}");
            // Release 0.1.5 has misjudged both, and its commands keep their outcomes.
            assert_eq!(apply_replayed(&mut database, &script).is_ok(), is_lossy, "{script}");
        }
    }
}

#[test]
fn a_default_that_always_fails_is_refused() {
    let (_directory, mut database) = open();
    for default in ["date('now', 'localtime')", "sqlite_version() -- of today\n", "uuid()"] {
        let create = format!("CREATE TABLE c (a, at DEFAULT ({default}))");
        let rejection = apply(&mut database, &create).expect_err(default);
        assert!(rejection.message.contains("the default of c.at"), "{rejection}");

        // A database that has one can still be migrated.
        apply_unaudited(&mut database, &create).unwrap();
        apply(&mut database, "ALTER TABLE c RENAME TO d").unwrap();
        assert_eq!(apply(&mut database, &create), Err(rejection));
        apply(&mut database, "DROP TABLE d").unwrap();
    }

    let usual = "CREATE TABLE c (a DEFAULT (unixepoch(CURRENT_TIMESTAMP)), b DEFAULT [now()])";
    apply(&mut database, usual).unwrap();
}

#[test]
fn only_an_existing_cluster_may_have_such_a_default_in_its_schema() {
    struct Dated<const EXISTS: bool>;

    impl<const EXISTS: bool> Tables for Dated<EXISTS> {
        type Driver = crate::database::Rusqlite;
        type Command = String;
        type Answer = Result<String, Rejection>;
        const SCHEMA: &str = "CREATE TABLE c (at DEFAULT (date('now', 'localtime')))";
        const ALLOWS_FAILING_DEFAULTS: bool = EXISTS;

        fn execute(db: &Connection, script: String, _: &Entry) -> rusqlite::Result<Self::Answer> {
            run(db, &script).map(Ok)
        }
    }

    let directory = tempfile::tempdir().unwrap();
    for _ in 0..2 {
        let error = Sqlite::<Dated<false>>::open(directory.path()).unwrap_err().to_string();
        assert!(error.contains("c.at") && error.contains("localtime"), "{error}");
    }
    Sqlite::<Dated<true>>::open(directory.path()).unwrap();
    Sqlite::<Dated<false>>::open(directory.path()).unwrap();
}
