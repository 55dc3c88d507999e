//! What single commands and reads may do.

use super::{Database, apply, apply_unstamped, commit, dump, open, reopen, run};

/// A part of the message, and the command.
const REJECTED: &str = "
UNIQUE: INSERT OR ROLLBACK INTO t0 VALUES (1, 1)
UNIQUE: INSERT OR FAIL INTO t0 VALUES (-1, 1), (1, 1)
stop: CREATE TRIGGER g DELETE ON t0 BEGIN SELECT RAISE(ROLLBACK, 'stop'); END | DELETE FROM t0
rolled back: try INSERT OR ROLLBACK INTO t0 VALUES (1, 1)
rolled back: try INSERT OR ROLLBACK INTO t0 VALUES (1, 1) | INSERT INTO t0 (b) VALUES (0)
rolled back: SAVEPOINT s | try INSERT OR ROLLBACK INTO t0 VALUES (1, 1) | SAVEPOINT s
FOREIGN KEY: INSERT INTO t1 VALUES (1, -7)
FOREIGN KEY: INSERT INTO t1 VALUES (1, 1) | DROP TABLE t0
FOREIGN KEY: CREATE TABLE c (a REFERENCES t0) | PRAGMA defer_foreign_keys = 1 | INSERT INTO c VALUES (-1)
FOREIGN KEY: CREATE TABLE c (a REFERENCES t0) | INSERT INTO c VALUES (-1) | DELETE FROM c
one transaction: COMMIT
one transaction: ROLLBACK
one transaction: BEGIN
no such savepoint: RELEASE left_open
use PRAGMA heardof_vacuum: VACUUM
statements in progress: each INSERT INTO t0 (b) VALUES (1), (2) RETURNING a
syntax error: SELEC 1
mismatch: INSERT INTO t0 VALUES ('a', 1)
overflow: SELECT abs(-9223372036854775808)
too big: INSERT INTO t0 (b) VALUES (zeroblob(2000000000))
full: CREATE TABLE c (a INTEGER PRIMARY KEY AUTOINCREMENT) | INSERT INTO sqlite_sequence VALUES ('c', 9223372036854775807) | INSERT INTO c DEFAULT VALUES
largest rowid: INSERT INTO t0 VALUES (9223372036854775807, 1)
largest rowid: UPDATE t0 SET a = 9223372036854775807 WHERE a = 1
not replicated: CREATE TEMP TABLE c (a)
not replicated: CREATE TABLE temp.c (a)
not replicated: CREATE TABLE gate.c (a)
not replicated: CREATE TRIGGER temp.g DELETE ON t0 BEGIN SELECT 1; END
not replicated: ATTACH ':memory:' AS other
not replicated: DETACH gate
not replicated: PRAGMA recursive_triggers = ON
FOREIGN KEY: PRAGMA foreign_keys = OFF | INSERT INTO t1 VALUES (1, -7)
not replicated: PRAGMA optimize
not replicated: SELECT * FROM pragma_page_count
not replicated: CREATE VIRTUAL TABLE c USING dbstat
ANALYZE: ANALYZE
differs: SELECT count(*) FROM DBSTAT
may not be modified: DELETE FROM sqlite_schema
the log: SELECT count(*) FROM LOG_INDEX
the log: SELECT value FROM log_index
the log: CREATE TABLE c (id INTEGER PRIMARY KEY, value INTEGER NOT NULL) | INSERT INTO c SELECT * FROM log_index
the log: DELETE FROM log_records
the log: DROP TABLE log_index
the log: ALTER TABLE log_index RENAME TO c
the log: CREATE UNIQUE INDEX i ON log_records (0 + 1)
the log: CREATE TRIGGER g INSERT ON log_index BEGIN SELECT 1; END
deterministic: SELECT total_changes()
deterministic: SELECT sqlite_version()
deterministic: CREATE INDEX i ON t0 (date(b))
deterministic: CREATE INDEX i ON t0 (a || CURRENT_TIME)
deterministic: SELECT datetime(0, 'localtime')";

