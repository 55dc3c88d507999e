//! Commands that change the schema.

use super::{apply, apply_unstamped, bytes, commit, contents, dump, install, open, run};
use heardof_log::DiskState;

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