/// The output, and the command. Each one builds on those before.
const ACCEPTED: &str = "
7 1: INSERT INTO t1 VALUES (1, 7) | INSERT INTO t0 VALUES (7, 7) | SELECT last_insert_rowid(), changes()
0 0: SELECT last_insert_rowid(), changes()
failed 2: SAVEPOINT s | DELETE FROM t0 | ROLLBACK TO s | try INSERT INTO t0 VALUES (1, 1) | SELECT count(*) FROM t0
2001-09-09 01:46:40: CREATE TABLE c (a DEFAULT CURRENT_TIMESTAMP) | INSERT INTO c DEFAULT VALUES RETURNING a
2001-09-10 01:46:40.000 now: SELECT date(CURRENT_DATE, '+1 day'), time(CURRENT_TIME, 'subsec'), strftime('now', 0)
1: CREATE INDEX i ON c (date(a)) | SELECT count(*) FROM c WHERE date(a) = '2001-09-09'
1: ALTER TABLE c ADD b DEFAULT 1 CHECK (CURRENT_DATE < '2002') | ALTER TABLE c RENAME TO d | SELECT b FROM d
3: PRAGMA foreign_keys = ON | PRAGMA user_version = 3 | PRAGMA user_version
a b 5: SELECT name FROM pragma_table_info('d') | SELECT value FROM json_each('[5]')
Null: SELECT max(rootpage) FROM sqlite_schema
0: CREATE TABLE e (a REFERENCES log_index (value)) | SELECT count(*) FROM e
x y: CREATE VIRTUAL TABLE f USING fts5 (a) | INSERT INTO f VALUES ('x y') | SELECT a FROM f('y')
1 2: INSERT INTO f VALUES ('y') | SELECT rowid FROM f('y')
x y: CREATE VIRTUAL TABLE g USING fts4 (a) | INSERT INTO g VALUES ('x y') | SELECT a FROM g WHERE a MATCH 'y'
1: CREATE VIRTUAL TABLE r USING rtree (a, b, c) | INSERT INTO r VALUES (1, 2, 3) | SELECT a FROM r
1: DROP TABLE t1 | DROP TABLE g | SELECT a FROM r";

fn cases(table: &str) -> impl Iterator<Item = (&str, &str)> {
    table.trim().lines().map(|line| line.split_once(": ").unwrap())
}

#[test]
fn a_rejected_command_changes_nothing_and_takes_no_other_with_it() {
    const INSERT: &str = "INSERT INTO t0 (b) VALUES (0)";
    let (directory, mut database) = open();

    for (message, script) in cases(REJECTED) {
        // Statements that a read has cached are no exception.
        let _ = run(&database.connection, script);
        let before = dump(&database.connection);

        let rejection = apply(&mut database, &format!("{INSERT} | {script}")).expect_err(script);
        assert!(rejection.message.contains(message), "{script}: {rejection}");
        assert_eq!(dump(&database.connection), before, "{script}");
        apply(&mut database, &format!("SAVEPOINT left_open | {INSERT}")).unwrap();
    }

    drop(database);
    let database = Database::open(directory.path()).unwrap();
    assert_eq!(run(&database.connection, "SELECT a FROM t0").unwrap(), "1", "none has committed");
}

#[test]
fn accepted_commands_do_not_depend_on_batches_or_restarts() {
    let (_directory, mut batched) = open();
    let (directory, mut restarted) = open();

    for (output, script) in cases(ACCEPTED) {
        assert_eq!(apply(&mut batched, script).as_deref(), Ok(output), "{script}");
        apply(&mut batched, "INSERT OR ROLLBACK INTO t0 VALUES (1, 1)").unwrap_err();

        assert_eq!(apply(&mut restarted, script).as_deref(), Ok(output), "{script}");
        commit(&mut restarted).unwrap();
        drop(restarted);
        restarted = Database::open(directory.path()).unwrap();
    }

    commit(&mut batched).unwrap();
    assert_eq!(dump(&batched.connection), dump(&restarted.connection));
    assert_eq!(super::contents(&batched).unwrap(), super::contents(&restarted).unwrap());
    super::bytes(heardof_log::DiskState::snapshot(&batched).unwrap()).unwrap();
}

#[test]
fn reads_cannot_write_but_need_not_be_deterministic() {
    const WRITES: &str = "UPDATE t0 SET a = a + 1 | SAVEPOINT s | PRAGMA user_version = 1";
    const OTHERS: &str = "PRAGMA query_only = OFF | BEGIN | ROLLBACK | COMMIT | VACUUM | ANALYZE \
        | DELETE FROM log_index | CREATE TEMP VIEW t0 AS SELECT 1 | PRAGMA defer_foreign_keys = 1";
    let (_directory, mut database) = open();
    apply(&mut database, WRITES).unwrap();

    for _ in 0..2 {
        for statement in WRITES.split(" | ").chain(OTHERS.split(" | ")) {
            run(&database.connection, statement).expect_err(statement);
        }

        let query = "SELECT a, typeof(random()), date(b) > '2020', CURRENT_DATE > '2020' FROM t0";
        assert_eq!(run(&database.connection, query).unwrap(), "2 integer 1 1");
        commit(&mut database).unwrap();
    }
}

/// The past of a connection, and a command. `read` marks a read.
#[test]
fn a_command_does_not_depend_on_the_past_of_the_connection() {
    const SEARCH: &str = "CREATE VIRTUAL TABLE f USING fts5 (a) | INSERT INTO f VALUES ('x')";
    const MERGES: &str =
        "CREATE VIRTUAL TABLE f USING fts4 (a) | INSERT INTO f (f) VALUES ('automerge=2')";
    const TERMS: &str = "WITH n(k) AS (VALUES (1) UNION SELECT k + 1 FROM n LIMIT 20)
        INSERT INTO f SELECT printf('%d%.2000c', k, 'x') FROM n";
    let many_terms = [&[MERGES][..], &[TERMS; 20]].concat();

    let cases: [(&[&str], &str); 11] = [
        (&["SELECT * FROM t0", "ALTER TABLE t0 ADD c"], "columns SELECT * FROM t0"),
        (&["read SELECT * FROM t0", "ALTER TABLE t0 ADD c"], "columns SELECT * FROM t0"),
        (&["SELECT * FROM t0"], "ALTER TABLE t0 ADD c | columns SELECT * FROM t0"),
        (&["read SELECT * FROM log_index"], "columns SELECT * FROM log_index"),
        (&["INSERT INTO t0 VALUES (2, 2)", "CREATE TABLE c (a)"], "each SELECT * FROM t0"),
        (
            &["columns PRAGMA defer_foreign_keys = 1"],
            "columns PRAGMA defer_foreign_keys = 1 | PRAGMA defer_foreign_keys",
        ),
        (
            &[
                "CREATE TABLE f_content (a) | CREATE VIRTUAL TABLE f USING fts5 (a, content=f_content) \
                | DROP TABLE f",
            ],
            "INSERT INTO f_content VALUES (1)",
        ),
        (
            &[
                SEARCH,
                "INSERT INTO f (f, rank) VALUES ('rank', 'bm25(9)') | SELECT rank FROM f('x') | SELEC",
            ],
            "SELECT rank FROM f('x')",
        ),
        (
            &[
                SEARCH,
                "CREATE VIRTUAL TABLE v USING fts5vocab (f, row)",
                "INSERT INTO f VALUES ('y')",
            ],
            "each SELECT * FROM v",
        ),
        (&many_terms, "DROP TABLE f"),
        (&many_terms, "SELECT count(*) FROM f_segments"),
    ];
    for (past, script) in cases {
        let (_directory, mut kept) = open();
        let (directory, mut reopened) = open();
        for event in past {
            if let Some(query) = event.strip_prefix("read ") {
                run(&kept.connection, query).unwrap();
            } else {
                assert_eq!(apply(&mut kept, event), apply(&mut reopened, event), "{event}");
                reopened = reopen(&directory, reopened, |_| ());
            }
        }

        assert_eq!(apply(&mut kept, script), apply(&mut reopened, script), "{script}");
        commit(&mut kept).unwrap();
    }
}

#[test]
fn a_command_that_0_1_3_may_execute_has_the_outcome_of_that_release() {
    let (_directory, mut database) = open();
    for pragma in
        ["foreign_keys = OFF", "legacy_alter_table = ON", "heardof_vacuum", "foreign_key_check"]
    {
        let script = format!("PRAGMA {pragma}");
        apply(&mut database, &script).unwrap();

        let name = pragma.split(' ').next().unwrap();
        let rejection = apply_unstamped(&mut database, &script).unwrap_err();
        assert_eq!(rejection.message, format!("PRAGMA {name} is not replicated"));
    }

    let rejection = apply_unstamped(&mut database, "VACUUM").unwrap_err();
    assert_eq!(rejection.message, "cannot VACUUM from within a transaction");
}

/// A new release of SQLite may add such a function.
#[test]
fn every_volatile_function_is_replaced_or_reviewed() {
    const REVIEWED: &str = "changes last_insert_rowid load_extension random sqlite_log";
    let volatile = "SELECT name || '(' || substr('1,1,1', 1, max(0, 2 * narg - 1)) || ')'
        FROM pragma_function_list WHERE builtin AND type = 's' AND NOT flags & 0x800";
    let calls = super::values(&rusqlite::Connection::open_in_memory().unwrap(), volatile).unwrap();
    let (_directory, mut database) = open();
    assert!(calls.contains(&"random()".into()));

    for call in calls.iter().filter(|call| !call.starts_with("current_")) {
        let answer = apply(&mut database, &format!("SELECT {call}"));
        let is_refused = answer.is_err_and(|it| it.message.contains("not deterministic"));
        assert!(is_refused || REVIEWED.split(' ').any(|name| call.starts_with(name)), "{call}");
    }
}
